/* range_merge.h - two neighbours become one range, on the word of the left one's leader.
 *
 * A split is one entry of one log. A merge concerns two logs, which each node applies in an order
 * of its own. So the right range is first brought to a standstill that no node can miss:
 *
 *   announce  the left range notes what it is about to do. Neither is split or moved from now on.
 *   freeze    the right range waits until nothing is undecided, and then serves no more.
 *   promise   every node says that it has flushed both steps (range_absorption.c).
 *   absorb    one entry of the left range moves its end. That is the commit. No data travels,
 *             because whoever applies the entry has it already.
 *
 * If anything fails on the way, the left range first notes that it has given up, and then thaws the
 * right one. A new leader that finds a merge half done gives it up in the same way. So it is a
 * two-phase commit whose coordinator is replicated. (CockroachDB, tech note "Range merges", 2018.)
 *
 * Invariants, after the first three of node_registry.h
 *  4. A step names an epoch and a phase, and raises the epoch. So one that comes late, or twice,
 *     does nothing.
 *  5. A node promises only while the merge is announced and frozen there, and only after it has
 *     flushed both ranges that far.
 *  6. Both ranges are on the same nodes, and all of these have promised before the commit. A
 *     majority would not do: a node that lags would apply the commit without the data.
 *  7. Only the left range thaws the right one, and only when it can no longer absorb it.
 *
 * Each merge runs on a task; no function here suspends. */
#ifndef CAIRN_RANGE_MERGE_H
#define CAIRN_RANGE_MERGE_H

#include "kv.h"
#include "peers.h"
#include "ranges.h"
#include "rpc_server.h"

/* Numbers of the methods of the node's RPC server; never reused. */
enum {
    METHOD_RANGE_MERGE = 0x0907,  /* RangeMerge -> nothing; as range_merge_start */
    METHOD_RANGE_PROMISE = 0x0908 /* RangePromise -> nothing; BUSY: not yet */
};

struct range_merger;

/* All are borrowed. Merges run on ranges_options.tasks, and end with CANCELLED when those stop. */
void range_merger_start(struct ranges *ranges, struct kv *kv, struct peers *peers,
                        struct rpc_server *server);

struct range_merge {
    uint64_t left, right; /* ids */
    bool force;           /* though the border between them is pinned */
};

/* Needs a merger. `done` comes once, possibly before this returns; request->cancel must
 * live until then. Commands for the right range wait meanwhile, usually for one flush of the
 * engines. If not all nodes have promised after five seconds, the merge is given up.
 *
 *   OK                     the left range holds all keys, and the right one is gone for good
 *   NOT_LEADER, NOT_FOUND  this node does not lead the left range, or no longer: it may be done
 *   INVALID                they are no neighbours, are on different nodes, the border is pinned,
 *                          or a replica is quarantined
 *   UNAVAILABLE            one of their nodes does not answer
 *   BUSY                   one of them is changing, or transactions are in the way
 *   DEADLINE, CANCELLED    as the request says */
void range_merge_start(struct ranges *ranges, struct range_merge wish,
                       const struct request *request,
                       void (*done)(void *arg, enum status status, const struct error *error),
                       void *arg);

#endif
