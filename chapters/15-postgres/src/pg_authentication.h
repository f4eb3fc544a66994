/* pg_authentication.h - lets a higher layer authenticate a client before it gets a session. */
#ifndef CAIRN_PG_AUTHENTICATION_H
#define CAIRN_PG_AUTHENTICATION_H

#include "env_security.h"
#include "sql_error.h"

/* The codes of the protocol's Authentication message. */
enum pg_authentication {
    PG_AUTHENTICATION_OK = 0,
    PG_AUTHENTICATION_SASL = 10,
    PG_AUTHENTICATION_SASL_CONTINUE = 11,
    PG_AUTHENTICATION_SASL_FINAL = 12
};

/* Stays valid during the check, even if the client disconnects. */
struct pg_login {
    const char *user, *peer;
    const struct stream_security *security; /* NULL: plaintext */
    struct pg_connection *connection;
};

struct pg_authenticator {
    /* Runs on the connection's coroutine. An error is sent as FATAL. NULL: everyone is trusted. */
    enum status (*check)(void *arg, const struct pg_login *client, struct sql_error *error);
    void *arg;
};

void pg_login_send(const struct pg_login *client, enum pg_authentication code, struct slice data);
/* Waits for the client's response, which is valid until the next one. CLOSED: the client is gone or
 * too slow. UNSUPPORTED: it sent another message, or more than PG_STARTUP_LIMIT bytes. */
enum status pg_login_receive(const struct pg_login *client, struct slice *response) MUST_CHECK;

#endif
