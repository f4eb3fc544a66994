/* stage_raft.c - stage 3: three nodes and partitions. No node restarts. */
#include "invariants.h"

static void agreement(void) {
    workload_start();
    uint64_t term = invariants_term(1);
    client_sleep(3000);
    workload_finish();
    invariants_await_followers();
    client_sleep(10000);
    invariants_expect_stable_leader("3.2", term);
}

/* Consecutive seeds stop different nodes. */
static void failover(void) {
    workload_start();
    client_sleep(cluster_random(500, 1500));
    cluster_crash((unsigned)(cluster_seed() % 3) + 1);
    workload_await_progress();
    client_sleep(1000);
    workload_finish();
}

/* The next node is often isolated at once, so that the majority depends on one that is behind. */
static void partitions(void) {
    workload_start();
    for (unsigned round = 0; round < 9; round++) {
        if (!cluster_round()) continue;
        cluster_isolate(round < 3 ? round + 1 : cluster_random(1, 3));
        workload_await_progress();
        client_sleep(cluster_random(500, 3000));
        cluster_heal();
        if (cluster_random(0, 1)) client_sleep(cluster_random(0, 1500));
    }
    workload_finish();
}

static void flapping(void) {
    workload_start();
    for (unsigned round = 1; round <= 60; round++) {
        if (!cluster_round()) continue;
        /* The same faults, whichever rounds are left out. */
        struct prng prng;
        prng_seed(&prng, cluster_seed() * 1000 + round);
        unsigned node = (unsigned)prng_between(&prng, 1, 3), shape = (unsigned)prng_below(&prng, 4);
        if (shape != 0) cluster_isolate(node);
        if (shape <= 1) cluster_cut(node % 3 + 1, (node + 1) % 3 + 1);
        client_sleep((unsigned)prng_between(&prng, 20, 1500));
        cluster_heal();
        client_sleep((unsigned)prng_between(&prng, 0, prng_below(&prng, 2) ? 10 : 500));
        if (round % 10 == 0) workload_await_progress();
    }
    workload_finish();
}

static void swarm(void) {
    workload_start();
    swarm_run(12, false);
    swarm_reelect();
    workload_finish();
}

const struct scenario raft_scenarios[] = {
    {"observe", 3, 0, scenario_observe,
     "three nodes run without clients, and two stop one after the other"},
    {"greetings", 3, 0, scenario_greetings, "each node gets a message from both of its peers"},
    {"election", 3, 0, scenario_election, "a node is elected, with the votes of a majority"},
    {"cut-links", 3, 0, scenario_cut_links, "a leader that is cut off is replaced, and steps down"},
    {"first-commit", 3, 0, scenario_first_commit, "all nodes commit the leader's first entry"},
    {"agreement", 3, 2, agreement, "three nodes behave like one"},
    {"failover", 3, 9, failover, "any two nodes keep serving when the third is lost"},
    {"partitions", 3, 8, partitions,
     "the majority serves, and an isolated node gives no wrong reply"},
    {"flapping", 3, 16, flapping, "the history stays linearizable while links fail and recover"},
    {"raft-swarm", 3, 80, swarm, "faults at the worst moment and late messages do no harm"},
    {"late-appends", 3, 2, scenario_late_appends,
     "an old message makes no follower drop an acknowledged write"},
    {"raft-limits", 3, 1, scenario_replicated_limits,
     "requests at the protocol's limits are replicated"},
    {0}};
