/* sql_candidates.h - the steps of sql_resolve_function, for a caller that adds stored functions. */
#ifndef CAIRN_SQL_CANDIDATES_H
#define CAIRN_SQL_CANDIDATES_H

#include "sql_registry.h"

enum { SQL_CANDIDATES_MAX = 64, SQL_AGGREGATE_FORMS_MAX = 32 };

struct sql_candidates {
    const struct sql_function *items[SQL_CANDIDATES_MAX];
    uint32_t count;
};

/* The functions in `tables` that can take the arguments, or only the exact match if there is
 * one. */
void sql_collect_functions(const struct sql_function_table *const *tables, struct slice name,
                           const enum sql_type *args, uint32_t arg_count,
                           struct sql_candidates *out);
/* The same for the built-in aggregates, whose signatures are written to `forms`. */
void sql_collect_aggregates(struct slice name, const enum sql_type *args, uint32_t arg_count,
                            struct sql_function forms[SQL_AGGREGATE_FORMS_MAX],
                            struct sql_candidates *out);
/* Keeps the best matches (PostgreSQL 15, 10.3, step 4). The call is ambiguous if several remain. */
void sql_rank_candidates(struct sql_candidates *c, const enum sql_type *args, uint32_t arg_count);

/* The declared type of the parameter that takes argument `i`. */
static inline enum sql_type sql_parameter_type(const struct sql_function *function, uint32_t i) {
    if (function->parameters) return function->parameters[i].type;
    uint32_t last = function->arg_count - 1U;
    return function->args[function->variadic && i > last ? last : i];
}

#endif
