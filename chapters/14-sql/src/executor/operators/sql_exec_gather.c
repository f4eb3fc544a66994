/* sql_exec_gather.c - the rows that a part of the plan has where the table's rows are.
 *
 * Where they cannot be made there (the transaction has written some of them itself, a page is too
 * much work, or a join has too many rows to broadcast), the same part runs here, on rows that
 * travel. The operators above and below do not notice. */
#include <math.h>

#include "sql_exec_internal.h"
#include "sql_planner.h"
#include "sql_prefetch_cache.h"
#include "sql_program.h"

struct gather_state {
    enum sql_type *types;
    struct sql_span *spans;
    size_t span_count;
    struct sql_program_deferral deferral;
    struct buf program;
    void *cursor; /* of results; NULL: not open */
    void *lent;   /* the same cursor, while the scan has it for its trial */
    bool open, here;
};

static enum status gather_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct gather_state *state = ARENA_NEW(&node->exec->arena, struct gather_state);
    state->types = sql_exec_types(node->exec, node->plan);
    node->batch.column_count = node->plan->column_count;
    node->state = state;
    return STATUS_OK;
}

static struct sql_node *scan_below(struct sql_node *node) {
    while (node->plan->kind != SQL_PLAN_SCAN)
        node = node->left;
    return node;
}

/* The average size of a span; INFINITY if unknown. A long list of spans of unknown size is assumed
 * to name small ones. With shards, a program takes a request for each span in each shard. */
static double rows_per_request(const struct sql_plan_scan *scan, const struct sql_span *spans,
                               size_t count) {
    enum { SAMPLED_SPANS = 64, MANY_SPANS = 16 };
    unsigned shards = sql_table_shards(scan->table);
    double total = 0, requests = 0;
    for (size_t i = 0; i < count; i += 1 + count / SAMPLED_SPANS) {
        double rows = sql_span_rows(scan, &spans[i]);
        if (count >= MANY_SPANS && !isfinite(rows)) continue;
        total += rows;
        requests += count > 1 && shards > 0 ? shards : 1;
    }
    return requests > 0 ? total / requests : 0;
}

/* Each span receives the broadcast again, so that must not far exceed the rows that it saves. */
static struct sql_broadcast_room broadcast_room(struct sql_node *node) {
    enum { FREE_ROWS = 32, ROW_BYTES = 32 };
    const struct gather_state *state = node->state;
    const struct sql_plan *plan = scan_below(node)->plan;
    double rows = INFINITY;
    if (state->span_count > 1) {
        rows = rows_per_request(&plan->scan, state->spans, state->span_count) *
               sql_plan_kept_share(plan);
        if (!isfinite(rows)) rows = plan->rows / (double)state->span_count;
    }
    return (struct sql_broadcast_room){
        (size_t)fmin(SQL_BROADCAST_ROWS_MAX, FREE_ROWS + 2 * rows),
        (size_t)fmin(SQL_BROADCAST_BYTES_MAX, ROW_BYTES * (FREE_ROWS + rows))};
}

/* Adds the right rows of each join to the program. It stays incomplete if there are too many, or if
 * a join has no result and so need not read its left rows. */
static enum status add_broadcasts(struct sql_node *node, bool *is_complete,
                                  struct sql_error *error) {
    struct gather_state *state = node->state;
    struct sql_broadcast_room room = broadcast_room(node);
    for (struct sql_node *join = node->left; join; join = join->left) {
        if (!join->right) continue;
        const struct sql_plan_broadcast *rows = NULL;
        TRY(sql_exec_broadcast_collect(join->right, &room, &rows, error));
        enum sql_join_kind kind = join->plan->join.kind;
        if (!rows || (rows->count == 0 && (kind == SQL_JOIN_INNER || kind == SQL_JOIN_SEMI)))
            return STATUS_OK;
        sql_program_add_broadcast(rows, &state->program);
    }
    *is_complete = true;
    return sql_program_check(buf_slice(&state->program), error);
}

/* An error in a value is ignored: the gateway raises it again if a row needs that value. */
static enum status make_program(struct sql_node *node, bool *is_complete, struct sql_error *error) {
    struct gather_state *state = node->state;
    struct sql_error ignored = {0};
    *is_complete = false;
    buf_clear(&state->program);
    enum status status = sql_program_pack_lazily(node->plan->left, &node->context, &state->deferral,
                                                 &state->program, &ignored);
    return status == STATUS_OK ? add_broadcasts(node, is_complete, error) : STATUS_OK;
}

/* Asks the ranges, if they can answer. A program costs a request and two thread switches for each
 * span. Reading a few rows costs less: the leader does it on its loop, for many spans at once. */
static enum status open_results(struct sql_node *node, struct sql_error *error) {
    struct gather_state *state = node->state;
    const struct sql_row_source *source = node->exec->source;
    const struct sql_plan_scan *scan = &scan_below(node)->plan->scan;
    struct sql_eval_context context = node->context; /* the spans outlive a batch */
    enum { SMALL_SPAN_ROWS = 128 };
    context.arena = &node->memory;
    state->open = state->here = true;
    if (source->results_open == NULL) return STATUS_OK;
    TRY(sql_spans_compute(&node->memory, scan, &context, &state->spans, &state->span_count, error));
    struct sql_scan_request request = {scan, state->spans, state->span_count, 0};
    if (rows_per_request(scan, state->spans, state->span_count) <= SMALL_SPAN_ROWS ||
        sql_prefetch_has_page(node->exec->prefetched, &request))
        return STATUS_OK;
    bool is_complete;
    TRY(make_program(node, &is_complete, error));
    if (!is_complete) return STATUS_OK;
    enum status status =
        source->results_open(source->context, scan, state->spans, state->span_count,
                             buf_slice(&state->program), &state->cursor, error);
    state->here = status == STATUS_TOO_LARGE;
    return state->here ? STATUS_OK : status;
}

static void gather_end(struct sql_node *node) {
    struct gather_state *state = node->state;
    if (state == NULL) return;
    if (state->cursor != NULL) node->exec->source->scan_close(state->cursor);
    state->cursor = state->lent = NULL;
    buf_deinit(&state->program);
}

/* A range has refused a page. The cursor goes on with the first of these that is possible: the
 * program with its cheapest deferred value, the program below the joins, or plain rows. */
static enum status handle_refusal(struct sql_node *node, struct sql_error *error) {
    struct gather_state *state = node->state;
    struct sql_node *scan = scan_below(node);
    bool is_complete = false;
    sql_error_clear(error);
    if (isfinite(state->deferral.cheapest)) {
        state->deferral.cost_max = state->deferral.cheapest;
        TRY(make_program(node, &is_complete, error));
    }
    while (!is_complete) {
        void *cursor = state->cursor;
        state->cursor = NULL;
        state->here = true;
        node = sql_exec_find_driver(node->left, SQL_PLAN_GATHER);
        if (!node) {
            sql_exec_scan_from(scan, cursor);
            return STATUS_OK;
        }
        state = node->state;
        state->cursor = cursor;
        state->open = true;
        TRY(make_program(node, &is_complete, error));
    }
    node->exec->source->results_resume(state->cursor, buf_slice(&state->program));
    return STATUS_OK;
}

static enum status next_result(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct gather_state *state = node->state;
    struct sql_row_page page = {NULL, NULL, 0};
    arena_reset(&node->scratch);
    enum status status;
    while ((status = node->exec->source->scan_next(state->cursor, 1, &page, error)) ==
           STATUS_TOO_LARGE) {
        TRY(handle_refusal(node, error));
        if (state->here) return STATUS_OK;
    }
    if (status != STATUS_OK || page.count == 0) return status;
    sql_exec_make_room(node, state->types, SQL_BATCH_ROWS);
    TRY(sql_result_unpack(page.values[0], &node->scratch, &node->batch, error));
    *out = &node->batch;
    return sql_exec_pause(node, node->batch.row_count, error);
}

/* The scan below reads rows from the cursor, until the source finds that there are many. */
static void begin_trial(struct sql_node *node) {
    struct gather_state *state = node->state;
    sql_exec_scan_from(scan_below(node), state->cursor);
    state->lent = state->cursor;
    state->cursor = NULL;
    state->here = true;
}

static void end_trial(struct sql_node *node) {
    struct gather_state *state = node->state;
    sql_exec_scan_from(scan_below(node), NULL);
    sql_exec_rescan_node(node->left);
    /* EXPLAIN would show the counts of one page as those of the whole scan. */
    for (struct sql_node *below = node->left; below && below->measure; below = below->left)
        *below->measure = (struct sql_measure){.plan = below->plan, .next = below->measure->next};
    state->cursor = state->lent;
    state->lent = NULL;
    state->here = false;
}

static enum status gather_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct gather_state *state = node->state;
    *out = NULL;
    if (!state->open) {
        TRY(open_results(node, error));
        if (state->cursor && scan_below(node)->plan->scan.on_trial) begin_trial(node);
    }
    if (state->lent) {
        enum status status = sql_exec_next_of(node->left, out, error);
        if (status != STATUS_WOULD_BLOCK) return status;
        end_trial(node);
    }
    if (!state->here) TRY(next_result(node, out, error));
    return state->here ? sql_exec_next_of(node->left, out, error) : STATUS_OK;
}

static void gather_rescan(struct sql_node *node) {
    struct gather_state *state = node->state;
    gather_end(node);
    arena_reset(&node->memory);
    state->open = state->here = false;
    state->span_count = 0;
}

const struct sql_node_ops sql_exec_gather = {gather_init, gather_next, gather_rescan, gather_end};
