/* cluster_feed.c - the differences between two pictures, as events (cluster_feed.h). */
#include "cluster_feed.h"

#include <assert.h>
#include <stdio.h>

static_assert(FEED_KINDS * FEED_ALIKE_MAX <= FEED_EVENTS_MAX,
              "a comparison must not overwrite the events in which it still counts");

const struct feed_event *cluster_feed_at(const struct cluster_feed *feed, size_t age) {
    if (age >= feed->last_id || age >= FEED_EVENTS_MAX) return NULL;
    return &feed->ring[(feed->last_id - age) % FEED_EVENTS_MAX];
}

static void tell(struct feed_comparison *comparison, struct feed_event event) {
    if (comparison->told[event.kind] == FEED_ALIKE_MAX) {
        comparison->last[event.kind]->more++;
        return;
    }
    event.id = ++comparison->feed->last_id;
    event.after_wall_ns = comparison->before->wall_ns;
    event.at_wall_ns = comparison->now->wall_ns;
    struct feed_event *slot = &comparison->feed->ring[event.id % FEED_EVENTS_MAX];
    *slot = event;
    comparison->told[event.kind]++;
    comparison->last[event.kind] = slot;
}

/* ---- nodes ---------------------------------------------------------------------------------- */

static void tell_standing(struct feed_comparison *comparison, uint64_t node_id,
                          enum node_standing standing) {
    struct feed_event event = {.kind = FEED_STANDING, .node = node_id};
    snprintf(event.text, sizeof(event.text), "%s", node_standing_name(standing));
    tell(comparison, event);
}

static void compare_node(struct feed_comparison *comparison, const struct picture_node *node) {
    uint64_t id = node->record.id;
    const struct picture_node *was = picture_find_node(comparison->before, id);
    if (!was) {
        tell(comparison, (struct feed_event){.kind = FEED_JOIN, .node = id});
        return;
    }
    if (node->standing != was->standing) tell_standing(comparison, id, node->standing);
    if (node->answered != was->answered)
        tell(comparison,
             (struct feed_event){.kind = node->answered ? FEED_RETURN : FEED_SILENCE, .node = id});
}

void feed_compare_nodes(struct feed_comparison *comparison) {
    for (size_t i = 0; i < comparison->now->node_count; i++)
        compare_node(comparison, &comparison->now->nodes[i]);
    for (size_t i = 0; i < comparison->before->node_count; i++) {
        uint64_t id = comparison->before->nodes[i].record.id;
        if (!picture_find_node(comparison->now, id)) tell_standing(comparison, id, NODE_REMOVED);
    }
}

/* ---- ranges --------------------------------------------------------------------------------- */

static const struct census_replica *replica_on(const struct census_range *range, uint64_t node_id) {
    for (size_t i = 0; i < range->replica_count; i++)
        if (range->replicas[i].node_id == node_id) return &range->replicas[i];
    return NULL;
}

/* The next node, from *at on, that votes in `range` but not in `other`; 0: there is none. */
static uint64_t next_extra_voter(const struct census_range *range, const struct census_range *other,
                                 size_t *at) {
    while (*at < range->replica_count) {
        const struct census_replica *replica = &range->replicas[(*at)++];
        const struct census_replica *there = replica_on(other, replica->node_id);
        if (!replica->learner && (!there || there->learner)) return replica->node_id;
    }
    return 0;
}

static void compare_replicas(struct feed_comparison *comparison, const struct census_range *was,
                             const struct census_range *range) {
    for (size_t in_new = 0, in_old = 0;;) {
        uint64_t to = next_extra_voter(range, was, &in_new);
        uint64_t from = next_extra_voter(was, range, &in_old);
        if (to == 0 && from == 0) break;
        tell(comparison,
             (struct feed_event){.kind = FEED_MOVE, .range = range->id, .node = to, .other = from});
    }
    for (size_t i = 0; i < range->replica_count; i++) {
        uint64_t node = range->replicas[i].node_id;
        if (range->replicas[i].learner && !replica_on(was, node))
            tell(comparison,
                 (struct feed_event){.kind = FEED_LEARNER, .range = range->id, .node = node});
    }
}

static void compare_leaders(struct feed_comparison *comparison, const struct census_range *was,
                            const struct census_range *range) {
    uint64_t leader = picture_range_leader(comparison->now, range);
    uint64_t previous = picture_range_leader(comparison->before, was);
    if (leader == previous && (leader == 0 || range->term == was->term)) return;
    tell(comparison, (struct feed_event){.kind = leader ? FEED_ELECTION : FEED_LEADERLESS,
                                         .range = range->id,
                                         .node = leader,
                                         .other = previous});
}

static void tell_of_border(struct feed_comparison *comparison, enum feed_kind kind,
                           const struct census_range *range, uint64_t other, struct slice border) {
    struct feed_event event = {
        .kind = kind, .range = range->id, .node = range->leader, .other = other};
    struct buf key = BUF_INIT;
    picture_print_key(comparison->now, border, &key);
    snprintf(event.text, sizeof(event.text), "%.*s", (int)key.len, (const char *)key.data);
    buf_deinit(&key);
    tell(comparison, event);
}

static bool ends_above(const struct census_range *range, struct slice key) {
    return range->end.len == 0 || slice_compare(key, range->end) < 0;
}

/* A range keeps its first key for life. So one whose first key is now another's has gone. */
static void tell_merges(struct feed_comparison *comparison, const struct census_range *was,
                        const struct census_range *range) {
    for (const struct census_range *last = was;
         last->end.len > 0 && ends_above(range, last->end);) {
        const struct census_range *next = picture_find_range(comparison->before, last->end);
        if (!slice_equal(next->start, last->end) || next->epoch >= range->epoch) return;
        tell_of_border(comparison, FEED_MERGE, range, next->id, next->start);
        last = next;
    }
}

/* A range that was not in the last picture is new if its keys were another's then. Otherwise its
 * nodes were only silent. */
void feed_compare_range(struct feed_comparison *comparison, const struct census_range *range) {
    const struct census_range *was = range == comparison->now->census->clock
                                         ? comparison->before->census->clock
                                         : picture_find_range(comparison->before, range->start);
    if (!was) return;
    if (was->id == range->id) {
        compare_replicas(comparison, was, range);
        compare_leaders(comparison, was, range);
        tell_merges(comparison, was, range);
    } else if (range->epoch > was->epoch && ends_above(was, range->start)) {
        tell_of_border(comparison, FEED_SPLIT, range, was->id, range->start);
    }
}
