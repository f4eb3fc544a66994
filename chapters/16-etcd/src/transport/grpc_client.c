/* grpc_client.c - gRPC calls on an nghttp2 client session. */
#include "grpc_client.h"

#include <stdio.h>

#include "grpc_http2.h"
#include "grpc_wire.h"
#include "mem.h"
#include "places.h"

struct grpc_client {
    nghttp2_session *session; /* NULL while the client is being freed */
    char *authority;
    struct places calls;
    unsigned unanswered_pings;
    void (*on_output)(void *arg);
    void *arg;
};

/* Lives until nghttp2 closes its stream, which may be after it has ended for the caller. */
struct grpc_client_call {
    struct grpc_client *client;
    struct place place;
    int32_t id;
    struct grpc_call_options options;
    struct byte_queue requests, responses;
    size_t uncredited_bytes;
    bool half_closed, paused, ended;
    struct grpc_result result;
};

static void announce_output(const struct grpc_client *client) {
    if (client->on_output != NULL) client->on_output(client->arg);
}

static void end_call(struct grpc_client_call *call, const struct grpc_result *result) {
    if (call->ended) return;
    call->ended = true;
    call->options.on_end(call->options.arg, result);
}

static void free_call(struct grpc_client_call *call) {
    place_leave(&call->place);
    buf_deinit(&call->requests.buf);
    buf_deinit(&call->responses.buf);
    mem_free(call);
}

/* ---- requests ------------------------------------------------------------------------------- */

static ssize_t read_requests(nghttp2_session *session, int32_t id, uint8_t *out, size_t capacity,
                             uint32_t *flags, nghttp2_data_source *source, void *arg) {
    (void)session;
    (void)id;
    (void)arg;
    struct grpc_client_call *call = source->ptr;
    size_t len = byte_queue_take(&call->requests, out, capacity);
    if (call->half_closed && call->requests.buf.len == 0) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return len > 0 || call->half_closed ? (ssize_t)len : NGHTTP2_ERR_DEFERRED;
}

struct grpc_client_call *grpc_client_start(struct grpc_client *client,
                                           const struct grpc_call_options *options) {
    if (client->session == NULL || !nghttp2_session_check_request_allowed(client->session))
        return NULL;
    nghttp2_nv headers[9] = {http2_header(":method", "POST"),
                             http2_header(":scheme", "http"),
                             http2_header(":path", options->path),
                             http2_header(":authority", client->authority),
                             http2_header("content-type", "application/grpc"),
                             http2_header("te", "trailers")};
    size_t count = 6;
    char timeout[GRPC_TIMEOUT_TEXT_MAX];
    if (options->timeout_ns > 0) {
        grpc_timeout_format(options->timeout_ns, timeout);
        headers[count++] = http2_header("grpc-timeout", timeout);
    }
    if (options->metadata_name != NULL)
        headers[count++] = http2_header(options->metadata_name, options->metadata_value);
    if (options->authorization != NULL)
        headers[count++] = http2_header("authorization", options->authorization);

    struct grpc_client_call *call = MEM_NEW(struct grpc_client_call);
    call->client = client;
    call->options = *options;
    call->result.code = GRPC_UNKNOWN;
    (void)places_take(&client->calls, &call->place, SIZE_MAX);
    nghttp2_data_provider body = {.source.ptr = call, .read_callback = read_requests};
    call->id = nghttp2_submit_request(client->session, NULL, headers, count, &body, call);
    http2_require(call->id);
    announce_output(client);
    return call;
}

static void resume_requests(struct grpc_client_call *call) {
    if (call->client->session == NULL) return;
    (void)nghttp2_session_resume_data(call->client->session, call->id);
    announce_output(call->client);
}

void grpc_client_send(struct grpc_client_call *call, struct slice message) {
    grpc_frame_write(&call->requests.buf, message);
    resume_requests(call);
}

void grpc_client_send_message(struct grpc_client_call *call, const ProtobufCMessage *message) {
    uint8_t *packed = mem_alloc(protobuf_c_message_get_packed_size(message));
    grpc_client_send(call, slice_of(packed, protobuf_c_message_pack(message, packed)));
    mem_free(packed);
}

void grpc_client_half_close(struct grpc_client_call *call) {
    call->half_closed = true;
    resume_requests(call);
}

void grpc_client_pause(struct grpc_client_call *call, bool paused) {
    call->paused = paused;
    if (paused || call->client->session == NULL) return;
    (void)nghttp2_session_consume_stream(call->client->session, call->id, call->uncredited_bytes);
    call->uncredited_bytes = 0;
    announce_output(call->client);
}

void grpc_client_cancel(struct grpc_client_call *call) {
    call->ended = true;
    if (call->client->session == NULL) return;
    http2_require(nghttp2_submit_rst_stream(call->client->session, NGHTTP2_FLAG_NONE, call->id,
                                            NGHTTP2_CANCEL));
    announce_output(call->client);
}

/* ---- responses ------------------------------------------------------------------------------ */

static const struct grpc_result malformed = {GRPC_INTERNAL, false,
                                             "malformed or oversized response"};

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *arg) {
    (void)flags;
    (void)arg;
    struct grpc_client_call *call =
        nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if (call == NULL) return 0;
    if (slice_equal(slice_of(name, name_len), SLICE_LITERAL("grpc-status"))) {
        char *end;
        unsigned long code = strtoul((const char *)value, &end, 10);
        if (value_len > 0 && *end == '\0' && code <= GRPC_UNAUTHENTICATED)
            call->result.code = (enum grpc_code)code;
    } else if (slice_equal(slice_of(name, name_len), SLICE_LITERAL("grpc-message"))) {
        struct buf text = BUF_INIT;
        (void)percent_decode(&text, slice_of(value, value_len));
        slice_print(buf_slice(&text), call->result.text, sizeof(call->result.text));
        buf_deinit(&text);
    }
    return 0;
}

static void deliver_responses(struct grpc_client_call *call) {
    while (!call->ended) {
        struct slice message;
        enum status status =
            grpc_frame_read(byte_queue_peek(&call->responses), GRPC_MAX_RESPONSE_BYTES, &message);
        if (status == STATUS_WOULD_BLOCK) return;
        if (status == STATUS_OK) {
            call->options.on_message(call->options.arg, message);
            byte_queue_drop(&call->responses, GRPC_PREFIX_BYTES + message.len);
        } else {
            end_call(call, &malformed);
            grpc_client_cancel(call);
        }
    }
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *arg) {
    (void)flags;
    (void)arg;
    struct grpc_client_call *call = nghttp2_session_get_stream_user_data(session, id);
    if (call != NULL && !call->ended) {
        buf_append(&call->responses.buf, data, len);
        call->uncredited_bytes += len;
        deliver_responses(call);
        grpc_client_pause(call, call->paused);
    }
    return nghttp2_session_consume_connection(session, len);
}

static int on_frame_received(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    struct grpc_client *client = arg;
    bool is_pong = frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0;
    if (is_pong && client->unanswered_pings > 0) client->unanswered_pings--;
    struct grpc_client_call *call =
        nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if (call == NULL || !http2_ends_stream(frame)) return 0;
    bool is_truncated = call->result.code == GRPC_OK && call->responses.buf.len > 0;
    end_call(call, is_truncated ? &malformed : &call->result);
    if (nghttp2_session_get_stream_local_close(session, call->id) == 0) grpc_client_cancel(call);
    return 0;
}

static int on_stream_closed(nghttp2_session *session, int32_t id, uint32_t code, void *arg) {
    static const struct grpc_result refused = {GRPC_UNAVAILABLE, true,
                                               "the server refused the call"};
    static const struct grpc_result reset = {GRPC_UNAVAILABLE, false, "the server reset the call"};
    (void)arg;
    struct grpc_client_call *call = nghttp2_session_get_stream_user_data(session, id);
    if (call == NULL) return 0;
    end_call(call, code == NGHTTP2_REFUSED_STREAM ? &refused : &reset);
    free_call(call);
    return 0;
}

/* ---- the connection ------------------------------------------------------------------------- */

struct grpc_client *grpc_client_new(const char *authority, void (*on_output)(void *arg),
                                    void *arg) {
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, HTTP2_STREAM_WINDOW_BYTES}};
    struct grpc_client *client = MEM_NEW(struct grpc_client);
    *client = (struct grpc_client){
        .authority = mem_strdup(authority), .on_output = on_output, .arg = arg};
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *options;
    http2_require(nghttp2_session_callbacks_new(&callbacks));
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame_received);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    http2_require(nghttp2_option_new(&options));
    nghttp2_option_set_no_auto_window_update(options, 1);
    http2_require(nghttp2_session_client_new2(&client->session, callbacks, client, options));
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    http2_require(
        nghttp2_submit_settings(client->session, NGHTTP2_FLAG_NONE, settings, ARRAY_LEN(settings)));
    http2_require(nghttp2_session_set_local_window_size(client->session, NGHTTP2_FLAG_NONE, 0,
                                                        HTTP2_CONNECTION_WINDOW_BYTES));
    return client;
}

void grpc_client_free(struct grpc_client *client) {
    static const struct grpc_result lost = {GRPC_UNAVAILABLE, false, "the connection was lost"};
    if (client == NULL) return;
    nghttp2_session_del(client->session);
    client->session = NULL;
    while (client->calls.oldest != NULL) {
        struct grpc_client_call *call =
            CONTAINER_OF(client->calls.oldest, struct grpc_client_call, place);
        end_call(call, &lost);
        free_call(call);
    }
    mem_free(client->authority);
    mem_free(client);
}

bool grpc_client_receive(struct grpc_client *client, struct slice bytes) {
    if (nghttp2_session_mem_recv(client->session, bytes.data, bytes.len) < 0) return false;
    announce_output(client);
    return nghttp2_session_want_read(client->session);
}

struct slice grpc_client_output(struct grpc_client *client) {
    const uint8_t *data;
    ssize_t len = nghttp2_session_mem_send(client->session, &data);
    return len > 0 ? slice_of(data, (size_t)len) : SLICE_EMPTY;
}

void grpc_client_ping(struct grpc_client *client) {
    client->unanswered_pings++;
    http2_require(nghttp2_submit_ping(client->session, NGHTTP2_FLAG_NONE, NULL));
    announce_output(client);
}

bool grpc_client_is_responsive(const struct grpc_client *client) {
    return client->unanswered_pings == 0;
}
