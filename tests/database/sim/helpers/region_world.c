/* region_world.c - building, breaking and inspecting a cluster in three regions. */
#include "region_world.h"

#include <stdio.h>

#include "cli_key.h"
#include "cluster_settings.pb-c.h"
#include "harness.h"
#include "mem.h"

struct region_world *regions_prepare(uint64_t seed, size_t nodes) {
    static const char *const names[REGIONS] = {"eu", "us", "asia"};
    struct region_world *world = MEM_NEW(struct region_world);
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, REGIONS);
    sim_client_init(&world->client, &world->cluster);
    world->sim = world->cluster.sim;
    world->count = nodes;
    for (size_t i = 0; i < nodes; i++) {
        uint64_t machine = world->machines[i] =
            i < REGIONS ? i + 1 : sim_cluster_add(&world->cluster);
        snprintf(world->cluster.options[machine].locality.region, LOCALITY_NAME_MAX, "%s",
                 names[i % REGIONS]);
        for (size_t other = 0; other < i; other++)
            if (other % REGIONS != i % REGIONS)
                sim_set_delay(world->sim, machine, world->machines[other],
                              ROUND_TRIP_MS * NS_PER_MS / 2);
    }
    return world;
}

void regions_start(struct region_world *world) {
    sim_cluster_form(&world->cluster);
    regions_set(world, "election_timeout", "1s");
    regions_set(world, "clock_bound", "500ms");
    regions_set(world, "home_region", "eu");
    regions_mend(world);
    sim_run(world->sim, 8 * NS_PER_S);
}

void regions_free(struct region_world *world) {
    sim_client_deinit(&world->client);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

struct cairn_node *regions_node(const struct region_world *world, size_t node) {
    struct cairn_node *running = sim_node(world->sim, world->machines[node]);
    return running && running->router ? running : NULL;
}

struct registry_call {
    struct kv_call call;
    struct buf payload;
};

static void free_call(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct registry_call *own = CONTAINER_OF(call, struct registry_call, call);
    (void)status, (void)reply, (void)error;
    buf_deinit(&own->payload);
    mem_free(own);
}

static void call_registry(struct region_world *world, uint32_t command, struct registry_call *own) {
    size_t node = 0;
    while (!regions_node(world, node))
        node++;
    own->call = (struct kv_call){.command = command,
                                 .payload = buf_slice(&own->payload),
                                 .idempotent = true,
                                 .request = request_init(REQUEST_NO_DEADLINE),
                                 .done = free_call};
    own->call.request.principal = PRINCIPAL_NODE;
    kv_start(regions_node(world, node)->router, &own->call);
}

void regions_set(struct region_world *world, const char *name, const char *value) {
    struct registry_call *own = MEM_NEW(struct registry_call);
    Cairn__SettingChange change = CAIRN__SETTING_CHANGE__INIT;
    change.name = (char *)(uintptr_t)name;
    change.value = (char *)(uintptr_t)value;
    rpc_pack(&own->payload, &change.base);
    call_registry(world, NODE_SET_SETTING, own);
}

void regions_set_state(struct region_world *world, size_t region, enum node_standing state) {
    for (size_t i = region; i < world->count; i += REGIONS) {
        struct registry_call *own = MEM_NEW(struct registry_call);
        node_row_encode(&(struct node_row){.node_id = world->machines[i], .standing = state},
                        &own->payload);
        call_registry(world, NODE_SET_STANDING, own);
    }
}

void regions_isolate(struct region_world *world, size_t region) {
    for (size_t i = region; i < world->count; i += REGIONS)
        for (size_t other = 0; other < world->count; other++)
            if (other % REGIONS != region)
                sim_cut(world->sim, world->machines[i], world->machines[other], true);
}

void regions_crash(struct region_world *world, size_t region) {
    for (size_t i = region; i < world->count; i += REGIONS)
        sim_crash(world->sim, world->machines[i], LOSE_ALL_UNSYNCED);
}

void regions_mend(struct region_world *world) {
    sim_heal(world->sim);
    for (size_t i = 0; i < world->count; i++)
        if (!sim_is_up(world->sim, world->machines[i]))
            sim_cluster_restart(&world->cluster, world->machines[i]);
}

const struct local_range *regions_replica(const struct region_world *world, size_t node,
                                          const char *key) {
    const struct cairn_node *running = regions_node(world, node);
    struct buf bytes = BUF_INIT;
    if (!running) return NULL;
    assert_ok(cli_key_parse(key, &bytes, NULL), NULL);
    const struct local_range *range = ranges_find_key(running->ranges, buf_slice(&bytes));
    if (range && !range_holds(range->descriptor, buf_slice(&bytes))) range = NULL;
    buf_deinit(&bytes);
    return range;
}

size_t regions_leading(const struct region_world *world, const char *key) {
    for (size_t i = 0; i < world->count; i++) {
        if (!regions_node(world, i)) continue;
        const struct local_range *range = key ? regions_replica(world, i, key) : NULL;
        const struct replica *replica = key ? NULL : cairn_node_clock(regions_node(world, i));
        if (range) replica = range->replica;
        if (replica && replica_raft_status(replica).role == RAFT_LEADER) return i % REGIONS;
    }
    return REGIONS;
}

uint64_t regions_count(const struct region_world *world, const char *metric) {
    uint64_t sum = 0;
    for (size_t i = 0; i < world->count; i++)
        if (regions_node(world, i))
            sum += metrics_counter(regions_node(world, i)->metrics, metric, "")->value;
    return sum;
}

double regions_expect(struct region_world *world, size_t node, const char *sql, const char *rows) {
    uint64_t began_ns = sim_now_ns(world->sim);
    if (sim_client_run(&world->client, world->machines[node], sql, 30 * NS_PER_S) != SIM_OK)
        fail_msg("seed %d, node %zu: %s failed with \"%s\"", (int)world->cluster.seed, node, sql,
                 world->client.sqlstate);
    assert_slice_equal(slice_of_string(rows), buf_slice(&world->client.rows));
    return (double)(sim_now_ns(world->sim) - began_ns) / NS_PER_MS;
}
