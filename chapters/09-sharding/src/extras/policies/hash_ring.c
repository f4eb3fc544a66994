/* hash_ring.c - a ring that is never stored.
 *
 * The usual ring is a sorted array of all points. Here the circle is cut into equal arcs, and each
 * shard has one point somewhere in each arc. So the point that follows a key lies in the key's own
 * arc or in the next one, and those few can be computed when they are needed. */
#include "hash_ring.h"

#include <assert.h>

#include "codec.h"

enum { ARC_BITS = 16, ARC_COUNT = 1 << ARC_BITS, OFFSET_BITS = 64 - ARC_BITS };

static uint64_t point_of(unsigned shard, uint64_t arc) {
    uint8_t name[sizeof(uint64_t)];
    store_u64be(name, (uint64_t)shard << ARC_BITS | arc);
    return arc << OFFSET_BITS | checksum64(slice_of(name, sizeof(name)), 0) >> ARC_BITS;
}

unsigned hash_ring_shard(struct slice key, unsigned shard_count) {
    assert(shard_count > 0);
    uint64_t position = checksum64(key, 0), shortest = UINT64_MAX;
    uint64_t arcs[] = {position >> OFFSET_BITS, ((position >> OFFSET_BITS) + 1) % ARC_COUNT};
    unsigned owner = 0;
    for (unsigned shard = 0; shard < shard_count; shard++) {
        for (size_t i = 0; i < 2; i++) {
            /* Unsigned numbers wrap around as the circle does: a point just behind is far ahead. */
            uint64_t distance = point_of(shard, arcs[i]) - position;
            if (distance >= shortest) continue;
            shortest = distance;
            owner = shard;
        }
    }
    return owner;
}
