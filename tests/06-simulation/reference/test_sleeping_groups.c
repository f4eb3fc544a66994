/* Many groups on three simulated nodes, most of them asleep at any time, while nodes crash and
 * links fail: each group goes on to elect and to commit, and no read is out of date. And
 * hundreds of groups on machines that are too slow for them (replica_pace.c).
 *
 * CAIRN_SEED=n runs one seed, CAIRN_SEEDS=n so many. */
#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "env_sim_impl.h"
#include "many_groups.h"
#include "mem.h"
#include "replica_internal.h"
#include "sim_fixture.h"

enum { NODES = 3, GROUPS = 40, CLIENTS = 4 };

/* What clients know of a group. Its numbers only grow, and one write is under way at a time. */
struct group {
    uint64_t written, acknowledged;
    bool writing;
};

/* One request under way at one node. */
struct client {
    struct world *world;
    struct proposal proposal;
    struct read_barrier barrier;
    struct buf payload;
    bool busy;
    uint64_t node, life;
    uint64_t group, number, least; /* number: of a write; least: what a read must find */
};

struct world {
    struct sim *sim;
    struct many_options options[NODES + 1];
    char addresses[NODES][32];
    const char *join[NODES];
    uint64_t lives[NODES + 1];
    struct group groups[GROUPS + 1];
    struct client clients[CLIENTS];
    uint64_t writes, reads, asleep, seen;
    unsigned long seed;
};

/* ---- nodes ---------------------------------------------------------------------------------- */

static void *start(struct env *env, const void *options, struct error *error) {
    struct many_node *node = NULL;
    return many_start(env, options, &node, error) == STATUS_OK ? node : NULL;
}
static void stop(void *node) { many_stop(node); }
static const struct node_ops node_ops = {start, stop, stop};

static void power_on(struct world *world, uint64_t id) {
    struct error error;
    if (sim_is_up(world->sim, id)) return;
    world->lives[id]++;
    assert_ok(sim_start(world->sim, id, &error), &error);
}

/* Nobody hears what became of the requests there. */
static void power_off(struct world *world, uint64_t id) {
    if (!sim_is_up(world->sim, id)) return;
    sim_crash(world->sim, id, LOSE_ALL_UNSYNCED);
    for (int i = 0; i < CLIENTS; i++) {
        struct client *client = &world->clients[i];
        if (!client->busy || client->node != id) continue;
        client->busy = false;
        if (client->number > 0) world->groups[client->group].writing = false;
    }
}

static struct replica *replica_at(const struct world *world, uint64_t id, uint64_t group) {
    const struct many_node *node = sim_node(world->sim, id);
    return node ? many_replica(node, group) : NULL;
}

/* ---- clients -------------------------------------------------------------------------------- */

static void on_written(struct proposal *proposal, enum status status, uint64_t index) {
    struct client *client = proposal->arg;
    struct group *group = &client->world->groups[client->group];
    (void)index;
    client->busy = group->writing = false;
    if (status != STATUS_OK) return;
    if (client->number > group->acknowledged) group->acknowledged = client->number;
    client->world->writes++;
}

static void on_read(struct read_barrier *barrier, enum status status) {
    struct client *client = barrier->arg;
    struct world *world = client->world;
    client->busy = false;
    if (status != STATUS_OK) return;
    uint64_t value = many_value(sim_node(world->sim, client->node), client->group);
    if (value < client->least)
        fail_msg("seed %lu: node %d read %d from group %d, and %d was acknowledged before it was "
                 "asked",
                 world->seed, (int)client->node, (int)value, (int)client->group,
                 (int)client->least);
    world->reads++;
}

static void request(struct client *client, uint64_t node, uint64_t group, bool write) {
    struct world *world = client->world;
    struct replica *replica = replica_at(world, node, group);
    if (client->busy || replica == NULL || (write && world->groups[group].writing)) return;
    struct replicator *replicator = replica_replicator(replica);
    client->busy = true;
    client->node = node;
    client->group = group;
    client->number = write ? ++world->groups[group].written : 0;
    client->least = world->groups[group].acknowledged;
    if (write) {
        world->groups[group].writing = true;
        buf_clear(&client->payload);
        put_u64le(&client->payload, client->number);
        client->proposal = (struct proposal){
            .payload = buf_slice(&client->payload), .done = on_written, .arg = client};
        replicator->ops->propose(replicator, &client->proposal);
    } else {
        client->barrier = (struct read_barrier){.done = on_read, .arg = client};
        replicator->ops->read_barrier(replicator, &client->barrier);
    }
}

/* The node that takes itself for the leader, if there is one: two may do so. */
static uint64_t find_leader(const struct world *world, uint64_t group, uint64_t first) {
    for (uint64_t i = 0; i < NODES; i++) {
        uint64_t id = (first + i) % NODES + 1;
        struct replica *replica = replica_at(world, id, group);
        if (replica == NULL) continue;
        struct replicator *replicator = replica_replicator(replica);
        if (replicator->ops->leads(replicator, NULL)) return id;
    }
    return 0;
}

/* ---- a bad life ----------------------------------------------------------------------------- */

static void count_sleepers(struct world *world) {
    for (uint64_t id = 1; id <= NODES; id++) {
        for (uint64_t group = 1; group <= GROUPS; group++) {
            struct replica *replica = replica_at(world, id, group);
            if (replica == NULL) continue;
            world->seen++;
            world->asleep += replica_raft_status(replica).asleep;
        }
    }
}

static void live(struct world *world, uint64_t duration_ns) {
    struct prng *prng = sim_prng(world->sim);
    uint64_t end_ns = sim_now_ns(world->sim) + duration_ns;
    while (sim_now_ns(world->sim) < end_ns) {
        sim_run(world->sim, prng_below(prng, 40 * NS_PER_MS) + 1);
        uint64_t id = prng_between(prng, 1, NODES), other = prng_between(prng, 1, NODES);
        uint64_t group = prng_between(prng, 1, GROUPS), what = prng_below(prng, 400);
        if (what == 0) power_off(world, id);
        if (what < 12) power_on(world, id);
        if (what == 12 && id != other) sim_cut(world->sim, id, other, true);
        if (what >= 13 && what < 16) sim_heal(world->sim);
        uint64_t leader = find_leader(world, group, id);
        struct client *client = &world->clients[prng_below(prng, CLIENTS)];
        if (leader != 0) request(client, leader, group, prng_below(prng, 2) == 0);
        if (what >= 380) count_sleepers(world);
    }
}

static bool idle(void *arg) { return !((struct world *)arg)->clients[0].busy; }

/* All groups must take a write again within 10 s after the last fault. */
static void check_progress(struct world *world) {
    sim_heal(world->sim);
    for (uint64_t id = 1; id <= NODES; id++)
        power_on(world, id);
    uint64_t give_up_ns = sim_now_ns(world->sim) + 10 * NS_PER_S;
    struct client *client = &world->clients[0];
    if (!sim_run_until(world->sim, idle, world, 10 * NS_PER_S)) fail_msg("a request never ends");
    for (uint64_t group = 1; group <= GROUPS; group++) {
        uint64_t before = world->groups[group].acknowledged;
        while (world->groups[group].acknowledged == before) {
            if (sim_now_ns(world->sim) > give_up_ns)
                fail_msg("seed %lu: group %d takes no writes any more", world->seed, (int)group);
            sim_run(world->sim, NS_PER_MS);
            uint64_t leader = find_leader(world, group, 0);
            if (leader != 0) request(client, leader, group, true);
            if (!sim_run_until(world->sim, idle, world, 10 * NS_PER_S))
                fail_msg("seed %lu: a write to group %d never ends", world->seed, (int)group);
        }
    }
}

static bool all_sleep(void *arg) {
    const struct world *world = arg;
    for (uint64_t id = 1; id <= NODES; id++)
        for (uint64_t group = 1; group <= world->options[id].groups; group++)
            if (!replica_raft_status(replica_at(world, id, group)).asleep) return false;
    return true;
}

/* ---- seeds ---------------------------------------------------------------------------------- */

static struct world *new_world(unsigned long seed, uint64_t groups) {
    struct world *world = MEM_NEW(struct world);
    world->seed = seed;
    world->sim = new_sim(seed);
    for (uint64_t id = 1; id <= NODES; id++) {
        world->options[id] = (struct many_options){.node_id = id,
                                                   .address = world->addresses[id - 1],
                                                   .join = world->join,
                                                   .join_count = NODES,
                                                   .data = "data",
                                                   .groups = groups,
                                                   .sleep_after_ns = 300 * NS_PER_MS};
        uint64_t machine = sim_add(world->sim, &node_ops, &world->options[id]);
        snprintf(world->addresses[id - 1], sizeof(world->addresses[0]), "%s:9601",
                 sim_address(world->sim, machine));
        world->join[id - 1] = world->addresses[id - 1];
    }
    for (int i = 0; i < CLIENTS; i++)
        world->clients[i].world = world;
    for (uint64_t id = 1; id <= NODES; id++)
        power_on(world, id);
    return world;
}

static void free_world(struct world *world) {
    sim_free(world->sim);
    for (int i = 0; i < CLIENTS; i++)
        buf_deinit(&world->clients[i].payload);
    mem_free(world);
}

TEST("4", 0, groups_that_sleep_elect_commit_and_read_as_well_as_others) {
    TEST_LIMIT(60000);
    const char *only = getenv("CAIRN_SEED"), *count = getenv("CAIRN_SEEDS");
    unsigned long first = only ? strtoul(only, NULL, 10) : 1;
    unsigned long last = only ? first : count ? strtoul(count, NULL, 10) : 6;
    uint64_t writes = 0, reads = 0, asleep = 0, seen = 0;
    for (unsigned long seed = first; seed <= last; seed++) {
        struct world *world = new_world(seed, GROUPS);
        live(world, 20 * NS_PER_S);
        check_progress(world);
        if (!sim_run_until(world->sim, all_sleep, world, 10 * NS_PER_S))
            fail_msg("seed %lu: nobody wants anything, and some do not sleep", seed);
        writes += world->writes;
        reads += world->reads;
        asleep += world->asleep;
        seen += world->seen;
        free_world(world);
    }
    printf("%lu seeds: %llu writes, %llu reads, asleep %llu%% of the time\n", last - first + 1,
           (unsigned long long)writes, (unsigned long long)reads,
           (unsigned long long)(seen ? 100 * asleep / seen : 0));
    expect(only || (writes > 0 && reads > 0 && asleep > seen / 10), "too little happened");
}

/* ---- overload ------------------------------------------------------------------------------- */

/* These machines take a third of a millisecond for a message. That is ample for groups that sleep,
 * and a sixth of what they need when all are awake. */
static struct world *new_slow_world(void) {
    struct world *world = new_world(1, 500);
    sim_run(world->sim, 10 * NS_PER_S);
    expect(all_sleep(world), "the groups do not sleep to begin with");
    for (uint64_t id = 1; id <= NODES; id++)
        sim_set_slowness(world->sim, id, 16 * NS_PER_US);
    return world;
}

static void expect_rest(struct world *world) {
    int seconds = 0;
    do {
        expect(++seconds <= 120, "after two minutes the groups still keep each other awake");
        sim_run(world->sim, NS_PER_S);
    } while (!all_sleep(world));
    free_world(world);
}

TEST("4", 0, slow_nodes_that_all_restart_elect_a_leader_for_every_group) {
    TEST_LIMIT(60000);
    struct world *world = new_slow_world();
    for (uint64_t id = 1; id <= NODES; id++)
        power_off(world, id);
    for (uint64_t id = 1; id <= NODES; id++)
        power_on(world, id);
    expect_rest(world);
}

TEST("4", 0, slow_nodes_come_to_rest_after_one_of_them_was_away) {
    TEST_LIMIT(60000);
    struct world *world = new_slow_world();
    power_off(world, 1);
    sim_run(world->sim, NS_PER_S);
    power_on(world, 1);
    expect_rest(world);
}

struct delay {
    struct sim_machine *machine;
    uint64_t turn_ns;
};

static void dawdle(void *arg) {
    const struct delay *delay = arg;
    delay->machine->busy_until_ns += delay->turn_ns;
}

/* Whether node 1 takes itself for behind after three seconds in which each turn takes so long. */
static bool is_behind_after(struct world *world, uint64_t turn_ns) {
    struct delay delay = {world->sim->machines[1], turn_ns};
    struct env_turn_hook hook = {.callback = dawdle, .arg = &delay};
    env_turn_hook_add(sim_env(world->sim, 1), &hook);
    sim_run(world->sim, 3 * NS_PER_S);
    env_turn_hook_remove(sim_env(world->sim, 1), &hook);
    return replica_pace_is_behind(replica_at(world, 1, 1)->set);
}

TEST("4", 0, a_node_is_behind_only_while_its_turns_take_two_heartbeat_intervals) {
    struct world *world = new_world(1, 1);
    sim_run(world->sim, 3 * NS_PER_S);
    assert_false(is_behind_after(world, 90 * NS_PER_MS));
    assert_true(is_behind_after(world, 120 * NS_PER_MS));
    assert_false(is_behind_after(world, 60 * NS_PER_MS));
    free_world(world);
}
