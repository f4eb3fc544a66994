/* test_txn_large.c - deadlines and memory of very large transactions, which the exam leaves out. */
#include "pieces_scene.h"
#include "txn_buffer.h"
#include "txn_internal.h"

static enum status commit_megabytes(struct txn *txn) {
    static const uint8_t megabyte[1024 * 1024 - 128 - 3];
    for (int row = 0; row < 12; row++)
        assert_status(STATUS_OK, txn_put(txn, slice_of_string(key_of(row)),
                                         slice_of(megabyte, sizeof(megabyte)), NULL));
    enum status status = txn_commit(txn, NULL);
    txn_free(txn);
    return status;
}

static void outlast_the_deadline(void *arg) {
    struct scene *scene = arg;
    range_kv_delay(scene->kv, 500 * NS_PER_MS);
    assert_status(STATUS_OK, commit_megabytes(begin(scene, 1200 * NS_PER_MS)));
    pause_for(scene, 6 * NS_PER_S);
}
TEST("11", 0, the_deadline_of_a_large_commit_moves_with_each_answer) {
    play(outlast_the_deadline, INT32_MAX, 0);
}

static void conflict_in_the_first_piece(void *arg) {
    struct scene *scene = arg;
    char value[16];
    struct txn *txn = begin(scene, 20 * NS_PER_S);
    assert_status(STATUS_NOT_FOUND, get(txn, "r00", 0, value));
    put_alone(&scene->node, "r00", "newer");
    assert_status(STATUS_CONFLICT, commit_megabytes(txn));
    pause_for(scene, NS_PER_S);
    assert_int_equal(0, store_status(scene->node.ranges[0].mvcc.store).undecided);
    assert_in_range(scene->messages - 12, 1, 2 * WINDOW); /* every piece gets a DECIDE */
}
TEST("11", 0, a_large_commit_stops_preparing_at_the_first_refusal) {
    play(conflict_in_the_first_piece, INT32_MAX, 0);
}

static void put_many(struct txn *txn) {
    for (uint32_t row = 0; row < 60000; row++)
        assert_status(STATUS_OK, txn_put(txn, slice_of(&row, sizeof(row)), SLICE_EMPTY, NULL));
}

static void discard_many_rows(void *arg) {
    struct scene *scene = arg;
    char value[16];
    struct txn *txn = begin(scene, 20 * NS_PER_S);
    assert_status(STATUS_OK, put(txn, "kept", "v"));
    size_t kept_bytes = txn_buffer_bytes(txn);
    txn_savepoint_id savepoint = txn_savepoint(txn);
    put_many(txn);
    txn_rollback_to(txn, savepoint);
    assert_int_equal(kept_bytes, txn_buffer_bytes(txn));
    assert_status(STATUS_OK, get(txn, "kept", 0, value));
    put_many(txn);
    txn_free(txn);
    assert_non_null(scene->gateway->retired);
    pause_for(scene, NS_PER_S);
    assert_null(scene->gateway->retired);
}
TEST("11", 0, a_large_buffer_regains_the_room_of_undone_keys_and_is_freed_in_slices) {
    play(discard_many_rows, INT32_MAX, 0);
}
