/* one_group.c - a server that connects agree.h to plain_replica.h, and the prompt's layer. */
#include "one_group.h"

#include <stdio.h>

#include "agree.h"
#include "cluster_commands.h"
#include "env_uv.h"
#include "log_keys.h"
#include "plain_replica.h"

enum { NODES = 3 };
#define HOST "127.0.0.1"

struct server {
    struct env *env;
    unsigned node, first_port;
    const char *dir;
    struct plain_replica replica;
};

static enum status open_replica(void *arg, struct raft_host *host, struct raft_options options,
                                struct raft **out, struct error *error) {
    struct server *server = arg;
    server->replica.host = host;
    TRY(plain_replica_open(&server->replica, server->env, server->dir, options, error));
    *out = server->replica.raft;
    return STATUS_OK;
}

static void take_turn(void *arg, const struct raft_update *update) {
    struct server *server = arg;
    struct error error = {0};
    if (plain_replica_turn(&server->replica, update, &error) != STATUS_OK)
        env_fatal(server->env, "cannot save the Raft state: %s", error.message);
}

static struct agree_peer address_of(const struct server *server, unsigned node) {
    return (struct agree_peer){node, HOST, (uint16_t)(server->first_port + node - 1)};
}

/* Runs until the process is killed, so nothing is freed. */
static enum status run_server(struct server *server, struct error *error) {
    struct dir_lock *lock;
    TRY(env_dir_create(server->env, server->dir, error));
    TRY(env_dir_lock(server->env, server->dir, &lock, error));

    struct port_options port_options = port_options_default();
    struct port *port;
    port_options.host = HOST;
    port_options.port = address_of(server, server->node).port;
    TRY(port_listen(server->env, &port_options, &port, error));

    struct rpc_context context;
    rpc_context_init(&context, server->env, metrics_new());
    context.self.node_id = server->node;
    struct rpc_server *rpc_server = rpc_server_new(&context);
    struct port_protocol protocol = rpc_server_protocol(rpc_server);
    port_add(port, &protocol);

    unsigned next = server->node % NODES + 1;
    struct agree_peer peers[] = {address_of(server, next), address_of(server, next % NODES + 1)};
    struct raft_storage storage = {.open = open_replica, .turn = take_turn, .arg = server};
    struct agree_options options = {.env = server->env,
                                    .rpc = &context,
                                    .server = rpc_server,
                                    .node_id = server->node,
                                    .peers = peers,
                                    .peer_count = NODES - 1,
                                    .storage = &storage};
    struct agree *agree;
    TRY(agree_new(&options, &agree, error));
    env_run(server->env);
    return STATUS_OK;
}

static bool parse_number(const char *text, unsigned max, unsigned *out) {
    int64_t number;
    if (!shell_parse_integer(slice_of_string(text), &number)) return false;
    *out = (unsigned)number;
    return number >= 1 && number <= max;
}

static int serve(int argc, char **argv) {
    struct server server = {0};
    if (argc != 4 || !parse_number(argv[1], NODES, &server.node) ||
        !parse_number(argv[2], UINT16_MAX - NODES + 1, &server.first_port)) {
        fputs("usage: node --plain --serve NODE FIRST_PORT DIR\n", stderr);
        return 2;
    }
    struct log log;
    struct error error = {0};
    log_init_stderr(&log, LOG_INFO);
    log.node_id = server.node;
    server.env = env_uv_new(&log);
    server.dir = argv[3];
    if (run_server(&server, &error) != STATUS_OK) env_fatal(server.env, "%s", error.message);
    return 0;
}

static void server_flags(unsigned node, const char **flags) {
    flags[0] = "--plain";
    flags[1] = "--serve";
    flags[2] = arena_printf(&shell.arena, "%u", node);
    flags[3] = arena_printf(&shell.arena, "%u", launcher_port(1));
    flags[4] = arena_printf(&shell.arena, "%s/n%u", shell.directory, node);
}

/* A restart is safe now, so it needs no warning. */
static const struct prompt_command commands[] = {{"restart", 1, 2, cluster_restart, NULL}, {0}};

const struct shell_layer one_group_layer = {
    .below = &raft_layer,
    .title = "05: one Raft group on disk",
    .commands = commands,
    .server_flags = server_flags,
    .serve = serve,
};
