/* sql_planner_steady.c - rows that a query reads for every question are kept, and found by hash.
 *
 *   (SELECT max(v) FROM u WHERE u.x = t.a)      the kept rows of u whose x hashes as t.a does
 *   t.a IN (SELECT x FROM u)                    likewise, and those whose x is NULL
 *
 * Rows are "steady" if they are the same whatever values of an outer row the query is asked with.
 * The second example is what PostgreSQL calls a hashed SubPlan. A hash only leaves rows out: the
 * equalities are still tested, where they would be without it. */
#include "sql_planner_internal.h"

/* It is computed for all rows, also those that other conditions would drop: it must not fail. */
static bool is_plain_column(const struct sql_expr *expr) {
    while (expr->kind == SQL_EXPR_CAST && expr->cast.context == SQL_CAST_IMPLICIT)
        expr = expr->args[0];
    return expr->kind == SQL_EXPR_COLUMN;
}

static void add_key(struct planner *planner, struct sql_expr *equality, const struct planned *input,
                    struct sql_shared_keys *keys) {
    if (!planner_is_hashable(equality)) return;
    bool first = is_plain_column(equality->args[0]);
    struct sql_expr *column = equality->args[!first], *value = equality->args[first];
    if (!is_plain_column(column) || !sql_expr_is_runtime_constant(value)) return;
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
    shared->query->all = shared->keys.count == 0;
}

void planner_keep(struct planner *planner, struct planned *input) {
    input->plan = planner_share(planner, input->plan);
    if (planner->select->tests_any) add_tested_keys(planner, input);
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        if (!conjunct->used && (conjunct->relations & ~input->relations) == 0)
            add_key(planner, conjunct->expr, input, &input->plan->shared.keys);
    }
}
