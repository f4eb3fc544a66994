/* etcd_keys.c - Put and DeleteRange: new versions of keys, and the events that record them. */
#include "etcd_model.h"

enum { PACKED_KV_OVERHEAD_BYTES = 48 };

enum status etcd_kv_of_row(struct etcd_view *view, const struct etcd_row *row,
                           Mvccpb__KeyValue *out) {
    mvccpb__key_value__init(out);
    out->key = rpc_bytes(row->key);
    if (!row->found) return STATUS_OK;
    out->mod_revision = row->revision;
    return etcd_kv_decode(row->value, out) ? STATUS_OK : etcd_corrupt(view, "version");
}

enum status etcd_key_get(struct etcd_view *view, struct slice key, int64_t revision,
                         Mvccpb__KeyValue *out) {
    struct etcd_row row;
    TRY(etcd_view_get(view, ETCD_KEYS, key, revision, &row));
    return etcd_kv_of_row(view, &row, out);
}

enum status etcd_kv_keep(struct etcd_view *view, struct arena *arena, const Mvccpb__KeyValue *kv,
                         Mvccpb__KeyValue **out) {
    view->response_bytes += kv->key.len + kv->value.len + PACKED_KV_OVERHEAD_BYTES;
    if (view->response_bytes > ETCD_MAX_RESPONSE_BYTES)
        return etcd_fail(view, ETCD_RESPONSE_TOO_LARGE);
    if (view->stops_when_large && view->response_bytes > ETCD_LOOP_RESPONSE_MAX)
        return STATUS_WOULD_BLOCK;
    *out = etcd_kv_copy(arena, kv);
    return STATUS_OK;
}

/* Bounds the size of the request's Raft entry. */
static enum status add_weight(struct etcd_view *view, uint64_t weight) {
    view->key_weight += weight;
    return view->key_weight > ETCD_MAX_KEY_WEIGHT ? etcd_fail(view, ETCD_TOO_MANY_KEYS) : STATUS_OK;
}

static void record_change(struct etcd_view *view, const Mvccpb__KeyValue *previous, bool deleted) {
    struct etcd_change change = {.key = rpc_slice(previous->key), .deleted = deleted};
    if (etcd_kv_exists(previous)) {
        change.previous_revision = previous->mod_revision;
        change.previous_bytes = etcd_version_bytes(previous->key.len, previous->value.len);
    }
    etcd_change_encode(&view->changes, &change);
}

void etcd_key_store(struct etcd_view *view, const Mvccpb__KeyValue *kv) {
    buf_clear(&view->scratch);
    etcd_kv_encode(&view->scratch, kv);
    etcd_view_put(view, ETCD_KEYS, rpc_slice(kv->key), kv->mod_revision, buf_slice(&view->scratch));
    view->state.size_bytes += etcd_version_bytes(kv->key.len, kv->value.len);
    view->grows = true;
}

enum status etcd_key_delete(struct etcd_view *view, const Mvccpb__KeyValue *kv) {
    record_change(view, kv, true);
    etcd_view_delete(view, ETCD_KEYS, rpc_slice(kv->key), view->state.revision + 1);
    view->state.size_bytes += etcd_version_bytes(kv->key.len, 0);
    return etcd_lease_move_key(view, rpc_slice(kv->key), kv->lease, 0);
}

enum status etcd_eval_put(struct etcd_view *view, const Etcdserverpb__PutRequest *request,
                          Etcdserverpb__PutResponse *response) {
    struct slice key = rpc_slice(request->key);
    Mvccpb__KeyValue previous;
    TRY(etcd_lease_require(view, request->lease));
    TRY(etcd_key_get(view, key, etcd_view_revision(view), &previous));
    if (!etcd_kv_exists(&previous) && (request->ignore_value || request->ignore_lease))
        return etcd_fail(view, ETCD_KEY_NOT_FOUND);
    if (etcd_kv_exists(&previous) && request->prev_kv)
        TRY(etcd_kv_keep(view, &view->arena, &previous, &response->prev_kv));
    Mvccpb__KeyValue next = etcd_next_version(&previous, request, view->state.revision + 1);
    TRY(add_weight(view, etcd_key_weight(key) + next.value.len));
    record_change(view, &previous, false);
    etcd_key_store(view, &next);
    return etcd_lease_move_key(view, key, previous.lease, next.lease);
}

struct deletion {
    bool keeps_values;
    Mvccpb__KeyValue **kvs;
    size_t count;
};

static enum status collect_deleted(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    struct deletion *deletion = arg;
    Mvccpb__KeyValue kv;
    TRY(etcd_kv_of_row(view, row, &kv));
    TRY(add_weight(view, etcd_key_weight(row->key)));
    ARENA_GROW(&view->arena, deletion->kvs, deletion->count);
    Mvccpb__KeyValue **slot = &deletion->kvs[deletion->count++];
    if (deletion->keeps_values) return etcd_kv_keep(view, &view->arena, &kv, slot);
    kv.key = rpc_bytes(arena_dup_slice(&view->arena, row->key));
    kv.value.data = NULL; /* only its length is needed */
    *slot = arena_dup(&view->arena, &kv, sizeof kv);
    return STATUS_OK;
}

enum status etcd_eval_delete_range(struct etcd_view *view,
                                   const Etcdserverpb__DeleteRangeRequest *request,
                                   Etcdserverpb__DeleteRangeResponse *response) {
    struct deletion deletion = {.keeps_values = request->prev_kv};
    TRY(etcd_view_scan(view, ETCD_KEYS, ETCD_INTERVAL_OF(request), etcd_view_revision(view),
                       collect_deleted, &deletion));
    for (size_t i = 0; i < deletion.count; i++)
        TRY(etcd_key_delete(view, deletion.kvs[i]));
    response->deleted = (int64_t)deletion.count;
    if (request->prev_kv) {
        response->prev_kvs = deletion.kvs;
        response->n_prev_kvs = deletion.count;
    }
    return STATUS_OK;
}
