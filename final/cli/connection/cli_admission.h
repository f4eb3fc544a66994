/* cli_admission.h - decides whether the node at a port belongs to the cluster that was named, by
 * the rule in cli_target.reach. The calls of cli_connection.h apply it. */
#ifndef CAIRN_CLI_ADMISSION_H
#define CAIRN_CLI_ADMISSION_H

#include "cli_connection.h"

/* OK: it does. Otherwise UNAVAILABLE, with the reason in `error`, which may be NULL. It may ask
 * that node, and so take a few seconds. */
enum status cli_admit(struct cli_connection *connection, unsigned port,
                      struct error *error) MUST_CHECK;
/* The command has reached this cluster. From now on, the nodes of any other are refused. */
void cli_admit_cluster(struct cli_connection *connection, uint64_t cluster_id);
/* The same for the cluster at this port, after a connection that does not tell its ID. False if
 * it is another than the one reached before; at a port that the user named, it replaces that. */
bool cli_admit_cluster_at(struct cli_connection *connection, unsigned port);
/* Whether `address` is that of --host and `port`. `node` has listed it, when asked at
 * `asked_port`. */
bool cli_address_is_of(const struct cli_target *target, unsigned port, const char *address,
                       const NodeStatus *node, unsigned asked_port);

#endif
