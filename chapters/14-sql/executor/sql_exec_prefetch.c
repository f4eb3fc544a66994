/* sql_exec_prefetch.c - reads the rows of a correlated subquery for many outer rows at a time.
 *
 *   SELECT (SELECT sum(v) FROM u WHERE u.x = t.a) FROM t        with an index on u (x)
 *
 * By itself the subquery would make a round trip for each row of t, and another for the rows that
 * the index entries point to. This module is a row source that stands between its scan and storage.
 * When the scan asks for a span, it also computes the spans of the next outer rows, reads them all
 * with one cursor, and serves the following scans from memory.
 *
 * The subquery still runs once for each outer row, on the same rows in the same order. Unlike a
 * rewrite as a grouped join, this cannot change a result or raise an error for another row. */
#include "mem.h"
#include "row_codec.h"
#include "sql_exec_internal.h"

/* The first read is small, in case the spans are large. Large spans gain nothing. */
enum { FIRST_SPANS = 4, GROWTH = 4, SPANS_MAX = 256, SPAN_ROWS_MAX = 128 };
enum { BYTES_MAX = 2 << 20, GROWING_BYTES = BYTES_MAX / (2 * GROWTH) };

struct span_rows {
    struct slice *keys, *values;
    uint32_t count;
};

struct sql_prefetch {
    struct sql_row_source source; /* what the scan reads from */
    struct sql_known_answers *answers;
    struct sql_node *scan;
    struct row_decoder decoder; /* of the columns that the bounds fix, into `key` */
    struct sql_batch key;       /* one row */
    struct sql_datum *prefix;   /* the same values */
    size_t spans_max;           /* of the next read; 0: prefetching has been given up */

    struct arena memory;
    struct sql_span *spans; /* sorted, distinct; only their prefixes outlive the read */
    struct span_rows *rows; /* by span */
    size_t span_count;

    /* The scan's one cursor: one of storage, or else what is left of a prefetched span. */
    void *direct;
    struct span_rows unread;
};

/* ---- which scan ------------------------------------------------------------------------------ */

static bool is_no_subquery(void *arg, struct sql_expr *node) {
    *(bool *)arg |= node->kind == SQL_EXPR_OUTER;
    return node->kind != SQL_EXPR_SUBQUERY;
}

/* May it be evaluated ahead of its turn? Sets *correlated if it depends on the outer row. */
static bool is_simple(struct sql_expr *expr, bool *correlated) {
    return !expr || sql_expr_walk(expr, is_no_subquery, correlated);
}

/* The outer row must determine the prefix of the span and nothing else, and a row must show which
 * prefix it has. */
static bool has_correlated_prefix(const struct sql_plan_scan *scan) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    struct sql_expr *ends[] = {bounds->low, bounds->high, bounds->low_next, bounds->high_next};
    bool correlated = false;
    for (size_t i = 0; i < ARRAY_LEN(ends); i++)
        if (!is_simple(ends[i], &correlated) || correlated) return false;
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        if (bounds->equal[i].count > 1 || scan->index->columns[i].expression ||
            !is_simple(bounds->equal[i].values[0], &correlated))
            return false;
    }
    return correlated && !bounds->or_range;
}

/* `partial`: the rows of `node` may not all be read. */
static struct sql_node *find_scan(struct sql_node *node, bool partial) {
    if (!node || node->plan->kind == SQL_PLAN_LOCK) return NULL;
    const struct sql_plan *plan = node->plan;
    if (plan->kind == SQL_PLAN_SCAN) {
        const struct sql_plan_scan *scan = &plan->scan;
        bool plain =
            !scan->for_write && !scan->lookup && scan->table->object.id < SQL_SYSTEM_TABLES;
        return plain && (scan->points || !partial) && has_correlated_prefix(scan) ? node : NULL;
    }
    if (plan->kind == SQL_PLAN_LIMIT) partial = true;
    if (plan->kind == SQL_PLAN_SORT && plan->sort.presorted.count == 0) partial = false;
    if (plan->kind == SQL_PLAN_AGGREGATE && plan->aggregate.presorted.count == 0) partial = false;
    struct sql_node *scan = find_scan(node->left, partial);
    /* The right side of an APPLY has outer values of its own. */
    return scan || plan->kind == SQL_PLAN_APPLY ? scan : find_scan(node->right, partial);
}

/* ---- reading ahead --------------------------------------------------------------------------- */

static void discard(struct sql_prefetch *prefetch) {
    arena_deinit(&prefetch->memory);
    prefetch->spans = NULL;
    prefetch->span_count = 0;
}

/* An array in the bounds may yield several spans, or a shorter prefix. */
static bool is_one_prefix(const struct sql_plan_scan *scan, const struct sql_span *spans,
                          size_t count) {
    return count == 1 && spans->prefix_count == scan->bounds.equal_count;
}

/* If the bounds fail for this outer row, the scan reports that when the row's turn comes. */
static void add_span(struct sql_prefetch *prefetch) {
    const struct sql_plan_scan *scan = &prefetch->scan->plan->scan;
    struct arena *arena = &prefetch->memory;
    struct sql_eval_context *context = &prefetch->scan->context;
    struct sql_error ignored = {0};
    struct sql_span *span;
    size_t count;
    if (sql_spans_compute(context->arena, scan, context, &span, &count, &ignored) != STATUS_OK ||
        !is_one_prefix(scan, span, count))
        return;
    size_t known = prefetch->span_count; /* after a join, equal keys are often neighbours */
    if (known > 0 && sql_spans_find(&prefetch->spans[known - 1], 1, span)) return;
    struct sql_datum *prefix = ARENA_ARRAY(arena, struct sql_datum, span->prefix_count);
    for (uint32_t i = 0; i < span->prefix_count; i++)
        prefix[i] = sql_datum_dup(arena, &span->prefix[i]);
    span->prefix = prefix;
    ARENA_GROW(arena, prefetch->spans, prefetch->span_count);
    prefetch->spans[prefetch->span_count++] = *span;
}

static bool is_full(const struct sql_prefetch *prefetch) {
    uint64_t bytes = prefetch->memory.used_bytes;
    return bytes > BYTES_MAX || budget_exceeded(prefetch->scan->exec->memory, 2 * bytes);
}

/* Returns the number of outer rows that it has looked at. */
static uint32_t collect_spans(struct sql_prefetch *prefetch) {
    uint32_t count = 0;
    for (uint32_t ahead = 0; prefetch->span_count < prefetch->spans_max && !is_full(prefetch) &&
                             sql_exec_peek_question(prefetch->answers, &ahead);
         ahead++, count++)
        add_span(prefetch);
    (void)sql_exec_peek_question(prefetch->answers, &(uint32_t){0});
    prefetch->span_count = sql_spans_merge(prefetch->spans, prefetch->span_count);
    prefetch->rows = ARENA_ARRAY(&prefetch->memory, struct span_rows, prefetch->span_count + 1);
    return count;
}

static struct span_rows *rows_of(const struct sql_prefetch *prefetch, const struct sql_span *span) {
    const struct sql_span *found = sql_spans_find(prefetch->spans, prefetch->span_count, span);
    return found ? &prefetch->rows[found - prefetch->spans] : NULL;
}

/* False if there is no room for the row, or if it is damaged, which the scan will then report. */
static bool keep_row(struct sql_prefetch *prefetch, struct slice key, struct slice value) {
    struct arena *arena = &prefetch->memory;
    struct sql_span span = {.prefix = prefetch->prefix, .prefix_count = prefetch->key.column_count};
    struct error ignored = {.status = STATUS_OK};
    if (row_decode(&prefetch->decoder, key, value, &prefetch->key, 0, arena, &ignored) != STATUS_OK)
        return false;
    for (uint32_t i = 0; i < span.prefix_count; i++)
        prefetch->prefix[i] = sql_column_get(&prefetch->key.columns[i], 0);
    struct span_rows *rows = rows_of(prefetch, &span);
    if (!rows) return false;
    ARENA_GROW(arena, rows->keys, rows->count);
    ARENA_GROW(arena, rows->values, rows->count);
    rows->keys[rows->count] = arena_dup_slice(arena, key);
    rows->values[rows->count++] = arena_dup_slice(arena, value);
    return !is_full(prefetch);
}

/* *complete: all rows of the cursor were kept. */
static enum status keep_rows(struct sql_prefetch *prefetch, void *cursor, bool *complete,
                             struct sql_error *error) {
    for (size_t total = 0; total <= prefetch->span_count * SPAN_ROWS_MAX && !*complete;) {
        struct sql_row_page page = {NULL, NULL, 0};
        TRY(prefetch->scan->exec->source->scan_next(cursor, SQL_BATCH_ROWS, &page, error));
        for (uint32_t i = 0; i < page.count; i++)
            if (!keep_row(prefetch, page.keys[i], page.values[i])) return STATUS_OK;
        TRY(sql_exec_pause(prefetch->scan, page.count, error));
        total += page.count;
        *complete = page.count == 0;
    }
    return STATUS_OK;
}

/* Replaces the rows in memory by those of the current and the next outer rows, or by none. */
static enum status read_ahead(struct sql_prefetch *prefetch, struct sql_error *error) {
    const struct sql_row_source *storage = prefetch->scan->exec->source;
    discard(prefetch);
    if (collect_spans(prefetch) < 2 || prefetch->span_count == 0) {
        discard(prefetch);
        return STATUS_OK;
    }
    void *cursor = NULL;
    bool complete = false;
    enum status status =
        storage->scan_open(storage->context, &prefetch->scan->plan->scan, prefetch->spans,
                           prefetch->span_count, 0, &cursor, error);
    if (status == STATUS_OK) status = keep_rows(prefetch, cursor, &complete, error);
    if (cursor) storage->scan_close(cursor);
    if (!complete) {
        discard(prefetch);
        prefetch->spans_max = 0;
    } else if (prefetch->spans_max < SPANS_MAX && prefetch->memory.used_bytes < GROWING_BYTES) {
        prefetch->spans_max *= GROWTH;
    }
    return status;
}

/* ---- the row source -------------------------------------------------------------------------- */

static enum status scan_open(void *context, const struct sql_plan_scan *scan,
                             const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                             void **cursor, struct sql_error *error) {
    struct sql_prefetch *prefetch = context;
    const struct sql_row_source *storage = prefetch->scan->exec->source;
    const struct span_rows *rows = NULL;
    *cursor = prefetch;
    if (prefetch->spans_max > 0 && is_one_prefix(scan, spans, span_count)) {
        if (!rows_of(prefetch, spans)) TRY(read_ahead(prefetch, error));
        rows = rows_of(prefetch, spans);
    }
    if (!rows)
        return storage->scan_open(storage->context, scan, spans, span_count, rows_wanted,
                                  &prefetch->direct, error);
    prefetch->unread = *rows;
    return STATUS_OK;
}

static enum status scan_next(void *cursor, uint32_t max_rows, struct sql_row_page *page,
                             struct sql_error *error) {
    struct sql_prefetch *prefetch = cursor;
    struct span_rows *unread = &prefetch->unread;
    if (prefetch->direct)
        return prefetch->scan->exec->source->scan_next(prefetch->direct, max_rows, page, error);
    uint32_t count = unread->count < max_rows ? unread->count : max_rows;
    *page = (struct sql_row_page){unread->keys, unread->values, count};
    if (count > 0)
        *unread =
            (struct span_rows){unread->keys + count, unread->values + count, unread->count - count};
    return STATUS_OK;
}

static void scan_close(void *cursor) {
    struct sql_prefetch *prefetch = cursor;
    if (prefetch->direct) prefetch->scan->exec->source->scan_close(prefetch->direct);
    prefetch->direct = NULL;
}

static void init_key(struct sql_prefetch *prefetch, struct arena *arena) {
    const struct sql_plan_scan *scan = &prefetch->scan->plan->scan;
    uint32_t count = scan->bounds.equal_count;
    uint32_t *columns = ARENA_ARRAY(arena, uint32_t, count);
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, count);
    for (uint32_t i = 0; i < count; i++) {
        columns[i] = scan->index->columns[i].column;
        types[i] = scan->table->columns[columns[i]].type.type;
    }
    sql_exec_scan_decoder(&prefetch->decoder, arena, scan, columns, count);
    sql_batch_init(&prefetch->key, arena, types, count, 1);
    prefetch->prefix = ARENA_ARRAY(arena, struct sql_datum, count);
}

struct sql_prefetch *sql_prefetch_new(struct sql_known_answers *answers,
                                      enum sql_subquery_kind kind, struct sql_node *root) {
    struct sql_node *scan =
        find_scan(root, kind == SQL_SUBQUERY_EXISTS || kind == SQL_SUBQUERY_ANY);
    if (!scan) return NULL;
    struct sql_prefetch *prefetch = ARENA_NEW(&root->exec->arena, struct sql_prefetch);
    prefetch->source = (struct sql_row_source){.context = prefetch,
                                               .scan_open = scan_open,
                                               .scan_next = scan_next,
                                               .scan_close = scan_close};
    prefetch->answers = answers;
    prefetch->scan = scan;
    prefetch->spans_max = FIRST_SPANS;
    arena_init_from(&prefetch->memory, root->exec->memory);
    init_key(prefetch, &root->exec->arena);
    sql_exec_scan_from(scan, &prefetch->source, NULL);
    return prefetch;
}

void sql_prefetch_end(struct sql_prefetch *prefetch) {
    if (prefetch) discard(prefetch);
}
