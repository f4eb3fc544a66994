/* sql_planner_steady.c - rows that a query reads for every question are kept, and found by hash.
 *
 *   (SELECT max(v) FROM u WHERE u.x = t.a)      the kept rows of u whose x hashes as t.a does
 *   t.a IN (SELECT x FROM u)                    likewise, and those whose x is NULL
 *
 * Rows are "steady" if they are the same whatever values of an outer row the query is asked with.
 * The second example is what PostgreSQL calls a hashed SubPlan. A hash only leaves rows out: the
 * equalities are still tested, where they would be without it. */
#include "sql_planner_internal.h"

static bool is_plain_column(const struct sql_expr *expr) {
    while (expr->kind == SQL_EXPR_CAST && expr->cast.context == SQL_CAST_IMPLICIT)
        expr = expr->args[0];
    return expr->kind == SQL_EXPR_COLUMN;
}

static bool is_stored_function(const struct sql_expr *node) {
    return node->kind == SQL_EXPR_CALL && node->call.function->schema;
}

/* A key is computed for all rows, also those that other conditions would drop. So it must have no
 * effect but an error, after which the reader goes on without keys. */
static bool may_hash(struct sql_expr *expr) {
    return planner_relations(expr) != 0 && !planner_has_outer(expr) && !planner_has_query(expr) &&
           planner_may_copy(expr) && !sql_expr_any(expr, is_stored_function);
}

static void add_key(struct planner *planner, struct sql_expr *equality, const struct planned *input,
                    struct sql_shared_keys *keys) {
    if (!planner_is_hashable(equality)) return;
    bool first = may_hash(equality->args[0]);
    struct sql_expr *column = equality->args[!first], *value = equality->args[first];
    if (!may_hash(column) || !sql_expr_is_runtime_constant(value)) return;
    ARENA_GROW(planner->arena, keys->columns, keys->count);
    ARENA_GROW(planner->arena, keys->values, keys->count);
    keys->columns[keys->count] = planner_remap(planner, column, input);
    keys->values[keys->count++] = value;
}

/* Of x = ANY (query): a row for which the test is NULL matters too, but no row matters twice. */
static void add_tested_keys(struct planner *planner, struct planned *input) {
    struct sql_plan_shared *shared = &input->plan->shared;
    struct sql_expr *test = planner->select->outputs[0].expr;
    if (test->kind != SQL_EXPR_AND) add_key(planner, test, input, &shared->keys);
    for (uint32_t i = 0; test->kind == SQL_EXPR_AND && i < test->arg_count; i++)
        add_key(planner, test->args[i], input, &shared->keys);
    shared->keys.nulls_meet_all = true;
    shared->query->all = !planner_keys_are_columns(&shared->keys);
}

bool planner_keys_are_columns(const struct sql_shared_keys *keys) {
    for (uint32_t i = 0; i < keys->count; i++)
        if (!is_plain_column(keys->columns[i])) return false;
    return keys->count > 0;
}

static bool reads_outer(const struct planner *planner, const struct sql_plan *plan) {
    return sql_plan_dependencies(planner->arena, plan).outer_count > 0;
}

/* A scan that was chosen for its order is a gamble, and keeping it could read the whole table. If
 * an index serves the outer values, each run is left to choose between the two. */
static bool has_index_for_outer(const struct planner *planner, uint32_t relation) {
    struct planner *trial = planner_trial(planner);
    struct bound_select unordered = *planner->select;
    unordered.order_count = 0;
    trial->select = &unordered;
    for (uint32_t i = 0; i < trial->conjunct_count; i++)
        trial->conjuncts[i].used = trial->conjuncts[i].asks;
    return reads_outer(planner, planner_scan(trial, relation, false).plan);
}

bool planner_worth_keeping(const struct planner *planner, uint32_t relation,
                           const struct planned *input) {
    const struct bound_select *select = planner->select;
    if (!select->correlated || select->fickle) return false;
    struct sql_plan_dependencies needs = sql_plan_dependencies(planner->arena, input->plan);
    if (needs.outer_count > 0 || (input->sorted && has_index_for_outer(planner, relation)))
        return false;
    /* x IN (a volatile query) runs that query once, whatever the switch says. */
    return needs.is_volatile || planner_may(planner, SQL_SWITCH_MATERIAL);
}

void planner_keep(struct planner *planner, struct planned *input) {
    if (reads_outer(planner, input->plan)) return;
    input->plan = planner_share(planner, input->plan);
    if (planner->select->tests_any) add_tested_keys(planner, input);
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        if (!conjunct->used && (conjunct->relations & ~input->relations) == 0)
            add_key(planner, conjunct->expr, input, &input->plan->shared.keys);
    }
}
