/* backup_format.c - encodes and decodes manifests, blocks and versions. */
#include "backup_format.h"

#include <assert.h>
#include <inttypes.h>
#include <zstd.h>

#define MAGIC SLICE_LITERAL("cairnbak")
enum { CHECKSUM_BYTES = 8, STORED_SIZE_AT = 8, PLAIN_SIZE_AT = 12, COMPRESSION_LEVEL = 1 };

void backup_manifest_encode(struct buf *out, const struct backup_manifest *manifest) {
    size_t start = out->len;
    buf_append_slice(out, MAGIC);
    put_u32le(out, BACKUP_FORMAT_VERSION);
    put_u64le(out, manifest->id);
    put_u64le(out, manifest->parent_id);
    put_u64le(out, manifest->series_id);
    put_u64le(out, manifest->number);
    put_u64le(out, manifest->cluster_id);
    put_u64le(out, manifest->feature_level);
    put_u64le(out, manifest->after);
    put_u64le(out, manifest->upto);
    put_u64le(out, manifest->etcd_key_count);
    put_u64le(out, manifest->version_count);
    put_u64le(out, manifest->versions_offset);
    put_u64le(out, manifest->size_bytes);
    put_u64le(out, checksum64(slice_from(buf_slice(out), start), 0));
    assert(out->len - start == BACKUP_MANIFEST_BYTES);
}

static bool is_consistent(const struct backup_manifest *manifest) {
    return manifest->id != 0 && manifest->after < manifest->upto &&
           backup_is_full(manifest) == (manifest->after == 0) &&
           (backup_is_full(manifest) || manifest->number > 1) &&
           manifest->versions_offset >= BACKUP_MANIFEST_BYTES &&
           manifest->versions_offset <= manifest->size_bytes;
}

enum status backup_manifest_decode(struct slice bytes, struct backup_manifest *out,
                                   struct error *error) {
    if (!slice_has_prefix(bytes, MAGIC))
        return error_set(error, STATUS_CORRUPT, "damaged, or not a backup file");
    struct reader input = reader_of(slice_from(bytes, MAGIC.len));
    uint32_t version = get_u32le(&input);
    if (reader_ok(&input) && version != BACKUP_FORMAT_VERSION)
        return error_set(
            error, STATUS_UNSUPPORTED,
            "unknown format version %" PRIu32 ": written by a newer release, or damaged", version);
    out->id = get_u64le(&input);
    out->parent_id = get_u64le(&input);
    out->series_id = get_u64le(&input);
    out->number = get_u64le(&input);
    out->cluster_id = get_u64le(&input);
    out->feature_level = get_u64le(&input);
    out->after = get_u64le(&input);
    out->upto = get_u64le(&input);
    out->etcd_key_count = get_u64le(&input);
    out->version_count = get_u64le(&input);
    out->versions_offset = get_u64le(&input);
    out->size_bytes = get_u64le(&input);
    struct slice covered = slice_of(bytes.data, bytes.len - input.len);
    if (get_u64le(&input) != checksum64(covered, 0) || !reader_ok(&input) || !is_consistent(out))
        return error_set(error, STATUS_CORRUPT, "damaged manifest");
    return STATUS_OK;
}

void backup_block_encode(struct buf *out, struct slice plain, uint64_t seed) {
    size_t capacity = ZSTD_compressBound(plain.len);
    assert(plain.len > 0 && capacity <= BACKUP_BLOCK_MAX_BYTES - BACKUP_BLOCK_HEADER_BYTES);
    uint8_t *header = buf_extend(out, BACKUP_BLOCK_HEADER_BYTES + capacity);
    size_t stored = ZSTD_compress(header + BACKUP_BLOCK_HEADER_BYTES, capacity, plain.data,
                                  plain.len, COMPRESSION_LEVEL);
    assert(!ZSTD_isError(stored)); /* it fails only when memory runs out */
    out->len -= capacity - stored;
    store_u32le(header + STORED_SIZE_AT, (uint32_t)stored);
    store_u32le(header + PLAIN_SIZE_AT, (uint32_t)plain.len);
    struct slice block = slice_of(header, BACKUP_BLOCK_HEADER_BYTES + stored);
    store_u64le(header, checksum64(slice_from(block, CHECKSUM_BYTES), seed));
}

uint64_t backup_block_size(const uint8_t header[BACKUP_BLOCK_HEADER_BYTES]) {
    return BACKUP_BLOCK_HEADER_BYTES + (uint64_t)load_u32le(header + STORED_SIZE_AT);
}

bool backup_block_decode(struct slice block, uint64_t seed, struct buf *plain) {
    if (block.len < BACKUP_BLOCK_HEADER_BYTES || block.len != backup_block_size(block.data) ||
        load_u64le(block.data) != checksum64(slice_from(block, CHECKSUM_BYTES), seed))
        return false;
    size_t plain_bytes = load_u32le(block.data + PLAIN_SIZE_AT);
    if (plain_bytes == 0 || plain_bytes > BACKUP_BLOCK_MAX_BYTES) return false;
    struct slice frame = slice_from(block, BACKUP_BLOCK_HEADER_BYTES);
    buf_clear(plain);
    return ZSTD_decompress(buf_extend(plain, plain_bytes), plain_bytes, frame.data, frame.len) ==
           plain_bytes;
}

void backup_version_encode(struct buf *out, const struct backup_version *version) {
    put_bytes(out, version->key);
    put_varint(out, version->timestamp);
    put_u8(out, version->deleted);
    put_bytes(out, version->value);
}

bool backup_version_decode(struct reader *input, struct backup_version *out) {
    out->key = get_bytes(input);
    out->timestamp = get_varint(input);
    uint8_t deleted = get_u8(input);
    out->deleted = deleted == 1;
    out->value = get_bytes(input);
    return reader_ok(input) && out->key.len > 0 && deleted <= 1;
}

int backup_version_compare(const struct backup_version *a, const struct backup_version *b) {
    int order = slice_compare(a->key, b->key);
    return order != 0 ? order : (a->timestamp > b->timestamp) - (a->timestamp < b->timestamp);
}
