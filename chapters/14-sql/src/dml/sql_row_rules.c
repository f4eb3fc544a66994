/* sql_row_rules.c - generated columns, NOT NULL and CHECK, a batch at a time. */
#include "sql_row_rules.h"

#include "buf.h"
#include "txn_locks.h"

void sql_row_rules_init(struct sql_row_rules *rules, struct arena *arena,
                        const struct sql_table *table) {
    *rules = (struct sql_row_rules){.table = table};
    rules->rows.columns = ARENA_ARRAY(arena, struct sql_column, table->column_count);
    rules->generated = ARENA_ARRAY(arena, struct sql_expr_state *, table->column_count);
    rules->checks = ARENA_ARRAY(arena, struct sql_expr_state *, table->check_count);
    for (uint32_t c = 0; c < table->column_count; c++) {
        if (table->columns[c].generation != AST_STORED) continue;
        rules->generated[c] = sql_expr_state_new(arena, table->columns[c].bound_value);
    }
    for (uint32_t i = 0; i < table->check_count; i++)
        rules->checks[i] = sql_expr_state_new(arena, table->checks[i].bound);
}

void sql_row_rules_take(struct sql_row_rules *rules, const struct sql_batch *rows,
                        const uint32_t *places) {
    struct sql_column *columns = rules->rows.columns;
    uint32_t count = rules->table->column_count;
    rules->rows = *rows;
    rules->rows.columns = columns;
    rules->rows.column_count = count;
    for (uint32_t c = 0; c < count; c++) {
        if (places == NULL && rules->table->columns[c].hidden) continue;
        columns[c] = rows->columns[places == NULL ? c : places[c]];
    }
}

/* ---- errors ---------------------------------------------------------------------------------- */

enum { SHOWN_BYTES_MAX = 64 }; /* of one value: PostgreSQL's ExecBuildSlotValueDescription */

/* The length of the longest prefix of whole characters within the limit. */
static size_t cut_at_character(struct slice text, size_t limit) {
    if (text.len <= limit) return text.len;
    while (limit > 0 && (text.data[limit] & 0xC0) == 0x80)
        limit--;
    return limit;
}

static void print_row(const struct sql_row_rules *rules, uint32_t row,
                      const struct sql_clock *clock, struct buf *out) {
    struct buf text = BUF_INIT;
    for (uint32_t c = 0; c < rules->table->column_count; c++) {
        if (!sql_column_is_visible(&rules->table->columns[c])) continue;
        struct sql_datum value = sql_column_get(&rules->rows.columns[c], row);
        buf_clear(&text);
        if (value.is_null) {
            buf_append_string(&text, "null");
        } else {
            sql_datum_print(&value, clock, &text);
        }
        size_t len = cut_at_character(buf_slice(&text), SHOWN_BYTES_MAX);
        if (c > 0) buf_append_string(out, ", ");
        buf_append(out, text.data, len);
        if (len < text.len) buf_append_string(out, "...");
    }
    buf_deinit(&text);
}

/* Adds the row to the error. */
static enum status fail(const struct sql_row_rules *rules, uint32_t row,
                        const struct sql_clock *clock, struct sql_error *error) {
    struct buf shown = BUF_INIT;
    error->row = row + 1;
    print_row(rules, row, clock, &shown);
    sql_error_detail(error, "Failing row contains (%.*s).", (int)shown.len,
                     (const char *)shown.data);
    buf_deinit(&shown);
    return STATUS_INVALID;
}

static enum status refuse_old_null(const char *table, const char *column, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_NOT_NULL_VIOLATION,
                         "column \"%s\" of relation \"%s\" contains null values", column, table);
}

/* The error already speaks of existing rows, so it gets no cause that alter_say_of_old rewords. */
static enum status blame_old_row(const struct sql_table *table, const char *column,
                                 const char *constraint, struct sql_error *error) {
    sql_error_blame_schema(error, table->object.schema);
    sql_error_blame(error, table->object.name, column, constraint);
    error->cause = CAUSE_NONE;
    return STATUS_INVALID;
}

enum status sql_refuse_old_null(const struct sql_table *table,
                                const struct sql_table_column *column, struct sql_error *error) {
    (void)refuse_old_null(table->object.name, column->name, error);
    return blame_old_row(table, column->name, "", error);
}

enum status sql_refuse_old_row(const struct sql_table *table, const struct sql_table_check *check,
                               struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_CHECK_VIOLATION,
                        "check constraint \"%s\" of relation \"%s\" is violated by some row",
                        check->name, table->object.name);
    return blame_old_row(table, "", check->name, error);
}

enum status sql_check_unchanged(struct sql_row_writer *writer, const struct sql_datum *row,
                                txn_savepoint_id read_at, const char *verb,
                                struct sql_error *error) {
    if (!txn_has_written_since(writer->txn, sql_row_writer_key(writer, row), read_at))
        return STATUS_OK;
    (void)sql_error_set(
        error, "27000",
        "tuple to be %s was already modified by an operation triggered by the current command",
        verb);
    sql_error_hint(error, "Consider using an AFTER trigger instead of a BEFORE trigger to "
                          "propagate changes to other rows.");
    return STATUS_INVALID;
}

/* ---- checking -------------------------------------------------------------------------------- */

static enum status check_nulls(const struct sql_row_rules *rules, uint32_t row,
                               const struct sql_clock *clock, struct sql_error *error) {
    const struct sql_table *table = rules->table;
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        if (!(column->not_null || column->becomes_not_null) || column->hidden) continue;
        if (!sql_column_is_null(&rules->rows.columns[c], row)) continue;
        if (rules->old) return sql_refuse_old_null(table, column, error);
        (void)sql_error_set(
            error, SQLSTATE_NOT_NULL_VIOLATION,
            "null value in column \"%s\" of relation \"%s\" violates not-null constraint",
            column->name, table->object.name);
        sql_error_blame_schema(error, table->object.schema);
        sql_error_blame(error, table->object.name, column->name, "");
        return fail(rules, row, clock, error);
    }
    return STATUS_OK;
}

/* NULL is not false. */
static enum status check_conditions(const struct sql_row_rules *rules,
                                    const struct sql_column *const *truths, uint32_t row,
                                    const struct sql_clock *clock, struct sql_error *error) {
    for (uint32_t i = 0; i < rules->table->check_count; i++) {
        if (sql_column_is_null(truths[i], row)) continue;
        if (truths[i]->booleans[sql_column_at(truths[i], row)] != 0) continue;
        if (rules->old) return sql_refuse_old_row(rules->table, &rules->table->checks[i], error);
        (void)sql_error_set(error, SQLSTATE_CHECK_VIOLATION,
                            "new row for relation \"%s\" violates check constraint \"%s\"",
                            rules->table->object.name, rules->table->checks[i].name);
        sql_error_blame_schema(error, rules->table->object.schema);
        sql_error_blame(error, rules->table->object.name, "", rules->table->checks[i].name);
        return fail(rules, row, clock, error);
    }
    return STATUS_OK;
}

/* A generated value must not depend on the writer's DateStyle and IntervalStyle. */
static enum status generate(struct sql_row_rules *rules, uint32_t column,
                            struct sql_eval_context context, const struct sql_column **out,
                            struct sql_error *error) {
    struct sql_clock clock = context.clock ? *context.clock : (struct sql_clock){0};
    clock.date_style = SQL_DATE_ISO;
    clock.interval_style = SQL_INTERVAL_POSTGRES;
    context.clock = &clock;
    return sql_expr_eval(rules->generated[column], &context, &rules->rows, out, error);
}

/* A value carries its label, which may have been renamed while a variable held the value. */
static enum status renew_labels(struct sql_row_rules *rules, uint32_t column, struct arena *arena,
                                struct sql_error *error) {
    const struct sql_enum *type = sql_table_enum_of(rules->table, column);
    struct sql_column *values = &rules->rows.columns[column], renewed;
    if (!type || rules->generated[column]) return STATUS_OK;
    sql_column_init(&renewed, arena, rules->table->columns[column].type.type,
                    rules->rows.row_count);
    for (uint32_t i = 0; i < sql_batch_rows(&rules->rows); i++) {
        uint32_t row = sql_selected(rules->rows.selection, i);
        struct sql_datum value = sql_column_get(values, row);
        value.type = renewed.type;
        TRY(sql_enum_renew(arena, type, &value, error));
        sql_column_set(&renewed, row, &value);
    }
    *values = renewed;
    return STATUS_OK;
}

enum status sql_row_rules_check(struct sql_row_rules *rules, struct sql_eval_context *context,
                                struct sql_error *error) {
    const struct sql_table *table = rules->table;
    const struct sql_column **truths =
        ARENA_ARRAY(context->arena, const struct sql_column *, table->check_count);
    for (uint32_t c = 0; table->object.copies.enum_count > 0 && c < table->column_count; c++)
        TRY(renew_labels(rules, c, context->arena, error));
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_column *value;
        if (rules->generated[c] == NULL) continue;
        TRY(generate(rules, c, *context, &value, error));
        rules->rows.columns[c] = *value;
    }
    for (uint32_t i = 0; i < table->check_count; i++)
        TRY(sql_expr_eval(rules->checks[i], context, &rules->rows, &truths[i], error));
    for (uint32_t i = 0; i < sql_batch_rows(&rules->rows); i++) {
        uint32_t row = sql_selected(rules->rows.selection, i);
        TRY(check_nulls(rules, row, context->clock, error));
        TRY(check_conditions(rules, truths, row, context->clock, error));
    }
    return STATUS_OK;
}

enum status alter_say_of_old(struct sql_error *error, enum status status) {
    if (status != STATUS_INVALID || error->cause != CAUSE_CONSTRAINT) return status;
    const struct sql_error row = *error;
    if (strcmp(row.sqlstate, SQLSTATE_UNIQUE_VIOLATION) == 0) {
        (void)sql_error_set(error, row.sqlstate, "could not create unique index \"%s\"",
                            row.constraint);
        if (row.key_bytes > 0)
            sql_error_detail(error, "%.*s is duplicated.", row.key_bytes, row.detail);
    } else if (strcmp(row.sqlstate, SQLSTATE_NOT_NULL_VIOLATION) == 0) {
        (void)refuse_old_null(row.table, row.column, error);
    }
    sql_error_blame_schema(error, row.schema);
    sql_error_blame(error, row.table, row.column, row.constraint);
    error->cause = CAUSE_NONE;
    return status;
}
