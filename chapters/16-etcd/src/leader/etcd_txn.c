/* etcd_txn.c - Txn: if all comparisons hold, one list of operations runs, otherwise the other.
 *
 * There are two passes. The first chooses the branches, nested ones too, so every comparison sees
 * the state before the transaction. The second runs the operations, which see each other. */
#include "etcd_model.h"

#define REQUEST_IS(name) ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_##name
#define RESPONSE_IS(name) ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_##name

struct comparison {
    const Etcdserverpb__Compare *compare;
    bool holds;
};

static enum status compare_row(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    struct comparison *comparison = arg;
    Mvccpb__KeyValue kv;
    TRY(etcd_kv_of_row(view, row, &kv));
    comparison->holds = etcd_compare_holds(comparison->compare, &kv);
    return comparison->holds ? STATUS_OK : ETCD_SCAN_STOP;
}

/* Every key in an interval must satisfy the comparison. An empty one counts as an absent key. */
static enum status all_hold(struct etcd_view *view, const Etcdserverpb__TxnRequest *txn,
                            bool *out) {
    const Mvccpb__KeyValue absent = MVCCPB__KEY_VALUE__INIT;
    *out = true;
    for (size_t i = 0; i < txn->n_compare && *out; i++) {
        const Etcdserverpb__Compare *compare = txn->compare[i];
        struct comparison comparison = {compare, etcd_compare_holds(compare, &absent)};
        TRY(etcd_view_scan(view, ETCD_KEYS, ETCD_INTERVAL_OF(compare), view->state.revision,
                           compare_row, &comparison));
        *out = comparison.holds;
    }
    return STATUS_OK;
}

/* Done in the first pass because etcd reports these errors ahead of those of any Range. */
static enum status check_put(struct etcd_view *view, const Etcdserverpb__PutRequest *put) {
    if (put->ignore_value || put->ignore_lease) {
        Mvccpb__KeyValue kv;
        TRY(etcd_key_get(view, rpc_slice(put->key), view->state.revision, &kv));
        if (!etcd_kv_exists(&kv)) return etcd_fail(view, ETCD_KEY_NOT_FOUND);
    }
    return etcd_lease_require(view, put->lease);
}

static enum status choose_branches(struct etcd_view *view, const Etcdserverpb__TxnRequest *txn,
                                   Etcdserverpb__TxnResponse *response) {
    struct arena *arena = &view->arena;
    bool succeeded;
    TRY(all_hold(view, txn, &succeeded));
    response->succeeded = succeeded;
    response->n_responses = succeeded ? txn->n_success : txn->n_failure;
    response->responses = ARENA_ARRAY(arena, Etcdserverpb__ResponseOp *, response->n_responses);
    for (size_t i = 0; i < response->n_responses; i++) {
        const Etcdserverpb__RequestOp *op = succeeded ? txn->success[i] : txn->failure[i];
        Etcdserverpb__ResponseOp *result =
            etcd_message_new(arena, &etcdserverpb__response_op__descriptor);
        response->responses[i] = result;
        if (op->request_case == REQUEST_IS(PUT)) TRY(check_put(view, op->request_put));
        if (op->request_case != REQUEST_IS(TXN)) continue;
        result->response_txn = etcd_message_new(arena, &etcdserverpb__txn_response__descriptor);
        TRY(choose_branches(view, op->request_txn, result->response_txn));
    }
    return STATUS_OK;
}

static enum status run_branch(struct etcd_view *view, const Etcdserverpb__TxnRequest *txn,
                              Etcdserverpb__TxnResponse *response);

static enum status run_op(struct etcd_view *view, const Etcdserverpb__RequestOp *op,
                          Etcdserverpb__ResponseHeader *header, Etcdserverpb__ResponseOp *result) {
    struct arena *arena = &view->arena;
    switch (op->request_case) {
    case REQUEST_IS(RANGE):
        result->response_case = RESPONSE_IS(RANGE);
        result->response_range = etcd_message_new(arena, &etcdserverpb__range_response__descriptor);
        result->response_range->header = header;
        return etcd_eval_range(view, op->request_range, -1, result->response_range);
    case REQUEST_IS(PUT):
        result->response_case = RESPONSE_IS(PUT);
        result->response_put = etcd_message_new(arena, &etcdserverpb__put_response__descriptor);
        result->response_put->header = header;
        return etcd_eval_put(view, op->request_put, result->response_put);
    case REQUEST_IS(DELETE_RANGE):
        result->response_case = RESPONSE_IS(DELETE_RANGE);
        result->response_delete_range =
            etcd_message_new(arena, &etcdserverpb__delete_range_response__descriptor);
        result->response_delete_range->header = header;
        return etcd_eval_delete_range(view, op->request_delete_range,
                                      result->response_delete_range);
    default:
        result->response_case = RESPONSE_IS(TXN);
        result->response_txn->header = header;
        return run_branch(view, op->request_txn, result->response_txn);
    }
}

/* As in etcd, the header of a nested transaction stays empty. */
static enum status run_branch(struct etcd_view *view, const Etcdserverpb__TxnRequest *txn,
                              Etcdserverpb__TxnResponse *response) {
    for (size_t i = 0; i < response->n_responses; i++) {
        const Etcdserverpb__RequestOp *op = response->succeeded ? txn->success[i] : txn->failure[i];
        Etcdserverpb__ResponseHeader *header =
            etcd_message_new(&view->arena, &etcdserverpb__response_header__descriptor);
        TRY(run_op(view, op, header, response->responses[i]));
        if (op->request_case != REQUEST_IS(TXN)) header->revision = etcd_view_revision(view);
    }
    return STATUS_OK;
}

enum status etcd_eval_txn(struct etcd_view *view, const Etcdserverpb__TxnRequest *request,
                          Etcdserverpb__TxnResponse *response) {
    TRY(choose_branches(view, request, response));
    return run_branch(view, request, response);
}
