/* node.c - chapter 04's node: nodes that agree on a list of lines, in memory.
 *
 *     node --node-id=1 --port=9401 --peers=2@127.0.0.1:9402,3@127.0.0.1:9403 [--quiet] [--plain]
 *
 * With a prompt on its standard input: say, read, status, and put, get, delete (agree_kv.h).
 * `make node CH=04` starts three.
 *
 *     node --play       cores in memory that do what you tell them to (raft_play.h)
 *     node --naive      the same with an election that does not work (naive_leader.h) */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "agree.h"
#include "agree.pb-c.h"
#include "agree_kv.h"
#include "env_uv.h"
#include "line_editor.h"
#include "log_keys.h"
#include "mem.h"
#include "naive_leader.h"
#include "prompt.h"
#include "raft_play.h"

enum { HOST_BYTES = 128 };

struct options {
    uint64_t node_id;
    uint16_t port;
    struct agree_peer peers[RAFT_MAX_VOTERS];
    char hosts[RAFT_MAX_VOTERS][HOST_BYTES];
    size_t peer_count;
    bool quiet; /* no prompt */
    bool plain; /* only what Figure 2 has */
};

static int usage(void) {
    fputs("usage: node --node-id=N --port=PORT --peers=ID@HOST:PORT,... [--quiet] [--plain]\n"
          "       node --play\n"
          "       node --naive\n",
          stderr);
    return 2;
}

/* "2@127.0.0.1:9402" at the front of `text`; the rest, or NULL if it is malformed. */
static const char *parse_peer(const char *text, struct options *out) {
    unsigned long long id;
    unsigned port;
    int len = 0;
    if (out->peer_count == RAFT_MAX_VOTERS) return NULL;
    char *host = out->hosts[out->peer_count];
    if (sscanf(text, "%llu@%127[^:,]:%u%n", &id, host, &port, &len) != 3 || port > UINT16_MAX)
        return NULL;
    out->peers[out->peer_count++] = (struct agree_peer){id, host, (uint16_t)port};
    return text + len;
}

static bool parse_peers(const char *text, struct options *out) {
    while (*text) {
        text = parse_peer(text, out);
        if (!text || (*text && *text != ',')) return false;
        text += *text == ',';
    }
    return true;
}

static bool parse_options(int argc, char **argv, struct options *out) {
    for (int i = 1; i < argc; i++) {
        const char *argument = argv[i];
        if (strncmp(argument, "--node-id=", 10) == 0)
            out->node_id = strtoull(argument + 10, NULL, 10);
        else if (strncmp(argument, "--port=", 7) == 0)
            out->port = (uint16_t)strtoul(argument + 7, NULL, 10);
        else if (strncmp(argument, "--peers=", 8) == 0) {
            if (!parse_peers(argument + 8, out)) return false;
        } else if (strcmp(argument, "--quiet") == 0)
            out->quiet = true;
        else if (strcmp(argument, "--plain") == 0)
            out->plain = true;
        else
            return false;
    }
    return out->node_id > 0 && out->port > 0;
}

/* ---- the prompt ----------------------------------------------------------------------------- */

/* Lines are read on a work lane, so that the loop goes on while a person thinks. One command at a
 * time: read, ask, print, read again. */
struct prompt {
    struct env *env;
    struct agree *agree;
    struct env_work read;
    struct env_timer start;
    uint64_t start_by_ns;
    const char *line; /* NULL at the end of the input */
};

static void read_line(void *arg) {
    struct prompt *prompt = arg;
    prompt->line = line_editor_read_command("raft> ");
}

static void print_reply(const struct prompt *prompt, struct slice bytes) {
    struct arena arena;
    arena_init(&arena, 0);
    const AgreeReply *reply =
        (const AgreeReply *)rpc_unpack(&agree_reply__descriptor, bytes, &arena);
    if (reply && agree_kv_is_command(prompt->line)) {
        agree_kv_print(prompt->line, reply);
    } else if (reply) {
        for (size_t i = 0; i < reply->n_lines; i++)
            printf("%.*s\n", (int)reply->lines[i].len, (const char *)reply->lines[i].data);
        if (reply->n_lines == 0) printf("ok, at %" PRIu64 "\n", reply->index);
    }
    arena_deinit(&arena);
}

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct prompt *prompt = arg;
    if (status == STATUS_OK)
        print_reply(prompt, reply);
    else
        printf("%s: %s\n", status_name(status), error->message);
    env_work_submit(prompt->env, LANE_BACKGROUND, &prompt->read);
}

static void print_status(const struct prompt *prompt) {
    struct buf text = BUF_INIT;
    raft_dump(agree_raft(prompt->agree), &text);
    fwrite(text.data, 1, text.len, stdout);
    buf_deinit(&text);
}

static void run_command(void *arg) {
    struct prompt *prompt = arg;
    if (prompt->line == NULL) {
        env_stop(prompt->env);
        return;
    }
    if (strncmp(prompt->line, "say ", 4) == 0) {
        agree_say(prompt->agree, slice_of_string(prompt->line + 4), on_answer, prompt);
        return;
    }
    if (strcmp(prompt->line, "read") == 0) {
        agree_read(prompt->agree, on_answer, prompt);
        return;
    }
    if (agree_kv_is_command(prompt->line)) {
        agree_kv_start(prompt->agree, prompt->line, on_answer, prompt);
        return;
    }
    if (strcmp(prompt->line, "status") == 0)
        print_status(prompt);
    else if (!line_is(prompt->line, "help"))
        puts(UNKNOWN_COMMAND);
    else
        printf("say LINE      read      status      put KEY VALUE      get KEY      delete KEY     "
               " quit\n");
    env_work_submit(prompt->env, LANE_BACKGROUND, &prompt->read);
}

/* ---- games ---------------------------------------------------------------------------------- */

static const char play_help[] =
    "cluster N           start again with N empty nodes\n"
    "timeout N           expire the timer of node N\n"
    "deliver [A->B]      deliver the messages in flight; drop [A->B] loses them\n"
    "sync N              complete the disk writes of node N\n"
    "settle              deliver, sync and apply until nothing is left\n"
    "run MS              advance the clock, settling all the time\n"
    "propose N COUNT     propose entries at node N\n"
    "crash N, start N    crash or restart a node\n"
    "cut N, heal N       disconnect or reconnect a node\n"
    "look, status N      show all nodes, or one in detail\n"
    "quit                raft_play.h lists further commands\n";

static const char naive_help[] = "timeout N       expire the timer of node N\n"
                                 "deliver, drop   deliver or lose the messages in flight\n"
                                 "look            show all nodes\n"
                                 "quit\n";

/* Reads commands until the end of the input; `run` says what came of each. */
static int play(const char *shown, const char *help,
                void (*run)(void *, const char *, struct buf *), void *game) {
    struct buf out = BUF_INIT;
    for (const char *line; (line = line_editor_read_command(shown)) != NULL; prompt_print(&out)) {
        if (line_is(line, "help"))
            buf_append_string(&out, help);
        else if (line[0] != '#')
            run(game, line, &out);
    }
    buf_deinit(&out);
    return 0;
}

static void run_raft(void *game, const char *line, struct buf *out) {
    raft_play_run(game, line, out);
}

static void run_naive(void *game, const char *line, struct buf *out) { naive_run(game, line, out); }

static int play_raft(void) {
    struct raft_play *game = raft_play_new();
    line_editor_greet("cluster 3");
    int result = play("play> ", play_help, run_raft, game);
    raft_play_free(game);
    return result;
}

static int play_naive(void) {
    struct naive_cluster *game = naive_new();
    line_editor_greet("timeout 1");
    int result = play("naive> ", naive_help, run_naive, game);
    naive_free(game);
    return result;
}

/* ---- the node ------------------------------------------------------------------------------- */

static void stop(void *env) { env_stop(env); }

/* Commands from a pipe may be there before the first election. They wait for it, a little. */
static void start_reading(void *arg) {
    struct prompt *prompt = arg;
    bool has_leader = raft_status(agree_raft(prompt->agree)).leader != 0;
    if (has_leader || line_editor_is_interactive() ||
        env_now_ns(prompt->env) >= prompt->start_by_ns)
        env_work_submit(prompt->env, LANE_BACKGROUND, &prompt->read);
    else
        env_timer_start(prompt->env, &prompt->start, env_deadline_ns(prompt->env, 20 * NS_PER_MS));
}

static void run(struct env *env, struct agree *agree, bool quiet) {
    struct prompt prompt = {.env = env, .agree = agree};
    prompt.read = (struct env_work){.run = read_line, .done = run_command, .arg = &prompt};
    prompt.start_by_ns = env_deadline_ns(env, 5 * NS_PER_S);
    env_timer_init(&prompt.start, start_reading, &prompt);
    if (!quiet) {
        line_editor_greet("say granite");
        start_reading(&prompt);
    }
    env_run(env);
    env_timer_stop(&prompt.start);
}

static int start(struct env *env, struct rpc_context *context, const struct options *options) {
    struct error error;
    struct port_options port_options = port_options_default();
    struct port *port;
    /* Before anybody can see that it runs. With a prompt a blocked read would hold it up. */
    if (options->quiet) env_uv_on_terminate(env, stop, env);
    port_options.port = options->port;
    if (port_listen(env, &port_options, &port, &error) != STATUS_OK) {
        log_error(env_log(env), "node", "%s", error.message);
        return 1;
    }
    struct rpc_server *server = rpc_server_new(context);
    struct port_protocol protocol = rpc_server_protocol(server);
    port_add(port, &protocol);
    struct agree_options agree_options = {.env = env,
                                          .rpc = context,
                                          .server = server,
                                          .node_id = options->node_id,
                                          .peers = options->peers,
                                          .peer_count = options->peer_count,
                                          .plain = options->plain};
    struct agree *agree;
    int result = 1;
    if (agree_new(&agree_options, &agree, &error) == STATUS_OK) {
        run(env, agree, options->quiet);
        result = 0;
    } else {
        log_error(env_log(env), "node", "%s", error.message);
    }
    port_free(port);
    rpc_server_free(server);
    if (result == 0) agree_free(agree);
    return result;
}

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&raft_layer, argc, argv);
    struct options options = {0};
    if (argc == 2 && strcmp(argv[1], "--play") == 0) return play_raft();
    if (argc == 2 && strcmp(argv[1], "--naive") == 0) return play_naive();
    if (!parse_options(argc, argv, &options)) return usage();
    struct log log;
    log_init_stderr(&log, LOG_INFO);
    log.node_id = options.node_id;
    struct env *env = env_uv_new(&log);
    struct metrics *metrics = metrics_new();
    struct rpc_context context;
    rpc_context_init(&context, env, metrics);
    context.self.node_id = options.node_id;
    int result = start(env, &context, &options);
    env_uv_free(env);
    metrics_free(metrics);
    return result;
}
