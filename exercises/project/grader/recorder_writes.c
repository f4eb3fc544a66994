/* recorder_writes.c - compares the recorded, unsynced writes with what a power cut has left. */
#include <utlist.h>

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
    recorder_disk(node, status, "write", *path, "write %zu B at %" PRIu64 " of %s", data.len,
                  offset, *path);
    if (status != STATUS_OK || data.len == 0 || recorder_last_event() == 0) return;
    struct write *write = MEM_NEW(struct write);
    *write = (struct write){recorder_last_event(), offset, .path = path};
    buf_append_slice(&write->data, data);
    LL_PREPEND(unsynced[node], write);
}

static void drop_write(unsigned node, struct write *write) {
    LL_DELETE(unsynced[node], write);
    buf_deinit(&write->data);
    mem_free(write);
}

void recorder_forget_writes(unsigned node, const char *path) {
    struct write *write, *next;
    LL_FOREACH_SAFE(unsynced[node], write, next) {
        if (strcmp(*write->path, path) == 0) drop_write(node, write);
    }
}

/* What a part of a write, which lies within one sector, now reads as. */
static const char *state_of(struct file *file, uint64_t offset, struct slice written) {
    static const uint8_t zeros[SECTOR_BYTES];
    uint8_t sector[SECTOR_BYTES];
    struct error error;
    size_t read;
    if (!file || file_read_at(file, offset, sector, written.len, &read, &error) != STATUS_OK ||
        read < written.len)
        return "lost";
    if (memcmp(sector, written.data, read) == 0) return "data";
    return memcmp(sector, zeros, read) == 0 ? "zeros" : "lost";
}

/* It reads below the layer that injects faults, which has stopped working. */
static void check_write(unsigned node, const struct write *write) {
    struct env *env = &cluster_sim()->machines[node]->base;
    struct error error;
    struct file *file;
    if (env_file_open(env, *write->path, FILE_READ, &file, &error) != STATUS_OK) file = NULL;
    struct buf sectors = BUF_INIT;
    bool is_intact = true;
    for (size_t at = 0, len; at < write->data.len; at += len) {
        len = SECTOR_BYTES - (write->offset + at) % SECTOR_BYTES;
        if (len > write->data.len - at) len = write->data.len - at;
        const char *state =
            state_of(file, write->offset + at, slice_of(write->data.data + at, len));
        is_intact &= strcmp(state, "data") == 0;
        buf_printf(&sectors, "%s ", state);
    }
    buf_append_byte(&sectors, 0);
    if (!is_intact) recorder_loss(node, write->event, (const char *)sectors.data);
    buf_deinit(&sectors);
    if (file) file_close(file);
}

void recorder_check_writes(unsigned node) {
    for (; unsynced[node]; drop_write(node, unsynced[node]))
        check_write(node, unsynced[node]);
}
