/* pending_writes.h - a few puts and deletes that an engine has not been given yet, and an iterator
 * that shows them on top of that engine's keys. Internal to engine_combining.c.
 *
 * Invariants
 *  1. A write never moves or changes once it is added. So a view, which only lists writes, stays as
 *     it is while more are added, and may be read on any thread.
 *  2. A view lists the latest write of each key, in the order of the keys.
 *
 * On the loop, unless a function says otherwise. Nothing suspends. */
#ifndef CAIRN_PENDING_WRITES_H
#define CAIRN_PENDING_WRITES_H

#include "engine_combining.h"

enum { PENDING_BYTES_MAX = 128 * 1024 };

struct pending_writes;

/* Borrows both arrays. */
struct pending_view {
    const struct write_op *writes; /* in the order of their arrival */
    const uint16_t *order;         /* indexes into `writes` */
    size_t count;                  /* of `order` */
};

/* For at most `capacity` writes, which is at most COMBINED_WRITES_MAX. The caller holds the first
 * reference; the last one that is dropped frees them. */
struct pending_writes *pending_writes_new(size_t capacity);
struct pending_writes *pending_writes_ref(struct pending_writes *pending);
void pending_writes_unref(struct pending_writes *pending); /* NULL is fine */
/* Drops the first reference: the engine below has these writes now, and later ones go elsewhere. */
void pending_writes_close(struct pending_writes *pending);
bool pending_writes_are_closed(const struct pending_writes *pending);

/* Copies the batch. False, and nothing is added, if it does not fit or deletes a range. */
bool pending_writes_add(struct pending_writes *pending, const struct write_batch *batch);
/* Valid until the next call on `pending`. With a copy of its order, and a reference, for good. */
struct pending_view pending_writes_view(struct pending_writes *pending);

/* ---- views: any thread ---------------------------------------------------------------------- */

static inline const struct write_op *pending_view_at(struct pending_view view, size_t position) {
    return &view.writes[view.order[position]];
}

/* The position of the first key that is not below `key`; view.count if there is none. */
size_t pending_view_seek(struct pending_view view, struct slice key);
/* NULL if the key was not written. */
const struct write_op *pending_view_find(struct pending_view view, struct slice key);
/* The part in [lower, upper); an empty bound is none. */
struct pending_view pending_view_between(struct pending_view view, struct slice lower,
                                         struct slice upper);

/* ---- pending_iterator.c --------------------------------------------------------------------- */

/* The keys of `below`, as the writes of `view` change them; both lie within the bounds of
 * `options`. Copies the view's order. Takes over `below` and the reference `owner`, which is NULL
 * if somebody else keeps the writes alive: then on any thread. */
struct engine_iterator *pending_iterator_new(struct engine_iterator *below,
                                             struct pending_view view, struct pending_writes *owner,
                                             const struct engine_iterator_options *options);

#endif
