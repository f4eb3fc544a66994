/* test_sim_follower_reads.c - closed timestamps and follower reads in whole clusters. */
#include <stdio.h>

#include "chaos.h"
#include "cli_key.h"
#include "closed_core.h"
#include "codec.h"
#include "harness.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "range_move.h"
#include "region_world.h"

#define STALE_TOTAL "SELECT sum(balance) FROM bank AS OF SYSTEM TIME follower_read_timestamp()"
#define FIRST_ROW "/101/1/0"
enum { ACCOUNTS = 8, LOCAL_MS = ROUND_TRIP_MS / 4 };

static struct region_world *open_bank(struct region_world *world) {
    TEST_LIMIT(120000);
    regions_start(world);
    regions_expect(world, EU,
                   "CREATE TABLE bank (id int PRIMARY KEY, balance int);"
                   "INSERT INTO bank SELECT i, 100 FROM generate_series(0, 7) i",
                   "");
    sim_run(world->sim, 20 * NS_PER_S);
    regions_expect(world, ASIA, STALE_TOTAL, "800\n");
    sim_run(world->sim, 2 * NS_PER_S);
    return world;
}

static enum sim_outcome run_in_asia(struct region_world *world, const char *sql) {
    return sim_client_run(&world->client, world->machines[ASIA], sql, 5 * NS_PER_S);
}

TEST("1", 0, reads_stay_local_while_in_demand_and_the_range_sleeps_afterwards) {
    struct region_world *world = open_bank(regions_prepare(1, 3));
    for (int i = 0; i < 30; i++) {
        assert_in_range(regions_expect(world, ASIA, STALE_TOTAL, "800\n"), 0, LOCAL_MS);
        sim_run(world->sim, 4300 * NS_PER_MS);
    }
    sim_run(world->sim, CLOSE_DEMAND_NS);
    uint64_t published = regions_count(world, "cairn_closed_timestamps_total");
    int asleep = 0;
    for (int i = 0; i < 60; i++) {
        sim_run(world->sim, NS_PER_S);
        asleep += replica_raft_status(regions_replica(world, EU, FIRST_ROW)->replica).asleep;
    }
    assert_in_range(asleep, 30, 60);
    assert_int_equal(published, regions_count(world, "cairn_closed_timestamps_total"));
    regions_free(world);
}

TEST("1", 0, an_ordinary_role_reads_locally_and_loses_access_within_a_second) {
    struct region_world *world = open_bank(regions_prepare(1, 3));
    struct sim_client administrator;
    sim_client_init(&administrator, &world->cluster);
    sim_client_surely(&administrator, "CREATE ROLE app; GRANT SELECT ON bank TO app");
    regions_expect(world, ASIA, "SET ROLE app", "");
    assert_int_equal(SIM_FAILED, run_in_asia(world, STALE_TOTAL)); /* its time precedes the GRANT */
    sim_run(world->sim, 5 * NS_PER_S);
    regions_expect(world, ASIA, STALE_TOTAL, "800\n");
    for (int i = 0; i < 10; i++) {
        sim_run(world->sim, 1300 * NS_PER_MS);
        assert_in_range(regions_expect(world, ASIA, STALE_TOTAL, "800\n"), 0, LOCAL_MS);
    }
    sim_client_surely(&administrator, "REVOKE SELECT ON bank FROM app");
    sim_run(world->sim, NS_PER_S);
    assert_int_equal(SIM_FAILED, run_in_asia(world, STALE_TOTAL));
    assert_string_equal("42501", world->client.sqlstate);
    sim_client_deinit(&administrator);
    regions_free(world);
}

TEST("1", 0, a_partitioned_region_serves_what_is_closed_and_nothing_newer) {
    struct region_world *world = open_bank(regions_prepare(1, 9));
    regions_isolate(world, ASIA);
    regions_expect(world, ASIA, "BEGIN AS OF SYSTEM TIME follower_read_timestamp()", "");
    sim_run(world->sim, 8 * NS_PER_S);
    regions_expect(world, ASIA, "SELECT sum(balance) FROM bank", "800\n");
    regions_expect(world, ASIA, "COMMIT", "");
    regions_expect(world, EU, "UPDATE bank SET balance = 0", "");
    sim_run(world->sim, 5 * NS_PER_S);
    assert_int_not_equal(SIM_OK, run_in_asia(world, STALE_TOTAL));
    regions_mend(world);
    sim_run(world->sim, 5 * NS_PER_S);
    regions_expect(world, ASIA, STALE_TOTAL, "0\n");
    regions_free(world);
}

TEST("1", 0, a_follower_reads_a_dropped_table_in_the_past_and_nothing_in_the_future) {
    struct region_world *world = open_bank(regions_prepare(1, 3));
    assert_int_equal(SIM_FAILED,
                     run_in_asia(world, "SELECT * FROM bank AS OF SYSTEM TIME '2090-01-01'"));
    regions_expect(world, ASIA, "DROP TABLE bank", "");
    assert_in_range(regions_expect(world, ASIA, STALE_TOTAL, "800\n"), 0, LOCAL_MS);
    sim_run(world->sim, 5 * NS_PER_S);
    assert_int_equal(SIM_FAILED, run_in_asia(world, STALE_TOTAL));
    assert_string_equal("42P01", world->client.sqlstate);
    regions_free(world);
}

/* ---- reads at single replicas --------------------------------------------------------------- */

struct probe {
    char key[16];
    hlc_timestamp at;
    enum status status;
    uint64_t checksum;
};

static void on_probed(void *arg, const struct store_result *result) {
    struct probe *probe = arg;
    probe->status = result->status;
    probe->checksum = checksum64(result->reply, 0);
}

static void start_probe(struct store *store, struct probe *probe) {
    struct buf key = BUF_INIT, payload = BUF_INIT;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    assert_ok(cli_key_parse(probe->key, &key, NULL), NULL);
    ProtobufCBinaryData bytes = rpc_bytes(buf_slice(&key));
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.keys = &bytes;
    get.n_keys = 1;
    get.read_timestamp = probe->at;
    rpc_pack(&payload, &get.base);
    probe->status = STATUS_WOULD_BLOCK;
    store_execute(store, MVCC_GET, buf_slice(&payload), &request, on_probed, probe);
    buf_deinit(&key);
    buf_deinit(&payload);
}

static bool probe_is_done(void *arg) { return ((struct probe *)arg)->status != STATUS_WOULD_BLOCK; }

static enum status run_probe(struct region_world *world, size_t node, struct probe *probe) {
    const struct local_range *range = regions_replica(world, node, probe->key);
    if (!range) return STATUS_NOT_FOUND;
    start_probe(range->store, probe);
    assert_true(probe_is_done(probe) ||
                sim_run_until(world->sim, probe_is_done, probe, 10 * NS_PER_S));
    return probe->status;
}

static struct probe probe_at_closed(const struct region_world *world) {
    return (struct probe){
        .key = FIRST_ROW,
        .at = store_closed_timestamp(regions_replica(world, ASIA, FIRST_ROW)->store)};
}

TEST("1", 0, a_follower_refuses_reads_above_its_closed_timestamp_while_frozen_and_once_collected) {
    struct region_world *world = regions_prepare(1, 3);
    for (size_t i = 1; i <= 3; i++)
        world->cluster.options[i].retention_ns = 10 * NS_PER_S;
    struct probe probe = probe_at_closed(open_bank(world)), above = probe;
    struct store *store = regions_replica(world, ASIA, FIRST_ROW)->store;
    above.at++;
    assert_status(STATUS_NOT_LEADER, run_probe(world, ASIA, &above));
    store_set_frozen(store, true);
    assert_status(STATUS_NOT_LEADER, run_probe(world, ASIA, &probe));
    store_set_frozen(store, false);
    assert_status(STATUS_OK, run_probe(world, ASIA, &probe));
    regions_expect(world, EU, "UPDATE bank SET balance = 0", "");
    sim_run(world->sim, 60 * NS_PER_S);
    assert_status(STATUS_CONFLICT, run_probe(world, ASIA, &probe));
    regions_free(world);
}

static bool asia_installs(void *world) {
    return !replica_is_readable(regions_replica(world, ASIA, FIRST_ROW)->replica);
}

TEST("1", 0, a_follower_refuses_reads_while_it_installs_a_snapshot) {
    struct region_world *world = regions_prepare(1, 3);
    for (size_t i = 1; i <= 3; i++)
        world->cluster.options[i].keep_log_bytes = 1;
    struct probe before = probe_at_closed(open_bank(world)), after = before;
    assert_status(STATUS_OK, run_probe(world, ASIA, &before));
    regions_isolate(world, ASIA);
    sim_run(world->sim, 8 * NS_PER_S);
    regions_expect(world, EU, "INSERT INTO bank SELECT i, 0 FROM generate_series(8, 9000) i", "");
    sim_run(world->sim, 5 * NS_PER_S);
    regions_mend(world);
    assert_true(sim_run_until(world->sim, asia_installs, world, 30 * NS_PER_S));
    assert_status(STATUS_NOT_LEADER, run_probe(world, ASIA, &after));
    sim_run(world->sim, NS_PER_S);
    assert_status(STATUS_OK, run_probe(world, ASIA, &after));
    assert_int_equal(before.checksum, after.checksum);
    regions_free(world);
}

/* ---- a campaign ----------------------------------------------------------------------------- */

enum { NODE_COUNT = 6, CLIENT_COUNT = 6, PROBES_MAX = 20000 };

struct bank_run {
    struct region_world *world;
    struct sim_client clients[CLIENT_COUNT]; /* the first three read, the others transfer */
    hlc_timestamp probed[NODE_COUNT][ACCOUNTS];
    struct probe probes[PROBES_MAX];
    size_t probe_count, totals, transfers;
};

/* Each replica is read at exactly its closed timestamp, as soon as that changes. */
static void probe_replicas(struct bank_run *run) {
    for (int account = 0; account < ACCOUNTS; account++) {
        struct probe probe = {0};
        snprintf(probe.key, sizeof(probe.key), "/101/1/%d", account);
        for (size_t node = 0; node < NODE_COUNT; node++) {
            const struct local_range *range = regions_replica(run->world, node, probe.key);
            probe.at = range ? store_closed_timestamp(range->store) : 0;
            if (probe.at == 0 || probe.at == run->probed[node][account]) continue;
            assert_true(run->probe_count < PROBES_MAX);
            run->probed[node][account] = probe.at;
            run->probes[run->probe_count] = probe;
            start_probe(range->store, &run->probes[run->probe_count++]);
        }
    }
}

static void advance_client(struct bank_run *run, size_t i, bool is_first) {
    struct prng *prng = sim_prng(run->world->sim);
    enum sim_outcome outcome = is_first ? SIM_REFUSED : sim_client_look(&run->clients[i]);
    char sql[160] = STALE_TOTAL;
    if (outcome == SIM_RUNNING) return;
    if (i >= REGIONS) {
        int from = (int)prng_below(prng, ACCOUNTS);
        run->transfers += outcome == SIM_OK;
        snprintf(sql, sizeof(sql),
                 "UPDATE bank SET balance = balance + CASE id WHEN %d THEN -1 ELSE 1 END WHERE id "
                 "IN (%d, %d)",
                 from, from, (from + 3) % ACCOUNTS);
    } else if (outcome == SIM_OK) {
        assert_slice_equal(SLICE_LITERAL("800\n"), buf_slice(&run->clients[i].rows));
        run->totals++;
    }
    sim_client_start(&run->clients[i], run->world->machines[i], sql, 5 * NS_PER_S);
}

static void ignore_outcome(void *arg, enum status status, const struct error *error) {
    (void)arg, (void)status, (void)error;
}

/* Transfers, merges or moves the key's range. Any of them may be refused. */
static void change_range(struct region_world *world, const char *key, uint64_t choice) {
    struct prng *prng = sim_prng(world->sim);
    struct request request = request_init(REQUEST_NO_DEADLINE);
    for (size_t node = 0; node < NODE_COUNT; node++) {
        const struct local_range *range = regions_replica(world, node, key);
        if (!range || !store_leads(range->store, NULL)) continue;
        struct ranges *ranges = regions_node(world, node)->ranges;
        const struct local_range *right = ranges_find_key(ranges, range->descriptor->end);
        uint64_t member = range->descriptor->replicas[prng_below(prng, 3)].node_id;
        struct range_move move = {range->id, world->machines[prng_below(prng, NODE_COUNT)], member,
                                  3, false};
        if (choice == 0)
            ignore_outcome(NULL, replica_hand_over(range->replica, member), NULL);
        else if (choice == 1)
            range_move_start(ranges, move, &request, ignore_outcome, NULL);
        else if (right)
            range_merge_start(ranges, (struct range_merge){range->id, right->id, true}, &request,
                              ignore_outcome, NULL);
    }
}

static void inject_fault(struct region_world *world) {
    struct prng *prng = sim_prng(world->sim);
    uint64_t choice = prng_below(prng, 8);
    char key[16];
    snprintf(key, sizeof(key), "/101/1/%d", (int)prng_below(prng, ACCOUNTS));
    regions_mend(world);
    if (choice < 4)
        change_range(world, key, choice);
    else if (choice < 6)
        sim_cluster_split(&world->cluster, 1, key);
    else if (choice == 6)
        regions_crash(world, prng_below(prng, REGIONS));
    else
        regions_isolate(world, prng_below(prng, REGIONS));
}

/* No version may have appeared at or below a timestamp after it was closed. */
static void repeat_probes(struct bank_run *run) {
    size_t compared = 0;
    for (size_t i = 0; i < run->probe_count; i++) {
        struct probe again = run->probes[i];
        if (again.status != STATUS_OK) continue;
        size_t node = 0;
        while (run_probe(run->world, node, &again) != STATUS_OK)
            assert_true(++node < NODE_COUNT);
        if (again.checksum != run->probes[i].checksum)
            fail_msg("seed %d: %s has changed below a closed timestamp",
                     (int)run->world->cluster.seed, again.key);
        compared++;
    }
    assert_true(compared > 100 && run->totals > 10 && run->transfers > 5);
}

static void bank_history(uint64_t seed) {
    struct bank_run *run = MEM_NEW(struct bank_run);
    struct region_world *world = regions_prepare(seed, NODE_COUNT);
    for (size_t i = 0; i < NODE_COUNT; i++) {
        struct cairn_node_options *options = &world->cluster.options[world->machines[i]];
        options->writes_per_turn = seed % 2;
        options->engine_would_block_percent = 10;
    }
    run->world = open_bank(world);
    for (size_t i = 0; i < CLIENT_COUNT; i++)
        sim_client_init(&run->clients[i], &world->cluster);
    for (int tick = 0; tick < 4000; tick++) {
        for (size_t i = 0; tick % 10 == 0 && i < CLIENT_COUNT; i++)
            advance_client(run, i, tick == 0);
        if (tick % 160 == 159) inject_fault(world);
        probe_replicas(run);
        sim_run(world->sim, 20 * NS_PER_MS);
    }
    regions_mend(world);
    sim_run(world->sim, 20 * NS_PER_S);
    sim_cluster_check(&world->cluster);
    repeat_probes(run);
    for (size_t i = 0; i < CLIENT_COUNT; i++)
        sim_client_deinit(&run->clients[i]);
    regions_free(world);
    mem_free(run);
}

TEST("1", 0, closed_timestamps_hold_through_failovers_splits_merges_and_moves) {
    for_each_seed(1, bank_history);
}
