/* quic_fallback.c - relays a dialed stream to TLS over TCP. A dial must return its stream before
 * the transport is known, so the TLS stream cannot be returned directly. */
#include "mem.h"
#include "quic_internal.h"

static struct stream *detach(struct quic_stream *stream) {
    struct stream *lower = stream->base.lower;
    if (lower != NULL) lower->upper = NULL;
    stream->base.lower = NULL;
    return lower;
}

void quic_fallback_close(struct quic_stream *stream) { stream_close(detach(stream)); }

/* ---- calls of the owner --------------------------------------------------------------------- */

static void transport_read(struct stream *base, bool on) {
    if (base->lower == NULL) return;
    if (on)
        stream_resume(base->lower);
    else
        stream_pause(base->lower);
}

static void transport_flush(struct stream *base) {
    if (base->lower != NULL) stream_write(base->lower, buf_slice(&base->output));
    buf_clear(&base->output);
}

static void transport_close(struct stream *base, bool at_once) {
    struct quic_stream *stream = CONTAINER_OF(base, struct quic_stream, base);
    if (at_once) stream_abort(detach(stream));
    quic_stream_release(stream, STATUS_CLOSED);
}

const struct stream_ops quic_fallback_ops = {transport_read, transport_flush, transport_close};

/* ---- events of the TLS stream --------------------------------------------------------------- */

static void on_open(void *arg, struct stream *lower) {
    struct quic_stream *stream = arg;
    stream->security = *stream_security(lower);
    stream_opened(&stream->base, true);
}

/* Each delivery may close the stream. */
static void on_input(void *arg, struct stream *lower) {
    struct quic_stream *stream = arg;
    while (stream->base.lower != NULL && stream_input(lower).len > 0) {
        struct slice input = stream_input(lower);
        size_t len;
        uint8_t *space = stream_input_space(&stream->base, &len);
        if (len > input.len) len = input.len;
        memcpy(space, input.data, len);
        stream_consume(lower, len);
        stream_received(&stream->base, len);
    }
}

static void on_close(void *arg, struct stream *lower, enum status reason) {
    struct quic_stream *stream = arg;
    stream->security = *stream_security(lower);
    (void)detach(stream);
    quic_stream_release(stream, reason);
}

void quic_fallback_dial(struct quic_stream *stream, struct env_dialer *tls, const char *host,
                        uint16_t port) {
    static const struct stream_handler handler = {on_open, on_input, NULL, on_close};
    struct env *env = stream->base.env;
    uint64_t now_ns = env_now_ns(env);
    uint64_t left_ns = stream->deadline_ns > now_ns ? stream->deadline_ns - now_ns : 0;
    stream->base.lower =
        tls->dial(tls, env, host, port, stream->traffic, left_ns, &handler, stream);
    stream->base.lower->upper = &stream->base;
}
