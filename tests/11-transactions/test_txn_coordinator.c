/* test_txn_coordinator.c - two_phase_coordinate against two scripted ranges, which answer at once
 * and record what they are sent. */
#include <inttypes.h>

#include "heap_size.h"
#include "property.h"
#include "rpc.h"
#include "txn_coordinator.h"
#include "txn_stage.h"

enum behaviour { VOTES_YES, VOTES_NO, LOSES_ITS_YES, MISSES_PREPARE, IS_DOWN, FORGETS, IS_CROWDED };

static const char *const stories[] = {
    [VOTES_YES] = "votes yes",
    [VOTES_NO] = "votes no",
    [LOSES_ITS_YES] = "votes yes, but the reply is lost; a PROBE would find the vote",
    [MISSES_PREPARE] = "never gets its PREPARE; a PROBE would make it vote no",
    [IS_DOWN] = "answers neither PREPARE nor PROBE",
    [FORGETS] = "does not reply, and has deleted its record, so its vote stays missing",
    [IS_CROWDED] = "rejects the first attempt as CROWDED, and would vote yes on a new one"};

enum { RANGES = 2, APPLE_TIMESTAMP = 20, PEAR_TIMESTAMP = 22 };

static struct scripted_range {
    const char *key;
    enum behaviour behaviour;
    hlc_timestamp vote_timestamp;
    struct txn_id first_id, last_id; /* of its PREPAREs */
    unsigned prepares, probes, decisions;
    hlc_timestamp decided_timestamp;
    bool got_unknown_id;
    struct kv_call *held;
} ranges[RANGES];

static struct kv scripted_kv;
static struct co *stopping; /* is cancelled while the ranges hold its PREPAREs; NULL: none */

/* Replaces txn_keep_asking, which needs lesson 11.4. Asking again would not help here. */
static enum txn_fate ask_once(struct txn *txn, struct txn_id commit_id,
                              const struct slice *participants, size_t count,
                              struct txn_patience *patience, hlc_timestamp *timestamp) {
    struct coordinator gateway = coordinator_of_gateway(txn, commit_id, patience);
    gateway.participants = participants;
    gateway.participant_count = count;
    struct outcome outcome = two_phase_count_votes(coordinator_send_probe(&gateway));
    enum txn_fate fate = coordinator_fate(&gateway, outcome, timestamp);
    coordinator_deinit(&gateway);
    return fate;
}

/* ---- the ranges ----------------------------------------------------------------------------- */

static void lose(struct kv_call *call) {
    struct error error;
    call->done(call, error_set(&error, STATUS_UNAVAILABLE, "lost"), SLICE_EMPTY, &error);
}

static void reply(struct kv_call *call, Cairn__TxnOutcome outcome, hlc_timestamp timestamp) {
    Cairn__TxnCommitReply message = CAIRN__TXN_COMMIT_REPLY__INIT;
    struct buf bytes = BUF_INIT;
    message.outcome = outcome;
    message.commit_timestamp = timestamp;
    rpc_pack(&bytes, &message.base);
    call->done(call, STATUS_OK, buf_slice(&bytes), NULL);
    buf_deinit(&bytes);
}

static bool is_id(const Cairn__TxnId *message, struct txn_id id) {
    return message->begin == id.begin && message->random == id.random;
}

static void vote(const struct scripted_range *range, struct kv_call *call, const Cairn__TxnId *id) {
    if (range->behaviour == VOTES_NO)
        reply(call, OUTCOME(CONFLICT), 0);
    else if (range->behaviour == IS_CROWDED && is_id(id, range->first_id))
        reply(call, OUTCOME(CROWDED), 0);
    else
        reply(call, OUTCOME(PREPARED), range->vote_timestamp);
}

static bool is_silent(enum behaviour behaviour) {
    return behaviour != VOTES_YES && behaviour != VOTES_NO && behaviour != IS_CROWDED;
}

static void on_prepare(struct scripted_range *range, struct kv_call *call, struct arena *arena) {
    const Cairn__TxnCommit *message =
        (Cairn__TxnCommit *)rpc_unpack(&cairn__txn_commit__descriptor, call->payload, arena);
    range->last_id = (struct txn_id){message->commit_id->begin, message->commit_id->random};
    if (range->prepares++ == 0) range->first_id = range->last_id;
    if (stopping != NULL) {
        range->held = call;
        co_cancel(stopping);
    } else if (is_silent(range->behaviour)) {
        lose(call);
    } else {
        vote(range, call, message->commit_id);
    }
}

static void on_probe(struct scripted_range *range, struct kv_call *call, struct arena *arena) {
    const Cairn__TxnProbe *message =
        (Cairn__TxnProbe *)rpc_unpack(&cairn__txn_probe__descriptor, call->payload, arena);
    range->probes++;
    range->got_unknown_id |= !is_id(message->commit_id, range->last_id);
    if (range->behaviour == IS_DOWN)
        lose(call);
    else if (range->behaviour == MISSES_PREPARE)
        reply(call, OUTCOME(ABANDONED), 0);
    else if (range->behaviour == FORGETS)
        reply(call, OUTCOME(FORGOTTEN), 0);
    else
        vote(range, call, message->commit_id);
}

static void on_decide(struct scripted_range *range, struct kv_call *call, struct arena *arena) {
    const Cairn__TxnDecide *message =
        (Cairn__TxnDecide *)rpc_unpack(&cairn__txn_decide__descriptor, call->payload, arena);
    range->decisions++;
    range->decided_timestamp = message->commit_timestamp;
    range->got_unknown_id |= !is_id(message->commit_id, range->last_id);
    lose(call);
}

static void start(struct kv *kv, struct kv_call *call) {
    (void)kv;
    struct scripted_range *range = &ranges[slice_equal(call->key, SLICE_LITERAL("pear")) ? 1 : 0];
    struct arena arena;
    arena_init(&arena, 0);
    if (call->command == TXN_PREPARE)
        on_prepare(range, call, &arena);
    else if (call->command == TXN_PROBE)
        on_probe(range, call, &arena);
    else if (call->command == TXN_DECIDE)
        on_decide(range, call, &arena);
    else
        lose(call);
    arena_deinit(&arena);
}

static void locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    (void)kv;
    *out = kv_locate(stage.kv, key, before);
}

static void open_ranges(enum behaviour apple, enum behaviour pear) {
    static const struct kv_ops ops = {.start = start, .locate = locate};
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = true});
    scripted_kv.ops = &ops;
    stage.txns->options.kv = &scripted_kv;
    stage.txns->keep_asking = ask_once;
    stopping = NULL;
    ranges[0] = (struct scripted_range){
        .key = "apple", .behaviour = apple, .vote_timestamp = APPLE_TIMESTAMP};
    ranges[1] =
        (struct scripted_range){.key = "pear", .behaviour = pear, .vote_timestamp = PEAR_TIMESTAMP};
    for (size_t i = 0; i < RANGES; i++)
        note("the range of %s %s", ranges[i].key, stories[ranges[i].behaviour]);
}

/* ---- what the gateway must do --------------------------------------------------------------- */

static struct txn *transfer(struct txn *txn) {
    writes(txn, "apple", "50");
    writes(txn, "pear", "150");
    return txn;
}

static void expect_no_decision(void) {
    for (size_t i = 0; i < RANGES; i++)
        assert_holds(1, ranges[i].decisions == 0,
                     "the outcome is not known, but the range of %s gets DECIDE %s", ranges[i].key,
                     ranges[i].decided_timestamp == 0 ? "abort" : "commit");
}

static void expect_decision(hlc_timestamp timestamp) {
    for (const struct scripted_range *range = ranges; range < ranges + RANGES; range++) {
        assert_holds(0, !range->got_unknown_id,
                     "the range of %s gets a PROBE or DECIDE with another ID than its PREPARE had",
                     range->key);
        assert_holds(0, range->decisions >= range->prepares,
                     "an attempt has %s, but the range of %s gets no DECIDE, and keeps its latches",
                     timestamp == 0 ? "aborted" : "ended", range->key);
        assert_holds(2, range->decided_timestamp == timestamp,
                     "DECIDE carries the timestamp %" PRIu64 ", and should carry %" PRIu64,
                     range->decided_timestamp, timestamp);
    }
}

static void expect_committed(void) {
    struct txn *txn = transfer(begins());
    enum status status = commits(txn);
    assert_holds(1, status == STATUS_OK,
                 "both ranges have voted yes, but the client gets %s after %u PROBEs",
                 status_name(status), ranges[0].probes + ranges[1].probes);
    assert_holds(2, txn->commit_timestamp == PEAR_TIMESTAMP,
                 "the client gets the commit timestamp %" PRIu64 ", and should get %d",
                 txn->commit_timestamp, PEAR_TIMESTAMP);
    expect_decision(PEAR_TIMESTAMP);
}

static void expect_aborted(enum status expected) {
    enum status status = commits(transfer(begins()));
    assert_holds(1, status == expected, "the attempt aborts. The client gets %s, and should get %s",
                 status_name(status), status_name(expected));
    expect_decision(0);
}

static void expect_unknown(void) {
    enum status status = commits(transfer(begins()));
    expect_no_decision();
    assert_holds(1, status == STATUS_UNKNOWN_OUTCOME,
                 "the outcome is not known, but the client gets %s", status_name(status));
}

static void expect_no_probe(void) {
    assert_holds(0, ranges[0].probes + ranges[1].probes == 0,
                 "the replies determine the outcome, but the client has to wait for a PROBE");
}

TEST("two-phase.5", 2, two_yes_votes_commit_after_one_round_of_messages) {
    open_ranges(VOTES_YES, VOTES_YES);
    expect_committed();
    expect_no_probe();
    stage_close();
}

TEST("two-phase.5", 1, a_no_vote_aborts_in_both_ranges) {
    open_ranges(VOTES_YES, VOTES_NO);
    expect_aborted(STATUS_CONFLICT);
    stage_close();
}

TEST("two-phase.5", 1, a_lost_yes_vote_is_found_as_in_the_example_of_the_lesson) {
    open_ranges(VOTES_YES, LOSES_ITS_YES);
    expect_committed();
    stage_close();
}

TEST("two-phase.5", 1, no_decision_is_sent_while_a_vote_is_unknown) {
    open_ranges(VOTES_YES, IS_DOWN);
    expect_unknown();
    stage_close();
}

TEST("two-phase.5", 0, each_attempt_has_a_new_commit_id) {
    open_ranges(VOTES_YES, IS_CROWDED);
    enum status status = commits(transfer(begins()));
    assert_holds(0, ranges[1].prepares > 1, "an attempt that was CROWDED is not retried");
    assert_holds(0, ranges[1].last_id.random != ranges[1].first_id.random,
                 "the retry has the first attempt's ID, so it gets that attempt's recorded no");
    assert_status(STATUS_OK, status);
    expect_decision(PEAR_TIMESTAMP);
    stage_close();
}

static void commit_while_stopping(void *status) {
    struct txn *txn = transfer(begins());
    stopping = co_self();
    *(enum status *)status = txn_commit(txn, NULL);
}

TEST("two-phase.5", 1, a_gateway_that_stops_before_the_votes_arrive_reports_an_unknown_outcome) {
    enum status status;
    open_ranges(VOTES_YES, VOTES_YES);
    note("the node stops before the replies arrive, so all votes are missing");
    node_spawn(&stage, commit_while_stopping, &status);
    node_run(&stage);
    expect_no_decision();
    assert_holds(1, status == STATUS_UNKNOWN_OUTCOME,
                 "the node stops before the votes arrive, and the client gets %s",
                 status_name(status));
    for (size_t i = 0; i < RANGES; i++) {
        assert_non_null(ranges[i].held);
        reply(ranges[i].held, OUTCOME(PREPARED), ranges[i].vote_timestamp);
    }
    stage_close();
}

static bool any_range(enum behaviour behaviour) {
    return ranges[0].behaviour == behaviour || ranges[1].behaviour == behaviour;
}

static void open_any_ranges(void) {
    enum behaviour apple = (enum behaviour)draw_u64(VOTES_YES, FORGETS);
    open_ranges(apple, (enum behaviour)draw_u64(VOTES_YES, FORGETS));
}

EXHAUSTIVE_TEST("two-phase.5", 1, the_client_and_the_ranges_are_told_what_the_votes_determine) {
    open_any_ranges();
    if (any_range(VOTES_NO)) {
        expect_aborted(STATUS_CONFLICT);
        expect_no_probe();
    } else if (any_range(MISSES_PREPARE)) {
        expect_aborted(STATUS_UNAVAILABLE);
    } else if (any_range(IS_DOWN) || any_range(FORGETS)) {
        expect_unknown();
    } else {
        expect_committed();
    }
    stage_close();
}

/* LeakSanitizer misses blocks that were allocated on a coroutine, so this test measures the heap.
 * The first few commits may still grow buffers. */
EXHAUSTIVE_TEST("two-phase.5", 0, the_round_is_freed_whatever_the_outcome) {
    enum { WARM_UP_COMMITS = 4, MEASURED_COMMITS = 8 };
    size_t before_bytes = 0;
    open_ranges(VOTES_YES, (enum behaviour)draw_u64(VOTES_YES, FORGETS));
    for (int i = 0; i < WARM_UP_COMMITS + MEASURED_COMMITS; i++) {
        if (i == WARM_UP_COMMITS) before_bytes = heap_size_bytes();
        struct txn *txn = transfer(node_begin(&stage));
        commits(txn);
        txn_free(txn);
    }
    size_t after_bytes = heap_size_bytes();
    assert_holds(0, after_bytes < before_bytes + MEASURED_COMMITS * sizeof(struct txn_round_part),
                 "the heap grew by %zu bytes during %d commits: is each round freed?",
                 after_bytes - before_bytes, MEASURED_COMMITS);
    stage_close();
}
