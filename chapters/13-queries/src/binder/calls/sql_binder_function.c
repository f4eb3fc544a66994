/* sql_binder_function.c - functions that return rows: in FROM, and where they may not stand.
 *
 * FROM f(t.a) is FROM LATERAL (SELECT * FROM f(t.a)): the function is the only relation of a block
 * of its own, which is asked with what the arguments take from the relations before it. */
#include "sql_binder_internal.h"
#include "sql_row_call.h"

static const char *const in_from = "functions in FROM";

/* ---- where they may stand -------------------------------------------------------------------- */

const struct sql_expr *bound_find_rows(const struct sql_expr *expr) {
    if (sql_expr_returns_rows(expr)) return expr;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        const struct sql_expr *found = bound_find_rows(expr->args[i]);
        if (found != NULL) return found;
    }
    return NULL;
}

static enum status refuse_rows_below(struct binder *binder, const struct sql_expr *expr,
                                     const char *message) {
    const struct sql_expr *call = NULL;
    for (uint32_t i = 0; i < expr->arg_count && call == NULL; i++)
        call = bound_find_rows(expr->args[i]);
    if (call == NULL) return STATUS_OK;
    return sql_error_set_at(binder->error, call->position, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s",
                            message);
}

bool bound_returns_record(const struct sql_expr *call) {
    if (!sql_expr_returns_rows(call)) return false;
    const RoutineDescriptor *routine = sql_expr_routine(call);
    return routine ? routine->result_oid == SQL_RECORD_OID : call->call.function->column_count > 1;
}

enum status bind_check_padding(struct binder *binder, int position) {
    if (!binder->block->prints_set || binder->block->set_calls == 1) return STATUS_OK;
    return sql_error_set_at(binder->error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "a set of rows beside another set-returning function is not supported");
}

enum status bind_check_rows(struct binder *binder, const struct sql_expr *call) {
    const struct block *block = binder->block;
    const char *clause = block->clause != NULL ? block->clause : block->no_rows;
    if (block->may_fan_out) clause = NULL;
    if (bound_returns_record(call) && binder->nesting == block->row_nesting) {
        const RoutineDescriptor *routine = sql_expr_routine(call);
        if (routine && !routine->returns_set && !block->no_queries) return STATUS_OK;
    } else if (bound_returns_record(call) && clause != in_from) {
        return sql_error_set_at(binder->error, call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "the row that a function returns is not supported here");
    }
    binder->block->set_calls += sql_expr_returns_rows(call);
    TRY(bind_check_padding(binder, call->position));
    if (sql_expr_returns_rows(call) && clause != in_from)
        TRY(refuse_rows_below(binder, call,
                              "set-returning functions in arguments of others are not supported"));
    if (!sql_expr_returns_rows(call) || clause == NULL || clause == in_from) return STATUS_OK;
    return sql_error_set_at(binder->error, call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "set-returning functions are not allowed in %s", clause);
}

enum status bind_refuse_rows(struct binder *binder, const struct sql_expr *expr,
                             const char *message) {
    if (refuse_rows_below(binder, expr, message) == STATUS_OK) return STATUS_OK;
    sql_error_hint(
        binder->error,
        "You might be able to move the set-returning function into a LATERAL FROM item.");
    return STATUS_INVALID;
}

/* ---- in FROM --------------------------------------------------------------------------------- */

static void add_column(struct binder *binder, struct bound_relation *relation,
                       struct bound_column **columns, const char *name, enum sql_type type) {
    struct bound_column column = {.name = name, .type = SQL_TYPED(type)};
    BIND_APPEND(binder, *columns, relation->column_count, column);
    relation->columns = *columns;
}

/* The columns that a call returns. `name`: of one that has none of its own. */
static void add_columns(struct binder *binder, struct bound_relation *relation,
                        struct bound_column **columns, const struct sql_expr *call,
                        const char *name) {
    const struct sql_function *function = sql_expr_returns_rows(call) ? call->call.function : NULL;
    const RoutineDescriptor *routine = sql_expr_routine(call);
    if (routine && routine->n_outputs == 1 && routine->outputs[0]->name[0] != '\0')
        name = routine->outputs[0]->name;
    if (function == NULL || function->columns == NULL) {
        add_column(binder, relation, columns, name, call->type);
        (*columns)[relation->column_count - 1].collation = sql_expr_collation(call);
        (*columns)[relation->column_count - 1].domain = call->domain;
        return;
    }
    for (uint32_t i = 0; i < function->column_count; i++) {
        add_column(binder, relation, columns, function->columns[i].name, function->columns[i].type);
        if (routine)
            (*columns)[relation->column_count - 1] =
                ((const struct stored_function *)function)->columns[i];
    }
}

/* When the result table's columns change, aliases keep their old names. The aliases cannot be
 * edited if they also cover other columns. */
static void mention_result(struct binder *binder, const struct ast_from *from,
                           const RoutineDescriptor *routine) {
    if (!routine || routine->result_table == 0) return;
    int position = from->calls.count == 1 && !from->ordinality ? from->alias_position : -1;
    sql_build_mention(binder->build,
                      (struct sql_mention){SQL_MENTION_RESULT, position, routine->result_table,
                                           .name = from->alias ? NULL : routine->name});
}

void bind_polymorphic_column(struct binder *binder, struct sql_expr *call) {
    if (!bound_returns_record(call) || call->call.function->columns->type != SQL_ANYELEMENT) return;
    struct sql_function function = *call->call.function;
    struct sql_rows_column *columns =
        arena_dup(binder->arena, function.columns, function.column_count * sizeof(*columns));
    columns[0].type = call->type;
    function.columns = columns;
    call->call.function = arena_dup(binder->arena, &function, sizeof function);
}

/* Two built-in functions have a form with several columns for FROM. */
static enum status bind_from_call(struct binder *binder, const struct ast_expr *call,
                                  struct sql_expr **out) {
    struct ast_expr called = *call;
    bool expands = call->kind == AST_CALL && strcmp(call->name, "_pg_expandarray") == 0 &&
                   binder->build->objects;
    if (call->kind == AST_CALL && strcmp(call->name, "aclexplode") == 0) called.name = "ACLEXPLODE";
    if (expands) called.name = "PG_EXPANDARRAY";
    TRY(bind_expr_in(binder, &called, in_from, out));
    bind_polymorphic_column(binder, *out);
    return STATUS_OK;
}

static enum status bind_calls(struct binder *binder, const struct ast_from *from,
                              struct bound_relation *relation) {
    struct bound_column *columns = NULL;
    relation->calls = ARENA_ARRAY(binder->arena, struct sql_expr *, from->calls.count);
    for (size_t i = 0; i < from->calls.count; i++) {
        const struct ast_expr *call = from->calls.items[i];
        struct sql_expr **bound = &relation->calls[relation->call_count++];
        TRY(bind_from_call(binder, call, bound));
        TRY(refuse_rows_below(binder, *bound,
                              "set-returning functions must appear at top level of FROM"));
        TRY(sql_build_output(binder->build, *bound, bound, binder->error));
        mention_result(binder, from, sql_expr_routine(*bound));
        bool alias = from->alias != NULL && from->calls.count == 1;
        if (alias && strcmp(from->alias, SQL_ROW_CALL_ALIAS) == 0)
            bind_omit_null_row(binder, *bound);
        add_columns(binder, relation, &columns, *bound,
                    alias ? from->alias : bind_output_name(call));
    }
    if (from->ordinality) add_column(binder, relation, &columns, "ordinality", SQL_INT8);
    return STATUS_OK;
}

/* pg_show_all_settings() is another name for pg_settings. NOT_FOUND for other functions. */
static enum status bind_settings(struct binder *binder, const struct ast_from *from,
                                 const char *alias, struct bound_relation *out) {
    const struct ast_expr *call = from->calls.items[0];
    const struct ast_relation view = {.schema = "pg_catalog", .name = "pg_settings"};
    const struct sql_table *table;
    if (from->calls.count > 1 || from->ordinality || call->kind != AST_CALL || !binder->catalog ||
        call->of_procedure || call->args.count > 0 ||
        strcmp(call->name, "pg_show_all_settings") != 0 ||
        (call->schema && strcmp(call->schema, view.schema) != 0))
        return STATUS_NOT_FOUND;
    TRY(bind_table(binder, &view, &table));
    *out = bound_table_relation(binder, table, alias);
    return STATUS_OK;
}

enum status bind_function(struct binder *binder, const struct ast_from *from,
                          struct bound_relation *out) {
    static const struct ast_expr star = {.kind = AST_STAR, .depth = 1};
    struct block *around = binder->block;
    struct block *block = ARENA_NEW(binder->arena, struct block);
    const char *name = from->alias != NULL ? from->alias : bind_output_name(from->calls.items[0]);
    struct bound_relation relation = {
        .kind = BOUND_FUNCTION, .name = name, .ordinality = from->ordinality};
    struct bound_record record;
    enum status status = bind_settings(binder, from, name, out);
    if (status != STATUS_NOT_FOUND) return status;
    TRY(bind_record(binder, from, &record));
    if (!from->alias)
        sql_build_mention(binder->build, (struct sql_mention){SQL_MENTION_OUTPUT,
                                                              from->alias_position, .name = name});
    block->select = ARENA_NEW(binder->arena, struct bound_select);
    block->around = around;
    block->in_from = true;
    binder->block = block;
    status = bind_calls(binder, record.source, &relation);
    if (status == STATUS_OK) status = scope_of_relation(binder, relation, NULL, &block->scope);
    if (status == STATUS_OK) status = bind_star(binder, &star);
    if (status == STATUS_OK && record.fields) status = bind_record_fields(binder, &record);
    binder->block = around;
    block->select->visible_count = block->select->output_count;
    if (status == STATUS_OK) *out = bound_subquery_relation(binder, block->select, name);
    out->scalar =
        relation.column_count == 1 && !record.fields && !bound_returns_record(relation.calls[0]);
    return status;
}
