/* etcd_replica.c - reads this node's replica at its stored revision, without asking the leader. */
#include "etcd_gateway.h"
#include "etcd_model.h"
#include "mem.h"

struct replica_read {
    struct arena arena;
    struct etcd_request request;
    struct raft_status raft;
    int64_t min_revision;
    struct store_reader reader;
    struct env_work work;
    struct etcd_read_budget *budget;
    struct etcd_admission admission;
    enum status status;
    struct error error;
    struct buf reply;
    rpc_callback done;
    void *arg;
};

/* A frozen range is being merged, and its keys may already belong to its neighbor. */
static bool find_replica(const struct etcd_server_sources *sources, struct raft_status *out) {
    *out = (struct raft_status){.term = 1, .leader = sources->node_id};
    if (sources->ranges == NULL) return true;
    const struct local_range *range = ranges_find_key(sources->ranges, ETCD_SPAN_START);
    if (range == NULL || !etcd_span_is_in(range->store) || !replica_is_readable(range->replica) ||
        range->descriptor->phase == RANGE_FROZEN)
        return false;
    *out = replica_raft_status(range->replica);
    return !out->removed;
}

/* Concatenated protobuf messages are merged. */
static void append_raft_status(struct replica_read *read) {
    Etcdserverpb__StatusResponse status = ETCDSERVERPB__STATUS_RESPONSE__INIT;
    status.leader = read->raft.leader;
    status.raftterm = read->raft.term;
    status.raftindex = read->raft.commit;
    status.raftappliedindex = read->raft.applied;
    char *no_leader = arena_strdup(&read->arena, etcd_error_text(ETCD_NO_LEADER));
    status.errors = &no_leader;
    status.n_errors = status.leader == 0;
    rpc_pack(&read->reply, &status.base);
}

static void evaluate_read(void *arg) {
    struct replica_read *read = arg;
    struct etcd_context context = {.term = read->raft.term};
    struct etcd_outcome outcome = {0};
    struct etcd_view view;
    read->status = etcd_admission_check(&read->admission, &read->error);
    if (read->status != STATUS_OK) return;
    read->status = etcd_view_open(&view, &read->reader, &read->error);
    etcd_admission_limit(&read->request, &view);
    if (read->status == STATUS_OK && view.state.revision < read->min_revision)
        read->status = error_set(&read->error, STATUS_UNAVAILABLE, "the replica is catching up");
    if (read->status == STATUS_OK)
        read->status = etcd_evaluate(&view, &context, &read->request, &read->reply, &outcome);
    if (outcome.response != NULL && read->request.op == ETCD_OP_STATUS) append_raft_status(read);
    if (read->status == STATUS_WOULD_BLOCK)
        etcd_admission_plan(&read->admission, &read->request, &view);
    etcd_view_close(&view);
}

static void finish_read(void *arg) {
    struct replica_read *read = arg;
    etcd_read_budget_release(read->budget, &read->admission);
    engine_snapshot_release(read->reader.engine, read->reader.snapshot);
    read->done(read->arg, read->status, buf_slice(&read->reply), &read->error);
    buf_deinit(&read->reply);
    arena_deinit(&read->arena);
    mem_free(read);
}

void etcd_replica_read(struct etcd_server *server, struct slice payload,
                       const struct request *caller, rpc_callback done, void *arg) {
    struct replica_read *read = MEM_NEW(struct replica_read);
    arena_init(&read->arena, 0);
    read->reader = (struct store_reader){.engine = server->sources.engine, .no_wait = true};
    read->budget = &server->read_budget;
    read->done = done;
    read->arg = arg;
    bool is_status = payload.len > 0 && payload.data[0] == ETCD_OP_STATUS;
    read->min_revision = is_status ? 0 : server->restart.revision;
    if (etcd_request_parse(payload, &read->arena, &read->request) != ETCD_OK ||
        read->request.route != ETCD_ROUTE_REPLICA)
        read->status = error_set(&read->error, STATUS_INVALID, "malformed etcd read");
    else if (!find_replica(&server->sources, &read->raft))
        read->status = error_set(&read->error, STATUS_UNAVAILABLE, "no replica of the etcd span");
    else
        evaluate_read(read);
    if (read->status != STATUS_WOULD_BLOCK) {
        finish_read(read);
        return;
    }
    read->reader.no_wait = false;
    read->reader.snapshot = engine_snapshot_new(read->reader.engine);
    read->work = (struct env_work){.run = evaluate_read, .done = finish_read, .arg = read};
    etcd_read_budget_submit(read->budget, &read->admission, caller, &read->work);
}

/* ---- usage, for monitoring ------------------------------------------------------------------ */

struct usage_read {
    struct etcd_server *server;
    struct store_reader reader;
    struct env_work work;
    enum status status;
    struct etcd_usage usage;
};

static void read_usage(void *arg) {
    struct usage_read *read = arg;
    struct etcd_view view;
    struct error error;
    read->status = etcd_view_open(&view, &read->reader, &error);
    read->usage = (struct etcd_usage){view.stored.size_bytes, view.stored.alarm};
    etcd_view_close(&view);
}

static void finish_usage(void *arg) {
    struct usage_read *read = arg;
    if (read->status == STATUS_OK) read->server->usage = read->usage;
    read->server->reads_usage = false;
    engine_snapshot_release(read->reader.engine, read->reader.snapshot);
    mem_free(read);
}

static void refresh_usage(struct etcd_server *server) {
    struct usage_read *read = MEM_NEW(struct usage_read);
    read->server = server;
    read->reader = (struct store_reader){.engine = server->sources.engine, .no_wait = true};
    read_usage(read);
    if (read->status != STATUS_WOULD_BLOCK) {
        finish_usage(read);
        return;
    }
    server->reads_usage = true;
    read->reader.no_wait = false;
    read->reader.snapshot = engine_snapshot_new(read->reader.engine);
    read->work = (struct env_work){.run = read_usage, .done = finish_usage, .arg = read};
    env_work_submit(server->env, LANE_READ, &read->work);
}

bool etcd_server_usage(struct etcd_server *server, struct etcd_usage *out) {
    struct raft_status raft;
    if (server->sources.kv == NULL || !find_replica(&server->sources, &raft)) return false;
    if (!server->reads_usage) refresh_usage(server);
    *out = server->usage;
    return true;
}
