/* sql_client.h - a small client of PostgreSQL's protocol, for `cairn sql`: pg_frontend.h's messages
 * over a stream.
 *
 * Simple queries only, results as text. A call that waits runs the loop of its own env until the
 * answer is complete, so it suits a program that does one thing at a time; servers use
 * pg_server.h. */
#ifndef CAIRN_SQL_CLIENT_H
#define CAIRN_SQL_CLIENT_H

#include "buf.h"
#include "env.h"
#include "slice.h"
#include "status.h"

struct sql_client;

/* What a query yields; any may be NULL. Slices are valid during the call; a NULL value has data ==
 * NULL. */
struct sql_client_handler {
    void (*columns)(void *arg, const struct slice *names, const uint32_t *type_oids, size_t count);
    void (*row)(void *arg, const struct slice *values, size_t count);
    void (*complete)(void *arg, struct slice tag);
    /* The body of an ErrorResponse or NoticeResponse: read it by pg_answer_field
     * (pg_frontend.h). */
    void (*message)(void *arg, bool is_error, struct slice body);
    /* Every message of the answer as it came, before any of the above. */
    void (*raw)(void *arg, uint8_t type, struct slice body);
    /* COPY TO STDOUT: the next piece of the data. */
    void (*copy_out)(void *arg, struct slice data);
    /* COPY FROM STDIN: appends the next piece to `data`, and nothing at the end. An error fails the
     * COPY, and so does the lack of this function. */
    enum status (*copy_in)(void *arg, bool binary, struct buf *data, struct error *error);
};

/* How all clients of this process log in. */
struct sql_client_login {
    const char *user;     /* replaces the one that a caller passes; NULL: it does not */
    const char *password; /* may be NULL */
    /* Handles an Authentication message. *state starts as NULL; `end` frees it if it is set. */
    enum status (*respond)(void **state, struct stream *stream, const char *password,
                           struct slice request, struct error *error);
    void (*end)(void *state);
    void (*offer)(struct stream *stream, const char *protocol); /* by ALPN; may be NULL */
};

/* Borrowed. Without it, clients do not authenticate. */
void sql_client_set_login(const struct sql_client_login *login);

/* UNAVAILABLE: nobody answers there; the message says who was asked. */
enum status sql_client_connect(struct env *env, const char *host, uint16_t port, const char *user,
                               const char *database, uint64_t timeout_ns, struct sql_client **out,
                               struct error *error) MUST_CHECK;
void sql_client_close(struct sql_client *client);
/* OK when the server is ready again, also after an error in the query (the handler heard of it, and
 * *failed is set if it is not NULL). CLOSED: the connection is gone. DEADLINE. timeout_ns 0:
 * none. */
enum status sql_client_query(struct sql_client *client, struct slice sql,
                             const struct sql_client_handler *handler, void *arg,
                             uint64_t timeout_ns, bool *failed, struct error *error) MUST_CHECK;

/* What a session sets when it connects. */
enum sql_client_setting {
    SQL_CLIENT_DIRECT = 1 << 0, /* cairn.direct */
    SQL_CLIENT_UTC = 1 << 1     /* TimeZone */
};

/* The same without running the loop, for an env that somebody else runs (a simulated machine's):
 * dial, look until the client is ready, ask, look again. `settings` combines those above. */
struct sql_client *sql_client_dial(struct env *env, const char *host, uint16_t port,
                                   const char *user, const char *database, unsigned settings,
                                   uint64_t timeout_ns);
/* Runs the loop until a client that was just dialed, or whose query has timed out, is ready. The
 * handler hears the server's notices and parameters. Fails as sql_client_connect does; the caller
 * then closes the client. */
enum status sql_client_await_startup(struct sql_client *client,
                                     const struct sql_client_handler *handler, void *arg,
                                     uint64_t timeout_ns, struct error *error) MUST_CHECK;
/* The client is ready. The handler outlives the answer. */
void sql_client_ask(struct sql_client *client, struct slice sql,
                    const struct sql_client_handler *handler, void *arg);
/* Likewise for messages of the caller's own making (pg_frontend.h), which end with the only Query
 * or Sync among them. */
void sql_client_send(struct sql_client *client, struct slice messages,
                     const struct sql_client_handler *handler, void *arg);
/* OK: ready for the next statement; WOULD_BLOCK: the answer is not complete; else the connection is
 * gone, and `error` says why. */
enum status sql_client_look(const struct sql_client *client, struct error *error) MUST_CHECK;

/* For an idle client: handles what has arrived, without waiting. OK: the session is alive;
 * CANCELLED: the server has ended it with a message; otherwise the connection is gone. `error` says
 * why. */
enum status sql_client_check_idle(struct sql_client *client, struct error *error) MUST_CHECK;

/* 'I', 'T' or 'E', as of the last answer. */
char sql_client_transaction_status(const struct sql_client *client);
/* Checked every 100 ms while a query runs: *flag != 0 cancels it once and resets the flag. If the
 * flag is set again, and the query has not ended 2 s after the first request, the client closes the
 * connection, and the query fails with CANCELLED. */
void sql_client_cancel_on(struct sql_client *client, volatile int *flag);

#endif
