/* raft_world_members.c - a world whose members change: what is wished for, and what must hold.
 *
 * An index and a term name one entry everywhere. So the world keeps each configuration once, under
 * these two, for the disks and messages of all nodes, and checks that every core agrees with it. */
#include "mem.h"
#include "raft_world_impl.h"

/* ---- the record ----------------------------------------------------------------------------- */

static const struct raft_change *recorded(const struct world *world, uint64_t index,
                                          uint64_t term) {
    for (size_t i = world->change_count; i-- > 0;)
        if (world->changes[i].term == term && world->changes[i].change.index == index)
            return &world->changes[i].change;
    return NULL;
}

struct raft_change *world_changes_of(const struct world *world, const struct raft_entry *entries,
                                     size_t entry_count, uint64_t first_index, size_t *count) {
    struct raft_change *changes = NULL;
    *count = 0;
    for (size_t i = 0; i < entry_count; i++) {
        if (entries[i].type != RAFT_ENTRY_CONFIGURATION) continue;
        const struct raft_change *change = recorded(world, first_index + i, entries[i].term);
        CHECK(world, change);
        changes = mem_realloc(changes, (*count + 1) * sizeof(*changes));
        changes[(*count)++] = *change;
    }
    return changes;
}

struct raft_configuration world_configuration(const struct world *world) {
    return world->configuration;
}

/* ---- replicas come and go ------------------------------------------------------------------- */

bool world_is_vacant(const struct world *world, const struct node *node) {
    return world->options.founders > 0 && node->replica == 0;
}

/* A leader's append makes the replica that it is for. That is told of the members either nothing,
 * or what is committed by now, which is later than most of the log that it is going to get. */
void world_make_replica(struct world *world, struct node *node,
                        const struct raft_message *message) {
    if (message->type != RAFT_MESSAGE_APPEND || message->to_replica <= node->tombstone) return;
    CHECK(world, message->to_replica < world->configuration.next_replica);
    node->replica = message->to_replica;
    node->log_configuration = prng_below(&world->prng, 1000) < 500
                                  ? world->configuration
                                  : (struct raft_configuration){.count = 0};
    world->counts.returns += node->tombstone > 0;
    world_start(world, node->id);
}

/* Not at once: meanwhile it gets messages, and may crash and forget that it was removed. */
void world_destroy_removed(struct world *world) {
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        struct node *node = &world->nodes[id];
        if (!node->up || !raft_status(node->raft).removed || prng_below(&world->prng, 1000) < 500)
            continue;
        world_crash(world, id);
        mem_free(node->log.entries);
        *node = (struct node){.id = id,
                              .incarnation = node->incarnation,
                              .clock_rate = node->clock_rate,
                              .tombstone = node->replica};
        world->counts.removals++;
    }
}

/* ---- wishes --------------------------------------------------------------------------------- */

/* What is to become of one node. A learner is promoted only if it exists, though it need not be up
 * or have any entries: a voter that never came to be could not vote for the leader to make it. */
static void wish_for(struct world *world, uint64_t id, const struct raft_member *member,
                     struct raft_configuration *wanted) {
    bool touched = prng_below(&world->prng, 3) == 0;
    bool grows = prng_below(&world->prng, 4) > 0;
    struct raft_member wish = {.node = id, .suffrage = RAFT_LEARNER};
    if (!member) {
        if (!touched) return;
    } else if (member->suffrage != RAFT_LEARNER) {
        if (touched && prng_below(&world->prng, 2) == 0) return;
        wish.suffrage = RAFT_VOTER;
    } else if (touched) {
        if (!grows) return;
        if (world->nodes[id].replica == member->replica) wish.suffrage = RAFT_VOTER;
    }
    wanted->members[wanted->count++] = wish;
}

struct raft_configuration world_wish(struct world *world, const struct node *node) {
    struct raft_configuration wanted = {0};
    for (uint64_t id = 1; id <= world->options.nodes; id++)
        wish_for(world, id, raft_configuration_find(raft_configuration(node->raft), id), &wanted);
    return wanted;
}

/* ---- checks --------------------------------------------------------------------------------- */

static void record_stored(struct world *world, const struct node *node) {
    struct raft_range stored = raft_stored(node->raft);
    struct raft_entry entry;
    for (uint64_t i = stored.first; i <= stored.last; i++) {
        CHECK(world, raft_entry_at(node->raft, i, &entry));
        if (entry.type != RAFT_ENTRY_CONFIGURATION || recorded(world, i, entry.term)) continue;
        struct raft_status status = raft_status(node->raft);
        CHECK(world, status.role == RAFT_LEADER && status.leader_ready);
        CHECK(world, node->newest_index <= status.commit); /* one at a time */
        MEM_GROW(world->changes, world->change_count, world->change_capacity);
        world->changes[world->change_count++] =
            (struct recorded_change){entry.term, {i, *raft_configuration_at(node->raft, i)}};
        if (prng_below(&world->prng, 1000) < world->options.ambush)
            world->side_mask = (unsigned)prng_below(&world->prng, 256);
    }
}

/* The core counts by the last configuration that its log has. */
static void check_newest(struct world *world, struct node *node) {
    const struct raft_configuration *expected = &node->log_configuration;
    struct raft_entry entry;
    uint64_t index = raft_status(node->raft).last_index;
    for (; raft_entry_at(node->raft, index, &entry); index--) {
        if (entry.type != RAFT_ENTRY_CONFIGURATION) continue;
        expected = &recorded(world, index, entry.term)->configuration;
        break;
    }
    CHECK(world, raft_configuration_equal(expected, raft_configuration(node->raft)));
    if (index < node->newest_index) world->counts.rollbacks++;
    node->newest_index = expected == &node->log_configuration ? 0 : index;
}

/* Something that a member's disk may say of an index, or of a term. */
typedef bool (*disk_fact)(const struct world *, const struct raft_member *, uint64_t number);

static bool has_entry(const struct world *world, const struct raft_member *member, uint64_t index) {
    const struct node *node = &world->nodes[member->node];
    if (node->replica != member->replica || index > node->log.start + node->log.count) return false;
    return index <= node->log.start || node->log.entries[index - node->log.start - 1].term ==
                                           world->committed[index - 1].entry.term;
}

/* One that has gone on to a later term, or was destroyed, no longer tells for whom it voted. */
static bool may_have_elected(const struct world *world, const struct raft_member *member,
                             uint64_t term) {
    const struct node *node = &world->nodes[member->node];
    if (member->node == world->leaders[term] || node->tombstone >= member->replica) return true;
    return node->hard_state.term > term ||
           (node->hard_state.term == term && node->hard_state.vote == world->leaders[term]);
}

static bool majority_says(const struct world *world, const struct raft_configuration *configuration,
                          enum raft_suffrage left_out, disk_fact fact, uint64_t number) {
    size_t voters = 0, witnesses = 0;
    for (size_t i = 0; i < configuration->count; i++) {
        const struct raft_member *member = &configuration->members[i];
        if (member->suffrage == RAFT_LEARNER || member->suffrage == left_out) continue;
        voters++;
        witnesses += fact(world, member, number);
    }
    return 2 * witnesses > voters;
}

static bool quorum_says(const struct world *world, const struct raft_configuration *configuration,
                        disk_fact fact, uint64_t number) {
    return majority_says(world, configuration, RAFT_INCOMING, fact, number) &&
           majority_says(world, configuration, RAFT_OUTGOING, fact, number);
}

/* What is newly committed is on the disks of a quorum. The step may have changed the quorum. */
static void check_committed(struct world *world, const struct node *node) {
    for (; world->members_checked < world->committed_count; world->members_checked++) {
        uint64_t index = world->members_checked + 1;
        CHECK(world, quorum_says(world, &node->seen_configuration, has_entry, index) ||
                         quorum_says(world, raft_configuration(node->raft), has_entry, index));
        const struct raft_entry *entry = &world->committed[index - 1].entry;
        if (entry->type != RAFT_ENTRY_CONFIGURATION) continue;
        world->configuration = recorded(world, index, entry->term)->configuration;
        world->counts.changes++;
        world->counts.joint_changes += raft_configuration_is_joint(&world->configuration);
    }
}

static bool is_removed(const struct world *world, const struct node *node) {
    return raft_configuration_has_removed(&world->configuration, node->id, node->replica);
}

void world_check_members(struct world *world, struct node *node) {
    record_stored(world, node);
    check_committed(world, node);
    check_newest(world, node);
    struct raft_status status = raft_status(node->raft);
    if (status.role == RAFT_LEADER && node->seen.role != RAFT_LEADER)
        CHECK(world, quorum_says(world, &node->seen_configuration, may_have_elected, status.term));
    CHECK(world, !status.removed || is_removed(world, node));
    CHECK(world, status.removed || !node->seen.removed);
    node->seen_configuration = *raft_configuration(node->raft);
}

/* One that sleeps, or knows none of today's members, has no way to learn of its removal. */
static bool can_ask_a_member(const struct world *world, const struct node *node) {
    const struct raft_configuration *known = raft_configuration(node->raft);
    if (raft_status(node->raft).asleep) return false;
    for (size_t i = 0; i < known->count; i++) {
        const struct raft_member *member = &known->members[i];
        const struct raft_member *today =
            raft_configuration_find(&world->configuration, member->node);
        if (member->suffrage != RAFT_LEARNER && today && today->replica == member->replica)
            return true;
    }
    return false;
}

bool world_has_caught_up(const struct world *world, const struct node *node, uint64_t index) {
    if (world->options.founders == 0) return node->applied >= index;
    if (raft_configuration_is_joint(&world->configuration)) return false;
    const struct raft_member *member = raft_configuration_find(&world->configuration, node->id);
    if (member) return node->replica == member->replica && node->applied >= index;
    return node->replica == 0 || !can_ask_a_member(world, node);
}
