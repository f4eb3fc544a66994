/* sql_system.h - pg_catalog: tables that say what the database holds, computed when somebody reads
 * them.
 *
 * psql's \d, drivers and object-relational mappers ask them. A table is a row in a table
 * (sql_system_*.c): a name, its columns, and a function that yields its rows from the descriptors
 * of sql_catalog_store.h or from the registries of types and functions. To binder and planner they
 * are tables like all others.
 *
 * A scan reads all descriptors of the database, within the statement's transaction. A lookup by OID
 * or by name reads only those that it needs. The statement keeps what it has read. */
#ifndef CAIRN_SQL_SYSTEM_H
#define CAIRN_SQL_SYSTEM_H

#include "sql_context.h"
#include "sql_exec.h"

/* ---- the tables ------------------------------------------------------------------------------ */

/* Their descriptors, made when first needed; one per node. */
struct sql_system_shapes;

struct sql_system_shapes *sql_system_shapes_new(const struct sql_upcalls *upcalls);
void sql_system_shapes_free(struct sql_system_shapes *shapes);
/* A table of the system, else one of the session's catalog; fit for struct sql_catalog: context is
 * a struct sql_context. */
enum status sql_system_find_table(void *context, const char *schema, const char *name,
                                  const struct sql_object **out,
                                  struct sql_error *error) MUST_CHECK;
/* Is this the name of a system schema, or of a system table or view? `schema` may be NULL. */
bool sql_system_has_schema(const char *name);
bool sql_system_has_table(struct sql_context *context, const char *schema, const char *name);
bool sql_system_has_extension(const char *name);

/* ---- what a statement has read --------------------------------------------------------------- */

/* The descriptors that the running statement sees, and the rows made of them. Counted: a suspended
 * portal keeps its own when the session has forgotten it. */
struct sql_system;

void sql_system_release(struct sql_system *system); /* NULL is fine */
/* The statement has ended, or begins anew. */
void sql_system_forget(struct sql_context *context);

/* One pass over a table's rows. */
struct sql_system_cursor {
    struct sql_system *system;
    const struct sql_row_page *rows; /* all of them */
    uint32_t next;
};

/* May suspend. Close it also if it fails. `arena` outlives the cursor. */
enum status sql_system_open(struct sql_context *context, const struct sql_plan_scan *scan,
                            const struct sql_span *spans, size_t span_count, struct arena *arena,
                            struct sql_system_cursor *cursor, struct sql_error *error) MUST_CHECK;
void sql_system_next(struct sql_system_cursor *cursor, uint32_t max_rows,
                     struct sql_row_page *page);
void sql_system_close(struct sql_system_cursor *cursor);

/* ---- functions about objects ----------------------------------------------------------------- */

/* Answers a function's question about the catalog (sql_object.h). May suspend. */
enum status sql_system_answer(struct sql_context *context, enum sql_question asked,
                              const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                              struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* Puts names where the batch has OIDs of regclass and its kin: clients read 'stone', not 42240.
 * Binary columns keep their OIDs. Columns that it replaces live in `names`. */
enum status sql_system_show(struct sql_context *context, struct arena *names,
                            bool (*is_binary)(const struct sql_context *context, size_t column),
                            struct sql_batch *batch, struct sql_error *error) MUST_CHECK;

#endif
