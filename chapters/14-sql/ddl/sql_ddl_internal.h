/* sql_ddl_internal.h - what the files sql_ddl*.c share. */
#ifndef CAIRN_SQL_DDL_INTERNAL_H
#define CAIRN_SQL_DDL_INTERNAL_H

#include "sql_ddl_object.h"

/* The sequences of new serial and identity columns. Sets the defaults in bound->table, which name
 * them by their ids, so that both may be called something else later. */
enum status ddl_create_column_sequences(struct ddl *ddl, const struct bound_create_table *bound,
                                        const struct sql_table *table) MUST_CHECK;
/* Drops the sequences that go with a column. 2BP01 if others need them, unless `cascade`. */
enum status ddl_drop_owned(struct ddl *ddl, uint64_t table_id, uint32_t column_id,
                           bool cascade) MUST_CHECK;

/* What goes with a column or a constraint by CASCADE. */
struct ddl_cascade {
    const char **dropped; /* "constraint c on table t" */
    size_t dropped_count;
    struct sql_catalog_ids views; /* still to be dropped */
};
/* Drops the views and those that read them, and reports everything in one notice. */
enum status ddl_finish_cascade(struct ddl *ddl, const struct ddl_cascade *cascade) MUST_CHECK;

/* A table's foreign keys were `before` and are `after`; NULL: there is no such table. The tables
 * that they refer to list it accordingly. */
enum status ddl_tell_parents(struct ddl *ddl, const struct sql_table *before,
                             const struct sql_table *after) MUST_CHECK;
/* Whether the table, which may be NULL, has a foreign key to this parent. */
bool ddl_refers_to(const struct sql_table *table, uint64_t parent_id);
/* Checks each foreign key that `before` lacks. 42P16 if it links a temporary and a permanent table;
 * 42501 unless the session has REFERENCES on the parent. */
enum status ddl_check_references(struct ddl *ddl, const struct sql_table *before,
                                 const struct sql_table *after) MUST_CHECK;
/* 42804 if the key's types cannot be compared. Unless it is NOT VALID:
 * 23503 if the table has rows that the key forbids. */
enum status ddl_check_foreign_key(struct ddl *ddl, const struct sql_table *table,
                                  const struct sql_foreign_key *key) MUST_CHECK;

/* What the names in a view's query stand for (sql_expansion.h). */
struct ddl_view_names {
    uint64_t meaning;
    const struct sql_table_mention *mentions; /* also those by a regclass literal */
    size_t mention_count;
};
/* STATUS_INVALID if the view's query can no longer be asked, or yields something else. `names` may
 * be NULL. */
enum status ddl_check_view(struct ddl *ddl, const struct sql_table *view,
                           struct ddl_view_names *names) MUST_CHECK;
/* Stores `view` in place of `old`. Views that read it keep their meaning. */
enum status ddl_replace_view(struct ddl *ddl, const struct sql_table *old,
                             const struct sql_table *view) MUST_CHECK;
/* Runs the query of a materialized view into its empty storage. */
enum status ddl_populate(struct ddl *ddl, const struct sql_table *view, uint64_t *rows) MUST_CHECK;
/* Rewrites the query of a view for an enum type's new name and labels. */
enum status ddl_rename_in_view(struct ddl *ddl, const struct sql_enum *renamed,
                               struct sql_table *view) MUST_CHECK;
/* DROP TYPE ... CASCADE: drops the columns of this type from a table. */
enum status ddl_drop_enum_columns(struct ddl *ddl, uint64_t table_id,
                                  const struct sql_table *type) MUST_CHECK;
/* Drops tables of the session's temporary schema as CASCADE would, but without notices. */
enum status ddl_drop_quietly(struct ddl *ddl, struct sql_catalog_ids ids) MUST_CHECK;

enum status ddl_take_options(struct ddl *ddl, struct sql_table *table,
                             struct ast_table_options options) MUST_CHECK;
/* The table must have its schema. 42P16 if it is temporary, 0A000 below feature level 2. */
enum status ddl_set_unlogged(struct ddl *ddl, struct sql_table *table, bool unlogged) MUST_CHECK;
/* The new table must have its id. 42P16 unless it is temporary or the clause was not written. */
enum status ddl_set_on_commit(struct ddl *ddl, const struct sql_table *table,
                              enum ast_on_commit action) MUST_CHECK;

/* Replaces ddl->statement by one with the columns and constraints that its LIKE clauses copy, and
 * gives the table of each clause. */
enum status ddl_like_expand(struct ddl *ddl, const struct sql_table ***sources) MUST_CHECK;
/* Copies the rest to the table, which has been stored. */
enum status ddl_like_finish(struct ddl *ddl, const struct sql_table *const *sources,
                            const struct sql_table *table) MUST_CHECK;

#endif
