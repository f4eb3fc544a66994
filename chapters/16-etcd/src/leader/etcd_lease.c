/* etcd_lease.c - the replicated part of leases: which exist, and which keys are attached to them.
 * Their deadlines are in the leader's memory (etcd_lessor.h). */
#include "etcd_model.h"

/* out->ttl_s is 0 if there is no such lease. */
static enum status read_lease(struct etcd_view *view, int64_t id, struct etcd_lease_row *out) {
    uint8_t key[8];
    struct etcd_row row;
    *out = (struct etcd_lease_row){0};
    TRY(etcd_view_get(view, ETCD_LEASES, etcd_number_key(id, key), 0, &row));
    return !row.found || etcd_lease_decode(row.value, out) ? STATUS_OK
                                                           : etcd_corrupt(view, "lease");
}

static enum status read_existing_lease(struct etcd_view *view, int64_t id,
                                       struct etcd_lease_row *out) {
    TRY(read_lease(view, id, out));
    return out->ttl_s == 0 ? etcd_fail(view, ETCD_LEASE_NOT_FOUND) : STATUS_OK;
}

static void write_lease(struct etcd_view *view, int64_t id, const struct etcd_lease_row *lease) {
    uint8_t key[8];
    buf_clear(&view->scratch);
    etcd_lease_encode(&view->scratch, lease);
    etcd_view_put(view, ETCD_LEASES, etcd_number_key(id, key), 0, buf_slice(&view->scratch));
}

static void delete_lease(struct etcd_view *view, int64_t id) {
    uint8_t key[8];
    etcd_view_delete(view, ETCD_LEASES, etcd_number_key(id, key), 0);
    view->state.size_bytes -= ETCD_LEASE_BYTES;
}

enum status etcd_lease_require(struct etcd_view *view, int64_t id) {
    struct etcd_lease_row lease;
    return id == 0 ? STATUS_OK : read_existing_lease(view, id, &lease);
}

enum status etcd_lease_create(struct etcd_view *view, int64_t id, int64_t ttl_s) {
    if (id == 0 || ttl_s <= 0) return etcd_fail(view, ETCD_MALFORMED);
    if (ttl_s > ETCD_MAX_TTL_S) return etcd_fail(view, ETCD_TTL_TOO_LARGE);
    struct etcd_lease_row lease;
    TRY(read_lease(view, id, &lease));
    if (lease.ttl_s != 0) return etcd_fail(view, ETCD_LEASE_EXISTS);
    lease.ttl_s = ttl_s;
    write_lease(view, id, &lease);
    view->state.size_bytes += ETCD_LEASE_BYTES;
    view->grows = true;
    return STATUS_OK;
}

static enum status collect_lease(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    struct etcd_lease_list *list = arg;
    struct etcd_listed_lease lease;
    if (row->key.len != 8 || !etcd_lease_decode(row->value, &lease.row))
        return etcd_corrupt(view, "lease");
    lease.id = (int64_t)load_u64be(row->key.data);
    ARENA_GROW(&view->arena, list->items, list->count);
    list->items[list->count++] = lease;
    return list->count == list->limit ? ETCD_SCAN_STOP : STATUS_OK;
}

enum status etcd_lease_page(struct etcd_view *view, int64_t first_id, size_t limit,
                            struct etcd_lease_list *out) {
    uint8_t key[8];
    struct etcd_interval rest = {etcd_number_key(first_id, key), ETCD_UNBOUNDED};
    *out = (struct etcd_lease_list){.limit = limit};
    return etcd_view_scan(view, ETCD_LEASES, rest, 0, collect_lease, out);
}

enum status etcd_lease_list(struct etcd_view *view, struct etcd_lease_list *out) {
    return etcd_lease_page(view, 0, SIZE_MAX, out);
}

/* ---- attached keys -------------------------------------------------------------------------- */

static struct slice attachment_key(struct etcd_view *view, int64_t id, struct slice key) {
    buf_clear(&view->scratch);
    put_u64be(&view->scratch, (uint64_t)id);
    buf_append_slice(&view->scratch, key);
    return buf_slice(&view->scratch);
}

/* The limit ensures that the lease can be revoked in one revision. */
static enum status attach_key(struct etcd_view *view, int64_t id, struct slice key) {
    struct etcd_lease_row lease;
    TRY(read_existing_lease(view, id, &lease));
    lease.key_weight += etcd_key_weight(key);
    if (lease.key_weight > ETCD_MAX_KEY_WEIGHT) return etcd_fail(view, ETCD_TOO_MANY_KEYS);
    write_lease(view, id, &lease);
    etcd_view_put(view, ETCD_ATTACHMENTS, attachment_key(view, id, key), 0, SLICE_EMPTY);
    return STATUS_OK;
}

static enum status detach_key(struct etcd_view *view, int64_t id, struct slice key) {
    struct etcd_lease_row lease;
    etcd_view_delete(view, ETCD_ATTACHMENTS, attachment_key(view, id, key), 0);
    TRY(read_lease(view, id, &lease));
    if (lease.ttl_s == 0) return STATUS_OK; /* it is being revoked */
    lease.key_weight -= etcd_key_weight(key);
    write_lease(view, id, &lease);
    return STATUS_OK;
}

enum status etcd_lease_move_key(struct etcd_view *view, struct slice key, int64_t from,
                                int64_t to) {
    if (from == to) return STATUS_OK;
    if (from != 0) TRY(detach_key(view, from, key));
    return to != 0 ? attach_key(view, to, key) : STATUS_OK;
}

struct key_list {
    ProtobufCBinaryData *keys;
    size_t count;
};

static enum status collect_attached(struct etcd_view *view, const struct etcd_row *row, void *arg) {
    struct key_list *list = arg;
    if (row->key.len <= 8) return etcd_corrupt(view, "lease attachment");
    ARENA_GROW(&view->arena, list->keys, list->count);
    list->keys[list->count++] = rpc_bytes(arena_dup_slice(&view->arena, slice_from(row->key, 8)));
    return STATUS_OK;
}

static enum status list_attached_keys(struct etcd_view *view, int64_t id, struct key_list *out) {
    uint8_t start[8], end[8];
    int64_t next_id = (int64_t)((uint64_t)id + 1);
    struct etcd_interval rows = {etcd_number_key(id, start),
                                 next_id == 0 ? ETCD_UNBOUNDED : etcd_number_key(next_id, end)};
    *out = (struct key_list){0};
    return etcd_view_scan(view, ETCD_ATTACHMENTS, rows, 0, collect_attached, out);
}

/* ---- operations ----------------------------------------------------------------------------- */

enum status etcd_eval_grant(struct etcd_view *view, const Etcdserverpb__LeaseGrantRequest *request,
                            Etcdserverpb__LeaseGrantResponse *response) {
    response->id = request->id;
    response->ttl = request->ttl;
    return etcd_lease_create(view, request->id, request->ttl);
}

/* Deletes the lease and all attached keys, in one revision. */
enum status etcd_eval_revoke(struct etcd_view *view,
                             const Etcdserverpb__LeaseRevokeRequest *request) {
    struct etcd_lease_row lease;
    struct key_list attached;
    TRY(read_existing_lease(view, request->id, &lease));
    TRY(list_attached_keys(view, request->id, &attached));
    delete_lease(view, request->id);
    for (size_t i = 0; i < attached.count; i++) {
        Mvccpb__KeyValue kv;
        TRY(etcd_key_get(view, rpc_slice(attached.keys[i]), view->state.revision, &kv));
        if (kv.lease != request->id) return etcd_corrupt(view, "lease attachment");
        TRY(etcd_key_delete(view, &kv));
    }
    return STATUS_OK;
}

/* Writes only to clear a checkpoint, which would make the next leader expire the lease early. */
enum status etcd_eval_keep_alive(struct etcd_view *view,
                                 const Etcdserverpb__LeaseKeepAliveRequest *request,
                                 Etcdserverpb__LeaseKeepAliveResponse *response) {
    struct etcd_lease_row lease;
    TRY(read_lease(view, request->id, &lease));
    response->id = request->id;
    response->ttl = lease.ttl_s;
    if (lease.checkpoint_s == 0) return STATUS_OK;
    lease.checkpoint_s = 0;
    write_lease(view, request->id, &lease);
    return STATUS_OK;
}

enum status etcd_eval_checkpoint(struct etcd_view *view, const Cairn__EtcdLease *request) {
    struct etcd_lease_row lease;
    TRY(read_existing_lease(view, request->id, &lease));
    lease.checkpoint_s = request->ttl_s;
    write_lease(view, request->id, &lease);
    return STATUS_OK;
}

enum status etcd_eval_time_to_live(struct etcd_view *view,
                                   const Etcdserverpb__LeaseTimeToLiveRequest *request,
                                   int64_t remaining_s,
                                   Etcdserverpb__LeaseTimeToLiveResponse *response) {
    struct etcd_lease_row lease;
    TRY(read_lease(view, request->id, &lease));
    response->id = request->id;
    response->ttl = -1;
    if (lease.ttl_s == 0) return STATUS_OK;
    response->grantedttl = lease.ttl_s;
    response->ttl = remaining_s >= 0 ? remaining_s : lease.ttl_s;
    if (!request->keys) return STATUS_OK;
    struct key_list attached;
    TRY(list_attached_keys(view, request->id, &attached));
    response->keys = attached.keys;
    response->n_keys = attached.count;
    return STATUS_OK;
}

enum status etcd_eval_leases(struct etcd_view *view, Etcdserverpb__LeaseLeasesResponse *response) {
    struct etcd_lease_list list;
    TRY(etcd_lease_list(view, &list));
    response->n_leases = list.count;
    response->leases = ARENA_ARRAY(&view->arena, Etcdserverpb__LeaseStatus *, list.count);
    for (size_t i = 0; i < list.count; i++) {
        response->leases[i] =
            etcd_message_new(&view->arena, &etcdserverpb__lease_status__descriptor);
        response->leases[i]->id = list.items[i].id;
    }
    return STATUS_OK;
}
