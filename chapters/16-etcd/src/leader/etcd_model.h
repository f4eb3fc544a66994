/* etcd_model.h - the etcd data model: what each operation does to a view.
 *
 * Evaluation depends only on the view and the request, so it can be repeated, run on a lane or be
 * discarded. The functions return the statuses of etcd_view.h, or INVALID with view->failure set.
 * Responses arrive initialized and are filled in from the view's arena, except for the header. */
#ifndef CAIRN_ETCD_MODEL_H
#define CAIRN_ETCD_MODEL_H

#include "etcd_request.h"
#include "etcd_revision.h"
#include "etcd_view.h"

/* ---- etcd_evaluate.c ------------------------------------------------------------------------ */

struct etcd_context {
    uint64_t term, node_id, quota_bytes;
};

struct etcd_outcome {
    const void *response; /* in the view's arena; NULL if the request failed */
    bool grows;
};

/* Evaluates one request, commits or rolls it back, and appends the reply. A request that fails with
 * an etcd error is OK here: the reply carries the error. */
enum status etcd_evaluate(struct etcd_view *view, const struct etcd_context *context,
                          const struct etcd_request *request, struct buf *reply,
                          struct etcd_outcome *out) MUST_CHECK;

/* ---- etcd_keys.c ---------------------------------------------------------------------------- */

/* Decodes a row of the KEYS section; *out borrows from the row. A row that was not found gives a
 * key that does not exist. */
enum status etcd_kv_of_row(struct etcd_view *view, const struct etcd_row *row,
                           Mvccpb__KeyValue *out) MUST_CHECK;
/* Reads the key as of `revision`. The value is valid until the view's next read. */
enum status etcd_key_get(struct etcd_view *view, struct slice key, int64_t revision,
                         Mvccpb__KeyValue *out) MUST_CHECK;
/* Copies the pair into the arena, counting it against ETCD_MAX_RESPONSE_BYTES. */
enum status etcd_kv_keep(struct etcd_view *view, struct arena *arena, const Mvccpb__KeyValue *kv,
                         Mvccpb__KeyValue **out) MUST_CHECK;
/* Writes a version at its mod_revision, without an event. */
void etcd_key_store(struct etcd_view *view, const Mvccpb__KeyValue *kv);
/* Deletes an existing key in the request's revision. Does not read the bytes of its value. */
enum status etcd_key_delete(struct etcd_view *view, const Mvccpb__KeyValue *kv) MUST_CHECK;
enum status etcd_eval_put(struct etcd_view *view, const Etcdserverpb__PutRequest *request,
                          Etcdserverpb__PutResponse *response) MUST_CHECK;
enum status etcd_eval_delete_range(struct etcd_view *view,
                                   const Etcdserverpb__DeleteRangeRequest *request,
                                   Etcdserverpb__DeleteRangeResponse *response) MUST_CHECK;

/* ---- etcd_range.c, etcd_txn.c --------------------------------------------------------------- */

/* known_count: the number of keys in the interval, or -1 to count them. */
enum status etcd_eval_range(struct etcd_view *view, const Etcdserverpb__RangeRequest *request,
                            int64_t known_count, Etcdserverpb__RangeResponse *response) MUST_CHECK;
/* Whether the response is the first keys of the interval, unfiltered and in key order. */
bool etcd_range_is_page(const Etcdserverpb__RangeRequest *request);
enum status etcd_eval_txn(struct etcd_view *view, const Etcdserverpb__TxnRequest *request,
                          Etcdserverpb__TxnResponse *response) MUST_CHECK;

/* ---- etcd_history.c ------------------------------------------------------------------------- */

enum status etcd_eval_events(struct etcd_view *view, const Cairn__EtcdEventsRequest *request,
                             Cairn__EtcdEvents *response) MUST_CHECK;
enum status etcd_eval_compact(struct etcd_view *view,
                              const Etcdserverpb__CompactionRequest *request) MUST_CHECK;
/* Deletes a bounded amount of compacted history. Call it at most once per view. */
enum status etcd_eval_purge(struct etcd_view *view) MUST_CHECK;

/* ---- etcd_lease.c --------------------------------------------------------------------------- */

/* Fails with ETCD_LEASE_NOT_FOUND unless the lease exists or `id` is 0. */
enum status etcd_lease_require(struct etcd_view *view, int64_t id) MUST_CHECK;
enum status etcd_lease_create(struct etcd_view *view, int64_t id, int64_t ttl_s) MUST_CHECK;
/* Moves the key from one lease to another. Either may be 0, for none. */
enum status etcd_lease_move_key(struct etcd_view *view, struct slice key, int64_t from,
                                int64_t to) MUST_CHECK;

struct etcd_lease_list {
    struct etcd_listed_lease {
        int64_t id;
        struct etcd_lease_row row;
    } *items; /* in the view's arena */
    size_t count, limit;
};
enum status etcd_lease_list(struct etcd_view *view, struct etcd_lease_list *out) MUST_CHECK;
/* Lists at most `limit` leases, from `first_id` on. IDs are ordered as unsigned numbers. */
enum status etcd_lease_page(struct etcd_view *view, int64_t first_id, size_t limit,
                            struct etcd_lease_list *out) MUST_CHECK;

/* The leader has already chosen the id and applied the minimum TTL. */
enum status etcd_eval_grant(struct etcd_view *view, const Etcdserverpb__LeaseGrantRequest *request,
                            Etcdserverpb__LeaseGrantResponse *response) MUST_CHECK;
enum status etcd_eval_revoke(struct etcd_view *view,
                             const Etcdserverpb__LeaseRevokeRequest *request) MUST_CHECK;
enum status etcd_eval_keep_alive(struct etcd_view *view,
                                 const Etcdserverpb__LeaseKeepAliveRequest *request,
                                 Etcdserverpb__LeaseKeepAliveResponse *response) MUST_CHECK;
enum status etcd_eval_checkpoint(struct etcd_view *view,
                                 const Cairn__EtcdLease *request) MUST_CHECK;
/* remaining_s: by the leader's clock, or -1 if the countdown has not started. */
enum status etcd_eval_time_to_live(struct etcd_view *view,
                                   const Etcdserverpb__LeaseTimeToLiveRequest *request,
                                   int64_t remaining_s,
                                   Etcdserverpb__LeaseTimeToLiveResponse *response) MUST_CHECK;
enum status etcd_eval_leases(struct etcd_view *view,
                             Etcdserverpb__LeaseLeasesResponse *response) MUST_CHECK;

/* ---- etcd_export.c -------------------------------------------------------------------------- */

/* A restore or a recovery adds this to the last revision that it knows, to pass any that clients
 * have seen. All history then counts as compacted, so clients that resume a watch list again. */
#define ETCD_RESTORE_REVISION_GAP INT64_C(1000000000)

enum status etcd_eval_export_leases(struct etcd_view *view, Cairn__EtcdPage *page) MUST_CHECK;
enum status etcd_eval_export_keys(struct etcd_view *view, const Cairn__EtcdExportRequest *request,
                                  Cairn__EtcdPage *page) MUST_CHECK;
enum status etcd_eval_restore(struct etcd_view *view,
                              const Cairn__EtcdRestoreRequest *request) MUST_CHECK;
/* For data that may have lost its latest revisions: skips the gap. An unfinished restore is left
 * to do that when it ends. */
void etcd_eval_recover(struct etcd_view *view);

#endif
