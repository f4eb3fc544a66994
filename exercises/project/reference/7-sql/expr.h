/* expr.h - name resolution, type checking and evaluation. Errors have the status INVALID. */
#ifndef PROJECT_EXPR_H
#define PROJECT_EXPR_H

#include "parser.h"

/* The tables that an expression may name, and the current row of each. */
struct scope {
    size_t count;
    struct table tables[2];
    const struct value *rows[2];
};

/* Resolves columns and infers types. It needs no rows, so errors show on an empty table too. */
enum status expr_bind(struct expr *expr, const struct scope *scope, struct error *error) MUST_CHECK;
/* The same, for an expression that must have this type. */
enum status expr_bind_as(struct expr *expr, enum type type, const struct scope *scope,
                         struct error *error) MUST_CHECK;
/* Evaluates a bound expression. Fails on overflow. */
enum status expr_eval(const struct expr *expr, const struct scope *scope, struct value *out,
                      struct error *error) MUST_CHECK;

#endif
