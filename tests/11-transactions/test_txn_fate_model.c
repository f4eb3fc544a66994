/* test_txn_fate_model.c - what follows from the replies of the participants, case by case. */
#include <inttypes.h>

#include "leader_internal.h"
#include "mem.h"
#include "property.h"
#include "range_kv.h"
#include "rpc.h"
#include "txn_internal.h"
#include "txn_round.h"
#include "txn_stage.h"

static const char *fate_name(enum txn_fate fate) {
    static const char *const names[] = {[TXN_FATE_OPEN] = "unknown",
                                        [TXN_FATE_COMMITTED] = "a commit",
                                        [TXN_FATE_ABORTED] = "an abort",
                                        [TXN_FATE_FORGOTTEN] = "unknown for good"};
    return names[fate];
}

/* ---- a transfer between two ranges ---------------------------------------------------------- */

static struct part apple, pear;

static void open_transfer(bool ranges_probe) {
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = !ranges_probe});
    apple = (struct part){.id = new_id(&stage), .writes = "apple", .value = "50", .other = "pear"};
    pear = (struct part){
        .range = 1, .id = apple.id, .writes = "pear", .value = "150", .other = "apple"};
}

RANDOM_TEST("two-phase.4", 2, the_transfer_of_the_worked_trace_commits_at_the_later_vote) {
    open_transfer(false);
    hlc_timestamp first = gets_prepared(&apple), second = gets_prepared(&pear);
    assert_true(first < second);
    expect_read(WAITS, "apple", "Both ranges are prepared");
    expect_read(WAITS, "pear", "Both ranges are prepared");
    sends_decide(&apple, second);
    sends_decide(&pear, second);
    expect_read("50", "apple", "DECIDE has arrived");
    expect_read("150", "pear", "DECIDE has arrived");
    struct verdict record = sends_prepare(&apple);
    assert_int_equal(second, record.timestamp);
    stage_close();
}

RANDOM_TEST("coordinator.2", 1,
            the_half_sent_transfer_of_the_worked_trace_is_aborted_in_both_ranges) {
    open_transfer(true);
    gets_prepared(&apple);
    stage_pass_ms(3000);
    expect_answer(OUTCOME(ABANDONED), sends_prepare(&pear),
                  "The first range has probed, and the second PREPARE arrives");
    expect_answer(OUTCOME(ABANDONED), sends_probe(&apple),
                  "A PROBE asks the first range, which has resolved its part");
    expect_read(NOTHING, "apple", "The transfer was aborted");
    stage_close();
}

EXHAUSTIVE_TEST("coordinator.2", 2, a_range_decides_exactly_what_its_probes_establish) {
    static const Cairn__TxnOutcome outcomes[] = {OUTCOME(PREPARED), OUTCOME(COMMITTED),
                                                 OUTCOME(CONFLICT), OUTCOME(FORGOTTEN)};
    static const enum txn_fate fates[] = {TXN_FATE_COMMITTED, TXN_FATE_COMMITTED, TXN_FATE_ABORTED,
                                          TXN_FATE_FORGOTTEN};
    static const char *const stories[] = {"has voted yes", "has applied the commit", "has voted no",
                                          "has deleted its record, so its vote is missing"};
    struct slice names[] = {SLICE_LITERAL("pear"), SLICE_LITERAL("apple")};
    size_t reply = draw_below(ARRAY_LEN(outcomes));
    bool asked_all = draw_bool(), is_lost = draw_bool();
    open_transfer(false);
    struct txn_round *round = txn_round_probe(apple.id, names, ARRAY_LEN(names));
    round->parts[1].outcome = OUTCOME(PREPARED);
    round->parts[1].timestamp = gets_prepared(&apple);
    round->parts[0].status = is_lost ? STATUS_DEADLINE : STATUS_OK;
    round->parts[0].outcome = outcomes[reply];
    hlc_timestamp later = round->parts[0].timestamp = this_moment();
    enum txn_fate expected = is_lost || (reply == 0 && !asked_all) ? TXN_FATE_OPEN : fates[reply];
    note("a prepared range has probed the range of pear, which %s%s",
         is_lost ? "does not reply, so its vote is missing" : stories[reply],
         asked_all ? "" : "; there are more participants, which it has not asked");
    enum txn_fate fate = txn_round_resolve(round, asked_all, stage.kv, stage.env, apple.id);
    assert_holds(2, fate == expected, "the outcome is %s, but the range treats it as %s",
                 fate_name(expected), fate_name(fate));
    txn_round_free(round);
    stage_pass_ms(10);
    struct verdict record = sends_probe(&apple);
    expect_answer(expected == TXN_FATE_COMMITTED ? OUTCOME(COMMITTED)
                  : expected == TXN_FATE_ABORTED ? OUTCOME(ABANDONED)
                                                 : OUTCOME(PREPARED),
                  record,
                  "Afterwards a PROBE asks the second part what DECIDE has told it, if anything");
    if (expected == TXN_FATE_COMMITTED) assert_model(2, later, record.timestamp);
    stage_close();
}

struct inquiry {
    struct txn *txn;
    int probes_to_lose;
    uint64_t patience_ns; /* 0: the usual */
    enum txn_fate fate;
    hlc_timestamp timestamp;
};

static enum message_fate lose_probes(void *arg, uint32_t command, size_t range) {
    struct inquiry *inquiry = arg;
    bool is_lost = command == TXN_PROBE && range == 1 && inquiry->probes_to_lose-- > 0;
    return is_lost ? MESSAGE_IS_LOST : MESSAGE_ARRIVES;
}

static void keep_asking(void *arg) {
    struct inquiry *inquiry = arg;
    struct slice names[] = {SLICE_LITERAL("apple"), SLICE_LITERAL("pear")};
    struct txn_patience patience = txn_patience(inquiry->txn);
    if (inquiry->patience_ns != 0)
        patience.give_up_ns = env_now_ns(stage.env) + inquiry->patience_ns;
    inquiry->fate = txn_keep_asking(inquiry->txn, apple.id, names, ARRAY_LEN(names), &patience,
                                    &inquiry->timestamp);
}

EXHAUSTIVE_TEST("coordinator.3", 4,
                a_gateway_learns_the_outcome_and_its_timestamp_unless_all_probes_are_lost) {
    static const int losses[] = {0, 1, 7, 10000};
    struct inquiry inquiry = {.probes_to_lose = draw_from(losses), .timestamp = 77};
    bool is_prepared = draw_bool(), is_unreachable = inquiry.probes_to_lose == 10000;
    open_transfer(false);
    gets_prepared(&apple);
    hlc_timestamp timestamp = is_prepared ? gets_prepared(&pear) : 0;
    note("a gateway misses a vote: one range is prepared; the other %s, and %d PROBEs to it are "
         "lost",
         is_prepared ? "is too" : "has had no PREPARE", inquiry.probes_to_lose);
    inquiry.txn = begins();
    range_kv_judge(stage.kv, lose_probes, &inquiry);
    node_spawn(&stage, keep_asking, &inquiry);
    node_run(&stage);
    enum txn_fate expected = is_unreachable ? TXN_FATE_OPEN
                             : is_prepared  ? TXN_FATE_COMMITTED
                                            : TXN_FATE_ABORTED;
    assert_holds(4, inquiry.fate == expected, "the gateway's outcome is %s, and should be %s",
                 fate_name(inquiry.fate), fate_name(expected));
    assert_holds(4, expected != TXN_FATE_COMMITTED || inquiry.timestamp == timestamp,
                 "the commit's timestamp is %" PRIu64 ", and should be %" PRIu64, inquiry.timestamp,
                 timestamp);
    stage_close();
}

TEST("coordinator.3", 4, a_gateway_asks_for_as_long_as_it_is_allowed_to) {
    enum { LOSSES = 1100 };
    struct inquiry inquiry = {.probes_to_lose = LOSSES, .patience_ns = LOSSES * 60 * NS_PER_S};
    open_transfer(false);
    gets_prepared(&apple);
    gets_prepared(&pear);
    inquiry.txn = begins();
    range_kv_judge(stage.kv, lose_probes, &inquiry);
    node_spawn(&stage, keep_asking, &inquiry);
    node_run(&stage);
    assert_holds(4, inquiry.fate == TXN_FATE_COMMITTED,
                 "the gateway gave up after %d PROBEs, although coordinator_pause allowed more",
                 LOSSES - inquiry.probes_to_lose);
    stage_close();
}
