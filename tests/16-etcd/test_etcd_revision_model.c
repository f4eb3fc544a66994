/* test_etcd_revision_model.c - versions, comparisons and watch cursors, for generated inputs. */
#include <inttypes.h>

#include "etcd_cursor.h"
#include "etcd_revision.h"
#include "mem.h"
#include "property.h"

#define REVISION_MAX (INT64_MAX - 1)

/* Half of them are small, so that equal revisions and neighbours are frequent. */
static int64_t draw_revision(int64_t low, int64_t high) {
    return draw_i64(low, high - low > 5 && !draw_bool() ? low + 5 : high);
}

static Mvccpb__KeyValue draw_key(const char *name) {
    Mvccpb__KeyValue kv = MVCCPB__KEY_VALUE__INIT;
    if (draw_chance(75)) {
        kv.key = rpc_bytes(SLICE_LITERAL("a"));
        kv.value = rpc_bytes(draw_slice(2, "xy"));
        kv.create_revision = draw_revision(2, REVISION_MAX - 1);
        kv.mod_revision = draw_revision(kv.create_revision, REVISION_MAX - 1);
        kv.version = draw_i64(1, kv.mod_revision - kv.create_revision + 1);
        kv.lease = draw_i64(INT64_MIN, INT64_MAX);
    }
    note("%s = {.value = %s, .create_revision = %" PRId64 ", .mod_revision = %" PRId64
         ", .version = %" PRId64 ", .lease = %" PRId64 "}",
         name, quoted(rpc_slice(kv.value)), kv.create_revision, kv.mod_revision, kv.version,
         kv.lease);
    return kv;
}

PROPERTY_TEST("watches.1", 4, any_put_sets_all_six_fields_of_the_key, 500) {
    Mvccpb__KeyValue previous = draw_key("previous");
    Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
    bool existed = previous.version > 0;
    int64_t revision = draw_revision(existed ? previous.mod_revision + 1 : 2, REVISION_MAX);
    put.key = rpc_bytes(SLICE_LITERAL("a"));
    put.ignore_value = existed && draw_bool();
    put.ignore_lease = existed && draw_bool();
    if (!put.ignore_value) put.value = rpc_bytes(draw_slice(2, "pq"));
    if (!put.ignore_lease) put.lease = draw_i64(INT64_MIN, INT64_MAX);
    note("put = {.key = \"a\", .value = %s, .lease = %" PRId64
         ", .ignore_value = %d, .ignore_lease = %d}",
         quoted(rpc_slice(put.value)), put.lease, put.ignore_value, put.ignore_lease);
    note("next = etcd_next_version(&previous, &put, %" PRId64 ")", revision);
    Mvccpb__KeyValue next = etcd_next_version(&previous, &put, revision);
    assert_holds(0, next.base.descriptor == &mvccpb__key_value__descriptor,
                 "the result was not initialized with MVCCPB__KEY_VALUE__INIT");
    assert_slice_equal(SLICE_LITERAL("a"), rpc_slice(next.key));
    assert_slice_equal(rpc_slice(put.ignore_value ? previous.value : put.value),
                       rpc_slice(next.value));
    assert_model(0, put.ignore_lease ? previous.lease : put.lease, next.lease);
    assert_model(4, existed ? previous.create_revision : revision, next.create_revision);
    assert_model(4, revision, next.mod_revision);
    assert_model(4, previous.version + 1, next.version);
}

static const char *name_of(enum etcd_error error) {
    return error == ETCD_OK ? "OK" : etcd_error_text(error);
}

PROPERTY_TEST("watches.2", 5, any_read_is_served_unless_it_is_compacted_or_in_the_future, 1000) {
    int64_t current = draw_revision(1, REVISION_MAX), compacted = draw_revision(0, current);
    int64_t requested = draw_chance(10) ? draw_i64(INT64_MIN, 0) : draw_revision(0, INT64_MAX);
    int64_t read = requested > 0 ? requested : current;
    enum etcd_error expected = read < compacted ? ETCD_COMPACTED
                               : read > current ? ETCD_FUTURE_REVISION
                                                : ETCD_OK;
    note("etcd_check_revision(%" PRId64 ", %" PRId64 ", %" PRId64 ")", requested, current,
         compacted);
    enum etcd_error actual = etcd_check_revision(requested, current, compacted);
    assert_holds(5, actual == expected, "the result is \"%s\" instead of \"%s\"", name_of(actual),
                 name_of(expected));
}

PROPERTY_TEST("watches.3", 0, any_comparison_of_any_field_has_its_usual_meaning, 2000) {
    /* Both lists are in the order of their enums. */
    static const char *const targets[] = {"version", "create_revision", "mod_revision", "value",
                                          "lease"};
    static const char *const symbols[] = {"=", ">", "<", "!="};
    Mvccpb__KeyValue kv = draw_key("kv");
    Etcdserverpb__Compare compare = ETCDSERVERPB__COMPARE__INIT;
    size_t target = draw_below(ARRAY_LEN(targets)), result = draw_below(ARRAY_LEN(symbols));
    const int64_t fields[] = {kv.version, kv.create_revision, kv.mod_revision, 0, kv.lease};
    compare.target = (Etcdserverpb__Compare__CompareTarget)target;
    compare.result = (Etcdserverpb__Compare__CompareResult)result;
    compare.target_union_case =
        (Etcdserverpb__Compare__TargetUnionCase)(ETCDSERVERPB__COMPARE__TARGET_UNION_VERSION +
                                                 target);
    bool of_value = compare.target == ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE;
    int order;
    if (of_value) {
        compare.value = rpc_bytes(draw_slice(3, "axyz"));
        order = slice_compare(rpc_slice(kv.value), rpc_slice(compare.value));
        note("compare: value %s %s", symbols[result], quoted(rpc_slice(compare.value)));
    } else {
        compare.version = draw_i64(INT64_MIN, INT64_MAX); /* the operands share a union */
        if (draw_chance(30)) compare.version = fields[target];
        order = fields[target] < compare.version ? -1 : fields[target] > compare.version;
        note("compare: %s %s %" PRId64, targets[target], symbols[result], compare.version);
    }
    const bool holds[] = {order == 0, (order > 0), (order < 0), order != 0};
    assert_model(0, holds[result] && (kv.version > 0 || !of_value),
                 etcd_compare_holds(&compare, &kv));
}

/* ---- cursors --------------------------------------------------------------------------------- */

static struct etcd_cursor draw_cursor(void) {
    struct etcd_cursor cursor = {.keys = {SLICE_LITERAL("b"), SLICE_LITERAL("d")},
                                 .next_revision = draw_revision(1, REVISION_MAX)};
    if (draw_bool()) cursor.keys.range_end = ETCD_UNBOUNDED;
    cursor.skips_puts = draw_chance(30);
    cursor.skips_deletes = draw_chance(30);
    note("cursor = {.keys = from \"b\"%s, .next_revision = %" PRId64
         ", .skips_puts = %d, .skips_deletes = %d}",
         slice_equal(cursor.keys.range_end, ETCD_UNBOUNDED) ? " on" : " to before \"d\"",
         cursor.next_revision, cursor.skips_puts, cursor.skips_deletes);
    return cursor;
}

static void expect_same_watch(const struct etcd_cursor *before, const struct etcd_cursor *cursor) {
    assert_slice_equal(before->keys.key, cursor->keys.key);
    assert_slice_equal(before->keys.range_end, cursor->keys.range_end);
    assert_model(1, before->skips_puts, cursor->skips_puts);
    assert_model(1, before->skips_deletes, cursor->skips_deletes);
}

PROPERTY_TEST("watches.4", 5, any_watch_starts_where_it_asked_and_keeps_its_filters, 1000) {
    struct etcd_cursor before = draw_cursor(), cursor = before;
    int64_t current = draw_revision(1, REVISION_MAX), compacted = draw_revision(0, current);
    int64_t requested = draw_revision(0, INT64_MAX),
            first = requested > 0 ? requested : current + 1;
    note("requested = %" PRId64 ", current = %" PRId64 ", compacted = %" PRId64, requested, current,
         compacted);
    assert_model(5, first >= compacted, etcd_cursor_start(&cursor, requested, current, compacted));
    if (first >= compacted) assert_model(1, first, cursor.next_revision);
    expect_same_watch(&before, &cursor);
}

PROPERTY_TEST("watches.5", 1, any_event_is_wanted_exactly_if_it_matches_and_is_new, 1500) {
    static const char *const keys[] = {"b", "a", "ba", "c", "d", "e"};
    struct etcd_cursor cursor = draw_cursor();
    Mvccpb__KeyValue kv = MVCCPB__KEY_VALUE__INIT;
    Mvccpb__Event event = MVCCPB__EVENT__INIT;
    const char *key = draw_from(keys);
    bool is_delete = draw_bool(), unbounded = slice_equal(cursor.keys.range_end, ETCD_UNBOUNDED);
    kv.key = rpc_bytes(slice_of_string(key));
    kv.mod_revision = draw_revision(2, REVISION_MAX);
    kv.create_revision = is_delete ? 0 : draw_i64(2, kv.mod_revision);
    kv.version = !is_delete;
    event.kv = &kv;
    event.type = is_delete ? MVCCPB__EVENT__EVENT_TYPE__DELETE : MVCCPB__EVENT__EVENT_TYPE__PUT;
    note("event: %s of \"%s\" with create_revision %" PRId64 " and mod_revision %" PRId64,
         is_delete ? "DELETE" : "PUT", key, kv.create_revision, kv.mod_revision);
    bool matches = key[0] >= 'b' && (unbounded || key[0] < 'd') &&
                   !(is_delete ? cursor.skips_deletes : cursor.skips_puts);
    assert_model(1, matches && kv.mod_revision >= cursor.next_revision,
                 etcd_cursor_wants(&cursor, &event));
}

PROPERTY_TEST("watches.8", 2, any_page_moves_a_cursor_forward_to_where_it_can_resume, 1000) {
    struct etcd_cursor before = draw_cursor(), cursor = before;
    int64_t received = cursor.next_revision - 1, revision = draw_revision(0, REVISION_MAX);
    note("revision = %" PRId64, revision);
    assert_model(1, revision <= received, etcd_cursor_can_follow(&cursor, revision));
    assert_model(3, revision == received, etcd_cursor_is_at(&cursor, revision));
    note("etcd_cursor_advance(&cursor, revision)");
    etcd_cursor_advance(&cursor, revision);
    assert_model(2, (revision > received ? revision : received) + 1, cursor.next_revision);
    expect_same_watch(&before, &cursor);
}
