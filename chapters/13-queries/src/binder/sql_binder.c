/* sql_binder.c - binds a statement: dispatch, and what concerns the statement as a whole.
 *
 * The binder's parts: sql_binder_scope.c (names), _expr.c (expressions), _select.c (queries),
 * _group.c (ORDER BY, GROUP BY), _dml.c, _ddl.c and _index.c. */
#include "sql_binder.h"

#include "sql_binder_internal.h"
#include "sql_expect.h"
#include "sql_routine.h"

static enum status bind_copied_query(struct binder *binder, const struct ast_statement *query,
                                     struct bound_statement *out) {
    uint32_t count;
    TRY(bind_with(binder, query->with));
    TRY(bind_kind(binder, query, out));
    (void)bound_statement_columns(binder->arena, out, &count);
    if (count > 0 || query->kind == AST_SELECT) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "COPY query must have a RETURNING clause");
}

static enum status bind_regtype_results(struct binder *binder, const struct ast_select *select,
                                        struct bound_select *bound) {
    for (size_t i = 0; i < select->target_count && select->target_count == bound->visible_count;
         i++) {
        struct bound_output *output = &bound->outputs[i];
        TRY(bind_as_regtype(binder, select->targets[i].value, &output->expr));
        if (output->expr->type == SQL_REGTYPE) output->column.type = SQL_TYPED(SQL_REGTYPE);
    }
    return STATUS_OK;
}

enum status bind_kind(struct binder *binder, const struct ast_statement *statement,
                      struct bound_statement *out) {
    out->kind = statement->kind;
    switch (statement->kind) {
    case AST_SELECT:
        TRY(bind_select(binder, statement->select, 0, &out->select));
        TRY(bind_check_records(binder, out->select));
        return bind_regtype_results(binder, statement->select, out->select);
    case AST_INSERT:
        return bind_insert(binder, statement->insert, &out->insert);
    case AST_UPDATE:
        return bind_update(binder, statement->update, &out->update);
    case AST_DELETE:
        return bind_delete(binder, statement->delete_, &out->delete_);
    case AST_COPY:
        if (statement->copy->query == NULL) return bind_copy(binder, statement->copy, out);
        return bind_copied_query(binder, statement->copy->query, out);
    case AST_CREATE_INDEX:
        return bind_create_index(binder, statement->create_index, &out->create_index);
    default:
        SQL_EXPECT(statement->kind == AST_CREATE_TABLE, binder->error);
        return bind_create_table(binder, statement->create_table, &out->create_table);
    }
}

enum status sql_bind(struct sql_build *build, const struct sql_catalog *catalog,
                     const struct ast_statement *statement, struct bound_statement **out,
                     struct sql_error *error) {
    struct binder binder = {.build = build,
                            .arena = build->arena,
                            .catalog = catalog,
                            .error = error,
                            .nodes_left = BIND_NODES_MAX};
    *out = ARENA_NEW(build->arena, struct bound_statement);
    (*out)->build = build;
    if (statement->kind == AST_SELECT && build->for_client)
        binder.final_targets = statement->select->targets;
    TRY(bind_with(&binder, statement->with));
    TRY(bind_kind(&binder, statement, *out));
    (*out)->subqueries = binder.subqueries;
    (*out)->subquery_count = binder.subquery_count;
    (*out)->effects = binder.effects.level;
    (*out)->calls_volatile_routine = binder.calls_volatile_routine;
    (*out)->calls_set_config = binder.effects.calls_set_config;
    (*out)->accesses = binder.accesses;
    (*out)->access_count = binder.access_count;
    (*out)->writes = binder.writes;
    (*out)->write_count = binder.write_count;
    TRY(sql_build_check_params(build, error));
    return sql_arena_check(build->arena, error);
}

const struct bound_column *bound_statement_columns(struct arena *arena,
                                                   const struct bound_statement *statement,
                                                   uint32_t *count) {
    const struct bound_select *select = statement->kind == AST_SELECT ? statement->select
                                        : statement->kind == AST_INSERT
                                            ? statement->insert->returning
                                        : statement->kind == AST_UPDATE ? statement->update->rows
                                        : statement->kind == AST_DELETE ? statement->delete_->rows
                                                                        : NULL;
    *count = 0;
    if (select == NULL) return NULL;
    struct bound_column *columns =
        ARENA_ARRAY(arena, struct bound_column, select->visible_count + 1);
    for (uint32_t i = 0; i < select->visible_count; i++)
        columns[i] = select->outputs[i].column;
    *count = select->visible_count;
    return columns;
}

enum status bind_check_new_name(struct binder *binder, const char *name, int position) {
    if (!binder->build->below_level_10 || binder->view) return STATUS_OK;
    return sql_error_set_at(binder->error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "%s needs feature level 10: run `cairn cluster upgrade` once every "
                            "node has this release",
                            name);
}

enum status bind_check_count(struct binder *binder, size_t count, const char *what) {
    if (count <= BIND_LIST_MAX) return sql_arena_check(binder->arena, binder->error);
    return sql_error_set(binder->error, SQLSTATE_STATEMENT_TOO_COMPLEX,
                         "a statement can have at most %d %s", BIND_LIST_MAX, what);
}

void bind_require(struct binder *binder, const struct sql_object *object, uint32_t privileges) {
    const struct sql_variables *variables = binder->build->variables;
    bool named = !binder->build->stored_text && !(variables && variables->is_stored);
    /* As in PostgreSQL, the invoker is the current role, even beneath an ordinary view. */
    const struct sql_table *view =
        binder->view && !binder->view->security_invoker ? binder->view : NULL;
    for (uint32_t i = binder->access_count; i > 0; i--) {
        struct bound_access *known = &binder->accesses[i - 1];
        if (known->object != object || known->view != view) continue;
        known->privileges |= privileges;
        known->named |= named;
        return;
    }
    struct bound_access access = {object, view, privileges, named};
    BIND_APPEND(binder, binder->accesses, binder->access_count, access);
}
