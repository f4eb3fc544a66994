/* cli_target.c - see the header. */
#include "cli_target.h"

#include <stdio.h>
#include <string.h>

#include "cairn_node.h"
#include "cli_ask.h"
#include "cli_client.h"
#include "cli_defaults.h"
#include "cli_endpoints.h"
#include "cli_node.h"
#include "cli_process.h"
#include "redirect.h"
#include "sql_client.h"

/* Without a majority, a node takes two seconds to list the members. */
#define ANSWER_TIMEOUT_NS (5 * NS_PER_S)

static uint64_t known_cluster_id; /* 0: none has been reached */

void cli_target_remember(uint64_t cluster_id) {
    if (known_cluster_id == 0) known_cluster_id = cluster_id;
}

static void on_probe_open(void *arg, struct stream *stream) {
    struct cli_ask *probe = arg;
    probe->answered = true;
    stream_close(stream);
    env_stop(probe->env);
}

static void on_probe_close(void *arg, struct stream *stream, enum status reason) {
    struct cli_ask *probe = arg;
    (void)stream, (void)reason;
    probe->answered = true;
    probe->status = STATUS_UNAVAILABLE;
    env_stop(probe->env);
}

static bool accepts_connections(const struct cli_options *options, unsigned port) {
    static const struct stream_handler handler = {.on_open = on_probe_open,
                                                  .on_close = on_probe_close};
    struct talk talk;
    begin_talk(&talk, options);
    struct cli_ask probe = {.env = talk.rpc.env};
    (void)env_dial(probe.env, options->host, (uint16_t)port, CLI_ANSWER_TIMEOUT_NS, &handler,
                   &probe);
    while (!probe.answered)
        env_run(probe.env);
    (void)end_talk(&talk, STATUS_OK);
    return probe.status == STATUS_OK;
}

void cli_target_borrow_port(struct cli_options *options) {
    if (options->reach != CLI_REACH_DIR || cli_process_any_runs(options)) return;
    if (!cli_process_any_is_unknown(options)) {
        /* A node takes its lock before its port, so this order also allows for one that starts. */
        if (!accepts_connections(options, options->port) || cli_process_any_runs(options)) return;
        (void)fprintf(stderr,
                      "cairn: the cluster in %s is stopped; the node at port %u is not of %s\n",
                      options->dir, options->port, options->dir);
        options->known_nodes = 1;
    }
    options->reach = CLI_REACH_SAME_CLUSTER;
    options->borrows_port = true;
}

bool cli_target_checks_each_connection(const struct cli_options *options) {
    return options->reach == CLI_REACH_DIR || options->borrows_port;
}

/* In secure mode, a node refuses the RPC connections of everyone but the administrator. */
static bool is_refused(const struct cli_options *options, const struct cli_ask *ask) {
    return options->certs != NULL &&
           rpc_client_last_error(ask->client)->status == STATUS_UNSUPPORTED;
}

void cli_target_identify(const struct cli_options *options, unsigned port) {
    if (options->reach != CLI_REACH_SAME_CLUSTER || known_cluster_id != 0) return;
    struct talk talk;
    struct cli_ask ask;
    begin_talk(&talk, options);
    cli_ask_node(&talk.rpc, options->host, (uint16_t)port, METHOD_NODE_STATUS, &ask);
    if (cli_ask_await(&ask, &talk.error) == STATUS_OK && rpc_client_connected(ask.client))
        cli_target_remember(rpc_client_peer(ask.client)->cluster_id);
    else if (is_refused(options, &ask))
        cli_target_remember(cli_client_ask_cluster_id(options, port));
    cli_asks_deinit(&ask, 1);
    (void)end_talk(&talk, STATUS_OK);
}

/* Whether `address`, which `node` has listed, is that of --host and `port`. If that node advertises
 * the port at which it was asked, then its advertised host is another name for --host. */
static bool is_address_of(const struct cli_options *options, unsigned port, const char *address,
                          const NodeStatus *node, unsigned asked_port) {
    char alias[RPC_ADDRESS_MAX], host[RPC_ADDRESS_MAX];
    uint16_t number;
    bool has_alias = address_split(node->address, alias, &number) && number == asked_port;
    return address_split(address, host, &number) && number == port &&
           (strcmp(host, options->host) == 0 || (has_alias && strcmp(host, alias) == 0));
}

/* Whether a member, past or present, has the address in the flags. A node knows its peers even
 * without a majority; only the registry knows the removed nodes. */
static bool lists_target(struct talk *talk, const NodeStatus *node, unsigned port) {
    const struct cli_options *options = talk->options;
    for (size_t i = 0; i < node->n_peers; i++)
        if (is_address_of(options, options->port, node->peers[i]->address, node, port)) return true;
    struct cli_ask ask;
    cli_tell_node(&talk->rpc, options->host, (uint16_t)port, METHOD_NODE_LIST, SLICE_EMPTY,
                  ANSWER_TIMEOUT_NS, &ask);
    const Cairn__NodeSummaries *all = NULL;
    if (cli_ask_await(&ask, &talk->error) == STATUS_OK)
        all = (Cairn__NodeSummaries *)rpc_unpack(&cairn__node_summaries__descriptor,
                                                 buf_slice(&ask.reply), &talk->arena);
    cli_asks_deinit(&ask, 1);
    for (size_t i = 0; all != NULL && i < all->n_nodes; i++)
        if (is_address_of(options, options->port, all->nodes[i]->address, node, port)) return true;
    return false;
}

static bool shares_cluster(const struct cli_options *options, unsigned port) {
    static bool has_warned;
    struct talk talk;
    struct cli_ask ask;
    const NodeStatus *node = NULL;
    begin_talk(&talk, options);
    cli_ask_node(&talk.rpc, options->host, (uint16_t)port, METHOD_NODE_STATUS, &ask);
    if (cli_ask_await(&ask, &talk.error) == STATUS_OK)
        node =
            (NodeStatus *)rpc_unpack(&node_status__descriptor, buf_slice(&ask.reply), &talk.arena);
    bool shares = node != NULL && (known_cluster_id != 0 ? node->cluster_id == known_cluster_id
                                                         : lists_target(&talk, node, port));
    if (known_cluster_id != 0 && is_refused(options, &ask))
        shares = cli_client_ask_cluster_id(options, port) == known_cluster_id;
    if (!shares && !has_warned && port != options->port &&
        (node != NULL || (options->certs != NULL && accepts_connections(options, port)))) {
        (void)fprintf(stderr,
                      "cairn: port %u is not known to be of the same cluster as port %u; if it is, "
                      "give --nodes=%u\n",
                      port, options->port, options->nodes);
        has_warned = true;
    }
    cli_asks_deinit(&ask, 1);
    (void)end_talk(&talk, STATUS_OK);
    return shares;
}

void cli_target_mark_silent(const struct cli_options *options, unsigned port,
                            const NodeStatus *node, unsigned asked_port, struct cli_nodes *nodes) {
    for (size_t i = 0; i < nodes->count; i++)
        if (is_address_of(options, port, nodes->items[i].address, node, asked_port))
            nodes->items[i].is_silent = true;
}

static bool runs_in_dir(const struct cli_options *options, unsigned port) {
    return port >= options->first_port && cli_process_runs(options, port - options->first_port + 1);
}

enum status cli_target_check_any(const struct cli_options *options, struct error *error) {
    if (options->reach != CLI_REACH_DIR) return STATUS_OK;
    for (unsigned k = 0; k < options->nodes; k++)
        if (runs_in_dir(options, options->port + k)) return STATUS_OK;
    if (cli_process_any_is_unknown(options))
        return error_set(error, STATUS_UNAVAILABLE,
                         "this user cannot tell whether a node of %s is running; give --port "
                         "instead of --dir",
                         options->dir);
    if (cli_process_any_runs(options))
        return error_set(error, STATUS_UNAVAILABLE,
                         "the nodes of %s that --nodes selects are not running, but others are",
                         options->dir);
    return error_set(error, STATUS_UNAVAILABLE,
                     "no node of %s is running; run cairn cluster start, or select another "
                     "cluster with --dir or --port",
                     options->dir);
}

enum status cli_target_check(const struct cli_options *options, unsigned port,
                             struct error *error) {
    if (port > UINT16_MAX) return error_set(error, STATUS_UNAVAILABLE, "there is no port %u", port);
    if (options->reach == CLI_REACH_DIR && !runs_in_dir(options, port)) {
        TRY(cli_target_check_any(options, error));
        return error_set(error, STATUS_UNAVAILABLE, "the node of %s at port %u is not running",
                         options->dir, port);
    }
    if (options->reach != CLI_REACH_SAME_CLUSTER) return STATUS_OK;
    if (port == options->port && !(options->borrows_port && known_cluster_id != 0))
        return STATUS_OK;
    if (known_cluster_id == 0 && options->targets_local_cluster && !options->borrows_port &&
        runs_in_dir(options, port))
        return STATUS_OK;
    if (shares_cluster(options, port)) return STATUS_OK;
    return error_set(error, STATUS_UNAVAILABLE, "no node of the cluster answers at port %u", port);
}

enum status cli_target_choose(const struct cli_options *options, struct cli_endpoint *out,
                              struct error *error) {
    struct cli_endpoints nodes;
    cli_endpoints_candidates(options, &nodes);
    *out = nodes.items[0];
    if (!cli_is_host_list(options->host)) return cli_target_check(options, out->port, error);
    struct talk talk;
    enum status status = STATUS_UNAVAILABLE;
    begin_talk(&talk, options);
    for (size_t i = 0; i < nodes.count && status != STATUS_OK; i++) {
        struct cli_ask ask;
        *out = nodes.items[i];
        cli_ask_node(&talk.rpc, out->host, out->port, METHOD_NODE_STATUS, &ask);
        status = cli_ask_await(&ask, error);
        cli_asks_deinit(&ask, 1);
    }
    (void)end_talk(&talk, STATUS_OK);
    return status;
}

/* ---- --data ---------------------------------------------------------------------------------- */

struct database_search {
    const char *name;
    bool found;
};

static void on_database(void *arg, const struct slice *values, size_t count) {
    struct database_search *search = arg;
    if (count == 1 && slice_equal(values[0], slice_of_string(search->name))) search->found = true;
}

/* Without TLS, a session takes an unknown name for the default database, and even lists it. */
static enum status search_node(struct talk *talk, const char *host, unsigned port,
                               struct database_search *search) {
    static const struct sql_client_handler handler = {.row = on_database};
    const char *database = talk->options->certs != NULL ? search->name : CLI_DEFAULT_DATABASE;
    struct sql_client *client;
    TRY(sql_client_connect(talk->rpc.env, host, (uint16_t)port, "cairn", database,
                           ANSWER_TIMEOUT_NS, &client, &talk->error));
    enum status status = sql_client_query(client, SLICE_LITERAL("SELECT datname FROM pg_database"),
                                          &handler, search, ANSWER_TIMEOUT_NS, NULL, &talk->error);
    sql_client_close(client);
    return status;
}

bool cli_target_has_database(const struct cli_options *options) {
    struct database_search search = {.name = options->database};
    struct cli_endpoints nodes;
    struct talk talk;
    if (!cli_endpoints_parse(options, &nodes)) return false;
    begin_talk(&talk, options);
    enum status status = STATUS_UNAVAILABLE;
    for (size_t i = 0; i < nodes.count && status != STATUS_OK; i++)
        status = search_node(&talk, nodes.items[i].host, nodes.items[i].port, &search);
    for (unsigned k = 1; options->reach == CLI_REACH_SAME_CLUSTER && k < options->nodes; k++)
        if (status != STATUS_OK && cli_target_check(options, options->port + k, NULL) == STATUS_OK)
            status = search_node(&talk, options->host, options->port + k, &search);
    (void)end_talk(&talk, status);
    if (!search.found)
        (void)fprintf(stderr,
                      "cairn: --data is short for --database, and the database \"%s\" was not "
                      "found; --dir selects a directory\n",
                      search.name);
    return search.found;
}
