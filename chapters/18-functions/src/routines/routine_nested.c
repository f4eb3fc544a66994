/* routine_nested.c - see routine_nested.h. */
#include "routine_nested.h"

#include <stdlib.h>

#include "routine_statements.h"
#include "sql_ast_access.h"
#include "sql_catalog_store.h"
#include "sql_database.h"
#include "sql_dml.h"
#include "sql_inner.h"
#include "sql_load.h"
#include "sql_path.h"
#include "sql_plugin_api.h"
#include "sql_run.h"

/* ---- what may be nested ---------------------------------------------------------------------- */

static bool is_query(const struct ast_statement *statement) {
    return sql_statement_is(statement, SQL_EXECUTABLE);
}

static bool may_nest(const struct ast_statement *statement) {
    const struct sql_statement_kind *kind = sql_statement_kind(statement);
    switch (statement->kind) {
    case AST_SET:
    case AST_RESET:
    case AST_SET_CONSTRAINTS:
    case AST_LOCK_TABLE:
    case AST_UNLISTEN:
        return true;
    case AST_DATABASE:
        return statement->global->action != AST_GLOBAL_CREATE &&
               statement->global->action != AST_GLOBAL_DROP;
    case AST_TABLES:
        return strcmp(statement->tables->command, "ANALYZE") == 0;
    case AST_PLUGIN:
        return routine_call_of(statement) || (!kind->describe && !kind->columns);
    default:
        return !statement->as_of && (is_query(statement) || (kind->flags & SQL_DDL));
    }
}

static bool changes_role(const struct ast_statement *statement) {
    if (statement->kind != AST_SET && statement->kind != AST_RESET) return false;
    const char *name = statement->variable->name;
    return sql_settings_is_role(name) || strcmp(name, "all") == 0;
}

static const char *name_of(const struct ast_statement *statement) {
    const struct sql_statement_kind *kind = sql_statement_kind(statement);
    const char *name = sql_statement_writes_as(statement);
    if (!name && kind->tag_of) name = kind->tag_of(statement);
    return name ? name : kind->tag[0] != '\0' ? kind->tag : "this statement";
}

static enum status check_kind(const struct routine_nested *nested, struct sql_error *error) {
    const struct ast_statement *statement = nested->prepared->statement;
    if (!may_nest(statement))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "%s is not supported in a function",
                             statement->as_of ? "AS OF SYSTEM TIME" : name_of(statement));
    if (nested->context->borrowed_roles > 0 && changes_role(statement))
        return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "cannot set parameter \"%s\" within security-definer function",
                             statement->variable->name);
    return STATUS_OK;
}

static bool writes(const struct sql_prepared *prepared) {
    return is_query(prepared->statement) &&
           (sql_plan_writes(prepared->plan->kind) || prepared->bound->write_count > 0);
}

static bool writes_only_temporary(const struct sql_prepared *prepared) {
    return writes(prepared) && prepared->bound->write_count == 0 &&
           sql_path_temporary_node(prepared->plan->write.table->object.schema) != 0;
}

static enum status authorize(const struct routine_nested *nested, struct sql_error *error) {
    struct sql_session *session = sql_session_of(nested->context);
    const struct sql_prepared *prepared = nested->prepared;
    const struct ast_statement *statement = prepared->statement;
    bool is_ddl = sql_statement_is(statement, SQL_DDL);
    if (!nested->is_volatile &&
        (!is_query(statement) || writes(prepared) || sql_statement_writes_as(statement)))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "%s is not allowed in a non-volatile function", name_of(statement));
    if (writes(prepared) || sql_statement_writes_as(statement))
        TRY(sql_modes_check(session, statement, writes(prepared), writes_only_temporary(prepared),
                            error));
    TRY(sql_statement_authorize(session, prepared, error));
    if (!is_ddl && !writes(prepared)) return STATUS_OK;
    return sql_database_prepare_write(nested->context, is_ddl,
                                      sql_statement_is(statement, SQL_GLOBAL), error);
}

/* ---- the statement around it ----------------------------------------------------------------- */

/* A bulk load writes past the transaction, so nothing else may touch its table meanwhile. */
static enum status check_not_loading(const struct sql_context *context,
                                     const struct bound_statement *bound, struct sql_error *error) {
    for (const struct sql_statement_frame *at = context->frame.outer; at; at = at->outer) {
        if (!at->load || at->load->state != SQL_LOAD_IN_PORTIONS) continue;
        const struct sql_table *table = at->load->writer->table;
        for (uint32_t i = 0; i < bound->access_count; i++) {
            if (sql_object_storage(bound->accesses[i].object) != sql_table_storage(table)) continue;
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "using table \"%s\" in a function during its bulk load is not "
                                 "supported",
                                 table->object.name);
        }
    }
    return STATUS_OK;
}

enum status routine_nested_begin(struct routine_nested *nested, struct sql_context *context,
                                 struct sql_prepared *prepared, bool is_volatile,
                                 struct sql_error *error) {
    *nested = (struct routine_nested){.context = context,
                                      .prepared = prepared,
                                      .is_volatile = is_volatile,
                                      .hides_rows = context->identity.hides_rows};
    sql_frame_push(context, &nested->outer);
    if (is_volatile) nested->snapshot = txn_snapshot_push(context->txn);
    sql_statement_go_on(context);
    TRY(check_kind(nested, error));
    TRY(sql_access_find_user_schema(context, error));
    TRY(sql_prepared_bind(sql_session_of(context), prepared, error));
    if (is_volatile && prepared->bound) TRY(check_not_loading(context, prepared->bound, error));
    if (writes(prepared) || sql_statement_writes_as(prepared->statement) ||
        prepared->statement->kind == AST_LOCK_TABLE)
        sql_frame_end_loose_reads(context);
    return authorize(nested, error);
}

void routine_nested_end(struct routine_nested *nested) {
    struct sql_context *context = nested->context;
    if (nested->is_volatile) txn_snapshot_pop(context->txn, nested->snapshot);
    sql_frame_pop(context, &nested->outer);
    context->identity.hides_rows |= nested->hides_rows;
}

/* ---- running --------------------------------------------------------------------------------- */

/* The number of the argument for each output, or the number of arguments if it has none. */
static const uint32_t *output_positions(const struct sql_prepared *call, struct arena *arena) {
    uint32_t *positions = ARENA_ARRAY(arena, uint32_t, call->column_count + 1);
    struct ast_exprs args = routine_call_of(call->statement)->args;
    for (size_t c = 0; c < call->column_count; c++) {
        const RoutineArgument *output = routine_called_by(call)->outputs[c];
        for (; positions[c] < args.count; positions[c]++) {
            const struct ast_expr *arg = args.items[positions[c]];
            if (arg->kind == AST_NAMED ? strcmp(arg->name, output->name) == 0
                                       : positions[c] == output->position)
                break;
        }
    }
    return positions;
}

static void describe(const struct sql_prepared *prepared, struct routine_rows *rows) {
    struct sql_result_column *columns =
        ARENA_ARRAY(rows->arena, struct sql_result_column, prepared->column_count + 1);
    for (size_t c = 0; c < prepared->column_count; c++) {
        columns[c].name = arena_strdup(rows->arena, prepared->columns[c].name);
        columns[c].type = prepared->columns[c].type;
        columns[c].collation = prepared->columns[c].collation;
        columns[c].domain = prepared->columns[c].domain;
    }
    *rows = (struct routine_rows){rows->arena, rows->keep, rows->limit, .columns = columns,
                                  .column_count = (uint32_t)prepared->column_count};
    rows->returns_rows = prepared->statement->kind == AST_SELECT || prepared->column_count > 0;
}

static void keep_row(struct routine_rows *rows, const struct sql_batch *batch, uint32_t at) {
    for (uint32_t c = 0; c < rows->column_count; c++) {
        size_t place = rows->count * rows->column_count + c;
        struct sql_datum value = sql_column_get(&batch->columns[c], at);
        value.type = rows->columns[c].type.type;
        ARENA_GROW(rows->arena, rows->values, place);
        rows->values[place] = sql_datum_dup(rows->arena, &value);
    }
}

static enum status collect(struct sql_run *run, uint64_t limit, struct routine_rows *rows,
                           struct sql_error *error) {
    while (limit == 0 || rows->count < limit) {
        const struct sql_batch *batch;
        TRY(sql_run_next(run, limit == 0 ? 0 : limit - rows->count, &batch, error));
        if (sql_batch_rows(batch) == 0) break;
        for (uint32_t i = 0; i < sql_batch_rows(batch); i++, rows->count++)
            if (rows->count < rows->keep) keep_row(rows, batch, sql_selected(batch->selection, i));
        TRY(sql_arena_check(rows->arena, error));
    }
    return STATUS_OK;
}

static enum status read_rows(struct sql_context *context,
                             const struct sql_execution_request *request, struct routine_rows *rows,
                             struct sql_error *error) {
    struct sql_run *run;
    TRY(sql_run_start(context, request, &run, error));
    enum status status = collect(run, rows->limit, rows, error);
    sql_run_free(run);
    return status;
}

static enum status write_rows(struct sql_context *context,
                              const struct sql_execution_request *request,
                              struct routine_rows *rows, struct sql_error *error) {
    struct sql_run *returned = NULL;
    uint64_t count = 0;
    enum status status = sql_dml_execute(context, request, &count, &returned, error);
    sql_catalog_view_keep(&context->catalog, &request->prepared->pins);
    if (status == STATUS_OK && returned) status = collect(returned, 0, rows, error);
    sql_run_free(returned);
    rows->count = count;
    return status;
}

static enum status run_query(struct sql_context *context,
                             const struct sql_execution_request *request, struct routine_rows *rows,
                             struct sql_error *error) {
    struct sql_execution_request custom;
    TRY(sql_custom_plan(sql_session_of(context), request, &custom, error));
    if (custom.prepared) request = &custom;
    enum status status =
        (writes(request->prepared) ? write_rows : read_rows)(context, request, rows, error);
    if (custom.prepared) sql_prepared_release(custom.prepared);
    return status;
}

/* To SET LOCAL and LOCK TABLE, a function is a transaction block. A statement that stores the rows
 * of a query, such as CREATE TABLE AS, counts them in its tag. */
static enum status run_utility(struct sql_context *context,
                               const struct sql_execution_request *request, uint64_t *count,
                               struct sql_error *error) {
    const struct ast_statement *statement = request->prepared->statement;
    enum transaction_state state = context->state;
    char tag[SQL_TAG_MAX] = "";
    bool suspended = false;
    if (statement->kind == AST_SET && statement->variable->local && state == TRANSACTION_IDLE)
        context->state = TRANSACTION_OPEN;
    enum status status =
        sql_statement_dispatch(sql_session_of(context), request, &suspended, tag, error);
    if (strncmp(tag, "SELECT ", strlen("SELECT ")) == 0) *count = context->frame.tag_rows;
    context->state = state;
    context->epoch++;
    return status;
}

enum status routine_nested_run(struct routine_nested *nested, const struct sql_datum *values,
                               struct routine_rows *rows, struct sql_error *error) {
    struct sql_context *context = nested->context;
    struct sql_execution_request request = {.prepared = nested->prepared,
                                            .values = values,
                                            .memory = rows->arena->budget,
                                            .max_rows = rows->limit};
    if (!nested->is_volatile && context->running) request.since = &context->running->since;
    for (size_t c = 0; c < nested->prepared->column_count; c++) {
        if (nested->prepared->columns[c].is_record && rows->keep > 0 && !rows->prints_records)
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "using a row as a whole is not supported here");
    }
    describe(nested->prepared, rows);
    if (routine_call_of(nested->prepared->statement))
        rows->positions = output_positions(nested->prepared, rows->arena);
    else if (!is_query(nested->prepared->statement))
        return run_utility(context, &request, &rows->count, error);
    return run_query(context, &request, rows, error);
}
