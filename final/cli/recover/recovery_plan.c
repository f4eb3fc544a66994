/* recovery_plan.c - chooses the surviving replica from which each key is taken.
 *
 * Among replicas of one range, the most up-to-date log wins, as in an election (Raft 5.4.1).
 * Survivors may also disagree on the range boundaries. Among different ranges that hold a key, the
 * higher epoch wins (range_descriptor.h). A replica that lost the first comparison is still used
 * for keys that no winner holds, and so is one that the majority had contradicted. */
#include <inttypes.h>
#include <string.h>

#include "mem.h"
#include "range_verdict.h"
#include "recovery_internal.h"

struct candidate {
    const struct surviving_replica *replica;
    bool superseded;
};

static bool ends_later(const struct surviving_replica *a, const struct surviving_replica *b) {
    return a->end.term != b->end.term ? a->end.term > b->end.term : a->end.index > b->end.index;
}

/* A split in a superseded log may have been overwritten by a later leader. */
static bool is_superseded(const struct recovery *recovery,
                          const struct surviving_replica *replica) {
    for (; replica; replica = replica->parent) {
        for (size_t i = 0; i < recovery->survivor_count; i++) {
            const struct surviving_replica *other =
                survivor_replica(&recovery->survivors[i], replica->descriptor.id);
            if (other && ends_later(other, replica)) return true;
        }
    }
    return false;
}

static bool is_outvoted(const struct surviving_replica *replica) {
    uint64_t node_id = log_store_node(replica->survivor->log)->node_id;
    return range_verdict_on(&replica->descriptor, node_id) == VERDICT_OUTVOTED;
}

static bool is_better(const struct candidate *a, const struct candidate *b) {
    const struct range_descriptor *first = &a->replica->descriptor;
    const struct range_descriptor *second = &b->replica->descriptor;
    if (is_outvoted(a->replica) != is_outvoted(b->replica)) return is_outvoted(b->replica);
    if (a->superseded != b->superseded) return b->superseded;
    if (first->epoch != second->epoch) return first->epoch > second->epoch;
    if (first->id == second->id) return ends_later(a->replica, b->replica);
    /* Equal epochs overlap only if one of the two descriptors was never committed. */
    return a->replica->last_write > b->replica->last_write;
}

static struct candidate *list_candidates(const struct recovery *recovery, size_t *count) {
    struct candidate *candidates = NULL;
    size_t capacity = 0;
    *count = 0;
    for (size_t i = 0; i < recovery->survivor_count; i++) {
        const struct surviving_replica *each = recovery->survivors[i].replicas;
        for (; each; each = each->next) {
            if (each->descriptor.id == 0) continue;
            MEM_GROW(candidates, *count, capacity);
            candidates[(*count)++] = (struct candidate){each, is_superseded(recovery, each)};
        }
    }
    return candidates;
}

static void end_span_at(struct recovery_span *span, struct slice boundary) {
    if (slice_compare(boundary, span->start) <= 0) return;
    if (span->end.len == 0 || slice_compare(boundary, span->end) < 0) span->end = boundary;
}

/* From `start` to the next boundary that any candidate has. */
static struct recovery_span choose_source(const struct candidate *candidates, size_t count,
                                          struct slice start) {
    struct recovery_span span = {.start = start, .verdict = RECOVERY_LOST};
    const struct candidate *best = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct range_descriptor *range = &candidates[i].replica->descriptor;
        end_span_at(&span, range->start);
        end_span_at(&span, range->end);
        if (range_holds(range, start) && (!best || is_better(&candidates[i], best)))
            best = &candidates[i];
    }
    span.source = best ? best->replica : NULL;
    return span;
}

static void assess_span(const struct recovery *recovery, struct recovery_span *span) {
    const struct range_descriptor *range = &span->source->descriptor;
    size_t reliable_voters = 0;
    span->range_id = range->id;
    span->node_id = log_store_node(span->source->survivor->log)->node_id;
    span->last_write = span->source->last_write;
    for (size_t i = 0; i < range->replica_count; i++)
        span->voters += !range->replicas[i].learner;
    for (size_t i = 0; i < recovery->survivor_count; i++) {
        const struct survivor *survivor = &recovery->survivors[i];
        const struct range_replica *member =
            range_replica_on(range, log_store_node(survivor->log)->node_id);
        const struct surviving_replica *replica = survivor_replica(survivor, range->id);
        if (!member || member->learner || !replica) continue;
        span->surviving_voters++;
        bool has_unused_entries = is_outvoted(replica) && ends_later(replica, span->source);
        reliable_voters += !survivor->went_back && !has_unused_entries;
    }
    span->is_outvoted = is_outvoted(span->source);
    if (!recovery_span_is_whole(span) || span->is_outvoted)
        span->verdict = RECOVERY_OUTDATED;
    else if (2 * reliable_voters > span->voters)
        span->verdict = RECOVERY_MAJORITY;
    else
        span->verdict = span->source->survivor->went_back ? RECOVERY_OUTDATED : RECOVERY_MINORITY;
}

static void make_plan(struct recovery *recovery) {
    size_t count;
    struct candidate *candidates = list_candidates(recovery, &count);
    struct recovery_span span = {0}, *last = NULL;
    do {
        span = choose_source(candidates, count, span.end);
        if (last && last->source == span.source) {
            last->end = span.end;
        } else {
            MEM_GROW(recovery->spans, recovery->span_count, recovery->span_capacity);
            last = &recovery->spans[recovery->span_count++];
            *last = span;
        }
    } while (span.end.len > 0);
    mem_free(candidates);
    for (size_t i = 0; i < recovery->span_count; i++)
        if (recovery->spans[i].source) assess_span(recovery, &recovery->spans[i]);
}

/* ---- opening and closing -------------------------------------------------------------------- */

static enum status add_survivor(struct recovery *recovery, const char *dir, struct error *error) {
    struct survivor *added = &recovery->survivors[recovery->survivor_count++];
    for (const struct survivor *other = recovery->survivors; other < added; other++)
        if (strcmp(other->dir, dir) == 0)
            return error_set(error, STATUS_INVALID, "%s is named twice", dir);
    if (survivor_open(added, recovery->env, dir, error) != STATUS_OK)
        return error_prefix(error, "%s", dir);
    const struct node_state *node = log_store_node(added->log);
    for (const struct survivor *other = recovery->survivors; other < added; other++) {
        if (log_store_node(other->log)->cluster_id != node->cluster_id)
            return error_set(error, STATUS_INVALID, "%s and %s belong to different clusters",
                             other->dir, dir);
        if (log_store_node(other->log)->node_id == node->node_id)
            return error_set(error, STATUS_INVALID,
                             "%s and %s are both node %" PRIu64 ": name only the newer one",
                             other->dir, dir, node->node_id);
    }
    return STATUS_OK;
}

enum status recovery_open(struct env *env, const char *const *dirs, size_t count,
                          struct recovery **out, struct error *error) {
    struct recovery *recovery = MEM_NEW(struct recovery);
    enum status status = STATUS_OK;
    recovery->env = env;
    recovery->survivors = mem_zalloc(count * sizeof(*recovery->survivors));
    for (size_t i = 0; i < count && status == STATUS_OK; i++)
        status = add_survivor(recovery, dirs[i], error);
    if (status != STATUS_OK) {
        recovery_close(recovery);
        return status;
    }
    make_plan(recovery);
    *out = recovery;
    return STATUS_OK;
}

void recovery_close(struct recovery *recovery) {
    if (!recovery) return;
    for (size_t i = 0; i < recovery->survivor_count; i++)
        survivor_close(&recovery->survivors[i]);
    mem_free(recovery->survivors);
    mem_free(recovery->spans);
    mem_free(recovery);
}

const struct recovery_span *recovery_spans(const struct recovery *recovery, size_t *count) {
    *count = recovery->span_count;
    return recovery->spans;
}

const char *recovery_engine(const struct recovery *recovery) {
    size_t i = 0;
    while (i + 1 < recovery->survivor_count && log_store_node(recovery->survivors[i].log)->gateway)
        i++;
    return engine_kind_of(recovery->survivors[i].engine);
}
