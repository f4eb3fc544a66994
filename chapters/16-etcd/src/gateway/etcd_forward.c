/* etcd_forward.c - takes a request to the leader or to a replica, and translates failures.
 *
 * A serializable read tries this node's replica, then the range's members, then every other node.
 * An etcd member never shows a client less than it has acknowledged, so if the replica is behind
 * this gateway's replies, the leader is asked, and if it is silent, the remaining replicas. A
 * status request describes a replica, and takes it as it is. */
#include <utlist.h>

#include "etcd_flow_internal.h"
#include "mem.h"
#include "threshold.h"

#define WRITE_TIMEOUT_NS (7 * NS_PER_S)
#define READ_TIMEOUT_NS (30 * NS_PER_S)
#define PURGE_TIMEOUT_NS (600 * NS_PER_S)
#define REPLICA_TIMEOUT_NS (2 * NS_PER_S)
#define REFRESH_TIMEOUT_NS (250 * NS_PER_MS)
#define LEADER_SILENCE_NS NS_PER_S

enum { FORWARD_MAX_BYTES = 256 * 1024 * 1024, FORWARD_OVERHEAD_BYTES = 2048 };
/* The leader takes in all that has arrived in one turn, and the gateway all replies. So a gateway
 * sends only so many writes at a time, however many clients it has: two of the leader's batches,
 * so that one can travel while the other commits. */
enum { WINDOW_WRITES = 1024, WINDOW_BYTES = 4 * 1024 * 1024 };

struct etcd_forward {
    struct etcd_server *server;
    struct buf payload;
    enum etcd_route route;
    uint64_t deadline_ns;
    etcd_reply_callback done; /* NULL: abandoned */
    void *arg;
    struct kv_call call;
    size_t replicas_tried;
    int64_t min_revision;             /* a replica below it is stale */
    struct etcd_forward *prev, *next; /* a write that waits for the window */
    struct etcd_backlog_entry write;
};

static size_t size_of(const struct etcd_forward *forward) {
    return forward->payload.len + FORWARD_OVERHEAD_BYTES;
}

static void complete(struct etcd_forward *forward, struct etcd_reply reply) {
    struct etcd_server *server = forward->server;
    if (reply.revision > server->revision) server->revision = reply.revision;
    if (reply.term > server->term) server->term = reply.term;
    server->forward_bytes -= size_of(forward);
    etcd_backlog_remove(&server->writes.backlog, &forward->write);
    if (forward->done != NULL) forward->done(forward->arg, &reply);
    buf_deinit(&forward->payload);
    mem_free(forward);
}

static struct etcd_reply reply_of_status(enum status status, const struct error *error) {
    switch (status) {
    case STATUS_DEADLINE:
        return etcd_reply_of_error(ETCD_TIMEOUT);
    case STATUS_UNKNOWN_OUTCOME:
    case STATUS_CLOSED:
        return etcd_reply_of_error(ETCD_UNKNOWN_OUTCOME);
    case STATUS_UNSUPPORTED: /* a node that is still starting */
    case STATUS_NOT_LEADER:
    case STATUS_UNAVAILABLE:
        return etcd_reply_of_error(ETCD_NO_LEADER);
    case STATUS_CANCELLED:
        return etcd_reply_of_error(ETCD_STOPPED);
    case STATUS_BUSY:
        return etcd_reply_of_error(ETCD_TOO_MANY_REQUESTS);
    case STATUS_NO_SPACE:
        return etcd_reply_of_error(ETCD_NO_SPACE);
    case STATUS_WRONG_RANGE:
        return etcd_reply_of_error(ETCD_SPAN_DIVIDED);
    case STATUS_CORRUPT:
        return (struct etcd_reply){.error = ETCD_DAMAGED, .text = error->message};
    default:
        return (struct etcd_reply){.error = ETCD_INTERNAL, .text = error->message};
    }
}

static uint64_t deadline_within(const struct etcd_forward *forward, uint64_t timeout_ns) {
    uint64_t deadline_ns = env_deadline_ns(forward->server->env, timeout_ns);
    return forward->deadline_ns < deadline_ns ? forward->deadline_ns : deadline_ns;
}

/* ---- to the leader -------------------------------------------------------------------------- */

static void ask_next_replica(struct etcd_forward *forward, enum status status,
                             const struct error *error);

static void advance_window(struct etcd_server *server, enum status status);

static void on_leader_reply(struct kv_call *call, enum status status, struct slice reply,
                            const struct error *error) {
    struct etcd_forward *forward = call->arg;
    struct etcd_server *server = forward->server;
    if (forward->route == ETCD_ROUTE_WRITE) {
        server->writes.count--;
        server->writes.bytes -= forward->payload.len;
        if (forward->payload.data[0] != ETCD_OP_COMPACT) /* which may wait for the purge */
            etcd_backlog_measure(&server->writes.backlog, &forward->write, status == STATUS_OK,
                                 env_now_ns(server->env));
    }
    if (forward->route != ETCD_ROUTE_REPLICA) {
        complete(forward,
                 status == STATUS_OK ? etcd_reply_parse(reply) : reply_of_status(status, error));
        advance_window(server, status);
    } else if (status == STATUS_OK && etcd_reply_parse(reply).revision >= forward->min_revision) {
        complete(forward, etcd_reply_parse(reply));
    } else { /* silent, or deposed without knowing it */
        server->leader_silent_until_ns = env_deadline_ns(server->env, LEADER_SILENCE_NS);
        ask_next_replica(forward, status == STATUS_OK ? STATUS_UNAVAILABLE : status, error);
    }
}

static void ask_leader(struct etcd_forward *forward, uint64_t timeout_ns) {
    bool is_read = forward->route <= ETCD_ROUTE_READ;
    forward->call = (struct kv_call){.command = is_read ? ETCD_COMMAND_READ : ETCD_COMMAND_ENQUEUE,
                                     .key = ETCD_SPAN_START,
                                     .payload = buf_slice(&forward->payload),
                                     .idempotent = forward->route != ETCD_ROUTE_WRITE,
                                     .request = request_init(deadline_within(forward, timeout_ns)),
                                     .done = on_leader_reply,
                                     .arg = forward};
    kv_start(forward->server->sources.kv, &forward->call);
}

static uint64_t window_writes(const struct etcd_server *server) {
    return threshold_value(server->env, THRESHOLD_ETCD_WINDOW_WRITES, WINDOW_WRITES);
}

static bool window_has_room(const struct etcd_server *server) {
    return server->writes.count < window_writes(server) && server->writes.bytes < WINDOW_BYTES;
}

static void send_write(struct etcd_forward *forward) {
    struct etcd_server *server = forward->server;
    server->writes.count++;
    server->writes.bytes += forward->payload.len;
    etcd_backlog_send(&server->writes.backlog, &forward->write, env_now_ns(server->env));
    ask_leader(forward, UINT64_MAX);
}

/* After a call that ended with `status`. If the router is being freed, nothing more can be sent. */
static void advance_window(struct etcd_server *server, enum status status) {
    struct etcd_write_window *window = &server->writes;
    if (window->is_advancing) return;
    window->is_advancing = true;
    while (window->waiting && window_has_room(server)) {
        struct etcd_forward *forward = window->waiting;
        DL_DELETE(window->waiting, forward);
        if (status == STATUS_CANCELLED || forward->done == NULL)
            complete(forward, etcd_reply_of_error(ETCD_STOPPED));
        else if (etcd_backlog_has_time(&window->backlog, env_now_ns(server->env),
                                       forward->deadline_ns))
            send_write(forward);
        else
            complete(forward, etcd_reply_of_error(ETCD_TOO_MANY_REQUESTS));
    }
    window->is_advancing = false;
}

static void start_write(struct etcd_forward *forward) {
    struct etcd_server *server = forward->server;
    struct etcd_write_window *window = &server->writes;
    window->backlog.min_bytes = window_writes(server) * FORWARD_OVERHEAD_BYTES / 4;
    if (!etcd_backlog_admit(&window->backlog, &forward->write, size_of(forward),
                            env_now_ns(server->env), forward->deadline_ns)) {
        complete(forward, etcd_reply_of_error(ETCD_TOO_MANY_REQUESTS));
    } else if (window->waiting == NULL && window_has_room(server)) {
        send_write(forward);
    } else {
        threshold_note(server->env, THRESHOLD_ETCD_WINDOW_WRITES);
        DL_APPEND(window->waiting, forward);
    }
}

/* ---- to any replica ------------------------------------------------------------------------- */

/* NULL when every node was tried. */
static struct rpc_client *next_replica(struct etcd_forward *forward) {
    const struct etcd_server_sources *sources = &forward->server->sources;
    if (sources->ranges == NULL) return NULL;
    struct kv_ranges *routes = ranges_routes(sources->ranges);
    struct kv_route route = {0};
    routes->ops->find(routes, ETCD_SPAN_START, false, &route);
    while (forward->replicas_tried < route.member_count + peers_count(sources->peers)) {
        size_t i = forward->replicas_tried++;
        bool is_member = i < route.member_count;
        uint64_t node_id =
            is_member ? route.members[i] : peers_at(sources->peers, i - route.member_count);
        const struct node_entry *entry = node_directory_find(sources->directory, node_id);
        if (is_member && entry != NULL && entry->health != NODE_ALIVE) continue; /* tried later */
        struct rpc_client *client = peers_data_client(sources->peers, node_id);
        if (client != NULL) return client;
    }
    return NULL;
}

static void on_replica_reply(void *arg, enum status status, struct slice bytes,
                             const struct error *error) {
    struct etcd_forward *forward = arg;
    const struct etcd_server *server = forward->server;
    if (status != STATUS_OK) {
        ask_next_replica(forward, status, error);
        return;
    }
    struct etcd_reply reply = etcd_reply_parse(bytes);
    if (reply.revision >= forward->min_revision || forward->payload.data[0] == ETCD_OP_STATUS)
        complete(forward, reply);
    else if (env_now_ns(server->env) >= server->leader_silent_until_ns)
        ask_leader(forward, REFRESH_TIMEOUT_NS);
    else
        ask_next_replica(forward, STATUS_UNAVAILABLE, NULL);
}

/* If none is left, the forward fails with `status`. */
static void ask_next_replica(struct etcd_forward *forward, enum status status,
                             const struct error *error) {
    bool wanted = forward->done != NULL && status != STATUS_CANCELLED;
    struct rpc_client *client = wanted ? next_replica(forward) : NULL;
    if (client == NULL) {
        complete(forward, reply_of_status(status, error));
        return;
    }
    struct request request = request_init(deadline_within(forward, REPLICA_TIMEOUT_NS));
    rpc_call(client, METHOD_ETCD_READ_REPLICA, buf_slice(&forward->payload), &request,
             on_replica_reply, forward);
}

static void on_restart_revision(void *arg, const struct etcd_reply *reply) {
    struct etcd_forward *forward = arg;
    etcd_restart_note(forward->server, reply);
    forward->min_revision = forward->server->revision;
    if (reply->error == ETCD_OK)
        etcd_replica_read(forward->server, buf_slice(&forward->payload), NULL, on_replica_reply,
                          forward);
    else
        complete(forward, *reply);
}

static void ask_first_replica(struct etcd_forward *forward) {
    struct etcd_server *server = forward->server;
    if (server->restart.revision != ETCD_REVISION_UNKNOWN ||
        forward->payload.data[0] == ETCD_OP_STATUS)
        etcd_replica_read(server, buf_slice(&forward->payload), NULL, on_replica_reply, forward);
    else
        etcd_forward_start(etcd_forward_new(server, ETCD_OP_REVISION, SLICE_EMPTY),
                           deadline_within(forward, ETCD_STREAM_TIMEOUT_NS), on_restart_revision,
                           forward);
}

/* ---- starting ------------------------------------------------------------------------------- */

struct etcd_forward *etcd_forward_new(struct etcd_server *server, enum etcd_op op,
                                      struct slice message) {
    struct etcd_forward *forward = MEM_NEW(struct etcd_forward);
    forward->server = server;
    forward->min_revision = server->revision;
    buf_reserve(&forward->payload, 1 + message.len);
    put_u8(&forward->payload, (uint8_t)op);
    buf_append_slice(&forward->payload, message);
    return forward;
}

struct etcd_forward *etcd_forward_of(struct etcd_server *server, enum etcd_op op,
                                     const ProtobufCMessage *message) {
    struct etcd_forward *forward = etcd_forward_new(server, op, SLICE_EMPTY);
    rpc_pack(&forward->payload, message);
    return forward;
}

/* A flood of writes leaves room for reads and watches, and any flood for lease renewals. */
static uint64_t memory_limit_of(const struct etcd_forward *forward) {
    uint64_t bytes =
        threshold_value(forward->server->env, THRESHOLD_ETCD_FORWARD_BYTES, FORWARD_MAX_BYTES);
    if (forward->route == ETCD_ROUTE_WRITE) return bytes;
    return bytes + (forward->payload.data[0] == ETCD_OP_KEEP_ALIVE ? bytes / 4 : bytes / 8);
}

static struct etcd_reply admit(struct etcd_forward *forward) {
    struct etcd_server *server = forward->server;
    struct etcd_request request = {0};
    enum etcd_error error =
        etcd_request_parse(buf_slice(&forward->payload), &server->parse_arena, &request);
    arena_reset(&server->parse_arena);
    forward->route = request.route;
    if (server->forward_bytes > memory_limit_of(forward)) {
        threshold_note(server->env, THRESHOLD_ETCD_FORWARD_BYTES);
        return etcd_reply_of_error(ETCD_TOO_MANY_REQUESTS);
    }
    return error == ETCD_OK ? etcd_server_check(server) : etcd_reply_of_error(error);
}

static uint64_t timeout_of(const struct etcd_forward *forward) {
    enum etcd_op op = forward->payload.data[0];
    if (op == ETCD_OP_COMPACT || op == ETCD_OP_AWAIT_PURGE) return PURGE_TIMEOUT_NS;
    return forward->route == ETCD_ROUTE_WRITE ? WRITE_TIMEOUT_NS : READ_TIMEOUT_NS;
}

void etcd_forward_start(struct etcd_forward *forward, uint64_t deadline_ns,
                        etcd_reply_callback done, void *arg) {
    struct etcd_server *server = forward->server;
    forward->deadline_ns = deadline_ns;
    forward->done = done;
    forward->arg = arg;
    server->forward_bytes += size_of(forward);
    counter_add(server->requests, 1);
    struct etcd_reply refusal = admit(forward);
    if (refusal.error != ETCD_OK) {
        complete(forward, refusal);
    } else if (forward->route == ETCD_ROUTE_REPLICA) {
        ask_first_replica(forward);
    } else if (forward->route == ETCD_ROUTE_WRITE) {
        etcd_server_isolate_span(server);
        forward->deadline_ns = deadline_within(forward, timeout_of(forward));
        start_write(forward);
    } else {
        ask_leader(forward, timeout_of(forward));
    }
}

void etcd_forward_abandon(struct etcd_forward *forward) {
    if (forward != NULL) forward->done = NULL;
}

void *etcd_reply_unpack(const struct etcd_reply *reply, enum etcd_op op, struct arena *arena) {
    if (reply->error != ETCD_OK) return NULL;
    return rpc_unpack(etcd_response_descriptor(op), reply->response, arena);
}
