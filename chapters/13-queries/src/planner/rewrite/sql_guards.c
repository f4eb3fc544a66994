/* sql_guards.c - see the header. */
#include "sql_guards.h"

static bool is_volatile_query(const struct sql_expr *node) {
    return node->kind == SQL_EXPR_SUBQUERY && node->subquery && node->subquery->fickle;
}

bool sql_is_guard(const struct sql_expr *condition) {
    return sql_expr_is_runtime_constant(condition) && !sql_expr_any(condition, is_volatile_query);
}

static bool is_computed_constant(const struct sql_expr *node) {
    bool computes = node->kind == SQL_EXPR_CAST || node->kind == SQL_EXPR_CALL ||
                    node->kind == SQL_EXPR_SUBQUERY;
    return computes && sql_expr_strip_widening(node) == node && sql_expr_is_runtime_constant(node);
}

/* Does a conjunct that is no guard compute a value without columns? */
static bool filter_computes_constant(const struct sql_expr *filter) {
    if (filter->kind != SQL_EXPR_AND)
        return !sql_is_guard(filter) && sql_expr_any(filter, is_computed_constant);
    for (uint32_t i = 0; i < filter->arg_count; i++)
        if (filter_computes_constant(filter->args[i])) return true;
    return false;
}

bool sql_scan_needs_guards(const struct sql_plan_scan *scan) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    for (uint32_t i = 0; i < bounds->equal_count; i++)
        for (uint32_t j = 0; j < bounds->equal[i].count; j++)
            if (sql_expr_any(bounds->equal[i].values[j], is_computed_constant)) return true;
    for (uint32_t i = 0; i < bounds->search_count; i++)
        if (sql_expr_any(bounds->search[i].operand, is_computed_constant)) return true;
    for (; bounds; bounds = bounds->or_range)
        if (sql_expr_any(bounds->low, is_computed_constant) ||
            sql_expr_any(bounds->high, is_computed_constant))
            return true;
    return scan->filter && filter_computes_constant(scan->filter);
}

static bool has_guard(const struct sql_expr *filter) {
    if (filter->kind != SQL_EXPR_AND) return sql_is_guard(filter);
    for (uint32_t i = 0; i < filter->arg_count; i++)
        if (has_guard(filter->args[i])) return true;
    return false;
}

/* Clears *passes at the first guard that is not true. */
static enum status test_guards(const struct sql_expr *filter, struct sql_eval_context *context,
                               bool *passes, struct sql_error *error) {
    if (filter->kind == SQL_EXPR_AND) {
        for (uint32_t i = 0; i < filter->arg_count && *passes; i++)
            TRY(test_guards(filter->args[i], context, passes, error));
    } else if (sql_is_guard(filter)) {
        struct sql_datum truth;
        TRY(sql_expr_eval_datum(filter, context, &truth, error));
        *passes = !truth.is_null && truth.boolean;
    }
    return STATUS_OK;
}

enum status sql_scan_test_guards(const struct sql_plan_scan *scan, struct sql_eval_context *context,
                                 bool *passes, struct sql_error *error) {
    *passes = true;
    if (!scan->filter || !has_guard(scan->filter) || !sql_scan_needs_guards(scan)) return STATUS_OK;
    return test_guards(scan->filter, context, passes, error);
}

/* ---- gates ----------------------------------------------------------------------------------- */

static bool join_shrinks_with(enum sql_join_kind kind, bool is_left) {
    if (kind == SQL_JOIN_LEFT || kind == SQL_JOIN_ANTI) return is_left;
    if (kind == SQL_JOIN_RIGHT || kind == SQL_JOIN_RIGHT_ANTI) return !is_left;
    return kind != SQL_JOIN_FULL;
}

bool sql_plan_shrinks_with(const struct sql_plan *plan, const struct sql_plan *input) {
    switch (plan->kind) {
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
    case SQL_PLAN_APPLY:
        return join_shrinks_with(plan->join.kind, input == plan->left);
    case SQL_PLAN_FILTER:
    case SQL_PLAN_PROJECT:
    case SQL_PLAN_SORT:
    case SQL_PLAN_LOCK:
    case SQL_PLAN_ROWS:
    case SQL_PLAN_APPEND:
    case SQL_PLAN_ALTERNATIVE:
    case SQL_PLAN_FALLBACK:
    case SQL_PLAN_CHOICE:
        return true;
    default:
        return false;
    }
}

static bool needs_gate(const struct sql_plan *plan, bool may_be_emptied) {
    if (!plan) return false;
    if (plan->kind == SQL_PLAN_SCAN) return !may_be_emptied && sql_scan_needs_guards(&plan->scan);
    return needs_gate(plan->left, may_be_emptied && sql_plan_shrinks_with(plan, plan->left)) ||
           needs_gate(plan->right, may_be_emptied && sql_plan_shrinks_with(plan, plan->right));
}

bool sql_plan_needs_gate(const struct sql_plan *plan) { return needs_gate(plan, true); }

bool sql_plan_is_gate(const struct sql_plan *plan) {
    return plan->kind == SQL_PLAN_FILTER && sql_is_guard(plan->filter) &&
           sql_plan_needs_gate(plan->left);
}
