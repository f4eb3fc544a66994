/* replica_cluster.c - see the header. */
#include "replica_cluster.h"

#include <stdio.h>

#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "raft_events.h"
#include "replica_bench.h"

enum { GROUP = 1 };

/* ---- the state machine ----------------------------------------------------------------------- */

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    (void)self;
    return write_batch_append_encoded(batch, entry->payload, error);
}

static void applied(void *self, uint64_t index) {
    (void)self;
    (void)index;
}

static void on_leader(void *self, bool leads, uint64_t term) {
    struct cluster_node *node = self;
    (void)term;
    node->leads = leads;
    if (leads) node->led_from = replica_raft_status(node->replica).applied;
}

static void restored(void *self, uint64_t index) {
    ((struct cluster_node *)self)->restored = index;
}

static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};

/* ---- messages -------------------------------------------------------------------------------- */

static struct cluster_message *enqueue(struct cluster_node *from, uint64_t to, struct slice data) {
    struct replica_cluster *cluster = from->cluster;
    struct cluster_message *message = mem_zalloc(sizeof *message + data.len);
    message->from = from->id;
    message->to = to;
    message->len = data.len;
    memcpy(message->data, data.data, data.len);
    *cluster->messages_tail = message;
    cluster->messages_tail = &message->next;
    env_timer_start(cluster->machine, &cluster->deliver, env_now_ns(cluster->machine));
    return message;
}

static bool send_message(void *self, uint64_t to, struct slice data) {
    const struct cluster_node *node = self;
    if (node->up) record_replica(node->set);
    enqueue(self, to, data);
    return true;
}

static void send_chunk(void *self, uint64_t to, struct slice data,
                       void (*done)(void *arg, enum status status), void *arg) {
    struct cluster_message *message = enqueue(self, to, data);
    message->chunk = true;
    message->done = done;
    message->arg = arg;
}

static const struct raft_transport_ops transport_ops = {.send = send_message,
                                                        .send_chunk = send_chunk};

static void deliver_one(struct replica_cluster *cluster, struct cluster_message *message) {
    struct cluster_node *from = &cluster->nodes[message->from];
    struct cluster_node *to = &cluster->nodes[message->to];
    bool reaches = from->up && to->up && !from->cut && !to->cut;
    struct slice data = slice_of(message->data, message->len);
    if (!message->chunk) {
        record_encoded_message(data, !reaches);
        if (reaches) replica_set_receive(to->set, message->from, data);
        return;
    }
    event_log_message(message->from, message->to, "snapshot chunks", !reaches);
    enum status status = STATUS_UNAVAILABLE;
    uint64_t next;
    struct error error;
    if (reaches) status = replica_set_receive_chunk(to->set, message->from, data, &next, &error);
    if (from->up) message->done(message->arg, status);
}

static void deliver_all(void *arg) {
    struct replica_cluster *cluster = arg;
    struct cluster_message *message = cluster->messages;
    cluster->messages = NULL;
    cluster->messages_tail = &cluster->messages;
    while (message != NULL) {
        struct cluster_message *next = message->next;
        deliver_one(cluster, message);
        mem_free(message);
        message = next;
    }
}

/* ---- nodes ----------------------------------------------------------------------------------- */

void cluster_node_up(struct replica_cluster *cluster, uint64_t id) {
    struct cluster_node *node = &cluster->nodes[id];
    struct error error;
    node->metrics = metrics_new();
    assert_ok(
        log_store_open(node->env, node->folders.log, 64 * 1024, node->metrics, &node->log, &error),
        &error);
    struct engine_options engine = {.dir = node->folders.engine,
                                    .write_buffer_bytes = cluster->write_buffer_bytes};
    assert_ok(engine_open(node->env, cluster->engine ? cluster->engine : "mem", &engine,
                          &node->engine, &error),
              &error);
    if (log_store_group(node->log, GROUP) == NULL) {
        struct group_state state =
            group_state_at_birth(GROUP, id, (uint64_t[]){1, 2, 3, 4, 5}, cluster->count);
        log_store_create_group(node->log, &state);
    }
    struct replica_set_options options = {.env = node->env,
                                          .log = node->log,
                                          .engine = node->engine,
                                          .metrics = node->metrics,
                                          .snapshot_dir = node->folders.snapshots,
                                          .node_id = id,
                                          .transport = &transport_ops,
                                          .transport_arg = node,
                                          .heartbeat_interval_ns = 10 * NS_PER_MS,
                                          .election_timeout_ns = 100 * NS_PER_MS,
                                          .sleep_after_ns = cluster->sleep_after_ns,
                                          .flush_log_bytes = cluster->flush_log_bytes,
                                          .keep_log_bytes = cluster->keep_log_bytes};
    node->set = replica_set_new(&options);
    struct replica_options replica = {.group = GROUP,
                                      .data_start = REPLICA_LOCAL_KEYS_END,
                                      .data_end = SLICE_LITERAL("\xff"),
                                      .machine = &machine_ops,
                                      .machine_arg = node};
    if (log_store_group(node->log, GROUP)->standing == GROUP_LIVE)
        assert_ok(replica_open(node->set, &replica, &node->replica, &error), &error);
    node->up = true;
    event_log_local(id, "starts");
    record_replica(node->set);
}

static void close_node(struct cluster_node *node) {
    replica_set_free(node->set);
    engine_close(node->engine);
    log_store_close(node->log);
    metrics_free(node->metrics);
    node->up = node->leads = false;
    node->replica = NULL;
}

static void drop_messages(struct replica_cluster *cluster) {
    while (cluster->messages != NULL) {
        struct cluster_message *message = cluster->messages;
        cluster->messages = message->next;
        mem_free(message);
    }
    cluster->messages_tail = &cluster->messages;
}

void cluster_node_down(struct replica_cluster *cluster, uint64_t id) {
    struct cluster_node *node = &cluster->nodes[id];
    drop_messages(cluster);
    close_node(node);
    record_power_loss(id);
    env_fault_power_loss(node->env, LOSE_ALL_UNSYNCED);
}

static void name_folders(struct cluster_node *node, const char *dir) {
    char data[NODE_DATA_PATH_MAX];
    struct error error;
    snprintf(data, sizeof(data), "%s/n%d", dir, (int)node->id);
    assert_ok(node_folders_name(data, &node->folders, &error), &error);
}

void replica_cluster_start(struct replica_cluster *cluster, size_t count) {
    harness_limit(60000); /* a verdict must not depend on how busy the machine is */
    struct log log;
    log_init_stderr(&log, LOG_WARN);
    cluster->machine = env_uv_new(&log);
    event_log_begin("node", count, "client");
    cluster->count = count;
    cluster->messages_tail = &cluster->messages;
    env_timer_init(&cluster->deliver, deliver_all, cluster);
    const char *dir = harness_tmpdir();
    for (uint64_t id = 1; id <= count; id++) {
        struct cluster_node *node = &cluster->nodes[id];
        node->cluster = cluster;
        node->id = id;
        node->env = env_fault_new(cluster->machine, id);
        name_folders(node, dir);
        cluster_node_up(cluster, id);
    }
}

void replica_cluster_stop(struct replica_cluster *cluster) {
    drop_messages(cluster);
    for (uint64_t id = 1; id <= cluster->count; id++) {
        if (cluster->nodes[id].up) close_node(&cluster->nodes[id]);
    }
    env_uv_free(cluster->machine);
    for (uint64_t id = 1; id <= cluster->count; id++)
        env_fault_free(cluster->nodes[id].env);
}

/* ---- waiting --------------------------------------------------------------------------------- */

static void wake(void *arg) { env_stop(arg); }

void replica_cluster_until(struct replica_cluster *cluster, bool (*condition)(void *arg), void *arg,
                           const char *what) {
    struct env *env = cluster->machine;
    uint64_t give_up = env_now_ns(env) + harness_patience_ms() * NS_PER_MS;
    struct env_timer timer = {0};
    env_timer_init(&timer, wake, env);
    while (!condition(arg)) {
        for (uint64_t id = 1; id <= cluster->count; id++) {
            const struct cluster_node *node = &cluster->nodes[id];
            if (node->up && !env_fault_died(node->env)) expect_invariants(node->set);
        }
        if (env_now_ns(env) > give_up) fail_msg("timed out waiting for %s", what);
        env_timer_start(env, &timer, env_now_ns(env) + NS_PER_MS);
        env_run(env);
    }
    env_timer_stop(&timer);
}

static struct cluster_node *find_leader(struct replica_cluster *cluster) {
    struct cluster_node *leader = NULL;
    uint64_t term = 0;
    for (uint64_t id = 1; id <= cluster->count; id++) {
        struct cluster_node *node = &cluster->nodes[id];
        if (!node->up || node->cut || !node->leads) continue;
        if (replica_raft_status(node->replica).term < term) continue;
        term = replica_raft_status(node->replica).term;
        leader = node;
    }
    return leader;
}

static bool has_leader(void *arg) { return find_leader(arg) != NULL; }

struct cluster_node *replica_cluster_leader(struct replica_cluster *cluster) {
    replica_cluster_until(cluster, has_leader, cluster, "a leader");
    return find_leader(cluster);
}

/* ---- clients --------------------------------------------------------------------------------- */

struct write {
    struct proposal proposal;
    bool done;
    enum status status;
};

static void on_write_done(struct proposal *proposal, enum status status, uint64_t index) {
    struct write *write = proposal->arg;
    (void)index;
    write->done = true;
    write->status = status;
}

static bool write_done(void *arg) { return ((struct write *)arg)->done; }

static enum status write_once(struct replica_cluster *cluster, const struct write_batch *batch) {
    struct cluster_node *leader = replica_cluster_leader(cluster);
    struct replicator *replicator = replica_replicator(leader->replica);
    struct write write = {
        .proposal = {.payload = write_batch_encoded(batch), .done = on_write_done}};
    write.proposal.arg = &write;
    char text[EVENT_TEXT_BYTES];
    snprintf(text, sizeof(text), "write %zu", ++cluster->writes);
    event_log_message(cluster->count + 1, leader->id, text, false);
    replicator->ops->propose(replicator, &write.proposal);
    replica_cluster_until(cluster, write_done, &write, "a proposal's end");
    snprintf(text, sizeof(text), "write %zu: %s", cluster->writes, status_name(write.status));
    event_log_message(leader->id, cluster->count + 1, text, false);
    return write.status;
}

/* On a busy machine a leader may lose its followers for a moment: these writes may be repeated. */
static enum status write_surely(struct replica_cluster *cluster, struct write_batch *batch) {
    enum status status;
    do
        status = write_once(cluster, batch);
    while (status == STATUS_UNKNOWN_OUTCOME || status == STATUS_NOT_LEADER);
    write_batch_deinit(batch);
    return status;
}

enum status replica_cluster_put(struct replica_cluster *cluster, const char *key,
                                const char *value) {
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_put(&batch, slice_of_string(key), slice_of_string(value));
    return write_surely(cluster, &batch);
}

enum status replica_cluster_delete(struct replica_cluster *cluster, const char *key) {
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_delete(&batch, slice_of_string(key));
    return write_surely(cluster, &batch);
}

const char *cluster_node_get(struct cluster_node *node, const char *key) {
    static char text[256];
    struct buf value = BUF_INIT;
    struct error error;
    enum status status = engine_get(node->engine, NULL, slice_of_string(key), 0, &value, &error);
    snprintf(text, sizeof text, "%.*s", status == STATUS_OK ? (int)value.len : 0,
             (const char *)value.data);
    buf_deinit(&value);
    return text;
}

static bool converged(void *arg) {
    struct replica_cluster *cluster = arg;
    struct cluster_node *leader = find_leader(cluster);
    if (leader == NULL) return false;
    uint64_t last = replica_raft_status(leader->replica).last_index;
    for (uint64_t id = 1; id <= cluster->count; id++) {
        struct cluster_node *node = &cluster->nodes[id];
        if (node->up && !node->cut && replica_raft_status(node->replica).applied < last)
            return false;
    }
    return true;
}

void replica_cluster_converge(struct replica_cluster *cluster) {
    replica_cluster_until(cluster, converged, cluster, "all nodes to apply everything");
}
