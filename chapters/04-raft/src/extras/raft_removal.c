/* raft_removal.c - who is listened to when members come and go, and how a replica learns that it
 * has gone (Thesis 4.1, 4.2.2, 4.2.3).
 *
 *            its removal is committed, and it leads          its heir is asked, or it stops leading
 *   MEMBER ------------------------------------------> LEAVING ---------------------------> GONE
 *      |                                                                                     ^
 *      +---------------- its removal is committed, or it is told so -------------------------+
 *
 * Our configuration may be older than the sender's, so we answer a leader or a candidate that we do
 * not know, and we vote although we think that we are a learner. Answers count only from the very
 * replica that is our peer.
 *
 * The leader tells a member once that it is removed. One that misses this hears no leader any more
 * and speaks up: a voter asks for votes, a learner sends an INQUIRY. Any member with proof answers
 * REMOVED and takes no other notice of it, so it raises no term and wakes no group.
 *
 * Invariants, after those of raft_membership.c
 *  4. A replica is GONE only if a committed configuration has removed it.
 *  5. Nothing that a replica said or was sent counts for a later replica on its node. */
#include "raft_internal.h"

/* ---- going ---------------------------------------------------------------------------------- */

static void go(struct raft *raft, uint64_t told_by) {
    if (told_by != 0)
        raft_tell(raft, RAFT_HEARS_OF_ITS_REMOVAL, told_by, 0, 0);
    else
        raft_tell(raft, RAFT_IS_REMOVED, 0, 0, 0);
    raft_become_follower(raft, raft->term, 0);
    raft->members.standing = RAFT_GONE;
    raft->sleep.state = RAFT_AWAKE;
    raft->election_deadline_ns = UINT64_MAX;
}

static bool proves_removal(const struct raft *raft, uint64_t node, uint64_t replica) {
    return raft_configuration_has_removed(raft_settled_configuration(raft), node, replica);
}

void raft_notice_removal(struct raft *raft) {
    if (raft->members.standing != RAFT_MEMBER) return;
    if (!proves_removal(raft, raft->node_id, raft->members.replica_id)) return;
    if (raft->role == RAFT_LEADER)
        raft->members.standing = RAFT_LEAVING;
    else
        go(raft, 0);
}

/* The voter that has most of our log. */
static uint64_t choose_heir(const struct raft *raft) {
    const struct progress *best = NULL;
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        const struct progress *peer = &raft->quorum.peers[i];
        if (raft_may_inherit(peer) && (!best || peer->match > best->match)) best = peer;
    }
    return best ? best->node : 0;
}

void raft_go_on_leaving(struct raft *raft, struct raft_update *update) {
    if (raft->role == RAFT_LEADER && raft_heir(raft) != 0) return;
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER, .node = choose_heir(raft)};
    if (raft_on_transfer(raft, &transfer, update) != STATUS_OK) go(raft, 0);
}

/* We do not wait to be unseated: the heir no longer counts us among those whom it asks. If the
 * transfer has failed, the others elect a leader when they miss us. */
void raft_resign_if_removed(struct raft *raft, struct raft_update *update) {
    if (raft->members.standing != RAFT_LEAVING) return;
    if (raft_heir(raft) != 0 && !raft->transfer.asked) return;
    go(raft, 0);
    raft_fail_reads(raft, update);
    update->deadline_ns = UINT64_MAX;
}

/* ---- telling -------------------------------------------------------------------------------- */

/* This and INQUIRY are marked as refusals, the only messages that may be sent in term 0. */
static void post_removed(struct raft *raft, uint64_t node, uint64_t replica,
                         struct raft_update *update) {
    raft_tell(raft, RAFT_TELLS_OF_REMOVAL, node, 0, 0);
    struct raft_message *message = raft_post(raft, update, RAFT_MESSAGE_REMOVED, node);
    message->to_replica = replica;
    message->reject = true;
}

void raft_dismiss_peers(struct raft *raft, struct raft_update *update) {
    if (raft->role != RAFT_LEADER) return;
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        const struct progress *peer = &raft->quorum.peers[i];
        if (proves_removal(raft, peer->node, peer->replica))
            post_removed(raft, peer->node, peer->replica, update);
    }
}

enum status raft_on_removed(struct raft *raft, const struct raft_message *message,
                            struct raft_update *update) {
    (void)update;
    if (raft_members_are_fixed(raft) || message->to_replica == 0) return STATUS_INVALID;
    go(raft, message->from);
    return STATUS_OK;
}

/* ---- those who do not stand ----------------------------------------------------------------- */

/* A replica that has only just joined may know nobody but the leader that it last heard. */
static void inquire(struct raft *raft, struct raft_update *update) {
    raft_tell(raft, RAFT_INQUIRES, 0, 0, raft_silence_ms(raft));
    for (size_t i = 0; i < raft->quorum.peer_count; i++)
        raft_post(raft, update, RAFT_MESSAGE_INQUIRY, raft->quorum.peers[i].node)->reject = true;
    if (raft->heard_from != 0 && !raft_quorum_peer(&raft->quorum, raft->heard_from))
        raft_post(raft, update, RAFT_MESSAGE_INQUIRY, raft->heard_from)->reject = true;
}

bool raft_tick_without_vote(struct raft *raft, const struct raft_event *event,
                            struct raft_update *update) {
    (void)event;
    if (raft->members.standing == RAFT_GONE) return true;
    if (raft->role == RAFT_LEADER || raft_may_stand(raft)) return false;
    if (raft->now_ns < raft->election_deadline_ns) return true;
    raft_become_follower(raft, raft->term, 0);
    raft_reset_election_deadline(raft);
    inquire(raft, update);
    return true;
}

bool raft_declines_to_stand(struct raft *raft, const struct raft_message *message,
                            struct raft_update *update) {
    (void)message, (void)update;
    return !raft_may_stand(raft);
}

/* The sender is a member, for all we know. If we slept, it has woken us, and will hear from its
 * leader. */
enum status raft_on_inquiry(struct raft *raft, const struct raft_message *message,
                            struct raft_update *update) {
    (void)message, (void)update;
    return raft_members_are_fixed(raft) ? STATUS_INVALID : STATUS_OK;
}

/* ---- who is listened to --------------------------------------------------------------------- */

static bool is_answer(const struct raft_message *message) {
    return message->type == RAFT_MESSAGE_APPEND_REPLY || message->type == RAFT_MESSAGE_VOTE_REPLY ||
           message->type == RAFT_MESSAGE_PRE_VOTE_REPLY ||
           message->type == RAFT_MESSAGE_SLEEP_REPLY;
}

/* A leader that is removed is still followed, until it has handed over. */
static bool is_from_leader(const struct raft *raft, const struct raft_message *message) {
    return message->term >= raft->term &&
           (message->type == RAFT_MESSAGE_APPEND || message->type == RAFT_MESSAGE_SNAPSHOT ||
            message->type == RAFT_MESSAGE_TIMEOUT_NOW);
}

static bool is_malformed(struct raft *raft, const struct raft_message *message) {
    if (message->to != raft->node_id || message->from == raft->node_id) return true;
    if (raft_members_are_fixed(raft)) {
        if (!raft_quorum_peer(&raft->quorum, message->from) || message->change_count > 0)
            return true;
    } else if (message->from == 0 || message->from_replica == 0) {
        return true;
    }
    return message->type == RAFT_MESSAGE_APPEND &&
           !raft_changes_fit(message->entries, message->entry_count, message->first_index,
                             message->changes, message->change_count);
}

/* Nobody addresses a replica before it is committed as a member, and a node holds only one. So a
 * message for a later replica here proves that we were removed. */
static bool is_for_us(struct raft *raft, const struct raft_message *message) {
    if (raft->members.standing == RAFT_GONE) return false;
    if (message->to_replica > raft->members.replica_id) go(raft, message->from);
    return message->to_replica == 0 || message->to_replica == raft->members.replica_id;
}

enum raft_admission raft_admit(struct raft *raft, const struct raft_message *message,
                               struct raft_update *update) {
    if (is_malformed(raft, message)) return RAFT_MALFORMED;
    if (raft_members_are_fixed(raft)) return RAFT_ADMITTED;
    if (!is_for_us(raft, message)) return RAFT_TURNED_AWAY;
    const struct progress *peer = raft_quorum_peer(&raft->quorum, message->from);
    if (peer && peer->replica == message->from_replica) return RAFT_ADMITTED;
    if (message->type == RAFT_MESSAGE_REMOVED || is_from_leader(raft, message))
        return RAFT_ADMITTED;
    if (proves_removal(raft, message->from, message->from_replica)) {
        post_removed(raft, message->from, message->from_replica, update);
        return RAFT_TURNED_AWAY;
    }
    return is_answer(message) ? RAFT_TURNED_AWAY : RAFT_ADMITTED;
}

bool raft_snapshot_was_for_another(struct raft *raft, const struct raft_event *event,
                                   struct raft_update *update) {
    (void)update;
    const struct progress *peer = raft_quorum_peer(&raft->quorum, event->node);
    return peer && event->replica != 0 && event->replica != peer->replica;
}

/* An answer goes to the replica that asked, whichever we know on its node. */
static uint64_t addressee(struct raft *raft, const struct raft_message *message,
                          const struct raft_message *cause) {
    if (cause && cause->from == message->to) return cause->from_replica;
    const struct progress *peer = raft_quorum_peer(&raft->quorum, message->to);
    return peer ? peer->replica : 0;
}

void raft_address(struct raft *raft, const struct raft_message *cause, size_t first,
                  struct raft_update *update) {
    if (raft_members_are_fixed(raft)) return;
    for (size_t i = first; i < update->message_count; i++) {
        struct raft_message *message = &update->messages[i].message;
        message->from_replica = raft->members.replica_id;
        if (message->to_replica == 0) message->to_replica = addressee(raft, message, cause);
        if (message->entry_count > 0) raft_attach_changes(raft, message);
    }
}
