/* etcd_server.c - the method table, and the unary calls that map to one operation. */
#include "etcd_gateway.h"
#include "mem.h"
#include "rpc_service.h"

#define PIN_TIMEOUT_NS (10 * NS_PER_S)
/* The router gives up when its next pause, of at most this long, would pass the deadline. */
#define LAST_PAUSE_NS (100 * NS_PER_MS)

/* Field 1, length-prefixed: the header of every response. */
enum { HEADER_TAG = 1 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED };

struct etcd_reply etcd_server_check(const struct etcd_server *server) {
    if (server->sources.kv == NULL) return etcd_reply_of_error(ETCD_NO_LEADER);
    return etcd_reply_of_error(ETCD_OK);
}

static void on_boundary_pinned(struct range_cut *cut, enum status status, struct slice description,
                               const struct error *error) {
    struct etcd_server *server = cut->arg;
    (void)description, (void)error;
    server->boundary = status == STATUS_OK ? ETCD_BOUNDARY_PINNED : ETCD_BOUNDARY_UNKNOWN;
}

void etcd_server_isolate_span(struct etcd_server *server) {
    if (server->boundary != ETCD_BOUNDARY_UNKNOWN || server->sources.ranges == NULL) return;
    if (slice_equal(kv_locate(server->sources.kv, ETCD_SPAN_START, false).end, ETCD_SPAN_END))
        return;
    struct request request = request_init(env_deadline_ns(server->env, PIN_TIMEOUT_NS));
    server->boundary = ETCD_BOUNDARY_REQUESTED;
    server->cut = (struct range_cut){.done = on_boundary_pinned, .arg = server, .pin = true};
    range_cut_start(&server->cut, server->sources.kv, ETCD_SPAN_END, &request);
}

/* ---- responding ----------------------------------------------------------------------------- */

Etcdserverpb__ResponseHeader etcd_header(const struct etcd_server *server, int64_t revision) {
    Etcdserverpb__ResponseHeader header = ETCDSERVERPB__RESPONSE_HEADER__INIT;
    header.cluster_id = server->sources.cluster_id;
    header.member_id = server->sources.node_id;
    header.revision = revision;
    header.raft_term = server->term;
    return header;
}

bool etcd_call_admit(struct grpc_call *call) {
    struct etcd_reply reply = etcd_server_check(etcd_server_of(call));
    if (reply.error != ETCD_OK) etcd_call_finish(call, &reply);
    return reply.error == ETCD_OK;
}

bool etcd_call_requires_leader(const struct grpc_call *call) {
    const char *value = grpc_call_metadata(call, "hasleader");
    return value != NULL && strcmp(value, "true") == 0;
}

void etcd_call_send(struct grpc_call *call, const struct etcd_reply *reply) {
    Etcdserverpb__ResponseHeader header = etcd_header(etcd_server_of(call), reply->revision);
    struct buf message = BUF_INIT;
    put_u8(&message, HEADER_TAG);
    put_varint(&message, protobuf_c_message_get_packed_size(&header.base));
    rpc_pack(&message, &header.base);
    buf_append_slice(&message, reply->response);
    grpc_call_send(call, buf_slice(&message));
    buf_deinit(&message);
}

void etcd_call_finish(struct grpc_call *call, const struct etcd_reply *reply) {
    bool is_call_expired =
        call->deadline_ns <= env_deadline_ns(etcd_server_of(call)->env, LAST_PAUSE_NS);
    if (reply->error == ETCD_TIMEOUT && etcd_call_requires_leader(call))
        etcd_call_finish_with(call, ETCD_NO_LEADER);
    else if (reply->error == ETCD_TIMEOUT && is_call_expired)
        grpc_call_finish(call, GRPC_DEADLINE_EXCEEDED, "context deadline exceeded");
    else
        grpc_call_finish(call, etcd_error_code(reply->error), reply->text);
}

void etcd_call_finish_with(struct grpc_call *call, enum etcd_error error) {
    grpc_call_finish(call, etcd_error_code(error), etcd_error_text(error));
}

/* ---- unary calls ---------------------------------------------------------------------------- */

static void on_unary_reply(void *arg, const struct etcd_reply *reply) {
    struct grpc_call *call = arg;
    /* A read can be repeated. Refusing it saves the other calls of the connection. */
    if (call->method->tag == ETCD_OP_RANGE && reply->response.len > ETCD_LOOP_RESPONSE_MAX &&
        grpc_call_congested(call)) {
        etcd_call_finish_with(call, ETCD_TOO_MANY_REQUESTS);
        return;
    }
    if (reply->error == ETCD_OK) etcd_call_send(call, reply);
    etcd_call_finish(call, reply);
}

static void on_unary_message(struct grpc_call *call, struct slice message) {
    call->state = etcd_forward_new(etcd_server_of(call), (enum etcd_op)call->method->tag, message);
    etcd_forward_start(call->state, call->deadline_ns, on_unary_reply, call);
}

static void on_unary_cancel(struct grpc_call *call) { etcd_forward_abandon(call->state); }

static const struct grpc_handler unary_handler = {.on_message = on_unary_message,
                                                  .on_cancel = on_unary_cancel};

/* A client that has a password continues without a token after exactly this error. On a secure
 * node, the call is answered before it gets here. */
static void on_authenticate(struct grpc_call *call, struct slice message) {
    (void)message;
    grpc_call_finish(call, GRPC_FAILED_PRECONDITION, "etcdserver: authentication is not enabled");
}

static const struct grpc_handler authenticate_handler = {.on_message = on_authenticate};

#define METHOD(name, type)                                                                         \
    .path = "/etcdserverpb." name, .request = &etcdserverpb__##type##_request__descriptor,         \
    .response = &etcdserverpb__##type##_response__descriptor
#define FORWARDS(op) .handler = &unary_handler, .tag = ETCD_OP_##op
#define BIDIRECTIONAL .client_streaming = true, .server_streaming = true

static const struct grpc_method methods[] = {
    {METHOD("KV/Range", range), FORWARDS(RANGE)},
    {METHOD("KV/Put", put), FORWARDS(PUT)},
    {METHOD("KV/Txn", txn), FORWARDS(TXN)},
    {METHOD("KV/DeleteRange", delete_range), FORWARDS(DELETE_RANGE)},
    {METHOD("KV/Compact", compaction), FORWARDS(COMPACT)},
    {METHOD("Watch/Watch", watch), .handler = &etcd_watch_handler, BIDIRECTIONAL},
    {METHOD("Lease/LeaseGrant", lease_grant), FORWARDS(GRANT)},
    {METHOD("Lease/LeaseRevoke", lease_revoke), FORWARDS(REVOKE)},
    {METHOD("Lease/LeaseKeepAlive", lease_keep_alive), .handler = &etcd_keep_alive_handler,
     BIDIRECTIONAL},
    {METHOD("Lease/LeaseTimeToLive", lease_time_to_live), FORWARDS(TIME_TO_LIVE)},
    {METHOD("Lease/LeaseLeases", lease_leases), FORWARDS(LEASES)},
    {METHOD("Cluster/MemberList", member_list), .handler = &etcd_member_list_handler},
    {METHOD("Maintenance/Status", status), FORWARDS(STATUS)},
    {METHOD("Maintenance/Alarm", alarm), FORWARDS(ALARM)},
    {METHOD("Maintenance/Defragment", defragment), .handler = &etcd_defragment_handler},
    {METHOD("Maintenance/Snapshot", snapshot), .handler = &etcd_snapshot_handler,
     .server_streaming = true},
    {METHOD("Auth/Authenticate", authenticate), .handler = &authenticate_handler},
};

/* ---- RPC methods ---------------------------------------------------------------------------- */

/* An error with a text of its own travels as an RPC error. */
static void on_rpc_reply(void *arg, const struct etcd_reply *reply) {
    if (reply->text != etcd_error_text(reply->error)) {
        struct error error;
        error_set(&error, STATUS_INVALID, "%s", reply->text);
        rpc_reply_error(arg, &error);
        return;
    }
    struct buf bytes = BUF_INIT;
    etcd_reply_begin(&bytes, reply->error, reply->revision, reply->term);
    buf_append_slice(&bytes, reply->response);
    rpc_reply(arg, buf_slice(&bytes));
    buf_deinit(&bytes);
}

static enum status forward_call(void *server, struct rpc_job *job, struct error *error) {
    struct reader reader = reader_of(job->payload);
    enum etcd_op op = job->payload.len > 0 ? get_u8(&reader) : ETCD_OP_COUNT;
    (void)error;
    etcd_forward_start(etcd_forward_new(server, op, get_raw(&reader, reader.len)),
                       job->request->deadline_ns, on_rpc_reply, rpc_job_take_call(job));
    return STATUS_OK;
}

static void on_replica_reply(void *arg, enum status status, struct slice reply,
                             const struct error *error) {
    if (status != STATUS_OK)
        rpc_reply_error(arg, error);
    else if (!rpc_shed_reply(arg, reply.len))
        rpc_reply(arg, reply);
}

static enum status read_replica(void *server, struct rpc_job *job, struct error *error) {
    (void)error;
    etcd_replica_read(server, job->payload, job->request, on_replica_reply, rpc_job_take_call(job));
    return STATUS_OK;
}

/* ---- the server ----------------------------------------------------------------------------- */

struct etcd_server *etcd_server_new(struct env *env, struct metrics *metrics) {
    struct etcd_server *server = MEM_NEW(struct etcd_server);
    server->service = (struct grpc_service){methods, ARRAY_LEN(methods), server};
    server->env = server->read_budget.env = env;
    server->requests = metrics_counter(metrics, "cairn_etcd_requests_total",
                                       "etcd operations started by this gateway, polls included.");
    server->watchers = metrics_gauge(metrics, "cairn_etcd_watchers", "Open etcd watches.");
    arena_init(&server->parse_arena, 0);
    server->feed = etcd_feed_new(server);
    return server;
}

void etcd_server_attach(struct etcd_server *server, const struct etcd_server_sources *sources) {
    server->sources = *sources;
    if (sources->restarted) etcd_restart_begin(server);
    if (sources->rpc_server == NULL) return;
    static const struct rpc_procedure table[] = {
        {METHOD_ETCD_CALL, "etcd_call", .run = forward_call},
        {METHOD_ETCD_READ_REPLICA, "etcd_read_replica", .run = read_replica}};
    rpc_serve(sources->rpc_server, sources->tasks,
              &(struct rpc_service){table, ARRAY_LEN(table), .arg = server});
}

void etcd_server_free(struct etcd_server *server) {
    if (server == NULL) return;
    etcd_feed_free(server->feed);
    arena_deinit(&server->parse_arena);
    mem_free(server->defragment);
    mem_free(server);
}

struct etcd_read_budget *etcd_server_read_budget(struct etcd_server *server) {
    return &server->read_budget;
}

const struct grpc_service *etcd_server_service(const struct etcd_server *server) {
    return &server->service;
}
