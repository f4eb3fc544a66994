/* sql_binder_output_name.c - the name of an output column that has no alias. */
#include "sql_binder_internal.h"
#include "sql_datetime.h"
#include "sql_lexer.h"

static int figure_name(const struct ast_expr *expr, const char **name);

/* That of its one column. */
static int subquery_name(const struct ast_select *query, const char **name) {
    *name = query->rows != NULL ? "column1" : "?column?";
    if (query->target_count > 0) (void)figure_name(query->targets[0].value, name);
    if (query->target_count > 0 && query->targets[0].name != NULL) *name = query->targets[0].name;
    return 2;
}

/* B'101' is parsed as a cast, but was not written as one. */
static bool is_bit_string(const struct ast_expr *cast) {
    return cast->position == cast->args.items[0]->position && strcmp(cast->type->name, "bit") == 0;
}

/* A name and how good it is: 0 none, 1 better than nothing, 2 certain. */
static int figure_name(const struct ast_expr *expr, const char **name) {
    int strength = 0;
    switch (expr->kind) {
    case AST_COLUMN:
    case AST_CALL:
        *name = expr->name;
        return 2;
    case AST_CAST:
        if (expr->name != NULL) { /* it stands for a field of a record */
            *name = expr->name;
            return 2;
        }
        strength = figure_name(expr->args.items[0], name);
        if (strength > 1 || is_bit_string(expr)) return strength;
        *name = expr->type->name;
        return 1;
    case AST_CASE:
        if (expr->else_result != NULL) strength = figure_name(expr->else_result, name);
        if (strength > 1) return strength;
        *name = "case";
        return 1;
    case AST_ARRAY:
    case AST_COLLECT:
        *name = "array";
        return 2;
    case AST_SUBSCRIPT:
        if (expr->name != NULL) {
            *name = expr->name;
            return 2;
        }
        return figure_name(expr->args.items[0], name);
    case AST_FIELD:
    case AST_ROW:
        *name = expr->name != NULL ? expr->name : "row";
        return 2;
    case AST_COALESCE:
        *name = "coalesce";
        return 2;
    case AST_NULLIF:
        *name = "nullif";
        return 2;
    case AST_GREATEST:
        *name = "greatest";
        return 2;
    case AST_LEAST:
        *name = "least";
        return 2;
    case AST_GROUPING:
        *name = "grouping";
        return 2;
    case AST_EXISTS:
        *name = "exists";
        return 2;
    case AST_SUBQUERY:
        return subquery_name(expr->query, name);
    default:
        return 0;
    }
}

const char *bind_output_name(const struct ast_expr *expr) {
    const char *name = "?column?";
    (void)figure_name(expr, &name);
    return name;
}
