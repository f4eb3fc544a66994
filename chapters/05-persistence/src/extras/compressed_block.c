/* compressed_block.c - see the header. */
#include "compressed_block.h"

#include <assert.h>
#include <lz4.h>

#include "codec.h"
#include "threshold.h"

enum { SIZE_OFFSET = 1, CHECKSUM_OFFSET = 5, HEADER_BYTES = 13 };

static bool is_block(struct slice bytes) { return bytes.len > 0 && bytes.data[0] == 0; }

bool compressed_block_append(const struct env *env, const struct feature_gate *features,
                             struct slice original, struct buf *out) {
    assert(!is_block(original));
    size_t limit_bytes = original.len - original.len / 8;
    if (original.len < threshold_value(env, THRESHOLD_COMPRESSED_BYTES, COMPRESSED_ORIGINAL_MIN) ||
        original.len > COMPRESSED_ORIGINAL_MAX || limit_bytes <= HEADER_BYTES ||
        !feature_enabled(features, FEATURE_LEVEL_10))
        return false;
    buf_reserve(out, limit_bytes);
    uint8_t *block = out->data + out->len;
    int size_bytes = LZ4_compress_default((const char *)original.data, (char *)block + HEADER_BYTES,
                                          (int)original.len, (int)(limit_bytes - HEADER_BYTES));
    if (size_bytes <= 0) return false;
    block[0] = 0;
    store_u32le(block + SIZE_OFFSET, (uint32_t)original.len);
    store_u64le(block + CHECKSUM_OFFSET, checksum64(original, 0));
    out->len += HEADER_BYTES + (size_t)size_bytes;
    threshold_note(env, THRESHOLD_COMPRESSED_BYTES);
    return true;
}

size_t compressed_block_original_bytes(struct slice bytes) {
    if (!is_block(bytes) || bytes.len < HEADER_BYTES) return bytes.len;
    size_t size_bytes = load_u32le(bytes.data + SIZE_OFFSET);
    return size_bytes > bytes.len && size_bytes <= COMPRESSED_ORIGINAL_MAX ? size_bytes : bytes.len;
}

static bool decompress(struct slice block, struct buf *original) {
    size_t size_bytes = compressed_block_original_bytes(block);
    if (size_bytes == block.len) return false; /* the header is cut short, or its size is wrong */
    int found_bytes = LZ4_decompress_safe((const char *)block.data + HEADER_BYTES,
                                          (char *)buf_extend(original, size_bytes),
                                          (int)(block.len - HEADER_BYTES), (int)size_bytes);
    return found_bytes == (int)size_bytes &&
           checksum64(buf_slice(original), 0) == load_u64le(block.data + CHECKSUM_OFFSET);
}

enum status compressed_block_expand(struct slice *bytes, struct buf *storage, struct error *error) {
    if (!is_block(*bytes)) return STATUS_OK;
    struct buf original = BUF_INIT;
    bool is_intact = decompress(*bytes, &original);
    if (is_intact) {
        buf_swap(storage, &original);
        *bytes = buf_slice(storage);
    }
    buf_deinit(&original);
    return is_intact ? STATUS_OK : error_set(error, STATUS_CORRUPT, "compressed data is damaged");
}
