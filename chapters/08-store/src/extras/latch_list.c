/* latch_list.c - builds lists of keys from latches, and intersects them. */
#include "latch_list.h"

#include <assert.h>

#include "mem.h"
#include "store_internal.h"
#include "threshold.h"

enum { FOLDED_LATCHES_MIN = 64 };

/* ---- building -------------------------------------------------------------------------------- */

static bool can_append(const struct latch *list, struct slice key) {
    return list != NULL && slice_compare(list->keys[list->key_count - 1], key) < 0;
}

/* The span ends at the successor of the last key. */
static void set_bounds(struct latch *list, struct arena *arena) {
    struct slice last = list->keys[list->key_count - 1];
    uint8_t *end = arena_alloc(arena, last.len + 1);
    if (last.len > 0) memcpy(end, last.data, last.len);
    end[last.len] = 0;
    list->span = span_range(list->span.space, list->keys[0], slice_of(end, last.len + 1));
}

size_t latches_fold(const struct env *env, struct latch *latches, size_t count,
                    struct arena *arena) {
    if (count < threshold_value(env, THRESHOLD_FOLDED_LATCHES, FOLDED_LATCHES_MIN)) return count;
    threshold_note(env, THRESHOLD_FOLDED_LATCHES);
    size_t points[2] = {0}, kept = 0; /* these three arrays are indexed by access */
    for (size_t i = 0; i < count; i++)
        points[latches[i].access] += latches[i].span.point;
    struct slice *keys = ARENA_ARRAY(arena, struct slice, points[SPAN_READ] + points[SPAN_WRITE]);
    struct slice *next[2] = {[SPAN_READ] = keys, [SPAN_WRITE] = keys + points[SPAN_READ]};
    struct latch *lists[2] = {NULL, NULL};
    for (size_t i = 0; i < count; i++) {
        const struct latch *latch = &latches[i];
        enum span_access access = latch->access;
        assert(latch->key_count == 0 && latch->span.space == latches[0].span.space);
        if (!latch->span.point) {
            latches[kept++] = *latch;
            continue;
        }
        if (!can_append(lists[access], latch->span.start)) {
            lists[access] = &latches[kept++];
            *lists[access] = *latch;
            lists[access]->keys = next[access];
        }
        *next[access]++ = latch->span.start;
        lists[access]->key_count++;
    }
    for (size_t i = 0; i < kept; i++)
        if (latches[i].key_count > 0) set_bounds(&latches[i], arena);
    return kept;
}

void declaration_fold(struct evaluation *evaluation, size_t count) {
    struct operation *operation = evaluation->operation;
    struct latch_guard *guard = &operation->guard;
    assert(count <= guard->count && !guard->active);
    if (count == 0) return;
    size_t first = guard->count - count;
    size_t kept =
        latches_fold(operation->store->env, guard->latches + first, count, evaluation->arena);
    if (kept == count) return;
    /* A prepared transaction keeps the array until it is decided. */
    guard->count = operation->latch_capacity = first + kept;
    guard->latches = mem_realloc(guard->latches, guard->count * sizeof(*guard->latches));
}

void declaration_add_keys(struct evaluation *evaluation, uint8_t space, const struct slice *keys,
                          size_t count, enum span_access access) {
    struct operation *operation = evaluation->operation;
    const struct env *env = operation->store->env;
    if (count < threshold_value(env, THRESHOLD_FOLDED_LATCHES, FOLDED_LATCHES_MIN)) {
        for (size_t i = 0; i < count; i++)
            declaration_add(evaluation, span_point(space, keys[i]), access);
        return;
    }
    threshold_note(env, THRESHOLD_FOLDED_LATCHES);
    declaration_add(evaluation, span_point(space, keys[0]), access);
    struct latch *list = &operation->guard.latches[operation->guard.count - 1];
    list->keys = keys;
    list->key_count = (uint32_t)count;
    set_bounds(list, evaluation->arena);
}

struct latch latch_copy(const struct latch *latch, struct arena *arena) {
    struct latch copy = {.span = latch->span, .access = latch->access};
    copy.span.start = arena_dup_slice(arena, latch->span.start);
    copy.span.end = arena_dup_slice(arena, latch->span.end);
    if (latch->key_count == 0) return copy;
    struct slice *keys = ARENA_ARRAY(arena, struct slice, latch->key_count);
    for (; copy.key_count < latch->key_count; copy.key_count++)
        keys[copy.key_count] = arena_dup_slice(arena, latch->keys[copy.key_count]);
    copy.keys = keys;
    return copy;
}

/* ---- intersecting ---------------------------------------------------------------------------- */

/* The list's first key at or after `key`, or NULL. */
static const struct slice *seek(const struct latch *list, struct slice key) {
    size_t low = 0, high = list->key_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(list->keys[middle], key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low < list->key_count ? &list->keys[low] : NULL;
}

/* Two lists take turns to skip to the other's key, so a short list never walks a long one. */
bool latch_lists_overlap(const struct latch *a, const struct latch *b) {
    if (a->key_count == 0) return latch_lists_overlap(b, a);
    const struct slice *in_a = seek(a, b->span.start);
    if (b->key_count == 0) return in_a != NULL && span_contains(&b->span, *in_a);
    while (in_a != NULL) {
        const struct slice *in_b = seek(b, *in_a);
        if (in_b == NULL) return false;
        if (slice_equal(*in_a, *in_b)) return true;
        in_a = seek(a, *in_b);
    }
    return false;
}
