/* sql_binder_domain.c - the definition of a domain, and columns and parameters that have one. */
#include "sql_ast_walk.h"
#include "sql_binder_internal.h"

#define REFUSE(binder, what)                                                                       \
    sql_error_set((binder)->error, SQLSTATE_FEATURE_NOT_SUPPORTED, what " are not supported")

enum status bind_domain_value(struct binder *binder, uint32_t domain,
                              const struct sql_table_column **out) {
    const struct sql_enum *type;
    TRY(sql_build_find_enum(binder->build, (struct sql_enum_key){.type = domain}, &type,
                            binder->error));
    *out = &type->domain->value;
    return STATUS_OK;
}

enum status bind_column_type(struct binder *binder, const struct ast_column_def *def,
                             struct sql_table_column *column) {
    const struct sql_table_column *value;
    TRY(bind_declared_type(binder, def->type, &column->type, &column->domain));
    if (column->domain == 0 || def->collate.collation != SQL_COLLATION_NONE)
        return bind_collation(binder, def->collate, column->type.type, SQL_COLLATION_NONE,
                              &column->collation);
    TRY(bind_domain_value(binder, column->domain, &value));
    column->collation = value->collation;
    return STATUS_OK;
}

enum status bind_domain(struct binder *binder, uint32_t domain, struct sql_expr **value) {
    const struct sql_expr *unchecked = *value;
    TRY(sql_type_is_array(domain)
            ? sql_build_domain_array(binder->build, sql_type_element(domain), value, binder->error)
            : sql_build_domain(binder->build, domain, value, binder->error));
    if (*value == unchecked) return STATUS_OK;
    const struct sql_enum *type = (*value)->call.domain;
    if (!sql_enum_search(binder->enums, binder->enum_count,
                         (struct sql_enum_key){.type = type->type}))
        BIND_APPEND(binder, binder->enums, binder->enum_count, *type);
    bind_effects_of_call(binder, *value);
    return STATUS_OK;
}

enum status bind_domain_input(struct binder *binder, struct sql_typed type,
                              struct sql_expr **value) {
    struct sql_build *build = binder->build;
    const struct sql_expr *given = *value;
    bool is_untyped = given->type == SQL_UNKNOWN, is_array = sql_type_is_array(type.type);
    /* What an earlier release stored with such a cast must still bind, and keeps its meaning. */
    if (is_array && sql_type_is_string(given->type) && build->answers < SQL_ANSWERS_0_11)
        TRY(sql_build_cast(build, *value, SQL_TYPED(type.type), given->position, value,
                           binder->error));
    else if (!is_untyped || sql_build_reads_stored_text(build) ||
             (!is_array && given->kind != SQL_EXPR_PARAM))
        return STATUS_OK;
    struct sql_expr *input;
    TRY(sql_build_coerce(build, *value, type, SQL_CAST_ASSIGNMENT, &input, binder->error));
    if (input) *value = input;
    return STATUS_OK;
}

enum status bind_column_value(struct binder *binder, const struct sql_table_column *column,
                              struct sql_expr *value, struct sql_expr **out) {
    TRY(sql_build_assignment(binder->build, value, column->type, column->name, out, binder->error));
    return bind_domain(binder, column->domain, out);
}

enum status sql_bind_declared_type(struct sql_build *build, const struct ast_type *type,
                                   struct sql_typed *out, uint32_t *domain,
                                   struct sql_error *error) {
    struct binder binder = {.build = build, .arena = build->arena, .error = error};
    return bind_declared_type(&binder, type, out, domain);
}

/* ---- parameters ------------------------------------------------------------------------------ */

enum status sql_bind_param_domains(struct sql_build *build, struct sql_error *error) {
    for (uint32_t i = 0; i < build->param_count; i++) {
        struct sql_enum_key key = {.type = sql_type_enum(build->param_types[i])};
        const struct sql_enum *type;
        if (!key.type) continue;
        TRY(sql_build_find_enum(build, key, &type, error));
        if (!type->domain) continue;
        if (key.type != build->param_types[i])
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "arrays of domains are not supported");
        if (!build->param_domains)
            build->param_domains = ARENA_ARRAY(build->arena, uint32_t, build->param_count);
        build->param_domains[i] = type->type;
        build->param_types[i] = type->domain->value.type.type;
        build->params_fixed = true; /* param_domains does not grow */
    }
    return STATUS_OK;
}

enum status bind_param(struct binder *binder, const struct ast_expr *param, struct sql_expr **out) {
    const uint32_t *domains = binder->build->param_domains;
    TRY(sql_build_param(binder->build, param->param_number, param->position, out, binder->error));
    return domains ? bind_domain(binder, domains[param->param_number - 1], out) : STATUS_OK;
}

/* ---- CREATE DOMAIN --------------------------------------------------------------------------- */

/* A domain is stored like a table, but has neither system columns nor a whole row. */
static enum status refuse_other_column(void *error, const struct ast_expr *node) {
    if (node->kind != AST_COLUMN && node->kind != AST_STAR) return STATUS_OK;
    if (node->table)
        return sql_error_set_at(error, node->position, SQLSTATE_UNDEFINED_TABLE,
                                "missing FROM-clause entry for table \"%s\"", node->table);
    if (node->kind == AST_STAR || strcmp(node->name, "value") == 0) return STATUS_OK;
    return sql_error_set_at(error, node->position, SQLSTATE_UNDEFINED_COLUMN,
                            "column \"%s\" does not exist", node->name);
}

static enum status bind_domain_checks(struct binder *binder, const struct ast_create_table *create,
                                      struct sql_domain *domain) {
    static const char *const names[] = {[AST_PRIMARY_KEY] = "primary key",
                                        [AST_UNIQUE] = "unique",
                                        [AST_FOREIGN_KEY] = "foreign key"};
    if (create->constraint_count > SQL_DOMAIN_CHECKS_MAX)
        return sql_error_set(binder->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a domain can have at most %d constraints", SQL_DOMAIN_CHECKS_MAX);
    for (size_t i = 0; i < create->constraint_count; i++) {
        if (create->constraints[i].kind != AST_CHECK)
            return sql_error_set(binder->error, SQLSTATE_SYNTAX_ERROR,
                                 "%s constraints not possible for domains",
                                 names[create->constraints[i].kind]);
        TRY(ast_expr_walk(create->constraints[i].check, refuse_other_column, binder->error));
    }
    struct sql_table scope = *bind_rule_row(binder->arena, &domain->object);
    TRY(bind_constraints(binder, create, &scope));
    domain->checks = scope.checks;
    domain->check_count = scope.check_count;
    return binder->routine_count > 0 ? REFUSE(binder, "domain checks that call stored functions")
                                     : STATUS_OK;
}

enum status sql_bind_domain(struct sql_build *build, const struct ast_create_table *create,
                            struct sql_domain *domain, struct sql_error *error) {
    struct binder binder = {
        .build = build, .arena = build->arena, .error = error, .nodes_left = BIND_NODES_MAX};
    const struct ast_column_def *def = create->columns;
    struct sql_table_column *value = &domain->value;
    /* The stored form gives ID 1 to a hidden key. */
    *value = (struct sql_table_column){.id = 2, .name = def->name, .not_null = def->not_null};
    TRY(bind_column_type(&binder, def, value));
    if (value->type.type == SQL_UNKNOWN || sql_type_is_pseudo(value->type.type))
        return sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH,
                             "\"%s\" is not a valid base type for a domain", def->type->name);
    TRY(bind_domain_checks(&binder, create, domain));
    if (def->default_value) TRY(check_default(&binder, def, value));
    for (uint32_t i = 0; i < binder.enum_count; i++)
        if (binder.enums[i].domain) return REFUSE(&binder, "domains that use other domains");
    uint64_t *functions = ARENA_ARRAY(build->arena, uint64_t, binder.routine_count);
    for (uint32_t i = 0; i < binder.routine_count; i++)
        functions[domain->object.use_count++] = binder.routines[i]->id;
    domain->object.uses = functions;
    return STATUS_OK;
}
