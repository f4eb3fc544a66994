/* sql_expr_walk.c - walking, searching and rewriting a bound expression (sql_expr.h). */
#include "sql_expr.h"

/* Where the node keeps child `i`; NULL after the last one. */
static struct sql_expr **child(struct sql_expr *expr, uint32_t i) {
    if (i < expr->arg_count) return &expr->args[i];
    bool is_filter = i == expr->arg_count && expr->kind == SQL_EXPR_AGGREGATE;
    return is_filter ? &expr->aggregate.filter : NULL;
}

bool sql_expr_walk(struct sql_expr *expr, bool (*visit)(void *arg, struct sql_expr *node),
                   void *arg) {
    if (!expr) return true;
    if (!visit(arg, expr)) return false;
    for (uint32_t i = 0; child(expr, i); i++) {
        if (!sql_expr_walk(*child(expr, i), visit, arg)) return false;
    }
    return true;
}

struct search {
    bool (*test)(const void *arg, const struct sql_expr *node);
    const void *arg;
    const struct sql_expr *found;
};

static bool keep_searching(void *arg, struct sql_expr *node) {
    struct search *search = arg;
    if (search->test(search->arg, node)) search->found = node;
    return !search->found;
}

const struct sql_expr *sql_expr_find(const struct sql_expr *expr,
                                     bool (*test)(const void *arg, const struct sql_expr *node),
                                     const void *arg) {
    struct search search = {test, arg, NULL};
    (void)sql_expr_walk((struct sql_expr *)expr, keep_searching, &search); /* only reads */
    return search.found;
}

static bool passes(const void *test, const struct sql_expr *node) {
    return (*(bool (*const *)(const struct sql_expr *))test)(node);
}

bool sql_expr_any(const struct sql_expr *expr, bool (*test)(const struct sql_expr *node)) {
    return sql_expr_find(expr, passes, &test) != NULL;
}

struct sql_expr *sql_expr_rewrite(struct sql_expr *expr,
                                  struct sql_expr *(*replace)(void *arg, struct sql_expr *node),
                                  void *arg) {
    if (!expr) return NULL;
    struct sql_expr *replacement = replace(arg, expr);
    if (replacement) return replacement;
    for (uint32_t i = 0; child(expr, i); i++)
        *child(expr, i) = sql_expr_rewrite(*child(expr, i), replace, arg);
    return expr;
}
