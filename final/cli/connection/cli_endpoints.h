/* cli_endpoints.h - the nodes among which a command fails over.
 *
 * They are the items of --host=A,B:PORT,... or else consecutive ports of one host. */
#ifndef CAIRN_CLI_ENDPOINTS_H
#define CAIRN_CLI_ENDPOINTS_H

#include "cli.h"
#include "rpc.h"

struct cli_endpoint {
    char host[RPC_ADDRESS_MAX]; /* without brackets */
    uint16_t port;
};

struct cli_endpoints {
    struct cli_endpoint items[CLI_NODES_MAX];
    size_t count; /* at least 1 */
};

/* Whether --host names exactly the nodes to use. HOST:PORT is a list of one. */
bool cli_is_host_list(const char *host);
bool cli_endpoints_are_valid(const char *list);
/* The nodes that a command may try, each after cli_target_check. */
void cli_endpoints_candidates(const struct cli_options *options, struct cli_endpoints *out);
/* Those that are known to form one cluster. False after a line on stderr: there is none. */
bool cli_endpoints_parse(const struct cli_options *options, struct cli_endpoints *out) MUST_CHECK;

#endif
