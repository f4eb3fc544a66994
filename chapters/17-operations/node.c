/* node.c - chapter 17's node: the replicated key-value server of 08-store, and the pages that say
 * how it does. It is the smallest node with something to show: a leader, followers, a log.
 *
 *     node --node-id=1 --port=9171 --data=data/n1 \
 *          --join=127.0.0.1:9171,127.0.0.1:9172,127.0.0.1:9173
 *     node --client 127.0.0.1:9171,127.0.0.1:9172,127.0.0.1:9173
 *     curl 127.0.0.1:9171/health
 *     node --sql [--certs=DIR]        a SQL node for psql instead (sql_node.h)
 *     node --demo=history             a lesson's prompt; also closed and trace
 *
 * `make node CH=17` starts three and a client. */
#include "clock_node.h"
#include "closed_demo.h"
#include "group_process.h"
#include "history_demo.h"
#include "log_store.h"
#include "mem.h"
#include "node_pages.h"
#include "pg_cluster.h"
#include "plain_commands.h"
#include "plain_prompt.h"
#include "sql_node.h"
#include "trace_demo.h"

/* Stands beside the store, which is what the group node knows. A process has one node. */
static struct {
    struct group_machine inner; /* the machine that the pages are added to */
    uint64_t started_ns;
    struct http_server *http;
    struct http_pages http_pages;
    struct node_pages pages;
} operations;

static const NodeStatus *look(void *arg, struct arena *arena) {
    const struct group_node_parts *parts = arg;
    NodeStatus *status = ARENA_NEW(arena, NodeStatus);
    node_status__init(status);
    status->uptime_ms = (env_now_ns(parts->env) - operations.started_ns) / NS_PER_MS;
    status->log_bytes = log_store_size_bytes(parts->log);
    status->connections = rpc_server_connections(parts->server);
    if (!parts->replica) return status;
    status->node_id = parts->members->node_id;
    status->cluster_id = parts->members->cluster_id;
    status->n_groups = 1;
    status->groups = ARENA_ARRAY(arena, GroupStatus *, 1);
    uint64_t group = operations.inner.group != 0 ? operations.inner.group : GROUP_NODE_GROUP;
    status->groups[0] = group_status_new(parts->replica, group, arena);
    return status;
}

static void *open_node(const struct group_node_parts *parts) {
    struct http_pages_options options = {.metrics = parts->metrics};
    operations.started_ns = env_now_ns(parts->env);
    operations.http = http_server_new(parts->env);
    http_pages_init(&operations.http_pages, operations.http, &options);
    operations.pages = (struct node_pages){
        .metrics = parts->metrics, .look = look, .arg = (void *)(uintptr_t)parts};
    node_pages_add(&operations.http_pages, &operations.pages);
    struct port_protocol protocol = http_server_protocol(operations.http);
    port_add(parts->port, &protocol);
    return operations.inner.open(parts);
}

static void close_node(void *store) {
    http_server_free(operations.http);
    operations.inner.close(store);
}

static struct group_machine with_pages(struct group_machine machine) {
    operations.inner = machine;
    machine.open = open_node;
    machine.close = close_node;
    return machine;
}

static int serve(int argc, char **argv) {
    struct group_machine machine = with_pages(sharding_node(&pg_assembly));
    return group_process_serve(&machine, argc, argv);
}

static const struct shell_layer operations_layer = {
    .below = &postgres_layer,
    .title = "17: every node's port serves /health and /metrics over HTTP",
    .serve = serve,
};

/* The lessons' demonstrations, which run instead of the server. */
static const struct {
    const char *flag;
    int (*run)(void);
} demos[] = {
    {"--demo=history", history_demo_run},
    {"--demo=closed", closed_demo_run},
    {"--demo=trace", trace_demo_run},
};

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&operations_layer, argc, argv);
    if (argc > 1 && strcmp(argv[1], "--sql") == 0) return sql_node_run(argc, argv);
    for (size_t i = 0; argc == 2 && i < ARRAY_LEN(demos); i++)
        if (strcmp(argv[1], demos[i].flag) == 0) return demos[i].run();
    struct group_machine machine = with_pages(plain_store);
    struct group_process process = {.machine = &machine,
                                    .client = plain_prompt_run,
                                    .commands = "get put delete cas add scan race"};
    return group_process_run(&process, argc, argv);
}
