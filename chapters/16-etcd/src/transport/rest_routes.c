/* rest_routes.c - maps HTTP requests to calls of the etcd services. */
#include <assert.h>
#include <inttypes.h>

#include "env_security.h"
#include "etcd_api.h"
#include "grpc_wire.h"
#include "mem.h"
#include "proto_json.h"
#include "rest_exchange.h"
#include "rpc.h"

#define PRECONDITION_FAILED "the key does not meet the precondition"

static bool method_is(const struct rest_exchange *exchange, const char *method) {
    return strcmp(exchange->http->request.method, method) == 0;
}

static bool is_read(const struct rest_exchange *exchange) {
    return method_is(exchange, "GET") || method_is(exchange, "HEAD");
}

static bool strip_prefix(struct slice *text, const char *prefix) {
    if (!slice_has_prefix(*text, slice_of_string(prefix))) return false;
    *text = slice_from(*text, strlen(prefix));
    return true;
}

/* ---- the JSON gateway: POST /v3/ROUTE ------------------------------------------------------- */

const struct rest_gateway_route rest_gateway_routes[] = {
    {"kv/range", "/etcdserverpb.KV/Range"},
    {"kv/put", "/etcdserverpb.KV/Put"},
    {"kv/deleterange", "/etcdserverpb.KV/DeleteRange"},
    {"kv/txn", "/etcdserverpb.KV/Txn"},
    {"kv/compaction", "/etcdserverpb.KV/Compact"},
    {"watch", "/etcdserverpb.Watch/Watch"},
    {"lease/grant", "/etcdserverpb.Lease/LeaseGrant"},
    {"lease/keepalive", "/etcdserverpb.Lease/LeaseKeepAlive"},
    {"lease/revoke", "/etcdserverpb.Lease/LeaseRevoke"},
    {"lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive"},
    {"lease/leases", "/etcdserverpb.Lease/LeaseLeases"},
    {"kv/lease/revoke", "/etcdserverpb.Lease/LeaseRevoke"},
    {"kv/lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive"},
    {"kv/lease/leases", "/etcdserverpb.Lease/LeaseLeases"},
    {"cluster/member/list", "/etcdserverpb.Cluster/MemberList"},
    {"maintenance/alarm", "/etcdserverpb.Maintenance/Alarm"},
    {"maintenance/status", "/etcdserverpb.Maintenance/Status"},
    {"maintenance/defragment", "/etcdserverpb.Maintenance/Defragment"},
    {"maintenance/snapshot", "/etcdserverpb.Maintenance/Snapshot"},
    {"auth/authenticate", "/etcdserverpb.Auth/Authenticate"},
    {NULL, NULL},
};

static const struct grpc_method *find_method(const struct rest_exchange *exchange,
                                             struct slice route) {
    for (const struct rest_gateway_route *row = rest_gateway_routes; row->route != NULL; row++)
        if (slice_equal(route, slice_of_string(row->route)))
            return grpc_service_find(exchange->service, slice_of_string(row->method));
    return NULL;
}

static enum status parse_body(struct rest_exchange *exchange, const struct grpc_method *method,
                              struct error *error) {
    size_t count;
    TRY(proto_json_parse(method->request, buf_slice(&exchange->http->request.body),
                         &exchange->frames, &count, error));
    buf_deinit(&exchange->http->request.body);
    if (count == 0) grpc_frame_write(&exchange->frames, SLICE_EMPTY);
    if (count <= 1 || method->client_streaming) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "expected one JSON object");
}

static void route_gateway(struct rest_exchange *exchange, struct slice route) {
    const struct grpc_method *method = find_method(exchange, route);
    struct error error;
    if (method == NULL)
        rest_fail(exchange, GRPC_UNIMPLEMENTED, "unknown method");
    else if (!method_is(exchange, "POST"))
        rest_refuse_method(exchange, "POST");
    else if (parse_body(exchange, method, &error) != STATUS_OK)
        rest_refuse_input(exchange, &error);
    else
        rest_call(exchange, method, NULL);
}

/* ---- plain keys: GET, PUT and DELETE /kv/KEY ------------------------------------------------ */

static void call_unary(struct rest_exchange *exchange, const char *route,
                       const ProtobufCMessage *request,
                       void (*on_response)(struct rest_exchange *, const ProtobufCMessage *)) {
    const struct grpc_method *method = find_method(exchange, slice_of_string(route));
    assert(method != NULL && method->request == request->descriptor);
    uint8_t *packed = mem_alloc(protobuf_c_message_get_packed_size(request));
    grpc_frame_write(&exchange->frames, slice_of(packed, protobuf_c_message_pack(request, packed)));
    mem_free(packed);
    rest_call(exchange, method, on_response);
}

static void on_range(struct rest_exchange *exchange, const ProtobufCMessage *message) {
    const Etcdserverpb__RangeResponse *response = (const void *)message;
    if (response->n_kvs == 0) {
        rest_fail(exchange, GRPC_NOT_FOUND, "key not found");
        return;
    }
    int64_t revision = response->kvs[0]->mod_revision;
    unsigned status = rest_request_read_status(&exchange->http->request, revision);
    if (status == 412) {
        rest_fail(exchange, GRPC_FAILED_PRECONDITION, PRECONDITION_FAILED);
        return;
    }
    char *headers = mem_printf("Content-Type: application/octet-stream\r\nCairn-Revision: %" PRId64
                               "\r\nETag: \"%" PRId64 "\"\r\n",
                               revision, revision);
    rest_respond(exchange, status, headers,
                 status == 200 ? rpc_slice(response->kvs[0]->value) : SLICE_EMPTY);
    mem_free(headers);
}

static void get_key(struct rest_exchange *exchange) {
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = rpc_bytes(buf_slice(&exchange->key));
    call_unary(exchange, "kv/range", &request.base, on_range);
}

/* `deletion` is NULL after a put. */
static void respond_written(struct rest_exchange *exchange,
                            const Etcdserverpb__ResponseHeader *header,
                            const Etcdserverpb__DeleteRangeResponse *deletion) {
    json_t *body = json_pack("{s:I}", "revision", (json_int_t)header->revision);
    if (deletion != NULL) json_object_set_new(body, "deleted", json_integer(deletion->deleted));
    rest_respond_json(exchange, body);
}

static void on_put(struct rest_exchange *exchange, const ProtobufCMessage *message) {
    respond_written(exchange, ((const Etcdserverpb__PutResponse *)message)->header, NULL);
}

static void on_delete(struct rest_exchange *exchange, const ProtobufCMessage *message) {
    const Etcdserverpb__DeleteRangeResponse *response = (const void *)message;
    respond_written(exchange, response->header, response);
}

static void on_conditional_write(struct rest_exchange *exchange, const ProtobufCMessage *message) {
    const Etcdserverpb__TxnResponse *response = (const void *)message;
    if (!response->succeeded)
        exchange->on_error(exchange, GRPC_FAILED_PRECONDITION, PRECONDITION_FAILED);
    else if (method_is(exchange, "PUT"))
        respond_written(exchange, response->header, NULL);
    else
        respond_written(exchange, response->header, response->responses[0]->response_delete_range);
}

/* If-Match and If-None-Match (RFC 9110, 13.1) become the comparisons of a transaction. A key that
 * does not exist has revision 0, so * is the opposite of a comparison with 0. Returns false, and
 * does nothing, if the request has neither header. */
static bool write_conditionally(struct rest_exchange *exchange, Etcdserverpb__RequestOp *write) {
    static const char *const headers[] = {"If-Match", "If-None-Match"};
    Etcdserverpb__Compare comparisons[ARRAY_LEN(headers)], *list[ARRAY_LEN(headers)];
    Etcdserverpb__TxnRequest request = ETCDSERVERPB__TXN_REQUEST__INIT;
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        Etcdserverpb__Compare *compare = &comparisons[i];
        etcdserverpb__compare__init(compare);
        enum status status =
            rest_request_precondition(&exchange->http->request, headers[i], &compare->mod_revision);
        if (status == STATUS_NOT_FOUND) continue;
        if (status != STATUS_OK) {
            exchange->on_error(
                exchange, GRPC_INVALID_ARGUMENT,
                "a precondition is * or one revision in double quotes, as in the ETag");
            return true;
        }
        bool must_match = i == 0, is_any = compare->mod_revision == 0;
        if (must_match == is_any)
            compare->result = ETCDSERVERPB__COMPARE__COMPARE_RESULT__NOT_EQUAL;
        compare->key = rpc_bytes(buf_slice(&exchange->key));
        compare->target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__MOD;
        compare->target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_MOD_REVISION;
        list[request.n_compare++] = compare;
    }
    if (request.n_compare == 0) return false;
    request.compare = list;
    request.success = &write;
    request.n_success = 1;
    call_unary(exchange, "kv/txn", &request.base, on_conditional_write);
    return true;
}

static void put_key(struct rest_exchange *exchange) {
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    Etcdserverpb__RequestOp write = ETCDSERVERPB__REQUEST_OP__INIT;
    request.key = rpc_bytes(buf_slice(&exchange->key));
    request.value = rpc_bytes(buf_slice(&exchange->http->request.body));
    request.lease = exchange->lease;
    write.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    write.request_put = &request;
    if (!write_conditionally(exchange, &write))
        call_unary(exchange, "kv/put", &request.base, on_put);
}

static void on_revoked(struct rest_exchange *exchange, const ProtobufCMessage *unused) {
    (void)unused;
    rest_fail(exchange, exchange->refusal.code, exchange->refusal.text);
}

static void on_not_revoked(struct rest_exchange *exchange, enum grpc_code code, const char *text) {
    (void)code, (void)text;
    on_revoked(exchange, NULL);
}

/* A refused put revokes its lease. After any other error the put may have happened, and revoking
 * would delete the key; that lease is left to expire. */
static void on_put_error(struct rest_exchange *exchange, enum grpc_code code, const char *text) {
    if (code != GRPC_FAILED_PRECONDITION && code != GRPC_INVALID_ARGUMENT &&
        code != GRPC_PERMISSION_DENIED && code != GRPC_RESOURCE_EXHAUSTED) {
        rest_fail(exchange, code, text);
        return;
    }
    Etcdserverpb__LeaseRevokeRequest request = ETCDSERVERPB__LEASE_REVOKE_REQUEST__INIT;
    request.id = exchange->lease;
    exchange->refusal.code = code;
    exchange->refusal.text = mem_printf("%s", text);
    exchange->on_error = on_not_revoked;
    call_unary(exchange, "lease/revoke", &request.base, on_revoked);
}

static void on_lease(struct rest_exchange *exchange, const ProtobufCMessage *message) {
    exchange->lease = ((const Etcdserverpb__LeaseGrantResponse *)message)->id;
    exchange->on_error = on_put_error;
    put_key(exchange);
}

/* The key gets a lease of its own. */
static void put_key_with_ttl(struct rest_exchange *exchange, struct slice query) {
    Etcdserverpb__LeaseGrantRequest request = ETCDSERVERPB__LEASE_GRANT_REQUEST__INIT;
    if (method_is(exchange, "PUT") && strip_prefix(&query, "ttl=") &&
        ttl_parse(query, &request.ttl))
        call_unary(exchange, "lease/grant", &request.base, on_lease);
    else
        rest_fail(exchange, GRPC_INVALID_ARGUMENT,
                  "the only parameter is ttl, for PUT, with a value such as 30s, 5m, 2h or 7d");
}

static void delete_key(struct rest_exchange *exchange) {
    Etcdserverpb__DeleteRangeRequest request = ETCDSERVERPB__DELETE_RANGE_REQUEST__INIT;
    Etcdserverpb__RequestOp write = ETCDSERVERPB__REQUEST_OP__INIT;
    request.key = rpc_bytes(buf_slice(&exchange->key));
    write.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE;
    write.request_delete_range = &request;
    if (!write_conditionally(exchange, &write))
        call_unary(exchange, "kv/deleterange", &request.base, on_delete);
}

static void route_key(struct rest_exchange *exchange, struct slice key) {
    if (!percent_decode(&exchange->key, key))
        rest_fail(exchange, GRPC_INVALID_ARGUMENT, "malformed percent-encoding in the key");
    else if (exchange->http->request.query.len > 0)
        put_key_with_ttl(exchange, exchange->http->request.query);
    else if (is_read(exchange))
        get_key(exchange);
    else if (method_is(exchange, "PUT"))
        put_key(exchange);
    else if (method_is(exchange, "DELETE"))
        delete_key(exchange);
    else
        rest_refuse_method(exchange, "GET, HEAD, PUT, DELETE");
}

/* ---- all routes ----------------------------------------------------------------------------- */

static void send_version(struct rest_exchange *exchange, const ProtobufCMessage *unused) {
    (void)unused;
    rest_respond_json(
        exchange, json_pack("{s:s, s:s}", "etcdserver", ETCD_API_VERSION, "etcdcluster", "3.5.0"));
}

/* Credentials are checked on calls, so a secure node makes the cheapest one first. */
static void route_version(struct rest_exchange *exchange) {
    Etcdserverpb__MemberListRequest request = ETCDSERVERPB__MEMBER_LIST_REQUEST__INIT;
    if (!is_read(exchange))
        rest_refuse_method(exchange, "GET, HEAD");
    else if (env_is_secure(exchange->http->env))
        call_unary(exchange, "cluster/member/list", &request.base, send_version);
    else
        send_version(exchange, NULL);
}

void rest_route(struct rest_exchange *exchange) {
    const struct http_request *request = &exchange->http->request;
    struct slice path = request->path;
    if (rest_request_is_cross_origin(request))
        rest_fail(exchange, GRPC_PERMISSION_DENIED, "cross-origin requests are not allowed");
    else if (http_request_header(request, "Content-Range", 0) != NULL) /* RFC 9110, 14.5 */
        rest_fail(exchange, GRPC_INVALID_ARGUMENT,
                  "Content-Range is not supported; send the whole body");
    else if (rest_request_is_encoded(request))
        rest_refuse_coding(exchange);
    else if (strip_prefix(&path, "/v3/") || strip_prefix(&path, "/v3beta/"))
        route_gateway(exchange, path);
    else if (strip_prefix(&path, "/kv/"))
        route_key(exchange, path);
    else if (slice_equal(path, SLICE_LITERAL("/version")))
        route_version(exchange);
    else
        rest_fail(exchange, GRPC_NOT_FOUND, "no such path");
}
