/* Changing the election timeout while leases depend on it (timeout_core.h). */
#include <inttypes.h>

#include "env.h"
#include "property.h"
#include "timeout_core.h"

enum { BASE_MS = 250, CALLS_MAX = 20 };

TEST("2", 5, a_longer_timeout_is_promised_once_it_is_durable) {
    struct timeout_change change = {
        .base_ns = BASE_MS * NS_PER_MS, .target_ms = 750, .promises_end_ns = NS_PER_S};
    timeout_change_advance(&change, 0, 0);
    assert_int_equal(750, change.current.timeout_ms);
    if (change.current.promised_ms > 0)
        fail_msg("the node makes a promise that a crash would make it forget");
    timeout_change_advance(&change, 750, 1);
    assert_int_equal(750, change.current.promised_ms);
}

TEST("2", 6, a_shorter_timeout_waits_for_the_old_promises) {
    struct timeout_change change = {.base_ns = BASE_MS * NS_PER_MS, .current = {750, 750}};
    timeout_change_advance(&change, 750, 10 * NS_PER_S);
    assert_int_equal(0, change.current.promised_ms);
    timeout_change_advance(&change, 750, 11 * NS_PER_S - 1);
    if (change.current.timeout_ms != 750)
        fail_msg("the timeout falls before 11 s, but a promise made at 10 s lasts until then");
    timeout_change_advance(&change, 750, 11 * NS_PER_S);
    assert_int_equal(0, change.current.timeout_ms);
}

/* A time from `now_ns` on, often just before, at or just after `moment_ns`. */
static uint64_t draw_time(uint64_t now_ns, uint64_t moment_ns, uint64_t step_ns) {
    if (moment_ns > now_ns && draw_bool()) return moment_ns - 1 + draw_below(3);
    return now_ns + draw_u64(0, step_ns);
}

/* A promise that was withdrawn. The last reply may have carried it just before that. */
struct promise {
    uint32_t extension_ms;
    uint64_t end_ns;
};

static void check_promise(const struct timeout_change *change, struct promise promise) {
    assert_holds(6, change->current.timeout_ms >= promise.extension_ms,
                 "timeout_ms is %u, but a promise of %u runs until %" PRIu64,
                 change->current.timeout_ms, promise.extension_ms, promise.end_ns);
    if (promise.extension_ms > change->current.promised_ms)
        assert_holds(6, change->promises_end_ns >= promise.end_ns,
                     "promises_end_ns is %" PRIu64 ", but a promise of %u runs until %" PRIu64,
                     change->promises_end_ns, promise.extension_ms, promise.end_ns);
}

static void check_advance(struct raft_extension before, struct raft_extension current,
                          uint32_t target_ms, uint32_t durable_ms) {
    assert_holds(5, current.promised_ms <= before.promised_ms || current.promised_ms <= durable_ms,
                 "promised_ms has risen to %u, which is not durable", current.promised_ms);
    assert_holds(5, current.promised_ms <= target_ms && target_ms <= current.timeout_ms,
                 "promised_ms is %u and timeout_ms is %u, but promising less and waiting longer "
                 "are safe at once",
                 current.promised_ms, current.timeout_ms);
    if (durable_ms >= target_ms) assert_model(5, target_ms, current.promised_ms);
}

PROPERTY_TEST("2", 6, any_changes_of_the_timeout_keep_every_promise_and_arrive, 1500) {
    static const uint32_t targets_ms[] = {0, 750, 100, 751, 5000, 60000, UINT32_MAX / 2};
    const uint64_t base_ns = 250 * NS_PER_MS;
    struct timeout_change change = {.base_ns = base_ns};
    struct promise withdrawn[CALLS_MAX];
    size_t count = 0;
    uint64_t now_ns = draw_u64(0, INT64_MAX / 2), settled_ns = 0;
    uint32_t stored_ms = 0, target_ms = 0;
    note("base_ns = %" PRIu64, base_ns);
    for (size_t i = 0; draw_more(i, CALLS_MAX); i++) {
        struct raft_extension before = change.current;
        now_ns = draw_time(now_ns, count > 0 ? withdrawn[draw_below(count)].end_ns : 0, NS_PER_S);
        if (draw_bool()) change.target_ms = target_ms = draw_from(targets_ms);
        if (!draw_chance(30)) stored_ms = before.timeout_ms;
        uint32_t durable_ms = stored_ms == before.timeout_ms ? stored_ms : 0;
        note("target_ms = %u; timeout_change_advance(&change, %u, %" PRIu64 ")", target_ms,
             durable_ms, now_ns);
        timeout_change_advance(&change, durable_ms, now_ns);
        check_advance(before, change.current, target_ms, durable_ms);
        if (change.current.promised_ms < before.promised_ms) {
            withdrawn[count++] = (struct promise){
                before.promised_ms, now_ns + base_ns + before.promised_ms * NS_PER_MS};
            /* Waiting for the whole old timeout is allowed. */
            uint64_t end_ns = now_ns + base_ns + before.timeout_ms * NS_PER_MS;
            if (end_ns > settled_ns) settled_ns = end_ns;
        }
        for (size_t k = 0; k < count; k++)
            if (now_ns < withdrawn[k].end_ns) check_promise(&change, withdrawn[k]);
        if (now_ns >= settled_ns) assert_model(6, target_ms, change.current.timeout_ms);
        assert_model(0, target_ms, change.target_ms);
        assert_model(0, base_ns, change.base_ns);
    }
}
