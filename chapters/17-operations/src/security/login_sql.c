/* login_sql.c - authenticates a PostgreSQL client (PostgreSQL's manual, "SASL Authentication"). */
#include "codec.h"
#include "login.h"

/* UNSUPPORTED: the client does not follow the protocol. On OK, `out` has the server's last message
 * if *proved. */
static enum status exchange_messages(const struct pg_login *client, struct scram_exchange *exchange,
                                     struct buf *out, bool *proved) {
    struct slice response,
        mechanisms = SLICE_LITERAL(SCRAM_MECHANISM_PLUS "\0" SCRAM_MECHANISM "\0\0");
    if (exchange->certificate_hash.len == 0)
        mechanisms = slice_from(mechanisms, sizeof(SCRAM_MECHANISM_PLUS));
    pg_login_send(client, PG_AUTHENTICATION_SASL, mechanisms);
    TRY(pg_login_receive(client, &response));

    struct reader reader = reader_of(response);
    struct slice mechanism = get_cstring(&reader);
    uint32_t len = get_u32be(&reader);
    if (!reader_ok(&reader) || len != reader.len ||
        !scram_server_first(exchange, mechanism, get_raw(&reader, len), out))
        return STATUS_UNSUPPORTED;
    pg_login_send(client, PG_AUTHENTICATION_SASL_CONTINUE, buf_slice(out));
    TRY(pg_login_receive(client, &response));

    buf_clear(out);
    *proved = scram_server_final(exchange, response, out);
    return STATUS_OK;
}

static enum status check_password(struct login_service *service, const struct pg_login *client,
                                  const struct login_attempt *attempt) {
    struct login_role role;
    TRY(login_find_role(service, client->user, &role));
    struct scram_exchange exchange = {
        .certificate_hash = slice_of(client->security->binding, client->security->binding_len),
        .verifier = role.verifier};
    env_random_bytes(service->env, exchange.random, sizeof(exchange.random));
    struct buf message = BUF_INIT;
    bool proved = false;
    enum status status = exchange_messages(client, &exchange, &message, &proved);
    if (status == STATUS_UNSUPPORTED) login_report(service, attempt, "malformed message");
    if (status == STATUS_OK) status = login_conclude(service, attempt, &role, proved);
    if (status == STATUS_OK)
        pg_login_send(client, PG_AUTHENTICATION_SASL_FINAL, buf_slice(&message));
    buf_deinit(&message);
    scram_exchange_deinit(&exchange);
    return status;
}

static enum status check_certificate(struct login_service *service, const struct pg_login *client,
                                     const struct login_attempt *attempt) {
    struct login_role role;
    if (client->security->kind == PEER_ADMINISTRATOR) return STATUS_OK;
    TRY(login_find_role(service, client->user, &role));
    return role.rights != 0 ? STATUS_OK : login_conclude(service, attempt, &role, true);
}

enum status login_sql_client(void *service, const struct pg_login *client,
                             struct sql_error *error) {
    if (client->security == NULL) {
        login_report(service, &(struct login_attempt){client->user, client->peer, "none"},
                     "no TLS");
        enum status refusal = sql_error_set(error, "28000", "this node requires TLS");
        sql_error_hint(error, "Connect with sslmode=verify-full, or with cairn --certs=DIR.");
        return refusal;
    }
    bool certified = strcmp(client->security->name, client->user) == 0;
    struct login_attempt attempt = {client->user, client->peer,
                                    certified ? "certificate" : "password"};
    switch ((certified ? check_certificate : check_password)(service, client, &attempt)) {
    case STATUS_OK:
        return STATUS_OK;
    case STATUS_INVALID:
        return sql_error_set(error, certified ? "28000" : "28P01",
                             "%s authentication failed for user \"%s\"", attempt.method,
                             client->user);
    case STATUS_UNSUPPORTED:
        return sql_error_set(error, SQLSTATE_PROTOCOL_VIOLATION, "malformed SCRAM message");
    case STATUS_BUSY:
        return sql_error_set(error, SQLSTATE_CANNOT_CONNECT_NOW,
                             "too many failed logins; try again later");
    case STATUS_UNAVAILABLE:
        return sql_error_set(error, SQLSTATE_CANNOT_CONNECT_NOW,
                             "cannot authenticate: the role catalog is unavailable");
    default:
        return sql_error_set(error, SQLSTATE_CANNOT_CONNECT_NOW, "authentication was interrupted");
    }
}
