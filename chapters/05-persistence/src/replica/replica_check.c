/* replica_check.c - the rules that hold between two turns of the loop, one function for each. */
#include "replica_check.h"

#include <inttypes.h>

#include "replica_internal.h"

#define BROKEN(...) error_set(error, STATUS_CORRUPT, __VA_ARGS__)

static enum status check_completions(const struct replica_set *set, struct error *error) {
    uint64_t synced = log_store_synced(set->options.log);
    struct persist_ticket *const *link = &set->tickets;
    for (; *link != NULL; link = &(*link)->next)
        if ((*link)->position < synced)
            return BROKEN("a completion still waits although its record is synced: one sync must "
                          "run all the completions that it covers");
    if (link != set->tickets_tail)
        return BROKEN("tickets_tail does not point to the final link of the queue, so the next "
                      "completion would be lost");
    return STATUS_OK;
}

/* Invariant 1. */
static enum status check_log(const struct replica *replica, struct error *error) {
    const struct log_store *log = replica->set->options.log;
    struct raft_status core = raft_status(replica->raft);
    uint64_t start = log_store_group(log, replica->group)->log_start_index;
    uint64_t synced = log_store_last_before(log, replica->group, log_store_synced(log));
    if (replica->installing) return STATUS_OK;
    if (core.persisted > synced)
        return BROKEN("the core was told that entry %" PRIu64 " is durable, but the log is synced "
                      "only up to entry %" PRIu64,
                      core.persisted, synced);
    /* The core alone drops entry 1 so that an empty member gets a snapshot (replica_birth.c). */
    if (start == 0 && core.first_index == 2) return STATUS_OK;
    if (core.first_index != start + 1)
        return BROKEN("the core's log starts at entry %" PRIu64 ", but the log store's at %" PRIu64,
                      core.first_index, start + 1);
    return STATUS_OK;
}

/* Invariant 2. An engine that cannot be read breaks no rule, here and below. */
static enum status check_applied(const struct replica *replica, struct error *error) {
    uint64_t index, term;
    if (replica->set->batch_pending || !replica_apply_is_idle(replica) ||
        replica_read_applied(replica, false, &index, &term, NULL) != STATUS_OK)
        return STATUS_OK;
    if (index != replica->applied || term != replica->applied_term)
        return BROKEN("the engine has the effects of entry %" PRIu64 " of term %" PRIu64
                      ", but its applied index says entry %" PRIu64 " of term %" PRIu64,
                      replica->applied, replica->applied_term, index, term);
    if (index > raft_status(replica->raft).persisted)
        return BROKEN("entry %" PRIu64 " is applied before it is durable in the log", index);
    return STATUS_OK;
}

/* Invariants 3 and 4: a crash now would leave enough to rebuild the engine. */
static enum status check_recoverable(const struct replica *replica, struct error *error) {
    const struct group_state *state = log_store_group(replica->set->options.log, replica->group);
    uint64_t flushed, term;
    char path[STAGED_PATH_MAX];
    if (replica_read_applied(replica, true, &flushed, &term, NULL) != STATUS_OK) return STATUS_OK;
    if (state->log_start_index <= flushed) return STATUS_OK;
    if (state->snapshot_index == 0 && state->log_start_index == REPLICA_BIRTH_INDEX &&
        state->parent != 0)
        return STATUS_OK; /* the parent's log has its data */
    if (state->log_start_index > state->snapshot_index)
        return BROKEN("the log is compacted up to entry %" PRIu64 ", but the engine has flushed "
                      "only up to entry %" PRIu64,
                      state->log_start_index, flushed);
    replica_staged_path(replica, state->snapshot_index, "snapshot", path);
    if (!env_file_exists(replica->set->env, path))
        return BROKEN("the file of the snapshot up to entry %" PRIu64 " is gone, but the engine "
                      "has flushed only up to entry %" PRIu64,
                      state->snapshot_index, flushed);
    return STATUS_OK;
}

static enum status check_proposals(const struct replica *replica, struct error *error) {
    uint64_t bytes = 0;
    struct proposal *const *link = &replica->proposals;
    for (; *link != NULL; link = &(*link)->next) {
        if ((*link)->index <= replica->applied)
            return BROKEN("entry %" PRIu64 " is applied, but its proposal is still pending",
                          (*link)->index);
        bytes += (*link)->payload.len;
    }
    if (link != replica->proposals_tail)
        return BROKEN("proposals_tail does not point to the final link of the list, so the next "
                      "proposal would be lost");
    if (bytes != replica->proposal_bytes || bytes > replica->set->proposal_bytes)
        return BROKEN("proposal_bytes is not the total size of the pending proposals");
    return STATUS_OK;
}

enum status replica_check_invariants(const struct replica *replica, struct error *error) {
    if (replica->fate != REPLICA_MEMBER) return STATUS_OK; /* its data may be partly deleted */
    TRY(check_completions(replica->set, error));
    TRY(check_log(replica, error));
    TRY(check_applied(replica, error));
    TRY(check_recoverable(replica, error));
    return check_proposals(replica, error);
}
