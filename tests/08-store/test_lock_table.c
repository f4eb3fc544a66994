/* test_lock_table.c - row locks: who gets a lock next, and who loses it. */
#include "lock_table.h"

#include "harness.h"
#include "lock_desk.h"
#include "mem.h"
#include "prng.h"

static void expect_holder(const struct desk *desk, uint64_t txn, const char *key,
                          const char *when) {
    if (!lock_table_holds(desk->table, desk_id(txn), slice_of_string(key)))
        fail_msg("transaction %d does not hold %s %s", (int)txn, key, when);
}

static void expect_told(const struct waiter *waiter, enum status status, const char *who) {
    if (waiter->answers != 1)
        fail_msg("%s was called back %d times, not once", who, waiter->answers);
    if (waiter->status != status)
        fail_msg("%s got %s, not %s", who, status_name(waiter->status), status_name(status));
}

static void release(struct desk *desk, uint64_t txn) {
    lock_table_release(desk->table, desk_id(txn), 0);
}

TEST("locks.4", 0, a_lock_that_nobody_waits_for_goes_away) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "k");
    desk_takes(&desk, 1, "k");
    assert_int_equal(1, lock_table_locks(desk.table));
    release(&desk, 1);
    if (lock_table_locks(desk.table) != 0)
        fail_msg("a lock without a holder and without a queue is still in the table");
    desk_close(&desk);
}

TEST("locks.4", 1, a_lock_passes_along_its_queue_in_order) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "k");
    struct waiter *second = desk_queues(&desk, 2, "k"), *third = desk_queues(&desk, 3, "k");
    release(&desk, 1);
    expect_holder(&desk, 2, "k",
                  "after 1 has released the lock, though it was the first in the queue");
    expect_told(second, STATUS_OK, "the new holder");
    if (third->answers > 0) fail_msg("transaction 3 was called back while 2 holds the lock");
    if (lock_table_waiters(desk.table) != 1) fail_msg("the new holder is still in the queue");
    release(&desk, 2);
    expect_holder(&desk, 3, "k", "after 1 and 2 have released the lock");
    desk_close(&desk);
}

TEST("locks.4", 0, every_request_of_the_new_holder_is_answered) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "k");
    struct waiter *first = desk_queues(&desk, 2, "k"), *again = desk_queues(&desk, 2, "k");
    struct waiter *other = desk_queues(&desk, 3, "k");
    release(&desk, 1);
    expect_told(first, STATUS_OK, "the first request of the new holder");
    if (again->answers == 0)
        fail_msg("transaction 2 has the lock, and its second request still waits for it");
    if (other->answers > 0) fail_msg("transaction 3 was called back while 2 holds the lock");
    desk_close(&desk);
}

TEST("locks.4", 0, a_silent_holder_loses_its_locks_and_a_waiter_does_not_lose_its_place) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "k");
    struct waiter *waiter = desk_queues(&desk, 2, "k");
    lock_table_touch(desk.table, desk_id(1), 3000);
    assert_int_equal(0, lock_table_expire(desk.table, 3000 + DESK_TIMEOUT_NS - 1));
    uint64_t granted_ns = 3000 + DESK_TIMEOUT_NS;
    (void)lock_table_expire(desk.table, granted_ns);
    expect_told(waiter, STATUS_OK, "the waiter behind an inactive holder");
    (void)lock_table_expire(desk.table, granted_ns + DESK_TIMEOUT_NS - 1);
    expect_holder(&desk, 2, "k",
                  "any more: the time that it spent waiting was counted as inactivity");
    assert_int_equal(1, lock_table_expire(desk.table, granted_ns + DESK_TIMEOUT_NS));
    desk_close(&desk);
}

TEST("locks", 0, trying_never_queues) {
    struct desk desk;
    desk_open(&desk, 1);
    assert_status(STATUS_OK, lock_table_try(desk.table, desk_id(1), SLICE_LITERAL("k"), 0));
    assert_status(STATUS_WOULD_BLOCK,
                  lock_table_try(desk.table, desk_id(2), SLICE_LITERAL("k"), 0));
    assert_status(STATUS_BUSY, lock_table_try(desk.table, desk_id(2), SLICE_LITERAL("other"), 0));
    assert_int_equal(0, lock_table_waiters(desk.table));
    release(&desk, 1);
    desk_close(&desk);
}

TEST("locks", 0, long_keys_fill_the_table_sooner) {
    static uint8_t key[LOCK_KEY_BYTES_MAX / 16];
    struct slice slice = slice_of(key, sizeof(key));
    struct desk desk;
    desk_open(&desk, 100);
    for (key[0] = 0; key[0] < 16; key[0]++)
        assert_status(STATUS_OK, lock_table_try(desk.table, desk_id(1), slice, 0));
    assert_status(STATUS_BUSY, lock_table_try(desk.table, desk_id(1), slice, 0));
    release(&desk, 1);
    assert_status(STATUS_OK, lock_table_try(desk.table, desk_id(1), slice, 0));
    desk_close(&desk);
}

TEST("locks", 0, release_ends_the_waits_of_the_transaction) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "k");
    struct waiter *waiter = desk_queues(&desk, 2, "k");
    release(&desk, 2);
    expect_told(waiter, STATUS_CANCELLED, "a waiter whose transaction has ended");
    expect_holder(&desk, 1, "k", "after a waiter has left");
    desk_close(&desk);
}

TEST("locks", 0, clear_drops_everything_and_tells_who_waits) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 2, "b");
    struct waiter *waiters[3];
    waiters[0] = desk_queues(&desk, 2, "a");
    waiters[1] = desk_queues(&desk, 3, "a");
    waiters[2] = desk_queues(&desk, 3, "b");
    lock_table_clear(desk.table);
    for (size_t i = 0; i < ARRAY_LEN(waiters); i++)
        expect_told(waiters[i], STATUS_NOT_LEADER, "a waiter at a leader that has stepped down");
    assert_int_equal(0, lock_table_locks(desk.table) + lock_table_waiters(desk.table));
    desk_close(&desk);
}

TEST("locks", 1, the_victim_of_a_deadlock_lets_go_and_the_other_goes_on) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 2, "b");
    desk_queues(&desk, 1, "b");
    struct waiter *victim = desk_is_refused(&desk, 2, "a", "1 holds a and waits for 2");
    release(&desk, 2);
    expect_holder(&desk, 1, "b", "after the victim has released the lock");
    assert_int_equal(0, victim->answers);
    desk_close(&desk);
}

TEST("locks", 1, sixty_four_transactions_take_turns_at_one_row) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "hot");
    for (uint64_t txn = 2; txn <= 64; txn++)
        desk_queues(&desk, txn, "hot");
    for (uint64_t txn = 1; txn <= 64; txn++) {
        expect_holder(&desk, txn, "hot", "when all before it have released the lock");
        release(&desk, txn);
    }
    desk_close(&desk);
}

RANDOM_TEST("locks", 2, random_requests_never_end_with_everyone_waiting) {
    enum { TXNS = 8, KEYS = 5, STEPS = 20000 };
    static const char *const keys[KEYS] = {"a", "b", "c", "d", "e"};
    struct desk desk;
    struct prng prng;
    desk_open(&desk, 100);
    prng_seed(&prng, 11);
    for (int step = 0; step < STEPS; step++) {
        uint64_t n = prng_below(&prng, TXNS);
        struct waiter *waiter = &desk.waiters[n];
        if (waiter->wait.lock != NULL) continue; /* it waits: its coroutine would do nothing */
        if (prng_below(&prng, 4) == 0 ||
            desk_ask(&desk, n + 1, keys[prng_below(&prng, KEYS)], waiter) == STATUS_DEADLOCK)
            release(&desk, n + 1);
        lock_table_check_invariants(desk.table);
        if (lock_table_waiters(desk.table) >= TXNS)
            fail_msg("all %d transactions wait for each other, and none was rejected", TXNS);
    }
    for (uint64_t txn = 1; txn <= TXNS; txn++)
        release(&desk, txn);
    assert_int_equal(0, lock_table_locks(desk.table));
    desk_close(&desk);
}
