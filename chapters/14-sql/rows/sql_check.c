/* sql_check.c - see the header. */
#include "sql_check.h"

#include <stdlib.h>

#include "co.h"
#include "sql_entry.h"
#include "sql_inverted.h"
#include "sql_shards.h"

enum { ROW_RESERVE_BYTES = 16 << 20 }; /* for the terms of the next row */

struct comparison {
    struct txn *txn;
    const struct sql_table *table;
    uint32_t index; /* into table->indexes */
    struct sql_check_page *page;
    struct arena *arena;
    struct row_decoder decoder;
    struct sql_batch batch; /* of one row */
    struct sql_datum *row;
    struct sql_entry_maker maker;
    struct sql_entry entry;
    struct slice entry_key;
    struct sql_entry_list expected; /* the result of expect_entries */
};

static void prepare_decoding(struct comparison *check) {
    const struct sql_table *table = check->table;
    uint32_t *columns = ARENA_ARRAY(check->arena, uint32_t, table->column_count);
    enum sql_type *types = ARENA_ARRAY(check->arena, enum sql_type, table->column_count);
    for (uint32_t c = 0; c < table->column_count; c++) {
        columns[c] = c;
        types[c] = table->columns[c].type.type;
    }
    sql_entry_decoder_init(&check->decoder, check->arena, table, &table->indexes[0], columns,
                           table->column_count);
    sql_batch_init(&check->batch, check->arena, types, table->column_count, 1);
    sql_batch_set_rows(&check->batch, 1);
    check->row = ARENA_ARRAY(check->arena, struct sql_datum, table->column_count);
}

/* Computes the entries that a stored row must have. */
static enum status expect_entries(struct comparison *check, struct slice key, struct slice value,
                                  struct sql_error *error) {
    struct error lower;
    if (row_decode(&check->decoder, key, value, &check->batch, 0, check->arena, &lower) !=
        STATUS_OK)
        return sql_error_from(error, &lower);
    for (uint32_t c = 0; c < check->table->column_count; c++)
        check->row[c] = sql_column_get(&check->batch.columns[c], 0);
    const struct sql_index *index = &check->table->indexes[check->index];
    if (index->method == SQL_GIN) {
        if (co_yield() != STATUS_OK) return sql_error_from_status(error, STATUS_CANCELLED);
        arena_reset(&check->maker.scratch);
        return check->page->inverted->entries(&check->maker.scratch, check->table, index,
                                              check->row, &check->expected, error);
    }
    TRY(sql_entry_make(&check->maker, check->index, check->row, &check->entry, error));
    check->entry_key = buf_slice(&check->entry.key);
    check->expected = (struct sql_entry_list){&check->entry_key, check->entry.present,
                                              buf_slice(&check->entry.value)};
    return STATUS_OK;
}

static int compare_keys(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

static bool is_expected(const struct comparison *check, struct slice key) {
    return check->expected.count > 0 &&
           bsearch(&key, check->expected.keys, check->expected.count, sizeof(key), compare_keys);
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
        struct slice value = arena_dup_slice(check->arena, check->expected.value);
        for (uint32_t e = 0; e < check->expected.count; e++) {
            ARENA_GROW(check->arena, expected, entries.count);
            expected[entries.count] = value;
            add_to_sum(check->page, rows[i].key, check->expected.keys[e]);
            add_lookup(check, &entries, arena_dup_slice(check->arena, check->expected.keys[e]),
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

enum status sql_check_page(struct txn *txn, const struct sql_table *table,
                           struct sql_check_page *page, struct arena *arena,
                           struct sql_error *error) {
    struct comparison check = {.txn = txn, .table = table, .page = page, .arena = arena};
    for (uint32_t i = 1; i < table->index_count; i++)
        if (table->indexes[i].id == page->index_id && table->indexes[i].state == SQL_PUBLIC)
            check.index = i;
    if (check.index == 0) return sql_error_from_status(error, STATUS_NOT_FOUND);
    if (table->indexes[check.index].method == SQL_GIN)
        page->sums = ARENA_ARRAY(arena, uint64_t, SQL_CHECK_BUCKETS);
    prepare_decoding(&check);
    sql_entry_maker_init(&check.maker, arena, table);
    struct txn_cursor *cursor = open_scan(&check);
    enum status status = compare_page(&check, cursor, error);
    txn_scan_close(cursor);
    sql_entry_maker_deinit(&check.maker);
    sql_entry_deinit(&check.entry);
    return status;
}
