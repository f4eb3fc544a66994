/* sql_counters.h - what this node's sessions have done in each database, for pg_stat_database.
 *
 * The counters are in memory and begin at zero when the node starts. A database has an entry from
 * its first transaction on this node until the node stops. Nothing here suspends. */
#ifndef CAIRN_SQL_COUNTERS_H
#define CAIRN_SQL_COUNTERS_H

#include "sql_context.h"

struct sql_counts {
    int64_t commits, rollbacks, deadlocks;
};

/* The counters of a database, to read or to increment. They live as long as the server. */
struct sql_counts *sql_counters_of(struct sql_server *server, uint64_t database_id);
/* Counts the context's transaction, if it has one, as committed or rolled back. */
void sql_counters_end_transaction(struct sql_context *context, bool committed);
void sql_counters_free(struct sql_server *server);

#endif
