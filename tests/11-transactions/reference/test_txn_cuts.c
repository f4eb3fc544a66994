/* test_txn_cuts.c - transactions that meet a border which was not there when they began.
 *
 * The node begins with one range, unless said otherwise, and its gateway learns of every border
 * from whom it asks in vain. */
#include <stdio.h>
#include <time.h>

#include "codec.h"
#include "harness.h"
#include "node_borders.h"
#include "prepare_fixture.h"
#include "range_kv.h"
#include "rpc.h"
#include "txn_split.h"

static void run_with(const struct node_options *options, void (*body)(void *node)) {
    struct node node;
    node_start(&node, options);
    range_kv_persist(node.kv);
    node_spawn(&node, body, &node);
    node_run(&node);
    node_stop(&node);
}

static void run(void (*body)(void *node)) { run_with(NULL, body); }

static void cut(struct node *node, const char *key) {
    assert_true(node_cut_range(node, key, false));
}

/* ---- reading -------------------------------------------------------------------------------- */

static const char *const letters[] = {"b", "d", "f", "h", "j", "l"};

static void put_letters(struct node *node) {
    for (size_t i = 0; i < ARRAY_LEN(letters); i++)
        put_alone(node, letters[i], "1");
}

/* A page a row, and a new border after each. */
static void scan_while_cut(struct node *node, bool reverse, unsigned flags, const char *expected) {
    static const char *const borders[] = {"e", "i", "c", "k", "g", "a"};
    char rows[SCAN_TEXT_MAX] = "";
    struct txn *txn = node_begin(node);
    struct txn_cursor *cursor =
        txn_scan_open(txn, &(struct txn_scan){.reverse = reverse, .flags = flags, .page_rows = 1});
    size_t count;
    for (size_t page = 0;; page++) {
        const struct txn_row *row;
        assert_status(STATUS_OK, txn_scan_next(cursor, &row, &count, NULL));
        if (count == 0) break;
        strncat(rows, (const char *)row->key.data, 1);
        if (page < ARRAY_LEN(borders)) cut(node, borders[page]);
    }
    assert_string_equal(expected, rows);
    txn_scan_close(cursor);
    assert_status(STATUS_OK, put(txn, "x", "1"));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

static void scan_forwards(void *node) {
    put_letters(node);
    scan_while_cut(node, false, 0, "bdfhjl");
}
static void scan_backwards(void *node) {
    put_letters(node);
    scan_while_cut(node, true, 0, "ljhfdb");
}
static void scan_with_locks(void *node) {
    put_letters(node);
    scan_while_cut(node, true, TXN_FOR_UPDATE, "ljhfdb");
}

TEST("11", 0, a_scan_meets_each_row_once_though_its_range_is_split_after_every_page) {
    run(scan_forwards);
    run(scan_backwards);
    run(scan_with_locks);
}

static void get_letters(struct node *node, unsigned flags) {
    struct slice keys[ARRAY_LEN(letters)];
    struct txn_value values[ARRAY_LEN(letters)];
    struct arena arena;
    arena_init(&arena, 0);
    for (size_t i = 0; i < ARRAY_LEN(letters); i++)
        keys[i] = slice_of_string(letters[i]);
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK,
                  txn_get_many(txn, keys, ARRAY_LEN(letters), flags, &arena, values, NULL));
    for (size_t i = 0; i < ARRAY_LEN(letters); i++)
        assert_true(values[i].found);
    txn_free(txn);
    arena_deinit(&arena);
}

static void get_across_new_borders(void *arg) {
    struct node *node = arg;
    put_letters(node);
    cut(node, "e");
    get_letters(node, 0);
    cut(node, "i");
    get_letters(node, TXN_FOR_UPDATE);
}
TEST("11", 0, keys_that_a_split_has_parted_are_read_together) { run(get_across_new_borders); }

static void move_up_across_a_border(void *arg) {
    struct node *node = arg;
    char value[16];
    put_letters(node);
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, get(txn, "b", 0, value));
    assert_status(STATUS_OK, get(txn, "j", 0, value));
    put_alone(node, "l", "2");
    cut(node, "e");
    assert_status(STATUS_OK, get(txn, "l", TXN_FOR_UPDATE, value));
    assert_string_equal("2", value);
    put_alone(node, "j", "2");
    put_alone(node, "d", "2");
    assert_status(STATUS_CONFLICT, get(txn, "d", TXN_FOR_UPDATE, value));
    txn_free(txn);
}
TEST("11", 2, a_moment_moves_up_only_if_nothing_changed_on_either_side_of_a_new_border) {
    run(move_up_across_a_border);
}

/* The gateway still believes that one range holds all keys with this prefix. */
static void raise_across_a_border(void *arg) {
    struct node *node = arg;
    static const char *const halves[] = {"ja", "jz"};
    for (size_t i = 0; i < ARRAY_LEN(halves); i++)
        put_alone(node, halves[i], "1");
    hlc_timestamp since = store_applied_timestamp(node->ranges->mvcc.store);
    cut(node, "jm");
    struct txn *change = node_begin(node);
    txn_raise_fence(change, SLICE_LITERAL("j"));
    assert_status(STATUS_OK, txn_commit(change, NULL));
    hlc_timestamp changed = txn_commit_timestamp(change);
    txn_free(change);
    for (size_t i = 0; i < ARRAY_LEN(halves); i++) {
        char value[16];
        struct txn *txn = node_begin(node);
        txn_expect_fence(txn, SLICE_LITERAL("j"), since);
        assert_status(STATUS_CONFLICT, get(txn, halves[i], 0, value));
        assert_true(txn_is_outdated(txn));
        txn_free(txn);
        txn = node_begin(node);
        txn_expect_fence(txn, SLICE_LITERAL("j"), changed);
        assert_status(STATUS_OK, get(txn, halves[i], 0, value));
        txn_free(txn);
    }
}
TEST("11", 2, a_fence_is_raised_on_both_sides_of_a_new_border) { run(raise_across_a_border); }

/* ---- locks ---------------------------------------------------------------------------------- */

struct rival {
    struct node *node;
    const char *key;
    uint64_t took_ns;
};

static void lock_too(void *arg) {
    struct rival *rival = arg;
    uint64_t began_ns = env_now_ns(rival->node->env);
    struct txn *txn = node_begin(rival->node);
    assert_status(STATUS_OK, get(txn, rival->key, TXN_FOR_UPDATE, NULL));
    rival->took_ns = env_now_ns(rival->node->env) - began_ns;
    txn_free(txn);
}

/* The gateway believes that both keys lie in one range. */
static void lock_across_a_border(void *arg) {
    struct node *node = arg;
    put_letters(node);
    cut(node, "e");
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, get(txn, "b", TXN_FOR_UPDATE, NULL));
    assert_status(STATUS_OK, get(txn, "j", TXN_FOR_UPDATE, NULL));
    struct rival left = {.node = node, .key = "b"}, right = {.node = node, .key = "j"};
    node_spawn(node, lock_too, &left);
    node_spawn(node, lock_too, &right);
    assert_status(STATUS_OK, co_sleep(node->env, 12 * NS_PER_S)); /* locks last for 5 s */
    assert_true(left.took_ns == 0 && right.took_ns == 0);
    txn_free(txn);
    assert_status(STATUS_OK, co_sleep(node->env, 100 * NS_PER_MS));
    assert_true(left.took_ns > 0 && right.took_ns > 0);
}
TEST("11", 0, locks_on_both_sides_of_a_new_border_are_kept_and_given_up) {
    run(lock_across_a_border);
}

/* ---- commits whose answer is lost ------------------------------------------------------------ */

struct commit {
    struct node *node;
    bool done;
    enum status status;
    hlc_timestamp timestamp;
};

/* Two rows that must not be there: a second attempt would meet the first. */
static void insert_two(void *arg) {
    struct commit *commit = arg;
    struct txn *txn = node_begin(commit->node);
    assert_status(STATUS_OK, txn_put_absent(txn, SLICE_LITERAL("c"), SLICE_LITERAL("1"), 0, NULL));
    assert_status(STATUS_OK, txn_put_absent(txn, SLICE_LITERAL("k"), SLICE_LITERAL("1"), 0, NULL));
    commit->status = txn_commit(txn, NULL);
    commit->timestamp = txn_commit_timestamp(txn);
    commit->done = true;
    txn_free(txn);
}

static void lose_an_answer(struct node *node, bool committed) {
    char value[16];
    put_letters(node);
    struct solo_replicator *solo = node->ranges->solo;
    struct commit commit = {.node = node};
    solo_replicator_hold(solo, true);
    node_spawn(node, insert_two, &commit);
    while (solo_replicator_held(solo) == 0)
        assert_status(STATUS_OK, co_yield());
    assert_true(node_cut_range(node, "e", committed));
    hlc_timestamp at_cut = node->tickets->known;
    while (!commit.done)
        assert_status(STATUS_OK, co_yield());
    assert_status(STATUS_OK, commit.status);
    assert_int_equal(committed, commit.timestamp <= at_cut);
    assert_string_equal("1", get_alone(node, "c", value));
    assert_string_equal("1", get_alone(node, "k", value));
}

static void lose_the_answer_of_a_commit(void *node) { lose_an_answer(node, true); }
static void lose_a_commit(void *node) { lose_an_answer(node, false); }

TEST("11", 0, a_commit_whose_answer_is_lost_in_a_split_counts_once) {
    run(lose_the_answer_of_a_commit);
}
TEST("11", 0, a_commit_that_is_lost_in_a_split_is_made_again_on_both_sides) { run(lose_a_commit); }

/* ---- over several ranges --------------------------------------------------------------------- */

static void insert_over_three(struct node *node) {
    char value[16];
    struct txn *txn = node_begin(node);
    static const char *const keys[] = {"a", "f", "z"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        assert_status(STATUS_OK,
                      txn_put_absent(txn, slice_of_string(keys[i]), SLICE_LITERAL("1"), 0, NULL));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        assert_string_equal("1", get_alone(node, keys[i], value));
}

static void prepare_across_a_border(void *arg) {
    cut(arg, "c");
    insert_over_three(arg);
}
static void prepare_twice_in_one_range(void *arg) {
    assert_true(node_join_ranges(arg, "m", false));
    insert_over_three(arg);
}

TEST("11", 0, a_transaction_whose_part_was_cut_in_two_is_committed) {
    run_with(&(struct node_options){.borders = {"m"}}, prepare_across_a_border);
}
TEST("11", 0, a_transaction_two_of_whose_ranges_became_one_is_committed) {
    run_with(&(struct node_options){.borders = {"m"}}, prepare_twice_in_one_range);
}

static const struct kv_ops *true_ops;

/* The news of a merge at "m" arrives just after this answer. */
static void locate_before_a_merge(struct kv *kv, struct slice key, bool before,
                                  struct kv_range *out) {
    kv->ops = true_ops;
    *out = kv_locate(kv, key, before);
    out->end = SLICE_LITERAL("m");
}

/* A large commit lets others run while it is cut into parts. */
static void hear_of_a_merge_while_cutting(void *arg) {
    struct node *node = arg;
    char value[16];
    struct txn *txn = node_begin(node);
    assert_status(STATUS_OK, put(txn, "j", "1"));
    assert_status(STATUS_OK, put(txn, "z", "1"));
    txn_raise_fence(txn, SLICE_LITERAL("j"));
    true_ops = node->kv->ops;
    node->kv->ops = &(struct kv_ops){.start = true_ops->start, .locate = locate_before_a_merge};
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
    assert_string_equal("1", get_alone(node, "j", value));
    assert_string_equal("1", get_alone(node, "z", value));
}

TEST("11", 0, a_commit_that_hears_of_a_merge_while_it_is_cut_into_parts_loses_no_write) {
    run(hear_of_a_merge_while_cutting);
}

/* In all drawers, from the key to the end. */
static size_t records_from(const struct node *node, const char *key) {
    size_t count = 0;
    for (uint8_t space = STORE_SPACE_RECORDS; space < STORE_SPACE_RECORDS + 3; space++) {
        struct buf lower = BUF_INIT;
        uint8_t upper = space + 1;
        put_u8(&lower, space);
        put_ordered_bytes(&lower, slice_of_string(key));
        struct engine_iterator_options bounds = {.lower = buf_slice(&lower),
                                                 .upper = slice_of(&upper, 1)};
        struct engine_iterator *it = engine_iterator_new(node->engine, &bounds);
        for (bool more = engine_iterator_seek_first(it); more; more = engine_iterator_next(it))
            count++;
        engine_iterator_free(it);
        buf_deinit(&lower);
    }
    return count;
}

/* Else a snapshot of the range would not carry it. */
static void look_for_records(void *arg) {
    struct node *node = arg;
    put_alone(node, "b", "1");
    put_alone(node, "x", "1");
    assert_int_equal(2, records_from(node, ""));
    assert_int_equal(1, records_from(node, "m"));
    assert_int_equal(1, records_from(node, "x"));
    assert_int_equal(0, records_from(node, "y"));
}
TEST("11", 0, the_record_of_a_commit_lies_at_its_key) {
    run_with(&(struct node_options){.borders = {"m"}}, look_for_records);
}

/* One participant has decided it, and was split since. The other one asks. */
static void ask_behind_a_border(void *arg) {
    struct node *node = arg;
    char value[16];
    put_letters(node);
    struct txn_id id = new_id(node);
    struct part left = {.id = id, .writes = "b", .value = "2", .other = "x"};
    struct part right = {.range = 1, .id = id, .writes = "x", .value = "2", .other = "b"};
    (void)prepare(node, &left);
    struct verdict last = prepare(node, &right);
    assert_status(STATUS_OK, decide(node, &right, last.timestamp));
    cut(node, "t");
    assert_status(STATUS_OK, co_sleep(node->env, 3 * NS_PER_S));
    assert_string_equal("2", get_alone(node, "b", value));
    assert_string_equal("2", get_alone(node, "x", value));
}
TEST("11", 1, a_record_is_found_behind_a_new_border) {
    run_with(&(struct node_options){.borders = {"m"}}, ask_behind_a_border);
}

/* A transaction is undecided behind a border that the first range's leader has not heard of, when
 * it asks how far all are; its other participant must remember the outcome for as long. */
static void remember_across_a_border(void *arg) {
    struct node *node = arg;
    char value[16];
    put_letters(node);
    cut(node, "t");
    struct node_range *last = node_range_of(node, SLICE_LITERAL("x"));
    struct txn_id id = new_id(node);
    struct part left = {.id = id, .writes = "b", .value = "2", .other = "x"};
    struct part right = {.range = (size_t)(last - node->ranges),
                         .id = id,
                         .writes = "x",
                         .value = "2",
                         .other = "b"};
    (void)prepare(node, &left);
    hlc_timestamp ticket = prepare(node, &right).timestamp;
    assert_status(STATUS_OK, decide(node, &left, ticket));
    leader_resolver_free(last->resolver); /* it does not come to ask */
    last->resolver = NULL;
    for (int minute = 0; minute < 45; minute++) {
        put_alone(node, "h", "life goes on");
        assert_status(STATUS_OK, co_sleep(node->env, 60 * NS_PER_S));
    }
    last->resolver = leader_resolver_new(node->env, &last->commands, node->kv);
    assert_status(STATUS_OK, co_sleep(node->env, 3 * NS_PER_S));
    assert_string_equal("2", get_alone(node, "b", value));
    assert_string_equal("2", get_alone(node, "x", value));
}
TEST("11", 1, a_record_stays_for_those_behind_a_border_that_is_news) {
    run_with(&(struct node_options){.borders = {"m"}, .collects_records = true},
             remember_across_a_border);
}

/* Rows come with ascending keys, and the last range is split all the time. */
static void grow_at_the_end(void *arg) {
    struct node *node = arg;
    static char keys[60][8];
    hlc_timestamp known[ARRAY_LEN(keys)];
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        snprintf(keys[i], sizeof keys[i], "row%02zu", i);
        put_alone(node, keys[i], "1");
        known[i] = node->tickets->known;
        assert_status(STATUS_OK, co_sleep(node->env, 60 * NS_PER_S));
        if (i % 3 == 2) cut(node, keys[i]);
    }
    const struct node_range *first = node_range_of(node, SLICE_EMPTY);
    assert_true(first->commands.horizon > known[ARRAY_LEN(keys) - 20]);
}
TEST("11", 0, ranges_that_were_just_born_do_not_keep_others_from_forgetting) {
    run_with(&(struct node_options){.collects_records = true}, grow_at_the_end);
}

enum { TINY_RANGES = 40 * 1000 };

/* Each range begins at a number of four bytes. */
static void locate_tiny(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    static uint8_t end[4];
    (void)kv, (void)before;
    store_u32be(end, load_u32be(key.data) + 1);
    *out = (struct kv_range){.start = key, .end = slice_of(end, sizeof(end))};
}

/* It is done on the loop, in one turn. To compare each part with each other takes ten seconds. */
TEST("11", 0, a_scan_over_very_many_ranges_is_soon_cut_into_parts) {
    static const struct kv_ops ops = {.locate = locate_tiny};
    struct kv kv = {.ops = &ops};
    struct txn_parts parts;
    struct arena arena;
    uint8_t start[4] = {0}, end[4];
    store_u32be(end, TINY_RANGES);
    Cairn__TxnSpan span = CAIRN__TXN_SPAN__INIT;
    span.start = rpc_bytes(slice_of(start, sizeof(start)));
    span.end = rpc_bytes(slice_of(end, sizeof(end)));
    arena_init(&arena, 0);
    txn_parts_init(&parts, &kv, NULL, &arena);
    clock_t began = clock();
    txn_parts_add_read(&parts, &span);
    assert_true(clock() - began < 2 * CLOCKS_PER_SEC);
    assert_int_equal(TINY_RANGES, parts.count);
    arena_deinit(&arena);
}
