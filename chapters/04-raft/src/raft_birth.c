/* raft_birth.c - a group that begins with a leader, and what follows from an entry that another
 * group has grown out of.
 *
 * A range that is split has a group already, whose members all have the same data at the same
 * entry. The group of its new half can begin where they are: in term 1, with a log that starts
 * behind entry 1, which stands for that data. Nobody is asked for a vote in term 1, because whoever
 * stands begins a later one. So one member may lead it without an election, and no client notices
 * that there is a new group.
 *
 * A member that was away is born late, and if the leader has died meanwhile the group may be
 * waiting for its vote. That must not cost an election timeout: this group's log may hold the next
 * split, whose group waits in turn. So the newborn may vote at once, and a pre-candidate asks it at
 * once.
 *
 * Invariants
 *  1. At most one member is ever told to lead from birth, once. After a restart it is a follower
 *     like the others: it may have sent entries of term 1 that it does not remember.
 *  2. The birth entry is committed: every member has the data or can get it by a snapshot. */
#include <assert.h>

#include "raft_internal.h"

/* The members come one by one, as they learn of the split. The leader's first appends may have been
 * too early for the others, so that each says when it is there. */
static void say_that_we_are_here(struct raft *raft, struct raft_update *update) {
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        struct raft_message *message =
            raft_post(raft, update, RAFT_MESSAGE_APPEND_REPLY, raft->quorum.peers[i].node);
        message->match_index = raft->log.start_index;
    }
}

/* A leader counts the newborn's word as an answer. To a pre-candidate it means one more voter. */
bool raft_hear_newborn(struct raft *raft, const struct raft_message *message,
                       struct raft_update *update) {
    (void)update;
    bool is_newborn = !message->reject && message->log_index == 0;
    if (is_newborn && raft->role == RAFT_PRE_CANDIDATE) raft->election_deadline_ns = raft->now_ns;
    return false;
}

/* raft_step sees a new leader, and lets it begin. Only before the node's start can we have promised
 * anything (raft_pre_vote.c): a crash may have made it forget that we were born. */
enum status raft_on_born(struct raft *raft, const struct raft_event *event,
                         struct raft_update *update) {
    assert(raft->role == RAFT_FOLLOWER && raft->vote == 0 && raft->log.count == 0);
    assert(raft->term == raft->log.start_term && raft->commit == raft->log.start_index);
    assert(event->uptime_ns <= raft->now_ns);
    raft->heard_ns = raft->now_ns - event->uptime_ns;
    if (event->ok) {
        raft->role = RAFT_LEADER;
        raft->leader = raft->vote = raft->node_id;
        raft_tell(raft, RAFT_LEADS, 0, 0, 0);
    } else {
        say_that_we_are_here(raft, update);
    }
    return STATUS_OK;
}

/* A group that grew out of an entry proves that it was committed, also to a node that has restarted
 * and hears of no leader. A leader tells the others at once: they are needed in the new group. */
enum status raft_on_committed(struct raft *raft, const struct raft_event *event,
                              struct raft_update *update) {
    (void)update;
    raft_learn_commit(raft, event->index, raft_log_last(&raft->log));
    raft->commit_due_ns = raft->now_ns;
    return STATUS_OK;
}
