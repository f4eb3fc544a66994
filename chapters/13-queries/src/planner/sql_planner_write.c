/* sql_planner_write.c - plans INSERT, UPDATE and DELETE: which rows to write, and what RETURNING
 * gives of them. */
#include "sql_planner_internal.h"

/* RETURNING sees the row as it was written in front of what the input had: its relation 0 is found
 * there first. A DELETE writes no version, and returns the one that its input has read. */
static void plan_returning(struct planner *planner, const struct bound_select *returning,
                           const struct planned *input, struct sql_plan *write) {
    uint32_t version = write->write.table->column_count, own = version + 1;
    bool inserts = write->kind == SQL_PLAN_INSERT;
    uint32_t others = inserts ? 1 : input->plan->column_count; /* 1: xmax */
    struct sql_plan both = {.column_count = own + others};
    struct planned written = {.plan = &both};
    written.layout = ARENA_ARRAY(planner->arena, struct layout_column, (size_t)own + others);
    for (uint32_t i = 0; i < own + others; i++)
        written.layout[i] =
            i < own || inserts ? (struct layout_column){0, i} : input->layout[i - own];
    if (write->kind == SQL_PLAN_DELETE) written.layout[version].index = UINT32_MAX;
    uint32_t count = returning->output_count;
    write->write.returning = ARENA_ARRAY(planner->arena, struct sql_expr *, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        struct sql_expr *expr = planner_remap(planner, returning->outputs[i].expr, &written);
        write->write.returning[i] = sql_expr_fold(planner->arena, expr);
        write->write.returns_version |= sql_expr_uses_column(expr, version);
    }
    planner_outputs(planner, returning, write, count);
}

/* The existing row, followed by the new one. */
static void plan_pair(struct planner *planner, const struct sql_table *existing,
                      const struct sql_table *table, struct planned *out) {
    uint32_t first = existing->column_count;
    out->plan = ARENA_NEW(planner->arena, struct sql_plan);
    out->plan->column_count = first + table->column_count;
    out->layout = ARENA_ARRAY(planner->arena, struct layout_column, out->plan->column_count);
    for (uint32_t i = 0; i < out->plan->column_count; i++)
        out->layout[i] =
            i < first ? (struct layout_column){0, i} : (struct layout_column){1, i - first};
}

/* Over the columns of `input`. */
static enum status plan_assignments(struct planner *planner,
                                    const struct bound_assignments *assignments,
                                    const struct planned *input, struct sql_plan_write *write) {
    struct sql_plan_assignment *planned =
        ARENA_ARRAY(planner->arena, struct sql_plan_assignment, (size_t)assignments->count + 1);
    for (uint32_t i = 0; i < assignments->count; i++) {
        planned[i].column = assignments->items[i].column;
        planned[i].value = sql_expr_fold(
            planner->arena, planner_remap(planner, assignments->items[i].value, input));
        TRY(sql_expr_check_folded(planner->arena, planned[i].value, planner->error));
    }
    write->assignments = planned;
    write->assignment_count = assignments->count;
    return STATUS_OK;
}

static enum status plan_conflict(struct planner *planner, const struct bound_insert *insert,
                                 struct sql_plan_write *write) {
    const struct bound_conflict *conflict = insert->conflict;
    struct planned pair = {0};
    struct sql_plan_conflict *planned = ARENA_NEW(planner->arena, struct sql_plan_conflict);
    planned->existing = insert->returning->relations[0].table;
    plan_pair(planner, planned->existing, write->table, &pair);
    planned->indexes = conflict->indexes;
    planned->index_count = conflict->index_count;
    planned->update = conflict->update;
    if (conflict->where != NULL) {
        planned->where =
            sql_expr_fold(planner->arena, planner_remap(planner, conflict->where, &pair));
    }
    write->conflict = planned;
    return plan_assignments(planner, &conflict->assignments, &pair, write);
}

/* As in PostgreSQL, a bad constant fails the statement before it takes values from sequences. */
static enum status check_values(struct planner *planner, const struct bound_select *source) {
    for (size_t i = 0; source->rows != NULL && i < source->row_count; i++) {
        for (uint32_t c = 0; c < source->output_count; c++)
            TRY(sql_expr_check_folded(planner->arena, source->rows[i][c], planner->error));
    }
    return STATUS_OK;
}

enum status planner_insert(struct planner *planner, const struct bound_insert *insert,
                           struct sql_plan **out) {
    struct planned source = {0};
    TRY(planner_query(planner, insert->source, &source.plan));
    TRY(check_values(planner, insert->source));
    *out = planner_node(planner, SQL_PLAN_INSERT, source.plan, NULL);
    (*out)->write.table = insert->table;
    if (insert->conflict != NULL && insert->conflict->index_count > 0)
        TRY(plan_conflict(planner, insert, &(*out)->write));
    plan_returning(planner, insert->returning, &source, *out);
    planner_estimate(*out);
    return STATUS_OK;
}

/* The rows of relation 0, all columns of them, beside what RETURNING and assignments need of the
 * others. */
static enum status plan_write(struct planner *planner, enum sql_plan_kind kind,
                              const struct sql_table *table, struct bound_select *rows,
                              struct planned *input, struct sql_plan **out) {
    uint32_t *row = ARENA_ARRAY(planner->arena, uint32_t, rows->relations[0].column_count);
    for (uint32_t i = 0; i < table->column_count; i++)
        planner->needed[0][i] = true;
    planner->writes = true;
    const struct sql_plan *late_lock;
    TRY(planner_write_input(planner, &rows->from, input, &late_lock));
    for (uint32_t i = 0; i < input->plan->column_count; i++) {
        if (input->layout[i].relation == 0) row[input->layout[i].index] = i;
    }
    *out = planner_node(planner, kind, input->plan, NULL);
    (*out)->write.table = table;
    (*out)->write.row = row;
    (*out)->write.late_lock = late_lock;
    (*out)->write.repeats = rows->relation_count > 1;
    plan_returning(planner, rows, input, *out);
    planner_estimate(*out);
    return STATUS_OK;
}

enum status planner_update(struct planner *around, const struct bound_update *update,
                           struct sql_plan **out) {
    struct planner *planner = NULL;
    struct planned input = {0};
    TRY(planner_init(around, update->rows, &planner));
    for (uint32_t i = 0; i < update->assignments.count; i++)
        planner_need(planner, update->assignments.items[i].value);
    TRY(plan_write(planner, SQL_PLAN_UPDATE, update->table, update->rows, &input, out));
    return plan_assignments(planner, &update->assignments, &input, &(*out)->write);
}

enum status planner_delete(struct planner *around, const struct bound_delete *delete_,
                           struct sql_plan **out) {
    struct planner *planner = NULL;
    struct planned input = {0};
    TRY(planner_init(around, delete_->rows, &planner));
    return plan_write(planner, SQL_PLAN_DELETE, delete_->table, delete_->rows, &input, out);
}
