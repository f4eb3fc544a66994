/* sql_expected_values.c - see sql_expected_values.h. */
#include "sql_expected_values.h"

static bool is_date_or_time(enum sql_type type) {
    char category = sql_type_info(type)->category;
    return category == 'D' || category == 'T';
}

/* Whether the node needs more than its arguments and a clock, or might be expensive. */
static bool needs_more(const struct sql_expr *node) {
    if (node->kind == SQL_EXPR_CONST) return false;
    bool compares_times =
        node->type == SQL_BOOL && sql_expr_operator(node) && is_date_or_time(node->args[0]->type);
    if (!is_date_or_time(node->type) && !compares_times) return true;
    if (node->kind != SQL_EXPR_CALL)
        return node->kind != SQL_EXPR_CAST && node->kind != SQL_EXPR_CASE &&
               node->kind != SQL_EXPR_COALESCE && node->kind != SQL_EXPR_GREATEST &&
               node->kind != SQL_EXPR_LEAST;
    const struct sql_function *function = node->call.function;
    return function->schema || function->rows || function->volatility == SQL_VOLATILE ||
           sql_expr_checked_domain(node);
}

/* Returns the node if its parts need no visit, as sql_expr_rewrite expects. */
static struct sql_expr *predict_value(void *context, struct sql_expr *node) {
    if (node->kind == SQL_EXPR_CONST || sql_expr_any(node, needs_more)) return NULL;
    struct sql_eval_context *eval = context;
    struct sql_datum *value = ARENA_NEW(eval->arena, struct sql_datum);
    struct sql_error ignored;
    bool is_known =
        sql_expr_eval_datum(node, eval, value, &ignored) == STATUS_OK && !value->is_null;
    node->expected = is_known ? value : NULL;
    return node;
}

void sql_predict_values(struct arena *arena, const struct sql_clock *clock, struct sql_expr *expr) {
    struct sql_eval_context context = {.arena = arena, .clock = clock};
    if (clock) (void)sql_expr_rewrite(expr, predict_value, &context);
}
