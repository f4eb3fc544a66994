/* Step 3: gateways die, answers are lost, leaders change. A gateway that dies is a test that sends
 * some messages, and no more. */
#include "harness.h"
#include "heap_size.h"
#include "leader_internal.h"
#include "range_kv.h"
#include "txn_coordinator.h"
#include "txn_internal.h"
#include "txn_round.h"
#include "txn_stage.h"

/* The two parts of a transfer. */
static struct part from, to;

static void open_two_ranges(bool ranges_ask) {
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = !ranges_ask});
    somebody_writes("apple", "100");
    somebody_writes("pear", "100");
    from = (struct part){.id = new_id(&stage), .writes = "apple", .value = "50", .other = "pear"};
    to = (struct part){
        .range = 1, .id = from.id, .writes = "pear", .value = "150", .other = "apple"};
}

/* ---- the network ---------------------------------------------------------------------------- */

/* Of the second range. All other messages arrive. */
static struct {
    enum message_fate prepare;
    int probes_to_lose;
    int probes, decisions; /* to either range, so far */
} network;

static enum message_fate judge(void *arg, uint32_t command, size_t range) {
    (void)arg;
    network.decisions += command == TXN_DECIDE;
    if (command == TXN_PROBE && ++network.probes > 10000)
        fail_msg("10,000 PROBEs were sent about one transaction: is there no pause between them?");
    if (range == 1 && command == TXN_PREPARE) return network.prepare;
    if (range == 1 && command == TXN_PROBE && network.probes_to_lose-- > 0) return MESSAGE_IS_LOST;
    return MESSAGE_ARRIVES;
}

static void spoil_network(enum message_fate prepare, int probes_to_lose) {
    network.prepare = prepare;
    network.probes_to_lose = probes_to_lose;
    range_kv_judge(stage.kv, judge, NULL);
}

/* ---- two_phase_on_probe ---------------------------------------------------------------------- */

TEST("coordinator.1", 1, a_prepare_that_arrives_after_a_probe_is_refused) {
    open_two_ranges(false);
    expect_answer(OUTCOME(ABANDONED), sends_probe(&to),
                  "A PROBE asks about a transaction that the range has never seen");
    expect_answer(
        OUTCOME(ABANDONED), sends_prepare(&to),
        "A range has answered a PROBE with no, which it must log. Then the PREPARE arrives, late");
    stage_close();
}

TEST("coordinator.1", 2, a_probe_learns_of_a_yes_and_does_not_take_it_back) {
    open_two_ranges(false);
    hlc_timestamp ticket = gets_prepared(&from);
    struct verdict verdict = sends_probe(&from);
    expect_answer(OUTCOME(PREPARED), verdict,
                  "A PROBE asks about a transaction that is prepared here");
    if (verdict.timestamp != ticket)
        fail_msg("The reply to a PROBE lacks the timestamp of the PREPARE.");
    stage_close();
}

TEST("coordinator.1", 1, a_probe_reports_a_no_vote) {
    open_two_ranges(false);
    from.must_be_absent = true;
    sends_prepare(&from);
    expect_answer(OUTCOME(KEY_EXISTS), sends_probe(&from),
                  "A PROBE asks about a transaction against which this range has voted");
    stage_close();
}

/* ---- two_phase_take_over --------------------------------------------------------------------- */

TEST("coordinator.2", 2, what_all_have_prepared_is_committed_though_its_gateway_is_dead) {
    open_two_ranges(true);
    gets_prepared(&from);
    gets_prepared(&to);
    expect_read("50", "apple", "Both ranges voted yes on a transfer, and its gateway crashed");
    expect_read("150", "pear", "Both ranges voted yes on a transfer, and its gateway crashed");
    stage_close();
}

TEST("coordinator.2", 2, what_one_range_has_not_heard_of_is_aborted) {
    open_two_ranges(true);
    spoil_network(MESSAGE_ARRIVES, 0);
    gets_prepared(&from);
    stage_pass_ms(5000);
    if (network.decisions == 0)
        fail_msg("The gateway of a transfer crashed between its two PREPAREs, so a PROBE gets a "
                 "no.\nThe range that took over sends no DECIDE. An abort must be announced too.");
    expect_read("100", "apple", "The gateway of a transfer crashed between its two PREPAREs");
    stage_close();
}

TEST("coordinator.2", 2, a_range_that_gets_no_answer_goes_on_waiting) {
    open_two_ranges(true);
    spoil_network(MESSAGE_ARRIVES, INT32_MAX);
    gets_prepared(&from);
    gets_prepared(&to);
    stage_pass_ms(5000);
    if (network.decisions > 0)
        fail_msg("Both ranges voted yes, so the client may have received \"committed\". No PROBE "
                 "reaches the second.\n"
                 "A DECIDE is sent anyway.");
    spoil_network(MESSAGE_ARRIVES, 0);
    expect_read("50", "apple",
                "Both ranges voted yes, and after five seconds they can reach each other again");
    stage_close();
}

/* How many DECIDEs a range sends that is prepared itself, and has asked only its parent. */
static int decisions_after_parent_says(Cairn__TxnOutcome outcome) {
    struct slice names[] = {SLICE_LITERAL("apple"), SLICE_LITERAL("pear")};
    struct txn_round *round = txn_round_probe(from.id, names, ARRAY_LEN(names));
    round->parts[0].outcome = outcome;
    round->parts[1].outcome = OUTCOME(PREPARED);
    round->parts[0].timestamp = round->parts[1].timestamp = this_moment();
    network.decisions = 0;
    enum txn_fate fate = txn_round_resolve(round, false, stage.kv, stage.env, from.id);
    txn_round_free(round);
    stage_pass_ms(10);
    bool is_settled = fate == TXN_FATE_COMMITTED || fate == TXN_FATE_ABORTED;
    if (is_settled != (network.decisions > 0))
        fail_msg("A range that takes over %s, and reports an outcome that contradicts this.",
                 is_settled ? "sends no DECIDE" : "sends DECIDE");
    return network.decisions;
}

TEST("coordinator.2", 2, a_range_that_has_asked_only_its_parent_needs_more_than_a_yes) {
    open_two_ranges(false);
    spoil_network(MESSAGE_ARRIVES, 0);
    if (decisions_after_parent_says(OUTCOME(PREPARED)) > 0)
        fail_msg("Two ranges have voted yes, and the votes of the others are missing.\n"
                 "A DECIDE is sent anyway.");
    if (decisions_after_parent_says(OUTCOME(COMMITTED)) == 0 ||
        decisions_after_parent_says(OUTCOME(ABANDONED)) == 0)
        fail_msg("The votes determine the outcome, but the range that took over sends no DECIDE.");
    stage_close();
}

TEST("coordinator.2", 2, a_forgotten_outcome_is_not_decided_again) {
    open_two_ranges(false);
    spoil_network(MESSAGE_ARRIVES, 0);
    if (decisions_after_parent_says(OUTCOME(FORGOTTEN)) > 0)
        fail_msg("A vote is missing because its record was deleted, so the outcome is unknown.\n"
                 "A DECIDE is sent anyway.");
    stage_close();
}

/* ---- two_phase_keep_asking ------------------------------------------------------------------- */

static struct txn *transfers(void) {
    struct txn *transfer = begins();
    writes(transfer, "apple", "50");
    writes(transfer, "pear", "150");
    return transfer;
}

TEST("coordinator.3", 4, a_gateway_that_misses_a_vote_asks_until_it_has_it) {
    open_two_ranges(false);
    spoil_network(ANSWER_IS_LOST, 3);
    expect_commit(
        STATUS_OK, transfers(),
        "Both ranges vote yes on a transfer. One vote is lost, and so are the first three PROBEs");
    expect_read("150", "pear",
                "A transfer was committed after its gateway had asked for a lost vote");
    stage_close();
}

TEST("coordinator.3", 4, a_gateway_that_cannot_find_out_says_so) {
    open_two_ranges(false);
    spoil_network(ANSWER_IS_LOST, INT32_MAX);
    expect_commit(STATUS_UNKNOWN_OUTCOME, transfers(),
                  "The vote of one range is lost, and no PROBE reaches it for 20 seconds");
    stage_close();
}

static void ask_at_the_deadline(void *txn) {
    struct slice names[] = {SLICE_LITERAL("apple"), SLICE_LITERAL("pear")};
    struct txn_patience patience = txn_patience(txn);
    hlc_timestamp timestamp;
    patience.give_up_ns = env_now_ns(stage.env);
    if (txn_keep_asking(txn, from.id, names, ARRAY_LEN(names), &patience, &timestamp) !=
        TXN_FATE_ABORTED)
        fail_msg("A gateway has no time left for a pause, and gives up without the one PROBE that "
                 "would have settled the outcome.");
}

TEST("coordinator.3", 4, a_gateway_probes_at_least_once) {
    open_two_ranges(false);
    node_spawn(&stage, ask_at_the_deadline, begins());
    node_run(&stage);
    stage_close();
}

static void ask_once(void *txn) {
    struct slice names[] = {SLICE_LITERAL("apple"), SLICE_LITERAL("pear")};
    struct txn_patience patience = txn_patience(txn);
    struct coordinator gateway = coordinator_of_gateway(txn, from.id, &patience);
    gateway.participants = names;
    gateway.participant_count = ARRAY_LEN(names);
    two_phase_keep_asking(&gateway);
    coordinator_deinit(&gateway);
    if (patience.failures > 0)
        fail_msg("The first PROBE settles the outcome, but the gateway pauses, so its client waits "
                 "for nothing. It may pause only between two PROBEs.");
}

TEST("coordinator.3", 0, a_gateway_does_not_pause_once_it_knows_the_outcome) {
    open_two_ranges(false);
    node_spawn(&stage, ask_once, begins());
    node_run(&stage);
    stage_close();
}

/* LeakSanitizer misses blocks that were allocated on a coroutine, so this test measures the heap
 * while a gateway keeps probing. The first few rounds may still grow buffers. */
enum { WARM_UP_ROUNDS = 4, MEASURED_ROUNDS = 8 };

static enum message_fate measure_at_probe(void *arg, uint32_t command, size_t range) {
    size_t *heap_bytes = arg;
    if (range == 1 && command == TXN_PROBE) {
        if (network.probes_to_lose == MEASURED_ROUNDS) heap_bytes[0] = heap_size_bytes();
        if (network.probes_to_lose == 0) heap_bytes[1] = heap_size_bytes();
    }
    return judge(NULL, command, range);
}

TEST("coordinator.3", 0, a_gateway_frees_each_round_of_probes) {
    size_t heap_bytes[2] = {0};
    open_two_ranges(false);
    spoil_network(ANSWER_IS_LOST, WARM_UP_ROUNDS + MEASURED_ROUNDS);
    range_kv_judge(stage.kv, measure_at_probe, heap_bytes);
    expect_commit(STATUS_OK, transfers(),
                  "Both ranges vote yes on a transfer. One vote is lost, and so are twelve PROBEs");
    if (heap_bytes[1] >= heap_bytes[0] + MEASURED_ROUNDS * sizeof(struct txn_round_part))
        fail_msg("The heap grew by %zu bytes during %d rounds of PROBEs: is each round freed?",
                 heap_bytes[1] - heap_bytes[0], MEASURED_ROUNDS);
    stage_close();
}

static enum message_fate cancel_at_probe(void *client, uint32_t command, size_t range) {
    if (command == TXN_PROBE && network.probes++ == 0) {
        solo_replicator_hold(stage.ranges[1].solo, true); /* so that the PROBE has to wait */
        co_cancel(client);
    }
    return command == TXN_PREPARE && range == 1 ? MESSAGE_IS_LOST : MESSAGE_ARRIVES;
}

static void commit_and_get_cancelled(void *txn) {
    range_kv_judge(stage.kv, cancel_at_probe, co_self());
    enum status status = txn_commit(txn, NULL);
    if (status != STATUS_UNKNOWN_OUTCOME)
        fail_msg("A gateway stops during a PROBE, so all votes are missing. Its client gets %s, "
                 "although the outcome is unknown.",
                 status_name(status));
}

TEST("coordinator.3", 4, a_gateway_that_stops_during_a_probe_reports_an_unknown_outcome) {
    open_two_ranges(false);
    node_spawn(&stage, commit_and_get_cancelled, transfers());
    node_run(&stage);
    solo_replicator_hold(stage.ranges[1].solo, false);
    stage_pass_ms(100);
    stage_close();
}

TEST("coordinator.3", 4, a_gateway_whose_prepare_was_lost_aborts_the_other_part) {
    open_two_ranges(false);
    spoil_network(MESSAGE_IS_LOST, 0);
    expect_commit(STATUS_UNAVAILABLE, transfers(),
                  "The PREPARE for one range is lost, and a PROBE finds nothing there");
    expect_read("100", "apple", "A transfer was aborted because one of its PREPAREs was lost");
    stage_close();
}
