/* etcd_evaluate.c - dispatches a request to its operation, and enforces the size quota. */
#include <inttypes.h>

#include "etcd_model.h"

static enum status eval_alarm(struct etcd_view *view, const Etcdserverpb__AlarmRequest *request,
                              Etcdserverpb__AlarmResponse *response) {
    struct etcd_state *state = &view->state;
    bool no_space = request->alarm == ETCDSERVERPB__ALARM_TYPE__NOSPACE;
    switch (request->action) {
    case ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET:
        if (!state->alarm || request->alarm == ETCDSERVERPB__ALARM_TYPE__CORRUPT) return STATUS_OK;
        break;
    case ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE:
        if (!no_space) return etcd_fail(view, ETCD_UNSUPPORTED_ALARM);
        state->alarm = true;
        state->alarm_member = request->memberid;
        break;
    case ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE:
        if (!state->alarm || !no_space) return STATUS_OK;
        state->alarm = false;
        break;
    default:
        return etcd_fail(view, ETCD_MALFORMED);
    }
    response->n_alarms = 1;
    response->alarms = ARENA_NEW(&view->arena, Etcdserverpb__AlarmMember *);
    response->alarms[0] = etcd_message_new(&view->arena, &etcdserverpb__alarm_member__descriptor);
    response->alarms[0]->memberid = state->alarm_member;
    response->alarms[0]->alarm = ETCDSERVERPB__ALARM_TYPE__NOSPACE;
    return STATUS_OK;
}

/* The size is never 0, because etcdctl divides by it. The replica adds the Raft fields. */
static enum status eval_status(struct etcd_view *view, Etcdserverpb__StatusResponse *response) {
    response->version = ETCD_API_VERSION;
    response->dbsize = view->state.size_bytes > 0 ? (int64_t)view->state.size_bytes : 1;
    response->dbsizeinuse = response->dbsize;
    if (!view->state.alarm) return STATUS_OK;
    response->n_errors = 1;
    response->errors = ARENA_NEW(&view->arena, char *);
    response->errors[0] =
        arena_printf(&view->arena, "memberID:%" PRIu64 " alarm:NOSPACE ", view->state.alarm_member);
    return STATUS_OK;
}

static enum status dispatch(struct etcd_view *view, const struct etcd_request *request,
                            void *response) {
    const void *message = request->message;
    if (view->state.restoring && request->op != ETCD_OP_RESTORE)
        return etcd_fail(view, ETCD_RESTORING);
    switch (request->op) {
    case ETCD_OP_RANGE:
        return etcd_eval_range(view, message, request->count, response);
    case ETCD_OP_PUT:
        return etcd_eval_put(view, message, response);
    case ETCD_OP_DELETE_RANGE:
        return etcd_eval_delete_range(view, message, response);
    case ETCD_OP_TXN:
        return etcd_eval_txn(view, message, response);
    case ETCD_OP_COMPACT:
        return etcd_eval_compact(view, message);
    case ETCD_OP_GRANT:
        return etcd_eval_grant(view, message, response);
    case ETCD_OP_REVOKE:
        return etcd_eval_revoke(view, message);
    case ETCD_OP_KEEP_ALIVE:
        return etcd_eval_keep_alive(view, message, response);
    case ETCD_OP_TIME_TO_LIVE:
        return etcd_eval_time_to_live(view, message, request->remaining_s, response);
    case ETCD_OP_LEASES:
        return etcd_eval_leases(view, response);
    case ETCD_OP_ALARM:
        return eval_alarm(view, message, response);
    case ETCD_OP_STATUS:
        return eval_status(view, response);
    case ETCD_OP_REVISION:
        ((Cairn__EtcdRevision *)response)->compact_revision = view->state.compacted;
        return STATUS_OK;
    case ETCD_OP_EVENTS:
        return etcd_eval_events(view, message, response);
    case ETCD_OP_AWAIT_PURGE:
        return STATUS_OK; /* the leader delays the reply */
    case ETCD_OP_EXPORT_LEASES:
        return etcd_eval_export_leases(view, response);
    case ETCD_OP_EXPORT_KEYS:
        return etcd_eval_export_keys(view, message, response);
    case ETCD_OP_RESTORE:
        return etcd_eval_restore(view, message);
    case ETCD_OP_CHECKPOINT:
        return etcd_eval_checkpoint(view, message);
    case ETCD_OP_PURGE:
        return etcd_eval_purge(view);
    case ETCD_OP_COUNT:
        break;
    }
    return etcd_fail(view, ETCD_MALFORMED);
}

/* Deletions are always accepted, and a restore is not abandoned halfway. */
static bool exceeds_quota(const struct etcd_view *view, enum etcd_op op, uint64_t quota_bytes) {
    return view->grows && op != ETCD_OP_RESTORE &&
           (view->state.alarm || view->state.size_bytes > quota_bytes);
}

enum status etcd_evaluate(struct etcd_view *view, const struct etcd_context *context,
                          const struct etcd_request *request, struct buf *reply,
                          struct etcd_outcome *out) {
    ProtobufCMessage *response =
        etcd_message_new(&view->arena, etcd_response_descriptor(request->op));
    enum status status = dispatch(view, request, response);
    enum etcd_error failure = view->failure;
    if (status != STATUS_OK && failure == ETCD_OK) return status;
    if (failure == ETCD_OK && exceeds_quota(view, request->op, context->quota_bytes))
        failure = ETCD_NO_SPACE;
    if (failure != ETCD_OK) etcd_view_rollback(view);
    if (failure == ETCD_NO_SPACE && !view->state.alarm) {
        view->state.alarm = true;
        view->state.alarm_member = context->node_id;
    }
    *out = (struct etcd_outcome){failure == ETCD_OK ? response : NULL, view->grows};
    etcd_view_commit(view);
    etcd_reply_begin(reply, failure, view->state.revision, context->term);
    if (failure == ETCD_OK) rpc_pack(reply, response);
    return STATUS_OK;
}
