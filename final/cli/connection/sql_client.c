/* sql_client.c - start-up, simple queries and cancel, over an env's stream.
 *
 * What messages look like, pg_frontend.h knows; here is only who waits for what. */
#include "sql_client.h"

#include <stdio.h>
#include <string.h>

#include "env_security.h"
#include "mem.h"
#include "pg_frontend.h"
#include "scan.h"

enum { MESSAGE_LIMIT = 256 * 1024 * 1024, COLUMNS_MAX = 1664, CANCEL_POLL_MS = 100 };
#define CANCEL_TIMEOUT_NS (2 * NS_PER_S)

struct sql_client {
    struct env *env;
    struct stream *stream; /* NULL: closed */
    char host[256];
    uint16_t port;
    struct env_timer timeout, poll;
    volatile int *cancel_flag;
    struct stream *cancel_stream;
    unsigned cancels; /* requests to cancel the running query */
    uint64_t cancel_deadline_ns;
    uint32_t backend_pid, backend_key;
    void *login_state;

    char transaction_status;
    bool waiting; /* the loop runs for an answer */
    bool ready, failed, timed_out;
    enum { COPY_IN_NONE, COPY_IN_TEXT, COPY_IN_BINARY } copy_in; /* what the server waits for */
    struct error broken;                                         /* why the stream is gone */
    const struct sql_client_handler *handler;
    void *handler_arg;
};

static const struct sql_client_login *process_login;

void sql_client_set_login(const struct sql_client_login *login) { process_login = login; }

/* ---- COPY FROM STDIN ------------------------------------------------------------------------- */

static void put_copy_message(struct sql_client *client, struct buf *out) {
    const struct sql_client_handler *handler = client->handler;
    struct buf data = BUF_INIT;
    struct error error;
    enum status status =
        handler && handler->copy_in
            ? handler->copy_in(client->handler_arg, client->copy_in == COPY_IN_BINARY, &data,
                               &error)
            : error_set(&error, STATUS_UNSUPPORTED, "this client cannot send COPY data");
    if (status != STATUS_OK)
        pg_send_copy_fail(out, error.message);
    else if (data.len > 0)
        pg_put_copy_data(out, buf_slice(&data));
    else
        pg_put_copy_done(out);
    if (status != STATUS_OK || data.len == 0) client->copy_in = COPY_IN_NONE;
    buf_deinit(&data);
}

/* Sends until the stream is full; called again when it has drained. */
static void send_copy_data(void *arg, struct stream *stream) {
    struct sql_client *client = arg;
    struct buf message = BUF_INIT;
    while (client->copy_in != COPY_IN_NONE && stream_writable(stream)) {
        buf_clear(&message);
        put_copy_message(client, &message);
        stream_write(stream, buf_slice(&message));
    }
    buf_deinit(&message);
}

/* ---- incoming messages ----------------------------------------------------------------------- */

static void on_row_description(struct sql_client *client, struct slice body) {
    struct slice names[COLUMNS_MAX];
    uint32_t oids[COLUMNS_MAX];
    uint16_t count;
    struct slice rest;
    struct pg_column column;
    size_t n = 0;
    if (client->handler->columns == NULL || !pg_answer_count(body, &count, &rest)) return;
    for (; n < COLUMNS_MAX && n < count && pg_answer_next_column(&rest, &column); n++) {
        names[n] = column.name;
        oids[n] = column.type_oid;
    }
    client->handler->columns(client->handler_arg, names, oids, n);
}

static void on_data_row(struct sql_client *client, struct slice body) {
    struct slice values[COLUMNS_MAX];
    uint16_t count;
    struct slice rest;
    struct slice value;
    bool is_null;
    size_t n = 0;
    if (client->handler->row == NULL || !pg_answer_count(body, &count, &rest)) return;
    for (; n < COLUMNS_MAX && n < count && pg_answer_next_value(&rest, &is_null, &value); n++) {
        values[n] = is_null ? SLICE_EMPTY : value.len == 0 ? SLICE_LITERAL("") : value;
    }
    client->handler->row(client->handler_arg, values, n);
}

static void on_complete(struct sql_client *client, struct slice body) {
    struct slice tag;
    struct slice none;
    if (client->handler->complete == NULL || !pg_answer_strings(body, &tag, &none)) return;
    client->handler->complete(client->handler_arg, tag);
}

static void on_error_or_notice(struct sql_client *client, const struct pg_answer *answer) {
    bool is_error = answer->type == 'E';
    if (is_error) {
        struct slice text = pg_answer_field(answer->body, 'M');
        struct slice hint = pg_answer_field(answer->body, 'H');
        struct slice code = pg_answer_field(answer->body, 'C');
        client->failed = true;
        client->copy_in = COPY_IN_NONE;
        error_set(&client->broken, STATUS_CLOSED, "%.*s (SQLSTATE %.*s)%s%.*s", (int)text.len,
                  (const char *)text.data, (int)code.len, (const char *)code.data,
                  hint.len > 0 ? "\nHINT:  " : "", (int)hint.len,
                  hint.len > 0 ? (const char *)hint.data : "");
    }
    if (client->handler != NULL && client->handler->message != NULL) {
        client->handler->message(client->handler_arg, is_error, answer->body);
    }
}

static void on_answer(struct sql_client *client, const struct pg_answer *answer) {
    static const struct sql_client_handler nobody = {0};
    if (client->handler == NULL) client->handler = &nobody;
    if (client->handler->raw != NULL)
        client->handler->raw(client->handler_arg, answer->type, answer->body);
    switch (answer->type) {
    case 'K':
        (void)!pg_answer_key(answer->body, &client->backend_pid, &client->backend_key);
        break;
    case 'Z':
        client->transaction_status = answer->body.len > 0 ? (char)answer->body.data[0] : 'I';
        client->ready = true;
        if (client->waiting) env_stop(client->env);
        break;
    case 'T':
        on_row_description(client, answer->body);
        break;
    case 'D':
        on_data_row(client, answer->body);
        break;
    case 'C':
        on_complete(client, answer->body);
        break;
    case 'G':
        client->copy_in = scan_peek(answer->body) == PG_BINARY ? COPY_IN_BINARY : COPY_IN_TEXT;
        send_copy_data(client, client->stream);
        break;
    case 'd':
        if (client->handler->copy_out) client->handler->copy_out(client->handler_arg, answer->body);
        break;
    case 'E':
    case 'N':
        on_error_or_notice(client, answer);
        break;
    default:
        break; /* authentication, parameters: nothing to do */
    }
}

static void give_up(struct sql_client *client) {
    stream_abort(client->stream);
    client->stream = NULL;
    if (client->waiting) env_stop(client->env);
}

static void on_input(void *arg, struct stream *stream) {
    struct sql_client *client = arg;
    struct slice input = stream_input(stream);
    size_t used = 0;
    struct pg_answer answer;
    size_t size = 0;
    enum status status;
    while ((status = pg_answer_decode(slice_from(input, used), MESSAGE_LIMIT, &answer, &size,
                                      NULL)) == STATUS_OK) {
        if (answer.type == 'R' && process_login != NULL &&
            process_login->respond(&client->login_state, stream, process_login->password,
                                   answer.body, &client->broken) != STATUS_OK) {
            give_up(client);
            return;
        }
        on_answer(client, &answer);
        used += size;
    }
    stream_consume(stream, used);
    if (status == STATUS_WOULD_BLOCK) {
        stream_set_read_limit(stream, size + STREAM_READ_LIMIT_DEFAULT);
    } else {
        error_set(&client->broken, STATUS_INVALID, "%s:%u does not speak PostgreSQL's protocol",
                  client->host, client->port);
        give_up(client);
    }
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    struct sql_client *client = arg;
    client->stream = NULL;
    if (stream_tls_failure(stream) != NULL) {
        error_set(&client->broken, reason, "TLS with %s:%u failed: %s", client->host, client->port,
                  stream_tls_failure(stream));
    } else if (!client->failed && reason == STATUS_UNAVAILABLE) {
        error_set(&client->broken, reason, "no node answers at %s:%u", client->host, client->port);
    } else if (!client->failed) {
        error_set(&client->broken, reason, "%s:%u: %s", client->host, client->port,
                  reason == STATUS_CLOSED ? "the server closed the connection"
                                          : status_text(reason));
    }
    if (client->waiting) env_stop(client->env);
}

/* ---- cancel ---------------------------------------------------------------------------------- */

static void cancel_input(void *arg, struct stream *stream) {
    (void)arg;
    stream_consume(stream, stream_input(stream).len);
}

static void cancel_closed(void *arg, struct stream *stream, enum status reason) {
    struct sql_client *client = arg;
    (void)stream;
    (void)reason;
    client->cancel_stream = NULL;
}

/* TLS that begins without an SSLRequest must name the protocol. */
static void offer_protocol(struct stream *stream) {
    if (process_login != NULL && process_login->offer != NULL)
        process_login->offer(stream, "postgresql");
}

static void cancel_query(struct sql_client *client) {
    static const struct stream_handler handler = {.on_input = cancel_input,
                                                  .on_close = cancel_closed};
    if (client->cancel_stream != NULL) return;
    struct buf packet = BUF_INIT;
    pg_send_cancel(&packet, client->backend_pid, client->backend_key);
    client->cancel_stream =
        env_dial_node(client->env, client->host, client->port, NS_PER_S, &handler, client);
    offer_protocol(client->cancel_stream);
    stream_write(client->cancel_stream, buf_slice(&packet));
    buf_deinit(&packet);
}

/* ---- waiting --------------------------------------------------------------------------------- */

static void on_timeout(void *arg) {
    struct sql_client *client = arg;
    client->timed_out = true;
    env_stop(client->env);
}

static void on_poll(void *arg) {
    struct sql_client *client = arg;
    if (*client->cancel_flag != 0) {
        *client->cancel_flag = 0;
        if (client->cancels++ == 0)
            client->cancel_deadline_ns = env_deadline_ns(client->env, CANCEL_TIMEOUT_NS);
        cancel_query(client);
    }
    if (client->cancels > 1 && !client->ready && client->stream != NULL &&
        env_now_ns(client->env) >= client->cancel_deadline_ns) {
        error_set(&client->broken, STATUS_CANCELLED,
                  "%s:%u has not canceled the statement, so the connection is closed", client->host,
                  client->port);
        give_up(client);
    }
    env_timer_start(client->env, &client->poll,
                    env_deadline_ns(client->env, CANCEL_POLL_MS * NS_PER_MS));
}

static enum status wait_ready(struct sql_client *client, uint64_t timeout_ns, struct error *error) {
    client->timed_out = false;
    if (timeout_ns > 0)
        env_timer_start(client->env, &client->timeout, env_deadline_ns(client->env, timeout_ns));
    if (client->cancel_flag != NULL)
        env_timer_start(client->env, &client->poll, env_now_ns(client->env));
    client->waiting = true;
    while (!client->ready && client->stream != NULL && !client->timed_out)
        env_run(client->env);
    client->waiting = false;
    env_timer_stop(&client->timeout);
    env_timer_stop(&client->poll);
    if (client->ready) return STATUS_OK;
    if (client->timed_out) {
        return error_set(error, STATUS_DEADLINE, "%s:%u: no answer in time", client->host,
                         client->port);
    }
    if (error != NULL) *error = client->broken;
    return client->broken.status;
}

/* ---- asking ---------------------------------------------------------------------------------- */

struct sql_client *sql_client_dial(struct env *env, const char *host, uint16_t port,
                                   const char *user, const char *database, unsigned settings,
                                   uint64_t timeout_ns) {
    static const struct stream_handler handler = {
        .on_input = on_input, .on_drain = send_copy_data, .on_close = on_close};
    const char *pairs[7] = {"application_name", "cairn"}, **next = &pairs[2]; /* ends with NULL */
    if (settings & SQL_CLIENT_DIRECT) {
        *next++ = "cairn.direct";
        *next++ = "on";
    }
    if (settings & SQL_CLIENT_UTC) {
        *next++ = "TimeZone";
        *next++ = "UTC";
    }
    struct sql_client *client = MEM_NEW(struct sql_client);
    client->env = env;
    client->port = port;
    snprintf(client->host, sizeof client->host, "%s", host);
    env_timer_init(&client->timeout, on_timeout, client);
    env_timer_init(&client->poll, on_poll, client);
    client->stream = env_dial_node(env, host, port, timeout_ns, &handler, client);
    offer_protocol(client->stream);
    struct buf packet = BUF_INIT;
    if (process_login != NULL && process_login->user != NULL) user = process_login->user;
    pg_send_startup(&packet, user, database, pairs);
    stream_write(client->stream, buf_slice(&packet));
    buf_deinit(&packet);
    return client;
}

enum status sql_client_await_startup(struct sql_client *client,
                                     const struct sql_client_handler *handler, void *arg,
                                     uint64_t timeout_ns, struct error *error) {
    client->handler = handler;
    client->handler_arg = arg;
    enum status status = wait_ready(client, timeout_ns, error);
    client->handler = NULL;
    return status;
}

enum status sql_client_connect(struct env *env, const char *host, uint16_t port, const char *user,
                               const char *database, uint64_t timeout_ns, struct sql_client **out,
                               struct error *error) {
    struct sql_client *client = sql_client_dial(env, host, port, user, database, 0, timeout_ns);
    enum status status = wait_ready(client, timeout_ns, error);
    if (status == STATUS_OK) {
        *out = client;
        return STATUS_OK;
    }
    sql_client_close(client);
    return status;
}

void sql_client_close(struct sql_client *client) {
    if (client == NULL) return;
    if (client->stream != NULL) {
        struct buf packet = BUF_INIT;
        pg_send_terminate(&packet);
        stream_write(client->stream, buf_slice(&packet));
        stream_close(client->stream);
        buf_deinit(&packet);
    }
    if (client->cancel_stream != NULL) stream_abort(client->cancel_stream);
    env_timer_stop(&client->timeout);
    env_timer_stop(&client->poll);
    if (client->login_state != NULL) process_login->end(client->login_state);
    mem_free(client);
}

void sql_client_send(struct sql_client *client, struct slice messages,
                     const struct sql_client_handler *handler, void *arg) {
    if (client->stream != NULL) stream_write(client->stream, messages);
    client->handler = handler;
    client->handler_arg = arg;
    client->ready = client->failed = false;
    client->cancels = 0;
}

void sql_client_ask(struct sql_client *client, struct slice sql,
                    const struct sql_client_handler *handler, void *arg) {
    struct buf packet = BUF_INIT;
    pg_send_query(&packet, sql);
    sql_client_send(client, buf_slice(&packet), handler, arg);
    buf_deinit(&packet);
}

enum status sql_client_look(const struct sql_client *client, struct error *error) {
    if (client->ready) return STATUS_OK;
    if (client->stream != NULL) return STATUS_WOULD_BLOCK;
    if (error != NULL) *error = client->broken;
    return client->broken.status;
}

enum status sql_client_query(struct sql_client *client, struct slice sql,
                             const struct sql_client_handler *handler, void *arg,
                             uint64_t timeout_ns, bool *failed, struct error *error) {
    if (client->stream == NULL) return error_set(error, STATUS_CLOSED, "the connection is closed");
    sql_client_ask(client, sql, handler, arg);
    enum status status = wait_ready(client, timeout_ns, error);
    if (failed != NULL) *failed = client->failed;
    client->handler = NULL;
    return status;
}

enum status sql_client_check_idle(struct sql_client *client, struct error *error) {
    client->failed = false;
    /* The loop polls its sockets once before it stops. */
    env_timer_start(client->env, &client->timeout, env_now_ns(client->env));
    env_run(client->env);
    env_timer_stop(&client->timeout);
    if (client->stream != NULL && !client->failed) return STATUS_OK;
    return error_set(error, client->failed ? STATUS_CANCELLED : STATUS_CLOSED, "%s",
                     client->broken.message);
}

char sql_client_transaction_status(const struct sql_client *client) {
    return client->transaction_status;
}

void sql_client_cancel_on(struct sql_client *client, volatile int *flag) {
    client->cancel_flag = flag;
}
