/* test_txn_predicate.c - predicates (txn_predicate.h) across failovers and splits.
 *
 * A transaction writes "a" in the first range, and excludes the value "1" from [n, t) in the
 * second. */
#include "harness.h"
#include "mvcc_digest.h"
#include "node_borders.h"
#include "range_kv.h"
#include "txn_predicate.h"
#include "txn_stage.h"

static bool first_byte(struct slice program, struct slice key, struct slice value, uint64_t *out) {
    (void)program, (void)key;
    *out = value.data[0];
    return true;
}

static void install_digester(void) {
    static const struct mvcc_digester digester = {.fingerprint = first_byte};
    for (size_t i = 0; i < stage.range_count; i++)
        stage.ranges[i].mvcc.digester = &digester;
}

static struct txn *begin_search(void) {
    stage_open((struct node_options){.borders = {"m"}});
    install_digester();
    somebody_writes("o", "1"); /* matches, but is older than the search */
    struct txn *txn = begins();
    writes(txn, "a", "written");
    txn_exclude(txn,
                &(struct txn_predicate){.start = SLICE_LITERAL("n"), .end = SLICE_LITERAL("t")},
                '1', this_moment());
    return txn;
}

static void expect_write(enum status expected, const char *key) {
    struct txn *txn = begins();
    writes(txn, key, "1");
    assert_status(expected, commits(txn));
}

static enum message_fate lose_decisions(void *losing, uint32_t command, size_t range) {
    return *(bool *)losing && range > 0 && command == TXN_DECIDE ? MESSAGE_IS_LOST
                                                                 : MESSAGE_ARRIVES;
}

/* Leaves the transaction prepared while `disturb` runs, and then lets it be decided. */
static void expect_latch_to_survive(struct txn *txn, void (*disturb)(void)) {
    bool losing = true;
    range_kv_judge(stage.kv, lose_decisions, &losing);
    assert_status(STATUS_OK, commits(txn));
    disturb();
    expect_write(STATUS_DEADLINE, "n");
    expect_write(STATUS_DEADLINE, "s");
    expect_write(STATUS_OK, "t");
    expect_read("1", "o", "A predicate is prepared");
    losing = false;
    stage_pass_ms(60000);
    expect_write(STATUS_OK, "s");
    expect_read("written", "a", "The transaction is decided");
    assert_true(node_cut_range(&stage, "r", true));
    stage_close();
}

static void change_leaders(void) {
    for (size_t i = 0; i < stage.range_count; i++)
        if (!stage.ranges[i].retired) stage_change_leader(i);
}

static void try_to_split(void) {
    assert_false(node_cut_range(&stage, "r", true));
    change_leaders();
    assert_false(node_cut_range(&stage, "r", true));
}

static void split(void) {
    assert_true(node_cut_range(&stage, "q", true));
    install_digester();
}

TEST("1", 0, a_new_leader_restores_the_latch_of_a_prepared_predicate) {
    expect_latch_to_survive(begin_search(), change_leaders);
}

TEST("1", 0, a_range_with_only_a_prepared_predicate_is_not_split_before_the_decision) {
    expect_latch_to_survive(begin_search(), try_to_split);
}

TEST("1", 0, a_predicate_is_latched_on_both_sides_of_a_split_that_the_gateway_missed) {
    struct txn *txn = begin_search();
    split();
    expect_latch_to_survive(txn, change_leaders);
}

TEST("1", 0, only_a_new_match_conflicts_after_a_failover_or_a_split) {
    static const struct {
        const char *key, *value;
        enum status outcome;
    } cases[] = {{"n", "1", STATUS_CONFLICT},
                 {"s", "1", STATUS_CONFLICT},
                 {"s", "2", STATUS_OK},
                 {"t", "1", STATUS_OK},
                 {"o", NULL, STATUS_OK}};
    void (*const disturbances[])(void) = {change_leaders, split};
    for (size_t d = 0; d < ARRAY_LEN(disturbances); d++) {
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
            struct txn *txn = begin_search();
            somebody_writes(cases[i].key, cases[i].value);
            disturbances[d]();
            assert_status(cases[i].outcome, commits(txn));
            stage_close();
        }
    }
}
