/* hash_ring.h - which of several shards a key belongs to: consistent hashing (Karger et al.,
 * "Consistent Hashing and Random Trees", 1997).
 *
 * Ranges keep neighbours together. That is what a scan wants, but when keys only grow (a counter,
 * the time of day) all new ones fall into the last range, and no split helps. A hash scatters them.
 *
 * Picture the numbers of 64 bits as a circle. Every shard has points on it, a key's hash is a point
 * too, and the key belongs to the shard whose point comes next, clockwise.
 *
 * Properties
 *  1. All shards get about the same share, because each has many points.
 *  2. One more shard takes its share from all the others, and no other key changes hands: the
 *     points of a shard do not depend on how many shards there are. With `hash % count` nearly all
 *     keys would move.
 *  3. The answer is the same on every machine and for ever: stored rows are found by it.
 *
 * Pure. */
#ifndef CAIRN_HASH_RING_H
#define CAIRN_HASH_RING_H

#include "slice.h"

/* From 0 to shard_count - 1; shard_count is at least 1. Takes O(shard_count) steps. */
unsigned hash_ring_shard(struct slice key, unsigned shard_count);

#endif
