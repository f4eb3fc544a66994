/* sql_binder_rules.c - what a table says about its rows: defaults, generated columns, CHECK.
 *
 * All are stored as text. What needs nothing but the row is bound when a descriptor is read; a
 * default, which may ask for the time or the user, for each statement. */
#include "sql_binder_internal.h"
#include "sql_lexer.h"
#include "sql_parser.h"
#include "sql_planner.h"
#include "sql_routine.h"

/* ---- over one row ---------------------------------------------------------------------------- */

enum status bind_over_row(struct binder *binder, const struct sql_table *table,
                          const struct ast_expr *expr, const char *clause, struct sql_expr **out) {
    struct block *outer = binder->block;
    struct block row = {.select = ARENA_NEW(binder->arena, struct bound_select),
                        .clause = clause,
                        .no_queries = true};
    binder->block = &row;
    enum status status =
        scope_of_relation(binder, bound_table_relation(binder, table, NULL), NULL, &row.scope);
    if (status == STATUS_OK) status = bind_expr(binder, expr, out);
    binder->block = outer;
    return status;
}

static bool names_object(const struct sql_expansions *expansions, uint64_t id) {
    for (size_t i = 0; i < expansions->mention_count; i++)
        if (expansions->mentions[i].kind == SQL_MENTION_NAME && expansions->mentions[i].id == id)
            return true;
    return false;
}

/* A table has copies only of the enum types that its columns have or its rules name. A literal that
 * takes its type from a stored function must therefore get a cast. */
static enum status cast_enum_literals(struct sql_build *build, struct sql_error *error) {
    struct sql_expansions *expansions = build->expansions;
    for (size_t i = 0; i < expansions->mention_count; i++) {
        const struct sql_mention *literal = &expansions->mentions[i];
        struct sql_enum_key key = {.type = sql_type_enum(literal->value.type)};
        const struct sql_enum *type;
        struct buf text = BUF_INIT;
        if (literal->kind != SQL_MENTION_LITERAL || !key.type ||
            names_object(expansions, literal->id))
            continue;
        TRY(sql_build_find_enum(build, key, &type, error));
        if (!literal->value.is_null) sql_datum_print(&literal->value, NULL, &text);
        const char *value =
            literal->value.is_null ? "NULL" : sql_quote_literal(build->arena, buf_slice(&text));
        const char *cast = arena_printf(build->arena, "%s::%s%s", value,
                                        sql_quote_qualified(build->arena, type->schema, type->name),
                                        key.type == literal->value.type ? "" : "[]");
        sql_expansions_add(build->arena, expansions,
                           (struct sql_expansion){literal->position, 1, cast, false});
        buf_deinit(&text);
    }
    return STATUS_OK;
}

enum status bind_kept_text(const struct binder *binder, const struct sql_table *table,
                           struct slice written, const char **out) {
    struct sql_expansions expansions = {.is_stored = true, .of_rule = true};
    struct sql_build build = *binder->build;
    struct binder again = *binder;
    struct ast_expr *parsed = NULL;
    struct sql_expr *ignored = NULL;
    build.expansions = &expansions;
    again.build = &build;
    TRY(sql_parse_expression(binder->arena, written, &parsed, binder->error));
    TRY(bind_over_row(&again, table, parsed, "rules of a table", &ignored));
    if (again.routine_count > binder->routine_count) TRY(cast_enum_literals(&build, binder->error));
    return sql_expand(binder->arena, written, &expansions, out, binder->error);
}

enum status sql_bind_accesses(struct sql_build *build, const struct sql_table *table,
                              const struct ast_expr *expr, struct bound_statement *out,
                              struct sql_error *error) {
    static const struct sql_table no_columns = {.object.schema = "", .object.name = ""};
    struct binder binder = {
        .build = build, .arena = build->arena, .error = error, .nodes_left = BIND_NODES_MAX};
    struct sql_expr *ignored = NULL;
    TRY(bind_over_row(&binder, table ? table : &no_columns, expr, "rules of a table", &ignored));
    out->accesses = binder.accesses;
    out->access_count = binder.access_count;
    return STATUS_OK;
}

enum status bind_check_parenthesized_field(struct binder *binder, const struct ast_expr *expr) {
    const struct sql_expansions *expansions = binder->build->expansions;
    /* A rule is stored without qualifiers, and those of (old).a cannot be removed. */
    if (expr->kind == AST_COLUMN && expansions && expansions->of_rule)
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "selecting a field of a value is not supported here");
    return STATUS_OK;
}

/* ---- descriptors ----------------------------------------------------------------------------- */

static enum status bind_stored_value(struct arena *arena, const struct sql_table *table,
                                     struct sql_table_column *column, struct sql_error *error) {
    struct sql_build build = {.arena = arena, .params_fixed = true};
    build.enums = table->object.copies.enums;
    build.enum_count = table->object.copies.enum_count;
    struct sql_expr *value = NULL;
    TRY(sql_bind_table_expr(arena, table, column->default_text, column->answers,
                            "column generation expressions", &value, error));
    TRY(sql_build_assignment(&build, value, column->type, column->name, &value, error));
    TRY(sql_build_domain(&build, column->domain, &value, error));
    column->bound_value = value;
    return STATUS_OK;
}

enum status sql_bind_rules(struct arena *arena, struct sql_table *table, struct sql_error *error) {
    struct sql_table_column *columns =
        arena_dup(arena, table->columns, sizeof(*columns) * table->column_count);
    struct sql_table_check *checks =
        arena_dup(arena, table->checks, sizeof(*checks) * table->check_count);
    for (uint32_t i = 0; i < table->column_count; i++) {
        TRY(bind_qualify_uuid_calls(arena, table, &columns[i].default_text, error));
        if (columns[i].generation == AST_STORED)
            TRY(bind_stored_value(arena, table, &columns[i], error));
    }
    for (uint32_t i = 0; i < table->check_count; i++) {
        struct sql_expr *condition = NULL;
        TRY(bind_qualify_uuid_calls(arena, table, &checks[i].text, error));
        TRY(sql_bind_table_expr(arena, table, checks[i].text, checks[i].answers,
                                "check constraints", &condition, error));
        if (condition->type == SQL_UNKNOWN) /* CHECK ('false') */
            TRY(sql_build_boolean(&(struct sql_build){.arena = arena}, condition, "CHECK",
                                  &condition, error));
        checks[i].bound = condition;
    }
    table->columns = columns;
    table->checks = checks;
    return STATUS_OK;
}

/* ---- values that are not given --------------------------------------------------------------- */

static enum status bind_stored_default(struct binder *binder, const struct sql_table_column *column,
                                       struct sql_expr **out) {
    struct ast_expr *parsed = NULL;
    struct block *outer = binder->block;
    struct block alone = {
        .clause = "DEFAULT expressions", .no_columns = "DEFAULT expression", .no_queries = true};
    TRY(sql_parse_expression(binder->arena, slice_of_string(column->default_text), &parsed,
                             binder->error));
    binder->block = &alone;
    bool stored_text = binder->build->stored_text;
    binder->build->stored_text = !binder->build->expansions; /* else it is yet to be stored */
    enum status status = bind_expr(binder, parsed, out);
    binder->build->stored_text = stored_text;
    binder->block = outer;
    return status;
}

enum status bind_default(struct binder *binder, const struct sql_table_column *column,
                         struct sql_expr **out) {
    struct sql_expr *expr = sql_build_null(binder->build, 0);
    const struct sql_table_column *source = column;
    if (column->generation == AST_STORED) /* computed later, so no domain checks it now */
        return sql_build_assignment(binder->build, expr, column->type, column->name, out,
                                    binder->error);
    if (!column->default_text && column->domain)
        TRY(bind_domain_value(binder, column->domain, &source));
    if (source->default_text) TRY(bind_stored_default(binder, source, &expr));
    bool stored_text = binder->build->stored_text;
    /* A bare literal is read only now. */
    binder->build->stored_text |= source->default_text && !binder->build->expansions;
    enum status status = bind_column_value(binder, column, expr, out);
    binder->build->stored_text = stored_text;
    return status;
}

enum status sql_type_default(struct sql_build *build, const struct sql_table_column *column,
                             struct sql_expr **value, struct sql_error *error) {
    struct sql_typed type = column->type;
    if ((*value)->type != SQL_UNKNOWN) return STATUS_OK;
    if (type.type != SQL_INTERVAL) type.typmod = -1; /* INTERVAL DAY says what '1' counts */
    return sql_build_assignment(build, *value, type, column->name, value, error);
}

enum status bind_pin_default(struct binder *binder, struct sql_table_column *column) {
    struct sql_expr *value = NULL;
    if (column->default_text == NULL || column->generation != AST_DEFAULTED) return STATUS_OK;
    TRY(bind_stored_default(binder, column, &value));
    if (value->type != SQL_UNKNOWN) return STATUS_OK;
    TRY(sql_type_default(binder->build, column, &value, binder->error));
    column->default_text = sql_expr_text(binder->arena, value);
    return STATUS_OK;
}

enum status sql_bind_default(struct sql_build *build, const struct sql_table_column *column,
                             struct sql_expr **out, struct sql_error *error) {
    struct binder binder = {
        .build = build, .arena = build->arena, .error = error, .nodes_left = BIND_NODES_MAX};
    return bind_default(&binder, column, out);
}

enum status sql_bind_fill(struct sql_build *build, const struct sql_table *table, uint32_t place,
                          struct sql_expr **out, struct sql_error *error) {
    const struct sql_table_column *column = &table->columns[place];
    struct sql_expr *args[2] = {sql_build_column(build, 0, place, column->type, column->name, 0)};
    TRY(sql_bind_default(build, column, &args[1], error));
    return sql_build_function(build, SLICE_LITERAL("coalesce"), args, 2,
                              (struct sql_call_options){0}, 0, out, error);
}

enum status bind_check_assignable(struct binder *binder, const struct sql_table_column *column,
                                  bool insert) {
    bool stored = column->generation == AST_STORED;
    if (!stored && column->generation != AST_IDENTITY_ALWAYS) return STATUS_OK;
    (void)sql_error_set(binder->error, "428C9",
                        insert ? "cannot insert a non-DEFAULT value into column \"%s\""
                               : "column \"%s\" can only be updated to DEFAULT",
                        column->name);
    sql_error_detail(binder->error, "Column \"%s\" is %s.", column->name,
                     stored ? "a generated column"
                            : "an identity column defined as GENERATED ALWAYS");
    if (!stored && insert)
        sql_error_hint(binder->error, "Use OVERRIDING SYSTEM VALUE to override.");
    return STATUS_INVALID;
}
