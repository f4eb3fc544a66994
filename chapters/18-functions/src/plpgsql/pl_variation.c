/* pl_variation.c - finds out whether a function's answers depend on how its body is bound.
 *
 * An index computes a function without a session. To see whether a session would get the same
 * answers, each expression of the body is bound both ways, and the two are compared. */
#include <strings.h>

#include "mem.h"
#include "pl_frame.h"
#include "sql_datetime.h"

/* ---- settings -------------------------------------------------------------------------------- */

static bool calls(const struct sql_expr *expr, const char *names) {
    return expr->kind == SQL_EXPR_CALL && expr->arg_count == 2 &&
           sql_is_among(slice_of_string(expr->call.function->name), names);
}

/* Is it a template of to_char, or a field of extract, that does not show the time zone? */
static bool hides_zone(const struct sql_expr *argument) {
    static const char *const shown_by[] = {"tz", "of", "epoch", "timezone"};
    if (argument->kind != SQL_EXPR_CONST || argument->constant.is_null) return false;
    struct slice text = argument->constant.text;
    for (size_t at = 0; at < text.len; at++) {
        for (size_t i = 0; i < ARRAY_LEN(shown_by); i++) {
            size_t len = strlen(shown_by[i]);
            if (len <= text.len - at &&
                strncasecmp((const char *)text.data + at, shown_by[i], len) == 0)
                return false;
        }
    }
    return true;
}

/* to_char and date_trunc take a date as the timestamptz of its local midnight. If that is read as
 * local time again, the zone does not matter. Returns the date of such an expression, or NULL. */
static const struct sql_expr *date_in_local_time(const struct sql_expr *expr) {
    const struct sql_expr *moment = NULL;
    if (expr->kind == SQL_EXPR_CAST && (expr->type == SQL_DATE || expr->type == SQL_TIMESTAMP))
        moment = expr->args[0];
    if (calls(expr, " to_char ") && hides_zone(expr->args[1])) moment = expr->args[0];
    if (calls(expr, " extract date_part ") && hides_zone(expr->args[0])) moment = expr->args[1];
    if (moment && calls(moment, " date_trunc ") && moment->args[0]->kind == SQL_EXPR_CONST)
        moment = moment->args[1];
    bool is_midnight = moment && moment->kind == SQL_EXPR_CAST && moment->args[0]->type == SQL_DATE;
    return is_midnight ? moment->args[0] : NULL;
}

static bool reads_settings(const struct sql_expr *expr, const struct sql_clock *clock) {
    const struct sql_expr *date = date_in_local_time(expr);
    if (date) return reads_settings(date, clock);
    for (uint32_t i = 0; i < expr->arg_count; i++)
        if (reads_settings(expr->args[i], clock)) return true;
    return sql_expr_node_reads_settings(clock, expr);
}

/* PL/pgSQL converts a value as it is assigned or returned. Which value goes where is not traced. */
static bool conversion_reads_settings(const struct pl_frame *frame, enum sql_type from,
                                      const struct sql_clock *clock) {
    const struct pl_program *program = &frame->function->program;
    struct sql_expr value = {.type = from}, *args[] = {&value};
    struct sql_expr cast = {.kind = SQL_EXPR_CAST, .args = args, .arg_count = 1};
    for (uint32_t slot = 0; slot <= program->slot_count; slot++) {
        bool is_result = slot == program->slot_count;
        if (!is_result && !program->routine->plpgsql) continue;
        cast.type = is_result ? sql_routine_type(program->routine->result_oid)
                              : frame->slots[slot].datum.type;
        if (cast.type != from && sql_expr_node_reads_settings(clock, &cast)) return true;
    }
    return false;
}

/* ---- the body -------------------------------------------------------------------------------- */

/* The parser declares some variables without a type. SQLSTATE and SQLERRM are constant texts. The
 * operand of a CASE has the type of the expression just before it comes into scope. */
static void type_implicit_variables(struct pl_frame *frame, const struct pl_query *query,
                                    enum sql_type last_type) {
    for (const struct pl_variable *variable = query->scope; variable; variable = variable->outer) {
        struct pl_value *value = &frame->slots[variable->slot];
        if (value->is_record && !value->is_typed && !variable->is_record)
            *value = pl_typed_value(sql_datum_null(variable->constant ? SQL_TEXT : last_type));
    }
}

/* Sets *type to that of the expression. */
static bool query_varies(struct pl_frame *frame, const struct pl_query *query,
                         const struct sql_build *model, enum sql_type *type) {
    struct sql_build plain = {.arena = &frame->scratch, .locale = model->locale};
    struct sql_build other = plain;
    struct sql_expr *plain_expr, *other_expr;
    other.clock = model->clock;
    other.answers = model->answers;
    arena_reset(&frame->scratch);
    if (!query->expr || pl_bind_expression(frame, query, &plain, &plain_expr) != STATUS_OK ||
        pl_bind_expression(frame, query, &other, &other_expr) != STATUS_OK)
        return true;
    *type = other_expr->type;
    return !sql_expr_equal(plain_expr, other_expr) || reads_settings(other_expr, model->clock) ||
           conversion_reads_settings(frame, *type, model->clock);
}

static bool is_collated(const struct sql_expr *node) {
    if (node->kind == SQL_EXPR_QUANTIFIED) node = node->quantified.test->args[0];
    return node->type == SQL_COLLATED;
}

bool pl_collates(struct pl_frame *frame, const struct sql_build *model) {
    const struct pl_program *program = &frame->function->program;
    bool in_doubt = sql_build_is_linguistic(model);
    enum sql_type type = SQL_TEXT;
    if (!pl_declare_all(frame)) return in_doubt;
    for (uint32_t i = 0; i < program->query_count; i++) {
        const struct pl_query *query = program->queries[i];
        struct sql_build build = {.arena = &frame->scratch, .locale = model->locale};
        struct sql_expr *expr;
        type_implicit_variables(frame, query, type);
        arena_reset(&frame->scratch);
        if (!query->expr || pl_bind_expression(frame, query, &build, &expr) != STATUS_OK)
            return in_doubt || build.names_linguistic;
        if (sql_expr_any(expr, is_collated)) return true;
        type = expr->type;
    }
    return false;
}

bool pl_varies(struct pl_frame *frame, const struct sql_build *model) {
    const struct pl_program *program = &frame->function->program;
    enum sql_type type = SQL_TEXT;
    if (!pl_declare_all(frame)) return true;
    for (uint32_t i = 0; i < program->query_count; i++) {
        type_implicit_variables(frame, program->queries[i], type);
        if (query_varies(frame, program->queries[i], model, &type)) return true;
    }
    return false;
}
