/* journal.c - a record is a varint length, the bytes, and a checksum seeded with its offset. */
#include "journal.h"

#include "codec.h"
#include "mem.h"

enum status journal_open(struct journal *journal, struct env *env, const char *dir,
                         void (*replay)(void *arg, struct slice record), void *arg,
                         struct error *error) {
    *journal = (struct journal){.env = env};
    char *path = mem_printf("%s/journal", dir);
    enum status status = env_file_open(env, path, FILE_READ_WRITE, &journal->file, error);
    mem_free(path);
    TRY(status);
    uint64_t size = 0;
    TRY(file_size(journal->file, &size, error));
    void *bytes = mem_alloc(size);
    size_t len = 0;
    status = file_read_at(journal->file, 0, bytes, size, &len, error);
    struct reader reader = reader_of(slice_of(bytes, len));
    while (status == STATUS_OK) {
        struct slice record = get_bytes(&reader);
        uint64_t checksum = get_u64le(&reader);
        if (!reader_ok(&reader) || checksum != checksum64(record, journal->end)) break;
        replay(arg, record);
        journal->end = len - reader.len;
    }
    mem_free(bytes);
    TRY(status);
    TRY(file_truncate(journal->file, journal->end, error));
    TRY(file_sync(journal->file, error));
    return env_dir_sync(env, dir, error);
}

void journal_append(struct journal *journal, struct slice record) {
    struct buf frame = BUF_INIT;
    put_bytes(&frame, record);
    put_u64le(&frame, checksum64(record, journal->end));
    struct error error;
    if (file_write_at(journal->file, journal->end, buf_slice(&frame), &error) != STATUS_OK ||
        file_sync(journal->file, &error) != STATUS_OK)
        env_fatal(journal->env, "%s", error.message);
    journal->end += frame.len;
    buf_deinit(&frame);
}
