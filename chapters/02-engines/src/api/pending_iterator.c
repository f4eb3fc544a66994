/* pending_iterator.c - pending writes and an engine's iterator, read as one.
 *
 * A merge of two sorted runs, in which the pending one wins a tie and its deletions show nothing.
 * Each run stands on the current key, or on its nearest key beyond that in the direction of travel.
 * If the engine's iterator fails, so does this one: it cannot know what it would have missed.
 *
 * A seek may call `next` below, to pass a key that a pending deletion hides. With
 * ENGINE_SAME_PREFIX that is more than engine.h promises, but every engine can step within a
 * prefix, and test_combining_model.c checks that it does. */
#include "engine_impl.h"
#include "mem.h"
#include "pending_writes.h"

enum direction { BACKWARD = -1, FORWARD = 1 };
enum source { SOURCE_NONE, SOURCE_PENDING, SOURCE_BELOW };

struct pending_iterator {
    struct engine_iterator base;
    struct engine_iterator *below;
    struct pending_writes *owner;
    struct pending_view view;
    ptrdiff_t position; /* in the view; -1 and view.count are off its ends */
    enum direction direction;
    enum source source; /* of the current key */
    uint16_t order[COMBINED_WRITES_MAX];
};

static struct pending_iterator *pending_of(struct engine_iterator *base) {
    return CONTAINER_OF(base, struct pending_iterator, base);
}

static const struct pending_iterator *const_pending_of(const struct engine_iterator *base) {
    return (const struct pending_iterator *)(const void *)base;
}

/* NULL off the ends. */
static const struct write_op *write_here(const struct pending_iterator *it) {
    bool inside = it->position >= 0 && (size_t)it->position < it->view.count;
    return inside ? pending_view_at(it->view, (size_t)it->position) : NULL;
}

static void step_below(struct pending_iterator *it) {
    if (it->direction == FORWARD)
        engine_iterator_next(it->below);
    else
        engine_iterator_prev(it->below);
}

/* Negative if the write comes first in the direction of travel, 0 if both have the same key. */
static int compare_with_below(const struct pending_iterator *it, const struct write_op *write) {
    if (!engine_iterator_valid(it->below)) return -1;
    int order = slice_compare(write->key, engine_iterator_key(it->below));
    return it->direction == FORWARD ? order : -order;
}

/* Passes the current pending write, and the key that it hides. */
static void step_pending(struct pending_iterator *it) {
    if (compare_with_below(it, write_here(it)) == 0) step_below(it);
    it->position += it->direction;
}

/* Which run has the next key that is not deleted. */
static enum source choose(struct pending_iterator *it) {
    for (;; step_pending(it)) {
        bool below_has_key = engine_iterator_valid(it->below);
        if (!below_has_key && engine_iterator_status(it->below, NULL) != STATUS_OK)
            return SOURCE_NONE;
        const struct write_op *write = write_here(it);
        if (!write) return below_has_key ? SOURCE_BELOW : SOURCE_NONE;
        if (compare_with_below(it, write) > 0) return SOURCE_BELOW;
        if (write->kind == WRITE_PUT) return SOURCE_PENDING;
    }
}

/* The engine's iterator has been placed already. */
static void start(struct pending_iterator *it, enum direction direction, ptrdiff_t position) {
    it->direction = direction;
    it->position = position;
    it->source = choose(it);
}

static void take_view(struct pending_iterator *it, struct pending_view view) {
    it->view = view;
    it->view.order = memcpy(it->order, view.order, view.count * sizeof(*view.order));
    it->source = SOURCE_NONE;
}

/* ---- the table ------------------------------------------------------------------------------ */

/* Making an iterator costs RocksDB half as much as a seek, and its first seek more than the next.
 * The one below is good for as long as all new writes are pending. */
static bool it_refresh(struct engine_iterator *base) {
    struct pending_iterator *it = pending_of(base);
    if (!it->owner || pending_writes_are_closed(it->owner)) return false;
    take_view(it, pending_view_between(pending_writes_view(it->owner), buf_slice(&base->lower),
                                       buf_slice(&base->upper)));
    return true;
}

static void it_seek_first(struct engine_iterator *base) {
    struct pending_iterator *it = pending_of(base);
    engine_iterator_seek_first(it->below);
    start(it, FORWARD, 0);
}

static void it_seek_last(struct engine_iterator *base) {
    struct pending_iterator *it = pending_of(base);
    engine_iterator_seek_last(it->below);
    start(it, BACKWARD, (ptrdiff_t)it->view.count - 1);
}

static void it_seek(struct engine_iterator *base, struct slice key) {
    struct pending_iterator *it = pending_of(base);
    size_t position = pending_view_seek(it->view, key);
    engine_iterator_seek(it->below, key);
    start(it, FORWARD, (ptrdiff_t)position);
}

static void it_seek_for_prev(struct engine_iterator *base, struct slice key) {
    struct pending_iterator *it = pending_of(base);
    ptrdiff_t position = (ptrdiff_t)pending_view_seek(it->view, key);
    if (!pending_view_find(it->view, key)) position--;
    engine_iterator_seek_for_prev(it->below, key);
    start(it, BACKWARD, position);
}

static bool it_valid(const struct engine_iterator *base) {
    return const_pending_of(base)->source != SOURCE_NONE;
}

static struct slice it_key(const struct engine_iterator *base) {
    const struct pending_iterator *it = const_pending_of(base);
    return it->source == SOURCE_PENDING ? write_here(it)->key : engine_iterator_key(it->below);
}

static struct slice it_value(const struct engine_iterator *base) {
    const struct pending_iterator *it = const_pending_of(base);
    return it->source == SOURCE_PENDING ? write_here(it)->value : engine_iterator_value(it->below);
}

/* Finds the current key again, from the other side. */
static void turn_round(struct pending_iterator *it) {
    struct buf key = BUF_INIT;
    buf_append_slice(&key, it_key(&it->base));
    if (it->direction == FORWARD)
        it_seek_for_prev(&it->base, buf_slice(&key));
    else
        it_seek(&it->base, buf_slice(&key));
    buf_deinit(&key);
}

static void step(struct pending_iterator *it, enum direction direction) {
    if (it->direction != direction) turn_round(it);
    if (it->source == SOURCE_NONE) return; /* the engine's iterator failed on turning */
    if (it->source == SOURCE_PENDING)
        step_pending(it);
    else
        step_below(it);
    it->source = choose(it);
}

static void it_next(struct engine_iterator *base) { step(pending_of(base), FORWARD); }

static void it_prev(struct engine_iterator *base) { step(pending_of(base), BACKWARD); }

static enum status it_status(const struct engine_iterator *base, struct error *error) {
    return engine_iterator_status(const_pending_of(base)->below, error);
}

static void it_free(struct engine_iterator *base) {
    struct pending_iterator *it = pending_of(base);
    engine_iterator_free(it->below);
    pending_writes_unref(it->owner);
    engine_iterator_deinit(base);
    mem_free(it);
}

static const struct engine_iterator_ops iterator_ops = {
    .free = it_free,
    .refresh = it_refresh,
    .seek_first = it_seek_first,
    .seek_last = it_seek_last,
    .seek = it_seek,
    .seek_for_prev = it_seek_for_prev,
    .next = it_next,
    .prev = it_prev,
    .valid = it_valid,
    .key = it_key,
    .value = it_value,
    .status = it_status,
};

struct engine_iterator *pending_iterator_new(struct engine_iterator *below,
                                             struct pending_view view, struct pending_writes *owner,
                                             const struct engine_iterator_options *options) {
    struct pending_iterator *it = mem_alloc(sizeof(*it));
    it->below = below;
    it->owner = owner;
    take_view(it, view);
    engine_iterator_init(&it->base, &iterator_ops, options);
    return &it->base;
}
