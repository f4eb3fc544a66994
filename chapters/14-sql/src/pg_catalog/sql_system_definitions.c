/* sql_system_definitions.c - stored expressions in the form in which PostgreSQL shows them.
 *
 * Schema tools compare that form with what they wrote. A descriptor's own bound expressions do not
 * serve, because their constants are folded. */
#include "sql_binder.h"
#include "sql_domain.h"
#include "sql_index_method.h"
#include "sql_routine.h"
#include "sql_system_calls.h"
#include "sql_system_internal.h"

static bool unqualify(void *arg, struct sql_expr *node) {
    struct sql_system *system = arg;
    if (node->kind == SQL_EXPR_CALL && !node->call.is_operator && !node->call.domain)
        system_qualify_call(system, node);
    const struct sql_enum **type =
        sql_expr_checked_domain(node) ? &node->call.domain : &node->enumeration;
    if (*type && system_is_enum_visible(system, *type)) {
        struct sql_enum *copy = arena_dup(&system->arena, *type, sizeof(*copy));
        copy->schema = NULL;
        *type = copy;
    }
    return true;
}

/* Built-in operators and functions take the base type of a domain. For an enum type, PostgreSQL
 * finds none without the cast. */
static bool cast_to_base(void *build, struct sql_expr *node) {
    bool is_built_in =
        node->kind == SQL_EXPR_CALL && !node->call.function->schema && !node->call.domain;
    bool compares = node->kind == SQL_EXPR_IN || node->kind == SQL_EXPR_QUANTIFIED ||
                    node->kind == SQL_EXPR_DISTINCT;
    for (uint32_t i = 0; (is_built_in || compares) && i < node->arg_count; i++)
        node->args[i] = sql_build_base_value(build, node->args[i]);
    return sql_build_base_arguments(build, node);
}

/* In a domain's check, VALUE is printed as a keyword, like CURRENT_DATE. */
static bool spell_value(void *arg, struct sql_expr *node) {
    static const struct sql_function value = {.name = "value"};
    (void)arg;
    if (node->kind == SQL_EXPR_COLUMN)
        *node = (struct sql_expr){.kind = SQL_EXPR_CALL,
                                  .type = node->type,
                                  .position = node->position,
                                  .call.function = &value};
    return true;
}

/* x IN (1, 2) becomes x = ANY (ARRAY[1, 2]). A varchar is compared as text. */
static enum status build_any(struct sql_build *build, const struct sql_expr *in,
                             struct sql_expr **out, struct sql_error *error) {
    struct sql_expr *value = in->args[0], *array;
    TRY(sql_build_array(build, in->args + 1, in->arg_count - 1, value->type, 0, &array, error));
    if (value->type == SQL_VARCHAR) {
        TRY(sql_build_cast(build, value, SQL_TYPED(SQL_TEXT), 0, &value, error));
        TRY(sql_build_cast(build, array, SQL_TYPED(SQL_ARRAY(SQL_TEXT)), 0, &array, error));
    }
    return sql_build_quantified(build, slice_of_string(in->negated ? "<>" : "="), value, array,
                                in->negated, 0, out, error);
}

static bool replace_list(void *build, struct sql_expr *node) {
    struct sql_expr *any;
    struct sql_error ignored;
    if (node->kind != SQL_EXPR_IN || node->quantified.test ||
        sql_type_is_array(node->args[0]->type))
        return true;
    for (uint32_t i = 1; i < node->arg_count; i++) {
        if (!sql_expr_is_fixed(node->args[i])) return true;
    }
    if (build_any(build, node, &any, &ignored) == STATUS_OK) *node = *any;
    return true;
}

struct sql_expr *system_definition(struct sql_system *system, const struct sql_object *object,
                                   const char *text, struct sql_typed type) {
    struct sql_build build = {.arena = &system->arena, .as_written = true};
    struct sql_table_column target = {.name = "", .type = type};
    struct sql_expr *expr;
    struct sql_error ignored;
    if (!sql_kind_may_embed(object->kind, AST_FUNCTION) && object->use_count > 0) {
        build.objects = &system->context->objects;
        build.stored_text = true;
    }
    if (text == NULL || sql_bind_rule_text(&build, object, text, &expr, &ignored) != STATUS_OK ||
        sql_type_default(&build, &target, &expr, &ignored) != STATUS_OK)
        return NULL;
    expr = sql_expr_copy(&system->arena, expr); /* BETWEEN shares a node */
    (void)sql_expr_walk(expr, replace_list, &build);
    (void)sql_expr_walk(expr, cast_to_base, &build);
    if (object->kind == AST_DOMAIN) (void)sql_expr_walk(expr, spell_value, NULL);
    (void)sql_expr_walk(expr, unqualify, system);
    return expr;
}

const struct sql_expr *system_condition(struct sql_system *system, const struct sql_object *object,
                                        const char *text, const struct sql_expr *bound) {
    const struct sql_expr *shown = system_definition(system, object, text, SQL_TYPED(SQL_BOOL));
    return shown ? shown : bound;
}

struct sql_index_column system_index_column(struct sql_system *system,
                                            const struct sql_table *table,
                                            const struct sql_index_column *stored) {
    struct sql_index_column column = sql_index_declared(stored);
    const struct sql_expr *shown =
        system_definition(system, &table->object, column.expression, column.type);
    if (shown) column.bound = shown;
    return column;
}
