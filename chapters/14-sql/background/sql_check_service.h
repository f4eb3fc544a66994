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
struct sql_check_service;

struct sql_check_service *sql_check_service_new(struct sql_server *sql, struct rpc_server *server);
/* Cancels the call under way and frees the service, which may be NULL. Call it before
 * sql_server_free, and do not return to the event loop between this call and rpc_server_free. */
void sql_check_service_free(struct sql_check_service *service);

#endif
