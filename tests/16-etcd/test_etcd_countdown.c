/* The deadline of one lease, with a clock that the test sets. */
#include <inttypes.h>

#include "etcd_countdown.h"
#include "harness.h"

static const struct etcd_countdown until_110_s = {.ttl_s = 10, .deadline_ns = 110 * NS_PER_S};

static double seconds(uint64_t ns) { return (double)ns / (double)NS_PER_S; }

static void expect_deadline(const char *history, struct etcd_countdown countdown, uint64_t at_s) {
    if (countdown.deadline_ns != at_s * NS_PER_S)
        fail_msg("a lease of 10 s, %s, expires at %g s instead of %" PRIu64 " s", history,
                 seconds(countdown.deadline_ns), at_s);
    if (countdown.ttl_s != 10)
        fail_msg("a lease of 10 s, %s, would be renewed for %" PRId64 " s", history,
                 countdown.ttl_s);
}

TEST("leases.1", 0, a_countdown_starts_with_the_ttl_or_the_checkpoint) {
    expect_deadline("granted at 100 s", etcd_countdown_start(10, 0, 100 * NS_PER_S), 110);
    expect_deadline("taken over at 100 s with a checkpoint of 1 s",
                    etcd_countdown_start(10, 1, 100 * NS_PER_S), 101);
}

TEST("leases.2", 0, renewals_do_not_accumulate) {
    struct etcd_countdown countdown = until_110_s;
    etcd_countdown_renew(&countdown, 103 * NS_PER_S);
    expect_deadline("granted at 100 s and renewed at 103 s", countdown, 113);
}

TEST("leases.3", 0, a_lease_is_expired_from_its_deadline_on) {
    uint64_t deadline_ns = until_110_s.deadline_ns;
    if (etcd_countdown_expired(&until_110_s, deadline_ns - 1))
        fail_msg("the lease expires before its deadline, while its holder still relies on it");
    for (uint64_t late_ns = 0; late_ns < 2; late_ns++)
        if (!etcd_countdown_expired(&until_110_s, deadline_ns + late_ns))
            fail_msg("the lease is still alive %" PRIu64 " ns after its deadline", late_ns);
}

static void expect_remaining(uint64_t now_ms, int expected_s) {
    int64_t actual_s = etcd_countdown_remaining_s(&until_110_s, now_ms * NS_PER_MS);
    if (actual_s != expected_s)
        fail_msg("the lease expires at 110 s; at %g s the client is promised %" PRId64
                 " s instead of %d s",
                 seconds(now_ms * NS_PER_MS), actual_s, expected_s);
}

TEST("leases.4", 0, a_client_is_never_promised_more_time_than_is_left) {
    expect_remaining(107000, 3);
    expect_remaining(107100, 2);
    expect_remaining(110000, 0);
    expect_remaining(115000, 0);
}

static void expect_checkpoint(uint64_t left_ns, int expected_s) {
    int64_t actual_s = etcd_countdown_checkpoint_s(&until_110_s, until_110_s.deadline_ns - left_ns);
    if (actual_s != expected_s)
        fail_msg("with %g s left, the checkpoint gives the next leader %" PRId64
                 " s instead of %d s",
                 seconds(left_ns), actual_s, expected_s);
}

TEST("leases.5", 1, a_checkpoint_never_shortens_a_lease) {
    expect_checkpoint(3 * NS_PER_S, 3);
    expect_checkpoint(2100 * NS_PER_MS, 3);
    expect_checkpoint(1, 1);
}

TEST("leases.5", 1, the_worked_trace_of_the_leases_lesson_holds) {
    struct etcd_countdown countdown = etcd_countdown_start(200, 0, 0);
    assert_int_equal(200 * NS_PER_S, countdown.deadline_ns);
    assert_int_equal(140, etcd_countdown_checkpoint_s(&countdown, 60 * NS_PER_S));
    assert_int_equal(80, etcd_countdown_checkpoint_s(&countdown, 120 * NS_PER_S));
    etcd_countdown_renew(&countdown, 130 * NS_PER_S);
    assert_int_equal(330 * NS_PER_S, countdown.deadline_ns);
    countdown = etcd_countdown_start(200, 0, 150 * NS_PER_S);
    assert_int_equal(350 * NS_PER_S, countdown.deadline_ns);
    assert_true(etcd_countdown_expired(&countdown, 350 * NS_PER_S));
}
