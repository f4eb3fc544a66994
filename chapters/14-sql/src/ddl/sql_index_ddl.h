/* sql_index_ddl.h - CREATE INDEX and DROP INDEX. */
#ifndef CAIRN_SQL_INDEX_DDL_H
#define CAIRN_SQL_INDEX_DDL_H

#include "sql_prepared.h"
#include "sql_sorted_load.h"

enum status sql_create_index(struct sql_context *context,
                             const struct sql_execution_request *request,
                             struct sql_error *error) MUST_CHECK;
enum status sql_drop_index(struct sql_context *context, const struct ast_drop_index *drop,
                           bool last, struct arena *arena, struct sql_error *error) MUST_CHECK;

#endif
