/* test_txn_read_pieces.c - many reads are validated in pieces, and none of them is left out. */
#include <stdio.h>

#include "harness.h"
#include "leader_commands.h"
#include "range_kv.h"
#include "threshold.h"
#include "txn_locks.h"
#include "txn_stage.h"

enum { ROWS = 12, PIECE_READS = 2, PIECES = ROWS / PIECE_READS };

enum kind { POINT_READS, SCANS, ROW_LOCKS, EXISTENCE_CHECKS, KIND_COUNT };

static struct thresholds thresholds = {
    .values = {[THRESHOLD_COMMIT_PIECE_READS] = PIECE_READS, [THRESHOLD_LOOKUPS_PER_TURN] = 1}};
static int prepares, refreshes;

static const char *key_of(int row) {
    static char keys[ROWS][8];
    (void)snprintf(keys[row], sizeof(keys[row]), "r%02d", row);
    return keys[row];
}

static enum message_fate count_messages(void *arg, uint32_t command, size_t range) {
    (void)arg, (void)range;
    prepares += command == TXN_PREPARE;
    refreshes += command == TXN_REFRESH;
    return MESSAGE_ARRIVES;
}

static void read_row(struct txn *txn, enum kind kind, int row) {
    char end[8];
    (void)snprintf(end, sizeof(end), "%s+", key_of(row));
    struct txn_scan span = {.start = slice_of_string(key_of(row)), .end = slice_of_string(end)};
    unsigned flags = kind == ROW_LOCKS          ? txn_lock_flags(LOCK_SHARE)
                     : kind == EXISTENCE_CHECKS ? txn_lock_flags(LOCK_KEY_SHARE) | TXN_EXISTENCE
                                                : 0;
    if (kind == SCANS)
        assert_string_not_equal("", scans(txn, span));
    else
        assert_string_equal("1", reads(txn, key_of(row), flags));
}

/* Reads every row, and not in the order of the keys. */
static struct txn *reads_all(enum kind kind) {
    stage_open((struct node_options){.borders = {"s"}});
    thresholds_install(stage.env, &thresholds);
    for (int row = 0; row < ROWS; row++)
        somebody_writes(key_of(row), "1");
    struct txn *txn = begins();
    txn_enable_lock_modes(txn);
    if (kind >= ROW_LOCKS) txn_isolate(txn, TXN_READ_COMMITTED);
    for (int i = 0; i < 2 * ROWS; i++)
        read_row(txn, kind, i * 5 % ROWS);
    writes(txn, "r99", "written");
    prepares = refreshes = 0;
    range_kv_judge(stage.kv, count_messages, NULL);
    return txn;
}

static void expect_end(struct txn *txn, enum status status) {
    assert_status(status, commits(txn));
    expect_read(status == STATUS_OK ? "written" : NOTHING, "r99", "After the commit");
    stage_pass_ms(100);
    assert_int_equal(0, store_status(stage.ranges[0].mvcc.store).locks);
    stage_close();
}

TEST("11", 0, many_reads_reach_their_leader_in_pieces) {
    for (enum kind kind = 0; kind < KIND_COUNT; kind++) {
        expect_end(reads_all(kind), STATUS_OK);
        assert_in_range(prepares, PIECES, ROWS);
    }
    assert_true(thresholds.reached[THRESHOLD_LOOKUPS_PER_TURN] > 0);
}

/* The other writer takes no locks. */
TEST("11", 0, a_change_to_any_row_fails_the_commit) {
    for (enum kind kind = 0; kind < KIND_COUNT; kind++) {
        for (int row = 0; row < ROWS; row++) {
            struct txn *txn = reads_all(kind);
            somebody_writes(key_of(row), kind == EXISTENCE_CHECKS ? NULL : "2");
            if (kind < ROW_LOCKS && row % 3 == 0) stage_change_leader(0); /* empties the ring */
            expect_end(txn, STATUS_CONFLICT);
        }
    }
}

TEST("11", 0, a_row_that_only_has_to_exist_may_change) {
    struct txn *txn = reads_all(EXISTENCE_CHECKS);
    somebody_writes(key_of(3), "2");
    expect_end(txn, STATUS_OK);
}

TEST("11", 0, a_row_that_was_also_locked_for_its_value_may_not) {
    struct txn *txn = reads_all(EXISTENCE_CHECKS);
    read_row(txn, ROW_LOCKS, 3);
    somebody_writes(key_of(3), "2");
    expect_end(txn, STATUS_CONFLICT);
}

TEST("11", 0, lost_locks_fail_a_commit_in_pieces) {
    for (enum kind kind = ROW_LOCKS; kind < KIND_COUNT; kind++) {
        struct txn *txn = reads_all(kind);
        stage_change_leader(0);
        expect_end(txn, STATUS_CONFLICT);
    }
}

/* Locking a row that is newer than the snapshot refreshes all earlier reads. */
TEST("11", 0, a_refresh_in_pieces_finds_a_change_to_any_row) {
    for (int row = 0; row <= ROWS; row++) {
        struct txn *txn = reads_all(POINT_READS);
        somebody_writes("z", "new");
        if (row < ROWS) somebody_writes(key_of(row), "2");
        assert_string_equal(row < ROWS ? status_name(STATUS_CONFLICT) : "new",
                            reads(txn, "z", TXN_FOR_UPDATE));
        if (row == ROWS) assert_int_equal(PIECES, refreshes);
        stage_close();
    }
}
