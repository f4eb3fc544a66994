/* placement_model.c - see the header. */
#include "placement_model.h"

#include <inttypes.h>

#include "harness.h"
#include "mem.h"
#include "ranges.h"

static struct allocator_replica *replicas_of(struct model *model,
                                             const struct allocator_range *range) {
    return model->replicas[range - model->ranges];
}

/* ---- building ------------------------------------------------------------------------------- */

struct model *model_new(uint64_t seed, size_t nodes) {
    struct model *model = MEM_NEW(struct model);
    prng_seed(&model->prng, seed);
    while (model->node_count < nodes)
        model_add_node(model, "");
    return model;
}

uint64_t model_add_node(struct model *model, const char *locality) {
    struct error error;
    assert_true(model->node_count < MODEL_NODES_MAX);
    struct allocator_node *node = &model->nodes[model->node_count++];
    *node = (struct allocator_node){.id = model->node_count, .alive = true};
    assert_ok(locality_parse(locality, &node->locality, &error), &error);
    return node->id;
}

void model_add_replica(struct model *model, struct allocator_range *range, uint64_t node,
                       bool learner) {
    assert_true(range->replica_count < MODEL_REPLICAS_MAX);
    replicas_of(model, range)[range->replica_count++] = (struct allocator_replica){
        .node_id = node, .learner = learner, .ready = model->nodes[node - 1].alive};
    model->nodes[node - 1].used_bytes += range->size_bytes;
    if (range->leader == 0) range->leader = node;
}

struct allocator_range *model_add_range(struct model *model, const char *nodes) {
    assert_true(model->range_count < MODEL_RANGES_MAX);
    size_t i = model->range_count++;
    struct allocator_range *range = &model->ranges[i];
    *range = (struct allocator_range){.id = RANGE_ID_NEXT + model->ranges_made++,
                                      .replicas = model->replicas[i],
                                      .factor = REPLICATION_FACTOR};
    for (; *nodes; nodes++)
        model_add_replica(model, range, (uint64_t)(*nodes - '0'), false);
    return range;
}

void model_add_system(struct model *model, const char *nodes) {
    for (uint64_t id = RANGE_ID_FIRST; id <= RANGE_ID_CLOCK; id++) {
        struct allocator_range *range = model_add_range(model, nodes);
        range->id = id;
        range->factor = REPLICATION_FACTOR_SYSTEM;
    }
}

/* The ranges from `from` on come to lie from `to` on. */
static void shift_ranges(struct model *model, size_t from, size_t to) {
    size_t count = model->range_count - from;
    assert_true(to + count <= MODEL_RANGES_MAX);
    memmove(&model->ranges[to], &model->ranges[from], count * sizeof(model->ranges[0]));
    memmove(&model->replicas[to], &model->replicas[from], count * sizeof(model->replicas[0]));
    model->range_count = to + count;
    for (size_t i = to; i < model->range_count; i++)
        model->ranges[i].replicas = model->replicas[i];
}

struct allocator_range *model_split(struct model *model, struct allocator_range *range) {
    size_t at = (size_t)(range - model->ranges);
    struct allocator_range *right = range + 1;
    range->size_bytes /= 2;
    range->commands_per_s /= 2;
    shift_ranges(model, at, at + 1);
    right->id = RANGE_ID_NEXT + model->ranges_made++;
    right->touches_previous = true;
    right->pinned = right->border_is_ruled = false;
    right->peak_per_s = 0;
    return right;
}

/* ---- elections ------------------------------------------------------------------------------ */

static bool has_majority(const struct allocator_range *range) {
    size_t voters = 0, ready = 0;
    for (size_t i = 0; i < range->replica_count; i++) {
        voters += !range->replicas[i].learner;
        ready += !range->replicas[i].learner && range->replicas[i].ready;
    }
    return 2 * ready > voters;
}

static bool can_lead(const struct allocator_range *range, uint64_t node) {
    for (size_t i = 0; i < range->replica_count; i++)
        if (range->replicas[i].node_id == node)
            return range->replicas[i].ready && !range->replicas[i].learner;
    return false;
}

static void elect(struct model *model, struct allocator_range *range) {
    if (!has_majority(range)) {
        range->leader = 0;
        return;
    }
    while (!can_lead(range, range->leader))
        range->leader = range->replicas[prng_below(&model->prng, range->replica_count)].node_id;
}

static void set_alive(struct model *model, uint64_t node, bool alive, uint64_t silent_ns) {
    model->nodes[node - 1].alive = alive;
    model->nodes[node - 1].silent_ns = silent_ns;
    for (size_t r = 0; r < model->range_count; r++) {
        for (size_t i = 0; i < model->ranges[r].replica_count; i++)
            if (model->replicas[r][i].node_id == node) model->replicas[r][i].ready = alive;
        elect(model, &model->ranges[r]);
    }
}

void model_silence(struct model *model, uint64_t node, uint64_t silent_ns) {
    set_alive(model, node, false, silent_ns);
}

void model_revive(struct model *model, uint64_t node) { set_alive(model, node, true, 0); }

/* ---- steps ---------------------------------------------------------------------------------- */

static struct allocator_range *find_range(struct model *model, uint64_t id) {
    struct allocator_range *range = model->ranges;
    while (range->id != id)
        range++;
    return range;
}

static void remove_replica(struct model *model, struct allocator_range *range, uint64_t node) {
    struct allocator_replica *replicas = replicas_of(model, range);
    size_t i = 0;
    assert_true(model_holds(range, node));
    while (replicas[i].node_id != node)
        i++;
    replicas[i] = replicas[--range->replica_count];
    uint64_t *used = &model->nodes[node - 1].used_bytes;
    *used -= *used < range->size_bytes ? *used : range->size_bytes;
}

static void move(struct model *model, struct allocator_range *range, uint64_t from, uint64_t to) {
    assert_false(to != 0 && can_lead(range, to));
    if (to != 0 && model_holds(range, to)) remove_replica(model, range, to); /* a learner */
    if (to != 0) model_add_replica(model, range, to, false);
    if (from != 0) remove_replica(model, range, from);
    assert_true(has_majority(range));
    elect(model, range);
    model->moves++;
}

static void merge(struct model *model, struct allocator_range *left, uint64_t right_id) {
    struct allocator_range *right = left + 1;
    assert_int_equal(right_id, right->id);
    assert_true(right->touches_previous && !right->pinned && !right->border_is_ruled);
    assert_true(left->id >= RANGE_ID_NEXT && left->factor == right->factor);
    assert_true(!left->size_is_guess && !right->size_is_guess && right->leave == RANGE_IS_FREE);
    assert_int_equal(left->replica_count, right->replica_count);
    for (size_t i = 0; i < left->replica_count; i++)
        assert_true(can_lead(left, right->replicas[i].node_id) &&
                    can_lead(right, left->replicas[i].node_id));
    left->size_bytes += right->size_bytes;
    left->commands_per_s += right->commands_per_s;
    assert_true(left->size_bytes < MODEL_SPLIT_BYTES / 2);
    assert_true(left->commands_per_s < MODEL_SPLIT_PER_S / 2);
    size_t at = (size_t)(right - model->ranges);
    shift_ranges(model, at + 1, at);
    model->merges++;
}

void model_apply(struct model *model, const struct plan_step *step) {
    struct allocator_range *range = find_range(model, step->range);
    assert_true(has_majority(range) && range->leave != RANGE_IS_BUSY && step->reason[0] != '\0');
    if (step->to != 0) {
        assert_true(model->nodes[step->to - 1].alive);
        assert_int_equal(NODE_ACTIVE, model->nodes[step->to - 1].standing);
    }
    if (step->kind == STEP_MOVE) {
        move(model, range, step->from, step->to);
        return;
    }
    if (step->kind == STEP_MERGE) {
        merge(model, range, step->right);
        return;
    }
    assert_true(range->leader == step->from && can_lead(range, step->to));
    range->leader = step->to;
    model->transfers++;
}

size_t model_plan(struct model *model) {
    struct allocator_input input = {.nodes = model->nodes,
                                    .node_count = model->node_count,
                                    .ranges = model->ranges,
                                    .range_count = model->range_count,
                                    .dead_after_ns = MODEL_DEAD_AFTER_NS,
                                    .split_bytes = MODEL_SPLIT_BYTES,
                                    .split_per_s = MODEL_SPLIT_PER_S,
                                    .settling = model->plan.step_count > 0};
    allocator_plan(&input, &model->plan);
    for (size_t i = 0; i < model->plan.step_count; i++)
        for (size_t j = 0; j < model->plan.step_count; j++)
            assert_true(i == j || (model->plan.steps[i].range != model->plan.steps[j].range &&
                                   model->plan.steps[i].range != model->plan.steps[j].right));
    return model->plan.step_count;
}

size_t model_round(struct model *model) {
    size_t count = model_plan(model);
    for (size_t i = 0; i < count; i++)
        model_apply(model, &model->plan.steps[i]);
    return count;
}

size_t model_settle(struct model *model, size_t steps_max) {
    size_t steps = 0;
    while (model_round(model) > 0) {
        const struct plan_step *step = &model->plan.steps[0];
        steps += model->plan.step_count;
        if (steps > steps_max)
            fail_msg("no rest after %zu steps; range %" PRIu64 " went from %" PRIu64 " to %" PRIu64
                     ": %s",
                     steps, step->range, step->from, step->to, step->reason);
    }
    return steps;
}

/* ---- looking -------------------------------------------------------------------------------- */

bool model_holds(const struct allocator_range *range, uint64_t node) {
    for (size_t i = 0; i < range->replica_count; i++)
        if (range->replicas[i].node_id == node) return true;
    return false;
}

const char *model_nodes_of(const struct allocator_range *range) {
    static char digits[10];
    size_t len = 0;
    for (uint64_t node = 1; node <= 9; node++)
        if (model_holds(range, node)) digits[len++] = (char)('0' + node);
    digits[len] = '\0';
    return digits;
}

struct model_share model_share_of(const struct model *model, uint64_t node) {
    struct model_share share = {0};
    for (size_t i = 0; i < model->range_count; i++) {
        const struct allocator_range *range = &model->ranges[i];
        if (!model_holds(range, node)) continue;
        share.replicas++;
        share.bytes += range->size_bytes;
        if (range->leader != node || range->id == RANGE_ID_CLOCK) continue;
        share.leaders++;
        share.load += range->commands_per_s;
    }
    return share;
}

static uint64_t percent_off(const uint64_t *values, size_t count, bool only_above) {
    uint64_t sum = 0, farthest = 0;
    for (size_t i = 0; i < count; i++)
        sum += values[i];
    for (size_t i = 0; i < count; i++) {
        uint64_t scaled = values[i] * count;
        uint64_t off = scaled > sum ? scaled - sum : only_above ? 0 : sum - scaled;
        if (off > farthest) farthest = off;
    }
    return sum == 0 ? 0 : (100 * farthest + sum - 1) / sum;
}

struct model_share model_imbalance(const struct model *model) {
    uint64_t replicas[MODEL_NODES_MAX], bytes[MODEL_NODES_MAX];
    uint64_t leaders[MODEL_NODES_MAX], load[MODEL_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < model->node_count; i++) {
        if (!model->nodes[i].alive || model->nodes[i].standing != NODE_ACTIVE) continue;
        struct model_share share = model_share_of(model, model->nodes[i].id);
        replicas[count] = share.replicas;
        bytes[count] = share.bytes;
        leaders[count] = share.leaders;
        load[count++] = share.load;
    }
    return (struct model_share){.replicas = percent_off(replicas, count, false),
                                .bytes = percent_off(bytes, count, false),
                                .leaders = percent_off(leaders, count, false),
                                .load = percent_off(load, count, true)};
}
