/* sql_cluster_prompt.h - the commands of this chapter's cluster: SQL, `ranges` and `split`.
 *
 * Each command runs in a new session. The client therefore sends a transaction block as a whole,
 * from BEGIN to COMMIT, and a SET lasts for one command. */
#ifndef CAIRN_SQL_CLUSTER_PROMPT_H
#define CAIRN_SQL_CLUSTER_PROMPT_H

#include "remote_prompt.h"
#include "sql_catalog_store.h"

/* Runs a command on a node. Its `arg` is a struct sql_cluster_node. */
remote_prompt_handler sql_cluster_execute;

/* The client, for group_process. Returns as remote_prompt_run does. */
int sql_cluster_client(struct rpc_context *context, const char *addresses);

/* Reads a descriptor into the arena; `schema` may be NULL. NOT_FOUND leaves `error` alone.
 * Suspends. */
enum status sql_cluster_read_table(struct txn *txn, const char *schema, const char *name,
                                   struct arena *arena, struct sql_table *table,
                                   struct sql_error *error) MUST_CHECK;
/* Appends the key of the row with this primary key. NOT_FOUND: no such table. Suspends. */
enum status sql_cluster_row_key(struct txn_manager *txns, const struct request *request,
                                const char *name, const struct sql_datum *id, struct buf *key,
                                struct error *error) MUST_CHECK;

#endif
