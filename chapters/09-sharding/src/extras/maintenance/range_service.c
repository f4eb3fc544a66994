/* range_service.c - see the header. */
#include "range_service.h"

#include <inttypes.h>

#include "mem.h"
#include "range_cut.h"
#include "range_hand_over.h"
#include "range_move.h"
#include "range_report.h"
#include "ranges_internal.h"
#include "replica_quarantine.h"
#include "rpc_service.h"
#include "store_quiesce.h"

/* ---- listing -------------------------------------------------------------------------------- */

static enum status list_ranges(void *service, struct rpc_job *job, struct error *error) {
    (void)error;
    rpc_pack(&job->reply, &range_reports_make(service, job->message, &job->arena)->base);
    return STATUS_OK;
}

/* ---- cutting -------------------------------------------------------------------------------- */

struct asked_cut {
    struct range_cut cut;
    struct rpc_call *call;
};

static void on_done(struct range_cut *cut, enum status status, struct slice description,
                    const struct error *error) {
    struct asked_cut *asked = cut->arg;
    if (status == STATUS_OK)
        rpc_reply(asked->call, description);
    else
        rpc_reply_error(asked->call, error);
    mem_free(asked);
}

static enum status cut_range(void *arg, struct rpc_job *job, struct error *error) {
    const struct range_service *service = arg;
    const Cairn__RangeSplit *message = job->message;
    struct asked_cut *asked = MEM_NEW(struct asked_cut);
    (void)error;
    asked->call = rpc_job_take_call(job);
    asked->cut = (struct range_cut){.done = on_done, .arg = asked, .pin = message->pin};
    range_cut_start(&asked->cut, service->kv, rpc_slice(message->key), job->request);
    return STATUS_OK;
}

/* ---- transferring ---------------------------------------------------------------------------- */

static enum status check_heir(const struct ranges *ranges, const Cairn__RangeTransfer *message,
                              struct error *error) {
    const struct replica *replica = ranges_find_replica(ranges, message->range);
    if (!raft_configuration_find(replica_configuration(replica), message->node_id))
        return error_set(error, STATUS_INVALID,
                         "there is no node %" PRIu64 " among the replicas of range %" PRIu64,
                         message->node_id, message->range);
    if (replica_is_quarantined(replica, message->node_id))
        return error_set(error, STATUS_BUSY,
                         "the replica of range %" PRIu64 " on node %" PRIu64
                         " differs from the majority: with --force it would serve its data",
                         message->range, message->node_id);
    return STATUS_OK;
}

/* A busy range is never free of locks, so a drain's attempts would all fail until one is forced.
 * The offer is still reported as a failure, since the placer counts those to decide on force. */
static enum status spare_lock_holders(const struct range_service *service,
                                      const Cairn__RangeTransfer *message, struct error *error) {
    const struct local_range *range = ranges_find(service->ranges, message->range);
    if (!range || !store_has_lock_holders(range->store)) return STATUS_OK;
    if (service->is_draining) (void)!range_offer(service->ranges, range->id, message->node_id);
    return error_set(error, STATUS_BUSY,
                     "transactions hold row locks in range %" PRIu64
                     " and would lose them: try again, or use --force",
                     range->id);
}

enum status range_service_transfer(const struct range_service *service,
                                   const Cairn__RangeTransfer *message, struct error *error) {
    struct replica *replica = ranges_find_replica(service->ranges, message->range);
    uint64_t leader;
    if (!replica)
        return error_set(error, STATUS_NOT_FOUND, "there is no range %" PRIu64, message->range);
    if (message->force) replica_force_leader(replica, message->node_id);
    struct replicator *replicator = replica_replicator(replica);
    /* A target that has begun to hand the range over is about to lose it, so it must not agree. */
    if (!replicator->ops->leads(replicator, &leader) ||
        (leader == message->node_id && replicator->ops->hands_over(replicator)))
        return error_set(error, STATUS_NOT_LEADER, "range %" PRIu64 " has no leader at the moment",
                         message->range);
    if (leader == message->node_id) return STATUS_OK;
    TRY(check_heir(service->ranges, message, error));
    if (!message->force) TRY(spare_lock_holders(service, message, error));
    enum status status = message->force
                             ? range_hand_over(service->ranges, message->range, message->node_id)
                             : range_offer(service->ranges, message->range, message->node_id);
    if (status == STATUS_OK) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "node %" PRIu64 " cannot take range %" PRIu64 " now: %s",
                     message->node_id, message->range,
                     status == STATUS_UNAVAILABLE ? "it is down or lags behind"
                                                  : "another transfer is under way");
}

static enum status transfer_range(void *service, struct rpc_job *job, struct error *error) {
    return range_service_transfer(service, job->message, error);
}

/* ---- moving --------------------------------------------------------------------------------- */

static void reply_to_move(void *call, enum status status, const struct error *error) {
    if (status == STATUS_OK)
        rpc_reply(call, SLICE_EMPTY);
    else
        rpc_reply_error(call, error);
}

static enum status move_range(void *arg, struct rpc_job *job, struct error *error) {
    const struct range_service *service = arg;
    const Cairn__RangeMove *message = job->message;
    struct range_move move = {message->range, message->add_node, message->remove_node,
                              message->voters_min, message->is_optional};
    (void)error;
    range_move_start(service->ranges, move, job->request, reply_to_move, rpc_job_take_call(job));
    return STATUS_OK;
}

void range_service_register(struct range_service *service, struct rpc_server *server) {
    static const struct rpc_procedure table[] = {
        {METHOD_RANGE_LIST, "range list", list_ranges, .takes = &cairn__range_list__descriptor},
        {METHOD_RANGE_CUT, "range cut", cut_range, .takes = &cairn__range_split__descriptor},
        {METHOD_RANGE_TRANSFER, "range transfer", transfer_range,
         .takes = &cairn__range_transfer__descriptor},
        {METHOD_RANGE_MOVE, "range move", move_range, .takes = &cairn__range_move__descriptor}};
    rpc_serve(server, service->ranges->options.tasks,
              &(struct rpc_service){table, ARRAY_LEN(table), .arg = service});
}
