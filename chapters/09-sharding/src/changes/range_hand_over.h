/* range_hand_over.h - transfers a group's leadership without failing short transactions.
 *
 * On the loop. */
#ifndef CAIRN_RANGE_HAND_OVER_H
#define CAIRN_RANGE_HAND_OVER_H

#include "ranges.h"

/* As replica_hand_over, for a range or the clock's group that has a replica on this node. If the
 * range has row locks, the transfer starts only after it has quiesced (store_quiesce.h); a second
 * call meanwhile returns BUSY. A transaction that still holds locks then loses them. */
enum status range_hand_over(const struct ranges *ranges, uint64_t group, uint64_t heir) MUST_CHECK;
/* The same for a transfer that is optional: it does not happen if a holder remains. */
enum status range_offer(const struct ranges *ranges, uint64_t group, uint64_t heir) MUST_CHECK;

/* For replica_set_before_hand_over: transfers every group as range_hand_over does, and then calls
 * replica_set_finish_hand_over. `arg` is the ranges. */
void ranges_hand_over_all(void *arg);

#endif
