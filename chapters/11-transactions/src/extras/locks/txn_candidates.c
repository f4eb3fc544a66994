/* txn_candidates.c - see the header. */
#include "txn_candidates.h"

#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#include "mem.h"
#include "mvcc_commands.h"
#include "txn_internal.h"
#include "txn_own.h"

enum { KEY_BYTES_MAX = 1024 * 1024 }; /* of the entries, and again of the exempt spans */

struct candidate {
    struct slice row, entry;
    UT_hash_handle hh;
};

struct txn_candidates {
    struct txn *txn; /* NULL: it has been freed */
    struct txn_candidates *next;
    struct read_set reads;
    struct arena entry_arena;
    struct candidate *by_row; /* iterated in the order of the scan */
    struct arena exempt_arena;
    struct span *exempt; /* no read set, which would join them when it is full */
    size_t exempt_count;
    struct buf last_tried;
};

/* Snapshot isolation validates scans only when the snapshot moves. */
static bool joins(const struct txn *txn, const struct read_set *set) {
    return set == (txn->isolation == TXN_SNAPSHOT ? &txn->seen : &txn->reads);
}

struct txn_candidates *txn_candidates_new(struct txn *txn) {
    if (txn->isolation == TXN_READ_COMMITTED) return NULL;
    struct txn_candidates *candidates = MEM_NEW(struct txn_candidates);
    candidates->txn = txn;
    read_set_init(&candidates->reads);
    arena_init_from(&candidates->entry_arena, &txn->manager->blocks);
    arena_init_from(&candidates->exempt_arena, &txn->manager->blocks);
    LL_PREPEND(txn->lock_log.candidates, candidates);
    return candidates;
}

/* ---- collecting ------------------------------------------------------------------------------ */

void txn_collect_candidates(struct txn *txn, struct txn_candidates *candidates) {
    txn->lock_log.collecting = candidates;
}

void txn_candidates_note_read(struct txn *txn, unsigned flags, struct span span) {
    struct txn_candidates *candidates = txn->lock_log.collecting;
    if (!candidates || !(flags & TXN_LOOSE) || txn_owns(txn, span.start, NULL)) return;
    if (span.point)
        read_set_add_key(&candidates->reads, span.start);
    else
        read_set_add_range(&candidates->reads, span.start, span.end);
}

static struct candidate *find(const struct txn_candidates *candidates, struct slice row) {
    struct candidate *found;
    HASH_FIND(hh, candidates->by_row, row.data, (unsigned)row.len, found);
    return found;
}

void txn_candidates_add_entry(struct txn_candidates *candidates, struct slice row,
                              struct slice entry) {
    struct arena *arena = &candidates->entry_arena;
    if (arena->used_bytes > KEY_BYTES_MAX || find(candidates, row)) return;
    struct candidate *candidate = ARENA_NEW(arena, struct candidate);
    candidate->row = arena_dup_slice(arena, row);
    candidate->entry = arena_dup_slice(arena, entry);
    HASH_ADD_KEYPTR(hh, candidates->by_row, candidate->row.data, (unsigned)row.len, candidate);
}

/* ---- exempting ------------------------------------------------------------------------------- */

void txn_candidates_exempt(struct txn_candidates *candidates, struct span span) {
    struct arena *arena = &candidates->exempt_arena;
    if (arena->used_bytes > KEY_BYTES_MAX) return;
    struct slice end =
        span.point ? mvcc_resume_key(arena, false, span.start) : arena_dup_slice(arena, span.end);
    ARENA_GROW(arena, candidates->exempt, candidates->exempt_count);
    candidates->exempt[candidates->exempt_count++] =
        span_range(0, arena_dup_slice(arena, span.start), end);
}

void txn_candidates_note_tried(struct txn *txn, const struct slice *rows, size_t count) {
    struct txn_candidates *candidates = txn->lock_log.collecting;
    if (!candidates || count == 0) return;
    for (size_t i = 0; i < count; i++) {
        const struct candidate *candidate = find(candidates, rows[i]);
        txn_candidates_exempt(candidates, span_point(0, rows[i]));
        if (candidate) txn_candidates_exempt(candidates, span_point(0, candidate->entry));
    }
    buf_clear(&candidates->last_tried);
    buf_append_slice(&candidates->last_tried, rows[count - 1]);
}

struct slice txn_candidates_stop(struct txn_candidates *candidates, bool has_entries) {
    if (!has_entries) return buf_slice(&candidates->last_tried);
    const struct candidate *last = find(candidates, buf_slice(&candidates->last_tried));
    if (!last) return SLICE_EMPTY;
    for (const struct candidate *later = last->hh.next; later; later = later->hh.next)
        txn_candidates_exempt(candidates, span_point(0, later->row));
    return last->entry;
}

/* ---- validating ------------------------------------------------------------------------------ */

static int compare_starts(const void *a, const void *b) { return span_compare_start(a, b); }

static void append(struct read_set *out, struct span span, struct arena *arena) {
    ARENA_GROW(arena, out->spans, out->count);
    out->spans[out->count++] = span;
}

/* Appends the spans that were read and are not exempt. They borrow their keys from the set. */
static void append_remaining(struct txn_candidates *candidates, struct read_set *out,
                             struct arena *arena) {
    const struct span *exempt = candidates->exempt;
    size_t count = candidates->exempt_count, first = 0;
    read_set_compact(&candidates->reads);
    if (count > 1) qsort(candidates->exempt, count, sizeof(*exempt), compare_starts);
    for (size_t r = 0; r < candidates->reads.count; r++) {
        struct span rest = candidates->reads.spans[r];
        bool is_left = true;
        while (first < count && span_is_before(&exempt[first], &rest))
            first++;
        for (size_t e = first; is_left && e < count && !span_is_before(&rest, &exempt[e]); e++) {
            if (!span_overlaps(&rest, &exempt[e])) continue;
            if (span_compare_start(&rest, &exempt[e]) < 0)
                append(out, span_range(0, rest.start, exempt[e].start), arena);
            is_left = !rest.point && span_compare_end(&rest, &exempt[e]) > 0;
            rest.start = exempt[e].end;
        }
        if (is_left) append(out, rest, arena);
    }
}

struct read_set txn_candidates_join(const struct txn *txn, const struct read_set *set,
                                    struct arena *arena) {
    if (!txn->lock_log.candidates || !joins(txn, set)) return *set;
    struct read_set all = {0};
    for (size_t i = 0; i < set->count; i++)
        append(&all, set->spans[i], arena);
    for (struct txn_candidates *each = txn->lock_log.candidates; each; each = each->next)
        append_remaining(each, &all, arena);
    all.arena = *arena;
    read_set_compact(&all);
    *arena = all.arena;
    return all;
}

bool txn_candidates_meet(const struct txn *txn, struct slice prefix) {
    for (const struct txn_candidates *each = txn->lock_log.candidates; each; each = each->next) {
        for (size_t i = 0; i < each->reads.count; i++) {
            const struct span *span = &each->reads.spans[i];
            if (txn_span_meets(span->start, span->end, span->point, prefix)) return true;
        }
    }
    return false;
}

/* ---- the end --------------------------------------------------------------------------------- */

static void move_to_read_set(struct txn_candidates *candidates) {
    struct txn *txn = candidates->txn;
    struct read_set *set = joins(txn, &txn->reads) ? &txn->reads : &txn->seen;
    struct read_set remaining = {0};
    append_remaining(candidates, &remaining, &candidates->entry_arena);
    for (size_t i = 0; i < remaining.count; i++) {
        if (remaining.spans[i].point)
            read_set_add_key(set, remaining.spans[i].start);
        else
            read_set_add_range(set, remaining.spans[i].start, remaining.spans[i].end);
    }
    LL_DELETE(txn->lock_log.candidates, candidates);
}

void txn_candidates_detach(struct txn *txn) {
    for (struct txn_candidates *each = txn->lock_log.candidates; each; each = each->next)
        each->txn = NULL;
}

void txn_candidates_free(struct txn_candidates *candidates) {
    if (!candidates) return;
    if (candidates->txn) move_to_read_set(candidates);
    HASH_CLEAR(hh, candidates->by_row);
    read_set_deinit(&candidates->reads);
    arena_deinit(&candidates->entry_arena);
    arena_deinit(&candidates->exempt_arena);
    buf_deinit(&candidates->last_tried);
    mem_free(candidates);
}
