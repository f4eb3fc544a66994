/* test_history_model.c - backups and the rules of a feed, on generated inputs. */
#include <inttypes.h>

#include "feed_rules.h"
#include "history_copy.h"
#include "mem.h"
#include "property.h"

enum { VERSIONS_MAX = 8, COLUMNS = 3 };

/* Among a few small timestamps, equal ones and neighbours are frequent. */
static hlc_timestamp draw_latest(void) { return draw_chance(30) ? HLC_MAX : 8; }

struct period {
    hlc_timestamp first, resolved, latest;
};

static struct period start_copy(struct history_copy *copy) {
    hlc_timestamp latest = draw_latest(), snapshot = draw_u64(1, latest);
    note("history_copy_init(&copy, %" PRIu64 ")", snapshot);
    history_copy_init(copy, snapshot);
    return (struct period){snapshot, snapshot, latest};
}

static void extend(struct history_copy *copy, struct period *covered, hlc_timestamp after) {
    hlc_timestamp upto = draw_u64(after, covered->latest);
    size_t count = copy->count;
    bool leaves_no_gap = after <= covered->resolved;
    note("history_copy_extend(&copy, %" PRIu64 ", %" PRIu64 ")", after, upto);
    assert_model(1, leaves_no_gap, history_copy_extend(copy, after, upto));
    if (leaves_no_gap && upto > covered->resolved) covered->resolved = upto;
    assert_model(1, covered->resolved, copy->resolved);
    assert_model(1, covered->first, copy->first);
    assert_model(2, count, copy->count);
}

PROPERTY_TEST("backups.1", 1, any_intervals_leave_an_unbroken_period_that_only_grows, 500) {
    struct history_copy copy;
    struct period covered = start_copy(&copy);
    for (size_t i = 0; draw_more(i, 6); i++)
        extend(&copy, &covered, draw_u64(0, covered.latest));
    history_copy_deinit(&copy);
}

static struct slice draw_key(void) {
    const struct slice keys[] = {SLICE_LITERAL("a"), SLICE_LITERAL("ab"), SLICE_LITERAL("a\0")};
    return draw_from(keys);
}

/* What the source held at that time: the version that no other one has replaced. */
static const struct history_version *version_at(const struct history_version *source, size_t count,
                                                struct slice key, hlc_timestamp timestamp) {
    const struct history_version *held = NULL;
    for (size_t i = 0; i < count; i++)
        if (slice_equal(source[i].key, key) && source[i].timestamp <= timestamp &&
            (!held || held->timestamp < source[i].timestamp))
            held = &source[i];
    return held;
}

static void check_read(const struct history_copy *copy, const struct history_version *source,
                       size_t count, hlc_timestamp latest) {
    struct slice key = draw_key(), value = SLICE_LITERAL("never set");
    hlc_timestamp timestamp = draw_u64(0, latest);
    const struct history_version *held = version_at(source, count, key, timestamp);
    enum status expected = held && !held->deleted ? STATUS_OK : STATUS_NOT_FOUND;
    if (timestamp < copy->first || timestamp > copy->resolved) expected = STATUS_INVALID;
    note("history_copy_read(&copy, %s, %" PRIu64 ", &value)", quoted(key), timestamp);
    assert_status(expected, history_copy_read(copy, key, timestamp, &value));
    if (expected == STATUS_OK) assert_slice_equal(held->value, value);
}

PROPERTY_TEST("backups.2", 2, any_read_returns_what_the_source_held_then, 1500) {
    struct history_copy copy;
    struct history_version source[VERSIONS_MAX];
    struct period covered = start_copy(&copy);
    size_t count = 0;
    for (; draw_more(count, VERSIONS_MAX); count++) {
        struct history_version version = {.key = draw_key()};
        version.timestamp = draw_u64(1, covered.latest);
        version.deleted = draw_chance(30);
        if (!version.deleted) version.value = draw_slice(2, "xy");
        const struct history_version *same =
            version_at(source, count, version.key, version.timestamp);
        if (same && same->timestamp == version.timestamp) version = *same;
        note("history_copy_add: %s at %" PRIu64 " is %s", quoted(version.key), version.timestamp,
             version.deleted ? "deleted" : quoted(version.value));
        history_copy_add(&copy, source[count] = version);
    }
    extend(&copy, &covered, covered.first);
    for (size_t i = 0; draw_more(i, 8); i++)
        check_read(&copy, source, count, covered.latest);
    history_copy_deinit(&copy);
}

PROPERTY_TEST("backups.3", 3, any_interval_is_cut_as_little_as_a_schema_change_requires, 1000) {
    hlc_timestamp latest = draw_latest(), after = draw_u64(0, latest - 1);
    hlc_timestamp upto = draw_u64(after + 1, latest);
    hlc_timestamp change = draw_u64(0, latest), end = upto;
    if (after < change && change <= upto) end = change - after == 1 ? change : change - 1;
    note("after = %" PRIu64 ", upto = %" PRIu64 ", change = %" PRIu64, after, upto, change);
    assert_model(3, end, feed_cut_interval(after, upto, change));
}

static void change_table(struct sql_table *table, struct sql_table_column *columns) {
    struct sql_table_column *column = &columns[draw_below(table->column_count)];
    size_t change = draw_below(9);
    table->object.version++;
    if (change == 0) column->name = column->name[0] == 'v' ? "renamed" : "v";
    if (change == 1) column->type.type = SQL_TEXT;
    if (change == 2) column->type.typmod++;
    if (change == 3) column->id += COLUMNS; /* dropped, and added again */
    if (change == 4) column->state = column->state == SQL_PUBLIC ? SQL_WRITE_ONLY : SQL_PUBLIC;
    if (change == 5) column->hidden = !column->hidden;
    if (change == 6) column->not_null = !column->not_null;
    if (change == 7) table->storage_id = table->object.id + draw_below(2);
    if (change == 8) table->column_count = 1 + (uint32_t)draw_below(COLUMNS);
}

/* Notes the descriptor, and returns what a consumer sees of it. */
static const char *describe(struct arena *arena, const char *name, const struct sql_table *table) {
    const char *seen = arena_printf(arena, "%" PRIu64, sql_table_storage(table));
    note("%s: id %" PRIu64 ", storage_id %" PRIu64 ", version %" PRIu64, name, table->object.id,
         table->storage_id, table->object.version);
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        const char *text =
            arena_printf(arena, "column %u: %s %s, typmod %d", column->id, column->name,
                         column->type.type == SQL_TEXT ? "text" : "varchar", column->type.typmod);
        note("  %s%s%s%s", text, column->not_null ? ", NOT NULL" : "",
             column->hidden ? ", hidden" : "", column->state == SQL_PUBLIC ? "" : ", write-only");
        if (sql_column_is_visible(column)) seen = arena_printf(arena, "%s %s", seen, text);
    }
    return seen;
}

PROPERTY_TEST("backups.4", 0, any_schema_change_needs_a_reset_exactly_if_the_rows_look_different,
              500) {
    struct sql_table_column old_columns[COLUMNS], new_columns[COLUMNS];
    struct sql_table before = {.object.id = 101, .columns = old_columns, .column_count = 2};
    struct arena arena;
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < COLUMNS; i++)
        old_columns[i] = (struct sql_table_column){
            .id = i + 1, .name = arena_printf(&arena, "c%u", i), .type = SQL_TYPED(SQL_VARCHAR)};
    for (size_t i = 0; draw_more(i, 3); i++)
        change_table(&before, old_columns);
    struct sql_table after = before;
    after.columns = memcpy(new_columns, old_columns, sizeof(new_columns));
    for (size_t i = 0; draw_more(i, 2); i++)
        change_table(&after, new_columns);
    const char *seen = describe(&arena, "before", &before);
    bool differs = strcmp(seen, describe(&arena, "after", &after)) != 0;
    assert_model(0, differs, feed_needs_reset(&before, &after));
    arena_deinit(&arena);
}

PROPERTY_TEST("backups.5", 4, any_acknowledgements_move_the_hold_only_forward, 500) {
    hlc_timestamp latest = draw_latest(), most = latest / 2 + 1; /* now + ttl must fit */
    struct feed_progress model = {.held = draw_u64(1, most)};
    model.ttl = draw_u64(1, most - 1);
    model.expiry = model.held + model.ttl;
    model.scan_pending = draw_bool();
    struct feed_progress progress = model;
    hlc_timestamp now = model.held;
    note("progress = {.held = %" PRIu64 ", .expiry = %" PRIu64 ", .ttl = %" PRIu64
         ", .scan_pending = %d}",
         model.held, model.expiry, model.ttl, model.scan_pending);
    for (size_t i = 0; draw_more(i, 5); i++) {
        now = draw_u64(now, most);
        hlc_timestamp resolved = draw_u64(0, latest);
        note("feed_acknowledge(&progress, %" PRIu64 ", %" PRIu64 ")", resolved, now);
        assert_model(4, resolved <= now, feed_acknowledge(&progress, resolved, now));
        if (resolved <= now) model.expiry = now + model.ttl;
        if (resolved <= now && resolved >= model.held) {
            model.held = resolved;
            model.scan_pending = false;
        }
        assert_model(4, model.held, progress.held);
        assert_model(4, model.expiry, progress.expiry);
        assert_model(4, model.ttl, progress.ttl);
        assert_model(4, model.scan_pending, progress.scan_pending);
    }
}
