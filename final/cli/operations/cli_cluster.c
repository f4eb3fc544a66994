/* cli_cluster.c - a cluster of processes on this machine (cli_process.h): start, add, restart,
 * stop, status.
 *
 * DIR/cluster says how many nodes there are and where, how many of them are founders, whether they
 * have founded the cluster, which of them are gateways, and which flags they were given. It
 * ends with an empty line, which older releases neither notice nor write. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cairn_node_engine.h"
#include "cairnd_flags.h"
#include "cli_ask.h"
#include "cli_defaults.h"
#include "cli_endpoints.h"
#include "cli_node.h"
#include "cli_process.h"
#include "cli_region.h"
#include "cli_security.h"
#include "env_uv.h"
#include "level_service.h"
#include "user_path.h"

#define GROUPS_WAIT_NS (5 * NS_PER_S)
#define GROUPS_POLL_NS (50 * NS_PER_MS)

/* ---- what the directory remembers ------------------------------------------------------------ */

struct shape {
    unsigned nodes, port, founders;
    unsigned founded;      /* 0 or 1 */
    unsigned gateway_mask; /* as in cli_options */
    struct cli_node_flags flags;
    bool is_old; /* an older release wrote it last */
};

static unsigned count_gateways(const struct shape *shape) {
    return (unsigned)__builtin_popcount(shape->gateway_mask);
}

static char *shape_path(const struct cli_options *options, char *out) {
    snprintf(out, CLI_PATH_BYTES, "%.400s/cluster", options->dir);
    return out;
}

/* False: no cluster was started there. */
static bool recall(const struct cli_options *options, struct shape *out) {
    char path[CLI_PATH_BYTES];
    FILE *file = fopen(shape_path(options, path), "re");
    if (file == NULL) return false;
    *out = (struct shape){0};
    int fields = fscanf(file, "nodes=%u port=%u founders=%u founded=%u gateway_mask=%x",
                        &out->nodes, &out->port, &out->founders, &out->founded, &out->gateway_mask);
    if (fields == 2) out->founders = out->nodes;
    cli_node_flags_read(file, &out->flags);
    out->is_old = fseek(file, -2, SEEK_END) != 0 || fgetc(file) != '\n';
    fclose(file);
    return fields >= 2 && out->nodes > 0 && out->nodes <= CLI_NODES_MAX && out->port > 0 &&
           out->port <= UINT16_MAX && out->founders <= out->nodes;
}

static bool remember(const struct cli_options *options, const struct shape *shape) {
    char path[CLI_PATH_BYTES];
    struct buf text = BUF_INIT;
    buf_printf(&text, "nodes=%u port=%u founders=%u founded=%u\n", shape->nodes, shape->port,
               shape->founders, shape->founded);
    if (shape->gateway_mask != 0) buf_printf(&text, "gateway_mask=%#x\n", shape->gateway_mask);
    cli_node_flags_print(&shape->flags, &text);
    if (!shape->is_old) buf_append_byte(&text, '\n');
    bool written = cli_file_replace(shape_path(options, path), &text);
    buf_deinit(&text);
    return written;
}

/* A founded cluster can run with flags that are not recorded, as it must on a full disk. */
static void remember_flags(const struct cli_options *options, const struct shape *shape) {
    if (!remember(options, shape))
        fputs("cairn: warning: the flags of the nodes will not be remembered\n", stderr);
}

bool cli_recall_cluster(struct cli_options *options) {
    struct shape shape;
    bool found = recall(options, &shape);
    if (!found) shape = (struct shape){.nodes = CLI_DEFAULT_NODES, .port = CLI_DEFAULT_PORT};
    bool is_local = found && options->port == 0 && strcmp(options->host, "127.0.0.1") == 0;
    options->known_nodes = options->nodes > 0 ? options->nodes : is_local ? shape.nodes : 1;
    if (is_local && !options->has_host)
        options->reach = CLI_REACH_DIR;
    else if (options->nodes == 0 && !cli_is_host_list(options->host))
        options->reach = CLI_REACH_SAME_CLUSTER;
    /* --nodes does not count the gateways of the directory. */
    bool names_all = options->nodes + count_gateways(&shape) == shape.nodes &&
                     (options->port == 0 || options->port == shape.port);
    if (options->nodes == 0 || names_all) options->nodes = shape.nodes;
    options->gateway_mask = shape.gateway_mask;
    if (options->port == 0) options->port = (uint16_t)shape.port;
    options->first_port = found ? (uint16_t)shape.port : options->port;
    options->targets_local_cluster =
        found && options->port >= shape.port && options->port < shape.port + shape.nodes &&
        (strcmp(options->host, "127.0.0.1") == 0 || strcmp(options->host, "localhost") == 0);
    return found;
}

/* False, after a line on stderr: the flags speak of another cluster than the directory. */
static bool agrees(const struct cli_options *options, const struct shape *shape) {
    if (shape->nodes == options->nodes && shape->port == options->port) return true;
    fprintf(stderr,
            "cairn: the cluster in %s has %u nodes, from port %u on: leave out --nodes and --port, "
            "or give another --dir\ncairn: %s\n",
            options->dir, shape->nodes - count_gateways(shape), shape->port,
            shape->port == options->port
                ? "cairn cluster add makes it larger"
                : "to copy it to other ports, use cairn backup and cairn restore");
    return false;
}

static bool agrees_on_gateways(const struct cli_options *options, const struct shape *shape) {
    if (!options->has_gateways || options->gateways == count_gateways(shape)) return true;
    (void)fprintf(
        stderr,
        "cairn: the cluster in %s has %u gateways: leave out --gateways (cairn cluster add "
        "--gateways=N adds some), or give another --dir\n",
        options->dir, count_gateways(shape));
    return false;
}

/* Appends nodes to the shape and to the options. False, after a line on stderr: too many. */
static bool grow(struct cli_options *options, struct shape *shape, unsigned count, bool gateways) {
    if (shape->nodes + count > CLI_NODES_MAX) {
        fprintf(stderr, "cairn: a directory holds %d nodes; start more by cairnd --join\n",
                CLI_NODES_MAX);
        return false;
    }
    if (gateways) shape->gateway_mask |= ((1U << count) - 1) << (shape->nodes + 1);
    options->nodes = shape->nodes += count;
    options->gateway_mask = shape->gateway_mask;
    return true;
}

/* For a command that works on a cluster that runs. False, after a line on stderr: there is none. */
static bool recall_running(const struct cli_options *given, struct shape *shape) {
    unsigned up = 0;
    bool known = recall(given, shape);
    if (known && !agrees(given, shape)) return false;
    for (unsigned node = 1; known && node <= shape->nodes; node++)
        up += cli_process_pid(given, node) > 0;
    if (up == 0)
        fprintf(stderr, "cairn: no cluster runs in %s: see cairn cluster start\n", given->dir);
    return up > 0;
}

/* ---- the flags of the nodes ------------------------------------------------------------------ */

/* The options with the node's recorded flags, and the given ones laid over them. */
static struct cli_options with_recorded_flags(const struct cli_options *given,
                                              const struct shape *shape, unsigned node) {
    struct cli_options options = *given;
    options.node_flags = shape->flags;
    cli_node_flags_recall(given, node, &options.node_flags);
    cli_node_flags_merge(&options.node_flags, &given->node_flags);
    return options;
}

/* Older releases change the flags of the nodes without updating nk.flags. */
static void forget_outdated_flags(const struct cli_options *options) {
    struct shape shape;
    if (!recall(options, &shape) || !shape.is_old) return;
    cli_node_flags_forget(options, shape.nodes);
    shape.is_old = false;
    (void)remember(options, &shape);
}

static void warn_of_dropped_flags(const struct cli_options *options, const struct shape *shape) {
    struct cli_node_flags named = options->node_flags;
    for (unsigned node = 1; shape->founded && node <= shape->nodes; node++) {
        struct cli_node_flags recorded = with_recorded_flags(options, shape, node).node_flags;
        for (size_t i = 0; i < recorded.count && !cli_process_is_removed(options, node); i++) {
            if (cli_node_flags_have(&named, recorded.items[i])) continue;
            cli_set_node_flag(&named, recorded.items[i]);
            bool stays = strncmp(recorded.items[i], "--engine=", strlen("--engine=")) == 0 &&
                         strcmp(recorded.items[i], "--engine=mem") != 0;
            fprintf(stderr,
                    stays ? "cairn: existing nodes keep %s; give it again for a new node\n"
                          : "cairn: warning: dropping %s; to keep it, give it to cairn cluster "
                            "restart now, and to each start of the stopped cluster\n",
                    recorded.items[i]);
        }
    }
}

/* The feature level of the node's data. 0: it does not run, or does not tell. */
static uint32_t ask_format(const struct cli_options *options, unsigned node) {
    if (cli_process_pid(options, node) == 0) return 0;
    struct talk talk;
    struct cli_ask ask;
    begin_talk(&talk, options);
    cli_ask_node(&talk.rpc, "127.0.0.1", (uint16_t)(options->port + node - 1), METHOD_LEVEL_STATUS,
                 &ask);
    bool answered = cli_ask_await(&ask, &talk.error) == STATUS_OK;
    const Cairn__LevelStatus *levels = (Cairn__LevelStatus *)rpc_unpack(
        &cairn__level_status__descriptor, buf_slice(&ask.reply), &talk.arena);
    uint32_t format = answered && levels != NULL ? levels->format : 0;
    cli_asks_deinit(&ask, 1);
    (void)end_talk(&talk, STATUS_OK);
    return format;
}

/* Refuses what a node would refuse, before anything is stopped or recorded. */
static bool check_flags(const struct cli_options *options, struct env *env, unsigned node) {
    char engine_dir[CLI_PATH_BYTES];
    struct error error;
    cli_record_path(options, node, "/engine", engine_dir);
    for (size_t i = 0; i < options->node_flags.count; i++) {
        const char *flag = options->node_flags.items[i], *value = strchr(flag, '=');
        enum status status = cairnd_flag_check(flag, options->certs, &error);
        if (status == STATUS_OK && strncmp(flag, "--engine=", strlen("--engine=")) == 0) {
            const char *engine = value + 1;
            status = cairn_node_choose_engine(env, engine_dir, &engine, &error);
        }
        if (status == STATUS_OK && strstr(flag, "--max-feature-level=") == flag)
            status = feature_check_format(ask_format(options, node),
                                          (uint32_t)strtoul(value + 1, NULL, 10), &error);
        if (status != STATUS_OK) {
            fprintf(stderr, "cairn: %s\n", error.message);
            return false;
        }
        if (strcmp(flag, "--transport=quic") == 0 && !cli_cairnd_accepts(options, flag))
            return false;
    }
    return true;
}

/* ---- commands -------------------------------------------------------------------------------- */

static int with_env(const struct cli_options *options,
                    bool (*command)(const struct cli_options *options, struct env *env)) {
    struct log log;
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    bool done = command(options, env);
    env_uv_free(env);
    return done ? 0 : 1;
}

static bool host_is_this_machine(const struct cli_options *options, struct env *env) {
    struct listener *listener;
    struct error error;
    if (env_listen(env, options->host, 0, NULL, NULL, &listener, &error) != STATUS_OK) return false;
    listener_close(listener);
    return true;
}

bool cli_check_local_address(const struct cli_options *options) {
    struct shape shape;
    if (!recall(options, &shape)) return true;
    if (options->port < shape.port || options->port >= shape.port + shape.nodes ||
        (!options->targets_local_cluster && with_env(options, host_is_this_machine) != 0)) {
        fprintf(stderr,
                "cairn: %s:%u is not a node of the cluster in %s; only --dir selects a local "
                "cluster\n",
                options->host, options->port, options->dir);
        return false;
    }
    /* A smaller --nodes selects the first nodes, so it contradicts the port of a later one. */
    return options->port == shape.port || options->nodes >= shape.nodes || agrees(options, &shape);
}

/* Commands that start nodes take turns. Otherwise two could start the same node, and the one that
 * fails would overwrite the process ID of the one that runs. */
static int with_lock(const struct cli_options *options,
                     bool (*command)(const struct cli_options *options, struct env *env)) {
    int dir = open(options->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir >= 0 && flock(dir, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        (void)fprintf(stderr, "cairn: waiting for another command in %s\n", options->dir);
        (void)flock(dir, LOCK_EX);
    }
    forget_outdated_flags(options);
    int exit_status = with_env(options, command);
    if (dir >= 0) close(dir);
    return exit_status;
}

static bool has_ports(const struct cli_options *options, struct env *env) {
    if (options->port + options->nodes - 1 <= UINT16_MAX) return cli_ports_are_free(options, env);
    fprintf(stderr, "cairn: there are no %u ports from %u on\n", options->nodes, options->port);
    return false;
}

/* Once it is founded all nodes join, so that one whose directory was deleted becomes a new node.
 * But if all were deleted, there is nothing to join. */
static bool is_founded(const struct cli_options *options, const struct shape *shape) {
    for (unsigned node = 1; shape->founded && node <= shape->nodes; node++)
        if (cli_process_has_data(options, node) && !cli_process_is_gateway(options, node))
            return true;
    return false;
}

/* A node is ready once the system range and the clock have leaders; other groups may still be
 * electing theirs. A lasting fault does not fail the start: `cairn status` reports it. */
static void await_groups(const struct cli_options *options, struct env *env) {
    uint64_t deadline_ns = env_deadline_ns(env, GROUPS_WAIT_NS);
    while (!cli_groups_are_healthy(options, env) && env_now_ns(env) < deadline_ns)
        cli_pause(env, GROUPS_POLL_NS);
}

static bool needs_start(const struct cli_options *options, const struct shape *shape,
                        unsigned node) {
    return cli_process_pid(options, node) == 0 &&
           !(shape->founded && cli_process_is_removed(options, node));
}

static bool start_one(const struct cli_options *given, const struct shape *shape, unsigned node,
                      bool keeps_flags, pid_t *started) {
    struct cli_options options = keeps_flags ? with_recorded_flags(given, shape, node) : *given;
    bool founds = !shape->founded && node <= shape->founders;
    started[node] = cli_process_start(&options, node, founds ? shape->founders : 0);
    return started[node] > 0;
}

/* A node without data would join as a new one, so it waits until the others have confirmed that it
 * was not removed. */
static bool start_missing(const struct cli_options *options, struct env *env,
                          const struct shape *shape, bool keeps_flags) {
    pid_t started[CLI_NODES_MAX + 1] = {0};
    bool any_waits = false;
    for (unsigned node = 1; node <= options->nodes; node++) {
        if (!needs_start(options, shape, node)) continue;
        if (shape->founded && !cli_process_has_data(options, node))
            any_waits = true;
        else if (!start_one(options, shape, node, keeps_flags, started))
            return false;
    }
    if (any_waits && !cli_record_removals(options, env, started)) return false;
    for (unsigned node = 1; any_waits && node <= options->nodes; node++)
        if (started[node] == 0 && needs_start(options, shape, node) &&
            !start_one(options, shape, node, keeps_flags, started))
            return false;
    if (cli_await_serving(options, env, 1, options->nodes, started)) return true;
    /* The other nodes may be about to fail too. If all do, the start is undone. */
    for (unsigned node = 1; node <= options->nodes; node++)
        if (started[node] > 0) cli_process_await_settled(options, node);
    return false;
}

/* Returns whether any node runs. */
static bool report_running(const struct cli_options *options) {
    bool any = false;
    for (unsigned node = 1; node <= options->nodes; node++) {
        pid_t pid = cli_process_pid(options, node);
        if (pid == 0) continue;
        any = true;
        printf("node %u runs already (pid %ld)\n", cli_process_id(options, node), (long)pid);
        if (options->node_flags.count > 0)
            fprintf(stderr,
                    "cairn: node %u keeps its old flags; cairn cluster restart changes them\n",
                    cli_process_id(options, node));
    }
    return any;
}

/* The shape is recorded before any node starts, so that `cluster stop` finds them all. */
static bool start_all(const struct cli_options *given, struct env *env) {
    struct cli_options all = *given; /* with the gateways of a new cluster */
    const struct cli_options *options = &all;
    struct shape shape;
    bool is_new = !recall(options, &shape);
    if (is_new)
        shape = (struct shape){
            .nodes = options->nodes, .port = options->port, .founders = options->nodes};
    if (is_new && !grow(&all, &shape, given->gateways, true)) return false;
    if (is_new && !cli_file_may_replace(options, "cluster", NULL)) return false;
    for (unsigned node = 1; is_new && node <= options->nodes; node++)
        if (!cli_records_may_replace(options, node)) return false;
    if (!agrees(options, &shape) || !agrees_on_gateways(options, &shape)) return false;
    if (!cli_process_check_identified(options, env)) return false;
    shape.founded = is_founded(options, &shape);
    for (unsigned node = 1; node <= options->nodes; node++)
        if (needs_start(options, &shape, node) && !check_flags(options, env, node)) return false;
    if (!has_ports(options, env) || !cli_regions_prepare(given, is_new)) return false;
    struct shape before = shape;
    bool keeps_flags = report_running(options);
    if (!keeps_flags) {
        warn_of_dropped_flags(options, &shape);
        shape.flags = options->node_flags;
    }
    if (shape.founded)
        remember_flags(options, &shape);
    else if (!remember(options, &shape))
        return false;
    if (!keeps_flags) cli_node_flags_forget(options, shape.nodes);
    if (!start_missing(options, env, &shape, keeps_flags)) {
        if (before.founded && !cli_process_any_runs(options)) (void)remember(options, &before);
        return false;
    }
    await_groups(options, env);
    if (!cli_node_resume_interrupted(options)) return false;
    if (options->certs != NULL) cli_cert_print_psql(options);
    if (shape.founded) return true;
    shape.founded = true;
    return cli_regions_configure(options) && remember(options, &shape);
}

int cli_cluster_start(const struct cli_options *options) {
    struct shape shape;
    struct error error;
    if (!recall(options, &shape) &&
        user_path_check_outside_node(options->dir, &error) != STATUS_OK) {
        fprintf(stderr, "cairn: %s\n", error.message);
        return 1;
    }
    return cli_make_dir(options->dir) ? with_lock(options, start_all) : 1;
}

/* It is remembered first: a node that is slow to join must not be left out by `cluster stop`. */
static bool add_one(const struct cli_options *given, struct env *env) {
    pid_t started[CLI_NODES_MAX + 1] = {0};
    struct cli_options options = *given;
    struct shape shape;
    if (!recall_running(given, &shape)) return false;
    struct shape before = shape;
    options.node_flags = shape.flags;
    cli_node_flags_merge(&options.node_flags, &given->node_flags);
    if (!grow(&options, &shape, 1, given->has_gateways)) return false;
    unsigned node = shape.nodes;
    if (!check_flags(&options, env, node) || !has_ports(&options, env)) return false;
    if (!cli_records_may_replace(&options, node) || !remember(&options, &shape)) return false;
    started[node] = cli_process_start(&options, node, 0);
    if (started[node] > 0 && cli_await_serving(&options, env, node, node, started)) return true;
    /* A node that the cluster has refused would make every later start fail. */
    if (cli_process_pid(&options, node) == 0) (void)remember(&options, &before);
    return false;
}

static bool add_all(const struct cli_options *given, struct env *env) {
    struct cli_options options = *given;
    if (!cli_process_check_identified(given, env)) return false;
    for (unsigned left = given->has_gateways ? given->gateways : 1; left > 0; left--) {
        if (!add_one(&options, env)) return false;
        options.nodes++;
    }
    return true;
}

int cli_cluster_add(const struct cli_options *options) { return with_lock(options, add_all); }

struct restart {
    const struct cli_options *options;
    struct env *env;
    unsigned node;
};

static bool restart_one(void *arg) {
    const struct restart *restart = arg;
    const struct cli_options *options = restart->options;
    pid_t started[CLI_NODES_MAX + 1] = {0}, pid = cli_process_pid(options, restart->node);
    if (pid > 0) {
        kill(pid, SIGTERM);
        cli_process_await_end(options, restart->env, restart->node, pid);
        printf("node %u stopped\n", cli_process_id(options, restart->node));
    }
    started[restart->node] = cli_process_start(options, restart->node, 0);
    return started[restart->node] > 0 &&
           cli_await_serving(options, restart->env, restart->node, restart->node, started);
}

/* Brings back a node that an interrupted restart has left stopped or drained. */
static bool finish_last_restart(const struct cli_options *given, struct env *env,
                                const struct shape *shape) {
    for (unsigned node = 1; node <= given->nodes; node++) {
        if (cli_record_read(given, node, ".restarting") == CLI_RESTART_NONE) continue;
        cli_process_await_settled(given, node);
        pid_t started[CLI_NODES_MAX + 1] = {0};
        if (needs_start(given, shape, node)) {
            if (!cli_process_has_data(given, node)) continue;
            if (!has_ports(given, env) || !start_one(given, shape, node, true, started))
                return false;
        }
        if (!cli_await_serving(given, env, node, node, started)) return false;
    }
    return cli_node_resume_interrupted(given);
}

/* Whether a restart was interrupted in a cluster that has no other node. */
static bool is_only_node_restarting(const struct cli_options *options) {
    for (unsigned node = 1; node <= options->nodes; node++)
        if (cli_record_read(options, node, ".restarting") == CLI_RESTART_NONE &&
            !cli_process_is_removed(options, node))
            return false;
    return true;
}

/* It ends with the first node that does not come back: a bad build costs one. */
static bool restart_all(const struct cli_options *given, struct env *env) {
    struct shape shape;
    if (!cli_process_check_identified(given, env)) return false;
    bool resumes = recall(given, &shape) && is_only_node_restarting(given);
    if (resumes ? !agrees(given, &shape) : !recall_running(given, &shape)) return false;
    for (unsigned node = 1; node <= given->nodes; node++)
        if (!check_flags(given, env, node)) return false;
    if (!finish_last_restart(given, env, &shape)) return false;
    for (unsigned node = 1; node <= given->nodes; node++) {
        struct cli_options options = with_recorded_flags(given, &shape, node);
        struct restart restart = {.options = &options, .env = env, .node = node};
        uint16_t port = (uint16_t)(options.port + node - 1);
        if (cli_process_pid(&options, node) == 0) {
            printf("node %u does not run, and stays off\n", cli_process_id(&options, node));
            cli_node_flags_record(given, node, ".flags", &options.node_flags);
        } else if (cli_node_interrupt(&options, port, restart_one, &restart) != 0) {
            return false;
        }
    }
    cli_node_flags_merge(&shape.flags, &given->node_flags);
    remember_flags(given, &shape);
    return true;
}

int cli_cluster_restart(const struct cli_options *options) {
    return with_lock(options, restart_all);
}

static bool stop_all(const struct cli_options *options, struct env *env) {
    pid_t pids[CLI_NODES_MAX + 1];
    bool any = false, are_identified = cli_process_check_identified(options, env);
    for (unsigned node = 1; node <= CLI_NODES_MAX; node++) {
        pids[node] = cli_process_pid(options, node);
        if (cli_process_state(options, node) == CLI_PROCESS_BY_HAND) {
            any = true;
            printf("node %u was started by hand, and keeps running\n",
                   cli_process_id(options, node));
        }
        if (pids[node] <= 0) continue;
        any = true;
        if (node <= options->nodes)
            kill(pids[node], SIGTERM);
        else
            printf("node %u keeps running\n", cli_process_id(options, node));
    }
    if (!any && are_identified)
        printf("no node of %s is running; for another cluster, give its --dir\n", options->dir);
    for (unsigned node = 1; node <= options->nodes; node++) {
        if (pids[node] == 0) continue;
        cli_process_await_end(options, env, node, pids[node]);
        printf("node %u stopped\n", cli_process_id(options, node));
    }
    return are_identified;
}

int cli_cluster_stop(const struct cli_options *options) { return with_env(options, stop_all); }

int cli_cluster_status(const struct cli_options *options) {
    unsigned up = 0, down = 0;
    for (unsigned node = 1; node <= options->nodes; node++) {
        pid_t pid = cli_process_pid(options, node);
        if (pid > 0) {
            up++;
            printf("node %u runs, pid %ld, port %u%s\n", cli_process_id(options, node), (long)pid,
                   options->first_port + node - 1,
                   cli_process_is_gateway(options, node) ? ", as a gateway" : "");
        } else if (cli_process_runs(options, node)) {
            up++;
            printf("node %u runs, but cairn cannot stop or restart it from here\n",
                   cli_process_id(options, node));
        } else if (cli_process_is_removed(options, node)) {
            printf("node %u was removed from the cluster\n", cli_process_id(options, node));
        } else {
            down++;
            bool is_unknown = cli_process_state(options, node) == CLI_PROCESS_UNKNOWN;
            printf("node %u %s\n", cli_process_id(options, node),
                   is_unknown ? "may be running; this user cannot tell" : "does not run");
        }
    }
    if (up == 0) return 1;
    return cli_status(options) == 0 && down == 0 ? 0 : 1;
}
