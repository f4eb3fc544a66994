/* sql_source_prefetch.c - reads the first page of many spans at once, for scans that have not asked
 * for them yet.
 *
 * The reads are not validated. A page enters the read set when a scan uses it (txn_prefetch.h), so
 * a page that is never used causes no conflict. */
#include <stdlib.h>

#include "mvcc_commands.h"
#include "sql_parts.h"
#include "sql_shards.h"
#include "sql_source.h"
#include "sql_source_internal.h"
#include "txn_prefetch.h"

/* Where the leaders cannot skip the rest of a span, so many further rows of each are tolerated. */
enum { SPARE_ROWS = 16, STEPS_A_SPAN = 200 };

struct fetched_span {
    struct sql_prefetched *out;
    struct slice *keys, *values; /* of out->page */
};

struct fetch {
    struct sql_source *source;
    const struct sql_prefetch_request *request;
    const struct sql_plan_scan *scan;
    struct arena scratch;
    struct fetched_span *spans; /* in the order of the scan */
    size_t count;
    uint32_t span_rows; /* that are kept of each */
    struct error error;
};

static bool reads_rows(const struct sql_plan_scan *scan) {
    return scan->index->id == SQL_PRIMARY_INDEX_ID;
}

static bool has_shards(const struct sql_plan_scan *scan) {
    return sql_index_shards(scan->table, scan->index) > 0;
}

static bool is_full(const struct fetch *fetch) {
    return fetch->request->arena->used_bytes > fetch->request->bytes_max;
}

/* txn_get_many returns the transaction's newest write, which the statement must not see. */
static bool is_hidden(const struct sql_source *source, struct slice key) {
    return source->since && txn_has_written_since(source->txn, key, *source->since);
}

static void add_row(struct fetch *fetch, struct fetched_span *span, struct slice key,
                    struct slice value) {
    struct sql_row_page *page = &span->out->page;
    page->keys = ARENA_GROW(fetch->request->arena, span->keys, page->count);
    page->values = ARENA_GROW(fetch->request->arena, span->values, page->count);
    span->keys[page->count] = key;
    span->values[page->count++] = value;
}

/* ---- the keys -------------------------------------------------------------------------------- */

static int compare_ascending(const void *a, const void *b) {
    const struct fetched_span *left = a, *right = b;
    return slice_compare(left->out->start, right->out->start);
}

static int compare_descending(const void *a, const void *b) { return compare_ascending(b, a); }

/* Not empty, and with both ends inside the index. */
static bool is_plain_span(const struct txn_scan *keys) {
    return slice_compare(keys->start, keys->end) < 0 &&
           slice_has_prefix(keys->end, slice_of(keys->start.data, ROW_KEY_PREFIX_BYTES));
}

static void encode_spans(struct fetch *fetch, struct sql_prefetched *out) {
    const struct sql_prefetch_request *request = fetch->request;
    const struct sql_plan_scan *scan = fetch->scan;
    struct buf key = BUF_INIT;
    fetch->spans = ARENA_ARRAY(&fetch->scratch, struct fetched_span, request->span_count + 1);
    for (size_t i = 0; i < request->span_count; i++) {
        struct txn_scan keys = sql_source_encode_span(request->arena, scan, &request->spans[i]);
        pace_give_way(arena_pace(request->arena), STEPS_A_SPAN);
        if (!is_plain_span(&keys)) continue;
        if (scan->points && has_shards(scan)) {
            buf_clear(&key);
            buf_append_slice(&key, keys.start);
            sql_shard_key(scan->table, &key);
            keys.start = arena_dup_slice(request->arena, buf_slice(&key));
        }
        out[i].start = keys.start;
        out[i].end = keys.end;
        fetch->spans[fetch->count++].out = &out[i];
    }
    buf_deinit(&key);
    qsort(fetch->spans, fetch->count, sizeof(*fetch->spans),
          scan->reverse ? compare_descending : compare_ascending);
}

/* ---- points ---------------------------------------------------------------------------------- */

static enum status get_points(struct fetch *fetch, struct fetched_span *spans, size_t count) {
    struct slice *keys = ARENA_ARRAY(&fetch->scratch, struct slice, count);
    struct txn_value *found = ARENA_ARRAY(&fetch->scratch, struct txn_value, count);
    for (size_t i = 0; i < count; i++)
        keys[i] = spans[i].out->start;
    TRY(txn_get_many(fetch->source->txn, keys, count, TXN_LOOSE, fetch->request->arena, found,
                     &fetch->error));
    for (size_t i = 0; i < count; i++) {
        if (found[i].found) add_row(fetch, &spans[i], keys[i], found[i].value);
        spans[i].out->cost = found[i].found;
        spans[i].out->is_usable = !is_hidden(fetch->source, keys[i]);
    }
    return STATUS_OK;
}

/* ---- ranges ---------------------------------------------------------------------------------- */

/* One cursor over some spans. */
struct range_read {
    struct fetched_span *spans;
    size_t count, current;
    uint64_t rows_left; /* after which the remaining spans are not worth reaching */
};

/* Has the scan reached this span? Shards differ only in the prefix of their keys. */
static bool has_begun(const struct fetch *fetch, const struct sql_prefetched *span,
                      struct slice key) {
    bool reverse = fetch->scan->reverse;
    int order = slice_compare(slice_from(key, ROW_KEY_PREFIX_BYTES),
                              slice_from(reverse ? span->end : span->start, ROW_KEY_PREFIX_BYTES));
    return reverse ? order < 0 : order >= 0;
}

/* A full page ends at its last key, like the scan's own first page. If that would have been larger,
 * the span is left to the scan. */
static void end_page(struct fetch *fetch, struct sql_prefetched *span, struct slice last) {
    const struct sql_prefetch_request *request = fetch->request;
    bool reverse = fetch->scan->reverse;
    struct slice resume = mvcc_resume_key(request->arena, reverse, last);
    memcpy(SQL_EDIT(uint8_t, *resume.data), span->start.data, ROW_KEY_PREFIX_BYTES); /* no shard */
    *(reverse ? &span->start : &span->end) = resume;
    span->has_more = true;
    span->is_usable =
        fetch->span_rows == sql_source_first_page_rows(fetch->scan, request->rows_wanted);
}

/* Ends the spans before `next`. */
static void advance(struct range_read *read, size_t next) {
    for (; read->current < next; read->current++) {
        struct sql_prefetched *span = read->spans[read->current].out;
        span->is_usable |= !span->has_more;
    }
}

static void take_row(struct fetch *fetch, struct range_read *read, const struct txn_row *row) {
    struct arena *arena = fetch->request->arena;
    size_t reached = read->current;
    while (reached + 1 < read->count && has_begun(fetch, read->spans[reached + 1].out, row->key))
        reached++;
    advance(read, reached);
    struct fetched_span *span = &read->spans[reached];
    span->out->cost++;
    read->rows_left -= read->rows_left > 0;
    if (span->out->has_more) return;
    add_row(fetch, span, arena_dup_slice(arena, row->key), arena_dup_slice(arena, row->value));
    if (span->out->page.count == fetch->span_rows) end_page(fetch, span->out, row->key);
}

static bool may_limit_spans(const struct fetch *fetch, const struct range_read *read) {
    const struct txn *txn = fetch->source->txn;
    for (size_t i = 0; i < read->count; i++)
        if (txn_has_written(txn, read->spans[i].out->start, read->spans[i].out->end)) return false;
    return !has_shards(fetch->scan) && txn_may_limit_spans(txn);
}

static struct txn_scan describe_scan(struct fetch *fetch, const struct range_read *read,
                                     bool keeps_empty_gaps) {
    struct slice *gap = ARENA_ARRAY(&fetch->scratch, struct slice, 2 * read->count);
    struct txn_scan scan = {
        .reverse = fetch->scan->reverse,
        .flags = TXN_LOOSE,
        .page_rows = read->rows_left < SQL_BATCH_ROWS ? (uint32_t)read->rows_left : SQL_BATCH_ROWS,
        .savepoint = fetch->source->since,
        .gaps = gap};
    for (size_t i = 0; i < read->count; i++) {
        const struct sql_prefetched *span = read->spans[scan.reverse ? read->count - 1 - i : i].out;
        if (i == 0) {
            scan.start = span->start;
        } else if (keeps_empty_gaps || !slice_equal(scan.end, span->start)) {
            *gap++ = scan.end;
            *gap++ = span->start;
            scan.gap_count++;
        }
        scan.end = span->end;
    }
    return scan;
}

static enum status scan_ranges(struct fetch *fetch, struct fetched_span *spans, size_t count) {
    struct range_read read = {
        .spans = spans, .count = count, .rows_left = count * (fetch->span_rows + SPARE_ROWS)};
    bool is_limited = may_limit_spans(fetch, &read);
    struct txn_scan scan = describe_scan(fetch, &read, is_limited);
    struct txn_cursor *cursor = NULL;
    struct sql_shard_scan shards = {0};
    if (has_shards(fetch->scan))
        sql_shard_scan_open(&shards, fetch->source->txn, fetch->scan->table, &scan);
    else
        cursor = txn_scan_open(fetch->source->txn, &scan);
    if (is_limited) txn_scan_limit_spans(cursor, fetch->span_rows);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && read.current < count && read.rows_left > 0 && !is_full(fetch)) {
        const struct txn_row *rows;
        size_t row_count = 0;
        status = cursor ? txn_scan_next(cursor, &rows, &row_count, &fetch->error)
                        : sql_shard_scan_next(&shards, &rows, &row_count, &fetch->error);
        for (size_t i = 0; i < row_count; i++)
            take_row(fetch, &read, &rows[i]);
        if (status == STATUS_OK && row_count == 0) advance(&read, count);
    }
    txn_scan_close(cursor);
    sql_shard_scan_close(&shards);
    return status;
}

/* ---- what entries lead to -------------------------------------------------------------------- */

/* A malformed entry or a missing row is left to the scan. */
static enum status resolve_entries(struct fetch *fetch, struct fetched_span *spans, size_t count) {
    struct arena *arena = fetch->request->arena;
    struct buf scratch = BUF_INIT;
    struct sql_error ignored = {0};
    struct slice *keys = NULL;
    size_t key_count = 0;
    for (struct fetched_span *span = spans; span < spans + count; span++) {
        for (uint32_t i = 0; span->out->is_usable && i < span->out->page.count; i++)
            span->out->is_usable =
                sql_source_resolve_entry(fetch->scan, &scratch, arena, &span->keys[i],
                                         &span->values[i], &ignored) == STATUS_OK;
        for (uint32_t i = 0; span->out->is_usable && i < span->out->page.count; i++) {
            ARENA_GROW(&fetch->scratch, keys, key_count);
            keys[key_count++] = span->keys[i];
        }
    }
    buf_deinit(&scratch);
    if (fetch->scan->index_only || key_count == 0) return STATUS_OK;
    struct txn_value *found = ARENA_ARRAY(&fetch->scratch, struct txn_value, key_count);
    TRY(txn_get_many(fetch->source->txn, keys, key_count, TXN_LOOSE, arena, found, &fetch->error));
    for (struct fetched_span *span = spans; span < spans + count; span++) {
        uint32_t rows = span->out->is_usable ? span->out->page.count : 0;
        for (uint32_t i = 0; i < rows; i++, found++) {
            span->out->is_usable &= found->found && !is_hidden(fetch->source, span->keys[i]);
            span->values[i] = found->value;
        }
        span->out->cost += rows;
    }
    return STATUS_OK;
}

/* Looks up about a batch of rows at a time, while there is room for them. */
static enum status resolve_spans(struct fetch *fetch, struct fetched_span *spans, size_t count) {
    size_t first = 0;
    while (first < count && (fetch->scan->index_only || !is_full(fetch))) {
        size_t end = first;
        for (uint32_t rows = 0; end < count; end++) {
            rows += spans[end].out->is_usable ? spans[end].out->page.count : 0;
            if (rows > SQL_BATCH_ROWS) break;
        }
        TRY(resolve_entries(fetch, spans + first, end - first));
        first = end;
    }
    for (; first < count; first++)
        spans[first].out->is_usable = false;
    return STATUS_OK;
}

/* ---- all spans ------------------------------------------------------------------------------- */

static size_t spans_per_request(const struct fetch *fetch, size_t first) {
    size_t most = fetch->scan->points ? SQL_BATCH_ROWS : REQUEST_SPANS_MAX, count = 0, bytes = 0;
    for (; first + count < fetch->count && count < most && bytes < REQUEST_KEY_BYTES_MAX; count++) {
        const struct sql_prefetched *span = fetch->spans[first + count].out;
        bytes += span->start.len + span->end.len;
    }
    return count;
}

static enum status read_spans(struct fetch *fetch) {
    for (size_t first = 0, count; first < fetch->count && !is_full(fetch); first += count) {
        struct fetched_span *spans = fetch->spans + first;
        count = spans_per_request(fetch, first);
        TRY((fetch->scan->points ? get_points : scan_ranges)(fetch, spans, count));
        if (!reads_rows(fetch->scan)) TRY(resolve_spans(fetch, spans, count));
        pace_give_way(arena_pace(&fetch->scratch), STEPS_A_SPAN * count);
    }
    return STATUS_OK;
}

enum status sql_source_prefetch(void *context, const struct sql_prefetch_request *request,
                                struct sql_prefetched *out, struct sql_error *error) {
    struct sql_source *source = context;
    struct fetch fetch = {.source = source, .request = request, .scan = request->scan};
    /* A read with TXN_KEEP may be validated at once, which cannot be made up for later. */
    if (source->context->frame.keeps_reads) return STATUS_OK;
    if (!fetch.scan->points && has_shards(fetch.scan) && fetch.scan->table->spread_shards > 0)
        return STATUS_OK; /* its keys are not ordered as those of hash shards are */
    fetch.span_rows = sql_source_first_page_rows(request->scan, request->rows_wanted);
    if (fetch.span_rows > SQL_PREFETCH_SPAN_ROWS) fetch.span_rows = SQL_PREFETCH_SPAN_ROWS;
    arena_init_from(&fetch.scratch, source->memory);
    encode_spans(&fetch, out);
    enum status status = read_spans(&fetch);
    arena_deinit(&fetch.scratch);
    for (size_t i = 0; i < request->span_count; i++) {
        out[i].is_usable &= status == STATUS_OK;
        out[i].snapshot = txn_read_timestamp(source->txn);
    }
    bool ends_statement = txn_state(source->txn) != STATUS_OK || status == STATUS_CANCELLED ||
                          status == STATUS_DEADLINE;
    return status != STATUS_OK && ends_statement ? sql_error_from(error, &fetch.error) : STATUS_OK;
}

/* ---- using a page ---------------------------------------------------------------------------- */

static void record_range(struct txn *txn, const struct sql_plan_scan *scan,
                         const struct sql_prefetched *span) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    if (!has_shards(scan)) txn_record_span(txn, span->start, span->end);
    for (unsigned shard = 0; has_shards(scan) && shard < scan->table->hash_shards; shard++) {
        buf_clear(&start);
        buf_clear(&end);
        buf_append_slice(&start, span->start);
        buf_append_slice(&end, span->end);
        sql_shard_move(start.data, shard);
        sql_shard_move(end.data, shard);
        txn_record_span(txn, buf_slice(&start), buf_slice(&end));
    }
    buf_deinit(&start);
    buf_deinit(&end);
}

enum status sql_source_use_prefetched(void *context, const struct sql_plan_scan *scan,
                                      const struct sql_prefetched *prefetched, bool *is_current,
                                      struct sql_error *error) {
    struct sql_source *source = context;
    struct txn_scan keys = {.start = prefetched->start, .end = prefetched->end};
    bool is_loose = scan->loose || source->context->frame.loose_reads;
    if (!is_loose && !scan->points) TRY(sql_source_queue_rescan(source, scan, &keys, error));
    source->by_keys = false;
    source->has_scanned = true;
    *is_current = prefetched->snapshot == txn_read_timestamp(source->txn);
    if (!*is_current || is_loose) return STATUS_OK;
    if (scan->points)
        txn_record_key(source->txn, prefetched->start, prefetched->page.count > 0);
    else
        record_range(source->txn, scan, prefetched);
    for (uint32_t i = 0; !reads_rows(scan) && !scan->index_only && i < prefetched->page.count; i++)
        txn_record_key(source->txn, prefetched->page.keys[i], true);
    return STATUS_OK;
}
