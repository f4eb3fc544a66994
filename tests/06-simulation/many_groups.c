/* many_groups.c - see many_groups.h. Opens the layers like group_node.c, for many groups. */
#include "many_groups.h"

#include "cluster.h"
#include "codec.h"
#include "mem.h"
#include "peers.h"
#include "port.h"

enum { SEGMENT_BYTES = 4 * 1024 * 1024 };

struct many_node {
    struct many_options options;
    struct env *env;
    struct node_folders folders;
    char host[MEMBER_ADDRESS_MAX];
    struct metrics *metrics;
    struct log_store *log;
    struct engine *engine;
    struct rpc_context rpc;
    struct rpc_server *server;
    struct port *port;
    struct cluster *cluster;
    struct peers *peers;
    struct replica_set *set;
    struct replica **replicas; /* by group; all NULL until the cluster is formed */
};

/* ---- the state machine: an entry is a number, the newest counts ----------------------------- */

/* Above the replica's own keys. */
static struct slice key_of(uint64_t group, uint8_t key[9]) {
    key[0] = 2;
    for (int i = 0; i < 8; i++)
        key[1 + i] = (uint8_t)(group >> (56 - 8 * i));
    return slice_of(key, 9);
}

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    uint8_t key[9];
    (void)error;
    write_batch_put(batch, key_of((uint64_t)(uintptr_t)self, key), entry->payload);
    return STATUS_OK;
}

static void applied(void *self, uint64_t index) { (void)self, (void)index; }
static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}
static void restored(void *self, uint64_t index) { (void)self, (void)index; }

static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};

/* ---- when the members are known ------------------------------------------------------------- */

static enum status open_group(struct many_node *node, const struct node_state *members,
                              uint64_t group, struct error *error) {
    if (log_store_group(node->log, group) == NULL) {
        struct group_state state = group_state_of_members(group, members);
        log_store_create_group(node->log, &state);
    }
    uint8_t start[9], end[9];
    struct replica_options options = {.group = group,
                                      .data_start = key_of(group, start),
                                      .data_end = key_of(group + 1, end),
                                      .machine = &machine_ops,
                                      .machine_arg = (void *)(uintptr_t)group};
    return replica_open(node->set, &options, &node->replicas[group], error);
}

static void on_members(void *arg, const struct node_state *members) {
    struct many_node *node = arg;
    struct error error;
    node->peers = peers_new(&node->rpc, members);
    struct replica_set_options set = {.env = node->env,
                                      .log = node->log,
                                      .engine = node->engine,
                                      .metrics = node->metrics,
                                      .snapshot_dir = node->folders.snapshots,
                                      .node_id = node->options.node_id,
                                      .sleep_after_ns = node->options.sleep_after_ns,
                                      .transport = &peers_transport_ops,
                                      .transport_arg = node->peers};
    node->set = replica_set_new(&set);
    for (uint64_t group = 1; group <= node->options.groups; group++) {
        if (open_group(node, members, group, &error) == STATUS_OK) continue;
        env_fatal(node->env, "group %d: %s", (int)group, error.message);
        return;
    }
    peers_attach(node->peers, node->set, node->server);
}

/* ---- life ----------------------------------------------------------------------------------- */

static enum status open_layers(struct many_node *node, struct error *error) {
    const struct many_options *options = &node->options;
    struct port_options port = port_options_default();
    struct engine_options engine = {.dir = node->folders.engine};
    TRY(env_dir_create(node->env, options->data, error));
    TRY(log_store_open(node->env, node->folders.log, SEGMENT_BYTES, node->metrics, &node->log,
                       error));
    TRY(engine_open(node->env, "mem", &engine, &node->engine, error));
    TRY(address_parse(options->address, node->host, &port.port, error));
    port.host = node->host;
    TRY(port_listen(node->env, &port, &node->port, error));
    rpc_context_init(&node->rpc, node->env, node->metrics);
    node->server = rpc_server_new(&node->rpc);
    struct port_protocol protocol = rpc_server_protocol(node->server);
    port_add(node->port, &protocol);
    struct cluster_options cluster = {.env = node->env,
                                      .log = node->log,
                                      .rpc = &node->rpc,
                                      .node_id = options->node_id,
                                      .address = options->address,
                                      .join = options->join,
                                      .join_count = options->join_count,
                                      .on_ready = on_members,
                                      .arg = node};
    TRY(cluster_new(&cluster, &node->cluster, error));
    cluster_register(node->cluster, node->server);
    cluster_start(node->cluster);
    return STATUS_OK;
}

enum status many_start(struct env *env, const struct many_options *options, struct many_node **out,
                       struct error *error) {
    struct many_node *node = MEM_NEW(struct many_node);
    node->env = env;
    node->options = *options;
    node->metrics = metrics_new();
    node->replicas = mem_zalloc((options->groups + 1) * sizeof(struct replica *));
    enum status status = node_folders_name(options->data, &node->folders, error);
    if (status == STATUS_OK) status = open_layers(node, error);
    if (status != STATUS_OK) {
        many_stop(node);
        return status;
    }
    *out = node;
    return STATUS_OK;
}

void many_stop(struct many_node *node) {
    rpc_server_free(node->server);
    peers_free(node->peers);
    replica_set_free(node->set);
    cluster_free(node->cluster);
    port_free(node->port);
    engine_close(node->engine);
    log_store_close(node->log);
    metrics_free(node->metrics);
    mem_free(node->replicas);
    mem_free(node);
}

/* ---- looking -------------------------------------------------------------------------------- */

struct replica *many_replica(const struct many_node *node, uint64_t group) {
    return node->replicas[group];
}

uint64_t many_value(const struct many_node *node, uint64_t group) {
    uint8_t key[9];
    struct buf value = BUF_INIT;
    struct error error;
    bool found = engine_get(node->engine, NULL, key_of(group, key), 0, &value, &error) == STATUS_OK;
    struct reader reader = reader_of(buf_slice(&value));
    uint64_t number = found ? get_u64le(&reader) : 0;
    buf_deinit(&value);
    return number;
}

uint64_t many_counter(const struct many_node *node, const char *name) {
    return metrics_counter(node->metrics, name, "")->value;
}
