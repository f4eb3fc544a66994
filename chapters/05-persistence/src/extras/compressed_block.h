/* compressed_block.h - the format of a compressed log entry or prepared transaction.
 *
 * Sorted versions repeat their key's prefix and their timestamp, so LZ4 shrinks them to a fraction.
 * A block stands in place of the original bytes, which must not begin with a zero byte. Neither a
 * protobuf message nor the head of one (rpc_pack_head) does, unless that head is empty.
 *
 *   u8      0
 *   u32le   the size of the original
 *   u64le   its checksum
 *           the original, in LZ4's block format
 *
 * Blocks belong to feature level 10. */
#ifndef CAIRN_COMPRESSED_BLOCK_H
#define CAIRN_COMPRESSED_BLOCK_H

#include "buf.h"
#include "env.h"
#include "feature_level.h"

/* Less is not worth compressing, and more would hold the loop for too long. */
enum { COMPRESSED_ORIGINAL_MIN = 64 * 1024, COMPRESSED_ORIGINAL_MAX = 8 * 1024 * 1024 };

/* Appends a block to `out` and returns true if the level is active, the original's size is within
 * the limits, and the block is smaller by an eighth. Otherwise appends nothing. On the loop. */
bool compressed_block_append(const struct env *env, const struct feature_gate *features,
                             struct slice original, struct buf *out) MUST_CHECK;

/* These take either a block or an original, on any thread. */

/* The size of the original. For a malformed block it is a guess, but at least `bytes.len`. */
size_t compressed_block_original_bytes(struct slice bytes);
/* If *bytes is a block, replaces the contents of `storage` by the original, and points *bytes at
 * that. The block may lie in `storage`. CORRUPT: it is damaged, and nothing has changed. */
enum status compressed_block_expand(struct slice *bytes, struct buf *storage,
                                    struct error *error) MUST_CHECK;

#endif
