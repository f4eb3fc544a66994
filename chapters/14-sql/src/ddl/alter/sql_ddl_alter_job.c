/* sql_ddl_alter_job.c - ALTER TABLE adds columns and constraints while others write the table.
 *
 *   absent -> write-only   the statement commits: every write now fills the columns and obeys
 *                          the constraints (alter_by_job)
 *   write-only             a job does the same for the older rows, a slice at a time (pass)
 *   write-only -> public   all rows conform (publish)
 *   write-only -> absent   one row cannot, or the client cancels (retract)
 *
 * Each change of state raises the table's fence. A writer that it spares never replaces a row that
 * was written in a later state (txn_fence.h), so we need no delete-only state, as F1 does ("Online,
 * Asynchronous Schema Change in F1", 2013).
 *
 * A table has one such job at a time: all that is write-only belongs to it, except for the indexes
 * of CREATE INDEX. */
#include "sql_ast_walk.h"
#include "sql_backfill.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_ddl_alter.h"
#include "sql_job.h"
#include "sql_overload.h"
#include "sql_parser.h"
#include "sql_references.h"
#include "sql_row_rules.h"
#include "sql_row_version.h"
#include "sql_row_writer.h"
#include "sql_run.h"

/* ---- states ---------------------------------------------------------------------------------- */

static enum sql_schema_state state_if(bool is_new) { return is_new ? SQL_WRITE_ONLY : SQL_PUBLIC; }

/* Saves the table with all that `known` has as public, and the rest as write-only. */
static enum status save_states(struct alter *alter, const struct sql_table *known) {
    struct arena *arena = alter->ddl->arena;
    struct sql_table table = *alter->table;
    struct sql_table_column *columns =
        arena_dup(arena, table.columns, table.column_count * sizeof(*columns));
    struct sql_table_check *checks =
        arena_dup(arena, table.checks, table.check_count * sizeof(*checks));
    struct sql_foreign_key *keys =
        arena_dup(arena, table.foreign_keys, table.foreign_key_count * sizeof(*keys));
    struct sql_index *indexes =
        arena_dup(arena, table.indexes, table.index_count * sizeof(*indexes));
    for (uint32_t i = 0; i < table.column_count && !columns[i].hidden; i++) {
        columns[i].state = state_if(columns[i].id >= known->next_column_id);
        if (columns[i].state == SQL_WRITE_ONLY) continue;
        bool proven = known->columns[i].not_null || known->columns[i].becomes_not_null;
        columns[i].becomes_not_null = columns[i].not_null && !proven;
        columns[i].not_null = proven;
    }
    for (uint32_t i = 0; i < table.check_count; i++)
        checks[i].state = state_if(sql_table_find_check(known, checks[i].name) < 0);
    for (uint32_t i = 0; i < table.foreign_key_count; i++)
        keys[i].state = state_if(i >= known->foreign_key_count);
    for (uint32_t i = 0; i < table.index_count; i++)
        if (indexes[i].constraint) indexes[i].state = state_if(i >= known->index_count);
    table.columns = columns;
    table.checks = checks;
    table.foreign_keys = keys;
    table.indexes = indexes;
    return alter_save(alter, &table);
}

/* Columns appear or vanish for views too. */
static enum status show_columns(struct alter *alter, const struct sql_table *known) {
    const struct sql_table *before = alter->table;
    struct sql_graph graph;
    bool adds_columns = before->next_column_id != known->next_column_id;
    for (uint32_t i = 0; i < before->column_count; i++)
        adds_columns |= before->columns[i].state == SQL_WRITE_ONLY;
    if (!adds_columns) return save_states(alter, known);
    TRY(ddl_read_readers(alter->ddl, &before->object, &graph));
    TRY(save_states(alter, known));
    return ddl_keep_readers(alter->ddl, &graph, before, alter->table, NULL, alter->writers);
}

/* ---- the statement --------------------------------------------------------------------------- */

/* The stored functions that the statement's new defaults and checks may call. The expressions
 * cannot be bound yet, so every overload of a name counts. */
struct stored_calls {
    struct sql_build *build;
    bool any, any_writes;
    struct sql_error *error;
};

/* VOLATILE is the default, so a function that runs no query often has it too. */
static bool may_write(const struct sql_build *build, const RoutineDescriptor *routine) {
    return routine->volatility == SQL_VOLATILE &&
           (!routine->self_contained ||
            sql_routine_prover(build->objects, routine, NULL, NULL) == SQL_EFFECTS_INTERLEAVED);
}

static enum status note_call(void *arg, const struct ast_expr *node) {
    struct stored_calls *calls = arg;
    const struct sql_overload_ops *overloads = calls->build->objects->overloads;
    struct sql_overloads found;
    if (!node->is_plain_call || !overloads) return STATUS_OK;
    TRY(overloads->list(calls->build, node->schema, node->name, SQL_SEARCH_FRESH, &found,
                        calls->error));
    for (size_t i = 0; i < found.count; i++) {
        calls->any = true;
        calls->any_writes |= may_write(calls->build, found.items[i].descriptor->function);
    }
    return STATUS_OK;
}

/* A column without a default takes that of its domain. */
static enum status note_default(struct stored_calls *calls, const struct ast_column_def *def) {
    struct ast_expr *value = def->default_value;
    struct sql_enum_key key = {.schema = def->type->schema, .name = def->type->name};
    const struct sql_enum *type;
    enum status status =
        value ? STATUS_NOT_FOUND : sql_build_find_enum(calls->build, key, &type, calls->error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    if (status == STATUS_OK && type->domain && type->domain->value.default_text) {
        struct slice text = slice_of_string(type->domain->value.default_text);
        TRY(sql_parse_expression(calls->build->arena, text, &value, calls->error));
    }
    return ast_expr_walk(value, note_call, calls);
}

static bool only_adds(const struct ast_alter_action *action) {
    if (action->kind == AST_SET_NOT_NULL) return true;
    if (action->kind != AST_ADD_COLUMN && action->kind != AST_ADD_CONSTRAINT) return false;
    for (size_t c = 0; c < action->add->constraint_count; c++) {
        const struct ast_constraint *constraint = &action->add->constraints[c];
        if (constraint->kind == AST_PRIMARY_KEY) return false; /* rows move */
        if (constraint->index != NULL) return false;           /* retract would drop the index */
    }
    return true;
}

enum status alter_choose_mode(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    const struct ast_alter_table *statement = ddl->statement->alter_table;
    struct stored_calls calls = {.build = ddl_build(ddl), .error = ddl->error};
    if (!ddl->alone || alter->table->object.kind != AST_TABLE) return STATUS_OK;
    for (size_t i = 0; i < statement->action_count; i++) {
        const struct ast_alter_action *action = &statement->actions[i];
        if (!only_adds(action)) return STATUS_OK;
        if (action->kind == AST_SET_NOT_NULL) continue;
        if (action->kind == AST_ADD_COLUMN) TRY(note_default(&calls, action->add->columns));
        for (size_t c = 0; c < action->add->constraint_count; c++)
            TRY(ast_expr_walk(action->add->constraints[c].check, note_call, &calls));
    }
    /* A job cannot take back what a function has written, and its commits would not empty an
     * ON COMMIT table. */
    if (!calls.any_writes && (!calls.any || ddl->context->on_commit.count == 0))
        alter->mode = ALTER_ONLINE;
    return STATUS_OK;
}

enum status alter_by_job(struct alter *alter, const struct sql_table *before) {
    TRY(show_columns(alter, before));
    return sql_job_run(alter->ddl->context, &sql_job_alter_table, before->object.id, 0,
                       before->object.name, alter->ddl->error);
}

/* ---- a page of rows -------------------------------------------------------------------------- */

static struct ddl ddl_of(const struct sql_job_slice *slice, struct sql_error *error) {
    return (struct ddl){.context = slice->context,
                        .catalog = &slice->context->catalog,
                        .arena = slice->arena,
                        .error = error};
}

/* Older checks are not asked again: one that mentions now() may have changed its mind. */
static struct sql_table *with_new_checks(const struct sql_table *table, struct arena *arena) {
    struct sql_table *copy = arena_dup(arena, table, sizeof(*table));
    struct sql_table_check *checks = ARENA_ARRAY(arena, struct sql_table_check, table->check_count);
    copy->checks = checks;
    copy->check_count = 0;
    for (uint32_t i = 0; i < table->check_count; i++)
        if (table->checks[i].state == SQL_WRITE_ONLY && !table->checks[i].not_valid)
            checks[copy->check_count++] = table->checks[i];
    return copy;
}

/* Computes column c of `out` for each fills[c] that is not NULL. If one expression can observe
 * another, as currval observes nextval, it completes a row before it begins the next. */
static enum status compute_fills(struct ddl *ddl, struct sql_eval_context *eval,
                                 struct sql_expr *const *fills, const struct sql_batch *rows,
                                 struct sql_batch *out) {
    uint32_t count = out->column_count;
    bool row_by_row = sql_bind_effects(ddl_build(ddl), fills, count) >= SQL_EFFECTS_ROW_BY_ROW;
    struct sql_expr_state **states = ARENA_ARRAY(ddl->arena, struct sql_expr_state *, count);
    for (uint32_t c = 0; c < count; c++) {
        if (fills[c] == NULL) continue;
        states[c] = sql_expr_state_new(ddl->arena, fills[c]);
        sql_column_init(&out->columns[c], ddl->arena, fills[c]->type, rows->row_count);
    }
    struct sql_batch part = *rows;
    for (uint16_t first = 0; first < rows->row_count; first += (uint16_t)sql_batch_rows(&part)) {
        if (row_by_row) part.selection = (struct sql_selection){&first, 1};
        for (uint32_t c = 0; c < count; c++) {
            const struct sql_column *values;
            if (fills[c] == NULL) continue;
            TRY(sql_expr_eval(states[c], eval, &part, &values, ddl->error));
            for (uint32_t row = first; row < first + sql_batch_rows(&part); row++)
                sql_column_copy(&out->columns[c], row, values, row, NULL);
        }
    }
    return STATUS_OK;
}

/* Leaves the rows with their new columns in rules->rows. 23502, 23514. */
static enum status fill_and_check(struct ddl *ddl, const struct sql_table *table,
                                  const struct sql_batch *rows, struct sql_row_rules *rules) {
    struct sql_eval_context eval =
        sql_run_eval_context(ddl->context, &(struct sql_execution_request){0}, ddl->arena);
    sql_row_rules_init(rules, ddl->arena, with_new_checks(table, ddl->arena));
    sql_row_rules_take(rules, rows, NULL);
    rules->old = true;
    struct sql_expr **fills = ARENA_ARRAY(ddl->arena, struct sql_expr *, table->column_count);
    for (uint32_t c = 0; c < table->column_count; c++) {
        if (table->columns[c].state == SQL_WRITE_ONLY)
            TRY(sql_bind_fill(ddl_build(ddl), table, c, &fills[c], ddl->error));
        else
            rules->generated[c] = NULL; /* keep it: a change of type may have converted it */
        rules->rows.columns[c] = rows->columns[c];
    }
    TRY(compute_fills(ddl, &eval, fills, rows, &rules->rows));
    return sql_row_rules_check(rules, &eval, ddl->error);
}

/* Writes the rows that have gained a value. They keep their versions, and so their ctids. 23505. */
static enum status write_filled(struct ddl *ddl, const struct sql_table *table,
                                const struct sql_batch *rows, const struct sql_batch *filled,
                                txn_savepoint_id read_at) {
    uint32_t count = table->column_count;
    struct sql_datum *old = ARENA_ARRAY(ddl->arena, struct sql_datum, count + 1);
    struct sql_datum *row = ARENA_ARRAY(ddl->arena, struct sql_datum, count + 1);
    struct sql_row_writer writer;
    enum status status = STATUS_OK;
    if (sql_row_versions_enabled(ddl->context->server->options.features))
        table = sql_table_with_version(ddl->arena, table);
    sql_row_writer_init(&writer, ddl->arena, ddl->context, table, false);
    for (uint32_t i = 0; i < rows->row_count && status == STATUS_OK; i++) {
        bool gains = false;
        old[count] = row[count] = sql_column_get(sql_walk_versions(rows), i);
        for (uint32_t c = 0; c < count; c++) {
            old[c] = sql_column_get(&rows->columns[c], i);
            row[c] = sql_column_get(&filled->columns[c], i);
            gains |= old[c].is_null && !row[c].is_null;
        }
        status = sql_check_unchanged(&writer, old, read_at, "altered", ddl->error);
        if (gains && status == STATUS_OK)
            status = sql_row_writer_update(&writer, old, row, ddl->error);
    }
    if (status == STATUS_OK) status = sql_row_writer_flush(&writer, ddl->error);
    sql_row_writer_deinit(&writer);
    return alter_say_of_old(ddl->error, status);
}

static enum status conform(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    const struct sql_job_slice *slice = arg;
    const struct sql_table *table = slice->table;
    struct ddl ddl = ddl_of(slice, error);
    struct sql_row_rules rules;
    struct arena page;
    arena_init_from(&page, slice->arena->budget);
    ddl.arena = &page;
    txn_savepoint_id read_at = txn_savepoint(sql_transaction(slice->context));
    enum status status = fill_and_check(&ddl, table, rows, &rules);
    if (status == STATUS_OK) status = alter_check_unchanged(&ddl, table, read_at);
    if (status == STATUS_OK) status = write_filled(&ddl, table, rows, &rules.rows, read_at);
    for (uint32_t i = 0; i < table->index_count && status == STATUS_OK; i++) {
        if (sql_index_is_new_unique(&table->indexes[i]))
            status = sql_backfill(slice->context, table, i, &rules.rows, error);
    }
    arena_deinit(&page);
    error->position = 0; /* in the text of a rule, not in the statement */
    return status;
}

/* As if each row were updated to itself: only write-only keys take notice of that. 23503. */
static enum status find_parents(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    const struct sql_job_slice *slice = arg;
    struct sql_datum *row = ARENA_ARRAY(slice->arena, struct sql_datum, rows->column_count);
    struct sql_references *references;
    slice->context->deferral.mode = CONSTRAINTS_IMMEDIATE;
    TRY(sql_references_new(slice->context, slice->table, NULL, &references, error));
    for (uint32_t i = 0; i < rows->row_count; i++) {
        for (uint32_t c = 0; c < rows->column_count; c++)
            row[c] = sql_column_get(&rows->columns[c], i);
        sql_references_note(references, row, row);
    }
    sql_references_add(slice->context, references);
    return sql_references_settle(slice->context, STATUS_OK, error);
}

/* Foreign keys have a pass of their own. It writes nothing, so busy parents cannot starve it. */
static sql_visit_rows pass(const struct sql_table *table, uint32_t number) {
    if (number == 0) return conform;
    return number == 1 && sql_table_has_new_reference(table) ? find_parents : NULL;
}

/* ---- the end --------------------------------------------------------------------------------- */

static enum status publish(struct sql_job_slice *slice, struct sql_error *error) {
    struct ddl ddl = ddl_of(slice, error);
    struct alter alter = {.ddl = &ddl, .table = slice->table, .writers = SQL_SPARE_WRITERS};
    return show_columns(&alter, slice->table);
}

static enum status retract(struct sql_job_slice *slice, struct sql_error *error) {
    struct ddl ddl = ddl_of(slice, error);
    struct sql_table *table = sql_table_copy(ddl.arena, slice->table);
    struct ddl_drop drop = {.mode = DDL_CLEAN_UP, .writers = SQL_SPARE_WRITERS};
    struct sql_graph graph;
    for (uint32_t i = 0; i < table->foreign_key_count; i++)
        if (table->foreign_keys[i].state == SQL_WRITE_ONLY)
            ddl_drop_add(&ddl, &drop, (struct sql_part){table->object.id, SQL_PART_FOREIGN_KEY, i});
    for (uint32_t i = 0; i < table->check_count; i++)
        if (table->checks[i].state == SQL_WRITE_ONLY)
            ddl_drop_add(&ddl, &drop, (struct sql_part){table->object.id, SQL_PART_CHECK, i});
    for (uint32_t i = 0; i < table->index_count; i++)
        if (sql_index_is_new_unique(&table->indexes[i]))
            ddl_drop_add(&ddl, &drop, (struct sql_part){table->object.id, SQL_PART_INDEX, i});
    for (uint32_t i = 0; i < table->column_count; i++) {
        SQL_EDIT(struct sql_table_column, table->columns[i])->becomes_not_null = false;
        if (table->columns[i].state == SQL_WRITE_ONLY)
            ddl_drop_add(&ddl, &drop, (struct sql_part){table->object.id, SQL_PART_COLUMN, i});
    }
    TRY(sql_catalog_change_table_sparing(ddl.catalog, table, error));
    TRY(ddl_read_graph(&ddl, &table->object, &graph));
    return ddl_drop_parts(&ddl, &graph, &drop);
}

const struct sql_job_kind sql_job_alter_table = {"ALTER TABLE", pass, publish, retract};
