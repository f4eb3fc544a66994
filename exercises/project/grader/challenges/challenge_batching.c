/* challenge_batching.c - three nodes, 64 writers, and as few syncs and messages as possible. */
#include "load.h"

enum { WRITERS = 64, PAUSE_US = 2000, LIMIT_MS = 500, LONE_LIMIT_US = 7000 };

static struct load busy_group(void) {
    costs_charge(GROUP_COSTS);
    return (struct load){load_fastest_node(), WRITERS, .pause_us = PAUSE_US, .limit_ms = LIMIT_MS};
}

/* Any two nodes must have everything that a client has been told. */
static void restart_without(unsigned absent) {
    load_hold(true);
    cluster_crash_all();
    cluster_heal();
    client_sleep(5);
    for (unsigned node = 1; node <= GROUP_SIZE; node++)
        if (node != absent) cluster_start(node);
    load_audit();
    cluster_start(absent);
    load_hold(false);
}

static void shared_rounds(void) {
    struct load load = busy_group();
    struct cost cost = load_measure("write, 64 clients", load, 6000);
    restart_without(load.node);
    challenge_score(points_of(cost));
}

static void lone_client(void) {
    struct load load = busy_group();
    load_start(load);
    load_await(500);
    workers_stop();
    load.node = load_fastest_node();
    load.writers = 1;
    load_require_prompt("write, 1 client", load, LONE_LIMIT_US);
}

static void few_clients(void) {
    struct load load = busy_group();
    load_require_near_plain(load, 1);
    load_require_near_plain_in_outages(load);
}

/* One node syncs late, so that the others are ahead of it, and the third may have no part at
 * all. */
static void cut_rounds(void) {
    struct load load = busy_group();
    load.limit_ms = 0;
    load.has_large_values = cluster_seed() % 3 == 0;
    if (cluster_seed() / 2 % 2) load.pause_us *= 40; /* small batches, which overlap */
    load.readers = cluster_seed() % 2 ? 8 : 0;
    load.repeaters = cluster_seed() % 4 ? 0 : 8;
    client_set_default_timeout(LIMIT_MS);
    load_start(load);
    for (unsigned round = 0; round < 10; round++) {
        if (!cluster_round()) continue;
        load_await(cluster_random(100, 400));
        unsigned slow = cluster_random(1, 3), other = (slow + cluster_random(0, 1)) % 3 + 1;
        cluster_slow_disk(slow, cluster_random(5, 40));
        if (cluster_random(0, 1)) cluster_isolate(6 - slow - other);
        client_sleep(cluster_random(0, 80));
        if (cluster_random(0, 3) == 0) cluster_crash_after(slow, cluster_random(0, WRITERS / 2));
        moment_await(&(struct trap){MOMENT_REPLIES, .skips = cluster_random(0, 3)}, 100);
        cluster_crash_all();
        cluster_slow_disk(slow, 0);
        restart_without(other);
    }
    workers_stop();
}

static void open_rounds(void) {
    busy_group();
    overlap_on_shared_keys();
    overlap_with_power_cuts();
}

static const struct scenario scenarios[] = {
    {"shared-rounds", 3, 3, shared_rounds, "64 clients write, and each reply comes within 500 ms"},
    {"lone-client", 3, 1, lone_client, "a client that writes alone waits 7 ms on average at most"},
    {"few-clients", 3, 2, few_clients, "nobody waits much longer than before, also in an outage"},
    {"open-rounds", 3, 4, open_rounds, "writes of one key count once, and show only when durable"},
    {"cut-rounds", 3, 8, cut_rounds, "after a power cut, any two nodes have all that was told"},
    {0}};

CHALLENGE("batching", scenarios)
