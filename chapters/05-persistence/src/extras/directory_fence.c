/* directory_fence.c - see the header. */
#include "directory_fence.h"

#include <string.h>

#include "mem.h"

static char *fence_path(const char *dir) { return mem_printf("%s/FENCED", dir); }

enum status directory_fence_set(struct env *env, const char *dir, const char *reason,
                                struct error *error) {
    char *path = fence_path(dir), *line = mem_printf("%s\n", reason);
    struct file *file = NULL;
    enum status status = env_file_open(env, path, FILE_READ_WRITE, &file, error);
    if (status == STATUS_OK) status = file_truncate(file, 0, error);
    if (status == STATUS_OK) status = file_write_at(file, 0, slice_of_string(line), error);
    /* An empty file is a fence, too. */
    if (status == STATUS_NO_SPACE && file) status = STATUS_OK;
    if (status == STATUS_OK) status = file_sync(file, error);
    if (status == STATUS_OK) status = env_dir_sync(env, dir, error);
    file_close(file);
    mem_free(line);
    mem_free(path);
    return status;
}

enum status directory_fence_clear(struct env *env, const char *dir, struct error *error) {
    char *path = fence_path(dir);
    enum status status = env_file_remove(env, path, error);
    mem_free(path);
    return status == STATUS_OK ? env_dir_sync(env, dir, error) : status;
}

static enum status report_fence(struct env *env, const char *path, struct error *error) {
    char reason[ERROR_MESSAGE_MAX] = "";
    struct file *file;
    size_t len;
    TRY(env_file_open(env, path, FILE_READ, &file, error));
    enum status status = file_read_at(file, 0, reason, sizeof(reason) - 1, &len, error);
    file_close(file);
    TRY(status);
    reason[strcspn(reason, "\n")] = '\0';
    bool replaced = slice_has_prefix(slice_of_string(reason), SLICE_LITERAL(FENCE_REPLACED_PREFIX));
    const char *text = replaced ? FENCE_REPLACED_REASON : reason;
    error_set(error, STATUS_OUTDATED, "%s (see %s)",
              text[0] ? text : "the data directory is fenced", path);
    if (replaced) error_set_cause(error, CAUSE_REPLACED);
    return STATUS_OUTDATED;
}

enum status directory_fence_check(struct env *env, const char *dir, struct error *error) {
    char *path = fence_path(dir);
    enum status status = env_file_exists(env, path) ? report_fence(env, path, error) : STATUS_OK;
    mem_free(path);
    return status;
}
