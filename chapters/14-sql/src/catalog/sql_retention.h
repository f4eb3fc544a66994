/* sql_retention.h - a node's use of GC holds (sql_holds.h).
 *
 * It caches the oldest hold for the node's garbage collectors, and maintains one hold for all of
 * the node's long transactions. Both happen on demand, so an idle node sends nothing and short
 * transactions write nothing. On the loop; nothing here suspends. */
#ifndef CAIRN_SQL_RETENTION_H
#define CAIRN_SQL_RETENTION_H

#include "sql_server_options.h"

void sql_retention_start(struct sql_server *server);

/* The highest GC threshold that the holds allow; HLC_MAX if there are none. Returns 0 and refreshes
 * the cache in the background if it is out of date. */
hlc_timestamp sql_retention_limit(struct sql_server *server);
/* Keeps the history that the transaction needs (txn_history.h) until the transaction ends, but no
 * longer than sql_server_options.snapshot_hold_ns from the first call. */
void sql_retention_keep(struct sql_server *server, struct txn *txn);
#define SNAPSHOT_HOLD_DEFAULT_NS (NS_PER_S * 6 * 3600)

#endif
