/* challenge_stable_leader.c - the time without writes, while nodes leave and return. */
#include "load.h"

enum { WRITERS_PER_NODE = 2, ATTEMPT_MS = 40, PAUSE_MS = 20, GAP_MS = 50 };
enum { FAULT_MS = 2000, RECOVERY_MS = 1500, FAILOVER_LIMIT_MS = 1500 };
enum { HICCUP_MS = 100, IDLE_MESSAGES_PER_S = 100 };

static struct {
    bool are_on;
    unsigned leader;  /* at the start of the round */
    uint64_t last_ns; /* of an acknowledgment */
    uint64_t lost_ns; /* the sum of the gaps */
} writes;

static void end_gap(void) {
    uint64_t gap_ns = cluster_now_ns() - writes.last_ns;
    if (gap_ns > GAP_MS * NS_PER_MS) writes.lost_ns += gap_ns;
    writes.last_ns = cluster_now_ns();
}

/* Every node has its own writers, so the gaps do not depend on how clients find a leader. */
static void writer_step(struct client *client, void *cell) {
    client->timeout_ms = ATTEMPT_MS;
    if (writes.are_on && cell_write(client, cell)) end_gap();
    client_sleep(cluster_random(1, PAUSE_MS));
}

static void add_writers(void) {
    costs_charge(GROUP_COSTS);
    for (unsigned i = 0; i < WRITERS_PER_NODE * GROUP_SIZE; i++)
        workers_add(i % GROUP_SIZE + 1, writer_step, cell_new());
}

/* Returns the leader, with the writers running. */
static unsigned begin_round(void) {
    writes.are_on = false;
    client_sleep(ATTEMPT_MS);
    writes.leader = load_fastest_node();
    writes.are_on = true;
    client_sleep(cluster_random(50, 150));
    writes.last_ns = cluster_now_ns();
    writes.lost_ns = 0;
    return writes.leader;
}

static void cut_from_leader(unsigned follower) { cluster_cut(follower, writes.leader); }

static void deafen(unsigned node) {
    cluster_cut_one_way(node % 3 + 1, node);
    cluster_cut_one_way((node + 1) % 3 + 1, node);
}

static const struct fault {
    const char *label;
    bool strikes_leader;
    void (*strike)(unsigned node);
} faults[] = {{"a follower leaves", false, cluster_isolate},
              {"one link fails", false, cut_from_leader},
              {"the leader leaves", true, cluster_isolate},
              {"the leader is deaf", true, deafen}};

/* The node's connections break at the end. Otherwise all requests that it has forwarded meanwhile
 * would arrive at once, and the figure would depend on how fast the leader works them off. */
static void disturb(const struct fault *fault) {
    unsigned node = writes.leader;
    if (!fault->strikes_leader) node = (node + cluster_random(0, 1)) % 3 + 1;
    fault->strike(node);
    client_sleep(FAULT_MS);
    connections_reset(node, node % 3 + 1);
    connections_reset(node, (node + 1) % 3 + 1);
    cluster_heal();
    client_sleep(RECOVERY_MS);
}

/* For the meter, a fault is one request, and its latency is the time without writes. */
static void disturbances(void) {
    enum { CYCLES = 2 };
    uint64_t lost_ns = 0;
    add_writers();
    for (unsigned i = 0; i < CYCLES * ARRAY_LEN(faults); i++) {
        begin_round();
        meter_start(faults[i % ARRAY_LEN(faults)].label);
        disturb(&faults[i % ARRAY_LEN(faults)]);
        /* A gap counts in full, however long it lasts. */
        for (uint64_t end_ns = cluster_now_ns(); writes.last_ns < end_ns; client_sleep(10))
            if (cluster_now_ms() > cluster_changed_ms() + PROGRESS_TIMEOUT_MS)
                grader_fail(FAILURE_NO_PROGRESS, "",
                            "No write was acknowledged within 30 s of the repair.");
        meter_request(cluster_now_ns() - writes.lost_ns);
        meter_stop();
        lost_ns += writes.lost_ns;
    }
    challenge_score((double)lost_ns / NS_PER_MS / CYCLES);
}

static void await_write(unsigned limit_ms, const char *complaint) {
    uint64_t began_ms = cluster_now_ms();
    client_sleep(10); /* for replies that were on their way */
    for (uint64_t since_ns = cluster_now_ns(); writes.last_ns < since_ns; client_sleep(10))
        if (cluster_now_ms() - began_ms > limit_ms)
            grader_fail(FAILURE_NO_PROGRESS, "", "%s No write was acknowledged for %u ms.",
                        complaint, limit_ms);
}

static void quick_failover(void) {
    add_writers();
    for (unsigned round = 0; round < 4; round++) {
        if (!cluster_round()) continue;
        unsigned leader = begin_round();
        /* Every other leader has been idle. */
        writes.are_on = round % 2 == 0;
        if (!writes.are_on) client_sleep(FAULT_MS);
        cluster_crash(leader);
        writes.are_on = true;
        await_write(FAILOVER_LIMIT_MS, "The other nodes took too long to replace their leader.");
        cluster_start(leader);
        client_sleep(RECOVERY_MS);
    }
}

/* An election shows as a sync, since a vote must be durable. */
static void false_alarms(void) {
    costs_charge(GROUP_COSTS);
    load_fastest_node();
    client_sleep(2000);
    meter_start("idle, for 9 s");
    for (unsigned i = 0; i < 18; i++) {
        client_sleep(cluster_random(350, 450));
        cluster_pause(i % 3 + 1, HICCUP_MS);
        client_sleep(HICCUP_MS);
    }
    struct cost cost = meter_stop();
    uint64_t rate = cost.messages * NS_PER_S / cost.elapsed_ns;
    if (cost.syncs > 0)
        grader_fail(FAILURE_BROKEN_RULE, TOPIC_NONE,
                    "An idle group synced, so a pause of %d ms has probably caused an election. "
                    "There were %" PRIu64 " syncs.",
                    HICCUP_MS, cost.syncs);
    if (rate > IDLE_MESSAGES_PER_S)
        grader_fail(FAILURE_TOO_LARGE, TOPIC_NONE,
                    "An idle group sends too many messages. It sent %" PRIu64
                    " a second, and the limit is %d.",
                    rate, IDLE_MESSAGES_PER_S);
}

/* The pause begins with a reply, so no request is left that could cause a sync. */
static void busy_pauses(void) {
    struct cell *cell = cell_new();
    add_writers();
    for (unsigned round = 0; round < 4; round++) {
        if (!cluster_round()) continue;
        struct client *client = client_new(begin_round());
        writes.are_on = false;
        for (unsigned i = 0; i < 5; i++)
            cell_retry(cell_write, client, cell, 0);
        cluster_pause(writes.leader, HICCUP_MS);
        client_sleep(5);
        meter_start("a busy leader pauses");
        client_sleep(HICCUP_MS - 5);
        if (meter_stop().syncs >= 2 && load_fastest_node() != writes.leader)
            grader_fail(FAILURE_BROKEN_RULE, TOPIC_NONE,
                        "A pause of %d ms has deposed a leader that was busy. The other nodes "
                        "synced meanwhile, and node %u no longer answers soonest.",
                        HICCUP_MS, writes.leader);
    }
}

/* Without writes, the follower's log stays up to date, so its log does not stop it from winning. */
static void idle_faults(void) {
    costs_charge(GROUP_COSTS);
    for (unsigned round = 0; round < 4; round++) {
        if (!cluster_round()) continue;
        writes.leader = load_fastest_node();
        client_sleep(FAULT_MS);
        meter_start("idle, with a follower cut off");
        disturb(&faults[round % 2]);
        if (meter_stop().syncs > 0)
            grader_fail(FAILURE_BROKEN_RULE, TOPIC_NONE,
                        "An idle group synced when %s, which has probably caused an election. The "
                        "leader could reach a majority all the time.",
                        round % 2 ? "one link failed" : "a follower left and returned");
    }
}

/* One client, since a design without a leader may serve only one request at a time. */
static void prompt_writes(void) {
    costs_charge(GROUP_COSTS);
    struct load load = {load_fastest_node(), 1, .pause_us = 2000};
    load_require_near_plain(load, 1);
    load_require_near_plain_in_outages(load);
}

/* The two nodes that remain need each other: one has the higher term, the other the longer log. */
static void stranded_candidate(void) {
    add_writers();
    for (unsigned round = 0; round < 3; round++) {
        if (!cluster_round()) continue;
        unsigned leader = begin_round();
        cluster_isolate(leader);
        client_sleep(2 * PAUSE_MS);
        cluster_crash(leader);
        struct trap candidate = {MOMENT_SYNCS, .strike = cluster_mute};
        unsigned third = moment_await(&candidate, 5000) ? 6 - leader - candidate.node : leader;
        cluster_crash(third);
        cluster_start(leader);
        cluster_heal();
        await_write(PROGRESS_TIMEOUT_MS, "Two nodes that can reach each other elect no leader.");
        cluster_start_all();
        client_sleep(RECOVERY_MS);
    }
}

static const struct scenario scenarios[] = {
    {"disturbances", 3, 4, disturbances, "clients write while nodes leave and return"},
    {"quick-failover", 3, 2, quick_failover, "writes go on within 1.5 s of the leader's crash"},
    {"false-alarms", 3, 2, false_alarms, "an idle group is quiet, and sits out pauses of 100 ms"},
    {"busy-pauses", 3, 1, busy_pauses, "a busy group sits out pauses of 100 ms too"},
    {"idle-faults", 3, 1, idle_faults, "a follower that is cut off does not disturb an idle group"},
    {"prompt-writes", 3, 1, prompt_writes, "writes stay fast, also with a node down"},
    {"stranded-candidate", 3, 2, stranded_candidate,
     "a node with a higher term and one with a longer log elect a leader"},
    {0}};

CHALLENGE("stable-leader", scenarios)
