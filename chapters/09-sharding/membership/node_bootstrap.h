/* node_bootstrap.h - bootstraps a cluster from nodes that were all told to join each other.
 *
 * This serves `cairnd --node-id=N --join=A,B,C`. An empty node that is started so tries to join
 * (node_join.h), and meanwhile polls every listed address for an offer to be a founder. The node
 * with the lowest id fixes the membership; the join requests of the others then succeed.
 *
 * Invariants
 *  1. A cluster is bootstrapped only if, in one round, every listed node is empty, was started this
 *     way and has the same list, and this node is among them. So a node that is down, or has data,
 *     prevents it: replacing disks cannot create a second cluster beside a surviving node.
 *  2. Only one node of such a list bootstraps.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_NODE_BOOTSTRAP_H
#define CAIRN_NODE_BOOTSTRAP_H

#include "node_join.h"

/* Nothing -> BootstrapOffer; EXISTS once the node is in a cluster. Never reused. */
enum { METHOD_BOOTSTRAP_OFFER = 0x0922 };

struct node_bootstrap;

/* Takes the options of the node's join, which must request an id; the addresses are borrowed. Polls
 * until the node is in a cluster. Two nodes that request the same id end with env_fatal. */
struct node_bootstrap *node_bootstrap_start(const struct node_join_options *options,
                                            struct rpc_server *server);
/* Call it after freeing the RPC server, or in the same step of the event loop. Accepts NULL. */
void node_bootstrap_free(struct node_bootstrap *bootstrap);

#endif
