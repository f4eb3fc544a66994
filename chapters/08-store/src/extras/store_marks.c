/* store_marks.c - see the header. */
#include "store_marks.h"

#include <stdlib.h>

#include "codec.h"
#include "store_internal.h"

enum { KEYS_BYTES_MAX = 256 * 1024 };

struct store_marks *store_marks(struct store *store) { return &store->marks; }

void store_marks_discard(struct store_marks *marks) {
    buf_deinit(&marks->keys);
    *marks = (struct store_marks){};
}

void store_marks_begin(struct store_marks *marks, uint64_t interval_bytes) {
    store_marks_discard(marks);
    if (interval_bytes == 0) return;
    marks->state = MARKS_PARTIAL;
    marks->interval_bytes = interval_bytes;
    marks->gap_bytes = interval_bytes / 2;
}

static void keep(struct store_marks *marks, struct slice key) {
    put_bytes(&marks->keys, key);
    marks->count++;
}

/* The gaps vary by an eighth. With equal ones, writes that alternate between a table and its index
 * could leave all marks in one of the two. */
static uint64_t next_gap(const struct store_marks *marks, struct slice key) {
    uint64_t spread_bytes = marks->interval_bytes / 8;
    uint64_t random = checksum64(key, marks->count);
    return marks->interval_bytes - spread_bytes + random % (2 * spread_bytes + 1);
}

void store_marks_add(struct store_marks *marks, struct slice key, uint64_t size_bytes) {
    if (marks->state == MARKS_NONE) return;
    marks->size_bytes += size_bytes;
    while (size_bytes > marks->gap_bytes) {
        size_bytes -= marks->gap_bytes;
        marks->gap_bytes = next_gap(marks, key);
        keep(marks, key);
        if (marks->keys.len > KEYS_BYTES_MAX) {
            store_marks_discard(marks);
            return;
        }
    }
    marks->gap_bytes -= size_bytes;
}

void store_marks_complete(struct store_marks *marks, const struct store_marks *earlier) {
    if (marks->state != MARKS_PARTIAL || earlier->state != MARKS_PARTIAL) {
        store_marks_discard(marks);
        return;
    }
    marks->state = MARKS_COMPLETE;
    marks->size_bytes += earlier->size_bytes;
    marks->count += earlier->count;
    buf_append_slice(&marks->keys, buf_slice(&earlier->keys));
}

void store_marks_take_span(struct store_marks *piece, const struct store_marks *whole,
                           struct slice start, struct slice end) {
    store_marks_discard(piece);
    if (whole->state != MARKS_COMPLETE || whole->count == 0) return;
    store_marks_begin(piece, whole->interval_bytes);
    for (struct reader keys = reader_of(buf_slice(&whole->keys)); keys.len > 0;) {
        struct slice key = get_bytes(&keys);
        if (slice_compare(key, start) >= 0 && (end.len == 0 || slice_compare(key, end) < 0))
            keep(piece, key);
    }
    piece->state = MARKS_COMPLETE;
    piece->size_bytes = whole->size_bytes * piece->count / whole->count;
}

static int compare_keys(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

struct slice *store_marks_sort(const struct store_marks *marks, struct arena *arena) {
    struct slice *sorted = ARENA_ARRAY(arena, struct slice, marks->count);
    struct reader keys = reader_of(buf_slice(&marks->keys));
    for (size_t i = 0; i < marks->count; i++)
        sorted[i] = get_bytes(&keys);
    qsort(sorted, marks->count, sizeof(*sorted), compare_keys);
    return sorted;
}
