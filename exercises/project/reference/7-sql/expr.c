/* expr.c - two walks over an expression tree: one per statement, and one per row. */
#include "expr.h"

#include <stdckdint.h>

#include "text.h"

static enum status bind_column(struct expr *expr, const struct scope *scope, struct error *error) {
    unsigned matches = 0;
    for (size_t source = 0; source < scope->count; source++) {
        const struct table *table = &scope->tables[source];
        if (expr->table && !text_equal(expr->table, table->name)) continue;
        for (size_t i = 0; i < table->column_count; i++) {
            if (!text_equal(expr->column, table->columns[i].name)) continue;
            expr->source = source;
            expr->position = i;
            expr->type = table->columns[i].type;
            matches++;
        }
    }
    if (matches == 1) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "column %s %s", expr->column,
                     matches ? "is ambiguous" : "does not exist");
}

enum status expr_bind(struct expr *expr, const struct scope *scope, struct error *error) {
    switch (expr->kind) {
    case EXPR_LITERAL:
        expr->type = expr->literal.text ? TYPE_TEXT : TYPE_INT;
        return STATUS_OK;
    case EXPR_COLUMN:
        return bind_column(expr, scope, error);
    case EXPR_OR:
    case EXPR_AND:
        expr->type = TYPE_BOOL;
        TRY(expr_bind_as(expr->left, TYPE_BOOL, scope, error));
        break;
    case EXPR_ADD:
    case EXPR_SUBTRACT:
        expr->type = TYPE_INT;
        TRY(expr_bind_as(expr->left, TYPE_INT, scope, error));
        break;
    default:
        expr->type = TYPE_BOOL;
        TRY(expr_bind(expr->left, scope, error));
    }
    return expr_bind_as(expr->right, expr->left->type, scope, error);
}

enum status expr_bind_as(struct expr *expr, enum type type, const struct scope *scope,
                         struct error *error) {
    static const char *const names[] = {"INT", "TEXT", "a condition"};
    TRY(expr_bind(expr, scope, error));
    if (expr->type == type) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "expected %s, found %s", names[type],
                     names[expr->type]);
}

static bool holds(enum expr_kind kind, struct value a, struct value b) {
    int order = a.text ? strcmp(a.text, b.text) : (a.integer > b.integer) - (a.integer < b.integer);
    switch (kind) {
    case EXPR_OR:
        return a.integer || b.integer;
    case EXPR_AND:
        return a.integer && b.integer;
    case EXPR_NE:
        return order != 0;
    case EXPR_LT:
        return order < 0;
    case EXPR_LE:
        return order <= 0;
    case EXPR_GT:
        return order > 0;
    case EXPR_GE:
        return order >= 0;
    default:
        return order == 0;
    }
}

enum status expr_eval(const struct expr *expr, const struct scope *scope, struct value *out,
                      struct error *error) {
    if (expr->kind == EXPR_LITERAL || expr->kind == EXPR_COLUMN) {
        *out =
            expr->kind == EXPR_LITERAL ? expr->literal : scope->rows[expr->source][expr->position];
        return STATUS_OK;
    }
    struct value a, b;
    TRY(expr_eval(expr->left, scope, &a, error));
    TRY(expr_eval(expr->right, scope, &b, error));
    bool overflow = false;
    *out = (struct value){0};
    if (expr->kind == EXPR_ADD)
        overflow = ckd_add(&out->integer, a.integer, b.integer);
    else if (expr->kind == EXPR_SUBTRACT)
        overflow = ckd_sub(&out->integer, a.integer, b.integer);
    else
        out->integer = holds(expr->kind, a, b);
    return overflow ? error_set(error, STATUS_INVALID, "integer out of range") : STATUS_OK;
}
