/* `cairn check` on simulated clusters, and nodes with a damaged block. CAIRN_SEED=n replays one
 * history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>

#include "campaign.h"
#include "chaos.h"
#include "cluster_check.h"
#include "co.h"
#include "harness.h"
#include "mem.h"
#include "range_checksum.h"
#include "sim_checker.h"
#include "sql_check_service.h"

enum { WORKERS = 6 };

static bool is_set(void *flag) { return *(bool *)flag; }

static void assert_finding(const struct checker *checker, const char *text) {
    if (!strstr(checker->findings, text))
        fail_msg("\"%s\" is not among:\n%s", text, checker->findings);
}

static void run_sql(struct sim_cluster *cluster, const char *sql) {
    struct sim_client client;
    sim_client_init(&client, cluster);
    sim_client_surely(&client, sql);
    sim_client_deinit(&client);
}

/* ---- healthy clusters ----------------------------------------------------------------------- */

static void check_under_load(uint64_t seed, bool with_faults) {
    struct chaos chaos = {0};
    struct checker checker;
    size_t replicas = 0;
    chaos_prepare(&chaos, seed);
    campaign_cut_tables(&chaos.cluster);
    for (uint64_t node = 1; node <= NODES; node++) {
        chaos.cluster.options[node].range_size_bytes = 1024;
        chaos.cluster.options[node].retention_ns = 3 * NS_PER_S;
    }
    sim_cluster_form(&chaos.cluster);
    chaos_join(&chaos);
    struct campaign *campaign = campaign_new(&chaos.cluster, WORKERS);
    run_sql(&chaos.cluster, "CREATE INDEX ON accounts (v)");
    run_sql(&chaos.cluster, "CREATE UNIQUE INDEX ON t (upper(v)) WHERE id % 3 > 0");
    campaign_run(campaign, 2 * NS_PER_S, true);
    for (int round = 0, step = 0; round < 3; round++) {
        start_check(&checker, &chaos.cluster);
        for (; !checker.done; step++) {
            campaign_run(campaign, 100 * NS_PER_MS, true);
            chaos_transfer(&chaos);
            chaos_merge(&chaos);
            if (step % 4 == 0) chaos_move(&chaos);
            if (with_faults && step % 4 == 3) chaos_fault(&chaos);
        }
        finish_check(&checker);
        chaos_check_alive(&chaos);
        for (size_t kind = 0; kind < CHECK_FINDING_KINDS; kind++)
            if (checker.totals.findings[kind] > 0 && !(with_faults && kind == CHECK_UNCHECKED))
                fail_msg("false alarm:\n%s", checker.findings);
        if (!with_faults) assert_int_equal(2, checker.totals.indexes);
        replicas += checker.totals.replicas;
        sim_heal(chaos.cluster.sim);
        chaos_restart_all(&chaos);
        campaign_run(campaign, 500 * NS_PER_MS, true);
    }
    printf("%zu replicas compared; %d merges, %d moves, %d crashes\n", replicas, chaos.merges,
           chaos.moves, chaos.crashes);
    assert_true(replicas > 0 && campaign_acknowledged(campaign) > 0);
    campaign_free(campaign);
    sim_cluster_stop(&chaos.cluster);
}

static void check_without_faults(uint64_t seed) { check_under_load(seed, false); }
static void check_with_faults(uint64_t seed) { check_under_load(seed, true); }

TEST("1", 0, check_is_complete_and_clean_under_load_splits_merges_and_moves) {
    TEST_LIMIT(600000);
    for_each_seed(1, check_without_faults);
}

/* Its disks are slow, so that some transaction is undecided at almost every moment. */
TEST("1", 0, a_range_with_slow_transactions_is_checked_in_the_end) {
    TEST_LIMIT(60000);
    check_without_faults(18);
}

TEST("1", 0, crashes_and_partitions_cause_no_false_alarm) {
    TEST_LIMIT(600000);
    for_each_seed(1, check_with_faults);
}

/* ---- planted differences -------------------------------------------------------------------- */

/* Table 101, with index 2. It has more rows than a page of the index check. */
static void start_with_table(struct sim_cluster *cluster) {
    TEST_LIMIT(60000);
    sim_cluster_start(cluster, &(struct sim_options){.seed = 1}, NODES);
    run_sql(cluster, "CREATE TABLE t (id int PRIMARY KEY, v int, w int)");
    run_sql(cluster, "CREATE INDEX by_v ON t (v) INCLUDE (w)");
    run_sql(cluster, "INSERT INTO t SELECT i, i + 5000, 1 FROM generate_series(1, 1500) i");
    sim_run(cluster->sim, NS_PER_S);
}

TEST("1", 0, one_changed_bit_is_blamed_on_its_node_whether_it_leads_or_follows) {
    struct sim_cluster cluster;
    struct checker checker;
    start_with_table(&cluster);
    for (uint64_t node = 1; node <= NODES; node++) {
        tamper(&cluster, node, "/101/1/700", ALTER_VERSION);
        check_now(&checker, &cluster);
        assert_int_equal(1, checker.totals.findings[CHECK_REPLICAS_DIFFER]);
        assert_finding(&checker, "(minority)");
        const char *line = strstr(checker.findings, "(minority)");
        assert_null(strstr(line + 1, "(minority)"));
        while (*line != ':')
            line--;
        assert_int_equal(node, line[-1] - '0');
        tamper(&cluster, node, "/101/1/700", ALTER_VERSION); /* as it was */
    }
    sim_cluster_stop(&cluster);
}

TEST("1", 0, missing_wrong_dangling_and_stale_index_entries_are_counted) {
    struct sim_cluster cluster;
    struct checker checker;
    start_with_table(&cluster);
    run_sql(&cluster, "UPDATE t SET v = 9000 WHERE id = 1400");
    sim_run(cluster.sim, NS_PER_S);
    for (uint64_t node = 1; node <= NODES; node++) {
        tamper(&cluster, node, "/101/2/6025/1025", REMOVE_VERSION); /* the first of a page */
        tamper(&cluster, node, "/101/2/6500/1500", ALTER_VERSION);
        tamper(&cluster, node, "/101/1/1300", REMOVE_VERSION);
        tamper(&cluster, node, "/101/2/6400/1400", REMOVE_VERSION); /* its tombstone */
    }
    check_now(&checker, &cluster);
    assert_int_equal(0, checker.totals.findings[CHECK_REPLICAS_DIFFER]);
    assert_finding(&checker, "rows with a missing or wrong entry: 2, the first at /101/1/1025");
    assert_finding(&checker, "entries without a matching row: 2, the first at /101/2/6300/1300");

    run_sql(&cluster, "DROP INDEX by_v");
    run_sql(&cluster, "CREATE INDEX by_v ON t (v)");
    check_now(&checker, &cluster);
    assert_string_equal("", checker.findings);
    assert_int_equal(2 * 1499, checker.totals.index_keys);
    sim_cluster_stop(&cluster);
}

/* Without its newest version, row 7 has two terms that the index lacks, and not the one it has. */
TEST("1", 0, missing_and_dangling_entries_of_an_inverted_index_are_counted) {
    struct sim_cluster cluster;
    struct checker checker;
    TEST_LIMIT(60000);
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 1}, NODES);
    run_sql(&cluster, "CREATE TABLE t (id int PRIMARY KEY, tags int[])");
    run_sql(&cluster, "CREATE INDEX ON t USING gin (tags)");
    run_sql(&cluster, "INSERT INTO t SELECT i, ARRAY[0, i, -i] FROM generate_series(1, 500) i");
    run_sql(&cluster, "UPDATE t SET tags = '{0, 900}' WHERE id = 7");
    sim_run(cluster.sim, NS_PER_S);
    for (uint64_t node = 1; node <= NODES; node++) {
        tamper(&cluster, node, "/101/1/7", REMOVE_VERSION);
        tamper(&cluster, node, "/101/1/300", REMOVE_VERSION);
    }
    check_now(&checker, &cluster);
    assert_finding(&checker, "rows with a missing or wrong entry: 1, the first at /101/1/7");
    assert_finding(&checker, "entries without a matching row: 4, the first at /101/2");

    /* A stale entry is found even if the row lacks as many entries as it has too many. */
    run_sql(&cluster, "REINDEX TABLE t");
    run_sql(&cluster, "UPDATE t SET tags = '{0, 8, 900}' WHERE id = 8");
    sim_run(cluster.sim, NS_PER_S);
    for (uint64_t node = 1; node <= NODES; node++)
        tamper(&cluster, node, "/101/1/8", REMOVE_VERSION);
    check_now(&checker, &cluster);
    assert_finding(&checker, "entries without a matching row: 1,");
    sim_cluster_stop(&cluster);
}

TEST("1", 0, the_progress_counts_no_table_with_enum_columns_as_an_index) {
    struct sim_cluster cluster;
    struct checker checker;
    start_with_table(&cluster);
    run_sql(&cluster, "CREATE TYPE mood AS ENUM ('glad')");
    run_sql(&cluster, "CREATE TABLE people (m mood)");
    check_now(&checker, &cluster);
    assert_int_equal(1, checker.totals.indexes);
    assert_int_equal(1, checker.announced_indexes);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, replicas_that_cannot_be_reached_are_reported_as_unchecked) {
    struct sim_cluster cluster;
    struct checker checker;
    start_with_table(&cluster);
    sim_stop(cluster.sim, 1);
    check_now(&checker, &cluster);
    assert_finding(&checker, "range 16 on node 1: not checked");
    assert_int_equal(4, checker.totals.replicas);
    assert_int_equal(1, checker.totals.indexes);
    sim_stop(cluster.sim, 2);
    check_now(&checker, &cluster);
    assert_finding(&checker, "range 16: not checked: it has no quorum");
    assert_finding(&checker, "indexes: not checked");
    sim_cluster_stop(&cluster);
}

/* ---- careless clients ----------------------------------------------------------------------- */

struct answer {
    bool done;
    enum status status;
};

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    (void)reply, (void)error;
    *(struct answer *)arg = (struct answer){true, status};
}

static enum status call_node(struct sim_cluster *cluster, uint64_t node, uint32_t method,
                             struct slice payload) {
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    struct answer answer = {0};
    rpc_context_init(&rpc, sim_env(cluster->sim, cluster->client_machine), metrics);
    struct rpc_client *client =
        rpc_client_new(&rpc, sim_address(cluster->sim, node), SIM_CLUSTER_PORT, NULL);
    rpc_call(client, method, payload, NULL, on_answer, &answer);
    assert_true(sim_run_until(cluster->sim, is_set, &answer.done, 10 * NS_PER_S));
    rpc_client_free(client);
    metrics_free(metrics);
    return answer.status;
}

static uint64_t applied_at(const struct sim_cluster *cluster, uint64_t node) {
    return raft_status(sim_cluster_raft(cluster, node)).applied;
}

TEST("1", 0, an_abandoned_pause_delays_no_commit_and_ends_by_itself) {
    struct sim_cluster cluster;
    struct buf payload = BUF_INIT;
    Cairn__ChecksumRequest request = CAIRN__CHECKSUM_REQUEST__INIT;
    request.range = CAIRN_TABLES_RANGE;
    rpc_pack(&payload, &request.base);
    start_with_table(&cluster);
    for (uint64_t node = 1; node <= NODES; node++)
        assert_status(STATUS_OK,
                      call_node(&cluster, node, METHOD_CHECKSUM_PAUSE, buf_slice(&payload)));
    run_sql(&cluster, "DELETE FROM t WHERE id = 1");
    sim_run(cluster.sim, NS_PER_S);
    uint64_t leader = sim_cluster_leader(&cluster), follower = leader % NODES + 1;
    uint64_t index = applied_at(&cluster, leader);
    assert_true(applied_at(&cluster, follower) < index);
    sim_run(cluster.sim, 2 * NS_PER_S);
    assert_true(applied_at(&cluster, follower) >= index);
    buf_deinit(&payload);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, malformed_requests_are_refused) {
    static const uint32_t methods[] = {METHOD_CHECKSUM_PAUSE, METHOD_CHECKSUM, METHOD_INDEX_CHECK};
    struct sim_cluster cluster;
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 1}, 1);
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        assert_status(STATUS_INVALID, call_node(&cluster, 1, methods[i], SLICE_LITERAL("\xff")));
        assert_int_not_equal(STATUS_OK, call_node(&cluster, 1, methods[i], SLICE_EMPTY));
    }
    sim_cluster_stop(&cluster);
}

TEST("1", 0, two_checks_at_once_both_complete) {
    struct sim_cluster cluster;
    struct checker checkers[2];
    start_with_table(&cluster);
    for (size_t i = 0; i < ARRAY_LEN(checkers); i++)
        start_check(&checkers[i], &cluster);
    for (size_t i = 0; i < ARRAY_LEN(checkers); i++) {
        finish_check(&checkers[i]);
        assert_string_equal("", checkers[i].findings);
        assert_int_equal(6, checkers[i].totals.replicas);
    }
    sim_cluster_stop(&cluster);
}

/* ---- damaged blocks ------------------------------------------------------------------------- */

/* The read may fail as corrupt, but it never returns less than the whole table. */
static bool reads_table(struct sim_client *client, uint64_t node) {
    enum sim_outcome outcome =
        sim_client_run(client, node, "SELECT sum(length(v)) FROM wide", 10 * NS_PER_S);
    if (outcome == SIM_OK)
        assert_slice_equal(SLICE_LITERAL("128000\n"), buf_slice(&client->rows));
    else
        assert_string_equal("XX001", client->sqlstate);
    return outcome == SIM_OK;
}

static void assert_leads_nothing(const struct sim_cluster *cluster, uint64_t node) {
    struct cairn_node *running = sim_node(cluster->sim, node);
    assert_non_null(running);
    assert_int_equal(0, ranges_load(cairn_node_ranges(running)).leaders);
    const struct replica *clock = cairn_node_clock(running);
    assert_true(!clock || replica_raft_status(clock).role != RAFT_LEADER);
}

static void damage_the_leader(uint64_t seed) {
    struct chaos chaos = {0};
    struct sim_cluster *cluster = &chaos.cluster;
    struct sim_client client;
    struct checker checker;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = seed}, NODES);
    chaos_use_sstables(&chaos);
    sim_cluster_form(cluster);
    run_sql(cluster, "CREATE TABLE wide (id int PRIMARY KEY, v text)");
    run_sql(cluster, "INSERT INTO wide SELECT i, repeat('x', 256) FROM generate_series(1, 500) i");
    struct campaign *campaign = campaign_new(cluster, WORKERS);
    sim_run(cluster->sim, 10 * NS_PER_S);
    uint64_t victim = sim_cluster_leader(cluster), healthy = victim % NODES + 1;
    sim_client_init(&client, cluster);

    chaos_damage_block(&chaos, victim);
    assert_false(reads_table(&client, healthy));
    sim_run(cluster->sim, 2 * NS_PER_S);
    assert_leads_nothing(cluster, victim);
    assert_true(reads_table(&client, victim));
    check_now(&checker, cluster);
    assert_int_equal(1, checker.totals.findings[CHECK_REPLICA_DAMAGED]);

    /* It may win an election, but does not stay the leader. */
    for (int election = 0; election < 4; election++) {
        uint64_t leader = sim_cluster_leader(cluster);
        sim_crash(cluster->sim, leader, LOSE_SOME);
        sim_run(cluster->sim, 6 * NS_PER_S);
        assert_leads_nothing(cluster, victim);
        assert_true(reads_table(&client, victim));
        sim_cluster_restart(cluster, leader);
        sim_run(cluster->sim, 2 * NS_PER_S);
    }

    /* A compaction that meets the block stops the node. The others go on either way. */
    campaign_run(campaign, 5 * NS_PER_S, true);
    uint64_t acknowledged = campaign_acknowledged(campaign);
    campaign_run(campaign, 8 * NS_PER_S, true); /* outlasts the row locks of its clients */
    assert_true(campaign_acknowledged(campaign) > acknowledged);
    sim_client_deinit(&client);
    sim_client_init(&client, cluster);
    assert_true(reads_table(&client, healthy));
    sim_client_deinit(&client);
    campaign_free(campaign);
    sim_cluster_stop(cluster);
}

static uint64_t count_placer_attempts(const struct sim_cluster *cluster) {
    uint64_t count = 0;
    for (uint64_t node = 1; node <= cluster->node_count; node++) {
        struct metrics *metrics = cairn_node_metrics(sim_node(cluster->sim, node));
        count += metrics_counter(metrics, "cairn_placer_transfers_total", "")->value;
        count += metrics_counter(metrics, "cairn_placer_failures_total", "")->value;
    }
    return count;
}

TEST("1", 0, the_placer_offers_a_damaged_node_no_leaderships) {
    struct chaos chaos = {0};
    struct sim_cluster *cluster = &chaos.cluster;
    struct checker checker;
    TEST_LIMIT(60000);
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, NODES + 1);
    chaos_use_sstables(&chaos);
    sim_cluster_form(cluster);
    run_sql(cluster, "CREATE TABLE wide (id int PRIMARY KEY, v text) WITH (hash_shards = 12)");
    sim_run(cluster->sim, 60 * NS_PER_S);
    run_sql(cluster, "INSERT INTO wide SELECT i, repeat('x', 256) FROM generate_series(1, 999) i");
    sim_run(cluster->sim, 5 * NS_PER_S);
    chaos_damage_block(&chaos, 1);
    check_now(&checker, cluster);
    assert_finding(&checker, "on node 1: damaged");
    sim_run(cluster->sim, 30 * NS_PER_S);
    uint64_t attempts = count_placer_attempts(cluster);
    sim_run(cluster->sim, 30 * NS_PER_S);
    assert_leads_nothing(cluster, 1);
    assert_true(attempts > 0);
    assert_int_equal(attempts, count_placer_attempts(cluster));
    sim_cluster_stop(cluster);
}

TEST("1", 0, a_leader_with_a_damaged_block_lets_the_healthy_replicas_serve) {
    TEST_LIMIT(600000);
    for_each_seed(1, damage_the_leader);
}
