/* sql_ddl_on_commit.h - ON COMMIT DROP and ON COMMIT DELETE ROWS.
 *
 * Only temporary tables have these actions, so the session keeps them and the catalog does not.
 * They are part of the committing transaction. */
#ifndef CAIRN_SQL_DDL_ON_COMMIT_H
#define CAIRN_SQL_DDL_ON_COMMIT_H

#include "sql_context.h"

/* Records that the transaction may write to this table. The table need not have an action. */
void sql_on_commit_note_write(struct sql_context *context, uint64_t table_id);
/* Performs the ON COMMIT actions. Call it before the commit. May suspend. */
enum status sql_on_commit_run(struct sql_context *context, struct sql_error *error) MUST_CHECK;
/* Updates the session's list of tables. Call it after the commit or the rollback. */
void sql_on_commit_end(struct sql_context *context, bool committed);

#endif
