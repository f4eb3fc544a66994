/* range_service.h - what people ask a node about ranges, over RPC: to list, cut, transfer or move
 * them.
 *
 *   METHOD_RANGE_LIST       RangeList     -> RangeReports       the ranges that this node holds
 *   METHOD_RANGE_CUT        RangeSplit    -> RangeDescription   as range_cut.h; new_id is 0
 *   METHOD_RANGE_TRANSFER   RangeTransfer -> nothing            as replica_hand_over
 *   METHOD_RANGE_MOVE       RangeMove     -> nothing            as range_move.h
 *
 * The last two are for the leader, and work for the clock's group, too. On the loop. */
#ifndef CAIRN_RANGE_SERVICE_H
#define CAIRN_RANGE_SERVICE_H

#include "kv.h"
#include "ranges.h"
#include "rpc_server.h"

/* Numbers of the methods of the node's RPC server; never reused. */
enum {
    METHOD_RANGE_LIST = 0x0903,
    METHOD_RANGE_CUT = 0x0904,
    METHOD_RANGE_TRANSFER = 0x0905,
    METHOD_RANGE_MOVE = 0x0906
};

struct partial_partition;

/* Embedded in its owner, as long as the server. */
struct range_service {
    struct ranges *ranges;
    struct kv *kv;
    const struct cluster_clock *clock; /* for its load; may be NULL */
    /* Adds what an operator is told about this node to the first page, in `arena`. May be NULL. */
    void (*describe)(void *arg, Cairn__RangeReports *page, struct arena *arena);
    bool (*is_unready)(const void *arg); /* for the reports; may be NULL */
    void *arg;
    const struct partial_partition *links; /* for the reports; may be NULL */
    /* The owner sets it while the node drains. A transfer that is refused because of row locks
     * then still happens, if they run out in time (range_offer). */
    bool is_draining;
};
void range_service_register(struct range_service *service, struct rpc_server *server);
/* METHOD_RANGE_TRANSFER, for a caller on this node. */
enum status range_service_transfer(const struct range_service *service,
                                   const Cairn__RangeTransfer *message,
                                   struct error *error) MUST_CHECK;

#endif
