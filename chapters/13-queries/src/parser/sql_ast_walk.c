/* sql_ast_walk.c - the one place that knows where a parsed expression keeps its children. */
#include "sql_ast_walk.h"

typedef enum status visitor(void *arg, const struct ast_expr *node);

static enum status walk_list(struct ast_exprs list, visitor *visit, void *arg) {
    for (size_t i = 0; i < list.count; i++) {
        /* A subscript is listed twice, as both of its bounds. */
        if (i == 0 || list.items[i] != list.items[i - 1])
            TRY(ast_expr_walk(list.items[i], visit, arg));
    }
    return STATUS_OK;
}

static enum status walk_window(const struct ast_window *over, visitor *visit, void *arg) {
    TRY(walk_list(over->partition, visit, arg));
    for (size_t i = 0; i < over->order_count; i++)
        TRY(ast_expr_walk(over->order[i].value, visit, arg));
    TRY(ast_expr_walk(over->start, visit, arg));
    return ast_expr_walk(over->end, visit, arg);
}

enum status ast_expr_walk(const struct ast_expr *expr, visitor *visit, void *arg) {
    if (!expr) return STATUS_OK;
    TRY(visit(arg, expr));
    if (expr->kind == AST_CASE) TRY(ast_expr_walk(expr->operand, visit, arg));
    TRY(walk_list(expr->args, visit, arg));
    if (expr->kind == AST_CASE) return ast_expr_walk(expr->else_result, visit, arg);
    if (expr->kind != AST_CALL) return STATUS_OK;
    /* The order of WITHIN GROUP is among the arguments. */
    if (expr->over && !expr->within) TRY(walk_window(expr->over, visit, arg));
    return ast_expr_walk(expr->filter, visit, arg);
}

struct ast_search {
    bool (*test)(const struct ast_expr *node);
};

static enum status stop_if_found(void *arg, const struct ast_expr *node) {
    const struct ast_search *search = arg;
    return search->test(node) ? STATUS_CANCELLED : STATUS_OK;
}

bool ast_expr_any(const struct ast_expr *expr, bool (*test)(const struct ast_expr *node)) {
    struct ast_search search = {test};
    return ast_expr_walk(expr, stop_if_found, &search) != STATUS_OK;
}
