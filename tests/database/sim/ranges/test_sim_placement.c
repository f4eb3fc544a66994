/* test_sim_placement.c - clusters that grow, shrink and heal by themselves, while a client
 * writes. */
#include <inttypes.h>
#include <stdio.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "node_service.h"
#include "sim_client.h"

#define DEAD_AFTER_NS (10 * NS_PER_S)
enum { ROWS = 600, RANGE_BYTES = 2048 };

struct estate {
    struct sim_cluster cluster;
    struct sim_client client;
    uint64_t rows;
    struct metrics *metrics;
    struct rpc_context rpc; /* the operator's */
    bool answered;
    struct error answer;
};

static void insert_rows(struct estate *estate, uint64_t count) {
    char sql[96];
    snprintf(sql, sizeof(sql),
             "INSERT INTO t SELECT generate_series(%" PRIu64 ", %" PRIu64
             ") ON CONFLICT DO NOTHING",
             estate->rows + 1, estate->rows + count);
    sim_client_surely(&estate->client, sql);
    estate->rows += count;
}

static struct estate *begin_with(const struct sim_options *options, uint64_t founders,
                                 uint64_t rows) {
    struct estate *estate = MEM_NEW(struct estate);
    struct sim_cluster *cluster = &estate->cluster;
    sim_cluster_prepare(cluster, options, founders);
    for (uint64_t node = 1; node <= founders; node++) {
        cluster->options[node].range_size_bytes = RANGE_BYTES;
        cluster->options[node].dead_after_ns = DEAD_AFTER_NS;
    }
    sim_cluster_form(cluster);
    sim_client_init(&estate->client, cluster);
    sim_client_surely(&estate->client, "CREATE TABLE t (id INT PRIMARY KEY)");
    insert_rows(estate, rows);
    sim_run(cluster->sim, 3 * NS_PER_S); /* for the splits */
    estate->metrics = metrics_new();
    rpc_context_init(&estate->rpc, sim_env(cluster->sim, cluster->client_machine), estate->metrics);
    return estate;
}

static struct estate *begin(uint64_t seed, uint64_t founders, uint64_t rows) {
    return begin_with(&(struct sim_options){.seed = seed}, founders, rows);
}

static void end(struct estate *estate) {
    char all[32];
    snprintf(all, sizeof(all), "%" PRIu64 "\n", estate->rows);
    sim_client_surely(&estate->client, "SELECT count(*) FROM t");
    assert_slice_equal(slice_of_string(all), buf_slice(&estate->client.rows));
    sim_client_deinit(&estate->client);
    metrics_free(estate->metrics);
    sim_cluster_stop(&estate->cluster);
    mem_free(estate);
}

static uint64_t add_node(struct estate *estate) {
    uint64_t machine = sim_cluster_add(&estate->cluster);
    sim_cluster_restart(&estate->cluster, machine);
    return machine;
}

/* ---- the operator --------------------------------------------------------------------------- */

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct estate *estate = arg;
    (void)reply;
    estate->answered = true;
    estate->answer = status == STATUS_OK ? (struct error){0} : *error;
    estate->answer.status = status;
}

static bool is_answered(void *estate) { return ((struct estate *)estate)->answered; }

static enum status set_standing(struct estate *estate, uint64_t through, uint64_t node,
                                enum node_standing standing) {
    struct sim *sim = estate->cluster.sim;
    struct rpc_client *client =
        rpc_client_new(&estate->rpc, sim_address(sim, through), SIM_CLUSTER_PORT, NULL);
    Cairn__NodeWish wish = CAIRN__NODE_WISH__INIT;
    wish.node_id = node;
    wish.standing = standing;
    estate->answered = false;
    rpc_call_message(client, METHOD_NODE_SET_STANDING, &wish.base, NULL, on_answer, estate);
    assert_true(sim_run_until(sim, is_answered, estate, 20 * NS_PER_S));
    rpc_client_free(client);
    return estate->answer.status;
}

/* ---- how things stand, as the leaders have it ----------------------------------------------- */

struct layout {
    size_t ranges, nodes; /* those that have a leader, those that are up */
    size_t replicas[SIM_CLUSTER_MACHINES_MAX + 1], leaders[SIM_CLUSTER_MACHINES_MAX + 1];
    size_t faults;    /* groups with too many or too few voters, or with one that is down */
    uint64_t changes; /* grows with every move and every election */
};

static uint64_t machine_of(const struct sim_cluster *cluster, uint64_t node_id) {
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++)
        if (sim_cluster_ranges(cluster, machine) &&
            cairn_node_id(sim_node(cluster->sim, machine)) == node_id)
            return machine;
    return 0;
}

static void count_group(const struct sim_cluster *cluster, const struct replica *replica,
                        bool is_system, struct layout *layout) {
    const struct raft_configuration *members = replica_configuration(replica);
    layout->faults += members->count != (is_system && layout->nodes >= 5 ? 5u : 3u);
    layout->changes += members->next_replica + replica_raft_status(replica).term;
    for (size_t i = 0; i < members->count; i++) {
        uint64_t machine = machine_of(cluster, members->members[i].node);
        layout->replicas[machine]++;
        layout->faults += machine == 0 || members->members[i].suffrage != RAFT_VOTER;
    }
}

static void count_what_it_leads(const struct sim_cluster *cluster, uint64_t machine,
                                struct layout *layout, size_t *firsts, size_t *clocks) {
    const struct ranges *ranges = sim_cluster_ranges(cluster, machine);
    const struct replica *clock = cairn_node_clock(sim_node(cluster->sim, machine));
    if (clock && replica_raft_status(clock).leader_ready) {
        count_group(cluster, clock, true, layout);
        ++*clocks;
    }
    for (size_t i = 0; i < ranges_count(ranges); i++) {
        const struct local_range *range = ranges_at(ranges, i);
        if (!store_leads(range->store, NULL)) continue;
        count_group(cluster, range->replica, range->id == RANGE_ID_FIRST, layout);
        layout->ranges++;
        layout->leaders[machine]++;
        *firsts += range->id == RANGE_ID_FIRST;
    }
}

static struct layout look(const struct sim_cluster *cluster) {
    struct layout layout = {0};
    size_t firsts = 0, clocks = 0, held = 0, members = 0;
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++)
        layout.nodes += sim_cluster_ranges(cluster, machine) && !cluster->options[machine].gateway;
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++) {
        if (!sim_cluster_ranges(cluster, machine)) continue;
        count_what_it_leads(cluster, machine, &layout, &firsts, &clocks);
        held += ranges_count(sim_cluster_ranges(cluster, machine));
        held += cairn_node_clock(sim_node(cluster->sim, machine)) != NULL;
    }
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++)
        members += layout.replicas[machine];
    /* Also when a range has no leader, or a node keeps a replica that was moved away. */
    layout.faults += firsts != 1 || clocks != 1 || held != members;
    return layout;
}

static bool is_whole(const struct sim_cluster *cluster, uint64_t unused) {
    (void)unused;
    return look(cluster).faults == 0;
}

static bool is_whole_and_even(const struct sim_cluster *cluster, uint64_t nodes) {
    struct layout layout = look(cluster);
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++) {
        size_t scaled = layout.leaders[machine] * layout.nodes;
        if (sim_cluster_ranges(cluster, machine) &&
            (5 * scaled < 4 * layout.ranges || 5 * scaled > 6 * layout.ranges))
            return false;
    }
    return layout.faults == 0 && layout.nodes == nodes;
}

static bool leads_nothing(const struct sim_cluster *cluster, uint64_t machine) {
    const struct replica *clock = cairn_node_clock(sim_node(cluster->sim, machine));
    return is_whole(cluster, 0) && look(cluster).leaders[machine] == 0 &&
           (!clock || replica_raft_status(clock).role != RAFT_LEADER);
}

static bool has_ended(const struct sim_cluster *cluster, uint64_t machine) {
    return !sim_is_up(cluster->sim, machine) && is_whole(cluster, 0);
}

/* Writes a row now and then. */
static void await(struct estate *estate, const char *what,
                  bool (*holds)(const struct sim_cluster *cluster, uint64_t arg), uint64_t arg) {
    struct sim_cluster *cluster = &estate->cluster;
    uint64_t began_ns = sim_now_ns(cluster->sim);
    while (!holds(cluster, arg)) {
        if (sim_now_ns(cluster->sim) - began_ns > 180 * NS_PER_S)
            fail_msg("seed %" PRIu64 ": not after three minutes: %s", cluster->seed, what);
        insert_rows(estate, 1);
        sim_run(cluster->sim, 500 * NS_PER_MS);
        sim_cluster_check(cluster);
    }
    printf("%s after %.1f s, %zu ranges\n", what,
           (double)(sim_now_ns(cluster->sim) - began_ns) / NS_PER_S, look(cluster).ranges);
}

static void expect_rest(struct estate *estate) {
    sim_run(estate->cluster.sim, 15 * NS_PER_S);
    uint64_t changes = look(&estate->cluster).changes;
    sim_run(estate->cluster.sim, 15 * NS_PER_S);
    assert_int_equal(changes, look(&estate->cluster).changes);
}

/* ---- tests ---------------------------------------------------------------------------------- */

TEST("4", 0, a_cluster_of_one_grows_to_three_replicas_and_outlives_its_founder) {
    struct estate *estate = begin(1, 1, 100);
    uint64_t second = add_node(estate);
    sim_run(estate->cluster.sim, 8 * NS_PER_S);
    assert_int_equal(0, look(&estate->cluster).replicas[second]);
    add_node(estate);
    await(estate, "three replicas", is_whole, 0);
    sim_crash(estate->cluster.sim, 1, LOSE_ALL_UNSYNCED);
    end(estate);
}

TEST("4", 0, ranges_spread_over_nodes_that_join_and_heal_when_one_is_lost) {
    TEST_LIMIT(60000);
    struct estate *estate = begin(2, 3, ROWS);
    add_node(estate);
    add_node(estate);
    await(estate, "spread", is_whole_and_even, 5);
    assert_true(look(&estate->cluster).ranges >= 24);
    expect_rest(estate);
    sim_crash(estate->cluster.sim, 2, LOSE_ALL_UNSYNCED);
    await(estate, "healed", is_whole_and_even, 4);
    expect_rest(estate);
    end(estate);
}

/* Stands for compactions: so much work is queued on the background lane that whatever comes behind
 * it waits for seconds. */
enum { CHORES = 400 };

struct backlog {
    struct env_work chores[CHORES];
    size_t done;
};

static void do_nothing(void *arg) { (void)arg; }
static void count_chore(void *backlog) { ((struct backlog *)backlog)->done++; }

static void pile_up(struct env *env, struct backlog *backlog) {
    for (size_t i = 0; i < CHORES; i++) {
        backlog->chores[i] =
            (struct env_work){.run = do_nothing, .done = count_chore, .arg = backlog};
        env_work_submit(env, LANE_BACKGROUND, &backlog->chores[i]);
    }
}

TEST("4", 0, healing_does_not_wait_for_compactions) {
    static struct backlog backlogs[3];
    struct sim_options slow_work = {
        .seed = 6, .work_min_ns = 100 * NS_PER_MS, .work_max_ns = 100 * NS_PER_MS};
    struct estate *estate = begin_with(&slow_work, 3, 1);
    struct sim *sim = estate->cluster.sim;
    /* The versions of one row cannot be split: they make a snapshot that is synced on a lane. */
    sim_client_surely(&estate->client, "CREATE TABLE big AS SELECT repeat('a', 300000) AS v");
    sim_client_surely(&estate->client, "UPDATE big SET v = repeat('b', 300000)");
    sim_client_surely(&estate->client, "UPDATE big SET v = repeat('c', 300000)");
    sim_run(sim, 3 * NS_PER_S);
    sim_crash(sim, 3, LOSE_ALL_UNSYNCED);
    uint64_t machines[] = {1, 2, add_node(estate)};
    for (size_t i = 0; i < ARRAY_LEN(machines); i++)
        pile_up(sim_env(sim, machines[i]), &backlogs[i]);
    await(estate, "healed", is_whole, 0);
    for (size_t i = 0; i < ARRAY_LEN(machines); i++)
        assert_true(backlogs[i].done < CHORES);
    end(estate);
}

TEST("4", 0, a_node_that_drains_leads_nothing_and_is_given_nothing_until_it_resumes) {
    struct estate *estate = begin(3, 3, 100);
    struct sim_cluster *cluster = &estate->cluster;
    sim_run(cluster->sim, 10 * NS_PER_S);
    uint64_t home = sim_cluster_leader(cluster);
    assert_int_equal(look(cluster).ranges, look(cluster).leaders[home]);
    assert_status(STATUS_OK, set_standing(estate, 1, home, NODE_DRAINING));
    await(estate, "drained", leads_nothing, home);
    expect_rest(estate);
    assert_true(leads_nothing(cluster, home));
    assert_status(STATUS_OK, set_standing(estate, 1, home, NODE_ACTIVE));
    for (uint64_t node = 1; node <= 3; node++)
        if (node != home) assert_status(STATUS_OK, set_standing(estate, 1, node, NODE_DRAINING));
    assert_status(STATUS_INVALID, set_standing(estate, 1, home, NODE_DRAINING));
    await(estate, "drained", leads_nothing, home % 3 + 1);
    await(estate, "drained", leads_nothing, (home + 1) % 3 + 1);
    end(estate);
}

TEST("4", 3, a_node_may_leave_only_if_three_remain_and_ends_when_nothing_needs_it) {
    struct estate *estate = begin(4, 3, 100);
    assert_status(STATUS_NOT_FOUND, set_standing(estate, 2, 9, NODE_LEAVING));
    assert_status(STATUS_INVALID, set_standing(estate, 2, 1, NODE_LEAVING));
    assert_non_null(strstr(estate->answer.message, "only 2 would remain"));
    add_node(estate);
    sim_run(estate->cluster.sim, 2 * NS_PER_S);
    assert_status(STATUS_OK, set_standing(estate, 2, 1, NODE_LEAVING));
    await(estate, "removed", has_ended, 1);
    assert_status(STATUS_INVALID, set_standing(estate, 2, 1, NODE_ACTIVE));
    end(estate);
}

struct tally {
    size_t answered, accepted;
};

static void count_answer(void *arg, enum status status, struct slice reply,
                         const struct error *error) {
    struct tally *tally = arg;
    (void)reply, (void)error;
    tally->answered++;
    tally->accepted += status == STATUS_OK;
}

static bool both_are_answered(void *tally) { return ((struct tally *)tally)->answered == 2; }

TEST("4", 0, of_two_nodes_that_ask_to_leave_at_once_only_one_goes_if_three_must_remain) {
    struct estate *estate = begin(4, 4, 10);
    struct sim *sim = estate->cluster.sim;
    struct rpc_client *client =
        rpc_client_new(&estate->rpc, sim_address(sim, 1), SIM_CLUSTER_PORT, NULL);
    struct tally tally = {0};
    Cairn__NodeWish wish = CAIRN__NODE_WISH__INIT;
    wish.standing = NODE_LEAVING;
    for (wish.node_id = 3; wish.node_id <= 4; wish.node_id++)
        rpc_call_message(client, METHOD_NODE_SET_STANDING, &wish.base, NULL, count_answer, &tally);
    assert_true(sim_run_until(sim, both_are_answered, &tally, 20 * NS_PER_S));
    assert_int_equal(1, tally.accepted);
    rpc_client_free(client);
    end(estate);
}

static uint64_t count_rounds(const struct sim_cluster *cluster) {
    uint64_t rounds = 0;
    for (uint64_t node = 1; node <= cluster->node_count; node++)
        rounds += metrics_counter(cairn_node_metrics(sim_node(cluster->sim, node)),
                                  "cairn_placer_rounds_total", "")
                      ->value;
    return rounds;
}

TEST("4", 1, three_nodes_at_rest_are_counted_once_a_minute) {
    struct estate *estate = begin(5, 3, 100);
    sim_run(estate->cluster.sim, 15 * NS_PER_S);
    uint64_t rounds = count_rounds(&estate->cluster);
    sim_run(estate->cluster.sim, 61 * NS_PER_S);
    assert_in_range(count_rounds(&estate->cluster) - rounds, 1, 2);
    end(estate);
}

/* ---- gateway nodes -------------------------------------------------------------------------- */

static bool has_registry(const struct sim_cluster *cluster, uint64_t machine) {
    const struct node_roster *roster = cairn_node_roster(sim_node(cluster->sim, machine));
    return roster && node_roster_is_current(roster);
}

static uint64_t add_gateway(struct estate *estate) {
    uint64_t machine = sim_cluster_add(&estate->cluster);
    estate->cluster.options[machine].gateway = true;
    sim_cluster_restart(&estate->cluster, machine);
    await(estate, "joined", has_registry, machine);
    return machine;
}

static void expect_no_replicas(const struct estate *estate, uint64_t machine) {
    assert_int_equal(0, look(&estate->cluster).replicas[machine]);
    assert_int_equal(0, ranges_count(sim_cluster_ranges(&estate->cluster, machine)));
    assert_null(cairn_node_clock(sim_node(estate->cluster.sim, machine)));
}

TEST("4", 0, gateways_get_no_replicas_and_cannot_replace_a_storage_node) {
    struct estate *estate = begin(21, 3, 100);
    struct sim_cluster *cluster = &estate->cluster;
    uint64_t gateways[] = {add_gateway(estate), add_gateway(estate)};
    assert_int_equal(STATUS_INVALID, set_standing(estate, gateways[0], 3, NODE_LEAVING));
    assert_non_null(strstr(estate->answer.message, "only 2 would remain"));
    sim_crash(cluster->sim, 3, LOSE_ALL_UNSYNCED);
    sim_run(cluster->sim, 2 * DEAD_AFTER_NS);
    for (size_t i = 0; i < ARRAY_LEN(gateways); i++) {
        expect_no_replicas(estate, gateways[i]);
        assert_int_equal(SIM_OK,
                         sim_client_run(&estate->client, gateways[i],
                                        "UPDATE t SET id = -id WHERE id = 1", 5 * NS_PER_S));
    }
    add_node(estate);
    await(estate, "repaired", is_whole, 0); /* the system range wants no five replicas */
    expect_no_replicas(estate, gateways[0]);
    end(estate);
}

TEST("4", 0, a_gateway_refuses_a_replica_that_is_moved_to_it) {
    struct estate *estate = begin(22, 3, 1);
    struct sim *sim = estate->cluster.sim;
    uint64_t gateway = add_gateway(estate), leader = sim_cluster_leader(&estate->cluster);
    struct rpc_client *client =
        rpc_client_new(&estate->rpc, sim_address(sim, leader), SIM_CLUSTER_PORT, NULL);
    Cairn__RangeMove move = CAIRN__RANGE_MOVE__INIT;
    move.range = CAIRN_TABLES_RANGE;
    move.add_node = gateway;
    move.remove_node = 1 + leader % 3;
    rpc_call_message(client, METHOD_RANGE_MOVE, &move.base, NULL, on_answer, estate);
    assert_true(sim_run_until(sim, is_answered, estate, 60 * NS_PER_S));
    rpc_client_free(client);
    assert_true(estate->answer.status != STATUS_OK);
    await(estate, "whole", is_whole, 0);
    expect_no_replicas(estate, gateway);
    end(estate);
}

TEST("4", 0, a_gateway_is_removed_at_once_even_while_a_storage_node_is_down) {
    struct estate *estate = begin(23, 3, 10);
    struct sim_cluster *cluster = &estate->cluster;
    uint64_t dead = add_gateway(estate), living = add_gateway(estate);
    sim_crash(cluster->sim, dead, LOSE_ALL_UNSYNCED);
    sim_crash(cluster->sim, 3, LOSE_ALL_UNSYNCED);
    insert_rows(estate, 1);
    assert_int_equal(STATUS_OK, set_standing(estate, living, dead, NODE_LEAVING));
    assert_int_equal(STATUS_INVALID, set_standing(estate, 1, dead, NODE_ACTIVE));
    assert_non_null(strstr(estate->answer.message, "permanently removed"));
    assert_int_equal(STATUS_OK, set_standing(estate, 1, living, NODE_LEAVING));
    sim_cluster_restart(cluster, 3);
    await(estate, "it has ended", has_ended, living);
    end(estate);
}

TEST("4", 0, a_gateway_hears_of_catalog_changes_without_reading_the_catalog) {
    struct estate *estate = begin(24, 1, 1);
    struct sim *sim = estate->cluster.sim;
    const struct node_roster *roster = cairn_node_roster(sim_node(sim, add_gateway(estate)));
    sim_run(sim, 15 * NS_PER_S);
    uint64_t progress = node_roster_progress(roster);
    assert_true(progress != 0);
    sim_run(sim, 15 * NS_PER_S);
    assert_int_equal(progress, node_roster_progress(roster));
    sim_client_surely(&estate->client, "ANALYZE t");
    sim_run(sim, 4 * NS_PER_S);
    assert_true(node_roster_progress(roster) > progress);
    end(estate);
}

/* ---- interruptions -------------------------------------------------------------------------- */

/* Crashes and cuts hit moves half way, and the placer with them. */
static void grow_on_a_bad_day(uint64_t seed) {
    struct estate *estate = begin(seed, 3, ROWS / 3);
    struct sim_cluster *cluster = &estate->cluster;
    struct prng *prng = sim_prng(cluster->sim);
    uint64_t machines[] = {1, 2, 3, add_node(estate), add_node(estate)};
    for (int blow = 0; blow < 6; blow++) {
        uint64_t victim = machines[prng_below(prng, 5)], other = machines[prng_below(prng, 5)];
        bool crashes = prng_below(prng, 3) > 0;
        sim_run(cluster->sim, prng_below(prng, 4 * NS_PER_S));
        if (crashes)
            sim_crash(cluster->sim, victim, LOSE_ALL_UNSYNCED);
        else if (victim != other)
            sim_cut(cluster->sim, victim, other, true);
        sim_run(cluster->sim, prng_below(prng, blow % 3 == 1 ? 2 * DEAD_AFTER_NS : NS_PER_S));
        sim_heal(cluster->sim);
        if (crashes) sim_cluster_restart(cluster, victim);
        insert_rows(estate, 10);
        sim_cluster_check(cluster);
    }
    await(estate, "whole", is_whole, 0);
    end(estate);
}

TEST("4", 0, moves_that_are_interrupted_leave_every_range_whole_in_the_end) {
    TEST_LIMIT(60000);
    for_each_seed(1, grow_on_a_bad_day);
}
