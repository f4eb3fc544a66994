/* backup_format.h - the bytes of a backup file. Pure.
 *
 *   file       manifest | blocks of etcd pages | blocks of versions
 *   manifest   "cairnbak" | format version (u32) | struct backup_manifest (u64 each) | checksum
 *   block      checksum | stored size (u32) | plain size (u32) | a zstd frame
 *   version    key (bytes) | timestamp (varint) | deleted (u8) | value (bytes)
 *
 * Integers are little-endian; the encodings are those of codec.h. An etcd block holds one EtcdPage.
 * Versions are sorted by key, then oldest first. In a full backup their timestamps are 0.
 *
 * If the cluster's clock has ever stepped, the first version has BACKUP_CLOCK_STEPS_KEY and the
 * steps so far (clock_steps.h). It is not restored.
 *
 * A block's checksum is seeded with the file's id and the block's offset, so a block is valid in
 * only one place. The manifest has the file's size, so every byte is covered. */
#ifndef CAIRN_BACKUP_FORMAT_H
#define CAIRN_BACKUP_FORMAT_H

#include "codec.h"
#include "hlc.h"

enum {
    BACKUP_FORMAT_VERSION = 1,
    BACKUP_MANIFEST_BYTES = 116,
    BACKUP_BLOCK_HEADER_BYTES = 16,
    BACKUP_BLOCK_MAX_BYTES = 32 * 1024 * 1024 /* stored, and plain */
};

/* Below every key of a cluster. */
#define BACKUP_CLOCK_STEPS_KEY SLICE_LITERAL("\0")

struct backup_manifest {
    uint64_t id;        /* random, not 0 */
    uint64_t parent_id; /* the backup that ends at `after`; 0: this is a full backup */
    uint64_t series_id; /* shared by the backups of a directory; names their GC hold */
    uint64_t number;    /* in the file's name */
    uint64_t cluster_id, feature_level;
    hlc_timestamp after, upto; /* the changes in (after, upto], or the snapshot at upto */
    uint64_t etcd_key_count, version_count;
    uint64_t versions_offset, size_bytes;
};

static inline bool backup_is_full(const struct backup_manifest *manifest) {
    return manifest->parent_id == 0;
}

struct backup_version {
    struct slice key, value;
    hlc_timestamp timestamp;
    bool deleted;
};

/* Encoders append. */
void backup_manifest_encode(struct buf *out, const struct backup_manifest *manifest);
/* Decodes the start of a file. CORRUPT: the manifest is damaged, or this is not a backup file.
 * UNSUPPORTED: the format version is unknown. */
enum status backup_manifest_decode(struct slice bytes, struct backup_manifest *out,
                                   struct error *error) MUST_CHECK;

void backup_block_encode(struct buf *out, struct slice plain, uint64_t seed);
/* The size of the whole block, according to its unverified header. */
uint64_t backup_block_size(const uint8_t header[BACKUP_BLOCK_HEADER_BYTES]);
/* Replaces the contents of `plain`. False if the block is damaged. */
bool backup_block_decode(struct slice block, uint64_t seed, struct buf *plain) MUST_CHECK;

void backup_version_encode(struct buf *out, const struct backup_version *version);
/* Borrows from the input. False if it is malformed. */
bool backup_version_decode(struct reader *input, struct backup_version *out) MUST_CHECK;
/* By key, then by timestamp. */
int backup_version_compare(const struct backup_version *a, const struct backup_version *b);

#endif
