/* disks.c - remembers each node's file operations until a sync covers them, so that a failure can
 * say what a power cut undid. The simulator does the undoing. */
#include <utlist.h>

#include "moments.h"
#include "recorder.h"

struct watched_file {
    struct file_ops ops; /* first, so that file->ops leads here */
    const struct file_ops *inner;
    unsigned node;
    const char *path; /* follows renames */
    struct watched_file *next;
};

/* A change to a directory, or a run of changes to one file. */
struct unsynced {
    const char *path, *text;
    const char *operation; /* as for recorder_disk */
    bool is_name;
    unsigned writes;
    uint64_t since_ms;
};

static struct disk {
    struct watched_file *files;
    struct unsynced *unsynced;
    size_t count, capacity;
    bool syncs_in_background;
} disks[PROJECT_NODES_MAX + 1];

static struct env_ops inner;

bool disks_syncs_in_background(unsigned node) { return disks[node].syncs_in_background; }
bool disks_has_unsynced(unsigned node) { return disks[node].count > 0; }

static struct unsynced *remember(unsigned node, const char *operation, const char *path,
                                 const char *text) {
    struct disk *disk = &disks[node];
    MEM_GROW(disk->unsynced, disk->count, disk->capacity);
    disk->unsynced[disk->count] =
        (struct unsynced){path, text, operation, text != NULL, 0, cluster_now_ms()};
    return &disk->unsynced[disk->count++];
}

static bool is_in_directory(const char *path, const char *dir) {
    const char *slash = strrchr(path, '/');
    size_t len = slash ? (size_t)(slash - path) : 0;
    return strncmp(path, dir, len) == 0 && dir[len + strspn(dir + len, "/.")] == '\0';
}

static void forget(unsigned node, const char *path, bool is_dir) {
    if (!is_dir) recorder_forget_writes(node, path);
    struct disk *disk = &disks[node];
    size_t kept = 0;
    for (size_t i = 0; i < disk->count; i++) {
        struct unsynced each = disk->unsynced[i];
        bool covered = each.is_name ? is_dir && is_in_directory(each.path, path)
                                    : !is_dir && strcmp(each.path, path) == 0;
        if (!covered) disk->unsynced[kept++] = each;
    }
    disk->count = kept;
}

static enum status note_write(const struct watched_file *file, enum status status) {
    if (status != STATUS_OK) return status;
    struct disk *disk = &disks[file->node];
    struct unsynced *run = NULL;
    for (size_t i = 0; i < disk->count; i++)
        if (!disk->unsynced[i].is_name && strcmp(disk->unsynced[i].path, file->path) == 0)
            run = &disk->unsynced[i];
    if (!run) run = remember(file->node, "write", file->path, NULL);
    run->writes++;
    return STATUS_OK;
}

static const struct watched_file *watched(const struct file *file) {
    return (const struct watched_file *)file->ops;
}

static enum status on_write(struct file *file, uint64_t offset, struct slice data,
                            struct error *error) {
    enum status status = watched(file)->inner->write_at(file, offset, data, error);
    recorder_write(watched(file)->node, &watched(file)->path, offset, data, status);
    if (status == STATUS_OK) recovery_note_write(watched(file)->node, &watched(file)->path, offset);
    return note_write(watched(file), status);
}

static enum status on_truncate(struct file *file, uint64_t size, struct error *error) {
    enum status status = watched(file)->inner->truncate(file, size, error);
    recorder_disk(watched(file)->node, status, "truncate", watched(file)->path,
                  "truncate %s to %" PRIu64 " B", watched(file)->path, size);
    return note_write(watched(file), status);
}

static enum status on_sync(struct file *file, struct error *error) {
    enum status status = watched(file)->inner->sync(file, error);
    TRY(recorder_disk(watched(file)->node, status, "sync", watched(file)->path, "sync %s",
                      watched(file)->path));
    forget(watched(file)->node, watched(file)->path, false);
    moment_happens(MOMENT_SYNCS, watched(file)->node, 0);
    return STATUS_OK;
}

/* The writes stay on the list until the sync is done. */
struct background_sync {
    struct file_sync_op op, *theirs;
    const struct watched_file *file;
};

static void on_sync_done(void *arg, enum status status, const struct error *error) {
    struct background_sync sync = *(struct background_sync *)arg;
    sync.theirs->status = status;
    sync.theirs->error = *error;
    mem_free(arg);
    if (status == STATUS_OK) forget(sync.file->node, sync.file->path, false);
    recorder_disk(sync.file->node, status, "sync-end", sync.file->path, "end of the sync of %s",
                  sync.file->path);
    sync.theirs->done(sync.theirs->arg, status, &sync.theirs->error);
}

static void on_sync_start(struct file *file, struct file_sync_op *op) {
    struct background_sync *sync = MEM_NEW(struct background_sync);
    *sync = (struct background_sync){{.done = on_sync_done, .arg = sync}, op, watched(file)};
    disks[sync->file->node].syncs_in_background = true;
    recorder_disk(sync->file->node, STATUS_OK, "sync-start", sync->file->path, "start a sync of %s",
                  sync->file->path);
    sync->file->inner->sync_start(file, &sync->op);
    moment_happens(MOMENT_SYNCS, sync->file->node, 0);
}

static enum status on_open(struct env *env, const char *path, enum file_mode mode,
                           struct file **out, struct error *error) {
    bool creates = !env_file_exists(env, path);
    TRY(inner.file_open(env, path, mode, out, error));
    if (mode == FILE_READ) return STATUS_OK;
    unsigned node = cluster_node_of(env);
    struct watched_file *file = MEM_NEW(struct watched_file);
    *file = (struct watched_file){*(*out)->ops, (*out)->ops, node, .path = mem_strdup(path)};
    LL_PREPEND(disks[node].files, file);
    file->ops.write_at = on_write;
    file->ops.truncate = on_truncate;
    file->ops.sync = on_sync;
    file->ops.sync_start = on_sync_start;
    (*out)->ops = &file->ops;
    if (!creates) return STATUS_OK;
    recorder_disk(node, STATUS_OK, "create", path, "create %s", path);
    remember(node, "create", file->path, mem_printf("the creation of %s", path));
    moment_happens(MOMENT_CREATES, node, 0);
    return STATUS_OK;
}

static enum status on_rename(struct env *env, const char *from, const char *to,
                             struct error *error) {
    unsigned node = cluster_node_of(env);
    TRY(recorder_disk(node, inner.file_rename(env, from, to, error), "rename", to,
                      "rename %s to %s", from, to));
    struct disk *disk = &disks[node];
    const char *path = mem_strdup(to);
    forget(node, to, false);
    for (struct watched_file *file = disk->files; file; file = file->next)
        if (strcmp(file->path, from) == 0) file->path = path;
    for (size_t i = 0; i < disk->count; i++)
        if (strcmp(disk->unsynced[i].path, from) == 0) disk->unsynced[i].path = path;
    remember(node, "rename", path, mem_printf("the rename of %s to %s", from, to));
    moment_happens(MOMENT_RENAMES, node, 0);
    return STATUS_OK;
}

static enum status on_remove(struct env *env, const char *path, struct error *error) {
    TRY(recorder_disk(cluster_node_of(env), inner.file_remove(env, path, error), "remove", path,
                      "remove %s", path));
    forget(cluster_node_of(env), path, false);
    remember(cluster_node_of(env), "remove", mem_strdup(path),
             mem_printf("the removal of %s", path));
    return STATUS_OK;
}

static enum status on_dir_sync(struct env *env, const char *path, struct error *error) {
    TRY(recorder_disk(cluster_node_of(env), inner.dir_sync(env, path, error), "sync", path,
                      "sync directory %s", path));
    forget(cluster_node_of(env), path, true);
    return STATUS_OK;
}

void disks_watch(struct env_ops *ops) {
    inner = *ops;
    ops->file_open = on_open;
    ops->file_rename = on_rename;
    ops->file_remove = on_remove;
    ops->dir_sync = on_dir_sync;
}

void disks_lose_power(unsigned node, enum crash_loss loss) {
    struct disk *disk = &disks[node];
    for (const struct unsynced *each = disk->unsynced; each < disk->unsynced + disk->count;
         each++) {
        const char *what = each->is_name ? each->text
                                         : mem_printf("%u write%s to %s", each->writes,
                                                      each->writes == 1 ? "" : "s", each->path);
        const char *where = each->is_name ? "directory" : "file";
        uint64_t age_ms = cluster_now_ms() - each->since_ms;
        const char *why =
            age_ms ? mem_printf("the %s was not synced for %" PRIu64 " ms", where, age_ms)
                   : mem_printf("it struck before the %s could be synced", where);
        trace_field("operation", "%s", each->operation);
        trace_field("unsynced_ms", "%" PRIu64, age_ms);
        trace_format("disk", node, "the power cut %s %s: %s",
                     loss == LOSE_ALL_UNSYNCED ? "undoes"
                     : each->is_name           ? "may undo"
                                               : "may undo or tear",
                     what, why);
    }
    disk->count = 0;
    disk->files = NULL;
}
