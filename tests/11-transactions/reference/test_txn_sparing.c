/* test_txn_sparing.c - fences that spare open READ COMMITTED transactions, and commits that keep
 * newer versions. The keys with the prefix "t" lie in two ranges. */
#include "harness.h"
#include "node_borders.h"
#include "prepare_fixture.h"
#include "txn_bulk.h"
#include "txn_locks.h"

#define PREFIX SLICE_LITERAL("t")

static void run_on_three_ranges(void (*body)(void *node)) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"g", "t5"}});
    node_spawn(&node, body, &node);
    node_run(&node);
    node_stop(&node);
}

static hlc_timestamp fix_snapshot(struct txn *txn) {
    char value[16];
    assert_status(STATUS_NOT_FOUND, get(txn, "a", TXN_LOOSE, value));
    return txn_read_timestamp(txn);
}

/* Begins a statement with a descriptor that is current. */
static void begin_statement(struct txn *txn, uint64_t version) {
    txn_read_at(txn, 0);
    txn_expect_version(txn, PREFIX, version, fix_snapshot(txn));
}

static struct txn *begin_writer(struct node *node, enum txn_isolation isolation) {
    struct txn *txn = node_begin(node);
    txn_isolate(txn, isolation);
    txn_enable_lock_modes(txn);
    begin_statement(txn, 1);
    assert_status(STATUS_OK, put(txn, "t1", "1"));
    return txn;
}

static void commit_and_free(struct txn *txn, enum status expected) {
    assert_status(expected, txn_commit(txn, NULL));
    txn_free(txn);
}

static hlc_timestamp raise_sparing(struct node *node, hlc_timestamp spares_since) {
    struct txn *txn = node_begin(node);
    txn_raise_sparing_fence(txn, PREFIX, spares_since);
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    hlc_timestamp raised_at = txn_commit_timestamp(txn);
    txn_free(txn);
    return raised_at;
}

static void write_alone(struct node *node, const char *key, const char *value) {
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK,
                  value ? put(txn, key, value) : txn_delete(txn, slice_of_string(key), NULL));
    commit_and_free(txn, STATUS_OK);
}

/* ---- sparing -------------------------------------------------------------------------------- */

static void pass_a_fence(void *node) {
    struct txn *spared = begin_writer(node, TXN_READ_COMMITTED);
    struct txn *strict = begin_writer(node, TXN_SERIALIZABLE);
    hlc_timestamp raised_at = raise_sparing(node, TXN_SPARES_ALL);
    commit_and_free(strict, STATUS_CONFLICT);
    assert_status(STATUS_OK, txn_commit(spared, NULL));
    assert_true(txn_fence_since(spared, PREFIX) < raised_at);
    txn_free(spared);
}

TEST("11", 1, only_read_committed_passes_a_fence_and_passing_confirms_no_descriptor) {
    run_on_three_ranges(pass_a_fence);
}

static void meet_the_second_fence(void *node) {
    char value[16];
    struct txn *old = begin_writer(node, TXN_READ_COMMITTED);
    hlc_timestamp announced_at = raise_sparing(node, TXN_SPARES_ALL);
    struct txn *later = begin_writer(node, TXN_READ_COMMITTED);
    txn_read_at(old, 0);
    assert_status(STATUS_CONFLICT, get(old, "t2", 0, value));
    assert_true(txn_resume_outdated(old));
    begin_statement(old, 2);
    assert_status(STATUS_NOT_FOUND, get(old, "t2", 0, value));
    (void)raise_sparing(node, announced_at);
    commit_and_free(old, STATUS_CONFLICT);
    commit_and_free(later, STATUS_OK);
}

TEST("11", 1, a_fence_fails_writes_older_than_it_spares_even_after_a_change_of_descriptor) {
    run_on_three_ranges(meet_the_second_fence);
}

static void lock_a_newer_row(void *node) {
    char value[16], rows[SCAN_TEXT_MAX];
    struct txn *by_key = begin_writer(node, TXN_READ_COMMITTED);
    struct txn *by_scan = begin_writer(node, TXN_READ_COMMITTED);
    struct txn *if_free = begin_writer(node, TXN_READ_COMMITTED);
    (void)raise_sparing(node, TXN_SPARES_ALL);
    write_alone(node, "t7", "new");
    assert_status(STATUS_CONFLICT, get(by_key, "t7", TXN_FOR_UPDATE, value));
    commit_and_free(by_key, STATUS_CONFLICT);
    struct txn_scan span = {.start = SLICE_LITERAL("t6"), .flags = TXN_FOR_UPDATE};
    assert_status(STATUS_CONFLICT, scan(by_scan, &span, rows));
    commit_and_free(by_scan, STATUS_CONFLICT);
    struct arena arena = {0};
    struct txn_free_row row;
    struct slice key = SLICE_LITERAL("t8");
    size_t tried;
    write_alone(node, "t8", "new");
    assert_status(STATUS_CONFLICT, txn_lock_free(if_free, &key, 1, 1, &arena, &row, &tried, NULL));
    txn_free(if_free);
    arena_deinit(&arena);
}

TEST("11", 1, an_old_statement_cannot_lock_a_row_that_is_newer_than_the_fence) {
    run_on_three_ranges(lock_a_newer_row);
}

static void mix_two_versions(void *node) {
    struct txn *txn = node_begin(node);
    txn_isolate(txn, TXN_READ_COMMITTED);
    txn_enable_lock_modes(txn);
    begin_statement(txn, 1);
    hlc_timestamp since = txn_read_timestamp(txn);
    txn_expect_version(txn, PREFIX, 2, raise_sparing(node, TXN_SPARES_ALL));
    assert_status(STATUS_OK, put(txn, "t1", "1"));
    txn_expect_version(txn, PREFIX, 1, since);
    commit_and_free(txn, STATUS_CONFLICT);
}

TEST("11", 1, no_fence_spares_a_statement_that_wrote_while_it_saw_two_versions) {
    run_on_three_ranges(mix_two_versions);
}

static void undo_a_fence(void *node) {
    for (int undoes = 0; undoes < 2; undoes++) {
        struct txn *writer = begin_writer(node, TXN_READ_COMMITTED), *change = node_begin(node);
        txn_raise_sparing_fence(change, PREFIX, TXN_SPARES_ALL);
        txn_savepoint_id savepoint = txn_savepoint(change);
        txn_raise_fence(change, PREFIX);
        txn_rollback_to(change, undoes ? savepoint : txn_savepoint(change));
        assert_true(txn_has_writes(change));
        commit_and_free(change, STATUS_OK);
        commit_and_free(writer, undoes ? STATUS_OK : STATUS_CONFLICT);
    }
}

TEST("11", 1, the_strictest_fence_counts_unless_it_is_rolled_back) {
    run_on_three_ranges(undo_a_fence);
}

/* ---- keeping newer versions ----------------------------------------------------------------- */

static void write_around_newer(void *node) {
    static const char *const keys[] = {"t1", "t2", "t3", "t4", "t7", "t8"};
    char rows[SCAN_TEXT_MAX], expected[SCAN_TEXT_MAX];
    struct txn *batch = node_begin(node);
    (void)fix_snapshot(batch);
    txn_keep_newer_versions(batch);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        assert_status(STATUS_OK, put(batch, keys[i], "old"));
    write_alone(node, "t15", "new");
    write_alone(node, "t2", "new");
    write_alone(node, "t3", NULL);
    write_alone(node, "t8", NULL);
    commit_and_free(batch, STATUS_OK);

    struct txn *reader = node_begin(node);
    assert_status(STATUS_OK, scan(reader, &(struct txn_scan){.start = PREFIX}, rows));
    assert_status(STATUS_OK, put(reader, "t1", "old"));
    assert_status(STATUS_OK, put(reader, "t15", "new"));
    assert_status(STATUS_OK, put(reader, "t2", "new"));
    assert_status(STATUS_OK, txn_delete(reader, SLICE_LITERAL("t3"), NULL));
    assert_status(STATUS_OK, put(reader, "t4", "old"));
    assert_status(STATUS_OK, put(reader, "t7", "old"));
    assert_status(STATUS_OK, txn_delete(reader, SLICE_LITERAL("t8"), NULL));
    assert_status(STATUS_OK, scan(reader, &(struct txn_scan){.start = PREFIX}, expected));
    assert_string_equal(expected, rows);
    txn_free(reader);
}

TEST("11", 1, a_batch_skips_the_keys_that_were_written_or_deleted_after_its_snapshot) {
    run_on_three_ranges(write_around_newer);
}
