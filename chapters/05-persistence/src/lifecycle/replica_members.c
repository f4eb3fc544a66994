/* replica_members.c - members that come and go: the shell's part of it (raft.h, "membership").
 *
 * The core decides who the members are, and keeps the configurations of its log in memory. The
 * shell writes each in front of its entry's payload, reads them back at a start, and sends the one
 * that holds at a snapshot's last entry along with it.
 *
 * A new member gets its replica with a snapshot (replica_birth.c). One that is removed learns of it
 * from the others, and its owner destroys it (replica_destroy.c). It may have been away for so long
 * that none of the members it knows is one any more. So their tombstones answer for them. */
#include <assert.h>
#include <inttypes.h>

#include "mem.h"
#include "replica_internal.h"

/* ---- configurations in the log -------------------------------------------------------------- */

static bool is_change(const struct replica *replica, uint64_t index) {
    struct raft_entry entry;
    return raft_entry_at(replica->raft, index, &entry) && entry.type == RAFT_ENTRY_CONFIGURATION;
}

void replica_keep_payload(struct replica *replica, uint64_t index, struct slice payload) {
    struct buf change = BUF_INIT;
    if (is_change(replica, index)) {
        log_change_encode(raft_configuration_at(replica->raft, index), payload, &change);
        payload = buf_slice(&change);
    }
    payload_cache_put(&replica->cache, index, payload);
    buf_deinit(&change);
}

struct slice replica_own_payload(const struct replica *replica, uint64_t index, struct slice kept) {
    struct raft_entry entry;
    if (!raft_entry_at(replica->raft, index, &entry)) assert(false);
    if (entry.type != RAFT_ENTRY_CONFIGURATION) return kept;
    assert(kept.len > entry.size_bytes);
    return slice_of(kept.data + (kept.len - entry.size_bytes), entry.size_bytes);
}

enum status replica_read_changes(const struct replica *replica, struct raft_change **out,
                                 size_t *count, struct error *error) {
    struct log_store *log = replica->set->options.log;
    uint64_t first = log_store_group(log, replica->group)->log_start_index + 1;
    size_t entry_count, capacity = 0;
    const struct raft_entry *entries = log_store_entries(log, replica->group, &entry_count);
    struct raft_change *changes = *out = NULL;
    *count = 0;
    for (size_t i = 0; i < entry_count; i++) {
        if (entries[i].type != RAFT_ENTRY_CONFIGURATION) continue;
        MEM_GROW(changes, *count, capacity);
        *out = changes;
        struct raft_change *change = &changes[(*count)++];
        change->index = first + i;
        TRY(log_store_read_change(log, replica->group, change->index, &change->configuration,
                                  error));
    }
    return STATUS_OK;
}

/* The newest change at or below `index` that is not known to be committed; 0: none. */
static uint64_t find_open_change(const struct replica *replica, uint64_t index) {
    for (uint64_t commit = raft_status(replica->raft).commit; index > commit; index--)
        if (is_change(replica, index)) return index;
    return 0;
}

/* The commit index is not kept over a restart. But no change enters a log before the one ahead of
 * it is committed. */
const struct raft_configuration *replica_committed_configuration(const struct replica *replica) {
    uint64_t newest = find_open_change(replica, raft_status(replica->raft).last_index);
    return newest > 0 ? raft_configuration_at(replica->raft, newest - 1)
                      : raft_configuration(replica->raft);
}

/* Else a leader that has restarted may never commit again: it needs a new voter for that, and the
 * voter needs a snapshot that names it. */
void replica_recall_commit(struct replica *replica) {
    uint64_t newest = find_open_change(replica, raft_status(replica->raft).last_index);
    struct raft_event event = {.type = RAFT_EVENT_COMMITTED,
                               .index = newest > 0 ? find_open_change(replica, newest - 1) : 0};
    if (event.index > 0 && replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
}

/* ---- what follows from them ----------------------------------------------------------------- */

void replica_follow_members(struct replica *replica) {
    if (replica->fate != REPLICA_MEMBER) return;
    const struct raft_configuration *members = raft_configuration(replica->raft);
    if (!raft_configuration_equal(members, &replica->followed)) {
        replica_watch_members(replica, members);
        replica_snapshot_abandon_removed(replica);
    }
    if (!raft_status(replica->raft).removed) return;
    replica->fate = REPLICA_REMOVED;
    log_info(env_log(replica->set->env), "replica",
             "this replica was removed group=%" PRIu64 " replica=%" PRIu64, replica->group,
             replica->id);
    env_post(replica->set->env, &replica->set->removal_task);
}

void replica_set_tell_removed(void *arg) {
    struct replica_set *set = arg;
    if (!set->on_removed) return;
    for (struct replica *replica = set->replicas; replica; replica = replica->next) {
        if (replica->fate != REPLICA_REMOVED) continue;
        replica->fate = REPLICA_DISOWNED;
        set->on_removed(set->on_removed_arg, replica->group);
    }
}

void replica_set_on_removed(struct replica_set *set, void (*on_removed)(void *arg, uint64_t group),
                            void *arg) {
    set->on_removed = on_removed;
    set->on_removed_arg = arg;
    env_post(set->env, &set->removal_task);
}

/* ---- farewells ------------------------------------------------------------------------------ */

/* A replica that misses the news of its removal asks when it hears no leader. But one that sleeps
 * hears our node's heartbeats, for other groups' sake, and would sleep for ever. It cannot go on
 * hearing those and miss the news every time. */
enum { FAREWELL_REPEATS = 5, FAREWELLS_MAX = 1024 /* further ones are said only once */ };

struct farewell {
    struct farewell *next;
    uint64_t group;
    struct raft_message message;
    int repeats;
};

void replica_keep_farewell(struct replica *replica, const struct raft_message *message) {
    struct replica_set *set = replica->set;
    if (set->options.sleep_after_ns == 0 || set->farewell_count == FAREWELLS_MAX) return;
    struct farewell *farewell = MEM_NEW(struct farewell);
    *farewell = (struct farewell){set->farewells, replica->group, *message, FAREWELL_REPEATS};
    set->farewells = farewell;
    set->farewell_count++;
}

static void drop_farewell(struct replica_set *set, struct farewell **at) {
    struct farewell *farewell = *at;
    *at = farewell->next;
    set->farewell_count--;
    mem_free(farewell);
}

void replica_set_repeat_farewells(struct replica_set *set) {
    for (struct farewell **at = &set->farewells; *at;) {
        replica_set_send(set, (*at)->group, &(*at)->message);
        if (--(*at)->repeats == 0)
            drop_farewell(set, at);
        else
            at = &(*at)->next;
    }
}

void replica_set_drop_farewells(struct replica_set *set) {
    while (set->farewells)
        drop_farewell(set, &set->farewells);
}

void replica_answer_for_tombstone(struct replica_set *set, const struct raft_wire_message *wire) {
    const struct raft_message *message = &wire->message;
    const struct group_state *state = log_store_group(set->options.log, wire->group);
    bool asks = message->type == RAFT_MESSAGE_PRE_VOTE || message->type == RAFT_MESSAGE_INQUIRY;
    if (!asks || !state || message->from_replica == 0) return;
    /* A later replica that has taken the tombstone's place answers in its stead. */
    bool is_gone = state->standing != GROUP_LIVE ||
                   (message->to_replica != 0 && message->to_replica < state->replica);
    if (!is_gone || !raft_configuration_has_removed(&state->configuration, message->from,
                                                    message->from_replica))
        return;
    struct raft_message reply = {.type = RAFT_MESSAGE_REMOVED,
                                 .from = message->to,
                                 .to = message->from,
                                 .from_replica = state->replica,
                                 .to_replica = message->from_replica,
                                 .reject = true};
    replica_set_send(set, wire->group, &reply);
}

/* ---- looking -------------------------------------------------------------------------------- */

const struct raft_configuration *replica_configuration(const struct replica *replica) {
    return raft_configuration(replica->raft);
}

const struct raft_configuration *replica_applied_configuration(const struct replica *replica) {
    return raft_configuration_at(replica->raft, raft_status(replica->raft).applied);
}

bool replica_changes_members(const struct replica *replica) {
    return raft_changes_members(replica->raft);
}

uint64_t replica_id(const struct replica *replica) { return replica->id; }
