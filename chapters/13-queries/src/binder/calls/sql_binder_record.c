/* sql_binder_record.c - json_to_record, json_populate_record and their relatives in FROM.
 *
 * FROM json_to_recordset(j) AS r(a int) is bound as
 * FROM (SELECT "RECORD_FIELD"(o, 'a', NULL::int)::int AS a FROM json_array_elements(j) o) AS r. */
#include "mem.h"
#include "sql_binder_internal.h"

static const struct record_function {
    const char *name, *type;
    const char *elements; /* splits the argument into objects; NULL: it is one object */
    bool populates;       /* a first argument names the table whose columns are the fields */
} record_functions[] = {
    {"json_to_record", "json", NULL, false},
    {"jsonb_to_record", "jsonb", NULL, false},
    {"json_to_recordset", "json", "json_array_elements", false},
    {"jsonb_to_recordset", "jsonb", "jsonb_array_elements", false},
    {"json_populate_record", "json", NULL, true},
    {"jsonb_populate_record", "jsonb", NULL, true},
    {"json_populate_recordset", "json", "json_array_elements", true},
    {"jsonb_populate_recordset", "jsonb", "jsonb_array_elements", true},
};

static const struct record_function *find_record_function(const struct ast_from *from) {
    const struct ast_expr *call = from->calls.items[0];
    if (from->calls.count > 1 || call->kind != AST_CALL || call->of_procedure) return NULL;
    if (call->schema && strcmp(call->schema, "pg_catalog") != 0) return NULL;
    for (size_t i = 0; i < call->args.count; i++)
        if (call->args.items[i]->kind == AST_NAMED) return NULL;
    for (size_t i = 0; i < ARRAY_LEN(record_functions); i++) {
        const struct record_function *function = &record_functions[i];
        if (strcmp(call->name, function->name) == 0 && call->args.count == 1U + function->populates)
            return function;
    }
    return NULL;
}

static enum status fields_of_table(struct binder *binder, const struct ast_expr *base,
                                   struct bound_record *out) {
    if (base->kind != AST_CAST || base->args.items[0]->kind != AST_NULL || base->type->array ||
        !binder->catalog) {
        return sql_error_set_at(binder->error, base->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "a base record other than NULL::table is not supported");
    }
    struct ast_relation name = {
        .schema = base->type->schema, .name = base->type->name, .position = base->type->position};
    const struct sql_table *table;
    TRY(bind_table(binder, &name, &table));
    sql_build_mention(binder->build, (struct sql_mention){SQL_MENTION_NAME, name.position,
                                                          .id = table->object.id});
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        struct bound_column field = {
            .name = column->name, .type = column->type, .domain = column->domain};
        if (sql_column_is_visible(column))
            BIND_APPEND(binder, out->fields, out->field_count, field);
    }
    return STATUS_OK;
}

static enum status fields_of_alias(struct binder *binder, const struct ast_from *from,
                                   struct bound_record *out) {
    TRY(bind_check_count(binder, from->alias_columns.count, "column definitions"));
    for (size_t i = 0; i < from->alias_columns.count; i++) {
        struct bound_column field = {.name = from->alias_columns.items[i]};
        TRY(bind_declared_type(binder, from->alias_types[i], &field.type, &field.domain));
        BIND_APPEND(binder, out->fields, out->field_count, field);
    }
    return STATUS_OK;
}

static const struct ast_from *object_source(struct arena *arena, const struct ast_from *from,
                                            const struct record_function *function) {
    const struct ast_expr *call = from->calls.items[0];
    struct ast_from *source = arena_dup(arena, from, sizeof(*from));
    struct ast_expr **object = ARENA_NEW(arena, struct ast_expr *);
    struct ast_type type = {.name = function->type};
    struct ast_expr node = {.kind = AST_CAST, .position = call->position};
    if (function->elements) {
        node.kind = AST_CALL;
        node.name = function->elements;
    } else {
        node.type = arena_dup(arena, &type, sizeof type);
    }
    node.args = (struct ast_exprs){&call->args.items[call->args.count - 1], 1};
    *object = arena_dup(arena, &node, sizeof node);
    source->calls.items = object;
    return source;
}

enum status bind_record(struct binder *binder, const struct ast_from *from,
                        struct bound_record *out) {
    const struct record_function *function = find_record_function(from);
    bool needs_list = function && !function->populates;
    *out = (struct bound_record){.source = from};
    if (needs_list != (from->alias_types != NULL)) {
        return sql_error_set_at(binder->error, from->position, SQLSTATE_SYNTAX_ERROR,
                                "a column definition list is %s for functions returning \"record\"",
                                needs_list ? "required" : "only allowed");
    }
    if (!function) return STATUS_OK;
    out->source = object_source(binder->arena, from, function);
    return needs_list ? fields_of_alias(binder, from, out)
                      : fields_of_table(binder, from->calls.items[0]->args.items[0], out);
}

enum status bind_record_fields(struct binder *binder, const struct bound_record *record) {
    struct sql_build *build = binder->build;
    struct bound_select *select = binder->block->select;
    const struct bound_output *outputs = select->outputs;
    select->outputs = NULL;
    select->output_count = 0;
    for (uint32_t i = 0; i < record->field_count; i++) {
        const struct bound_column *field = &record->fields[i];
        struct sql_expr *args[] = {sql_build_copy(build, outputs[0].expr),
                                   sql_build_string(build, slice_of_string(field->name), 0),
                                   sql_build_const(build, sql_datum_null(field->type.type), 0)};
        struct sql_expr *value;
        TRY(sql_build_function(build, SLICE_LITERAL("RECORD_FIELD"), args, 3,
                               (struct sql_call_options){0}, 0, &value, binder->error));
        /* The modifier is applied as in an assignment, which does not truncate. */
        TRY(sql_build_cast(build, value, SQL_TYPED(field->type.type), 0, &value, binder->error));
        TRY(sql_build_assignment(build, value, field->type, field->name, &value, binder->error));
        TRY(bind_domain(binder, field->domain, &value));
        bind_add_output(binder, value, field->name);
    }
    if (record->source->ordinality) bind_add_output(binder, outputs[1].expr, "ordinality");
    return STATUS_OK;
}
