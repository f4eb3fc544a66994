/* sql_returning.c - RETURNING: expressions over rows that were just written. */
#include "sql_returning.h"

void sql_returning_init(struct sql_returning *returning, struct arena *arena, struct budget *memory,
                        const struct sql_plan *plan) {
    uint32_t count = plan->column_count;
    *returning = (struct sql_returning){.plan = plan};
    if (count == 0) return;
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, count);
    returning->states = ARENA_ARRAY(arena, struct sql_expr_state *, count);
    for (uint32_t c = 0; c < count; c++) {
        types[c] = plan->columns[c].type.type;
        returning->states[c] = sql_expr_state_new(arena, plan->write.returning[c]);
    }
    returning->rows = sql_run_kept(memory, types, count);
}

void sql_returning_begin(struct sql_returning *returning, struct arena *scratch,
                         const struct sql_batch *input) {
    const struct sql_table *table = returning->plan->write.table;
    uint32_t version = table->column_count, own = version + 1;
    bool inserts = returning->plan->kind == SQL_PLAN_INSERT;
    if (returning->rows == NULL) return;
    struct sql_batch *written = &returning->written;
    *written = (struct sql_batch){.row_count = input->row_count,
                                  .column_count = own + (inserts ? 1 : input->column_count)};
    written->columns = ARENA_ARRAY(scratch, struct sql_column, written->column_count);
    for (uint32_t c = 0; c < version; c++)
        sql_column_init(&written->columns[c], scratch, table->columns[c].type.type,
                        input->row_count);
    sql_column_init(&written->columns[version], scratch, SQL_INT8, input->row_count);
    for (uint32_t c = 0; c < input->column_count && !inserts; c++)
        written->columns[own + c] = input->columns[c];
    if (inserts) sql_column_init(&written->columns[own], scratch, SQL_XID, input->row_count);
    returning->selected = ARENA_ARRAY(scratch, uint16_t, input->row_count);
}

void sql_returning_add(struct sql_returning *returning, const struct sql_datum *row, uint32_t at) {
    if (returning->rows == NULL) return;
    for (uint32_t c = 0; c < returning->plan->write.table->column_count; c++)
        sql_column_set(&returning->written.columns[c], at, &row[c]);
    returning->selected[returning->written.selection.count++] = (uint16_t)at;
    sql_returning_set_xmax(returning, at, false);
}

void sql_returning_set_xmax(struct sql_returning *returning, uint32_t at, bool updated) {
    struct sql_datum xmax = sql_datum_int(SQL_XID, updated);
    if (returning->rows == NULL || returning->plan->kind != SQL_PLAN_INSERT) return;
    sql_column_set(&returning->written.columns[returning->written.column_count - 1], at, &xmax);
}

/* Encodes each row as the writer did, which yields the version that later readers will find. */
static enum status compute_versions(struct sql_batch *written, struct sql_entry_maker *entries,
                                    struct arena *arena, struct sql_error *error) {
    uint32_t column_count = entries->table->column_count;
    struct sql_datum *row = ARENA_ARRAY(arena, struct sql_datum, column_count);
    struct sql_entry entry = {0};
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < sql_batch_rows(written) && status == STATUS_OK; i++) {
        uint32_t at = sql_selected(written->selection, i);
        for (uint32_t c = 0; c < column_count; c++)
            row[c] = sql_column_get(&written->columns[c], at);
        status = sql_entry_make(entries, 0, row, &entry, error);
        struct sql_datum version = sql_datum_int(SQL_INT8, row_version(buf_slice(&entry.value)));
        sql_column_set(&written->columns[column_count], at, &version);
    }
    sql_entry_deinit(&entry);
    return status;
}

enum status sql_returning_end(struct sql_returning *returning, struct sql_entry_maker *entries,
                              struct sql_eval_context *context, struct sql_error *error) {
    struct sql_batch *written = &returning->written;
    uint32_t count = returning->plan->column_count;
    if (returning->rows == NULL || written->selection.count == 0) return STATUS_OK;
    written->selection.rows = returning->selected;
    if (returning->plan->write.returns_version)
        TRY(compute_versions(written, entries, context->arena, error));
    const struct sql_column **columns =
        ARENA_ARRAY(context->arena, const struct sql_column *, count);
    for (uint32_t c = 0; c < count; c++)
        TRY(sql_expr_eval(returning->states[c], context, written, &columns[c], error));
    for (uint32_t i = 0; i < written->selection.count; i++)
        sql_run_keep(returning->rows, columns, returning->selected[i]);
    return sql_arena_check(context->arena, error);
}
