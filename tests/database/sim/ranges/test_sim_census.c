/* test_sim_census.c - the picture that a node gets of all ranges (range_census.h), when the others
 * are well, dead, or behind. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "range_census.h"
#include "range_report.h"
#include "sim_client.h"

enum { NODES = 3 };

/* Counts from the clients' machine. */
struct counter_of_ranges {
    struct sim_cluster cluster;
    char border_names[RANGE_REPORTS_PER_PAGE][8];
    struct slice borders[RANGE_REPORTS_PER_PAGE];
    struct metrics *metrics;
    struct rpc_context rpc;
    struct rpc_client *clients[NODES + 1];
    struct range_census *census;
    const struct census *picture;
};

static struct counter_of_ranges *begin(size_t border_count) {
    struct counter_of_ranges *counter = MEM_NEW(struct counter_of_ranges);
    struct sim_cluster *cluster = &counter->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, NODES);
    for (size_t i = 0; i < border_count; i++) {
        snprintf(counter->border_names[i], sizeof(counter->border_names[i]), "k%03u",
                 (unsigned)(i % 1000));
        counter->borders[i] = slice_of_string(counter->border_names[i]);
    }
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster->options[node].borders = counter->borders;
        cluster->options[node].border_count = border_count;
        cluster->options[node].leaders_apart = true;
    }
    sim_cluster_form(cluster);
    counter->metrics = metrics_new();
    rpc_context_init(&counter->rpc, sim_env(cluster->sim, cluster->client_machine),
                     counter->metrics);
    for (uint64_t node = 1; node <= NODES; node++)
        counter->clients[node] =
            rpc_client_new(&counter->rpc, sim_address(cluster->sim, node), SIM_CLUSTER_PORT, NULL);
    sim_run(cluster->sim, 3 * NS_PER_S);
    return counter;
}

static void end(struct counter_of_ranges *counter) {
    range_census_free(counter->census);
    for (uint64_t node = 1; node <= NODES; node++)
        rpc_client_free(counter->clients[node]);
    metrics_free(counter->metrics);
    sim_cluster_stop(&counter->cluster);
    mem_free(counter);
}

static struct rpc_client *client_of(void *arg, uint64_t node) {
    return ((struct counter_of_ranges *)arg)->clients[node];
}

static void on_done(void *arg, const struct census *picture) {
    ((struct counter_of_ranges *)arg)->picture = picture;
}

static bool is_done(void *arg) { return ((struct counter_of_ranges *)arg)->picture; }

static const struct census *count(struct counter_of_ranges *counter) {
    struct range_census_options options = {.env = counter->rpc.env,
                                           .client = client_of,
                                           .client_arg = counter,
                                           .done = on_done,
                                           .arg = counter};
    range_census_free(counter->census);
    counter->picture = NULL;
    counter->census = range_census_take(&options, (uint64_t[]){1, 2, 3}, NODES);
    assert_true(sim_run_until(counter->cluster.sim, is_done, counter, 1100 * NS_PER_MS));
    return counter->picture;
}

static void expect_all_keys_once(const struct census *census) {
    struct slice next = SLICE_EMPTY;
    for (size_t i = 0; i < census->range_count; i++) {
        assert_slice_equal(next, census->ranges[i]->start);
        next = census->ranges[i]->end;
    }
    assert_slice_equal(SLICE_EMPTY, next);
}

TEST("1", 1, a_census_has_every_range_once_in_key_order_as_its_leader_sees_it) {
    struct counter_of_ranges *counter = begin(RANGE_REPORTS_PER_PAGE);
    const struct census *census = count(counter);
    assert_int_equal(RANGE_REPORTS_PER_PAGE + 2, census->range_count);
    expect_all_keys_once(census);
    for (size_t i = 0; i < census->range_count; i++) {
        const struct census_range *range = census->ranges[i];
        const struct ranges *held = sim_cluster_ranges(&counter->cluster, range->leader);
        struct raft_status status = replica_raft_status(ranges_find(held, range->id)->replica);
        assert_true(range->led && status.role == RAFT_LEADER && status.term == range->term);
        assert_true(status.asleep || range->id == CAIRN_SYSTEM_RANGE);
    }
    assert_true(census->clock->led);
    assert_int_equal(NODES, census->clock->replica_count);
    end(counter);
}

TEST("1", 2, a_census_ends_without_a_node_that_is_gone_and_shows_how_far_it_lags) {
    struct counter_of_ranges *counter = begin(0);
    struct sim_cluster *cluster = &counter->cluster;
    sim_crash(cluster->sim, 3, LOSE_ALL_UNSYNCED);
    assert_true(count(counter)->nodes[2].status != STATUS_OK);
    sim_run(cluster->sim, 3 * NS_PER_S);
    sim_cluster_split(cluster, 1, "/104");
    sim_run(cluster->sim, 3 * NS_PER_S);
    const struct census *census = count(counter);
    assert_int_equal(3, census->range_count);
    expect_all_keys_once(census);
    const struct census_replica *replicas = census->ranges[1]->replicas;
    assert_true(replicas[0].active && replicas[1].active && !replicas[2].active);
    assert_true(replicas[0].lag == 0 && replicas[2].lag > 0);
    end(counter);
}
