/* test_txn_ranges.c - transactions over several ranges, as their gateway sees them, and what
 * becomes of them when it dies or a range is away. */
#include <stdio.h>

#include "harness.h"
#include "node_borders.h"
#include "prepare_fixture.h"
#include "range_kv.h"

/* Ranges: up to "g", up to "p", the rest. */
static void run_over_borders(void (*body)(void *node)) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"g", "p"}});
    node_spawn(&node, body, &node);
    node_run(&node);
    node_stop(&node);
}

static size_t undecided(const struct node *node) {
    size_t count = 0;
    for (size_t i = 0; i < node->range_count; i++)
        count += store_status(node->ranges[i].mvcc.store).undecided;
    return count;
}

static void commit_both(struct node *node, const char *a, const char *b) {
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "a", a));
    assert_status(STATUS_OK, put(txn, "z", b));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

/* Returns when all ranges have heard of the decision. */
static void put_both(struct node *node, const char *a, const char *b) {
    commit_both(node, a, b);
    while (undecided(node) > 0)
        assert_status(STATUS_OK, co_yield());
}

/* ---- reading -------------------------------------------------------------------------------- */

static void read_old_and_new(void *arg) {
    struct node *node = arg;
    char value[16];
    put_both(node, "1", "1");
    struct txn *before = node_begin(node);
    assert_status(STATUS_OK, get(before, "a", 0, value));
    put_both(node, "2", "2");
    assert_status(STATUS_OK, get(before, "z", 0, value));
    assert_string_equal("1", value);
    txn_free(before);
    assert_string_equal("2", get_alone(node, "a", value));
    assert_string_equal("2", get_alone(node, "z", value));
}
TEST("11", 2, a_snapshot_shows_a_commit_in_all_ranges_or_in_none) {
    run_over_borders(read_old_and_new);
}

static void expect_rows(struct txn *txn, const struct txn_scan *options, const char *expected) {
    char rows[SCAN_TEXT_MAX];
    assert_status(STATUS_OK, scan(txn, options, rows));
    assert_string_equal(expected, rows);
}

static void scan_over_borders(void *arg) {
    struct node *node = arg;
    static const char *const keys[] = {"a", "f", "g", "k", "p", "z"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        put_alone(node, keys[i], "1");
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "h", "own"));
    assert_status(STATUS_OK, txn_delete(txn, SLICE_LITERAL("p"), NULL));
    for (uint32_t page_rows = 1; page_rows <= 8; page_rows++) {
        struct txn_scan options = {.page_rows = page_rows};
        expect_rows(txn, &options, "a=1 f=1 g=1 h=own k=1 z=1 ");
        options.reverse = true;
        expect_rows(txn, &options, "z=1 k=1 h=own g=1 f=1 a=1 ");
        options.flags = TXN_FOR_UPDATE;
        expect_rows(txn, &options, "z=1 k=1 h=own g=1 f=1 a=1 ");
        options = (struct txn_scan){
            .start = SLICE_LITERAL("f"), .end = SLICE_LITERAL("p"), .page_rows = page_rows};
        expect_rows(txn, &options, "f=1 g=1 h=own k=1 ");
        options.reverse = true;
        options.limit = 3;
        expect_rows(txn, &options, "k=1 h=own g=1 ");
        options.end = SLICE_LITERAL("g"); /* a border: the range below it is asked */
        expect_rows(txn, &options, "f=1 ");
    }
    txn_free(txn);
}
TEST("11", 0, a_scan_goes_over_borders_forwards_and_backwards) {
    run_over_borders(scan_over_borders);
}

static void miss_a_phantom(void *arg) {
    struct node *node = arg;
    struct txn *txn = node_begin(node);
    expect_rows(txn, &(struct txn_scan){0}, "");
    put_alone(node, "h", "phantom");
    assert_status(STATUS_OK, put(txn, "a", "alone"));
    assert_status(STATUS_CONFLICT, txn_commit(txn, NULL));
    txn_free(txn);
}
TEST("11", 2, a_range_that_was_only_read_can_refuse_the_commit) {
    run_over_borders(miss_a_phantom);
}

/* ---- decisions that wait for company --------------------------------------------------------- */

static void decide_in_company(void *arg) {
    struct node *node = arg;
    char value[16];
    uint64_t began_ns = env_now_ns(node->env);
    commit_both(node, "1", "1");
    assert_status(STATUS_OK, co_sleep(node->env, NS_PER_MS / 2));
    assert_int_equal(2, undecided(node));
    put_alone(node, "h", "the next commit takes them along");
    assert_int_equal(0, undecided(node));
    commit_both(node, "2", "2");
    commit_both(node, "3", "3"); /* younger, and yet it is not refused */
    assert_string_equal("3", get_alone(node, "a", value));
    assert_true(env_now_ns(node->env) - began_ns < 2 * NS_PER_MS);
    commit_both(node, "4", "4");
    assert_status(STATUS_OK, co_sleep(node->env, 11 * NS_PER_MS));
    assert_int_equal(0, undecided(node));
}
TEST("11", 0, a_decision_travels_with_the_next_commit_and_keeps_nobody_waiting) {
    run_over_borders(decide_in_company);
}

/* ---- locks ---------------------------------------------------------------------------------- */

struct locker {
    struct node *node;
    const char *first, *second;
    int *ready;
    enum status status;
};

static void lock_both(void *arg) {
    struct locker *locker = arg;
    struct txn *txn = node_begin(locker->node);
    assert_status(STATUS_NOT_FOUND, get(txn, locker->first, TXN_FOR_UPDATE, NULL));
    ++*locker->ready;
    while (*locker->ready < 2)
        assert_status(STATUS_OK, co_yield());
    locker->status = get(txn, locker->second, TXN_FOR_UPDATE, NULL);
    txn_free(txn);
}

TEST("11", 0, a_deadlock_over_two_ranges_ends_within_a_second) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"m"}});
    int ready = 0;
    struct locker one = {.node = &node, .first = "a", .second = "z", .ready = &ready};
    struct locker other = {.node = &node, .first = "z", .second = "a", .ready = &ready};
    uint64_t began_ns = env_now_ns(node.env);
    node_spawn(&node, lock_both, &one);
    node_spawn(&node, lock_both, &other);
    node_run(&node);
    assert_true(env_now_ns(node.env) - began_ns < NS_PER_S);
    assert_true(one.status == STATUS_DEADLOCK || other.status == STATUS_DEADLOCK);
    node_stop(&node);
}

/* ---- a gateway that dies -------------------------------------------------------------------- */

/* After so many messages nothing of it arrives any more, and nothing reaches it. */
struct dying_gateway {
    struct node *node;
    int messages_left;
    enum status status;
};

static enum message_fate until_death(void *arg, uint32_t command, size_t range) {
    struct dying_gateway *gateway = arg;
    (void)command, (void)range;
    if (gateway->messages_left == 0) return MESSAGE_IS_LOST;
    return --gateway->messages_left == 0 ? ANSWER_IS_LOST : MESSAGE_ARRIVES;
}

static void commit_and_die(void *arg) {
    struct dying_gateway *gateway = arg;
    struct node *node = gateway->node;
    struct kv *kv = range_kv_new(node, 0);
    range_kv_judge(kv, until_death, gateway);
    struct txn_manager *manager = txn_manager_new(&(struct txn_manager_options){
        .kv = kv, .env = node->env, .tickets = node->tickets, .metrics = node->metrics});
    struct request request = request_init(env_now_ns(node->env) + 100 * NS_PER_MS);
    struct txn *txn = txn_begin(manager, &request);
    assert_status(STATUS_OK, put(txn, "a", "new"));
    assert_status(STATUS_OK, put(txn, "k", "new"));
    assert_status(STATUS_OK, put(txn, "z", "new"));
    gateway->status = txn_commit(txn, NULL);
    txn_free(txn);
    txn_manager_free(manager);
    assert_status(STATUS_OK, co_sleep(node->env, 3 * NS_PER_S));
    range_kv_free(kv);
}

static void check_whole(void *arg) {
    struct dying_gateway *gateway = arg;
    char a[16], k[16], z[16];
    get_alone(gateway->node, "a", a);
    assert_string_equal(a, get_alone(gateway->node, "k", k));
    assert_string_equal(a, get_alone(gateway->node, "z", z));
    if (gateway->status == STATUS_OK) assert_string_equal("new", a);
}

TEST("11", 1, a_gateway_that_dies_after_any_message_leaves_all_or_nothing) {
    for (int messages = 0; messages <= 7; messages++) {
        struct node node;
        struct dying_gateway gateway = {.node = &node, .messages_left = messages};
        node_start(&node, &(struct node_options){.borders = {"g", "p"}});
        node_spawn(&node, commit_and_die, &gateway);
        node_run(&node);
        assert_int_equal(0, undecided(&node));
        node_spawn(&node, check_whole, &gateway);
        node_run(&node);
        node_stop(&node);
    }
}

enum { MANY = 40 };
static char many_keys[MANY][4];

static enum message_fate count_probes(void *count, uint32_t command, size_t range) {
    (void)range;
    *(int *)count += command == TXN_PROBE;
    return MESSAGE_ARRIVES;
}

static void write_many(struct txn_manager *manager, const struct request *request,
                       const char *value) {
    struct txn *txn = txn_begin(manager, request);
    for (int i = 0; i < MANY; i++)
        assert_status(STATUS_OK, put(txn, many_keys[i], value));
    (void)!txn_commit(txn, NULL); /* what became of it is read back */
    txn_free(txn);
}

static void die_among_many(void *arg) {
    struct dying_gateway *gateway = arg;
    struct node *node = gateway->node;
    const char *expected = gateway->messages_left >= MANY ? "new" : "";
    char value[16];
    int probes = 0;
    for (int i = 0; i < MANY; i++) {
        snprintf(many_keys[i], sizeof(many_keys[i]), "%02d", i);
        assert_true(node_cut_range(node, many_keys[i], false));
    }
    struct kv *kv = range_kv_new(node, 0);
    range_kv_judge(kv, until_death, gateway);
    range_kv_judge(node->kv, count_probes, &probes);
    struct txn_manager *manager = txn_manager_new(&(struct txn_manager_options){
        .kv = kv, .env = node->env, .tickets = node->tickets, .metrics = node->metrics});
    struct request request = request_init(env_now_ns(node->env) + 100 * NS_PER_MS);
    write_many(manager, &request, "new");
    txn_manager_free(manager);
    assert_status(STATUS_OK, co_sleep(node->env, 4 * NS_PER_S));
    assert_int_equal(0, undecided(node));
    assert_true(probes > 0 && probes < 10 * MANY);
    for (int i = 0; i < MANY; i++)
        assert_string_equal(expected, get_alone(node, many_keys[i], value));
    range_kv_free(kv);
}

TEST("11", 1, many_participants_find_the_outcome_without_each_asking_all_others) {
    for (int messages = MANY - 1; messages <= MANY + 2; messages++) {
        struct node node;
        struct dying_gateway gateway = {.node = &node, .messages_left = messages};
        node_start(&node, NULL);
        node_spawn(&node, die_among_many, &gateway);
        node_run(&node);
        node_stop(&node);
    }
}

/* ---- a range that is away ------------------------------------------------------------------- */

/* The first range has prepared it, the last one has no leader, and then the gateway is gone. */
static void outlive_an_absence(void *arg) {
    struct node *node = arg;
    char value[16];
    put_both(node, "1", "1");
    struct solo_replicator *absent = node->ranges[node->range_count - 1].solo;
    solo_replicator_depose(absent, false);
    struct part part = {.id = new_id(node), .writes = "a", .value = "2"};
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, prepare(node, &part).outcome);
    for (int minute = 0; minute < 25; minute++) {
        put_alone(node, "h", "life goes on");
        assert_status(STATUS_OK, co_sleep(node->env, 60 * NS_PER_S));
    }
    assert_int_equal(1, undecided(node));
    solo_replicator_lead(absent);
    /* Before anybody asks it, it refuses what is so old. */
    raise_floor(node, node->range_count - 1, 0);
    assert_status(STATUS_OK, co_sleep(node->env, 5 * NS_PER_S));
    assert_int_equal(0, undecided(node));
    assert_string_equal("1", get_alone(node, "a", value));
}

TEST("11", 1, a_transaction_is_decided_though_a_participant_was_away_for_long) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"g", "p"}, .collects_records = true});
    node_spawn(&node, outlive_an_absence, &node);
    node_run(&node);
    node_stop(&node);
}

/* The other way round: all have prepared it, one has decided, and one is away for long. */
static void remember_the_outcome(void *arg) {
    struct node *node = arg;
    char value[16];
    put_both(node, "1", "1");
    size_t first = (size_t)(node_range_of(node, SLICE_LITERAL("a")) - node->ranges);
    size_t last = node->range_count - 1;
    struct txn_id id = new_id(node);
    struct part a = {.range = first, .id = id, .writes = "a", .value = "2", .other = "z"};
    struct part z = {.range = last, .id = id, .writes = "z", .value = "2"};
    hlc_timestamp early = prepare(node, &a).timestamp, late = prepare(node, &z).timestamp;
    assert_true(early < late);
    solo_replicator_depose(node->ranges[last].solo, false);
    assert_status(STATUS_OK, decide(node, &a, late));
    for (int minute = 0; minute < 25; minute++) {
        put_alone(node, "h", "life goes on");
        assert_status(STATUS_OK, co_sleep(node->env, 60 * NS_PER_S));
    }
    solo_replicator_lead(node->ranges[last].solo);
    assert_status(STATUS_OK, co_sleep(node->env, 5 * NS_PER_S));
    assert_int_equal(0, undecided(node));
    assert_string_equal("2", get_alone(node, "a", value));
    assert_string_equal("2", get_alone(node, "z", value));
}

TEST("11", 1, a_record_stays_until_all_participants_have_decided) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"g", "p"}, .collects_records = true});
    node_spawn(&node, remember_the_outcome, &node);
    node_run(&node);
    node_stop(&node);
}

/* The walk for the horizon asks 64 ranges at a time. The one that is away comes after those. */
static void remember_among_many(void *arg) {
    static char borders[70][4];
    struct node *node = arg;
    for (size_t i = 0; i < ARRAY_LEN(borders); i++) {
        snprintf(borders[i], sizeof(borders[i]), "i%02zu", i);
        assert_true(node_cut_range(node, borders[i], false));
    }
    for (size_t i = 0; i < ARRAY_LEN(borders); i++)
        put_alone(node, borders[i], "now the border is known");
    remember_the_outcome(node);
}

TEST("11", 1, a_record_stays_for_a_participant_that_is_the_last_of_many_ranges) {
    struct node node;
    node_start(&node, &(struct node_options){.collects_records = true});
    range_kv_persist(node.kv);
    node_spawn(&node, remember_among_many, &node);
    node_run(&node);
    node_stop(&node);
}

static void stay_away_for_long(struct node *node, size_t range) {
    solo_replicator_depose(node->ranges[range].solo, false);
    for (int minute = 0; minute < 25; minute++) {
        put_alone(node, "b", "life goes on");
        assert_status(STATUS_OK, co_sleep(node->env, 60 * NS_PER_S));
    }
    solo_replicator_lead(node->ranges[range].solo);
    assert_status(STATUS_OK, co_sleep(node->env, 60 * NS_PER_S));
}

/* One collection has had to wait for the last range. The next must ask the others again. */
static void remember_after_a_delayed_collection(void *arg) {
    struct node *node = arg;
    char value[16];
    stay_away_for_long(node, 2);
    put_alone(node, "b", "1");
    struct txn_id id = new_id(node);
    struct part a = {.id = id, .writes = "a", .value = "1", .other = "k"};
    struct part k = {.range = 1, .id = id, .writes = "k", .value = "1"};
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, prepare(node, &a).outcome);
    assert_status(STATUS_OK, decide(node, &a, prepare(node, &k).timestamp));
    stay_away_for_long(node, 1);
    assert_int_equal(0, undecided(node));
    assert_string_equal("1", get_alone(node, "k", value));
}

TEST("11", 1, a_record_stays_for_a_range_that_had_agreed_to_an_earlier_collection) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"g", "p"}, .collects_records = true});
    node_spawn(&node, remember_after_a_delayed_collection, &node);
    node_run(&node);
    node_stop(&node);
}

static enum message_fate lose_probes_to_the_last(void *arg, uint32_t command, size_t range) {
    const struct node *node = arg;
    return command == TXN_PROBE && range == node->range_count - 1 ? MESSAGE_IS_LOST
                                                                  : MESSAGE_ARRIVES;
}

static void hide_behind_others(void *arg) {
    struct node *node = arg;
    put_alone(node, "first", "1");
    range_kv_judge(node->kv, lose_probes_to_the_last, node);
    for (int i = 0; i < 150; i++) {
        char key[8];
        snprintf(key, sizeof key, "a%d", i);
        struct part part = {.id = new_id(node), .writes = key, .value = "1"};
        struct verdict verdict = prepare(node, &part);
        assert_status(STATUS_OK, verdict.status);
        assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, verdict.outcome);
    }
    size_t stuck = undecided(node);
    struct part part = {.id = new_id(node), .writes = "b", .value = "1", .other = "k"};
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, prepare(node, &part).outcome);
    assert_status(STATUS_OK, co_sleep(node->env, 10 * NS_PER_S));
    assert_int_equal(stuck, undecided(node));
}
TEST("11", 0, transactions_that_cannot_be_decided_do_not_hide_others) {
    run_over_borders(hide_behind_others);
}

static void change_leaders_all_the_time(void *arg) {
    struct node *node = arg;
    put_alone(node, "first", "1");
    struct part part = {.id = new_id(node), .writes = "a", .value = "1"};
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, prepare(node, &part).outcome);
    for (int change = 0; change < 10; change++) {
        solo_replicator_depose(node->ranges[0].solo, true);
        assert_status(STATUS_OK, co_sleep(node->env, 600 * NS_PER_MS)); /* others lead */
        node_lead(node);
        assert_status(STATUS_OK, co_sleep(node->env, 30 * NS_PER_MS));
    }
    assert_int_equal(0, undecided(node));
}
TEST("11", 0, an_abandoned_transaction_is_decided_though_no_leader_stays_for_long) {
    run_over_borders(change_leaders_all_the_time);
}

/* Returns how many commands the ranges took beside two PREPAREs and two DECIDEs a commit. */
static uint64_t commit_for_a_second(struct node *node) {
    const struct counter *commands =
        metrics_counter(node->metrics, "cairn_store_commands_total", "");
    uint64_t expected = commands->value, until_ns = env_deadline_ns(node->env, NS_PER_S);
    for (; env_now_ns(node->env) < until_ns; expected += 4) {
        commit_both(node, "1", "1");
        assert_status(STATUS_OK, co_sleep(node->env, NS_PER_MS / 2));
    }
    return commands->value - expected;
}

static void commit_without_a_pause(void *node) {
    commit_for_a_second(node); /* a new leader does look */
    assert_int_equal(0, commit_for_a_second(node));
}
TEST("11", 0, a_busy_range_is_not_searched_for_abandoned_transactions) {
    run_over_borders(commit_without_a_pause);
}

static void abandon_among_others(void *arg) {
    struct node *node = arg;
    char value[16];
    put_both(node, "1", "1");
    struct part part = {.id = new_id(node), .writes = "b", .value = "1"};
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_PREPARED, prepare(node, &part).outcome);
    uint64_t until_ns = env_deadline_ns(node->env, 2 * NS_PER_S);
    while (env_now_ns(node->env) < until_ns) {
        commit_both(node, "1", "1");
        assert_status(STATUS_OK, co_sleep(node->env, NS_PER_MS / 2));
    }
    assert_string_equal("", get_alone(node, "b", value));
    assert_true(env_now_ns(node->env) < until_ns + 10 * NS_PER_MS); /* the read did not wait */
}
TEST("11", 0, an_abandoned_transaction_is_decided_though_its_range_stays_busy) {
    run_over_borders(abandon_among_others);
}

/* ---- old versions --------------------------------------------------------------------------- */

static void collect_in_one_range(void *arg) {
    struct node *node = arg;
    char value[16];
    put_both(node, "1", "1");
    struct txn *txn = node_begin(node);
    assert_status(STATUS_NOT_FOUND, get(txn, "h", 0, value));
    put_both(node, "2", "2");
    struct node_range *range = node->ranges;
    range->mvcc.threshold.allowed = store_applied_timestamp(range->mvcc.store);
    struct buf reply = BUF_INIT;
    struct kv_call call = {.command = MVCC_COLLECT, .request = node_request(node)};
    assert_status(STATUS_OK, kv_await(range->kv, &call, &reply, NULL));
    buf_deinit(&reply);
    assert_status(STATUS_OK, get(txn, "z", 0, value));
    assert_string_equal("1", value);
    assert_status(STATUS_CONFLICT, get(txn, "a", 0, value));
    txn_free(txn);
}
TEST("11", 0, old_versions_are_collected_in_one_range_at_a_time) {
    run_over_borders(collect_in_one_range);
}

/* ---- lost answers --------------------------------------------------------------------------- */

static enum message_fate lose_the_first(void *arg, uint32_t command, size_t range) {
    int *lost = arg;
    return command == TXN_PREPARE && range == 0 && (*lost)++ == 0 ? MESSAGE_IS_LOST
                                                                  : MESSAGE_ARRIVES;
}

static void lose_a_prepare(void *arg) {
    struct node *node = arg;
    char value[16];
    int lost = 0;
    range_kv_judge(node->kv, lose_the_first, &lost);
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "a", "1"));
    assert_status(STATUS_OK, put(txn, "z", "1"));
    assert_status(STATUS_UNAVAILABLE, txn_commit(txn, NULL));
    txn_free(txn);
    assert_string_equal("", get_alone(node, "z", value));
    put_both(node, "2", "2");
}
TEST("11", 0, a_commit_of_which_a_part_was_lost_surely_did_not_happen) {
    run_over_borders(lose_a_prepare);
}

/* ---- metrics -------------------------------------------------------------------------------- */

static void commit_twice_and_conflict_once(void *arg) {
    struct node *node = arg;
    char value[16];
    put_alone(node, "a", "1");
    struct txn *loser = node_begin(node);
    assert_status(STATUS_OK, get(loser, "a", 0, value));
    put_both(node, "2", "2");
    assert_status(STATUS_OK, put(loser, "z", "3"));
    assert_status(STATUS_CONFLICT, txn_commit(loser, NULL));
    txn_free(loser);
    assert_int_equal(2, metrics_counter(node->metrics, "cairn_txn_commits_total", "")->value);
    assert_int_equal(1, metrics_counter(node->metrics, "cairn_txn_conflicts_total", "")->value);
}
TEST("11", 0, a_commit_or_a_conflict_counts_once_however_many_ranges_take_part) {
    run_over_borders(commit_twice_and_conflict_once);
}
