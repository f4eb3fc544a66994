/* Versions, comparisons and watch cursors, each rule without a server around it. */
#include <inttypes.h>

#include "etcd_cursor.h"
#include "etcd_revision.h"
#include "harness.h"
#include "mem.h"

static const Mvccpb__KeyValue absent = MVCCPB__KEY_VALUE__INIT;

static Mvccpb__KeyValue existing_key(void) {
    Mvccpb__KeyValue kv = MVCCPB__KEY_VALUE__INIT;
    kv.key = rpc_bytes(SLICE_LITERAL("a"));
    kv.value = rpc_bytes(SLICE_LITERAL("old"));
    kv.create_revision = 2;
    kv.mod_revision = 5;
    kv.version = 3;
    kv.lease = 7;
    return kv;
}

static Etcdserverpb__PutRequest new_put(void) {
    Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
    put.key = rpc_bytes(SLICE_LITERAL("a"));
    put.value = rpc_bytes(SLICE_LITERAL("new"));
    return put;
}

static char *describe(const Mvccpb__KeyValue *kv) {
    char key[32], value[32];
    return mem_printf("%s = %s (created %" PRId64 ", modified %" PRId64 ", version %" PRId64
                      ", lease %" PRId64 ")",
                      slice_print(rpc_slice(kv->key), key, sizeof key),
                      slice_print(rpc_slice(kv->value), value, sizeof value), kv->create_revision,
                      kv->mod_revision, kv->version, kv->lease);
}

static void expect_put(Mvccpb__KeyValue previous, Etcdserverpb__PutRequest put,
                       const char *expected) {
    Mvccpb__KeyValue next = etcd_next_version(&previous, &put, 9);
    char *actual = describe(&next);
    if (strcmp(expected, actual) != 0)
        fail_msg("a put at revision 9 turned %s\ninto       %s\ninstead of %s",
                 etcd_kv_exists(&previous) ? describe(&previous) : "an absent key", actual,
                 expected);
    mem_free(actual);
}

TEST("watches.1", 4, the_first_put_creates_version_one) {
    Etcdserverpb__PutRequest put = new_put();
    put.lease = 8;
    expect_put(absent, put, "a = new (created 9, modified 9, version 1, lease 8)");
}

TEST("watches.1", 4, a_later_put_without_a_lease_keeps_only_the_create_revision) {
    expect_put(existing_key(), new_put(), "a = new (created 2, modified 9, version 4, lease 0)");
}

TEST("watches.1", 0, ignore_lease_and_ignore_value_keep_the_previous_lease_and_value) {
    Etcdserverpb__PutRequest put = new_put();
    put.ignore_lease = true;
    expect_put(existing_key(), put, "a = new (created 2, modified 9, version 4, lease 7)");
    put.ignore_lease = false;
    put.ignore_value = true;
    expect_put(existing_key(), put, "a = old (created 2, modified 9, version 4, lease 0)");
}

static const char *outcome(enum etcd_error error) {
    return error == ETCD_OK ? "OK" : etcd_error_text(error);
}

static void expect_read(int requested, enum etcd_error expected) {
    enum etcd_error actual = etcd_check_revision(requested, 9, 4);
    if (actual != expected)
        fail_msg("the store is at revision 9 and was compacted at 4;\n"
                 "a read at revision %d gets \"%s\" instead of \"%s\"",
                 requested, outcome(actual), outcome(expected));
}

TEST("watches.2", 5, only_revisions_from_the_compacted_to_the_current_one_are_readable) {
    expect_read(1, ETCD_COMPACTED);
    expect_read(3, ETCD_COMPACTED);
    expect_read(4, ETCD_OK);
    expect_read(9, ETCD_OK);
    expect_read(10, ETCD_FUTURE_REVISION);
}

TEST("watches.2", 0, a_read_without_a_revision_is_always_served) {
    expect_read(0, ETCD_OK);
    expect_read(-1, ETCD_OK);
}

static const struct {
    Etcdserverpb__Compare__CompareResult result;
    const char *symbol;
    bool holds[3]; /* if the operand is below, equal to or above the key's field */
} operators[] = {{ETCDSERVERPB__COMPARE__COMPARE_RESULT__EQUAL, "=", {false, true, false}},
                 {ETCDSERVERPB__COMPARE__COMPARE_RESULT__NOT_EQUAL, "!=", {true, false, true}},
                 {ETCDSERVERPB__COMPARE__COMPARE_RESULT__GREATER, ">", {true, false, false}},
                 {ETCDSERVERPB__COMPARE__COMPARE_RESULT__LESS, "<", {false, false, true}}};

static void expect_comparisons(Mvccpb__KeyValue kv) {
    Etcdserverpb__Compare compare = ETCDSERVERPB__COMPARE__INIT;
    compare.target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__MOD;
    compare.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_MOD_REVISION;
    for (size_t op = 0; op < ARRAY_LEN(operators); op++) {
        compare.result = operators[op].result;
        for (int i = 0; i < 3; i++) {
            compare.mod_revision = kv.mod_revision + i - 1;
            if (etcd_compare_holds(&compare, &kv) != operators[op].holds[i])
                fail_msg("\"mod_revision %s %" PRId64 "\" must be %s for %s", operators[op].symbol,
                         compare.mod_revision, operators[op].holds[i] ? "true" : "false",
                         etcd_kv_exists(&kv) ? describe(&kv) : "an absent key");
        }
    }
}

TEST("watches.3", 0, all_four_operators_compare_the_key_with_the_operand) {
    expect_comparisons(existing_key());
    expect_comparisons(absent);
}

TEST("watches.3", 0, only_an_existing_key_has_a_value_to_compare) {
    Mvccpb__KeyValue kv = existing_key();
    Etcdserverpb__Compare compare = ETCDSERVERPB__COMPARE__INIT;
    compare.target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE;
    for (size_t op = 0; op < ARRAY_LEN(operators); op++) {
        compare.result = operators[op].result;
        if (etcd_compare_holds(&compare, &absent))
            fail_msg("\"value %s ''\" is true for an absent key", operators[op].symbol);
        if (etcd_compare_holds(&compare, &kv) != operators[op].holds[0])
            fail_msg("\"value %s ''\" has the wrong result for 'old'", operators[op].symbol);
    }
}

static void expect_start(int requested, int expected) {
    struct etcd_cursor cursor = {0};
    if (!etcd_cursor_start(&cursor, requested, 9, 4))
        fail_msg("a watch from revision %d is refused after a compaction at 4", requested);
    if (cursor.next_revision != expected)
        fail_msg("at revision 9, a watch from revision %d starts at %" PRId64 " instead of %d",
                 requested, cursor.next_revision, expected);
}

TEST("watches.4", 0, a_watch_starts_at_the_requested_revision_or_with_the_next_change) {
    expect_start(0, 10);
    expect_start(4, 4);
    expect_start(12, 12);
}

TEST("watches.4", 5, a_watch_cannot_start_in_compacted_history) {
    struct etcd_cursor cursor = {0};
    if (etcd_cursor_start(&cursor, 3, 9, 4))
        fail_msg("a watch from revision 3 is accepted after a compaction at 4: it misses events");
}

static bool wants(struct etcd_cursor cursor, const char *key, int revision, bool is_delete) {
    Mvccpb__KeyValue kv = MVCCPB__KEY_VALUE__INIT;
    Mvccpb__Event event = MVCCPB__EVENT__INIT;
    kv.key = rpc_bytes(slice_of_string(key));
    kv.mod_revision = revision;
    event.kv = &kv;
    event.type = is_delete ? MVCCPB__EVENT__EVENT_TYPE__DELETE : MVCCPB__EVENT__EVENT_TYPE__PUT;
    cursor.keys = (struct etcd_interval){SLICE_LITERAL("a"), SLICE_LITERAL("c")};
    return etcd_cursor_wants(&cursor, &event);
}

TEST("watches.5", 1, overlapping_pages_neither_repeat_nor_lose_an_event) {
    struct etcd_cursor cursor = {.next_revision = 5};
    if (wants(cursor, "b", 4, false)) fail_msg("a watcher that needs 5 next receives 4 twice");
    for (int revision = 5; revision <= 6; revision++)
        if (!wants(cursor, "b", revision, false))
            fail_msg("a watcher that needs 5 next misses revision %d", revision);
}

TEST("watches.5", 0, a_watcher_receives_only_the_keys_and_event_types_that_it_asked_for) {
    struct etcd_cursor no_puts = {.skips_puts = true}, no_deletes = {.skips_deletes = true};
    if (wants(no_deletes, "c", 5, false)) fail_msg("a watcher of [a, c) receives a put of c");
    if (wants(no_puts, "b", 5, false) || !wants(no_puts, "b", 5, true))
        fail_msg("a watcher that skips puts must receive deletions, and only those");
    if (wants(no_deletes, "b", 5, true) || !wants(no_deletes, "b", 5, false))
        fail_msg("a watcher that skips deletions must receive puts, and only those");
}

static void expect_advance(int page_end, int expected) {
    struct etcd_cursor cursor = {.next_revision = 5};
    etcd_cursor_advance(&cursor, page_end);
    if (cursor.next_revision != expected)
        fail_msg("a watcher needed 5 next; after a page that ends at %d it needs %" PRId64
                 " instead of %d",
                 page_end, cursor.next_revision, expected);
}

TEST("watches.6", 1, a_cursor_moves_past_the_page_that_was_sent) {
    expect_advance(5, 6);
    expect_advance(8, 9);
}

TEST("watches.6", 2, an_older_page_does_not_move_a_cursor_back) { expect_advance(2, 5); }

TEST("watches.7", 1, a_watcher_joins_the_feed_only_when_no_gap_is_left) {
    struct etcd_cursor cursor = {.next_revision = 5};
    for (int feed = 3; feed <= 6; feed++)
        if (etcd_cursor_can_follow(&cursor, feed) != (feed < 5))
            fail_msg("a watcher that needs 5 next %s a feed that continues with %d",
                     feed < 5 ? "refuses to join" : "loses events by joining", feed + 1);
}

TEST("watches.8", 3, progress_is_reported_only_where_the_client_can_resume) {
    struct etcd_cursor cursor = {.next_revision = 5};
    for (int revision = 3; revision <= 6; revision++)
        if (etcd_cursor_is_at(&cursor, revision) != (revision == 4))
            fail_msg("a watcher that needs 5 next %s be told to resume after revision %d",
                     revision == 4 ? "may" : "must not", revision);
}

TEST("watches.7", 1, the_worked_trace_of_the_watches_lesson_holds) {
    static const struct {
        int first, last, first_sent, next_revision;
        bool can_follow;
    } pages[] = {{3, 5, 3, 6, false}, {6, 8, 6, 9, true}, {7, 7, 8, 9, true}, {8, 9, 9, 10, true}};
    struct etcd_cursor cursor = {0};
    assert_true(etcd_cursor_start(&cursor, 3, 8, 0));
    assert_false(etcd_cursor_can_follow(&cursor, 6));
    for (size_t i = 0; i < ARRAY_LEN(pages); i++) {
        for (int revision = pages[i].first; revision <= pages[i].last; revision++)
            if (wants(cursor, "b", revision, false) != (revision >= pages[i].first_sent))
                fail_msg("of the page %d to %d, revision %d is %s", pages[i].first, pages[i].last,
                         revision, revision >= pages[i].first_sent ? "missed" : "sent again");
        etcd_cursor_advance(&cursor, pages[i].last);
        assert_int_equal(pages[i].next_revision, cursor.next_revision);
        assert_int_equal(pages[i].can_follow, etcd_cursor_can_follow(&cursor, 6));
    }
}
