/* sql_ddl_object.h - finds, locks, stores and drops catalog objects of any kind, for a DDL
 * statement that is built in or comes from a plug-in. Functions that return a status may
 * suspend. */
#ifndef CAIRN_SQL_DDL_OBJECT_H
#define CAIRN_SQL_DDL_OBJECT_H

#include "feature_level.h"
#include "sql_ddl.h"
#include "sql_dependencies.h"
#include "sql_expansion.h"

/* One statement. */
struct ddl {
    struct sql_context *context;
    const struct sql_prepared *prepared;
    const struct ast_statement *statement;
    bool alone;                       /* it is a transaction by itself */
    struct sql_catalog_view *catalog; /* `pins` hold what was found until the end */
    struct arena *arena;
    char *tag; /* where it says how many rows there are */
    struct sql_error *error;
};

/* 0A000 below that feature level. */
enum status ddl_require_level(struct ddl *ddl, uint32_t level, const char *feature) MUST_CHECK;
static inline enum status ddl_require_level_2(struct ddl *ddl, const char *feature) {
    return ddl_require_level(ddl, FEATURE_LEVEL_2, feature);
}
static inline enum status ddl_require_level_3(struct ddl *ddl, const char *feature) {
    return ddl_require_level(ddl, FEATURE_LEVEL_3, feature);
}
/* sql_lock_for_change */
enum status ddl_lock(struct ddl *ddl, const struct sql_table *table,
                     enum ast_table_lock mode) MUST_CHECK;
/* For binding what the statement says. */
struct sql_build *ddl_build(struct ddl *ddl);

/* ---- finding --------------------------------------------------------------------------------- */

/* From the catalog itself. NOT_FOUND leaves the error alone. */
enum status ddl_find(struct ddl *ddl, const struct ast_relation *relation,
                     const struct sql_table **out) MUST_CHECK;
/* The same; 42P01 if there is none. */
enum status ddl_find_existing(struct ddl *ddl, const struct ast_relation *relation,
                              const struct sql_table **out) MUST_CHECK;
/* 42703 and 42704 if there is none. */
enum status ddl_find_column(struct ddl *ddl, const struct sql_table *table, const char *name,
                            const struct sql_table_column **out) MUST_CHECK;
enum status ddl_find_constraint(struct ddl *ddl, const struct sql_table *table, const char *name,
                                struct sql_part *out) MUST_CHECK;
/* Where something new of this name belongs. 3F000. */
enum status ddl_choose_schema(struct ddl *ddl, const struct ast_relation *relation, bool temporary,
                              const char **out) MUST_CHECK;
/* Every table, sequence and view of a schema, or with NULL of the database, in the arena. The
 * commit fails if another transaction adds, changes or drops any. */
enum status ddl_find_all(struct ddl *ddl, const char *schema,
                         struct sql_catalog_tables *out) MUST_CHECK;
/* The same for the database, to search it for what depends on some objects. The caller passes those
 * objects and what it finds to ddl_watch, before it takes a lock or looks up a name: either may
 * move the snapshot. Changes to the rest then cause no conflict. */
enum status ddl_search_all(struct ddl *ddl, struct sql_catalog_tables *out) MUST_CHECK;
static inline enum status ddl_watch(struct ddl *ddl, uint64_t id) {
    return sql_catalog_watch(ddl->catalog, id, ddl->error);
}
/* The same with the dependencies, to find those on `object`, which it watches; or with NULL on any.
 * For a temporary object it reads only the temporary schema, if no others can depend on that. */
enum status ddl_read_graph(struct ddl *ddl, const struct sql_table *object,
                           struct sql_graph *out) MUST_CHECK;
/* Whether a new name may be taken. False without an error: it exists, and IF NOT EXISTS was said,
 * and the client has been told. 42P07. */
enum status ddl_check_free(struct ddl *ddl, const char *schema, const char *name,
                           bool if_not_exists, bool *is_free) MUST_CHECK;
void ddl_notice(struct ddl *ddl, const char *sqlstate, const char *format, ...) PRINTF_LIKE(3, 4);
/* relation "t" does not exist, skipping */
void ddl_notice_skip(struct ddl *ddl, const char *sqlstate, const char *what, const char *name,
                     const char *why);

/* ---- storing -------------------------------------------------------------------------------- */

/* The descriptor of an object that has no rows. */
struct sql_table ddl_rowless(enum ast_relation_kind kind, const char *schema, const char *name);
/* Stores a new table, view, sequence or schema, with its owner's default privileges. */
enum status ddl_create_object(struct ddl *ddl, struct sql_table *table) MUST_CHECK;
/* `table` NULL: the schema public. */
enum status ddl_change_owner(struct ddl *ddl, const struct sql_table *table,
                             const char *name) MUST_CHECK;
/* Stores another definition of an object, and renews the copies of it in other descriptors. */
enum status ddl_store(struct ddl *ddl, struct sql_table *changed) MUST_CHECK;
/* The same for the `changed` nodes. If names or labels have changed, stored texts follow them. */
enum status ddl_store_changes(struct ddl *ddl, const struct sql_graph *graph,
                              bool renames) MUST_CHECK;
/* SET SCHEMA or RENAME TO; the other argument is NULL. */
enum status ddl_rename(struct ddl *ddl, const struct sql_table *object, const char *schema,
                       const char *name) MUST_CHECK;
/* DROP, for objects that the caller has found. 2BP01 unless `cascade`. */
enum status ddl_drop_ids(struct ddl *ddl, struct sql_catalog_ids ids, bool cascade) MUST_CHECK;
/* The text as it is stored: with what the binder has noted about it written out. */
enum status ddl_write_out(struct ddl *ddl, const char *query, struct sql_expansions *expansions,
                          const char **out) MUST_CHECK;
/* 42501 with this message. */
#define ddl_deny(ddl, ...) sql_error_set((ddl)->error, SQLSTATE_INSUFFICIENT_PRIVILEGE, __VA_ARGS__)

#endif
