/* test_txn_replies.c - the replies that are neither a plain yes nor a plain no. The callers of
 * two_phase.c handle them, so no lesson is graded by these tests. */
#include <inttypes.h>

#include "property.h"
#include "txn_coordinator.h"
#include "txn_stage.h"

enum { PARTS = 5 };

static void note_part(const struct txn_round_part *part) {
    note("{status %s, outcome %s, timestamp %" PRIu64 "}", status_name(part->status),
         outcome_name(part->outcome), part->timestamp);
}

PROPERTY_TEST("2", 1, every_kind_of_reply_counts_as_the_right_vote, 1000) {
    static const Cairn__TxnOutcome rejections[] = {OUTCOME(CONFLICT),  OUTCOME(KEY_EXISTS),
                                                   OUTCOME(TOO_OLD),   OUTCOME(CROWDED),
                                                   OUTCOME(ABANDONED), OUTCOME(OUTDATED)};
    static const enum status failures[] = {STATUS_DEADLINE, STATUS_UNAVAILABLE,
                                           STATUS_UNKNOWN_OUTCOME};
    struct txn_round_part parts[PARTS] = {0};
    struct txn_round round = {.parts = parts, .count = 1 + draw_below(PARTS)};
    /* No transaction is committed in one range and rejected in another. */
    bool commits = draw_bool(), is_decided = false, is_missing = false, is_forgotten = false;
    hlc_timestamp decided = commits ? draw_u64(1, HLC_MAX) : 0, largest = 0, timestamp = 77;
    for (struct txn_round_part *part = parts; part < parts + round.count; part++) {
        Cairn__TxnOutcome outcomes[] = {OUTCOME(PREPARED), OUTCOME(PREPARED), OUTCOME(PREPARED),
                                        OUTCOME(FORGOTTEN),
                                        commits ? OUTCOME(COMMITTED) : draw_from(rejections)};
        part->status = draw_chance(20) ? draw_from(failures) : STATUS_OK;
        part->outcome = draw_from(outcomes);
        part->timestamp = part->outcome == OUTCOME(COMMITTED)
                              ? decided
                              : draw_u64(1, commits ? decided : HLC_MAX);
        note_part(part);
        is_missing |= part->status != STATUS_OK;
        if (part->status != STATUS_OK) continue;
        is_decided |= part->outcome == outcomes[4];
        is_forgotten |= part->outcome == OUTCOME(FORGOTTEN);
        if (part->timestamp > largest) largest = part->timestamp;
    }
    enum txn_fate expected = is_decided     ? (commits ? TXN_FATE_COMMITTED : TXN_FATE_ABORTED)
                             : is_missing   ? TXN_FATE_OPEN
                             : is_forgotten ? TXN_FATE_FORGOTTEN
                                            : TXN_FATE_COMMITTED;
    struct coordinator reader = {0};
    struct outcome outcome = two_phase_count_votes(coordinator_read_votes(&reader, &round, true));
    enum txn_fate fate = coordinator_fate(&reader, outcome, &timestamp);
    coordinator_deinit(&reader);
    assert_int_equal(expected, fate);
    if (expected == TXN_FATE_COMMITTED || expected == TXN_FATE_ABORTED)
        assert_model(2, is_decided ? decided : largest, timestamp);
    const struct txn_round_part *refusal = txn_round_refusal(&round);
    assert_int_equal(expected == TXN_FATE_ABORTED, refusal != NULL);
    assert_true(refusal == NULL ||
                (refusal->status == STATUS_OK && refusal->outcome != OUTCOME(PREPARED) &&
                 refusal->outcome != OUTCOME(FORGOTTEN)));
}

TEST("3", 1, a_probe_learns_of_a_commit_however_often_it_asks) {
    stage_open((struct node_options){.nobody_resolves = true});
    struct part part = {.id = new_id(&stage), .writes = "apple", .value = "50"};
    sends_decide(&part, gets_prepared(&part));
    expect_answer(OUTCOME(COMMITTED), sends_probe(&part),
                  "A PROBE asks about a transaction that is committed here");
    expect_answer(OUTCOME(COMMITTED), sends_probe(&part),
                  "A second PROBE asks about a transaction that is committed here");
    stage_close();
}

TEST("3", 1, a_record_that_the_engine_cannot_read_at_once_does_not_count_as_missing) {
    stage_open((struct node_options){.would_block_percent = 50, .nobody_resolves = true});
    struct part part = {.id = new_id(&stage), .writes = "apple", .value = "50"};
    sends_decide(&part, gets_prepared(&part));
    for (int i = 0; i < 20; i++)
        expect_answer(OUTCOME(COMMITTED), sends_probe(&part),
                      "A PROBE asks about a committed transaction. The engine says WOULD_BLOCK, "
                      "which must be returned like any failure");
    stage_close();
}
