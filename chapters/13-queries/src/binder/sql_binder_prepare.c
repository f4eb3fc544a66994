/* sql_binder_prepare.c - PREPARE's types and EXECUTE's arguments. */
#include "sql_binder_internal.h"

enum status sql_bind_types_in(struct sql_build *build, const struct ast_type *const *types,
                              size_t count, uint32_t *oids, struct sql_error *error) {
    struct binder binder = {.build = build, .arena = build->arena, .error = error};
    for (size_t i = 0; i < count; i++) {
        struct sql_typed type;
        uint32_t domain;
        TRY(bind_declared_type(&binder, types[i], &type, &domain));
        oids[i] = sql_declared_oid(sql_type_oid(type.type), domain);
    }
    return STATUS_OK;
}

enum status sql_bind_arguments(struct sql_build *build, const struct ast_exprs *args,
                               const enum sql_type *types, struct sql_expr **out,
                               struct sql_error *error) {
    struct block block = {.clause = "EXECUTE parameters", .no_queries = true};
    struct binder binder = {.build = build,
                            .arena = build->arena,
                            .error = error,
                            .block = &block,
                            .nodes_left = BIND_NODES_MAX};
    for (size_t i = 0; i < args->count; i++) {
        struct sql_expr *value = NULL;
        if (args->items[i] == NULL) continue; /* the caller binds it at another time */
        TRY(bind_expr(&binder, args->items[i], &value));
        TRY(sql_build_coerce(build, value, SQL_TYPED(types[i]), SQL_CAST_ASSIGNMENT, &out[i],
                             error));
        if (out[i] != NULL) continue;
        (void)sql_error_set_at(
            error, bound_start(value), SQLSTATE_DATATYPE_MISMATCH,
            "parameter $%zu of type %s cannot be coerced to the expected type %s", i + 1,
            sql_type_info(value->type)->format_name, sql_type_info(types[i])->format_name);
        sql_error_hint(error, "You will need to rewrite or cast the expression.");
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

enum status sql_bind_text(struct sql_build *build, const char *clause, const struct ast_expr *expr,
                          struct sql_expr **out, struct sql_error *error) {
    struct block block = {.clause = clause, .no_queries = true};
    struct binder binder = {.build = build,
                            .arena = build->arena,
                            .error = error,
                            .block = &block,
                            .nodes_left = BIND_NODES_MAX};
    struct sql_expr *value = NULL;
    TRY(bind_expr(&binder, expr, &value));
    TRY(sql_build_coerce(build, value, SQL_TYPED(SQL_TEXT), SQL_CAST_EXPLICIT, out, error));
    if (*out != NULL) return STATUS_OK;
    return sql_error_set_at(error, expr->position, SQLSTATE_DATATYPE_MISMATCH,
                            "type %s is not allowed in %s", sql_type_info(value->type)->format_name,
                            clause);
}
