/* The KV service: revisions, ranges, transactions, group commit and compaction. */
#include "etcd_fixture.h"

/* Leaves a=3(4,4,1) b=1(2,5,2) c=2(3,3,1). */
static void put_three_keys(void) {
    ETCD_DO("KV/Put", "key:b value:0");
    ETCD_DO("KV/Put", "key:c value:2");
    ETCD_DO("KV/Put", "key:a value:3");
    ETCD_DO("KV/Put", "key:b value:1");
}

ETCD_TEST("watches", 0, an_empty_key_space_is_at_revision_one_and_stores_nothing) {
    assert_etcd("@1", "KV/Range", "key:a");
    assert_etcd("@1", "KV/DeleteRange", "key:a");
    assert_int_equal(0, etcd_engine_rows());
}

ETCD_TEST("watches", 0, the_version_counts_puts_and_restarts_after_a_deletion) {
    assert_etcd("@2", "KV/Put", "key:a value:x prev_kv:1");
    assert_etcd("@3 prev_kv:a=x(2,2,1)", "KV/Put", "key:a value:y prev_kv:1");
    assert_etcd("@4 deleted:1 prev_kvs:a=y(2,3,2)", "KV/DeleteRange", "key:a prev_kv:1");
    assert_etcd("@5", "KV/Put", "key:a value:z");
    assert_etcd("@5 a=z(5,5,1) count:1", "KV/Range", "key:a");
    assert_etcd("@5", "KV/Range", "key:a revision:4");
    assert_etcd("@5 a=x(2,2,1) count:1", "KV/Range", "key:a revision:2 serializable:1");
    assert_etcd_error(ETCD_FUTURE_REVISION, "KV/Range", "key:a revision:6");
}

ETCD_TEST("watches", 0, ignore_value_keeps_the_value_of_an_existing_key) {
    assert_etcd_error(ETCD_KEY_NOT_FOUND, "KV/Put", "key:a ignore_value:1");
    ETCD_DO("KV/Put", "key:a value:x");
    ETCD_DO("KV/Put", "key:a ignore_value:1");
    assert_etcd("@3 a=x(2,3,2) count:1", "KV/Range", "key:a");
}

ETCD_TEST("watches", 0, a_range_counts_its_whole_interval_despite_limits_and_filters) {
    put_three_keys();
    assert_etcd("@5 a=3(4,4,1) b=1(2,5,2) count:2", "KV/Range", "key:a range_end:c limit:2");
    assert_etcd("@5", "KV/Range", "key:c range_end:a");
    assert_etcd("@5 count:2", "KV/Range", "key:b range_end:~ count_only:1");
    assert_etcd("@5 a=(4,4,1) more:1 count:3", "KV/Range", "key:~ range_end:~ limit:1 keys_only:1");
    assert_etcd("@5 b=1(2,5,2) count:3", "KV/Range", "key:a range_end:z min_mod_revision:5");
    assert_etcd("@5 c=2(3,3,1) count:3", "KV/Range", "key:a range_end:z max_mod_revision:3");
    assert_etcd("@5 c=2(3,3,1) count:3", "KV/Range",
                "key:a range_end:z min_create_revision:3 max_create_revision:3");
}

ETCD_TEST("watches", 0, a_range_is_sorted_before_it_is_limited) {
    put_three_keys();
    ETCD_DO("KV/Put", "key:d value:2");
    ETCD_DO("KV/Put", "key:e value:2");
    const char *first = "key:a range_end:z limit:1 sort_order";
    assert_etcd("@7 e=2(7,7,1) more:1 count:5", "KV/Range", "%s:DESCEND", first);
    assert_etcd("@7 c=2(3,3,1) more:1 count:5", "KV/Range", "%s:ASCEND sort_target:MOD", first);
    assert_etcd("@7 b=1(2,5,2) more:1 count:5", "KV/Range", "%s:ASCEND sort_target:CREATE", first);
    assert_etcd("@7 b=1(2,5,2) more:1 count:5", "KV/Range", "%s:DESCEND sort_target:VERSION",
                first);
    assert_etcd("@7 b=(2,5,2) more:1 count:5", "KV/Range",
                "%s:ASCEND sort_target:VALUE keys_only:1", first);
}

ETCD_TEST("watches", 0, pages_at_one_revision_count_the_remaining_keys_of_that_revision) {
    for (int i = 0; i < 5000; i++)
        etcd_start("KV/Put", "key:k%04d", i);
    etcd_wait_ms(100);
    assert_etcd("@5001 k0000=(2,2,1) more:1 count:5000", "KV/Range", "key:k range_end:l limit:1");
    assert_etcd("@5002 deleted:4900", "KV/DeleteRange", "key:k0100 range_end:l");
    struct counter *lane_runs =
        metrics_counter(etcd_fixture.metrics, "cairn_store_lane_evaluations_total", "");
    uint64_t before = lane_runs->value;
    assert_etcd("@5002 k0001=(3,3,1) more:1 count:4999", "KV/Range",
                "key:k0000~ range_end:l limit:1 revision:5001");
    assert_int_equal(before, lane_runs->value);
    assert_etcd("@5002 k0001=(3,3,1) more:1 count:99", "KV/Range",
                "key:k0000~ range_end:l limit:1 revision:5002");
}

ETCD_TEST("watches", 0, comparisons_see_zeros_but_no_value_for_an_absent_key) {
    assert_etcd("@1 succeeded:1", "KV/Txn", "compare{key:a target:CREATE create_revision:0}");
    assert_etcd("@1 succeeded:1", "KV/Txn", "compare{key:a result:LESS version:1}");
    assert_etcd("@1", "KV/Txn", "compare{key:a target:VALUE value:}");
    assert_etcd("@1", "KV/Txn", "compare{key:a target:VALUE result:NOT_EQUAL value:x}");
}

ETCD_TEST("watches", 0, a_comparison_of_an_interval_must_hold_for_every_key) {
    put_three_keys();
    const char *newer = "key:a range_end:z target:MOD result:GREATER mod_revision";
    assert_etcd("@5 succeeded:1", "KV/Txn", "compare{%s:2}", newer);
    assert_etcd("@5", "KV/Txn", "compare{%s:3}", newer);
}

ETCD_TEST("watches", 0, a_transaction_takes_one_revision_and_reads_its_own_writes) {
    put_three_keys();
    assert_etcd(
        "@6 succeeded:1 responses{response_put{@6}} responses{response_delete_range{@6 deleted:1}} "
        "responses{response_range{@6 a=3(4,4,1) a~=n(6,6,1) c=2(3,3,1) count:3}}",
        "KV/Txn",
        "success{request_put{key:a~ value:n}} success{request_delete_range{key:b}} "
        "success{request_range{key:a range_end:z}}");
}

ETCD_TEST("watches", 0, nested_comparisons_see_the_state_before_the_transaction) {
    ETCD_DO("KV/Txn",
            "success{request_put{key:a}} success{request_txn{compare{key:a version:0} "
            "success{request_put{key:b value:before}} failure{request_put{key:b value:after}}}}");
    assert_etcd("@2 b=before(2,2,1) count:1", "KV/Range", "key:b");
}

ETCD_TEST("watches", 0, of_competing_swaps_in_one_batch_only_the_first_succeeds) {
    const char *swap = "compare{key:a version:0} success{request_put{key:a value:x}}";
    solo_replicator_hold(etcd_fixture.solo->replicator, true);
    struct local_call *first = etcd_start("KV/Txn", "%s", swap);
    struct local_call *second = etcd_start("KV/Txn", "%s", swap);
    assert_received("", second);
    assert_int_equal(1, solo_replicator_held(etcd_fixture.solo->replicator));
    solo_replicator_hold(etcd_fixture.solo->replicator, false);
    assert_received("@2 succeeded:1 responses{response_put{@2}}", first);
    assert_received("@2", second);
}

ETCD_TEST("watches", 0, a_request_that_fails_halfway_leaves_nothing_in_its_batch) {
    etcd_start("KV/Put", "key:a value:x");
    struct local_call *failed =
        etcd_start("KV/Txn", "success{request_put{key:a value:y}} success{request_put{key:b}} "
                             "success{request_range{key:a revision:9}}");
    assert_etcd("@3 deleted:1 prev_kvs:a=x(2,2,1)", "KV/DeleteRange",
                "key:a range_end:z prev_kv:1");
    assert_received(etcd_error_text(ETCD_FUTURE_REVISION), failed);
}

ETCD_TEST("watches", 0, a_lost_batch_has_an_unknown_outcome_and_leaves_no_gap) {
    solo_replicator_hold(etcd_fixture.solo->replicator, true);
    struct local_call *lost = etcd_start("KV/Put", "key:a");
    etcd_wait_ms(1);
    etcd_change_leader(false);
    assert_received(etcd_error_text(ETCD_UNKNOWN_OUTCOME), lost);
    assert_etcd("@2", "KV/Put", "key:b");
}

ETCD_TEST("watches", 0, large_puts_are_spread_over_batches_in_order) {
    for (int i = 0; i < 6; i++)
        etcd_start("KV/Put", "key:a value:%s", etcd_repeat("x", 1000000));
    assert_etcd("@8", "KV/Put", "key:a value:last");
    assert_etcd("@8 a=last(2,8,7) count:1", "KV/Range", "key:a");
}

ETCD_TEST("watches", 0, compaction_keeps_its_own_revision_readable) {
    put_three_keys();
    assert_etcd_error(ETCD_FUTURE_REVISION, "KV/Compact", "revision:6");
    assert_etcd("@5", "KV/Compact", "revision:4 physical:1");
    assert_etcd("@5 b=0(2,2,1) count:1", "KV/Range", "key:b revision:4");
    assert_etcd("@5 b=1(2,5,2) count:1", "KV/Range", "key:b");
    assert_etcd_error(ETCD_COMPACTED, "KV/Range", "key:b revision:3");
    assert_etcd_error(ETCD_COMPACTED, "KV/Compact", "revision:4");
}

ETCD_TEST("watches", 0, the_next_leader_finishes_a_compaction) {
    for (int i = 0; i < 3000; i++)
        etcd_start("KV/Put", "key:k%d", i % 7);
    ETCD_DO("KV/DeleteRange", "key:k range_end:l");
    ETCD_DO("KV/Put", "key:a");
    ETCD_DO("KV/Compact", "revision:3003");
    etcd_change_leader(false);
    etcd_wait_ms(2000);
    assert_int_equal(3, etcd_engine_rows()); /* the state, the key and its event */
    const Etcdserverpb__StatusResponse *status = ETCD_DO("Maintenance/Status", " ");
    assert_int_equal(66, status->dbsize);
}

ETCD_TEST("watches", 0, invalid_requests_are_refused_with_their_reason) {
    assert_etcd_error(ETCD_EMPTY_KEY, "KV/Put", "value:x");
    assert_etcd_error(ETCD_VALUE_PROVIDED, "KV/Put", "key:a value:x ignore_value:1");
    assert_etcd_error(ETCD_LEASE_PROVIDED, "KV/Put", "key:a lease:1 ignore_lease:1");
    assert_etcd_error(ETCD_INVALID_SORT, "KV/Range", "key:a sort_order:7");
    assert_etcd_error(ETCD_KEY_TOO_LARGE, "KV/Put", "key:%s", etcd_repeat("k", 16001));
    assert_etcd_error(ETCD_REQUEST_TOO_LARGE, "KV/Put", "key:a value:%s",
                      etcd_repeat("x", ETCD_MAX_REQUEST_BYTES));
    assert_etcd_error(ETCD_TOO_MANY_OPS, "KV/Txn", "%s", etcd_repeat("compare{key:a}", 129));
    assert_etcd_error(ETCD_TOO_MANY_OPS, "KV/Txn", "%s%s", etcd_repeat("success{request_txn{", 32),
                      etcd_repeat("}}", 32));
    assert_etcd_error(ETCD_DUPLICATE_KEY, "KV/Txn",
                      "failure{request_put{key:b}} "
                      "failure{request_txn{success{request_delete_range{key:a range_end:c}}}}");
    assert_etcd("@2", "KV/Put", "key:%s", etcd_repeat("~", 16000));
}
