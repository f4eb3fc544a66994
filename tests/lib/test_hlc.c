/* test_hlc.c - the hybrid logical clock: monotonic, causal, close to the wall clock. */
#include "harness.h"
#include "hlc.h"
#include "prng.h"

#define MS UINT64_C(1000000)
#define NOON UINT64_C(1769860800000000000) /* 2026-01-31 12:00 UTC, in ns */

static struct hlc hlc;

TEST("1", 0, a_timestamp_is_the_wall_clock_within_16_microseconds) {
    uint64_t back = hlc_to_wall_ns(hlc_now(&hlc, NOON + 123456789));
    assert_true(back <= NOON + 123456789);
    assert_true(NOON + 123456789 - back < 16000);
}

TEST("1", 0, timestamps_grow_while_the_wall_clock_stands_still) {
    hlc_timestamp last = hlc_now(&hlc, NOON);
    for (int i = 0; i < 1000; i++) {
        hlc_timestamp now = hlc_now(&hlc, NOON);
        assert_true(now > last);
        last = now;
    }
}

TEST("1", 0, timestamps_grow_while_the_wall_clock_goes_back) {
    hlc_timestamp last = hlc_now(&hlc, NOON);
    for (uint64_t i = 1; i < 1000; i++) {
        hlc_timestamp now = hlc_now(&hlc, NOON - i * MS);
        assert_int_equal(last + 1, now);
        last = now;
    }
}

TEST("1", 0, a_full_counter_carries_into_the_wall_part) {
    hlc_timestamp first = hlc_now(&hlc, NOON);
    for (int i = 0; i < 65536; i++) {
        (void)hlc_now(&hlc, NOON);
    }
    assert_int_equal(first + 65536, hlc.latest);
    assert_true(hlc_to_wall_ns(hlc.latest) > hlc_to_wall_ns(first));
    assert_true(hlc_to_wall_ns(hlc.latest) - hlc_to_wall_ns(first) < 16000);
}

TEST("2", 0, what_follows_a_received_timestamp_is_above_it) {
    hlc_timestamp received = hlc_from_wall(NOON + 300 * MS) + 7;
    hlc.latest = received;
    assert_int_equal(received + 1, hlc_now(&hlc, NOON));
}

TEST("3", 0, conversion_keeps_order_and_loses_at_most_one_unit) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (int i = 0; i < 20000; i++) {
        uint64_t a = prng_below(&prng, UINT64_C(4294967295000000000));
        uint64_t b = a + prng_below(&prng, 100000);
        assert_true(hlc_from_wall(a) <= hlc_from_wall(b));
        assert_true(hlc_to_wall_ns(hlc_from_wall(a)) <= a);
        assert_true(a - hlc_to_wall_ns(hlc_from_wall(a)) <= 15259);
    }
    assert_true(hlc_from_wall(UINT64_MAX) >= hlc_from_wall(UINT64_C(4294967295000000000)));
}
