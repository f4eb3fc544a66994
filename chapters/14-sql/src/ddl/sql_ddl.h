/* sql_ddl.h - statements that change the catalog: CREATE, ALTER, DROP. */
#ifndef CAIRN_SQL_DDL_H
#define CAIRN_SQL_DDL_H

#include "sql_prepared.h"
#include "sql_row_rules.h"

struct ddl;

/* One function for each kind; the statement table names them. */
typedef enum status ddl_statement(struct ddl *ddl);
ddl_statement ddl_create_table, ddl_create_as, ddl_alter_table, ddl_truncate, ddl_drop,
    ddl_drop_index, ddl_create_schema, ddl_create_sequence, ddl_alter_sequence, ddl_create_type,
    ddl_alter_type, ddl_extension, ddl_comment, ddl_set_owner, ddl_database, ddl_role, ddl_owned,
    ddl_grant, ddl_reindex, ddl_refresh, ddl_create_domain;

/* `arena`: for the execution. `tag` is already set, and changes only if it must say more. */
enum status sql_ddl_execute(struct sql_context *context, ddl_statement *run,
                            const struct sql_execution_request *request, struct arena *arena,
                            char *tag, struct sql_error *error) MUST_CHECK;

#endif
