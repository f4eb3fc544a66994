/* The mapping between times of day and timestamps across steps of the clock (clock_steps.h). */
#include "clock_steps.h"
#include "env.h"
#include "harness.h"

#define NOON (UINT64_C(1800000000) * NS_PER_S)
#define DAY (86400 * NS_PER_S)
#define AT(seconds) (NOON + (seconds) * NS_PER_S)

static bool converts(const struct clock_steps *steps, uint64_t time_ns) {
    hlc_timestamp timestamp = 0;
    return clock_steps_convert(steps, time_ns, &timestamp);
}

static struct clock_steps a_day_ahead_for_ten_seconds(void) {
    struct clock_steps steps = {0};
    clock_steps_add(&steps, AT(0), AT(0) + DAY);
    clock_steps_add(&steps, AT(10) + DAY, AT(10));
    return steps;
}

TEST("2", 0, timestamps_that_are_ahead_advance_slowly_until_the_time_catches_up) {
    struct clock_steps steps = a_day_ahead_for_ten_seconds();
    assert_int_equal(AT(10) + DAY, clock_steps_timestamp_ns(&steps, AT(10)));
    assert_int_equal(AT(25) + DAY, clock_steps_timestamp_ns(&steps, AT(26)));
    assert_int_equal(AT(10) + 17 * DAY, clock_steps_timestamp_ns(&steps, AT(10) + 17 * DAY));
}

TEST("2", 0, only_the_times_between_a_step_and_its_correction_are_refused) {
    struct clock_steps steps = a_day_ahead_for_ten_seconds();
    assert_true(converts(&steps, AT(0) - 1));
    assert_false(converts(&steps, AT(5)));
    assert_true(converts(&steps, AT(10)));
    assert_true(converts(&steps, AT(5) + DAY));
}

TEST("2", 0, all_times_before_a_step_that_undoes_nothing_are_refused) {
    struct clock_steps steps = {0};
    hlc_timestamp suggested = 0;
    clock_steps_add(&steps, AT(100), AT(40));
    assert_false(clock_steps_convert(&steps, AT(39), &suggested));
    assert_int_equal(hlc_from_wall(AT(39)), suggested);
    assert_true(converts(&steps, AT(41)));
}

TEST("2", 0, times_before_a_forgotten_step_are_refused) {
    struct clock_steps steps = {0};
    for (uint64_t i = 0; i < CLOCK_STEPS_MAX; i++) {
        clock_steps_add(&steps, AT(20 * i), AT(20 * i) + DAY);
        clock_steps_add(&steps, AT(20 * i + 10) + DAY, AT(20 * i + 10));
    }
    assert_false(converts(&steps, AT(15)));
    assert_true(converts(&steps, AT(20 * CLOCK_STEPS_MAX - 25)));
}

TEST("2", 0, a_forward_step_adds_nothing_to_elapsed_time) {
    struct clock_steps steps = a_day_ahead_for_ten_seconds();
    hlc_timestamp later = hlc_from_wall(AT(30) + DAY);
    assert_int_equal(30 * NS_PER_S, clock_steps_elapsed_ns(&steps, hlc_from_wall(AT(0)), later));
    assert_int_equal(0, clock_steps_elapsed_ns(&steps, later, hlc_from_wall(AT(0))));
}

/* Each period has a clock that is right, or wrong by whole days; the last one is right. */
TEST("2", 0, a_true_time_converts_to_the_timestamp_that_was_issued_then_or_is_refused) {
    enum { PERIODS = 8 };
    for (uint64_t seed = 1; seed <= 500; seed++) {
        struct prng prng;
        struct clock_steps steps = {0}, stored;
        struct buf bytes = BUF_INIT;
        hlc_timestamp issued[PERIODS], converted = 0;
        uint64_t errors_ns[PERIODS];
        prng_seed(&prng, seed);
        for (uint64_t i = 0; i < PERIODS; i++) {
            errors_ns[i] = i + 1 < PERIODS ? (prng_below(&prng, 5) - 2) * DAY : 0;
            if (i > 0 && errors_ns[i] != errors_ns[i - 1])
                clock_steps_add(&steps, AT(60 * i) + errors_ns[i - 1], AT(60 * i) + errors_ns[i]);
            uint64_t shown_ns = AT(60 * i + 32) + errors_ns[i];
            issued[i] = hlc_from_wall(clock_steps_timestamp_ns(&steps, shown_ns));
            assert_true(i == 0 || issued[i] > issued[i - 1]);
            assert_in_range(clock_steps_time_ns(&steps, issued[i]), shown_ns - NS_PER_MS, shown_ns);
        }
        clock_steps_encode(&steps, &bytes);
        assert_true(clock_steps_decode(buf_slice(&bytes), &stored));
        for (uint64_t i = 0; i < PERIODS; i++) {
            bool trusted = clock_steps_convert(&stored, AT(60 * i + 32), &converted);
            assert_int_equal(errors_ns[i] == 0, trusted);
            if (trusted) assert_int_equal(issued[i], converted);
        }
        buf_deinit(&bytes);
    }
}

TEST("2", 0, random_bytes_are_refused_or_encode_to_themselves) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (int round = 0; round < 20000; round++) {
        struct buf bytes = BUF_INIT, again = BUF_INIT;
        struct clock_steps steps;
        for (uint64_t left = prng_below(&prng, round % 2 ? 100 : 500); left > 0; left--)
            buf_append_byte(&bytes, (uint8_t)prng_below(&prng, 256));
        if (clock_steps_decode(buf_slice(&bytes), &steps)) {
            (void)converts(&steps, prng_u64(&prng));
            (void)clock_steps_time_ns(&steps, prng_u64(&prng));
            clock_steps_encode(&steps, &again);
            assert_true(slice_equal(buf_slice(&bytes), buf_slice(&again)));
        }
        buf_deinit(&bytes);
        buf_deinit(&again);
    }
}
