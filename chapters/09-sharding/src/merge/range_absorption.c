/* range_absorption.c - what a node owes to a merge (range_merge.h), and what becomes of the right
 * range there.
 *
 * The entry that commits a merge carries no data. So a node promises that the right range's keys
 * will be in its engine, as they were at the freeze, whenever the left range gets to that entry:
 * also after a crash, and also if the other nodes have long forgotten the right range. The promise
 * needs no record of its own. It holds while the left range is ABSORBING here and the right one is
 * frozen, and both of these are flushed.
 *
 * The left range takes over by that entry, or by a later snapshot, in which it may have been split
 * again. The right range then goes like a replica that was removed, but erases only those of its
 * keys that nobody has taken.
 *
 * Invariants
 *  1. A range that is promised takes no snapshot, and is not erased.
 *  2. A range that is absorbed is erased only when no crash can take that back. */
#include <inttypes.h>

#include "ranges_internal.h"

bool range_may_absorb(const struct range_descriptor *left, const struct range_descriptor *right) {
    return left->phase == RANGE_ABSORBING && right->phase == RANGE_FROZEN &&
           left->right_id == right->id && left->right_epoch + 1 == right->epoch;
}

/* ---- the promise ---------------------------------------------------------------------------- */

/* A left range that is not open yet, or not quite gone, may come back as it was. */
static bool is_promised(const struct held_range *right) {
    const struct ranges *ranges = right->ranges;
    for (size_t i = 0; i < ranges->count; i++)
        if (range_may_absorb(ranges->all[i]->seen.descriptor, right->seen.descriptor)) return true;
    for (const struct held_range *left = ranges->erasing; left; left = left->next_erasing)
        if (range_may_absorb(left->seen.descriptor, right->seen.descriptor)) return true;
    return ranges->some_wait;
}

/* May this node promise to be ready for the merge, whatever happens to it from now on? `left` and
 * `right` are its replicas; NULL if it has none. */
static bool can_promise(const struct local_range *left, const struct local_range *right,
                        const Cairn__RangePromise *question) {
    return left && right && range_may_absorb(left->descriptor, right->descriptor) &&
           replica_has_flushed(right->replica, question->right_index) &&
           replica_has_flushed(left->replica, question->left_index);
}

/* The right range may have taken a snapshot just before, which a start would install again. */
enum status ranges_promise(struct ranges *ranges, const Cairn__RangePromise *question,
                           struct error *error) {
    const struct log_store *log = ranges->options.log;
    const struct local_range *left = ranges_find(ranges, question->left);
    const struct local_range *right = ranges_find(ranges, question->right);
    if (can_promise(left, right, question) &&
        replica_has_flushed(right->replica, log_store_group(log, right->id)->snapshot_index))
        return STATUS_OK;
    return error_set(error, STATUS_BUSY, "range %" PRIu64 " is not ready for a merge here",
                     question->right);
}

/* ---- snapshots ------------------------------------------------------------------------------ */

/* The next merge will wait for this node's promise, too. So a snapshot is at most one merge ahead,
 * and the other keys in it are those of the frozen neighbour. */
static bool may_take_neighbours_keys(const struct held_range *left) {
    const struct local_range *right = ranges_find(left->ranges, left->seen.descriptor->right_id);
    return right && range_may_absorb(left->seen.descriptor, right->descriptor);
}

/* After a crash in the middle of a batch, the descriptor may be ahead of the applied index. */
static bool would_undo_merge(const struct held_range *left, struct slice purpose) {
    const struct range_descriptor *ours = left->seen.descriptor;
    struct range_descriptor theirs;
    struct arena arena;
    arena_init(&arena, 0);
    bool undoes = range_descriptor_decode(purpose, &arena, &theirs, NULL) == STATUS_OK &&
                  theirs.epoch < ours->epoch && range_reaches_further(ours, &theirs);
    arena_deinit(&arena);
    return undoes;
}

bool range_takes_snapshot(void *arg, const struct snapshot_offer *offer) {
    const struct held_range *range = arg;
    if (offer->has_other_keys) return may_take_neighbours_keys(range);
    if (range->seen.descriptor->phase == RANGE_FROZEN) return !range->heir && !is_promised(range);
    return !would_undo_merge(range, offer->purpose);
}

/* ---- the end of the right range ------------------------------------------------------------- */

static bool supersedes(const struct held_range *heir, const struct held_range *range) {
    return heir->seen.descriptor->epoch > range->seen.descriptor->epoch &&
           range_overlaps(heir->seen.descriptor, range->seen.descriptor);
}

static void remove_if_absorbed(struct held_range *range) {
    struct ranges *ranges = range->ranges;
    for (size_t i = 0; i < ranges->count && !range->heir; i++) {
        const struct held_range *heir = ranges->all[i];
        if (!supersedes(heir, range)) continue;
        range->heir = heir->seen.id;
        range->heir_index = replica_raft_status(heir->seen.replica).applied;
        ranges_remove(ranges, range->seen.id);
    }
}

void ranges_remove_absorbed(struct ranges *ranges) {
    for (size_t i = 0; i < ranges->count; i++)
        if (ranges->all[i]->seen.descriptor->phase == RANGE_FROZEN)
            remove_if_absorbed(ranges->all[i]);
}

/* The janitor would ask the newer range's leader first, but that range may need this node's vote
 * to have one. */
void ranges_remove_replaced(struct ranges *ranges, const struct range_descriptor *newer) {
    for (size_t i = 0; i < ranges->count; i++) {
        const struct range_descriptor *ours = ranges->all[i]->seen.descriptor;
        if (ours->phase == RANGE_FROZEN && range_replaces(newer, ours))
            ranges_remove(ranges, ours->id);
    }
}

/* Invariant 2. An heir that has left this node was flushed before it went. */
bool range_is_needed_by_heir(const struct held_range *range) {
    const struct ranges *ranges = range->ranges;
    const struct local_range *heir = ranges_find(ranges, range->heir);
    for (const struct held_range *each = ranges->erasing; each; each = each->next_erasing)
        if (each->seen.id == range->heir || supersedes(each, range)) return true;
    return is_promised(range) || (heir && !replica_has_flushed(heir->replica, range->heir_index));
}

/* Its heirs all stem from its left neighbour, so the keys that they have not taken lie at its end.
 * If there are none, only the first span is left to erase: its own state. */
void range_leave_keys_to_heirs(struct held_range *range) {
    const struct ranges *ranges = range->ranges;
    struct range_descriptor rest = *range->seen.descriptor;
    struct range_spans spans;
    bool has_rest = true;
    for (size_t i = 0; i < ranges->count; i++) {
        const struct range_descriptor *heir = ranges->all[i]->seen.descriptor;
        if (!supersedes(ranges->all[i], range)) continue;
        if (!range_reaches_further(&rest, heir))
            has_rest = false;
        else if (slice_compare(heir->end, rest.start) > 0)
            rest.start = heir->end;
    }
    range_spans_init(&spans, &rest, ranges->options.layout);
    replica_set_data(range->seen.replica, spans.spans, has_rest ? spans.count : 1);
    range_spans_deinit(&spans);
}
