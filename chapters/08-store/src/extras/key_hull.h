/* key_hull.h - the smallest span that contains some keys of one table or index. */
#ifndef CAIRN_KEY_HULL_H
#define CAIRN_KEY_HULL_H

#include "buf.h"
#include "span.h"

/* Keys that share so many bytes belong to the same index (row_codec.h). */
enum { KEY_GROUP_BYTES = 12 };

static inline struct slice key_group(struct slice key) {
    return slice_of(key.data, key.len < KEY_GROUP_BYTES ? key.len : KEY_GROUP_BYTES);
}

/* [start, end). Zero-filled, it is empty. */
struct key_hull {
    struct buf start, end;
};

static inline void key_hull_set_bound(struct buf *bound, struct slice key) {
    buf_clear(bound);
    buf_append_slice(bound, key);
}

static inline void key_hull_add(struct key_hull *hull, struct slice key) {
    if (hull->end.len == 0 || slice_compare(key, buf_slice(&hull->start)) < 0)
        key_hull_set_bound(&hull->start, key);
    if (slice_compare(key, buf_slice(&hull->end)) < 0) return;
    key_hull_set_bound(&hull->end, key);
    *buf_extend(&hull->end, 1) = 0;
}

static inline bool key_hull_contains(const struct key_hull *hull, struct slice key) {
    return slice_compare(buf_slice(&hull->start), key) <= 0 &&
           slice_compare(key, buf_slice(&hull->end)) < 0;
}

static inline void key_hull_deinit(struct key_hull *hull) {
    buf_deinit(&hull->start);
    buf_deinit(&hull->end);
}

#endif
