/* sql_check.c - see the header. */
#include "sql_check.h"

#include <stdlib.h>

#include "co.h"
#include "sql_array.h"
#include "sql_row_entries.h"
#include "sql_shards.h"
#include "sql_walk.h"

enum { ROW_RESERVE_BYTES = 16 << 20 }; /* for the terms of the next row */

struct comparison {
    struct txn *txn;
    const struct sql_table *table;
    uint32_t index; /* into table->indexes */
    struct sql_check_page *page;
    struct arena *arena;
    struct sql_row_entries expected;
};

/* Computes the entries that a stored row must have. */
static enum status expect_entries(struct comparison *check, struct slice key, struct slice value,
                                  struct sql_error *error) {
    struct pace *pace = arena_pace(check->arena);
    if (co_should_yield() && !pace_step(pace, PACE_STEPS)) return sql_pace_check(pace, error);
    return sql_row_entries_decode(&check->expected, check->index, (struct txn_row){key, value},
                                  check->arena, error);
}

static int compare_keys(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

static bool is_expected(const struct comparison *check, struct slice key) {
    return check->expected.list.count > 0 &&
           bsearch(&key, check->expected.list.keys, check->expected.list.count, sizeof(key),
                   compare_keys);
}

static void count_mismatch(struct comparison *check, struct slice key) {
    if (check->page->mismatches++ == 0)
        check->page->first_mismatch = arena_dup_slice(check->arena, key);
}

static size_t bucket_of(struct slice row_key) { return checksum64(row_key, 0) % SQL_CHECK_BUCKETS; }

static void add_to_sum(struct sql_check_page *page, struct slice row_key, struct slice entry_key) {
    if (page->sums != NULL) page->sums[bucket_of(row_key)] += checksum64(entry_key, 0);
}

/* Keys to look up, each on behalf of a key that was scanned. */
struct lookups {
    struct slice *keys, *origins;
    struct txn_value *found;
    size_t count;
};

static void add_lookup(struct comparison *check, struct lookups *lookups, struct slice key,
                       struct slice origin) {
    ARENA_GROW(check->arena, lookups->keys, lookups->count);
    ARENA_GROW(check->arena, lookups->origins, lookups->count);
    lookups->keys[lookups->count] = key;
    lookups->origins[lookups->count++] = origin;
}

static enum status look_up(struct comparison *check, struct lookups *lookups,
                           struct sql_error *error) {
    struct error lower;
    lookups->found = ARENA_ARRAY(check->arena, struct txn_value, lookups->count + 1);
    enum status status = txn_get_many(check->txn, lookups->keys, lookups->count, TXN_LOOSE,
                                      check->arena, lookups->found, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status compare_rows(struct comparison *check, const struct txn_row *rows, size_t count,
                                struct sql_error *error) {
    struct lookups entries = {0};
    struct slice *expected = NULL;
    for (size_t i = 0; i < count; i++) {
        TRY(expect_entries(check, rows[i].key, rows[i].value, error));
        struct slice value = arena_dup_slice(check->arena, check->expected.list.value);
        for (uint32_t e = 0; e < check->expected.list.count; e++) {
            ARENA_GROW(check->arena, expected, entries.count);
            expected[entries.count] = value;
            add_to_sum(check->page, rows[i].key, check->expected.list.keys[e]);
            add_lookup(check, &entries, arena_dup_slice(check->arena, check->expected.list.keys[e]),
                       rows[i].key);
        }
        if (i > 0 && sql_budget_check(check->arena->budget, ROW_RESERVE_BYTES, error) != STATUS_OK)
            return STATUS_TOO_LARGE;
    }
    TRY(look_up(check, &entries, error));
    struct slice counted = SLICE_EMPTY; /* each row counts once */
    for (size_t i = 0; i < entries.count; i++) {
        if (entries.found[i].found && slice_equal(entries.found[i].value, expected[i])) continue;
        if (!slice_equal(counted, entries.origins[i])) count_mismatch(check, entries.origins[i]);
        counted = entries.origins[i];
    }
    return STATUS_OK;
}

/* The key of the row that an entry points to. False: the entry is malformed. */
static bool row_key_of(struct comparison *check, const struct txn_row *entry, struct slice *out) {
    struct slice columns, fields;
    if (!row_entry_read(entry->key, entry->value, &columns, &fields)) return false;
    struct buf key = BUF_INIT;
    row_key_prefix(&key, sql_table_storage(check->table), SQL_PRIMARY_INDEX_ID);
    buf_append_slice(&key, columns);
    sql_shard_key(check->table, &key);
    *out = arena_dup_slice(check->arena, buf_slice(&key));
    buf_deinit(&key);
    return true;
}

/* Keys only: the other pass compares the values. */
static enum status compare_entries(struct comparison *check, const struct txn_row *entries,
                                   size_t count, struct sql_error *error) {
    struct lookups rows = {0};
    for (size_t i = 0; i < count; i++) {
        struct slice row_key = SLICE_EMPTY, skipped = check->page->skipped;
        bool well_formed = row_key_of(check, &entries[i], &row_key);
        add_to_sum(check->page, row_key, entries[i].key);
        if (skipped.len > 0 && skipped.data[bucket_of(row_key)]) continue;
        if (well_formed)
            add_lookup(check, &rows, row_key, entries[i].key);
        else
            count_mismatch(check, entries[i].key);
    }
    TRY(look_up(check, &rows, error));
    for (size_t i = 0; i < rows.count; i++) {
        bool known = i > 0 && slice_equal(rows.keys[i], rows.keys[i - 1]);
        if (rows.found[i].found && !known)
            TRY(expect_entries(check, rows.keys[i], rows.found[i].value, error));
        if (!rows.found[i].found || !is_expected(check, rows.origins[i]))
            count_mismatch(check, rows.origins[i]);
    }
    return STATUS_OK;
}

static struct txn_cursor *open_scan(const struct comparison *check) {
    const struct sql_check_page *page = check->page;
    struct buf start = BUF_INIT, end = BUF_INIT;
    sql_index_span(check->table, page->scans_index ? page->index_id : SQL_PRIMARY_INDEX_ID, &start,
                   &end);
    struct txn_scan scan = {.start = buf_slice(&start),
                            .end = buf_slice(&end),
                            .limit = page->limit,
                            .page_rows = page->limit,
                            .flags = TXN_LOOSE};
    if (slice_compare(page->start, scan.start) > 0 && slice_compare(page->start, scan.end) < 0)
        scan.start = page->start;
    struct txn_cursor *cursor = txn_scan_open(check->txn, &scan);
    buf_deinit(&start);
    buf_deinit(&end);
    return cursor;
}

static struct slice successor(struct slice key, struct arena *arena) {
    uint8_t *bytes = ARENA_ARRAY(arena, uint8_t, key.len + 1);
    memcpy(bytes, key.data, key.len);
    return slice_of(bytes, key.len + 1);
}

/* A pass ends as soon as one snapshot shows the last key. Waiting for an empty page would never end
 * while clients append rows. */
static enum status compare_page(struct comparison *check, struct txn_cursor *cursor,
                                struct sql_error *error) {
    struct sql_check_page *page = check->page;
    for (;;) {
        const struct txn_row *rows;
        size_t count = 0;
        struct error lower;
        if (txn_scan_next(cursor, &rows, &count, &lower) != STATUS_OK)
            return sql_error_from(error, &lower);
        if (count == 0) return STATUS_OK;
        TRY(page->scans_index ? compare_entries(check, rows, count, error)
                              : compare_rows(check, rows, count, error));
        if (sql_arena_check(check->arena, error) != STATUS_OK) return STATUS_TOO_LARGE;
        page->scanned += count;
        if (page->scanned == page->limit) page->next = successor(rows[count - 1].key, check->arena);
    }
}

static enum status compare_labels(void *arg, const struct sql_batch *rows,
                                  struct sql_error *error) {
    struct comparison *check = arg;
    for (uint32_t c = 0; c < rows->column_count; c++) {
        const struct sql_enum *type = sql_table_enum_of(check->table, c);
        for (uint32_t r = 0; type && r < rows->row_count; r++) {
            struct sql_datum value = sql_column_get(&rows->columns[c], r);
            struct sql_array members = {0};
            if (!value.is_null)
                TRY(sql_array_members(check->arena, &value, type->type, &members, error));
            for (uint32_t i = 0; i < members.count; i++) {
                struct sql_datum stored = members.elements[i], current = stored;
                if (!stored.is_null &&
                    (sql_enum_renew(check->arena, type, &current, NULL) != STATUS_OK ||
                     !slice_equal(current.text, stored.text)))
                    count_mismatch(check, sql_enum_label(stored.text));
            }
        }
    }
    return sql_arena_check(check->arena, error) == STATUS_OK ? STATUS_OK : STATUS_TOO_LARGE;
}

static enum status check_labels(struct comparison *check, struct sql_error *error) {
    struct sql_check_page *page = check->page;
    struct sql_walk walk = {.table = check->table};
    uint64_t storage_id;
    uint32_t index_id;
    if (row_key_read_prefix(page->start, &storage_id, &index_id) &&
        storage_id == sql_table_storage(check->table))
        buf_append_slice(&walk.next, page->start);
    enum status status = sql_walk_rows(&walk, check->txn, TXN_LOOSE, page->limit,
                                       check->arena->budget, compare_labels, check, error);
    page->scanned = walk.rows;
    if (!walk.done) page->next = arena_dup_slice(check->arena, buf_slice(&walk.next));
    sql_walk_deinit(&walk);
    return status;
}

enum status sql_check_page(struct txn *txn, const struct sql_table *table,
                           struct sql_check_page *page, struct arena *arena,
                           struct sql_error *error) {
    struct comparison check = {.txn = txn, .table = table, .page = page, .arena = arena};
    if (page->index_id == SQL_PRIMARY_INDEX_ID) return check_labels(&check, error);
    for (uint32_t i = 1; i < table->index_count; i++)
        if (table->indexes[i].id == page->index_id && table->indexes[i].state == SQL_PUBLIC)
            check.index = i;
    if (check.index == 0) return sql_error_from_status(error, STATUS_NOT_FOUND);
    if (table->indexes[check.index].method == SQL_GIN)
        page->sums = ARENA_ARRAY(arena, uint64_t, SQL_CHECK_BUCKETS);
    sql_row_entries_init(&check.expected, arena, page->server, table);
    struct txn_cursor *cursor = open_scan(&check);
    enum status status = compare_page(&check, cursor, error);
    txn_scan_close(cursor);
    sql_row_entries_deinit(&check.expected);
    return status;
}
