/* wal_dump.c - decodes segment files for display. It avoids wal_open, which cuts a torn tail. */
#include "wal_dump.h"

#include <inttypes.h>
#include <stdio.h>

#include "message.h"
#include "shell.h"
#include "wal_record.pb-c.h"
#include "wal_segment.h"

static void print_records(struct slice body, uint64_t position) {
    struct wal_record record;
    while (wal_record_decode(body, position, &record)) {
        const KvWrite *write = (KvWrite *)message_unpack(&kv_write__descriptor, record.payload,
                                                         &shell.arena, UINT32_MAX);
        printf("    record at %" PRIu64 ": ", position);
        if (write == NULL)
            puts("malformed");
        else if (write->deleted)
            printf("delete %s\n", shell_printable(slice_of(write->key.data, write->key.len)));
        else
            printf("put %s %s\n", shell_printable(slice_of(write->key.data, write->key.len)),
                   shell_printable(slice_of(write->value.data, write->value.len)));
        size_t size = WAL_RECORD_HEADER_BYTES + record.payload.len;
        body = slice_from(body, size);
        position += size;
    }
}

static enum status print_batches(const struct wal_segment *segment, struct error *error) {
    size_t size = segment->header.capacity;
    uint8_t *bytes = arena_alloc(&shell.arena, size);
    TRY(file_read_at(segment->file, 0, bytes, size, &size, error));
    for (size_t offset = WAL_SEGMENT_DATA_OFFSET; offset < size;) {
        struct slice rest = slice_of(bytes + offset, size - offset);
        uint64_t position = segment->header.base + offset;
        struct wal_batch_header batch;
        if (!wal_batch_decode(rest, segment->header.salt, position, &batch)) break;
        printf("  batch %" PRIu64 " at %" PRIu64 ", synced below %" PRIu64 "%s\n", batch.sequence,
               position, batch.synced, batch.body_bytes == 0 ? " (marker)" : "");
        print_records(slice_of(rest.data + WAL_BATCH_HEADER_BYTES, batch.body_bytes),
                      position + WAL_BATCH_HEADER_BYTES);
        offset = wal_align(offset + WAL_BATCH_HEADER_BYTES + batch.body_bytes);
    }
    return STATUS_OK;
}

struct dump {
    struct env *env;
    const char *log_directory;
    enum status status;
    struct error *error;
};

static void print_segment(void *arg, const char *name) {
    struct dump *dump = arg;
    struct wal_segment *segment;
    if (dump->status != STATUS_OK || !wal_segment_is_name(name)) return;
    dump->status = wal_segment_open(dump->env, dump->log_directory, name, &segment, dump->error);
    if (dump->status != STATUS_OK) return;
    printf("segment log/%s\n", name);
    dump->status = print_batches(segment, dump->error);
    wal_segment_close(segment);
}

enum status wal_dump(struct env *env, const char *directory, struct error *error) {
    struct dump dump = {env, arena_printf(&shell.arena, "%s/log", directory), STATUS_OK, error};
    TRY(env_dir_list(env, dump.log_directory, print_segment, &dump, error));
    return dump.status;
}
