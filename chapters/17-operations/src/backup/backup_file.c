/* backup_file.c - cuts versions into blocks, and checks them as they are read. */
#include "backup_file.h"

#include <assert.h>
#include <inttypes.h>

/* A restore holds one block of every file in the chain. */
enum { BLOCK_TARGET_BYTES = 120 * 1024 };

/* ---- writing --------------------------------------------------------------------------------- */

static enum status write_block(struct backup_writer *writer, struct slice plain,
                               struct error *error) {
    struct backup_manifest *manifest = &writer->manifest;
    buf_clear(&writer->block);
    backup_block_encode(&writer->block, plain, manifest->id + manifest->size_bytes);
    TRY(file_write_at(writer->file, manifest->size_bytes, buf_slice(&writer->block), error));
    manifest->size_bytes += writer->block.len;
    return STATUS_OK;
}

static enum status flush_versions(struct backup_writer *writer, struct error *error) {
    if (writer->plain.len > 0) TRY(write_block(writer, buf_slice(&writer->plain), error));
    buf_clear(&writer->plain);
    return STATUS_OK;
}

enum status backup_writer_begin(struct backup_writer *writer, struct error *error) {
    struct backup_manifest *manifest = &writer->manifest;
    manifest->versions_offset = manifest->size_bytes = BACKUP_MANIFEST_BYTES;
    manifest->etcd_key_count = manifest->version_count = 0;
    buf_clear(&writer->plain);
    return file_truncate(writer->file, 0, error);
}

enum status backup_writer_add_etcd(struct backup_writer *writer, struct slice page,
                                   size_t key_count, struct error *error) {
    assert(writer->manifest.version_count == 0);
    TRY(write_block(writer, page, error));
    writer->manifest.etcd_key_count += key_count;
    writer->manifest.versions_offset = writer->manifest.size_bytes;
    return STATUS_OK;
}

enum status backup_writer_add(struct backup_writer *writer, const struct backup_version *version,
                              struct error *error) {
    backup_version_encode(&writer->plain, version);
    writer->manifest.version_count++;
    return writer->plain.len < BLOCK_TARGET_BYTES ? STATUS_OK : flush_versions(writer, error);
}

enum status backup_writer_finish(struct backup_writer *writer, struct error *error) {
    TRY(flush_versions(writer, error));
    buf_clear(&writer->block);
    backup_manifest_encode(&writer->block, &writer->manifest);
    return file_write_at(writer->file, 0, buf_slice(&writer->block), error);
}

void backup_writer_deinit(struct backup_writer *writer) {
    buf_deinit(&writer->plain);
    buf_deinit(&writer->block);
}

/* ---- reading --------------------------------------------------------------------------------- */

static enum status read_manifest(struct file *file, struct backup_manifest *out,
                                 struct error *error) {
    uint8_t bytes[BACKUP_MANIFEST_BYTES];
    size_t len = 0;
    uint64_t size_bytes = 0;
    TRY(file_read_at(file, 0, bytes, sizeof bytes, &len, error));
    TRY(file_size(file, &size_bytes, error));
    if (backup_manifest_decode(slice_of(bytes, len), out, error) != STATUS_OK)
        return error_prefix(error, "%s", file_path(file));
    if (size_bytes == out->size_bytes) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT,
                     "%s: damaged: it has %" PRIu64 " bytes instead of %" PRIu64, file_path(file),
                     size_bytes, out->size_bytes);
}

enum status backup_file_load(struct env *env, struct backup_file *file, struct error *error) {
    struct file *opened = NULL;
    if (!env_file_exists(env, file->path))
        return error_set(error, STATUS_NOT_FOUND, "%s: missing", file->path);
    TRY(env_file_open(env, file->path, FILE_READ, &opened, error));
    enum status status = read_manifest(opened, &file->manifest, error);
    file_close(opened);
    return status;
}

struct backup_reader backup_reader_of(struct env *env, const struct backup_file *file,
                                      enum backup_section section) {
    const uint64_t bounds[] = {BACKUP_MANIFEST_BYTES, file->manifest.versions_offset,
                               file->manifest.size_bytes};
    return (struct backup_reader){
        .env = env, .file = file, .offset = bounds[section], .end = bounds[section + 1]};
}

static enum status damaged(const struct backup_reader *reader, const char *what,
                           struct error *error) {
    return error_set(error, STATUS_CORRUPT, "%s: damaged %s offset %" PRIu64, reader->file->path,
                     what, reader->offset);
}

static enum status read_block(struct backup_reader *reader, struct file *file, struct buf *block,
                              struct error *error) {
    uint8_t header[BACKUP_BLOCK_HEADER_BYTES] = {0};
    size_t len = 0;
    TRY(file_read_at(file, reader->offset, header, sizeof header, &len, error));
    uint64_t size_bytes = backup_block_size(header);
    if (size_bytes > BACKUP_BLOCK_MAX_BYTES || size_bytes > reader->end - reader->offset)
        return damaged(reader, "block at", error);
    TRY(file_read_at(file, reader->offset, buf_extend(block, size_bytes), size_bytes, &len, error));
    uint64_t seed = reader->file->manifest.id + reader->offset;
    if (!backup_block_decode(slice_of(block->data, len), seed, &reader->plain))
        return damaged(reader, "block at", error);
    reader->offset += size_bytes;
    reader->rest = reader_of(buf_slice(&reader->plain));
    return STATUS_OK;
}

enum status backup_reader_next_block(struct backup_reader *reader, struct error *error) {
    struct file *file = NULL;
    struct buf block = BUF_INIT;
    assert(reader->offset < reader->end);
    buf_deinit(&reader->plain); /* it may have grown for a large value */
    TRY(env_file_open(reader->env, reader->file->path, FILE_READ, &file, error));
    enum status status = read_block(reader, file, &block, error);
    file_close(file);
    buf_deinit(&block);
    return status;
}

static bool belongs_to(const struct backup_version *version,
                       const struct backup_manifest *manifest) {
    if (backup_is_full(manifest)) return version->timestamp == 0 && !version->deleted;
    return version->timestamp > manifest->after && version->timestamp <= manifest->upto;
}

enum status backup_reader_next(struct backup_reader *reader, struct error *error) {
    const struct backup_manifest *manifest = &reader->file->manifest;
    struct backup_version previous = reader->version;
    reader->done = reader->rest.len == 0 && reader->offset == reader->end;
    if (reader->done)
        return reader->version_count == manifest->version_count
                   ? STATUS_OK
                   : damaged(reader, "data before", error);
    if (reader->rest.len == 0) {
        buf_clear(&reader->previous_key);
        buf_append_slice(&reader->previous_key, previous.key);
        previous.key = buf_slice(&reader->previous_key);
        TRY(backup_reader_next_block(reader, error));
    }
    if (!backup_version_decode(&reader->rest, &reader->version) ||
        !belongs_to(&reader->version, manifest) ||
        backup_version_compare(&previous, &reader->version) >= 0)
        return damaged(reader, "data before", error);
    reader->version_count++;
    return STATUS_OK;
}

void backup_reader_deinit(struct backup_reader *reader) {
    buf_deinit(&reader->plain);
    buf_deinit(&reader->previous_key);
}

enum status backup_file_clock_steps(struct env *env, const struct backup_file *file,
                                    struct clock_steps *out, struct error *error) {
    struct backup_reader reader = backup_reader_of(env, file, BACKUP_VERSIONS);
    enum status status = backup_reader_next(&reader, error);
    out->count = 0;
    if (status == STATUS_OK && slice_equal(reader.version.key, BACKUP_CLOCK_STEPS_KEY) &&
        !clock_steps_decode(reader.version.value, out))
        status = damaged(&reader, "data before", error);
    backup_reader_deinit(&reader);
    return status;
}
