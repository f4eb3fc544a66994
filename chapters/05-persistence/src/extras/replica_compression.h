/* replica_compression.h - compresses large log entries (compressed_block.h).
 *
 * The leader compresses a payload when it is proposed, and every replica expands it to apply it. In
 * between it is sent, cached, logged and synced in its small form. State machines never see that.
 *
 * Limits on the disk, the network and the cache count the bytes that are really there. Those that
 * stand for the work of applying count the original bytes: the quota of proposals, the interval
 * between flushes, a follower's backlog, and the grace after a large entry.
 *
 * On the loop. */
#ifndef CAIRN_REPLICA_COMPRESSION_H
#define CAIRN_REPLICA_COMPRESSION_H

#include "buf.h"
#include "metrics.h"
#include "replicator.h"

struct replica;
struct replica_set;

struct entry_compression {
    bool is_enabled;
    uint64_t saved_bytes; /* in the entries that were applied since the start */
    struct counter *saved_total;
};

/* Call it before a group is opened. No state machine's payload may begin with a zero byte. */
void replica_compression_enable(struct replica_set *set);

/* The form in which the proposal enters the log. It lies in the proposal or in `storage`. */
struct slice replica_compress(const struct replica_set *set, const struct proposal *proposal,
                              struct buf *storage);
/* Call it with each payload that is added to the replica's log. */
void replica_compression_note_stored(struct replica *replica, struct slice payload);
/* As compressed_block_expand, for the entry that is being applied. */
enum status replica_expand(struct replica *replica, struct applied_entry *entry,
                           struct buf *storage, struct error *error) MUST_CHECK;
/* Where the log would end if the entries that were applied since the start were not compressed. */
uint64_t replica_set_uncompressed_log_end(const struct replica_set *set);

#endif
