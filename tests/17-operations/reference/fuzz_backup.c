/* fuzz_backup.c - reads the input as a manifest, as a block and as versions. Checksums are
 * repaired first, or no mutation would reach the code behind them. */
#include "fuzz_backup.h"

#include <stdlib.h>

#include "backup_format.h"

static size_t try_versions(struct slice bytes) {
    struct reader input = reader_of(bytes);
    size_t count = 0;
    for (struct backup_version first, second; backup_version_decode(&input, &first); count++) {
        struct buf encoded = BUF_INIT;
        backup_version_encode(&encoded, &first);
        struct reader again = reader_of(buf_slice(&encoded));
        if (!backup_version_decode(&again, &second) || !reader_done(&again) ||
            backup_version_compare(&first, &second) != 0 || first.deleted != second.deleted ||
            !slice_equal(first.value, second.value))
            abort();
        buf_deinit(&encoded);
    }
    return count;
}

static size_t try_manifest(struct slice input) {
    enum { CHECKSUM_AT = BACKUP_MANIFEST_BYTES - sizeof(uint64_t) };
    struct buf bytes = BUF_INIT, encoded = BUF_INIT;
    struct backup_manifest manifest;
    buf_append_slice(&bytes, input);
    if (bytes.len >= BACKUP_MANIFEST_BYTES)
        store_u64le(bytes.data + CHECKSUM_AT, checksum64(slice_of(bytes.data, CHECKSUM_AT), 0));
    bool valid = backup_manifest_decode(buf_slice(&bytes), &manifest, NULL) == STATUS_OK;
    if (valid) backup_manifest_encode(&encoded, &manifest);
    if (!slice_has_prefix(buf_slice(&bytes), buf_slice(&encoded))) abort();
    buf_deinit(&bytes);
    buf_deinit(&encoded);
    return valid;
}

static size_t try_block(struct slice input) {
    struct buf block = BUF_INIT, plain = BUF_INIT;
    buf_append_slice(&block, input);
    if (block.len >= BACKUP_BLOCK_HEADER_BYTES) {
        store_u32le(block.data + sizeof(uint64_t), (uint32_t)block.len - BACKUP_BLOCK_HEADER_BYTES);
        store_u64le(block.data, checksum64(slice_from(buf_slice(&block), sizeof(uint64_t)), 0));
    }
    size_t count =
        backup_block_decode(buf_slice(&block), 0, &plain) ? 1 + try_versions(buf_slice(&plain)) : 0;
    if (input.len > 0) {
        buf_clear(&block);
        backup_block_encode(&block, input, 1);
        if (!backup_block_decode(buf_slice(&block), 1, &plain) ||
            !slice_equal(input, buf_slice(&plain)) ||
            backup_block_decode(buf_slice(&block), 2, &plain))
            abort();
    }
    buf_deinit(&block);
    buf_deinit(&plain);
    return count;
}

size_t fuzz_backup(struct slice input) {
    return try_manifest(input) + try_block(input) + try_versions(input);
}

#ifdef CAIRN_LIBFUZZER
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    (void)fuzz_backup(slice_of(data, size));
    return 0;
}
#endif
