/* sql_exec_aggregate.c - grouping by a hash table.
 *
 * Groups come out in the order in which they were first seen, so that the same input gives the same
 * output on every node. When the table is full, its groups still take their rows; rows of other
 * groups are left to a later pass.
 *
 * An aggregate with ORDER BY puts its rows into a sorter of its own, and folds those of a group
 * only when that is given out. When the table is full, so does one whose states may keep growing
 * (array_agg). One with DISTINCT drops the rows that it has seen; when it can remember no more, the
 * others go to the sorter, where duplicates become neighbours. */
#include "sql_partitions.h"
#include "sql_sorter.h"

enum { STATE_ALIGNMENT = 16, BATCH_BYTES = 128 << 10 };

/* One aggregate of the plan. */
struct aggregate {
    const struct sql_expr *expr;
    const struct sql_aggregate *function;
    struct sql_expr_state **args;
    struct sql_expr_state *filter; /* NULL: none */
    uint32_t offset;               /* of its state within a group's */
    enum sql_type *types;          /* of its rows: the group's number, then the args */
    struct sql_column *columns;    /* of those at hand */
    bool *wraps;                   /* by argument: it reads `columns`, not the input */
    struct sql_sorter *sorter;     /* NULL until it is needed */
    bool sorts;                    /* rows go there from now on */
    struct sql_batch *sorted;      /* from there; NULL: no more */
    uint32_t folded;               /* of its rows */
    struct arena seen_memory;
    struct sql_row_store seen;
    struct sql_row_index seen_index;
};

struct aggregate_state {
    struct sql_partitions parts;
    struct aggregate *aggregates;
    enum sql_type *types;       /* of the output */
    struct sql_row_store store; /* groups, in node->memory */
    struct sql_row_index index;
    uint8_t **states; /* by group number */
    uint32_t state_size_bytes;
    struct sql_column numbers; /* group number of each row of a batch, as integers */
    void **row_states;         /* of each selected row */
    uint16_t *narrowed;        /* rows that a FILTER or DISTINCT left */
    uint32_t given;            /* groups given out */
    bool done;
};

/* ---- init ------------------------------------------------------------------------------------ */

static void forget_seen(struct aggregate *aggregate) {
    if (!aggregate->expr->aggregate.distinct) return;
    arena_reset(&aggregate->seen_memory);
    sql_row_store_init(&aggregate->seen, &aggregate->seen_memory, aggregate->types,
                       1U + aggregate->function->arg_count);
    sql_row_index_init(&aggregate->seen_index, &aggregate->seen_memory);
}

/* As count and sum: the state stays small, and the result does not show the order of the rows. */
static bool is_summary(const struct sql_expr *expr) {
    struct sql_aggregate_split split;
    return sql_aggregate_split(expr->aggregate.aggregate, &split);
}

/* DISTINCT sorts too where one can see it, as it does in PostgreSQL. */
static bool needs_order(const struct sql_expr *expr) {
    return expr->aggregate.order_count > 0 || (expr->aggregate.distinct && !is_summary(expr));
}

/* From now on rows are sorted: by group, by ORDER BY, and with DISTINCT by the arguments. */
static void start_sorting(struct sql_node *node, struct aggregate *aggregate) {
    const struct sql_expr *expr = aggregate->expr;
    uint32_t own = 1U + aggregate->function->arg_count, count = 1;
    aggregate->sorts = true;
    if (aggregate->sorter) return;
    struct sql_sort_key *keys =
        ARENA_ARRAY(&node->exec->arena, struct sql_sort_key, 1 + expr->arg_count);
    for (uint32_t i = 0; i < expr->aggregate.order_count; i++) {
        struct sql_window_order order = expr->aggregate.order[i];
        keys[count++] =
            (struct sql_sort_key){own + i, order.descending, order.nulls_first, order.bytewise};
    }
    for (uint32_t c = 1; expr->aggregate.distinct && c < own; c++)
        keys[count++].column = c;
    aggregate->sorter = sql_sorter_new(node, aggregate->types, 1 + expr->arg_count, keys, count);
}

/* A collated sort key that repeats an argument wraps that argument's column. Evaluated again, a
 * volatile argument would differ, and DISTINCT would no longer find its duplicates adjacent. */
static void share_arguments(struct arena *arena, struct aggregate *aggregate) {
    const struct sql_expr *expr = aggregate->expr;
    uint32_t own = expr->arg_count - expr->aggregate.order_count;
    aggregate->wraps = ARENA_ARRAY(arena, bool, expr->arg_count + 1);
    for (uint32_t k = own; k < expr->arg_count; k++) {
        if (expr->args[k]->type != SQL_COLLATED || expr->args[k]->kind != SQL_EXPR_CALL) continue;
        for (uint32_t a = 0; a < own && !aggregate->wraps[k]; a++) {
            if (!sql_expr_equal(expr->args[k]->args[0], expr->args[a])) continue;
            struct sql_expr *key = sql_expr_copy(arena, expr->args[k]);
            *key->args[0] = (struct sql_expr){
                .kind = SQL_EXPR_COLUMN, .type = expr->args[a]->type, .column.index = 1 + a};
            aggregate->args[k] = sql_expr_state_new(arena, key);
            aggregate->wraps[k] = true;
        }
    }
}

static void init_aggregate(struct sql_node *node, struct aggregate *aggregate,
                           const struct sql_expr *expr) {
    struct aggregate_state *state = node->state;
    struct arena *arena = &node->exec->arena;
    aggregate->expr = expr;
    aggregate->function = expr->aggregate.aggregate;
    aggregate->args = sql_exec_exprs(node->exec, expr->args, expr->arg_count);
    share_arguments(arena, aggregate);
    aggregate->columns = ARENA_ARRAY(arena, struct sql_column, 1 + expr->arg_count);
    aggregate->types = ARENA_ARRAY(arena, enum sql_type, 1 + expr->arg_count);
    aggregate->types[0] = SQL_INT8;
    for (uint32_t a = 0; a < expr->arg_count; a++)
        aggregate->types[1 + a] = expr->args[a]->type;
    arena_init_from(&aggregate->seen_memory, node->exec->memory);
    if (expr->aggregate.filter != NULL) {
        aggregate->filter = sql_expr_state_new(arena, expr->aggregate.filter);
    }
    aggregate->offset = state->state_size_bytes;
    uint32_t size = aggregate->function->state_size_bytes;
    state->state_size_bytes += (size + STATE_ALIGNMENT - 1) / STATE_ALIGNMENT * STATE_ALIGNMENT;
}

static void start(struct sql_node *node) {
    struct aggregate_state *state = node->state;
    arena_reset(&node->memory);
    sql_row_store_init(&state->store, &node->memory, state->types,
                       node->plan->aggregate.group_count);
    sql_row_index_init(&state->index, &node->memory);
    for (uint32_t a = 0; a < node->plan->aggregate.aggregate_count; a++) {
        forget_seen(&state->aggregates[a]);
        state->aggregates[a].sorts = false;
        state->aggregates[a].sorted = NULL;
    }
    state->states = NULL;
    state->given = 0;
    state->done = false;
}

static enum status aggregate_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan_aggregate *plan = &node->plan->aggregate;
    struct arena *arena = &node->exec->arena;
    struct aggregate_state *state = ARENA_NEW(arena, struct aggregate_state);
    node->state = state;
    sql_partitions_init(&state->parts, node, SQL_LEFT, plan->groups, plan->group_count, false);
    state->parts.runs = sql_runs_new(node, plan->presorted);
    state->aggregates = ARENA_ARRAY(arena, struct aggregate, plan->aggregate_count + 1);
    state->types = sql_exec_types(node->exec, node->plan);
    for (uint32_t a = 0; a < plan->aggregate_count; a++) {
        init_aggregate(node, &state->aggregates[a], plan->aggregates[a]);
    }
    start(node);
    return STATUS_OK;
}

/* ---- folding a batch ------------------------------------------------------------------------- */

static void *add_group(struct sql_node *node, uint32_t number) {
    struct aggregate_state *state = node->state;
    ARENA_GROW(&node->memory, state->states, number);
    state->states[number] = arena_zalloc(&node->memory, state->state_size_bytes + 1);
    return state->states[number];
}

static void make_scratch(struct sql_node *node, const struct sql_batch *input) {
    struct aggregate_state *state = node->state;
    if (state->numbers.capacity >= input->row_count && state->row_states != NULL) return;
    uint32_t capacity = input->row_count < 8 ? 8 : SQL_BATCH_ROWS;
    sql_column_init(&state->numbers, &node->exec->arena, SQL_INT8, capacity);
    state->row_states = ARENA_ARRAY(&node->exec->arena, void *, capacity);
    state->narrowed = ARENA_ARRAY(&node->exec->arena, uint16_t, capacity);
}

/* Finds or makes the group of each row, and narrows the batch to the rows that have one. */
static enum status find_groups(struct sql_node *node, struct sql_batch *input,
                               struct sql_error *error) {
    struct aggregate_state *state = node->state;
    uint16_t *placed = sql_exec_rows(node);
    uint32_t count = 0;
    for (uint32_t i = 0; i < input->selection.count; i++) {
        uint32_t row = sql_selected(input->selection, i);
        uint32_t number, fresh = state->store.row_count;
        TRY(sql_partitions_place(&state->parts, SQL_LEFT, &state->store, &state->index, row,
                                 &number, error));
        if (number == fresh) (void)add_group(node, number);
        if (node->memory.over_budget) TRY(sql_exec_check_memory(node, error));
        if (number != SQL_ROW_NONE) placed[count++] = (uint16_t)row;
        state->numbers.integers[row] = number;
    }
    if (count < input->selection.count) input->selection = (struct sql_selection){placed, count};
    return STATUS_OK;
}

/* The group's number and the function's arguments, of which there are at most two. */
static void point_at(const struct aggregate *aggregate, const struct sql_batch *rows,
                     const struct sql_column *out[3]) {
    for (uint32_t c = 0; c <= aggregate->function->arg_count; c++)
        out[c] = &rows->columns[c];
}

/* For DISTINCT: narrows the rows to those whose arguments their group has not seen. */
static void leave_unseen(struct aggregate_state *state, struct aggregate *aggregate,
                         struct sql_batch *rows, bool remember) {
    const struct sql_column *columns[3] = {NULL};
    uint32_t count = 0, number;
    if (!aggregate->expr->aggregate.distinct) return;
    point_at(aggregate, rows, columns);
    for (uint32_t i = 0; i < rows->selection.count; i++) {
        uint32_t row = sql_selected(rows->selection, i);
        bool unseen =
            remember
                ? sql_row_set_add(&aggregate->seen, &aggregate->seen_index, columns, row, &number)
                : sql_row_set_find(&aggregate->seen, &aggregate->seen_index, columns, row) ==
                      SQL_ROW_NONE;
        if (unseen) state->narrowed[count++] = (uint16_t)row;
    }
    rows->selection = (struct sql_selection){state->narrowed, count};
}

/* Folds rows of an aggregate into their groups' states. */
static enum status update(struct sql_node *node, struct aggregate *aggregate,
                          const struct sql_batch *rows, struct arena *memory,
                          struct sql_error *error) {
    struct aggregate_state *state = node->state;
    const struct sql_column *columns[3] = {NULL};
    point_at(aggregate, rows, columns);
    for (uint32_t i = 0; i < rows->selection.count; i++) {
        int64_t number = columns[0]->integers[sql_selected(rows->selection, i)];
        state->row_states[i] = state->states[number] + aggregate->offset;
    }
    return aggregate->function->update(state->row_states, columns + 1, rows->selection, memory,
                                       error);
}

static enum status fold(struct sql_node *node, struct aggregate *aggregate,
                        const struct sql_batch *input, struct sql_error *error) {
    struct aggregate_state *state = node->state;
    struct sql_batch batch = *input;
    if (aggregate->filter != NULL) {
        TRY(sql_expr_filter(aggregate->filter, &node->context, &batch, state->narrowed, error));
    }
    aggregate->columns[0] = state->numbers;
    for (uint32_t a = 0; a < aggregate->expr->arg_count; a++) {
        const struct sql_column *arg;
        struct sql_batch source = batch;
        if (aggregate->wraps[a]) {
            source.columns = aggregate->columns;
            source.column_count = 1 + a;
        }
        TRY(sql_expr_eval(aggregate->args[a], &node->context, &source, &arg, error));
        aggregate->columns[1 + a] = *arg;
    }
    batch.columns = aggregate->columns;
    bool outgrows =
        state->parts.split && state->store.row_count > 1 && !is_summary(aggregate->expr);
    if (outgrows || needs_order(aggregate->expr) || sql_exec_is_full(node, &aggregate->seen_memory))
        start_sorting(node, aggregate);
    leave_unseen(state, aggregate, &batch, !aggregate->sorts);
    return aggregate->sorts ? sql_sorter_add(aggregate->sorter, &batch, UINT64_MAX, error)
                            : update(node, aggregate, &batch, &node->memory, error);
}

static enum status next_sorted(struct sql_node *node, struct aggregate *aggregate,
                               struct sql_error *error) {
    aggregate->folded = 0;
    TRY(sql_sorter_next(aggregate->sorter, &aggregate->sorted, error));
    if (aggregate->sorted) make_scratch(node, aggregate->sorted);
    return sql_exec_check_memory(node, error);
}

/* Folds the sorted rows of one group. What they add to its state goes with the node's batch. */
static enum status fold_sorted(struct sql_node *node, struct aggregate *aggregate, uint32_t group,
                               struct sql_error *error) {
    struct aggregate_state *state = node->state;
    while (aggregate->sorted) {
        struct sql_batch rows = *aggregate->sorted;
        rows.selection = (struct sql_selection){state->narrowed, 0};
        while (aggregate->folded < rows.row_count &&
               rows.columns[0].integers[aggregate->folded] == group)
            state->narrowed[rows.selection.count++] = (uint16_t)aggregate->folded++;
        leave_unseen(state, aggregate, &rows, true);
        TRY(update(node, aggregate, &rows, &node->scratch, error));
        if (aggregate->folded < rows.row_count) break;
        uint16_t last = (uint16_t)(rows.row_count - 1); /* the only row that can come again */
        rows.selection = (struct sql_selection){&last, 1};
        forget_seen(aggregate);
        leave_unseen(state, aggregate, &rows, true);
        TRY(next_sorted(node, aggregate, error));
    }
    return STATUS_OK;
}

static enum status fold_all(struct sql_node *node, struct sql_error *error) {
    struct aggregate_state *state = node->state;
    const struct sql_plan_aggregate *plan = &node->plan->aggregate;
    if (plan->group_count == 0) { /* one group, rows or not */
        (void)sql_row_store_append(&state->store, NULL, 0, 0);
        (void)add_group(node, 0);
    }
    for (;;) {
        struct sql_batch *input;
        TRY(sql_partitions_pull(&state->parts, SQL_LEFT, &input, error));
        if (input == NULL) break;
        make_scratch(node, input);
        if (plan->group_count > 0) TRY(find_groups(node, input, error));
        for (uint32_t a = 0; a < plan->aggregate_count; a++) {
            TRY(fold(node, &state->aggregates[a], input, error));
        }
        TRY(sql_partitions_check(&state->parts, error));
    }
    for (uint32_t a = 0; a < plan->aggregate_count; a++) {
        forget_seen(&state->aggregates[a]);
        if (state->aggregates[a].sorts) TRY(next_sorted(node, &state->aggregates[a], error));
    }
    state->done = true;
    return STATUS_OK;
}

/* ---- giving out ------------------------------------------------------------------------------ */

static enum status give_group(struct sql_node *node, uint32_t row, uint32_t number,
                              struct sql_error *error) {
    struct aggregate_state *state = node->state;
    const struct sql_plan_aggregate *plan = &node->plan->aggregate;
    for (uint32_t g = 0; g < plan->group_count; g++) {
        sql_column_copy(&node->batch.columns[g], row,
                        sql_row_store_column(&state->store, number, g), number % SQL_BATCH_ROWS,
                        NULL);
    }
    for (uint32_t a = 0; a < plan->aggregate_count; a++) {
        struct aggregate *aggregate = &state->aggregates[a];
        TRY(fold_sorted(node, aggregate, number, error));
        struct sql_column *column = &node->batch.columns[plan->group_count + a];
        struct sql_datum value = {.type = column->type};
        TRY(aggregate->function->finish(state->states[number] + aggregate->offset,
                                        node->context.clock, &node->scratch, &value, error));
        sql_column_set(column, row, &value);
    }
    return STATUS_OK;
}

static enum status aggregate_next(struct sql_node *node, struct sql_batch **out,
                                  struct sql_error *error) {
    struct aggregate_state *state = node->state;
    *out = NULL;
    if (state->done && state->given == state->store.row_count && sql_partitions_next(&state->parts))
        start(node);
    if (!state->done) TRY(fold_all(node, error));
    arena_reset(&node->scratch);
    uint32_t left = state->store.row_count - state->given;
    uint32_t count = left < SQL_BATCH_ROWS ? left : SQL_BATCH_ROWS;
    if (count == 0) return STATUS_OK;
    sql_exec_make_room(node, state->types, count);
    for (uint32_t row = 0; row < count; row++) {
        TRY(give_group(node, row, state->given++, error));
        if (node->scratch.used_bytes > BATCH_BYTES) count = row + 1;
    }
    sql_batch_set_rows(&node->batch, count);
    *out = &node->batch;
    return sql_exec_pause(node, count, error);
}

static void aggregate_end(struct sql_node *node) {
    struct aggregate_state *state = node->state;
    sql_partitions_reset(&state->parts);
    for (uint32_t a = 0; a < node->plan->aggregate.aggregate_count; a++) {
        if (state->aggregates[a].sorter) sql_sorter_reset(state->aggregates[a].sorter);
        arena_deinit(&state->aggregates[a].seen_memory);
    }
}

static void aggregate_rescan(struct sql_node *node) {
    aggregate_end(node);
    start(node);
}

const struct sql_node_ops sql_exec_aggregate = {aggregate_init, aggregate_next, aggregate_rescan,
                                                aggregate_end};
