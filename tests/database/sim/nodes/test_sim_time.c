/* test_sim_time.c - wrong wall clocks (cluster_time.h).
 *
 * A client whose own clock is right inserts a row every two seconds, and notes the time between
 * two of them. A read as of such a moment must count the rows of that moment, or be refused.
 *
 * CAIRN_SEED=n replays one history of each kind; CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster_time.h"
#include "harness.h"
#include "mem.h"
#include "ranges.h"
#include "sim_client.h"

#define DAY_NS (86400 * (int64_t)NS_PER_S)
#define TIMEOUT_NS (10 * NS_PER_S)
#define COMMIT_MAX_NS (100 * NS_PER_MS) /* of simulated time, while no node fails */
enum { MOMENTS_MAX = 64, REFUSED = -1 };

struct scene {
    struct sim_cluster cluster;
    struct sim_client client;
    struct sim *sim;
    uint64_t moments_ns[MOMENTS_MAX]; /* at moment i there were i + 1 rows */
    int count;
    uint64_t slowest_ns; /* of the inserts but the first, during which leaders still move */
};

static void each_seed(void (*run)(uint64_t seed, int64_t error_ns)) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t last = !only && many ? strtoull(many, NULL, 10) : first;
    for (uint64_t seed = first; seed <= last; seed++) {
        run(seed, 2 * DAY_NS);
        run(seed, -2 * DAY_NS);
    }
}

static struct scene *prepare(uint64_t seed, uint64_t nodes) {
    struct scene *scene = MEM_NEW(struct scene);
    sim_cluster_prepare(&scene->cluster, &(struct sim_options){.seed = seed}, nodes);
    scene->sim = scene->cluster.sim;
    return scene;
}

static struct scene *form(struct scene *scene) {
    sim_cluster_form(&scene->cluster);
    sim_client_init(&scene->client, &scene->cluster);
    sim_client_surely(&scene->client, "CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY)");
    return scene;
}

static void end(struct scene *scene) {
    sim_client_deinit(&scene->client);
    sim_cluster_stop(&scene->cluster);
    mem_free(scene);
}

static uint64_t true_time_ns(const struct scene *scene) {
    return env_wall_ns(sim_env(scene->sim, scene->cluster.client_machine));
}

static void write_rows(struct scene *scene, int count) {
    for (char sql[80]; count > 0; count--) {
        snprintf(sql, sizeof sql, "INSERT INTO t VALUES (%d) ON CONFLICT DO NOTHING", scene->count);
        uint64_t began_ns = sim_now_ns(scene->sim);
        sim_client_surely(&scene->client, sql);
        uint64_t took_ns = sim_now_ns(scene->sim) - began_ns;
        if (scene->count > 0 && took_ns > scene->slowest_ns) scene->slowest_ns = took_ns;
        sim_run(scene->sim, NS_PER_S);
        scene->moments_ns[scene->count++] = true_time_ns(scene);
        sim_run(scene->sim, NS_PER_S);
    }
}

static long ask(struct scene *scene, uint64_t node, const char *sql) {
    struct sim_client *client = &scene->client;
    enum sim_outcome outcome = sim_client_run(client, node, sql, TIMEOUT_NS);
    if (outcome == SIM_FAILED && strcmp(client->sqlstate, "55000") == 0) return REFUSED;
    if (outcome != SIM_OK)
        fail_msg("seed %" PRIu64 ": %s: outcome %d, SQLSTATE %s", scene->cluster.seed, sql,
                 (int)outcome, client->sqlstate);
    buf_append_byte(&client->rows, 0);
    return strtol((const char *)client->rows.data, NULL, 10);
}

static long count_at(struct scene *scene, uint64_t node, int moment, bool relative) {
    char sql[128];
    uint64_t time_ns = scene->moments_ns[moment];
    snprintf(sql, sizeof sql,
             relative ? "SELECT count(*) FROM t AS OF SYSTEM TIME '-%.3fs'"
                      : "SELECT count(*) FROM t AS OF SYSTEM TIME to_timestamp(%.3f)",
             (double)(relative ? true_time_ns(scene) - time_ns : time_ns) / 1e9);
    return ask(scene, node, sql);
}

/* The moments from `first_doubtful` to just before `first_certain` may be refused. */
static void expect_history(struct scene *scene, int first_doubtful, int first_certain) {
    for (int i = 0; i < scene->count; i++) {
        for (uint64_t turn = 0; turn < 2 * scene->cluster.node_count; turn++) {
            long rows = count_at(scene, 1 + turn / 2, i, turn % 2 == 0);
            if (rows == i + 1 || (rows == REFUSED && i >= first_doubtful && i < first_certain))
                continue;
            fail_msg("seed %" PRIu64 ": node %d counts %ld rows at moment %d", scene->cluster.seed,
                     (int)(1 + turn / 2), rows, i);
        }
    }
}

/* Two rows are written in 4.2 seconds, or three if the newest has just been. */
static void expect_follower_reads(struct scene *scene) {
    write_rows(scene, 3);
    for (uint64_t node = 1; node <= scene->cluster.node_count; node++) {
        long rows =
            ask(scene, node, "SELECT count(*) FROM t AS OF SYSTEM TIME follower_read_timestamp()");
        assert_in_range(rows, scene->count - 3, scene->count - 1);
    }
}

static struct ticket_clock *tickets_of(const struct scene *scene, uint64_t node) {
    return cairn_node_tickets(sim_node(scene->sim, node));
}

static uint64_t oracle_of(const struct scene *scene) {
    const struct ranges *ranges = sim_cluster_ranges(&scene->cluster, 1);
    return replica_raft_status(ranges_find_replica(ranges, RANGE_ID_CLOCK)).leader;
}

static void set_clocks(struct scene *scene, uint64_t nodes, int64_t error_ns) {
    for (uint64_t node = 1; node <= nodes; node++)
        sim_set_wall_offset(scene->sim, node, error_ns);
}

static void restart(struct scene *scene, uint64_t first, uint64_t last, uint64_t down_ns) {
    for (uint64_t node = first; node <= last; node++)
        sim_crash(scene->sim, node, LOSE_ALL_UNSYNCED);
    sim_run(scene->sim, down_ns);
    for (uint64_t node = first; node <= last; node++)
        sim_cluster_restart(&scene->cluster, node);
}

/* ---- one wrong clock of three ---------------------------------------------------------------- */

static void expect_no_effect(struct scene *scene) {
    write_rows(scene, 2);
    expect_follower_reads(scene);
    expect_history(scene, 0, 0);
    for (uint64_t node = 1; node <= scene->cluster.node_count; node++) {
        uint64_t now_s = true_time_ns(scene) / NS_PER_S;
        assert_in_range(ask(scene, node, "SELECT extract(epoch FROM now())"), now_s - 1, now_s + 1);
        assert_in_range(hlc_to_wall_ns(tickets_of(scene, node)->known) / NS_PER_S, now_s - 5,
                        now_s + 1);
        assert_int_equal(0, cluster_time_steps(tickets_of(scene, node))->count);
    }
}

static void each_clock_in_turn(uint64_t seed, int64_t error_ns) {
    struct scene *scene = form(prepare(seed, 3));
    for (uint64_t node = 1; node <= 3; node++) {
        sim_set_wall_offset(scene->sim, node, error_ns);
        expect_no_effect(scene);
        int64_t offset_ns = cluster_time_status(tickets_of(scene, node)).wall_offset_ns;
        assert_true(llabs(offset_ns - error_ns) < (int64_t)NS_PER_S);
        sim_set_wall_offset(scene->sim, node, 0);
        assert_int_equal(0, cluster_time_status(tickets_of(scene, node)).wall_offset_ns);
    }
    assert_in_range(scene->slowest_ns, 1, COMMIT_MAX_NS);
    end(scene);
}

TEST("1", 0, one_clock_of_three_that_steps_changes_nothing) { each_seed(each_clock_in_turn); }

static void wrong_from_the_start(uint64_t seed, int64_t error_ns) {
    for (uint64_t node = 1; node <= 3; node++) {
        struct scene *scene = prepare(seed, 3);
        sim_set_wall_offset(scene->sim, node, error_ns);
        write_rows(form(scene), 1);
        restart(scene, 1, 3, 20 * NS_PER_S);
        expect_no_effect(scene);
        end(scene);
    }
}

TEST("1", 0, one_clock_of_three_that_is_wrong_when_all_start_changes_nothing) {
    each_seed(wrong_from_the_start);
}

/* While the leader is down, one right clock faces one wrong one, which has just restarted. */
static void wrong_at_an_election(uint64_t seed, int64_t error_ns) {
    for (uint64_t distance = 0; distance < 2; distance++) {
        struct scene *scene = form(prepare(seed, 3));
        write_rows(scene, 1);
        uint64_t leader = oracle_of(scene), wrong = (leader + distance) % 3 + 1;
        sim_crash(scene->sim, leader, LOSE_ALL_UNSYNCED);
        sim_set_wall_offset(scene->sim, wrong, error_ns);
        restart(scene, wrong, wrong, 0);
        write_rows(scene, 2);
        sim_cluster_restart(&scene->cluster, leader);
        expect_no_effect(scene);
        end(scene);
    }
}

TEST("1", 0, one_clock_of_three_that_is_wrong_at_an_election_changes_nothing) {
    each_seed(wrong_at_an_election);
}

/* ---- a wrong majority ------------------------------------------------------------------------ */

static void wrong_majority(uint64_t seed, int64_t error_ns) {
    for (uint64_t nodes = 1; nodes <= 3; nodes += 2) {
        struct scene *scene = form(prepare(seed, nodes));
        write_rows(scene, 2);
        set_clocks(scene, nodes / 2 + 1, error_ns);
        write_rows(scene, 2);
        expect_follower_reads(scene);
        set_clocks(scene, nodes, 0);
        write_rows(scene, 2);
        expect_follower_reads(scene);
        expect_history(scene, 2, 8);
        assert_int_equal(REFUSED, count_at(scene, 1, 4, false));
        uint64_t ahead_ns = cluster_time_status(tickets_of(scene, nodes)).timestamps_ahead_ns;
        assert_int_equal(error_ns > 0, ahead_ns > DAY_NS);
        assert_in_range(scene->slowest_ns, 1, COMMIT_MAX_NS);

        restart(scene, 1, nodes, 20 * NS_PER_S);
        expect_follower_reads(scene);
        expect_history(scene, 2, 8);
        end(scene);
    }
}

TEST("1", 0, after_a_wrong_majority_is_corrected_only_the_times_in_between_are_refused) {
    each_seed(wrong_majority);
}

/* The clocks go wrong, are corrected, or both, while all nodes are off. */
static void steps_while_off(uint64_t seed, int64_t error_ns) {
    for (int off = 1; off <= 3; off++) {
        struct scene *scene = form(prepare(seed, 1 + 2 * (seed % 2)));
        uint64_t nodes = scene->cluster.node_count;
        for (int step = 1; step <= 2; step++) {
            write_rows(scene, 2);
            if (off & step) restart(scene, 1, nodes, 10 * NS_PER_S);
            set_clocks(scene, nodes, step == 1 ? error_ns : 0);
        }
        write_rows(scene, 2);
        expect_follower_reads(scene);
        expect_history(scene, 0, 5);
        if (error_ns < 0)
            assert_int_equal(0, cluster_time_status(tickets_of(scene, 1)).timestamps_ahead_ns);
        end(scene);
    }
}

TEST("1", 0, steps_while_all_nodes_are_off_give_the_right_rows_or_a_refusal) {
    each_seed(steps_while_off);
}

TEST("1", 0, a_single_node_ignores_a_step_beyond_the_end_of_timestamps) {
    struct scene *scene = form(prepare(1, 1));
    set_clocks(scene, 1, DAY_NS * 365 * 100);
    expect_no_effect(scene);
    end(scene);
}

/* ---- sweeps ---------------------------------------------------------------------------------- */

TEST("1", 0, an_open_bulk_load_survives_clocks_that_are_two_days_ahead) {
    for (uint64_t wrong = 1; wrong <= 3; wrong += 2) {
        struct scene *scene = form(prepare(1, 3));
        struct sim_client loader;
        sim_client_init(&loader, &scene->cluster);
        assert_int_equal(SIM_OK, sim_client_run(&loader, 3,
                                                "BEGIN; CREATE TABLE big AS SELECT i, repeat('x', "
                                                "2000) FROM generate_series(1, 2500) i",
                                                60 * NS_PER_S));
        set_clocks(scene, wrong, 2 * DAY_NS);
        sim_run(scene->sim, 3 * NS_PER_S);
        assert_int_equal(SIM_OK, sim_client_run(&scene->client, 1, "DROP TABLE t", TIMEOUT_NS));
        sim_run(scene->sim, 20 * NS_PER_S);
        assert_int_equal(SIM_OK, sim_client_run(&loader, 3, "COMMIT", TIMEOUT_NS));
        assert_int_equal(2500, ask(scene, 1, "SELECT count(*) FROM big"));
        sim_client_deinit(&loader);
        end(scene);
    }
}

/* ---- gateway nodes --------------------------------------------------------------------------- */

static void expect_storage_node_to_decide(struct scene *scene, const uint64_t *gateways,
                                          int64_t gateway_error_ns) {
    write_rows(scene, 3);
    assert_int_equal(0, cluster_time_status(tickets_of(scene, 1)).wall_offset_ns);
    for (size_t i = 0; i < 2; i++) {
        int64_t offset_ns = cluster_time_status(tickets_of(scene, gateways[i])).wall_offset_ns;
        assert_true(llabs(offset_ns - gateway_error_ns) < (int64_t)NS_PER_S);
    }
}

static void outnumber_one_storage_node(uint64_t seed, int64_t error_ns) {
    struct scene *scene = form(prepare(seed, 1));
    uint64_t gateways[2];
    for (size_t i = 0; i < 2; i++) {
        gateways[i] = sim_cluster_add(&scene->cluster);
        scene->cluster.options[gateways[i]].gateway = true;
        sim_set_wall_offset(scene->sim, gateways[i], error_ns);
        sim_cluster_restart(&scene->cluster, gateways[i]);
    }
    expect_storage_node_to_decide(scene, gateways, error_ns);
    restart(scene, 1, 1, NS_PER_S); /* it votes before it has read the registry */
    expect_storage_node_to_decide(scene, gateways, error_ns);
    expect_history(scene, 0, 0);
    set_clocks(scene, 1, error_ns / 2); /* it is its own majority */
    expect_storage_node_to_decide(scene, gateways, error_ns / 2);
    end(scene);
}

TEST("1", 0, the_clocks_of_gateways_have_no_vote) { each_seed(outnumber_one_storage_node); }
