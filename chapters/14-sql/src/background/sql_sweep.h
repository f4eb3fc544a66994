/* sql_sweep.h - the rows of dropped tables, deleted in the background. */
#ifndef CAIRN_SQL_SWEEP_H
#define CAIRN_SQL_SWEEP_H

#include <stdint.h>

struct sql_context;
struct sql_server;

void sql_sweep_start(struct sql_server *server);
/* A table may have been dropped. */
void sql_sweep_wake(struct sql_server *server);
/* The session is about to give up its temporary schema, if it has one (sql_path.h). */
void sql_sweep_note_temporary(struct sql_context *context);
/* That node is out of the cluster for good, so its temporary tables are dropped. Silence is not
 * enough: the node may come back with its sessions. Once for each node after every start. */
void sql_sweep_node_removed(struct sql_server *server, uint64_t node_id);

#endif
