/* sim_cluster.c - see sim_cluster.h. */
#include "sim_cluster.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void *start_node(struct env *env, const void *options, struct error *error) {
    struct cairn_node *node = NULL;
    return cairn_node_start(env, options, &node, error) == STATUS_OK ? node : NULL;
}

static void stop_node(void *node) { cairn_node_stop(node); }

static const struct node_ops node_ops = {start_node, stop_node, stop_node};

static void set_log(struct sim_options *options) {
    const char *level = getenv("CAIRN_SIM_LOG");
    if (options->log.write || !level) return;
    log_init_stderr(&options->log, LOG_INFO);
    bool known = log_level_parse(level, &options->log.level);
    assert(known);
    (void)known;
}

/* How many machines have a node. */
static size_t count_nodes(const struct sim_cluster *cluster) {
    return cluster->last_machine - (cluster->client_machine != 0 ? 1 : 0);
}

static uint64_t add_machine(struct sim_cluster *cluster, const struct cairn_node_options *options) {
    uint64_t id = cluster->last_machine + 1;
    assert(id <= SIM_CLUSTER_MACHINES_MAX);
    cluster->last_machine = sim_add(cluster->sim, &node_ops, &cluster->options[id]);
    assert(cluster->last_machine == id);
    char *address = cluster->addresses[id - 1];
    snprintf(address, sizeof(cluster->addresses[0]), "%s:%d", sim_address(cluster->sim, id),
             SIM_CLUSTER_PORT);
    cluster->nodes[count_nodes(cluster) - 1] = address;
    cluster->options[id] = *options;
    cluster->options[id].node_id = id;
    cluster->options[id].advertise = address;
    return id;
}

void sim_cluster_prepare(struct sim_cluster *cluster, const struct sim_options *options,
                         uint64_t nodes) {
    const char *text = getenv("CAIRN_RANGE_SIZE");
    struct sim_options with_log = *options;
    set_log(&with_log);
    *cluster =
        (struct sim_cluster){.sim = sim_new(&with_log), .seed = options->seed, .node_count = nodes};
    struct cairn_node_options founder = {.host = "",
                                         .port = SIM_CLUSTER_PORT,
                                         .data_dir = "data",
                                         .engine = "mem",
                                         .found = true,
                                         .founders = cluster->nodes,
                                         .founder_count = nodes,
                                         .log_segment_bytes = 256 * 1024,
                                         .flush_log_bytes = 64 * 1024,
                                         .without_rollback_guard = !getenv("CAIRN_SIM_GUARD"),
                                         .keeps_clients = true, /* to check a minority's answers */
                                         .range_size_bytes = text ? strtoull(text, NULL, 10) : 0};
    for (uint64_t id = 1; id <= nodes; id++)
        add_machine(cluster, &founder);
    cluster->last_machine = cluster->client_machine = sim_add(cluster->sim, NULL, NULL);
}

/* Through the youngest nodes, if there are too many. */
static void let_join(struct sim_cluster *cluster, uint64_t machine) {
    struct cairn_node_options *options = &cluster->options[machine];
    size_t count = count_nodes(cluster);
    options->found = false;
    options->founder_count = 0;
    options->join_count = count < RAFT_MAX_VOTERS ? count : RAFT_MAX_VOTERS;
    options->join = &cluster->nodes[count - options->join_count];
}

uint64_t sim_cluster_add(struct sim_cluster *cluster) {
    uint64_t machine = add_machine(cluster, &cluster->options[1]);
    cluster->options[machine].data_dir = "data";
    let_join(cluster, machine);
    return machine;
}

void sim_cluster_lose_data(struct sim_cluster *cluster, uint64_t machine) {
    char *name = cluster->data_dirs[machine - 1];
    assert(!sim_is_up(cluster->sim, machine));
    snprintf(name, sizeof(cluster->data_dirs[0]), "data-%" PRIu64, sim_event_count(cluster->sim));
    cluster->options[machine].data_dir = name;
    let_join(cluster, machine);
}

void sim_cluster_stop(struct sim_cluster *cluster) { sim_free(cluster->sim); }

const struct raft *sim_cluster_raft(const struct sim_cluster *cluster, uint64_t node) {
    struct cairn_node *running = sim_node(cluster->sim, node);
    struct replica *replica = running ? cairn_node_replica(running) : NULL;
    return replica ? replica_raft(replica) : NULL;
}

uint64_t sim_cluster_leader(const struct sim_cluster *cluster) {
    uint64_t leader = 0, term = 0;
    for (uint64_t id = 1; id <= cluster->last_machine; id++) {
        if (!sim_cluster_raft(cluster, id)) continue;
        struct raft_status status = raft_status(sim_cluster_raft(cluster, id));
        if (status.role != RAFT_LEADER || status.term <= term) continue;
        leader = id;
        term = status.term;
    }
    return leader;
}
