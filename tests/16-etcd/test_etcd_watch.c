/* The Watch service. */
#include "etcd_fixture.h"

static struct local_call *open_watch(const char *options) {
    struct local_call *watch = etcd_start("Watch/Watch", "create_request{%s}", options);
    etcd_wait_ms(10);
    const Etcdserverpb__WatchResponse *response = local_call_take(watch);
    assert_true(response != NULL && response->created && !response->canceled);
    return watch;
}

ETCD_TEST("watches", 0, a_watch_from_now_sees_only_later_changes_to_its_keys) {
    ETCD_DO("KV/Put", "key:a value:x");
    struct local_call *watch = open_watch("key:a prev_kv:1");
    ETCD_DO("KV/Put", "key:ab");
    assert_received("", watch);
    ETCD_DO("KV/Put", "key:a value:y");
    assert_received("@4 events{a=y(2,4,2) prev_kv:a=x(2,2,1)}", watch);
    ETCD_DO("KV/DeleteRange", "key:a range_end:b");
    assert_received("@5 events{type:DELETE a=(0,5,0) prev_kv:a=y(2,4,2)}", watch);
}

ETCD_TEST("watches", 0, a_watch_from_the_past_replays_history_and_then_follows) {
    ETCD_DO("KV/Put", "key:a");
    ETCD_DO("KV/Txn", "success{request_put{key:c}} success{request_put{key:b}}");
    struct local_call *watch = open_watch("key:a range_end:~ start_revision:3");
    assert_received("@3 events{c=(3,3,1)} events{b=(3,3,1)}", watch);
    ETCD_DO("KV/Put", "key:a");
    assert_received("@4 events{a=(2,4,2)}", watch);
}

ETCD_TEST("watches", 0, a_watch_from_the_future_gets_neither_events_nor_progress_before_it) {
    struct local_call *watch = open_watch("key:a start_revision:5");
    etcd_send(watch, "progress_request{}");
    for (int i = 0; i < 2; i++) {
        ETCD_DO("KV/Put", "key:a");
        assert_received("", watch);
    }
    ETCD_DO("KV/Put", "key:a");
    assert_received("@4 watch_id:-1", watch);
    ETCD_DO("KV/Put", "key:a");
    assert_received("@5 events{a=(2,5,4)}", watch);
}

ETCD_TEST("watches", 0, filters_drop_puts_or_deletions) {
    struct local_call *deletions = open_watch("key:a filters:NOPUT");
    struct local_call *updates = open_watch("key:a filters:NODELETE");
    etcd_start("KV/Put", "key:a");
    ETCD_DO("KV/DeleteRange", "key:a");
    assert_received("@3 events{type:DELETE a=(0,3,0)}", deletions);
    assert_received("@3 events{a=(2,2,1)}", updates);
}

ETCD_TEST("watches", 0, watchers_of_a_stream_are_created_and_cancelled_in_order) {
    struct local_call *watch = open_watch("key:a watch_id:1");
    etcd_send(watch, "create_request{key:b}");
    etcd_send(watch, "create_request{key:a}");
    etcd_send(watch, "cancel_request{watch_id:1}");
    assert_received("@1 created:1 | @1 watch_id:2 created:1 | @1 watch_id:1 canceled:1", watch);
    etcd_send(watch, "create_request{key:b range_end:a}");
    assert_received(
        "@1 watch_id:-1 created:1 canceled:1 cancel_reason:mvcc: watcher range is empty", watch);
    etcd_send(watch, "create_request{key:b watch_id:2}");
    assert_non_null(strstr(etcd_received(watch), "duplicate watch ID"));
    ETCD_DO("KV/Put", "key:a");
    assert_received("@2 watch_id:2 events{a=(2,2,1)}", watch);
}

ETCD_TEST("watches", 0, a_watch_can_start_at_the_compacted_revision_but_not_below) {
    ETCD_DO("KV/Put", "key:a");
    ETCD_DO("KV/DeleteRange", "key:a");
    ETCD_DO("KV/Compact", "revision:3");
    assert_received("@3 canceled:1 compact_revision:3", open_watch("key:a start_revision:2"));
    etcd_wait_ms(2000);
    assert_received("@3 events{type:DELETE a=(0,3,0)}",
                    open_watch("key:a start_revision:3 prev_kv:1"));
}

ETCD_TEST("watches", 0, a_compaction_in_the_same_batch_does_not_cancel_a_synced_watcher) {
    struct local_call *watch = open_watch("key:a");
    etcd_start("KV/Put", "key:a");
    etcd_start("KV/Put", "key:a");
    ETCD_DO("KV/Compact", "revision:3");
    assert_received("@3 events{a=(2,2,1)} events{a=(2,3,2)}", watch);
}

static void assert_revisions(struct local_call *watch, int64_t first, int64_t last) {
    int64_t next_revision = first;
    etcd_wait_ms(500);
    for (Etcdserverpb__WatchResponse *response; (response = local_call_take(watch)) != NULL;) {
        if (response->n_events == 0)
            assert_int_equal(next_revision - 1, response->header->revision);
        for (size_t i = 0; i < response->n_events; i++, next_revision++)
            assert_int_equal(next_revision, response->events[i]->kv->mod_revision);
    }
    assert_int_equal(last + 1, next_revision);
}

ETCD_TEST("watches", 0, a_stalled_watcher_delays_nobody_and_misses_nothing) {
    struct local_call *stalled = open_watch("key:a"), *reading = open_watch("key:a");
    local_call_stall(stalled, true);
    for (int i = 0; i < 4000; i++)
        etcd_start("KV/Put", "key:a");
    assert_revisions(reading, 2, 4001);
    assert_received("", stalled);
    local_call_stall(stalled, false);
    etcd_send(stalled, "progress_request{}");
    for (int i = 0; i < 10; i++)
        ETCD_DO("KV/Put", "key:a");
    assert_revisions(stalled, 2, 4011);
}

ETCD_TEST("watches", 0, a_stalled_watcher_that_is_overtaken_by_compaction_is_cancelled) {
    struct local_call *watch = open_watch("key:a");
    local_call_stall(watch, true);
    ETCD_DO("KV/Put", "key:a");
    ETCD_DO("KV/Put", "key:a");
    ETCD_DO("KV/Compact", "revision:3 physical:1");
    local_call_stall(watch, false);
    assert_received("@3 canceled:1 compact_revision:3", watch);
}

ETCD_TEST("watches", 0, an_idle_watcher_is_notified_of_progress_if_it_asked) {
    struct local_call *asked = open_watch("key:a progress_notify:1"), *other = open_watch("key:a");
    ETCD_DO("KV/Put", "key:b");
    etcd_wait_ms(5100);
    assert_received("@2", asked);
    assert_received("", other);
}

ETCD_TEST("watches", 0, a_watch_survives_a_change_of_leader_unless_it_requires_one) {
    struct local_call *watch = open_watch("key:a"), *strict = open_watch("key:b");
    strict->requires_leader = true;
    solo_replicator_hold(etcd_fixture.solo->replicator, true);
    etcd_start("KV/Put", "key:a");
    etcd_wait_ms(1);
    etcd_change_leader(true);
    ETCD_DO("KV/Put", "key:a");
    assert_revisions(watch, 2, 3);
    assert_received(etcd_error_text(ETCD_NO_LEADER), strict);
}

ETCD_TEST("watches", 0, a_revision_is_divided_only_if_fragments_were_requested) {
    for (int i = 0; i < 3; i++)
        ETCD_DO("KV/Put", "key:k%d value:%s", i, etcd_repeat("x", 700000));
    struct local_call *whole = open_watch("key:k range_end:l prev_kv:1");
    struct local_call *divided = open_watch("key:k range_end:l prev_kv:1 fragment:1");
    ETCD_DO("KV/DeleteRange", "key:k range_end:l");
    etcd_wait_ms(10);
    const Etcdserverpb__WatchResponse *response = local_call_take(whole);
    assert_true(response != NULL && response->n_events == 3 && !response->fragment);
    response = local_call_take(divided);
    assert_true(response != NULL && response->n_events == 2 && response->fragment);
    response = local_call_take(divided);
    assert_true(response != NULL && response->n_events == 1 && !response->fragment);
}
