/* cli_client.h - a client of libcairn with the command's nodes and credentials. */
#ifndef CAIRN_CLI_CLIENT_H
#define CAIRN_CLI_CLIENT_H

#include "cairn.h"
#include "cli.h"

/* The client borrows `options`. NULL after a line on stderr. */
struct cairn *cli_client_open(const struct cli_options *options);
/* Asks the node at this port through the etcd API, which is open to every user. 0: no answer. */
uint64_t cli_client_ask_cluster_id(const struct cli_options *options, unsigned port);

#endif
