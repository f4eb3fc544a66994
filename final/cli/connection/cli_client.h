/* cli_client.h - a client of libcairn with a command's credentials. */
#ifndef CAIRN_CLI_CLIENT_H
#define CAIRN_CLI_CLIENT_H

#include "cairn.h"
#include "cli_security.h"

/* Returns a client for these nodes, or NULL after printing the reason on standard error. */
struct cairn *cli_client_open(const struct cli_credentials *credentials,
                              const struct cli_endpoint *nodes, size_t count);
/* Asks the node for its cluster's ID through the etcd API, which is open to every user. Returns 0
 * if there is no answer. */
uint64_t cli_client_ask_cluster_id(const struct cli_credentials *credentials,
                                   const struct cli_endpoint *node);

#endif
