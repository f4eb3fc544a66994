/* sql_row_rules.h - what a table demands of new rows, held against a batch of them: generated
 * columns computed, NOT NULL and CHECK. */
#ifndef CAIRN_SQL_ROW_RULES_H
#define CAIRN_SQL_ROW_RULES_H

#include "sql_catalog.h"
#include "sql_expr.h"
#include "sql_row_writer.h"

/* Embedded in its owner. */
struct sql_row_rules {
    const struct sql_table *table;
    struct sql_expr_state **generated; /* by column; NULL: it is given */
    struct sql_expr_state **checks;
    struct sql_batch rows; /* the new rows; columns may be replaced between take and check */
    bool old;              /* the rows were there before the rules, and errors say so */
};

void sql_row_rules_init(struct sql_row_rules *rules, struct arena *arena,
                        const struct sql_table *table);
/* The next new rows: borrowed, only the list of columns is a copy. Column c of the table is the
 * batch's places[c]; NULL: the visible ones are there in order. */
void sql_row_rules_take(struct sql_row_rules *rules, const struct sql_batch *rows,
                        const uint32_t *places);
/* Puts current enum labels and generated columns into rules->rows, and looks at every row: 23502,
 * 23514, with the row as detail. Results live in context->arena. */
enum status sql_row_rules_check(struct sql_row_rules *rules, struct sql_eval_context *context,
                                struct sql_error *error) MUST_CHECK;

/* 23502, 23514: an existing row breaks a new rule. */
enum status sql_refuse_old_null(const struct sql_table *table,
                                const struct sql_table_column *column, struct sql_error *error);
enum status sql_refuse_old_row(const struct sql_table *table, const struct sql_table_check *check,
                               struct sql_error *error);
/* Rewords a new row's CAUSE_CONSTRAINT as an error of the existing rows. Returns `status`. */
enum status alter_say_of_old(struct sql_error *error, enum status status) MUST_CHECK;

/* Before a row that was read at `read_at` is replaced or deleted: 27000 if a function has written
 * it since. Its index entries would be those of another version. */
enum status sql_check_unchanged(struct sql_row_writer *writer, const struct sql_datum *row,
                                txn_savepoint_id read_at, const char *verb,
                                struct sql_error *error) MUST_CHECK;

#endif
