/* message_cost.c - see message_cost.h. */
#include "message_cost.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "campaign.h"
#include "chaos.h"
#include "env_sim_impl.h"
#include "harness.h"
#include "mem.h"

#define SETTLE_STEP_NS (8 * NS_PER_S)

enum { SAMPLES = 9, SETTLE_STEPS = 15 };

/* With campaign_cut_tables, the two rows lie in different ranges. */
static const char *const probes[] = {
    "SELECT v FROM counters WHERE id = 0", "UPDATE counters SET v = v WHERE id = 0",
    "SELECT v FROM duty WHERE id = 0", "UPDATE duty SET v = v WHERE id = 0"};

/* Of each probe, sent once through every node. */
struct costs {
    uint64_t messages[ARRAY_LEN(probes)];
};

static uint64_t messages_sent(const struct sim_cluster *cluster) {
    uint64_t total = 0;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct metrics *metrics = cairn_node_metrics(sim_node(cluster->sim, node));
        total += metrics_counter(metrics, "cairn_rpc_frames_out_total", "")->value;
    }
    return total;
}

static int compare_counts(const void *a, const void *b) {
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

/* The median leaves out the samples that include a heartbeat or a cold cache. */
static uint64_t median_cost(struct sim_client *client, uint64_t node, const char *sql) {
    uint64_t samples[SAMPLES];
    for (size_t i = 0; i < SAMPLES; i++) {
        uint64_t before = messages_sent(client->cluster);
        bool succeeded = sim_client_run(client, node, sql, 20 * NS_PER_S) == SIM_OK;
        samples[i] = succeeded ? messages_sent(client->cluster) - before : UINT32_MAX;
    }
    qsort(samples, SAMPLES, sizeof samples[0], compare_counts);
    return samples[SAMPLES / 2];
}

/* With short and constant delays, few messages of the background fall into a statement. */
static struct costs settle_and_measure(struct sim_cluster *cluster) {
    struct sim_options *options = &cluster->sim->options;
    options->latency_min_ns = options->latency_max_ns = 50 * NS_PER_US;
    options->sync_min_ns = options->sync_max_ns = 200 * NS_PER_US;
    options->work_min_ns = options->work_max_ns = 20 * NS_PER_US;
    sim_run(cluster->sim, SETTLE_STEP_NS);

    struct costs costs = {0};
    struct sim_client client;
    sim_client_init(&client, cluster);
    for (uint64_t node = 1; node <= NODES; node++)
        for (size_t i = 0; i < ARRAY_LEN(probes); i++)
            costs.messages[i] += median_cost(&client, node, probes[i]);
    sim_client_deinit(&client);
    printf("messages by probe:");
    for (size_t i = 0; i < ARRAY_LEN(probes); i++)
        printf(" %" PRIu64, costs.messages[i]);
    printf("\n");
    return costs;
}

static struct costs measure_healthy_cluster(void) {
    static struct sim_cluster cluster;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    campaign_cut_tables(&cluster);
    sim_cluster_form(&cluster);
    campaign_free(campaign_new(&cluster, 0));
    printf("without faults, ");
    struct costs costs = settle_and_measure(&cluster);
    for (size_t i = 0; i < ARRAY_LEN(probes); i++)
        assert_in_range(costs.messages[i], 1, UINT32_MAX - 1);
    sim_cluster_stop(&cluster);
    return costs;
}

void message_cost_expect_healthy(struct sim_cluster *cluster) {
    static struct costs healthy;
    if (healthy.messages[0] == 0) healthy = measure_healthy_cluster();
    /* The probes need not pass in the same step: with a slow engine, a write's count varies. */
    size_t i = 0;
    for (int step = 1;; step++) {
        struct costs costs = settle_and_measure(cluster);
        while (i < ARRAY_LEN(probes) && costs.messages[i] <= healthy.messages[i])
            i++;
        if (i == ARRAY_LEN(probes)) return;
        if (step == SETTLE_STEPS)
            fail_msg("%" PRIu64 " messages after the faults, and %" PRIu64 " without any: %s",
                     costs.messages[i], healthy.messages[i], probes[i]);
    }
}
