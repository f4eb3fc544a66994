/* Step 2: a commit in two ranges, while nothing fails. "apple" lies in one, "pear" in the other. */
#include <inttypes.h>
#include <stdio.h>

#include "harness.h"
#include "leader_internal.h"
#include "range_kv.h"
#include "txn_round.h"
#include "txn_stage.h"

/* ---- txn_round_fate ------------------------------------------------------------------------- */

struct answer {
    bool heard;
    Cairn__TxnOutcome outcome;
    hlc_timestamp ticket;
};
#define SILENCE ((struct answer){.heard = false})
#define SAYS(name, at) ((struct answer){true, OUTCOME(name), at})

static void expect_fate_once(enum txn_fate expected, hlc_timestamp at,
                             const struct answer *answers) {
    static const char *const names[] = {"OPEN", "COMMITTED", "ABORTED", "FORGOTTEN"};
    struct txn_round_part parts[3] = {0};
    struct txn_round round = {.parts = parts, .count = 3};
    char heard[128] = "";
    for (size_t i = 0; i < round.count; i++) {
        parts[i].status = answers[i].heard ? STATUS_OK : STATUS_UNAVAILABLE;
        parts[i].outcome = answers[i].outcome;
        parts[i].timestamp = answers[i].ticket;
        char *end = heard + strlen(heard);
        end += snprintf(end, 20, "%s%s", i > 0 ? ", " : "",
                        answers[i].heard ? outcome_name(answers[i].outcome) : "silence");
        if (answers[i].ticket > 0) snprintf(end, 20, " @%d", (int)answers[i].ticket);
    }
    hlc_timestamp timestamp = 99, again;
    const struct txn_round_part *refusal = NULL;
    enum txn_fate fate = txn_round_fate(&round, &timestamp, &refusal);
    if (fate != expected)
        fail_msg("Three ranges answer: %s.\nThe outcome is %s, and should be %s.", heard,
                 (size_t)fate < ARRAY_LEN(names) ? names[fate] : "an invalid value",
                 names[expected]);
    if ((fate == TXN_FATE_COMMITTED || fate == TXN_FATE_ABORTED) && timestamp != at)
        fail_msg("Three ranges answer: %s.\nThe timestamp is %" PRIu64 ", and should be %" PRIu64
                 ".",
                 heard, timestamp, at);
    if (fate == TXN_FATE_ABORTED &&
        (!refusal || refusal->status != STATUS_OK || refusal->outcome == OUTCOME(PREPARED)))
        fail_msg("Three ranges answer: %s.\n*refusal does not point to the one that voted no.",
                 heard);
    assert_int_equal(expected, txn_round_fate(&round, &again, NULL));
}

/* Whichever of them comes first. */
static void expect_fate(enum txn_fate expected, hlc_timestamp at, struct answer a, struct answer b,
                        struct answer c) {
    const struct answer orders[][3] = {{a, b, c}, {b, c, a}, {c, a, b},
                                       {a, c, b}, {b, a, c}, {c, b, a}};
    for (size_t i = 0; i < ARRAY_LEN(orders); i++)
        expect_fate_once(expected, at, orders[i]);
}

TEST("2.1", 2, when_all_have_prepared_it_is_committed_at_the_largest_ticket) {
    expect_fate(TXN_FATE_COMMITTED, 30, SAYS(PREPARED, 10), SAYS(PREPARED, 30), SAYS(PREPARED, 20));
}

TEST("2.1", 1, one_refusal_aborts_it_whatever_the_others_say) {
    expect_fate(TXN_FATE_ABORTED, 0, SAYS(PREPARED, 10), SAYS(CONFLICT, 0), SAYS(PREPARED, 20));
    expect_fate(TXN_FATE_ABORTED, 0, SILENCE, SAYS(CROWDED, 0), SAYS(PREPARED, 20));
    expect_fate(TXN_FATE_ABORTED, 0, SAYS(FORGOTTEN, 0), SAYS(ABANDONED, 0), SAYS(PREPARED, 20));
    expect_fate(TXN_FATE_ABORTED, 0, SAYS(PREPARED, 10), SAYS(TOO_OLD, 40), SAYS(PREPARED, 20));
}

TEST("2.1", 1, silence_is_neither_a_yes_nor_a_no) {
    expect_fate(TXN_FATE_OPEN, 0, SAYS(PREPARED, 10), SILENCE, SAYS(PREPARED, 20));
    expect_fate(TXN_FATE_OPEN, 0, SAYS(PREPARED, 10), SILENCE, SAYS(FORGOTTEN, 0));
}

TEST("2.1", 1, a_range_that_has_heard_the_decision_speaks_for_all) {
    expect_fate(TXN_FATE_COMMITTED, 30, SAYS(PREPARED, 10), SAYS(COMMITTED, 30), SILENCE);
    expect_fate(TXN_FATE_COMMITTED, 30, SAYS(PREPARED, 10), SAYS(COMMITTED, 30),
                SAYS(FORGOTTEN, 40));
}

TEST("2.1", 1, a_range_that_has_forgotten_has_not_refused) {
    expect_fate(TXN_FATE_FORGOTTEN, 0, SAYS(PREPARED, 10), SAYS(FORGOTTEN, 40), SAYS(PREPARED, 20));
}

/* ---- leader_vote ---------------------------------------------------------------------------- */

static void open_two_ranges(void) {
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = true});
    somebody_writes("apple", "100");
    somebody_writes("pear", "100");
}

static struct part writes_apple(const char *value) {
    return (struct part){.id = new_id(&stage), .writes = "apple", .value = value};
}

TEST("2.2", 3, a_reader_waits_for_a_key_that_a_prepared_transaction_writes) {
    open_two_ranges();
    struct part part = writes_apple("50");
    gets_prepared(&part);
    expect_read(WAITS, "apple",
                "A write to \"apple\" is prepared and not decided: it may be committed already");
    stage_close();
}

TEST("2.2", 3, a_writer_waits_for_a_key_that_a_prepared_transaction_has_only_read) {
    open_two_ranges();
    struct part part = {.id = new_id(&stage), .reads = "apple", .read_timestamp = this_moment()};
    gets_prepared(&part);
    struct txn *writer = begins();
    writes(writer, "apple", "0");
    expect_commit(STATUS_DEADLINE, writer,
                  "A prepared transaction has read \"apple\", and another one writes it");
    stage_close();
}

TEST("2.2", 1, a_range_votes_no_if_what_was_read_there_has_changed) {
    open_two_ranges();
    struct part part = {.id = new_id(&stage), .reads = "apple", .read_timestamp = this_moment()};
    somebody_writes("apple", "0");
    expect_answer(OUTCOME(CONFLICT), sends_prepare(&part),
                  "A PREPARE arrives that has read \"apple\", which has changed since");
    somebody_writes("apple", "1");
    stage_close();
}

TEST("2.2", 4, a_vote_against_a_duplicate_key_stands_after_the_key_is_deleted) {
    open_two_ranges();
    struct part insert = writes_apple("50");
    insert.must_be_absent = true;
    expect_answer(OUTCOME(KEY_EXISTS), sends_prepare(&insert),
                  "A PREPARE inserts \"apple\", which exists");
    somebody_writes("apple", NULL);
    expect_answer(OUTCOME(KEY_EXISTS), sends_prepare(&insert),
                  "A range has voted no because \"apple\" exists. The key is deleted, and a "
                  "duplicate of the PREPARE arrives");
    stage_close();
}

TEST("2.2", 0, a_read_that_the_engine_cannot_do_at_once_is_no_vote) {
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

TEST("2.2", 4, a_copy_of_a_prepare_gets_the_same_yes) {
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

TEST("2.2", 5, a_prepare_does_not_wait_for_an_older_transaction) {
    open_two_ranges();
    struct part older = writes_apple("1"), younger = writes_apple("2");
    older.rank = 1;
    younger.rank = 2;
    gets_prepared(&older);
    expect_answer(OUTCOME(CROWDED), sends_prepare(&younger),
                  "A PREPARE finds an older transaction in its way");
    stage_close();
}

/* ---- leader_carry_out ----------------------------------------------------------------------- */

TEST("2.3", 4, a_copy_of_a_prepare_gets_the_same_no_though_the_way_is_free_by_now) {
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

TEST("2.3", 3, a_decision_to_commit_shows_the_writes_and_frees_the_latches) {
    open_two_ranges();
    struct part part = writes_apple("50");
    sends_decide(&part, gets_prepared(&part));
    expect_read("50", "apple", "A write to \"apple\" was prepared, and DECIDE said: committed");
    stage_close();
}

TEST("2.3", 1, a_decision_to_abort_writes_nothing_and_frees_the_latches) {
    open_two_ranges();
    struct part part = {.id = new_id(&stage), .writes = "lime", .value = "50"};
    gets_prepared(&part);
    sends_decide(&part, 0);
    expect_read(NOTHING, "lime", "A write to \"lime\" was prepared, and DECIDE said: aborted");
    expect_answer(OUTCOME(ABANDONED), sends_prepare(&part),
                  "A transaction was aborted. A duplicate of its PREPARE arrives, which must find "
                  "the record under its commit_id");
    stage_close();
}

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

TEST("2.3", 0, a_decision_removes_the_prepared_part_from_the_engine) {
    open_two_ranges();
    for (int committed = 0; committed <= 1; committed++) {
        struct part part = writes_apple("50");
        hlc_timestamp ticket = gets_prepared(&part);
        if (!engine_has_prepared_part())
            fail_msg("A range voted yes, but its engine has no prepared part.");
        sends_decide(&part, committed ? ticket : 0);
        if (engine_has_prepared_part())
            fail_msg("A transaction was %s, but its prepared part is still in the engine. The next "
                     "leader would take its latches again.",
                     committed ? "committed" : "aborted");
    }
    stage_close();
}

TEST("2.3", 4, a_copy_of_a_prepare_that_arrives_after_the_decision_learns_it) {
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

TEST("2.3", 2, a_snapshot_between_the_two_tickets_shows_neither_half_of_a_transfer) {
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

TEST("2.3", 2, a_snapshot_from_after_the_largest_ticket_shows_the_writes) {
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

TEST("2", 1, the_client_is_answered_after_the_first_phase) {
    open_two_ranges();
    range_kv_judge(stage.kv, lose_decisions, NULL);
    struct txn *transfer = begins();
    writes(transfer, "apple", "50");
    writes(transfer, "pear", "150");
    expect_commit(STATUS_OK, transfer,
                  "Both ranges vote yes on a transfer, and no DECIDE gets through");
    stage_close();
}

TEST("2", 1, a_conflict_in_one_range_leaves_the_other_one_untouched) {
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
