/* migrate_source.c - copies the node directories of release 94d2ae3 and runs its binary on them.
 *
 * The copies elect a leader and recover as the old cluster would, so any majority of them has every
 * acknowledged write. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cairn_node_engine.h"
#include "cli_connection.h"
#include "cli_progress.h"
#include "log_store.h"
#include "migrate.h"
#include "raft_log.pb-c.h"
#include "rpc.h"
#include "sql_client.h"
#include "wal.h"

#define POLL_INTERVAL_NS (100 * NS_PER_MS)

static const char *path_in(struct migrate_source *source, const char *dir, const char *name) {
    return arena_printf(source->arena, "%s/%s", dir, name);
}

static bool has_file(struct migrate_source *source, const char *dir, const char *name) {
    return access(path_in(source, dir, name), F_OK) == 0;
}

/* With `log_path` NULL the child shares this process's output. */
static enum status spawn(const char *const *argv, const char *log_path, pid_t *out,
                         struct error *error) {
    fflush(stdout);
    pid_t pid = fork();
    if (pid < 0) return error_set(error, STATUS_IO, "cannot run %s: %s", argv[0], strerror(errno));
    if (pid == 0) {
        int log = log_path ? open(log_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644) : -1;
        if (log >= 0) dup2(log, STDERR_FILENO);
        execvp(argv[0], (char *const *)(uintptr_t)argv);
        fprintf(stderr, "cairn: cannot run %s: %s\n", argv[0], strerror(errno));
        _exit(127);
    }
    *out = pid;
    return STATUS_OK;
}

static enum status run_tool(const char *const *argv, struct error *error) {
    pid_t pid = 0;
    int exit_status = 0;
    TRY(spawn(argv, NULL, &pid, error));
    if (waitpid(pid, &exit_status, 0) == pid && exit_status == 0) return STATUS_OK;
    return error_set(error, STATUS_IO, "%s failed", argv[0]);
}

/* ---- copying -------------------------------------------------------------------------------- */

/* env_dir_lock would write to the lock file. Symbolic links are followed, or the copy would write
 * through them. */
static enum status copy_stopped_node(struct migrate_source *source, const char *from,
                                     const char *to, struct error *error) {
    int lock = open(path_in(source, from, "LOCK"), O_RDONLY | O_CLOEXEC);
    enum status status = lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0
                             ? error_set(error, STATUS_IN_USE, "the node is running; stop it first")
                             : run_tool((const char *[]){"cp", "-RL", "--", from, to, NULL}, error);
    if (lock >= 0) close(lock);
    TRY(status);
    return run_tool((const char *[]){"chmod", "-R", "--", "u+w", to, NULL}, error);
}

/* That release does not record its engine. */
static const char *detect_engine(struct migrate_source *source, const char *dir) {
    if (cairn_node_has_rocksdb_files(source->env, path_in(source, dir, "engine"))) return "rocksdb";
    if (has_file(source, dir, "engine/CURRENT")) return "lsm";
    return has_file(source, dir, "engine/btree.db") ? "btree" : "mem";
}

static enum status keep_node_record(void *arg, uint64_t position, uint8_t type,
                                    struct slice payload, struct error *error) {
    (void)position, (void)error;
    if (type == LOG_RECORD_NODE) {
        buf_clear(arg);
        buf_append_slice(arg, payload);
    }
    return STATUS_OK;
}

/* Records the copy as a member, and gives all members local addresses in `state`. */
static enum status add_member(struct migrate_source *source, Format1NodeState *state,
                              const char *copy, struct error *error) {
    if (!state || state->hlc_bound == 0 || state->n_members > CLI_NODES_MAX)
        return error_set(error, STATUS_INVALID,
                         "this is not data of release 0.1; later releases need no migration");
    if (source->gateway && state->cluster_id != source->cluster_id)
        return error_set(error, STATUS_INVALID, "the nodes belong to different clusters");
    if (source->first_port + 2 * state->n_members - 1 > UINT16_MAX)
        return error_set(error, STATUS_INVALID, "--port is too high");
    source->cluster_id = state->cluster_id;
    source->member_count = state->n_members;
    for (size_t i = 0; i < state->n_members; i++) {
        struct migrate_node *member = &source->members[i];
        member->id = state->members[i]->node_id;
        member->port = (uint16_t)(source->first_port + state->n_members + i);
        state->members[i]->address = arena_printf(source->arena, "127.0.0.1:%u", member->port);
        if (member->id != state->node_id) continue;
        if (member->dir)
            return error_set(error, STATUS_INVALID, "node %" PRIu64 " has two directories",
                             member->id);
        member->dir = copy;
        member->engine = detect_engine(source, copy);
        source->gateway = member;
    }
    return STATUS_OK;
}

/* Invariant 2. The WAL's framing has not changed, and the last node record counts. */
static enum status relocate_copy(struct migrate_source *source, const char *copy,
                                 struct error *error) {
    struct buf record = BUF_INIT;
    struct wal *wal = NULL;
    enum status status = wal_open(source->env, path_in(source, copy, "log"),
                                  &(struct wal_options){0}, keep_node_record, &record, &wal, error);
    Format1NodeState *state = (Format1NodeState *)rpc_unpack(&format1_node_state__descriptor,
                                                             buf_slice(&record), source->arena);
    if (status == STATUS_OK) status = add_member(source, state, copy, error);
    if (status == STATUS_OK) {
        buf_clear(&record);
        rpc_pack(&record, &state->base);
        status = wal_append(wal, LOG_RECORD_NODE, buf_slice(&record), NULL, error);
    }
    if (status == STATUS_OK) status = wal_sync_blocking(wal, error);
    wal_close(wal);
    buf_deinit(&record);
    return status;
}

struct node_dirs {
    struct migrate_source *source;
    const char *parent;
    const char **paths;
    size_t count;
};

/* `name` NULL: the parent itself. */
static void add_if_node_dir(void *arg, const char *name) {
    struct node_dirs *dirs = arg;
    const char *path = name ? path_in(dirs->source, dirs->parent, name) : dirs->parent;
    if (!has_file(dirs->source, path, "log/.")) return;
    ARENA_GROW(dirs->source->arena, dirs->paths, dirs->count);
    dirs->paths[dirs->count++] = path;
}

enum status migrate_source_copy(struct migrate_source *source, const char *old_dir,
                                struct error *error) {
    struct node_dirs dirs = {.source = source, .parent = old_dir};
    add_if_node_dir(&dirs, NULL);
    source->is_node_dir = dirs.count > 0;
    if (!source->is_node_dir)
        TRY(env_dir_list(source->env, old_dir, add_if_node_dir, &dirs, error));
    for (size_t i = 0; i < dirs.count; i++) {
        const char *copy = arena_printf(source->arena, "%s/old%zu", source->work_dir, i + 1);
        if (copy_stopped_node(source, dirs.paths[i], copy, error) != STATUS_OK ||
            relocate_copy(source, copy, error) != STATUS_OK)
            return error_prefix(error, "%s", dirs.paths[i]);
    }
    if (!source->gateway)
        return error_set(error, STATUS_INVALID, "%s holds no data directory of a node", old_dir);
    if (2 * dirs.count > source->member_count) return STATUS_OK;
    return error_set(
        error, STATUS_INVALID,
        "found %zu of the cluster's %zu nodes, and only a majority has every write: put "
        "their data directories into one directory and name that",
        dirs.count, source->member_count);
}

/* ---- running -------------------------------------------------------------------------------- */

static const char *log_path_of(struct migrate_source *source, const struct migrate_node *member) {
    return arena_printf(source->arena, "%s.log", member->dir);
}

static enum status check_running(struct migrate_source *source, struct error *error) {
    for (size_t i = 0; i < source->member_count; i++) {
        struct migrate_node *member = &source->members[i];
        if (member->pid == 0 || waitpid(member->pid, NULL, WNOHANG) == 0) continue;
        member->pid = 0;
        TRY(run_tool((const char *[]){"tail", "--", log_path_of(source, member), NULL}, error));
        return error_set(error, STATUS_UNAVAILABLE,
                         "the old binary has ended on node %" PRIu64 "; its last output is above",
                         member->id);
    }
    return STATUS_OK;
}

static bool gateway_serves(struct migrate_source *source) {
    struct cli_connection *connection =
        cli_connection_of_dir(&(struct cli_dir){.port = source->gateway->port, .nodes = 1});
    struct sql_client *client = NULL;
    bool failed = true;
    enum status status = cli_connect_sql(connection, connection->target.candidates.items,
                                         &(struct cli_sql_login){.timeout_ns = NS_PER_S}, &client,
                                         &connection->error);
    if (status == STATUS_OK)
        status = sql_client_query(client, SLICE_LITERAL("SHOW TABLES"), NULL, NULL, 5 * NS_PER_S,
                                  &failed, &connection->error);
    sql_client_close(client);
    cli_connection_close(connection);
    return status == STATUS_OK && !failed;
}

enum status migrate_source_start(struct migrate_source *source, const char *program,
                                 unsigned wait_s, struct error *error) {
    struct arena *arena = source->arena;
    /* Another server on one of the ports would be taken for the source. */
    for (size_t i = 0; i < source->member_count; i++) {
        struct listener *listener;
        TRY(env_listen(source->env, "127.0.0.1", source->members[i].port, NULL, NULL, &listener,
                       error));
        listener_close(listener);
    }
    for (size_t i = 0; i < source->member_count; i++) {
        struct migrate_node *member = &source->members[i];
        if (!member->dir) continue;
        const char *argv[] = {program,
                              arena_printf(arena, "--node-id=%" PRIu64, member->id),
                              arena_printf(arena, "--port=%u", member->port),
                              arena_printf(arena, "--data=%s", member->dir),
                              arena_printf(arena, "--engine=%s", member->engine),
                              NULL};
        TRY(spawn(argv, log_path_of(source, member), &member->pid, error));
    }
    uint64_t deadline_ns = env_deadline_ns(source->env, wait_s * NS_PER_S);
    while (env_now_ns(source->env) < deadline_ns) {
        cli_pause(source->env, POLL_INTERVAL_NS);
        bool serves = gateway_serves(source);
        TRY(check_running(source, error));
        if (serves) return STATUS_OK;
    }
    return error_set(error, STATUS_DEADLINE,
                     "the old binary does not serve after %u s; raise --wait", wait_s);
}

void migrate_source_stop(struct migrate_source *source) {
    for (size_t i = 0; i < source->member_count; i++) {
        struct migrate_node *member = &source->members[i];
        if (member->pid == 0) continue;
        kill(member->pid, SIGKILL);
        waitpid(member->pid, NULL, 0);
        member->pid = 0;
    }
}
