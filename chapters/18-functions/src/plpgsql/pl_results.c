/* pl_results.c - output parameters, RETURN NEXT, RETURN QUERY, and the outputs of a CALL.
 *
 * As in PostgreSQL, the function runs to its end before the caller sees a row, and a handled error
 * does not take back the rows that were returned before it. */
#include <utlist.h>

#include "pl_frame.h"
#include "routine_statements.h"

static const RoutineDescriptor *routine_of(const struct pl_frame *frame) {
    return frame->function->program.routine;
}

/* `sources` describes the values; NULL: they are in the domains of the result already. */
static enum status add_row(struct pl_frame *frame, const struct sql_result_column *sources,
                           const struct sql_datum *values) {
    enum { STEPS_A_VALUE = 20 };
    const RoutineDescriptor *routine = routine_of(frame);
    if (!values && routine->omits_null_row) return STATUS_OK;
    struct pl_rows *rows = frame->rows;
    struct pl_row *row =
        arena_zalloc(rows->arena, sizeof *row + routine->n_columns * sizeof *row->values);
    for (size_t c = 0; c < routine->n_columns; c++) {
        const RoutineArgument *column = routine->columns[c];
        struct sql_typed type = {sql_routine_type(column->type_oid), column->typmod};
        struct sql_datum value = values ? values[c] : sql_datum_null(type.type);
        TRY(pl_convert(frame, type, &value));
        if (values && sources && sources[c].domain != column->domain_oid)
            TRY(pl_check_domain(frame, column->domain_oid, &value));
        row->values[c] = sql_datum_dup(rows->arena, &value);
    }
    LL_APPEND_ELEM(rows->first, rows->last, row);
    rows->last = row;
    (void)pace_step(arena_pace(rows->arena), routine->n_columns * STEPS_A_VALUE);
    return sql_arena_check(rows->arena, frame->error);
}

enum status pl_add_row(struct pl_frame *frame, const struct sql_datum *values) {
    return add_row(frame, NULL, values);
}

/* ---- types ----------------------------------------------------------------------------------- */

static const char *type_name(struct pl_frame *frame, enum sql_type type) {
    const struct sql_build build = {.arena = &frame->scratch, .objects = frame->eval.objects};
    return sql_build_type_name(&build, type);
}

/* A literal has become text by now. */
bool pl_sql_may_return(enum sql_type type, enum sql_type declared) {
    return type == SQL_TEXT || sql_can_cast(type, declared, SQL_CAST_ASSIGNMENT);
}

static enum status refuse_shape(struct pl_frame *frame, const char *message, const char *detail) {
    if (routine_of(frame)->plpgsql)
        (void)sql_error_set(frame->error, SQLSTATE_DATATYPE_MISMATCH, "%s", message);
    else
        (void)sql_error_set(frame->error, "42P13", "return type mismatch in function %s",
                            routine_of(frame)->name);
    sql_error_detail(frame->error, "%s", detail);
    return STATUS_INVALID;
}

/* current_user, pg_typeof and their kin yield text here, on which stored expressions rely. So text
 * also stands for the types that they have in PostgreSQL. */
static bool is_declared_type(enum sql_type type, enum sql_type declared) {
    if (type == declared) return true;
    if (type == SQL_ARRAY(SQL_TEXT))
        return declared == SQL_ARRAY(SQL_NAME) || declared == SQL_ARRAY(SQL_REGTYPE);
    return type == SQL_TEXT && (declared == SQL_NAME || declared == SQL_REGTYPE);
}

/* PL/pgSQL requires exactly the declared types, while SQL applies assignment casts. */
static enum status check_shape(struct pl_frame *frame, struct pl_shape shape, const char *message) {
    const RoutineDescriptor *routine = routine_of(frame);
    for (uint32_t c = 0; c < shape.count && c < routine->n_columns; c++) {
        enum sql_type type = shape.fields[c].type.type;
        enum sql_type declared = sql_routine_type(routine->columns[c]->type_oid);
        if (routine->plpgsql ? is_declared_type(type, declared) : pl_sql_may_return(type, declared))
            continue;
        const char *detail = arena_printf(
            &frame->scratch, "Returned type %s does not match expected type %s in column %u.",
            type_name(frame, type), type_name(frame, declared), c + 1);
        return refuse_shape(frame, message, detail);
    }
    if (shape.count == routine->n_columns) return STATUS_OK;
    const char *detail =
        arena_printf(&frame->scratch,
                     "Number of returned columns (%u) does not match expected column count (%zu).",
                     shape.count, routine->n_columns);
    return refuse_shape(frame, message, detail);
}

/* ---- output variables ------------------------------------------------------------------------ */

enum status pl_begin_outputs(struct pl_frame *frame) {
    const struct pl_program *program = &frame->function->program;
    for (uint32_t i = 0; i < program->slot_count; i++)
        if (program->variables[i]->output) TRY(pl_initialize(frame, program->variables[i]));
    return STATUS_OK;
}

static const struct sql_datum *output_values(struct pl_frame *frame) {
    size_t count = routine_of(frame)->n_outputs;
    struct sql_datum *values = ARENA_ARRAY(&frame->scratch, struct sql_datum, count);
    for (size_t i = 0; i < count; i++)
        values[i] = frame->slots[frame->function->program.output_slots[i]].datum;
    return values;
}

enum status pl_end_outputs(struct pl_frame *frame) {
    if (routine_of(frame)->returns_set || !routine_of(frame)->plpgsql) return STATUS_OK;
    if (frame->rows) return pl_add_row(frame, output_values(frame));
    frame->result.datum = *output_values(frame);
    return STATUS_OK;
}

/* ---- statements ------------------------------------------------------------------------------ */

enum status pl_return_next(struct pl_frame *frame, const struct pl_statement *statement) {
    if (!statement->query) return pl_add_row(frame, output_values(frame));
    bool is_row = routine_of(frame)->result_table != 0;
    struct pl_value value = {0};
    TRY(is_row ? pl_evaluate_row(frame, statement->query, &value)
               : pl_evaluate(frame, statement->query, &value.datum));
    if (value.fields)
        TRY(check_shape(frame, value.shape,
                        statement->kind == PL_RETURN
                            ? "returned record type does not match expected record type"
                            : "wrong record type supplied in RETURN NEXT"));
    if (value.is_record) return add_row(frame, value.shape.fields, value.fields);
    if (is_row && !value.datum.is_null)
        return sql_error_set(
            frame->error, SQLSTATE_DATATYPE_MISMATCH,
            "cannot return non-composite value from function returning composite type");
    return add_row(frame, &(struct sql_result_column){0}, is_row ? NULL : &value.datum);
}

/* Also the last statement of a body in SQL, of which only the first row counts without SETOF. */
enum status pl_return_query(struct pl_frame *frame, const struct pl_statement *statement) {
    bool is_set = routine_of(frame)->returns_set;
    struct routine_rows rows = {
        .arena = &frame->scratch, .keep = is_set ? UINT64_MAX : 1, .limit = is_set ? 0 : 1};
    struct pl_statement query = *statement;
    if (!routine_of(frame)->plpgsql && routine_of(frame)->n_columns > 1 && query.query->fields)
        query.query = query.query->fields; /* SELECT f() returns the row of f */
    TRY(pl_run_query(frame, &query, &rows));
    TRY(check_shape(frame, pl_shape_of(rows.columns, rows.column_count),
                    "structure of query does not match function result type"));
    for (uint64_t i = 0; i < rows.count && i < rows.keep; i++)
        TRY(add_row(frame, rows.columns, rows.values + i * rows.column_count));
    frame->row_count = rows.count;
    pl_set_found(frame, rows.count > 0);
    return rows.count == 0 && !is_set ? pl_add_row(frame, NULL) : STATUS_OK;
}

static enum status assign_output(struct pl_frame *frame, const struct pl_query *call,
                                 const struct routine_rows *rows, uint32_t column) {
    struct ast_exprs args = routine_call_of(call->statement)->args;
    uint32_t position = rows->positions[column];
    struct pl_target target = {0};
    if (position < args.count)
        target =
            pl_target_of(&frame->scratch, call->scope, ast_argument_value(args.items[position]));
    if (!target.variable)
        return sql_error_set(frame->error, SQLSTATE_SYNTAX_ERROR,
                             "procedure parameter \"%s\" is an output parameter but corresponding "
                             "argument is not writable",
                             rows->columns[column].name);
    if (target.variable->constant)
        return sql_error_set(frame->error, "22005", "variable \"%s\" is declared CONSTANT",
                             target.variable->name);
    return pl_assign(frame, &target, rows->values[column]);
}

enum status pl_call(struct pl_frame *frame, const struct pl_statement *statement) {
    struct routine_rows rows = {.arena = &frame->scratch, .keep = 1};
    TRY(pl_run_query(frame, statement, &rows));
    for (uint32_t c = 0; c < rows.column_count; c++)
        TRY(assign_output(frame, statement->query, &rows, c));
    return STATUS_OK;
}
