/* The quota, snapshots, size limits and mutated input. CAIRN_SEEDS=n runs n rounds of mutations. */
#include <stdlib.h>

#include "etcd_fixture.h"
#include "etcd_model.h"
#include "etcd_snapshot_format.h"

TEST("3", 0, the_quota_raises_an_alarm_that_refuses_puts_until_it_is_disarmed) {
    etcd_fixture.quota_bytes = 1000;
    etcd_fixture_open();
    ETCD_DO("KV/Put", "key:a value:%s", etcd_repeat("x", 600));
    assert_etcd_error(ETCD_NO_SPACE, "KV/Put", "key:a value:%s", etcd_repeat("x", 600));
    etcd_change_leader(false);
    assert_etcd("@2 alarms{memberID:1 alarm:NOSPACE}", "Maintenance/Alarm", "action:GET");
    assert_etcd_error(ETCD_NO_SPACE, "Lease/LeaseGrant", "TTL:5");
    assert_etcd("@3 deleted:1", "KV/DeleteRange", "key:a");
    ETCD_DO("KV/Compact", "revision:3");
    ETCD_DO("Maintenance/Defragment", " ");
    assert_etcd_error(ETCD_NO_SPACE, "KV/Put", "key:a");
    ETCD_DO("Maintenance/Alarm", "action:DEACTIVATE memberID:1 alarm:NOSPACE");
    assert_etcd("@4", "KV/Put", "key:a value:%s", etcd_repeat("x", 600));
    etcd_fixture_close();
}

static const struct replicator_ops *real_ops;

static void refuse_proposal(void *arg) {
    struct proposal *proposal = arg;
    proposal->done(proposal, STATUS_NO_SPACE, 0);
}

static void propose_on_full_disk(struct replicator *self, struct proposal *proposal) {
    static struct env_task task;
    if (proposal->makes_room) {
        real_ops->propose(self, proposal);
        return;
    }
    proposal->refusal = STATUS_NO_SPACE;
    task = (struct env_task){.callback = refuse_proposal, .arg = proposal};
    env_post(sim_env(etcd_fixture.sim, 1), &task);
}

ETCD_TEST("3", 0, a_full_disk_refuses_the_puts_of_a_batch_but_not_its_deletions) {
    ETCD_DO("KV/Put", "key:a");
    struct replicator *replicator = solo_replicator_replicator(etcd_fixture.solo->replicator);
    real_ops = replicator->ops;
    struct replicator_ops full = *real_ops;
    full.propose = propose_on_full_disk;
    replicator->ops = &full;
    struct local_call *put = etcd_start("KV/Put", "key:b");
    assert_etcd("@3 deleted:1", "KV/DeleteRange", "key:a range_end:z");
    assert_received(etcd_error_text(ETCD_NO_SPACE), put);
    replicator->ops = real_ops;
    assert_etcd("@4", "KV/Put", "key:b");
}

ETCD_TEST("3", 0, an_oversized_revision_cancels_only_the_watchers_that_need_all_of_it) {
    TEST_LIMIT(60000);
    const char *value = etcd_repeat("x", 1500000);
    for (int i = 0; i < 34; i++)
        ETCD_DO("KV/Put", "key:k%d value:%s", i, value);
    assert_etcd_error(ETCD_RESPONSE_TOO_LARGE, "KV/Range", "key:k range_end:l");
    struct local_call *all =
        etcd_start("Watch/Watch", "create_request{key:k range_end:l prev_kv:1}");
    struct local_call *one = etcd_start("Watch/Watch", "create_request{key:k7}");
    assert_received("@35 created:1", one);
    assert_etcd("@36 deleted:34", "KV/DeleteRange", "key:k range_end:l");
    assert_received("@36 events{type:DELETE k7=(0,36,0)}", one);
    assert_non_null(strstr(etcd_received(all), "canceled:1 compact_revision:37"));
}

/* ---- snapshots ------------------------------------------------------------------------------ */

static void note_error(void *arg, const struct store_result *result) {
    if (result->status != STATUS_OK) assert_status(STATUS_INVALID, result->status);
    *(enum etcd_error *)arg =
        result->status == STATUS_OK ? etcd_reply_parse(result->reply).error : ETCD_MALFORMED;
}

static bool is_answered(void *error) { return *(enum etcd_error *)error != ETCD_ERROR_COUNT; }

static enum etcd_error execute(uint32_t command, struct buf *payload) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    enum etcd_error error = ETCD_ERROR_COUNT;
    store_execute(etcd_fixture.solo->store, command, buf_slice(payload), &request, note_error,
                  &error);
    assert_true(is_answered(&error) ||
                sim_run_until(etcd_fixture.sim, is_answered, &error, 5 * NS_PER_S));
    buf_deinit(payload);
    return error;
}

static enum etcd_error restore(const struct buf *file, size_t max_pages) {
    struct etcd_snapshot_reader reader;
    assert_ok(etcd_snapshot_open(buf_slice(file), &reader, NULL), NULL);
    for (size_t i = 0; i < max_pages; i++) {
        Cairn__EtcdRestoreRequest request;
        struct buf payload = BUF_INIT;
        assert_ok(etcd_snapshot_next(&reader, &etcd_fixture.arena, &request, NULL), NULL);
        put_u8(&payload, ETCD_OP_RESTORE);
        rpc_pack(&payload, &request.base);
        enum etcd_error error = execute(ETCD_COMMAND_ENQUEUE, &payload);
        if (error != ETCD_OK || !request.page->more) return error;
    }
    return ETCD_OK;
}

static struct buf snapshot_file(struct local_call *call) {
    struct buf file = BUF_INIT;
    etcd_response(call);
    for (Etcdserverpb__SnapshotResponse *chunk; (chunk = local_call_take(call)) != NULL;)
        buf_append_slice(&file, rpc_slice(chunk->blob));
    return file;
}

ETCD_TEST("3", 0, a_snapshot_restores_one_revision_even_if_the_restore_is_interrupted) {
    ETCD_DO("Lease/LeaseGrant", "ID:7 TTL:5");
    ETCD_DO("KV/Put", "key:z value:x lease:7");
    for (int i = 0; i < 5; i++)
        ETCD_DO("KV/Put", "key:k%d value:%s", i, etcd_repeat("x", 600000));
    struct local_call *call = etcd_start("Maintenance/Snapshot", " ");
    local_call_stall(call, true);
    ETCD_DO("Lease/LeaseRevoke", "ID:7");
    etcd_wait_ms(100);
    assert_int_equal(1, call->response_count);
    local_call_stall(call, false);
    struct buf file = snapshot_file(call);
    assert_int_equal(ETCD_NOT_EMPTY, restore(&file, SIZE_MAX));

    etcd_fixture_close();
    etcd_fixture_open();
    assert_int_equal(ETCD_OK, restore(&file, 2));
    etcd_change_leader(false);
    etcd_wait_ms(9000);
    assert_etcd_error(ETCD_RESTORING, "KV/Range", "key:z");
    assert_int_equal(ETCD_OK, restore(&file, SIZE_MAX));
    assert_etcd("@1000000007 z=x(2,2,1,7) count:1", "KV/Range", "key:z");
    assert_etcd_error(ETCD_COMPACTED, "KV/Range", "key:z revision:8");
    etcd_wait_ms(5100);
    assert_etcd("@1000000008 count:5", "KV/Range", "key:a range_end:~ count_only:1");
    assert_received("@1000000008 created:1 | @1000000008 events{type:DELETE z=(0,1000000008,0)}",
                    etcd_start("Watch/Watch", "create_request{key:z start_revision:1000000007}"));
    buf_deinit(&file);
}

ETCD_TEST("3", 0, every_truncation_and_every_changed_byte_of_a_snapshot_is_detected) {
    ETCD_DO("KV/Put", "key:a value:%s", etcd_repeat("x", 600));
    struct buf file = snapshot_file(etcd_start("Maintenance/Snapshot", " "));
    struct etcd_snapshot_reader reader;
    assert_int_equal(32, file.len % 512);
    for (size_t i = 0; i < file.len; i++) {
        assert_true(etcd_snapshot_open(slice_of(file.data, i), &reader, NULL) != STATUS_OK);
        file.data[i] ^= 1;
        assert_true(etcd_snapshot_open(buf_slice(&file), &reader, NULL) != STATUS_OK);
        file.data[i] ^= 1;
    }
    buf_deinit(&file);
}

/* ---- mutated requests ----------------------------------------------------------------------- */

static struct buf mutated_request(struct prng *prng) {
    static const struct {
        enum etcd_op op;
        const char *text;
    } samples[] = {
        {ETCD_OP_PUT, "key:b value:x prev_kv:1"},
        {ETCD_OP_PUT, "key:c lease:7"},
        {ETCD_OP_GRANT, "ID:7 TTL:2"},
        {ETCD_OP_REVOKE, "ID:7"},
        {ETCD_OP_COMPACT, "revision:9 physical:1"},
        {ETCD_OP_RANGE, "key:a range_end:z limit:2 revision:-5 sort_order:DESCEND sort_target:MOD"},
        {ETCD_OP_EVENTS, "start_revision:9 key:a range_end:~ prev_kv:1"},
        {ETCD_OP_EXPORT_KEYS, "revision:9 after_key:a"},
        {ETCD_OP_TXN, "compare{key:b version:1} success{request_delete_range{key:a range_end:e}} "
                      "failure{request_txn{success{request_put{key:d}} success{request_range{key:a "
                      "range_end:~}}}}"},
    };
    size_t i = prng_below(prng, ARRAY_LEN(samples));
    const ProtobufCMessage *empty = etcd_request_new(samples[i].op, &etcd_fixture.arena).message;
    struct buf payload = BUF_INIT;
    put_u8(&payload, (uint8_t)samples[i].op);
    rpc_pack(&payload, etcd_parse(empty->descriptor, samples[i].text));
    for (uint64_t n = prng_below(prng, 3); n > 0; n--) {
        size_t at = prng_below(prng, payload.len);
        payload.data[at] ^= (uint8_t)(1U << prng_below(prng, 8));
    }
    if (prng_below(prng, 16) == 0) payload.len = prng_below(prng, payload.len);
    return payload;
}

/* Removing everything must leave exactly the last key: no row or counted byte has leaked. */
static void assert_nothing_leaked(void) {
    const Etcdserverpb__LeaseLeasesResponse *list = ETCD_DO("Lease/LeaseLeases", " ");
    for (size_t i = 0; i < list->n_leases; i++)
        etcd_start("Lease/LeaseRevoke", "ID:%lld", (long long)list->leases[i]->id);
    ETCD_DO("KV/DeleteRange", "key:~ range_end:~");
    const Etcdserverpb__PutResponse *put = ETCD_DO("KV/Put", "key:a");
    ETCD_DO("KV/Compact", "revision:%lld physical:1", (long long)put->header->revision);
    const Etcdserverpb__StatusResponse *status = ETCD_DO("Maintenance/Status", " ");
    assert_int_equal(etcd_version_bytes(1, 0), status->dbsize);
    assert_int_equal(3, etcd_engine_rows());
}

TEST("3", 0, mutated_requests_are_answered_and_keep_the_key_space_consistent) {
    const char *seeds = getenv("CAIRN_SEEDS");
    for (uint64_t seed = seeds != NULL ? strtoull(seeds, NULL, 10) : 20; seed > 0; seed--) {
        struct prng prng;
        prng_seed(&prng, seed);
        printf("seed %llu\n", (unsigned long long)seed);
        etcd_fixture.would_block_percent = 10;
        etcd_fixture_open();
        for (int i = 0; i < 500; i++) {
            struct buf payload = mutated_request(&prng);
            uint32_t command = prng_below(&prng, 4) > 0 ? ETCD_COMMAND_ENQUEUE : ETCD_COMMAND_READ;
            assert_true(execute(command, &payload) != ETCD_INTERNAL);
        }
        assert_nothing_leaked();
        etcd_fixture_close();
    }
}
