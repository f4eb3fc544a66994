/* sql_cursor.c - prepared statements and cursors by their names. */
#include "sql_cursor.h"

#include <inttypes.h>
#include <stdio.h>

#include "mem.h"
#include "sql_access.h"
#include "sql_custom_plan.h"
#include "sql_history.h"
#include "sql_locking_query.h"
#include "sql_parser.h"
#include "sql_portal.h"
#include "sql_run.h"
#include "sql_statement.h"
#include "sql_transaction.h"

/* ---- prepared statements --------------------------------------------------------------------- */

static enum status find_prepared(struct sql_session *session, const char *name,
                                 struct sql_prepared **out, struct sql_error *error) {
    *out = sql_session_prepared(session, name);
    if (*out != NULL) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_INVALID_STATEMENT_NAME,
                        "prepared statement \"%s\" does not exist", name);
    return sql_error_routine(error, "FetchPreparedStatement");
}

/* The part that gets a name, with a tree of its own: the script's is gone when it has run. */
static enum status keep_inner(struct sql_session *session, const struct sql_prepared *outer,
                              const char *name, struct sql_prepared **out,
                              struct sql_error *error) {
    const struct ast_statement *whole = outer->statement;
    struct sql_prepared *prepared =
        sql_prepared_new(&session->context, &session->context.memory, name);
    struct ast_script script;
    struct slice text = arena_dup_slice(&prepared->syntax, whole->text);
    *out = prepared;
    prepared->source = text;
    prepared->created_us = session->context.clock.statement_us;
    prepared->from_sql = true;
    TRY(sql_parse(&prepared->syntax, text, &script, error));
    const struct ast_named *named = script.statements[0]->named;
    uint32_t *oids = ARENA_ARRAY(&prepared->syntax, uint32_t, named->type_count + 1);
    struct sql_build build = {.arena = &prepared->syntax, .objects = &session->context.objects};
    TRY(sql_bind_types_in(&build, named->types, named->type_count, oids, error));
    prepared->statement = named->statement;
    prepared->type_oids = oids;
    prepared->type_count = (uint32_t)named->type_count;
    if (whole->kind == AST_DECLARE) { /* it has the parameters of the DECLARE, and no others */
        prepared->simple = true;
        prepared->for_cursor = !named->scroll && !named->hold;
        prepared->type_count = outer->type_count;
        prepared->type_oids =
            arena_dup(&prepared->syntax, outer->type_oids, outer->type_count * sizeof(*oids));
    }
    return sql_prepared_bind(session, prepared, error);
}

enum status sql_command_prepare(struct sql_command *command) {
    struct sql_session *session = command->session;
    const char *name = command->statement->named->name;
    struct sql_prepared *prepared;
    enum status status =
        keep_inner(session, command->request->prepared, name, &prepared, command->error);
    if (status == STATUS_OK) status = sql_prepared_check_name(session, name, command->error);
    if (status == STATUS_OK)
        sql_prepared_add(session, prepared);
    else
        sql_prepared_release(prepared);
    return status;
}

enum status sql_command_deallocate(struct sql_command *command) {
    struct sql_session *session = command->session;
    const char *name = command->statement->named->name;
    struct sql_prepared *prepared;
    if (name == NULL) {
        sql_set_tag(command->tag, "DEALLOCATE ALL");
        sql_prepared_close_all(session);
        return STATUS_OK;
    }
    TRY(find_prepared(session, name, &prepared, command->error));
    sql_session_close_prepared(session, name);
    return STATUS_OK;
}

/* Enum labels and the names of objects mean what they meant at the time that the statement reads.
 * That time may depend on the other arguments. */
static bool is_historical_argument(const struct sql_prepared *prepared, size_t i) {
    enum sql_type type = prepared->build.param_types[i];
    return prepared->statement->as_of != NULL && (sql_type_enum(type) || sql_type_has_names(type));
}

/* Evaluates either the historical arguments or the others, and adds them to request->values. */
static enum status evaluate_arguments(struct sql_session *session,
                                      const struct sql_execution_request *execute, bool historical,
                                      struct arena *arena, struct sql_execution_request *request,
                                      struct sql_error *error) {
    const struct sql_prepared *prepared = request->prepared;
    struct sql_eval_context context = sql_run_eval_context(&session->context, execute, arena);
    struct sql_build build = {.arena = arena,
                              .clock = &session->context.clock,
                              .objects = &session->context.objects,
                              .locale = session->context.catalog.locale,
                              .answers = sql_server_answers(session->context.server),
                              .params_fixed = true};
    struct ast_exprs all = execute->prepared->statement->named->args;
    struct ast_exprs chosen = {ARENA_ARRAY(arena, struct ast_expr *, all.count + 1), all.count};
    struct sql_expr **args = ARENA_ARRAY(arena, struct sql_expr *, all.count + 1);
    struct sql_datum *values = ARENA_ARRAY(arena, struct sql_datum, all.count + 1);
    for (size_t i = 0; i < all.count; i++) {
        chosen.items[i] = is_historical_argument(prepared, i) == historical ? all.items[i] : NULL;
        values[i] =
            historical ? request->values[i] : sql_datum_null(prepared->build.param_types[i]);
    }
    TRY(sql_bind_arguments(&build, &chosen, prepared->build.param_types, args, error));
    for (size_t i = 0; i < all.count; i++)
        TRY(sql_access_check_names(&session->context, NULL, chosen.items[i], error));
    for (size_t i = 0; i < all.count; i++)
        if (chosen.items[i] != NULL) TRY(sql_expr_eval_datum(args[i], &context, &values[i], error));
    request->values = values;
    return STATUS_OK;
}

enum status sql_execute_resolve(struct sql_session *session,
                                const struct sql_execution_request *execute, struct arena *arena,
                                struct sql_execution_request *out, struct sql_error *error) {
    const struct ast_named *named = execute->prepared->statement->named;
    struct sql_prepared *prepared;
    TRY(find_prepared(session, named->name, &prepared, error));
    /* The protocol prepares anything: also nothing, an EXECUTE of itself, or its own end. */
    const struct ast_statement *inner = prepared->statement;
    if (!inner || !sql_statement_is(inner, SQL_EXECUTABLE)) {
        return sql_error_set(
            error, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "EXECUTE of other statements than queries and writes is not supported");
    }
    size_t count = sql_prepared_parameter_count(prepared);
    if (count != named->args.count) {
        (void)sql_error_set(error, SQLSTATE_SYNTAX_ERROR,
                            "wrong number of parameters for prepared statement \"%s\"",
                            named->name);
        sql_error_detail(error, "Expected %zu parameters but got %zu.", count, named->args.count);
        return STATUS_INVALID;
    }
    *out = (struct sql_execution_request){.prepared = prepared,
                                          .memory = execute->memory,
                                          .describe = execute->describe,
                                          .last = execute->last};
    if (execute->max_rows > 0 && !named->explain) {
        out->max_rows = execute->max_rows;
        out->portal = execute->portal;
        arena = &execute->portal->arena;
    }
    TRY(evaluate_arguments(session, execute, false, arena, out, error));
    if (inner->as_of == NULL) return STATUS_OK;
    TRY(sql_history_enter(session, out, error));
    return evaluate_arguments(session, execute, true, arena, out, error);
}

/* ---- cursors --------------------------------------------------------------------------------- */

static enum status find_cursor(struct sql_session *session, const char *name,
                               struct sql_portal **out, struct sql_error *error) {
    *out = sql_session_portal(session, name);
    if (*out != NULL && name[0] != '\0') return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_CURSOR_NAME, "cursor \"%s\" does not exist", name);
}

static enum status start_run(struct sql_session *session,
                             const struct sql_execution_request *request, struct sql_run **out,
                             struct sql_error *error) {
    struct sql_execution_request custom;
    TRY(sql_custom_plan(session, request, &custom, error));
    enum status status =
        sql_run_start(&session->context, custom.prepared ? &custom : request, out, error);
    if (custom.prepared) sql_prepared_release(custom.prepared);
    return status;
}

/* The cursor sees what there is now, whatever is written before it is asked for its first row. */
static enum status open_run(struct sql_session *session, struct sql_portal *portal, bool keep_all,
                            struct sql_error *error) {
    struct sql_execution_request request = {
        .prepared = portal->prepared, .values = portal->values, .memory = &portal->memory};
    if (portal->prepared->bound->write_count > 0) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "DECLARE CURSOR must not contain data-modifying statements in WITH");
    }
    request.max_rows = keep_all ? 0 : 1; /* FETCH may stop after any row */
    TRY(sql_statement_authorize(session, request.prepared, error));
    TRY(start_run(session, &request, &portal->run, error));
    if (keep_all) return sql_run_keep_all(portal->run, error);
    const struct bound_statement *bound = request.prepared->bound;
    if (bound->effects != SQL_EFFECTS_NONE || sql_query_locks_rows(bound)) /* left to FETCH */
        return sql_statement_take_snapshot(&session->context, portal->run, error);
    TRY(sql_run_look(portal->run, error));
    TRY(sql_statement_check(&session->context, error)); /* a FETCH cannot be repeated */
    sql_run_suspend(portal->run);
    return STATUS_OK;
}

enum status sql_command_declare(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_named *named = command->statement->named;
    struct sql_prepared *prepared;
    struct sql_portal *portal;
    if (session->context.state == TRANSACTION_IDLE && !named->hold) {
        return sql_error_set(command->error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                             "DECLARE CURSOR can only be used in transaction blocks");
    }
    const struct ast_select *query = named->statement->select;
    if ((named->hold || named->scroll) && query->lock_count > 0) {
        (void)sql_error_set(
            command->error, SQLSTATE_FEATURE_NOT_SUPPORTED, "DECLARE %s ... %s is not supported",
            named->hold ? "CURSOR WITH HOLD" : "SCROLL CURSOR", sql_lock_clause(&query->locks[0]));
        sql_error_detail(command->error, "%s cursors must be READ ONLY.",
                         named->hold ? "Holdable" : "Scrollable");
        return STATUS_INVALID;
    }
    if (sql_session_portal(session, named->name) != NULL) {
        return sql_error_set(command->error, "42P03", "cursor \"%s\" already exists", named->name);
    }
    enum status status =
        keep_inner(session, command->request->prepared, "", &prepared, command->error);
    if (status == STATUS_OK)
        status = sql_session_bind(session, named->name, prepared, command->request->values, &portal,
                                  command->error);
    sql_prepared_release(prepared); /* the portal has it */
    TRY(status);
    portal->keeps_all = named->scroll || named->hold;
    portal->hold = named->hold;
    portal->declared = true;
    status = open_run(session, portal, portal->keeps_all, command->error);
    if (status != STATUS_OK) sql_session_close_portal(session, named->name);
    return status;
}

enum status sql_command_close(struct sql_command *command) {
    struct sql_session *session = command->session;
    const char *name = command->statement->named->name;
    struct sql_portal *portal;
    if (name == NULL) {
        sql_set_tag(command->tag, "CLOSE CURSOR ALL");
        sql_portals_close(session, SQL_PORTALS_DECLARED);
        return STATUS_OK;
    }
    if (command->request->portal && strcmp(name, command->request->portal->name) == 0)
        return sql_error_set(command->error, "24000", "cannot drop active portal \"%s\"", name);
    TRY(find_cursor(session, name, &portal, command->error));
    sql_session_close_portal(session, name);
    return STATUS_OK;
}

/* ---- FETCH and MOVE -------------------------------------------------------------------------- */

/* Up to `limit` rows from where the run stands. `give`: to the client. */
static enum status go_on(struct sql_session *session, struct sql_run *run, uint64_t limit,
                         bool give, uint64_t *count, struct sql_error *error) {
    while (*count < limit) {
        const struct sql_batch *rows;
        TRY(sql_run_next(run, limit - *count, &rows, error));
        if (sql_batch_rows(rows) == 0) return STATUS_OK;
        *count += sql_batch_rows(rows);
        if (give) TRY(sql_give_rows(&session->context, rows, error));
    }
    return STATUS_OK;
}

/* Rows are numbered from 1; 0 stands before them, and `end` behind. */
static enum status scroll(struct sql_session *session, struct sql_portal *portal,
                          const struct ast_named *fetch, bool give, uint64_t *count,
                          struct sql_error *error) {
    int64_t end = (int64_t)sql_run_kept_rows(portal->run) + 1;
    int64_t here = portal->at, rows = fetch->rows;
    bool one = fetch->fetch != AST_FETCH_ON || rows == 0;
    int64_t base = fetch->fetch != AST_FETCH_ROW ? here : rows < 0 ? end : 0;
    int64_t to = rows > end - base ? end : rows < -base ? 0 : base + rows;
    portal->at = to;
    if (!one && rows > 0) {
        sql_run_seek(portal->run, (uint32_t)here);
        return here == end ? STATUS_OK
                           : go_on(session, portal->run, (uint64_t)(to - here), give, count, error);
    }
    for (int64_t row = one ? to : here - 1; row >= to && row > 0 && row < end; row--) {
        sql_run_seek(portal->run, (uint32_t)row - 1);
        TRY(go_on(session, portal->run, *count + 1, give, count, error));
    }
    return STATUS_OK;
}

/* A cursor that keeps no rows gets to a later one by passing over those in between. */
static enum status advance(struct sql_session *session, struct sql_portal *portal,
                           const struct ast_named *fetch, bool give, uint64_t *count,
                           struct sql_error *error) {
    int64_t rows = fetch->rows - (fetch->fetch == AST_FETCH_ROW ? portal->at : 0);
    bool is_on_row = portal->at > 0 && !portal->at_end;
    bool rewinds = fetch->fetch == AST_FETCH_ROW && portal->at > 0;
    if (rows == 0 && !rewinds && !(give && is_on_row)) { /* it needs no row again */
        *count = is_on_row;
        return STATUS_OK;
    }
    if (rows <= 0) {
        (void)sql_error_set(error, "55000", "cursor can only scan forward");
        sql_error_hint(error, "Declare it with SCROLL option to enable backward scan.");
        return STATUS_INVALID;
    }
    uint64_t wanted = fetch->fetch == AST_FETCH_ON ? (uint64_t)rows : 1, passed = 0;
    sql_run_resume(portal->run);
    enum status status =
        go_on(session, portal->run, (uint64_t)rows - wanted, false, &passed, error);
    if (status == STATUS_OK) status = go_on(session, portal->run, wanted, give, count, error);
    portal->failed = status != STATUS_OK;
    TRY(status);
    sql_run_suspend(portal->run);
    portal->at += (int64_t)(passed + *count);
    portal->at_end = *count < wanted;
    return STATUS_OK;
}

enum status sql_command_fetch(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_statement *statement = command->statement;
    const struct ast_named *named = statement->named;
    bool give = statement->kind == AST_FETCH;
    uint64_t count = 0;
    struct sql_portal *portal;
    TRY(find_cursor(session, named->name, &portal, command->error));
    if (portal->run == NULL || portal->failed)
        return sql_error_set(command->error, "55000", "portal \"%s\" cannot be run", named->name);
    if (give && command->request->describe)
        TRY(sql_give_columns(&session->context, portal->prepared, command->error));
    TRY((portal->keeps_all ? scroll : advance)(session, portal, named, give, &count,
                                               command->error));
    sql_set_counted_tag(&session->context, command->tag, give ? "FETCH" : "MOVE", count);
    return STATUS_OK;
}
