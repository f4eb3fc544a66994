/* recorder_writes.c - compares the recorded, unsynced writes with what a power cut has left. */
#include "env_sim_impl.h"
#include "grader.h"
#include "recorder.h"

enum { SECTOR_BYTES = 512 };

struct write {
    uint64_t event, offset;
    const char *const *path;
    struct buf data;
    struct write *next;
};

static struct write *unsynced[PROJECT_NODES_MAX + 1];

void recorder_write(unsigned node, const char *const *path, uint64_t offset, struct slice data,
                    enum status status) {
    recorder_disk(node, status, "write %zu B at %" PRIu64 " of %s", data.len, offset, *path);
    if (status != STATUS_OK || data.len == 0 || recorder_last_event() == 0) return;
    struct write write = {recorder_last_event(), offset, path, BUF_INIT, unsynced[node]};
    buf_append_slice(&write.data, data);
    unsynced[node] = mem_dup(&write, sizeof(write));
}

static void drop_write(struct write **link) {
    struct write *write = *link;
    *link = write->next;
    buf_deinit(&write->data);
    mem_free(write);
}

void recorder_forget_writes(unsigned node, const char *path) {
    for (struct write **link = &unsynced[node]; *link;) {
        if (strcmp(*(*link)->path, path) == 0)
            drop_write(link);
        else
            link = &(*link)->next;
    }
}

/* It reads below the layer that injects faults, which has stopped working. */
static size_t surviving_bytes(unsigned node, const struct write *write) {
    struct env *env = &cluster_sim()->machines[node]->base;
    struct error error;
    struct file *file;
    if (env_file_open(env, *write->path, FILE_READ, &file, &error) != STATUS_OK) return 0;
    size_t kept = 0;
    for (size_t at = 0, len, read; at < write->data.len; at += len) {
        uint8_t sector[SECTOR_BYTES];
        len = SECTOR_BYTES - (write->offset + at) % SECTOR_BYTES;
        if (len > write->data.len - at) len = write->data.len - at;
        if (file_read_at(file, write->offset + at, sector, len, &read, &error) == STATUS_OK &&
            read == len && memcmp(sector, write->data.data + at, len) == 0)
            kept += len;
    }
    file_close(file);
    return kept;
}

void recorder_check_writes(unsigned node) {
    for (; unsynced[node]; drop_write(&unsynced[node])) {
        const struct write *write = unsynced[node];
        size_t kept = surviving_bytes(node, write);
        if (kept < write->data.len) recorder_loss(node, write->event, kept ? "torn" : "undone");
    }
}
