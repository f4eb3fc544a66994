/* cli_cluster.c - a cluster of processes on this machine (cli_process.h): start, add, restart,
 * stop, status.
 *
 * DIR/cluster says how many nodes there are and where, how many of them are founders, whether they
 * have founded the cluster, which of them are gateways, and which flags they were given. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cli_defaults.h"
#include "cli_process.h"
#include "cli_region.h"
#include "cli_security.h"
#include "env_uv.h"

#define GROUPS_WAIT_NS (5 * NS_PER_S)
#define GROUPS_POLL_NS (50 * NS_PER_MS)

/* ---- what the directory remembers ------------------------------------------------------------ */

struct shape {
    unsigned nodes, port, founders;
    unsigned founded;      /* 0 or 1 */
    unsigned gateway_mask; /* as in cli_options */
    struct cli_node_flags flags;
};

static unsigned count_gateways(const struct shape *shape) {
    return (unsigned)__builtin_popcount(shape->gateway_mask);
}

static FILE *open_shape(const struct cli_options *options, const char *mode) {
    char path[CLI_PATH_BYTES];
    snprintf(path, sizeof(path), "%.400s/cluster", options->dir);
    return fopen(path, mode);
}

/* False: no cluster was started there. */
static bool recall(const struct cli_options *options, struct shape *out) {
    FILE *file = open_shape(options, "re");
    if (file == NULL) return false;
    *out = (struct shape){0};
    int fields = fscanf(file, "nodes=%u port=%u founders=%u founded=%u gateway_mask=%x",
                        &out->nodes, &out->port, &out->founders, &out->founded, &out->gateway_mask);
    if (fields == 2) out->founders = out->nodes;
    while (out->flags.count < CLI_NODE_FLAGS_MAX &&
           fscanf(file, "%127s", out->flags.items[out->flags.count]) == 1)
        out->flags.count++;
    fclose(file);
    return fields >= 2 && out->nodes > 0 && out->nodes <= CLI_NODES_MAX && out->port > 0 &&
           out->port <= UINT16_MAX && out->founders <= out->nodes;
}

static bool remember(const struct cli_options *options, const struct shape *shape) {
    FILE *file = open_shape(options, "we");
    bool written =
        file != NULL && fprintf(file, "nodes=%u port=%u founders=%u founded=%u\n", shape->nodes,
                                shape->port, shape->founders, shape->founded) > 0;
    if (written && shape->gateway_mask != 0)
        written = fprintf(file, "gateway_mask=%#x\n", shape->gateway_mask) > 0;
    for (size_t i = 0; written && i < shape->flags.count; i++)
        written = fprintf(file, "%s\n", shape->flags.items[i]) > 0;
    if (file != NULL && fclose(file) != 0) written = false;
    if (!written)
        fprintf(stderr, "cairn: cannot write %s/cluster: %s\n", options->dir, strerror(errno));
    return written;
}

bool cli_recall_cluster(struct cli_options *options) {
    struct shape shape;
    bool found = recall(options, &shape);
    if (!found) shape = (struct shape){.nodes = CLI_DEFAULT_NODES, .port = CLI_DEFAULT_PORT};
    bool is_local = found && options->port == 0 && strcmp(options->host, "127.0.0.1") == 0;
    options->known_nodes = options->nodes > 0 ? options->nodes : is_local ? shape.nodes : 1;
    /* --nodes does not count the gateways of the directory. */
    bool names_all = options->nodes + count_gateways(&shape) == shape.nodes &&
                     (options->port == 0 || options->port == shape.port);
    if (options->nodes == 0 || names_all) options->nodes = shape.nodes;
    options->gateway_mask = shape.gateway_mask;
    if (options->port == 0) options->port = (uint16_t)shape.port;
    options->targets_local_cluster =
        found && options->port >= shape.port && options->port < shape.port + shape.nodes &&
        (strcmp(options->host, "127.0.0.1") == 0 || strcmp(options->host, "localhost") == 0);
    return found;
}

/* False, after a line on stderr: the flags speak of another cluster than the directory. */
static bool agrees(const struct cli_options *options, const struct shape *shape) {
    if (shape->nodes == options->nodes && shape->port == options->port) return true;
    fprintf(stderr,
            "cairn: the cluster in %s has %u nodes, from port %u on: leave out --nodes and --port "
            "(cairn cluster add makes it larger), or give another --dir\n",
            options->dir, shape->nodes - count_gateways(shape), shape->port);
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

void cli_set_node_flag(struct cli_node_flags *flags, const char *flag) {
    size_t name_len = strcspn(flag, "="), at = 0;
    while (at < flags->count && (strcspn(flags->items[at], "=") != name_len ||
                                 memcmp(flags->items[at], flag, name_len) != 0))
        at++;
    if (at == CLI_NODE_FLAGS_MAX) return;
    if (at == flags->count) flags->count++;
    snprintf(flags->items[at], sizeof(flags->items[at]), "%s", flag);
}

/* For a command that works on a cluster that runs: its nodes get the flags that they were started
 * with, but for those that are given anew. False, after a line on stderr: there is none. */
static bool recall_running(const struct cli_options *given, struct shape *shape,
                           struct cli_options *out) {
    unsigned up = 0;
    bool known = recall(given, shape);
    if (known && !agrees(given, shape)) return false;
    for (unsigned node = 1; known && node <= shape->nodes; node++)
        up += cli_process_pid(given, node) > 0;
    if (up == 0) {
        fprintf(stderr, "cairn: no cluster runs in %s: see cairn cluster start\n", given->dir);
        return false;
    }
    *out = *given;
    out->node_flags = shape->flags;
    for (size_t i = 0; i < given->node_flags.count; i++)
        cli_set_node_flag(&out->node_flags, given->node_flags.items[i]);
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

static bool start_all(const struct cli_options *given, struct env *env) {
    pid_t started[CLI_NODES_MAX + 1] = {0};
    struct cli_options all = *given; /* with the gateways of a new cluster */
    const struct cli_options *options = &all;
    struct shape shape;
    bool is_new = !recall(options, &shape);
    if (is_new)
        shape = (struct shape){
            .nodes = options->nodes, .port = options->port, .founders = options->nodes};
    if (is_new && !grow(&all, &shape, given->gateways, true)) return false;
    if (!agrees(options, &shape) || !agrees_on_gateways(options, &shape)) return false;
    if (!has_ports(options, env) || !cli_regions_prepare(given, is_new)) return false;
    shape.founded = is_founded(options, &shape);
    for (unsigned node = 1; node <= options->nodes; node++) {
        pid_t pid = cli_process_pid(options, node);
        if (pid > 0) {
            printf("node %u runs already (pid %ld)\n", cli_process_id(options, node), (long)pid);
            if (options->node_flags.count > 0)
                fprintf(stderr,
                        "cairn: node %u keeps its old flags; cairn cluster restart changes them\n",
                        cli_process_id(options, node));
        } else if (!cli_process_is_removed(options, node)) {
            bool founds = !shape.founded && node <= shape.founders;
            shape.flags = options->node_flags;
            if (!remember(options, &shape)) return false;
            started[node] = cli_process_start(options, node, founds ? shape.founders : 0);
            if (started[node] == 0) return false;
        }
    }
    if (!cli_await_serving(options, env, 1, options->nodes, started)) return false;
    await_groups(options, env);
    if (options->certs != NULL) cli_cert_print_psql(options);
    if (!shape.founded && !cli_regions_configure(options)) return false;
    shape.founded = true;
    return remember(options, &shape);
}

int cli_cluster_start(const struct cli_options *options) {
    return cli_make_dir(options->dir) ? with_lock(options, start_all) : 1;
}

/* It is remembered first: a node that is slow to join must not be left out by `cluster stop`. */
static bool add_one(const struct cli_options *given, struct env *env) {
    pid_t started[CLI_NODES_MAX + 1] = {0};
    struct cli_options options;
    struct shape shape;
    if (!recall_running(given, &shape, &options)) return false;
    struct shape before = shape;
    if (!grow(&options, &shape, 1, given->has_gateways)) return false;
    unsigned node = shape.nodes;
    if (!has_ports(&options, env) || !remember(&options, &shape)) return false;
    started[node] = cli_process_start(&options, node, 0);
    if (started[node] > 0 && cli_await_serving(&options, env, node, node, started)) return true;
    /* A gateway that the cluster has refused would make every later start fail. */
    if (given->has_gateways && cli_process_pid(&options, node) == 0)
        (void)remember(&options, &before);
    return false;
}

static bool add_all(const struct cli_options *given, struct env *env) {
    struct cli_options options = *given;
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

/* It ends with the first node that does not come back: a bad flag or a bad build costs one. */
static bool restart_all(const struct cli_options *given, struct env *env) {
    struct cli_options options;
    struct shape shape;
    if (!recall_running(given, &shape, &options)) return false;
    for (unsigned node = 1; node <= options.nodes; node++) {
        struct restart restart = {.options = &options, .env = env, .node = node};
        uint16_t port = (uint16_t)(options.port + node - 1);
        if (cli_process_pid(&options, node) == 0)
            printf("node %u does not run, and stays off\n", cli_process_id(&options, node));
        else if (cli_node_interrupt(&options, port, restart_one, &restart) != 0)
            return false;
    }
    shape.flags = options.node_flags;
    return remember(&options, &shape);
}

int cli_cluster_restart(const struct cli_options *options) {
    return with_lock(options, restart_all);
}

static bool stop_all(const struct cli_options *options, struct env *env) {
    pid_t pids[CLI_NODES_MAX + 1];
    bool any = false;
    for (unsigned node = 1; node <= CLI_NODES_MAX; node++) {
        pids[node] = cli_process_pid(options, node);
        if (pids[node] <= 0) continue;
        any = true;
        if (node <= options->nodes)
            kill(pids[node], SIGTERM);
        else
            printf("node %u keeps running\n", cli_process_id(options, node));
    }
    if (!any)
        printf("no node of %s is running; for another cluster, give its --dir\n", options->dir);
    for (unsigned node = 1; node <= options->nodes; node++) {
        if (pids[node] == 0) continue;
        cli_process_await_end(options, env, node, pids[node]);
        printf("node %u stopped\n", cli_process_id(options, node));
    }
    return true;
}

int cli_cluster_stop(const struct cli_options *options) { return with_env(options, stop_all); }

int cli_cluster_status(const struct cli_options *options) {
    struct shape shape;
    unsigned first_port = recall(options, &shape) ? shape.port : options->port;
    unsigned up = 0, down = 0;
    for (unsigned node = 1; node <= options->nodes; node++) {
        pid_t pid = cli_process_pid(options, node);
        if (pid > 0) {
            up++;
            printf("node %u runs, pid %ld, port %u%s\n", cli_process_id(options, node), (long)pid,
                   first_port + node - 1,
                   cli_process_is_gateway(options, node) ? ", as a gateway" : "");
        } else if (cli_process_is_removed(options, node)) {
            printf("node %u was removed from the cluster\n", cli_process_id(options, node));
        } else {
            down++;
            printf("node %u does not run\n", cli_process_id(options, node));
        }
    }
    if (up == 0) return 1;
    return cli_status(options) == 0 && down == 0 ? 0 : 1;
}
