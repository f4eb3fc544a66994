/* store_marks.h - a sample of a range's keys, from which it can be split without being read.
 *
 * A survey of the range (range_survey.h) reads all of it, and keeps one key, a mark, for each
 * interval of bytes. From then on every applied put counts towards the next mark. So each mark
 * stands for an equal share of the range. Whatever removes keys or adds them in another way must
 * divide or discard the marks.
 *
 * They are in memory, and only decide when and where to split. */
#ifndef CAIRN_STORE_MARKS_H
#define CAIRN_STORE_MARKS_H

#include "store.h"

enum marks_state {
    MARKS_NONE,
    MARKS_PARTIAL, /* they cover the writes since a survey began, which has not ended */
    MARKS_COMPLETE
};

/* Zeroed: there are none. */
struct store_marks {
    enum marks_state state;
    uint64_t interval_bytes;
    uint64_t size_bytes; /* of the keys and values that were counted; an estimate after a split */
    uint64_t gap_bytes;  /* still to be counted before the next mark */
    struct buf keys;     /* engine keys, each by put_bytes, in no order */
    size_t count;
};

/* The store counts its applied puts there, and discards the marks at a deletion. On the loop. */
struct store_marks *store_marks(struct store *store);

/* Replaces the marks by an empty, partial sample, or by none if the interval is 0. */
void store_marks_begin(struct store_marks *marks, uint64_t interval_bytes);
/* Also frees their memory. */
void store_marks_discard(struct store_marks *marks);
/* Counts a key and its value, of `size_bytes` together. Discards marks whose keys exceed 256
 * KiB. */
void store_marks_add(struct store_marks *marks, struct slice key, uint64_t size_bytes);
/* Adds the sample of what the range held when the marks were begun. Discards them unless both
 * samples are partial. */
void store_marks_complete(struct store_marks *marks, const struct store_marks *earlier);
/* Replaces `piece` by the marks of `whole` from the engine key `start` to before `end`, where empty
 * is unbounded. It gets none unless those are complete. */
void store_marks_take_span(struct store_marks *piece, const struct store_marks *whole,
                           struct slice start, struct slice end);
/* Returns marks->count keys, ascending. They borrow from the marks. */
struct slice *store_marks_sort(const struct store_marks *marks, struct arena *arena);

#endif
