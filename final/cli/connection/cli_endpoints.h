/* cli_endpoints.h - the nodes among which a command fails over.
 *
 * They are the items of --host=A,B:PORT,... or else consecutive ports of one host. */
#ifndef CAIRN_CLI_ENDPOINTS_H
#define CAIRN_CLI_ENDPOINTS_H

#include "cli_defaults.h"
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
/* The items of a valid list, or else `count` ports of that host. */
void cli_endpoints_expand(const char *host, uint16_t port, unsigned count,
                          struct cli_endpoints *out);
struct cli_endpoint cli_endpoint_of(const char *host, unsigned port);
/* Parses a member's address, HOST:PORT. Returns false if it is malformed. */
bool cli_endpoint_parse(const char *address, struct cli_endpoint *out);

#endif
