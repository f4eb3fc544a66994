/* pending_writes.c - the buffer of the combining engine. Adding only appends: the writes are put in
 * order when somebody wants to read them, which on a follower is once, when they are handed to the
 * engine. */
#include "pending_writes.h"

#include <assert.h>

#include "mem.h"

struct pending_writes {
    unsigned references;
    bool closed;
    size_t capacity;
    size_t count;        /* of `writes` */
    size_t sorted_count; /* so many of them have been entered into `order` */
    size_t key_count;    /* of `order` */
    size_t used_bytes;
    uint16_t order[COMBINED_WRITES_MAX];
    struct write_op writes[COMBINED_WRITES_MAX];
    uint8_t bytes[PENDING_BYTES_MAX]; /* the encodings that `writes` point into */
};

struct pending_writes *pending_writes_new(size_t capacity) {
    assert(capacity <= COMBINED_WRITES_MAX);
    struct pending_writes *pending = mem_alloc(sizeof(*pending));
    pending->references = 1;
    pending->closed = false;
    pending->capacity = capacity;
    pending->count = pending->sorted_count = pending->key_count = pending->used_bytes = 0;
    return pending;
}

struct pending_writes *pending_writes_ref(struct pending_writes *pending) {
    pending->references++;
    return pending;
}

void pending_writes_unref(struct pending_writes *pending) {
    if (!pending) return;
    assert(!env_is_on_lane());
    if (--pending->references == 0) mem_free(pending);
}

void pending_writes_close(struct pending_writes *pending) {
    pending->closed = true;
    pending_writes_unref(pending);
}

bool pending_writes_are_closed(const struct pending_writes *pending) { return pending->closed; }

bool pending_writes_add(struct pending_writes *pending, const struct write_batch *batch) {
    assert(!env_is_on_lane());
    struct slice encoded = write_batch_encoded(batch);
    if (batch->count > pending->capacity - pending->count) return false;
    if (encoded.len > PENDING_BYTES_MAX - pending->used_bytes) return false;
    uint8_t *copy = memcpy(pending->bytes + pending->used_bytes, encoded.data, encoded.len);
    struct slice rest = slice_of(copy, encoded.len);
    struct write_op op;
    for (size_t i = pending->count; write_batch_next(&rest, &op); i++) {
        if (op.kind == WRITE_DELETE_RANGE) return false;
        pending->writes[i] = op;
    }
    pending->count += batch->count;
    pending->used_bytes += encoded.len;
    return true;
}

static struct pending_view sorted_so_far(const struct pending_writes *pending) {
    return (struct pending_view){pending->writes, pending->order, pending->key_count};
}

static bool has_key_at(struct pending_view view, size_t position, struct slice key) {
    return position < view.count && slice_equal(pending_view_at(view, position)->key, key);
}

/* A later write of a key takes the place of the earlier one (invariant 2). */
static void sort_in(struct pending_writes *pending, size_t index) {
    struct pending_view view = sorted_so_far(pending);
    struct slice key = pending->writes[index].key;
    size_t position = pending_view_seek(view, key);
    uint16_t *place = &pending->order[position];
    if (!has_key_at(view, position, key)) {
        memmove(place + 1, place, (view.count - position) * sizeof(*place));
        pending->key_count++;
    }
    *place = (uint16_t)index;
}

struct pending_view pending_writes_view(struct pending_writes *pending) {
    assert(!env_is_on_lane() && "a read on a lane needs a snapshot");
    while (pending->sorted_count < pending->count)
        sort_in(pending, pending->sorted_count++);
    return sorted_so_far(pending);
}

/* ---- views ---------------------------------------------------------------------------------- */

size_t pending_view_seek(struct pending_view view, struct slice key) {
    size_t low = 0, high = view.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(pending_view_at(view, middle)->key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct write_op *pending_view_find(struct pending_view view, struct slice key) {
    size_t position = pending_view_seek(view, key);
    return has_key_at(view, position, key) ? pending_view_at(view, position) : NULL;
}

struct pending_view pending_view_between(struct pending_view view, struct slice lower,
                                         struct slice upper) {
    if (upper.len > 0) view.count = pending_view_seek(view, upper);
    size_t first = lower.len > 0 ? pending_view_seek(view, lower) : 0;
    return (struct pending_view){view.writes, view.order + first, view.count - first};
}
