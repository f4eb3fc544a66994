/* sql_ddl.h - statements that change the catalog: CREATE, ALTER, DROP. */
#ifndef CAIRN_SQL_DDL_H
#define CAIRN_SQL_DDL_H

#include "sql_statement.h"

/* "CREATE TABLE"; NULL if the statement is none of these. */
const char *sql_ddl_tag(const struct ast_statement *statement);
/* One of these, CREATE INDEX or DROP INDEX. */
bool sql_is_ddl(const struct ast_statement *statement);
/* "table", "sequence", "view", "schema" */
const char *ddl_kind_name(enum ast_relation_kind kind);
/* `arena`: for the execution. `tag` is sql_ddl_tag's, unless it must say more. */
enum status sql_ddl_execute(struct sql_session *session,
                            const struct sql_execution_request *request, struct arena *arena,
                            char *tag, struct sql_error *error) MUST_CHECK;
/* CONFLICT (40001) while a job of ALTER TABLE is under way on this table. */
enum status sql_alter_refuse_busy(const struct sql_table *table,
                                  struct sql_error *error) MUST_CHECK;
/* Rewords the error of a new row as one of the rows that were there. Returns `status`. */
enum status alter_say_of_old(struct sql_error *error, enum status status) MUST_CHECK;

/* Drops the abandoned temporary schemas of all databases, as DROP SCHEMA ... CASCADE would, in the
 * transaction of `catalog`. Overwrites catalog->database_id. May suspend. */
enum status sql_ddl_drop_temporary(struct sql_server *server, struct sql_catalog_view *catalog,
                                   bool (*is_abandoned)(struct sql_server *, const char *schema),
                                   struct arena *arena, struct sql_error *error) MUST_CHECK;

#endif
