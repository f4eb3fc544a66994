/* cairn_node_limits.c - divides the process's file descriptors among the kinds of clients.
 *
 * The environment keeps a quarter of the descriptors from incoming connections, which protects the
 * log (env_uv.h). These limits come into play before that one: a surplus client gets its protocol's
 * error message, and peers and `cairn status` can still connect. */
#include "cairn_node_internal.h"
#include "sql_spill.h"

enum { DESCRIPTORS_MIN = 128, SQL_STARTUPS_DEFAULT = 128, HTTP_CLIENTS_DEFAULT = 64 };

static size_t smaller(size_t a, size_t b) { return a < b ? a : b; }

enum status cairn_node_set_limits(struct cairn_node *node, struct error *error) {
    size_t total = node->options.descriptor_limit > 0 ? node->options.descriptor_limit : SIZE_MAX;
    if (total < DESCRIPTORS_MIN)
        return error_set(
            error, STATUS_INVALID,
            "the limit of %zu open files is too low: raise it to 4096 or more (ulimit -Hn)", total);
    /* An idle node holds a few dozen, which matters only if there are few in all. */
    size_t sql_share = smaller(total / 2, total / 3 * 2 - DESCRIPTORS_MIN / 2);
    size_t wanted = node->options.max_connections;
    if (wanted > sql_share)
        return error_set(error, STATUS_INVALID,
                         "the limit of %zu open files allows only --max-connections=%zu: raise it "
                         "(ulimit -Hn)",
                         total, sql_share);
    /* Handshakes and logins take several round trips, so a burst of clients needs more room. */
    size_t burst = node->options.certs_dir != NULL ? 4 : 1;
    node->limits = (struct client_limits){
        .sql_clients = wanted > 0 ? wanted : smaller(sql_share, SQL_CLIENTS_DEFAULT),
        .sql_startups = smaller(total / 8, burst * SQL_STARTUPS_DEFAULT),
        .rpc_clients = smaller(total / 16, RPC_CONNECTIONS_DEFAULT),
        .http_clients = smaller(total / 32, HTTP_CLIENTS_DEFAULT),
        .etcd_clients = total / 8,
        .unidentified = smaller(total / 4, burst * PORT_MAX_STRANGERS_DEFAULT),
        .spill_files = (uint32_t)smaller(total / 16, SQL_SPILL_FILES_MAX)};
    return STATUS_OK;
}
