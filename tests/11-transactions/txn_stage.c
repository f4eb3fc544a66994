/* txn_stage.c - each call is a coroutine, and the machine runs until it has returned. */
#include "txn_stage.h"

#include <stdio.h>

#include "harness.h"
#include "latch.h"

enum { TXNS_MAX = 64 };

struct node stage;
static struct txn *txns[TXNS_MAX];
static size_t txn_count;
static bool is_forged; /* latches are held for a transaction that is not prepared */

/* The arguments and the results of the call that is under way. */
static struct {
    struct txn *txn;
    const char *key;
    struct txn_scan scan;
    const struct part *part;
    struct verdict (*send)(struct node *node, const struct part *part);
    hlc_timestamp timestamp;
    struct verdict verdict;
    enum status status;
    char text[SCAN_TEXT_MAX];
} call;

static void run(void (*body)(void *arg)) {
    node_spawn(&stage, body, NULL);
    node_run(&stage);
}

void stage_open(struct node_options options) {
    node_start(&stage, &options);
    this_moment(); /* ids begin with a ticket */
}

void stage_close(void) {
    if (!is_forged) node_check(&stage);
    while (txn_count > 0)
        txn_free(txns[--txn_count]);
    node_stop(&stage);
}

void stage_pass_ms(uint64_t duration_ms) { sim_run(stage.sim, duration_ms * NS_PER_MS); }

void stage_change_leader(size_t range) {
    solo_replicator_depose(stage.ranges[range].solo, false);
    solo_replicator_lead(stage.ranges[range].solo);
}

void somebody_latches(const char *key, enum span_access access) {
    struct latch latch = {.span = span_point(STORE_SPACE_DATA, slice_of_string(key)),
                          .access = access};
    store_hold(stage.ranges[0].mvcc.store, (struct txn_id){1, 1}, 0, 1, &latch, 1);
    is_forged = true;
}

/* ---- clients -------------------------------------------------------------------------------- */

struct txn *begins(void) {
    assert_true(txn_count < TXNS_MAX);
    return txns[txn_count++] = node_begin(&stage);
}

/* Each call has its own 20 s. */
static void run_for(struct txn *txn, void (*body)(void *arg)) {
    struct request request = node_request(&stage);
    txn_set_request(txn, &request);
    call.txn = txn;
    run(body);
}

static const char *what_was_read(void) {
    if (call.status == STATUS_OK) return call.text;
    if (call.status == STATUS_NOT_FOUND) return NOTHING;
    return call.status == STATUS_DEADLINE ? WAITS : status_name(call.status);
}

static void do_read(void *arg) {
    (void)arg;
    call.status = get(call.txn, call.key, call.scan.flags, call.text);
}

const char *reads(struct txn *txn, const char *key, unsigned flags) {
    call.key = key;
    call.scan.flags = flags;
    run_for(txn, do_read);
    return what_was_read();
}

static void do_scan(void *arg) {
    (void)arg;
    call.status = scan(call.txn, &call.scan, call.text);
}

const char *scans(struct txn *txn, struct txn_scan what) {
    call.scan = what;
    run_for(txn, do_scan);
    return what_was_read();
}

void writes(struct txn *txn, const char *key, const char *value) {
    assert_status(STATUS_OK,
                  value ? put(txn, key, value) : txn_delete(txn, slice_of_string(key), NULL));
}

static void do_commit(void *arg) {
    (void)arg;
    call.status = txn_commit(call.txn, NULL);
}

enum status commits(struct txn *txn) {
    run_for(txn, do_commit);
    return call.status;
}

static const char *told(enum status status) {
    return status == STATUS_OK         ? "\"committed\""
           : status == STATUS_DEADLINE ? "nothing (it waits for a latch)"
                                       : status_name(status);
}

void expect_commit(enum status expected, struct txn *txn, const char *story) {
    enum status status = commits(txn);
    if (status != expected)
        fail_msg("%s.\nIts client gets %s, but should get %s.", story, told(status),
                 told(expected));
}

void somebody_writes(const char *key, const char *value) {
    char story[96];
    struct txn *txn = begins();
    writes(txn, key, value);
    snprintf(story, sizeof(story), "A transaction writes \"%s\", without any conflict", key);
    expect_commit(STATUS_OK, txn, story);
}

hlc_timestamp this_moment(void) {
    struct txn *txn = begins();
    assert_string_equal(NOTHING, reads(txn, "a key that is never written", 0));
    return txn_read_timestamp(txn);
}

void expect_read(const char *expected, const char *key, const char *story) {
    const char *found = reads(begins(), key, 0);
    if (strcmp(expected, found) != 0)
        fail_msg("%s.\nA reader of \"%s\" gets %s, and should get %s.", story, key, found,
                 expected);
}

/* ---- single messages ------------------------------------------------------------------------ */

static void do_send(void *arg) {
    (void)arg;
    call.verdict = call.send(&stage, call.part);
}

static struct verdict sends(struct verdict (*send)(struct node *node, const struct part *part),
                            const struct part *part) {
    call.send = send;
    call.part = part;
    run(do_send);
    return call.verdict;
}

struct verdict sends_commit(const struct part *part) {
    return sends(commit_part, part);
}
struct verdict sends_prepare(const struct part *part) {
    return sends(prepare, part);
}
struct verdict sends_probe(const struct part *part) {
    return sends(probe, part);
}

static void do_decide(void *arg) {
    (void)arg;
    call.status = decide(&stage, call.part, call.timestamp);
}

void sends_decide(const struct part *part, hlc_timestamp timestamp) {
    call.part = part;
    call.timestamp = timestamp;
    run(do_decide);
    if (call.status != STATUS_OK) fail_msg("A DECIDE is answered %s.", status_name(call.status));
}

hlc_timestamp gets_prepared(const struct part *part) {
    struct verdict verdict = sends_prepare(part);
    expect_answer(OUTCOME(PREPARED), verdict, "A PREPARE arrives, and nothing speaks against it");
    if (verdict.timestamp == 0) fail_msg("A range answers PREPARED, but without its timestamp.");
    return verdict.timestamp;
}

const char *outcome_name(Cairn__TxnOutcome outcome) {
    const ProtobufCEnumValue *value =
        protobuf_c_enum_descriptor_get_value(&cairn__txn_outcome__descriptor, (int)outcome);
    return value ? value->name + strlen("TXN_") : "what is no outcome";
}

/* What a reply means to the rules, which see only outcomes and votes. */
static const char *meaning(Cairn__TxnOutcome outcome) {
    if (outcome == OUTCOME(COMMITTED) || outcome == OUTCOME(FORGOTTEN)) return "";
    return outcome == OUTCOME(PREPARED) ? " (yes)" : " (no)";
}

void expect_answer(Cairn__TxnOutcome expected, struct verdict verdict, const char *story) {
    bool has_reply = verdict.status == STATUS_OK;
    if (has_reply && verdict.outcome == expected) return;
    fail_msg("%s.\nThe range answers %s%s, and should answer %s%s.", story,
             has_reply ? outcome_name(verdict.outcome) : told(verdict.status),
             has_reply ? meaning(verdict.outcome) : "", outcome_name(expected), meaning(expected));
}
