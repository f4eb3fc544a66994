/* cli_endpoints.c - expands --host, --port and --nodes. */
#include "cli_endpoints.h"

#include <assert.h>
#include <stdio.h>

#include "cluster.h"
#include "flag_value.h"

bool cli_is_host_list(const char *host) {
    return strchr(host, ',') != NULL || flag_host_has_port(host);
}

static bool parse_list(const char *item, uint16_t default_port, struct cli_endpoints *out) {
    for (out->count = 0; out->count < CLI_NODES_MAX;) {
        size_t len = strcspn(item, ",");
        struct cli_endpoint *node = &out->items[out->count++];
        node->port = default_port;
        if (!flag_parse_host(slice_of(item, len), node->host, &node->port)) return false;
        if (item[len] == '\0') return true;
        item += len + 1;
    }
    return false;
}

bool cli_endpoints_are_valid(const char *list) {
    struct cli_endpoints nodes;
    /* One item must also be valid without its brackets, which is how the options hold it. */
    return parse_list(list, 0, &nodes) &&
           (cli_is_host_list(list) || !cli_is_host_list(nodes.items[0].host));
}

struct cli_endpoint cli_endpoint_of(const char *host, unsigned port) {
    struct cli_endpoint node = {.port = (uint16_t)port};
    (void)snprintf(node.host, sizeof node.host, "%s", host);
    return node;
}

bool cli_endpoint_parse(const char *address, struct cli_endpoint *out) {
    return address_parse(address, out->host, &out->port, NULL) == STATUS_OK;
}

void cli_endpoints_expand(const char *host, uint16_t port, unsigned count,
                          struct cli_endpoints *out) {
    if (cli_is_host_list(host)) {
        bool is_valid = parse_list(host, port, out);
        assert(is_valid);
        return;
    }
    out->count = 0;
    for (unsigned k = 0; k < count && k < CLI_NODES_MAX && port + k <= UINT16_MAX; k++)
        out->items[out->count++] = cli_endpoint_of(host, port + k);
}
