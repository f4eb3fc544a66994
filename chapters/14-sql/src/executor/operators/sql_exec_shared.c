/* sql_exec_shared.c - queries of a WITH that several read: run once, as far as somebody has read.
 *
 * All rows are kept in one store, readers have places in it. Of a recursive query the rows found
 * last are a part of the store: its step reads them and adds what it makes of them, until it adds
 * nothing.
 *
 * A reader with keys links the kept rows of equal hash, oldest first. Of the rows that were kept
 * when it began it gives only those of one such chain, and then all that come new.
 *
 * A query without a name is only a cache. It may have a reader in each input of a FALLBACK, but
 * only one reads at a time. If its rows do not fit in memory, they are given up, and the readers
 * run the query each time. */
#include "mem.h"
#include "sql_exec_internal.h"

struct sql_shared_state {
    struct sql_shared_state *next; /* of the execution */
    const struct sql_shared *plan;
    struct sql_node *first, *step; /* NULL: not recursive */
    struct sql_node *source;       /* which of them gives rows now; NULL: there will be no more */
    struct arena memory;
    struct sql_row_store store; /* in `memory`, as the index is */
    struct sql_row_index index; /* unless doubles count */
    const struct sql_column **columns;
    enum sql_type *types;
    uint32_t last_first, last_end;   /* the rows found last */
    const struct sql_error *failure; /* of the source, for whoever reads on; or NULL */
    bool uncached;                   /* the rows did not fit, and `memory` is freed */
};

struct reader_state {
    struct sql_shared_state *shared;
    uint32_t next;       /* row of the store */
    uint64_t given_rows; /* in all runs */

    /* with keys; what grows is in the node's memory */
    uint32_t key_count; /* fewer than planned once a key has failed */
    struct sql_expr_state **columns, **values;
    const struct sql_column **keys;
    struct sql_row_index index;
    struct link {
        uint32_t oldest, newer;
    } * links;          /* by row that is in the index */
    uint32_t chains[2]; /* the next rows to give: of equal hash, with a NULL */
};

static const uint64_t NULL_HASH = 1; /* of any keys with a NULL, and of no others */

static void start_over(const struct sql_plan *plan, struct sql_shared_state *shared) {
    arena_reset(&shared->memory);
    sql_row_store_init(&shared->store, &shared->memory, shared->types, plan->column_count);
    sql_row_index_init(&shared->index, &shared->memory);
    shared->source = shared->first;
    shared->failure = NULL;
    shared->last_first = shared->last_end = 0;
}

/* The state that all readers share: made by the first. */
static enum status find_shared(struct sql_exec *exec, const struct sql_shared *plan,
                               struct sql_shared_state **out, struct sql_error *error) {
    struct sql_shared_state *shared = exec->shared;
    while (shared != NULL && shared->plan != plan)
        shared = shared->next;
    *out = shared;
    if (shared != NULL) return STATUS_OK;
    *out = shared = ARENA_NEW(&exec->arena, struct sql_shared_state);
    shared->plan = plan;
    shared->next = exec->shared;
    exec->shared = shared;
    arena_init_from(&shared->memory, exec->memory);
    shared->types = sql_exec_types(exec, plan->first);
    shared->columns =
        ARENA_ARRAY(&exec->arena, const struct sql_column *, plan->first->column_count + 1);
    if (!sql_plan_writes(plan->first->kind)) /* else whoever writes hands over the rows */
        TRY(sql_exec_make_node(exec, plan->first, &shared->first, error));
    TRY(sql_exec_make_node(exec, plan->step, &shared->step, error));
    start_over(plan->first, shared);
    return STATUS_OK;
}

static enum status reader_init(struct sql_node *node, struct sql_error *error) {
    struct reader_state *state = ARENA_NEW(&node->exec->arena, struct reader_state);
    const struct sql_shared_keys *keys = &node->plan->shared.keys;
    node->state = state;
    state->key_count = keys->count;
    state->columns = sql_exec_exprs(node->exec, keys->columns, keys->count);
    state->values = sql_exec_exprs(node->exec, keys->values, keys->count);
    state->keys = ARENA_ARRAY(&node->exec->arena, const struct sql_column *, keys->count + 1);
    state->chains[0] = state->chains[1] = SQL_ROW_NONE;
    sql_row_index_init(&state->index, &node->memory);
    return find_shared(node->exec, node->plan->shared.query, &state->shared, error);
}

/* The source is at its end: a recursive query goes on with what was found since. */
static void go_on(struct sql_shared_state *shared) {
    shared->last_first = shared->last_end;
    shared->last_end = shared->store.row_count;
    bool more = shared->step != NULL && shared->last_first < shared->last_end;
    shared->source = more ? shared->step : NULL;
    sql_exec_rescan_node(shared->source);
}

static void keep_rows(struct sql_shared_state *shared, const struct sql_batch *input) {
    for (uint32_t c = 0; c < input->column_count; c++)
        shared->columns[c] = &input->columns[c];
    for (uint32_t i = 0; i < input->selection.count; i++) {
        uint32_t row = sql_selected(input->selection, i);
        uint32_t number;
        if (shared->plan->all)
            (void)sql_row_store_append(&shared->store, shared->columns, input->column_count, row);
        else
            (void)sql_row_set_add(&shared->store, &shared->index, shared->columns, row, &number);
    }
}

enum status sql_exec_share(struct sql_exec *exec, const struct sql_shared *query,
                           const struct sql_batch *rows, struct sql_error *error) {
    struct sql_shared_state *shared;
    TRY(find_shared(exec, query, &shared, error));
    keep_rows(shared, rows);
    return sql_arena_check(&shared->memory, error);
}

static enum status add_rows(struct sql_node *node, struct sql_error *error) {
    struct sql_shared_state *shared = ((struct reader_state *)node->state)->shared;
    struct sql_batch *input;
    if (shared->failure) {
        *error = *shared->failure;
        return STATUS_INVALID;
    }
    /* A recursive query needs all rows of one step for the next. */
    if (!shared->step) shared->source->consumer = node;
    enum status status = sql_exec_next_of(shared->source, &input, error);
    if (status != STATUS_OK) {
        shared->failure = arena_dup(&shared->memory, error, sizeof(*error));
        return status;
    }
    if (input == NULL) {
        go_on(shared);
        return sql_exec_pause(node, 1, error);
    }
    keep_rows(shared, input);
    TRY(sql_exec_check_memory(node, error));
    return sql_exec_pause(node, input->selection.count, error);
}

/* ---- by keys --------------------------------------------------------------------------------- */

static enum status compute_keys(struct sql_node *node, struct sql_expr_state **exprs,
                                const struct sql_batch *rows, struct sql_error *error) {
    struct reader_state *state = node->state;
    arena_reset(&node->scratch);
    for (uint32_t k = 0; k < state->key_count; k++)
        TRY(sql_expr_eval(exprs[k], &node->context, rows, &state->keys[k], error));
    return STATUS_OK;
}

static uint64_t hash_keys(const struct sql_node *node, uint32_t row) {
    const struct reader_state *state = node->state;
    uint32_t count = state->key_count;
    for (uint32_t k = 0; k < count; k++)
        if (sql_column_is_null(state->keys[k], row)) return NULL_HASH;
    uint64_t hash = sql_row_hash(state->keys, count, row);
    return hash == NULL_HASH ? 0 : hash;
}

/* The rows of one chunk that are not in the index yet. */
static enum status link_chunk(struct sql_node *node, struct sql_error *error) {
    struct reader_state *state = node->state;
    const struct sql_batch *chunk = sql_row_store_chunk(&state->shared->store, state->index.count);
    TRY(compute_keys(node, state->columns, chunk, error));
    for (uint32_t row = state->index.count % SQL_BATCH_ROWS; row < chunk->row_count; row++) {
        uint64_t hash = hash_keys(node, row);
        uint32_t number = state->index.count, newest = sql_row_index_first(&state->index, hash);
        ARENA_GROW(&node->memory, state->links, number);
        state->links[number] = (struct link){number, SQL_ROW_NONE};
        if (newest != SQL_ROW_NONE) {
            state->links[number].oldest = state->links[newest].oldest;
            state->links[newest].newer = number;
        }
        sql_row_index_add(&state->index, number, hash);
    }
    TRY(sql_exec_check_memory(node, error));
    return sql_exec_pause(node, chunk->row_count, error);
}

static uint32_t chain_of(const struct reader_state *state, uint64_t hash) {
    uint32_t newest = sql_row_index_first(&state->index, hash);
    return newest == SQL_ROW_NONE ? newest : state->links[newest].oldest;
}

/* Gives up the cache if the budget may not last for its next growth. Volatile rows must stay. */
static bool give_up_cache(struct sql_node *node) {
    struct sql_shared_state *shared = ((struct reader_state *)node->state)->shared;
    uint64_t growth_bytes = node->memory.used_bytes + shared->memory.used_bytes / 2;
    if (node->plan->shared.name || shared->plan->dependencies.is_volatile ||
        !budget_exceeded(node->exec->memory, growth_bytes))
        return false;
    shared->uncached = true;
    arena_deinit(&node->memory);
    arena_deinit(&shared->memory);
    return true;
}

/* Conflicts, cancellation and storage failures have other statuses, and always end the query. */
static bool is_sql_error(enum status status) {
    return status == STATUS_INVALID || status == STATUS_UNSUPPORTED;
}

/* Later runs hash only the keys that are columns; after a second failure, none. */
static void drop_computed_keys(struct sql_node *node) {
    struct reader_state *state = node->state;
    const struct sql_shared_keys *keys = &node->plan->shared.keys;
    uint32_t kept = 0;
    for (uint32_t k = 0; state->key_count == keys->count && k < keys->count; k++) {
        if (sql_expr_strip_widening(keys->columns[k])->kind != SQL_EXPR_COLUMN) continue;
        state->columns[kept] = state->columns[k];
        state->values[kept++] = state->values[k];
    }
    state->key_count = kept < keys->count ? kept : 0;
    arena_reset(&node->memory);
    sql_row_index_init(&state->index, &node->memory);
}

/* Goes past the kept rows, and notes which of them are to be given. A key may fail for a row that
 * other conditions drop. The reader then yields all rows, and leaves the error to its filter. */
static enum status find_chains(struct sql_node *node, struct sql_error *error) {
    struct reader_state *state = node->state;
    bool nulls_meet_all = node->plan->shared.keys.nulls_meet_all;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && state->index.count < state->shared->store.row_count) {
        if (give_up_cache(node)) {
            sql_exec_rescan_node(state->shared->first);
            return STATUS_OK;
        }
        status = link_chunk(node, error);
    }
    if (status != STATUS_OK) drop_computed_keys(node);
    if (status == STATUS_OK) status = compute_keys(node, state->values, NULL, error);
    if (status != STATUS_OK) {
        if (!is_sql_error(status)) return status;
        sql_error_clear(error);
        return STATUS_OK;
    }
    uint64_t hash = hash_keys(node, 0);
    if (hash == NULL_HASH && nulls_meet_all) return STATUS_OK;
    if (hash != NULL_HASH) state->chains[0] = chain_of(state, hash);
    if (nulls_meet_all) state->chains[1] = chain_of(state, NULL_HASH);
    state->next = state->index.count;
    return STATUS_OK;
}

/* As much of a chain as lies in one chunk. */
static struct sql_batch *follow_chain(struct sql_node *node, uint32_t *number) {
    const struct reader_state *state = node->state;
    uint16_t *rows = sql_exec_rows(node);
    uint32_t count = 0, chunk = *number / SQL_BATCH_ROWS;
    node->batch = *sql_row_store_chunk(&state->shared->store, *number);
    for (; *number / SQL_BATCH_ROWS == chunk; *number = state->links[*number].newer)
        rows[count++] = *number % SQL_BATCH_ROWS;
    node->batch.selection = (struct sql_selection){rows, count};
    return &node->batch;
}

/* ---- reading --------------------------------------------------------------------------------- */

static enum status read_rows(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct reader_state *state = node->state;
    struct sql_shared_state *shared = state->shared;
    bool last = node->plan->shared.last_rows;
    *out = NULL;
    if (state->key_count > 0 && state->next == 0 && !shared->uncached &&
        shared->store.row_count > 0)
        TRY(find_chains(node, error));
    if (shared->uncached) return sql_exec_pull(node, shared->first, out, error);
    for (size_t i = 0; i < ARRAY_LEN(state->chains) && !*out; i++)
        if (state->chains[i] != SQL_ROW_NONE) *out = follow_chain(node, &state->chains[i]);
    if (*out) return sql_exec_pause(node, sql_batch_rows(*out), error);
    if (last && state->next < shared->last_first) state->next = shared->last_first;
    while (!last && state->next == shared->store.row_count && shared->source != NULL) {
        if (give_up_cache(node)) return sql_exec_pull(node, shared->first, out, error);
        TRY(add_rows(node, error));
    }
    uint32_t end = last ? shared->last_end : shared->store.row_count;
    if (state->next == end) return STATUS_OK;
    uint32_t at = state->next % SQL_BATCH_ROWS;
    uint32_t count = end - state->next;
    if (count > SQL_BATCH_ROWS - at) count = SQL_BATCH_ROWS - at;
    uint16_t *rows = sql_exec_rows(node);
    for (uint32_t i = 0; i < count; i++)
        rows[i] = (uint16_t)(at + i);
    node->batch = *sql_row_store_chunk(&shared->store, state->next);
    node->batch.selection = (struct sql_selection){rows, count};
    state->next += count;
    *out = &node->batch;
    return STATUS_OK;
}

static enum status reader_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    TRY(read_rows(node, out, error));
    if (*out) ((struct reader_state *)node->state)->given_rows += sql_batch_rows(*out);
    return STATUS_OK;
}

/* Only what an outer row changes is found anew. */
static void reader_rescan(struct sql_node *node) {
    struct reader_state *state = node->state;
    const struct sql_shared *plan = node->plan->shared.query;
    state->next = 0;
    state->chains[0] = state->chains[1] = SQL_ROW_NONE;
    if (state->shared->uncached) sql_exec_rescan_node(state->shared->first);
    if (plan->dependencies.outer_count == 0 || node->plan->shared.last_rows) return;
    start_over(plan->first, state->shared);
    sql_exec_rescan_node(state->shared->first);
}

void sql_exec_end_shared(struct sql_exec *exec) {
    for (struct sql_shared_state *shared = exec->shared; shared != NULL; shared = shared->next)
        arena_deinit(&shared->memory);
}

const struct sql_node_ops sql_exec_shared = {reader_init, reader_next, reader_rescan, NULL};

/* ---- alternatives ---------------------------------------------------------------------------- */

/* The left input runs until it has cost as much as filling the right one's hash table would. So
 * the total is at most twice that of the better choice (the ski rental problem). A skewed key can
 * make the join far larger than estimated, so each attempt to fill the table has a budget. */
struct alternative_state {
    struct sql_node *reader; /* of the hash table; NULL after the last attempt to fill it */
    struct sql_node *input;
    double spent;        /* the estimated cost of the runs so far */
    double next_attempt; /* when `spent` exceeds this */
    double row_budget;
    bool running;
};

/* An aggregate over one table (planner_defer_cache) needs no budget, so it simply switches after
 * its first run. */
static bool defers_cache(const struct sql_node *node) {
    return node->plan->right->kind == SQL_PLAN_AGGREGATE;
}

static void set_row_budget(struct sql_node *node, double *budget) {
    if (!node) return;
    node->row_budget = budget;
    set_row_budget(node->left, budget);
    set_row_budget(node->right, budget);
}

static enum status alternative_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct alternative_state *state = ARENA_NEW(&node->exec->arena, struct alternative_state);
    *state = (struct alternative_state){.reader = node->right, .input = node->left};
    while (state->reader->plan->kind != SQL_PLAN_SHARED)
        state->reader = state->reader->left;
    state->next_attempt = state->reader->plan->shared.query->first->cost;
    node->state = state;
    return STATUS_OK;
}

/* Stops early if the rows do not fit in memory. */
static enum status fill_hash_table(struct sql_node *reader, struct sql_error *error) {
    struct reader_state *state = reader->state;
    while (state->shared->source) {
        TRY(add_rows(reader, error));
        while (state->index.count < state->shared->store.row_count)
            TRY(link_chunk(reader, error));
        if (sql_exec_is_full(reader, &state->shared->memory) ||
            sql_exec_is_full(reader, &reader->memory))
            break;
    }
    return STATUS_OK;
}

/* An SQL error may come from a row that no outer row reaches; otherwise the left input raises it
 * again. */
static enum status try_to_switch(struct sql_node *node, struct sql_error *error) {
    enum { BACKOFF = 4, ROWS_PER_COST = 300 /* several operators count each row */ };
    struct alternative_state *state = node->state;
    struct sql_node *reader = state->reader;
    struct sql_shared_state *shared = ((struct reader_state *)reader->state)->shared;
    state->next_attempt = BACKOFF * state->spent;
    state->row_budget = ROWS_PER_COST * state->spent;
    set_row_budget(shared->first, &state->row_budget);
    enum status status = fill_hash_table(reader, error);
    if (state->row_budget >= 0) state->reader = NULL;
    if (status == STATUS_OK && !shared->source) {
        state->input = node->right;
        return STATUS_OK;
    }
    if (status != STATUS_OK && !is_sql_error(status)) return status;
    sql_error_clear(error);
    sql_exec_rescan_node(shared->first);
    start_over(shared->plan->first, shared);
    arena_reset(&reader->memory);
    sql_row_index_init(&((struct reader_state *)reader->state)->index, &reader->memory);
    return STATUS_OK;
}

static enum status alternative_next(struct sql_node *node, struct sql_batch **out,
                                    struct sql_error *error) {
    struct alternative_state *state = node->state;
    if (!state->running && state->reader && !defers_cache(node)) {
        if (state->spent > state->next_attempt) TRY(try_to_switch(node, error));
        state->spent += node->plan->left->cost;
    }
    state->running = true;
    return sql_exec_pull(node, state->input, out, error);
}

bool sql_exec_reads_cache(const struct sql_node *node, uint64_t *rows) {
    if (node->plan->kind == SQL_PLAN_ALTERNATIVE) {
        const struct alternative_state *state = node->state;
        return sql_exec_reads_cache(defers_cache(node) ? node->right : state->input, rows);
    }
    if (node->plan->kind != SQL_PLAN_SHARED)
        return node->left && !node->right && sql_exec_reads_cache(node->left, rows);
    *rows = ((struct reader_state *)node->state)->given_rows;
    return node->plan->shared.name == NULL;
}

static void alternative_rescan(struct sql_node *node) {
    struct alternative_state *state = node->state;
    if (state->running && defers_cache(node)) state->input = node->right;
    state->running = false;
}

const struct sql_node_ops sql_exec_alternative = {alternative_init, alternative_next,
                                                  alternative_rescan, NULL};
