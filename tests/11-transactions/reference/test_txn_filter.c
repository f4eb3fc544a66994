/* test_txn_filter.c - scans that are validated by their filter (txn_filter.h).
 *
 * A transaction scans [n, t), in the second range, for the value "1". */
#include "harness.h"
#include "mem.h"
#include "mvcc_digest.h"
#include "node_borders.h"
#include "range_kv.h"
#include "rpc.h"
#include "txn_filter.h"
#include "txn_locks.h"
#include "txn_stage.h"

static size_t keep_equal(struct slice program, Cairn__KvRow **rows, size_t count,
                         struct pace *pace) {
    size_t kept = 0;
    (void)pace;
    for (size_t i = 0; i < count; i++)
        if (slice_equal(program, rpc_slice(rows[i]->value))) rows[kept++] = rows[i];
    return kept;
}

static void install_digester(void) {
    static const struct mvcc_digester digester = {.filter = keep_equal};
    for (size_t i = 0; i < stage.range_count; i++)
        stage.ranges[i].mvcc.digester = &digester;
}

static struct txn *begin_scan(unsigned would_block_percent) {
    stage_open((struct node_options){.borders = {"m"}, .would_block_percent = would_block_percent});
    install_digester();
    somebody_writes("o", "1");
    somebody_writes("r", "2");
    struct txn *txn = begins();
    txn_enable_lock_modes(txn);
    struct txn_scan scan = {.start = SLICE_LITERAL("n"),
                            .end = SLICE_LITERAL("t"),
                            .page_rows = 1,
                            .flags = txn_add_filter(txn, SLICE_LITERAL("1"))};
    assert_string_equal("o=1 r=2 ", scans(txn, scan));
    return txn;
}

struct move {
    struct txn *txn;
    hlc_timestamp to;
    enum status status;
};

static void run_move(void *arg) {
    struct move *move = arg;
    move->status = txn_catch_up(move->txn, move->to, NULL);
}

static enum status move_snapshot(struct txn *txn, hlc_timestamp to) {
    struct move move = {.txn = txn, .to = to};
    node_spawn(&stage, run_move, &move);
    node_run(&stage);
    return move.status;
}

static void do_nothing(void) {}

static void change_leader(void) { stage_change_leader(1); }

static void split(void) {
    assert_true(node_cut_range(&stage, "q", true));
    install_digester();
}

static void (*const disturbances[])(void) = {do_nothing, change_leader, split};

static void expect_outcomes(void (*disturb)(void), unsigned would_block_percent, bool moves) {
    static const struct {
        const char *key, *value;
        enum status outcome;
    } cases[] = {
        {"n", "1", STATUS_CONFLICT}, {"s", "1", STATUS_CONFLICT}, {"r", "1", STATUS_CONFLICT},
        {"o", "1", STATUS_CONFLICT}, {"o", "2", STATUS_CONFLICT}, {"o", NULL, STATUS_CONFLICT},
        {"s", "2", STATUS_OK},       {"r", "3", STATUS_OK},       {"r", NULL, STATUS_OK},
        {"t", "1", STATUS_OK},       {"z", "2", STATUS_CONFLICT} /* a plain read */};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct txn *txn = begin_scan(would_block_percent);
        assert_string_equal(NOTHING, reads(txn, "z", 0));
        writes(txn, "a", "written");
        somebody_writes("p", "2");
        somebody_writes(cases[i].key, cases[i].value);
        disturb();
        assert_status(cases[i].outcome, moves ? move_snapshot(txn, this_moment()) : commits(txn));
        stage_close();
    }
}

TEST("1", 0, only_a_row_that_matches_or_matched_fails_a_commit_or_a_move) {
    for (size_t d = 0; d < ARRAY_LEN(disturbances); d++) {
        for (unsigned percent = 0; percent <= 100; percent += 50) {
            expect_outcomes(disturbances[d], percent, false);
            expect_outcomes(disturbances[d], percent, true);
        }
    }
}

TEST("1", 0, a_move_tests_each_row_as_of_the_new_snapshot) {
    for (size_t i = 0; i < 2 * ARRAY_LEN(disturbances); i++) {
        bool matches_then = i % 2 == 0;
        struct txn *txn = begin_scan(0);
        somebody_writes("r", matches_then ? "1" : "3");
        hlc_timestamp then = this_moment();
        somebody_writes("r", matches_then ? "3" : "1");
        disturbances[i / 2]();
        assert_status(matches_then ? STATUS_CONFLICT : STATUS_OK, move_snapshot(txn, then));
        stage_close();
    }
}

static enum message_fate lose_decisions(void *losing, uint32_t command, size_t range) {
    return *(bool *)losing && range > 0 && command == TXN_DECIDE ? MESSAGE_IS_LOST
                                                                 : MESSAGE_ARRIVES;
}

TEST("1", 0, a_move_waits_for_a_prepared_match) {
    struct txn *txn = begin_scan(0), *other = begins();
    bool losing = true;
    range_kv_judge(stage.kv, lose_decisions, &losing);
    writes(other, "a", "1");
    writes(other, "s", "1");
    assert_status(STATUS_OK, commits(other));
    assert_status(STATUS_DEADLINE, move_snapshot(txn, this_moment()));
    losing = false;
    stage_pass_ms(60000);
    stage_close();
}

TEST("1", 0, a_transaction_keeps_the_schema_version_under_which_it_has_filtered) {
    struct txn *txn = begin_scan(0);
    struct slice prefix = SLICE_LITERAL("o");
    txn_expect_version(txn, prefix, 1, this_moment());
    txn_expect_version(txn, prefix, 2, this_moment());
    assert_int_equal(0, txn_version_since(txn, prefix, 2));
    stage_close();
}

static void collect_garbage(void *range) {
    struct mvcc_store *mvcc = &((struct node_range *)range)->mvcc;
    struct kv_call call = {
        .command = MVCC_COLLECT, .idempotent = true, .request = node_request(&stage)};
    struct buf reply = BUF_INIT;
    struct error error;
    mvcc->threshold.allowed = store_applied_timestamp(mvcc->store);
    assert_ok(kv_await(((struct node_range *)range)->kv, &call, &reply, &error), &error);
    buf_deinit(&reply);
}

TEST("1", 0, a_match_whose_version_was_collected_is_still_a_conflict) {
    struct txn *txn = begin_scan(0);
    writes(txn, "a", "written");
    somebody_writes("o", "2");
    node_spawn(&stage, collect_garbage, &stage.ranges[1]);
    node_run(&stage);
    assert_status(STATUS_CONFLICT, commits(txn));
    stage_close();
}
