/* sql_source.c - spans to keys, keys and cursors to pages of rows. What rows mean is the executor's
 * business. */
#include "sql_source.h"

#include <stdlib.h>

#include "mem.h"
#include "row_codec.h"
#include "span.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_copy.h"
#include "sql_inverted.h"
#include "sql_sequences.h"
#include "sql_shards.h"
#include "sql_source_internal.h"
#include "sql_source_locks.h"
#include "sql_system.h"
#include "txn_filter.h"

enum { STEPS_A_SPAN = 200 };

struct source_cursor {
    struct sql_source *source;
    const struct sql_plan_scan *scan;
    const struct sql_span *spans;
    size_t span_count, next_span; /* counted in the direction of the scan */
    uint64_t wanted;              /* rows still likely to be asked for; 0: all */
    uint32_t page_rows;           /* grows while more rows are read than were wanted */
    struct slice program;         /* empty: the rows themselves are read */
    bool on_trial;                /* so far they are, in spite of the program */
    bool is_exhausted;            /* it has returned an empty page */
    bool locks_by_key;            /* see limit_locks */
    txn_savepoint_id opened;      /* a statement does not meet the rows that it writes */
    struct buf start, end;

    /* ranges */
    struct txn_cursor *range;     /* NULL: none is open */
    struct sql_shard_scan shards; /* in its place, for the rows of a table with hash shards */
    const struct txn_row *rows;
    size_t row_count, row_at;

    struct sql_system_cursor system; /* the table is computed */

    /* an inverted index */
    const struct sql_inverted_ops *inverted;
    struct sql_search *search;  /* NULL: none is open */
    struct sql_plan_scan whole; /* takes the place of `scan` if the index cannot help */

    struct arena arena;          /* the keys of the points or ranges that are being read */
    struct slice *keys, *values; /* the page that is given */

    struct arena rows_arena; /* what the entries of the page lead to */
};

static enum status lower_error(struct sql_error *error, enum status status,
                               const struct error *lower) {
    return status == STATUS_OK ? status : sql_error_from(error, lower);
}

/* ---- keys ------------------------------------------------------------------------------------ */

static struct row_order order_of(const struct sql_plan_scan *scan, uint32_t i) {
    return (struct row_order){scan->index->columns[i].descending,
                              scan->index->columns[i].nulls_first};
}

static void put_prefix(struct buf *out, const struct sql_plan_scan *scan,
                       const struct sql_span *span) {
    buf_clear(out);
    row_key_prefix(out, sql_table_storage(scan->table), scan->index->id);
    for (uint32_t i = 0; i < span->prefix_count; i++)
        row_key_put_ordered(out, &span->prefix[i], order_of(scan, i));
}

/* The end of what starts with the bytes that are in `out`: instead of them. */
static void to_prefix_end(struct buf *out) {
    struct buf end = BUF_INIT;
    bool below = put_prefix_end(&end, buf_slice(out));
    if (!below) buf_clear(&end); /* the end of the keyspace */
    buf_swap(out, &end);
    buf_deinit(&end);
}

/* Behind the value of an inclusive end, that of the next column, if there is one. */
static void put_next(struct buf *out, const struct sql_plan_scan *scan, const struct sql_span *span,
                     bool low) {
    const struct sql_datum *next = low ? span->low_next : span->high_next;
    if (next && (low ? span->low_inclusive : span->high_inclusive))
        row_key_put_ordered(out, next, order_of(scan, span->prefix_count + 1));
}

/* [start, end) holds the keys of the span and no others. */
static void put_range(struct source_cursor *cursor, const struct sql_span *span) {
    const struct sql_plan_scan *scan = cursor->scan;
    put_prefix(&cursor->start, scan, span);
    put_prefix(&cursor->end, scan, span);
    if (scan->bounds.low == NULL && scan->bounds.high == NULL && !scan->bounds.not_null) {
        to_prefix_end(&cursor->end);
        return;
    }
    struct row_order order = order_of(scan, span->prefix_count);
    const struct sql_datum *first = order.descending ? span->high : span->low;
    const struct sql_datum *last = order.descending ? span->low : span->high;
    if (first != NULL) {
        row_key_put_ordered(&cursor->start, first, order);
        put_next(&cursor->start, scan, span, !order.descending);
        bool inclusive = order.descending ? span->high_inclusive : span->low_inclusive;
        if (!inclusive) to_prefix_end(&cursor->start);
    } else {
        row_key_put_not_null(&cursor->start, order);
    }
    if (last != NULL) {
        row_key_put_ordered(&cursor->end, last, order);
        put_next(&cursor->end, scan, span, order.descending);
    } else {
        row_key_put_not_null(&cursor->end, order);
    }
    bool inclusive = order.descending ? span->low_inclusive : span->high_inclusive;
    if (last == NULL || inclusive) to_prefix_end(&cursor->end);
}

struct txn_scan sql_source_encode_span(struct arena *arena, const struct sql_plan_scan *scan,
                                       const struct sql_span *span) {
    struct source_cursor cursor = {.scan = scan};
    put_range(&cursor, span);
    struct txn_scan keys = {.start = arena_dup_slice(arena, buf_slice(&cursor.start)),
                            .end = arena_dup_slice(arena, buf_slice(&cursor.end)),
                            .reverse = scan->reverse};
    buf_deinit(&cursor.start);
    buf_deinit(&cursor.end);
    return keys;
}

static const struct sql_span *take_span(struct source_cursor *cursor) {
    size_t i = cursor->next_span++;
    return &cursor->spans[cursor->scan->reverse ? cursor->span_count - 1 - i : i];
}

/* Those of the cursor's keys that are there, with their values; how many. */
static uint32_t keep_found(struct source_cursor *cursor, const struct txn_value *found,
                           uint32_t count) {
    uint32_t rows = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!found[i].found) continue;
        cursor->keys[rows] = cursor->keys[i];
        cursor->values[rows++] = found[i].value;
    }
    return rows;
}

/* ---- what entries lead to -------------------------------------------------------------------- */

static bool reads_rows(const struct sql_plan_scan *scan) {
    return scan->index->id == SQL_PRIMARY_INDEX_ID;
}

/* 0: the scan does not lock. */
static unsigned scan_lock_flags(const struct source_cursor *cursor) {
    const struct sql_plan_scan *scan = cursor->scan;
    if (!scan->for_write || (!scan->clause && cursor->source->locks_late)) return 0;
    return sql_source_lock_flags(cursor->source, scan->clause);
}

/* Of the index that is scanned. Rows that entries lead to are locked when they are looked up. */
static unsigned scan_flags(const struct source_cursor *cursor) {
    const struct sql_plan_scan *scan = cursor->scan;
    unsigned keep = cursor->source->context->frame.keeps_reads ? TXN_KEEP : 0;
    if (scan->loose || cursor->source->context->frame.loose_reads) return TXN_LOOSE;
    const struct sql_plan *filtered = cursor->source->filtered;
    if (filtered && scan == &filtered->scan) keep |= cursor->source->filter_flags;
    return reads_rows(scan) && !cursor->locks_by_key ? scan_lock_flags(cursor) | keep : keep;
}

/* One row as it was when the statement began; *found is what it is now. */
static enum status look_back(struct source_cursor *cursor, struct slice key, struct arena *arena,
                             struct txn_value *found, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    const struct txn_row *row;
    size_t count = 0;
    uint8_t *end = arena_alloc(arena, key.len + 1);
    memcpy(end, key.data, key.len);
    end[key.len] = 0; /* the first key behind it */
    struct txn_scan scan = {.start = key,
                            .end = slice_of(end, key.len + 1),
                            .flags = scan_flags(cursor),
                            .savepoint = &cursor->opened};
    if (!txn_has_written(cursor->source->txn, scan.start, scan.end)) return STATUS_OK;
    struct txn_cursor *at = txn_scan_open(cursor->source->txn, &scan);
    enum status status = txn_scan_next(at, &row, &count, &lower);
    *found = (struct txn_value){.found = count > 0};
    if (status == STATUS_OK && count > 0) found->value = arena_dup_slice(arena, row->value);
    txn_scan_close(at);
    return lower_error(error, status, &lower);
}

/* Rows by the first `count` of the cursor's keys. */
static enum status get_rows(struct source_cursor *cursor, uint32_t count, unsigned flags,
                            struct arena *arena, struct txn_value **out, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct txn_value *found = *out = ARENA_ARRAY(arena, struct txn_value, count);
    enum status status =
        txn_get_many(cursor->source->txn, cursor->keys, count, flags, arena, found, &lower);
    TRY(lower_error(error, status, &lower));
    /* The statement may have written rows since it was given the first page of points. */
    bool late = cursor->source->since || (cursor->scan->points && cursor->next_span > count);
    for (uint32_t i = 0; late && i < count; i++)
        TRY(look_back(cursor, cursor->keys[i], arena, &found[i], error));
    return STATUS_OK;
}

enum status sql_source_resolve_entry(const struct sql_plan_scan *scan, struct buf *scratch,
                                     struct arena *arena, struct slice *key, struct slice *value,
                                     struct sql_error *error) {
    struct slice row_key;
    struct slice fields;
    if (!row_entry_read(*key, *value, &row_key, &fields)) {
        sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "malformed entry in index \"%s\"",
                      scan->index->name);
        return STATUS_CORRUPT;
    }
    *value = fields;
    bool shared = row_key.len > 0 && row_key.data + row_key.len == key->data + key->len;
    if (scan->index_only && shared) return STATUS_OK;
    buf_clear(scratch);
    if (scan->index_only) {
        buf_append_slice(scratch, *key);
    } else {
        row_key_prefix(scratch, sql_table_storage(scan->table), SQL_PRIMARY_INDEX_ID);
    }
    buf_append_slice(scratch, row_key);
    if (!scan->index_only) sql_shard_key(scan->table, scratch);
    *key = arena_dup_slice(arena, buf_slice(scratch));
    return STATUS_OK;
}

/* NULL unless the scan finds the candidates of SKIP LOCKED, and its reads are validated. */
static struct txn_candidates *candidates_of(const struct source_cursor *cursor) {
    bool is_validated = !cursor->source->context->frame.loose_reads;
    return cursor->scan->skips_locked && is_validated ? cursor->source->skip_locked.set : NULL;
}

static void note_candidate(struct source_cursor *cursor, struct slice entry, struct slice value) {
    const struct sql_table *table = cursor->scan->table;
    struct slice row_key, fields;
    if (!row_entry_read(entry, value, &row_key, &fields)) return; /* `resolve` reports it */
    buf_clear(&cursor->start);
    row_key_prefix(&cursor->start, sql_table_storage(table), SQL_PRIMARY_INDEX_ID);
    buf_append_slice(&cursor->start, row_key);
    sql_shard_key(table, &cursor->start);
    txn_candidates_add_entry(candidates_of(cursor), buf_slice(&cursor->start), entry);
}

/* Makes rows of a page of entries. */
static enum status resolve(struct source_cursor *cursor, struct sql_row_page *page,
                           struct sql_error *error) {
    const struct sql_plan_scan *scan = cursor->scan;
    struct txn_value *found;
    arena_reset(&cursor->rows_arena);
    for (uint32_t i = 0; i < page->count; i++) {
        if (candidates_of(cursor)) note_candidate(cursor, cursor->keys[i], cursor->values[i]);
        TRY(sql_source_resolve_entry(scan, &cursor->start, &cursor->rows_arena, &cursor->keys[i],
                                     &cursor->values[i], error));
    }
    if (scan->index_only) return STATUS_OK;
    unsigned flags = scan->for_write ? scan_lock_flags(cursor) : scan_flags(cursor);
    TRY(get_rows(cursor, page->count, flags, &cursor->rows_arena, &found, error));
    page->count = keep_found(cursor, found, page->count);
    return STATUS_OK;
}

/* ---- points ---------------------------------------------------------------------------------- */

/* Reads the keys of the next `count` spans; those found are the page. */
static enum status get_points(struct source_cursor *cursor, uint32_t count,
                              struct sql_row_page *page, struct sql_error *error) {
    struct txn_value *found;
    arena_reset(&cursor->arena);
    for (uint32_t i = 0; i < count; i++) {
        put_prefix(&cursor->start, cursor->scan, take_span(cursor));
        if (reads_rows(cursor->scan)) sql_shard_key(cursor->scan->table, &cursor->start);
        cursor->keys[i] = arena_dup_slice(&cursor->arena, buf_slice(&cursor->start));
        TRY(sql_arena_check(&cursor->arena, error));
    }
    TRY(get_rows(cursor, count, scan_flags(cursor), &cursor->arena, &found, error));
    *page = (struct sql_row_page){cursor->keys, cursor->values, keep_found(cursor, found, count)};
    if (page->count < count && cursor->span_count > 1) cursor->source->by_keys = false;
    return STATUS_OK;
}

/* Keys that are read together are locked range by range, which with shards is not their order. */
static bool locks_one_by_one(const struct sql_plan_scan *scan) {
    return scan->for_write && scan->ordered && sql_table_shards(scan->table) > 0;
}

static enum status next_points(struct source_cursor *cursor, uint32_t max_rows,
                               struct sql_row_page *page, struct sql_error *error) {
    while (page->count == 0 && cursor->next_span < cursor->span_count) {
        size_t count = cursor->span_count - cursor->next_span;
        if (count > max_rows) count = max_rows;
        if (locks_one_by_one(cursor->scan)) count = 1;
        if (cursor->wanted > 0 && count > cursor->wanted) count = (size_t)cursor->wanted;
        TRY(get_points(cursor, (uint32_t)count, page, error));
    }
    return STATUS_OK;
}

/* ---- ranges ---------------------------------------------------------------------------------- */

static void end_range(struct source_cursor *cursor) {
    if (cursor->range != NULL) txn_scan_close(cursor->range);
    cursor->range = NULL;
    sql_shard_scan_close(&cursor->shards);
    cursor->row_count = cursor->row_at = 0;
}

/* How many of the next spans one request may carry. */
static size_t spans_per_request(const struct source_cursor *cursor) {
    size_t left = cursor->span_count - cursor->next_span;
    return left < REQUEST_SPANS_MAX ? left : REQUEST_SPANS_MAX;
}

static int compare_starts(const void *a, const void *b) { return span_compare_start(a, b); }

/* Encodes the spans of the next request, in key order. Returns how many are not empty. */
static size_t take_ranges(struct source_cursor *cursor, struct span **out) {
    size_t most = spans_per_request(cursor), count = 0, key_bytes = 0;
    struct arena *arena = &cursor->arena;
    arena_reset(arena);
    *out = ARENA_ARRAY(arena, struct span, most);
    for (size_t i = 0; i < most && key_bytes < REQUEST_KEY_BYTES_MAX; i++) {
        put_range(cursor, take_span(cursor));
        struct slice start = buf_slice(&cursor->start), end = buf_slice(&cursor->end);
        if (end.len > 0 && slice_compare(start, end) >= 0) continue;
        (*out)[count++] = span_range(0, arena_dup_slice(arena, start), arena_dup_slice(arena, end));
        key_bytes += start.len + end.len;
    }
    qsort(*out, count, sizeof(**out), compare_starts);
    return count;
}

static void set_gaps(struct arena *arena, const struct span *ranges, size_t count,
                     struct txn_scan *scan) {
    struct slice *gap = ARENA_ARRAY(arena, struct slice, 2 * count);
    scan->gaps = gap;
    for (size_t i = 1; i < count; i++) {
        if (slice_equal(ranges[i - 1].end, ranges[i].start)) continue;
        *gap++ = ranges[i - 1].end;
        *gap++ = ranges[i].start;
        scan->gap_count++;
    }
}

static bool is_read_to_end(const struct source_cursor *cursor) {
    enum sql_demand demand = cursor->scan->demand;
    return demand == SQL_DEMAND_ALL || (demand == SQL_DEMAND_CLIENT && !cursor->source->may_pause);
}

/* While the ranges work, the gateway may do too little for its pace to renew the deadline. */
static void renew_deadline(void *context) { sql_statement_go_on(context); }

/* The keys of shards and of secondary indexes cannot be compared with the span of a filter. If such
 * a scan may meet the transaction's writes, it counts as one of the whole table. */
enum status sql_source_queue_rescan(struct sql_source *source, const struct sql_plan_scan *scan,
                                    const struct txn_scan *keys, struct sql_error *error) {
    struct span span = span_range(0, keys->start, keys->end);
    struct buf start = BUF_INIT, end = BUF_INIT;
    struct error lower = {.status = STATUS_OK};
    if (source->never_queues || !txn_filters_meet(source->txn, SLICE_EMPTY)) return STATUS_OK;
    if (reads_rows(scan) ? sql_table_shards(scan->table) > 0
                         : txn_has_written(source->txn, span.start, span.end)) {
        row_key_prefix(&start, sql_table_storage(scan->table), 0);
        row_key_prefix(&end, sql_table_storage(scan->table) + 1, 0);
        span = span_range(0, buf_slice(&start), buf_slice(&end));
    }
    enum status status = txn_queue_rescan(source->txn, keys->flags, span, &lower);
    buf_deinit(&start);
    buf_deinit(&end);
    return lower_error(error, status, &lower);
}

static enum status begin_ranges(struct source_cursor *cursor, struct sql_error *error) {
    struct span *ranges;
    size_t count = take_ranges(cursor, &ranges);
    if (count == 0) return STATUS_OK;
    struct txn_scan scan = {.start = ranges[0].start,
                            .end = ranges[count - 1].end,
                            .reverse = cursor->scan->reverse,
                            .flags = scan_flags(cursor),
                            .page_rows = cursor->page_rows,
                            .savepoint = &cursor->opened,
                            .to_end = is_read_to_end(cursor),
                            .on_progress = renew_deadline,
                            .progress_arg = cursor->source->context,
                            .program = cursor->on_trial ? SLICE_EMPTY : cursor->program};
    set_gaps(&cursor->arena, ranges, count, &scan);
    if (sql_index_shards(cursor->scan->table, cursor->scan->index) > 0)
        sql_shard_scan_open(&cursor->shards, cursor->source->txn, cursor->scan->table, &scan);
    else
        cursor->range = txn_scan_open(cursor->source->txn, &scan);
    return sql_source_queue_rescan(cursor->source, cursor->scan, &scan, error);
}

/* Between two pages: changes from rows to results if the scan has proved to be longer than one
 * page. The rows of shards are merged and their results are not, so these change at once. */
static bool try_end_trial(struct source_cursor *cursor) {
    if (sql_table_shards(cursor->scan->table) > 0 ||
        (cursor->row_count > 0 && txn_scan_push_down(cursor->range, cursor->program)))
        cursor->on_trial = false;
    return !cursor->on_trial;
}

/* The next page of the transaction's cursor, or of the next span's. */
static enum status fetch_rows(struct source_cursor *cursor, struct sql_error *error) {
    while (cursor->row_at == cursor->row_count) {
        if (cursor->on_trial && try_end_trial(cursor)) return STATUS_WOULD_BLOCK;
        if (!cursor->range && cursor->shards.shard_count == 0) {
            if (cursor->next_span == cursor->span_count) return STATUS_OK;
            pace_give_way(&cursor->source->context->pace, STEPS_A_SPAN * spans_per_request(cursor));
            TRY(begin_ranges(cursor, error));
            continue;
        }
        struct error lower = {.status = STATUS_OK};
        cursor->row_at = cursor->row_count = 0;
        enum status status =
            cursor->range
                ? txn_scan_next(cursor->range, &cursor->rows, &cursor->row_count, &lower)
                : sql_shard_scan_next(&cursor->shards, &cursor->rows, &cursor->row_count, &lower);
        if (status == STATUS_TOO_LARGE) cursor->program = SLICE_EMPTY;
        TRY(lower_error(error, status, &lower));
        if (cursor->row_count == 0) end_range(cursor);
    }
    return STATUS_OK;
}

static enum status next_rows(struct source_cursor *cursor, uint32_t max_rows,
                             struct sql_row_page *page, struct sql_error *error) {
    TRY(fetch_rows(cursor, error));
    uint32_t count = 0;
    while (count < max_rows && cursor->row_at < cursor->row_count) {
        cursor->keys[count] = cursor->rows[cursor->row_at].key;
        cursor->values[count++] = cursor->rows[cursor->row_at++].value;
    }
    *page = (struct sql_row_page){cursor->keys, cursor->values, count};
    return STATUS_OK;
}

/* ---- inverted indexes ------------------------------------------------------------------------ */

static enum status open_search(struct source_cursor *cursor, struct sql_error *error) {
    static const struct sql_span everything = {0};
    const struct sql_source *source = cursor->source;
    struct sql_search_request request = {.context = source->context,
                                         .txn = source->txn,
                                         .memory = source->memory,
                                         .scan = cursor->scan,
                                         .operands = cursor->spans[0].prefix,
                                         .flags = scan_flags(cursor),
                                         .savepoint = &cursor->opened};
    TRY(sql_plugins_inverted(source->context->server, &cursor->inverted, error));
    TRY(cursor->inverted->search_open(&request, &cursor->search, error));
    if (cursor->search != NULL) return STATUS_OK;
    cursor->whole = *cursor->scan;
    cursor->whole.index = &cursor->scan->table->indexes[0];
    cursor->scan = &cursor->whole;
    cursor->spans = &everything;
    return STATUS_OK;
}

/* A sequence has one row, which is not read at the snapshot. */
static enum status next_of_sequence(struct source_cursor *cursor, struct sql_row_page *page,
                                    struct sql_error *error) {
    if (cursor->next_span == cursor->span_count) return STATUS_OK;
    cursor->next_span = cursor->span_count;
    TRY(sql_sequence_row(cursor->source->context, cursor->scan->table->object.id, &cursor->start,
                         &cursor->end, error));
    cursor->keys[0] = buf_slice(&cursor->start);
    cursor->values[0] = buf_slice(&cursor->end);
    *page = (struct sql_row_page){cursor->keys, cursor->values, 1};
    return STATUS_OK;
}

static enum status next_entries(struct source_cursor *cursor, uint32_t max_rows,
                                struct sql_row_page *page, struct sql_error *error) {
    if (cursor->scan->table->object.kind == AST_SEQUENCE)
        return next_of_sequence(cursor, page, error);
    if (cursor->scan->points) return next_points(cursor, max_rows, page, error);
    if (cursor->search == NULL) return next_rows(cursor, max_rows, page, error);
    *page = (struct sql_row_page){cursor->keys, cursor->values, 0};
    if (max_rows > cursor->page_rows) max_rows = cursor->page_rows;
    return cursor->inverted->search_next(cursor->search, max_rows, cursor->keys, cursor->values,
                                         &page->count, error);
}

static enum status receive_rows(void *context, struct arena *arena, struct sql_batch *batch,
                                struct sql_error *error) {
    return sql_copy_receive(((struct sql_source *)context)->context, arena, batch, error);
}

/* ---- the seam -------------------------------------------------------------------------------- */

static enum status scan_open(void *context, const struct sql_plan_scan *scan,
                             const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                             void **out, struct sql_error *error) {
    struct source_cursor *cursor = MEM_NEW(struct source_cursor);
    cursor->source = context;
    cursor->scan = scan;
    cursor->spans = spans;
    cursor->span_count = span_count;
    cursor->wanted = rows_wanted;
    cursor->page_rows = sql_source_first_page_rows(scan, rows_wanted);
    cursor->source->by_keys = !cursor->source->has_scanned && scan->points && reads_rows(scan) &&
                              (span_count == 1 || scan_lock_flags(cursor) != 0);
    cursor->source->has_scanned = true;
    cursor->opened =
        cursor->source->since != NULL ? *cursor->source->since : txn_savepoint(cursor->source->txn);
    size_t page_rows = scan->points && span_count < SQL_BATCH_ROWS ? span_count : SQL_BATCH_ROWS;
    cursor->keys = mem_alloc(page_rows * sizeof(*cursor->keys));
    cursor->values = mem_alloc(page_rows * sizeof(*cursor->values));
    arena_init_from(&cursor->arena, cursor->source->memory);
    arena_init_from(&cursor->rows_arena, cursor->source->memory);
    *out = cursor;
    if (scan->skips_locked)
        sql_skip_locked_open_scan(&cursor->source->skip_locked, cursor->source->txn);
    if (scan->bounds.search_count > 0) return open_search(cursor, error);
    if (!sql_system_is(&scan->table->object)) return STATUS_OK;
    return sql_system_open(cursor->source->context, scan, spans, span_count, &cursor->arena,
                           &cursor->system, error);
}

static void grow_pages(struct source_cursor *cursor) {
    if (cursor->page_rows == SQL_BATCH_ROWS) return;
    cursor->page_rows =
        cursor->page_rows < SQL_BATCH_ROWS / 2 ? 2 * cursor->page_rows : SQL_BATCH_ROWS;
    if (cursor->range) txn_scan_grow(cursor->range, cursor->page_rows);
}

/* Makes a query's locking scan lock no more rows than are asked for. A merge of shards reads ahead
 * in each of them, so it locks nothing itself, and the rows that it returns are locked by key. A
 * secondary index has no shards. */
static void limit_locks(struct source_cursor *cursor, uint32_t max_rows) {
    if (sql_index_shards(cursor->scan->table, cursor->scan->index) > 0) {
        if (cursor->next_span == 0) cursor->locks_by_key = max_rows < SQL_BATCH_ROWS;
        return;
    }
    cursor->page_rows = max_rows;
    if (cursor->range) txn_scan_lock_at_most(cursor->range, max_rows);
}

static enum status lock_by_key(struct source_cursor *cursor, struct sql_row_page *page,
                               struct sql_error *error) {
    struct txn_value *found;
    unsigned flags = scan_flags(cursor) | scan_lock_flags(cursor);
    arena_reset(&cursor->rows_arena);
    TRY(get_rows(cursor, page->count, flags, &cursor->rows_arena, &found, error));
    page->count = keep_found(cursor, found, page->count);
    return STATUS_OK;
}

static enum status scan_next(void *context, uint32_t max_rows, struct sql_row_page *page,
                             struct sql_error *error) {
    struct source_cursor *cursor = context;
    if (cursor->system.rows != NULL) {
        sql_system_next(&cursor->system, max_rows, page);
        return STATUS_OK;
    }
    enum status status = STATUS_OK;
    uint32_t entries = 0;
    if (cursor->scan->clause && !cursor->scan->points) limit_locks(cursor, max_rows);
    txn_collect_candidates(cursor->source->txn, candidates_of(cursor));
    do { /* the rows of all entries of a page may be gone */
        *page = (struct sql_row_page){NULL, NULL, 0};
        status = next_entries(cursor, max_rows, page, error);
        entries = page->count;
        if (status == STATUS_OK && entries > 0 && !reads_rows(cursor->scan))
            status = resolve(cursor, page, error);
        if (status == STATUS_OK && entries > 0 && cursor->locks_by_key)
            status = lock_by_key(cursor, page, error);
    } while (status == STATUS_OK && entries > 0 && page->count == 0);
    txn_collect_candidates(cursor->source->txn, NULL);
    cursor->is_exhausted = status == STATUS_OK && page->count == 0;
    if (status == STATUS_OK && scan_lock_flags(cursor) != 0)
        status = sql_source_check_moves(cursor->source, cursor->scan->table, error);
    /* Whoever asks for more than it said probably wants all. */
    cursor->wanted = cursor->wanted > page->count ? cursor->wanted - page->count : 0;
    if (cursor->wanted == 0) grow_pages(cursor);
    return status;
}

/* What this transaction has written nobody else can read. */
static bool has_written(struct source_cursor *cursor) {
    for (size_t i = 0; i < cursor->span_count; i++) {
        pace_give_way(&cursor->source->context->pace, STEPS_A_SPAN);
        /* anywhere: it is not worth a look at each */
        if (sql_table_shards(cursor->scan->table) > 0)
            sql_index_span(cursor->scan->table, cursor->scan->index->id, &cursor->start,
                           &cursor->end);
        else
            put_range(cursor, &cursor->spans[i]);
        if (txn_has_written(cursor->source->txn, buf_slice(&cursor->start),
                            buf_slice(&cursor->end)))
            return true;
    }
    return false;
}

static void scan_close(void *context) {
    struct source_cursor *cursor = context;
    end_range(cursor);
    if (cursor->scan->skips_locked)
        sql_skip_locked_close_scan(&cursor->source->skip_locked, cursor->scan,
                                   cursor->is_exhausted);
    if (cursor->search != NULL) cursor->inverted->search_close(cursor->search);
    arena_deinit(&cursor->rows_arena);
    sql_system_close(&cursor->system);
    arena_deinit(&cursor->arena);
    buf_deinit(&cursor->start);
    buf_deinit(&cursor->end);
    mem_free(cursor->keys);
    mem_free(cursor->values);
    mem_free(cursor);
}

/* Results carry no keys, so the scan must not lock. And a page of results covers many more rows
 * than a page of rows, all of which count as read. */
static bool isolation_allows_results(const struct source_cursor *cursor) {
    if (scan_lock_flags(cursor) != 0) return false;
    if (!cursor->scan->on_trial && !cursor->scan->for_join) return true;
    return is_read_to_end(cursor) || !cursor->source->validates_reads;
}

static enum status results_open(void *context, const struct sql_plan_scan *scan,
                                const struct sql_span *spans, size_t span_count,
                                struct slice program, void **out, struct sql_error *error) {
    TRY(scan_open(context, scan, spans, span_count, 0, out, error));
    struct source_cursor *cursor = *out;
    cursor->program = program;
    cursor->on_trial = scan->on_trial;
    if (scan->table->object.kind != AST_SEQUENCE && isolation_allows_results(cursor) &&
        !has_written(cursor))
        return STATUS_OK;
    scan_close(cursor);
    *out = NULL;
    return STATUS_TOO_LARGE;
}

static void results_resume(void *context, struct slice program) {
    struct source_cursor *cursor = context;
    cursor->program = program;
    if (cursor->range)
        txn_scan_set_program(cursor->range, program);
    else
        sql_shard_scan_set_program(&cursor->shards, program);
}

struct sql_row_source sql_source_rows(struct sql_source *source) {
    return (struct sql_row_source){.context = source,
                                   .scan_open = scan_open,
                                   .scan_next = scan_next,
                                   .scan_close = scan_close,
                                   .results_open = results_open,
                                   .results_resume = results_resume,
                                   .prefetch = sql_source_prefetch,
                                   .use_prefetched = sql_source_use_prefetched,
                                   .may_pause = source->may_pause,
                                   .receive = receive_rows,
                                   .lock = sql_source_lock_rows,
                                   .restart = sql_source_restart,
                                   .accept_changed = sql_source_accept_changed};
}
