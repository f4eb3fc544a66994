/* cli_migrate.c - `cairn migrate` (migrate.h). Everything happens in NEW_DIR.migrating, from which
 * the result is renamed into place. */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli.h"
#include "cli_cluster.h"
#include "cli_text.h"
#include "env_uv.h"
#include "migrate.h"

enum { NEW_PATH_BYTES_MAX = 380 /* cli_process.c adds to it */ };

struct migration {
    const struct cli_scratch_options *options;
    struct migrate_source source;
    char old_dir[PATH_MAX], new_parent[PATH_MAX]; /* absolute */
    const char *new_dir;
};

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal_number) {
    (void)signal_number;
    interrupted = 1;
}

static enum status resolve_path(const char *path, char *out, struct error *error) {
    if (realpath(path, out)) return STATUS_OK;
    return error_set(error, status_from_errno(errno), "%s: %s", path, strerror(errno));
}

static enum status check_arguments(struct migration *migration, struct error *error) {
    const char *const *arguments = migration->options->arguments;
    struct arena *arena = migration->source.arena;
    TRY(resolve_path(arguments[0], migration->old_dir, error));
    TRY(resolve_path(dirname(arena_strdup(arena, arguments[1])), migration->new_parent, error));
    const char *new_dir = migration->new_dir = arena_printf(
        arena, "%s/%s", migration->new_parent, basename(arena_strdup(arena, arguments[1])));
    size_t old_len = strlen(migration->old_dir);
    if (strlen(new_dir) > NEW_PATH_BYTES_MAX)
        return error_set(error, STATUS_INVALID, "the new path exceeds %d bytes",
                         NEW_PATH_BYTES_MAX);
    if (access(new_dir, F_OK) == 0)
        return error_set(error, STATUS_EXISTS, "%s exists; name a new directory", arguments[1]);
    if (strncmp(new_dir, migration->old_dir, old_len) == 0 && new_dir[old_len] == '/')
        return error_set(error, STATUS_INVALID, "the new directory must be outside the old one");
    return STATUS_OK;
}

/* Unless --engine is given, the new cluster has the engine of the old one. */
static struct cli_start_options start_options(const struct migration *migration) {
    const struct cli_scratch_options *options = migration->options;
    const struct migrate_source *source = &migration->source;
    struct cli_start_options start = {.program = options->program, .wait_s = options->wait_s};
    cli_set_node_flag(&start.node_flags,
                      arena_printf(source->arena, "--engine=%s", source->gateway->engine));
    cli_node_flags_merge(&start.node_flags, options->node_flags);
    return start;
}

static enum status publish(const struct migration *migration, const struct cli_dir *cluster,
                           const char *engine_flag, struct error *error) {
    const struct migrate_source *source = &migration->source;
    const char *result =
        source->is_node_dir ? arena_printf(source->arena, "%s/n1", cluster->path) : cluster->path;
    const char *name = migration->options->arguments[1];
    TRY(env_dir_sync(source->env, result, error));
    TRY(env_file_rename(source->env, result, migration->new_dir, error));
    TRY(env_dir_sync(source->env, migration->new_parent, error));
    if (source->is_node_dir)
        printf("migrated; start it with: cairnd --port=%u --data=%s %s\n", cluster->port, name,
               engine_flag);
    else
        printf("migrated; start it with: cairn cluster start --dir=%s %s\n", name, engine_flag);
    return STATUS_OK;
}

static enum status migrate_in_work_dir(struct migration *migration, struct error *error) {
    const struct cli_scratch_options *options = migration->options;
    struct migrate_source *source = &migration->source;
    TRY(migrate_source_copy(source, migration->old_dir, error));
    TRY(migrate_source_start(source, options->arguments[2], options->wait_s, error));
    struct cli_dir cluster = {.path = arena_printf(source->arena, "%s/new", source->work_dir),
                              .port = options->port,
                              .nodes = (unsigned)source->member_count};
    struct cli_start_options start = start_options(migration);
    struct cli_connection *connection = cli_connection_of_dir(&cluster);
    enum status status =
        cli_cluster_start(connection, &start) == 0
            ? migrate_tables(source->gateway->port, cluster.port, &interrupted, error)
            : error_set(error, STATUS_UNAVAILABLE, "the new cluster did not start");
    cli_cluster_stop(connection);
    cli_connection_close(connection);
    TRY(status);
    return publish(migration, &cluster, start.node_flags.items[0], error);
}

static enum status migrate(struct migration *migration, struct error *error) {
    struct migrate_source *source = &migration->source;
    TRY(check_arguments(migration, error));
    source->work_dir = arena_printf(source->arena, "%s.migrating", migration->new_dir);
    signal(SIGINT, on_interrupt);
    signal(SIGTERM, on_interrupt);
    if (signal(SIGHUP, on_interrupt) == SIG_IGN) signal(SIGHUP, SIG_IGN); /* under nohup */
    if (mkdir(source->work_dir, 0700) != 0)
        return error_set(error, status_from_errno(errno), "cannot create %s: %s", source->work_dir,
                         errno == EEXIST ? "another migration is running, or was killed and left it"
                                         : strerror(errno));
    enum status status = migrate_in_work_dir(migration, error);
    migrate_source_stop(source);
    if (!cli_remove_dir(source->work_dir))
        fprintf(stderr, "cairn: cannot remove %s: %s\n", source->work_dir, strerror(errno));
    return status;
}

int cli_migrate(const struct cli_scratch_options *options) {
    struct arena arena;
    struct error error;
    struct log log;
    if (options->arguments[2] == NULL)
        return cli_usage_error(
            "migrate takes OLD NEW CAIRND, where CAIRND is the binary of release "
            "0.1; \"make migrate FROM=OLD DIR=NEW\" builds it for you");
    log_init_stderr(&log, LOG_WARN);
    arena_init(&arena, 0);
    struct migration migration = {
        .options = options,
        .source = {.env = env_uv_new(&log), .arena = &arena, .first_port = options->port}};
    enum status status = migrate(&migration, &error);
    fflush(stdout);
    if (status != STATUS_OK)
        fprintf(stderr, "cairn: %s\n", interrupted ? "interrupted" : error.message);
    env_uv_free(migration.source.env);
    arena_deinit(&arena);
    return status == STATUS_OK ? 0 : 1;
}
