/* sql_exec_fallback.c - tries a plan that is probably fast, and otherwise runs one that is safe.
 *
 * Both inputs compute the same query with its LIMIT. The left one stops early if matching rows come
 * soon, but is the slower one if they do not. Its rows are held back until it has ended. If its
 * scans spend their budget first, or its rows do not fit in memory, the right input runs
 * instead.
 *
 * The budget follows what the right input really costs. The left one loses when few rows match, and
 * just then the right one is far cheaper than estimated. So the entries within the bounds of its
 * scans are counted, without fetching their rows, and only as far as the left input needs credit.
 * A lost gamble then costs at most three times as much as the right input alone.
 *
 * A right input that caches its rows is expensive only once, so all runs share one credit. */
#include <math.h>

#include "sql_exec_internal.h"
#include "sql_planner.h"

static const double CREDIT = 2; /* for each unit that the right input is known to cost */
static const double CACHED_ROW_CREDIT = 0.005;

enum fallback_phase { FALLBACK_UNTRIED, FALLBACK_LEFT, FALLBACK_ABANDONED };

/* Counts the entries of the right input's scans, one scan after the other. */
struct counter {
    struct counted_scan {
        const struct sql_plan_scan *scan;
        double lookup_cost; /* of the joins above, for each of its entries */
    } *scans;
    uint32_t scan_count, next;
    struct sql_plan_scan entries; /* the scan that is open, without its rows */
    void *cursor;                 /* NULL: none is */
};

struct fallback_state {
    enum fallback_phase phase;
    double spent, credit;
    uint64_t credited_rows; /* that the right input has read from its cache */
    double rows_wanted;     /* at least 1 */
    struct counter counter;
    enum sql_type *types;
    struct sql_row_store store; /* the left rows */
    uint32_t next_chunk;
};

/* ---- the budget ------------------------------------------------------------------------------ */

/* Subqueries are not charged: the right input shares their state, so they must not be
 * interrupted. Nor are LATERAL queries, which the right input runs for the same rows and more. */
static void charge_scans(struct sql_node *node, struct sql_node *fallback) {
    if (!node || node->plan->kind == SQL_PLAN_FALLBACK) return;
    if (node->plan->kind == SQL_PLAN_SCAN) sql_exec_scan_charge(node, fallback);
    charge_scans(node->left, fallback);
    if (node->plan->kind != SQL_PLAN_APPLY || node->plan->join.looked_up > 0)
        charge_scans(node->right, fallback);
}

/* `lookup_cost`: what each row of the plan costs in the joins above, up to the first operator that
 * may drop it. The right side of an APPLY has no values for its bounds yet. */
static void find_scans(struct arena *arena, const struct sql_plan *plan, double lookup_cost,
                       struct counter *counter) {
    if (!plan) return;
    if (plan->kind == SQL_PLAN_SCAN && sql_plan_size_is_unknown(&plan->scan)) {
        ARENA_GROW(arena, counter->scans, counter->scan_count);
        counter->scans[counter->scan_count++] =
            (struct counted_scan){&plan->scan, lookup_cost * sql_plan_kept_share(plan)};
    } else if (plan->kind == SQL_PLAN_APPLY) {
        double later = plan->join.kind == SQL_JOIN_LEFT ? lookup_cost : 0;
        find_scans(arena, plan->left, later + fmin(plan->right->cost, 1 /* request */), counter);
    } else if (sql_plan_is_batched_lookup(plan)) {
        double later = plan->join.kind == SQL_JOIN_RIGHT ? lookup_cost : 0;
        find_scans(arena, plan->right, later + sql_plan_key_cost(plan->left), counter);
    } else {
        bool keeps_rows = plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_GATHER;
        find_scans(arena, plan->left, keeps_rows ? lookup_cost : 0, counter);
        find_scans(arena, plan->right, 0, counter);
    }
}

static void stop_counting(struct sql_node *node) {
    struct counter *counter = &((struct fallback_state *)node->state)->counter;
    if (counter->cursor) node->exec->source->scan_close(counter->cursor);
    counter->cursor = NULL;
}

/* Counting is paid for out of the credit that it earns. */
static double credit_of(const struct counter *counter, size_t entries) {
    const struct counted_scan *counted = &counter->scans[counter->next - 1];
    return CREDIT * (sql_plan_read_cost(counted->scan, 0, entries) +
                     counted->lookup_cost * (double)entries) -
           sql_plan_read_cost(&counter->entries, 0, entries);
}

/* The count only steers the plan, so its reads need no validation. */
static enum status start_counting(struct sql_node *node, double wanted, struct sql_error *error) {
    struct counter *counter = &((struct fallback_state *)node->state)->counter;
    const struct sql_row_source *source = node->exec->source;
    struct sql_plan_scan *scan = &counter->entries;
    struct sql_eval_context context = node->context;
    struct sql_span *spans;
    size_t count;
    context.arena = &node->memory;
    *scan = *counter->scans[counter->next++].scan;
    scan->index_only = scan->index != &scan->table->indexes[0];
    scan->loose = true;
    scan->skips_locked = scan->for_write = scan->reverse = false;
    TRY(sql_spans_compute(&node->memory, scan, &context, &spans, &count, error));
    if (count == 0) return STATUS_OK;
    uint64_t entries = 8 + (uint64_t)(wanted / credit_of(counter, 1));
    return source->scan_open(source->context, scan, spans, count, entries, &counter->cursor, error);
}

static enum status earn_credit(struct sql_node *node, double needed, struct sql_error *error) {
    struct fallback_state *state = node->state;
    struct counter *counter = &state->counter;
    while (state->credit < needed && (counter->cursor || counter->next < counter->scan_count)) {
        if (!counter->cursor) TRY(start_counting(node, needed - state->credit, error));
        if (!counter->cursor) continue;
        struct sql_row_page page = {NULL, NULL, 0};
        TRY(node->exec->source->scan_next(counter->cursor, SQL_BATCH_ROWS, &page, error));
        state->credit += credit_of(counter, page.count);
        if (page.count == 0) stop_counting(node);
        TRY(sql_exec_pause(node, page.count, error));
    }
    return STATUS_OK;
}

enum status sql_exec_fallback_charge(struct sql_node *fallback, double spent, double next,
                                     struct sql_error *error) {
    struct fallback_state *state = fallback->state;
    state->spent += spent;
    double progress = fallback->plan->right->cost * state->store.row_count / state->rows_wanted;
    if (state->spent <= fallback->plan->fallback.budget + progress) {
        TRY(earn_credit(fallback, state->spent + next, error));
        if (state->spent + next <= state->credit) return STATUS_OK;
    }
    state->phase = FALLBACK_ABANDONED;
    return sql_error_set(error, SQLSTATE_QUERY_CANCELED, "the plan has exceeded its budget");
}

/* ---- the operator ---------------------------------------------------------------------------- */

static enum status fallback_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct fallback_state *state = ARENA_NEW(&node->exec->arena, struct fallback_state);
    state->types = sql_exec_types(node->exec, node->plan);
    charge_scans(node->left, node);
    if (!sql_exec_reads_cache(node->right, &state->credited_rows))
        find_scans(&node->exec->arena, node->plan->right, 0, &state->counter);
    state->credit = CREDIT * node->plan->fallback.assured;
    node->state = state;
    return STATUS_OK;
}

static void keep_rows(struct sql_node *node, const struct sql_batch *input) {
    struct fallback_state *state = node->state;
    uint32_t count = node->plan->column_count;
    const struct sql_column **columns =
        ARENA_ARRAY(&node->scratch, const struct sql_column *, count + 1);
    for (uint32_t c = 0; c < count; c++)
        columns[c] = &input->columns[c];
    for (uint32_t i = 0; i < sql_batch_rows(input) && state->phase == FALLBACK_LEFT; i++) {
        (void)sql_row_store_append(&state->store, columns, count,
                                   sql_selected(input->selection, i));
        if (sql_exec_is_full(node, &node->memory)) state->phase = FALLBACK_ABANDONED;
    }
}

static enum status count_wanted(struct sql_node *node, struct sql_error *error) {
    const struct sql_plan *plan = node->plan->left;
    uint64_t rows = 1;
    while (plan->kind == SQL_PLAN_PROJECT)
        plan = plan->left;
    if (plan->kind == SQL_PLAN_LIMIT)
        TRY(sql_exec_count(node, plan->limit.limit, "LIMIT", UINT64_MAX, &rows, error));
    if (plan->kind == SQL_PLAN_LIMIT && plan->limit.tie_count > 0) rows = UINT64_MAX;
    ((struct fallback_state *)node->state)->rows_wanted = rows > 0 ? (double)rows : 1;
    return STATUS_OK;
}

static void renew_credit(struct sql_node *node) {
    struct fallback_state *state = node->state;
    uint64_t rows;
    if (sql_exec_reads_cache(node->right, &rows)) {
        state->credit += CACHED_ROW_CREDIT * (double)(rows - state->credited_rows) - state->spent;
        state->credited_rows = rows;
    } else {
        state->credit = CREDIT * node->plan->fallback.assured;
        state->counter.next = 0;
    }
    state->spent = 0;
}

static enum status try_left(struct sql_node *node, struct sql_error *error) {
    struct fallback_state *state = node->state;
    sql_row_store_init(&state->store, &node->memory, state->types, node->plan->column_count);
    state->phase = FALLBACK_LEFT;
    state->next_chunk = 0;
    renew_credit(node);
    TRY(count_wanted(node, error));
    enum status status = STATUS_OK;
    for (struct sql_batch *input = NULL; state->phase == FALLBACK_LEFT; keep_rows(node, input)) {
        status = sql_exec_pull(node, node->left, &input, error);
        if (status != STATUS_OK || !input) break;
    }
    stop_counting(node);
    if (state->phase == FALLBACK_LEFT) return status;
    sql_error_clear(error);
    state->credit = state->spent = 0;
    sql_exec_rescan_node(node->left); /* closes its cursors and frees its rows */
    arena_reset(&node->memory);
    return STATUS_OK;
}

static enum status fallback_next(struct sql_node *node, struct sql_batch **out,
                                 struct sql_error *error) {
    struct fallback_state *state = node->state;
    if (state->phase == FALLBACK_UNTRIED) TRY(try_left(node, error));
    if (state->phase == FALLBACK_ABANDONED) return sql_exec_next_of(node->right, out, error);
    *out = state->next_chunk < state->store.chunk_count ? state->store.chunks[state->next_chunk++]
                                                        : NULL;
    return STATUS_OK;
}

static void fallback_rescan(struct sql_node *node) {
    ((struct fallback_state *)node->state)->phase = FALLBACK_UNTRIED;
    arena_reset(&node->memory);
}

const struct sql_node_ops sql_exec_fallback = {fallback_init, fallback_next, fallback_rescan, NULL};
