/* tls_stream.c - the transport of a TLS stream, and the handler of the stream below it. */
#include "tls_stream.h"

#include <stdio.h>

#include "env_impl.h"
#include "mem.h"

struct tls_stream {
    struct stream base; /* base.lower is NULL once the connection has ended */
    struct tls_endpoint *endpoint;
    struct tls_session *session;
    struct stream_security security;
    struct env_task task; /* encrypts the output; frees the stream once it is closed */
    struct env_timer dial_timeout;
    struct env_cleanup cleanup;
};

static struct tls_stream *tls_of(struct stream *stream) {
    return CONTAINER_OF(stream, struct tls_stream, base);
}

/* Returns the lower stream, or NULL if it is gone already. */
static struct stream *detach(struct tls_stream *tls) {
    struct stream *lower = tls->base.lower;
    if (lower != NULL) lower->upper = NULL;
    tls->base.lower = NULL;
    env_timer_stop(&tls->dial_timeout);
    return lower;
}

/* The lower stream still sends the alert that tells the peer why. */
static void fail(struct tls_stream *tls) {
    stream_close(detach(tls));
    if (tls->endpoint->on_failure != NULL) tls->endpoint->on_failure(tls->endpoint, &tls->base);
    stream_ended(&tls->base, STATUS_IO);
}

static void free_stream(struct env_cleanup *cleanup) {
    struct tls_stream *tls = CONTAINER_OF(cleanup, struct tls_stream, cleanup);
    place_leave(&cleanup->place);
    env_timer_stop(&tls->dial_timeout);
    env_unpost(tls->base.env, &tls->task);
    tls_session_free(tls->session);
    stream_deinit(&tls->base);
    mem_free(tls);
}

/* ---- output --------------------------------------------------------------------------------- */

static void send_ciphertext(void *arg, struct slice ciphertext) {
    const struct tls_stream *tls = arg;
    stream_write(tls->base.lower, ciphertext);
}

static void encrypt_output(struct tls_stream *tls) {
    struct stream *stream = &tls->base;
    if (stream->lower == NULL || !tls_session_established(tls->session)) return;
    if (tls_session_write(tls->session, buf_slice(&stream->output)) != STATUS_OK) fail(tls);
    buf_clear(&stream->output);
    /* The record headers may have pushed it over the watermark. */
    if (!stream_writable(stream)) stream->fullness = OUTPUT_FULL;
}

static void on_task(void *arg) {
    struct tls_stream *tls = arg;
    if (stream_is_closed(&tls->base))
        free_stream(&tls->cleanup);
    else
        encrypt_output(tls);
}

/* Deferred, so that consecutive writes share a record. */
static void transport_flush(struct stream *stream) { env_post(stream->env, &tls_of(stream)->task); }

static void transport_close(struct stream *stream, bool at_once) {
    struct tls_stream *tls = tls_of(stream);
    if (at_once) stream_abort(detach(tls));
    encrypt_output(tls);
    if (stream->lower != NULL) tls_session_shutdown(tls->session);
    stream_close(detach(tls));
    env_post(stream->env, &tls->task);
}

/* ---- input ---------------------------------------------------------------------------------- */

static void transport_read(struct stream *stream, bool on) {
    if (stream->lower == NULL) return;
    if (on)
        stream_resume(stream->lower);
    else
        stream_pause(stream->lower);
}

/* Decrypts everything, so unread input exceeds the read limit by at most that of the lower stream.
 * Each delivery may close the stream. */
static void on_lower_input(void *arg, struct stream *lower) {
    struct tls_stream *tls = arg;
    struct stream *stream = &tls->base;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && stream->lower != NULL && !stream_has_ended(stream)) {
        struct slice input = stream_input(lower), rest = input;
        size_t capacity, len;
        uint8_t *space = stream_input_space(stream, &capacity);
        status = tls_session_read(tls->session, &rest, space, capacity, &len);
        if (rest.len < input.len) stream_consume(lower, input.len - rest.len);
        if (status == STATUS_INVALID) {
            fail(tls);
            return;
        }
        if (stream->state == STREAM_DIALLING && tls_session_established(tls->session)) {
            env_timer_stop(&tls->dial_timeout);
            stream_opened(stream, true);
        }
        stream_received(stream, len);
    }
    if (status == STATUS_CLOSED) stream_ended(stream, STATUS_CLOSED);
}

static void on_lower_close(void *arg, struct stream *lower, enum status reason) {
    struct tls_stream *tls = arg;
    (void)lower, (void)detach(tls);
    if (tls->base.state == STREAM_DIALLING && reason == STATUS_CLOSED) {
        (void)snprintf(tls->security.failure, sizeof(tls->security.failure),
                       "connection closed during the handshake; does the node run with --certs?");
        fail(tls);
    } else {
        stream_ended(&tls->base, reason);
    }
}

static const struct stream_handler lower_handler = {
    .on_open = on_lower_input, .on_input = on_lower_input, .on_close = on_lower_close};

/* `host` is NULL at the server. */
static struct tls_stream *wrap(struct tls_endpoint *endpoint, struct stream *lower,
                               const char *host) {
    static const struct stream_ops ops = {transport_read, transport_flush, transport_close};
    struct tls_stream *tls = MEM_NEW(struct tls_stream);
    stream_init(&tls->base, &ops, lower->env);
    memcpy(tls->base.peer, lower->peer, sizeof(lower->peer));
    tls->base.security = &tls->security;
    tls->base.lower = lower;
    lower->upper = &tls->base;
    tls->endpoint = endpoint;
    tls->task = (struct env_task){.callback = on_task, .arg = tls};
    tls->cleanup.run = free_stream;
    (void)places_take(&lower->env->core->cleanups, &tls->cleanup.place, SIZE_MAX);
    struct tls_session_options options = {.host = host,
                                          .now_s = (int64_t)(env_wall_ns(lower->env) / NS_PER_S),
                                          .security = &tls->security,
                                          .send = send_ciphertext,
                                          .arg = tls};
    tls->session = tls_session_new(endpoint->context, &options);
    stream_set_handler(lower, &lower_handler, tls);
    return tls;
}

/* ---- dialing -------------------------------------------------------------------------------- */

static void on_dial_timeout(void *stream) { stream_ended(stream, STATUS_DEADLINE); }

static struct stream *dial(struct env_dialer *dialer, struct env *env, const char *host,
                           uint16_t port, enum traffic_class traffic, uint64_t timeout_ns,
                           const struct stream_handler *handler, void *arg) {
    (void)traffic; /* every stream is a TCP connection of its own */
    struct stream *lower = env_dial(env, host, port, timeout_ns, &lower_handler, NULL);
    struct tls_stream *tls = wrap(CONTAINER_OF(dialer, struct tls_endpoint, dialer), lower, host);
    stream_set_handler(&tls->base, handler, arg);
    env_timer_init(&tls->dial_timeout, on_dial_timeout, &tls->base);
    env_timer_start(env, &tls->dial_timeout, env_deadline_ns(env, timeout_ns));
    return &tls->base;
}

void tls_stream_offer(struct stream *stream, const char *protocol) {
    if (stream->ops->read == transport_read)
        tls_session_offer(CONTAINER_OF(stream, struct tls_stream, base)->session, protocol);
}

void tls_endpoint_init(struct tls_endpoint *endpoint, struct tls_context *context) {
    *endpoint = (struct tls_endpoint){.dialer.dial = dial, .context = context};
}

/* ---- accepting ------------------------------------------------------------------------------ */

#define HANDSHAKE_RECORD SLICE_LITERAL("\x16\x03")
#define SSL_REQUEST SLICE_LITERAL("\0\0\0\x08\x04\xd2\x16\x2f")
#define GSSENC_REQUEST SLICE_LITERAL("\0\0\0\x08\x04\xd2\x16\x30")

/* A request with more bytes behind it is left to the PostgreSQL server, which refuses it: they were
 * sent before encryption began (CVE-2021-23214). */
static enum port_match recognize(struct slice first) {
    if (slice_has_prefix(first, HANDSHAKE_RECORD) || slice_equal(first, SSL_REQUEST) ||
        slice_equal(first, GSSENC_REQUEST))
        return PORT_YES;
    bool possible =
        slice_has_prefix(HANDSHAKE_RECORD, first) || slice_has_prefix(SSL_REQUEST, first);
    return possible ? PORT_NEED_MORE : PORT_NO;
}

static void on_accept(void *arg, struct stream *stream) {
    struct tls_endpoint *endpoint = arg;
    struct slice first = stream_input(stream);
    /* TLS inside TLS, or a client that repeats its request without reading the response. */
    if (stream->security != NULL || stream_pending(stream) > 0) {
        stream_close(stream);
        return;
    }
    bool wants_tls = !slice_equal(first, GSSENC_REQUEST);
    if (!slice_has_prefix(first, HANDSHAKE_RECORD)) {
        stream_consume(stream, first.len);
        stream_write(stream, slice_of_string(wants_tls ? "S" : "N"));
    }
    if (wants_tls) {
        stream = &wrap(endpoint, stream, NULL)->base;
        stream_opened(stream, false);
    }
    port_accept(endpoint->port, stream);
}

void tls_endpoint_listen(struct tls_endpoint *endpoint, struct port *port) {
    endpoint->port = port;
    port_add(port, &(struct port_protocol){"tls", recognize, on_accept, endpoint});
}
