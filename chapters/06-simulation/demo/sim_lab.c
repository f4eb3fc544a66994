/* sim_lab.c - the cluster, its faults, and what is told about them. The client is in
 * sim_lab_client.c. */
#include "sim_lab.h"

#include <inttypes.h>
#include <stdio.h>

#include "mem.h"
#include "replicated_kv.h"
#include "sim_lab_internal.h"

/* Small segments: each crash and each start goes through all of one. */
enum { PORT = 9601, SEGMENT_BYTES = 256 * 1024 };

/* ---- nodes ---------------------------------------------------------------------------------- */

static void *start_node(struct env *env, const void *options, struct error *error) {
    struct group_node *node = NULL;
    return group_node_start(env, options, &node, error) == STATUS_OK ? node : NULL;
}

static void stop_node(void *node) { group_node_stop(node); }

static const struct node_ops node_ops = {start_node, stop_node, stop_node};

static void on_decision(void *arg, const struct raft_decision *decision) {
    struct sim_lab *lab = arg;
    lab->decisions[lab->decision_count++ % LAB_DECISIONS] =
        (struct lab_decision){sim_lab_time_ns(lab), *decision};
    if (decision->type != RAFT_VOTES) return;
    lab->nodes[decision->node].vote = decision->peer;
    lab->nodes[decision->node].vote_term = decision->term;
}

static void add_nodes(struct sim_lab *lab, const struct group_machine *state_machine) {
    for (uint64_t id = 1; id <= lab->node_count; id++) {
        struct lab_node *node = &lab->nodes[id];
        uint64_t machine = sim_add(lab->sim, &node_ops, &node->options);
        snprintf(node->address, sizeof(node->address), "%s:%d", sim_address(lab->sim, machine),
                 PORT);
        lab->addresses[id - 1] = node->address;
        node->options = (struct group_node_options){.node_id = id,
                                                    .address = node->address,
                                                    .data = "data",
                                                    .engine = "mem",
                                                    .join = lab->addresses,
                                                    .join_count = lab->node_count,
                                                    .log_segment_bytes = SEGMENT_BYTES,
                                                    .machine = state_machine,
                                                    .listener = on_decision,
                                                    .listener_arg = lab};
    }
}

static bool node_status(const struct sim_lab *lab, uint64_t id, struct raft_status *out) {
    const struct group_node *node = sim_node(lab->sim, id);
    struct replica *replica = node ? group_node_replica(node) : NULL;
    if (replica) *out = replica_raft_status(replica);
    return replica != NULL;
}

/* ---- what is told --------------------------------------------------------------------------- */

uint64_t sim_lab_time_ns(const struct sim_lab *lab) { return sim_now_ns(lab->sim) - lab->start_ns; }

uint64_t sim_lab_hash(const struct sim_lab *lab) { return sim_trace_hash(lab->sim); }

static void tell_time(struct sim_lab *lab, uint64_t time_ns) {
    buf_printf(lab->out, "%9.3fs  ", (double)time_ns / (double)NS_PER_S);
}

static void tell_event(struct sim_lab *lab) { tell_time(lab, sim_lab_time_ns(lab)); }

static void film_victory(struct sim_lab *lab, uint64_t id, uint64_t term) {
    struct buf voters = BUF_INIT;
    const char *before = ", with the votes of ";
    unsigned others = 0;
    for (uint64_t i = 1; i <= lab->node_count; i++)
        if (lab->nodes[i].vote == id && lab->nodes[i].vote_term == term && i != id)
            others |= 1U << i;
    for (uint64_t i = 1; i <= lab->node_count; i++) {
        if (!(others >> i & 1)) continue;
        unsigned to_come = others >> (i + 1);
        buf_printf(&voters, "%snode %" PRIu64, before, i);
        before = (to_come & (to_come - 1)) == 0 ? " and " : ", ";
    }
    buf_append_byte(&voters, '\0');
    lab_film(lab, (struct lab_event){"elect", id, others},
             "node %" PRIu64 " leads term %" PRIu64 "%s", id, term, (const char *)voters.data);
    buf_deinit(&voters);
}

static void look_at_node(struct sim_lab *lab, uint64_t id) {
    struct lab_node *node = &lab->nodes[id];
    struct raft_status raft = {0};
    bool leads = node_status(lab, id, &raft) && raft.role == RAFT_LEADER;
    if (node->on && !sim_is_up(lab->sim, id)) {
        tell_event(lab);
        buf_printf(lab->out, "node %" PRIu64 " stopped on an error\n", id);
        lab_film(lab, (struct lab_event){"crash", id, 0}, "node %" PRIu64 " stops on an error", id);
        node->on = false;
    } else if (leads && raft.term != node->leads_term) {
        tell_event(lab);
        buf_printf(lab->out, "node %" PRIu64 " leads term %" PRIu64 "\n", id, raft.term);
        film_victory(lab, id, raft.term);
    } else if (!leads && node->leads_term > 0) {
        tell_event(lab);
        buf_printf(lab->out, "node %" PRIu64 " no longer leads\n", id);
        lab_film(lab, (struct lab_event){"follow", id, 0}, "node %" PRIu64 " no longer leads", id);
    }
    node->leads_term = leads ? raft.term : 0;
}

/* After every event of the simulation. */
static bool look_around(void *arg) {
    struct sim_lab *lab = arg;
    for (uint64_t id = 1; id <= lab->node_count; id++)
        look_at_node(lab, id);
    return lab->awaited && *lab->awaited;
}

void sim_lab_run(struct sim_lab *lab, uint64_t duration_ns) {
    bool answered = sim_run_until(lab->sim, look_around, lab, duration_ns);
    (void)answered; /* nobody waits: the time passes */
}

void sim_lab_await(struct sim_lab *lab, const bool *done) {
    lab->awaited = done;
    while (!sim_run_until(lab->sim, look_around, lab, NS_PER_S))
        continue;
    lab->awaited = NULL;
}

uint64_t sim_lab_nodes(const struct sim_lab *lab) { return lab->node_count; }

uint64_t sim_lab_leader(const struct sim_lab *lab) {
    uint64_t leader = 0;
    for (uint64_t id = 1; id <= lab->node_count; id++)
        if (lab->nodes[id].leads_term > lab->nodes[leader].leads_term) leader = id;
    return leader;
}

/* ---- faults --------------------------------------------------------------------------------- */

void sim_lab_cut(struct sim_lab *lab, uint64_t id, uint64_t other) {
    unsigned others = 0;
    for (uint64_t i = 1; i <= lab->node_count; i++) {
        if (i == id || (other != 0 && i != other)) continue;
        sim_cut(lab->sim, id, i, true);
        lab->cut[id][i] = lab->cut[i][id] = true;
        others |= 1U << i;
    }
    if (other != 0)
        lab_film(lab, (struct lab_event){"cut", id, others},
                 "node %" PRIu64 " and node %" PRIu64 " are partitioned from each other", id,
                 other);
    else
        lab_film(lab, (struct lab_event){"cut", id, others},
                 "node %" PRIu64 " is partitioned from the other nodes", id);
}

void sim_lab_deafen(struct sim_lab *lab, uint64_t id) {
    unsigned others = 0;
    for (uint64_t i = 1; i <= lab->node_count; i++) {
        if (i == id) continue;
        sim_cut_one_way(lab->sim, i, id, true);
        lab->cut[id][i] = true;
        others |= 1U << i;
    }
    lab_film(lab, (struct lab_event){"cut", id, others},
             "node %" PRIu64 " no longer hears the other nodes, which still hear it", id);
}

void sim_lab_stall(struct sim_lab *lab, uint64_t id) {
    sim_set_disk_delay(lab->sim, id, SIM_DISK_STALLED_NS);
    lab_film(lab, (struct lab_event){"stall", id, 0}, "the disk of node %" PRIu64 " stalls", id);
}

/* The nodes that `id` does not hear, as bits. */
static unsigned cut_from(const struct sim_lab *lab, uint64_t id) {
    unsigned others = 0;
    for (uint64_t i = 1; i <= lab->node_count; i++)
        if (lab->cut[id][i]) others |= 1U << i;
    return others;
}

void sim_lab_heal(struct sim_lab *lab) {
    uint64_t loneliest = 1;
    for (uint64_t id = 2; id <= lab->node_count; id++)
        if (__builtin_popcount(cut_from(lab, id)) > __builtin_popcount(cut_from(lab, loneliest)))
            loneliest = id;
    unsigned others = cut_from(lab, loneliest);
    sim_heal(lab->sim);
    for (uint64_t id = 1; id <= lab->node_count; id++)
        sim_set_disk_delay(lab->sim, id, 0);
    memset(lab->cut, 0, sizeof(lab->cut));
    if (others != 0)
        lab_film(lab, (struct lab_event){"heal", loneliest, others}, "all partitions heal");
}

void sim_lab_crash(struct sim_lab *lab, uint64_t id) {
    struct lab_node *node = &lab->nodes[id];
    if (!sim_is_up(lab->sim, id)) {
        buf_printf(lab->out, "node %" PRIu64 " is off already\n", id);
        return;
    }
    uint64_t unsynced = env_fault_unsynced(sim_env(lab->sim, id));
    sim_crash(lab->sim, id, LOSE_ALL_UNSYNCED);
    buf_printf(lab->out, "node %" PRIu64 "%s is off; ", id,
               node->leads_term > 0 ? ", the leader," : "");
    if (unsynced == 0)
        buf_append_string(lab->out, "everything it wrote was synced\n");
    else
        buf_printf(lab->out, "lost: %" PRIu64 " write%s that it had not synced\n", unsynced,
                   unsynced == 1 ? "" : "s");
    lab_film(lab, (struct lab_event){"crash", id, 0}, "node %" PRIu64 "%s loses power%s", id,
             node->leads_term > 0 ? ", the leader," : "",
             unsynced > 0 ? ", and its unsynced data" : "");
    node->on = false;
    node->leads_term = 0;
}

void sim_lab_start(struct sim_lab *lab, uint64_t id) {
    struct error error = {.message = ""};
    if (sim_is_up(lab->sim, id)) {
        buf_printf(lab->out, "node %" PRIu64 " is on already\n", id);
        return;
    }
    lab->nodes[id].on = sim_start(lab->sim, id, &error) == STATUS_OK;
    if (!lab->nodes[id].on)
        buf_printf(lab->out, "node %" PRIu64 " cannot start: %s\n", id, error.message);
    else if (sim_now_ns(lab->sim) > lab->start_ns)
        lab_film(lab, (struct lab_event){"start", id, 0}, "node %" PRIu64 " restarts from its disk",
                 id);
}

void sim_lab_lie(struct sim_lab *lab, uint64_t id) {
    if (!sim_is_up(lab->sim, id)) return;
    struct env *env = sim_env(lab->sim, id);
    env_fault_arm(env, FAULT_SYNC_LIES, env_fault_operations(env));
    lab_film(lab, (struct lab_event){"lie", id, 0},
             "the disk of node %" PRIu64 " now acknowledges syncs without writing", id);
}

/* ---- status --------------------------------------------------------------------------------- */

static void tell_node(struct sim_lab *lab, uint64_t id) {
    struct raft_status raft;
    buf_printf(lab->out, "node %" PRIu64 "  ", id);
    if (!sim_is_up(lab->sim, id)) {
        buf_append_string(lab->out, "off");
    } else if (!node_status(lab, id, &raft)) {
        buf_append_string(lab->out, "waiting for the others to form the cluster");
    } else {
        buf_printf(lab->out,
                   "%-13s  term %-3" PRIu64 "  log to %-4" PRIu64 "  committed to %" PRIu64,
                   raft_role_name(raft.role), raft.term, raft.last_index, raft.commit);
    }
    const char *before = "  partitioned from ";
    for (uint64_t other = 1; other <= lab->node_count; other++) {
        if (!lab->cut[id][other]) continue;
        buf_printf(lab->out, "%s%" PRIu64, before, other);
        before = " and ";
    }
    buf_append_byte(lab->out, '\n');
}

void sim_lab_status(struct sim_lab *lab) {
    for (uint64_t id = 1; id <= lab->node_count; id++)
        tell_node(lab, id);
    lab_client_status(lab);
    buf_printf(lab->out, "seed %" PRIu64 ", %" PRIu64 " events, hash %016" PRIx64 "\n", lab->seed,
               sim_event_count(lab->sim), sim_lab_hash(lab));
}

void sim_lab_why(struct sim_lab *lab) {
    size_t count = lab->decision_count;
    for (size_t i = count < LAB_DECISIONS ? 0 : count - LAB_DECISIONS; i < count; i++) {
        const struct lab_decision *each = &lab->decisions[i % LAB_DECISIONS];
        tell_time(lab, each->time_ns);
        raft_decision_text(&each->decision, lab->out);
        buf_append_byte(lab->out, '\n');
    }
}

/* ---- its life ------------------------------------------------------------------------------- */

static void write_log(void *arg, struct slice line) { buf_append_slice(arg, line); }

struct sim_lab *sim_lab_new(const struct sim_lab_options *options) {
    struct sim_lab *lab = MEM_NEW(struct sim_lab);
    struct log log = {.level = options->level, .write = write_log, .write_arg = options->out};
    lab->seed = options->seed;
    lab->node_count = options->nodes > 0 ? options->nodes : 3;
    lab->out = options->out;
    lab->film = options->film;
    lab->sim = sim_new(&(struct sim_options){.seed = options->seed, .log = log});
    lab->start_ns = sim_now_ns(lab->sim);
    add_nodes(lab, options->stale_reads ? &replicated_kv_with_stale_reads : &replicated_kv);
    lab_client_open(lab);
    for (uint64_t id = 1; id <= lab->node_count; id++)
        sim_lab_start(lab, id);
    return lab;
}

void sim_lab_free(struct sim_lab *lab) {
    if (!lab) return;
    lab_client_close(lab);
    sim_free(lab->sim);
    buf_deinit(&lab->complaint);
    mem_free(lab);
}
