/* gossip_bench.c - what gossip costs and how well it does, in simulated clusters (swim_world.h).
 *
 *     make build/bench/gossip_bench && build/bench/gossip_bench [NODES...]
 *
 * For each size, without loss and with 30 % of all messages lost: ten minutes in which nothing
 * happens, and then twenty deaths, one after the other. Times are simulated, so that the figures
 * are the same on every machine. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "env.h"
#include "swim_world.h"

enum { QUIET_S = 600, DEATHS = 20, LIMIT_S = 600 };

struct tally {
    uint64_t victim; /* 0: all run, so that every suspicion is false */
    uint64_t suspicions, false_deaths;
    uint64_t mourners; /* who have declared the victim dead */
    uint64_t suspecters;
};

static void count_decision(void *arg, const struct swim_decision *decision) {
    struct tally *tally = arg;
    bool is_right = decision->peer == tally->victim;
    if (decision->type == SWIM_SUSPECTS && !is_right) tally->suspicions++;
    if (decision->type == SWIM_SUSPECTS || decision->type == SWIM_HEARS_OF_SILENCE)
        tally->suspecters += is_right;
    if (decision->type == SWIM_DECLARES_DEAD) {
        tally->mourners += is_right;
        tally->false_deaths += !is_right;
    }
}

static void give_up(const char *what) {
    fprintf(stderr, "gossip_bench: %s within %d s\n", what, LIMIT_S);
    exit(1);
}

/* Seconds from `since_ns` until the counter is at `wanted`. */
static double await_count(struct swim_world *world, const uint64_t *counter, uint64_t wanted,
                          uint64_t since_ns) {
    while (*counter < wanted) {
        if (swim_world_now_ns(world) - since_ns > LIMIT_S * NS_PER_S)
            give_up("a death was not known");
        swim_world_run(world, 10 * NS_PER_MS);
    }
    return (double)(swim_world_now_ns(world) - since_ns) / 1e9;
}

static int compare_seconds(const void *a, const void *b) {
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static void print_median_and_worst(double seconds[DEATHS]) {
    qsort(seconds, DEATHS, sizeof(seconds[0]), compare_seconds);
    printf(" %.1f, %.1f |", seconds[DEATHS / 2], seconds[DEATHS - 1]);
}

static void measure_deaths(struct swim_world *world, uint64_t nodes, struct tally *tally) {
    double suspected[DEATHS], known[DEATHS];
    for (uint64_t i = 0; i < DEATHS; i++) {
        uint64_t victim = 1 + i % nodes, died_ns = swim_world_now_ns(world);
        tally->victim = victim;
        tally->mourners = tally->suspecters = 0;
        swim_world_stop(world, victim);
        suspected[i] = await_count(world, &tally->suspecters, nodes - 1, died_ns);
        known[i] = await_count(world, &tally->mourners, nodes - 1, died_ns);
        swim_world_start(world, victim, 1 + victim % nodes);
        if (!swim_world_settle(world, LIMIT_S * NS_PER_S)) give_up("a node was not back");
        swim_world_run(world, 10 * NS_PER_S);
    }
    print_median_and_worst(suspected);
    print_median_and_worst(known);
}

static void measure(uint64_t nodes, unsigned loss_percent) {
    struct tally tally = {0};
    struct swim_watcher watcher = {.on_decision = count_decision, .arg = &tally};
    struct swim_world *world = swim_world_new(1, &watcher);
    swim_world_populate(world, nodes);
    if (!swim_world_settle(world, LIMIT_S * NS_PER_S)) give_up("the nodes did not meet");
    /* Until the news of their joining has died down. */
    swim_world_run(world, 2 * nodes * NS_PER_S);

    swim_world_set_loss(world, loss_percent);
    struct swim_traffic before = swim_world_traffic(world);
    swim_world_run(world, QUIET_S * NS_PER_S);
    struct swim_traffic after = swim_world_traffic(world);
    double node_seconds = (double)(nodes * QUIET_S);
    printf("| %" PRIu64 " | %u %% | %.1f | %.0f | %" PRIu64 " |", nodes, loss_percent,
           (double)(after.messages - before.messages) / node_seconds,
           (double)(after.bytes - before.bytes) / node_seconds, tally.suspicions);
    printf(" %" PRIu64 " |", tally.false_deaths);
    measure_deaths(world, nodes, &tally);
    printf("\n");
    fflush(stdout);
    swim_world_free(world);
}

int main(int argc, char **argv) {
    static const char *const usual[] = {"3", "10", "100"};
    const char *const *sizes = argc > 1 ? (const char *const *)argv + 1 : usual;
    printf("| nodes | lost | messages a node a second | bytes a node a second "
           "| false suspicions in 10 min | false deaths "
           "| until all suspect a dead node: median, worst (s) | until all have it dead |\n"
           "|---|---|---|---|---|---|---|---|\n");
    for (int i = 0; i < (argc > 1 ? argc - 1 : 3); i++) {
        uint64_t nodes = strtoull(sizes[i], NULL, 10);
        if (nodes < 2 || nodes > SWIM_WORLD_NODES_MAX) {
            fprintf(stderr, "usage: gossip_bench [NODES...], each from 2 to %d\n",
                    SWIM_WORLD_NODES_MAX);
            return 2;
        }
        measure(nodes, 0);
        measure(nodes, 30);
    }
    return 0;
}
