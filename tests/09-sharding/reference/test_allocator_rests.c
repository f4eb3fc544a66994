/* test_allocator_rests.c - whatever happens to a cluster, the allocator mends it in a bounded
 * number of steps and then leaves it alone.
 *
 * CAIRN_SEEDS=n tries more clusters, CAIRN_SEED=s one. CAIRN_RECORD=1 rewrites
 * diagrams/09-sharding/placement.tsv, from which `make diagrams ONLY=placement` draws the chart. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "harness.h"
#include "mem.h"
#include "placement_model.h"

static uint64_t below(struct model *model, uint64_t bound) {
    return prng_below(&model->prng, bound);
}

static uint64_t add_node_in(struct model *model, uint64_t region, uint64_t zone, uint64_t host) {
    char text[96];
    snprintf(text, sizeof(text), "region=%" PRIu64 ",zone=%" PRIu64 ",host=%" PRIu64, region, zone,
             host);
    return model_add_node(model, text);
}

/* On three neighbours among the first `nodes`. */
static struct allocator_range *add_range_among(struct model *model, size_t nodes) {
    struct allocator_range *range = model_add_range(model, "");
    uint64_t first = below(model, nodes);
    range->size_bytes = (16 + below(model, 48)) * MIB;
    for (size_t i = 0; i < REPLICATION_FACTOR && i < nodes; i++)
        model_add_replica(model, range, (first + i) % nodes + 1, false);
    return range;
}

/* Zipf's law: the k-th busiest range has a k-th of the load of the busiest. */
static void skew_load(struct model *model, size_t first, uint64_t busiest) {
    for (size_t k = 0; k < model->range_count; k++)
        model->ranges[(first + k) % model->range_count].commands_per_s = busiest / (k + 5) * 5;
    model->ranges[0].commands_per_s = model->ranges[1].commands_per_s = 0;
}

/* ---- any cluster, any change ---------------------------------------------------------------- */

static void add_any_node(struct model *model, uint64_t variety) {
    uint64_t id = add_node_in(model, below(model, 1 + variety / 3), below(model, 1 + variety),
                              below(model, 1 + 3 * variety));
    if (below(model, 4) == 0)
        model->nodes[id - 1].capacity_bytes = (500 + below(model, 4000)) * MIB;
}

static void change_something(struct model *model, uint64_t variety) {
    uint64_t node = 1 + below(model, model->node_count);
    struct allocator_range *range = &model->ranges[below(model, model->range_count)];
    switch (below(model, 8)) {
    case 0:
        add_any_node(model, variety);
        break;
    case 1:
        model_silence(model, node, below(model, 2) * MODEL_DEAD_AFTER_NS);
        break;
    case 2:
        model->nodes[node - 1].standing = below(model, 2) ? NODE_DRAINING : NODE_LEAVING;
        break;
    case 3:
        skew_load(model, below(model, model->range_count), below(model, 40000));
        break;
    case 4:
        range->factor = 1 + (unsigned)below(model, 5);
        break;
    case 5:
        if (!model_holds(range, node) && range->replica_count < 6 && range->leader != 0)
            model_add_replica(model, range, node, true);
        break;
    default:
        model->nodes[node - 1].standing = NODE_ACTIVE;
        model_revive(model, node);
    }
}

/* Steps fail, and plans are dropped half done. */
static void stumble(struct model *model) {
    for (size_t i = 0, count = model_plan(model); i < count; i++)
        if (below(model, 2)) model_apply(model, &model->plan.steps[i]);
}

static void expect_all_to_be_whole(struct model *model) {
    for (uint64_t node = 1; node <= model->node_count; node++) {
        model->nodes[node - 1].standing = NODE_ACTIVE;
        model->nodes[node - 1].capacity_bytes = 0;
        model_revive(model, node);
    }
    while (model->node_count < REPLICATION_FACTOR_SYSTEM)
        model_add_node(model, "");
    model_settle(model, 8 * model->range_count);
    for (size_t i = 0; i < model->range_count; i++)
        assert_int_equal(model->ranges[i].factor, model->ranges[i].replica_count);
}

static void live_through(uint64_t seed) {
    struct model *model = model_new(seed, 0);
    uint64_t variety = below(model, 5), nodes = 1 + below(model, 12);
    while (model->node_count < nodes)
        add_any_node(model, variety);
    model_add_system(model, "1");
    for (uint64_t ranges = 1 + below(model, 100); ranges > 0; ranges--)
        add_range_among(model, nodes);
    for (int change = 0; change < 15; change++) {
        change_something(model, variety);
        stumble(model);
        if (below(model, 3) > 0) model_settle(model, 8 * model->range_count);
    }
    expect_all_to_be_whole(model);
    mem_free(model);
}

static void for_each_seed(uint64_t usual_count, void (*live)(uint64_t seed)) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t count = only ? 1 : many ? strtoull(many, NULL, 10) : usual_count;
    TEST_LIMIT(10000 + 50 * (unsigned)count);
    for (uint64_t seed = first; seed < first + count; seed++) {
        printf("CAIRN_SEED=%" PRIu64 "\n", seed);
        live(seed);
    }
}

TEST("4", 4, after_any_change_the_steps_come_to_an_end) { for_each_seed(200, live_through); }

TEST("4", 0, five_nodes_lead_dozens_of_ranges_within_a_fifth_of_their_mean) {
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct model *model = model_new(seed, 5);
        model_add_system(model, "123");
        for (uint64_t ranges = 24 + below(model, 60); ranges > 0; ranges--)
            add_range_among(model, 3)->leader = 1;
        skew_load(model, 2, below(model, 10000));
        model_settle(model, 3 * model->range_count);
        assert_in_range(model_imbalance(model).leaders, 0, 20);
        mem_free(model);
    }
}

/* ---- thirty nodes --------------------------------------------------------------------------- */

static void add_nodes_in_three_zones(struct model *model, size_t count) {
    for (size_t i = 0; i < count; i++)
        add_node_in(model, 0, model->node_count % 3, model->node_count);
}

static struct model *large_cluster(size_t nodes, size_t ranges) {
    struct model *model = model_new(11, 0);
    add_nodes_in_three_zones(model, nodes);
    model_add_system(model, "12345");
    for (size_t i = 0; i < ranges; i++)
        add_range_among(model, nodes);
    return model;
}

/* A round in which sizes are measured 3 % wrong, and loads 10 %. */
static void noisy_round(struct model *model) {
    size_t bytes = model->range_count * sizeof(model->ranges[0]);
    struct allocator_range *exact = mem_dup(model->ranges, bytes);
    for (size_t i = 0; i < model->range_count; i++) {
        struct allocator_range *range = &model->ranges[i];
        range->size_bytes = range->size_bytes * (97 + below(model, 7)) / 100;
        range->commands_per_s = range->commands_per_s * (90 + below(model, 21)) / 100;
    }
    size_t count = model_plan(model);
    memcpy(model->ranges, exact, bytes);
    mem_free(exact);
    for (size_t i = 0; i < count; i++)
        model_apply(model, &model->plan.steps[i]);
}

enum { ACT_ROUNDS = 40, QUIET_ROUNDS = 10 };

/* What follows an event: a line for each round, and at the end peace and balance. */
static void play_act(struct model *model, const char *event, size_t moves_max, struct buf *table) {
    size_t moves_before = model->moves;
    for (int round = 0; round < ACT_ROUNDS; round++) {
        size_t moves = model->moves, transfers = model->transfers;
        struct model_share off = model_imbalance(model);
        noisy_round(model);
        buf_printf(table, "%zu\t%zu\t%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\t%s\n",
                   model->moves - moves, model->transfers - transfers, off.bytes, off.leaders,
                   off.load, round == 0 ? event : "-");
        if (round >= ACT_ROUNDS - QUIET_ROUNDS) assert_int_equal(0, model->plan.step_count);
    }
    struct model_share off = model_imbalance(model);
    printf("%s: %zu moves; off by %" PRIu64 " %% in bytes, %" PRIu64 " %% in leaders, %" PRIu64
           " %% in load\n",
           event, model->moves - moves_before, off.bytes, off.leaders, off.load);
    assert_in_range(model->moves - moves_before, 0, moves_max);
    assert_in_range(off.bytes, 0, 12);
    assert_in_range(off.leaders, 0, 20);
    assert_in_range(off.load, 0, 50);
}

static void compare_with_chart(struct slice table) {
    const char *path = "diagrams/09-sharding/placement.tsv";
    bool records = getenv("CAIRN_RECORD");
    FILE *file = fopen(path, records ? "w" : "r");
    if (!file) fail_msg("cannot open %s: run the test from the root of the tree", path);
    char *drawn = mem_alloc(table.len + 1);
    if (records)
        assert_int_equal(table.len, fwrite(table.data, 1, table.len, file));
    else if (!slice_equal(table, slice_of(drawn, fread(drawn, 1, table.len + 1, file))))
        fail_msg("the run differs from %s; see the top of this file", path);
    mem_free(drawn);
    fclose(file);
}

TEST("4", 4, thirty_nodes_come_to_rest_after_joins_deaths_and_skewed_load) {
    struct model *model = large_cluster(24, 1200);
    struct buf table = BUF_INIT;
    buf_printf(&table, "moves\ttransfers\tbytes\tleaders\tload\tevent\n");
    play_act(model, "24 nodes", 100, &table);
    add_nodes_in_three_zones(model, 6);
    play_act(model, "six join", 3 * 1200 / 5, &table); /* their share, and not more */
    skew_load(model, 100, 18000);
    play_act(model, "the load gets skewed", 50, &table);
    size_t lost = 0;
    for (uint64_t node = 7; node <= 13; node += 3) { /* of one zone */
        lost += model_share_of(model, node).replicas;
        model_silence(model, node, MODEL_DEAD_AFTER_NS);
    }
    add_node_in(model, 0, 0, 101), add_node_in(model, 0, 0, 102), add_node_in(model, 0, 0, 103);
    play_act(model, "three die, three join", lost + lost / 10, &table);
    skew_load(model, 700, 18000);
    play_act(model, "other ranges get busy", 50, &table);
    compare_with_chart(buf_slice(&table));
    buf_deinit(&table);
    mem_free(model);
}

/* ---- splits, merges and moves together ------------------------------------------------------ */

/* What the leaders do by themselves, and what their stores remember. Returns the splits. */
static size_t split_ranges(struct model *model) {
    size_t before = model->range_count;
    for (size_t i = 2; i < model->range_count; i++) {
        struct allocator_range *range = &model->ranges[i];
        range->peak_per_s -= (range->peak_per_s + 7) / 8;
        if (range->peak_per_s < range->commands_per_s) range->peak_per_s = range->commands_per_s;
        bool is_due =
            range->size_bytes > MODEL_SPLIT_BYTES || range->commands_per_s >= MODEL_SPLIT_PER_S;
        if (is_due && range->leader != 0) model_split(model, range);
    }
    return model->range_count - before;
}

static void resize(struct model *model, struct allocator_range *range, uint64_t size_bytes) {
    for (size_t i = 0; i < range->replica_count; i++) {
        uint64_t *used = &model->nodes[range->replicas[i].node_id - 1].used_bytes;
        *used = (*used > range->size_bytes ? *used - range->size_bytes : 0) + size_bytes;
    }
    range->size_bytes = size_bytes;
}

/* Some neighbours are emptied, thinned out or filled, or get busy or quiet. */
static void change_a_table(struct model *model) {
    size_t first = 2 + below(model, model->range_count - 2), count = 1 + below(model, 30);
    uint64_t what = below(model, 6);
    for (size_t i = first; i < first + count && i < model->range_count; i++) {
        struct allocator_range *range = &model->ranges[i];
        if (what <= 1) resize(model, range, what * below(model, 16 * MIB));
        if (what == 2) resize(model, range, below(model, 3 * MODEL_SPLIT_BYTES));
        if (what == 3)
            range->commands_per_s = below(model, 3 * MODEL_SPLIT_PER_S / (i - first + 1));
        if (what == 0 || what == 4) range->commands_per_s = 0;
        if (what == 5) range->pinned = below(model, 4) == 0;
    }
}

/* Until all that was remembered of old loads has faded, and nothing has happened for a while. */
static void expect_rest(struct model *model) {
    size_t steps = 0, most_ranges = model->range_count;
    for (int round = 0, quiet = 0; quiet < QUIET_ROUNDS || round < ACT_ROUNDS; round++) {
        size_t splits = split_ranges(model);
        if (model->range_count > most_ranges) most_ranges = model->range_count;
        size_t count = model_round(model);
        steps += splits + count;
        quiet = splits + count > 0 ? 0 : quiet + 1;
        if (steps > 10 * most_ranges) fail_msg("no rest: %s", model->plan.steps[0].reason);
    }
}

static void expect_no_small_neighbours(const struct model *model) {
    for (size_t i = 3; i < model->range_count; i++) {
        const struct allocator_range *left = &model->ranges[i - 1], *right = &model->ranges[i];
        assert_true(right->pinned || left->factor != right->factor ||
                    left->size_bytes + right->size_bytes >= MODEL_SPLIT_BYTES / 4 ||
                    left->peak_per_s + right->peak_per_s > MODEL_SPLIT_PER_S / 4);
    }
}

static void live_with_tables(uint64_t seed) {
    struct model *model = model_new(seed, 0);
    uint64_t variety = below(model, 5), nodes = 1 + below(model, 12);
    while (model->node_count < nodes)
        add_any_node(model, variety);
    model_add_system(model, "1");
    for (uint64_t ranges = 1 + below(model, 60); ranges > 0; ranges--)
        add_range_among(model, nodes)->touches_previous = true;
    for (int change = 0; change < 10; change++) {
        change_a_table(model);
        if (below(model, 2)) change_something(model, variety);
        stumble(model);
        if (below(model, 3) > 0) expect_rest(model);
    }
    expect_all_to_be_whole(model);
    expect_rest(model);
    expect_no_small_neighbours(model);
    mem_free(model);
}

TEST("4", 4, splits_merges_and_moves_together_come_to_rest) { for_each_seed(40, live_with_tables); }

TEST("4", 4, thirty_nodes_lose_a_large_table_and_move_little_else) {
    struct model *model = large_cluster(30, 900);
    model_settle(model, 3 * model->range_count);
    for (size_t i = 2; i < model->range_count; i++) {
        struct allocator_range *range = &model->ranges[i];
        range->touches_previous = true;
        if (i >= 100 && i < 400) resize(model, range, below(model, MIB / 2));
    }
    size_t moves_before = model->moves, last_busy_round = 0;
    for (size_t round = 1; round <= 2 * ACT_ROUNDS; round++) {
        noisy_round(model);
        if (model->plan.step_count > 0) last_busy_round = round;
    }
    printf("%zu merges and %zu moves in %zu rounds\n", model->merges, model->moves - moves_before,
           last_busy_round);
    assert_in_range(model->merges, 290, 300);
    assert_in_range(model->moves - moves_before, 0, 3 * model->merges + 100);
    assert_in_range(last_busy_round, 1, ACT_ROUNDS);
    assert_in_range(model_imbalance(model).bytes, 0, 12);
    mem_free(model);
}

TEST("4", 0, a_plan_for_five_thousand_ranges_on_thirty_nodes_takes_milliseconds) {
    struct model *model = large_cluster(27, 5000);
    add_nodes_in_three_zones(model, 3);
    skew_load(model, 2, 18000);
    clock_t began = clock(); /* of the processor, so that a busy machine makes no difference */
    for (int i = 0; i < 10; i++)
        assert_true(model_round(model) >= PLAN_MOVES_MAX);
    long each_us = (long)((clock() - began) * 100000 / CLOCKS_PER_SEC);
    printf("%ld us a plan\n", each_us);
    assert_in_range(each_us, 0, harness_sanitized() ? 500000 : 100000);
    mem_free(model);
}
