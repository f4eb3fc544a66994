/* sql_exec.c - the tree of states: building, running, pausing, memory. The operators are in
 * sql_exec_*.c. */
#include "sql_exec.h"

#include "co.h"
#include "mem.h"
#include "sql_exec_gate.h"
#include "sql_exec_internal.h"
#include "sql_exec_prefetch.h"
#include "sql_expect.h"
#include "sql_guards.h"

enum { STEPS_A_ROW = 200 }; /* for the pace; what functions do with long values they count */

static const struct sql_node_ops *ops_of(enum sql_plan_kind kind) {
    switch (kind) {
    case SQL_PLAN_RESULT:
        return &sql_exec_result;
    case SQL_PLAN_VALUES:
        return &sql_exec_values;
    case SQL_PLAN_SCAN:
        return &sql_exec_scan;
    case SQL_PLAN_FILTER:
        return &sql_exec_filter;
    case SQL_PLAN_PROJECT:
        return &sql_exec_project;
    case SQL_PLAN_AGGREGATE:
        return &sql_exec_aggregate;
    case SQL_PLAN_EXPAND:
        return &sql_exec_expand;
    case SQL_PLAN_ALTERNATIVE:
        return &sql_exec_alternative;
    case SQL_PLAN_WINDOW:
        return &sql_exec_window;
    case SQL_PLAN_GATHER:
        return &sql_exec_gather;
    case SQL_PLAN_BROADCAST:
        return &sql_exec_broadcast;
    case SQL_PLAN_FALLBACK:
        return &sql_exec_fallback;
    case SQL_PLAN_CHOICE:
        return &sql_exec_choice;
    case SQL_PLAN_PREFIX:
        return &sql_exec_prefix;
    case SQL_PLAN_SORT:
        return &sql_exec_sort;
    case SQL_PLAN_LIMIT:
        return &sql_exec_limit;
    case SQL_PLAN_RECEIVE:
        return &sql_exec_receive;
    case SQL_PLAN_LOCK:
        return &sql_exec_lock;
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
        return &sql_exec_join;
    case SQL_PLAN_APPLY:
        return &sql_exec_apply;
    case SQL_PLAN_SHARED:
        return &sql_exec_shared;
    case SQL_PLAN_ROWS:
        return &sql_exec_functions;
    case SQL_PLAN_APPEND:
        return &sql_exec_append;
    case SQL_PLAN_DISTINCT:
    case SQL_PLAN_INTERSECT:
    case SQL_PLAN_EXCEPT:
        return &sql_exec_set;
    case SQL_PLAN_INSERT:
    case SQL_PLAN_UPDATE:
    case SQL_PLAN_DELETE:
        break;
    }
    return NULL;
}

/* Inputs first: an operator's init may look at them. */
enum status sql_exec_make_node(struct sql_exec *exec, const struct sql_plan *plan,
                               struct sql_node **out, struct sql_error *error) {
    *out = NULL;
    if (plan == NULL) return STATUS_OK;
    TRY(sql_stack_check(error));
    const struct sql_node_ops *ops = sql_plan_is_gate(plan) ? &sql_exec_gate : ops_of(plan->kind);
    if (ops == NULL) {
        return sql_error_set(error, SQLSTATE_INTERNAL_ERROR,
                             "a plan that writes has no place below another");
    }
    struct sql_node *node = ARENA_NEW(&exec->arena, struct sql_node);
    node->plan = plan;
    node->ops = ops;
    node->exec = exec;
    if (exec->row_by_row) node->stepper = ARENA_NEW(&exec->arena, struct sql_row_stepper);
    if (exec->profile) node->measure = sql_profile_of(exec->profile, plan);
    arena_init_from(&node->memory, exec->memory);
    arena_init_from(&node->scratch, exec->memory);
    node->context = exec->eval;
    node->context.arena = &node->scratch;
    node->next_node = exec->nodes;
    exec->nodes = node;
    TRY(sql_exec_make_node(exec, plan->left, &node->left, error));
    TRY(sql_exec_make_node(exec, plan->right, &node->right, error));
    if (node->left) node->left->consumer = node;
    if (node->right) node->right->consumer = node;
    *out = node;
    return ops->init(node, error);
}

enum status sql_exec_open(const struct sql_exec_options *options, struct sql_exec **out,
                          struct sql_error *error) {
    struct sql_exec *exec = MEM_NEW(struct sql_exec);
    arena_init_from(&exec->arena, options->memory);
    exec->source = options->source;
    exec->memory = options->memory;
    exec->profile = options->profile;
    exec->spill = (struct sql_spill){.space = options->spill, .memory = options->memory};
    exec->work_bytes = options->work_bytes;
    exec->row_by_row = options->row_by_row;
    if (options->eval != NULL) exec->eval = *options->eval;
    exec->subqueries.ask = sql_exec_ask;
    exec->eval.subqueries = &exec->subqueries;
    enum status status = sql_exec_make_node(exec, options->plan, &exec->root, error);
    if (status != STATUS_OK) {
        sql_exec_close(exec);
        exec = NULL;
    }
    *out = exec;
    return status;
}

enum status sql_exec_turn_to(struct sql_exec *exec, const struct sql_plan *plan,
                             struct sql_error *error) {
    return sql_exec_make_node(exec, plan, &exec->root, error);
}

static void note_memory(const struct sql_node *node, uint64_t held_bytes) {
    if (node->measure && held_bytes > node->measure->memory_bytes)
        node->measure->memory_bytes = held_bytes;
}

static enum status next_batch(struct sql_node *node, struct sql_batch **out,
                              struct sql_error *error) {
    struct sql_row_stepper *stepper = node->stepper;
    if (!stepper) return node->ops->next(node, out, error);
    *out = NULL;
    if (!stepper->whole || stepper->next == sql_batch_rows(stepper->whole)) {
        stepper->next = 0;
        TRY(node->ops->next(node, &stepper->whole, error));
        if (!stepper->whole) return STATUS_OK;
    }
    stepper->row = (uint16_t)sql_selected(stepper->whole->selection, stepper->next++);
    stepper->one = *stepper->whole;
    stepper->one.selection = (struct sql_selection){&stepper->row, 1};
    *out = &stepper->one;
    return STATUS_OK;
}

enum status sql_exec_next_of(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct sql_measure *measure = node->measure;
    if (!measure) return next_batch(node, out, error);
    const struct sql_profile *profile = node->exec->profile;
    uint64_t start_ns = profile->now_ns(profile->arg);
    enum status status = next_batch(node, out, error); /* an abandoned plan is measured too */
    uint64_t took_ns = profile->now_ns(profile->arg) - start_ns;
    if (!node->started) {
        node->started = true;
        measure->loops++;
        measure->first_ns += took_ns;
    }
    measure->total_ns += took_ns;
    TRY(status);
    if (*out) measure->rows += sql_batch_rows(*out);
    note_memory(node, node->memory.used_bytes);
    return STATUS_OK;
}

void sql_exec_set_demand(struct sql_exec *exec, uint64_t rows) { exec->root->root_demand = rows; }

enum status sql_exec_next(struct sql_exec *exec, struct sql_batch **out, struct sql_error *error) {
    TRY(sql_exec_next_of(exec->root, out, error));
    SQL_EXPECT(*out == NULL || (*out)->selection.count > 0, error);
    return sql_pace_check(arena_pace(&exec->arena), error); /* stopped work has any result */
}

void sql_exec_rescan_node(struct sql_node *node) {
    if (node == NULL) return;
    sql_exec_rescan_node(node->left);
    sql_exec_rescan_node(node->right);
    node->ops->rescan(node);
    node->started = false;
    if (node->stepper) node->stepper->whole = NULL;
}

enum status sql_exec_rescan(struct sql_exec *exec, struct sql_error *error) {
    sql_exec_rescan_node(exec->root);
    return sql_exec_pause(exec->root, 1, error);
}

struct sql_subqueries *sql_exec_subqueries(struct sql_exec *exec) {
    return &exec->subqueries;
}

void sql_exec_close(struct sql_exec *exec) {
    if (exec == NULL) return;
    for (struct sql_node *node = exec->nodes; node != NULL; node = node->next_node) {
        if (node->ops->end && node->state) node->ops->end(node);
        arena_deinit(&node->memory);
        arena_deinit(&node->scratch);
    }
    sql_prefetch_end_all(exec);
    sql_exec_end_subqueries(exec);
    sql_exec_end_shared(exec);
    sql_spill_deinit(&exec->spill);
    arena_deinit(&exec->arena);
    mem_free(exec);
}

/* ---- what operators share -------------------------------------------------------------------- */

enum status sql_exec_pause(struct sql_node *node, uint32_t rows, struct sql_error *error) {
    struct pace *pace = arena_pace(&node->exec->arena);
    (void)pace_step(pace, (uint64_t)rows * STEPS_A_ROW);
    if (node->row_budget && (*node->row_budget -= rows) < 0)
        return sql_error_set(error, SQLSTATE_QUERY_CANCELED, "the plan has exceeded its budget");
    return sql_pace_check(pace, error);
}

/* An operator leaves twice as much free as it holds. So a table can still double, and there is a
 * share for every further operator and statement without anybody counting them. */
bool sql_exec_is_full(const struct sql_node *node, const struct arena *held) {
    enum { LEAST_BYTES = 64 << 10 };
    const struct sql_exec *exec = node->exec;
    uint64_t bytes = held->used_bytes;
    note_memory(node, bytes);
    if (!exec->spill.space || bytes < LEAST_BYTES) return false;
    return (exec->work_bytes > 0 && bytes > exec->work_bytes) ||
           budget_exceeded(exec->memory, 2 * bytes);
}

struct sql_tape *sql_exec_tape(struct sql_node *node, const enum sql_type *types, uint32_t count) {
    return sql_tape_new(&node->exec->spill, types, count,
                        node->measure ? &node->measure->spilled_bytes : NULL);
}

/* A copy, because the input may give the same batch again after a rescan. */
static struct sql_batch *usable_part(struct sql_node *node, const struct sql_batch *input) {
    struct sql_batch *part = arena_dup(&node->scratch, input, sizeof(*input));
    if (part->selection.count > node->input_max) part->selection.count = (uint32_t)node->input_max;
    node->input_max -= part->selection.count;
    return part;
}

enum status sql_exec_pull(struct sql_node *node, struct sql_node *input, struct sql_batch **out,
                          struct sql_error *error) {
    arena_reset(&node->scratch);
    TRY(sql_stack_check(error));
    TRY(sql_exec_next_of(input, out, error));
    if (*out && node->input_max > 0) *out = usable_part(node, *out);
    /* Counting rows underestimates wide ones, and inputs that work hard for few. */
    if (co_should_yield()) pace_give_way(arena_pace(&node->exec->arena), PACE_STEPS);
    return *out != NULL ? sql_exec_pause(node, (*out)->selection.count, error) : STATUS_OK;
}

enum status sql_exec_narrow(struct sql_node *node, struct sql_expr_state *condition,
                            struct sql_error *error) {
    uint32_t before = sql_batch_rows(&node->batch);
    if (!condition || before == 0) return STATUS_OK;
    TRY(sql_expr_filter(condition, &node->context, &node->batch, sql_exec_rows(node), error));
    if (node->measure) node->measure->removed += before - sql_batch_rows(&node->batch);
    return STATUS_OK;
}

/* Small statements should not pay for a thousand rows. */
void sql_exec_make_room(struct sql_node *node, const enum sql_type *types, uint32_t rows) {
    uint32_t capacity = 1;
    if (node->capacity >= rows) return;
    while (capacity < rows)
        capacity *= 4;
    node->capacity = capacity < SQL_BATCH_ROWS ? capacity : SQL_BATCH_ROWS;
    sql_batch_init(&node->batch, &node->exec->arena, types, node->plan->column_count,
                   node->capacity);
}

uint16_t *sql_exec_rows(struct sql_node *node) {
    if (node->rows == NULL) node->rows = ARENA_ARRAY(&node->exec->arena, uint16_t, SQL_BATCH_ROWS);
    return node->rows;
}

enum sql_type *sql_exec_types(struct sql_exec *exec, const struct sql_plan *plan) {
    enum sql_type *types = ARENA_ARRAY(&exec->arena, enum sql_type, plan->column_count + 1);
    for (uint32_t i = 0; i < plan->column_count; i++)
        types[i] = plan->columns[i].type.type;
    return types;
}

struct sql_expr_state **sql_exec_exprs(struct sql_exec *exec, struct sql_expr *const *exprs,
                                       uint32_t count) {
    struct sql_expr_state **states = ARENA_ARRAY(&exec->arena, struct sql_expr_state *, count + 1);
    for (uint32_t i = 0; i < count; i++)
        states[i] = sql_expr_state_new(&exec->arena, exprs[i]);
    return states;
}

enum status sql_exec_count(struct sql_node *node, const struct sql_expr *expr, const char *what,
                           uint64_t otherwise, uint64_t *out, struct sql_error *error) {
    *out = otherwise;
    if (expr == NULL) return STATUS_OK;
    struct sql_datum value;
    TRY(sql_expr_eval_datum(expr, &node->context, &value, error));
    if (value.is_null) return STATUS_OK;
    if (value.integer < 0) {
        bool limit = strcmp(what, "LIMIT") == 0;
        return sql_error_set(error,
                             limit ? SQLSTATE_INVALID_ROW_COUNT_IN_LIMIT
                                   : SQLSTATE_INVALID_ROW_COUNT_IN_OFFSET,
                             "%s must not be negative", what);
    }
    *out = (uint64_t)value.integer;
    return STATUS_OK;
}

enum status sql_exec_rows_wanted(struct sql_node *node, const struct sql_expr *limit,
                                 const struct sql_expr *offset, uint64_t *out,
                                 struct sql_error *error) {
    uint64_t skip;
    TRY(sql_exec_count(node, limit, "LIMIT", UINT64_MAX, out, error));
    TRY(sql_exec_count(node, offset, "OFFSET", 0, &skip, error));
    *out = *out > UINT64_MAX - skip ? UINT64_MAX : *out + skip;
    return STATUS_OK;
}
