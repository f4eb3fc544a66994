/* replicated_kv.h - the key-value service of 03-rpc, on a Raft group: what one node acknowledged,
 * all keep.
 *
 * The same methods and messages (simple_kv.proto), so the same client works. Only the leader
 * answers; another node names it.
 *
 * Invariants
 *  1. A put or delete is answered when it is committed and applied here.
 *  2. A get or scan sees every write that was answered, by any node, before it was asked
 *     (ReadIndex). */
#ifndef CAIRN_REPLICATED_KV_H
#define CAIRN_REPLICATED_KV_H

#include "group_node.h"

/* For group_node_options. */
extern const struct group_machine replicated_kv;

/* The same with a deliberate bug, for consistency checkers to find: every node answers reads from
 * its own copy, which violates invariant 2. */
extern const struct group_machine replicated_kv_with_stale_reads;

#endif
