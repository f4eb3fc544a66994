/* otlp.c - parses a collector's URL, encodes spans, and decodes responses. */
#include "otlp.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "codec.h"
#include "mem.h"
#include "otlp.pb-c.h"
#include "rpc.h"

#define TRACES_PATH "/v1/traces"
#define DIGITS "0123456789"
#define HOST_CHARACTERS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"
enum { OTLP_STATUS_ERROR = 2 };

/* Each take_ function advances past one part of a URL, or returns false if it is malformed. */
static bool take_host(const char **text, struct otlp_endpoint *out) {
    bool is_ip6 = **text == '[';
    const char *host = *text + is_ip6;
    size_t len = strspn(host, is_ip6 ? HOST_CHARACTERS ":%" : HOST_CHARACTERS);
    if (len == 0 || (is_ip6 && (host[len] != ']' || memchr(host, ':', len) == NULL))) return false;
    (void)snprintf(out->host, sizeof out->host, "%.*s", (int)len, host);
    *text = host + len + is_ip6;
    return true;
}

static bool take_port(const char **text, struct otlp_endpoint *out) {
    out->port = 80;
    if (**text != ':') return true;
    size_t digits = strspn(++*text, DIGITS);
    unsigned long port = strtoul(*text, NULL, 10);
    out->port = (uint16_t)port;
    *text += digits;
    return digits > 0 && port <= UINT16_MAX;
}

/* The path is copied into the request line, so it must have no space or control character. */
static bool take_path(const char **text, struct otlp_endpoint *out) {
    const char *path = *text;
    for (; **text != '\0'; ++*text)
        if (path[0] != '/' || (uint8_t)**text <= ' ' || strchr("?#\x7f", **text) != NULL)
            return false;
    size_t len = strlen(path), suffix = strlen(TRACES_PATH);
    while (len > 0 && path[len - 1] == '/')
        len--;
    if (len >= suffix && memcmp(path + len - suffix, TRACES_PATH, suffix) == 0) len -= suffix;
    (void)snprintf(out->path, sizeof out->path, "%.*s" TRACES_PATH, (int)len, path);
    return true;
}

enum status otlp_endpoint_parse(const char *url, struct otlp_endpoint *out, struct error *error) {
    struct slice text = slice_of_string(url), scheme = SLICE_LITERAL("http://");
    if (slice_has_prefix(text, SLICE_LITERAL("https://")))
        return error_set(error, STATUS_INVALID,
                         "https is not supported; run a collector on this host to forward traces");
    const char *rest = slice_has_prefix(text, scheme) ? url + scheme.len : "";
    if (text.len > OTLP_URL_MAX || !take_host(&rest, out) || !take_port(&rest, out) ||
        !take_path(&rest, out))
        return error_set(error, STATUS_INVALID,
                         "expected http://HOST[:PORT][/PATH], at most %d bytes", OTLP_URL_MAX);
    if (out->port == 0) return error_set(error, STATUS_INVALID, "the port must not be 0");
    return STATUS_OK;
}

static Otlp__Attribute **encode_attributes(struct arena *arena, const struct trace_attribute *from,
                                           size_t count) {
    Otlp__Attribute **all = ARENA_ARRAY(arena, Otlp__Attribute *, count);
    for (size_t i = 0; i < count; i++) {
        Otlp__Value *value = ARENA_NEW(arena, Otlp__Value);
        otlp__value__init(value);
        value->kind_case = from[i].text ? OTLP__VALUE__KIND_TEXT : OTLP__VALUE__KIND_NUMBER;
        if (from[i].text)
            value->text = from[i].text;
        else
            value->number = (int64_t)from[i].number;
        all[i] = ARENA_NEW(arena, Otlp__Attribute);
        otlp__attribute__init(all[i]);
        all[i]->key = arena_strdup(arena, from[i].key);
        all[i]->value = value;
    }
    return all;
}

static ProtobufCBinaryData encode_span_id(struct arena *arena, uint64_t id) {
    ProtobufCBinaryData bytes = {sizeof id, arena_alloc(arena, sizeof id)};
    store_u64be(bytes.data, id);
    return bytes;
}

static Otlp__Span *encode_span(struct arena *arena, const struct trace_span *from,
                               uint64_t wall_offset_ns) {
    Otlp__Span *span = ARENA_NEW(arena, Otlp__Span);
    otlp__span__init(span);
    span->trace_id = (ProtobufCBinaryData){TRACE_ID_BYTES, arena_alloc(arena, TRACE_ID_BYTES)};
    trace_id_bytes(from->root_id, span->trace_id.data);
    span->span_id = encode_span_id(arena, from->id);
    if (from->parent_id != 0) span->parent_span_id = encode_span_id(arena, from->parent_id);
    span->name = arena_strdup(arena, from->name);
    span->kind = (int32_t)from->kind;
    span->start_unix_ns = from->start_ns + wall_offset_ns;
    span->end_unix_ns = from->end_ns + wall_offset_ns;
    span->n_attributes = from->attribute_count;
    span->attributes = encode_attributes(arena, from->attributes, from->attribute_count);
    if (from->failed) {
        span->status = ARENA_NEW(arena, Otlp__Status);
        otlp__status__init(span->status);
        span->status->code = OTLP_STATUS_ERROR;
    }
    return span;
}

static Otlp__Resource encode_node(struct arena *arena, uint64_t node_id) {
    const struct trace_attribute attributes[] = {
        {"service.name", .text = "cairn"},
        {"service.instance.id", .text = arena_printf(arena, "%" PRIu64, node_id)}};
    Otlp__Resource resource = OTLP__RESOURCE__INIT;
    resource.n_attributes = ARRAY_LEN(attributes);
    resource.attributes = encode_attributes(arena, attributes, ARRAY_LEN(attributes));
    return resource;
}

static void write_post(const struct otlp_endpoint *endpoint, const ProtobufCMessage *body,
                       struct buf *out) {
    bool is_ip6 = strchr(endpoint->host, ':') != NULL;
    buf_printf(out,
               "POST %s HTTP/1.1\r\nHost: %s%s%s:%u\r\nContent-Type: application/x-protobuf\r\n"
               "Content-Length: %zu\r\nConnection: close\r\n\r\n",
               endpoint->path, is_ip6 ? "[" : "", endpoint->host, is_ip6 ? "]" : "", endpoint->port,
               protobuf_c_message_get_packed_size(body));
    rpc_pack(out, body);
}

void otlp_request_write(const struct otlp_endpoint *endpoint, const struct otlp_batch *batch,
                        struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);
    Otlp__Scope scope = OTLP__SCOPE__INIT;
    scope.name = "cairn";
    Otlp__ScopeSpans spans = OTLP__SCOPE_SPANS__INIT;
    spans.scope = &scope;
    spans.spans = ARENA_ARRAY(&arena, Otlp__Span *, batch->count);
    for (const struct trace_span *at = batch->first; spans.n_spans < batch->count; at = at->next)
        spans.spans[spans.n_spans++] = encode_span(&arena, at, batch->wall_offset_ns);

    Otlp__Resource node = encode_node(&arena, batch->node_id);
    Otlp__ResourceSpans of_node = OTLP__RESOURCE_SPANS__INIT;
    of_node.resource = &node;
    of_node.scope_spans = &spans;
    Otlp__ExportRequest request = OTLP__EXPORT_REQUEST__INIT;
    request.resource_spans = &of_node;
    write_post(endpoint, &request.base, out);
    arena_deinit(&arena);
}

bool otlp_is_retryable(unsigned http_status) {
    return http_status == 429 || (http_status >= 502 && http_status <= 504);
}

uint64_t otlp_retry_after_ns(const char *value, uint64_t wall_ns) {
    struct tm utc = {0};
    int64_t seconds = strptime(value, "%a, %d %b %Y %H:%M:%S GMT", &utc) != NULL
                          ? timegm(&utc) - (int64_t)(wall_ns / NS_PER_S)
                          : strtoll(value, NULL, 10);
    if (seconds > OTLP_RETRY_AFTER_MAX_S) seconds = OTLP_RETRY_AFTER_MAX_S;
    return seconds > 0 ? (uint64_t)seconds * NS_PER_S : 0;
}

size_t otlp_rejected_spans(struct slice body, size_t sent) {
    struct arena arena;
    arena_init(&arena, 0);
    const Otlp__ExportResponse *response =
        (const Otlp__ExportResponse *)rpc_unpack(&otlp__export_response__descriptor, body, &arena);
    int64_t rejected =
        response && response->partial_success ? response->partial_success->rejected_spans : 0;
    arena_deinit(&arena);
    if (rejected < 0) return 0;
    return (uint64_t)rejected < sent ? (size_t)rejected : sent;
}
