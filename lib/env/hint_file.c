/* hint_file.c - see the header. The format: a checksum (u64le), then the contents with their length
 * (put_bytes). What follows is left over from a longer version. */
#include "hint_file.h"

#include <assert.h>

#include "codec.h"
#include "mem.h"

enum { FILE_BYTES_MAX = HINT_FILE_BYTES_MAX + 32 };

void hint_file_save(struct env *env, const char *dir, const char *name, struct slice contents) {
    assert(contents.len <= HINT_FILE_BYTES_MAX);
    char *path = mem_printf("%s/%s", dir, name);
    struct buf bytes = BUF_INIT;
    struct file *file = NULL;
    struct error error;
    put_u64le(&bytes, checksum64(contents, 0));
    put_bytes(&bytes, contents);
    if (env_file_open(env, path, FILE_READ_WRITE, &file, &error) != STATUS_OK ||
        file_write_at(file, 0, buf_slice(&bytes), &error) != STATUS_OK)
        log_warn(env_log(env), "env", "cannot save a hint file error=\"%s\"", error.message);
    file_close(file);
    buf_deinit(&bytes);
    mem_free(path);
}

static enum status load(struct env *env, const char *path, uint8_t *bytes, struct buf *out,
                        struct error *error) {
    struct file *file;
    size_t len = 0;
    TRY(env_file_open(env, path, FILE_READ, &file, error));
    enum status status = file_read_at(file, 0, bytes, FILE_BYTES_MAX, &len, error);
    file_close(file);
    TRY(status);
    struct reader reader = reader_of(slice_of(bytes, len));
    uint64_t checksum = get_u64le(&reader);
    struct slice contents = get_bytes(&reader);
    if (checksum != checksum64(contents, 0))
        return error_set(error, STATUS_CORRUPT, "%s has a wrong checksum", path);
    buf_append_slice(out, contents);
    return STATUS_OK;
}

void hint_file_load(struct env *env, const char *dir, const char *name, struct buf *out) {
    char *path = mem_printf("%s/%s", dir, name);
    uint8_t *bytes = mem_alloc(FILE_BYTES_MAX);
    struct error error;
    if (env_file_exists(env, path) && load(env, path, bytes, out, &error) != STATUS_OK)
        log_warn(env_log(env), "env", "ignoring a hint file error=\"%s\"", error.message);
    mem_free(bytes);
    mem_free(path);
}
