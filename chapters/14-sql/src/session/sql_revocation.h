/* sql_revocation.h - makes a loss of rights take effect on every node before its commit returns.
 *
 *   METHOD_RIGHTS_EXPIRE   a hash of the cluster's node IDs -> nothing; OUTDATED: the hash differs
 *
 * Nodes cache roles and grants for SQL_GLOBALS_MAX_AGE_NS. After the commit, the gateway tells each
 * node to expire them. If a node does not confirm that, or knows a node that the gateway does not,
 * the gateway waits until every cache has expired by age. Below feature level 9 it always does.
 *
 * The same message makes a node poll the catalog, so it also serves a new name that may hide
 * another object (sql_catalog_shadow.h). And it ends the node's leases on fences, so it follows
 * every change of a table (txn_fence_lease.h). These leases expire much sooner than the caches. */
#ifndef CAIRN_SQL_REVOCATION_H
#define CAIRN_SQL_REVOCATION_H

#include "rpc_server.h"
#include "sql_context.h"

enum { METHOD_RIGHTS_EXPIRE = 0x0E12 }; /* never reused */

/* Registers the method with `rpc`. The service belongs to sql_server_options.tasks. */
void sql_revocation_serve(struct sql_server *server, struct rpc_server *rpc);
/* Whether the session's open transaction may take rights away. Never suspends. */
bool sql_revocation_is_due(const struct sql_context *context);
/* Whether it has changed a table that other sessions can use. Never suspends. */
bool sql_revocation_ends_leases(const struct sql_context *context);
/* Call after every commit, with what those two functions and sql_new_names_take said of it. Returns
 * when no node can still grant the lost rights, miss a name that hides another or skip the check of
 * a changed table, or when this node stops. May suspend; the statement's cancellation does not end
 * the wait. */
void sql_revocation_after_commit(struct sql_server *server, bool revokes, bool ends_leases,
                                 const struct sql_new_name *new_names);

#endif
