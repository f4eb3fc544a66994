/* cli_drain.h - moves the SQL clients of nodes to the other nodes (METHOD_NODE_DRAIN).
 *
 * Nodes that are down or of release 0.11 are skipped, and one that cannot be reached is named in a
 * warning. Each function resets the connection's arena. */
#ifndef CAIRN_CLI_DRAIN_H
#define CAIRN_CLI_DRAIN_H

#include "cli_connection.h"

/* Makes the nodes refuse new clients, waits up to `wait_s` for their sessions to leave, and then
 * ends the remaining ones between transactions. Does nothing if no other node is up. */
void cli_drain_clients(struct cli_connection *connection, const uint64_t *node_ids, size_t count,
                       unsigned wait_s);
/* Makes the node accept clients again. Leaves connection->error as it is. */
void cli_resume_clients(struct cli_connection *connection, uint64_t node_id);

/* Checks that the nodes may leave, drains their clients, and then begins their removal. The order
 * matters: a node exits as soon as it is removed. */
enum status cli_begin_removal(struct cli_connection *connection, const uint64_t *node_ids,
                              size_t count, unsigned client_wait_s) MUST_CHECK;

#endif
