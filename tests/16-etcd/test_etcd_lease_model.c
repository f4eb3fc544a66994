/* test_etcd_lease_model.c - generated countdowns, and generated requests on a view of leases. */
#include <inttypes.h>

#include "etcd_countdown.h"
#include "etcd_fixture.h"
#include "etcd_model.h"
#include "mem.h"
#include "property.h"

enum { LEASES = 3, KEYS = 3 };

PROPERTY_TEST("leases.5", 1, any_countdown_keeps_its_deadline_and_rounds_towards_safety, 1500) {
    int64_t ttl_s = draw_i64(1, draw_bool() ? ETCD_MAX_TTL_S : 5);
    int64_t checkpoint_s = draw_i64(0, ttl_s);
    uint64_t now_ns = draw_u64(0, INT64_MAX / 2);
    uint64_t deadline_ns = now_ns + (uint64_t)(checkpoint_s ? checkpoint_s : ttl_s) * NS_PER_S;
    note("countdown = etcd_countdown_start(%" PRId64 ", %" PRId64 ", %" PRIu64 ")", ttl_s,
         checkpoint_s, now_ns);
    struct etcd_countdown countdown = etcd_countdown_start(ttl_s, checkpoint_s, now_ns);
    for (size_t i = 0;; i++) {
        assert_model(1, deadline_ns, countdown.deadline_ns);
        assert_model(1, ttl_s, countdown.ttl_s);
        if (!draw_more(i, 5)) break;
        now_ns += draw_below(3) * NS_PER_S + draw_u64(0, NS_PER_S);
        if (draw_chance(30) && now_ns < deadline_ns && deadline_ns < INT64_MAX)
            now_ns = deadline_ns - 1 + draw_below(3);
        uint64_t left_ns = deadline_ns > now_ns ? deadline_ns - now_ns : 0;
        note("now_ns = %" PRIu64 ", which leaves %" PRIu64 " ns", now_ns, left_ns);
        assert_model(1, left_ns == 0, etcd_countdown_expired(&countdown, now_ns));
        assert_model(1, left_ns / NS_PER_S, etcd_countdown_remaining_s(&countdown, now_ns));
        if (left_ns == 0) continue;
        assert_model(1, left_ns / NS_PER_S + (left_ns % NS_PER_S > 0),
                     etcd_countdown_checkpoint_s(&countdown, now_ns));
        if (!draw_chance(30)) continue;
        note("etcd_countdown_renew(&countdown, now_ns)");
        etcd_countdown_renew(&countdown, now_ns);
        deadline_ns = now_ns + (uint64_t)ttl_s * NS_PER_S;
    }
}

static const int64_t ids[LEASES] = {7, 7 + (INT64_C(1) << 32), -1}; /* in the order of their rows */
static const char *const keys[KEYS] = {"a", "ab", "b"};

struct leases {
    struct etcd_view view;
    struct etcd_lease_row rows[LEASES]; /* ttl_s is 0 if there is no such lease */
    int64_t holders[KEYS];              /* each key's lease; 0: the key does not exist */
};

static void grant(struct leases *leases, size_t lease) {
    int64_t ttl_s = draw_i64(2, ETCD_MAX_TTL_S);
    note("lease %" PRId64 " is granted for %" PRId64 " s", ids[lease], ttl_s);
    assert_status(STATUS_OK, etcd_lease_create(&leases->view, ids[lease], ttl_s));
    leases->rows[lease].ttl_s = ttl_s;
}

static void put(struct leases *leases, size_t lease, size_t key) {
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    Etcdserverpb__PutResponse response = ETCDSERVERPB__PUT_RESPONSE__INIT;
    request.key = rpc_bytes(slice_of_string(keys[key]));
    request.lease = leases->holders[key] = ids[lease];
    note("key %s is put with lease %" PRId64, keys[key], ids[lease]);
    assert_status(STATUS_OK, etcd_eval_put(&leases->view, &request, &response));
}

static void checkpoint(struct leases *leases, size_t lease) {
    Cairn__EtcdLease request = CAIRN__ETCD_LEASE__INIT;
    request.id = ids[lease];
    request.ttl_s = leases->rows[lease].checkpoint_s = draw_i64(1, leases->rows[lease].ttl_s);
    note("lease %" PRId64 " gets a checkpoint of %" PRId64 " s", request.id, request.ttl_s);
    assert_status(STATUS_OK, etcd_eval_checkpoint(&leases->view, &request));
}

static void keep_alive(struct leases *leases, size_t lease) {
    Etcdserverpb__LeaseKeepAliveRequest request = ETCDSERVERPB__LEASE_KEEP_ALIVE_REQUEST__INIT;
    Etcdserverpb__LeaseKeepAliveResponse response = ETCDSERVERPB__LEASE_KEEP_ALIVE_RESPONSE__INIT;
    size_t write_count = leases->view.write_count;
    request.id = ids[lease];
    note("etcd_eval_keep_alive for lease %" PRId64, request.id);
    assert_status(STATUS_OK, etcd_eval_keep_alive(&leases->view, &request, &response));
    assert_model(0, request.id, response.id);
    assert_model(1, leases->rows[lease].ttl_s, response.ttl);
    assert_holds(3, leases->rows[lease].checkpoint_s > 0 || leases->view.write_count == write_count,
                 "it writes to the store, although there is no checkpoint");
    leases->rows[lease].checkpoint_s = 0;
}

static enum status try_revoke(struct leases *leases, size_t lease) {
    Etcdserverpb__LeaseRevokeRequest request = ETCDSERVERPB__LEASE_REVOKE_REQUEST__INIT;
    request.id = ids[lease];
    note("etcd_eval_revoke for lease %" PRId64, request.id);
    return etcd_eval_revoke(&leases->view, &request);
}

static void revoke_lease(struct leases *leases, size_t lease) {
    enum status status = try_revoke(leases, lease);
    if (leases->rows[lease].ttl_s == 0) {
        assert_holds(2, status == STATUS_INVALID && leases->view.failure == ETCD_LEASE_NOT_FOUND,
                     "it must fail with \"lease not found\", but returns %s", status_name(status));
        etcd_view_rollback(&leases->view);
        return;
    }
    assert_status(STATUS_OK, status);
    struct reader events = reader_of(buf_slice(&leases->view.changes));
    for (size_t key = 0; key < KEYS; key++) {
        struct etcd_change event;
        if (leases->holders[key] != ids[lease]) continue;
        assert_holds(2,
                     etcd_change_decode(&events, &event) && event.deleted &&
                         slice_equal(event.key, slice_of_string(keys[key])),
                     "the next event, in key order, is not the deletion of %s", keys[key]);
        leases->holders[key] = 0;
    }
    assert_holds(2, events.len == 0, "there are more events than attached keys");
    leases->rows[lease] = (struct etcd_lease_row){0};
}

static void check_leases(struct leases *leases) {
    struct etcd_lease_list list;
    size_t at = 0;
    assert_status(STATUS_OK, etcd_lease_list(&leases->view, &list));
    for (size_t lease = 0; lease < LEASES; lease++) {
        bool is_stored = at < list.count && list.items[at].id == ids[lease];
        assert_holds(2, is_stored == (leases->rows[lease].ttl_s > 0), "lease %" PRId64 " %s",
                     ids[lease], is_stored ? "has a row" : "has no row");
        if (!is_stored) continue;
        struct etcd_lease_row stored_row = list.items[at++].row;
        uint64_t weight = 0;
        for (size_t key = 0; key < KEYS; key++)
            if (leases->holders[key] == ids[lease])
                weight += etcd_key_weight(slice_of_string(keys[key]));
        assert_model(1, leases->rows[lease].ttl_s, stored_row.ttl_s);
        assert_model(1, leases->rows[lease].checkpoint_s, stored_row.checkpoint_s);
        assert_model(2, weight, stored_row.key_weight);
    }
    for (size_t key = 0; key < KEYS; key++) {
        Mvccpb__KeyValue kv;
        assert_status(STATUS_OK, etcd_key_get(&leases->view, slice_of_string(keys[key]),
                                              leases->view.state.revision, &kv));
        assert_holds(2, kv.lease == leases->holders[key], "key %s %s", keys[key],
                     kv.lease != 0 ? "still exists" : "is gone");
    }
}

static void open_leases(struct leases *leases) {
    static struct error error;
    *leases = (struct leases){0};
    etcd_fixture_open();
    struct store_reader reader = {.engine = etcd_fixture.engine};
    assert_ok(etcd_view_open(&leases->view, &reader, &error), &error);
}

static void close_leases(struct leases *leases) {
    etcd_view_close(&leases->view);
    etcd_fixture_close();
}

PROPERTY_TEST("leases.7", 2, any_revocations_and_keep_alives_change_only_what_they_must, 150) {
    struct leases leases;
    open_leases(&leases);
    for (size_t i = 0; draw_more(i, 25); i++) {
        size_t lease = draw_below(LEASES), action = draw_below(7);
        if (action == 0)
            revoke_lease(&leases, lease);
        else if (action <= 2)
            keep_alive(&leases, lease);
        else if (leases.rows[lease].ttl_s == 0)
            grant(&leases, lease);
        else if (action <= 4)
            put(&leases, lease, draw_below(KEYS));
        else
            checkpoint(&leases, lease);
        etcd_view_commit(&leases.view);
        check_leases(&leases);
    }
    close_leases(&leases);
}

EXHAUSTIVE_TEST("leases.6", 2, a_listed_key_that_does_not_belong_to_its_lease_is_corruption) {
    struct leases leases;
    open_leases(&leases);
    for (size_t lease = 0; lease < 2; lease++)
        assert_status(STATUS_OK, etcd_lease_create(&leases.view, ids[lease], 10));
    if (draw_bool()) put(&leases, 1, 0);
    note("by damage, lease 7 lists the key a");
    etcd_view_put(&leases.view, ETCD_ATTACHMENTS, SLICE_LITERAL("\0\0\0\0\0\0\0\7a"), 0,
                  SLICE_EMPTY);
    etcd_view_commit(&leases.view);
    assert_status(STATUS_CORRUPT, try_revoke(&leases, 0));
    close_leases(&leases);
}
