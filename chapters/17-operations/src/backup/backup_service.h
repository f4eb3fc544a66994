/* backup_service.h - a node's side of backup and restore (backup.h).
 *
 * Every method takes a BackupRequest and returns a BackupReply:
 *
 *   BACKUP_STATUS    -> now, feature_level, restoring, restored, clock_steps
 *   BACKUP_HOLD      id, timestamp, ttl_s, backup_timestamp: places or moves the GC hold of a
 *                    series. Its value ends with backup_timestamp (u64le)
 *   BACKUP_READ      after, timestamp, resume_* -> versions, more, resume_*: a page of changes, or
 *                    of the snapshot if `after` is 0. OUTDATED: they were garbage collected
 *   RESTORE_BEGIN    id, timestamp: closes the cluster to SQL. EXISTS: it is not empty
 *   RESTORE_WRITE    id, versions: writes a batch, unless its first row is there
 *   RESTORE_FINISH   id, versions: writes the last batch and opens the cluster
 *
 * Invariants
 *  1. A call is one transaction, and the node keeps no state between calls.
 *  2. A call may be repeated on any node. A delayed duplicate never overwrites a client's data.
 *
 * In secure mode, only the administrator and
 * nodes can make RPC calls. On the loop; each call runs on a coroutine. */
#ifndef CAIRN_BACKUP_SERVICE_H
#define CAIRN_BACKUP_SERVICE_H

#include <inttypes.h>

#include "rpc_server.h"

enum {
    METHOD_BACKUP_STATUS = 0x1740,
    METHOD_BACKUP_HOLD = 0x1741,
    METHOD_BACKUP_READ = 0x1742,
    METHOD_RESTORE_BEGIN = 0x1743,
    METHOD_RESTORE_WRITE = 0x1744,
    METHOD_RESTORE_FINISH = 0x1745
};

#define BACKUP_HOLD_PREFIX "backup/"
/* Takes the id of the series. */
#define BACKUP_HOLD_NAME BACKUP_HOLD_PREFIX "%016" PRIx64

struct sql_server;

/* Calls run on sql_server_options.tasks. */
void backup_serve(struct sql_server *sql, struct rpc_server *server);

#endif
