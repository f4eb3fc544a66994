/* test_txn_prepare.c - a range's part in a transaction over several: what it answers to PREPARE,
 * DECIDE and PROBE in any order, and who waits meanwhile. */
#include <stdio.h>

#include "harness.h"
#include "prepare_fixture.h"
#include "rpc.h"
#include "txn_locks.h"

enum {
    PREPARED = CAIRN__TXN_OUTCOME__TXN_PREPARED,
    CONFLICT = CAIRN__TXN_OUTCOME__TXN_CONFLICT,
    CROWDED = CAIRN__TXN_OUTCOME__TXN_CROWDED,
    ABANDONED = CAIRN__TXN_OUTCOME__TXN_ABANDONED,
    COMMITTED = CAIRN__TXN_OUTCOME__TXN_COMMITTED,
    TOO_OLD = CAIRN__TXN_OUTCOME__TXN_TOO_OLD,
    FORGOTTEN = CAIRN__TXN_OUTCOME__TXN_FORGOTTEN
};

static void expect(int outcome, struct verdict verdict) {
    assert_status(STATUS_OK, verdict.status);
    assert_int_equal(outcome, verdict.outcome);
}

static size_t undecided(const struct node *node) {
    return store_status(node->ranges->mvcc.store).undecided;
}

/* ---- messages in any order ------------------------------------------------------------------ */

static void prepare_twice(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    struct verdict first = prepare(node, &part), second = prepare(node, &part);
    expect(PREPARED, first);
    expect(PREPARED, second);
    assert_true(first.timestamp == second.timestamp);
    assert_int_equal(1, undecided(node));
    assert_status(STATUS_OK, decide(node, &part, 0));
}
TEST("10", 1, a_prepare_that_comes_twice_is_prepared_once) { run_prepared(prepare_twice); }

static void prepare_undecidable(void *arg) {
    static char overlong[5 * MVCC_MAX_KEY_BYTES];
    struct node *node = arg;
    memset(overlong, 'z', sizeof(overlong) - 1);
    struct part parts[] = {{.id = new_id(node), .rank = 1, .deletes = "i", .is_unlisted = true},
                           {.id = new_id(node), .rank = 1, .deletes = "j", .other = overlong},
                           {.id = {0, 0}, .rank = 1, .deletes = "k"}};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        assert_status(STATUS_INVALID, prepare(node, &parts[i]).status);
    assert_int_equal(0, undecided(node));
}
TEST("10", 1, a_prepare_that_nobody_could_decide_is_refused) { run_prepared(prepare_undecidable); }

static void prepare_after_probe(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    expect(ABANDONED, probe(node, &part));
    expect(ABANDONED, prepare(node, &part));
    assert_int_equal(0, undecided(node));
}
TEST("10", 1, a_prepare_that_comes_after_a_probe_is_refused) { run_prepared(prepare_after_probe); }

static void prepare_after_decision(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    struct verdict verdict = prepare(node, &part);
    assert_status(STATUS_OK, decide(node, &part, verdict.timestamp));
    expect(COMMITTED, prepare(node, &part));
    expect(COMMITTED, probe(node, &part));
    assert_int_equal(0, undecided(node));
}
TEST("10", 1, a_prepare_that_comes_after_the_decision_is_not_prepared_again) {
    run_prepared(prepare_after_decision);
}

static void refuse_and_ask_again(void *arg) {
    struct node *node = arg;
    char value[16];
    struct txn *txn = node_begin(node);
    assert_status(STATUS_NOT_FOUND, get(txn, "k", 0, value));
    struct part part = {.id = new_id(node),
                        .writes = "copy",
                        .value = "1",
                        .reads = "k",
                        .read_timestamp = txn_read_timestamp(txn)};
    txn_free(txn);
    put_alone(node, "k", "new");
    expect(CONFLICT, prepare(node, &part));
    part.reads = NULL; /* nothing would be wrong now, but a "no" is a no */
    expect(CONFLICT, prepare(node, &part));
    expect(CONFLICT, probe(node, &part));
}
TEST("10", 1, a_refusal_is_remembered) { run_prepared(refuse_and_ask_again); }

static void decide_before_prepare(void *arg) {
    struct node *node = arg;
    char value[16];
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    assert_status(STATUS_OK, decide(node, &part, 0));
    expect(PREPARED, prepare(node, &part)); /* it was nobody's refusal: a PROBE will find it */
    assert_status(STATUS_OK, decide(node, &part, 0));
    assert_string_equal("", get_alone(node, "k", value));
}
TEST("10", 1, a_decision_acts_only_on_what_is_prepared) { run_prepared(decide_before_prepare); }

static void decide_wrongly(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    struct verdict verdict = prepare(node, &part);
    assert_status(STATUS_INVALID, decide(node, &part, verdict.timestamp - 1));
    assert_status(STATUS_INVALID, decide(node, &part, HLC_MAX));
    assert_int_equal(1, undecided(node));
    assert_status(STATUS_OK, decide(node, &part, 0));
}
TEST("10", 0, a_decision_at_a_time_that_cannot_be_is_refused) { run_prepared(decide_wrongly); }

static void prepare_without_others(void *arg) {
    struct node *node = arg;
    struct part part = {.id = {node->tickets->known + (UINT64_C(1) << 50), 1}, .writes = "k"};
    part.value = "1";
    assert_status(STATUS_INVALID, prepare(node, &part).status);
    assert_int_equal(0, undecided(node));
}
TEST("10", 0, a_prepare_from_the_future_is_refused) { run_prepared(prepare_without_others); }

/* ---- who waits ------------------------------------------------------------------------------ */

struct watcher {
    struct node *node;
    const char *key;
    char value[16];
    bool done;
};

static void read_key(void *arg) {
    struct watcher *watcher = arg;
    get_alone(watcher->node, watcher->key, watcher->value);
    watcher->done = true;
}

static void write_key(void *arg) {
    struct watcher *watcher = arg;
    put_alone(watcher->node, watcher->key, "later");
    watcher->done = true;
}

static void rest(struct node *node) {
    assert_status(STATUS_OK, co_sleep(node->env, 20 * NS_PER_MS));
}

static void read_what_is_prepared(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    struct verdict verdict = prepare(node, &part);
    struct watcher reader = {.node = node, .key = "k"}, writer = {.node = node, .key = "k"},
                   other = {.node = node, .key = "j"};
    node_spawn(node, read_key, &reader);
    node_spawn(node, write_key, &writer);
    node_spawn(node, write_key, &other);
    rest(node);
    assert_false(reader.done);
    assert_false(writer.done);
    assert_true(other.done);
    assert_status(STATUS_OK, decide(node, &part, verdict.timestamp));
    rest(node);
    assert_true(reader.done);
    assert_true(writer.done);
    assert_string_equal("1", reader.value);
}
TEST("10", 2, readers_and_writers_of_a_prepared_key_wait_for_the_decision) {
    run_prepared(read_what_is_prepared);
}

static void read_the_past(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "k", "old");
    struct txn *txn = node_begin(node);
    assert_status(STATUS_NOT_FOUND, get(txn, "x", 0, value));
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    struct verdict verdict = prepare(node, &part);
    assert_status(STATUS_OK, get(txn, "k", 0, value)); /* or it would wait for 20 s, and fail */
    assert_string_equal("old", value);
    assert_status(STATUS_OK, decide(node, &part, verdict.timestamp));
    txn_free(txn);
}
TEST("10", 2, a_snapshot_from_before_the_prepare_does_not_wait) { run_prepared(read_the_past); }

static void decide_later(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "k", "old");
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    (void)prepare(node, &part);
    struct txn *between = node_begin(node);
    assert_status(STATUS_NOT_FOUND, get(between, "x", 0, value));
    put_alone(node, "j", "meanwhile"); /* draws a later ticket, as the other participant does */
    hlc_timestamp common = store_applied_timestamp(node->ranges->mvcc.store);
    assert_status(STATUS_OK, decide(node, &part, common));
    assert_status(STATUS_OK, get(between, "k", 0, value));
    assert_string_equal("old", value);
    txn_free(between);
    assert_string_equal("1", get_alone(node, "k", value));
    struct verdict verdict = probe(node, &part);
    assert_true(verdict.timestamp == common);
}
TEST("10", 2, the_writes_appear_at_the_common_timestamp) { run_prepared(decide_later); }

static void change_the_leader(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    struct verdict verdict = prepare(node, &part);
    solo_replicator_depose(node->ranges->solo, false);
    assert_int_equal(0, undecided(node));
    node_lead(node);
    assert_int_equal(1, undecided(node));
    struct watcher reader = {.node = node, .key = "k"}, writer = {.node = node, .key = "k"};
    node_spawn(node, read_key, &reader);
    node_spawn(node, write_key, &writer);
    rest(node);
    assert_false(reader.done);
    assert_false(writer.done);
    assert_status(STATUS_OK, decide(node, &part, verdict.timestamp));
    rest(node);
    assert_string_equal("1", reader.value);
    assert_int_equal(0, undecided(node));
}
TEST("10", 2, a_new_leader_serves_nothing_that_an_earlier_one_has_prepared) {
    run_prepared(change_the_leader);
}

struct snapshot_watcher {
    struct watcher watcher;
    hlc_timestamp moment;
};

static void read_key_at(void *arg) {
    struct snapshot_watcher *reader = arg;
    struct watcher *watcher = &reader->watcher;
    struct txn *txn = node_begin(watcher->node);
    txn_isolate(txn, TXN_READ_COMMITTED);
    txn_read_at(txn, reader->moment);
    assert_status(STATUS_OK, get(txn, watcher->key, 0, watcher->value));
    txn_free(txn);
    watcher->done = true;
}

/* The ticket of this part may be the largest, and then it is that of the commit. */
static void read_at_the_prepared_ticket(void *arg) {
    struct node *node = arg;
    put_alone(node, "k", "old");
    struct part part = {.id = new_id(node), .writes = "k", .value = "new"};
    hlc_timestamp ticket = prepare(node, &part).timestamp;
    solo_replicator_depose(node->ranges->solo, false);
    node_lead(node);
    struct snapshot_watcher reader = {.watcher = {.node = node, .key = "k"}, .moment = ticket};
    node_spawn(node, read_key_at, &reader);
    rest(node);
    assert_false(reader.watcher.done);
    assert_status(STATUS_OK, decide(node, &part, ticket));
    rest(node);
    assert_string_equal("new", reader.watcher.value);
}
TEST("10", 2, a_new_leader_makes_a_snapshot_at_the_very_ticket_of_a_prepare_wait) {
    run_prepared(read_at_the_prepared_ticket);
}

/* A write that got in now could lie below the common timestamp, unseen by the reader. */
static void overwrite_what_was_read(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .reads = "k", .read_timestamp = node->tickets->known};
    struct verdict verdict = prepare(node, &part);
    expect(PREPARED, verdict);
    solo_replicator_depose(node->ranges->solo, false);
    node_lead(node);
    struct watcher writer = {.node = node, .key = "k"};
    node_spawn(node, write_key, &writer);
    rest(node);
    assert_false(writer.done);
    assert_status(STATUS_OK, decide(node, &part, verdict.timestamp));
    rest(node);
    assert_true(writer.done);
}
TEST("10", 2, a_new_leader_lets_nobody_write_what_a_prepared_transaction_has_read) {
    run_prepared(overwrite_what_was_read);
}

/* ---- ages ----------------------------------------------------------------------------------- */

struct preparer {
    struct node *node;
    struct part part;
    struct verdict verdict;
    bool done;
};

static void run_prepare(void *arg) {
    struct preparer *preparer = arg;
    preparer->verdict = prepare(preparer->node, &preparer->part);
    preparer->done = true;
}

static void meet_the_older(void *arg) {
    struct node *node = arg;
    struct part old = {.id = new_id(node), .rank = 3, .writes = "k", .value = "1"};
    struct part young = {.id = new_id(node), .rank = 9, .writes = "k", .value = "2"};
    expect(PREPARED, prepare(node, &old));
    expect(CROWDED, prepare(node, &young));
    assert_status(STATUS_OK, decide(node, &old, 0));
    expect(CROWDED, prepare(node, &young)); /* it may come again under another id */
}
TEST("10", 3, a_prepare_does_not_wait_for_an_older_transaction) { run_prepared(meet_the_older); }

static void meet_the_younger(void *arg) {
    struct node *node = arg;
    struct part young = {.id = new_id(node), .rank = 9, .writes = "k", .value = "2"};
    struct preparer old = {.node = node,
                           .part = {.id = new_id(node), .rank = 3, .writes = "k", .value = "1"}};
    struct verdict verdict = prepare(node, &young);
    node_spawn(node, run_prepare, &old);
    rest(node);
    assert_false(old.done);
    /* DECIDE overtakes who waits: it takes no latches. */
    assert_status(STATUS_OK, decide(node, &young, verdict.timestamp));
    rest(node);
    assert_true(old.done);
    expect(PREPARED, old.verdict);
    assert_status(STATUS_OK, decide(node, &old.part, 0));
}
TEST("10", 3, a_prepare_waits_for_a_younger_transaction_and_a_decision_for_nobody) {
    run_prepared(meet_the_younger);
}

static void run_raise_floor(void *arg) {
    struct watcher *watcher = arg;
    raise_floor(watcher->node, 0, 0);
    watcher->done = true;
}

/* The older one waits for the younger, the floor for the older, and everybody else for the
 * floor. */
static void decide_under_the_floor(void *arg) {
    struct node *node = arg;
    struct part young = {.id = new_id(node), .rank = 9, .writes = "k", .value = "2"};
    struct preparer old = {.node = node,
                           .part = {.id = new_id(node), .rank = 3, .writes = "k", .value = "1"}};
    struct watcher floor = {.node = node};
    struct verdict verdict = prepare(node, &young);
    node_spawn(node, run_prepare, &old);
    rest(node);
    node_spawn(node, run_raise_floor, &floor);
    rest(node);
    assert_false(floor.done);
    assert_status(STATUS_OK, decide(node, &young, verdict.timestamp));
    rest(node);
    assert_true(floor.done);
    assert_status(STATUS_OK, decide(node, &old.part, 0));
}
TEST("10", 3, a_decision_does_not_wait_for_those_who_wait_for_it) {
    run_prepared(decide_under_the_floor);
}

/* ---- what is forgotten ---------------------------------------------------------------------- */

static void forget_too_early(void *arg) {
    struct node *node = arg;
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    (void)prepare(node, &part);
    raise_floor(node, 0, 0);
    assert_true(ask_horizon(node, 0) <= part.id.begin);
    assert_status(STATUS_OK, decide(node, &part, 0));
    assert_true(ask_horizon(node, 0) > part.id.begin);
}
TEST("10", 1, nobody_may_forget_what_a_prepared_transaction_will_ask_for) {
    run_prepared(forget_too_early);
}

static void come_below_the_floor(void *arg) {
    struct node *node = arg;
    struct part early = {.id = new_id(node), .writes = "k", .value = "1"};
    struct part late = {.id = new_id(node), .writes = "k", .value = "2"};
    put_alone(node, "x", "1");
    struct verdict verdict = prepare(node, &early);
    raise_floor(node, 0, 0);
    expect(TOO_OLD, prepare(node, &late));
    expect(TOO_OLD, probe(node, &late));
    expect(PREPARED, probe(node, &early));
    assert_status(STATUS_OK, decide(node, &early, verdict.timestamp));
    expect(COMMITTED, probe(node, &early));
    assert_status(STATUS_OK, co_sleep(node->env, 15 * 60 * NS_PER_S)); /* it stays for a while */
    put_alone(node, "x", "2");
    raise_floor(node, 0, node->tickets->known);
    expect(FORGOTTEN, probe(node, &early));
}
TEST("10", 1, below_the_floor_nothing_is_prepared_and_records_say_what_was) {
    run_prepared(come_below_the_floor);
}

static void refuse_in_a_quiet_range(void *arg) {
    struct node *node = arg;
    assert_status(STATUS_OK, co_sleep(node->env, 15 * 60 * NS_PER_S));
    put_alone(node, "x", "in the other range");
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    expect(ABANDONED, probe(node, &part));
    raise_floor(node, 0, part.id.begin);
    expect(ABANDONED, probe(node, &part));
}
TEST("10", 1, a_recent_refusal_stays_in_a_range_whose_commits_are_all_forgotten) {
    run_prepared(refuse_in_a_quiet_range);
}

/* The records of all ranges lie in one engine, and a quiet range drops all of its own at once. */
static void forget_beside_a_busy_range(struct node *node, size_t quiet, const char *busy_key) {
    put_alone(node, busy_key, "0");
    struct part part = {.range = 1 - quiet, .id = new_id(node), .writes = busy_key, .value = "1"};
    expect(COMMITTED, commit_part(node, &part));
    raise_floor(node, quiet, part.id.begin);
    expect(COMMITTED, probe(node, &part));
}

static void forget_on_either_side(void *node) {
    forget_beside_a_busy_range(node, 1, "k");
    forget_beside_a_busy_range(node, 0, "x");
}
TEST("10", 1, a_range_that_forgets_its_commits_leaves_those_of_its_neighbours_alone) {
    run_prepared(forget_on_either_side);
}

static void ignore_answer(struct kv_call *call, enum status status, struct slice reply,
                          const struct error *error) {
    (void)call, (void)status, (void)reply, (void)error;
}

static void start(struct node *node, struct kv_call *call, uint32_t command,
                  const ProtobufCMessage *message) {
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, message);
    *call = (struct kv_call){.command = command,
                             .payload = buf_slice(&payload),
                             .request = node_request(node),
                             .done = ignore_answer};
    kv_start(node->ranges->kv, call);
    buf_deinit(&payload);
}

/* Two entries are on their way, and only the first is applied when the node proves that it
 * leads. */
static void ask_while_the_floor_rises(void *arg) {
    struct node *node = arg;
    struct txn_id id = new_id(node);
    struct kv_call write, collect;
    Cairn__KvPut put = CAIRN__KV_PUT__INIT;
    put.key = put.value = rpc_bytes(SLICE_LITERAL("j"));
    Cairn__TxnCollect floor = CAIRN__TXN_COLLECT__INIT;
    floor.floor = node->ranges->commands.floor_allowed = node->tickets->known + 1;
    solo_replicator_pace(node->ranges->solo, 1);
    start(node, &write, MVCC_PUT, &put.base);
    start(node, &collect, TXN_COLLECT, &floor.base);
    assert_true(ask_horizon(node, 0) <= id.begin);
    rest(node);
    assert_true(ask_horizon(node, 0) > id.begin);
}
TEST("10", 1, a_floor_that_was_only_proposed_does_not_count) {
    run_prepared(ask_while_the_floor_rises);
}

/* A refusal that is recorded in the wrong range does not keep a copy of the PREPARE from succeeding
 * in the right one. The rising floor stands for a split, which latches it too. */
static void crowd_while_the_border_moves(void *arg) {
    struct node *node = arg;
    struct store *store = node->ranges->mvcc.store;
    struct span before = store_span(store);
    struct part old = {.id = new_id(node), .rank = 3, .writes = "k", .value = "1"};
    expect(PREPARED, prepare(node, &old));
    struct kv_call collect;
    Cairn__TxnCollect floor = CAIRN__TXN_COLLECT__INIT;
    floor.floor = node->ranges->commands.floor_allowed = old.id.begin;
    solo_replicator_hold(node->ranges->solo, true);
    start(node, &collect, TXN_COLLECT, &floor.base);
    struct preparer young = {.node = node,
                             .part = {.id = new_id(node), .rank = 9, .writes = "k", .value = "2"}};
    node_spawn(node, run_prepare, &young);
    rest(node);
    assert_false(young.done);
    store_set_span(store, before.start, SLICE_LITERAL("f"));
    solo_replicator_hold(node->ranges->solo, false);
    rest(node);
    assert_status(STATUS_WRONG_RANGE, young.verdict.status);
    store_set_span(store, before.start, before.end);
    assert_status(STATUS_OK, decide(node, &old, 0));
}
TEST("10", 1, a_crowded_prepare_is_not_refused_by_a_range_that_its_key_has_left) {
    run_prepared(crowd_while_the_border_moves);
}

/* The resolver looks while nothing is undecided yet, and nobody wakes it a second time. */
static void prepare_slowly(void *arg) {
    struct node *node = arg;
    put_alone(node, "k", "0");
    struct preparer slow = {.node = node,
                            .part = {.id = new_id(node), .writes = "k", .value = "1"}};
    solo_replicator_hold(node->ranges->solo, true);
    node_spawn(node, run_prepare, &slow);
    assert_status(STATUS_OK, co_sleep(node->env, 2 * NS_PER_S));
    solo_replicator_hold(node->ranges->solo, false);
    assert_status(STATUS_OK, co_sleep(node->env, 5 * NS_PER_S));
    expect(PREPARED, slow.verdict);
    assert_int_equal(0, undecided(node));
}
TEST("10", 1, a_prepare_that_takes_seconds_to_replicate_is_resolved_without_its_gateway) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"m"}});
    node_spawn(&node, prepare_slowly, &node);
    node_run(&node);
    node_stop(&node);
}

/* ---- a full disk ---------------------------------------------------------------------------- */

static struct {
    struct replicator_ops usual, full;
    struct env *env;
    struct proposal *refused;
    struct env_task answer;
    enum status status;
    int refuse_all; /* so many, whatever they are */
} disk;

static void answer_refused(void *arg) {
    (void)arg;
    disk.refused->done(disk.refused, disk.status, 0);
}

static void propose_on_full_disk(struct replicator *self, struct proposal *proposal) {
    if (disk.refuse_all == 0 && proposal->makes_room) {
        disk.usual.propose(self, proposal);
        return;
    }
    if (disk.refuse_all > 0) disk.refuse_all--;
    proposal->refusal = disk.status;
    disk.refused = proposal;
    disk.answer = (struct env_task){.callback = answer_refused};
    env_post(disk.env, &disk.answer);
}

static void fill_disk(struct node *node, enum status status, int refuse_all) {
    struct replicator *replicator = solo_replicator_replicator(node->ranges->solo);
    disk.usual = disk.full = *replicator->ops;
    disk.full.propose = propose_on_full_disk;
    disk.env = node->env;
    disk.status = status;
    disk.refuse_all = refuse_all;
    replicator->ops = &disk.full;
}

static void work_on_a_full_disk(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "k", "old");
    struct part early = {.id = new_id(node), .writes = "j", .value = "1"};
    struct verdict verdict = prepare(node, &early);
    fill_disk(node, STATUS_NO_SPACE, 0);
    struct part write = {.id = new_id(node), .writes = "i", .value = "1"};
    assert_status(STATUS_NO_SPACE, prepare(node, &write).status);
    expect(ABANDONED, probe(node, &write)); /* so that the others can end it */
    assert_status(STATUS_OK, decide(node, &early, verdict.timestamp));
    struct part delete = {.id = new_id(node), .deletes = "k"};
    verdict = prepare(node, &delete);
    expect(PREPARED, verdict);
    assert_status(STATUS_OK, decide(node, &delete, verdict.timestamp));
    assert_string_equal("", get_alone(node, "k", value));
}
TEST("10", 0, a_full_disk_takes_deletions_decisions_and_probes) {
    run_prepared(work_on_a_full_disk);
}

static void expect_for_update(struct node *node, const char *key, const char *expected) {
    char value[16];
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, get(txn, key, TXN_FOR_UPDATE, value));
    assert_string_equal(expected, value);
    txn_free(txn);
}

static void lock_after_a_refused_write(void *arg) {
    struct node *node = arg;
    put_alone(node, "k", "old");
    fill_disk(node, STATUS_NO_SPACE, 0);
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "k", "refused"));
    assert_status(STATUS_NO_SPACE, txn_commit(txn, NULL));
    txn_free(txn);
    expect_for_update(node, "k", "old");
}
TEST("10", 0, a_locking_read_finds_the_row_whose_last_write_was_refused) {
    run_prepared(lock_after_a_refused_write);
}

static void lock_after_another_leader(void *arg) {
    struct node *node = arg;
    struct write_batch batch;
    write_batch_init(&batch);
    put_alone(node, "k", "ours");
    solo_replicator_depose(node->ranges->solo, false);
    mvcc_write_put(&batch, SLICE_LITERAL("k"), node->tickets->known + 1, SLICE_LITERAL("theirs"));
    assert_status(STATUS_OK, engine_write(node->engine, &batch, NULL));
    write_batch_deinit(&batch);
    node_lead(node);
    expect_for_update(node, "k", "theirs");
}
TEST("10", 0, a_locking_read_finds_what_another_leader_wrote_in_between) {
    run_prepared(lock_after_another_leader);
}

/* The other range prepares after the reader has drawn its ticket, so the commit lies above it. */
static void lock_between_two_prepares(struct node *node, void (*reader)(void *node)) {
    put_alone(node, "k", "old");
    struct part left = {.id = new_id(node), .writes = "k", .value = "new"};
    struct part right = {.range = 1, .id = left.id, .writes = "z", .value = "new", .other = "k"};
    expect(PREPARED, prepare(node, &left));
    node_spawn(node, reader, node);
    rest(node);
    hlc_timestamp timestamp = prepare(node, &right).timestamp;
    assert_status(STATUS_OK, decide(node, &left, timestamp));
    assert_status(STATUS_OK, decide(node, &right, timestamp));
}

static void get_new_k(void *node) { expect_for_update(node, "k", "new"); }
static void get_between_prepares(void *node) { lock_between_two_prepares(node, get_new_k); }
TEST("10", 0, a_locking_read_finds_the_commit_that_it_has_waited_for) {
    run_prepared(get_between_prepares);
}

static void scan_new_k(void *node) {
    char rows[SCAN_TEXT_MAX];
    struct txn_scan span = {
        .start = SLICE_LITERAL("k"), .end = SLICE_LITERAL("l"), .flags = TXN_FOR_UPDATE};
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, scan(txn, &span, rows));
    assert_string_equal("k=new ", rows);
    txn_free(txn);
}
static void scan_between_prepares(void *node) { lock_between_two_prepares(node, scan_new_k); }
TEST("10", 0, a_locking_scan_finds_the_commit_that_it_has_waited_for) {
    run_prepared(scan_between_prepares);
}

static bool has_lock_modes;
static void lock_free_new_k(void *node) {
    struct slice key = SLICE_LITERAL("k");
    struct txn_free_row found;
    size_t tried;
    struct arena arena;
    arena_init(&arena, 0);
    struct txn *txn = node_begin(node);
    if (has_lock_modes) txn_enable_lock_modes(txn);
    assert_status(STATUS_OK, txn_lock_free(txn, &key, 1, 1, &arena, &found, &tried, NULL));
    assert_true(found.locked && slice_equal(SLICE_LITERAL("new"), found.row.value));
    txn_free(txn);
    arena_deinit(&arena);
}
static void skip_between_prepares(void *node) { lock_between_two_prepares(node, lock_free_new_k); }
TEST("10", 0, a_read_that_skips_locked_rows_finds_the_commit_that_it_has_waited_for) {
    run_prepared(skip_between_prepares);
    has_lock_modes = true;
    run_prepared(skip_between_prepares);
}

struct decider {
    struct node *node;
    const struct part *part;
    hlc_timestamp timestamp;
    enum status status;
};

static void run_decide(void *arg) {
    struct decider *decider = arg;
    decider->status = decide(decider->node, decider->part, decider->timestamp);
}

/* Both are evaluated before the first is applied; the second is refused. */
static void decide_twice_while_busy(void *arg) {
    struct node *node = arg;
    char value[16];
    struct txn *txn = node_begin(node);
    assert_status(STATUS_NOT_FOUND, get(txn, "k", 0, value));
    struct part part = {.id = new_id(node), .writes = "k", .value = "1"};
    hlc_timestamp ticket = prepare(node, &part).timestamp;
    struct decider first = {.node = node, .part = &part, .timestamp = ticket}, second = first;
    solo_replicator_hold(node->ranges->solo, true);
    node_spawn(node, run_decide, &first);
    while (solo_replicator_held(node->ranges->solo) == 0)
        assert_status(STATUS_OK, co_yield());
    struct replicator *replicator = solo_replicator_replicator(node->ranges->solo);
    const struct replicator_ops *usual = replicator->ops;
    fill_disk(node, STATUS_BUSY, 1);
    node_spawn(node, run_decide, &second);
    rest(node);
    assert_status(STATUS_BUSY, second.status);
    replicator->ops = usual;
    solo_replicator_hold(node->ranges->solo, false);
    rest(node);
    assert_status(STATUS_OK, first.status);
    assert_status(STATUS_OK, put(txn, "copy", "nothing"));
    assert_status(STATUS_CONFLICT, txn_commit(txn, NULL));
    txn_free(txn);
}
TEST("10", 2, a_decision_that_is_refused_once_stays_a_decision) {
    run_prepared(decide_twice_while_busy);
}
