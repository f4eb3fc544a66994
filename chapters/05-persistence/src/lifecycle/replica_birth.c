/* replica_birth.c - groups that come while the node runs: one grows out of another, or a leader
 * brings a snapshot of one that is not here.
 *
 * The first kind needs no message. Every member applies the entry that makes the new group, and so
 * has its data already. What connects the two groups from then on is that entry: in the parent's
 * log, committed for certain, and needed until the engine has flushed it, because after a crash it
 * is applied again to bring the new group's data back.
 *
 * Whoever was away while the parent's log was cut behind that entry never sees it. Then the new
 * group's leader gets no answer from there, until a heartbeat tells it why. If the group has no
 * leader, it may need that node's vote to get one. So a candidate introduces the group there, as a
 * snapshot's first chunk would, and the empty replica votes.
 *
 * A node that joins a group as a learner is such a stranger, too, and may even be given a vote
 * before it has anything. Either way its replica id is committed before the node hears of it, and a
 * tombstone admits only a higher one. So an empty replica has never promised anything under its id,
 * and may vote. It must not lead, and it must not take the log from its first entry on: only a
 * snapshot fits the group as it is now. */
#include <assert.h>
#include <inttypes.h>

#include "raft_message.pb-c.h"
#include "replica_internal.h"
#include "rpc.h"

/* ---- out of another group -------------------------------------------------------------------- */

void replica_put_birth(uint64_t group, struct write_batch *batch) {
    replica_put_applied(group, REPLICA_BIRTH_INDEX, REPLICA_BIRTH_TERM, batch);
}

void replica_begin(struct replica *replica, bool leads) {
    uint64_t uptime_ns = env_now_ns(replica->set->env) - replica->set->started_ns;
    struct raft_event event = {.type = RAFT_EVENT_BORN, .ok = leads, .uptime_ns = uptime_ns};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    replica_check_leadership(replica); /* clients are waiting */
}

void replica_note_offspring(struct replica *replica, uint64_t index) {
    if (index > replica->offspring_index) replica->offspring_index = index;
    struct raft_event event = {.type = RAFT_EVENT_COMMITTED, .index = index};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
}

/* What is on its way into the engine may be such an entry, too. */
bool replica_needs_log(struct replica *replica) {
    struct replica_set *set = replica->set;
    struct error error;
    uint64_t index, term;
    if (replica->collected != replica->applied) return true;
    if (replica->offspring_index == 0) return false;
    if (replica_read_applied(replica, true, &index, &term, &error) != STATUS_OK) {
        env_fatal(set->env, "cannot read what is flushed: %s", error.message);
        return true;
    }
    if (index >= replica->offspring_index) {
        replica->offspring_index = 0;
        return false;
    }
    set->flush_wanted = true;
    replica_set_maybe_flush(set);
    return true;
}

/* ---- by a snapshot --------------------------------------------------------------------------- */

void replica_set_on_stranger(struct replica_set *set, replica_stranger on_stranger, void *arg) {
    set->on_stranger = on_stranger;
    set->on_stranger_arg = arg;
}

/* A live group that is not open waits for its parent, or is being destroyed. */
static bool may_come(const struct replica_set *set, uint64_t group, uint64_t replica) {
    const struct group_state *state = log_store_group(set->options.log, group);
    return set->on_stranger &&
           (!state || (state->standing != GROUP_LIVE && state->replica < replica));
}

/* Entries may merely come too early: the entry that makes the group is on its way to us. Heartbeats
 * come later. One is refused, in its own term, as by a replica that awaits a snapshot; but we keep
 * nothing of it, and promise nothing. A candidate is refused in term 0, which no member with data
 * is in. */
void replica_meet_stranger(struct replica_set *set, const struct raft_wire_message *wire) {
    const struct raft_message *message = &wire->message;
    bool heartbeat = message->type == RAFT_MESSAGE_APPEND && message->entry_count == 0;
    bool candidate = message->type == RAFT_MESSAGE_PRE_VOTE;
    if (!(heartbeat || candidate) || !may_come(set, wire->group, message->to_replica)) return;
    struct raft_message reply = {.type = RAFT_MESSAGE_PRE_VOTE_REPLY,
                                 .from = message->to,
                                 .to = message->from,
                                 .from_replica = message->to_replica,
                                 .to_replica = message->from_replica,
                                 .reject = true};
    if (heartbeat) {
        reply.type = RAFT_MESSAGE_APPEND_REPLY;
        reply.term = message->term;
        reply.log_index = message->log_index;
    }
    replica_set_send(set, wire->group, &reply);
}

enum status replica_admit_stranger(struct replica_set *set, const struct group_state *state,
                                   struct error *error) {
    uint64_t group = state->group;
    const struct group_state *known = log_store_group(set->options.log, group);
    if (known && known->standing == GROUP_LIVE)
        return error_set(error, STATUS_BUSY, "group %" PRIu64 " is not open", group);
    const struct raft_member *own =
        raft_configuration_find(&state->configuration, set->options.node_id);
    if (!own || own->replica != state->replica || !may_come(set, group, state->replica))
        return error_set(error, STATUS_NOT_FOUND, "no group %" PRIu64 " here", group);
    if (!log_store_may_create(set->options.log, group, state->replica) ||
        replica_set_erases_unborn(set)) {
        replica_set_ask_for_flush(set);
        return error_set(error, STATUS_BUSY, "group %" PRIu64 " waits for an erasure", group);
    }
    return set->on_stranger(set->on_stranger_arg, state, error);
}

/* ---- while it is empty ---------------------------------------------------------------------- */

static bool holds_span(const struct replica *replica, struct slice start, struct slice end) {
    for (size_t i = 0; i < replica->data_count; i++) {
        struct slice own_end = buf_slice(&replica->data[i].end);
        if (slice_compare(buf_slice(&replica->data[i].start), start) <= 0 &&
            (own_end.len == 0 || (end.len > 0 && slice_compare(end, own_end) <= 0)))
            return true;
    }
    return false;
}

/* The replica may have been made on the word of a member that is further ahead than the sender.
 * Then the snapshot has keys that belong to the group's offspring here. Or the group has grown, and
 * we have missed that. Only the owner can tell. */
enum status replica_check_keys(const struct replica *replica, struct slice purpose,
                               struct slice spans, struct error *error) {
    struct snapshot_offer offer = {.purpose = purpose};
    struct write_op span;
    TRY(write_batch_validate(spans, NULL, error));
    while (write_batch_next(&spans, &span))
        if (!holds_span(replica, span.key, span.value)) offer.has_other_keys = true;
    bool takes = replica->takes_snapshot
                     ? replica->takes_snapshot(replica->takes_snapshot_arg, &offer)
                     : !offer.has_other_keys;
    if (takes) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "group %" PRIu64 " cannot replace these keys now",
                     replica->group);
}

bool replica_empty_may_hear(const struct raft_message *message) {
    bool from_the_start = message->log_index == 0 && message->entry_count > 0;
    return !from_the_start && message->type != RAFT_MESSAGE_TIMEOUT_NOW;
}

/* It never stands: a birth entry counts as committed though a majority may lack it, and two empty
 * replicas could elect one of themselves. And it refuses what no other follower does: to go on
 * from index 0. */
struct raft_message replica_empty_says(const struct raft_message *message) {
    struct raft_message said = *message;
    if (said.type == RAFT_MESSAGE_APPEND_REPLY && said.log_index == 0) said.reject = true;
    if (said.type != RAFT_MESSAGE_PRE_VOTE) return said;
    return (struct raft_message){.type = RAFT_MESSAGE_INQUIRY,
                                 .from = said.from,
                                 .to = said.to,
                                 .from_replica = said.from_replica,
                                 .to_replica = said.to_replica,
                                 .reject = true};
}

/* ---- as the others see it ------------------------------------------------------------------- */

/* The next election tries again. */
static void ignore_answer(void *arg, enum status status) { (void)arg, (void)status; }

static void introduce(struct replica *replica, const struct raft_message *refusal) {
    struct replica_set *set = replica->set;
    struct buf members = BUF_INIT;
    raft_configuration_encode(replica_committed_configuration(replica), &members);
    SnapshotChunk chunk = SNAPSHOT_CHUNK__INIT;
    chunk.group = replica->group;
    chunk.from = set->options.node_id;
    chunk.from_replica = replica->id;
    chunk.to_replica = refusal->from_replica;
    chunk.purpose = rpc_bytes(log_store_group(set->options.log, replica->group)->purpose);
    chunk.configuration = rpc_bytes(buf_slice(&members));
    buf_clear(&set->scratch);
    rpc_pack(&set->scratch, &chunk.base);
    set->options.transport->send_chunk(set->options.transport_arg, refusal->from,
                                       buf_slice(&set->scratch), ignore_answer, NULL);
    buf_deinit(&members);
}

/* The core sends a snapshot only where its log does not reach. So it forgets the first entry; the
 * log store may keep it. False: there is nothing to make a snapshot of yet. */
static bool give_up_first_entry(struct replica *replica) {
    struct raft_status status = raft_status(replica->raft);
    if (status.first_index > 1) return true;
    if (status.applied == 0 || replica->installing) return false;
    struct raft_event event = {.type = RAFT_EVENT_COMPACT, .index = 1};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    return true;
}

bool replica_hear_empty_member(struct replica *replica, struct raft_message *message) {
    if (message->type == RAFT_MESSAGE_PRE_VOTE_REPLY && message->term == 0) {
        replica_recall_commit(replica);
        if (raft_status(replica->raft).commit > 0) introduce(replica, message);
        return true;
    }
    struct raft_status status = raft_status(replica->raft);
    bool wants_snapshot = message->type == RAFT_MESSAGE_APPEND_REPLY && message->reject &&
                          message->log_index == 0 && message->term == status.term &&
                          status.role == RAFT_LEADER;
    if (!wants_snapshot) return false;
    replica_recall_commit(replica);
    message->reject = false; /* to the core: there, and has nothing */
    return !give_up_first_entry(replica);
}
