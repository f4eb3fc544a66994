/* sql_activity_service.h - listing and signaling the sessions of all nodes.
 *
 *   METHOD_SESSION_LIST     SessionListRequest   -> SessionList
 *   METHOD_SESSION_SIGNAL   SessionSignalRequest -> nothing; NOT_FOUND: no such session
 *
 * Nothing is stored: nodes are asked directly. */
#ifndef CAIRN_SQL_ACTIVITY_SERVICE_H
#define CAIRN_SQL_ACTIVITY_SERVICE_H

#include "rpc_server.h"
#include "sql_activity.h"
#include "sql_context.h"

enum { METHOD_SESSION_LIST = 0x0E10, METHOD_SESSION_SIGNAL = 0x0E11 }; /* never reused */

/* Registers both methods with `rpc`. The service belongs to sql_server_options.tasks. `peers` must
 * outlive the sessions. */
void sql_activity_serve(struct sql_server *server, struct rpc_server *rpc, struct peers *peers);

/* Lists the answers of all nodes in `arena`, for a monitor that has no session; suspends. It uses
 * the data connections, so as not to delay heartbeats. Returns how many nodes did not answer. */
size_t sql_activity_poll(struct sql_server *server, const Cairn__SessionListRequest *message,
                         struct request request, struct arena *arena, Cairn__SessionList *out);

/* The rest runs within a statement of `context`, and suspends. */

/* Lists the client sessions of the cluster in `arena`, with their locks if `locks`. A node that
 * does not answer in time is left out, with a warning to the client if `warns`. Fails with
 * CANCELLED if the statement is cancelled, and with 53200 if the list exceeds its memory. */
enum status sql_activity_list(struct sql_context *context, bool locks, bool warns,
                              struct arena *arena, Cairn__SessionList *out,
                              struct sql_error *error) MUST_CHECK;
/* The same for the statistics of statements, which each node first clears if `clears`. */
enum status sql_activity_statements(struct sql_context *context, bool clears, struct arena *arena,
                                    Cairn__SessionList *out, struct sql_error *error) MUST_CHECK;
/* Calls sql_table_locks_release_escalated for a session of any node. Also returns true if that node
 * does not answer. */
bool sql_activity_release_escalated(struct sql_context *context, uint32_t pid, uint64_t table_id);
/* Announces a table lock to every node (sql_table_locks.h). Lists only the pids and the locks of
 * the sessions that hold one on the table. */
enum status sql_activity_announce(struct sql_context *context, uint64_t table_id,
                                  struct arena *arena, Cairn__SessionList *out, bool *all_answered,
                                  struct sql_error *error) MUST_CHECK;
/* Signals a session of any node, and sets *found if the session exists. Fails with 58000 if the
 * pid's node does not answer; the signal may have arrived nevertheless. */
enum status sql_activity_signal(struct sql_context *context, uint32_t pid,
                                Cairn__SessionSignal signal, bool *found,
                                struct sql_error *error) MUST_CHECK;

#endif
