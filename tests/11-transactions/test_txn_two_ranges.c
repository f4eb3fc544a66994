/* Step 2: a commit in two ranges, while nothing fails. "apple" lies in one, "pear" in the other. */
#include <inttypes.h>
#include <stdio.h>

#include "harness.h"
#include "leader_internal.h"
#include "property.h"
#include "range_kv.h"
#include "two_phase.h"
#include "txn_stage.h"

/* ---- two_phase_count_votes ------------------------------------------------------------------- */

enum { VOTES_MAX = 5 };

#define YES(at) ((struct vote){VOTE_YES, at})
#define NO ((struct vote){VOTE_NO, 0})
#define MISSING ((struct vote){VOTE_MISSING, 0})
#define COMMIT(at) ((struct outcome){OUTCOME_COMMIT, at})
#define ABORT ((struct outcome){OUTCOME_ABORT, 0})
#define UNKNOWN ((struct outcome){OUTCOME_UNKNOWN, 0})

static const char *name_of(struct outcome outcome) {
    static const char *const names[] = {[OUTCOME_UNKNOWN] = "OUTCOME_UNKNOWN",
                                        [OUTCOME_COMMIT] = "OUTCOME_COMMIT",
                                        [OUTCOME_ABORT] = "OUTCOME_ABORT"};
    return (size_t)outcome.kind < ARRAY_LEN(names) ? names[outcome.kind] : "an invalid value";
}

static void expect_count(struct outcome expected, const struct vote *votes, size_t count) {
    char text[VOTES_MAX * sizeof(", yes at 18446744073709551615")] = "";
    for (size_t i = 0, length = 0; i < count; i++, length = strlen(text)) {
        const char *comma = i > 0 ? ", " : "";
        if (votes[i].kind == VOTE_YES)
            snprintf(text + length, sizeof(text) - length, "%syes at %" PRIu64, comma,
                     votes[i].timestamp);
        else
            snprintf(text + length, sizeof(text) - length, "%s%s", comma,
                     votes[i].kind == VOTE_NO ? "no" : "missing");
    }
    struct outcome outcome = two_phase_count_votes((struct votes){votes, count});
    assert_holds(1, outcome.kind == expected.kind,
                 "The votes are: %s.\nThe outcome is %s, and should be %s.", text, name_of(outcome),
                 name_of(expected));
    assert_holds(2, outcome.kind != OUTCOME_COMMIT || outcome.timestamp == expected.timestamp,
                 "The votes are: %s.\nThe timestamp is %" PRIu64 ", and should be %" PRIu64 ".",
                 text, outcome.timestamp, expected.timestamp);
}

static void expect_in_any_order(struct outcome expected, struct vote a, struct vote b,
                                struct vote c) {
    const struct vote orders[][3] = {{a, b, c}, {b, c, a}, {c, a, b},
                                     {a, c, b}, {b, a, c}, {c, b, a}};
    for (size_t i = 0; i < ARRAY_LEN(orders); i++)
        expect_count(expected, orders[i], ARRAY_LEN(orders[i]));
}

TEST("two-phase.1", 2, when_all_have_prepared_it_is_committed_at_the_largest_ticket) {
    expect_in_any_order(COMMIT(30), YES(10), YES(30), YES(20));
}

TEST("two-phase.1", 1, one_refusal_aborts_it_whatever_the_others_say) {
    expect_in_any_order(ABORT, YES(10), NO, YES(20));
    expect_in_any_order(ABORT, MISSING, NO, YES(20));
}

TEST("two-phase.1", 1, silence_is_neither_a_yes_nor_a_no) {
    expect_in_any_order(UNKNOWN, YES(10), MISSING, YES(20));
}

PROPERTY_TEST("two-phase.1", 1, any_votes_give_the_outcome_that_the_invariants_state, 1000) {
    struct vote votes[VOTES_MAX];
    size_t count = 1 + draw_below(VOTES_MAX), yes_count = 0, no_count = 0;
    hlc_timestamp largest = 0;
    for (size_t i = 0; i < count; i++) {
        votes[i] = !draw_chance(30) ? YES(draw_u64(1, HLC_MAX)) : draw_bool() ? NO : MISSING;
        yes_count += votes[i].kind == VOTE_YES;
        no_count += votes[i].kind == VOTE_NO;
        if (votes[i].timestamp > largest) largest = votes[i].timestamp;
    }
    note("two_phase_count_votes with %zu votes", count);
    struct outcome undecided_or_abort = no_count > 0 ? ABORT : UNKNOWN;
    expect_count(yes_count == count ? COMMIT(largest) : undecided_or_abort, votes, count);
}

/* ---- two_phase_answer_prepare and two_phase_on_prepare --------------------------------------- */

static void open_two_ranges(void) {
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = true});
    somebody_writes("apple", "100");
    somebody_writes("pear", "100");
}

static struct part writes_apple(const char *value) {
    return (struct part){.id = new_id(&stage), .writes = "apple", .value = value};
}

static bool holds_latches(void) { return store_status(stage.ranges[0].mvcc.store).undecided > 0; }

static bool engine_has_prepared_part(void) {
    struct arena arena;
    arena_init(&arena, 0);
    struct span span = leader_prepared_span(&stage.ranges[0].commands, (struct txn_id){0}, &arena);
    struct engine_iterator_options bounds = {.lower = span.start, .upper = span.end};
    struct engine_iterator *it = engine_iterator_new(stage.engine, &bounds);
    bool found = engine_iterator_seek_first(it);
    engine_iterator_free(it);
    arena_deinit(&arena);
    return found;
}

static void give_up_old_transactions(void *arg) {
    (void)arg;
    raise_floor(&stage, 0, 0);
}

TEST("two-phase.2", 4, a_valid_prepare_gets_the_no_that_is_on_record) {
    open_two_ranges();
    struct part part = writes_apple("50");
    somebody_writes("lime", "100");
    node_spawn(&stage, give_up_old_transactions, NULL);
    node_run(&stage);
    expect_answer(OUTCOME(TOO_OLD), sends_prepare(&part),
                  "A PREPARE arrives very late. It is valid, but the range has given it up, so "
                  "`logged` is a no");
    stage_close();
}

TEST("two-phase.3", 4, a_yes_vote_is_logged_and_keeps_its_latches) {
    open_two_ranges();
    struct part part = writes_apple("50");
    gets_prepared(&part);
    if (!engine_has_prepared_part())
        fail_msg(
            "A range has voted yes, but the vote is not in its log, so a crash would lose it.");
    assert_holds(3, holds_latches(), "a range has voted yes, but has not kept its latches");
    stage_close();
}

TEST("two-phase.3", 3, a_reader_waits_for_a_key_that_a_prepared_transaction_writes) {
    open_two_ranges();
    struct part part = writes_apple("50");
    gets_prepared(&part);
    expect_read(WAITS, "apple",
                "A write to \"apple\" is prepared and not decided: it may be committed already");
    stage_close();
}

TEST("two-phase.3", 3, a_writer_waits_for_a_key_that_a_prepared_transaction_has_only_read) {
    open_two_ranges();
    struct part part = {.id = new_id(&stage), .reads = "apple", .read_timestamp = this_moment()};
    gets_prepared(&part);
    struct txn *writer = begins();
    writes(writer, "apple", "0");
    expect_commit(STATUS_DEADLINE, writer,
                  "A prepared transaction has read \"apple\", and another one writes it");
    stage_close();
}

TEST("two-phase.3", 1, a_range_votes_no_if_what_was_read_there_has_changed) {
    open_two_ranges();
    struct part part = {.id = new_id(&stage), .reads = "apple", .read_timestamp = this_moment()};
    somebody_writes("apple", "0");
    expect_answer(OUTCOME(CONFLICT), sends_prepare(&part),
                  "A PREPARE arrives that has read \"apple\", which has changed since");
    if (holds_latches())
        fail_msg("A range has voted no, but still holds its latches. No DECIDE will release them.");
    somebody_writes("apple", "1");
    stage_close();
}

TEST("two-phase.3", 4, a_vote_against_a_duplicate_key_stands_after_the_key_is_deleted) {
    open_two_ranges();
    struct part insert = writes_apple("50");
    insert.must_be_absent = true;
    expect_answer(OUTCOME(KEY_EXISTS), sends_prepare(&insert),
                  "A PREPARE inserts \"apple\", which exists");
    somebody_writes("apple", NULL);
    expect_answer(OUTCOME(KEY_EXISTS), sends_prepare(&insert),
                  "A range has voted no because \"apple\" exists. The key is deleted, and a "
                  "duplicate of the PREPARE arrives, which must find that no in the log");
    stage_close();
}

TEST("two-phase.3", 0, a_read_that_the_engine_cannot_do_at_once_is_no_vote) {
    for (uint64_t seed = 1; seed <= 20; seed++) {
        stage_open((struct node_options){
            .would_block_percent = 50, .seed = seed, .nobody_resolves = true});
        struct part part = {
            .id = new_id(&stage), .reads = "apple", .read_timestamp = this_moment()};
        somebody_writes("pear", "100");
        stage_change_leader(0);
        expect_answer(OUTCOME(PREPARED), sends_prepare(&part),
                      "Nothing speaks against a PREPARE. The engine says WOULD_BLOCK, which must "
                      "be returned like any failure");
        stage_close();
    }
}

TEST("two-phase.3", 4, a_copy_of_a_prepare_gets_the_same_yes) {
    open_two_ranges();
    struct part part = writes_apple("50");
    hlc_timestamp ticket = gets_prepared(&part);
    struct verdict again = sends_prepare(&part);
    expect_answer(OUTCOME(PREPARED), again,
                  "A range has voted yes, and the same PREPARE arrives again");
    if (again.timestamp != ticket)
        fail_msg("A duplicate PREPARE gets a different timestamp than the first.");
    stage_close();
}

TEST("two-phase.3", 5, a_prepare_does_not_wait_for_an_older_transaction) {
    open_two_ranges();
    struct part older = writes_apple("1"), younger = writes_apple("2");
    older.rank = 1;
    younger.rank = 2;
    gets_prepared(&older);
    expect_answer(OUTCOME(CROWDED), sends_prepare(&younger),
                  "A PREPARE finds an older transaction in its way");
    stage_close();
}

/* ---- two_phase_on_decide --------------------------------------------------------------------- */

TEST("two-phase.4", 0, a_decision_replaces_the_yes_vote_and_releases_its_latches) {
    open_two_ranges();
    for (int committed = 0; committed <= 1; committed++) {
        struct part part = writes_apple("50");
        hlc_timestamp ticket = gets_prepared(&part);
        sends_decide(&part, committed ? ticket : 0);
        if (engine_has_prepared_part())
            fail_msg("A transaction was %s, but that outcome has not replaced the yes vote in the "
                     "log. The next leader would take its latches again.",
                     committed ? "committed" : "aborted");
        assert_holds(3, !holds_latches(), "a transaction was %s, but has not released its latches",
                     committed ? "committed" : "aborted");
    }
    stage_close();
}

TEST("two-phase.4", 3, a_decision_to_commit_shows_the_writes_and_frees_the_latches) {
    open_two_ranges();
    struct part part = writes_apple("50");
    sends_decide(&part, gets_prepared(&part));
    expect_read("50", "apple", "A write to \"apple\" was prepared, and DECIDE said: committed");
    stage_close();
}

TEST("two-phase.4", 1, a_decision_to_abort_writes_nothing_and_frees_the_latches) {
    open_two_ranges();
    struct part part = {.id = new_id(&stage), .writes = "lime", .value = "50"};
    gets_prepared(&part);
    sends_decide(&part, 0);
    expect_read(NOTHING, "lime", "A write to \"lime\" was prepared, and DECIDE said: aborted");
    expect_answer(OUTCOME(ABANDONED), sends_prepare(&part),
                  "A transaction was aborted. A duplicate of its PREPARE arrives, which must find "
                  "that outcome in the log");
    stage_close();
}

TEST("two-phase.4", 4, a_copy_of_a_prepare_gets_the_same_no_though_the_way_is_free_by_now) {
    open_two_ranges();
    struct part older = writes_apple("1"), younger = writes_apple("2");
    older.rank = 1;
    younger.rank = 2;
    gets_prepared(&older);
    sends_prepare(&younger);
    sends_decide(&older, 0);
    expect_answer(OUTCOME(CROWDED), sends_prepare(&younger),
                  "A range has voted no, and the client got the abort. Later a duplicate of that "
                  "PREPARE arrives");
    stage_close();
}

TEST("two-phase.4", 4, a_copy_of_a_prepare_that_arrives_after_the_decision_learns_it) {
    open_two_ranges();
    struct part part = writes_apple("50");
    gets_prepared(&part);
    hlc_timestamp largest = this_moment();
    sends_decide(&part, largest);
    struct verdict again = sends_prepare(&part);
    expect_answer(OUTCOME(COMMITTED), again,
                  "A transaction was committed, and a duplicate of its PREPARE arrives");
    if (again.timestamp != largest)
        fail_msg(
            "The record of a decided transaction holds a different timestamp than DECIDE carried.");
    stage_close();
}

TEST("two-phase.4", 2, a_snapshot_between_the_two_tickets_shows_neither_half_of_a_transfer) {
    open_two_ranges();
    struct part from = writes_apple("50");
    struct part to = {.range = 1, .id = from.id, .writes = "pear", .value = "150"};
    gets_prepared(&from);
    struct txn *audit = begins();
    reads(audit, "pear", 0);
    hlc_timestamp largest = gets_prepared(&to);
    sends_decide(&from, largest);
    sends_decide(&to, largest);
    const char *apple = reads(audit, "apple", 0);
    if (strcmp(apple, "100") != 0)
        fail_msg("50 move from \"apple\" to \"pear\". An audit takes its snapshot between the two "
                 "PREPAREs.\n"
                 "It sees pear = 100 and apple = %s: half of a commit.",
                 apple);
    stage_close();
}

TEST("two-phase.4", 2, a_snapshot_from_after_the_largest_ticket_shows_the_writes) {
    open_two_ranges();
    struct part part = writes_apple("50");
    hlc_timestamp ticket = gets_prepared(&part);
    struct txn *audit = begins();
    reads(audit, "pear", 0);
    sends_decide(&part, ticket);
    const char *apple = reads(audit, "apple", 0);
    if (strcmp(apple, "50") != 0)
        fail_msg(
            "apple = 50 is committed. An audit takes its snapshot after that, but before "
            "DECIDE arrives.\n"
            "For \"apple\" it gets %s: do the versions have a later timestamp than DECIDE carried?",
            apple);
    stage_close();
}

/* ---- all together --------------------------------------------------------------------------- */

static enum message_fate lose_decisions(void *arg, uint32_t command, size_t range) {
    (void)arg, (void)range;
    return command == TXN_DECIDE ? MESSAGE_IS_LOST : MESSAGE_ARRIVES;
}

TEST("two-phase", 1, the_client_is_answered_after_the_first_phase) {
    open_two_ranges();
    range_kv_judge(stage.kv, lose_decisions, NULL);
    struct txn *transfer = begins();
    writes(transfer, "apple", "50");
    writes(transfer, "pear", "150");
    expect_commit(STATUS_OK, transfer,
                  "Both ranges vote yes on a transfer, and no DECIDE gets through");
    stage_close();
}

TEST("two-phase", 1, a_conflict_in_one_range_leaves_the_other_one_untouched) {
    open_two_ranges();
    struct txn *transfer = begins();
    reads(transfer, "pear", 0);
    writes(transfer, "apple", "50");
    writes(transfer, "pear", "150");
    somebody_writes("pear", "0");
    expect_commit(STATUS_CONFLICT, transfer,
                  "A transfer has read \"pear\", which has changed since");
    expect_read("100", "apple", "A transfer from \"apple\" was rejected by the range of \"pear\"");
    stage_close();
}
