/* test_txn_own_deletions.c - scans with small pages pass their transaction's deletions. */
#include <stdio.h>

#include "harness.h"
#include "prng.h"
#include "txn_fixture.h"

enum { ROWS = 600 };

struct key {
    char text[16];
};

static struct key key_of(int number) {
    struct key key;
    (void)snprintf(key.text, sizeof key.text, "k%03d", number);
    return key;
}

/* Stores all rows, and returns a transaction that has deleted [first, end). */
static struct txn *begin_deleting(struct node *node, int first, int end) {
    struct txn *txn = node_begin(node);
    for (int i = 0; i < ROWS; i++)
        assert_status(STATUS_OK, put(txn, key_of(i).text, ""));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
    txn = node_begin(node);
    for (int i = first; i < end; i++)
        assert_status(STATUS_OK, txn_delete(txn, slice_of_string(key_of(i).text), NULL));
    return txn;
}

static void on_three_ranges(void (*body)(void *arg)) {
    struct node node;
    node_start(&node, &(struct node_options){.borders = {"k100", "k500"}});
    node_spawn(&node, body, &node);
    node_run(&node);
    node_stop(&node);
}

/* Reads the first visible row, k300, and commits after another transaction has written a key. */
static enum status commit_beside(struct node *node, bool reverse, const char *written) {
    struct txn *txn = reverse ? begin_deleting(node, 301, ROWS) : begin_deleting(node, 0, 300);
    struct txn_scan first = {SLICE_LITERAL("k"), SLICE_LITERAL("l"), .reverse = reverse,
                             .limit = 1};
    const struct counter *commands =
        metrics_counter(node->metrics, "cairn_store_commands_total", "");
    uint64_t before = commands->value;
    char rows[SCAN_TEXT_MAX];
    assert_status(STATUS_OK, scan(txn, &first, rows));
    assert_string_equal("k300= ", rows);
    assert_in_range(commands->value - before, 1, 20);
    put_alone(node, written, "");
    enum status status = txn_commit(txn, NULL);
    txn_free(txn);
    return status;
}

static void read_first_rows(void *node) {
    assert_status(STATUS_OK, commit_beside(node, false, "k301"));
    assert_status(STATUS_OK, commit_beside(node, true, "k299"));
    assert_status(STATUS_CONFLICT, commit_beside(node, false, "k300"));
    assert_status(STATUS_CONFLICT, commit_beside(node, true, "k300"));
    assert_status(STATUS_CONFLICT, commit_beside(node, false, "k050 phantom"));
    assert_status(STATUS_CONFLICT, commit_beside(node, true, "k300 phantom"));
}

TEST("2", 0, the_first_row_takes_few_requests_and_nothing_beyond_it_conflicts) {
    on_three_ranges(read_first_rows);
}

static void scan_random_survivors(void *node) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (uint32_t round = 0; round < 60; round++) {
        struct txn *txn = begin_deleting(node, 0, 0);
        struct slice gap[] = {SLICE_LITERAL("k200"), SLICE_LITERAL("k250")};
        struct txn_scan all = {SLICE_LITERAL("k000"), SLICE_LITERAL("l"),
                               .reverse = round % 2,  .page_rows = 1 + round % 5,
                               .gaps = gap,           .gap_count = round % 3 == 0};
        struct buf expected = BUF_INIT;
        for (int n = 0; n < ROWS; n++) {
            int i = all.reverse ? ROWS - 1 - n : n;
            struct key key = key_of(i);
            enum { KEEP, UPDATE, REPLACE };
            uint64_t action = prng_below(&prng, n % 100 == 0 || n % 100 == 99 ? 6 : 200);
            if (action >= REPLACE)
                assert_status(STATUS_OK, txn_delete(txn, slice_of_string(key.text), NULL));
            if (action > REPLACE) continue;
            if (action == REPLACE) (void)snprintf(key.text, sizeof key.text, "k%03d+", i);
            if (action != KEEP) assert_status(STATUS_OK, put(txn, key.text, "1"));
            if (all.gap_count == 0 || i < 200 || i >= 250)
                buf_printf(&expected, "%s=%s ", key.text, action == KEEP ? "" : "1");
        }
        char rows[SCAN_TEXT_MAX];
        buf_append_byte(&expected, 0);
        assert_status(STATUS_OK, scan(txn, &all, rows));
        assert_string_equal((const char *)expected.data, rows);
        buf_deinit(&expected);
        txn_free(txn);
    }
}

TEST("2", 0, every_row_between_runs_of_deletions_is_returned_once) {
    on_three_ranges(scan_random_survivors);
}

static void scan_around_a_gap(void *node) {
    struct txn *txn = begin_deleting(node, 0, 0);
    struct slice gap[] = {SLICE_LITERAL("k200"), SLICE_LITERAL("k250")};
    for (int end = 251; end <= ROWS; end++) {
        struct key key = key_of(end);
        struct txn_scan all = {SLICE_LITERAL("k000"), slice_of_string(key.text),
                               .reverse = true,       .page_rows = 5,
                               .gaps = gap,           .gap_count = 1};
        struct txn_cursor *cursor = txn_scan_open(txn, &all);
        const struct txn_row *rows;
        size_t total = 0;
        for (size_t count = 1; count > 0; total += count)
            assert_status(STATUS_OK, txn_scan_next(cursor, &rows, &count, NULL));
        assert_int_equal(end - 50, total);
        txn_scan_close(cursor);
    }
    txn_free(txn);
}

TEST("2", 0, read_ahead_skips_a_gap_at_which_a_page_ends) { on_three_ranges(scan_around_a_gap); }
