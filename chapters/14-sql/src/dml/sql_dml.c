/* sql_dml.c - INSERT, UPDATE and DELETE: the rows that the plan's input finds are written through
 * the session's transaction.
 *
 * All expressions of a statement see the rows as they were before it (SQL's assignment rule):
 * cursors do not see later writes, and rows that move to another key are put last. Keys must be
 * free when the statement is done, not row by row, as the standard has it: UPDATE t SET id = id + 1
 * works. A statement that fails halfway leaves its writes in the transaction's buffer: the session
 * then fails the transaction.
 *
 * sql_dml_with.c runs them, and those that stand in WITH. */
#include "sql_changes.h"
#include "sql_dml_internal.h"

#include "mem.h"
#include "sql_access.h"
#include "sql_acl.h"
#include "sql_inner.h"
#include "sql_inverted.h"
#include "sql_moves.h"
#include "sql_references.h"
#include "sql_write_scope.h"
#include "txn_locks.h"

static bool is_interleaved(const struct dml *dml) {
    return dml->request->prepared->bound->effects == SQL_EFFECTS_INTERLEAVED;
}

static bool assigns_to(const struct sql_plan_write *write, const struct sql_expr *expr) {
    for (uint32_t a = 0; a < write->assignment_count; a++)
        if (sql_expr_uses_column(expr, write->assignments[a].column)) return true;
    return false;
}

/* Before the first row. Index entries are computed without a session, so their calls cannot check
 * EXECUTE themselves. As in PostgreSQL, a CHECK needs it even for calls that it does not reach. */
static enum status check_calls(const struct dml *dml, struct sql_error *error) {
    const struct sql_table *table = dml->plan->table;
    bool inserts = dml->inserted.table != NULL;
    if (table->object.copies.routine_count == 0 || (!inserts && !dml->changed.table))
        return STATUS_OK;
    for (uint32_t i = 0; i < table->check_count; i++)
        TRY(sql_access_check_calls(dml->context, table->checks[i].bound, error));
    for (uint32_t i = 1; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        for (uint32_t c = 0; c <= index->column_count; c++) {
            const struct sql_expr *expr =
                c < index->column_count ? index->columns[c].bound : index->bound_predicate;
            if (inserts || assigns_to(dml->plan, expr))
                TRY(sql_access_check_calls(dml->context, expr, error));
        }
    }
    return STATUS_OK;
}

static enum status for_each_batch(struct dml *dml, take_batch take, const struct sql_plan *plan,
                                  struct sql_error *error) {
    struct sql_eval_context eval = sql_run_eval_context(dml->context, dml->request, &dml->scratch);
    eval.subqueries = sql_run_subqueries(dml->run);
    bool locks_rows = plan->kind != SQL_PLAN_INSERT || plan->write.conflict != NULL;
    for (bool first = true;; first = false) {
        const struct sql_batch *batch;
        TRY(sql_run_next(dml->run, 0, &batch, error));
        if (sql_batch_rows(batch) == 0) return STATUS_OK;
        if (locks_rows)
            TRY(dml->context->upcalls->lock.note_rows(dml->context, dml->plan->table,
                                                      sql_batch_rows(batch),
                                                      sql_write_removes_keys(plan), error));
        arena_reset(&dml->scratch);
        sql_returning_begin(&dml->returning, &dml->scratch, batch);
        if (first) TRY(check_calls(dml, error));
        TRY(take(dml, &eval, batch, error));
        if (is_interleaved(dml)) TRY(sql_row_writer_flush(&dml->writer, error));
        TRY(sql_returning_end(&dml->returning, &dml->writer.entries, &eval, error));
    }
}

bool dml_mark_written(struct dml *dml, struct slice key) {
    struct sql_datum datum = sql_datum_text(SQL_TEXT, key);
    struct sql_column column;
    const struct sql_column *columns = &column;
    uint32_t number;
    sql_column_init_constant(&column, &dml->scratch, &datum);
    return sql_row_set_add(&dml->written->keys, &dml->written->index, &columns, 0, &number);
}

bool dml_was_written(struct dml *dml, struct slice key) {
    struct sql_datum datum = sql_datum_text(SQL_TEXT, key);
    struct sql_column column;
    const struct sql_column *columns = &column;
    sql_column_init_constant(&column, &dml->scratch, &datum);
    return sql_row_set_find(&dml->written->keys, &dml->written->index, &columns, 0) != SQL_ROW_NONE;
}

bool sql_trigger_row_is_written(struct sql_trigger_write *write, const struct sql_datum *row) {
    struct dml *dml = CONTAINER_OF(write, struct dml, trigger_write);
    return dml->meets_written && dml_was_written(dml, sql_row_writer_key(&dml->writer, row));
}

void dml_keys_init(struct dml_keys *keys, struct arena *arena) {
    static const enum sql_type text = SQL_TEXT;
    sql_row_store_init(&keys->keys, arena, &text, 1);
    sql_row_index_init(&keys->index, arena);
}

void dml_count(struct dml *dml, uint32_t at) {
    dml->count++;
    sql_returning_add(&dml->returning, dml->row, at);
}

enum status dml_note(struct dml *dml, const struct sql_datum *old_row,
                     const struct sql_datum *new_row, struct sql_error *error) {
    if (dml->inverted) TRY(dml->inverted->write(&dml->writer, old_row, new_row, error));
    TRY(sql_references_expect(dml->context, dml->references, old_row, new_row, error));
    sql_references_note(dml->references, old_row, new_row);
    return dml->triggers ? dml->triggers->after(&dml->trigger_write, old_row, new_row, error)
                         : STATUS_OK;
}

/* ---- INSERT ---------------------------------------------------------------------------------- */

void dml_take_inserted(struct dml *dml, uint32_t at) {
    const struct sql_table *table = dml->writer.table;
    for (uint32_t c = 0; c < table->column_count; c++) {
        dml->row[c] = table->columns[c].hidden
                          ? sql_datum_int(SQL_INT8, sql_rowid_next(dml->context->server))
                          : sql_column_get(&dml->inserted.rows.columns[c], at);
    }
}

/* A few rows with many terms write as much as a whole batch of others, so a load cannot wait for
 * the end of the batch. *stepped: the session's written bytes after the last step. */
static enum status step_early(struct dml *dml, uint64_t *stepped, struct sql_error *error) {
    enum { STEP_BYTES = 4 << 20 };
    if (dml->context->written_bytes < *stepped + STEP_BYTES) return STATUS_OK;
    TRY(sql_row_writer_flush(&dml->writer, error));
    TRY(sql_load_step(&dml->load, error));
    *stepped = dml->context->written_bytes;
    return STATUS_OK;
}

static enum status insert_batch(struct dml *dml, struct sql_eval_context *context,
                                const struct sql_batch *batch, struct sql_error *error) {
    sql_row_rules_take(&dml->inserted, batch, NULL);
    if (dml->triggers)
        TRY(dml->triggers->before(&dml->trigger_write, SQL_ON_INSERT, NULL, NULL,
                                  &dml->inserted.rows, error));
    batch = &dml->inserted.rows;
    if (sql_batch_rows(batch) == 0) return STATUS_OK;
    TRY(sql_row_rules_check(&dml->inserted, context, error));
    TRY(sql_batch_check_width(&dml->inserted.rows, &dml->context->memory, error));
    if (dml->plan->conflict != NULL) return dml_insert_or(dml, context, batch, error);
    uint64_t stepped = dml->context->written_bytes;
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        uint32_t at = sql_selected(batch->selection, i);
        dml_take_inserted(dml, at);
        TRY(sql_row_writer_insert(&dml->writer, dml->row, error));
        if (dml->written != &dml->own)
            (void)dml_mark_written(dml, sql_row_writer_key(&dml->writer, dml->row));
        TRY(dml_note(dml, NULL, dml->row, error));
        dml_count(dml, at);
        if (dml->inverted) TRY(step_early(dml, &stepped, error));
    }
    TRY(sql_row_writer_flush(&dml->writer, error));
    sql_load_sample(&dml->load, &dml->inserted.rows);
    TRY(sql_load_step(&dml->load, error));
    if (dml->load.oversized) sql_references_check_whole_table(dml->references, dml->load.noted);
    return STATUS_OK;
}

/* ---- UPDATE ---------------------------------------------------------------------------------- */

static void take_row(const struct dml *dml, const struct sql_batch *batch, const uint32_t *places,
                     uint32_t at, struct sql_datum *row) {
    for (uint32_t c = 0; c < dml->writer.table->column_count; c++)
        row[c] = sql_column_get(&batch->columns[places[c]], at);
}

/* The row as it is. False: it was written before. */
static bool load_row(struct dml *dml, const struct sql_batch *batch, const uint32_t *places,
                     uint32_t at, struct sql_datum *row) {
    take_row(dml, batch, places, at, row);
    return !dml->meets_written || dml_mark_written(dml, sql_row_writer_key(&dml->writer, row));
}

/* A row that has passed the filter stays locked, even if a BEFORE trigger skips it. `kept` is the
 * subset of the batch's rows that the triggers have let through. */
static void note_skipped(struct dml *dml, const struct sql_batch *batch,
                         struct sql_selection kept) {
    if (kept.count == sql_batch_rows(batch)) return;
    for (uint32_t i = 0, next = 0; i < sql_batch_rows(batch); i++) {
        uint32_t at = sql_selected(batch->selection, i);
        if (next < kept.count && sql_selected(kept, next) == at) {
            next++;
            continue;
        }
        take_row(dml, batch, dml->plan->row, at, dml->old);
        read_set_add_key(dml->skipped, sql_row_writer_key(&dml->writer, dml->old));
    }
}

static enum status check_unchanged(struct dml *dml, const struct sql_datum *row, const char *verb,
                                   struct sql_error *error) {
    if (dml->context->writes_begun == dml->writes_begun) return STATUS_OK;
    return sql_check_unchanged(&dml->writer, row, dml->read_at, verb, error);
}

struct assignment {
    struct sql_expr_state *state;
    struct sql_eval_context *context;
    const struct sql_batch *batch;
    const struct sql_column **out;
};

static enum status eval_value(void *arg, struct sql_error *error) {
    const struct assignment *value = arg;
    return sql_expr_eval(value->state, value->context, value->batch, value->out, error);
}

/* An update also fills a column that is being added. That is work of the ALTER TABLE, so the
 * default has the privileges of the table's owner, and not the updater's. */
static enum status eval_assignment(struct dml *dml, uint32_t number,
                                   struct sql_eval_context *context, const struct sql_batch *batch,
                                   const struct sql_column **out, struct sql_error *error) {
    const struct sql_table *table = dml->plan->table;
    struct assignment value = {dml->states[number], context, batch, out};
    if (table->columns[dml->plan->assignments[number].column].state == SQL_PUBLIC)
        return eval_value(&value, error);
    return sql_inner_call(dml->context, sql_acl_owner(&table->object.acl), false,
                          table->object.schema, eval_value, &value, error);
}

enum status dml_assign(struct dml *dml, struct sql_eval_context *context,
                       const struct sql_batch *batch, const uint32_t *places,
                       struct sql_error *error) {
    sql_row_rules_take(&dml->changed, batch, places);
    for (uint32_t a = 0; a < dml->plan->assignment_count; a++) {
        const struct sql_column *result;
        uint32_t column = dml->plan->assignments[a].column;
        if (dml->plan->table->columns[column].generation == AST_STORED) continue;
        TRY(eval_assignment(dml, a, context, batch, &result, error));
        dml->changed.rows.columns[column] = *result;
    }
    if (dml->triggers)
        TRY(dml->triggers->before(&dml->trigger_write, SQL_ON_UPDATE, batch, places,
                                  &dml->changed.rows, error));
    if (sql_batch_rows(&dml->changed.rows) == 0) return STATUS_OK;
    TRY(sql_row_rules_check(&dml->changed, context, error));
    return sql_batch_check_width(&dml->changed.rows, &dml->context->memory, error);
}

enum status dml_replace(struct dml *dml, const struct sql_batch *batch, const uint32_t *places,
                        uint32_t at, struct sql_error *error) {
    if (!load_row(dml, batch, places, at, dml->old)) return STATUS_OK;
    TRY(check_unchanged(dml, dml->old, "updated", error));
    for (uint32_t c = 0; c < dml->writer.table->column_count; c++)
        dml->row[c] = sql_column_get(&dml->changed.rows.columns[c], at);
    dml_count(dml, at);
    TRY(dml_note(dml, dml->old, dml->row, error));
    TRY(sql_moves_note(dml->context, dml->writer.table, dml->old, dml->row, error));
    return sql_row_writer_update(&dml->writer, dml->old, dml->row, error);
}

static enum status update_batch(struct dml *dml, struct sql_eval_context *context,
                                const struct sql_batch *batch, struct sql_error *error) {
    const uint32_t *places = dml->plan->row;
    TRY(dml_assign(dml, context, batch, places, error));
    const struct sql_selection changed = dml->changed.rows.selection;
    note_skipped(dml, batch, changed);
    for (uint32_t i = 0; i < changed.count; i++)
        TRY(dml_replace(dml, batch, places, sql_selected(changed, i), error));
    return STATUS_OK;
}

/* ---- DELETE ---------------------------------------------------------------------------------- */

/* A row that the transaction has updated may pass the filter although its stored version does not.
 * The scan has then left it with the weaker lock of the UPDATE. */
static enum status lock_updated_rows(struct dml *dml, const struct sql_batch *batch,
                                     struct sql_error *error) {
    struct txn *txn = dml->writer.txn;
    struct slice *keys = ARENA_ARRAY(&dml->scratch, struct slice, sql_batch_rows(batch));
    size_t count = 0;
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        take_row(dml, batch, dml->plan->row, sql_selected(batch->selection, i), dml->row);
        struct slice key = sql_row_writer_key(&dml->writer, dml->row);
        if (txn_has_written_since(txn, key, 0)) keys[count++] = arena_dup_slice(&dml->scratch, key);
    }
    struct error lower = {.status = STATUS_OK};
    enum status status =
        txn_get_many(txn, keys, count, txn_lock_flags(LOCK_KEY_WRITE) | TXN_LOOSE, &dml->scratch,
                     ARENA_ARRAY(&dml->scratch, struct txn_value, count + 1), &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

static enum status delete_batch(struct dml *dml, struct sql_eval_context *context,
                                const struct sql_batch *batch, struct sql_error *error) {
    struct sql_batch rows = *batch;
    (void)context;
    if (dml->read_at != 0 && sql_run_locks_matches(dml->run))
        TRY(lock_updated_rows(dml, batch, error));
    if (dml->triggers)
        TRY(dml->triggers->before(&dml->trigger_write, SQL_ON_DELETE, batch, dml->plan->row, &rows,
                                  error));
    note_skipped(dml, batch, rows.selection);
    for (uint32_t i = 0; i < sql_batch_rows(&rows); i++) {
        uint32_t at = sql_selected(rows.selection, i);
        if (!load_row(dml, batch, dml->plan->row, at, dml->row)) continue;
        TRY(check_unchanged(dml, dml->row, "deleted", error));
        dml_count(dml, at);
        TRY(dml_note(dml, dml->row, NULL, error));
        TRY(sql_row_writer_delete(&dml->writer, dml->row, error));
    }
    return STATUS_OK;
}

/* ---- all three ------------------------------------------------------------------------------- */

/* Must an update compute this generated column again? */
static bool affects(const struct sql_plan_write *write, uint32_t generated) {
    const struct sql_table_column *column = &write->table->columns[generated];
    return assigns_to(write, column->bound_value) || column->state != SQL_PUBLIC;
}

static void prepare(struct dml *dml, struct dml_statement *statement, const struct sql_plan *plan) {
    const struct sql_table *table = plan->write.table;
    struct budget *memory = dml->request->memory;
    uint32_t count = plan->write.assignment_count;
    arena_init_from(&dml->arena, memory);
    arena_init_from(&dml->scratch, memory);
    dml->row = ARENA_ARRAY(&dml->arena, struct sql_datum, table->column_count);
    dml->old = ARENA_ARRAY(&dml->arena, struct sql_datum, table->column_count);
    dml->states = ARENA_ARRAY(&dml->arena, struct sql_expr_state *, (size_t)count + 1);
    for (uint32_t a = 0; a < count; a++)
        dml->states[a] = sql_expr_state_new(&dml->arena, plan->write.assignments[a].value);
    dml_keys_init(&dml->own, &dml->arena);
    /* DO NOTHING leaves a row alone if its key is taken now: one that was deleted can come back. */
    bool forgets = plan->write.conflict != NULL && !plan->write.conflict->update;
    dml->written = statement->several && !forgets ? &statement->written : &dml->own;
    dml->meets_written =
        plan->write.repeats || (statement->several && plan->kind != SQL_PLAN_INSERT);
    sql_returning_init(&dml->returning, &dml->arena, memory, plan);
    dml->writes_begun = statement->writes_begun;
    dml->read_at = dml->context->running->since;
    /* Other statements must find its rows in the transaction, with their keys checked. */
    bool observed = statement->several || dml->request->prepared->bound->calls_volatile_routine;
    bool alone = !observed && !is_interleaved(dml) && dml->request->last &&
                 dml->context->state == TRANSACTION_IDLE;
    sql_row_writer_init(&dml->writer, &dml->arena, dml->context, table, alone);
    dml->load = (struct sql_load){.writer = &dml->writer};
    if (plan->kind == SQL_PLAN_INSERT) sql_row_rules_init(&dml->inserted, &dml->arena, table);
    if (plan->kind == SQL_PLAN_INSERT && plan->write.conflict == NULL && !observed)
        sql_load_begin(&dml->load, &dml->writer, dml->context->frame.load_kind,
                       is_interleaved(dml));
    if (count == 0) return;
    sql_row_rules_init(&dml->changed, &dml->arena, table);
    if (plan->kind == SQL_PLAN_INSERT) return; /* as in PostgreSQL 15, an upsert computes all */
    if (dml->triggers) return;                 /* they may change any column */
    for (uint32_t c = 0; c < table->column_count; c++)
        if (dml->changed.generated[c] && !affects(&plan->write, c))
            dml->changed.generated[c] = NULL;
}

static enum status write_rows(struct dml *dml, const struct sql_plan *plan,
                              struct sql_error *error) {
    take_batch take = plan->kind == SQL_PLAN_INSERT   ? insert_batch
                      : plan->kind == SQL_PLAN_UPDATE ? update_batch
                                                      : delete_batch;
    struct sql_profile *profile = dml->request->profile;
    uint64_t start_ns = profile ? profile->now_ns(profile->arg) : 0;
    TRY(for_each_batch(dml, take, plan, error));
    TRY(sql_row_writer_flush(&dml->writer, error));
    if (!profile) return STATUS_OK;
    struct sql_measure *measure = sql_profile_of(profile, plan);
    measure->loops = 1;
    measure->rows = dml->count;
    measure->first_ns = measure->total_ns = profile->now_ns(profile->arg) - start_ns;
    return STATUS_OK;
}

enum status dml_write(struct dml_statement *statement, const struct sql_plan *plan, uint64_t *rows,
                      struct sql_run **returned, struct sql_error *error) {
    struct sql_context *context = statement->context;
    struct dml dml = {.context = context,
                      .request = statement->request,
                      .plan = &plan->write,
                      .run = statement->run,
                      .skipped = &statement->skipped};
    if (plan->write.table->trigger_count > 0) {
        dml.trigger_write = (struct sql_trigger_write){.context = context,
                                                       .request = dml.request,
                                                       .plan = dml.plan,
                                                       .scratch = &dml.scratch,
                                                       .writes_begun = statement->writes_begun};
        dml.triggers = sql_plugins_triggers(context->server);
        if (!dml.triggers)
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "this node cannot run triggers");
    }
    if (sql_table_has_inverted(plan->write.table))
        TRY(sql_plugins_inverted(context->server, &dml.inverted, error));
    prepare(&dml, statement, plan);
    enum status status = STATUS_OK;
    if (dml.triggers) status = dml.triggers->begin(&dml.trigger_write, plan->kind, error);
    if (status == STATUS_OK && !context->is_replica)
        status = sql_references_new(context, plan->write.table, plan, &dml.references, error);
    context->frame.load = &dml.load;
    if (status == STATUS_OK) status = write_rows(&dml, plan, error);
    if (status == STATUS_OK && dml.count > 0)
        status = sql_load_check_write(context, plan->write.table, error);
    context->frame.load = NULL;
    status = sql_load_end(&dml.load, status, error);
    *rows = dml.count;
    if (!dml.load.analyzed) sql_changes_note(context, plan->write.table, dml.count);
    *returned = dml.returning.rows;
    sql_references_add(context, dml.references);
    if (dml.triggers) dml.triggers->end(&dml.trigger_write);
    sql_row_writer_deinit(&dml.writer);
    arena_deinit(&dml.scratch);
    arena_deinit(&dml.arena);
    return status;
}
