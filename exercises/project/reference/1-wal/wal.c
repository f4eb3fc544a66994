/* wal.c - record framing and recovery. */
#include "wal.h"

#include "codec.h"
#include "mem.h"

enum { HEADER_BYTES = 12 };

static bool decode_record(struct slice bytes, struct slice *payload) {
    struct reader in = reader_of(bytes);
    uint64_t checksum = get_u64le(&in);
    *payload = get_raw(&in, get_u32le(&in));
    return reader_ok(&in) && checksum == checksum64(*payload, 0);
}

static enum status replay_records(struct wal *wal, struct slice rest, wal_replay_fn *replay,
                                  void *arg, struct error *error) {
    struct slice payload;
    while (decode_record(rest, &payload)) {
        replay(arg, payload);
        wal->size_bytes += HEADER_BYTES + payload.len;
        rest = slice_from(rest, HEADER_BYTES + payload.len);
    }
    for (size_t skip = 1; skip < rest.len; skip++)
        if (decode_record(slice_from(rest, skip), &payload))
            return error_set(error, STATUS_CORRUPT, "%s is damaged at offset %zu", wal->path,
                             (size_t)wal->size_bytes);
    return STATUS_OK;
}

enum status wal_open(struct wal *wal, struct env *env, const char *dir, wal_replay_fn *replay,
                     void *arg, struct error *error) {
    *wal = (struct wal){.env = env, .dir = dir, .path = mem_printf("%s/wal", dir)};
    TRY(env_file_open(env, wal->path, FILE_READ_WRITE, &wal->file, error));
    /* Syncing a file does not make its name durable. */
    TRY(env_dir_sync(env, dir, error));

    uint64_t size;
    size_t read;
    TRY(file_size(wal->file, &size, error));
    void *bytes = mem_alloc(size);
    enum status status = file_read_at(wal->file, 0, bytes, size, &read, error);
    if (status == STATUS_OK)
        status = replay_records(wal, slice_of(bytes, read), replay, arg, error);
    mem_free(bytes);
    TRY(status);

    TRY(file_truncate(wal->file, wal->size_bytes, error));
    return file_sync(wal->file, error);
}

static enum status write_record(struct wal *wal, struct slice payload, struct error *error) {
    struct buf record = BUF_INIT;
    put_u64le(&record, checksum64(payload, 0));
    put_u32le(&record, (uint32_t)payload.len);
    buf_append_slice(&record, payload);
    enum status status = file_write_at(wal->file, wal->size_bytes, buf_slice(&record), error);
    wal->size_bytes += record.len;
    buf_deinit(&record);
    return status == STATUS_OK ? file_sync(wal->file, error) : status;
}

void wal_append(struct wal *wal, struct slice payload) {
    struct error error;
    if (write_record(wal, payload, &error) != STATUS_OK) env_fatal(wal->env, "%s", error.message);
}
#if STAGE >= 4

/* The old log keeps its name until the new one is complete and durable. */
static enum status replace_file(struct wal *wal, const char *temporary, struct slice payload,
                                struct error *error) {
    struct file *file;
    TRY(env_file_open(wal->env, temporary, FILE_READ_WRITE, &file, error));
    file_close(wal->file);
    wal->file = file;
    wal->size_bytes = 0;
    TRY(file_truncate(file, 0, error));
    TRY(write_record(wal, payload, error));
    TRY(env_file_rename(wal->env, temporary, wal->path, error));
    return env_dir_sync(wal->env, wal->dir, error);
}

void wal_replace(struct wal *wal, struct slice payload) {
    struct error error;
    char *temporary = mem_printf("%s.new", wal->path);
    if (replace_file(wal, temporary, payload, &error) != STATUS_OK)
        env_fatal(wal->env, "%s", error.message);
    mem_free(temporary);
}
#endif
