/* sql_ddl_alter.h - what the files sql_ddl_alter*.c share; nobody else includes it. */
#ifndef CAIRN_SQL_DDL_ALTER_H
#define CAIRN_SQL_DDL_ALTER_H

#include "sql_ddl_internal.h"

/* Who makes the existing rows conform to what the statement adds. */
enum alter_mode {
    ALTER_AT_ONCE, /* the statement's transaction */
    ALTER_ONLINE,  /* a job would, but none is needed so far */
    ALTER_BY_JOB
};

/* One action of ALTER TABLE. */
struct alter {
    struct ddl *ddl;
    const struct ast_alter_action *action;
    const struct sql_table *table; /* as it is now */
    enum alter_mode mode;
    enum sql_writers writers; /* an action may find that it must exclude them after all */

    /* The first two passes change only the descriptor. One rewrite follows them, if necessary. */
    const struct sql_table *original; /* as the statement found it */
    bool rewrites;
    struct ast_expr **conversions; /* by a column's place after the drops; NULL: it has none */
};

/* Stores another description and reads it back, with its expressions bound. */
enum status alter_save(struct alter *alter, const struct sql_table *changed) MUST_CHECK;
/* Changes the sequence of an identity column, once the table's writers no longer need it. */
enum status alter_sequence(struct alter *alter, const struct sql_table_column *column,
                           const struct ast_sequence_options *options) MUST_CHECK;
/* The table as the action wants it (sql_bind_alter); creates the sequences that it needs. */
enum status alter_describe(struct alter *alter, struct bound_create_table **out) MUST_CHECK;
static inline const struct sql_table_column *alter_find_column(const struct alter *alter,
                                                               const char *name) {
    int place = sql_table_find_column(alter->table, name);
    return place < 0 ? NULL : &alter->table->columns[place];
}
bool alter_has_constraint(const struct sql_table *table, const char *name);
/* 42710 if the table has a constraint of this name. */
enum status alter_refuse_taken(struct alter *alter, const char *name) MUST_CHECK;
/* 23514 if a row breaks the rule. One that the statement has written runs as the caller; one that
 * `is_stored` runs as the table's owner. */
enum status alter_check_condition(struct alter *alter, const struct sql_table_check *check,
                                  bool is_stored) MUST_CHECK;
/* After stored code has run: 55006 if it has changed the table or a parent of it since the
 * savepoint. The caller would go on to store its older copy. */
enum status alter_check_unchanged(struct ddl *ddl, const struct sql_table *table,
                                  txn_savepoint_id since) MUST_CHECK;

/* ---- sql_ddl_rewrite.c ----------------------------------------------------------------------- */

/* The table becomes `after`, and the rows of alter->table are written anew. `values` has for each
 * column of `after` an expression over the old row, or NULL to keep its value; it may be NULL
 * itself. New columns get their defaults. Rules that the values may break are the caller's matter,
 * but for unique keys: 23505. Without `values`, the rows keep their ctids if they keep their
 * key. */
enum status alter_rewrite(struct alter *alter, const struct sql_table *after,
                          struct ast_expr *const *values) MUST_CHECK;
/* Writes the rows anew, and computes the generated columns that are marked, by their places, as the
 * table's owner. `regenerated` may be NULL. Otherwise it is like alter_rewrite. */
enum status alter_regenerate(struct alter *alter, const bool *regenerated) MUST_CHECK;
/* Rows lie in the order of their primary key: it comes in the place of the hidden one. */
enum status alter_add_key(struct alter *alter, const struct sql_index *index) MUST_CHECK;

/* ---- sql_ddl_alter_job.c --------------------------------------------------------------------- */

/* Sets ALTER_ONLINE if a job could take the whole statement back: it only adds, and calls no
 * stored function that may write. */
enum status alter_choose_mode(struct alter *alter) MUST_CHECK;
/* Makes write-only what the table has gained since `before`, commits, and runs the job. */
enum status alter_by_job(struct alter *alter, const struct sql_table *before) MUST_CHECK;

/* ---- actions --------------------------------------------------------------------------------- */

/* Runs all actions of the statement (sql_ddl_alter_passes.c). */
enum status alter_run_passes(struct alter *alter) MUST_CHECK;
enum status alter_act(struct alter *alter, const struct ast_alter_action *action) MUST_CHECK;
/* Rewrites the rows of alter->original if a dropped primary key requires it. */
enum status alter_end_drops(struct alter *alter) MUST_CHECK;
/* Around the ALTER COLUMN TYPE actions. A CHECK or an index may be valid only when all of them are
 * done, so the table has none in between. The end performs the rewrite of the first two passes. */
void alter_begin_types(struct alter *alter);
enum status alter_set_type(struct alter *alter) MUST_CHECK;
enum status alter_end_types(struct alter *alter, const struct sql_table *before) MUST_CHECK;
/* After a rewrite: validates the checks and foreign keys that use a column that is marked, by its
 * place. */
enum status alter_check_changed(struct alter *alter, const bool *changed) MUST_CHECK;
enum status alter_set_logging(struct alter *alter) MUST_CHECK;
/* Of an index, by its place. */
enum status alter_rename_index(struct alter *alter, uint32_t place) MUST_CHECK;
enum status alter_index_options(struct alter *alter, uint32_t place) MUST_CHECK;
enum status alter_rename_constraint(struct alter *alter) MUST_CHECK;
enum status alter_column_options(struct alter *alter) MUST_CHECK; /* SET and RESET */
enum status alter_set_identity(struct alter *alter) MUST_CHECK;
enum status alter_drop_identity(struct alter *alter) MUST_CHECK;
enum status alter_drop_expression(struct alter *alter) MUST_CHECK;
enum status alter_set_statistics(struct alter *alter) MUST_CHECK;
enum status alter_set_storage(struct alter *alter) MUST_CHECK;
enum status alter_cluster(struct alter *alter) MUST_CHECK;
enum status alter_validate_constraint(struct alter *alter) MUST_CHECK;
enum status alter_constraint_timing(struct alter *alter) MUST_CHECK;
enum status alter_adopt_index(struct alter *alter) MUST_CHECK; /* ADD ... USING INDEX */
enum status alter_drop_column(struct alter *alter) MUST_CHECK;
enum status alter_drop_constraint(struct alter *alter) MUST_CHECK;

#endif
