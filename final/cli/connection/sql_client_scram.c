/* sql_client_scram.c - the client's side of SCRAM in PostgreSQL's protocol. */
#include "sql_client_scram.h"

#include <openssl/rand.h>

#include "codec.h"
#include "mem.h"
#include "pg_authentication.h"
#include "pg_wire.h"
#include "scram_exchange.h"

struct scram_login {
    struct scram_exchange exchange;
    enum pg_authentication expected; /* a server must not skip its own proof */
};

static bool put_initial_response(struct scram_exchange *exchange, const struct stream *stream,
                                 struct buf *out) {
    const struct stream_security *security = stream_security(stream);
    if (security == NULL || RAND_bytes(exchange->random, sizeof(exchange->random)) != 1)
        return false;
    exchange->certificate_hash = slice_of(security->binding, security->binding_len);
    buf_append_string(out, security->binding_len > 0 ? SCRAM_MECHANISM_PLUS : SCRAM_MECHANISM);
    put_u8(out, 0);
    put_u32be(out, 0);
    size_t start = out->len;
    scram_client_first(exchange, out);
    store_u32be(out->data + start - sizeof(uint32_t), (uint32_t)(out->len - start));
    return true;
}

static bool advance(struct scram_login *login, const struct stream *stream, const char *password,
                    struct slice data, struct buf *out) {
    switch (login->expected) {
    case PG_AUTHENTICATION_SASL:
        login->expected = PG_AUTHENTICATION_SASL_CONTINUE;
        return put_initial_response(&login->exchange, stream, out);
    case PG_AUTHENTICATION_SASL_CONTINUE:
        login->expected = PG_AUTHENTICATION_SASL_FINAL;
        return scram_client_final(&login->exchange, slice_of_string(password), data, out);
    case PG_AUTHENTICATION_SASL_FINAL:
        login->expected = PG_AUTHENTICATION_OK;
        return scram_client_finish(&login->exchange, data);
    default:
        return true;
    }
}

static void send_response(struct stream *stream, struct slice body) {
    uint8_t header[1 + sizeof(uint32_t)] = {PG_PASSWORD};
    store_u32be(header + 1, (uint32_t)(sizeof(uint32_t) + body.len));
    stream_write(stream, slice_of(header, sizeof(header)));
    stream_write(stream, body);
}

enum status sql_client_scram_respond(void **state, struct stream *stream, const char *password,
                                     struct slice request, struct error *error) {
    struct reader reader = reader_of(request);
    uint32_t code = get_u32be(&reader);
    if (*state == NULL && code == PG_AUTHENTICATION_OK) return STATUS_OK;
    if (password == NULL) return error_set(error, STATUS_INVALID, "the server requires a password");
    if (*state == NULL)
        *state = mem_dup(&(struct scram_login){.expected = PG_AUTHENTICATION_SASL},
                         sizeof(struct scram_login));
    struct scram_login *login = *state;
    struct buf response = BUF_INIT;
    bool valid = code == login->expected &&
                 advance(login, stream, password, get_raw(&reader, reader.len), &response);
    if (valid && response.len > 0) send_response(stream, buf_slice(&response));
    buf_deinit(&response);
    return valid ? STATUS_OK
                 : error_set(error, STATUS_INVALID, "the server failed the SCRAM exchange");
}

void sql_client_scram_end(void *state) {
    struct scram_login *login = state;
    scram_exchange_deinit(&login->exchange);
    mem_free(login);
}
