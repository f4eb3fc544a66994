/* sql_binder_text.c - binds a stored text of any form, to learn what its names stand for. */
#include <stdlib.h>

#include "codec.h"
#include "sql_binder_internal.h"
#include "sql_parser.h"
#include "sql_parts.h"

/* A function's arguments, or a trigger's NEW and OLD, whose fields are named by column IDs. Only
 * their types matter. */
struct text_variables {
    struct sql_variables base;
    const struct sql_object *object;
    struct arena *arena;
};

static bool is_record(const struct sql_object *object, const char *name) {
    return object->kind == AST_TABLE && name &&
           (strcmp(name, "new") == 0 || strcmp(name, "old") == 0);
}

static enum sql_type variable_type(struct sql_build *build, const struct sql_object *object,
                                   const struct ast_expr *name, uint32_t *domain) {
    bool numbered = name->kind == AST_PARAM;
    if (!sql_object_routine(object)) {
        if (numbered || !is_record(object, name->table)) return SQL_UNKNOWN;
        const struct sql_table_column *column = sql_table_public_column(
            sql_object_table(object), (uint32_t)strtoul(name->name, NULL, 10));
        if (column) *domain = column->domain;
        return column ? column->type.type : SQL_BOOL;
    }
    const RoutineDescriptor *routine = sql_object_routine(object);
    bool qualified = !numbered && name->table;
    if (qualified && strcmp(name->table, routine->name) != 0) return SQL_UNKNOWN;
    for (size_t i = 0; i < routine->n_args; i++) {
        if (numbered ? name->param_number != i + 1
                     : strcmp(name->name, routine->args[i]->name) != 0)
            continue;
        if (qualified)
            sql_build_mention(build, (struct sql_mention){SQL_MENTION_LABEL, name->position,
                                                          .id = object->id,
                                                          .value.integer = (int64_t)i + 1});
        *domain = routine->args[i]->domain_oid;
        return sql_routine_type(routine->args[i]->type_oid);
    }
    return SQL_UNKNOWN;
}

static enum status bind_variable(struct sql_variables *variables, struct sql_build *build,
                                 const struct ast_expr *name, struct sql_expr **out,
                                 struct sql_error *error) {
    uint32_t domain = 0;
    enum sql_type type =
        variable_type(build, ((struct text_variables *)variables)->object, name, &domain);
    if (type == SQL_UNKNOWN) return STATUS_NOT_FOUND;
    TRY(sql_build_implicit(build, sql_build_null(build, name->position), type, out, error));
    (*out)->domain = domain;
    return STATUS_OK;
}

static bool list_fields(struct sql_variables *base, const char *name, struct ast_names *out) {
    const struct text_variables *variables = (struct text_variables *)base;
    if (!is_record(variables->object, name)) return false;
    const struct sql_table *table = sql_object_table(variables->object);
    *out = (struct ast_names){.items =
                                  ARENA_ARRAY(variables->arena, const char *, table->column_count)};
    for (uint32_t i = 0; i < table->column_count && sql_column_is_visible(&table->columns[i]); i++)
        out->items[out->count++] = arena_printf(variables->arena, "%u", table->columns[i].id);
    return true;
}

/* A view's meaning includes its columns: a dump declares them by the names of the outputs. */
static enum status bind_stored_query(struct binder *binder, uint32_t column_count,
                                     const struct ast_statement *query) {
    uint64_t *meaning = &binder->build->expansions->meaning;
    struct bound_statement *bound;
    uint32_t count;
    TRY(sql_bind(binder->build, binder->catalog, query, &bound, binder->error));
    const struct bound_column *columns = bound_statement_columns(binder->arena, bound, &count);
    for (uint32_t i = 0; i < count && i + 1 < column_count; i++) {
        struct sql_typed type = columns[i].type;
        int64_t shape[] = {type.type, type.typmod,
                           sql_collation_of(type.type, columns[i].collation)};
        *meaning = checksum64(slice_of(shape, sizeof(shape)), *meaning);
        *meaning = checksum64(slice_of_string(columns[i].name), *meaning);
    }
    return STATUS_OK;
}

const struct sql_table *bind_rule_row(struct arena *arena, const struct sql_object *object) {
    if (sql_is_relation(object)) return sql_object_table(object);
    struct sql_table row = {*object, .columns = &sql_object_domain(object)->value,
                            .column_count = 1};
    return arena_dup(arena, &row, sizeof(row));
}

enum status sql_bind_rule_text(struct sql_build *build, const struct sql_object *object,
                               const char *text, struct sql_expr **out, struct sql_error *error) {
    return sql_bind_table_text(build, bind_rule_row(build->arena, object), text, "definitions", out,
                               error);
}

enum status sql_bind_stored(struct sql_build *build, const struct sql_catalog *catalog,
                            const struct sql_object *object, const struct sql_text *text,
                            struct sql_error *error) {
    struct text_variables variables = {
        {SQL_NAME_IS_COLUMN, bind_variable, list_fields, true, sql_object_routine(object)},
        object,
        build->arena};
    struct sql_build own = *build;
    struct binder binder = {.build = &own,
                            .arena = own.arena,
                            .catalog = catalog,
                            .error = error,
                            .nodes_left = BIND_NODES_MAX};
    struct ast_expr *parsed;
    struct sql_expr *value = NULL;
    own.variables = &variables.base;
    own.stored_text = text->form != SQL_TEXT_BODY && text->form != SQL_TEXT_CONDITION;
    own.sees_write_only = text->form == SQL_TEXT_RULE;
    struct slice source = slice_of_string(*text->text);
    if (text->form == SQL_TEXT_QUERY || text->form == SQL_TEXT_BODY) {
        struct ast_script script;
        TRY(sql_parse(own.arena, source, &script, error));
        /* In RETURN 'label', the literal takes the type of the result. */
        parsed = text->form == SQL_TEXT_BODY ? script.statements[0]->select->targets->value : NULL;
        if (!parsed || parsed->kind != AST_STRING)
            return bind_stored_query(&binder, sql_object_shape(object).column_count,
                                     script.statements[0]);
    } else {
        TRY(sql_parse_expression(own.arena, source, &parsed, error));
    }
    TRY(text->form == SQL_TEXT_RULE ? bind_over_row(&binder, bind_rule_row(own.arena, object),
                                                    parsed, "rules of a table", &value)
                                    : sql_bind_expression(&own, parsed, &value, error));
    if (!sql_type_enum(text->type) && !sql_type_is_object(text->type)) return STATUS_OK;
    return sql_build_assignment(&own, value, SQL_TYPED(text->type), "", &value, error);
}
