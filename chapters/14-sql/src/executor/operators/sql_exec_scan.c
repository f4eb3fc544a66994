/* sql_exec_scan.c - the scan: storage's pages of keys and values become batches of columns.
 *
 * A batch holds the rows of one page, so that text can be borrowed from it. */
#include "sql_entry.h"
#include "sql_exec_internal.h"
#include "sql_guards.h"
#include "sql_planner.h"
#include "sql_prefetch_cache.h"

struct scan_state {
    const struct sql_row_source *source; /* of the cursor */
    struct row_decoder decoder;
    struct sql_expr_state *filter, *recheck; /* NULL: none */
    enum sql_type *types;
    struct sql_span *spans;
    size_t span_count;
    struct sql_batch asking;   /* of a lookup: one row of the other side */
    void *cursor;              /* NULL: not open */
    struct sql_node *fallback; /* whose budget pays for the reads; or NULL */
    size_t unpaid_rows;        /* of the last page */
    size_t next_rows;          /* that the next page will probably have */
    bool done;
};

void sql_exec_scan_decoder(struct row_decoder *decoder, struct arena *arena,
                           const struct sql_plan_scan *scan, const uint32_t *columns,
                           uint32_t count) {
    const struct sql_table *table = scan->table;
    /* The index of a system table yields whole rows. */
    bool entries = scan->index_only && table->object.id < SQL_SYSTEM_TABLES;
    sql_entry_decoder_init(decoder, arena, table, entries ? scan->index : &table->indexes[0],
                           columns, count);
}

static enum status scan_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    struct arena *arena = &node->exec->arena;
    struct scan_state *state = ARENA_NEW(arena, struct scan_state);
    state->types = sql_exec_types(node->exec, plan);
    sql_exec_scan_decoder(&state->decoder, arena, &plan->scan, plan->scan.columns,
                          plan->column_count);
    if (plan->scan.recheck != NULL) state->recheck = sql_expr_state_new(arena, plan->scan.recheck);
    if (plan->scan.filter != NULL) state->filter = sql_expr_state_new(arena, plan->scan.filter);
    const struct sql_plan *other = plan->scan.lookup;
    if (other)
        sql_batch_init(&state->asking, arena, sql_exec_types(node->exec, other),
                       other->column_count, 1);
    node->batch.column_count = plan->column_count;
    node->state = state;
    return STATUS_OK;
}

void sql_exec_scan_charge(struct sql_node *scan, struct sql_node *fallback) {
    ((struct scan_state *)scan->state)->fallback = fallback;
}

/* Before a read: pays for the last page and for seeking to `spans`. */
static enum status charge(struct sql_node *node, size_t spans, struct sql_error *error) {
    struct scan_state *state = node->state;
    if (!state->fallback) return STATUS_OK;
    double spent = sql_plan_read_cost(&node->plan->scan, spans, state->unpaid_rows);
    state->unpaid_rows = 0;
    if (state->next_rows > SQL_BATCH_ROWS) state->next_rows = SQL_BATCH_ROWS;
    return sql_exec_fallback_charge(
        state->fallback, spent, sql_plan_read_cost(&node->plan->scan, 0, state->next_rows), error);
}

static enum status open_cursor(struct sql_node *node, struct sql_error *error) {
    struct scan_state *state = node->state;
    const struct sql_row_source *source = node->exec->source;
    const struct sql_plan_scan *scan = &node->plan->scan;
    uint64_t wanted;
    struct sql_eval_context context = node->context; /* the spans outlive a batch */
    context.arena = &node->memory;
    if (scan->lookup == NULL)
        TRY(sql_spans_compute(&node->memory, scan, &context, &state->spans, &state->span_count,
                              error));
    TRY(sql_exec_rows_wanted(node, scan->limit, scan->offset, &wanted, error));
    state->done = state->span_count == 0 || wanted == 0;
    if (state->done) return STATUS_OK;
    if (wanted == UINT64_MAX) wanted = 0;
    state->next_rows = (size_t)wanted;
    TRY(charge(node, state->span_count, error));
    struct sql_scan_request request = {scan, state->spans, state->span_count, wanted};
    TRY(sql_prefetch_open(node->exec->prefetched, &request, &state->cursor, error));
    state->source = state->cursor ? &sql_prefetched_rows : source;
    if (state->cursor) return STATUS_OK;
    return source->scan_open(source->context, scan, state->spans, state->span_count, wanted,
                             &state->cursor, error);
}

static enum status decode_page(struct sql_node *node, const struct sql_row_page *page,
                               struct sql_error *error) {
    struct scan_state *state = node->state;
    struct pace *pace = arena_pace(&node->scratch);
    sql_exec_make_room(node, state->types, page->count);
    struct error lower = {.status = STATUS_OK};
    for (uint32_t row = 0; row < page->count && node->batch.column_count > 0; row++) {
        enum status status = row_decode(&state->decoder, page->keys[row], page->values[row],
                                        &node->batch, row, &node->scratch, &lower);
        if (status != STATUS_OK) return sql_error_from(error, &lower);
        pace_give_way(pace, page->keys[row].len + page->values[row].len);
    }
    sql_batch_set_rows(&node->batch, page->count);
    return STATUS_OK;
}

/* A query that locks as it reads must not read a row that it may never return. */
static uint32_t page_rows_of(const struct sql_node *node) {
    const struct sql_plan_scan *scan = &node->plan->scan;
    uint32_t rows = scan->filter ? sql_exec_batch_rows(node) : SQL_BATCH_ROWS;
    uint64_t demand = scan->clause ? sql_exec_demand(node) : SQL_ALL_ROWS;
    return demand < rows ? (uint32_t)demand : rows;
}

static enum status scan_next(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct scan_state *state = node->state;
    uint32_t page_rows = page_rows_of(node);
    *out = NULL;
    if (state->cursor == NULL && !state->done) TRY(open_cursor(node, error));
    while (!state->done) {
        struct sql_row_page page = {NULL, NULL, 0};
        arena_reset(&node->scratch);
        TRY(charge(node, 0, error));
        TRY(state->source->scan_next(state->cursor, page_rows, &page, error));
        if (page.count == 0) {
            state->done = true;
            break;
        }
        state->unpaid_rows = page.count;
        if (state->next_rows > 0) state->next_rows = (size_t)2 * page.count;
        TRY(decode_page(node, &page, error));
        TRY(sql_exec_narrow(node, state->recheck, error));
        TRY(sql_exec_narrow(node, state->filter, error));
        TRY(sql_exec_check_memory(node, error));
        if (node->batch.selection.count > 0) {
            *out = &node->batch;
            return STATUS_OK;
        }
        TRY(sql_exec_pause(node, page.count, error));
    }
    return STATUS_OK;
}

static void scan_end(struct sql_node *node) {
    struct scan_state *state = node->state;
    if (state == NULL || state->cursor == NULL) return;
    state->source->scan_close(state->cursor);
    state->cursor = NULL;
}

static void scan_rescan(struct sql_node *node) {
    struct scan_state *state = node->state;
    scan_end(node);
    arena_reset(&node->memory);
    state->done = false;
}

/* Adds the spans that one row asks for. */
static enum status add_spans(struct sql_node *node, const struct sql_column *columns, uint32_t row,
                             struct sql_error *error) {
    struct scan_state *state = node->state;
    struct sql_eval_context context = node->context;
    struct sql_span *spans;
    size_t count;
    context.arena = &node->memory;
    context.row = &state->asking;
    for (uint32_t c = 0; c < state->asking.column_count; c++)
        sql_column_copy(&state->asking.columns[c], 0, &columns[c], row, NULL);
    sql_batch_set_rows(&state->asking, 1);
    TRY(sql_spans_compute(&node->memory, &node->plan->scan, &context, &spans, &count, error));
    for (size_t i = 0; i < count; i++) {
        ARENA_GROW(&node->memory, state->spans, state->span_count);
        state->spans[state->span_count++] = spans[i];
    }
    return sql_exec_check_memory(node, error);
}

/* Gives their spans to the first scans of a chain of lookups. In a hash join it is the right side
 * that asks. */
static enum status set_spans(struct sql_node *scan, struct sql_batch *const *batches,
                             uint32_t count, struct sql_error *error) {
    for (; scan->left; scan = scan->plan->kind == SQL_PLAN_HASH_JOIN ? scan->right : scan->left)
        if (scan->plan->kind == SQL_PLAN_APPEND) TRY(set_spans(scan->right, batches, count, error));
    struct scan_state *state = scan->state;
    uint32_t rows = 0;
    state->spans = NULL;
    state->span_count = 0;
    bool passes = false;
    TRY(sql_scan_test_guards(&scan->plan->scan, &scan->context, &passes, error));
    for (uint32_t b = 0; b < count && passes; b++)
        for (uint32_t i = 0; i < sql_batch_rows(batches[b]); i++, rows++)
            TRY(add_spans(scan, batches[b]->columns, sql_selected(batches[b]->selection, i),
                          error));
    struct pace *pace = arena_pace(&scan->memory);
    if (rows > 1) state->span_count = sql_spans_merge_at(pace, state->spans, state->span_count);
    return sql_pace_check(pace, error);
}

enum status sql_exec_look_up(struct sql_node *side, struct sql_batch *const *batches,
                             uint32_t count, struct sql_error *error) {
    sql_exec_rescan_node(side);
    return set_spans(side, batches, count, error);
}

void sql_exec_scan_from(struct sql_node *node, void *cursor) {
    struct scan_state *state = node->state;
    state->source = node->exec->source;
    state->cursor = cursor;
}

const struct sql_node_ops sql_exec_scan = {scan_init, scan_next, scan_rescan, scan_end};
