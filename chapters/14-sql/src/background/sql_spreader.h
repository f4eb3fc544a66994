/* sql_spreader.h - gives hash shards to a table without a primary key whose inserts overload a
 * range.
 *
 * Row IDs ascend, so all inserts into such a table go to its last range, and no split helps. When
 * the load splitter finds that (load_splitter.h), the table's descriptor records a row ID,
 * `spread_from`, and rows from that ID upwards are stored in shards (sql_shards.h). No row is
 * moved.
 *
 * Invariants
 *  1. No unsharded row has a row ID at or above `spread_from`: the transaction that sets it
 *     validates the table's last row, and its fence stops writers with the old descriptor.
 *  2. The fence aborts no writer. Writers are locked out first; if one keeps its lock for more than
 *     a moment, the attempt is given up.
 *  3. Only a table that has received thousands of rows in the last minute is changed. Scans of a
 *     small one would pay for the shards, and so would those of a table with one hot row.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_SQL_SPREADER_H
#define CAIRN_SQL_SPREADER_H

#include "sql_server.h"

/* Reports that most commands of a busy range go to `key` or to later keys; `nodes` is the size of
 * the cluster. Starts a background attempt to shard the table, unless one is running. */
void sql_spreader_note_hot_key(struct sql_server *server, struct slice key, size_t nodes);

#endif
