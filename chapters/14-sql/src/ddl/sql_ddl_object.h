/* sql_ddl_object.h - finds, locks, stores and drops catalog objects of any kind, for a DDL
 * statement that is built in or comes from a plug-in. Functions that return a status may
 * suspend. */
#ifndef CAIRN_SQL_DDL_OBJECT_H
#define CAIRN_SQL_DDL_OBJECT_H

#include "sql_ddl.h"
#include "sql_dependencies.h"
#include "sql_expansion.h"

/* The state of one DDL statement. */
struct ddl {
    struct sql_context *context;
    const struct sql_prepared *prepared;
    const struct ast_statement *statement;
    bool alone; /* it is a transaction by itself */
    /* Its `pins` keep descriptors alive until the statement ends. */
    struct sql_catalog_view *catalog;
    struct arena *arena;
    char *tag; /* the command tag, for statements that report a row count */
    struct sql_error *error;
};

/* Stores a descriptor that differs only in what does not concern stored rows: privileges, the owner
 * or comments. Open writers go on. */
enum status ddl_annotate(struct ddl *ddl, const struct sql_object *object) MUST_CHECK;
/* Whether a CREATE TABLE or ALTER TABLE declares one. */
bool ddl_adds_foreign_key(const struct ast_statement *statement);
/* Locks the table for this statement, as sql_lock_for_change does. */
enum status ddl_lock(struct ddl *ddl, const struct sql_table *table,
                     enum ast_table_lock mode) MUST_CHECK;
/* The same for an object of any kind. Only relations have locks. */
static inline MUST_CHECK enum status
ddl_lock_object(struct ddl *ddl, const struct sql_object *object, enum ast_table_lock mode) {
    return sql_is_relation(object) ? ddl_lock(ddl, sql_object_table(object), mode) : STATUS_OK;
}
/* Returns a sql_build with which to bind the statement's types and expressions. */
struct sql_build *ddl_build(struct ddl *ddl);

/* ---- finding --------------------------------------------------------------------------------- */

/* sql_catalog_read_relation, for a relation that must exist. */
static inline MUST_CHECK enum status
ddl_find_relation(struct ddl *ddl, const struct ast_relation *name, const struct sql_table **out) {
    return sql_catalog_read_relation(ddl->catalog, name, false, out, ddl->error);
}
/* These fail with 42703 if the table has no such column, and with 42704 if it has no such
 * constraint. */
enum status ddl_find_column(struct ddl *ddl, const struct sql_table *table, const char *name,
                            const struct sql_table_column **out) MUST_CHECK;
enum status ddl_find_constraint(struct ddl *ddl, const struct sql_table *table, const char *name,
                                struct sql_part *out) MUST_CHECK;
/* Chooses the schema for a new object of this name. Fails with 3F000 if that schema does not exist,
 * 42501 if the role may not create objects in it, and 42P16 if a temporary object names a permanent
 * schema. */
enum status ddl_choose_schema(struct ddl *ddl, const struct ast_relation *relation, bool temporary,
                              const char **out) MUST_CHECK;
/* Lists every table, sequence and view of `schema`, or of the whole database if that is NULL, in
 * the arena. The commit fails if another transaction adds, changes or drops any. */
enum status ddl_find_all(struct ddl *ddl, const char *schema,
                         struct sql_catalog_objects *out) MUST_CHECK;
/* The same, but changes to these objects cause no conflict. */
enum status ddl_search_all(struct ddl *ddl, const char *schema,
                           struct sql_catalog_objects *out) MUST_CHECK;
/* Lists these objects, their direct dependents, and perhaps others. The caller must pass the
 * objects that it relies on to ddl_watch before it takes a lock or looks up a name, because either
 * may move the snapshot. Changes to other objects then cause no conflict. */
enum status ddl_search_dependents(struct ddl *ddl, struct sql_catalog_ids ids,
                                  struct sql_catalog_objects *out) MUST_CHECK;
static inline enum status ddl_watch(struct ddl *ddl, uint64_t id) {
    return sql_catalog_watch(ddl->catalog, id, ddl->error);
}
/* As ddl_search_dependents, but builds the dependency graph of all that dropping the objects may
 * affect (SQL_REACH_ALL in sql_dependents.h). Other nodes of the graph may lack dependents.
 * `sample` is one of the objects, if all of them are temporary or it is the only one; or NULL. */
enum status ddl_read_graph_of(struct ddl *ddl, struct sql_catalog_ids ids,
                              const struct sql_object *sample, struct sql_graph *out) MUST_CHECK;
/* The same for one object, to which it applies ddl_watch. */
enum status ddl_read_graph(struct ddl *ddl, const struct sql_object *object,
                           struct sql_graph *out) MUST_CHECK;
/* As ddl_read_graph, but with only the direct dependents, which is enough for ddl_keep_readers. */
enum status ddl_read_readers(struct ddl *ddl, const struct sql_object *object,
                             struct sql_graph *out) MUST_CHECK;
/* Sets *is_free if no relation in `schema` has this name. If one has, fails with 42P07, unless
 * `if_not_exists`: then it sends the client a notice and returns OK. 42710 if a type has it. */
enum status ddl_check_free(struct ddl *ddl, const char *schema, const char *name,
                           bool if_not_exists, bool *is_free) MUST_CHECK;
void ddl_notice(struct ddl *ddl, const char *sqlstate, const char *format, ...) PRINTF_LIKE(3, 4);
/* Sends a notice of the form: relation "t" does not exist, skipping */
void ddl_notice_skip(struct ddl *ddl, const char *sqlstate, const char *what, const char *name,
                     const char *why);

/* ---- storing -------------------------------------------------------------------------------- */

/* Stores a new relation, schema or function, with its owner's default privileges. */
enum status ddl_create_object(struct ddl *ddl, struct sql_object *object) MUST_CHECK;
/* Makes the role `name` the owner of `object`, or of the schema public if `object` is NULL. */
enum status ddl_change_owner(struct ddl *ddl, const struct sql_object *object,
                             const char *name) MUST_CHECK;
/* Stores a changed descriptor, and refreshes the copies of it in other descriptors. */
enum status ddl_store(struct ddl *ddl, struct sql_object *changed,
                      enum sql_writers writers) MUST_CHECK;
/* As ddl_store, for each node of the graph that has `changed` set. With `renames`, stored SQL texts
 * are rewritten to use the new names and labels. */
enum status ddl_store_changes(struct ddl *ddl, const struct sql_graph *graph, bool renames,
                              enum sql_writers writers) MUST_CHECK;
/* SET SCHEMA or RENAME TO; the other argument is NULL. */
enum status ddl_rename(struct ddl *ddl, const struct sql_object *object, const char *schema,
                       const char *name) MUST_CHECK;
/* Drops objects that the caller has found. Fails with 2BP01 if other objects depend on them and
 * `cascade` is false. */
enum status ddl_drop_ids(struct ddl *ddl, struct sql_catalog_ids ids, bool cascade) MUST_CHECK;
/* Returns `query` in the form in which it is stored: with the binder's `expansions` applied, such
 * as qualified names and the columns of `*`. */
enum status ddl_write_out(struct ddl *ddl, const char *query, struct sql_expansions *expansions,
                          const char **out) MUST_CHECK;
/* Sets error 42501 (insufficient privilege) with a printf-style message, and returns its status. */
#define ddl_deny(ddl, ...) sql_error_set((ddl)->error, SQLSTATE_INSUFFICIENT_PRIVILEGE, __VA_ARGS__)

#endif
