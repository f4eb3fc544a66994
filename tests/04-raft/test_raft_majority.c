/* test_raft_majority.c - the highest value that a majority has reached, on examples. */
#include "harness.h"
#include "raft_majority.h"

static void assert_majority_value(uint64_t expected, const uint64_t *values, size_t count,
                                  const char *described) {
    uint64_t actual = raft_majority_value(values, count);
    if (actual != expected)
        fail_msg("raft_majority_value returns %ju for %s; more than half of them reach %ju, and "
                 "nothing higher",
                 (uintmax_t)actual, described, (uintmax_t)expected);
}

TEST("commitment", 4, the_majority_value_allows_for_repeated_values_and_an_even_count) {
    assert_majority_value(5, (uint64_t[]){7, 2, 5}, 3, "7, 2 and 5");
    assert_majority_value(4, (uint64_t[]){4, 0, 4}, 3, "4, 0 and 4");
    assert_majority_value(2, (uint64_t[]){7, 2, 5, 1}, 4, "7, 2, 5 and 1");
}
