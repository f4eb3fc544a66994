/* etcd_leader.h - the etcd commands of a store.
 *
 * Every write advances one counter, so as separate commands writes would take one replication round
 * each. The leader queues them instead and commits them in groups: one batch is in flight, and what
 * arrives meanwhile forms the next.
 *
 * Invariants
 *  1. The requests of a batch are evaluated in order, on the state left by the previous batch.
 *  2. No request of a batch is answered before the batch is applied or, if it writes nothing,
 *     before leadership is confirmed. A failed comparison may depend on an earlier write in it.
 *  3. Revisions come from the stored state, so a batch that is lost leaves no gap.
 *  4. A key space that is not used causes no timers, tasks or messages.
 *
 * Loop only. */
#ifndef CAIRN_ETCD_LEADER_H
#define CAIRN_ETCD_LEADER_H

#include "store.h"

struct etcd_read_budget;

struct etcd_leader_options {
    struct env *env;
    uint64_t node_id;
    uint64_t quota_bytes;                 /* 0: ETCD_DEFAULT_QUOTA_BYTES */
    struct etcd_read_budget *read_budget; /* the node's; NULL: large reads never wait */
};

/* Registers the etcd commands. Call it for every store, before store_attach, because a split or a
 * merge can move the etcd span to any store. The store frees what this allocates. */
void etcd_leader_install(struct store *store, const struct etcd_leader_options *options);

#endif
