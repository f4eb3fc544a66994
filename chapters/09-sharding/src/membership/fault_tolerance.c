/* fault_tolerance.c - see the header. */
#include "fault_tolerance.h"

/* A node that is too new to have been asked has no faults but those that its leader reports. */
static const struct census_node *find_node(const struct census *census, uint64_t node_id) {
    static const struct census_node unasked;
    const struct census_node *node = census_find_node(census, node_id);
    return node ? node : &unasked;
}

static bool misses(const struct census_node *node, const struct census_node *other) {
    for (size_t i = 0; i < node->cut_link_count; i++)
        if (node->cut_links[i] == other->id) return true;
    return false;
}

static bool is_sound(const struct census_node *node, const struct census_node *const *counted,
                     size_t count) {
    for (size_t i = 0; i < count; i++)
        if (misses(node, counted[i]) || misses(counted[i], node)) return false;
    return node->status == STATUS_OK && node->storage == STORAGE_OK && !node->not_ready;
}

struct group_margin census_group_margin(const struct census *census,
                                        const struct census_range *group, uint64_t without) {
    const struct census_node *counted[RAFT_MAX_VOTERS];
    size_t voters = 0, count = 0;
    uint64_t weak_voter = 0;
    for (size_t i = 0; i < group->replica_count && i < RAFT_MAX_VOTERS; i++) {
        const struct census_replica *replica = &group->replicas[i];
        voters += !replica->learner;
        if (replica->learner || replica->node_id == without) continue;
        const struct census_node *node = find_node(census, replica->node_id);
        bool keeps_up = !group->led || (replica->active && !replica->snapshot && !replica->stuck);
        if (keeps_up && replica->verdict != VERDICT_OUTVOTED && is_sound(node, counted, count))
            counted[count++] = node;
        else
            weak_voter = replica->node_id;
    }
    return (struct group_margin){(long)count - (long)(voters / 2 + 1), weak_voter};
}

const struct census_range *census_group_at(const struct census *census, size_t i) {
    if (i < census->range_count) return census->ranges[i];
    return i == census->range_count ? census->clock : NULL;
}

/* If all nodes have answered, a gap is a range that was split while they were asked. */
bool census_misses_groups(const struct census *census) {
    bool all_answered = true;
    for (size_t i = 0; i < census->node_count; i++)
        all_answered = all_answered && census->nodes[i].status == STATUS_OK;
    if (census->range_count == 0 || census->clock == NULL) return true;
    if (all_answered) return false;
    struct slice end = SLICE_EMPTY;
    for (size_t i = 0; i < census->range_count; i++) {
        if (slice_compare(end, census->ranges[i]->start) < 0) return true;
        end = census->ranges[i]->end;
        if (end.len == 0) return false;
    }
    return true;
}

size_t census_may_fail(const struct census *census) {
    long least = census_misses_groups(census) ? 0 : RAFT_MAX_VOTERS;
    const struct census_range *group;
    for (size_t i = 0; least > 0 && (group = census_group_at(census, i)) != NULL; i++) {
        long spare = group->led ? census_group_margin(census, group, 0).spare : 0;
        if (spare < least) least = spare;
    }
    return least > 0 ? (size_t)least : 0;
}
