/* test_txn_pieces.c - a large transaction commits in pieces, and still as a whole. */
#include <stdio.h>

#include "harness.h"
#include "leader_commands.h"
#include "pieces_scene.h"
#include "rpc.h"
#include "txn.pb-c.h"

static enum status write_all(struct txn *txn) {
    for (int row = 0; row < ROWS; row++)
        assert_status(STATUS_OK, put(txn, key_of(row), "new value"));
    enum status status = txn_commit(txn, NULL);
    txn_free(txn);
    return status;
}

static void expect_all(struct scene *scene, const char *expected) {
    char value[16];
    pause_for(scene, 6 * NS_PER_S);
    assert_int_equal(0, store_status(scene->node.ranges[0].mvcc.store).undecided);
    for (int row = 0; row < ROWS; row++)
        assert_string_equal(expected, get_alone(&scene->node, key_of(row), value));
}

static void commit_slowly(void *arg) {
    struct scene *scene = arg;
    scene->committed = write_all(begin(scene, 20 * NS_PER_S));
}

static void watch_the_window(void *arg) {
    struct scene *scene = arg;
    range_kv_delay(scene->kv, 10 * NS_PER_MS);
    node_spawn(&scene->node, commit_slowly, scene);
    pause_for(scene, 15 * NS_PER_MS);
    assert_in_range(store_status(scene->node.ranges[0].mvcc.store).undecided, 1, WINDOW);
    expect_all(scene, "new value");
    assert_status(STATUS_OK, scene->committed);
    assert_int_equal(2 * ROWS, scene->messages);
}
TEST("11", 0, a_large_commit_reaches_its_leader_a_few_pieces_at_a_time) {
    play(watch_the_window, INT32_MAX, PIECE_BYTES);
}

static void die_on_the_way(void *arg) {
    struct scene *scene = arg;
    (void)!write_all(begin(scene, 100 * NS_PER_MS)); /* what became of it is read back */
    expect_all(scene, scene->messages_max >= ROWS ? "new value" : "");
}
TEST("11", 1, a_gateway_that_dies_after_any_piece_leaves_all_or_nothing) {
    for (int messages = 0; messages <= 2 * ROWS; messages++)
        play(die_on_the_way, messages, PIECE_BYTES);
}

static void cancel_on_the_way(void *arg) {
    struct scene *scene = arg;
    struct co *gateway;
    range_kv_delay(scene->kv, 10 * NS_PER_MS);
    assert_status(STATUS_OK, co_spawn(scene->node.pool, commit_slowly, scene, &gateway));
    pause_for(scene, 5 * NS_PER_MS);
    co_cancel(gateway);
    expect_all(scene, "");
    assert_status(STATUS_UNKNOWN_OUTCOME, scene->committed);
}
TEST("11", 0, a_cancelled_commit_packs_no_more_pieces_from_its_freed_transaction) {
    play(cancel_on_the_way, INT32_MAX, PIECE_BYTES);
}

static void count_names(void *arg) {
    struct scene *scene = arg;
    struct buf reply = BUF_INIT;
    struct arena arena;
    arena_init(&arena, 0);
    assert_status(STATUS_OK, write_all(begin(scene, NS_PER_S)));
    struct kv_call call = {.command = TXN_UNDECIDED, .request = node_request(&scene->node)};
    assert_status(STATUS_OK, kv_await(scene->node.kv, &call, &reply, NULL));
    const Cairn__TxnUndecidedReply *list = (Cairn__TxnUndecidedReply *)rpc_unpack(
        &cairn__txn_undecided_reply__descriptor, buf_slice(&reply), &arena);
    assert_int_equal(ROWS, list->n_entries);
    size_t names = 0;
    for (size_t i = 0; i < ROWS; i++)
        names += list->entries[i]->n_participants;
    assert_in_range(names, ROWS, 3 * ROWS);
    arena_deinit(&arena);
    buf_deinit(&reply);
    expect_all(scene, "new value");
}
TEST("11", 0, many_participants_do_not_each_carry_the_names_of_all_others) {
    play(count_names, ROWS, PIECE_BYTES); /* no DECIDE arrives */
}

static void read_across_the_pieces(void *arg) {
    struct scene *scene = arg;
    char rows[SCAN_TEXT_MAX];
    struct txn *txn = begin(scene, NS_PER_S);
    assert_status(STATUS_OK, scan(txn, &(struct txn_scan){0}, rows));
    put_alone(&scene->node, "r17 and a half", "phantom");
    assert_status(STATUS_CONFLICT, write_all(txn));
    expect_all(scene, "");
    txn = begin(scene, NS_PER_S);
    assert_status(STATUS_OK, scan(txn, &(struct txn_scan){0}, rows));
    assert_status(STATUS_OK, write_all(txn));
    expect_all(scene, "new value");
}
TEST("11", 2, a_scan_across_the_pieces_is_validated_in_each_of_them) {
    play(read_across_the_pieces, INT32_MAX, PIECE_BYTES);
}

/* As a migration does, which changes a table and fills it. */
static struct txn *begin_migration(struct scene *scene) {
    struct txn *txn = begin(scene, 20 * NS_PER_S);
    txn_expect_fence(txn, SLICE_LITERAL("r"), scene->node.tickets->known);
    txn_raise_fence(txn, SLICE_LITERAL("r"));
    return txn;
}

static void migrate_twice_at_once(void *arg) {
    struct scene *scene = arg;
    put_alone(&scene->node, "a", "so that a ticket is known");
    struct txn *first = begin_migration(scene), *second = begin_migration(scene);
    assert_status(STATUS_OK, write_all(first));
    expect_all(scene, "new value");
    assert_int_equal(2 * ROWS, scene->messages);
    assert_status(STATUS_CONFLICT, write_all(second));
}
TEST("11", 0, a_large_commit_that_raises_a_fence_is_cut_too_and_outdates_its_rival) {
    play(migrate_twice_at_once, INT32_MAX, PIECE_BYTES);
}

static enum message_fate lose_a_piece_and_the_release(void *arg, uint32_t command, size_t range) {
    struct scene *scene = arg;
    (void)range;
    bool is_last_piece = command == TXN_PREPARE && ++scene->messages == ROWS;
    return is_last_piece || command == TXN_RELEASE ? MESSAGE_IS_LOST : MESSAGE_ARRIVES;
}

static void abort_with_a_lock(void *arg) {
    struct scene *scene = arg;
    char value[16];
    range_kv_judge(scene->kv, lose_a_piece_and_the_release, scene);
    struct txn *txn = begin(scene, 20 * NS_PER_S);
    assert_status(STATUS_NOT_FOUND, get(txn, "r00", TXN_FOR_UPDATE, value));
    assert_status(STATUS_UNAVAILABLE, write_all(txn));
    pause_for(scene, 100 * NS_PER_MS);
    struct store_status status = store_status(scene->node.ranges[0].mvcc.store);
    assert_int_equal(0, status.undecided);
    assert_int_equal(1, status.locks);
}
TEST("11", 0, an_aborted_attempt_leaves_the_row_locks_for_the_next_one) {
    play(abort_with_a_lock, INT32_MAX, PIECE_BYTES);
}

/* Twelve pieces of a megabyte need four trips of half a second. */
static void take_two_seconds(void *arg) {
    struct scene *scene = arg;
    static const uint8_t megabyte[1024 * 1024 - 128 - 3];
    range_kv_delay(scene->kv, 500 * NS_PER_MS);
    struct txn *txn = begin(scene, 20 * NS_PER_S);
    for (int row = 0; row < 12; row++)
        assert_status(STATUS_OK, txn_put(txn, slice_of_string(key_of(row)),
                                         slice_of(megabyte, sizeof(megabyte)), NULL));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
    pause_for(scene, 6 * NS_PER_S);
    assert_int_equal(2 * 12, scene->messages); /* at the first attempt */
}
TEST("11", 0, a_commit_of_many_megabytes_is_not_abandoned_after_a_second) {
    play(take_two_seconds, INT32_MAX, 0);
}

enum { MANY_ROWS = 12000 };

static void commit_many_rows(void *arg) {
    struct scene *scene = arg;
    struct txn *txn = begin(scene, 20 * NS_PER_S);
    char key[8];
    for (int row = 0; row < MANY_ROWS; row++) {
        snprintf(key, sizeof(key), "r%05d", row);
        assert_status(STATUS_OK, put(txn, key, "v"));
    }
    scene->committed = txn_commit(txn, NULL);
    txn_free(txn);
}

static enum message_fate lose_decisions(void *arg, uint32_t command, size_t range) {
    (void)arg, (void)range;
    return command == TXN_DECIDE ? MESSAGE_IS_LOST : MESSAGE_ARRIVES;
}

static void change_leader_twice(void *arg) {
    struct scene *scene = arg;
    struct store *store = scene->node.ranges[0].mvcc.store;
    struct solo_replicator *solo = scene->node.ranges[0].solo;
    char value[16];
    range_kv_judge(scene->kv, lose_decisions, NULL);
    commit_many_rows(scene);
    assert_status(STATUS_OK, scene->committed);
    struct store_status before = store_status(store);
    for (int i = 0; i < 2; i++) { /* the first new leader does not finish */
        solo_replicator_depose(solo, false);
        assert_int_equal(0, store_status(store).latches);
        solo_replicator_lead(solo);
        assert_in_range(store_status(store).undecided, 1, before.undecided - 1);
    }
    while (store_status(store).undecided < before.undecided) {
        assert_false(store_leads(store, NULL));
        assert_status(STATUS_OK, co_yield());
    }
    assert_true(store_leads(store, NULL));
    assert_int_equal(before.undecided, store_status(store).undecided);
    assert_int_equal(before.latches, store_status(store).latches);
    store_check_invariants(store);
    assert_string_equal("v", get_alone(&scene->node, "r11999", value));
}
TEST("11", 0, a_new_leader_restores_many_latches_over_several_turns_and_serves_only_then) {
    play(change_leader_twice, INT32_MAX, 100000);
}
