/* small_thresholds.c - see small_thresholds.h. */
#include "small_thresholds.h"

#include <inttypes.h>
#include <stdio.h>

#include "codec.h"
#include "harness.h"

#define SMALL(name, low, high) [THRESHOLD_##name] = {#name, low, high}

static const struct {
    const char *name;
    uint64_t low, high;
} small_values[THRESHOLD_COUNT] = {
    SMALL(COMPRESSED_BYTES, 1, 300),
    SMALL(LOG_CACHE_BYTES, 1, 2000),
    SMALL(INGEST_RUN, 2, 6),
    SMALL(ROW_LOCKS, 5, 25),
    SMALL(RETIRED_LOCKS, 1, 6),
    SMALL(FOLDED_LATCHES, 1, 4),
    SMALL(MARKED_RANGE_BYTES, 1, 64),
    SMALL(SMALL_RANGE_KEYS, 1, 8),
    SMALL(COMMIT_PIECE_BYTES, 500, 3000),
    SMALL(COMMIT_RUN_WRITES, 1, 4),
    SMALL(BATCH_KEYS, 2, 5),
    SMALL(COMMIT_PIECE_READS, 2, 8),
    SMALL(LOOKUPS_PER_TURN, 1, 4),
    SMALL(LARGE_COMMIT_BYTES, 1, 2000),
    SMALL(LOAD_PORTION_BYTES, 300, 2000),
    SMALL(ESCALATION_FEW_ROWS, 3, 10),
    SMALL(ESCALATION_MANY_ROWS, 10, 20),
    SMALL(RIGHTS_CACHE_ENTRIES, 1, 3),
    SMALL(ETCD_WINDOW_WRITES, 2, 8),
    SMALL(ETCD_FORWARD_BYTES, 30000, 60000),
    SMALL(WATCHER_BYTES, 900, 1500),
    SMALL(WATCH_SMALL_BYTES, 1, 500),
    SMALL(WATCH_CATCH_UPS, 1, 3),
    SMALL(GRPC_WRITABLE_BYTES, 1, 2000),
    SMALL(GRPC_BUFFERED_BYTES, 100000, 140000), /* must hold the largest response */
};

/* Each threshold has its own stream, so that adding one keeps the values of the others. */
static struct prng prng_for(uint64_t seed, enum threshold which) {
    if (small_values[which].name == NULL) fail_msg("threshold %d has no small values", (int)which);
    struct prng prng;
    prng_seed(&prng, checksum64(slice_of_string(small_values[which].name), seed));
    return prng;
}

static uint64_t draw_value(struct prng *prng, enum threshold which) {
    return prng_between(prng, small_values[which].low, small_values[which].high);
}

/* A third keep their defaults, because one small limit can hide the code behind another. */
void small_thresholds_pick(struct thresholds *thresholds, struct sim_cluster *cluster) {
    for (enum threshold which = 0; which < THRESHOLD_COUNT; which++) {
        struct prng prng = prng_for(cluster->seed, which);
        uint64_t value = draw_value(&prng, which);
        thresholds->values[which] = prng_below(&prng, 3) > 0 ? value : 0;
    }
    /* A commit of tiny pieces earns no grace period (txn_round.h), so it must not need many. */
    thresholds->values[THRESHOLD_COMMIT_PIECE_READS] = 0;
    if (thresholds->values[THRESHOLD_COMMIT_PIECE_BYTES] == 0)
        small_thresholds_force(thresholds, cluster->seed, THRESHOLD_COMMIT_PIECE_READS);
    for (uint64_t node = 1; node <= cluster->node_count; node++)
        cluster->options[node].thresholds = thresholds;
}

void small_thresholds_force(struct thresholds *thresholds, uint64_t seed, enum threshold which) {
    struct prng prng = prng_for(seed, which);
    thresholds->values[which] = draw_value(&prng, which);
}

void small_thresholds_print(const struct thresholds *thresholds) {
    printf("thresholds:");
    for (enum threshold which = 0; which < THRESHOLD_COUNT; which++)
        if (thresholds->values[which] != 0)
            printf(" %s=%" PRIu64, small_values[which].name, thresholds->values[which]);
    printf("\n");
    fflush(stdout);
}

void small_thresholds_expect_reached(const struct thresholds *thresholds) {
    for (enum threshold which = 0; which < THRESHOLD_COUNT; which++)
        printf("%s was reached %" PRIu64 " times\n", small_values[which].name,
               thresholds->reached[which]);
    for (enum threshold which = 0; which < THRESHOLD_COUNT; which++)
        if (thresholds->reached[which] == 0)
            fail_msg("no seed reached the code behind THRESHOLD_%s", small_values[which].name);
}
