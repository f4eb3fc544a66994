/* sql_exec_prefetch.c - see the header. sql_prefetch_steps.c decides what to rehearse, and
 * sql_prefetch_cache.c keeps the pages. */
#include "sql_exec_prefetch.h"

#include <utlist.h>

#include "sql_prefetch_cache.h"
#include "sql_prefetch_steps.h"

/* The first window is small, in case the spans are large. */
enum { FIRST_RUNS = 4, GROWTH = 4, RUNS_MAX = 256 };
enum { NESTED_RUNS_MAX = 4096, SPANS_MAX = 4096 }; /* of one step in one window */
enum { BYTES_MAX = 2 << 20, GROWING_BYTES = BYTES_MAX / (2 * GROWTH) };
/* In rows read: what a useful page saves, what an unused one costs besides its rows, and what a
 * step may waste at first and at most. */
enum { REQUEST_ROWS = 16, SPAN_ROWS = 2, FIRST_CREDIT = 128, CREDIT_MAX = 4096 };

/* What the correlated queries of an execution share. */
struct sql_rehearsal {
    struct sql_exec *exec; /* the second executor */
    struct sql_row_source source;
    struct sql_prefetch *queries; /* that have steps */
    struct filling *filling;      /* NULL: no window is being filled */
};

struct sql_prefetch {
    struct sql_exec *exec;
    const struct sql_plan *plan;
    const uint32_t *slots;
    uint32_t slot_count;
    uint32_t runs_max;                  /* of the next window; 0: prefetching has been given up */
    struct sql_prefetch_step *steps;    /* NULL until the first window */
    struct sql_prefetch_window *window; /* or NULL */
    struct sql_prefetch *next;
};

struct sql_prefetch_step_state {
    struct sql_node *node; /* of the rehearsal */
    struct sql_expr_state **asked;
    int64_t credit; /* below 0, the step is no longer taken */
};

/* The outer values of one run of a query. */
struct run {
    const struct run *outer; /* of the query around it; or NULL */
    const uint32_t *slots;
    const struct sql_datum *values;
    uint32_t count;
};

struct runs {
    struct run *items;
    uint64_t *hashes;
    size_t count;
};

/* The state while one window is being filled. */
struct filling {
    struct sql_exec *exec, *rehearsal;
    struct sql_prefetch_window *window;
    struct arena scratch;             /* the runs */
    bool notes_spans, serves_pages;   /* what the rehearsal's scans do */
    struct sql_cached_pages *missing; /* the noted spans, by scan */
    size_t refused_spans;             /* that the step has computed in vain */
    unsigned read_steps;              /* that were taken */
    bool was_cut;                     /* a step has met one of its limits */
};

static bool is_full(const struct filling *filling) {
    uint64_t bytes = filling->window->arena.used_bytes + filling->scratch.used_bytes;
    return bytes > BYTES_MAX || budget_exceeded(filling->exec->memory, 2 * bytes);
}

/* ---- runs ------------------------------------------------------------------------------------ */

static uint64_t mix_hash(uint64_t hash, const struct sql_datum *value) {
    return sql_integer_hash((int64_t)hash) ^ sql_datum_hash(value);
}

/* Takes a copy of the values. After a join, equal rows are often neighbours. */
static void add_run(struct filling *filling, struct runs *runs, struct run run) {
    uint64_t hash = 0;
    for (uint32_t i = 0; i < run.count; i++)
        hash = mix_hash(hash, &run.values[i]);
    size_t count = runs->count;
    if (count > 0 && runs->hashes[count - 1] == hash && runs->items[count - 1].outer == run.outer)
        return;
    struct sql_datum *values = ARENA_ARRAY(&filling->scratch, struct sql_datum, run.count);
    for (uint32_t i = 0; i < run.count; i++)
        values[i] = sql_datum_dup(&filling->scratch, &run.values[i]);
    run.values = values;
    ARENA_GROW(&filling->scratch, runs->items, count);
    ARENA_GROW(&filling->scratch, runs->hashes, count);
    runs->items[count] = run;
    runs->hashes[runs->count++] = hash;
}

static void begin_run(struct sql_node *node, const struct run *run) {
    sql_exec_rescan_node(node);
    for (; run; run = run->outer)
        for (uint32_t i = 0; i < run->count; i++)
            sql_exec_set_outer(node->exec, run->slots[i], &run->values[i]);
}

/* NULL at the end, and after an error, which the query reports if it gets that far. */
static struct sql_batch *next_rows(struct sql_node *node) {
    struct sql_error ignored = {0};
    struct sql_batch *batch = NULL;
    return sql_exec_next_of(node, &batch, &ignored) == STATUS_OK ? batch : NULL;
}

static void add_forecast(struct filling *filling, const struct sql_plan *plan,
                         const struct runs *runs) {
    struct arena *arena = &filling->window->arena;
    struct sql_forecast *forecast = ARENA_NEW(arena, struct sql_forecast);
    forecast->plan = plan;
    forecast->hashes = arena_dup(arena, runs->hashes, runs->count * sizeof(*runs->hashes));
    forecast->count = runs->count;
    sql_prefetch_add_forecast(filling->exec->prefetched, filling->window, forecast);
}

/* ---- reading --------------------------------------------------------------------------------- */

static const struct sql_datum *copy_values(struct arena *arena, const struct sql_datum *values,
                                           uint32_t count) {
    struct sql_datum *copy = values ? ARENA_ARRAY(arena, struct sql_datum, count) : NULL;
    for (uint32_t i = 0; copy && i < count; i++)
        copy[i] = sql_datum_dup(arena, &values[i]);
    return copy;
}

/* All spans of a scan have the ends of the first. */
static void note_span(struct arena *arena, struct sql_cached_pages *pages, struct sql_span span) {
    const struct sql_datum *prefix = copy_values(arena, span.prefix, span.prefix_count);
    if (pages->span_count > 0) {
        span = pages->spans[0];
    } else {
        span.low = copy_values(arena, span.low, 1);
        span.high = copy_values(arena, span.high, 1);
        span.low_next = copy_values(arena, span.low_next, 1);
        span.high_next = copy_values(arena, span.high_next, 1);
    }
    span.prefix = prefix;
    ARENA_GROW(arena, pages->spans, pages->span_count);
    pages->spans[pages->span_count++] = span;
}

static void note_spans(struct filling *filling, const struct sql_scan_request *request) {
    struct arena *arena = &filling->window->arena;
    struct sql_cached_pages *pages;
    LL_SEARCH_SCALAR2(filling->missing, pages, scan, request->scan, next_in_window);
    if (!pages) {
        pages = ARENA_NEW(arena, struct sql_cached_pages);
        pages->scan = request->scan;
        pages->rows_wanted = request->rows_wanted;
        LL_PREPEND2(filling->missing, pages, next_in_window);
    }
    if (pages->rows_wanted != request->rows_wanted ||
        request->span_count > (request->rows_wanted > 0 ? 1 : SQL_BATCH_ROWS)) {
        filling->refused_spans += request->span_count;
        return;
    }
    if (pages->span_count + request->span_count > SPANS_MAX) {
        filling->was_cut = true;
        return;
    }
    for (size_t i = 0; i < request->span_count; i++) {
        /* An array in the bounds may leave a shorter prefix. */
        if (request->spans[i].prefix_count == request->scan->bounds.equal_count &&
            !sql_prefetch_was_tried(filling->exec->prefetched, request, i))
            note_span(arena, pages, request->spans[i]);
    }
}

/* The rehearsal never reads from storage. A scan whose page is not in memory has no rows. */
static enum status rehearse_scan(void *context, const struct sql_plan_scan *scan,
                                 const struct sql_span *spans, size_t span_count,
                                 uint64_t rows_wanted, void **cursor, struct sql_error *error) {
    struct filling *filling = ((struct sql_rehearsal *)context)->filling;
    struct sql_scan_request request = {scan, spans, span_count, rows_wanted};
    (void)error;
    *cursor = filling->serves_pages ? sql_prefetch_peek(filling->exec->prefetched, &request) : NULL;
    if (!*cursor && filling->notes_spans) note_spans(filling, &request);
    return STATUS_OK;
}

static enum status read_pages(struct filling *filling, struct sql_cached_pages *pages,
                              struct sql_error *error) {
    const struct sql_row_source *storage = filling->exec->source;
    struct arena *arena = &filling->window->arena;
    pages->span_count = sql_spans_merge(pages->spans, pages->span_count);
    pages->pages = ARENA_ARRAY(arena, struct sql_prefetched, pages->span_count);
    pages->was_useful = ARENA_ARRAY(arena, bool, pages->span_count);
    struct sql_prefetch_request request = {.scan = pages->scan,
                                           .spans = pages->spans,
                                           .span_count = pages->span_count,
                                           .rows_wanted = pages->rows_wanted,
                                           .arena = arena,
                                           .bytes_max = BYTES_MAX};
    TRY(storage->prefetch(storage->context, &request, pages->pages, error));
    sql_prefetch_add_pages(filling->exec->prefetched, filling->window, pages);
    return STATUS_OK;
}

static enum status take_read_step(struct filling *filling, const struct sql_prefetch_step *step,
                                  const struct runs *runs, struct sql_error *error) {
    struct sql_node *node = step->state->node;
    filling->read_steps++;
    filling->notes_spans = true;
    filling->serves_pages = step->plan->kind != SQL_PLAN_SCAN;
    for (size_t i = 0; i < runs->count && step->state->credit >= 0 && !is_full(filling); i++) {
        filling->refused_spans = 0;
        begin_run(node, &runs->items[i]);
        for (unsigned batches = 0; batches < SQL_PREFETCH_SPAN_ROWS && next_rows(node);)
            batches++;
        step->state->credit -= (int64_t)filling->refused_spans;
        TRY(sql_exec_pause(node, 1, error));
    }
    sql_exec_rescan_node(node);
    while (filling->missing) {
        struct sql_cached_pages *pages = filling->missing;
        filling->missing = pages->next_in_window;
        pages->credit = &step->state->credit;
        if (pages->span_count > 0) TRY(read_pages(filling, pages, error));
    }
    return STATUS_OK;
}

/* ---- nested queries -------------------------------------------------------------------------- */

/* Adds the runs of the nested query within one run of the outer one. */
static void rehearse_driver(struct filling *filling, const struct sql_prefetch_step *step,
                            const struct run *outer, struct runs *nested) {
    struct sql_node *node = step->state->node;
    struct sql_error ignored = {0};
    struct sql_eval_context context = node->context;
    struct sql_datum *values = ARENA_ARRAY(&filling->scratch, struct sql_datum, step->slot_count);
    const struct sql_column **columns =
        ARENA_ARRAY(&filling->scratch, const struct sql_column *, step->slot_count);
    uint64_t left = UINT64_MAX;
    context.arena = &filling->scratch;
    begin_run(node, outer);
    if (step->limit && sql_exec_rows_wanted(node, step->limit->limit, step->limit->offset, &left,
                                            &ignored) != STATUS_OK)
        return;
    for (struct sql_batch *batch;
         left > 0 && nested->count < NESTED_RUNS_MAX && (batch = next_rows(node));) {
        for (uint32_t c = 0; c < step->slot_count; c++)
            if (sql_expr_eval(step->state->asked[c], &context, batch, &columns[c], &ignored) !=
                STATUS_OK)
                return;
        for (uint32_t i = 0; i < sql_batch_rows(batch) && left > 0; i++, left--) {
            for (uint32_t c = 0; c < step->slot_count; c++)
                values[c] = sql_column_get(columns[c], sql_selected(batch->selection, i));
            add_run(filling, nested, (struct run){outer, step->slots, values, step->slot_count});
        }
        if (is_full(filling)) return;
    }
}

static enum status take_steps(struct filling *filling, struct sql_prefetch_step *steps,
                              const struct runs *runs, struct sql_error *error);

/* Runs without a forecast are left to the nested query, which then prefetches for itself. */
static enum status take_nested_step(struct filling *filling, const struct sql_prefetch_step *step,
                                    const struct runs *runs, struct sql_error *error) {
    struct runs nested = {0};
    unsigned read_steps = filling->read_steps;
    filling->notes_spans = false;
    filling->serves_pages = true;
    for (size_t i = 0; i < runs->count && nested.count < NESTED_RUNS_MAX && !is_full(filling);
         i++) {
        rehearse_driver(filling, step, &runs->items[i], &nested);
        TRY(sql_exec_pause(step->state->node, 1, error));
    }
    sql_exec_rescan_node(step->state->node);
    filling->was_cut |= nested.count >= NESTED_RUNS_MAX;
    if (nested.count == 0) return STATUS_OK;
    TRY(take_steps(filling, step->steps, &nested, error));
    if (filling->read_steps > read_steps && !is_full(filling))
        add_forecast(filling, step->nested, &nested);
    return STATUS_OK;
}

static enum status start_step(struct sql_exec *rehearsal, struct sql_prefetch_step *step,
                              struct sql_error *error) {
    step->state = ARENA_NEW(&rehearsal->arena, struct sql_prefetch_step_state);
    step->state->asked = sql_exec_exprs(rehearsal, step->asked, step->slot_count);
    step->state->credit = FIRST_CREDIT;
    return sql_exec_make_node(rehearsal, step->plan, &step->state->node, error);
}

/* Has a step, or one of its nested query, any credit left? */
static bool is_worth_taking(const struct sql_prefetch_step *step) {
    for (const struct sql_prefetch_step *inner = step->steps; inner; inner = inner->next)
        if (is_worth_taking(inner)) return true;
    return !step->nested && (!step->state || step->state->credit >= 0);
}

static enum status take_steps(struct filling *filling, struct sql_prefetch_step *steps,
                              const struct runs *runs, struct sql_error *error) {
    for (struct sql_prefetch_step *step = steps; step && !is_full(filling); step = step->next) {
        if (!is_worth_taking(step)) continue;
        if (!step->state) TRY(start_step(filling->rehearsal, step, error));
        TRY((step->nested ? take_nested_step : take_read_step)(filling, step, runs, error));
    }
    return STATUS_OK;
}

/* ---- windows --------------------------------------------------------------------------------- */

/* Settles what each step has gained and wasted. */
static void drop_window(struct sql_prefetch *prefetch) {
    struct sql_prefetch_window *window = prefetch->window;
    for (const struct sql_cached_pages *pages = window ? window->pages : NULL; pages;
         pages = pages->next_in_window) {
        int64_t credit = *pages->credit;
        for (size_t i = 0; i < pages->span_count; i++)
            credit +=
                pages->was_useful[i] ? REQUEST_ROWS : -(SPAN_ROWS + (int64_t)pages->pages[i].cost);
        *pages->credit = credit < CREDIT_MAX ? credit : CREDIT_MAX;
    }
    sql_prefetch_window_drop(prefetch->exec->prefetched, window);
    prefetch->window = NULL;
}

static struct runs list_runs(struct filling *filling, const struct sql_prefetch *prefetch,
                             const struct sql_outer_rows *outer) {
    uint32_t count = prefetch->slot_count;
    uint64_t most = outer->demand < prefetch->runs_max ? outer->demand : prefetch->runs_max;
    struct sql_datum *values = ARENA_ARRAY(&filling->scratch, struct sql_datum, count);
    struct runs runs = {0};
    for (uint32_t at = outer->current;
         at < outer->rows.count && runs.count < most && !is_full(filling); at++) {
        uint32_t row = sql_selected(outer->rows, at);
        if (at > outer->current && outer->is_answered && outer->is_answered(outer->arg, row))
            continue;
        for (uint32_t i = 0; i < count; i++)
            values[i] = outer->values[i] ? sql_column_get(outer->values[i], row)
                                         : prefetch->exec->subqueries.values[prefetch->slots[i]];
        add_run(filling, &runs, (struct run){NULL, prefetch->slots, values, count});
    }
    return runs;
}

static void size_next_window(struct sql_prefetch *prefetch, const struct filling *filling) {
    uint64_t bytes = filling->window->arena.used_bytes;
    if (budget_exceeded(prefetch->exec->memory, bytes)) { /* the query may need the memory */
        drop_window(prefetch);
        prefetch->runs_max = 0;
    } else if (filling->was_cut || is_full(filling)) {
        prefetch->runs_max = prefetch->runs_max > FIRST_RUNS ? prefetch->runs_max / 2 : FIRST_RUNS;
    } else if (filling->read_steps == 0) {
        prefetch->runs_max = 0;
    } else if (bytes < GROWING_BYTES) {
        prefetch->runs_max =
            prefetch->runs_max < RUNS_MAX / GROWTH ? prefetch->runs_max * GROWTH : RUNS_MAX;
    }
}

static enum status fill_window(struct sql_prefetch *prefetch, const struct sql_outer_rows *outer,
                               struct sql_error *error) {
    struct sql_exec *exec = prefetch->exec;
    drop_window(prefetch);
    prefetch->window = sql_prefetch_window_new(exec->memory);
    struct filling filling = {
        .exec = exec, .rehearsal = exec->rehearsal->exec, .window = prefetch->window};
    arena_init_from(&filling.scratch, exec->memory);
    for (uint32_t slot = 0; slot < exec->outer_count; slot++)
        sql_exec_set_outer(filling.rehearsal, slot, &exec->subqueries.values[slot]);
    struct runs runs = list_runs(&filling, prefetch, outer);
    enum status status = STATUS_OK;
    if (runs.count > 0) add_forecast(&filling, prefetch->plan, &runs);
    if (runs.count > 1) {
        exec->rehearsal->filling = &filling;
        status = take_steps(&filling, prefetch->steps, &runs, error);
        exec->rehearsal->filling = NULL;
        size_next_window(prefetch, &filling);
    }
    arena_deinit(&filling.scratch);
    return status;
}

/* ---- the queries ----------------------------------------------------------------------------- */

static enum status start_rehearsal(struct sql_exec *exec, struct sql_error *error) {
    struct sql_rehearsal *rehearsal = ARENA_NEW(&exec->arena, struct sql_rehearsal);
    rehearsal->source = sql_prefetched_rows;
    rehearsal->source.context = rehearsal;
    rehearsal->source.scan_open = rehearse_scan;
    struct sql_exec_options options = {
        .source = &rehearsal->source, .eval = &exec->eval, .memory = exec->memory};
    TRY(sql_exec_open(&options, &rehearsal->exec, error));
    exec->rehearsal = rehearsal;
    exec->prefetched = sql_prefetch_cache_new(&exec->arena, exec->source);
    return STATUS_OK;
}

struct sql_prefetch *sql_prefetch_new(struct sql_exec *exec, const struct sql_plan *plan,
                                      const uint32_t *slots, uint32_t slot_count) {
    if (!exec->source || !exec->source->prefetch || exec->row_by_row || slot_count == 0)
        return NULL;
    struct sql_prefetch *prefetch = ARENA_NEW(&exec->arena, struct sql_prefetch);
    *prefetch = (struct sql_prefetch){exec, plan, slots, slot_count, .runs_max = FIRST_RUNS};
    return prefetch;
}

static bool is_forecast(const struct sql_prefetch *prefetch) {
    const struct sql_exec *exec = prefetch->exec;
    uint64_t hash = 0;
    if (!exec->prefetched) return false;
    for (uint32_t i = 0; i < prefetch->slot_count; i++)
        hash = mix_hash(hash, &exec->subqueries.values[prefetch->slots[i]]);
    return sql_prefetch_follow_forecast(exec->prefetched, prefetch->plan, hash);
}

enum status sql_prefetch_before_run(struct sql_prefetch *prefetch,
                                    const struct sql_outer_rows *outer, struct sql_error *error) {
    if (!prefetch || prefetch->runs_max == 0 || is_forecast(prefetch)) return STATUS_OK;
    if (outer->demand < 2 || outer->current + 1 >= outer->rows.count) return STATUS_OK;
    struct sql_exec *exec = prefetch->exec;
    if (!prefetch->steps) {
        prefetch->steps = sql_prefetch_steps(&exec->arena, prefetch->plan);
        if (!prefetch->steps) {
            prefetch->runs_max = 0;
            return STATUS_OK;
        }
        if (!exec->rehearsal) TRY(start_rehearsal(exec, error));
        LL_PREPEND(exec->rehearsal->queries, prefetch);
    }
    return fill_window(prefetch, outer, error);
}

void sql_prefetch_end_all(struct sql_exec *exec) {
    if (!exec->rehearsal) return;
    for (struct sql_prefetch *query = exec->rehearsal->queries; query; query = query->next)
        sql_prefetch_window_drop(exec->prefetched, query->window);
    sql_exec_close(exec->rehearsal->exec);
    sql_prefetch_cache_end(exec->prefetched);
}
