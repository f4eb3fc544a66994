/* cli_client.c - see the header. */
#include "cli_client.h"

#include <stdio.h>

#include "client_internal.h"

enum { TIMEOUT_MS = 5000 };

static bool use_credentials(struct cairn *client, const struct cli_credentials *credentials) {
    const struct tls_files *files = &credentials->files;
    const struct sql_client_login *login = &credentials->login;
    if (files->ca == NULL) return true;
    enum cairn_status status = cairn_use_tls(client, files->ca, files->certificate, files->key);
    if (status == CAIRN_OK && login->password != NULL)
        status = cairn_use_password(client, login->user, login->password);
    if (status != CAIRN_OK) (void)fprintf(stderr, "cairn: %s\n", cairn_error(client));
    return status == CAIRN_OK;
}

struct cairn *cli_client_open(const struct cli_credentials *credentials,
                              const struct cli_endpoint *nodes, size_t count) {
    struct buf list = BUF_INIT;
    for (const struct cli_endpoint *node = nodes; node < nodes + count; node++) {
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
    if (use_credentials(client, credentials)) return client;
    cairn_close(client);
    return NULL;
}

uint64_t cli_client_ask_cluster_id(const struct cli_credentials *credentials,
                                   const struct cli_endpoint *node) {
    static const struct client_method method = {"/etcdserverpb.Maintenance/Status",
                                                &etcdserverpb__status_response__descriptor, true};
    Etcdserverpb__StatusRequest request = ETCDSERVERPB__STATUS_REQUEST__INIT;
    struct cairn *client = cli_client_open(credentials, node, 1);
    if (client == NULL) return 0;
    enum cairn_status status;
    const Etcdserverpb__StatusResponse *response =
        client_call(client, &method, &request.base, &client->result, &status);
    uint64_t cluster_id = response != NULL ? response->header->cluster_id : 0;
    cairn_close(client);
    return cluster_id;
}
