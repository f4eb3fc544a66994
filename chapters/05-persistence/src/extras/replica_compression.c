/* replica_compression.c - see the header. */
#include "compressed_block.h"
#include "replica_internal.h"

void replica_compression_enable(struct replica_set *set) {
    set->compression.is_enabled = true;
    set->compression.saved_total =
        metrics_counter(set->options.metrics, "cairn_raft_compression_saved_bytes_total",
                        "Bytes by which compression shortened the log entries applied here.");
}

struct slice replica_compress(const struct replica_set *set, const struct proposal *proposal,
                              struct buf *storage) {
    bool is_compressed = set->compression.is_enabled && proposal->members == NULL &&
                         compressed_block_append(set->env, log_store_features(set->options.log),
                                                 proposal->payload, storage);
    return is_compressed ? buf_slice(storage) : proposal->payload;
}

void replica_compression_note_stored(struct replica *replica, struct slice payload) {
    if (replica->set->compression.is_enabled)
        replica->unapplied_saved_bytes += compressed_block_original_bytes(payload) - payload.len;
}

/* The count lacks the entries that were in the log at the start, and includes those that a new
 * leader or a snapshot has replaced. It is right again once the replica has caught up. */
static void note_applied(struct replica *replica, uint64_t index, uint64_t saved_bytes) {
    if (replica->unapplied_saved_bytes <= saved_bytes ||
        index == raft_status(replica->raft).last_index)
        replica->unapplied_saved_bytes = 0;
    else
        replica->unapplied_saved_bytes -= saved_bytes;
}

enum status replica_expand(struct replica *replica, struct applied_entry *entry,
                           struct buf *storage, struct error *error) {
    struct entry_compression *compression = &replica->set->compression;
    if (!compression->is_enabled) return STATUS_OK;
    size_t stored_bytes = entry->payload.len;
    TRY(compressed_block_expand(&entry->payload, storage, error));
    uint64_t saved_bytes = entry->payload.len - stored_bytes;
    note_applied(replica, entry->index, saved_bytes);
    compression->saved_bytes += saved_bytes;
    counter_add(compression->saved_total, saved_bytes);
    return STATUS_OK;
}

uint64_t replica_set_uncompressed_log_end(const struct replica_set *set) {
    return log_store_end(set->options.log) + set->compression.saved_bytes;
}
