/* test_txn_collect.c - transactions whose moment is so long ago that its versions are gone, and
 * those for whose writes there is no room. */
#include <stdio.h>

#include "harness.h"
#include "rpc.h"
#include "txn_fixture.h"

/* Everything that only reads before the last commit need goes. */
static void collect(struct node *node) {
    node->ranges->mvcc.threshold.allowed = store_applied_timestamp(node->ranges->mvcc.store);
    struct request request = node_request(node);
    struct buf reply = BUF_INIT;
    struct error error;
    assert_ok(kv_await(node->kv,
                       &(struct kv_call){.command = MVCC_COLLECT,
                                         .payload = SLICE_EMPTY,
                                         .idempotent = true,
                                         .request = request},
                       &reply, &error),
              &error);
    buf_deinit(&reply);
}

static void delete_alone(struct node *node, const char *key) {
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, txn_delete(txn, slice_of_string(key), NULL));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

/* Reads "a", then "b" is deleted without a trace, then `next` is done. */
static void be_overtaken(struct node *node, enum status (*next)(struct txn *txn)) {
    char value[16];
    put_alone(node, "a", "1");
    put_alone(node, "b", "1");
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, get(txn, "a", 0, value));
    delete_alone(node, "b");
    collect(node);
    assert_status(STATUS_CONFLICT, next(txn));
    assert_status(STATUS_CONFLICT, txn_state(txn));
    txn_free(txn);
}

static enum status read_plainly(struct txn *txn) {
    char value[16];
    return get(txn, "b", 0, value);
}

static enum status read_with_lock(struct txn *txn) {
    char value[16];
    return get(txn, "b", TXN_FOR_UPDATE, value);
}

static enum status read_rows(struct txn *txn) {
    char rows[SCAN_TEXT_MAX];
    return scan(txn, &(struct txn_scan){0}, rows);
}

static enum status read_rows_with_locks(struct txn *txn) {
    char rows[SCAN_TEXT_MAX];
    return scan(txn, &(struct txn_scan){.flags = TXN_FOR_UPDATE}, rows);
}

static void try_all(void *arg) {
    be_overtaken(arg, read_plainly);
    be_overtaken(arg, read_with_lock);
    be_overtaken(arg, read_rows);
    be_overtaken(arg, read_rows_with_locks);
}

TEST("9", 0, whoever_reads_at_a_moment_whose_versions_are_gone_is_told_to_begin_anew) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, try_all, &node);
    node_run(&node);
    node_stop(&node);
}

static void commit_on_a_row_that_is_gone(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "a", "1");
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, get(txn, "a", 0, value));
    delete_alone(node, "a");
    put_alone(node, "x", "pushes the deletion out of the ring");
    put_alone(node, "y", "and this one, too");
    collect(node);
    assert_status(STATUS_OK, put(txn, "b", "copy of a"));
    assert_status(STATUS_CONFLICT, txn_commit(txn, NULL));
    txn_free(txn);
}

TEST("9", 2, a_commit_notices_the_deletion_of_what_it_read_though_no_trace_is_left) {
    struct node node;
    node_start(&node, &(struct node_options){.remembered_writes = 1});
    node_spawn(&node, commit_on_a_row_that_is_gone, &node);
    node_run(&node);
    node_stop(&node);
}

/* Each statement reads at a new moment, and rows that are locked do not change. */
static void update_row_after_row(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "a", "1");
    struct txn *txn = node_begin(node);
    txn_isolate(txn, TXN_READ_COMMITTED);
    assert_status(STATUS_OK, get(txn, "a", TXN_FOR_UPDATE, value));
    assert_status(STATUS_OK, put(txn, "a", "2"));
    put_alone(node, "b", "1");
    put_alone(node, "b", "2");
    delete_alone(node, "none");
    collect(node);
    txn_read_at(txn, 0);
    assert_status(STATUS_OK, get(txn, "b", TXN_FOR_UPDATE, value));
    assert_string_equal("2", value);
    assert_status(STATUS_OK, put(txn, "b", "3"));
    collect(node);
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

TEST("9", 0, at_read_committed_a_transaction_may_take_longer_than_old_versions_are_kept) {
    struct node node;
    node_start(&node, &(struct node_options){.remembered_writes = 1});
    node_spawn(&node, update_row_after_row, &node);
    node_run(&node);
    node_stop(&node);
}

/* ---- refused for lack of room --------------------------------------------------------------- */

static struct {
    struct replicator_ops usual, full;
    struct env *env;
    struct proposal *refused;
    struct env_task answer;
} disk;

static void answer_refused(void *arg) {
    (void)arg;
    disk.refused->done(disk.refused, STATUS_NO_SPACE, 0);
}

static void propose_on_full_disk(struct replicator *self, struct proposal *proposal) {
    if (proposal->makes_room) {
        disk.usual.propose(self, proposal);
        return;
    }
    proposal->refusal = STATUS_NO_SPACE;
    disk.refused = proposal;
    disk.answer = (struct env_task){.callback = answer_refused};
    env_post(disk.env, &disk.answer);
}

static void fill_disk(struct node *node) {
    struct replicator *replicator = solo_replicator_replicator(node->ranges->solo);
    disk.usual = disk.full = *replicator->ops;
    disk.full.propose = propose_on_full_disk;
    disk.env = node->env;
    replicator->ops = &disk.full;
}

static void write_on_a_full_disk(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "a", "1");
    fill_disk(node);
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "a", "too much"));
    assert_status(STATUS_NO_SPACE, txn_commit(txn, NULL));
    txn_free(txn);

    txn = node_begin(node);
    assert_status(STATUS_OK, get(txn, "a", 0, value));
    assert_string_equal("1", value);
    assert_status(STATUS_OK, txn_delete(txn, SLICE_LITERAL("a"), NULL));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

TEST("9", 0, a_row_can_be_deleted_on_a_full_disk_after_its_update_was_refused) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, write_on_a_full_disk, &node);
    node_run(&node);
    node_stop(&node);
}

static void count_on_what_was_not_replaced(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "a", "1");
    put_alone(node, "b", "1");
    struct txn *reader = node_begin(node);
    assert_status(STATUS_OK, get(reader, "a", 0, value));
    fill_disk(node);
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "a", "2"));
    assert_status(STATUS_NO_SPACE, txn_commit(txn, NULL));
    txn_free(txn);

    assert_status(STATUS_OK, txn_delete(reader, SLICE_LITERAL("b"), NULL));
    assert_status(STATUS_OK, txn_commit(reader, NULL));
    txn_free(reader);
}

TEST("9", 0, a_write_that_was_refused_changes_nothing_for_those_who_have_read_its_key) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, count_on_what_was_not_replaced, &node);
    node_run(&node);
    node_stop(&node);
}

/* ---- a validation that walks over the whole range
 * --------------------------------------------- */

static void write_many(struct node *node, char first, int count) {
    char key[16];
    struct txn *txn = node_begin(node);
    for (int i = 0; i < count; i++) {
        snprintf(key, sizeof(key), "%c%06d", first, i);
        assert_status(STATUS_OK, put(txn, key, "1"));
    }
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

/* Reads all rows. Then others write more than the ring remembers, and perhaps `late`, too. */
static enum status commit_after_long_scan(struct node *node, const char *late) {
    const struct txn_row *rows;
    size_t count;
    struct txn *txn = node_begin(node);
    struct txn_cursor *cursor = txn_scan_open(
        txn, &(struct txn_scan){.start = SLICE_LITERAL("a"), .end = SLICE_LITERAL("b")});
    do
        assert_status(STATUS_OK, txn_scan_next(cursor, &rows, &count, NULL));
    while (count > 0);
    txn_scan_close(cursor);
    if (late) put_alone(node, late, "1");
    write_many(node, 'x', 2000);
    assert_status(STATUS_OK, put(txn, "z", "1"));
    const struct counter *lane_runs =
        metrics_counter(node->metrics, "cairn_store_lane_evaluations_total", "");
    uint64_t before = lane_runs->value;
    enum status status = txn_commit(txn, NULL);
    assert_int_equal(1, lane_runs->value - before);
    txn_free(txn);
    return status;
}

static void validate_long_scans(void *node) {
    write_many(node, 'a', MVCC_LOOKS_ON_LOOP_MAX + 100);
    assert_status(STATUS_OK, commit_after_long_scan(node, NULL));
    assert_status(STATUS_CONFLICT, commit_after_long_scan(node, "az"));
}

TEST("9", 0, a_long_scan_is_validated_once_and_not_on_the_loop) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, validate_long_scans, &node);
    node_run(&node);
    node_stop(&node);
}
