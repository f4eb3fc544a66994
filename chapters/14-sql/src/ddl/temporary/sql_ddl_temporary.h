/* sql_ddl_temporary.h - dropping the temporary schemas of sessions that have ended. */
#ifndef CAIRN_SQL_DDL_TEMPORARY_H
#define CAIRN_SQL_DDL_TEMPORARY_H

#include "sql_server.h"

struct sql_ended_schema {
    struct sql_ended_schema *next;
    uint64_t database_id;
    char name[];
};

typedef bool sql_schema_filter(struct sql_server *server, const char *schema);

/* Drops abandoned schemas as DROP SCHEMA ... CASCADE would, but in several transactions; after an
 * error, some objects remain. Reads only the `ended` schemas, on which no other object may depend,
 * or with NULL all databases. Suspends. */
enum status sql_ddl_drop_temporary(struct sql_server *server, const struct sql_ended_schema *ended,
                                   sql_schema_filter *is_abandoned) MUST_CHECK;

#endif
