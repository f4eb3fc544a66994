/* quic_stream.c - a QUIC stream as a stream of env.h.
 *
 * Streams end in order or not at all: each side sends its end, and reads up to the other's. If that
 * fails, the whole connection is closed. Resetting a single stream would not do, because OpenSSL
 * never returns the connection's flow-control credit for bytes that were not read. */
#include "mem.h"
#include "quic_internal.h"

#define CLOSE_TIMEOUT_NS (5 * NS_PER_S) /* as stream_close promises */
enum { KEPT_CAPACITY = 1024 * 1024 };

/* ---- life cycle ----------------------------------------------------------------------------- */

static void free_stream(struct env_cleanup *cleanup) {
    struct quic_stream *stream = CONTAINER_OF(cleanup, struct quic_stream, cleanup);
    place_leave(&cleanup->place);
    env_unpost(stream->base.env, &stream->free_task);
    buf_deinit(&stream->sending);
    stream_deinit(&stream->base);
    mem_free(stream);
}

static void on_free_task(void *cleanup) { free_stream(cleanup); }

struct quic_stream *quic_stream_new(struct env *env) {
    struct quic_stream *stream = MEM_NEW(struct quic_stream);
    stream_init(&stream->base, &quic_fallback_ops, env);
    stream->base.security = &stream->security;
    stream->free_task = (struct env_task){.callback = on_free_task, .arg = &stream->cleanup};
    stream->cleanup.run = free_stream;
    (void)places_take(&env->core->cleanups, &stream->cleanup.place, SIZE_MAX);
    return stream;
}

void quic_stream_release(struct quic_stream *stream, enum status status) {
    quic_fallback_close(stream);
    SSL_free(stream->ssl);
    stream->ssl = NULL;
    stream->connection = NULL;
    stream->base.ops = &quic_fallback_ops;
    place_leave(&stream->place);
    env_timer_stop(&stream->timer);
    if (stream_is_closed(&stream->base))
        env_post(stream->base.env, &stream->free_task);
    else
        stream_ended(&stream->base, status);
}

/* ---- calls of the owner --------------------------------------------------------------------- */

static void wake(struct stream *base) {
    quic_socket_wake(CONTAINER_OF(base, struct quic_stream, base)->connection->socket);
}

static void transport_read(struct stream *base, bool on) {
    if (on) wake(base);
}

static void give_up(void *arg) {
    const struct quic_stream *stream = arg;
    quic_connection_end(stream->connection, STATUS_IO, "a stream broke");
}

static void transport_close(struct stream *base, bool at_once) {
    struct quic_stream *stream = CONTAINER_OF(base, struct quic_stream, base);
    if (at_once) give_up(stream);
    env_timer_init(&stream->timer, give_up, stream);
    env_timer_start(base->env, &stream->timer, env_deadline_ns(base->env, CLOSE_TIMEOUT_NS));
    wake(base);
}

void quic_stream_attach(struct quic_stream *stream, struct quic_connection *connection, SSL *ssl) {
    static const struct stream_ops ops = {transport_read, wake, transport_close};
    SSL_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    env_timer_stop(&stream->timer);
    stream->base.ops = &ops;
    stream->ssl = ssl;
    stream->connection = connection;
    stream->security = connection->security;
    (void)places_take(&connection->streams, &stream->place, SIZE_MAX);
}

/* ---- steps ---------------------------------------------------------------------------------- */

/* OpenSSL takes no more than the peer's flow-control window allows, and at most 6 MiB. */
static void write_output(struct quic_stream *stream) {
    struct stream *base = &stream->base;
    while (base->in_flight > 0 || base->output.len > 0) {
        if (base->in_flight == 0) {
            buf_clear(&stream->sending);
            buf_swap(&stream->sending, &base->output);
            base->in_flight = stream->sending.len;
        }
        const uint8_t *rest = stream->sending.data + (stream->sending.len - base->in_flight);
        size_t written;
        if (!SSL_write_ex(stream->ssl, rest, base->in_flight, &written)) {
            if (SSL_get_error(stream->ssl, 0) != SSL_ERROR_WANT_WRITE) give_up(stream);
            return;
        }
        base->in_flight -= written;
        stream_sent(base);
    }
    if (stream->sending.capacity > KEPT_CAPACITY) buf_deinit(&stream->sending);
}

void quic_stream_send(struct quic_stream *stream) {
    const struct stream *base = &stream->base;
    if (stream->connection->end_reason != NULL) return;
    write_output(stream);
    if (!stream_is_closed(base) || base->in_flight > 0) return;
    if (!stream->sent_end) stream->sent_end = SSL_stream_conclude(stream->ssl, 0);
    if (stream->sent_end && stream->received_end) quic_stream_release(stream, STATUS_CLOSED);
}

/* Input that the owner does not want yet stays in OpenSSL, where it closes the peer's window. Once
 * the owner has closed the stream, stream_received discards it. */
void quic_stream_receive(struct quic_stream *stream) {
    struct stream *base = &stream->base;
    while (!stream->received_end && (base->reading || stream_is_closed(base))) {
        size_t capacity, len;
        uint8_t *space = stream_input_space(base, &capacity);
        if (SSL_read_ex(stream->ssl, space, capacity, &len)) {
            stream_received(base, len);
        } else if (SSL_get_error(stream->ssl, 0) == SSL_ERROR_ZERO_RETURN) {
            stream->received_end = true;
            stream_ended(base, STATUS_CLOSED);
        } else {
            if (SSL_get_error(stream->ssl, 0) != SSL_ERROR_WANT_READ) give_up(stream);
            return;
        }
        wake(base); /* to open the window, or to finish closing */
    }
}
