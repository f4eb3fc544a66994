/* test_retry.c - which calls are made again, and when (retry.h). */
#include "retry.h"

#include "mem.h"
#include "property.h"

enum { MS = 1000000 };

static const struct retry_policy policy = {
    .max_attempts = 4, .backoff_min_ns = 20 * MS, .backoff_max_ns = 100 * MS};

struct decider {
    struct prng prng;
    struct retry_budget budget;
    uint64_t at_ns;
};

static struct decider decider(void) {
    struct decider d = {.at_ns = 0};
    prng_seed(&d.prng, 7);
    retry_budget_init(&d.budget);
    return d;
}

static bool decide(struct decider *d, enum status status, bool idempotent, unsigned attempts,
                   uint64_t now_ns, uint64_t deadline_ns) {
    struct retry_failure failure = {status, idempotent, attempts, now_ns, deadline_ns};
    return retry_decide(&policy, &d->budget, &d->prng, &failure, &d->at_ns);
}

/* What retry_is_safe says of a put and of a get that ended so. */
static void expect_safe(enum status status, bool put, bool get, const char *why) {
    if (retry_is_safe(status, false) != put)
        fail_msg("a put ended with %s: %s, so it may %sbe retried", status_name(status), why,
                 put ? "" : "not ");
    if (retry_is_safe(status, true) != get)
        fail_msg("a get ended with %s: %s, so it may %sbe retried", status_name(status), why,
                 get ? "" : "not ");
}

TEST("client.1", 1, call_that_nobody_has_done_is_made_again) {
    const enum status never_done[] = {STATUS_UNAVAILABLE, STATUS_BUSY, STATUS_NOT_LEADER};
    for (size_t i = 0; i < ARRAY_LEN(never_done); i++)
        expect_safe(never_done[i], true, true, "it was not executed");
}

TEST("client.1", 1, call_that_may_have_taken_effect_is_made_again_only_if_it_is_idempotent) {
    const enum status perhaps_done[] = {STATUS_UNKNOWN_OUTCOME, STATUS_DEADLINE, STATUS_CLOSED};
    for (size_t i = 0; i < ARRAY_LEN(perhaps_done); i++)
        expect_safe(perhaps_done[i], false, true, "it may have been executed");
}

TEST("client.1", 1, answer_that_would_be_the_same_again_is_told) {
    const enum status final[] = {STATUS_OK,          STATUS_NOT_FOUND, STATUS_INVALID,
                                 STATUS_UNSUPPORTED, STATUS_TOO_LARGE, STATUS_CANCELLED,
                                 STATUS_CONFLICT,    STATUS_CORRUPT};
    for (size_t i = 0; i < ARRAY_LEN(final); i++)
        expect_safe(final[i], false, false, "the answer would be the same");
}

static void expect_ceiling(uint64_t expected, uint64_t min, uint64_t max, unsigned failures) {
    uint64_t ceiling = backoff_ceiling_ns(min, max, failures);
    if (ceiling != expected)
        fail_msg("%llu, doubled %u times and capped at %llu, is %llu, not %llu",
                 (unsigned long long)min, failures, (unsigned long long)max,
                 (unsigned long long)expected, (unsigned long long)ceiling);
}

TEST("client.2", 2, ceiling_of_the_wait_doubles_up_to_its_maximum) {
    expect_ceiling(20, 20, 1000, 0);
    expect_ceiling(40, 20, 1000, 1);
    expect_ceiling(640, 20, 1000, 5);
    expect_ceiling(1000, 20, 1000, 6);
    expect_ceiling(1000, 20, 1000, 64);
    expect_ceiling(1000, 20, 1000, 1000000);
    expect_ceiling(10, 20, 10, 0);
    expect_ceiling(UINT64_MAX, 3, UINT64_MAX, 200); /* does not wrap around */
}

TEST("client.2", 0, pause_before_dialling_again_is_at_least_half_the_ceiling) {
    struct decider d = decider();
    for (unsigned failures = 0; failures < 8; failures++) {
        uint64_t ceiling_ns = backoff_ceiling_ns(20 * MS, 100 * MS, failures);
        for (int i = 0; i < 100; i++) {
            uint64_t pause_ns = backoff_pause_ns(&d.prng, 20 * MS, 100 * MS, failures);
            assert_true(pause_ns >= ceiling_ns / 2 && pause_ns <= ceiling_ns);
        }
    }
}

/* A get, with 100 ms to its deadline. The lesson's delays are one draw of many. */
TEST("client.3", 0, example_of_the_lesson) {
    static const struct {
        uint64_t now_ms, ceiling_ms;
        enum status status;
    } rows[] = {
        {0, 20, STATUS_BUSY}, {14, 40, STATUS_UNAVAILABLE}, {46, 80, STATUS_UNKNOWN_OUTCOME}};
    struct decider d = decider();
    unsigned given_up = 0;
    for (unsigned i = 0; i < 300; i++) {
        unsigned attempts = i % 3 + 1;
        uint64_t now_ns = rows[i % 3].now_ms * MS, ceiling_ms = rows[i % 3].ceiling_ms;
        retry_budget_init(&d.budget);
        if (!decide(&d, rows[i % 3].status, true, attempts, now_ns, 100 * MS)) {
            if (attempts < 3)
                fail_msg(
                    "attempt %u of %u failed with a retryable error, but the call is not retried",
                    attempts, policy.max_attempts);
            given_up++;
        } else if (d.at_ns < now_ns || d.at_ns > now_ns + ceiling_ms * MS) {
            fail_msg("after %u failures the delay is %llu ms; it must be between 0 and %llu",
                     attempts, (unsigned long long)((d.at_ns - now_ns) / MS),
                     (unsigned long long)ceiling_ms);
        }
    }
    if (given_up == 0 || given_up == 100)
        fail_msg(
            "54 ms are left and the ceiling is 80 ms, so about a third of the delays are too long; "
            "%u of 100 calls were given up",
            given_up);
    if (decide(&d, STATUS_UNKNOWN_OUTCOME, false, 3, 46 * MS, UINT64_MAX))
        fail_msg("a put with an unknown outcome is retried");
}

TEST("client.3", 2, waits_are_spread_from_nothing_to_the_ceiling) {
    enum { DRAWS = 2000 };
    const uint64_t ceilings_ms[] = {20, 40, 80};
    for (unsigned attempts = 1; attempts <= ARRAY_LEN(ceilings_ms); attempts++) {
        struct decider d = decider();
        uint64_t ceiling_ns = ceilings_ms[attempts - 1] * MS;
        size_t quarters[4] = {0};
        for (int i = 0; i < DRAWS; i++) {
            retry_budget_init(&d.budget);
            assert_true(decide(&d, STATUS_BUSY, false, attempts, 1000, UINT64_MAX));
            if (d.at_ns < 1000 || d.at_ns > 1000 + ceiling_ns)
                fail_msg("a delay is longer than its ceiling");
            quarters[(d.at_ns - 1000) * 4 / (ceiling_ns + 1)]++;
        }
        for (size_t i = 0; i < 4; i++)
            if (quarters[i] < DRAWS / 6) /* each has a quarter, give or take */
                fail_msg("of %d delays below %llu ms, %zu are in quarter %zu of that interval: the "
                         "jitter is not uniform",
                         DRAWS, (unsigned long long)ceilings_ms[attempts - 1], quarters[i], i + 1);
    }
}

TEST("client.3", 3, wait_that_would_outlive_the_deadline_is_not_begun) {
    for (uint64_t left_ms = 0; left_ms <= 20; left_ms++) {
        struct decider d = decider();
        for (int i = 0; i < 50; i++) {
            retry_budget_init(&d.budget);
            uint64_t now_ns = 5000 * (uint64_t)MS;
            uint64_t deadline_ns = now_ns + left_ms * MS;
            bool again = decide(&d, STATUS_BUSY, false, 1, now_ns, deadline_ns);
            if (again && d.at_ns >= deadline_ns)
                fail_msg("the next attempt would start after the deadline");
            if (!again && left_ms >= 20)
                fail_msg("a call is not retried, although any delay would end before its deadline");
        }
    }
}

TEST("client.3", 3, nothing_is_repeated_when_the_deadline_has_passed) {
    struct decider d = decider();
    if (decide(&d, STATUS_DEADLINE, true, 1, 100, 100) ||
        decide(&d, STATUS_DEADLINE, true, 1, 200, 100))
        fail_msg("the deadline has passed, but the call is retried");
}

TEST("client.3", 4, attempts_of_a_call_are_bounded) {
    struct decider d = decider();
    if (!decide(&d, STATUS_BUSY, true, policy.max_attempts - 1, 0, UINT64_MAX))
        fail_msg("4 attempts are allowed, 3 were made, but the call is not retried");
    if (decide(&d, STATUS_BUSY, true, policy.max_attempts, 0, UINT64_MAX))
        fail_msg("4 attempts are allowed and were made, but a fifth is scheduled");
}

/* A service that is down must not get a multiple of its load. */
TEST("client.3", 4, when_everything_fails_repetitions_are_a_tenth_of_the_calls) {
    struct decider d = decider();
    size_t repetitions = 0;
    for (int call = 0; call < 10000; call++) {
        retry_budget_pay_in(&d.budget);
        for (unsigned attempts = 1; decide(&d, STATUS_UNAVAILABLE, true, attempts, 0, UINT64_MAX);
             attempts++)
            repetitions++;
    }
    if (repetitions < 1000 || repetitions > 1000 + RETRY_BUDGET_RESERVE)
        fail_msg("10000 calls fail, and %zu retries are made, not a tenth", repetitions);
}

TEST("client.3", 4, failure_that_is_told_costs_the_budget_nothing) {
    struct decider d = decider();
    unsigned saved = d.budget.saved;
    assert_false(decide(&d, STATUS_INVALID, true, 1, 0, UINT64_MAX));
    assert_false(decide(&d, STATUS_BUSY, true, policy.max_attempts, 0, UINT64_MAX));
    assert_false(decide(&d, STATUS_BUSY, true, 1, 10, 10));
    if (d.budget.saved != saved) fail_msg("a call was not retried, but the budget was charged");
    assert_true(decide(&d, STATUS_BUSY, true, 1, 0, UINT64_MAX));
    assert_int_equal(saved - RETRY_BUDGET_CALLS, d.budget.saved);
}

/* ---- against a model ------------------------------------------------------------------------ */

static uint64_t model_ceiling(uint64_t min_ns, uint64_t max_ns, unsigned failures) {
    unsigned __int128 exact = (unsigned __int128)min_ns << (failures < 64 ? failures : 64);
    return exact < max_ns ? (uint64_t)exact : max_ns;
}

static bool model_is_safe(enum status status, bool idempotent) {
    return status == STATUS_UNAVAILABLE || status == STATUS_BUSY || status == STATUS_NOT_LEADER ||
           (idempotent && (status == STATUS_UNKNOWN_OUTCOME || status == STATUS_DEADLINE ||
                           status == STATUS_CLOSED));
}

EXHAUSTIVE_TEST("client.1", 1, every_status_is_in_its_group) {
    enum status status = (enum status)draw_below(STATUS_COUNT);
    bool idempotent = draw_bool();
    note("retry_is_safe(STATUS_%s, %s)", status_name(status), idempotent ? "true" : "false");
    assert_model(1, model_is_safe(status, idempotent), retry_is_safe(status, idempotent));
}

PROPERTY_TEST("client.2", 2, ceiling_agrees_with_exact_arithmetic, 3000) {
    uint64_t min_ns = draw_u64(1, UINT64_MAX), max_ns = draw_u64(1, UINT64_MAX);
    unsigned failures = (unsigned)draw_u64(0, draw_chance(20) ? 300 : 70);
    note("backoff_ceiling_ns(%ju, %ju, %u)", (uintmax_t)min_ns, (uintmax_t)max_ns, failures);
    assert_model(2, model_ceiling(min_ns, max_ns, failures),
                 backoff_ceiling_ns(min_ns, max_ns, failures));
}

/* The delay is random, so a deadline within its range allows either answer. */
PROPERTY_TEST("client.3", 0, random_failures_are_retried_exactly_when_the_rules_allow, 5000) {
    struct retry_policy drawn = {.max_attempts = (unsigned)draw_u64(1, 70)};
    drawn.backoff_min_ns = draw_u64(1, UINT64_C(1) << 40);
    drawn.backoff_max_ns = draw_u64(drawn.backoff_min_ns, UINT64_C(1) << 41);
    struct retry_failure failure = {
        .status = draw_chance(40) ? (enum status)draw_below(STATUS_COUNT) : STATUS_BUSY};
    failure.idempotent = draw_bool();
    failure.attempts = (unsigned)draw_u64(1, drawn.max_attempts);
    failure.now_ns = draw_u64(0, UINT64_C(1) << 62);
    uint64_t ceiling_ns =
        model_ceiling(drawn.backoff_min_ns, drawn.backoff_max_ns, failure.attempts - 1);
    const uint64_t deadlines[] = {UINT64_MAX, failure.now_ns + draw_u64(0, ceiling_ns + 2),
                                  draw_u64(0, failure.now_ns)};
    failure.deadline_ns = draw_from(deadlines);
    unsigned saved = (unsigned)draw_u64(0, 3 * RETRY_BUDGET_CALLS);
    note("policy = {.max_attempts = %u, .backoff_min_ns = %ju, .backoff_max_ns = %ju}",
         drawn.max_attempts, (uintmax_t)drawn.backoff_min_ns, (uintmax_t)drawn.backoff_max_ns);
    note("failure = {STATUS_%s, .idempotent = %d, .attempts = %u, .now_ns = %ju, .deadline_ns = "
         "%ju}",
         status_name(failure.status), failure.idempotent, failure.attempts,
         (uintmax_t)failure.now_ns, (uintmax_t)failure.deadline_ns);
    note("budget = {.saved = %u}", saved);
    note("retry_decide(&policy, &budget, &prng, &failure, &at_ns)");

    struct retry_budget budget = {saved};
    struct prng prng;
    prng_seed(&prng, draw_below(16));
    uint64_t at_ns = 0;
    if (!retry_decide(&drawn, &budget, &prng, &failure, &at_ns)) {
        assert_holds(4, budget.saved == saved,
                     "the call is not retried, but budget.saved is now %u", budget.saved);
        assert_holds(0,
                     !model_is_safe(failure.status, failure.idempotent) ||
                         failure.attempts == drawn.max_attempts || saved < RETRY_BUDGET_CALLS ||
                         failure.now_ns + ceiling_ns >= failure.deadline_ns,
                     "returns false, expected true: the retry is safe, attempts and budget remain, "
                     "and any delay ends before the deadline");
        return;
    }
    assert_holds(1, model_is_safe(failure.status, failure.idempotent),
                 "returns true, but the retry is not safe");
    assert_holds(4, failure.attempts < drawn.max_attempts, "returns true, but no attempt is left");
    assert_holds(4, saved >= RETRY_BUDGET_CALLS, "returns true, but the budget has no token");
    assert_model(4, saved - RETRY_BUDGET_CALLS, budget.saved);
    assert_holds(3, at_ns < failure.deadline_ns, "at_ns is %ju, which is not before the deadline",
                 (uintmax_t)at_ns);
    assert_holds(2, at_ns >= failure.now_ns && at_ns - failure.now_ns <= ceiling_ns,
                 "at_ns is %ju, expected now_ns plus 0 to %ju", (uintmax_t)at_ns,
                 (uintmax_t)ceiling_ns);
}
