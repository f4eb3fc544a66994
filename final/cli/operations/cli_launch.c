/* cli_launch.c - see the header. */
#include "cli_launch.h"

#include <stdio.h>
#include <string.h>

#include "cli_membership.h"
#include "cli_progress.h"
#include "cli_survey.h"

#define POLL_NS (100 * NS_PER_MS)
#define SETTLE_LIMIT_NS (10 * NS_PER_S)

struct cli_endpoint cli_launch_endpoint(const struct cli_launch *launch, unsigned node) {
    return cli_endpoint_of("127.0.0.1", launch->dir.port + node - 1);
}

/* A node that was removed keeps serving for a moment, until it reads the registry. */
static enum status check_membership(struct cli_connection *connection,
                                    const struct cli_endpoint *node, uint64_t id) {
    struct cli_request request = {.method = METHOD_NODE_LIST,
                                  .timeout_ns = CLI_MEMBERS_TIMEOUT_NS,
                                  .reply_type = &cairn__node_summaries__descriptor};
    struct cli_reply reply;
    TRY(cli_call(connection, node, &request, &reply));
    const Cairn__NodeSummaries *all = reply.message;
    const Cairn__NodeSummary *member = all && !all->may_be_old ? cli_find_member(all, id) : NULL;
    if (member != NULL && member->standing != NODE_REMOVED) return STATUS_OK;
    return error_set(&connection->error, STATUS_UNAVAILABLE, "its membership is not confirmed");
}

/* OK: it answers a query now, and is ready. Then its ID and flags are recorded. */
static enum status check_serving(const struct cli_launch *launch, unsigned node) {
    struct cli_connection *connection = launch->connection;
    const struct cli_dir *dir = &launch->dir;
    struct cli_endpoint endpoint = cli_launch_endpoint(launch, node);
    struct error *error = &connection->error;
    struct sql_client *client;
    bool failed = true;
    uint64_t id = 0;
    arena_reset(&connection->arena);
    connection->is_direct = true; /* an operator may have drained it */
    TRY(cli_connect_sql(connection, &endpoint, &(struct cli_sql_login){.timeout_ns = 3 * NS_PER_S},
                        &client, error));
    enum status status = sql_client_query(client, SLICE_LITERAL("SELECT 1"), NULL, NULL,
                                          5 * NS_PER_S, &failed, error);
    sql_client_close(client);
    TRY(status);
    if (failed)
        return error_set(error, STATUS_UNAVAILABLE, "it has started, but accepts no queries yet");
    TRY(cli_ask_health(connection, &endpoint, &id));
    if (cli_record_read(dir, node, ".id") != 0) TRY(check_membership(connection, &endpoint, id));
    char tried[CLI_PATH_BYTES], proven[CLI_PATH_BYTES];
    (void)rename(cli_record_path(dir, node, ".flags.new", tried),
                 cli_record_path(dir, node, ".flags", proven));
    (void)cli_record_write(dir, node, ".id", (long)id);
    return STATUS_OK;
}

bool cli_await_serving(const struct cli_launch *launch, unsigned first, unsigned last) {
    const struct cli_dir *dir = &launch->dir;
    const struct error *error = &launch->connection->error;
    struct env *env = launch->connection->env;
    uint64_t deadline_ns = env_deadline_ns(env, launch->wait_s * NS_PER_S);
    unsigned node = first;
    cli_progress_begin(env, "starting the nodes", NULL, NULL);
    while (node <= last && env_now_ns(env) < deadline_ns) {
        if (cli_process_one_has_ended(dir, launch->started)) return false;
        if (cli_process_is_removed(dir, node)) {
            cli_progress_hide();
            printf("node %u was removed from the cluster\n", cli_process_id(dir, node++));
        } else if (check_serving(launch, node) == STATUS_OK) {
            cli_progress_hide();
            printf("node %u serves on 127.0.0.1:%u%s\n", cli_process_id(dir, node),
                   dir->port + node - 1, cli_process_is_gateway(dir, node) ? " as a gateway" : "");
            node++;
        } else {
            cli_progress_set("node %u: %s", cli_process_id(dir, node), error->message);
            cli_pause(env, POLL_NS);
        }
    }
    cli_progress_end();
    bool all = node > last;
    for (; node <= last; node++) {
        if (cli_process_is_removed(dir, node) || check_serving(launch, node) == STATUS_OK) continue;
        (void)fprintf(stderr, "cairn: node %u has not answered within %u s: %s\n",
                      cli_process_id(dir, node), launch->wait_s, error->message);
        cli_process_show_log(dir, node);
    }
    return all;
}

void cli_await_settled(const struct cli_launch *launch, unsigned node) {
    struct env *env = launch->connection->env;
    struct cli_endpoint endpoint = cli_launch_endpoint(launch, node);
    struct cli_reply reply;
    uint64_t deadline_ns = env_deadline_ns(env, SETTLE_LIMIT_NS);
    while (cli_process_pid(&launch->dir, node) > 0 && env_now_ns(env) < deadline_ns) {
        cli_pause(env, POLL_NS);
        if (cli_call(launch->connection, &endpoint, &cli_status_request, &reply) == STATUS_OK)
            return;
    }
}

/* By address, because the node's ID may have been deleted along with its data. */
static bool was_removed(const Cairn__NodeSummaries *all, unsigned port) {
    char address[32];
    bool found = false;
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", port);
    for (size_t i = 0; i < all->n_nodes; i++) {
        if (strcmp(all->nodes[i]->address, address) != 0) continue;
        if (all->nodes[i]->standing != NODE_REMOVED) return false;
        found = true;
    }
    return found;
}

bool cli_record_removals(const struct cli_launch *launch) {
    struct cli_connection *connection = launch->connection;
    const struct cli_dir *dir = &launch->dir;
    struct env *env = connection->env;
    uint64_t deadline_ns = env_deadline_ns(env, launch->wait_s * NS_PER_S);
    const Cairn__NodeSummaries *all = NULL;
    enum status status = STATUS_OK;
    while (status == STATUS_OK &&
           (cli_fetch_members(connection, &all) != STATUS_OK || all->may_be_old)) {
        cli_pause(env, POLL_NS);
        if (cli_process_one_has_ended(dir, launch->started) || env_now_ns(env) >= deadline_ns)
            status = error_set(&connection->error, STATUS_UNAVAILABLE,
                               "a node without data cannot join, because no majority answers; see "
                               "cairn cluster logs");
    }
    for (unsigned node = 1; status == STATUS_OK && node <= dir->nodes; node++)
        if (was_removed(all, dir->port + node - 1) && !cli_record_write(dir, node, ".removed", 1))
            status = error_set(&connection->error, STATUS_IO, "not every node was started");
    return cli_report(connection, status) == 0;
}
