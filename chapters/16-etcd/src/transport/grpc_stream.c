/* grpc_stream.c - one gRPC call at the server, which is one HTTP/2 stream.
 *
 *   client: HEADERS (:path, grpc-timeout, metadata), DATA (messages) ... END_STREAM
 *   server: HEADERS (:status 200), DATA (messages) ..., HEADERS (grpc-status) END_STREAM
 *
 * A call that ends without a message sends only one HEADERS frame, with both statuses. */
#include <stdio.h>

#include "codec.h"
#include "grpc_server_internal.h"
#include "grpc_wire.h"
#include "mem.h"
#include "threshold.h"

/* A call moves forward only, and may skip to CALL_FINISHED. */
enum call_state {
    CALL_NEW,        /* unknown to the service, until open_call */
    CALL_RECEIVING,  /* until deliver_requests has delivered the last request */
    CALL_RESPONDING, /* all requests are delivered; until call_finish */
    CALL_FINISHED    /* the service is done; responses may still be queued */
};

struct grpc_stream {
    struct grpc_call call;
    struct grpc_connection *connection;
    struct place place;
    int32_t id;
    enum call_state state;
    struct env_timer deadline;
    size_t accounted_bytes, accounted_unsent_bytes;
    struct {
        struct buf headers; /* name, NUL, value, NUL, ... */
        struct byte_queue data;
        size_t uncredited_bytes; /* received, but not yet returned to the client's window */
        bool ended;
    } request;
    struct {
        struct byte_queue data;
        bool started;
        bool was_blocked; /* on_writable is owed */
        char code[4];
        struct buf text; /* percent-encoded and NUL-terminated; empty for GRPC_OK */
    } response;
};

static struct grpc_stream *stream_of(const struct grpc_call *call) {
    return CONTAINER_OF(call, struct grpc_stream, call);
}

static bool is_active(const struct grpc_stream *stream) {
    return stream->state == CALL_RECEIVING || stream->state == CALL_RESPONDING;
}

static void make_ready(struct grpc_stream *stream) {
    (void)places_take(&stream->connection->ready, &stream->place, SIZE_MAX);
    grpc_connection_wake(stream->connection);
}

static void account_unsent(struct grpc_stream *stream, size_t bytes) {
    struct grpc_connection *connection = stream->connection;
    if (bytes == stream->accounted_unsent_bytes) return;
    if (connection->unsent_bytes == 0 || bytes < stream->accounted_unsent_bytes)
        connection->progress_ns = env_now_ns(connection->server->options.env);
    connection->unsent_bytes += bytes - stream->accounted_unsent_bytes;
    stream->accounted_unsent_bytes = bytes;
}

static void account(struct grpc_stream *stream) {
    account_unsent(stream, byte_queue_peek(&stream->response.data).len);
    size_t bytes = sizeof(*stream) + stream->request.headers.len + stream->request.data.buf.len +
                   stream->response.data.buf.len;
    grpc_connection_account(stream->connection, stream->accounted_bytes, bytes);
    stream->accounted_bytes = bytes;
}

/* ---- responses ------------------------------------------------------------------------------ */

static bool call_writable(const struct grpc_call *call) {
    const struct grpc_stream *stream = stream_of(call);
    if (stream->connection->failed) return false;
    const struct env *env = stream->connection->server->options.env;
    if (byte_queue_peek(&stream->response.data).len <
        threshold_value(env, THRESHOLD_GRPC_WRITABLE_BYTES, GRPC_WRITABLE_BYTES))
        return true;
    threshold_note(env, THRESHOLD_GRPC_WRITABLE_BYTES);
    return false;
}

static bool call_congested(const struct grpc_call *call) {
    const struct grpc_connection *connection = stream_of(call)->connection;
    size_t limit = connection->server->options.max_buffered_bytes;
    size_t by_others = connection->server->buffered_bytes - connection->buffered_bytes;
    return connection->buffered_bytes > (limit - by_others) / 2 + GRPC_WRITABLE_BYTES;
}

static size_t call_unsent_bytes(const struct grpc_call *call) {
    return byte_queue_peek(&stream_of(call)->response.data).len;
}

static size_t status_headers(const struct grpc_stream *stream, nghttp2_nv out[2]) {
    out[0] = http2_header("grpc-status", stream->response.code);
    if (stream->response.text.len == 0) return 1;
    out[1] = http2_header("grpc-message", (const char *)stream->response.text.data);
    return 2;
}

/* nghttp2 asks for as much as the client's window allows. */
static ssize_t read_response(nghttp2_session *session, int32_t id, uint8_t *out, size_t capacity,
                             uint32_t *flags, nghttp2_data_source *source, void *arg) {
    (void)arg;
    struct grpc_stream *stream = source->ptr;
    size_t len = byte_queue_take(&stream->response.data, out, capacity);
    account(stream);
    if (stream->response.was_blocked && call_writable(&stream->call)) make_ready(stream);
    if (stream->state != CALL_FINISHED || stream->response.data.buf.len > 0)
        return len > 0 ? (ssize_t)len : NGHTTP2_ERR_DEFERRED;
    nghttp2_nv trailers[2];
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    http2_require(nghttp2_submit_trailer(session, id, trailers, status_headers(stream, trailers)));
    return (ssize_t)len;
}

static void submit_response(struct grpc_stream *stream) {
    nghttp2_session *session = stream->connection->session;
    grpc_connection_wake(stream->connection);
    if (stream->response.started) {
        (void)nghttp2_session_resume_data(session, stream->id); /* fails if it was not deferred */
        return;
    }
    stream->response.started = true;
    nghttp2_nv headers[4] = {http2_header(":status", "200"),
                             http2_header("content-type", "application/grpc")};
    nghttp2_data_provider body = {.source.ptr = stream, .read_callback = read_response};
    bool has_body = stream->state != CALL_FINISHED;
    size_t count = has_body ? 2 : 2 + status_headers(stream, headers + 2);
    http2_require(
        nghttp2_submit_response(session, stream->id, headers, count, has_body ? &body : NULL));
}

static void call_send(struct grpc_call *call, struct slice message) {
    struct grpc_stream *stream = stream_of(call);
    if (stream->connection->failed) return;
    grpc_frame_write(&stream->response.data.buf, message);
    account(stream);
    if (!call_writable(call)) stream->response.was_blocked = true;
    submit_response(stream);
}

static void call_finish(struct grpc_call *call, enum grpc_code code, const char *text) {
    struct grpc_stream *stream = stream_of(call);
    stream->state = CALL_FINISHED;
    env_timer_stop(&stream->deadline);
    if (code != GRPC_OK) {
        counter_add(stream->connection->server->failures_total, 1);
        (void)snprintf(stream->response.code, sizeof(stream->response.code), "%u", (uint8_t)code);
        percent_encode(&stream->response.text, slice_of_string(text));
        buf_append_byte(&stream->response.text, '\0');
    }
    submit_response(stream);
}

/* Ends the call with an error that the transport has detected, and not the service. */
static void fail_call(struct grpc_stream *stream, enum grpc_code code, const char *text) {
    if (is_active(stream)) grpc_call_cancel(&stream->call);
    call_finish(&stream->call, code, text);
}

static void on_deadline(void *arg) {
    fail_call(arg, GRPC_DEADLINE_EXCEEDED, "context deadline exceeded");
}

/* ---- requests ------------------------------------------------------------------------------- */

static const char *call_metadata(const struct grpc_call *call, const char *name) {
    struct reader headers = reader_of(buf_slice(&stream_of(call)->request.headers));
    while (headers.len > 0) {
        struct slice key = get_cstring(&headers), value = get_cstring(&headers);
        if (slice_equal(key, slice_of_string(name))) return (const char *)value.data;
    }
    return NULL;
}

static bool header_is(const struct grpc_stream *stream, const char *name, const char *expected) {
    const char *value = call_metadata(&stream->call, name);
    return value != NULL && strcmp(value, expected) == 0;
}

static bool is_grpc(const struct grpc_stream *stream) {
    const char *value = call_metadata(&stream->call, "content-type");
    if (value == NULL || !header_is(stream, ":method", "POST")) return false;
    /* without a parameter such as charset */
    struct slice type = slice_of(value, strcspn(value, "; "));
    return slice_equal(type, SLICE_LITERAL("application/grpc")) ||
           slice_equal(type, SLICE_LITERAL("application/grpc+proto"));
}

/* A plain HTTP/2 client would take gRPC's status 200 for a success. */
static void refuse_media_type(struct grpc_stream *stream) {
    nghttp2_nv status = http2_header(":status", "415");
    stream->state = CALL_FINISHED;
    http2_require(
        nghttp2_submit_response(stream->connection->session, stream->id, &status, 1, NULL));
}

/* False if the header is malformed. */
static bool start_deadline(struct grpc_stream *stream) {
    struct env *env = stream->connection->server->options.env;
    const char *text = call_metadata(&stream->call, "grpc-timeout");
    uint64_t timeout_ns;
    if (text == NULL) return true;
    if (!grpc_timeout_parse(slice_of_string(text), &timeout_ns)) return false;
    stream->call.deadline_ns = env_deadline_ns(env, timeout_ns);
    env_timer_start(env, &stream->deadline, stream->call.deadline_ns);
    return true;
}

static void open_call(struct grpc_stream *stream) {
    struct grpc_call *call = &stream->call;
    const char *path = call_metadata(call, ":path");
    counter_add(stream->connection->server->calls_total, 1);
    if (stream->connection->refusal != NULL) {
        fail_call(stream, GRPC_PERMISSION_DENIED, stream->connection->refusal);
    } else if (stream->request.headers.len > GRPC_MAX_METADATA_BYTES) {
        fail_call(stream, GRPC_RESOURCE_EXHAUSTED, "request metadata is too large");
    } else if (path == NULL || !is_grpc(stream)) {
        refuse_media_type(stream);
    } else if ((call->method = grpc_service_find(call->service, slice_of_string(path))) == NULL) {
        char text[ERROR_MESSAGE_MAX];
        (void)snprintf(text, sizeof(text), "unknown method %.200s", path);
        fail_call(stream, GRPC_UNIMPLEMENTED, text);
    } else if (!start_deadline(stream)) {
        fail_call(stream, GRPC_INTERNAL, "malformed grpc-timeout");
    } else {
        stream->state = CALL_RECEIVING;
        grpc_call_open(call);
    }
}

static void refuse_message(struct grpc_stream *stream, enum status status, struct slice input) {
    if (status == STATUS_TOO_LARGE) {
        char text[ERROR_MESSAGE_MAX];
        (void)snprintf(text, sizeof(text), "grpc: received message larger than max (%u vs. %d)",
                       load_u32be(input.data + 1), GRPC_MAX_REQUEST_BYTES);
        fail_call(stream, GRPC_RESOURCE_EXHAUSTED, text);
    } else if (status == STATUS_UNSUPPORTED) {
        fail_call(stream, GRPC_UNIMPLEMENTED, "compressed messages are not supported");
    } else {
        fail_call(stream, GRPC_INTERNAL, "malformed or missing request message");
    }
}

/* Reports one event, or returns false if that needs more input. A unary request is held until the
 * stream ends, so that a call which is refused has had no effect. */
static bool deliver_next(struct grpc_stream *stream) {
    struct slice input = byte_queue_peek(&stream->request.data), message;
    bool is_unary = !stream->call.method->client_streaming, ended = stream->request.ended;
    enum status status = grpc_frame_read(input, GRPC_MAX_REQUEST_BYTES, &message);
    if (status == STATUS_WOULD_BLOCK && !ended) return false;
    if (input.len == 0 && !is_unary) {
        stream->state = CALL_RESPONDING;
        grpc_call_half_close(&stream->call);
    } else if (status != STATUS_OK) {
        refuse_message(stream, status, input);
    } else if (is_unary && input.len > GRPC_PREFIX_BYTES + message.len) {
        fail_call(stream, GRPC_INTERNAL, "this method takes exactly one request message");
    } else {
        if (is_unary && !ended) return false;
        if (is_unary) stream->state = CALL_RESPONDING;
        grpc_call_deliver(&stream->call, message);
        byte_queue_drop(&stream->request.data, GRPC_PREFIX_BYTES + message.len);
    }
    return true;
}

static void deliver_requests(struct grpc_stream *stream) {
    while (stream->state == CALL_RECEIVING && call_writable(&stream->call)) {
        if (deliver_next(stream)) continue;
        /* The client gets credit only when the call waits for input. */
        (void)nghttp2_session_consume_stream(stream->connection->session, stream->id,
                                             stream->request.uncredited_bytes);
        stream->request.uncredited_bytes = 0;
        return;
    }
}

void grpc_streams_advance(struct grpc_connection *connection) {
    while (connection->ready.oldest != NULL && !connection->failed) {
        struct grpc_stream *stream =
            CONTAINER_OF(connection->ready.oldest, struct grpc_stream, place);
        (void)places_take(&connection->waiting, &stream->place, SIZE_MAX);
        if (stream->state == CALL_NEW) open_call(stream);
        /* Requests come first, or a busy watch could never be cancelled. */
        deliver_requests(stream);
        if (is_active(stream) && stream->response.was_blocked && call_writable(&stream->call)) {
            stream->response.was_blocked = false;
            grpc_call_resume(&stream->call);
        }
        account(stream);
    }
}

/* ---- nghttp2's callbacks -------------------------------------------------------------------- */

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    static const struct grpc_call_ops ops = {.send = call_send,
                                             .finish = call_finish,
                                             .writable = call_writable,
                                             .metadata = call_metadata,
                                             .congested = call_congested,
                                             .unsent_bytes = call_unsent_bytes};
    struct grpc_connection *connection = arg;
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    struct grpc_stream *stream = MEM_NEW(struct grpc_stream);
    stream->call = (struct grpc_call){.ops = &ops,
                                      .service = connection->server->options.service,
                                      .socket = connection->socket,
                                      .deadline_ns = REQUEST_NO_DEADLINE};
    stream->connection = connection;
    stream->id = frame->hd.stream_id;
    stream->response.code[0] = '0';
    env_timer_init(&stream->deadline, on_deadline, stream);
    (void)places_take(&connection->waiting, &stream->place, SIZE_MAX);
    return nghttp2_session_set_stream_user_data(session, stream->id, stream);
}

/* nghttp2 terminates the name and the value with a NUL. */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *arg) {
    (void)flags;
    (void)arg;
    struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if (stream == NULL || frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    if (stream->request.headers.len > GRPC_MAX_METADATA_BYTES) return 0;
    if (strlen((const char *)name) != name_len || strlen((const char *)value) != value_len)
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE; /* resets the stream */
    buf_append(&stream->request.headers, name, name_len + 1);
    buf_append(&stream->request.headers, value, value_len + 1);
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *arg) {
    (void)flags;
    (void)arg;
    struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);
    if (stream != NULL && stream->state != CALL_FINISHED) {
        buf_append(&stream->request.data.buf, data, len);
        stream->request.uncredited_bytes += len;
    }
    return nghttp2_session_consume_connection(session, len);
}

static int on_frame_received(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    (void)arg;
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if (stream == NULL) return 0;
    stream->request.ended = http2_ends_stream(frame);
    make_ready(stream);
    return 0;
}

/* After the status, a client that is still sending is told to stop (RFC 9113, 8.1). */
static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    (void)arg;
    int32_t id = frame->hd.stream_id;
    if (!http2_ends_stream(frame) || nghttp2_session_get_stream_remote_close(session, id) != 0)
        return 0;
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
}

static void free_stream(struct grpc_stream *stream) {
    if (is_active(stream)) grpc_call_cancel(&stream->call);
    account_unsent(stream, 0);
    grpc_connection_account(stream->connection, stream->accounted_bytes, 0);
    env_timer_stop(&stream->deadline);
    place_leave(&stream->place);
    buf_deinit(&stream->request.headers);
    buf_deinit(&stream->request.data.buf);
    buf_deinit(&stream->response.data.buf);
    buf_deinit(&stream->response.text);
    mem_free(stream);
}

static int on_stream_closed(nghttp2_session *session, int32_t id, uint32_t code, void *arg) {
    (void)code;
    (void)arg;
    struct grpc_stream *stream = nghttp2_session_get_stream_user_data(session, id);
    if (stream != NULL) free_stream(stream);
    return 0;
}

void grpc_streams_set_callbacks(nghttp2_session_callbacks *callbacks) {
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame_received);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
}

void grpc_streams_free(struct grpc_connection *connection) {
    struct place *place;
    while ((place = connection->ready.oldest) != NULL ||
           (place = connection->waiting.oldest) != NULL)
        free_stream(CONTAINER_OF(place, struct grpc_stream, place));
}
