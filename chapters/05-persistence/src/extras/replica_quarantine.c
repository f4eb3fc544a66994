/* replica_quarantine.c - see the header. */
#include <assert.h>

#include "replica_internal.h"

/* A leader steps down or resumes at the end of a turn. */
static void recheck_leadership(struct replica *replica) {
    replica_touch(replica);
    env_post(replica->set->env, &replica->set->again_task);
}

void replica_set_quarantine(struct replica *replica, const uint64_t *nodes, size_t count) {
    assert(count <= RAFT_MAX_VOTERS);
    if (count > 0) recheck_leadership(replica);
    memcpy(replica->quarantine.nodes, nodes, count * sizeof(*nodes));
    replica->quarantine.count = count;
}

bool replica_is_quarantined(const struct replica *replica, uint64_t node) {
    const struct quarantine *quarantine = &replica->quarantine;
    for (size_t i = 0; i < quarantine->count; i++)
        if (quarantine->nodes[i] == node)
            return node != quarantine->forced_node ||
                   raft_status(replica->raft).term != quarantine->forced_term;
    return false;
}

void replica_force_leader(struct replica *replica, uint64_t node) {
    if (!replica_is_quarantined(replica, node)) return;
    struct raft_status status = raft_status(replica->raft);
    bool awaits_election = node == replica->set->options.node_id && status.role != RAFT_LEADER &&
                           status.role != RAFT_CANDIDATE;
    replica->quarantine.forced_node = node;
    replica->quarantine.forced_term = status.term + awaits_election;
    recheck_leadership(replica);
}

/* A state machine leads at most once in a term: entries of its first leadership might still be
 * unapplied, and it has dropped their latches. */
static bool may_serve(const struct replica *replica) {
    bool has_stepped_down =
        !replica->leads && replica->leads_term == raft_status(replica->raft).term;
    return !has_stepped_down && !replica_is_quarantined(replica, replica->set->options.node_id);
}

bool replica_serves_or_transfers(struct replica *replica) {
    if (may_serve(replica)) return true;
    struct raft_status status = raft_status(replica->raft);
    if (status.heir != 0) return false;
    uint64_t heir = replica_next_heir(replica, replica->quarantine.transfers++);
    if (heir == 0 && !status.asleep) return false;
    /* Without a target it stays awake, so that it looks again after each heartbeat. */
    struct raft_event event = {.type = heir != 0 ? RAFT_EVENT_TRANSFER : RAFT_EVENT_WAKE,
                               .node = heir};
    if (replica_step(replica, &event, NULL) == STATUS_OK) recheck_leadership(replica);
    return false;
}
