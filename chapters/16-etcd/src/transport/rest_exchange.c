/* rest_exchange.c - writes the REST responses, and acts as the transport of a grpc_call. */
#include "rest_exchange.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>

#include "grpc_wire.h"
#include "mem.h"
#include "message.h"
#include "proto_json.h"
#include "rest_service.h"

#define JSON_TYPE "Content-Type: application/json\r\n"
/* Stored values are untrusted: nosniff keeps a browser from running one as a page or a script. */
#define COMMON_HEADERS "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"

/* Unpacked. It bounds the time and memory that the conversion to JSON takes. */
enum { RESPONSE_MAX_BYTES = 32 * 1024 * 1024 };
enum { CONVERT_ON_LOOP_MAX_BYTES = 64 * 1024 }; /* packed */

static void wake(struct rest_exchange *exchange) {
    env_post(exchange->http->env, &exchange->http->task);
}

/* ---- responses ------------------------------------------------------------------------------ */

static unsigned http_status_of(enum grpc_code code) {
    static const unsigned statuses[GRPC_UNAUTHENTICATED + 1] = {[GRPC_CANCELLED] = 408,
                                                                [GRPC_INVALID_ARGUMENT] = 400,
                                                                [GRPC_DEADLINE_EXCEEDED] = 504,
                                                                [GRPC_NOT_FOUND] = 404,
                                                                [GRPC_ALREADY_EXISTS] = 409,
                                                                [GRPC_PERMISSION_DENIED] = 403,
                                                                [GRPC_RESOURCE_EXHAUSTED] = 429,
                                                                [GRPC_FAILED_PRECONDITION] = 412,
                                                                [GRPC_ABORTED] = 409,
                                                                [GRPC_OUT_OF_RANGE] = 400,
                                                                [GRPC_UNIMPLEMENTED] = 501,
                                                                [GRPC_UNAVAILABLE] = 503,
                                                                [GRPC_UNAUTHENTICATED] = 401};
    return statuses[code] != 0 ? statuses[code] : 500;
}

void rest_respond(struct rest_exchange *exchange, unsigned status, const char *headers,
                  struct slice body) {
    char *all_headers = mem_printf("%s" COMMON_HEADERS, headers);
    http_respond(exchange->http, status, all_headers, body);
    mem_free(all_headers);
}

static void respond_json(struct rest_exchange *exchange, unsigned status, const char *headers,
                         json_t *body) {
    struct buf text = BUF_INIT;
    proto_json_print(body, &text);
    rest_respond(exchange, status, headers, buf_slice(&text));
    buf_deinit(&text);
}

void rest_respond_json(struct rest_exchange *exchange, json_t *body) {
    respond_json(exchange, 200, JSON_TYPE, body);
}

/* The text may quote input that is not UTF-8. */
static json_t *error_text(const char *text) {
    char printable[2 * ERROR_MESSAGE_MAX];
    return json_string(slice_print(slice_of_string(text), printable, sizeof(printable)));
}

static json_t *error_body(enum grpc_code code, const char *text) {
    return json_pack("{s:o, s:o, s:i}", "error", error_text(text), "message", error_text(text),
                     "code", (int)code);
}

void rest_fail(struct rest_exchange *exchange, enum grpc_code code, const char *text) {
    respond_json(exchange, http_status_of(code), JSON_TYPE, error_body(code, text));
}

void rest_refuse_input(struct rest_exchange *exchange, const struct error *error) {
    respond_json(exchange, error->status == STATUS_TOO_LARGE ? 413 : 400, JSON_TYPE,
                 error_body(GRPC_INVALID_ARGUMENT, error->message));
}

void rest_refuse_coding(struct rest_exchange *exchange) {
    respond_json(exchange, 415, JSON_TYPE "Accept-Encoding: identity\r\n",
                 error_body(GRPC_INVALID_ARGUMENT, "Content-Encoding is not supported"));
}

void rest_refuse_method(struct rest_exchange *exchange, const char *allowed) {
    char *headers = mem_printf(JSON_TYPE "Allow: %s\r\n", allowed);
    respond_json(exchange, 405, headers, error_body(GRPC_UNIMPLEMENTED, "method not allowed"));
    mem_free(headers);
}

static void write_line(struct rest_exchange *exchange, const char *name, json_t *value) {
    struct buf line = BUF_INIT;
    proto_json_print(json_pack("{s:o}", name, value), &line);
    http_respond_part(exchange->http, JSON_TYPE COMMON_HEADERS, buf_slice(&line));
    buf_deinit(&line);
}

static void end_stream(struct rest_exchange *exchange, enum grpc_code code, const char *text) {
    unsigned status = http_status_of(code);
    if (code != GRPC_OK)
        write_line(exchange, "error",
                   json_pack("{s:i, s:i, s:o, s:s}", "grpc_code", (int)code, "http_code",
                             (int)status, "message", error_text(text), "http_status",
                             http_reason(status)));
    http_respond_part(exchange->http, JSON_TYPE COMMON_HEADERS, SLICE_EMPTY);
}

/* ---- a unary call's response as JSON -------------------------------------------------------- */

/* It outlives its exchange if the connection closes while a worker has it. */
struct rest_conversion {
    struct env_work work;
    struct rest_exchange *_Atomic exchange; /* NULL: abandoned */
    const ProtobufCMessageDescriptor *type;
    struct buf packed;
    struct buf json; /* stays empty if the response is too large */
};

static void convert(void *arg) {
    struct rest_conversion *conversion = arg;
    if (conversion->exchange == NULL) return;
    struct arena arena;
    arena_init(&arena, 0);
    const ProtobufCMessage *response = message_unpack(
        conversion->type, buf_slice(&conversion->packed), &arena, RESPONSE_MAX_BYTES);
    if (response != NULL) proto_json_print(proto_json_from_message(response), &conversion->json);
    arena_deinit(&arena);
}

static void refuse_response(struct rest_exchange *exchange) {
    rest_fail(exchange, GRPC_INTERNAL,
              "the request was executed, but its response is too large for JSON; request fewer "
              "keys or use gRPC");
}

static void finish_conversion(void *arg) {
    struct rest_conversion *conversion = arg;
    struct rest_exchange *exchange = conversion->exchange;
    if (exchange != NULL) {
        exchange->conversion = NULL;
        exchange->http->held_bytes = 0;
        if (conversion->json.len > 0)
            rest_respond(exchange, 200, JSON_TYPE, buf_slice(&conversion->json));
        else
            refuse_response(exchange);
        wake(exchange);
    }
    buf_deinit(&conversion->packed);
    buf_deinit(&conversion->json);
    mem_free(conversion);
}

static void start_conversion(struct rest_exchange *exchange) {
    struct rest_conversion *conversion = exchange->conversion = MEM_NEW(struct rest_conversion);
    conversion->work =
        (struct env_work){.run = convert, .done = finish_conversion, .arg = conversion};
    conversion->exchange = exchange;
    conversion->type = exchange->call.method->response;
    conversion->packed = exchange->response;
    exchange->response = (struct buf)BUF_INIT;
    exchange->state = EXCHANGE_CONVERTING;
    exchange->http->held_bytes = conversion->packed.len;
    if (conversion->packed.len > CONVERT_ON_LOOP_MAX_BYTES) {
        env_work_submit(exchange->http->env, LANE_SCAN, &conversion->work);
        return;
    }
    convert(conversion);
    finish_conversion(conversion);
}

/* ---- calls ---------------------------------------------------------------------------------- */

static struct rest_exchange *exchange_of(const struct grpc_call *call) {
    return CONTAINER_OF(call, struct rest_exchange, call);
}

static bool is_calling(const struct rest_exchange *exchange) {
    return exchange->state == EXCHANGE_DELIVERING || exchange->state == EXCHANGE_WAITING;
}

static void call_send(struct grpc_call *call, struct slice packed) {
    struct rest_exchange *exchange = exchange_of(call);
    if (!call->method->server_streaming) {
        buf_append_slice(&exchange->response, packed);
        return;
    }
    /* A watch must not skip a message, and the service has bounded its size. */
    struct arena arena;
    arena_init(&arena, 0);
    const ProtobufCMessage *message =
        message_unpack(call->method->response, packed, &arena, SIZE_MAX / 2);
    assert(message != NULL);
    write_line(exchange, "result", proto_json_from_message(message));
    arena_deinit(&arena);
}

static void call_finish(struct grpc_call *call, enum grpc_code code, const char *text) {
    struct rest_exchange *exchange = exchange_of(call);
    exchange->state = EXCHANGE_RETURNED;
    exchange->code = code;
    if (call->method->server_streaming && (code == GRPC_OK || exchange->http->is_streaming)) {
        end_stream(exchange, code, text);
    } else if (code != GRPC_OK) {
        buf_clear(&exchange->response);
        buf_append(&exchange->response, text, strlen(text) + 1);
    }
    wake(exchange);
}

static bool call_writable(const struct grpc_call *call) {
    return stream_writable(exchange_of(call)->http->socket);
}

static size_t call_unsent_bytes(const struct grpc_call *call) {
    return stream_pending(exchange_of(call)->http->socket);
}

static const char *call_metadata(const struct grpc_call *call, const char *name) {
    char header[128];
    if (strcmp(name, "authorization") == 0)
        return http_request_header(&exchange_of(call)->http->request, name, 0);
    (void)snprintf(header, sizeof(header), "Grpc-Metadata-%s", name);
    return http_request_header(&exchange_of(call)->http->request, header, 0);
}

void rest_call(struct rest_exchange *exchange, const struct grpc_method *method,
               void (*on_response)(struct rest_exchange *, const ProtobufCMessage *)) {
    static const struct grpc_call_ops ops = {.send = call_send,
                                             .finish = call_finish,
                                             .writable = call_writable,
                                             .metadata = call_metadata,
                                             .unsent_bytes = call_unsent_bytes};
    exchange->call = (struct grpc_call){.ops = &ops,
                                        .service = exchange->service,
                                        .socket = exchange->http->socket,
                                        .method = method,
                                        .deadline_ns = REQUEST_NO_DEADLINE};
    exchange->on_response = on_response;
    exchange->delivered_bytes = 0;
    exchange->state = EXCHANGE_DELIVERING;
    wake(exchange);
    grpc_call_open(&exchange->call);
}

static void deliver_request(struct rest_exchange *exchange) {
    struct slice rest = slice_from(buf_slice(&exchange->frames), exchange->delivered_bytes),
                 message;
    if (grpc_frame_read(rest, SIZE_MAX, &message) == STATUS_OK) {
        exchange->delivered_bytes += GRPC_PREFIX_BYTES + message.len;
        grpc_call_deliver(&exchange->call, message);
        return;
    }
    buf_deinit(&exchange->frames);
    exchange->state = EXCHANGE_WAITING;
    if (exchange->call.method->client_streaming) grpc_call_half_close(&exchange->call);
}

static void continue_route(struct rest_exchange *exchange) {
    struct buf packed = exchange->response;
    exchange->response = (struct buf)BUF_INIT;
    buf_deinit(&exchange->frames);
    struct arena arena;
    arena_init(&arena, 0);
    if (exchange->code != GRPC_OK) {
        exchange->on_error(exchange, exchange->code, (const char *)packed.data);
    } else {
        const ProtobufCMessage *response = message_unpack(
            exchange->call.method->response, buf_slice(&packed), &arena, RESPONSE_MAX_BYTES);
        if (response != NULL)
            exchange->on_response(exchange, response);
        else
            refuse_response(exchange);
    }
    arena_deinit(&arena);
    buf_deinit(&packed);
}

/* ---- as a service of the HTTP server -------------------------------------------------------- */

static void serve(void *service, struct http_exchange *http) {
    struct rest_exchange *exchange = http->state;
    if (exchange == NULL) {
        exchange = http->state = MEM_NEW(struct rest_exchange);
        *exchange = (struct rest_exchange){.http = http, .service = service, .on_error = rest_fail};
        rest_route(exchange);
    }
    while (exchange->state == EXCHANGE_DELIVERING && stream_writable(http->socket))
        deliver_request(exchange);
    if (is_calling(exchange) && http->is_streaming && stream_writable(http->socket))
        grpc_call_resume(&exchange->call);
    if (exchange->state != EXCHANGE_RETURNED) return;
    exchange->state = EXCHANGE_ROUTING;
    if (exchange->code != GRPC_OK || exchange->on_response != NULL)
        continue_route(exchange);
    else
        start_conversion(exchange);
}

static void refuse(struct http_exchange *http, const struct error *error) {
    struct rest_exchange exchange = {.http = http};
    if (error->status == STATUS_BUSY)
        rest_fail(&exchange, GRPC_UNAVAILABLE, error->message);
    else if (http->request.error_status == 403)
        rest_fail(&exchange, GRPC_PERMISSION_DENIED, error->message);
    else if (error->status != STATUS_UNSUPPORTED)
        rest_refuse_input(&exchange, error);
    else
        respond_json(&exchange, http->request.error_status, JSON_TYPE,
                     error_body(GRPC_UNIMPLEMENTED, error->message));
}

static void release(void *state) {
    struct rest_exchange *exchange = state;
    if (is_calling(exchange)) grpc_call_cancel(&exchange->call);
    if (exchange->conversion != NULL) exchange->conversion->exchange = NULL;
    buf_deinit(&exchange->key);
    buf_deinit(&exchange->frames);
    buf_deinit(&exchange->response);
    mem_free(exchange->refusal.text);
    mem_free(exchange);
}

void rest_service_add(struct http_server *server, const struct rest_options *options) {
    struct http_service service = {
        .has_path = rest_has_path,
        .serve = serve,
        .refuse = refuse,
        .release = release,
        .arg = (void *)options->service,
        .limits = {REST_MAX_HEAD_BYTES, REST_MAX_REQUEST_BYTES},
        .max_connections =
            options->max_connections ? options->max_connections : REST_CONNECTIONS_DEFAULT,
        .max_buffered_bytes =
            options->max_buffered_bytes ? options->max_buffered_bytes : REST_BUFFERED_BYTES_DEFAULT,
        .request_timeout_ns = REST_TIMEOUT_S * NS_PER_S,
        .idle_timeout_ns = REST_TIMEOUT_S * NS_PER_S,
        .has_long_requests = true};
    service.requests =
        metrics_counter(options->metrics, "cairn_rest_requests_total", "REST requests received.");
    service.connections =
        metrics_gauge(options->metrics, "cairn_rest_connections", "Open REST connections.");
    http_server_add(server, &service);
}
