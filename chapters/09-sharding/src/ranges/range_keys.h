/* range_keys.h - which keys of the engine belong to a range.
 *
 * A node's ranges share one engine. What belongs to one of them is
 *   - what lies under its id: its descriptor, and what the layers above keep of it
 *   - in each *space* of user keys (a first byte, enum store_space) the keys that it holds.
 * A split writes the first anew and leaves the second where it is. A snapshot carries both.
 * Pure. */
#ifndef CAIRN_RANGE_KEYS_H
#define CAIRN_RANGE_KEYS_H

#include "range_descriptor.h"
#include "replica.h"
#include "store.h"

enum { RANGE_SPACES_MAX = 4 };

/* Under which its descriptor lies. */
#define RANGE_DESCRIPTOR_NAME "descriptor"

/* Appends the engine key of something that a range keeps beside its data. */
void range_local_key(struct buf *out, uint64_t range, const char *name);

/* How the layers above lay user keys out in the engine. Static. */
struct range_layout {
    uint8_t spaces[RANGE_SPACES_MAX]; /* the rest is 0 */
    /* Appends what follows the space's byte, for the first engine key that belongs to `key`. */
    void (*encode)(struct buf *out, struct slice key);
    /* The other way round: appends the user key that such an engine key belongs to, of which more
     * may follow than `encode` has made. */
    void (*decode)(struct buf *out, struct slice engine_key);
    /* A put never replaces an entry of the first space, so it adds exactly its own size. */
    bool is_versioned;
};

struct range_spans {
    struct data_span spans[1 + RANGE_SPACES_MAX];
    size_t count;
    struct buf keys; /* what they borrow from */
};

void range_spans_init(struct range_spans *spans, const struct range_descriptor *range,
                      const struct range_layout *layout);
void range_spans_deinit(struct range_spans *spans);

#endif
