/* cli_client.c - see the header. */
#include "cli_client.h"

#include <stdio.h>

#include "cli_endpoints.h"
#include "cli_security.h"
#include "cli_target.h"
#include "client_internal.h"

enum { TIMEOUT_MS = 5000 };

static const char *check_port(const void *options, uint16_t port) {
    static struct error error;
    return cli_target_check(options, port, &error) == STATUS_OK ? NULL : error.message;
}

struct cairn *cli_client_open(const struct cli_options *options) {
    struct buf list = BUF_INIT;
    struct cli_endpoints nodes;
    bool checks_later = cli_target_checks_each_connection(options);
    struct cli_options unchecked = *options;
    if (checks_later) unchecked.reach = CLI_REACH_ALL;
    if (!cli_endpoints_parse(&unchecked, &nodes)) return NULL;
    for (size_t i = 0; i < nodes.count; i++) {
        const struct cli_endpoint *node = &nodes.items[i];
        buf_printf(&list, strchr(node->host, ':') ? "[%s]:%u," : "%s:%u,", node->host, node->port);
    }
    list.data[list.len - 1] = '\0';
    struct cairn *client =
        cairn_open((const char *)list.data, &(struct cairn_options){.timeout_ms = TIMEOUT_MS});
    buf_deinit(&list);
    if (client == NULL) {
        (void)fputs("cairn: --host and --port do not form an address\n", stderr);
        return NULL;
    }
    for (size_t i = 0; checks_later && i < client->endpoint_count; i++) {
        client->endpoints[i].check_port = check_port;
        client->endpoints[i].check_arg = options;
    }
    if (cli_security_apply(client)) return client;
    cairn_close(client);
    return NULL;
}

uint64_t cli_client_ask_cluster_id(const struct cli_options *options, unsigned port) {
    static const struct client_method method = {"/etcdserverpb.Maintenance/Status",
                                                &etcdserverpb__status_response__descriptor, true};
    Etcdserverpb__StatusRequest request = ETCDSERVERPB__STATUS_REQUEST__INIT;
    struct cli_options node = *options;
    node.port = (uint16_t)port;
    node.known_nodes = 1;
    node.reach = CLI_REACH_ALL;
    node.borrows_port = false;
    struct cairn *client = cli_client_open(&node);
    if (client == NULL) return 0;
    enum cairn_status status;
    const Etcdserverpb__StatusResponse *response =
        client_call(client, &method, &request.base, &client->result, &status);
    uint64_t cluster_id = response != NULL ? response->header->cluster_id : 0;
    cairn_close(client);
    return cluster_id;
}
