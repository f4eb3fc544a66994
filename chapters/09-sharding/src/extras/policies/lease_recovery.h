/* lease_recovery.h - restores lease reads after a leadership transfer has failed.
 *
 * A leader that has sent TIMEOUT_NOW has no lease for the rest of its term (raft_lease.c). If the
 * target declines, every read needs a ReadIndex round until a new term begins. So the leader tries
 * the transfer again, with each follower in turn. Other policies may then move the leadership back.
 *
 * Invariants
 *  1. A declined transfer delays writes for an election timeout. So the pause between a group's
 *     attempts doubles, from 4 to 256 timeouts, and only the end of the term resets it.
 *  2. Row locks are spared as in colocation.h, and a draining node is never the target.
 *
 * Loop only. */
#ifndef CAIRN_LEASE_RECOVERY_H
#define CAIRN_LEASE_RECOVERY_H

#include "node_roster.h"
#include "ranges.h"

/* Runs on ranges_options.tasks. Both arguments are borrowed until those stop. */
void lease_recovery_start(const struct ranges *ranges, const struct node_roster *roster);

#endif
