/* pg_authentication.c - carries an authenticator's messages. Knows no authentication method. */
#include "pg_authentication.h"

#include "codec.h"
#include "mem.h"
#include "pg_connection.h"

void pg_login_send(const struct pg_login *client, enum pg_authentication code, struct slice data) {
    struct buf *out = &client->connection->out;
    put_u8(out, 'R');
    put_u32be(out, (uint32_t)(2 * sizeof(uint32_t) + data.len));
    put_u32be(out, code);
    buf_append_slice(out, data);
}

enum status pg_login_receive(const struct pg_login *client, struct slice *response) {
    return pg_read_password(client->connection, response);
}

bool pg_authenticate(struct pg_connection *connection, const char *user, struct sql_error *error) {
    const struct pg_authenticator *authenticator = pg_server_authenticator(connection->server);
    if (authenticator->check == NULL) return true;
    char *peer = mem_strdup(stream_peer(connection->stream));
    struct pg_login client = {user, peer, stream_security(connection->stream), connection};
    struct stream_security security;
    if (client.security != NULL) {
        security = *client.security;
        client.security = &security;
    }
    /* The caller still borrows from the startup message, which a read would overwrite. */
    struct buf startup = connection->message;
    connection->message = BUF_INIT;
    enum status status = authenticator->check(authenticator->arg, &client, error);
    buf_deinit(&connection->message);
    connection->message = startup;
    mem_free(peer);
    if (status == STATUS_OK && (connection->stream == NULL || connection->ending))
        status =
            sql_error_set(error, SQLSTATE_CANNOT_CONNECT_NOW, "authentication was interrupted");
    return status == STATUS_OK;
}
