/* pl_variation.c - finds out whether a function's answers depend on how its body is bound.
 *
 * An index computes a function without a session. To see whether a session would get the same
 * answers, each expression of the body is bound both ways, and the two are compared. */
#include "pl_frame.h"

/* PL/pgSQL converts a value as it is assigned or returned. Which value goes where is not traced. */
static bool conversion_varies(const struct pl_frame *frame, enum sql_type from,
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

static bool query_varies(struct pl_frame *frame, const struct pl_query *query,
                         const struct sql_build *model) {
    struct sql_build plain = {.arena = &frame->scratch, .unicode = model->unicode};
    struct sql_build other = plain;
    struct sql_expr *plain_expr, *other_expr;
    other.clock = model->clock;
    other.uncorrected = model->uncorrected;
    arena_reset(&frame->scratch);
    if (!query->expr || pl_bind_expression(frame, query, &plain, &plain_expr) != STATUS_OK ||
        pl_bind_expression(frame, query, &other, &other_expr) != STATUS_OK)
        return true;
    return !sql_expr_equal(plain_expr, other_expr) ||
           sql_expr_find(other_expr, sql_expr_node_reads_settings, model->clock) != NULL ||
           conversion_varies(frame, other_expr->type, model->clock);
}

bool pl_varies(struct pl_frame *frame, const struct sql_build *model) {
    const struct pl_program *program = &frame->function->program;
    if (!pl_declare_all(frame)) return true;
    for (uint32_t i = 0; i < program->query_count; i++)
        if (query_varies(frame, program->queries[i], model)) return true;
    return false;
}
