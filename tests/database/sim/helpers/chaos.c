/* chaos.c - see chaos.h. */
#include "chaos.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "mem.h"
#include "range_merge.h"
#include "range_move.h"
#include "sim_ingest.h"
#include "small_thresholds.h"

static struct prng *dice(struct chaos *chaos) { return sim_prng(chaos->cluster.sim); }

/* That of the clients comes after the founders'. */
uint64_t chaos_machine(struct chaos *chaos) {
    uint64_t place = prng_between(dice(chaos), 1, NODES + chaos->joiners);
    return place > NODES ? place + 1 : place;
}

/* For loops over them; 0: that was the last. */
static uint64_t next_machine(const struct chaos *chaos, uint64_t machine) {
    uint64_t next = machine == NODES ? NODES + 2 : machine + 1;
    return next <= chaos->cluster.last_machine ? next : 0;
}

static void crash(struct chaos *chaos, uint64_t node) {
    static const enum crash_loss losses[] = {LOSE_ALL_UNSYNCED, LOSE_SOME, LOSE_NONE};
    sim_crash(chaos->cluster.sim, node, losses[prng_below(dice(chaos), 3)]);
    chaos->down[node] = true;
    chaos->crashes++;
}

void chaos_restart_all(struct chaos *chaos) {
    for (uint64_t node = 1; node != 0; node = next_machine(chaos, node)) {
        if (!chaos->down[node]) continue;
        sim_cluster_restart(&chaos->cluster, node);
        chaos->down[node] = false;
    }
}

static void isolate(struct chaos *chaos, uint64_t node, bool cut) {
    for (uint64_t other = 1; other != 0; other = next_machine(chaos, other))
        if (other != node) sim_cut(chaos->cluster.sim, node, other, cut);
}

static uint64_t any_node(struct chaos *chaos) {
    uint64_t leader = sim_cluster_leader(&chaos->cluster);
    if (leader != 0 && prng_below(dice(chaos), 2) == 0) return leader;
    return chaos_machine(chaos);
}

void chaos_fault(struct chaos *chaos) {
    struct sim *sim = chaos->cluster.sim;
    uint64_t node = any_node(chaos), other = next_machine(chaos, node);
    if (other == 0) other = 1;
    switch (prng_below(dice(chaos), 16)) {
    case 0:
    case 1:
    case 2:
        if (!chaos->down[node]) crash(chaos, node);
        break;
    case 3:
        for (uint64_t each = 1; each != 0; each = next_machine(chaos, each))
            if (!chaos->down[each]) crash(chaos, each);
        break;
    case 4:
        isolate(chaos, node, true);
        chaos->cuts++;
        break;
    case 5:
        sim_cut(sim, node, other, true);
        chaos->cuts++;
        break;
    case 6:
    case 8:
        sim_heal(sim);
        break;
    case 7:
        sim_set_wall_offset(sim, node,
                            (int64_t)prng_below(dice(chaos), 360 * NS_PER_MS) -
                                (int64_t)(180 * NS_PER_MS));
        chaos->jumps++;
        break;
    default:
        chaos_restart_all(chaos);
        if (prng_below(dice(chaos), 2) == 0) sim_heal(sim);
        break;
    }
}

void chaos_check_alive(struct chaos *chaos) {
    for (uint64_t node = 1; node != 0; node = next_machine(chaos, node))
        if (!chaos->down[node] && !sim_is_up(chaos->cluster.sim, node))
            fail_msg("node %" PRIu64 " ended by itself", node);
    sim_cluster_check(&chaos->cluster);
}

/* Of those that the node has; NULL: none. */
static struct replica *any_group(struct chaos *chaos, uint64_t machine, uint64_t *id) {
    const struct ranges *ranges = sim_cluster_ranges(&chaos->cluster, machine);
    if (!ranges) return NULL;
    size_t i = prng_below(dice(chaos), ranges_count(ranges) + 1);
    *id = i < ranges_count(ranges) ? ranges_at(ranges, i)->id : RANGE_ID_CLOCK;
    return ranges_find_replica(ranges, *id);
}

static uint64_t any_member(struct chaos *chaos, const struct replica *group) {
    const struct raft_configuration *members = replica_configuration(group);
    return members->members[prng_below(dice(chaos), members->count)].node;
}

void chaos_transfer(struct chaos *chaos) {
    uint64_t machine = chaos_machine(chaos), id;
    struct replica *group = any_group(chaos, machine, &id);
    if (!group || replica_raft_status(group).role != RAFT_LEADER) return;
    uint64_t heir;
    do
        heir = any_member(chaos, group);
    while (heir == replica_raft_status(group).leader);
    chaos->transfers += replica_hand_over(group, heir) == STATUS_OK;
}

/* ---- nodes that come and go ----------------------------------------------------------------- */

void chaos_join(struct chaos *chaos) {
    if (chaos->joiners == JOINERS_MAX) return;
    chaos->joiners++;
    sim_cluster_restart(&chaos->cluster, sim_cluster_add(&chaos->cluster));
}

static void count(void *successes, enum status status, const struct error *error) {
    (void)error;
    *(int *)successes += status == STATUS_OK;
}

void chaos_move(struct chaos *chaos) {
    struct sim *sim = chaos->cluster.sim;
    uint64_t machine = chaos_machine(chaos), target = chaos_machine(chaos);
    struct range_move move = {0};
    struct replica *group = any_group(chaos, machine, &move.group);
    if (!group || replica_raft_status(group).role != RAFT_LEADER || !sim_is_up(sim, target)) return;
    move.add_node = cairn_node_id(sim_node(sim, target));
    move.remove_node = any_member(chaos, group);
    const struct raft_member *known =
        raft_configuration_find(replica_configuration(group), move.add_node);
    if (move.add_node == 0 || (known && known->suffrage != RAFT_LEARNER)) return;
    struct request request = request_init(env_deadline_ns(sim_env(sim, machine), 2 * NS_PER_S));
    range_move_start(cairn_node_ranges(sim_node(sim, machine)), move, &request, count,
                     &chaos->moves);
}

void chaos_merge(struct chaos *chaos) {
    struct sim *sim = chaos->cluster.sim;
    uint64_t machine = chaos_machine(chaos);
    struct range_merge merge = {.force = true};
    if (!any_group(chaos, machine, &merge.left) || merge.left == RANGE_ID_CLOCK) return;
    struct ranges *ranges = cairn_node_ranges(sim_node(sim, machine));
    struct slice end = ranges_find(ranges, merge.left)->descriptor->end;
    const struct local_range *right = end.len > 0 ? ranges_find_key(ranges, end) : NULL;
    if (!right) return;
    merge.right = right->id;
    struct request request = request_init(env_deadline_ns(sim_env(sim, machine), NS_PER_S / 2));
    range_merge_start(ranges, merge, &request, count, &chaos->merges);
}

void chaos_lose_disk(struct chaos *chaos) {
    uint64_t machine = chaos_machine(chaos);
    if (chaos->lost_disks > 0) return;
    if (!chaos->down[machine]) crash(chaos, machine);
    sim_cluster_lose_data(&chaos->cluster, machine);
    chaos->lost_disks++;
}

/* ---- damaged blocks ------------------------------------------------------------------------- */

void chaos_use_sstables(struct chaos *chaos) {
    for (uint64_t node = 1; node <= NODES; node++) {
        chaos->cluster.options[node].engine = "lsm";
        chaos->cluster.options[node].cache_bytes = 4096;
    }
}

struct sstable_search {
    struct env *env;
    char *dir;
    struct file *largest;
    uint64_t size_bytes;
};

static void keep_largest_sstable(void *arg, const char *name) {
    struct sstable_search *search = arg;
    struct file *file;
    uint64_t size_bytes;
    if (!strstr(name, ".sst")) return;
    char *path = mem_printf("%s/%s", search->dir, name);
    assert_status(STATUS_OK, env_file_open(search->env, path, FILE_READ_WRITE, &file, NULL));
    assert_status(STATUS_OK, file_size(file, &size_bytes, NULL));
    mem_free(path);
    if (size_bytes <= search->size_bytes) {
        file_close(file);
        return;
    }
    if (search->largest) file_close(search->largest);
    search->largest = file;
    search->size_bytes = size_bytes;
}

void chaos_damage_block(struct chaos *chaos, uint64_t machine) {
    struct sstable_search search = {
        .env = sim_env(chaos->cluster.sim, machine),
        .dir = mem_printf("%s/engine", chaos->cluster.options[machine].data_dir)};
    assert_status(STATUS_OK,
                  env_dir_list(search.env, search.dir, keep_largest_sstable, &search, NULL));
    if (!search.largest) fail_msg("machine %" PRIu64 " has no SSTable to damage", machine);
    /* The middle of the file holds data blocks; the index and the filter are read only once. */
    uint64_t offset = prng_between(dice(chaos), search.size_bytes / 4, search.size_bytes / 4 * 3);
    uint8_t byte;
    size_t read;
    assert_status(STATUS_OK, file_read_at(search.largest, offset, &byte, 1, &read, NULL));
    byte ^= (uint8_t)(1U << prng_below(dice(chaos), 8));
    assert_status(STATUS_OK, file_write_at(search.largest, offset, slice_of(&byte, 1), NULL));
    assert_status(STATUS_OK, file_sync(search.largest, NULL));
    file_close(search.largest);
    mem_free(search.dir);
}

/* ---- old disks ------------------------------------------------------------------------------ */

void chaos_enable_guard(struct chaos *chaos) {
    for (uint64_t node = 1; node <= NODES; node++)
        chaos->cluster.options[node].without_rollback_guard = false;
}

void chaos_save_disk(struct chaos *chaos, uint64_t machine) {
    const char *dir = chaos->cluster.options[machine].data_dir;
    sim_copy_directory(chaos->cluster.sim, machine, dir, machine, "saved");
}

void chaos_old_disk(struct chaos *chaos, uint64_t machine) {
    const char *dir = chaos->cluster.options[machine].data_dir;
    if (!chaos->down[machine]) crash(chaos, machine);
    sim_copy_directory(chaos->cluster.sim, machine, "saved", machine, dir);
}

/* ---- seeds ---------------------------------------------------------------------------------- */

/* Small logs, so that they are compacted and followers need snapshots; old versions that go at
 * once, soon or never; a machine of one kind or another. With an odd seed ranges are split all the
 * time; with every third, each write of a commit is a piece of its own. */
void chaos_prepare_with(struct chaos *chaos, struct sim_options options) {
    uint64_t seed = options.seed;
    struct prng prng;
    prng_seed(&prng, seed ^ UINT64_C(0x5ca1ab1e));
    if (prng_below(&prng, 3) == 0) options.sync_max_ns = 40 * NS_PER_MS;
    if (prng_below(&prng, 3) == 0) options.latency_max_ns = 15 * NS_PER_MS;
    sim_cluster_prepare(&chaos->cluster, &options, NODES);
    bool small = prng_below(&prng, 4) > 0, slow = prng_below(&prng, 2) == 0;
    static const uint64_t retentions_ns[] = {30 * NS_PER_MS, 600 * NS_PER_MS, 3 * NS_PER_S, 0};
    uint64_t retention_ns = retentions_ns[prng_below(&prng, ARRAY_LEN(retentions_ns))];
    chaos->born_cut = prng_below(&prng, 2) == 0;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct cairn_node_options *node_options = &chaos->cluster.options[node];
        node_options->log_segment_bytes = small ? 8 * 1024 : 1024 * 1024;
        node_options->flush_log_bytes = small ? 16 * 1024 : 256 * 1024;
        node_options->keep_log_bytes = small && slow ? 1 : 0;
        node_options->retention_ns = retention_ns;
        if (node_options->range_size_bytes == 0 && seed % 2 == 1)
            node_options->range_size_bytes = 1024;
        node_options->commit_piece_bytes = seed % 3 == 0 ? 40 : 0;
        /* or no batch would need two turns */
        node_options->writes_per_turn = seed % 5 == 4 ? 3 : 0;
        node_options->engine_would_block_percent = slow ? 10 : 0;
        node_options->engine_busy_percent = slow ? 20 : 0;
        /* Few writes would reach a slow engine, and be refused, through a large buffer. */
        node_options->combined_writes = slow ? 1 + seed % 16 : 0;
    }
    static struct thresholds thresholds;
    if (getenv("CAIRN_SMALL_THRESHOLDS")) small_thresholds_pick(&thresholds, &chaos->cluster);
    sim_ingest_enable(&chaos->cluster, &thresholds);
}

void chaos_prepare(struct chaos *chaos, uint64_t seed) {
    chaos_prepare_with(chaos, (struct sim_options){.seed = seed});
}

void for_each_seed(uint64_t usual, void (*history)(uint64_t seed)) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t count = many ? strtoull(many, NULL, 10) : only ? 1 : usual;
    for (uint64_t seed = first; seed < first + count; seed++) {
        printf("seed %" PRIu64 "\n", seed);
        fflush(stdout);
        history(seed);
    }
}
