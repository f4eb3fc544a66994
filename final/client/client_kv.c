/* client_kv.c - libcairn's reads and writes, as requests of the etcd API. */
#include "client_internal.h"
#include "codec.h"

enum { SCAN_PAGE_KEYS = 1000 };

static const struct client_method range_method = {"/etcdserverpb.KV/Range",
                                                  &etcdserverpb__range_response__descriptor, true};
static const struct client_method txn_method = {"/etcdserverpb.KV/Txn",
                                                &etcdserverpb__txn_response__descriptor, false};
static const struct client_method delete_method = {
    "/etcdserverpb.KV/DeleteRange", &etcdserverpb__delete_range_response__descriptor, false};
/* A repeated grant only leaves an unused lease, which expires. */
static const struct client_method grant_method = {
    "/etcdserverpb.Lease/LeaseGrant", &etcdserverpb__lease_grant_response__descriptor, true};

struct cairn_bytes cairn_text(const char *text) { return (struct cairn_bytes){text, strlen(text)}; }

static ProtobufCBinaryData field_of(struct cairn_bytes bytes) {
    return rpc_bytes(slice_of(bytes.data, bytes.len));
}

struct cairn_entry client_entry_of(const Mvccpb__KeyValue *kv, struct arena *arena) {
    return (struct cairn_entry){.key = {arena_string(arena, rpc_slice(kv->key)), kv->key.len},
                                .value = {arena_string(arena, rpc_slice(kv->value)), kv->value.len},
                                .revision = kv->mod_revision};
}

/* One zero byte is both the smallest key and, as range_end, "no upper bound". */
void client_prefix_range(struct cairn_bytes prefix, struct arena *arena, ProtobufCBinaryData *key,
                         ProtobufCBinaryData *range_end) {
    struct slice start = slice_of(prefix.data, prefix.len), zero = SLICE_LITERAL("\0");
    struct buf end = BUF_INIT;
    *key = rpc_bytes(start.len > 0 ? arena_dup_slice(arena, start) : zero);
    *range_end =
        rpc_bytes(put_prefix_end(&end, start) ? arena_dup_slice(arena, buf_slice(&end)) : zero);
    buf_deinit(&end);
}

/* ---- reads ---------------------------------------------------------------------------------- */

/* Leaves *kv alone on failure. */
static enum cairn_status look_up(struct cairn *client, struct arena *arena, Mvccpb__KeyValue *kv) {
    uint64_t now_ns = client_now_ns();
    const Mvccpb__KeyValue *cached = client_cache_find(&client->cache, rpc_slice(kv->key), now_ns);
    if (cached != NULL) {
        *kv = *cached;
        return CAIRN_OK;
    }
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = kv->key;
    enum cairn_status status;
    const Etcdserverpb__RangeResponse *response =
        client_call(client, &range_method, &request.base, arena, &status);
    if (response == NULL) return status;
    if (response->n_kvs == 0) return client_fail(client, CAIRN_NOT_FOUND, "key not found");
    *kv = *response->kvs[0];
    client_cache_store(&client->cache, kv, now_ns);
    return CAIRN_OK;
}

enum cairn_status cairn_get(struct cairn *client, struct cairn_bytes key,
                            struct cairn_entry *entry) {
    struct arena previous = client->result; /* `key` may point into it */
    arena_init(&client->result, 0);
    Mvccpb__KeyValue kv = {.key = field_of(key)};
    enum cairn_status status = look_up(client, &client->result, &kv);
    *entry = client_entry_of(&kv, &client->result);
    arena_deinit(&previous);
    return status;
}

/* Large values can make a page exceed the server's limit on responses. */
static const Etcdserverpb__RangeResponse *read_page(struct cairn *client,
                                                    Etcdserverpb__RangeRequest *request,
                                                    struct arena *arena,
                                                    enum cairn_status *status) {
    for (;; request->limit /= 10) {
        const void *page = client_call(client, &range_method, &request->base, arena, status);
        if (*status != CAIRN_REFUSED || client->last_code != GRPC_RESOURCE_EXHAUSTED ||
            request->limit == 1)
            return page;
    }
}

enum cairn_status cairn_scan(struct cairn *client, struct cairn_bytes prefix,
                             bool (*visit)(void *arg, const struct cairn_entry *entry), void *arg,
                             int64_t *revision) {
    struct arena bounds, arena;
    arena_init(&bounds, 0);
    arena_init(&arena, 0);
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    client_prefix_range(prefix, &bounds, &request.key, &request.range_end);
    request.limit = SCAN_PAGE_KEYS;
    enum cairn_status status;
    const Etcdserverpb__RangeResponse *page;
    uint64_t cluster_id = 0;
    while ((page = read_page(client, &request, &arena, &status)) != NULL) {
        if (cluster_id != 0 && page->header->cluster_id != cluster_id) {
            status = client_fail(client, CAIRN_REFUSED, CLIENT_OTHER_CLUSTER);
            break;
        }
        cluster_id = page->header->cluster_id;
        if (request.revision == 0) request.revision = page->header->revision;
        struct cairn_entry entry = {0};
        bool wants_more = page->n_kvs > 0;
        for (size_t i = 0; wants_more && i < page->n_kvs; i++) {
            entry = client_entry_of(page->kvs[i], &arena);
            wants_more = visit(arg, &entry);
        }
        if (!wants_more || !page->more) break;
        /* The last key with its terminating NUL is the smallest key after it. */
        request.key =
            rpc_bytes(arena_dup_slice(&bounds, slice_of(entry.key.data, entry.key.len + 1)));
    }
    if (revision != NULL) *revision = request.revision;
    arena_deinit(&bounds);
    arena_deinit(&arena);
    return status;
}

/* ---- writes --------------------------------------------------------------------------------- */

static enum cairn_status grant_lease(struct cairn *client, int64_t ttl_s, struct arena *arena,
                                     int64_t *lease) {
    if (ttl_s < 0) return client_fail(client, CAIRN_INVALID, "the TTL is negative");
    Etcdserverpb__LeaseGrantRequest request = ETCDSERVERPB__LEASE_GRANT_REQUEST__INIT;
    request.ttl = ttl_s;
    enum cairn_status status;
    const Etcdserverpb__LeaseGrantResponse *response =
        client_call(client, &grant_method, &request.base, arena, &status);
    if (response != NULL) *lease = response->id;
    return status;
}

/* Puts *kv if `condition` is NULL or holds, and sets its revision. */
static enum cairn_status put_if(struct cairn *client, Etcdserverpb__Compare *condition,
                                struct arena *arena, Mvccpb__KeyValue *kv) {
    Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
    put.key = kv->key;
    put.value = kv->value;
    put.lease = kv->lease;
    Etcdserverpb__RequestOp op = ETCDSERVERPB__REQUEST_OP__INIT, *ops = &op;
    op.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    op.request_put = &put;
    Etcdserverpb__TxnRequest txn = ETCDSERVERPB__TXN_REQUEST__INIT;
    txn.n_compare = condition != NULL;
    txn.compare = &condition;
    txn.n_success = 1;
    txn.success = &ops;
    enum cairn_status status;
    const Etcdserverpb__TxnResponse *response =
        client_call(client, &txn_method, &txn.base, arena, &status);
    if (response == NULL) return status;
    if (!response->succeeded)
        return client_fail(client, CAIRN_CONFLICT, "the key has another revision");
    kv->mod_revision = response->header->revision;
    return CAIRN_OK;
}

static enum cairn_status write_through(struct cairn *client, Etcdserverpb__Compare *condition,
                                       struct cairn_bytes key, struct cairn_bytes value,
                                       int64_t ttl_s, int64_t *revision) {
    Mvccpb__KeyValue kv = {.key = field_of(key), .value = field_of(value)};
    uint64_t now_ns = client_now_ns();
    struct arena arena;
    arena_init(&arena, 0);
    client_cache_remove(&client->cache, rpc_slice(kv.key));
    enum cairn_status status =
        ttl_s != 0 ? grant_lease(client, ttl_s, &arena, &kv.lease) : CAIRN_OK;
    if (status == CAIRN_OK) status = put_if(client, condition, &arena, &kv);
    if (status == CAIRN_OK) client_cache_store(&client->cache, &kv, now_ns);
    if (status == CAIRN_OK && revision != NULL) *revision = kv.mod_revision;
    arena_deinit(&arena);
    return status;
}

enum cairn_status cairn_put(struct cairn *client, struct cairn_bytes key, struct cairn_bytes value,
                            int64_t ttl_s, int64_t *revision) {
    return write_through(client, NULL, key, value, ttl_s, revision);
}

enum cairn_status cairn_compare_and_swap(struct cairn *client, struct cairn_bytes key,
                                         int64_t expected_revision, struct cairn_bytes value,
                                         int64_t ttl_s, int64_t *revision) {
    Etcdserverpb__Compare condition = ETCDSERVERPB__COMPARE__INIT;
    condition.key = field_of(key);
    condition.target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__MOD;
    condition.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_MOD_REVISION;
    condition.mod_revision = expected_revision;
    return write_through(client, &condition, key, value, ttl_s, revision);
}

enum cairn_status cairn_delete(struct cairn *client, struct cairn_bytes key) {
    Etcdserverpb__DeleteRangeRequest request = ETCDSERVERPB__DELETE_RANGE_REQUEST__INIT;
    request.key = field_of(key);
    client_cache_remove(&client->cache, rpc_slice(request.key));
    struct arena arena;
    arena_init(&arena, 0);
    enum cairn_status status;
    const Etcdserverpb__DeleteRangeResponse *response =
        client_call(client, &delete_method, &request.base, &arena, &status);
    if (response != NULL && response->deleted == 0)
        status = client_fail(client, CAIRN_NOT_FOUND, "key not found");
    arena_deinit(&arena);
    return status;
}
