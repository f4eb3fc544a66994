/* The locks of a retired transaction are gone for everybody, although they are freed later. */
#include <stdio.h>

#include "env_sim.h"
#include "harness.h"
#include "lock_retire.h"
#include "lock_span.h"
#include "prng.h"
#include "threshold.h"

enum { TXNS = 6, KEYS = 5, MANY = 1000, TIMEOUT_NS = 1000 };

static struct txn_id id_of(uint64_t txn) { return (struct txn_id){txn + 1, txn}; }

static void note_answer(struct lock_wait *wait, enum status status) {
    *(enum status *)wait->arg = status;
}

static enum status request(struct lock_table *table, uint64_t txn, enum lock_mode mode, int key,
                           struct lock_wait *wait) {
    char text[16];
    (void)snprintf(text, sizeof(text), "%d", key);
    return lock_table_request(table, (struct lock_request){id_of(txn), mode, 1},
                              slice_of_string(text), 0, wait);
}

static struct sim *sim;
static struct env *env;

static struct lock_table *open_table(size_t max_locks) {
    sim = sim_new(&(struct sim_options){.seed = 1});
    env = sim_env(sim, sim_add(sim, NULL, NULL));
    return lock_table_new(TIMEOUT_NS, max_locks);
}

static void close_table(struct lock_table *table) {
    lock_table_clear(table);
    lock_table_free(table);
    sim_free(sim);
}

TEST("2", 1, a_full_table_has_room_for_as_many_locks_as_were_retired) {
    struct lock_table *table = open_table(MANY);
    for (uint64_t txn = 0; txn < 3; txn++) {
        for (int key = 0; key < MANY; key++)
            assert_status(STATUS_OK, request(table, txn, LOCK_UPDATE, key, NULL));
        assert_status(STATUS_BUSY, request(table, txn, LOCK_UPDATE, MANY, NULL));
        lock_table_retire(table, id_of(txn), env);
        assert_true(lock_table_sweep(table, 0)); /* the release has not freed them */
        assert_int_equal(0, lock_table_locks(table));
        assert_true(lock_table_is_empty(table));
        lock_table_check_invariants(table);
    }
    assert_true(lock_table_sweep(table, MANY - 1));
    assert_false(lock_table_sweep(table, 1));
    close_table(table);
}

TEST("2", 1, waiters_get_their_locks_at_once_and_receipts_end) {
    struct lock_table *table = open_table(2 * MANY);
    for (int key = 0; key < MANY; key++)
        assert_status(STATUS_OK, request(table, 0, LOCK_SHARE, key, NULL));
    assert_status(STATUS_OK, request(table, 0, LOCK_UPDATE, 7, NULL));
    struct slice key = SLICE_LITERAL("7");
    lock_table_give_receipt(table, (struct lock_request){id_of(0), LOCK_SHARE, 1}, key, SLICE_EMPTY,
                            0);
    enum status answers[] = {STATUS_WOULD_BLOCK, STATUS_WOULD_BLOCK};
    struct lock_wait first = {.done = note_answer, .arg = &answers[0]};
    struct lock_wait second = {.done = note_answer, .arg = &answers[1]};
    assert_status(STATUS_WOULD_BLOCK, request(table, 1, LOCK_UPDATE, 7, &first));
    assert_status(STATUS_WOULD_BLOCK, request(table, 2, LOCK_UPDATE, 7, &second));
    lock_table_retire(table, id_of(0), env);
    assert_status(STATUS_OK, answers[0]);
    assert_status(STATUS_WOULD_BLOCK, answers[1]);
    assert_false(lock_table_has_receipt(table, id_of(0), 1, key, key));
    lock_table_retire(table, id_of(1), env);
    assert_status(STATUS_OK, answers[1]);
    close_table(table);
}

TEST("2", 2, under_random_requests_nobody_waits_for_a_retired_holder) {
    struct lock_table *table = open_table(MANY);
    struct thresholds thresholds = {.values[THRESHOLD_RETIRED_LOCKS] = 1};
    thresholds_install(env, &thresholds);
    struct lock_wait waits[TXNS] = {0};
    struct lock_info locks[MANY];
    enum status answer;
    struct prng prng;
    prng_seed(&prng, 1);
    for (int step = 0; step < 20000; step++) {
        uint64_t txn = prng_below(&prng, TXNS);
        enum lock_mode mode = (enum lock_mode)prng_below(&prng, LOCK_KEY_WRITE + 1);
        if (prng_below(&prng, 6) == 0) {
            lock_table_retire(table, id_of(txn), env);
            assert_false(lock_table_knows(table, id_of(txn)));
        } else if (!waits[txn].lock) {
            waits[txn] = (struct lock_wait){.done = note_answer, .arg = &answer};
            answer = request(table, txn, mode, (int)prng_below(&prng, KEYS), &waits[txn]);
        }
        lock_table_check_invariants(table);
        for (size_t i = 0, count = lock_table_list(table, locks, MANY); i < count; i++)
            if (txn_id_is_set(locks[i].blocker))
                assert_true(lock_table_holds(table, locks[i].blocker, locks[i].key));
    }
    assert_true(thresholds.reached[THRESHOLD_RETIRED_LOCKS] > 100);
    close_table(table);
}
