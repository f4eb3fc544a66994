/* pg_io.c - messages in and out of the stream, for a coroutine that waits for them.
 * Must not know what a message means. */
#include "pg_connection.h"

#include "co.h"
#include "run_queue.h"

enum {
    OUT_BYTES = 16 * 1024,    /* so much output is handed to the stream at a time */
    KEPT_CAPACITY = 64 * 1024 /* an idle connection keeps no larger buffer */
};

/* ---- the stream's side ---------------------------------------------------------------------- */

static void wake_if(struct pg_connection *connection, enum pg_awaiting awaiting) {
    if (connection->awaiting == awaiting) co_wake(connection->co);
}

static void on_input(void *connection, struct stream *stream) {
    (void)stream;
    wake_if(connection, PG_AWAIT_INPUT);
}

static void on_drain(void *connection, struct stream *stream) {
    (void)stream;
    wake_if(connection, PG_AWAIT_DRAIN);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    struct pg_connection *connection = arg;
    (void)stream;
    (void)reason;
    connection->stream = NULL;
    if (connection->session) sql_session_disconnect(connection->session);
    if (connection->awaiting != PG_AWAIT_NOTHING) co_wake(connection->co);
}

const struct stream_handler pg_stream_handler = {NULL, on_input, on_drain, on_close};

/* Checked before every wait for the client, since the request may have arrived earlier. */
static bool is_cancelled(const struct pg_connection *connection) {
    return connection->session && sql_session_cancel_pending(connection->session);
}

/* Invariant 7. */
static bool owes_outcome(const struct pg_connection *connection) {
    return connection->session && sql_session_owes_outcome(connection->session);
}

/* ---- out ------------------------------------------------------------------------------------ */

void pg_flush(struct pg_connection *connection) {
    struct sql_converter *converter =
        connection->session ? sql_session_converter(connection->session) : NULL;
    if (connection->muted && !owes_outcome(connection))
        connection->out.len = connection->answered_bytes;
    if (converter) pg_encode_messages(converter, &connection->out);
    if (connection->stream && connection->out.len > 0)
        stream_write(connection->stream, buf_slice(&connection->out));
    buf_clear(&connection->out);
    connection->answered_bytes = 0;
    connection->holds_bind_complete = false;
}

/* A connection that is ending sends the result of a commit, but does not wait for its client. */
static bool takes_output(const struct pg_connection *connection) {
    if (!connection->stream) return false;
    return !connection->ending || (owes_outcome(connection) && stream_writable(connection->stream));
}

enum status pg_write_some(struct pg_connection *connection) {
    if (!takes_output(connection)) return STATUS_CLOSED;
    if (connection->out.len < OUT_BYTES) return STATUS_OK;
    return pg_write_all(connection);
}

enum status pg_write_all(struct pg_connection *connection) {
    pg_flush(connection);
    pg_count_memory(connection);
    enum status status = STATUS_OK;
    connection->awaiting = PG_AWAIT_DRAIN;
    while (status == STATUS_OK && connection->stream && !connection->ending &&
           !stream_writable(connection->stream))
        status = is_cancelled(connection) ? STATUS_CANCELLED : co_await();
    connection->awaiting = PG_AWAIT_NOTHING;
    return takes_output(connection) ? status : STATUS_CLOSED;
}

void pg_count_memory(struct pg_connection *connection) {
    if (!connection->session) return;
    struct budget *budget = sql_session_memory(connection->session);
    size_t held = connection->message.capacity + connection->out.capacity;
    held += connection->read_limit - STREAM_READ_LIMIT_DEFAULT;
    if (connection->stream) held += stream_pending(connection->stream);
    budget_release(budget, connection->held_bytes);
    budget_charge(budget, held);
    connection->held_bytes = held;
}

void pg_trim(struct pg_connection *connection) {
    if (connection->out.len == 0 && connection->out.capacity > KEPT_CAPACITY)
        buf_deinit(&connection->out);
    if (connection->message.capacity > KEPT_CAPACITY) buf_deinit(&connection->message);
}

/* ---- in ------------------------------------------------------------------------------------- */

size_t pg_unread(const struct pg_connection *connection) {
    return connection->stream ? stream_input(connection->stream).len : 0;
}

bool pg_sync_is_next(const struct pg_connection *connection) {
    if (pg_unread(connection) == 0) return false;
    return stream_input(connection->stream).data[0] == PG_SYNC;
}

bool pg_execute_is_next(const struct pg_connection *connection) {
    static const uint8_t head[] = {PG_EXECUTE, 0, 0, 0, 9, '\0'};
    return pg_unread(connection) >= sizeof head &&
           memcmp(stream_input(connection->stream).data, head, sizeof head) == 0;
}

/* The statement that waits for data of its client is to end. */
static bool stopped(const struct pg_connection *connection) {
    return connection->copy == PG_COPY_IN && is_cancelled(connection);
}

/* The replies to a pipeline are held until Sync, Flush or an error, as drivers expect. */
static bool holds_replies(const struct pg_connection *connection) {
    if (connection->message.len == 0 || connection->skip_to_sync || connection->copy != PG_NO_COPY)
        return false;
    uint8_t last = connection->message.data[0];
    return last == PG_PARSE || last == PG_BIND || last == PG_DESCRIBE || last == PG_EXECUTE;
}

/* Waits until more than `have` bytes are unread; they will have to grow to `need`. Returns early if
 * the session interrupts. */
static enum status await_input(struct pg_connection *connection, size_t have, size_t need) {
    if (!holds_replies(connection)) pg_flush(connection);
    if (need > connection->read_limit) {
        connection->read_limit = need;
        stream_set_read_limit(connection->stream, need);
    }
    pg_count_memory(connection);
    connection->awaiting = PG_AWAIT_INPUT;
    if (connection->copy == PG_NO_COPY) co_begin_request();
    /* CANCELLED: a cancel request that came between two statements has nothing to end. */
    if (connection->stream && !connection->ending && !stopped(connection) &&
        pg_unread(connection) <= have)
        (void)!co_await();
    connection->in_a_row = 0;
    connection->awaiting = PG_AWAIT_NOTHING;
    if (!connection->stream || connection->ending) return STATUS_CLOSED;
    return stopped(connection) ? STATUS_CANCELLED : STATUS_OK;
}

/* Moves the first message from the stream to connection->message. */
static struct slice take(struct pg_connection *connection, size_t size_bytes) {
    enum { PORTION_BYTES = 1 << 20 };
    struct buf *message = &connection->message;
    buf_clear(message);
    buf_reserve(message, size_bytes);
    while (size_bytes - message->len > PORTION_BYTES) {
        buf_append(message, stream_input(connection->stream).data + message->len, PORTION_BYTES);
        (void)!co_yield(); /* there is no statement to cancel yet */
        if (!connection->stream) return SLICE_EMPTY;
    }
    buf_append(message, stream_input(connection->stream).data + message->len,
               size_bytes - message->len);
    stream_consume(connection->stream, size_bytes);
    if (connection->read_limit > STREAM_READ_LIMIT_DEFAULT) {
        connection->read_limit = STREAM_READ_LIMIT_DEFAULT;
        stream_set_read_limit(connection->stream, connection->read_limit);
    }
    return buf_slice(message);
}

/* Consumes `size_bytes` as they come. */
static enum status drop(struct pg_connection *connection, size_t size_bytes) {
    for (;;) {
        size_t have = pg_unread(connection);
        size_t part = have < size_bytes ? have : size_bytes;
        if (part > 0) stream_consume(connection->stream, part);
        size_bytes -= part;
        if (size_bytes == 0) return STATUS_OK;
        TRY(await_input(connection, 0, 1));
    }
}

/* INVALID and TOO_LARGE of a decoder, as the client is told. */
static enum status refuse(struct sql_error *error, const struct error *lower) {
    const char *sqlstate = lower->status == STATUS_TOO_LARGE ? SQLSTATE_PROGRAM_LIMIT_EXCEEDED
                                                             : SQLSTATE_PROTOCOL_VIOLATION;
    (void)sql_error_set(error, sqlstate, "%s", lower->message);
    return lower->status;
}

enum status pg_read_startup(struct pg_connection *connection, struct pg_startup *out,
                            struct sql_error *error) {
    for (;;) {
        if (!connection->stream || connection->ending) return STATUS_CLOSED;
        struct slice input = stream_input(connection->stream);
        size_t size_bytes;
        struct error lower;
        enum status status = pg_startup_decode(input, out, &size_bytes, &lower);
        if (status == STATUS_OK)
            return pg_startup_decode(take(connection, size_bytes), out, &size_bytes, &lower);
        if (status != STATUS_WOULD_BLOCK) return refuse(error, &lower);
        TRY(await_input(connection, input.len, size_bytes));
    }
}

enum status pg_read_password(struct pg_connection *connection, struct slice *body) {
    for (;;) {
        if (!connection->stream || connection->ending) return STATUS_CLOSED;
        struct slice input = stream_input(connection->stream);
        struct pg_message message;
        size_t size_bytes;
        struct error lower;
        enum status status =
            pg_message_decode(input, PG_STARTUP_LIMIT, &message, &size_bytes, &lower);
        if (status == STATUS_OK && message.type == PG_PASSWORD) {
            *body = slice_from(take(connection, size_bytes), size_bytes - message.body.len);
            return STATUS_OK;
        }
        if (status == STATUS_OK && message.type == PG_TERMINATE) return STATUS_CLOSED;
        if (status != STATUS_WOULD_BLOCK) return STATUS_UNSUPPORTED;
        TRY(await_input(connection, input.len, size_bytes));
    }
}

/* For a message that is larger than what a stream holds anyway: it lies there and in a copy. */
static bool has_room(const struct pg_connection *connection, size_t size_bytes,
                     struct sql_error *error) {
    if (size_bytes <= connection->read_limit) return true;
    struct budget *budget = sql_session_memory(connection->session);
    return sql_budget_check(budget, 2 * (uint64_t)size_bytes, error) == STATUS_OK;
}

enum status pg_read_message(struct pg_connection *connection, struct pg_message *out,
                            struct sql_error *error) {
    for (;;) {
        bool owes_sync = owes_outcome(connection) && pg_sync_is_next(connection);
        if (!connection->stream || (connection->ending && !owes_sync)) return STATUS_CLOSED;
        struct slice input = stream_input(connection->stream);
        if (input.len == 0 && sql_session_deliver(connection->session)) continue;
        size_t size_bytes;
        struct error lower;
        enum status status = pg_message_decode(input, PG_MESSAGE_LIMIT, out, &size_bytes, &lower);
        if (status == STATUS_OK) {
            struct slice taken = take(connection, size_bytes);
            if (taken.len == 0) return STATUS_CLOSED;
            return pg_message_decode(taken, PG_MESSAGE_LIMIT, out, &size_bytes, &lower);
        }
        if (status == STATUS_WOULD_BLOCK && !has_room(connection, size_bytes, error)) {
            TRY(drop(connection, size_bytes));
            return STATUS_TOO_LARGE;
        }
        if (status == STATUS_TOO_LARGE) TRY(drop(connection, size_bytes));
        if (status != STATUS_WOULD_BLOCK) return refuse(error, &lower);
        pg_trim(connection);
        TRY(await_input(connection, input.len, size_bytes));
    }
}
