/* replica_offline.c - see the header. */
#include "replica_offline.h"

#include <inttypes.h>

#include "compressed_block.h"
#include "replica_internal.h"

static enum status visit_entry(uint64_t group, const struct raft_entry *entry, uint64_t index,
                               struct buf *stored, const struct replica_visitor *visitor,
                               struct error *error) {
    struct applied_entry applied = {.index = index, .term = entry->term};
    if (entry->size_bytes == 0) return STATUS_OK;
    /* The members in a CONFIGURATION entry precede the state machine's payload. */
    applied.payload = slice_from(buf_slice(stored), stored->len - entry->size_bytes);
    if (compressed_block_expand(&applied.payload, stored, error) != STATUS_OK) {
        (void)error_prefix(error, "group %" PRIu64 ": entry %" PRIu64, group, index);
        return STATUS_CORRUPT;
    }
    return visitor->on_entry(visitor->arg, &applied, error);
}

static enum status visit_entries(struct log_store *log, const struct group_state *state,
                                 const struct replica_visitor *visitor, struct replica_end *end,
                                 struct error *error) {
    size_t count;
    const struct raft_entry *entries = log_store_entries(log, state->group, &count);
    struct buf stored = BUF_INIT;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && end->index < state->log_start_index + count) {
        const struct raft_entry *entry = &entries[end->index - state->log_start_index];
        *end = (struct replica_end){end->index + 1, entry->term};
        buf_clear(&stored);
        status = log_store_read(log, state->group, end->index, &stored, error);
        if (status == STATUS_OK)
            status = visit_entry(state->group, entry, end->index, &stored, visitor, error);
    }
    buf_deinit(&stored);
    return status;
}

enum status replica_replay_offline(const struct replica_set_options *node, uint64_t group,
                                   const struct replica_visitor *visitor, struct replica_end *end,
                                   struct error *error) {
    const struct group_state *state = log_store_group(node->log, group);
    struct replica_set set = {.options = *node, .env = node->env};
    struct replica replica = {.set = &set, .group = group, .id = state ? state->replica : 0};
    TRY(replica_read_applied(&replica, false, &end->index, &end->term, error));
    if (!state) return STATUS_OK;
    if (state->snapshot_index > end->index) {
        TRY(replica_snapshot_visit(&replica, state->snapshot_index, visitor->on_snapshot,
                                   visitor->arg, error));
        *end = (struct replica_end){state->snapshot_index, state->snapshot_term};
    }
    /* Its first state comes from the parent's log. */
    if (end->index == 0 && state->parent != 0)
        *end = (struct replica_end){REPLICA_BIRTH_INDEX, REPLICA_BIRTH_TERM};
    if (end->index < state->log_start_index)
        return error_set(error, STATUS_CORRUPT,
                         "group %" PRIu64 ": the engine is at entry %" PRIu64
                         ", but the log starts after entry %" PRIu64,
                         group, end->index, state->log_start_index);
    return visit_entries(node->log, state, visitor, end, error);
}
