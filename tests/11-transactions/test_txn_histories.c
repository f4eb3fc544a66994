/* Random transactions, in many short histories: each must be strictly serializable. If one is not,
 * its shortest cycle is told. With CAIRN_FILM=folder more histories are tried, and the story is
 * left there as STEP.json. */
#include <stdlib.h>

#include "graded_seed.h"
#include "harness.h"
#include "random_txns.h"

enum { CLIENTS = 6, TXNS_EACH = 5, SEEDS = 30, SEEDS_FOR_A_FILM = 200, SEEDS_OF_TWO_DOCTORS = 5 };

static void try_histories(struct random_txns plan) {
    TEST_LIMIT(60000);
    int committed = 0, seeds = getenv("CAIRN_FILM") ? SEEDS_FOR_A_FILM : SEEDS;
    plan.clients = CLIENTS;
    plan.txns_each = TXNS_EACH;
    for (int seed = 1; seed <= seeds; seed++) {
        plan.node.seed = graded_seed((uint64_t)seed);
        plan.node.remembered_writes = (size_t)seed % 2; /* 1: most validations ask the engine */
        committed += random_txns_run(&plan).committed;
    }
    if (committed < seeds * CLIENTS * TXNS_EACH / 5)
        fail_msg("only %d of %d transactions commit: that is safe, and of no use", committed,
                 seeds * CLIENTS * TXNS_EACH);
}

RANDOM_TEST("validation", 2, random_transactions_in_one_range_behave_as_if_they_ran_one_at_a_time) {
    try_histories((struct random_txns){.step = "validation"});
}

RANDOM_TEST("two-phase", 0,
            random_transactions_over_four_ranges_behave_as_if_they_ran_one_at_a_time) {
    try_histories((struct random_txns){
        .step = "two-phase", .node = {.borders = {"kd", "kg", "kj"}, .nobody_resolves = true}});
}

RANDOM_TEST("coordinator", 0, random_transactions_survive_lost_messages_and_deposed_leaders) {
    try_histories(
        (struct random_txns){.step = "coordinator",
                             .faults = true,
                             .node = {.borders = {"kd", "kg", "kj"}, .lost_percent = 15}});
}

RANDOM_TEST("phantoms", 1, random_transactions_that_scan_meet_no_phantoms) {
    /* The plainest case comes first, so that it becomes the film. */
    struct random_txns two_doctors = {
        .step = "phantoms", .clients = 2, .txns_each = 1, .scans_then_inserts = true};
    for (uint64_t seed = 1; seed <= SEEDS_OF_TWO_DOCTORS; seed++) {
        two_doctors.node.seed = graded_seed(seed);
        random_txns_run(&two_doctors);
    }
    try_histories(
        (struct random_txns){.step = "phantoms", .scans = true, .node = {.borders = {"kg"}}});
}
