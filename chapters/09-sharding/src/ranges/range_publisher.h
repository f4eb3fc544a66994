/* range_publisher.h - connects a node with the directory's rows in the first range (range_rows.c).
 *
 * It publishes the descriptors of the ranges that this node leads: after a split, and after it has
 * become their leader, since the last one may have died before it could. And when the node's cache
 * turns out to be wrong about a key, it fetches a page of rows from that key on. A node that has
 * missed a hundred splits then needs a few round trips to learn of them, not a hundred.
 *
 * No command waits for either: answers correct the cache, too, so tables can be read and written
 * while the first range is down. Runs on tasks. */
#ifndef CAIRN_RANGE_PUBLISHER_H
#define CAIRN_RANGE_PUBLISHER_H

#include "kv.h"
#include "ranges.h"

/* Runs on ranges_options.tasks. */
void range_publisher_start(struct ranges *ranges, struct kv *kv);

#endif
