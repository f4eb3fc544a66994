/* cli_process.c - see the header. */
#include "cli_process.h"
#include "cli_progress.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include "cairn_node.h"
#include "cli_ask.h"
#include "cli_node.h"
#include "cli_region.h"
#include "mem.h"
#include "node_service.h"
#include "sql_client.h"

enum { STOP_POLLS = 100, EXIT_POLLS = 20, TAIL_LINES = 5, LINE_BYTES = 512, OPEN_DIRS_MAX = 16 };
#define POLL_NS (100 * NS_PER_MS)

void cli_process_log_path(const struct cli_options *options, unsigned node, char *out) {
    cli_record_path(options, node, ".log", out);
}

/* ---- processes ------------------------------------------------------------------------------- */

unsigned cli_process_id(const struct cli_options *options, unsigned node) {
    long id = cli_record_read(options, node, ".id");
    return id > 0 ? (unsigned)id : node;
}

bool cli_process_is_gateway(const struct cli_options *options, unsigned node) {
    return (options->gateway_mask >> node & 1) != 0;
}

enum lock_state { UNLOCKED, LOCKED, UNREADABLE };

static enum lock_state test_lock(const struct cli_options *options, unsigned node,
                                 const char *suffix) {
    char path[CLI_PATH_BYTES];
    int file = open(cli_record_path(options, node, suffix, path), O_RDONLY | O_CLOEXEC);
    if (file < 0) return errno == EACCES ? UNREADABLE : UNLOCKED;
    bool held = flock(file, LOCK_SH | LOCK_NB) != 0;
    close(file);
    return held ? LOCKED : UNLOCKED;
}

bool cli_process_runs(const struct cli_options *options, unsigned node) {
    return test_lock(options, node, ".pid") == LOCKED ||
           test_lock(options, node, "/LOCK") == LOCKED;
}

bool cli_process_any_runs(const struct cli_options *options) {
    for (unsigned node = 1; node <= CLI_NODES_MAX; node++)
        if (cli_process_runs(options, node)) return true;
    return false;
}

bool cli_process_any_is_unknown(const struct cli_options *options) {
    for (unsigned node = 1; node <= CLI_NODES_MAX; node++)
        if (test_lock(options, node, "/LOCK") == UNREADABLE) return !cli_process_any_runs(options);
    return false;
}

/* True also if /proc is missing, or is that of another PID namespace. */
static bool may_have_open(long pid, const char *path) {
    char name[32] = "";
    struct stat wanted, seen;
    if (readlink("/proc/self", name, sizeof(name) - 1) < 0 || strtol(name, NULL, 10) != getpid())
        return true;
    snprintf(name, sizeof(name), "/proc/%ld/fd", pid);
    DIR *files = stat(path, &wanted) == 0 ? opendir(name) : NULL;
    if (files == NULL) return false;
    bool found = false;
    for (struct dirent *file; !found && (file = readdir(files)) != NULL;)
        found = fstatat(dirfd(files), file->d_name, &seen, 0) == 0 &&
                seen.st_dev == wanted.st_dev && seen.st_ino == wanted.st_ino;
    closedir(files);
    return found;
}

/* An unlocked pid file is stale, unless an older release started the node. Then the node holds
 * LOCK, and has written the same number there. On a full disk, either file may be empty. A number
 * may come from another PID namespace, so the process must also have the locked file open. */
static enum cli_process_state identify(const struct cli_options *options, unsigned node,
                                       long *pid) {
    char path[CLI_PATH_BYTES];
    bool holds_pid_file = test_lock(options, node, ".pid") == LOCKED;
    enum lock_state dir = test_lock(options, node, "/LOCK");
    if (!holds_pid_file && dir != LOCKED)
        return dir == UNREADABLE ? CLI_PROCESS_UNKNOWN : CLI_PROCESS_STOPPED;
    long recorded = cli_record_read(options, node, ".pid");
    long holder = dir == LOCKED ? cli_record_read(options, node, "/LOCK") : 0;
    bool is_managed = holds_pid_file || holder == recorded || holder == 0;
    *pid = is_managed && recorded > 0 ? recorded : holder;
    cli_record_path(options, node, holds_pid_file ? ".pid" : "/LOCK", path);
    if (*pid <= 0 || kill((pid_t)*pid, 0) != 0 || !may_have_open(*pid, path))
        return CLI_PROCESS_UNIDENTIFIED;
    return is_managed ? CLI_PROCESS_MANAGED : CLI_PROCESS_BY_HAND;
}

enum cli_process_state cli_process_state(const struct cli_options *options, unsigned node) {
    long pid;
    return identify(options, node, &pid);
}

pid_t cli_process_pid(const struct cli_options *options, unsigned node) {
    long pid = 0;
    return identify(options, node, &pid) == CLI_PROCESS_MANAGED ? (pid_t)pid : 0;
}

bool cli_process_check_identified(const struct cli_options *options, struct env *env) {
    bool all = true;
    for (unsigned node = 1, polls = 0; node <= options->nodes; node++) {
        enum cli_process_state state;
        /* A process that is exiting closes its files a moment before its locks are released. */
        while ((state = cli_process_state(options, node)) == CLI_PROCESS_UNIDENTIFIED &&
               polls++ < EXIT_POLLS)
            cli_pause(env, POLL_NS);
        if (state == CLI_PROCESS_UNIDENTIFIED)
            fprintf(stderr,
                    "cairn: node %u runs, but its process cannot be identified; repeat the command "
                    "as the user who started it, and in the same container\n",
                    cli_process_id(options, node));
        if (state == CLI_PROCESS_UNKNOWN)
            fprintf(stderr,
                    "cairn: this user cannot tell whether node %u runs; repeat the command as the "
                    "owner of %s\n",
                    cli_process_id(options, node), options->dir);
        all = all && state != CLI_PROCESS_UNIDENTIFIED && state != CLI_PROCESS_UNKNOWN;
    }
    return all;
}

bool cli_process_has_data(const struct cli_options *options, unsigned node) {
    char path[CLI_PATH_BYTES];
    cli_record_path(options, node, "/log", path);
    return access(path, F_OK) == 0;
}

/* cairnd stands beside this program. */
static void cairnd_path(const struct cli_options *options, char *out) {
    char self[CLI_PATH_BYTES];
    ssize_t len = readlink("/proc/self/exe", self, sizeof self - 1);
    if (len > 0) {
        self[len] = '\0';
    } else {
        snprintf(self, sizeof self, "%s", options->program);
    }
    snprintf(out, CLI_PATH_BYTES, "%.480s/cairnd", dirname(self));
}

bool cli_cairnd_accepts(const struct cli_options *options, const char *flag) {
    char program[CLI_PATH_BYTES];
    int exit_status = 0;
    cairnd_path(options, program);
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
        execl(program, program, flag, "--version", (char *)NULL);
        fprintf(stderr, "cairn: cannot run %s: %s\n", program, strerror(errno));
        _exit(127);
    }
    if (pid > 0 && waitpid(pid, &exit_status, 0) == pid && exit_status == 0) return true;
    fprintf(stderr, "cairn: %s does not start with %s\n", program, flag);
    return false;
}

/* The port of a removed node may belong to another cluster by now. */
static void list_addresses(const struct cli_options *options, unsigned node, unsigned founders,
                           struct buf *out) {
    buf_append_string(out, founders > 0 ? "--found=" : "--join=");
    for (unsigned k = 1; k <= (founders > 0 ? founders : options->nodes); k++)
        if (founders > 0 || k == node || !cli_process_is_removed(options, k))
            buf_printf(out, "127.0.0.1:%u,", options->port + k - 1);
    out->data[out->len - 1] = '\0';
}

/* In the child: becomes the node. */
static void exec_node(const struct cli_options *options, unsigned node, unsigned founders) {
    char program[CLI_PATH_BYTES], log[CLI_PATH_BYTES], data[CLI_PATH_BYTES], id[64], port[64];
    struct buf others = BUF_INIT;
    cairnd_path(options, program);
    cli_process_log_path(options, node, log);
    snprintf(id, sizeof id, "--node-id=%u", node);
    snprintf(port, sizeof port, "--port=%u", options->port + node - 1);
    snprintf(data, sizeof data, "--data=%.400s/n%u", options->dir, node);
    list_addresses(options, node, founders, &others);
    char *argv[8 + CLI_NODE_FLAGS_MAX + CLI_REGION_FLAGS_MAX] = {program, id, port, data,
                                                                 (char *)others.data};
    struct cli_node_flags flags = options->node_flags;
    char **next = &argv[5];
    for (size_t i = 0; i < flags.count; i++)
        *next++ = flags.items[i];
    if (options->certs != NULL) *next++ = mem_printf("--certs=%s", options->certs);
    if (cli_process_is_gateway(options, node)) *next++ = mem_strdup("--gateway");
    cli_regions_add_flags(options, node, next);
    int output = open(log, O_WRONLY | O_CREAT | O_APPEND, 0644);
    int input = open("/dev/null", O_RDONLY);
    if (output < 0 || input < 0) _exit(1);
    dup2(input, 0);
    dup2(output, 1);
    dup2(output, 2);
    setsid();
#ifdef __linux__
    if (options->scratch) prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
    execv(program, argv);
    fprintf(stderr, "cairn: cannot run %s: %s\n", program, strerror(errno));
    _exit(127);
}

bool cli_make_dir(const char *path) {
    char above[CLI_PATH_BYTES];
    for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        snprintf(above, sizeof(above), "%.*s", (int)(slash - path), path);
        mkdir(above, 0755); /* "" and what is there fail; the last one says what matters */
    }
    if (mkdir(path, 0755) == 0 || errno == EEXIST) return true;
    fprintf(stderr, "cairn: cannot create %s: %s\n", path, strerror(errno));
    return false;
}

static int remove_entry(const char *path, const struct stat *info, int type, struct FTW *walk) {
    (void)info, (void)type, (void)walk;
    return remove(path);
}

bool cli_remove_dir(const char *path) {
    return nftw(path, remove_entry, OPEN_DIRS_MAX, FTW_DEPTH | FTW_PHYS) == 0;
}

/* ---- waiting --------------------------------------------------------------------------------- */

static void wake(void *arg) { env_stop(arg); }

/* Every answer stops the loop, and so does every question that is withdrawn. */
void cli_pause_until(struct env *env, uint64_t duration_ns, const bool *done) {
    struct env_timer timer = {0};
    env_timer_init(&timer, wake, env);
    env_timer_start(env, &timer, env_now_ns(env) + duration_ns);
    while (env_timer_started(&timer) && !*done)
        env_run(env);
    env_timer_stop(&timer);
}

void cli_pause(struct env *env, uint64_t duration_ns) {
    const bool never = false;
    cli_pause_until(env, duration_ns, &never);
}

struct log_tail {
    char path[CLI_PATH_BYTES];
    char lines[TAIL_LINES][LINE_BYTES]; /* a ring */
    unsigned count;                     /* of all lines */
};

static void read_log_tail(const struct cli_options *options, unsigned node, struct log_tail *out) {
    cli_process_log_path(options, node, out->path);
    out->count = 0;
    FILE *file = fopen(out->path, "re");
    if (file == NULL) return;
    while (fgets(out->lines[out->count % TAIL_LINES], LINE_BYTES, file) != NULL)
        out->count++;
    fclose(file);
}

/* For a person who wants to know why the node does not run. */
static void show_log_tail(const struct cli_options *options, unsigned node) {
    struct log_tail tail;
    read_log_tail(options, node, &tail);
    if (tail.count > 0) fprintf(stderr, "cairn: the end of %s:\n", tail.path);
    for (unsigned i = tail.count < TAIL_LINES ? 0 : tail.count - TAIL_LINES; i < tail.count; i++)
        fprintf(stderr, "  %s", tail.lines[i % TAIL_LINES]);
}

/* Its last words tell (node_row_check_standing). */
bool cli_process_is_removed(const struct cli_options *options, unsigned node) {
    struct log_tail tail;
    if (cli_process_pid(options, node) > 0) return false;
    if (!cli_process_has_data(options, node) && cli_record_read(options, node, ".removed"))
        return true;
    read_log_tail(options, node, &tail);
    const char *last = tail.count > 0 ? tail.lines[(tail.count - 1) % TAIL_LINES] : "";
    return strstr(last, "fatal") && strstr(last, "was removed from the cluster");
}

/* A node that was removed keeps serving for a moment, until it reads the registry. */
static enum status check_membership(struct env *env, uint16_t port, uint64_t id,
                                    struct error *error) {
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    struct cli_ask ask;
    struct arena arena;
    arena_init(&arena, 0);
    rpc_context_init(&rpc, env, metrics);
    cli_tell_node(&rpc, "127.0.0.1", port, METHOD_NODE_LIST, SLICE_EMPTY, 10 * NS_PER_S, &ask);
    enum status status = cli_ask_await(&ask, error);
    const Cairn__NodeSummaries *all = (Cairn__NodeSummaries *)rpc_unpack(
        &cairn__node_summaries__descriptor, buf_slice(&ask.reply), &arena);
    bool is_member = false;
    for (size_t i = 0; all && !all->may_be_old && i < all->n_nodes; i++)
        is_member |= all->nodes[i]->node_id == id && all->nodes[i]->standing != NODE_REMOVED;
    if (status == STATUS_OK && !is_member)
        status = error_set(error, STATUS_UNAVAILABLE, "its membership is not confirmed");
    cli_asks_deinit(&ask, 1);
    arena_deinit(&arena);
    metrics_free(metrics);
    return status;
}

/* Whether it answers a query now, and is ready. If so, its ID and flags are recorded. */
static bool serves(const struct cli_options *options, struct env *env, unsigned node,
                   struct error *error) {
    struct sql_client *client;
    uint16_t port = (uint16_t)(options->port + node - 1);
    if (sql_client_connect(env, "127.0.0.1", port, "cairn", "cairn", 3 * NS_PER_S, &client,
                           error) != STATUS_OK)
        return false;
    bool failed = true;
    enum status status = sql_client_query(client, SLICE_LITERAL("SELECT 1"), NULL, NULL,
                                          5 * NS_PER_S, &failed, error);
    sql_client_close(client);
    if (status == STATUS_OK && failed)
        status = error_set(error, STATUS_UNAVAILABLE, "it has started, but accepts no queries yet");
    uint64_t id = 0;
    if (status == STATUS_OK) status = cli_ask_health(env, "127.0.0.1", port, &id, error);
    bool has_served = cli_record_read(options, node, ".id") != 0;
    if (status == STATUS_OK && has_served) status = check_membership(env, port, id, error);
    if (status != STATUS_OK) return false;
    char tried[CLI_PATH_BYTES], proven[CLI_PATH_BYTES];
    rename(cli_record_path(options, node, ".flags.new", tried),
           cli_record_path(options, node, ".flags", proven));
    (void)cli_record_write(options, node, ".id", (long)id);
    return true;
}

/* A node that was started here has ended: waiting for it, or for the others, is in vain. */
static bool one_has_ended(const struct cli_options *options, const pid_t *started) {
    for (unsigned node = 1; node <= options->nodes; node++) {
        int exit_status;
        if (started[node] == 0 || waitpid(started[node], &exit_status, WNOHANG) != started[node])
            continue;
        if (cli_process_is_removed(options, node)) continue;
        cli_progress_end();
        fprintf(stderr, "cairn: node %u has ended\n", cli_process_id(options, node));
        show_log_tail(options, node);
        return true;
    }
    return false;
}

bool cli_await_serving(const struct cli_options *options, struct env *env, unsigned first,
                       unsigned last, const pid_t *started) {
    struct error error = {.message = ""};
    uint64_t deadline_ns = env_deadline_ns(env, options->wait_s * NS_PER_S);
    unsigned node = first;
    cli_progress_begin(env, "starting the nodes", NULL, NULL);
    while (node <= last && env_now_ns(env) < deadline_ns) {
        if (one_has_ended(options, started)) return false;
        if (cli_process_is_removed(options, node)) {
            cli_progress_hide();
            printf("node %u was removed from the cluster\n", cli_process_id(options, node++));
        } else if (serves(options, env, node, &error)) {
            cli_progress_hide();
            printf("node %u serves on 127.0.0.1:%u%s\n", cli_process_id(options, node),
                   options->port + node - 1,
                   cli_process_is_gateway(options, node) ? " as a gateway" : "");
            node++;
        } else {
            cli_progress_set("node %u: %s", cli_process_id(options, node), error.message);
            cli_pause(env, POLL_NS);
        }
    }
    cli_progress_end();
    bool all = node > last;
    for (; node <= last; node++) {
        if (cli_process_is_removed(options, node) || serves(options, env, node, &error)) continue;
        fprintf(stderr, "cairn: node %u has not answered within %u s: %s\n",
                cli_process_id(options, node), options->wait_s, error.message);
        show_log_tail(options, node);
    }
    return all;
}

void cli_process_await_settled(const struct cli_options *options, unsigned node) {
    struct talk talk;
    begin_talk(&talk, options);
    uint64_t deadline_ns = env_deadline_ns(talk.rpc.env, STOP_POLLS * POLL_NS);
    bool answers = false;
    while (!answers && cli_process_pid(options, node) > 0 &&
           env_now_ns(talk.rpc.env) < deadline_ns) {
        struct cli_ask ask;
        cli_pause(talk.rpc.env, POLL_NS);
        cli_ask_node(&talk.rpc, "127.0.0.1", (uint16_t)(options->port + node - 1),
                     METHOD_NODE_STATUS, &ask);
        answers = cli_ask_await(&ask, &talk.error) == STATUS_OK;
        cli_asks_deinit(&ask, 1);
    }
    (void)end_talk(&talk, STATUS_OK);
}

/* By address, because the node's ID may have been deleted along with its data. */
static bool was_removed(const Cairn__NodeSummaries *all, unsigned port) {
    char address[32];
    bool found = false;
    snprintf(address, sizeof(address), "127.0.0.1:%u", port);
    for (size_t i = 0; i < all->n_nodes; i++) {
        if (strcmp(all->nodes[i]->address, address) != 0) continue;
        if (all->nodes[i]->standing != NODE_REMOVED) return false;
        found = true;
    }
    return found;
}

bool cli_record_removals(const struct cli_options *options, struct env *env, const pid_t *started) {
    uint64_t deadline_ns = env_deadline_ns(env, options->wait_s * NS_PER_S);
    const Cairn__NodeSummaries *all = NULL;
    struct talk talk;
    enum status status = STATUS_OK;
    begin_talk(&talk, options);
    while (status == STATUS_OK && (fetch_nodes(&talk, &all) != STATUS_OK || all->may_be_old)) {
        cli_pause(env, POLL_NS);
        if (one_has_ended(options, started) || env_now_ns(env) >= deadline_ns)
            status = error_set(&talk.error, STATUS_UNAVAILABLE,
                               "a node without data cannot join, because no majority answers; see "
                               "cairn cluster logs");
    }
    for (unsigned node = 1; status == STATUS_OK && node <= options->nodes; node++)
        if (was_removed(all, options->port + node - 1) &&
            !cli_record_write(options, node, ".removed", 1))
            status = error_set(&talk.error, STATUS_IO, "not every node was started");
    return end_talk(&talk, status) == 0;
}

bool cli_ports_are_free(const struct cli_options *options, struct env *env) {
    for (unsigned node = 1; node <= options->nodes; node++) {
        struct listener *listener;
        struct error error;
        if (cli_process_pid(options, node) > 0 || cli_process_is_removed(options, node)) continue;
        if (env_listen(env, "127.0.0.1", (uint16_t)(options->port + node - 1), NULL, NULL,
                       &listener, &error) != STATUS_OK) {
            fprintf(stderr, "cairn: node %u cannot start: %s\n", cli_process_id(options, node),
                    error.message);
            return false;
        }
        listener_close(listener);
    }
    return true;
}

/* ---- starting and stopping ------------------------------------------------------------------- */

/* A new, locked pid file; -1 if there can be none. */
static int create_pid_file(const struct cli_options *options, unsigned node) {
    char path[CLI_PATH_BYTES];
    unlink(cli_record_path(options, node, ".pid", path));
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    if (file >= 0) (void)flock(file, LOCK_EX);
    return file;
}

pid_t cli_process_start(const struct cli_options *options, unsigned node, unsigned founders) {
    char path[CLI_PATH_BYTES];
    if (!cli_make_dir(cli_record_path(options, node, "", path))) return 0;
    (void)cli_record_write(options, node, ".removed", 0);
    cli_node_flags_record(options, node, ".flags.new", &options->node_flags);
    fflush(stdout);
    int pid_file = create_pid_file(options, node);
    pid_t pid = pid_file >= 0 ? fork() : -1;
    if (pid == 0) {
        (void)fcntl(pid_file, F_DUPFD, STDERR_FILENO + 1); /* the copy keeps the lock after exec */
        exec_node(options, node, founders);
    }
    if (pid < 0)
        fprintf(stderr, "cairn: cannot start node %u: %s\n", cli_process_id(options, node),
                strerror(errno));
    else
        dprintf(pid_file, "%ld\n", (long)pid);
    if (pid_file >= 0) close(pid_file);
    return pid > 0 ? pid : 0;
}

/* True once the process is gone. */
static bool await_end(const struct cli_options *options, struct env *env, unsigned node,
                      pid_t pid) {
    for (unsigned i = 0; i < STOP_POLLS; i++) {
        if (kill(pid, 0) != 0 || !cli_process_runs(options, node)) return true;
        cli_pause(env, POLL_NS);
    }
    return false;
}

void cli_process_await_end(const struct cli_options *options, struct env *env, unsigned node,
                           pid_t pid) {
    char path[CLI_PATH_BYTES];
    cli_progress_begin(env, "waiting for a node to stop", NULL, NULL);
    bool has_ended = await_end(options, env, node, pid);
    cli_progress_end();
    if (!has_ended && cli_process_pid(options, node) == pid) {
        kill(pid, SIGKILL);
        (void)await_end(options, env, node, pid); /* until its port and its lock are free */
    }
    cli_record_path(options, node, ".pid", path);
    unlink(path);
}
