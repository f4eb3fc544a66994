/* node.c - chapter 07's node: finds the others through any one of them, and says who comes and
 * goes.
 *
 *     node --node-id=2 --port=9702 [--join=127.0.0.1:9701] [--locality=zone=a] [--period-ms=1000]
 *
 * It runs until it is interrupted. `make node CH=07` starts three. `make run CH=07` starts the
 * database, whose servers gossip in the same way (gossip_kv.h).
 *
 *     node --play       cores in memory that do what you tell them to (swim_play.h)
 *     node --naive      the same with rules that do not work (naive_gossip.h)
 *     node --leaderless a shopping cart on three replicas without a leader (leaderless.h) */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env_uv.h"
#include "gossip.h"
#include "gossip_kv.h"
#include "leaderless_play.h"
#include "line_editor.h"
#include "naive_gossip.h"
#include "swim_play.h"

struct options {
    struct node_record self;
    uint16_t port;
    const char *join; /* may be NULL */
    uint64_t period_ms;
};

static int usage(const char *complaint) {
    fprintf(stderr,
            "node: %s\n"
            "usage: node --node-id=N --port=PORT [--join=HOST:PORT] [--locality=TIER=NAME,...]\n"
            "            [--period-ms=N]\n"
            "       node --play\n"
            "       node --naive\n"
            "       node --leaderless\n",
            complaint);
    return 2;
}

/* What follows `flag` in `argument`; NULL if that is another flag. */
static const char *value_of(const char *argument, const char *flag) {
    return strncmp(argument, flag, strlen(flag)) == 0 ? argument + strlen(flag) : NULL;
}

static enum status parse_options(int argc, char **argv, struct options *out, struct error *error) {
    uint64_t port = 0;
    for (int i = 1; i < argc; i++) {
        const char *value;
        if ((value = value_of(argv[i], "--node-id=")))
            out->self.id = strtoull(value, NULL, 10);
        else if ((value = value_of(argv[i], "--port=")))
            port = strtoull(value, NULL, 10);
        else if ((value = value_of(argv[i], "--join=")))
            out->join = value;
        else if ((value = value_of(argv[i], "--period-ms=")))
            out->period_ms = strtoull(value, NULL, 10);
        else if ((value = value_of(argv[i], "--locality=")))
            TRY(locality_parse(value, &out->self.locality, error));
        else
            return error_set(error, STATUS_INVALID, "there is no flag %s", argv[i]);
    }
    if (out->self.id == 0 || port == 0 || port > UINT16_MAX)
        return error_set(error, STATUS_INVALID, "a node needs an id and a port");
    if (out->period_ms < 10 || out->period_ms > 60000)
        return error_set(error, STATUS_INVALID, "a period has 10 to 60000 ms");
    out->port = (uint16_t)port;
    snprintf(out->self.address, sizeof(out->self.address), "127.0.0.1:%u", (unsigned)port);
    return STATUS_OK;
}

static const char play_help[] =
    "cluster N        start again with N nodes; plain N disables dissemination\n"
    "start N [M]      start node N, which joins through node M\n"
    "stop N, move N   stop a node; give a stopped node another address\n"
    "cut A B, heal    disconnect two nodes; reconnect all\n"
    "slow N MS        delay the messages of node N\n"
    "loss PERCENT     lose this share of all messages\n"
    "forget N M       tell node N that node M was removed\n"
    "run SECONDS      advance the clock; watch SECONDS also shows each message\n"
    "look             show each node's view of the cluster\n"
    "quit\n";

static const char naive_help[] = "slow A B MS   delay the messages between two nodes\n"
                                 "lose          lose the next ping\n"
                                 "run SECONDS   advance the clock\n"
                                 "look          show each node's view of node 3\n"
                                 "quit\n";

static int play(bool is_naive) {
    struct swim_play *game = swim_play_new();
    struct naive_gossip *naive = naive_gossip_new();
    struct buf out = BUF_INIT;
    const char *shown = is_naive ? "naive> " : "gossip> ";
    line_editor_greet(is_naive ? "look" : "cluster 3");
    for (const char *line; (line = line_editor_read_command(shown)) != NULL; buf_clear(&out)) {
        if (line_is(line, "help"))
            buf_append_string(&out, is_naive ? naive_help : play_help);
        else if (is_naive)
            naive_gossip_run(naive, line, &out);
        else
            swim_play_run(game, line, &out);
        if (out.len > 0) fwrite(out.data, 1, out.len, stdout);
    }
    buf_deinit(&out);
    naive_gossip_free(naive);
    swim_play_free(game);
    return 0;
}

static void print_change(void *gossip, const struct node_entry *node, enum node_change change) {
    char locality[LOCALITY_TEXT_MAX];
    printf("node %" PRIu64 " says: node %" PRIu64 " %s", gossip_self(gossip)->record.id,
           node->record.id, node_change_text(change));
    locality_format(&node->record.locality, locality);
    if (node->health == NODE_ALIVE)
        printf(", at %s%s%s", node->record.address, locality[0] ? " in " : "", locality);
    printf("\n");
    fflush(stdout);
}

static void stop(void *env) { env_stop(env); }

static enum status serve(struct rpc_context *rpc, const struct options *options,
                         struct error *error) {
    struct port_options port_options = port_options_default();
    struct port *port;
    env_uv_on_terminate(rpc->env, stop, rpc->env);
    port_options.port = options->port;
    TRY(port_listen(rpc->env, &port_options, &port, error));
    struct rpc_server *server = rpc_server_new(rpc);
    struct port_protocol protocol = rpc_server_protocol(server);
    port_add(port, &protocol);

    struct gossip_options gossip_options = {.rpc = rpc,
                                            .server = server,
                                            .self = options->self,
                                            .period_ns = options->period_ms * NS_PER_MS};
    struct gossip *gossip = gossip_new(&gossip_options);
    struct gossip_listener listener = {.on_change = print_change, .arg = gossip};
    gossip_listen(gossip, &listener);
    enum status status =
        options->join ? gossip_add_contact(gossip, options->join, error) : STATUS_OK;
    if (status == STATUS_OK) env_run(rpc->env);

    port_free(port);
    rpc_server_free(server);
    gossip_free(gossip);
    return status;
}

int main(int argc, char **argv) {
    struct options options = {.period_ms = 1000};
    struct error error;
    if (shell_is_requested(argc, argv)) return shell_main(&gossip_layer, argc, argv);
    if (argc == 2 && strcmp(argv[1], "--play") == 0) return play(false);
    if (argc == 2 && strcmp(argv[1], "--naive") == 0) return play(true);
    if (argc == 2 && strcmp(argv[1], "--leaderless") == 0) {
        leaderless_play();
        return 0;
    }
    if (parse_options(argc, argv, &options, &error) != STATUS_OK) return usage(error.message);
    struct log log;
    log_init_stderr(&log, LOG_WARN);
    log.node_id = options.self.id;
    struct env *env = env_uv_new(&log);
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    rpc_context_init(&rpc, env, metrics);
    rpc.self.node_id = options.self.id;
    enum status status = serve(&rpc, &options, &error);
    if (status != STATUS_OK) log_error(env_log(env), "node", "%s", error.message);
    env_uv_free(env);
    metrics_free(metrics);
    return status == STATUS_OK ? 0 : 1;
}
