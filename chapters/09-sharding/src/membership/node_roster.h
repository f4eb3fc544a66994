/* node_roster.h - what this node knows of the others: whom it lets in, and where it finds them.
 *
 * Three sources tell of nodes. The registry (node_registry.h), of which a copy is fetched every few
 * seconds, says who belongs to the cluster. A node that connects says where it is, and gossip says
 * it of all. What follows from them goes to `peers`, and some addresses go into the log, so that
 * the node finds the cluster after a restart, whoever is left of its founders.
 *
 * A node that the copy does not have yet is let in if it names our cluster: the first range may
 * need that very node to elect a leader.
 *
 * Invariants
 *  1. A node that is known to be removed is neither dialled nor let in, and is told why.
 *  2. This node ends (on_expelled) when it learns that it is removed.
 *  3. Nobody is let in under an id that is known to belong to another data directory.
 *  4. A handshake does not move a node that is connected, and only a few nodes are dialled that the
 *     registry does not have: anybody can say anything in a handshake.
 *  5. No node is let in that does not support the active feature level, which arrives with the
 *     copy of the registry and is recorded in the log.
 *
 * On the loop, and no function here suspends. The callbacks run on the task that fetches. */
#ifndef CAIRN_NODE_ROSTER_H
#define CAIRN_NODE_ROSTER_H

#include "gossip.h"
#include "kv.h"
#include "node_registry.h"
#include "peers.h"
#include "task.h"

struct node_roster;

struct node_roster_options {
    struct rpc_context *rpc; /* its `check` is set here */
    struct log_store *log;
    struct peers *peers;
    struct gossip *gossip; /* is told whom to expect, and whom to forget */
    struct kv *kv;
    struct tasks *tasks;
    struct slice watched_end; /* for node_roster_progress; may be empty */
    /* Once for each removed node, in a later step; also for those of before this start. */
    void (*on_removed)(void *arg, uint64_t node_id);
    /* After each fetch of the registry, whether or not they have changed. May be NULL. */
    void (*on_settings)(void *arg, const struct cluster_settings *settings);
    void *arg;
    /* After each fetch that shows this node to be removed or rejected. NULL: env_fatal. */
    void (*on_expelled)(void *arg, const struct error *reason);
    void *on_expelled_arg;
};

struct node_roster *node_roster_new(const struct node_roster_options *options);
/* Stops listening to gossip. NULL is fine. */
void node_roster_free(struct node_roster *roster);

/* The copy of the registry, ascending by id: some seconds old, and empty at first. Valid until the
 * loop's next event. */
const struct node_row *node_roster_rows(const struct node_roster *roster, size_t *count);
/* NULL: not in the copy. */
const struct node_row *node_roster_find(const struct node_roster *roster, uint64_t node_id);
/* False also if it is not in the copy. */
bool node_roster_is_gateway(const struct node_roster *roster, uint64_t node_id);
/* A number that changes, some seconds later, whenever a key below `watched_end` does. 0: not known,
 * because the first range does not answer or does not hold all those keys. */
uint64_t node_roster_progress(const struct node_roster *roster);
/* The newest that were fetched; the defaults before the first fetch. */
const struct cluster_settings *node_roster_settings(const struct node_roster *roster);
/* The registry may have changed: fetches it now, unless that is under way. */
void node_roster_refresh(struct node_roster *roster);
/* Whether the first range answered when it was last asked. */
bool node_roster_is_current(const struct node_roster *roster);

#endif
