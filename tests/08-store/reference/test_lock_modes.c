/* Shared lock modes and partial release, in the lock table. */
#include "harness.h"
#include "lock_table.h"
#include "prng.h"

enum { TXNS = 6, KEYS = 3, MAX_LOCKS = 1000, TIMEOUT_NS = 1000 };

static struct txn_id id_of(uint64_t txn) { return (struct txn_id){txn + 1, txn}; }

static void ignore_answer(struct lock_wait *wait, enum status status) { (void)wait, (void)status; }

static enum status try_mode(struct lock_table *table, uint64_t txn, enum lock_mode mode,
                            uint64_t number) {
    struct lock_request request = {id_of(txn), mode, number};
    return lock_table_request(table, request, SLICE_LITERAL("k"), 0, NULL);
}

TEST("2", 1, an_upgrade_can_be_undone_after_a_split) {
    struct lock_table *table = lock_table_new(TIMEOUT_NS, MAX_LOCKS);
    struct lock_table *heir = lock_table_new(TIMEOUT_NS, MAX_LOCKS);
    assert_status(STATUS_OK, try_mode(table, 1, LOCK_SHARE, 1));
    assert_status(STATUS_OK, try_mode(table, 1, LOCK_UPDATE, 2));
    lock_table_move(table, SLICE_LITERAL("a"), heir);
    assert_status(STATUS_WOULD_BLOCK, try_mode(heir, 2, LOCK_SHARE, 1));
    lock_table_unlock(heir, (struct lock_selection){id_of(1), 2, 2}, 0);
    assert_status(STATUS_OK, try_mode(heir, 2, LOCK_SHARE, 2));
    assert_status(STATUS_WOULD_BLOCK, try_mode(heir, 2, LOCK_UPDATE, 3));
    lock_table_free(table);
    lock_table_free(heir);
}

TEST("2", 2, random_requests_wait_only_for_conflicts_and_never_all_at_once) {
    struct lock_table *table = lock_table_new(TIMEOUT_NS, MAX_LOCKS);
    struct lock_wait waits[TXNS] = {0};
    struct slice keys[TXNS] = {0};
    struct prng prng;
    size_t deadlocks = 0;
    prng_seed(&prng, 1);
    for (uint64_t step = 20; step < 50000; step++) {
        uint64_t txn = prng_below(&prng, TXNS), action = prng_below(&prng, 8);
        struct lock_selection recent = {id_of(txn), step - 20, step};
        struct lock_request request = {id_of(txn),
                                       (enum lock_mode)prng_below(&prng, LOCK_KEY_WRITE + 1), step};
        if (waits[txn].lock) continue;
        waits[txn].done = ignore_answer;
        keys[txn] = slice_of(&"abc"[prng_below(&prng, KEYS)], 1);
        if (action == 0) lock_table_release(table, id_of(txn), 0);
        if (action == 1) lock_table_unlock(table, recent, 0);
        if (action == 2) lock_table_unlock_key(table, recent, keys[txn], NULL, 0);
        if (action > 2)
            deadlocks +=
                lock_table_request(table, request, keys[txn], 0, &waits[txn]) == STATUS_DEADLOCK;
        lock_table_check_invariants(table);
        assert_true(lock_table_waiters(table) < TXNS);
        for (size_t i = 0; i < TXNS; i++)
            if (waits[i].lock) assert_true(lock_table_conflicts(table, waits[i].request, keys[i]));
    }
    assert_true(deadlocks > 0);
    lock_table_clear(table);
    lock_table_free(table);
}
