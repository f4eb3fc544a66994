/* troupe.c - see the header. */
#include "troupe.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "codec.h"
#include "harness.h"
#include "mem.h"
#include "raft_wire.h"

#define SNAPSHOT_DIR "/data/snapshots"
#define CALL_TIMEOUT_NS (100 * NS_PER_MS)
#define STEER_INTERVAL_NS (10 * NS_PER_MS)

/* ---- the network ---------------------------------------------------------------------------- */

enum packet_kind { PACKET_MESSAGE, PACKET_CHUNK, PACKET_ANSWER };

/* It waits at the node where it will happen. An answer waits from the start, as a timeout. */
struct packet {
    struct packet *next;
    struct troupe_node *node;
    enum packet_kind kind;
    uint64_t from, call;
    enum status status;
    void (*done)(void *arg, enum status status);
    void *arg;
    struct env_timer timer;
    struct buf bytes;
};

static bool gets_through(struct troupe_node *from, struct troupe_node *to, bool of_nodes) {
    struct troupe *troupe = from->troupe;
    /* A node that crashes still hears of its syncs, and must not speak of them. */
    if (!sim_is_up(troupe->sim, from->id)) return false;
    if (!to->env || from->cut || to->cut || (!of_nodes && (from->deaf || to->deaf))) return false;
    return prng_below(sim_prng(troupe->sim), 100) >= troupe->loss_percent;
}

/* Now and then one is overtaken by many. */
static void send_off(struct packet *packet) {
    struct troupe *troupe = packet->node->troupe;
    struct prng *prng = sim_prng(troupe->sim);
    bool late = prng_below(prng, 400) < troupe->loss_percent;
    uint64_t delay_ns = late ? prng_below(prng, 3 * NS_PER_S) : NS_PER_MS / 4;
    env_timer_start(packet->node->env, &packet->timer,
                    env_deadline_ns(packet->node->env, delay_ns));
}

static void packet_free(struct packet *packet) {
    struct packet **at = &packet->node->packets;
    while (*at != packet)
        at = &(*at)->next;
    *at = packet->next;
    env_timer_stop(&packet->timer);
    buf_deinit(&packet->bytes);
    mem_free(packet);
}

static void take_chunk(const struct packet *chunk) {
    struct troupe_node *node = chunk->node, *caller = &node->troupe->nodes[chunk->from];
    struct error error;
    uint64_t next;
    enum status status =
        replica_set_receive_chunk(node->set, chunk->from, buf_slice(&chunk->bytes), &next, &error);
    if (!gets_through(node, caller, false)) return;
    for (struct packet *each = caller->packets; each; each = each->next) {
        if (each->kind != PACKET_ANSWER || each->call != chunk->call) continue;
        each->status = status;
        send_off(each);
    }
}

static void packet_arrives(void *arg) {
    struct packet *packet = arg;
    if (packet->kind == PACKET_MESSAGE)
        replica_set_receive(packet->node->set, packet->from, buf_slice(&packet->bytes));
    else if (packet->kind == PACKET_CHUNK)
        take_chunk(packet);
    else
        packet->done(packet->arg, packet->status);
    packet_free(packet);
}

static struct packet *packet_new(struct troupe_node *node, enum packet_kind kind, uint64_t from,
                                 struct slice bytes) {
    struct packet *packet = MEM_NEW(struct packet);
    *packet = (struct packet){.next = node->packets, .node = node, .kind = kind, .from = from};
    node->packets = packet;
    buf_append_slice(&packet->bytes, bytes);
    env_timer_init(&packet->timer, packet_arrives, packet);
    return packet;
}

static bool is_of_nodes(struct slice bytes) {
    struct arena arena;
    struct raft_wire_message wire;
    arena_init(&arena, 0);
    assert_status(STATUS_OK, raft_wire_decode(bytes, &arena, &wire));
    arena_deinit(&arena);
    return wire.group != TROUPE_GROUP;
}

static bool send_message(void *self, uint64_t to, struct slice bytes) {
    struct troupe_node *from = self, *node = &from->troupe->nodes[to];
    node->received++;
    if (gets_through(from, node, (from->deaf || node->deaf) && is_of_nodes(bytes)))
        send_off(packet_new(node, PACKET_MESSAGE, from->id, bytes));
    return true;
}

static void send_chunk(void *self, uint64_t to, struct slice bytes,
                       void (*done)(void *arg, enum status status), void *arg) {
    struct troupe_node *from = self, *node = &from->troupe->nodes[to];
    struct troupe *troupe = from->troupe;
    struct packet *answer = packet_new(from, PACKET_ANSWER, to, SLICE_EMPTY);
    answer->call = ++troupe->calls;
    answer->status = STATUS_UNAVAILABLE;
    answer->done = done;
    answer->arg = arg;
    env_timer_start(from->env, &answer->timer, env_deadline_ns(from->env, CALL_TIMEOUT_NS));
    node->received++;
    enum chunk_fate fate =
        troupe->on_chunk ? troupe->on_chunk(troupe, from->id, to, bytes) : CHUNK_ARRIVES;
    if (fate == CHUNK_IS_LOST || !gets_through(from, node, false)) return;
    struct packet *chunk = packet_new(node, PACKET_CHUNK, from->id, bytes);
    chunk->call = fate == ANSWER_IS_LOST ? 0 : answer->call;
    send_off(chunk);
}

static const struct raft_transport_ops transport_ops = {.send = send_message,
                                                        .send_chunk = send_chunk};

/* ---- the state machine ---------------------------------------------------------------------- */

static void agree(uint64_t *table, uint64_t at, uint64_t value) {
    assert_true(at < TROUPE_MAX);
    if (table[at] != 0) assert_int_equal(table[at], value);
    table[at] = value;
}

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    struct troupe_node *node = self;
    agree(node->troupe->entry_at, entry->index, checksum64(entry->payload, entry->term));
    return write_batch_append_encoded(batch, entry->payload, error);
}

static void applied(void *self, uint64_t index) {
    struct troupe_node *node = self;
    struct buf members = BUF_INIT;
    if (!node->replica) return;
    raft_configuration_encode(replica_applied_configuration(node->replica), &members);
    agree(node->troupe->members_at, index, checksum64(buf_slice(&members), 0));
    buf_deinit(&members);
}

static void on_leader(void *self, bool leads, uint64_t term) {
    struct troupe_node *node = self;
    if (leads) agree(node->troupe->leader_of, term, node->id);
}

static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = applied};

/* ---- what a leader does --------------------------------------------------------------------- */

static struct slice key_of(uint64_t number, char text[32]) {
    snprintf(text, 32, "key%06" PRIu64, number);
    return slice_of_string(text);
}

static void written(struct proposal *proposal, enum status status, uint64_t index) {
    struct troupe_node *node = proposal->arg;
    (void)index;
    proposal->done = NULL;
    node->troupe->acknowledged[node->key] = status == STATUS_OK;
    node->troupe->keys_acknowledged += status == STATUS_OK;
}

static void changed(struct proposal *proposal, enum status status, uint64_t index) {
    (void)index;
    assert_int_not_equal(STATUS_INVALID, status);
    proposal->done = NULL;
}

static void propose(struct troupe_node *node, struct proposal *proposal, struct slice key) {
    struct replicator *replicator = replica_replicator(node->replica);
    size_t len = node->troupe->value_bytes;
    uint8_t *value = mem_zalloc(len);
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_put(&batch, key, slice_of(value, proposal->members ? 1 : len));
    proposal->payload = write_batch_encoded(&batch);
    proposal->arg = node;
    replicator->ops->propose(replicator, proposal);
    write_batch_deinit(&batch);
    mem_free(value);
}

static unsigned nodes_of(const struct raft_configuration *members, enum raft_suffrage suffrage) {
    unsigned nodes = 0;
    for (size_t i = 0; i < members->count; i++)
        if (members->members[i].suffrage == suffrage) nodes |= NODE(members->members[i].node);
    return nodes;
}

static unsigned caught_up(const struct replica *leader) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = replica_progress(leader, peers, RAFT_MAX_VOTERS);
    unsigned nodes = 0;
    for (size_t i = 0; i < count; i++)
        if (peers[i].match > 0) nodes |= NODE(peers[i].node);
    return nodes;
}

/* First all who are missing join as learners; then the voters change in one step. */
static void steer(struct troupe_node *node) {
    const struct troupe *troupe = node->troupe;
    const struct raft_configuration *now = replica_configuration(node->replica);
    unsigned had_voters = nodes_of(now, RAFT_VOTER), had_learners = nodes_of(now, RAFT_LEARNER);
    unsigned ready = had_learners & (troupe->hasty ? ~0u : caught_up(node->replica));
    unsigned voters = (troupe->wanted & ~(had_voters | ready)) ? had_voters : troupe->wanted;
    unsigned learners = (troupe->wanted | (troupe->learners & ~had_voters)) & ~voters;
    if (voters == had_voters && learners == had_learners) return;
    struct raft_configuration next = {0};
    for (uint64_t id = 1; id <= TROUPE_NODES; id++)
        if ((voters | learners) & NODE(id))
            next.members[next.count++] = (struct raft_member){
                .node = id, .suffrage = voters & NODE(id) ? RAFT_VOTER : RAFT_LEARNER};
    node->change = (struct proposal){.members = &next, .done = changed};
    propose(node, &node->change, SLICE_LITERAL("changed"));
    node->change.members = NULL;
}

static bool leads(const struct troupe_node *node) {
    struct replicator *replicator = node->replica ? replica_replicator(node->replica) : NULL;
    return replicator && replicator->ops->leads(replicator, NULL);
}

static void work(void *arg) {
    struct troupe_node *node = arg;
    struct troupe *troupe = node->troupe;
    char text[32];
    env_timer_start(node->env, &node->timer, env_deadline_ns(node->env, STEER_INTERVAL_NS));
    if (!leads(node)) return;
    raft_check_invariants(replica_raft(node->replica));
    if (troupe->wanted && !node->change.done && !replica_changes_members(node->replica))
        steer(node);
    if (node->write.done || troupe->keys_acknowledged >= troupe->keys_wanted) return;
    assert_true(troupe->keys < TROUPE_MAX);
    node->key = troupe->keys++;
    node->write = (struct proposal){.done = written};
    propose(node, &node->write, key_of(node->key, text));
}

/* ---- nodes ---------------------------------------------------------------------------------- */

static void open_replica(struct troupe_node *node) {
    struct error error;
    struct replica_options options = {.group = TROUPE_GROUP,
                                      .data_start = REPLICA_LOCAL_KEYS_END,
                                      .data_end = SLICE_LITERAL("\xff"),
                                      .machine = &machine_ops,
                                      .machine_arg = node};
    assert_ok(replica_open(node->set, &options, &node->replica, &error), &error);
}

static enum status admit(void *arg, const struct group_state *state, struct error *error) {
    struct troupe_node *node = arg;
    (void)error;
    assert_int_equal(TROUPE_GROUP, state->group);
    node->births++;
    log_store_create_group(node->log, state);
    open_replica(node);
    return STATUS_OK;
}

static void destroyed(void *arg) { (void)arg; }

static void removed(void *arg, uint64_t group) {
    struct troupe_node *node = arg;
    assert_int_equal(TROUPE_GROUP, group);
    replica_destroy(node->replica, destroyed, NULL);
    node->replica = NULL;
}

static const uint64_t all[TROUPE_NODES] = {1, 2, 3, 4, 5, 6};

static void ignore_index(void *self, uint64_t index) { (void)self, (void)index; }
static void ignore_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}

static void open_neighbour(struct troupe_node *node) {
    static const struct state_machine_ops idle = {
        .applied = ignore_index, .on_leader = ignore_leader, .restored = ignore_index};
    struct replica *replica;
    struct error error;
    struct group_state state =
        group_state_at_birth(TROUPE_GROUP + 1, node->id, all, node->troupe->founders);
    if (!log_store_group(node->log, state.group)) log_store_create_group(node->log, &state);
    struct replica_options options = {.group = state.group,
                                      .data_start = SLICE_LITERAL("\xff"),
                                      .data_end = SLICE_LITERAL("\xff\xff"),
                                      .machine = &idle};
    assert_ok(replica_open(node->set, &options, &replica, &error), &error);
}

static void open_set(struct troupe_node *node) {
    const struct troupe *troupe = node->troupe;
    struct replica_set_options options = {.env = node->env,
                                          .log = node->log,
                                          .engine = node->engine,
                                          .metrics = node->metrics,
                                          .snapshot_dir = SNAPSHOT_DIR,
                                          .node_id = node->id,
                                          .transport = &transport_ops,
                                          .transport_arg = node,
                                          .sleep_after_ns = troupe->sleep_after_ns,
                                          .flush_log_bytes = troupe->flush_log_bytes,
                                          .snapshot_bytes_per_s = troupe->snapshot_bytes_per_s};
    node->set = replica_set_new(&options);
    replica_set_on_stranger(node->set, admit, node);
    replica_set_on_removed(node->set, removed, node);
}

static void *start_node(struct env *env, const void *options, struct error *error) {
    struct troupe_node *node = (void *)(uintptr_t)options;
    node->env = env;
    node->metrics = metrics_new();
    assert_ok(log_store_open(env, "/data/log", 64 * 1024, node->metrics, &node->log, error), error);
    struct engine_options engine = {.dir = "/data/engine"};
    assert_ok(engine_open(env, "mem", &engine, &node->engine, error), error);
    if (node->id <= node->troupe->founders && !log_store_group(node->log, TROUPE_GROUP)) {
        struct group_state state =
            group_state_at_birth(TROUPE_GROUP, node->id, all, node->troupe->founders);
        log_store_create_group(node->log, &state);
    }
    open_set(node);
    const struct group_state *state = log_store_group(node->log, TROUPE_GROUP);
    if (state && state->standing == GROUP_LIVE) open_replica(node);
    if (node->troupe->neighbour && node->id <= node->troupe->founders) open_neighbour(node);
    env_timer_init(&node->timer, work, node);
    env_timer_start(env, &node->timer, env_now_ns(env));
    return node;
}

static void free_node(void *arg) {
    struct troupe_node *node = arg;
    while (node->packets)
        packet_free(node->packets);
    env_timer_stop(&node->timer);
    replica_set_free(node->set);
    engine_close(node->engine);
    log_store_close(node->log);
    metrics_free(node->metrics);
    node->env = NULL;
    node->replica = NULL;
    node->write.done = node->change.done = NULL;
}

static const struct node_ops node_ops = {
    .start = start_node, .stop = free_node, .crash = free_node};

void troupe_up(struct troupe *troupe, uint64_t node) {
    struct error error;
    if (!sim_is_up(troupe->sim, node)) assert_ok(sim_start(troupe->sim, node, &error), &error);
}

void troupe_restart(struct troupe *troupe, uint64_t node, enum crash_loss loss) {
    assert_true(sim_is_up(troupe->sim, node)); /* it has not ended by itself */
    sim_crash(troupe->sim, node, loss);
    troupe_up(troupe, node);
}

struct troupe *troupe_start(const struct troupe *options, size_t founders) {
    struct troupe *troupe = mem_dup(options, sizeof(*options));
    struct sim_options sim = {
        .seed = troupe->seed, .work_min_ns = troupe->work_ns, .work_max_ns = troupe->work_ns};
    log_init_stderr(&sim.log, LOG_ERROR);
    troupe->sim = sim_new(&sim);
    troupe->founders = founders;
    if (troupe->value_bytes == 0) troupe->value_bytes = 100;
    for (uint64_t id = 1; id <= TROUPE_NODES; id++) {
        troupe->nodes[id] = (struct troupe_node){.troupe = troupe, .id = id};
        troupe_up(troupe, sim_add(troupe->sim, &node_ops, &troupe->nodes[id]));
    }
    return troupe;
}

void troupe_free(struct troupe *troupe) {
    sim_free(troupe->sim);
    mem_free(troupe);
}

/* ---- waiting, and looking ------------------------------------------------------------------- */

static void print_nodes(const struct troupe *troupe) {
    struct buf text = BUF_INIT;
    for (uint64_t id = 1; id <= TROUPE_NODES; id++) {
        const struct troupe_node *node = &troupe->nodes[id];
        buf_printf(&text, "node %" PRIu64 "%s\n", id, node->env ? "" : " is down");
        if (node->replica) raft_dump(replica_raft(node->replica), &text);
    }
    printf("%.*s", (int)text.len, (const char *)text.data);
    buf_deinit(&text);
}

void troupe_until(struct troupe *troupe, bool (*condition)(void *troupe), const char *what) {
    if (sim_run_until(troupe->sim, condition, troupe, 60 * NS_PER_S)) return;
    print_nodes(troupe);
    fail_msg("seed %" PRIu64 ": waited in vain for %s", troupe->seed, what);
}

static bool is_in_reach(const struct troupe_node *node) {
    return node->env && !node->cut && !node->deaf;
}

struct troupe_node *troupe_leader(struct troupe *troupe) {
    for (uint64_t id = 1; id <= TROUPE_NODES; id++)
        if (is_in_reach(&troupe->nodes[id]) && leads(&troupe->nodes[id])) return &troupe->nodes[id];
    return NULL;
}

static bool has_written(void *arg) {
    const struct troupe *troupe = arg;
    return troupe->keys_acknowledged >= troupe->keys_wanted;
}

void troupe_write(struct troupe *troupe, uint64_t keys) {
    troupe->keys_wanted = troupe->keys_acknowledged + keys;
    troupe_until(troupe, has_written, "writes");
}

static bool has_nothing(const struct troupe_node *node) {
    const struct group_state *state = log_store_group(node->log, TROUPE_GROUP);
    if (state && state->standing == GROUP_LIVE) return false;
    struct engine_iterator *it = engine_iterator_new(
        node->engine, &(struct engine_iterator_options){.lower = REPLICA_LOCAL_KEYS_END});
    bool empty = !engine_iterator_seek_first(it);
    engine_iterator_free(it);
    return empty;
}

bool troupe_is_settled(void *arg) {
    struct troupe *troupe = arg;
    const struct troupe_node *leader = troupe_leader(troupe);
    if (!leader || replica_changes_members(leader->replica)) return false;
    const struct raft_configuration *members = replica_configuration(leader->replica);
    if (nodes_of(members, RAFT_VOTER) != troupe->wanted ||
        nodes_of(members, RAFT_LEARNER) != troupe->learners)
        return false;
    uint64_t last = replica_raft_status(leader->replica).last_index;
    for (uint64_t id = 1; id <= TROUPE_NODES; id++) {
        const struct troupe_node *node = &troupe->nodes[id];
        const struct raft_member *member = raft_configuration_find(members, id);
        if (!is_in_reach(node)) continue;
        if (!member && !has_nothing(node)) return false;
        if (member && (!node->replica || replica_id(node->replica) != member->replica ||
                       replica_raft_status(node->replica).applied != last))
            return false;
    }
    return true;
}

static void count_file(void *count, const char *name) {
    *(size_t *)count += strncmp(name, "group-1-", 8) == 0;
}

size_t troupe_staged_files(const struct troupe_node *node) {
    size_t count = 0;
    if (env_file_exists(node->env, SNAPSHOT_DIR))
        assert_status(STATUS_OK, env_dir_list(node->env, SNAPSHOT_DIR, count_file, &count, NULL));
    return count;
}

static void assert_has_all(const struct troupe_node *node) {
    struct buf value = BUF_INIT;
    char text[32];
    for (uint64_t key = 0; key < node->troupe->keys; key++)
        if (node->troupe->acknowledged[key] &&
            engine_get(node->engine, NULL, key_of(key, text), 0, &value, NULL) != STATUS_OK)
            fail_msg("seed %" PRIu64 ": node %" PRIu64 " lacks %s", node->troupe->seed, node->id,
                     text);
    buf_deinit(&value);
}

void troupe_settle(struct troupe *troupe, unsigned voters) {
    troupe->wanted = voters;
    troupe_until(troupe, troupe_is_settled, "the members that are wanted");
    for (uint64_t id = 1; id <= TROUPE_NODES; id++) {
        const struct troupe_node *node = &troupe->nodes[id];
        if (!is_in_reach(node)) continue;
        if (node->replica)
            assert_has_all(node);
        else
            assert_int_equal(0, troupe_staged_files(node));
    }
}
