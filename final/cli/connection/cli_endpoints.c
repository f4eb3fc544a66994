/* cli_endpoints.c - expands --host, --port and --nodes. */
#include "cli_endpoints.h"

#include <assert.h>
#include <stdio.h>

#include "cli_target.h"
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

void cli_endpoints_candidates(const struct cli_options *options, struct cli_endpoints *out) {
    if (cli_is_host_list(options->host)) {
        bool is_valid = parse_list(options->host, options->port, out);
        assert(is_valid);
        return;
    }
    out->count = 0;
    for (unsigned k = 0; k < options->nodes && k < CLI_NODES_MAX && options->port + k <= UINT16_MAX;
         k++) {
        struct cli_endpoint *node = &out->items[out->count++];
        (void)snprintf(node->host, sizeof node->host, "%s", options->host);
        node->port = (uint16_t)(options->port + k);
    }
}

bool cli_endpoints_parse(const struct cli_options *options, struct cli_endpoints *out) {
    cli_endpoints_candidates(options, out);
    if (cli_is_host_list(options->host)) return true;
    size_t count = 0;
    for (size_t i = 0; i < out->count && i < options->known_nodes; i++)
        if (cli_target_check(options, out->items[i].port, NULL) == STATUS_OK)
            out->items[count++] = out->items[i];
    out->count = count;
    if (count == 0) fputs("cairn: no node of the cluster is running\n", stderr);
    return count > 0;
}
