/* node_service.h - what people ask about the nodes of a cluster, over RPC. Any node answers.
 *
 *   METHOD_NODE_LIST           nothing  -> NodeSummaries   registry, gossip and a census together
 *   METHOD_NODE_SET_STANDING   NodeWish -> nothing         active, draining or leaving
 *   METHOD_NODE_CHECK_STANDING NodeWish -> nothing         whether the others could take over
 *
 * The second only records the wish; the placer (placer.h) does the rest. It is refused with
 * NOT_FOUND if there is no such node, and with INVALID if the node is removed or the others could
 * not take over from it. All say BUSY while a few such calls are under way.
 *
 * Each call runs on a task. */
#ifndef CAIRN_NODE_SERVICE_H
#define CAIRN_NODE_SERVICE_H

#include "node_service.pb-c.h"
#include "placer.h"

/* Numbers of the methods of the node's RPC server; never reused. */
enum {
    METHOD_NODE_LIST = 0x0930,
    METHOD_NODE_SET_STANDING = 0x0931,
    METHOD_NODE_CHECK_STANDING = 0x093F
};

/* The options are copied. Calls run on ranges_options.tasks. */
void node_service_register(const struct placer_options *options, struct rpc_server *server);

#endif
