/* read_set.c - collecting and joining the spans that were read. */
#include "read_set.h"

#include <stdlib.h>
#include <string.h>

#include "mem.h"

enum { CLOSENESS_MAX = 16 }; /* bytes: more than name a table and its index */

void read_set_init(struct read_set *set) {
    *set = (struct read_set){0};
    arena_init(&set->arena, 0);
}

void read_set_deinit(struct read_set *set) {
    mem_free(set->spans);
    arena_deinit(&set->arena);
    *set = (struct read_set){0};
}

static int by_start(const void *a, const void *b) {
    const struct span *left = a, *right = b;
    int order = span_compare_start(left, right);
    return order != 0 ? order : -span_compare_end(left, right); /* the longer one first */
}

/* `a` starts no later than `b`: both, and the gap between them. */
static struct span join(struct arena *arena, const struct span *a, const struct span *b) {
    const struct span *last = span_compare_end(a, b) >= 0 ? a : b;
    if (last == a) return *a;
    if (!last->point) return span_range(a->space, a->start, last->end);
    uint8_t *end = arena_alloc(arena, last->start.len + 1); /* just behind the point */
    if (last->start.len > 0) memcpy(end, last->start.data, last->start.len);
    end[last->start.len] = 0;
    return span_range(a->space, a->start, slice_of(end, last->start.len + 1));
}

void read_set_compact(struct read_set *set) {
    if (set->count < 2) return;
    qsort(set->spans, set->count, sizeof *set->spans, by_start);
    size_t kept = 1;
    for (size_t i = 1; i < set->count; i++) {
        struct span *last = &set->spans[kept - 1];
        if (span_compare_end(&set->spans[i], last) <= 0) continue; /* contained */
        if (span_overlaps(last, &set->spans[i]))
            *last = join(&set->arena, last, &set->spans[i]);
        else
            set->spans[kept++] = set->spans[i];
    }
    set->count = kept;
}

/* The spans are in order, and none overlaps another. Every two neighbours become one. */
static void join_neighbours(struct read_set *set) {
    size_t kept = 0;
    for (size_t i = 0; i < set->count; i += 2) {
        set->spans[kept++] = i + 1 < set->count
                                 ? join(&set->arena, &set->spans[i], &set->spans[i + 1])
                                 : set->spans[i];
    }
    set->count = kept;
}

/* How many bytes span i's start has in common with that of the next one. */
static size_t closeness(const struct read_set *set, size_t i) {
    struct slice a = set->spans[i].start, b = set->spans[i + 1].start;
    size_t shared = 0;
    while (shared < CLOSENESS_MAX && shared < a.len && shared < b.len &&
           a.data[shared] == b.data[shared])
        shared++;
    return shared;
}

/* At least half of all neighbours are so close. */
static size_t median_closeness(const struct read_set *set) {
    size_t gaps[CLOSENESS_MAX + 1] = {0}, median = CLOSENESS_MAX;
    for (size_t i = 0; i + 1 < set->count; i++)
        gaps[closeness(set, i)]++;
    for (size_t closer = gaps[median]; median > 0 && closer < set->count / 2;)
        closer += gaps[--median];
    return median;
}

/* The widest gaps stay open. That between two tables may hold all of a third, and while anybody
 * writes there the transaction would be refused, at every attempt. */
static void join_close_neighbours(struct read_set *set) {
    size_t least = median_closeness(set), kept = 0;
    for (size_t first = 0, last = 0; first < set->count; first = ++last) {
        while (last + 1 < set->count && closeness(set, last) >= least)
            last++;
        struct read_set run = {
            .spans = set->spans + first, .count = last - first + 1, .arena = set->arena};
        join_neighbours(&run);
        set->arena = run.arena;
        memmove(set->spans + kept, run.spans, run.count * sizeof(*run.spans));
        kept += run.count;
    }
    set->count = kept;
}

/* Gives back the bytes of the keys that are no longer needed. */
static void repack(struct read_set *set) {
    struct arena fresh;
    arena_init(&fresh, 0);
    for (size_t i = 0; i < set->count; i++) {
        set->spans[i].start = arena_dup_slice(&fresh, set->spans[i].start);
        set->spans[i].end = arena_dup_slice(&fresh, set->spans[i].end);
    }
    arena_deinit(&set->arena);
    set->arena = fresh;
}

static bool is_over_half_full(const struct read_set *set) {
    return set->count > READ_SET_MAX / 2 || set->arena.used_bytes > READ_SET_BYTES_MAX / 2;
}

static void halve(struct read_set *set) {
    read_set_compact(set);
    repack(set);
    for (size_t before = SIZE_MAX; set->count < before && is_over_half_full(set); repack(set)) {
        before = set->count;
        join_close_neighbours(set);
    }
}

static void add(struct read_set *set, struct span span) {
    if (set->count == READ_SET_MAX || set->arena.used_bytes >= READ_SET_BYTES_MAX) halve(set);
    MEM_GROW(set->spans, set->count, set->capacity);
    span.start = arena_dup_slice(&set->arena, span.start);
    span.end = arena_dup_slice(&set->arena, span.end);
    set->spans[set->count++] = span;
}

void read_set_add_key(struct read_set *set, struct slice key) { add(set, span_point(0, key)); }

/* Copies. The pages of one scan, in either direction, become one span. */
void read_set_add_range(struct read_set *set, struct slice start, struct slice end) {
    if (set->count > 0) {
        struct span *last = &set->spans[set->count - 1];
        if (!last->point && last->end.len > 0 && slice_equal(last->end, start)) {
            last->end = arena_dup_slice(&set->arena, end);
            return;
        }
        if (!last->point && end.len > 0 && slice_equal(last->start, end)) {
            last->start = arena_dup_slice(&set->arena, start);
            return;
        }
    }
    add(set, span_range(0, start, end));
}
