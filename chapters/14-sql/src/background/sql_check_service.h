/* sql_check_service.h - the index check (sql_check.h) over RPC, for `cairn check`.
 *
 *   METHOD_INDEX_LIST    nothing           -> CheckedIndexes    all public secondary indexes
 *   METHOD_INDEX_CHECK   IndexCheckRequest -> IndexCheckReply   one page; NOT_FOUND: it was dropped
 *
 * Any node answers, one call at a time (BUSY). Called on the loop; each call runs on a
 * coroutine. */
#ifndef CAIRN_SQL_CHECK_SERVICE_H
#define CAIRN_SQL_CHECK_SERVICE_H

#include "rpc_server.h"
#include "sql_check.pb-c.h"

enum { METHOD_INDEX_LIST = 0x0E01, METHOD_INDEX_CHECK = 0x0E02 }; /* never reused */

struct sql_server;

/* Calls run on sql_server_options.tasks. */
void sql_check_serve(struct sql_server *sql, struct rpc_server *server);

#endif
