/* sql_ddl_internal.h - what the files sql_ddl*.c share. */
#ifndef CAIRN_SQL_DDL_INTERNAL_H
#define CAIRN_SQL_DDL_INTERNAL_H

#include "sql_ddl_object.h"

/* Finds what a statement on this kind of object names, which may be of a related kind
 * (sql_kind_is_found_as). For an index, *out is its table. With `if_exists`, a missing object gives
 * a notice and NOT_FOUND. */
enum status ddl_find_object(struct ddl *ddl, enum ast_relation_kind kind,
                            const struct ast_relation *name, bool if_exists,
                            const struct sql_object **out, struct sql_part *part) MUST_CHECK;
static inline enum ast_relation_kind ddl_kind_of(const struct sql_object *object,
                                                 struct sql_part part) {
    return part.kind == SQL_PART_INDEX ? AST_INDEX : object->kind;
}
/* 42809: "t" is not a view */
enum status ddl_refuse_kind(struct ddl *ddl, const char *name, enum ast_relation_kind wanted);
/* Fails with the kind's SQLSTATE if the name is taken, or with 42710 if a type has it. */
enum status ddl_require_free(struct ddl *ddl, enum ast_relation_kind kind, const char *schema,
                             const char *name) MUST_CHECK;
/* 42939 or 42P06 if a new schema cannot have this name, because it is reserved or built in. */
enum status ddl_check_schema_name(struct ddl *ddl, const char *name) MUST_CHECK;
/* 55006 if a cursor or a pending check of this session uses the table. */
static inline enum status ddl_refuse_use(struct ddl *ddl, const struct sql_object *object,
                                         const char *command) {
    return ddl->context->upcalls->query.refuse_use(ddl->context, object, command, ddl->arena,
                                                   ddl->error);
}

/* "column a of table s.t" and "index s.i", for messages. */
const char *ddl_describe(struct ddl *ddl, const struct sql_object *object, struct sql_part part);
const char *ddl_describe_name(struct ddl *ddl, enum ast_relation_kind kind, const char *schema,
                              const char *name);
void ddl_warn_broken(struct ddl *ddl, const char *dependent);
/* The text no longer means the same: 0A000, or only that warning if its dependencies are weak. */
enum status ddl_lose_meaning(struct ddl *ddl, const struct sql_object *object,
                             const struct sql_text *text) MUST_CHECK;

struct ddl_drop {
    struct sql_part *parts; /* whole objects, or parts of one table */
    size_t count;
    /* The last is a silent CASCADE, for temporary objects and what a failed job has added. */
    enum { DDL_RESTRICT, DDL_CASCADE, DDL_CLEAN_UP } mode;
    bool spares_named; /* drop only what depends on the part */
    enum sql_writers writers; /* of the tables that stay */
};
static inline void ddl_drop_add(struct ddl *ddl, struct ddl_drop *drop, struct sql_part part) {
    ARENA_GROW(ddl->arena, drop->parts, drop->count);
    drop->parts[drop->count++] = part;
}
/* 2BP01. If the named part takes its table's primary key along, the caller rewrites the rows. */
enum status ddl_drop_parts(struct ddl *ddl, const struct sql_graph *graph,
                           const struct ddl_drop *drop) MUST_CHECK;
/* Does the query of a view or function need this column or index of the table? */
enum status ddl_reads_part(struct ddl *ddl, const struct sql_object *reader,
                           const struct sql_object *object, struct sql_part part,
                           bool *reads) MUST_CHECK;
/* The relation has been stored with other columns. Edits the queries that read it, so that they
 * keep their meaning, or fails with 0A000. `retyped`: the column with a new type, or NULL. */
enum status ddl_keep_readers(struct ddl *ddl, const struct sql_graph *graph,
                             const struct sql_table *before, const struct sql_table *after,
                             const char *retyped, enum sql_writers writers) MUST_CHECK;

/* A table's foreign keys were `before` and are `after`; NULL: there is no such table. The tables
 * that they refer to list it accordingly. */
enum status ddl_tell_parents(struct ddl *ddl, const struct sql_table *before,
                             const struct sql_table *after, enum sql_writers writers) MUST_CHECK;
/* Checks each foreign key that `before` lacks. 42P16 if it links a temporary and a permanent table;
 * 42501 unless the session has REFERENCES on the parent. Exempts it from an earlier DISABLE TRIGGER
 * ALL on either table. */
enum status ddl_check_references(struct ddl *ddl, const struct sql_table *before,
                                 const struct sql_table *after) MUST_CHECK;
/* 42804 if the key's types cannot be compared. Unless it is NOT VALID:
 * 23503 if the table has rows that the key forbids. */
enum status ddl_check_foreign_key(struct ddl *ddl, const struct sql_table *table,
                                  const struct sql_foreign_key *key) MUST_CHECK;

/* Runs the query of a materialized view into its empty storage. */
enum status ddl_populate(struct ddl *ddl, const struct sql_table *view, uint64_t *rows) MUST_CHECK;
/* Drops tables of the session's temporary schema as CASCADE would, but without notices. */
enum status ddl_drop_quietly(struct ddl *ddl, struct sql_catalog_ids ids) MUST_CHECK;

enum status ddl_take_options(struct ddl *ddl, struct sql_table *table,
                             struct ast_table_options options) MUST_CHECK;
/* The table must have its schema. 42P16 if it is temporary. */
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
