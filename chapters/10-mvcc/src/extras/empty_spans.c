/* empty_spans.c - a sorted array of empty spans: scans add to it, and writes cut keys out of it. */
#include "empty_spans.h"

#include <assert.h>
#include <stdlib.h>

#include "codec.h"
#include "mem.h"
#include "mvcc_internal.h"

enum { ADJACENT_PAIRS_MAX = 128, FOUND_PER_PAGE_MAX = 256, LOG_BYTES_MAX = 64 * 1024 };

struct empty_spans {
    struct empty_span *spans; /* ascending; they own their bounds */
    size_t count, capacity;
    uint64_t views_opened;
    struct counter *tombstones_read;
    struct counter *node_bytes; /* of the spans of all caches */

    /* A lane's snapshot lacks later writes. Their keys are logged, and cut out of what it finds. */
    size_t open_copies;
    struct buf log;
    uint64_t generation; /* rises whenever the log is discarded; never 0 */
};

/* ---- the array ------------------------------------------------------------------------------ */

/* The index of the first span that ends after `bound`, or at it if `or_at`. */
static size_t first_ending_after(const struct empty_span *spans, size_t count, struct slice bound,
                                 bool or_at) {
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = slice_compare(spans[middle].end, bound);
        if (order > 0 || (or_at && order == 0))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

static size_t size_bytes(const struct empty_span *span) {
    return sizeof(*span) + span->start.len + span->end.len;
}

static struct empty_span copy_span(struct empty_spans *cache, struct empty_span span) {
    span.start.data = mem_dup(span.start.data, span.start.len);
    span.end.data = mem_dup(span.end.data, span.end.len);
    cache->node_bytes->value += size_bytes(&span);
    return span;
}

static void free_span(struct empty_spans *cache, const struct empty_span *span) {
    cache->node_bytes->value -= size_bytes(span);
    mem_free((void *)(uintptr_t)span->start.data);
    mem_free((void *)(uintptr_t)span->end.data);
}

/* Ignores a span that contains no key, or whose bounds are too long. */
static void add_piece(struct empty_spans *cache, struct empty_span *pieces, size_t *count,
                      struct empty_span span) {
    if (slice_compare(span.start, span.end) < 0 && span.start.len <= EMPTY_SPAN_BOUND_BYTES_MAX &&
        span.end.len <= EMPTY_SPAN_BOUND_BYTES_MAX)
        pieces[(*count)++] = copy_span(cache, span);
}

/* Cuts [start, end) out of all spans, and puts a copy of `span` there unless that is NULL. */
static void overwrite(struct empty_spans *cache, struct slice start, struct slice end,
                      const struct empty_span *span) {
    size_t first = first_ending_after(cache->spans, cache->count, start, false), last = first;
    while (last < cache->count && slice_compare(cache->spans[last].start, end) < 0)
        last++;
    struct empty_span pieces[3];
    size_t count = 0;
    if (last > first) {
        struct empty_span before = cache->spans[first];
        before.end = start;
        before.end_is_cut = true;
        add_piece(cache, pieces, &count, before);
    }
    if (span) add_piece(cache, pieces, &count, *span);
    if (last > first) {
        struct empty_span after = cache->spans[last - 1];
        after.start = end;
        after.start_is_cut = true;
        add_piece(cache, pieces, &count, after);
    }
    for (size_t i = first; i < last; i++)
        free_span(cache, &cache->spans[i]);
    if (cache->count + count >= cache->capacity) {
        cache->capacity = 2 * (cache->count + ARRAY_LEN(pieces));
        cache->spans = mem_realloc(cache->spans, cache->capacity * sizeof(*pieces));
    }
    memmove(&cache->spans[first + count], &cache->spans[last],
            (cache->count - last) * sizeof(*pieces));
    memcpy(&cache->spans[first], pieces, count * sizeof(*pieces));
    cache->count = cache->count - (last - first) + count;
}

/* ---- limits --------------------------------------------------------------------------------- */

static hlc_timestamp later(hlc_timestamp a, hlc_timestamp b) { return a > b ? a : b; }

static int compare_numbers(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

/* The `since` that two spans would have together; HLC_MAX unless they are adjacent. */
static hlc_timestamp merged_since(const struct empty_span *a, const struct empty_span *b) {
    return slice_equal(a->end, b->start) ? later(a->since, b->since) : HLC_MAX;
}

static void merge_up_to(struct empty_spans *cache, hlc_timestamp limit) {
    size_t kept = 1;
    for (size_t i = 1; i < cache->count; i++) {
        struct empty_span *last = &cache->spans[kept - 1], next = cache->spans[i];
        struct empty_span both = {.start = last->start,
                                  .end = next.end,
                                  .since = merged_since(last, &next),
                                  .last_use = cache->views_opened};
        if (both.since > limit) {
            cache->spans[kept++] = next;
            continue;
        }
        both = copy_span(cache, both);
        free_span(cache, last);
        free_span(cache, &next);
        *last = both;
    }
    cache->count = kept;
}

/* A merged span has the later `since` of the two. If all were merged, a reader that began just
 * before the last deletion could skip nothing. So the newest pairs stay apart. */
static void merge_oldest_pairs(struct empty_spans *cache) {
    if (cache->count <= ADJACENT_PAIRS_MAX) return;
    hlc_timestamp *pairs = mem_alloc(cache->count * sizeof(*pairs));
    size_t count = 0;
    for (size_t i = 1; i < cache->count; i++) {
        pairs[count] = merged_since(&cache->spans[i - 1], &cache->spans[i]);
        count += pairs[count] != HLC_MAX;
    }
    if (count > ADJACENT_PAIRS_MAX) {
        qsort(pairs, count, sizeof(*pairs), compare_numbers);
        merge_up_to(cache, pairs[count - ADJACENT_PAIRS_MAX - 1]);
    }
    mem_free(pairs);
}

/* Consecutive inserts leave a piece between each two of them, usually without any tombstone. */
static uint64_t eviction_rank(const struct empty_span *span) {
    return span->start_is_cut && span->end_is_cut ? 0 : span->last_use;
}

static void evict_up_to(struct empty_spans *cache, uint64_t rank) {
    size_t kept = 0;
    for (size_t i = 0; i < cache->count; i++) {
        if (eviction_rank(&cache->spans[i]) > rank)
            cache->spans[kept++] = cache->spans[i];
        else
            free_span(cache, &cache->spans[i]);
    }
    cache->count = cache->capacity = kept;
    struct empty_span *all = cache->spans;
    cache->spans = kept > 0 ? mem_dup(all, kept * sizeof(*all)) : NULL;
    mem_free(all);
}

static void evict_if_full(struct empty_spans *cache) {
    bool node_has_room = cache->node_bytes->value < EMPTY_SPANS_NODE_BYTES;
    if (cache->count <= (node_has_room ? EMPTY_SPANS_LARGE_MAX : EMPTY_SPANS_MAX)) return;
    uint64_t *ranks = mem_alloc(cache->count * sizeof(*ranks));
    for (size_t i = 0; i < cache->count; i++)
        ranks[i] = eviction_rank(&cache->spans[i]);
    qsort(ranks, cache->count, sizeof(*ranks), compare_numbers);
    evict_up_to(cache, ranks[cache->count / 2]);
    mem_free(ranks);
}

/* ---- writes --------------------------------------------------------------------------------- */

static void discard_log(struct empty_spans *cache) {
    buf_deinit(&cache->log);
    cache->generation++;
}

static void cut_out_key(struct empty_spans *cache, struct slice prefix) {
    size_t at = first_ending_after(cache->spans, cache->count, prefix, false);
    if (at == cache->count || slice_compare(cache->spans[at].start, prefix) > 0) return;
    struct buf end = BUF_INIT;
    mvcc_bound_after(&end, prefix);
    overwrite(cache, prefix, buf_slice(&end), NULL);
    buf_deinit(&end);
    evict_if_full(cache);
}

/* Garbage collection never uncovers a value, so it changes nothing here. A deletion of the whole
 * data space stands for a snapshot, a split or a merge. */
void empty_spans_note_write(struct empty_spans *cache, const struct write_op *op) {
    struct slice prefix;
    hlc_timestamp version;
    if (op->kind == WRITE_DELETE_RANGE && op->key.len == 1) {
        evict_up_to(cache, UINT64_MAX);
        discard_log(cache);
    } else if (op->kind == WRITE_PUT && mvcc_split(op->key, &prefix, &version)) {
        cut_out_key(cache, prefix);
        if (cache->open_copies > 0) put_bytes(&cache->log, prefix);
        if (cache->log.len > LOG_BYTES_MAX) discard_log(cache);
    }
}

/* ---- views ---------------------------------------------------------------------------------- */

struct empty_view *empty_view_open(struct empty_spans *cache, const struct evaluation *evaluation) {
    /* While an entry is applied in slices, the engine lacks writes that were already reported. */
    bool may_record = !store_is_applying(evaluation_store(evaluation));
    struct empty_view view = {.cache = cache,
                              .arena = evaluation->arena,
                              .known = cache->spans,
                              .known_count = cache->count,
                              .opened_at = ++cache->views_opened,
                              .generation = may_record ? cache->generation : 0,
                              .log_offset = cache->log.len};
    return arena_dup(evaluation->arena, &view, sizeof(view));
}

static struct empty_span span_in_arena(struct arena *arena, struct empty_span span) {
    span.start = arena_dup_slice(arena, span.start);
    span.end = arena_dup_slice(arena, span.end);
    return span;
}

struct empty_view *empty_view_copy(struct empty_spans *cache, const struct evaluation *evaluation,
                                   const struct mvcc_scan_options *scan) {
    struct empty_view *view = empty_view_open(cache, evaluation);
    view->is_copy = true;
    view->known = NULL;
    view->known_count = 0;
    cache->open_copies++;
    struct buf start = BUF_INIT, end = BUF_INIT;
    mvcc_encode_prefix(&start, scan->start);
    mvcc_encode_end(&end, scan->end);
    for (size_t i = first_ending_after(cache->spans, cache->count, buf_slice(&start), false);
         i < cache->count && slice_compare(cache->spans[i].start, buf_slice(&end)) < 0; i++) {
        cache->spans[i].last_use = view->opened_at;
        ARENA_GROW(view->arena, view->known, view->known_count);
        view->known[view->known_count++] = span_in_arena(view->arena, cache->spans[i]);
    }
    buf_deinit(&start);
    buf_deinit(&end);
    return view;
}

static void add_found(struct empty_spans *cache, const struct empty_view *view) {
    for (size_t i = 0; i < view->found_count; i++)
        overwrite(cache, view->found[i].start, view->found[i].end, &view->found[i]);
    if (cache->log.len > view->log_offset) {
        struct reader written = reader_of(slice_from(buf_slice(&cache->log), view->log_offset));
        while (!reader_done(&written))
            cut_out_key(cache, get_bytes(&written));
    }
    merge_oldest_pairs(cache);
    evict_if_full(cache);
}

void empty_view_close(struct empty_view *view) {
    struct empty_spans *cache = view->cache;
    counter_add(cache->tombstones_read, view->tombstones_read);
    if (view->found_count > 0 && view->generation == cache->generation) add_found(cache, view);
    if (view->is_copy && --cache->open_copies == 0) discard_log(cache);
}

bool empty_view_find(struct empty_view *view, struct slice from, bool reverse,
                     hlc_timestamp timestamp, struct empty_span *out) {
    size_t at = first_ending_after(view->known, view->known_count, from, reverse);
    if (at == view->known_count || view->known[at].since > timestamp) return false;
    struct empty_span *span = &view->known[at];
    int order = slice_compare(span->start, from);
    if (order > 0 || (reverse && order == 0)) return false;
    const struct empty_span *last = &view->known[reverse ? 0 : view->known_count - 1];
    struct slice *far = reverse ? &out->start : &out->end;
    *out = *span;
    do {
        *far = reverse ? span->start : span->end;
        out->since = later(out->since, span->since);
        span->last_use = view->opened_at;
        span->start_is_cut = span->end_is_cut = false;
        if (span == last) break;
        span += reverse ? -1 : 1;
    } while (span->since <= timestamp && slice_equal(*far, reverse ? span->end : span->start));
    return true;
}

void empty_view_record(struct empty_view *view, struct empty_span span) {
    if (view->found_count == FOUND_PER_PAGE_MAX || slice_compare(span.start, span.end) >= 0) return;
    span.last_use = view->opened_at;
    ARENA_GROW(view->arena, view->found, view->found_count);
    view->found[view->found_count++] = span_in_arena(view->arena, span);
}

/* ---- life ----------------------------------------------------------------------------------- */

struct empty_spans *empty_spans_new(struct metrics *metrics) {
    struct empty_spans *cache = MEM_NEW(struct empty_spans);
    cache->generation = 1;
    cache->tombstones_read = metrics_counter(metrics, "cairn_mvcc_tombstones_read_total",
                                             "Deleted rows that scans read one by one.");
    cache->node_bytes = metrics_gauge(metrics, "cairn_empty_spans_bytes",
                                      "Memory of cached spans in which every row is deleted.");
    return cache;
}

void empty_spans_free(struct empty_spans *cache) {
    if (cache == NULL) return;
    assert(cache->open_copies == 0);
    evict_up_to(cache, UINT64_MAX);
    mem_free(cache);
}
