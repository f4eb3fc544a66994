/* cairn_node_reserve.c - disk space that lets a node start when the disk is full.
 *
 * Opening an engine writes a few small files. The file `reserve` holds space for them, and nothing
 * else. A start on a full disk releases only a part of it, because whatever filled the disk may
 * take that too, and the next start needs some again. */
#include "cairn_node_internal.h"
#include "mem.h"

enum {
    RESERVE_BYTES = 4 * 1024 * 1024,
    STARTUP_BYTES = 512 * 1024,
    AMPLE_BYTES = 64 * 1024 * 1024 /* with less free space, the reserve is not refilled */
};

/* Zeros would take no space on a file system that compresses. */
static enum status refill(struct file *file, uint64_t size, struct error *error) {
    if (size >= RESERVE_BYTES) return STATUS_OK;
    size_t len = (size_t)(RESERVE_BYTES - size);
    uint64_t *words = mem_alloc(RESERVE_BYTES);
    struct prng prng;
    prng_seed(&prng, size);
    for (size_t i = 0; i < RESERVE_BYTES / sizeof(*words); i++)
        words[i] = prng_u64(&prng);
    enum status status = file_write_at(file, size, slice_of(words, len), error);
    mem_free(words);
    return status;
}

static enum status resize(struct file *file, uint64_t free_bytes, struct error *error) {
    uint64_t size;
    TRY(file_size(file, &size, error));
    if (free_bytes >= AMPLE_BYTES) return refill(file, size, error);
    if (free_bytes >= STARTUP_BYTES) return STATUS_OK;
    TRY(file_truncate(file, size > STARTUP_BYTES ? size - STARTUP_BYTES : 0, error));
    return file_sync(file, error); /* a journaling file system frees the blocks when it commits */
}

void cairn_node_adjust_reserve(struct cairn_node *node) {
    uint64_t free_bytes = env_disk_free_bytes(node->env, node->options.data_dir);
    if (free_bytes == UINT64_MAX) return;
    char *path = mem_printf("%s/reserve", node->options.data_dir);
    struct file *file;
    struct error error;
    enum status status = env_file_open(node->env, path, FILE_READ_WRITE, &file, &error);
    if (status == STATUS_OK) {
        status = resize(file, free_bytes, &error);
        file_close(file);
    }
    if (status != STATUS_OK)
        log_warn(env_log(node->env), "node", "cannot adjust the disk reserve error=\"%s\"",
                 error.message);
    mem_free(path);
}
