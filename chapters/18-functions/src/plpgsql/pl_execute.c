/* pl_execute.c - runs a program's statements: blocks, branches, loops and INTO. */
#include "mem.h"
#include "pl_frame.h"
#include "routine_attempt.h"
#include "sql_array.h"

static pl_step execute;

static enum status execute_list(struct pl_frame *frame, struct pl_list list) {
    for (size_t i = 0; i < list.count && frame->flow == PL_GO_ON; i++)
        TRY(execute(frame, list.items[i]));
    return STATUS_OK;
}

/* Before each statement and each turn of a loop. Raft shares the thread, so others get to run. */
static enum status take_step(struct pl_frame *frame) {
    enum { STEPS_A_STATEMENT = 500 };
    arena_reset(&frame->scratch);
    (void)pace_step(arena_pace(&frame->values), STEPS_A_STATEMENT);
    return sql_arena_check(&frame->values, frame->error);
}

/* ---- blocks ---------------------------------------------------------------------------------- */

static const struct pl_branch *find_handler(const struct pl_statement *block,
                                            const char *sqlstate) {
    for (size_t b = 0; b < block->branch_count; b++) {
        const struct pl_branch *handler = &block->branches[b];
        for (size_t c = 0; c < handler->code_count; c++)
            if (routine_condition_matches(handler->codes[c], sqlstate)) return handler;
    }
    return NULL;
}

static enum status assign_text(struct pl_frame *frame, const struct pl_target *target,
                               const char *text) {
    return pl_assign(frame, target, sql_datum_text(SQL_TEXT, slice_of_string(text)));
}

static enum status run_handler(struct pl_frame *frame, const struct pl_statement *block,
                               const struct pl_branch *handler) {
    const struct sql_error *outer = frame->caught;
    struct sql_error *caught = mem_alloc(sizeof *caught);
    pl_locate_error(frame);
    *caught = *frame->error;
    sql_error_clear(frame->error);
    frame->failed = NULL;
    frame->caught = caught;
    enum status status = assign_text(frame, &block->targets[0], caught->sqlstate);
    if (status == STATUS_OK) status = assign_text(frame, &block->targets[1], caught->message);
    if (status == STATUS_OK) status = execute_list(frame, handler->body);
    frame->caught = outer;
    mem_free(caught);
    return status;
}

/* The body of a block with handlers is a savepoint. Variables are not rolled back. */
static enum status run_guarded(struct pl_frame *frame, const struct pl_statement *block) {
    TRY(routine_guard_begin(frame->context, frame->error));
    enum status status = execute_list(frame, block->body);
    const struct pl_branch *handler =
        status == STATUS_OK ? NULL : find_handler(block, frame->error->sqlstate);
    bool caught = handler != NULL;
    TRY(routine_guard_end(frame->context, status, &caught, frame->error));
    return caught && handler ? run_handler(frame, block, handler) : STATUS_OK;
}

static enum status run_block(struct pl_frame *frame, const struct pl_statement *block) {
    for (size_t i = 0; i < block->variable_count; i++)
        TRY(pl_initialize(frame, block->variables[i]));
    return block->branch_count > 0 ? run_guarded(frame, block) : execute_list(frame, block->body);
}

/* IF and CASE. */
static enum status run_branch(struct pl_frame *frame, const struct pl_statement *statement) {
    if (statement->query) TRY(pl_assign_query(frame, statement->targets, statement->query));
    for (size_t i = 0; i < statement->branch_count; i++) {
        const struct pl_branch *branch = &statement->branches[i];
        bool taken = true;
        if (branch->condition) TRY(pl_test(frame, branch->condition, &taken));
        if (taken) return execute_list(frame, branch->body);
    }
    if (statement->kind == PL_IF) return STATUS_OK;
    (void)sql_error_set(frame->error, "20000", "case not found");
    sql_error_hint(frame->error, "CASE statement is missing ELSE part.");
    return STATUS_INVALID;
}

/* ---- loops ----------------------------------------------------------------------------------- */

/* The loop goes on while frame->flow is PL_GO_ON. */
static enum status run_turn(struct pl_frame *frame, const struct pl_statement *loop) {
    TRY(execute_list(frame, loop->body));
    if (frame->flow == PL_REPEAT && frame->destination == loop) frame->flow = PL_GO_ON;
    if (frame->flow != PL_GO_ON) return STATUS_OK;
    pl_compact(frame);
    return take_step(frame);
}

static enum status run_loop(struct pl_frame *frame, const struct pl_statement *loop) {
    for (bool again = true; frame->flow == PL_GO_ON;) {
        if (loop->query) TRY(pl_test(frame, loop->query, &again));
        if (!again) break;
        TRY(run_turn(frame, loop));
    }
    return STATUS_OK;
}

static enum status run_for_integer(struct pl_frame *frame, const struct pl_statement *loop) {
    static const char *const names[] = {"lower bound", "upper bound", "BY value"};
    int64_t bounds[] = {0, 0, 1};
    bool found = false;
    for (size_t i = 0; i < loop->arg_count && i < ARRAY_LEN(bounds); i++) {
        struct sql_datum bound;
        TRY(pl_evaluate_as(frame, loop->args[i].value, SQL_INT4, &bound));
        if (bound.is_null)
            return sql_error_set(frame->error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                                 "%s of FOR loop cannot be null", names[i]);
        bounds[i] = bound.integer;
    }
    if (bounds[2] <= 0)
        return sql_error_set(frame->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "BY value of FOR loop must be greater than zero");
    int64_t sign = loop->reverse ? -1 : 1;
    for (int64_t i = bounds[0]; sign * i <= sign * bounds[1] && frame->flow == PL_GO_ON;
         i += sign * bounds[2]) {
        frame->slots[loop->targets[0].variable->slot] = pl_typed_value(sql_datum_int(SQL_INT4, i));
        found = true;
        TRY(run_turn(frame, loop));
    }
    pl_set_found(frame, found);
    return STATUS_OK;
}

/* The rows are read before the first turn, so the body may change their tables. */
static enum status loop_over_query(struct pl_frame *frame, const struct pl_statement *loop,
                                   struct arena *arena) {
    struct routine_rows rows = {.arena = arena, .keep = UINT64_MAX};
    TRY(pl_run_query(frame, loop, &rows));
    if (!rows.returns_rows)
        return sql_error_set(frame->error, "42P11", "cannot loop over a statement without rows");
    struct pl_shape shape = pl_shape_of(rows.columns, rows.column_count);
    if (rows.count == 0) TRY(pl_assign_row(frame, loop, shape, NULL));
    for (uint64_t i = 0; i < rows.count && frame->flow == PL_GO_ON; i++) {
        TRY(pl_assign_row(frame, loop, shape, rows.values + i * rows.column_count));
        TRY(run_turn(frame, loop));
    }
    pl_set_found(frame, rows.count > 0);
    return STATUS_OK;
}

static enum status loop_over_array(struct pl_frame *frame, const struct pl_statement *loop,
                                   struct arena *arena) {
    struct sql_datum value;
    struct sql_array array;
    TRY(pl_evaluate(frame, loop->query, &value));
    if (value.is_null)
        return sql_error_set(frame->error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "FOREACH expression must not be null");
    if (!sql_type_is_array(value.type))
        return sql_error_set(frame->error, SQLSTATE_DATATYPE_MISMATCH,
                             "FOREACH expression must yield an array, not type %s",
                             sql_type_info(value.type)->format_name);
    value = sql_datum_dup(arena, &value);
    TRY(sql_array_open(arena, &value, &array, frame->error));
    for (uint32_t i = 0; i < array.count && frame->flow == PL_GO_ON; i++) {
        TRY(pl_assign(frame, loop->targets, array.elements[i]));
        TRY(run_turn(frame, loop));
    }
    pl_set_found(frame, array.count > 0);
    return STATUS_OK;
}

static enum status run_for_each(struct pl_frame *frame, const struct pl_statement *loop) {
    struct arena arena;
    arena_init_from(&arena, frame->values.budget);
    enum status status =
        (loop->kind == PL_FOREACH ? loop_over_array : loop_over_query)(frame, loop, &arena);
    arena_deinit(&arena);
    return status;
}

/* EXIT and CONTINUE. */
static enum status run_jump(struct pl_frame *frame, const struct pl_statement *jump) {
    bool taken = true;
    if (jump->query) TRY(pl_test(frame, jump->query, &taken));
    if (taken) frame->flow = jump->kind == PL_EXIT ? PL_LEAVE : PL_REPEAT;
    frame->destination = jump->of;
    return STATUS_OK;
}

/* ---- simple statements ----------------------------------------------------------------------- */

static enum status run_assignment(struct pl_frame *frame, const struct pl_statement *statement) {
    return pl_assign_query(frame, statement->targets, statement->query);
}

static enum status run_return(struct pl_frame *frame, const struct pl_statement *statement) {
    if (frame->function->program.result == PL_TRIGGER_ROW)
        TRY(pl_evaluate_row(frame, statement->query, &frame->result));
    else if (statement->query)
        TRY(frame->rows ? pl_return_next(frame, statement)
                        : pl_evaluate(frame, statement->query, &frame->result.datum));
    frame->flow = PL_RETURNED;
    return STATUS_OK;
}

static enum status run_perform(struct pl_frame *frame, const struct pl_statement *statement) {
    struct routine_rows rows = {.arena = &frame->scratch};
    TRY(pl_run_query(frame, statement, &rows));
    frame->row_count = rows.count;
    pl_set_found(frame, rows.count > 0);
    return STATUS_OK;
}

static enum status take_into(struct pl_frame *frame, const struct pl_statement *statement,
                             const struct routine_rows *rows) {
    struct sql_error *error = frame->error;
    bool writes = !statement->dynamic && statement->query->statement->kind != AST_SELECT;
    if (!rows->returns_rows)
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR,
                             "INTO used with a command that cannot return data");
    if (rows->count == 0 && statement->strict)
        return sql_error_set(error, "P0002", "query returned no rows");
    if (rows->count > 1 && (statement->strict || writes)) {
        (void)sql_error_set(error, "P0003", "query returned more than one row");
        if (!statement->dynamic)
            sql_error_hint(error, "Make sure the query returns a single row, or use LIMIT 1.");
        return STATUS_INVALID;
    }
    return pl_assign_row(frame, statement, pl_shape_of(rows->columns, rows->column_count),
                         rows->count > 0 ? rows->values : NULL);
}

static enum status run_sql(struct pl_frame *frame, const struct pl_statement *statement) {
    bool into = statement->target_count > 0;
    struct routine_rows rows = {.arena = &frame->scratch, .keep = into};
    if (into && !statement->dynamic) rows.limit = statement->strict ? 2 : 1;
    TRY(pl_run_query(frame, statement, &rows));
    frame->row_count = rows.count;
    if (!statement->dynamic && statement->query->statement->kind <= AST_DELETE)
        pl_set_found(frame, rows.count > 0);
    if (into) return take_into(frame, statement, &rows);
    if (!rows.returns_rows || statement->dynamic) return STATUS_OK;
    (void)sql_error_set(frame->error, SQLSTATE_SYNTAX_ERROR,
                        "query has no destination for result data");
    if (statement->query->statement->kind == AST_SELECT)
        sql_error_hint(frame->error,
                       "If you want to discard the results of a SELECT, use PERFORM instead.");
    return STATUS_INVALID;
}

/* ---- any statement --------------------------------------------------------------------------- */

static enum status execute(struct pl_frame *frame, const struct pl_statement *statement) {
    static pl_step *const steps[] = {[PL_BLOCK] = run_block,
                                     [PL_ASSIGN] = run_assignment,
                                     [PL_IF] = run_branch,
                                     [PL_CASE] = run_branch,
                                     [PL_LOOP] = run_loop,
                                     [PL_FOR_INTEGER] = run_for_integer,
                                     [PL_FOR_QUERY] = run_for_each,
                                     [PL_FOREACH] = run_for_each,
                                     [PL_EXIT] = run_jump,
                                     [PL_CONTINUE] = run_jump,
                                     [PL_RETURN] = run_return,
                                     [PL_RETURN_NEXT] = pl_return_next,
                                     [PL_RETURN_QUERY] = pl_return_query,
                                     [PL_CALL] = pl_call,
                                     [PL_RAISE] = pl_raise,
                                     [PL_ASSERT] = pl_assert,
                                     [PL_PERFORM] = run_perform,
                                     [PL_SQL] = run_sql,
                                     [PL_DIAGNOSTICS] = pl_get_diagnostics};
    enum status status = take_step(frame);
    if (status == STATUS_OK) status = steps[statement->kind](frame, statement);
    if (status != STATUS_OK && !frame->failed) frame->failed = statement;
    if (frame->flow == PL_LEAVE && frame->destination == statement) frame->flow = PL_GO_ON;
    return status;
}

void pl_frame_init(struct pl_frame *frame, struct pl_function *function,
                   struct sql_context *context, const struct sql_eval_context *eval,
                   struct sql_error *error) {
    *frame =
        (struct pl_frame){.function = function, .context = context, .eval = *eval, .error = error};
    frame->epoch = context ? context->epoch : 0;
    arena_init_from(&frame->scratch, eval->arena->budget);
    arena_init_from(&frame->values, eval->arena->budget);
    frame->eval.arena = &frame->scratch;
    frame->eval.subqueries = NULL;
    frame->eval.row = NULL;
    frame->eval.kept = NULL;
    if (context) frame->eval.locale = context->catalog.locale;
    frame->slots = ARENA_ARRAY(&frame->values, struct pl_value, function->program.slot_count);
    frame->result.datum = sql_datum_null(SQL_TEXT);
    pl_set_found(frame, false);
}

enum status pl_run(struct pl_frame *frame) {
    const struct pl_program *program = &frame->function->program;
    if (program->result == PL_OUTPUTS || program->has_result_variable) TRY(pl_begin_outputs(frame));
    enum status status = execute(frame, program->block);
    if (status == STATUS_OK && program->result == PL_OUTPUTS)
        status = pl_end_outputs(frame);
    else if (status == STATUS_OK && frame->flow != PL_RETURNED && program->result != PL_VOID)
        status = sql_error_set(frame->error, "2F005", "control reached end of %s without RETURN",
                               program->result == PL_VALUE ? "function" : "trigger procedure");
    if (status != STATUS_OK) pl_locate_error(frame);
    return status;
}

void pl_frame_deinit(struct pl_frame *frame) {
    arena_deinit(&frame->scratch);
    arena_deinit(&frame->values);
}
