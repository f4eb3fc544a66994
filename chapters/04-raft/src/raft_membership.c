/* raft_membership.c - the members of a group change while it works (Thesis 4.1 to 4.3).
 *
 *   1 2 3  ->  1 2 3 4(learner)  ->  1 2 3(outgoing) 4(incoming)  ->  1 2 4
 *        CHANGE                CHANGE                     the leader, by itself
 *
 * Two configurations matter at any time. The *newest* in the log says whose votes and copies count.
 * The *settled* one is the newest that is known to be committed, and says to whom we talk: a new
 * learner hears nothing before its place is certain, and a member that is on its way out gets the
 * log until its removal is. Mostly the two are the same.
 *
 * The rules of the other files know nothing of this. They change the log and the commit index;
 * after each step raft_track_members looks at what they did, and seats the quorum anew.
 *
 * Invariants
 *  1. A leader appends a configuration only when the one before it is committed, and an entry of
 *     its own term is. So all configurations of a log but the newest are committed, and two
 *     leaders never start out from one configuration in different directions that both succeed.
 *  2. Any quorum of a configuration shares a voter with any quorum of the next one. Elections,
 *     commitment, read rounds and leases therefore hold across a change.
 *  3. `changes` holds the configuration at the log's start, and then exactly those of the log's
 *     CONFIGURATION entries. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "mem.h"
#include "raft_internal.h"

/* ---- the configurations of the log ---------------------------------------------------------- */

static const struct raft_change *newest(const struct raft *raft) {
    return &raft->members.changes[raft->members.count - 1];
}

static const struct raft_change *settled(const struct raft *raft) {
    const struct raft_change *change = newest(raft);
    return change->index <= raft->commit ? change : change - 1; /* 1 */
}

const struct raft_configuration *raft_configuration(const struct raft *raft) {
    return &newest(raft)->configuration;
}

const struct raft_configuration *raft_settled_configuration(const struct raft *raft) {
    return &settled(raft)->configuration;
}

const struct raft_configuration *raft_configuration_at(const struct raft *raft, uint64_t index) {
    assert(index >= raft->log.start_index && index <= raft_log_last(&raft->log));
    const struct raft_change *change = newest(raft);
    while (change->index > index)
        change--;
    return &change->configuration;
}

bool raft_changes_members(const struct raft *raft) {
    return newest(raft)->index > raft->applied || raft->quorum.joint;
}

/* The array has no spare room: most groups need one element for all their life. */
static void resize(struct raft_members *members, size_t count) {
    members->changes = mem_realloc(members->changes, count * sizeof(*members->changes));
    members->count = count;
}

static void remember(struct raft_members *members, struct raft_change change) {
    resize(members, members->count + 1);
    members->changes[members->count - 1] = change;
}

static void forget_compacted(struct raft *raft) {
    struct raft_members *members = &raft->members;
    size_t gone = 0;
    while (gone + 1 < members->count && members->changes[gone + 1].index <= raft->log.start_index)
        gone++;
    if (gone == 0) return;
    memmove(members->changes, members->changes + gone,
            (members->count - gone) * sizeof(*members->changes));
    resize(members, members->count - gone);
}

bool raft_changes_fit(const struct raft_entry *entries, size_t entry_count, uint64_t first_index,
                      const struct raft_change *changes, size_t change_count) {
    size_t found = 0;
    for (size_t i = 0; i < entry_count; i++) {
        if (entries[i].type != RAFT_ENTRY_CONFIGURATION) continue;
        if (found == change_count || changes[found].index != first_index + i) return false;
        if (raft_configuration_check(&changes[found++].configuration, NULL) != STATUS_OK)
            return false;
    }
    return found == change_count;
}

/* An append has stored entries, perhaps in place of others. True if the configurations changed. */
static bool take_appended(struct raft *raft, const struct raft_message *append) {
    bool changed = false;
    for (; newest(raft)->index >= raft->stored.first; changed = true)
        raft->members.count--;
    for (uint32_t i = 0; i < append->change_count; i++) {
        if (append->changes[i].index < raft->stored.first) continue;
        remember(&raft->members, append->changes[i]);
        changed = true;
    }
    return changed;
}

/* True if the step has changed which configurations the log has at its end. */
static bool follow_log(struct raft *raft, const struct raft_event *event) {
    if (event->type == RAFT_EVENT_COMPACT) forget_compacted(raft);
    if (event->type == RAFT_EVENT_SNAPSHOT_INSTALLED) {
        assert(event->configuration);
        struct raft_change change = {event->index, *event->configuration};
        raft->members.count = 0;
        remember(&raft->members, change);
        return true;
    }
    return event->type == RAFT_EVENT_MESSAGE && event->message->type == RAFT_MESSAGE_APPEND &&
           raft->stored.first <= raft->stored.last && take_appended(raft, event->message);
}

void raft_attach_changes(const struct raft *raft, struct raft_message *append) {
    const struct raft_members *members = &raft->members;
    for (size_t i = 1; i < members->count; i++) {
        uint64_t index = members->changes[i].index;
        if (index < append->first_index || index >= append->first_index + append->entry_count)
            continue;
        if (append->change_count++ == 0) append->changes = &members->changes[i];
    }
}

/* ---- seating the quorum --------------------------------------------------------------------- */

/* One that is no member counts as little as a learner does. */
static enum raft_suffrage suffrage_in(const struct raft_configuration *configuration, uint64_t node,
                                      uint64_t replica) {
    const struct raft_member *member = raft_configuration_find(configuration, node);
    return member && member->replica == replica ? member->suffrage : RAFT_LEARNER;
}

static void add_seat(const struct raft *raft, struct raft_member member,
                     struct raft_configuration *seats) {
    if (member.node == raft->node_id || seats->count == RAFT_MAX_VOTERS) return;
    if (!raft_configuration_find(seats, member.node)) seats->members[seats->count++] = member;
}

/* Those who count now, and the other settled members as listeners. */
static struct raft_configuration list_seats(const struct raft *raft) {
    const struct raft_configuration *counting = raft_configuration(raft);
    const struct raft_configuration *known = raft_settled_configuration(raft);
    struct raft_configuration seats = {0};
    for (size_t i = 0; i < counting->count; i++)
        if (counting->members[i].suffrage != RAFT_LEARNER)
            add_seat(raft, counting->members[i], &seats);
    for (size_t i = 0; i < known->count; i++) {
        struct raft_member member = known->members[i];
        member.suffrage = RAFT_LEARNER;
        add_seat(raft, member, &seats);
    }
    return seats;
}

/* What we know of a peer stays as long as it is the same replica. */
static void seat_quorum(struct raft *raft) {
    struct raft_quorum *quorum = &raft->quorum;
    struct raft_configuration seats = list_seats(raft);
    for (size_t i = quorum->peer_count; i-- > 0;) {
        const struct raft_member *seat = raft_configuration_find(&seats, quorum->peers[i].node);
        if (!seat || seat->replica != quorum->peers[i].replica) raft_quorum_drop(quorum, i);
    }
    for (size_t i = 0; i < seats.count; i++) {
        struct progress *peer = raft_quorum_peer(quorum, seats.members[i].node);
        if (!peer) {
            peer = raft_quorum_add(quorum, seats.members[i].node);
            peer->replica = seats.members[i].replica;
            progress_reset(peer, raft_log_last(&raft->log) + 1, raft->now_ns);
        }
        peer->suffrage = seats.members[i].suffrage;
    }
    quorum->own = suffrage_in(raft_configuration(raft), raft->node_id, raft->members.replica_id);
    quorum->joint = raft_configuration_is_joint(raft_configuration(raft));
    raft->members.settled_index = settled(raft)->index;
}

/* A voter whose removal is not committed may have the only log that can win (Thesis 4.2.2). */
bool raft_may_stand(const struct raft *raft) {
    if (raft->quorum.own != RAFT_LEARNER) return true;
    uint64_t node = raft->node_id, replica = raft->members.replica_id;
    return suffrage_in(raft_settled_configuration(raft), node, replica) == RAFT_OUTGOING &&
           raft_configuration_has_removed(raft_configuration(raft), node, replica);
}

/* ---- life ----------------------------------------------------------------------------------- */

static uint64_t replica_id_of(const struct raft_options *options) {
    if (options->replica_id != 0) return options->replica_id;
    const struct raft_member *member =
        raft_configuration_find(options->configuration, options->node_id);
    return member ? member->replica : 0;
}

enum status raft_check_members(const struct raft_options *options, struct error *error) {
    if (!raft_changes_fit(options->entries, options->entry_count, options->log_start_index + 1,
                          options->changes, options->change_count))
        return error_set(error, STATUS_INVALID, "the changes are not those of the log's entries");
    if (!options->configuration) {
        if (options->change_count > 0 || options->replica_id != 0)
            return error_set(error, STATUS_INVALID, "fixed members have no replica ids or changes");
        return raft_quorum_check(options->voters, options->voter_count, options->node_id, error);
    }
    if (options->voter_count > 0)
        return error_set(error, STATUS_INVALID, "a group has voters or a configuration, not both");
    if (options->configuration->count > 0)
        TRY(raft_configuration_check(options->configuration, error));
    if (options->node_id == 0 || replica_id_of(options) == 0)
        return error_set(error, STATUS_INVALID, "node %" PRIu64 " holds no replica of the group",
                         options->node_id);
    return STATUS_OK;
}

static void init_fixed_members(struct raft *raft, const struct raft_options *options) {
    struct raft_change start = {.configuration.count = options->voter_count};
    for (size_t i = 0; i < options->voter_count; i++)
        start.configuration.members[i].node = options->voters[i];
    remember(&raft->members, start);
}

void raft_init_members(struct raft *raft, const struct raft_options *options) {
    if (!options->configuration) {
        init_fixed_members(raft, options);
        return;
    }
    struct raft_members *members = &raft->members;
    members->replica_id = replica_id_of(options);
    remember(members, (struct raft_change){options->log_start_index, *options->configuration});
    for (size_t i = 0; i < options->change_count; i++)
        remember(members, options->changes[i]);
    seat_quorum(raft);
    raft_notice_removal(raft);
}

void raft_check_membership(const struct raft *raft) {
    const struct raft_members *members = &raft->members;
    assert(members->changes[0].index <= raft->log.start_index);
    for (size_t i = 1; i < members->count; i++) { /* 3 */
        assert(members->changes[i].index > members->changes[i - 1].index);
        assert(raft_log_at(&raft->log, members->changes[i].index)->type ==
               RAFT_ENTRY_CONFIGURATION);
    }
    assert(members->settled_index == settled(raft)->index);
    assert(members->standing != RAFT_LEAVING || raft->role == RAFT_LEADER);
    assert(members->standing != RAFT_GONE || raft->role == RAFT_FOLLOWER);
    assert(raft->role == RAFT_FOLLOWER || members->standing == RAFT_LEAVING ||
           raft_may_stand(raft));
    assert(!raft->quorum.joint || raft->role != RAFT_LEADER || !raft_asleep(raft));
}

/* ---- leader --------------------------------------------------------------------------------- */

/* The new quorum may already have what the old one lacked, and nothing else would look again: it
 * may be us alone. So the copies are counted, and waiting reads get another round. */
static void append_configuration(struct raft *raft, struct raft_configuration configuration,
                                 uint32_t size_bytes, struct raft_update *update) {
    struct raft_entry entry = {raft->term, size_bytes, RAFT_ENTRY_CONFIGURATION};
    raft_store(raft, &entry, update);
    remember(&raft->members, (struct raft_change){raft->stored.last, configuration});
    seat_quorum(raft);
    raft_count_copies(raft);
    for (size_t i = 0; i < raft->reads.count; i++)
        raft->reads.waiting[i].round = 0;
}

enum status raft_on_change(struct raft *raft, const struct raft_event *event,
                           struct raft_update *update) {
    if (raft->role != RAFT_LEADER || raft_heir(raft) != 0) return STATUS_NOT_LEADER;
    if (raft_members_are_fixed(raft)) return STATUS_INVALID;
    if (!raft_leader_ready(raft) || raft_changes_members(raft)) return STATUS_BUSY; /* 1 */
    struct raft_configuration next;
    TRY(raft_configuration_towards(raft_configuration(raft), event->change.wanted, &next, NULL));
    append_configuration(raft, next, event->change.size_bytes, update);
    raft_tell(raft, RAFT_CHANGES_MEMBERS, 0, 0, raft->stored.last);
    return STATUS_OK;
}

/* After these the shell looks for entries that it has not asked for (raft.h). */
static bool may_append_after(const struct raft_event *event) {
    return event->type == RAFT_EVENT_MESSAGE || event->type == RAFT_EVENT_PERSISTED ||
           event->type == RAFT_EVENT_TICK;
}

/* The newest configuration is joint, and we may be in any role. A leader that hands over adds
 * nothing to its log: its heir will leave in its place. */
static void try_to_leave_joint(struct raft *raft, struct raft_update *update) {
    uint64_t joint_index = newest(raft)->index;
    if (!raft_leader_ready(raft) || joint_index > raft->commit || raft_heir(raft) != 0) return;
    append_configuration(raft, raft_configuration_leave(raft_configuration(raft)), 0, update);
    raft_tell(raft, RAFT_LEAVES_JOINT, 0, joint_index, raft->stored.last);
}

bool raft_may_inherit(const struct progress *peer) {
    return peer->suffrage == RAFT_VOTER || peer->suffrage == RAFT_INCOMING;
}

enum status raft_transfer_to_voter(struct raft *raft, const struct raft_event *event,
                                   struct raft_update *update) {
    const struct progress *heir = raft_quorum_peer(&raft->quorum, event->node);
    if (raft->role == RAFT_LEADER && heir && !raft_may_inherit(heir)) return STATUS_INVALID;
    return raft_on_transfer(raft, event, update);
}

/* ---- after every step ----------------------------------------------------------------------- */

void raft_track_members(struct raft *raft, const struct raft_event *event,
                        struct raft_update *update) {
    if (raft_members_are_fixed(raft)) return;
    if (follow_log(raft, event) || raft->members.settled_index != settled(raft)->index) {
        raft_dismiss_peers(raft, update);
        seat_quorum(raft);
        raft_notice_removal(raft);
    }
    if (raft->quorum.joint && may_append_after(event)) try_to_leave_joint(raft, update);
    if (raft->members.standing == RAFT_LEAVING) raft_go_on_leaving(raft, update);
}
