/* urgent_elections.h - after a node fails, ranges with waiting requests hold their elections first.
 *
 * The router and the server of commands report every call that waits for a range, and this node's
 * replica of it becomes urgent (replica_urgent.h). A node without a replica needs no message of its
 * own for that: it asks the members, which report its call.
 *
 * A scan would still wait once for each range. So when the neighbour of a wanted range is urgent
 * too, the ranges that follow in that direction elect ahead of it, like a file system's read-ahead.
 *
 * Loop only. */
#ifndef CAIRN_URGENT_ELECTIONS_H
#define CAIRN_URGENT_ELECTIONS_H

#include "ranges.h"

/* Turns the policy on for the lifetime of `ranges`. */
void urgent_elections_enable(struct ranges *ranges);

#endif
