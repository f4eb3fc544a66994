/* test_txn_ahead.c - reads that travel to many ranges at once, over a slow network. */
#include <stdio.h>

#include "harness.h"
#include "mvcc_digest.h"
#include "mvcc_gaps.h"
#include "node_borders.h"
#include "range_kv.h"
#include "rpc.h"
#include "txn_ahead.h"
#include "txn_internal.h"

#define TRIP_NS (10 * NS_PER_MS)
enum { RANGES = 64, RANGE_ROWS = 4, ROWS = RANGES * RANGE_ROWS };

static struct node node;
static char keys[ROWS][8];
static size_t scans_sent;
static uint64_t began_ns;

static enum message_fate count_scans(void *arg, uint32_t command, size_t range) {
    (void)arg, (void)range;
    scans_sent += command == MVCC_SCAN || command == TXN_LOCK_SCAN;
    return MESSAGE_ARRIVES;
}

static uint64_t trips(void) { return (env_now_ns(node.env) - began_ns + TRIP_NS - 1) / TRIP_NS; }

static void fill(void *arg) {
    (void)arg;
    for (int i = 0; i < ROWS; i++) {
        snprintf(keys[i], sizeof(keys[i]), "%03d", i);
        if (i > 0 && i % RANGE_ROWS == 0) assert_true(node_cut_range(&node, keys[i], false));
    }
    char rows[SCAN_TEXT_MAX];
    struct txn *txn = node_begin(&node);
    assert_status(STATUS_OK, scan(txn, &(struct txn_scan){0}, rows)); /* learns the borders */
    txn_free(txn);
    for (int i = 0; i < ROWS; i++)
        put_alone(&node, keys[i], "old");
}

static void run(void (*body)(void *txn)) {
    node_start(&node, NULL);
    range_kv_persist(node.kv);
    node_spawn(&node, fill, NULL);
    node_run(&node);
    range_kv_delay(node.kv, TRIP_NS);
    range_kv_judge(node.kv, count_scans, NULL);
    scans_sent = 0;
    began_ns = env_now_ns(node.env);
    struct txn *txn = node_begin(&node);
    node_spawn(&node, body, txn);
    node_run(&node);
    txn_free(txn);
    assert_int_equal(0, node.txns->ahead_bytes);
    node_stop(&node);
}

/* The next pages hold exactly the rows from `first` to `last`, up or down. */
static void expect_rows(struct txn_cursor *cursor, int first, int last, const char *value) {
    int step = first <= last ? 1 : -1;
    for (int at = first; at != last + step;) {
        const struct txn_row *rows;
        size_t count;
        assert_status(STATUS_OK, txn_scan_next(cursor, &rows, &count, NULL));
        assert_in_range(count, 1, (size_t)((last - at) * step + 1));
        for (size_t i = 0; i < count; i++, at += step) {
            assert_true(slice_equal(slice_of_string(keys[at]), rows[i].key));
            assert_true(slice_equal(slice_of_string(value), rows[i].value));
        }
    }
}

static void expect_nothing(struct txn_cursor *cursor, enum status status) {
    const struct txn_row *rows;
    size_t count;
    assert_status(status, txn_scan_next(cursor, &rows, &count, NULL));
    assert_int_equal(0, count);
}

/* ---- scans ---------------------------------------------------------------------------------- */

static void scan_both_ways(void *txn) {
    for (int reverse = 0; reverse < 2; reverse++) {
        began_ns = env_now_ns(node.env);
        struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){.reverse = reverse});
        expect_rows(cursor, reverse ? ROWS - 1 : 0, reverse ? 0 : ROWS - 1, "old");
        expect_nothing(cursor, STATUS_OK);
        txn_scan_close(cursor);
        assert_in_range(trips(), RANGES / 8, 10);
    }
    assert_int_equal(2 * RANGES, scans_sent);
}
TEST("11", 0, a_scan_reads_64_ranges_in_key_order_in_ten_round_trips) { run(scan_both_ways); }

static void stop_early(void *txn) {
    struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){.page_rows = 1});
    expect_rows(cursor, 0, 0, "old");
    assert_int_equal(1, scans_sent);
    expect_rows(cursor, 1, 79, "old");
    assert_status(STATUS_OK, co_sleep(node.env, 100 * TRIP_NS));
    assert_in_range(scans_sent, 101, 100 + TXN_AHEAD_PAGES); /* a range ends with an empty page */
    txn_scan_close(cursor);
}
TEST("11", 0, read_ahead_begins_after_the_first_page_and_is_bounded) { run(stop_early); }

static void scan_alone(struct txn *txn, unsigned flags) {
    struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){.flags = flags});
    expect_rows(cursor, 0, 10 * RANGE_ROWS - 1, "old");
    assert_int_equal(10, scans_sent);
    txn_scan_close(cursor);
}

static void scan_with_locks(void *txn) { scan_alone(txn, TXN_FOR_UPDATE); }
TEST("11", 0, a_scan_that_locks_does_not_read_ahead) { run(scan_with_locks); }

static void scan_on_a_full_gateway(void *txn) {
    node.txns->ahead_bytes += TXN_AHEAD_GATEWAY_BYTES;
    scan_alone(txn, 0);
    node.txns->ahead_bytes -= TXN_AHEAD_GATEWAY_BYTES;
}
TEST("11", 0, a_scan_goes_on_page_by_page_when_others_hold_all_memory_for_read_ahead) {
    run(scan_on_a_full_gateway);
}

static void fill_reply_memory(void *arg) {
    (void)arg;
    budget_charge(&node.txns->replies, TXN_AHEAD_GATEWAY_BYTES);
}

/* The memory runs out while the first page is under way. The rows of its range are no small
 * reply. */
static void scan_without_reply_memory(void *txn) {
    static char wide[KV_SMALL_REPLY_BYTES / 2];
    struct env_timer timer;
    memset(wide, 'w', sizeof(wide) - 1);
    for (int i = 0; i < RANGE_ROWS; i++)
        put_alone(&node, keys[i], wide);
    txn_manager_limit_replies(node.txns, TXN_AHEAD_GATEWAY_BYTES);
    env_timer_init(&timer, fill_reply_memory, NULL);
    env_timer_start(node.env, &timer, env_now_ns(node.env));
    struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){0});
    expect_rows(cursor, 0, RANGE_ROWS - 1, wide);
    expect_rows(cursor, RANGE_ROWS, ROWS - 1, "old");
    txn_scan_close(cursor);
    budget_release(&node.txns->replies, TXN_AHEAD_GATEWAY_BYTES);
}
TEST("11", 0, a_scan_goes_on_with_small_pages_when_others_hold_all_memory_for_replies) {
    run(scan_without_reply_memory);
}

/* It has returned rows 0 to 39, and more are under way. */
static struct txn_cursor *begin_scan(struct txn *txn) {
    struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){0});
    expect_rows(cursor, 0, 39, "old");
    assert_true(scans_sent > 12);
    return cursor;
}

static enum status commit_after_change(struct txn *txn, int row) {
    txn_scan_close(begin_scan(txn));
    put_alone(&node, keys[row], "new");
    assert_status(STATUS_OK, put(txn, "x", "1"));
    return txn_commit(txn, NULL);
}
static void change_taken(void *txn) {
    assert_status(STATUS_CONFLICT, commit_after_change(txn, 39));
}
static void change_ahead(void *txn) { assert_status(STATUS_OK, commit_after_change(txn, 40)); }
TEST("11", 2, a_page_enters_the_read_set_only_when_it_is_taken) {
    run(change_taken);
    run(change_ahead);
}

static void move_the_timestamp(void *txn) {
    struct txn_cursor *cursor = begin_scan(txn);
    for (int i = 40; i < 44; i++)
        put_alone(&node, keys[i], "new");
    began_ns = env_now_ns(node.env);
    assert_status(STATUS_OK, get(txn, keys[43], TXN_FOR_UPDATE, NULL));
    assert_int_equal(2, trips()); /* the lock, then ten ranges are validated at once */
    expect_rows(cursor, 40, 43, "new");
    txn_scan_close(cursor);
}
TEST("11", 2, pages_read_ahead_are_dropped_when_a_lock_moves_the_timestamp) {
    run(move_the_timestamp);
}

static void write_ahead(void *txn) {
    for (int i = 40; i < 44; i++) {
        assert_status(STATUS_OK, put(txn, keys[i], "own"));
        assert_status(STATUS_OK, txn_delete(txn, slice_of_string(keys[i + 4]), NULL));
    }
    struct txn_cursor *cursor = begin_scan(txn);
    expect_rows(cursor, 40, 43, "own");
    expect_rows(cursor, 48, ROWS - 1, "old");
    txn_scan_close(cursor);
}
TEST("11", 0, own_writes_are_merged_into_pages_read_ahead) { run(write_ahead); }

static void split_under_way(void *txn) {
    struct txn_cursor *up = begin_scan(txn);
    struct txn_cursor *down = txn_scan_open(txn, &(struct txn_scan){.reverse = true});
    expect_rows(down, ROWS - 1, 200, "old");
    for (int i = 41; i < 200; i += 6)
        assert_true(node_cut_range(&node, keys[i], false));
    expect_rows(down, 199, 120, "old");
    expect_rows(up, 40, ROWS - 1, "old");
    txn_scan_close(up);
    txn_scan_close(down);
}
TEST("11", 0, ranges_may_split_while_their_pages_are_under_way) { run(split_under_way); }

static void cancel_soon(void *token) {
    assert_status(STATUS_OK, co_sleep(node.env, TRIP_NS / 4));
    cancel_token_cancel(token);
}

static void interrupt(struct txn *txn, struct request request, enum status status) {
    struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){0});
    expect_rows(cursor, 0, 3, "old");
    began_ns = env_now_ns(node.env);
    if (request.cancel != NULL) node_spawn(&node, cancel_soon, request.cancel);
    txn_set_request(txn, &request);
    expect_nothing(cursor, status);
    assert_true(env_now_ns(node.env) - began_ns < TRIP_NS / 2);
    request = node_request(&node);
    txn_set_request(txn, &request);
    expect_rows(cursor, 4, ROWS - 1, "old");
    txn_scan_close(cursor);
}

static void interrupt_twice(void *txn) {
    struct cancel_token token;
    cancel_token_init(&token);
    struct request request = node_request(&node);
    request.cancel = &token;
    interrupt(txn, request, STATUS_CANCELLED);
    interrupt(txn, request_init(env_deadline_ns(node.env, TRIP_NS * 5 / 4)), STATUS_DEADLINE);
}
TEST("11", 0, a_cancel_or_a_deadline_ends_the_wait_and_loses_no_row) { run(interrupt_twice); }

/* ---- programs ------------------------------------------------------------------------------- */

static size_t padding_bytes;

/* Each row's result is its key, padded with zeros. */
static enum status give_keys(struct slice program, struct mvcc_feed *feed, struct error *error) {
    static char result[256 * 1024];
    struct slice key, value;
    (void)program, (void)error;
    while (mvcc_feed_next(feed, &key, &value)) {
        memcpy(result, key.data, key.len);
        mvcc_feed_give(feed, slice_of(result, key.len + padding_bytes));
    }
    return STATUS_OK;
}

static struct txn_cursor *open_program(struct txn *txn, struct txn_scan scan) {
    static const struct mvcc_digester digester = {.digest = give_keys};
    for (size_t i = 0; i < node.range_count; i++)
        node.ranges[i].mvcc.digester = &digester;
    scan.program = SLICE_LITERAL("keys");
    scans_sent = 0;
    began_ns = env_now_ns(node.env);
    return txn_scan_open(txn, &scan);
}

/* The next pages hold exactly the results of the rows from `first` to `last`, up or down. */
static void expect_results(struct txn_cursor *cursor, int first, int last) {
    int step = first <= last ? 1 : -1;
    for (int at = first; at != last + step;) {
        const struct txn_row *rows;
        size_t count;
        assert_status(STATUS_OK, txn_scan_next(cursor, &rows, &count, NULL));
        assert_in_range(count, 1, (size_t)((last - at) * step + 1));
        for (size_t i = 0; i < count; i++, at += step)
            assert_memory_equal(keys[at], rows[i].value.data, strlen(keys[at]));
    }
}

static void run_everywhere(void *txn) {
    for (int reverse = 0; reverse < 2; reverse++) {
        struct txn_cursor *cursor =
            open_program(txn, (struct txn_scan){.reverse = reverse, .to_end = true});
        expect_results(cursor, reverse ? ROWS - 1 : 0, reverse ? 0 : ROWS - 1);
        expect_nothing(cursor, STATUS_OK);
        txn_scan_close(cursor);
        assert_in_range(trips(), 2, 3);
        assert_int_equal(RANGES, scans_sent);
    }
}
TEST("11", 0, a_program_that_is_read_to_its_end_runs_in_all_ranges_at_once) { run(run_everywhere); }

static const struct kv_ops *true_ops;

static void locate_two_leaders(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    true_ops->locate(kv, key, before, out);
    out->leader = slice_compare(out->start, slice_of_string(keys[ROWS / 2])) < 0 ? 1 : 2;
}

static void look_at_the_first_requests(void *arg) {
    (void)arg;
    assert_status(STATUS_OK, co_sleep(node.env, TRIP_NS * 3 / 2));
    assert_int_equal(1 + 2 * 4, scans_sent);
}

static void run_on_two_leaders(void *txn) {
    true_ops = node.kv->ops;
    node.kv->ops = &(struct kv_ops){.start = true_ops->start, .locate = locate_two_leaders};
    struct txn_cursor *cursor = open_program(txn, (struct txn_scan){.to_end = true});
    node_spawn(&node, look_at_the_first_requests, NULL);
    expect_results(cursor, 0, ROWS - 1);
    txn_scan_close(cursor);
    node.kv->ops = true_ops;
}
TEST("11", 0, a_leader_gets_few_more_requests_than_it_has_threads) { run(run_on_two_leaders); }

static void stop_program_early(void *txn) {
    for (int ranges = 1; ranges < 16; ranges++) {
        struct txn_cursor *cursor = open_program(txn, (struct txn_scan){0});
        expect_results(cursor, 0, ranges * RANGE_ROWS - 1);
        assert_status(STATUS_OK, co_sleep(node.env, 100 * TRIP_NS));
        assert_in_range(scans_sent, ranges, 3 * ranges - 2);
        txn_scan_close(cursor);
    }
}
TEST("11", 0, a_program_that_may_stop_wastes_at_most_twice_what_was_read) {
    run(stop_program_early);
}

static void run_with_large_results(void *txn) {
    enum { PAGE_BYTES = 1024 * 1024 };
    padding_bytes = PAGE_BYTES / RANGE_ROWS - sizeof(keys[0]);
    struct txn_cursor *cursor = open_program(txn, (struct txn_scan){.to_end = true});
    for (int row = 0; row < ROWS; row += RANGE_ROWS) {
        expect_results(cursor, row, row + RANGE_ROWS - 1);
        assert_in_range(node.txns->ahead_bytes, 0,
                        TXN_AHEAD_BYTES + TXN_AHEAD_FAR_BYTES + 2 * PAGE_BYTES);
    }
    txn_scan_close(cursor);
    assert_in_range(trips(), 1, RANGES / 4);
}
TEST("11", 0, large_results_are_read_ahead_within_the_bounds_on_memory) {
    run(run_with_large_results);
}

static void run_on_a_busy_gateway(void *txn) {
    node.txns->ahead_bytes += TXN_AHEAD_GATEWAY_BYTES / 2;
    struct txn_cursor *cursor = open_program(txn, (struct txn_scan){.to_end = true});
    expect_results(cursor, 0, 2 * RANGE_ROWS - 1);
    assert_in_range(scans_sent, 2, 4);
    txn_scan_close(cursor);
    node.txns->ahead_bytes -= TXN_AHEAD_GATEWAY_BYTES / 2;
}
TEST("11", 0, far_pages_leave_half_of_the_gateways_memory_to_others) { run(run_on_a_busy_gateway); }

static void run_after_splits(void *txn) {
    for (int i = 10; i < ROWS; i += 20)
        assert_true(node_cut_range(&node, keys[i], false));
    struct txn_cursor *cursor = open_program(txn, (struct txn_scan){.to_end = true});
    expect_results(cursor, 0, ROWS - 1);
    txn_scan_close(cursor);
    assert_in_range(scans_sent, RANGES, 2 * RANGES);
}
TEST("11", 0, an_unknown_split_does_not_discard_the_results_of_other_ranges) {
    run(run_after_splits);
}

/* Rows 0, 2, 99 to 101 and 255. */
static void run_between_gaps(void *txn) {
    struct slice gaps[] = {SLICE_LITERAL("001"), SLICE_LITERAL("002"), SLICE_LITERAL("003"),
                           SLICE_LITERAL("099"), SLICE_LITERAL("102"), SLICE_LITERAL("255")};
    static const int pages[][2] = {{0, 0}, {2, 2}, {99, 101}, {255, 255}};
    for (int reverse = 0; reverse < 2; reverse++) {
        struct txn_cursor *cursor = open_program(
            txn,
            (struct txn_scan){.reverse = reverse, .to_end = true, .gaps = gaps, .gap_count = 3});
        for (size_t i = 0; i < ARRAY_LEN(pages); i++) {
            const int *page = pages[reverse ? ARRAY_LEN(pages) - 1 - i : i];
            expect_results(cursor, page[reverse], page[!reverse]);
        }
        expect_nothing(cursor, STATUS_OK);
        txn_scan_close(cursor);
        assert_in_range(trips(), 2, 3);
        assert_int_equal(5, scans_sent);
    }
}
TEST("11", 0, a_program_runs_on_all_spans_of_a_scan_at_once) { run(run_between_gaps); }

/* ---- points --------------------------------------------------------------------------------- */

static void get_all(struct txn *txn) {
    struct slice wanted[ROWS];
    struct txn_value values[ROWS];
    struct arena arena;
    arena_init(&arena, 0);
    for (int i = 0; i < ROWS; i++)
        wanted[i] = slice_of_string(i % 5 == 0 ? "100 is missing" : keys[i * 7 % ROWS]);
    assert_status(STATUS_OK, txn_get_many(txn, wanted, ROWS, 0, &arena, values, NULL));
    for (int i = 0; i < ROWS; i++)
        assert_int_equal(i % 5 != 0, values[i].found);
    arena_deinit(&arena);
}

static void get_from_all_ranges(void *txn) {
    get_all(txn);
    assert_int_equal(3, trips());
    for (int i = 2; i < ROWS; i += 20)
        assert_true(node_cut_range(&node, keys[i], false));
    get_all(txn);
}
TEST("11", 0, keys_in_64_ranges_are_read_in_three_round_trips) { run(get_from_all_ranges); }

/* ---- many spans ----------------------------------------------------------------------------- */

/* Rows 0, 2, 99 to 101 and 255: four spans in four ranges. */
static void scan_spans(struct txn *txn, bool reverse, uint32_t page_rows, const char *expected) {
    struct slice gaps[] = {SLICE_LITERAL("001"), SLICE_LITERAL("002"), SLICE_LITERAL("003"),
                           SLICE_LITERAL("099"), SLICE_LITERAL("102"), SLICE_LITERAL("255")};
    struct txn_cursor *cursor = txn_scan_open(
        txn, &(struct txn_scan){
                 .reverse = reverse, .page_rows = page_rows, .gaps = gaps, .gap_count = 3});
    struct buf found = BUF_INIT;
    for (size_t count = 1; count > 0;) {
        const struct txn_row *rows;
        assert_status(STATUS_OK, txn_scan_next(cursor, &rows, &count, NULL));
        for (size_t i = 0; i < count; i++)
            buf_printf(&found, " %.*s", (int)rows[i].key.len, (const char *)rows[i].key.data);
    }
    buf_append_byte(&found, 0);
    assert_string_equal(expected, (const char *)found.data + 1);
    buf_deinit(&found);
    txn_scan_close(cursor);
}

static void skip_gaps(void *txn) {
    scan_spans(txn, false, 0, "000 002 099 100 101 255");
    scan_spans(txn, true, 0, "255 101 100 099 002 000");
    assert_int_equal(2 * 4, scans_sent);
    assert_true(node_cut_range(&node, "101", false));
    const char *own[] = {"001", "002a", "050", "102"};
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        assert_status(STATUS_OK, put(txn, own[i], "own"));
    scan_spans(txn, false, 1, "000 002 002a 099 100 101 255");
    scan_spans(txn, true, 1, "255 101 100 099 002a 002 000");
}
TEST("11", 0, a_scan_skips_the_rows_ranges_and_own_writes_in_its_gaps) { run(skip_gaps); }

static enum status commit_spans_after_write(struct txn *txn, const char *key) {
    scan_spans(txn, false, 0, "000 002 099 100 101 255");
    put_alone(&node, key, "new");
    assert_status(STATUS_OK, put(txn, "x", "1"));
    return txn_commit(txn, NULL);
}

static void write_into_gap(void *txn) {
    assert_status(STATUS_OK, commit_spans_after_write(txn, "001"));
}
TEST("11", 0, a_write_into_a_gap_is_no_conflict) { run(write_into_gap); }

static void write_into_span(void *txn) {
    assert_status(STATUS_CONFLICT, commit_spans_after_write(txn, "002a"));
}
TEST("11", 0, a_phantom_between_two_gaps_is_a_conflict) { run(write_into_span); }

TEST("11", 0, malformed_gaps_are_refused) {
    ProtobufCBinaryData a = rpc_bytes(SLICE_LITERAL("a")), b = rpc_bytes(SLICE_LITERAL("b"));
    ProtobufCBinaryData gaps[] = {a, b, a, b};
    Cairn__KvScan request = {.gaps = gaps};
    for (request.n_gaps = 1; request.n_gaps <= 4; request.n_gaps++)
        assert_status(request.n_gaps == 2 ? STATUS_OK : STATUS_INVALID,
                      mvcc_gaps_check(&request, NULL));
    request.n_gaps = 2;
    request.program = a;
    assert_status(STATUS_INVALID, mvcc_gaps_check(&request, NULL));
    request.n_gaps = 2 * MVCC_MAX_GAPS + 2;
    assert_status(STATUS_TOO_LARGE, mvcc_gaps_check(&request, NULL));
}
