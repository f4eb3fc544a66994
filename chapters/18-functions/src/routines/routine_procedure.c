/* routine_procedure.c - CALL.
 *
 * CALL p(x) is planned as SELECT * FROM p(x). So it takes parameters, is authorized, is retried and
 * commits like any query that calls a volatile function. */
#include "routine_statements.h"
#include "sql_ast_walk.h"

const struct ast_expr *routine_call_of(const struct ast_statement *statement) {
    bool is_call = statement->kind == AST_PLUGIN && statement->plugin.row == &routine_call;
    return is_call ? statement->plugin.tree : NULL;
}

static bool is_subquery(const struct ast_expr *node) {
    return node->kind >= AST_SUBQUERY && node->kind <= AST_ALL;
}

static enum status describe_call(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error) {
    struct ast_expr call = *routine_call_of(prepared->statement), star = {.kind = AST_STAR};
    struct ast_from from = {AST_FROM_FUNCTION, .calls = {(struct ast_expr *[]){&call}, 1}};
    struct ast_select select = {.targets = &(struct ast_target){.value = &star},
                                .target_count = 1,
                                .from = (struct ast_from *[]){&from},
                                .from_count = 1};
    if (ast_expr_any(&call, is_subquery))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "cannot use subquery in CALL argument");
    call.of_procedure = true;
    TRY(sql_describe_as(session, prepared, &(struct ast_statement){AST_SELECT, .select = &select},
                        error));
    prepared->column_count = routine_called_by(prepared)->n_outputs;
    return STATUS_OK;
}

const RoutineDescriptor *routine_called_by(const struct sql_prepared *call) {
    const struct bound_access *access = call->bound->accesses;
    while (!sql_object_routine(access->object) || !sql_object_routine(access->object)->procedure)
        access++;
    return sql_object_routine(access->object);
}

static enum status run_call(struct sql_command *command) {
    struct sql_execution_request request = *command->request;
    struct sql_command query = *command;
    request.describe &= request.prepared->column_count > 0;
    request.max_rows = 0; /* there is at most one */
    query.request = &request;
    TRY(sql_command_plan(&query));
    sql_set_tag(command->tag, "CALL");
    return STATUS_OK;
}

const struct sql_statement_kind routine_call = {"CALL", SQL_PLANNED | SQL_REPLANS, sql_rule_query,
                                                run_call, .describe = describe_call};
