/* test_txn_isolation.c - the classic anomalies, and which isolation level lets them happen.
 *
 * Each is a short story of two transactions, a and b, told as in Berenson et al., "A Critique of
 * ANSI SQL Isolation Levels" (1995), where they are P0 to P4, A5A and A5B. It is played on a fresh
 * node at each level and tells whether somebody saw what nobody would have seen alone. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "txn_fixture.h"
#include "txn_locks.h"

/* ---- the stories ---------------------------------------------------------------------------- */

struct story {
    struct node *node;
    enum txn_isolation level;
    struct txn *a, *b;
};

/* Each read is a statement, as at a SQL prompt. */
static int read_number(struct txn *txn, const char *key) {
    char value[16] = "";
    txn_read_at(txn, 0);
    enum status status = get(txn, key, 0, value);
    assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
    return to_int(value);
}

static void write_number(struct txn *txn, const char *key, int number) {
    char value[16];
    snprintf(value, sizeof value, "%d", number);
    txn_read_at(txn, 0);
    assert_status(STATUS_OK, put(txn, key, value));
}

/* False: it is refused, and the client begins anew. */
static bool commits(struct txn *txn) {
    enum status status = txn_commit(txn, NULL);
    assert_true(status == STATUS_OK || status == STATUS_CONFLICT);
    return status == STATUS_OK;
}

static int number_alone(struct node *node, const char *key) {
    char value[16];
    return to_int(get_alone(node, key, value));
}

/* Both write x and y, one after the other in between: in the end each has won one of them. */
static bool dirty_write(const struct story *story) {
    write_number(story->a, "x", 10);
    write_number(story->b, "x", 20);
    write_number(story->b, "y", 20);
    (void)commits(story->b);
    write_number(story->a, "y", 10);
    (void)commits(story->a);
    return number_alone(story->node, "x") != number_alone(story->node, "y");
}

/* b sees what a takes back. */
static bool dirty_read(const struct story *story) {
    write_number(story->a, "x", 10);
    bool seen = read_number(story->b, "x") == 10;
    txn_rollback(story->a);
    return seen;
}

/* a reads x twice and sees two values. */
static bool fuzzy_read(const struct story *story) {
    int first = read_number(story->a, "x");
    write_number(story->b, "x", 10);
    assert_true(commits(story->b));
    return read_number(story->a, "x") != first;
}

/* a looks twice for the same rows, and the second time there is one more. */
static bool phantom(const struct story *story) {
    char first[SCAN_TEXT_MAX], second[SCAN_TEXT_MAX];
    assert_status(STATUS_OK, scan(story->a, &(struct txn_scan){0}, first));
    write_number(story->b, "new", 1);
    assert_true(commits(story->b));
    txn_read_at(story->a, 0);
    assert_status(STATUS_OK, scan(story->a, &(struct txn_scan){0}, second));
    return strcmp(first, second) != 0;
}

/* Both add one to what they have read, and one of the two is gone. */
static bool lost_update(const struct story *story) {
    int a = read_number(story->a, "x"), b = read_number(story->b, "x");
    write_number(story->a, "x", a + 1);
    write_number(story->b, "x", b + 1);
    int added = commits(story->a) + commits(story->b);
    return number_alone(story->node, "x") != 1 + added;
}

/* a sees x from before b's commit, and y from after it. */
static bool read_skew(const struct story *story) {
    int x = read_number(story->a, "x");
    write_number(story->b, "x", 10);
    write_number(story->b, "y", 10);
    assert_true(commits(story->b));
    return read_number(story->a, "y") != x;
}

/* One of x and y has to stay. Each makes sure of the other one, and takes its own. */
static bool write_skew(const struct story *story) {
    bool may_a = read_number(story->a, "y") == 1, may_b = read_number(story->b, "x") == 1;
    if (may_a) write_number(story->a, "x", 0);
    if (may_b) write_number(story->b, "y", 0);
    (void)commits(story->a);
    (void)commits(story->b);
    return number_alone(story->node, "x") + number_alone(story->node, "y") == 0;
}

/* ---- played at each level ------------------------------------------------------------------- */

enum { LEVELS = TXN_READ_COMMITTED + 1 };

struct anomaly {
    const char *name;
    bool (*happens)(const struct story *story);
};

struct performance {
    struct node node;
    const struct anomaly *anomaly;
    enum txn_isolation level;
    bool happened;
};

static void play(void *arg) {
    struct performance *performance = arg;
    struct node *node = &performance->node;
    put_alone(node, "x", "1");
    put_alone(node, "y", "1");
    struct story story = {node, performance->level, node_begin(node), node_begin(node)};
    txn_isolate(story.a, story.level);
    txn_isolate(story.b, story.level);
    performance->happened = performance->anomaly->happens(&story);
    txn_free(story.a);
    txn_free(story.b);
}

static bool happens(const struct anomaly *anomaly, enum txn_isolation level) {
    struct performance performance = {.anomaly = anomaly, .level = level};
    node_start(&performance.node, NULL);
    node_spawn(&performance.node, play, &performance);
    node_run(&performance.node);
    node_stop(&performance.node);
    return performance.happened;
}

/* The weakest level at which it does not happen; nor does it at a stricter one. */
static void assert_prevented_from(enum txn_isolation weakest,
                                  bool (*story)(const struct story *story)) {
    struct anomaly anomaly = {"", story};
    for (enum txn_isolation level = TXN_SERIALIZABLE; level <= TXN_READ_COMMITTED; level++)
        assert_int_equal(level > weakest, happens(&anomaly, level));
}

TEST("7", 0, a_dirty_write_happens_at_no_level) {
    assert_prevented_from(TXN_READ_COMMITTED, dirty_write);
}
TEST("7", 0, a_dirty_read_happens_at_no_level) {
    assert_prevented_from(TXN_READ_COMMITTED, dirty_read);
}
TEST("7", 0, a_fuzzy_read_happens_at_read_committed) {
    assert_prevented_from(TXN_SNAPSHOT, fuzzy_read);
}
TEST("7", 0, a_phantom_happens_at_read_committed) { assert_prevented_from(TXN_SNAPSHOT, phantom); }
TEST("7", 0, a_lost_update_happens_at_read_committed) {
    assert_prevented_from(TXN_SNAPSHOT, lost_update);
}
TEST("7", 0, read_skew_happens_at_read_committed) {
    assert_prevented_from(TXN_SNAPSHOT, read_skew);
}
TEST("7", 0, write_skew_happens_at_every_level_but_serializable) {
    assert_prevented_from(TXN_SERIALIZABLE, write_skew);
}

/* For the chapter's README: with -v. */
TEST("7", 0, the_table_of_anomalies_is_true) {
    static const struct anomaly anomalies[] = {
        {"dirty write", dirty_write}, {"dirty read", dirty_read}, {"fuzzy read", fuzzy_read},
        {"phantom", phantom},         {"read skew", read_skew},   {"lost update", lost_update},
        {"write skew", write_skew}};
    printf("| %-11s  %-14s  %-15s  %s\n", "", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE");
    int happened = 0;
    for (size_t i = 0; i < ARRAY_LEN(anomalies); i++) {
        bool at[LEVELS];
        for (enum txn_isolation level = TXN_SERIALIZABLE; level <= TXN_READ_COMMITTED; level++)
            happened += at[level] = happens(&anomalies[i], level);
        printf("| %-11s  %-14s  %-15s  %s\n", anomalies[i].name,
               at[TXN_READ_COMMITTED] ? "happens" : "-", at[TXN_SNAPSHOT] ? "happens" : "-",
               at[TXN_SERIALIZABLE] ? "happens" : "-");
    }
    assert_int_equal(6, happened);
}

/* ---- what holds at every level -------------------------------------------------------------- */

static struct txn *begin_at(struct node *node, enum txn_isolation level) {
    struct txn *txn = node_begin(node);
    txn_isolate(txn, level);
    return txn;
}

struct level_test {
    struct node node;
    void (*body)(struct node *node, enum txn_isolation level);
    enum txn_isolation first, last;
};

static void run_levels(void *arg) {
    struct level_test *test = arg;
    for (enum txn_isolation level = test->first; level <= test->last; level++)
        test->body(&test->node, level);
}

static void test_levels(void (*body)(struct node *node, enum txn_isolation level),
                        enum txn_isolation first, enum txn_isolation last) {
    struct level_test test = {.body = body, .first = first, .last = last};
    node_start(&test.node, NULL);
    node_spawn(&test.node, run_levels, &test);
    node_run(&test.node);
    node_stop(&test.node);
}

/* Runs the body of a test as one coroutine, for each of the levels. */
#define LEVEL_TEST(first, last, name)                                                              \
    static void body_##name(struct node *node, enum txn_isolation level);                          \
    TEST("7", 0, name) { test_levels(body_##name, first, last); }                                  \
    static void body_##name(struct node *node, enum txn_isolation level)

LEVEL_TEST(TXN_SERIALIZABLE, TXN_READ_COMMITTED, a_key_is_inserted_once_at_every_level) {
    put_alone(node, "seen", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, get(txn, "seen", 0, NULL));
    char key[] = {'k', (char)('0' + level), 0};
    put_alone(node, key, "first");
    struct slice second = SLICE_LITERAL("second");
    assert_status(STATUS_OK, txn_put_absent(txn, slice_of_string(key), second, 0, NULL));
    assert_status(STATUS_EXISTS, txn_commit(txn, NULL));
    txn_free(txn);
}

/* Locks die with their leader, and then others can write what was locked. (They need not ask for
 * locks here.) */
LEVEL_TEST(TXN_SERIALIZABLE, TXN_READ_COMMITTED, a_row_whose_lock_was_lost_may_not_have_changed) {
    struct txn *point = begin_at(node, level), *range = begin_at(node, level);
    char rows[SCAN_TEXT_MAX];
    put_alone(node, "x", "1");
    put_alone(node, "y", "1");
    assert_status(STATUS_OK, get(point, "x", TXN_FOR_UPDATE, NULL));
    struct txn_scan from_y = {.start = SLICE_LITERAL("y"), .flags = TXN_FOR_UPDATE};
    assert_status(STATUS_OK, scan(range, &from_y, rows));
    put_alone(node, "x", "2");
    put_alone(node, "y", "2");
    assert_status(STATUS_OK, put(point, "a", "1"));
    assert_status(STATUS_OK, put(range, "a", "1"));
    assert_status(STATUS_CONFLICT, txn_commit(point, NULL));
    assert_status(STATUS_CONFLICT, txn_commit(range, NULL));
    txn_free(point);
    txn_free(range);
}

LEVEL_TEST(TXN_SERIALIZABLE, TXN_READ_COMMITTED, a_read_that_is_to_be_kept_is_validated) {
    put_alone(node, "x", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, get(txn, "x", TXN_KEEP, NULL));
    put_alone(node, "x", "2");
    assert_status(STATUS_OK, put(txn, "a", "1"));
    assert_status(STATUS_CONFLICT, txn_commit(txn, NULL));
    txn_free(txn);
}

LEVEL_TEST(TXN_SNAPSHOT, TXN_READ_COMMITTED, what_was_only_read_may_change) {
    char rows[SCAN_TEXT_MAX];
    put_alone(node, "x", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, get(txn, "x", 0, NULL));
    assert_status(STATUS_OK, scan(txn, &(struct txn_scan){0}, rows));
    put_alone(node, "x", "2");
    assert_status(STATUS_OK, put(txn, "a", "1"));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

/* ---- snapshot isolation --------------------------------------------------------------------- */

LEVEL_TEST(TXN_SNAPSHOT, TXN_SNAPSHOT, a_snapshot_moves_up_behind_a_lock) {
    char value[16];
    put_alone(node, "x", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_NOT_FOUND, get(txn, "other", 0, NULL));
    put_alone(node, "x", "2");
    put_alone(node, "y", "2");
    assert_status(STATUS_OK, get(txn, "x", TXN_FOR_UPDATE, value));
    assert_string_equal("2", value);
    assert_status(STATUS_OK, get(txn, "y", 0, value));
    assert_string_equal("2", value);
    assert_status(STATUS_OK, put(txn, "x", "3"));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

LEVEL_TEST(TXN_SNAPSHOT, TXN_SNAPSHOT, a_snapshot_cannot_move_past_a_change_of_what_it_has_seen) {
    char rows[SCAN_TEXT_MAX];
    put_alone(node, "x", "1");
    struct txn *point = begin_at(node, level), *range = begin_at(node, level);
    assert_status(STATUS_NOT_FOUND, get(point, "y", 0, NULL));
    struct txn_scan from_y = {.start = SLICE_LITERAL("y")};
    assert_status(STATUS_OK, scan(range, &from_y, rows));
    put_alone(node, "x", "2");
    put_alone(node, "y", "2");
    assert_status(STATUS_CONFLICT, get(point, "x", TXN_FOR_UPDATE, NULL));
    assert_status(STATUS_CONFLICT, get(range, "x", TXN_FOR_UPDATE, NULL));
    txn_free(point);
    txn_free(range);
}

LEVEL_TEST(TXN_SNAPSHOT, TXN_SNAPSHOT, a_snapshot_that_was_never_taken_contradicts_nobody) {
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, put(txn, "x", "1"));
    put_alone(node, "x", "2");
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

/* ---- read committed ------------------------------------------------------------------------- */

LEVEL_TEST(TXN_READ_COMMITTED, TXN_READ_COMMITTED, a_statement_that_goes_on_reads_where_it_began) {
    char value[16];
    put_alone(node, "x", "1");
    put_alone(node, "y", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, get(txn, "x", 0, value));
    hlc_timestamp moment = txn_read_timestamp(txn);
    put_alone(node, "y", "2");
    txn_read_at(txn, 0);
    assert_status(STATUS_OK, get(txn, "y", 0, value));
    assert_string_equal("2", value);
    txn_read_at(txn, moment);
    assert_status(STATUS_OK, get(txn, "y", 0, value));
    assert_string_equal("1", value);
    txn_free(txn);
}

LEVEL_TEST(TXN_READ_COMMITTED, TXN_READ_COMMITTED, a_row_that_appears_beside_locked_ones_is_fine) {
    char rows[SCAN_TEXT_MAX];
    put_alone(node, "k1", "1");
    put_alone(node, "k3", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, scan(txn, &(struct txn_scan){.flags = TXN_FOR_UPDATE}, rows));
    assert_status(STATUS_NOT_FOUND, get(txn, "k4", TXN_FOR_UPDATE, NULL));
    put_alone(node, "k2", "1");
    put_alone(node, "k4", "1");
    assert_status(STATUS_OK, put(txn, "k1", "2"));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

LEVEL_TEST(TXN_READ_COMMITTED, TXN_READ_COMMITTED,
           a_later_lock_finds_out_that_an_earlier_was_lost) {
    put_alone(node, "x", "1");
    struct txn *txn = begin_at(node, level);
    assert_status(STATUS_OK, get(txn, "x", TXN_FOR_UPDATE, NULL));
    put_alone(node, "x", "2"); /* its lock was lost */
    put_alone(node, "y", "2");
    txn_read_at(txn, 0);
    assert_status(STATUS_CONFLICT, get(txn, "y", TXN_FOR_UPDATE, NULL));
    txn_free(txn);
}

enum kept_read { KEPT_KEY, KEPT_SCAN, KEPT_REVERSE_SCAN, KEPT_WATCH, KEPT_READ_KINDS };

/* A statement locks a version of "hot" that is newer than its snapshot, and then makes a kept read
 * of "k" at that snapshot. The key `changed` is written in between. Returns the commit's status. */
static enum status lock_then_keep(struct node *node, enum kept_read kind, const char *changed) {
    char rows[SCAN_TEXT_MAX];
    struct txn_scan span = {.start = SLICE_LITERAL("k"),
                            .end = SLICE_LITERAL("l"),
                            .flags = TXN_KEEP,
                            .reverse = kind == KEPT_REVERSE_SCAN};
    put_alone(node, "k", "1");
    struct txn *txn = begin_at(node, TXN_READ_COMMITTED);
    assert_status(STATUS_OK, get(txn, "k", 0, NULL));
    put_alone(node, changed, "2");
    put_alone(node, "hot", "2");
    assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, NULL));
    assert_status(STATUS_OK, put(txn, "hot", "3"));
    if (kind == KEPT_KEY)
        assert_status(STATUS_OK, get(txn, "k", TXN_KEEP, NULL));
    else if (kind == KEPT_WATCH)
        assert_status(STATUS_OK, txn_watch_span(txn, span.start, span.end, NULL));
    else
        assert_status(STATUS_OK, scan(txn, &span, rows));
    enum status status = txn_commit(txn, NULL);
    txn_free(txn);
    return status;
}

LEVEL_TEST(TXN_READ_COMMITTED, TXN_READ_COMMITTED,
           a_kept_read_after_a_lock_conflicts_only_if_its_own_keys_changed) {
    (void)level;
    for (enum kept_read kind = 0; kind < KEPT_READ_KINDS; kind++) {
        assert_status(STATUS_CONFLICT, lock_then_keep(node, kind, "k"));
        assert_status(STATUS_OK, lock_then_keep(node, kind, "other"));
    }
}

enum { CLIENTS = 32, ROUNDS = 5 };

/* UPDATE hot SET n = n + 1, after the transaction has looked at it. */
static void look_then_increment(void *arg) {
    struct node *node = arg;
    for (int round = 0; round < ROUNDS; round++) {
        struct txn *txn = begin_at(node, TXN_READ_COMMITTED);
        char value[16];
        (void)read_number(txn, "hot");
        txn_read_at(txn, 0);
        assert_status(STATUS_OK, get(txn, "hot", TXN_FOR_UPDATE, value));
        write_number(txn, "hot", to_int(value) + 1);
        assert_status(STATUS_OK, txn_commit(txn, NULL));
        txn_free(txn);
    }
}

static void put_zero(void *arg) { put_alone(arg, "hot", "0"); }
static void check_sum(void *arg) { assert_int_equal(CLIENTS * ROUNDS, number_alone(arg, "hot")); }

TEST("7", 0, updates_of_one_row_wait_for_each_other_and_none_is_refused_at_read_committed) {
    struct node node;
    node_start(&node, NULL);
    node_spawn(&node, put_zero, &node);
    node_run(&node);
    for (int i = 0; i < CLIENTS; i++)
        node_spawn(&node, look_then_increment, &node);
    node_run(&node);
    node_spawn(&node, check_sum, &node);
    node_run(&node);
    node_stop(&node);
}
