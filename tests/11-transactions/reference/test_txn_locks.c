/* test_txn_locks.c - rows about to be written queue instead of aborting. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "txn_fixture.h"
#include "txn_locks.h"

enum { CLIENTS = 64 };

/* ---- the hot counter ------------------------------------------------------------------------ */

struct counter_client {
    struct node *node;
    int rounds;
    int done, conflicts;
    bool scan;
};

static enum status increment(struct counter_client *client) {
    struct txn *txn = node_begin(client->node);
    char value[64];
    enum status status;
    if (client->scan) {
        char rows[SCAN_TEXT_MAX];
        struct txn_scan range = {.start = SLICE_LITERAL("hot"),
                                 .end = SLICE_LITERAL("hot\x01"),
                                 .flags = TXN_FOR_UPDATE};
        status = scan(txn, &range, rows);
        if (status == STATUS_OK) snprintf(value, sizeof value, "%d", to_int(rows + 4) + 1);
    } else {
        status = get(txn, "hot", TXN_FOR_UPDATE, value);
        if (status == STATUS_OK) snprintf(value, sizeof value, "%d", to_int(value) + 1);
    }
    if (status == STATUS_OK) status = put(txn, "hot", value);
    if (status == STATUS_OK) status = txn_commit(txn, NULL);
    txn_free(txn);
    return status;
}

static void count_up(void *arg) {
    struct counter_client *client = arg;
    while (client->done < client->rounds) {
        enum status status = increment(client);
        if (status == STATUS_OK)
            client->done++;
        else if (status == STATUS_CONFLICT)
            client->conflicts++;
        else
            fail_msg("increment: %s", status_name(status));
    }
}

static void put_zero(void *arg) { put_alone(arg, "hot", "0"); }

static int final_count;
static void read_count(void *arg) {
    char value[16];
    final_count = to_int(get_alone(arg, "hot", value));
}

static void run_counters(bool scan, unsigned would_block_percent) {
    struct node node;
    node_start(&node, &(struct node_options){.would_block_percent = would_block_percent});
    node_spawn(&node, put_zero, &node);
    node_run(&node);
    struct counter_client clients[CLIENTS] = {0};
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = (struct counter_client){.node = &node, .rounds = 5, .scan = scan};
        node_spawn(&node, count_up, &clients[i]);
    }
    node_run(&node);
    int conflicts = 0;
    for (int i = 0; i < CLIENTS; i++)
        conflicts += clients[i].conflicts;
    node_spawn(&node, read_count, &node);
    node_run(&node);
    assert_int_equal(CLIENTS * 5, final_count);
    assert_int_equal(0, conflicts);
    assert_int_equal(0, store_status(node.ranges->mvcc.store).locks);
    node_stop(&node);
}

TEST("7", 0, clients_that_increment_one_row_queue_and_none_is_refused) { run_counters(false, 0); }
TEST("7", 0, clients_that_scan_for_update_queue_and_none_is_refused) { run_counters(true, 0); }
TEST("7", 0, queueing_works_when_the_engine_would_have_to_wait) { run_counters(false, 30); }

/* ---- two transactions, step by step --------------------------------------------------------- */

struct pair {
    struct node node;
    struct co *sleeper; /* waits until the other side has gone far enough */
    int stage;
    enum status first, second;
    char value[16];
};

static void wait_for_stage(struct pair *pair, int stage) {
    while (pair->stage < stage) {
        pair->sleeper = co_self();
        assert_status(STATUS_OK, co_await());
    }
}

static void enter_stage(struct pair *pair, int stage) {
    pair->stage = stage;
    if (pair->sleeper != NULL) co_wake(pair->sleeper);
}

static void wait_for_lock_waiters(struct pair *pair, size_t count) {
    while (store_status(pair->node.ranges->mvcc.store).lock_waiters < count)
        assert_status(STATUS_OK, co_yield());
}

static void run_pair(struct pair *pair, void (*first)(void *arg), void (*second)(void *arg),
                     const struct node_options *options) {
    node_start(&pair->node, options);
    node_spawn(&pair->node, put_zero, &pair->node);
    node_run(&pair->node);
    node_spawn(&pair->node, first, pair);
    node_spawn(&pair->node, second, pair);
    node_run(&pair->node);
    assert_int_equal(0, store_status(pair->node.ranges->mvcc.store).lock_waiters);
    node_stop(&pair->node);
}

static void lock_then_commit_when_awaited(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    enter_stage(pair, 1);
    wait_for_lock_waiters(pair, 1);
    assert_status(STATUS_OK, put(txn, "hot", "1"));
    pair->first = txn_commit(txn, NULL);
    txn_free(txn);
}

static void read_another_key_then_lock(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_NOT_FOUND, get(txn, "other", 0, NULL));
    wait_for_stage(pair, 1);
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, pair->value));
    assert_status(STATUS_OK, put(txn, "hot", "2"));
    pair->second = txn_commit(txn, NULL);
    txn_free(txn);
}

TEST("7", 0, a_read_behind_a_lock_is_refreshed_to_the_newest_version) {
    struct pair pair = {0};
    run_pair(&pair, lock_then_commit_when_awaited, read_another_key_then_lock, NULL);
    assert_status(STATUS_OK, pair.first);
    assert_status(STATUS_OK, pair.second);
    assert_string_equal("1", pair.value);
}

static void read_the_key_then_lock_it(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_OK, get(txn, "hot", 0, NULL));
    wait_for_stage(pair, 1);
    pair->second = get(txn, "hot", TXN_FOR_UPDATE, pair->value);
    txn_free(txn);
}

TEST("7", 0, a_refresh_over_a_key_that_changed_is_a_conflict) {
    struct pair pair = {0};
    run_pair(&pair, lock_then_commit_when_awaited, read_the_key_then_lock_it, NULL);
    assert_status(STATUS_OK, pair.first);
    assert_status(STATUS_CONFLICT, pair.second);
}

static void lock_then_roll_back_when_awaited(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    enter_stage(pair, 1);
    wait_for_lock_waiters(pair, 1);
    txn_rollback(txn);
    txn_free(txn);
}

TEST("7", 0, a_rollback_passes_the_lock_on) {
    struct pair pair = {0};
    run_pair(&pair, lock_then_roll_back_when_awaited, read_another_key_then_lock, NULL);
    assert_status(STATUS_OK, pair.second);
    assert_string_equal("0", pair.value);
}

/* ---- deadlock ------------------------------------------------------------------------------- */

/* The victim is not rolled back yet: its client may take its time. */
static void expect_that_nobody_waits(struct pair *pair) {
    for (int i = 0; i < 100 && store_status(pair->node.ranges->mvcc.store).lock_waiters > 0; i++)
        assert_status(STATUS_OK, co_yield());
    assert_int_equal(0, store_status(pair->node.ranges->mvcc.store).lock_waiters);
}

static void lock_two(struct pair *pair, const char *one, const char *two, int stage,
                     enum status *outcome) {
    struct txn *txn = node_begin(&pair->node);
    assert_true(get(txn, one, TXN_FOR_UPDATE, NULL) != STATUS_DEADLOCK);
    enter_stage(pair, pair->stage + 1);
    wait_for_stage(pair, stage);
    enum status status = get(txn, two, TXN_FOR_UPDATE, NULL);
    if (status == STATUS_NOT_FOUND || status == STATUS_OK) {
        assert_status(STATUS_OK, put(txn, two, "x"));
        status = txn_commit(txn, NULL);
    }
    if (status == STATUS_DEADLOCK) expect_that_nobody_waits(pair);
    *outcome = status;
    txn_free(txn);
}

static void lock_a_then_b(void *arg) {
    struct pair *pair = arg;
    lock_two(pair, "a", "b", 2, &pair->first);
}

static void lock_b_then_a(void *arg) {
    struct pair *pair = arg;
    lock_two(pair, "b", "a", 2, &pair->second);
}

TEST("7", 0, a_deadlock_ends_with_one_victim_and_the_other_commits) {
    struct pair pair = {0};
    run_pair(&pair, lock_a_then_b, lock_b_then_a, NULL);
    int victims = (pair.first == STATUS_DEADLOCK) + (pair.second == STATUS_DEADLOCK);
    int committed = (pair.first == STATUS_OK) + (pair.second == STATUS_OK);
    assert_int_equal(1, victims);
    assert_int_equal(1, committed);
}

/* ---- a gateway that dies -------------------------------------------------------------------- */

static void lock_and_fall_silent(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    enter_stage(pair, 1);
    while (pair->stage < 2)
        assert_status(STATUS_OK, co_sleep(pair->node.env, NS_PER_MS));
    txn_free(txn);
}

static void take_over(void *arg) {
    struct pair *pair = arg;
    wait_for_stage(pair, 1);
    struct txn *txn = node_begin(&pair->node);
    pair->second = get(txn, "hot", TXN_FOR_UPDATE, pair->value);
    pair->stage = 2;
    txn_free(txn);
}

TEST("7", 0, the_lock_of_a_gateway_that_fell_silent_passes_on) {
    struct pair pair = {0};
    struct node_options options = {.lock_timeout_ns = 50 * NS_PER_MS,
                                   .heartbeat_interval_ns = 3600 * NS_PER_S};
    run_pair(&pair, lock_and_fall_silent, take_over, &options);
    assert_status(STATUS_OK, pair.second);
}

static void hold_for_long_while_beating(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    enter_stage(pair, 1);
    wait_for_lock_waiters(pair, 1);
    assert_status(STATUS_OK, co_sleep(pair->node.env, 400 * NS_PER_MS));
    pair->first =
        store_status(pair->node.ranges->mvcc.store).lock_waiters == 1 ? STATUS_OK : STATUS_INVALID;
    txn_free(txn);
}

TEST("7", 0, heartbeats_keep_the_lock_of_a_slow_transaction) {
    struct pair pair = {0};
    struct node_options options = {.lock_timeout_ns = 150 * NS_PER_MS,
                                   .heartbeat_interval_ns = 20 * NS_PER_MS};
    run_pair(&pair, hold_for_long_while_beating, take_over, &options);
    assert_status(STATUS_OK, pair.first);
    assert_status(STATUS_OK, pair.second);
}

static void scan_and_rest(void *arg) {
    struct node *node = arg;
    put_alone(node, "hot", "0");
    struct txn *txn = node_begin(node);
    struct txn_scan all = {.flags = TXN_FOR_UPDATE};
    char rows[SCAN_TEXT_MAX];
    assert_status(STATUS_OK, scan(txn, &all, rows));
    assert_status(STATUS_OK, co_sleep(node->env, 400 * NS_PER_MS));
    assert_int_equal(1, store_status(node->ranges->mvcc.store).locks);
    txn_free(txn);
}

TEST("7", 0, heartbeats_keep_the_locks_that_a_scan_took) {
    struct node node;
    node_start(&node, &(struct node_options){.lock_timeout_ns = 150 * NS_PER_MS,
                                             .heartbeat_interval_ns = 20 * NS_PER_MS});
    node_spawn(&node, scan_and_rest, &node);
    node_run(&node);
    node_stop(&node);
}

/* ---- a commit that never reaches the leader ------------------------------------------------- */

/* Says BUSY to commits, and passes on all else. */
struct busy_kv {
    struct kv kv;
    struct kv *behind;
};

static void start_unless_commit(struct kv *self, struct kv_call *call) {
    const struct busy_kv *busy = CONTAINER_OF(self, struct busy_kv, kv);
    struct error error;
    if (call->command == TXN_COMMIT)
        call->done(call, error_set(&error, STATUS_BUSY, "full"), SLICE_EMPTY, &error);
    else
        kv_start(busy->behind, call);
}

static void locate_behind(struct kv *self, struct slice key, bool before, struct kv_range *out) {
    const struct busy_kv *busy = CONTAINER_OF(self, struct busy_kv, kv);
    *out = kv_locate(busy->behind, key, before);
}

static void lock_and_fail_to_commit(void *arg) {
    struct node *node = arg;
    static const struct kv_ops ops = {.start = start_unless_commit, .locate = locate_behind};
    struct busy_kv busy = {.kv.ops = &ops, .behind = node->kv};
    struct txn_manager_options options = {
        .kv = &busy.kv, .env = node->env, .tickets = node->tickets, .metrics = node->metrics};
    struct txn_manager *manager = txn_manager_new(&options);
    struct request request = node_request(node);
    struct txn *txn = txn_begin(manager, &request);
    assert_status(STATUS_NOT_FOUND, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    assert_status(STATUS_OK, put(txn, "hot", "1"));
    assert_int_equal(1, store_status(node->ranges->mvcc.store).locks);
    assert_status(STATUS_BUSY, txn_commit(txn, NULL));
    assert_int_equal(0, store_status(node->ranges->mvcc.store).locks);
    txn_free(txn);
    txn_manager_free(manager);
}

TEST("7", 0, a_commit_that_never_reached_the_leader_gives_up_its_locks_all_the_same) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, lock_and_fail_to_commit, &node);
    node_run(&node);
    node_stop(&node);
}

/* ---- waiting that ends otherwise ------------------------------------------------------------ */

static void wait_past_the_deadline(void *arg) {
    struct pair *pair = arg;
    wait_for_stage(pair, 1);
    struct request request = request_init(env_now_ns(pair->node.env) + 20 * NS_PER_MS);
    struct txn *txn = txn_begin(pair->node.txns, &request);
    pair->second = get(txn, "hot", TXN_FOR_UPDATE, NULL);
    assert_status(STATUS_OK, txn_state(txn));
    pair->stage = 2;
    txn_free(txn);
}

TEST("7", 0, waiting_for_a_lock_ends_at_the_deadline) {
    struct pair pair = {0};
    run_pair(&pair, lock_and_fall_silent, wait_past_the_deadline, NULL);
    assert_status(STATUS_DEADLINE, pair.second);
}

static struct cancel_token token;

static void wait_until_cancelled(void *arg) {
    struct pair *pair = arg;
    wait_for_stage(pair, 1);
    cancel_token_init(&token);
    struct request request = node_request(&pair->node);
    request.cancel = &token;
    struct txn *txn = txn_begin(pair->node.txns, &request);
    pair->second = get(txn, "hot", TXN_FOR_UPDATE, NULL);
    txn_free(txn);
}

static void lock_and_cancel_the_other(void *arg) {
    struct pair *pair = arg;
    struct txn *txn = node_begin(&pair->node);
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    enter_stage(pair, 1);
    wait_for_lock_waiters(pair, 1);
    cancel_token_cancel(&token);
    while (store_status(pair->node.ranges->mvcc.store).lock_waiters > 0)
        assert_status(STATUS_OK, co_yield());
    txn_free(txn);
}

TEST("7", 0, waiting_for_a_lock_ends_when_the_request_is_cancelled) {
    struct pair pair = {0};
    run_pair(&pair, lock_and_cancel_the_other, wait_until_cancelled, NULL);
    assert_status(STATUS_CANCELLED, pair.second);
}

/* ---- rows that nobody has locked ------------------------------------------------------------ */

/* "b=2 d=4" for those that were locked, and how many keys were looked at. */
static const char *lock_free(struct txn *txn, size_t wanted, struct arena *arena) {
    const struct slice keys[] = {SLICE_LITERAL("a"), SLICE_LITERAL("b"), SLICE_LITERAL("c"),
                                 SLICE_LITERAL("d"), SLICE_LITERAL("e"), SLICE_LITERAL("f")};
    struct txn_free_row rows[ARRAY_LEN(keys)];
    struct buf out = BUF_INIT;
    size_t tried;
    assert_status(STATUS_OK,
                  txn_lock_free(txn, keys, ARRAY_LEN(keys), wanted, arena, rows, &tried, NULL));
    for (size_t i = 0; i < tried; i++) {
        if (!rows[i].locked) continue;
        buf_append_slice(&out, keys[i]);
        buf_append_byte(&out, '=');
        buf_append_slice(&out, rows[i].row.found ? rows[i].row.value : SLICE_LITERAL("none"));
        buf_append_byte(&out, ' ');
    }
    buf_printf(&out, "of %zu", tried);
    const char *text = arena_string(arena, buf_slice(&out));
    buf_deinit(&out);
    return text;
}

static void pass_over_locked_rows(void *arg) {
    struct node *node = arg;
    struct arena arena;
    arena_init(&arena, 0);
    put_alone(node, "a", "1");
    put_alone(node, "b", "2");
    put_alone(node, "c", "3");
    put_alone(node, "d", "4");
    put_alone(node, "f", "6");
    struct txn *first = node_begin(node), *second = node_begin(node), *third = node_begin(node);
    assert_string_equal("a=1 of 1", lock_free(first, 1, &arena));
    assert_status(STATUS_OK, get(second, "c", TXN_FOR_UPDATE, NULL));
    assert_status(STATUS_OK, put(second, "b", "own"));
    assert_string_equal("b=own c=3 of 3", lock_free(second, 2, &arena));
    assert_string_equal("d=4 e=none f=6 of 6", lock_free(third, 10, &arena));
    assert_string_equal("a=1 of 6", lock_free(first, 9, &arena));
    txn_free(second);
    assert_string_equal("a=1 b=2 c=3 of 3", lock_free(first, 3, &arena));
    txn_free(first);
    txn_free(third);
    arena_deinit(&arena);
}

static void pass_over_deleted_rows(void *arg) {
    struct node *node = arg;
    struct arena arena;
    arena_init(&arena, 0);
    put_alone(node, "c", "3");
    put_alone(node, "e", "5");
    struct txn *txns[] = {node_begin(node), node_begin(node), node_begin(node)};
    for (size_t i = 0; i < ARRAY_LEN(txns); i++)
        txn_enable_lock_modes(txns[i]);
    assert_status(STATUS_OK, put(txns[0], "a", "own"));
    assert_string_equal("a=own of 1", lock_free(txns[0], 1, &arena));
    assert_string_equal("a=none b=none c=3 of 3", lock_free(txns[1], 1, &arena));
    assert_string_equal("a=none b=none d=none e=5 of 5", lock_free(txns[2], 1, &arena));
    for (size_t i = 0; i < ARRAY_LEN(txns); i++)
        txn_free(txns[i]);
    arena_deinit(&arena);
}

TEST("7", 0, one_request_passes_over_keys_that_have_no_row) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, pass_over_deleted_rows, &node);
    node_run(&node);
    node_stop(&node);
    node_start(&node, &(struct node_options){.borders = {"b", "d"}});
    node_spawn(&node, pass_over_deleted_rows, &node);
    node_run(&node);
    node_stop(&node);
}

TEST("7", 0, rows_that_others_have_locked_can_be_passed_over) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, pass_over_locked_rows, &node);
    node_run(&node);
    node_stop(&node);
    node_start(&node, &(struct node_options){.borders = {"b", "d"}});
    node_spawn(&node, pass_over_locked_rows, &node);
    node_run(&node);
    node_stop(&node);
}
