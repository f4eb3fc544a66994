/* gray.c - see gray.h. */
#include "gray.h"

#include <inttypes.h>

#include "harness.h"
#include "mem.h"
#include "sim_overload.h"

#define DAY_NS (UINT64_C(24) * 3600 * NS_PER_S)

/* They change nothing that the campaign checks, but wait for the locks of the broken node's
 * clients. As one transaction they would lose every conflict with the campaign's short ones. */
static const char *const probes[] = {"UPDATE counters SET v = v WHERE id = 0",
                                     "UPDATE accounts SET v = v WHERE id IN (0, 4)",
                                     "UPDATE duty SET v = v WHERE id = 0",
                                     ("INSERT INTO groups VALUES (-1); "
                                      "DELETE FROM groups WHERE g = -1")};

const char *gray_fault_name(enum gray_fault fault) {
    static const char *const names[GRAY_FAULT_COUNT] = {
        "stalled disk", "slow disk",   "no output",   "no input",
        "one-way link", "wrong clock", "slow engine", "busy loop"};
    return names[fault];
}

void gray_inject(struct chaos *chaos, uint64_t node, enum gray_fault fault) {
    struct sim *sim = chaos->cluster.sim;
    struct prng *prng = sim_prng(sim);
    uint64_t other = 1 + (node + prng_below(prng, NODES - 1)) % NODES;
    bool heads = prng_below(prng, 2) == 0;
    int64_t offset_ns = (int64_t)prng_between(prng, NS_PER_S, 2 * DAY_NS);
    if (fault == GRAY_STALLED_DISK) sim_set_disk_delay(sim, node, SIM_DISK_STALLED_NS);
    if (fault == GRAY_SLOW_DISK)
        sim_set_disk_delay(sim, node, prng_between(prng, 100, 1500) * NS_PER_MS);
    if (fault == GRAY_ONE_LINK)
        sim_cut_one_way(sim, heads ? node : other, heads ? other : node, true);
    if (fault == GRAY_WRONG_CLOCK) sim_set_wall_offset(sim, node, heads ? offset_ns : -offset_ns);
    if (fault == GRAY_SLOW_ENGINE) overload_slow_engine(&chaos->cluster, node, 8 * NS_PER_S);
    if (fault == GRAY_BUSY_LOOP) overload_saturate_loop(&chaos->cluster, node, 400);
    for (uint64_t peer = 1; peer <= NODES; peer++) {
        if (peer != node && fault == GRAY_NO_OUTPUT) sim_cut_one_way(sim, node, peer, true);
        if (peer != node && fault == GRAY_NO_INPUT) sim_cut_one_way(sim, peer, node, true);
    }
}

void gray_heal(struct chaos *chaos) {
    sim_heal(chaos->cluster.sim);
    for (uint64_t node = 1; node <= NODES; node++) {
        sim_set_disk_delay(chaos->cluster.sim, node, 0);
        sim_set_wall_offset(chaos->cluster.sim, node, 0);
        overload_end(&chaos->cluster, node);
    }
}

/* The client has no timeout to help it: it repeats only a statement that has failed. */
static void await_commit(struct sim_client *client, struct campaign *campaign, uint64_t node,
                         const char *sql, uint64_t deadline_ns) {
    struct sim *sim = client->cluster->sim;
    for (enum sim_outcome outcome = SIM_FAILED; outcome != SIM_OK;) {
        if (sim_now_ns(sim) >= deadline_ns)
            fail_msg("node %" PRIu64 " has not committed in time (SQLSTATE \"%s\"): %s", node,
                     client->sqlstate, sql);
        if (outcome != SIM_RUNNING)
            sim_client_start(client, node, sql, deadline_ns - sim_now_ns(sim));
        campaign_run(campaign, 2 * NS_PER_MS, true);
        outcome = sim_client_look(client);
    }
}

uint64_t gray_await_commits(struct chaos *chaos, struct campaign *campaign, uint64_t broken,
                            uint64_t bound_ns) {
    uint64_t start_ns = sim_now_ns(chaos->cluster.sim);
    struct sim_client client;
    sim_client_init(&client, &chaos->cluster);
    for (uint64_t node = 1; node <= NODES; node++)
        for (size_t i = 0; node != broken && i < ARRAY_LEN(probes); i++)
            await_commit(&client, campaign, node, probes[i], start_ns + bound_ns);
    sim_client_deinit(&client);
    return sim_now_ns(chaos->cluster.sim) - start_ns;
}
