/* The Lease service. */
#include "etcd_fixture.h"
#include "etcd_lessor.h"

static void put_with_ttl(int ttl_s) {
    ETCD_DO("Lease/LeaseGrant", "ID:7 TTL:%d", ttl_s);
    ETCD_DO("KV/Put", "key:a lease:7");
}

static void assert_expires_between(uint64_t earliest_ms, uint64_t latest_ms) {
    etcd_wait_ms(earliest_ms);
    const Etcdserverpb__RangeResponse *range = ETCD_DO("KV/Range", "key:a");
    if (range->count == 0) fail_msg("the lease expired too early");
    etcd_wait_ms(latest_ms - earliest_ms);
    range = ETCD_DO("KV/Range", "key:a");
    if (range->count != 0) fail_msg("the lease should have expired by now");
}

ETCD_TEST("leases", 0, a_grant_takes_no_revision_and_checks_its_arguments) {
    assert_etcd("@1 ID:7 TTL:2", "Lease/LeaseGrant", "ID:7 TTL:1");
    assert_etcd_error(ETCD_LEASE_EXISTS, "Lease/LeaseGrant", "ID:7 TTL:5");
    assert_etcd_error(ETCD_TTL_TOO_LARGE, "Lease/LeaseGrant", "TTL:9000000001");
    assert_etcd_error(ETCD_LEASE_NOT_FOUND, "KV/Put", "key:a lease:8");
    assert_etcd("@1 leases{ID:7}", "Lease/LeaseLeases", " ");
    const Etcdserverpb__LeaseGrantResponse *chosen = ETCD_DO("Lease/LeaseGrant", "TTL:5");
    assert_true(chosen->id > 0);
}

ETCD_TEST("leases.6", 2, a_revocation_deletes_the_attached_keys_in_one_revision) {
    put_with_ttl(10);
    ETCD_DO("Lease/LeaseGrant", "ID:-1 TTL:10");
    for (int key = 'b'; key <= 'e'; key++)
        etcd_start("KV/Put", "key:%c lease:7", key);
    etcd_start("KV/Put", "key:b ignore_lease:1");
    etcd_start("KV/Put", "key:c");
    etcd_start("KV/Put", "key:d lease:-1");
    etcd_start("KV/DeleteRange", "key:e");
    assert_etcd("@11", "Lease/LeaseRevoke", "ID:7");
    assert_etcd("@11 c=(4,8,2) d=(5,9,2,-1) count:2", "KV/Range", "key:a range_end:z");
    assert_etcd_error(ETCD_LEASE_NOT_FOUND, "Lease/LeaseRevoke", "ID:7");
    assert_etcd("@12", "Lease/LeaseRevoke", "ID:-1");
}

ETCD_TEST("leases", 0, a_lease_expires_after_its_ttl) {
    put_with_ttl(5);
    etcd_wait_ms(1500);
    assert_etcd("@2 ID:7 TTL:3 grantedTTL:5 keys:a", "Lease/LeaseTimeToLive", "ID:7 keys:1");
    assert_expires_between(3400, 3600);
    assert_etcd("@3 ID:7 TTL:-1", "Lease/LeaseTimeToLive", "ID:7");
}

ETCD_TEST("leases", 0, a_keep_alive_restarts_the_ttl) {
    put_with_ttl(5);
    etcd_wait_ms(3000);
    struct local_call *stream = etcd_start("Lease/LeaseKeepAlive", "ID:7");
    etcd_send(stream, "ID:8");
    grpc_call_half_close(&stream->call);
    assert_string_equal("@2 ID:7 TTL:5 | @2 ID:8", etcd_result(stream));
    assert_expires_between(4900, 5100);
}

ETCD_TEST("leases", 0, a_keep_alive_fails_once_the_revocation_is_proposed) {
    put_with_ttl(5);
    solo_replicator_hold(etcd_fixture.solo->replicator, true);
    etcd_wait_ms(5100);
    struct local_call *stream = etcd_start("Lease/LeaseKeepAlive", "ID:7");
    assert_received("", stream);
    solo_replicator_hold(etcd_fixture.solo->replicator, false);
    assert_received("@3 ID:7", stream);
}

ETCD_TEST("leases", 0, a_deposed_leader_does_not_acknowledge_a_keep_alive) {
    put_with_ttl(5);
    solo_replicator_hold(etcd_fixture.solo->replicator, true);
    struct local_call *stream = etcd_start("Lease/LeaseKeepAlive", "ID:7");
    assert_received("", stream);
    etcd_change_leader(false);
    assert_received(etcd_error_text(ETCD_NO_LEADER), stream);
}

ETCD_TEST("leases", 0, the_old_deadline_does_not_revoke_a_new_lease_with_the_same_id) {
    put_with_ttl(2);
    solo_replicator_hold(etcd_fixture.solo->replicator, true);
    etcd_start("Lease/LeaseRevoke", "ID:7");
    etcd_start("Lease/LeaseGrant", "ID:7 TTL:10");
    etcd_start("KV/Put", "key:a lease:7");
    etcd_wait_ms(3000);
    solo_replicator_hold(etcd_fixture.solo->replicator, false);
    assert_expires_between(9900, 10100);
}

ETCD_TEST("leases", 0, a_new_leader_restarts_the_countdown) {
    put_with_ttl(5);
    etcd_wait_ms(4000);
    etcd_change_leader(false);
    assert_expires_between(4900, 5100);
}

ETCD_TEST("leases", 0, a_new_leader_continues_a_long_lease_from_its_checkpoint) {
    put_with_ttl(200);
    etcd_wait_ms(120500);
    etcd_change_leader(false);
    assert_expires_between(79400, 81100);
}

ETCD_TEST("leases.7", 1, a_keep_alive_clears_the_checkpoint) {
    put_with_ttl(200);
    etcd_wait_ms(130000);
    assert_received("@2 ID:7 TTL:200", etcd_start("Lease/LeaseKeepAlive", "ID:7"));
    etcd_change_leader(false);
    assert_expires_between(199900, 200100);
}

ETCD_TEST("leases.7", 3, a_keep_alive_without_a_checkpoint_writes_nothing) {
    put_with_ttl(5);
    struct counter *writes =
        metrics_counter(etcd_fixture.metrics, "cairn_store_proposals_total", "");
    uint64_t before = writes->value;
    assert_true(before > 0);
    assert_received("@2 ID:7 TTL:5", etcd_start("Lease/LeaseKeepAlive", "ID:7"));
    if (writes->value != before) fail_msg("a keep-alive wrote to the store with nothing to change");
}

ETCD_TEST("leases", 0, a_thousand_leases_expire_together) {
    for (int id = 1; id <= 1000; id++) {
        etcd_start("Lease/LeaseGrant", "ID:%d TTL:2", id);
        etcd_start("KV/Put", "key:k%d lease:%d", id, id);
    }
    etcd_wait_ms(2200);
    assert_etcd("@2001", "KV/Range", "key:k range_end:l");
    assert_etcd("@2001", "Lease/LeaseLeases", " ");
}

/* The ID -1 is stored last, so the request for it arrives before it is loaded. */
ETCD_TEST("leases", 0, a_new_leader_loads_its_leases_in_portions_and_requests_wait_for_that) {
    ETCD_DO("Lease/LeaseGrant", "ID:-1 TTL:20");
    for (int id = 1; id <= 2 * ETCD_LEASES_PER_LOAD + 1; id++) {
        etcd_start("Lease/LeaseGrant", "ID:%d TTL:10", id);
        if (id % 1000 == 0) etcd_wait_ms(10);
    }
    etcd_wait_ms(100);
    etcd_change_leader(false);

    const Etcdserverpb__LeaseTimeToLiveResponse *left = ETCD_DO("Lease/LeaseTimeToLive", "ID:-1");
    assert_in_range(left->ttl, 19, 20);
    etcd_wait_ms(9000);
    const Etcdserverpb__LeaseLeasesResponse *all = ETCD_DO("Lease/LeaseLeases", " ");
    assert_int_equal(2 * ETCD_LEASES_PER_LOAD + 2, all->n_leases);
    etcd_wait_ms(3000);
    assert_etcd("@1 leases{ID:-1}", "Lease/LeaseLeases", " ");
}
