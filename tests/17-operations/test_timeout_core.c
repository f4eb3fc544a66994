/* Changing the election timeout while leases depend on it (timeout_core.h). */
#include "env.h"
#include "graded_seed.h"
#include "harness.h"
#include "timeout_core.h"

enum { BASE_MS = 250 };

TEST("2.4", 5, a_longer_timeout_is_promised_once_it_is_durable) {
    struct timeout_change change = {
        .base_ns = BASE_MS * NS_PER_MS, .target_ms = 750, .promises_end_ns = NS_PER_S};
    timeout_change_advance(&change, 0, 0);
    assert_int_equal(750, change.current.timeout_ms);
    if (change.current.promised_ms > 0)
        fail_msg("the node makes a promise that a crash would make it forget");
    timeout_change_advance(&change, 750, 1);
    assert_int_equal(750, change.current.promised_ms);
}

TEST("2.4", 6, a_shorter_timeout_waits_for_the_old_promises) {
    struct timeout_change change = {.base_ns = BASE_MS * NS_PER_MS, .current = {750, 750}};
    timeout_change_advance(&change, 750, 10 * NS_PER_S);
    assert_int_equal(0, change.current.promised_ms);
    timeout_change_advance(&change, 750, 11 * NS_PER_S - 1);
    if (change.current.timeout_ms != 750)
        fail_msg("the timeout falls before 11 s, but a promise made at 10 s lasts until then");
    timeout_change_advance(&change, 750, 11 * NS_PER_S);
    assert_int_equal(0, change.current.timeout_ms);
}

TEST("2.4", 6, no_sequence_of_changes_breaks_a_promise) {
    enum { LEVELS = 5, LEVEL_MS = 500 };
    struct timeout_change change = {.base_ns = BASE_MS * NS_PER_MS};
    uint32_t promised_until_ms[LEVELS] = {0};
    struct prng prng;
    prng_seed(&prng, graded_seed(1));
    for (uint32_t now_ms = 0; now_ms < 1000000; now_ms += 50) {
        if (prng_below(&prng, 8) == 0)
            change.target_ms = (uint32_t)prng_below(&prng, LEVELS) * LEVEL_MS;
        uint32_t durable_ms = prng_below(&prng, 2) ? change.current.timeout_ms : 0;
        timeout_change_advance(&change, durable_ms, now_ms * NS_PER_MS);
        uint32_t promised_ms = change.current.promised_ms;
        assert_in_range(promised_ms, 0, change.target_ms);
        promised_until_ms[promised_ms / LEVEL_MS] = now_ms + BASE_MS + promised_ms;
        for (uint32_t level = 0; level < LEVELS; level++)
            if (now_ms < promised_until_ms[level] && change.current.timeout_ms < level * LEVEL_MS)
                fail_msg(
                    "the extension is %u ms while an earlier promise of %u ms is still running",
                    change.current.timeout_ms, level * LEVEL_MS);
    }
}
