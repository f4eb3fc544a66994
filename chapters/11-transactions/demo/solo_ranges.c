/* solo_ranges.c - see the header: the layers that final/ puts together for many nodes. */
#include "solo_ranges.h"

#include "kv_router.h"
#include "leader_commands.h"
#include "node_state.h"
#include "solo_node.h"

enum { NODE_ID = 1 };

/* A group of one sends to nobody. */
static bool send_nowhere(void *self, uint64_t to, struct slice message) {
    (void)self, (void)to, (void)message;
    return false;
}
static const struct raft_transport_ops nowhere = {.send = send_nowhere};

static struct rpc_client *nobody(void *arg, uint64_t node_id) {
    (void)arg, (void)node_id;
    return NULL;
}

static enum status open_files(struct solo_ranges *node, const struct node_folders *folders,
                              struct error *error) {
    struct engine_options engine = {.dir = folders->engine, .prefix = &mvcc_engine_prefix};
    TRY(env_dir_create(node->env, node->options.data, error));
    TRY(env_dir_lock(node->env, node->options.data, &node->lock, error));
    TRY(log_store_open(node->env, folders->log, 0, node->metrics, &node->log, error));
    return engine_open(node->env, node->options.engine, &engine, &node->engine, error);
}

/* ---- ranges --------------------------------------------------------------------------------- */

static void serve(void *arg, const struct local_range *range) {
    const struct solo_ranges *node = arg;
    const struct solo_ranges_options *options = &node->options;
    data_range_serve(range->machine, options->kv_of(options->arg, range->id, node->kv));
}

static enum status open_ranges(struct solo_ranges *node, struct error *error) {
    uint64_t self = NODE_ID;
    TRY(ranges_create(node->log, NULL, 0, &self, 1, error));
    node->parts = (struct data_range_parts){.env = node->env,
                                            .engine = node->engine,
                                            .tickets = node->tickets,
                                            .has_clock_alone = true,
                                            .metrics = node->metrics};
    struct ranges_options ranges = {.env = node->env,
                                    .log = node->log,
                                    .engine = node->engine,
                                    .replicas = node->replicas,
                                    .layout = &data_range_layout,
                                    .machine = &data_range_machine,
                                    .machine_arg = &node->parts,
                                    .on_born = serve,
                                    .watcher = node};
    return ranges_open(&ranges, &node->ranges, error);
}

static void open_router(struct solo_ranges *node) {
    struct kv_router_options router = {.env = node->env,
                                       .metrics = node->metrics,
                                       .node_id = NODE_ID,
                                       .ranges = ranges_routes(node->ranges),
                                       .client = nobody};
    node->kv = kv_router_new(&router);
    for (size_t i = 0; i < ranges_count(node->ranges); i++)
        serve(node, ranges_at(node->ranges, i));
}

/* ---- its life ------------------------------------------------------------------------------- */

enum status solo_ranges_open(struct solo_ranges *node, struct env *env,
                             const struct solo_ranges_options *options, struct error *error) {
    struct node_folders folders;
    *node = (struct solo_ranges){.env = env, .options = *options, .metrics = metrics_new()};
    node->tickets = ticket_local_new(env);
    node->tickets->ops = &counting_clock;
    TRY(node_folders_name(options->data, &folders, error));
    TRY(open_files(node, &folders, error));
    struct replica_set_options replicas = {.env = env,
                                           .log = node->log,
                                           .engine = node->engine,
                                           .metrics = node->metrics,
                                           .snapshot_dir = folders.snapshots,
                                           .node_id = NODE_ID,
                                           .transport = &nowhere};
    node->replicas = replica_set_new(&replicas);
    TRY(open_ranges(node, error));
    open_router(node);
    return STATUS_OK;
}

/* Only a leader can answer, and the router asks until there is one. */
enum status solo_ranges_await(struct solo_ranges *node, struct error *error) {
    for (size_t i = 0; i < ranges_count(node->ranges); i++) {
        struct buf start = BUF_INIT, reply = BUF_INIT;
        buf_append_slice(&start, ranges_at(node->ranges, i)->descriptor->start);
        struct kv_call call = {.command = TXN_UNDECIDED,
                               .key = buf_slice(&start),
                               .idempotent = true,
                               .request = request_init(REQUEST_NO_DEADLINE)};
        enum status status = kv_await(node->kv, &call, &reply, error);
        buf_deinit(&start);
        buf_deinit(&reply);
        TRY(status);
    }
    return STATUS_OK;
}

void solo_ranges_stop(struct solo_ranges *node) { ranges_close(node->ranges); }

void solo_ranges_close(struct solo_ranges *node) {
    if (node->kv) kv_router_free(node->kv);
    replica_set_free(node->replicas);
    ranges_free(node->ranges);
    ticket_local_free(node->tickets);
    engine_close(node->engine);
    log_store_close(node->log);
    if (node->lock) dir_unlock(node->lock);
    metrics_free(node->metrics);
}
