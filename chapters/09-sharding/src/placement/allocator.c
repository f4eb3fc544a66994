/* allocator.c - makes the draft of a cluster, and keeps its sums right while steps are added. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "allocator_internal.h"
#include "ranges.h"

/* An empty range still costs a Raft group, and it may grow. */
#define EMPTY_RANGE_WEIGHT (UINT64_C(8) << 20)
/* A disk keeps a tenth free, or so much. At half of that it is full. */
#define RESERVE_MAX_BYTES (UINT64_C(10) << 30)
enum { SAME_REGION = 1, SAME_ZONE = RAFT_MAX_VOTERS, SAME_HOST = SAME_ZONE * RAFT_MAX_VOTERS };

/* ---- nodes ---------------------------------------------------------------------------------- */

static bool is_dead(const struct allocator_node *node, uint64_t dead_after_ns) {
    return node->standing == NODE_REMOVED || (!node->alive && node->silent_ns >= dead_after_ns);
}

bool allocator_node_stays(const struct allocator_node *node, uint64_t dead_after_ns) {
    return node->standing != NODE_LEAVING && !is_dead(node, dead_after_ns);
}

static uint64_t reserve_bytes(const struct allocator_node *node) {
    uint64_t tenth = node->capacity_bytes / 10;
    return tenth < RESERVE_MAX_BYTES ? tenth : RESERVE_MAX_BYTES;
}

static uint64_t free_bytes(const struct allocator_node *node) {
    if (node->capacity_bytes == 0) return UINT64_MAX / 2;
    return node->used_bytes < node->capacity_bytes ? node->capacity_bytes - node->used_bytes : 0;
}

bool allocator_node_is_full(const struct allocator_node *node) {
    return free_bytes(node) < reserve_bytes(node) / 2;
}

bool draft_is_full(const struct draft_node *node) {
    return node->free_bytes < reserve_bytes(node->given) / 2;
}

bool draft_has_room(const struct draft_node *node, const struct draft_range *range) {
    return node->free_bytes >= reserve_bytes(node->given) + range->size_bytes;
}

/* The search ends at the node itself, if not before. */
static const struct draft_node *first_within(const struct draft *draft,
                                             const struct draft_node *node,
                                             enum locality_distance distance) {
    const struct draft_node *other = draft->nodes;
    if (node->dead) return node; /* there may be thousands, and their places no longer matter */
    while (other->dead ||
           locality_distance(&other->given->locality, &node->given->locality) > distance)
        other++;
    return other;
}

static void add_node(struct draft *draft, const struct allocator_node *given,
                     uint64_t dead_after_ns) {
    struct draft_node *node = &draft->nodes[draft->node_count];
    *node = (struct draft_node){.given = given,
                                .id = given->id,
                                .index = draft->node_count++,
                                .dead = is_dead(given, dead_after_ns),
                                .stays = allocator_node_stays(given, dead_after_ns),
                                .takes = given->alive && given->standing == NODE_ACTIVE,
                                .free_bytes = free_bytes(given)};
    node->region = first_within(draft, node, LOCALITY_OTHER_ZONE);
    node->zone = first_within(draft, node, LOCALITY_OTHER_HOST);
    node->host = first_within(draft, node, LOCALITY_SAME_HOST);
    draft->staying_count += node->stays;
    if (node->takes) draft->takers[draft->taker_count++] = node;
}

static struct draft_node *find_node(const struct draft *draft, uint64_t id) {
    size_t low = 0, high = draft->node_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (draft->nodes[middle].id == id) return &draft->nodes[middle];
        if (draft->nodes[middle].id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

/* ---- ranges --------------------------------------------------------------------------------- */

uint64_t draft_weight(const struct draft_range *range) {
    return (draft_joins(range) ? 0 : EMPTY_RANGE_WEIGHT) + range->size_bytes;
}

uint64_t draft_busy_load(const struct draft_range *range) {
    if (range->given->id == RANGE_ID_CLOCK) return 0; /* its followers take no part in requests */
    return range->given->commands_per_s >= BUSY_PER_S ? range->given->commands_per_s : 0;
}

bool draft_votes(const struct draft_range *range, const struct draft_node *node) {
    for (size_t i = 0; i < range->voter_count; i++)
        if (range->voters[i] == node) return true;
    return false;
}

bool draft_is_ready(const struct draft_range *range, size_t voter) {
    return range->ready >> voter & 1;
}

bool draft_is_sound(const struct draft_range *range) {
    /* Lone replicas that were spread over two nodes would make the cluster need both. */
    bool has_too_few =
        range->voter_count < range->given->factor && range->voter_count < REPLICATION_FACTOR;
    return range->open && !has_too_few && range->given->leave == RANGE_IS_FREE && !range->learner &&
           range->ready == (1u << range->voter_count) - 1 && !range->head;
}

bool draft_joins(const struct draft_range *range) { return range->head && range->head != range; }

bool draft_is_system(const struct draft_range *range) {
    return range->given->id == RANGE_ID_FIRST || range->given->id == RANGE_ID_CLOCK;
}

unsigned draft_closeness(const struct draft_range *range, const struct draft_node *node,
                         const struct draft_node *without) {
    unsigned closeness = 0;
    for (size_t i = 0; i < range->voter_count; i++) {
        const struct draft_node *other = range->voters[i];
        if (other == node || other == without) continue;
        if (other->host == node->host)
            closeness += SAME_HOST;
        else if (other->zone == node->zone)
            closeness += SAME_ZONE;
        else if (other->region == node->region)
            closeness += SAME_REGION;
    }
    return closeness;
}

bool load_is_worth_moving(uint64_t load, uint64_t from_load, uint64_t to_load) {
    return to_load + load + load / 4 + from_load / 8 < from_load;
}

uint64_t load_limit(uint64_t mean, uint64_t floor, bool settling) {
    uint64_t limit = mean + mean / 3 > floor ? mean + mean / 3 : floor;
    return settling ? limit - limit / 8 : limit;
}

static void count_replica(struct draft_node *node, const struct draft_range *range) {
    node->weight += draft_weight(range);
    node->replica_load += draft_busy_load(range);
    if (range->family) range->family[node->index].replicas++;
}

static void count_arrival(struct draft_node *node, const struct draft_range *range) {
    uint64_t size_bytes = range->size_bytes;
    count_replica(node, range);
    node->free_bytes -= size_bytes < node->free_bytes ? size_bytes : node->free_bytes;
}

static void count_departure(struct draft_node *node, const struct draft_range *range) {
    node->weight -= draft_weight(range);
    node->replica_load -= draft_busy_load(range);
    if (range->family) range->family[node->index].replicas--;
    node->free_bytes += range->size_bytes;
}

static void set_leader(struct draft_range *range, struct draft_node *leader) {
    size_t counts = range->given->id != RANGE_ID_CLOCK && !draft_joins(range);
    if (range->leader) {
        range->leader->leaders -= counts;
        range->leader->leader_load -= range->given->commands_per_s;
        if (range->family) range->family[range->leader->index].leaders--;
    }
    range->leader = leader;
    leader->leaders += counts;
    leader->leader_load += range->given->commands_per_s;
    if (range->family) range->family[leader->index].leaders++;
}

static void add_voter(struct draft_range *range, struct draft_node *node,
                      const struct allocator_replica *replica) {
    bool is_live = replica->ready && node->given->alive && !node->dead;
    range->live_count += is_live;
    if (is_live && !replica->quarantined) range->ready |= 1u << range->voter_count;
    range->voters[range->voter_count++] = node;
}

static void count_voter(struct draft *draft, struct draft_range *range, struct draft_node *node) {
    count_replica(node, range);
    ARENA_GROW(&draft->arena, node->ranges, node->range_count);
    node->ranges[node->range_count++] = range;
    if (node->id == range->given->leader) set_leader(range, node);
}

/* A node that is in no registry, such as a mistyped one that a move has made a learner. */
static struct draft_node *make_stranger(struct draft *draft, uint64_t id) {
    struct draft_node *node = ARENA_NEW(&draft->arena, struct draft_node);
    *node = (struct draft_node){.id = id, .dead = true};
    return node;
}

static uint64_t usual_size_bytes(const struct allocator_input *input) {
    uint64_t bytes = 0, count = 0;
    for (size_t i = 0; i < input->range_count; i++) {
        if (input->ranges[i].size_is_guess) continue;
        bytes += input->ranges[i].size_bytes;
        count++;
    }
    return count > 0 ? bytes / count : 0;
}

/* For the range that is being added. */
static struct family_share *find_family(struct draft *draft, const struct draft_range *range) {
    if (range->given->family == 0) return NULL;
    if (range > draft->ranges && range[-1].given->family == range->given->family)
        return range[-1].family;
    return ARENA_ARRAY(&draft->arena, struct family_share, draft->node_count);
}

static void add_range(struct draft *draft, const struct allocator_range *given) {
    struct draft_range *range = &draft->ranges[draft->range_count++];
    bool all_known = true;
    range->given = given;
    range->family = find_family(draft, range);
    range->size_bytes = given->size_bytes;
    if (given->size_is_guess && range->size_bytes < draft->usual_size_bytes)
        range->size_bytes = draft->usual_size_bytes;
    range->voters = ARENA_ARRAY(&draft->arena, struct draft_node *, given->replica_count);
    for (size_t i = 0; i < given->replica_count; i++) {
        struct draft_node *node = find_node(draft, given->replicas[i].node_id);
        if (given->replicas[i].learner)
            range->learner = node ? node : make_stranger(draft, given->replicas[i].node_id);
        else if (!node)
            all_known = false;
        else
            add_voter(range, node, &given->replicas[i]);
    }
    allocator_join_run(draft, range);
    for (size_t i = 0; i < range->voter_count; i++)
        count_voter(draft, range, range->voters[i]);
    range->open = all_known && range->leader && given->leave != RANGE_IS_BUSY;
    struct draft_node *adding = find_node(draft, given->adding);
    struct draft_node *removing = find_node(draft, given->removing);
    if (adding && !draft_votes(range, adding)) count_arrival(adding, range);
    if (removing && draft_votes(range, removing)) count_departure(removing, range);
}

/* ---- the plan ------------------------------------------------------------------------------- */

static char *add_step(struct draft *draft, enum step_kind kind, struct draft_range *range,
                      const struct draft_node *from, const struct draft_node *to) {
    assert(range->open && (!to || to->takes));
    struct plan_step *step = &draft->plan->steps[draft->plan->step_count++];
    *step = (struct plan_step){.kind = kind,
                               .range = range->given->id,
                               .from = from ? from->id : 0,
                               .to = to ? to->id : 0};
    range->open = false;
    return step->reason;
}

void draft_move(struct draft *draft, struct draft_range *range, struct draft_node *from,
                struct draft_node *to, const char *reason, ...) {
    va_list arguments;
    assert(draft->moves < PLAN_MOVES_MAX);
    draft->moves++;
    va_start(arguments, reason);
    vsnprintf(add_step(draft, STEP_MOVE, range, from, to), PLAN_REASON_MAX, reason, arguments);
    va_end(arguments);
    if (from && draft_votes(range, from)) count_departure(from, range);
    if (to) count_arrival(to, range);
}

void draft_transfer(struct draft *draft, struct draft_range *range, struct draft_node *to,
                    const char *reason, ...) {
    va_list arguments;
    assert(draft->transfers < PLAN_TRANSFERS_MAX);
    draft->transfers++;
    va_start(arguments, reason);
    vsnprintf(add_step(draft, STEP_TRANSFER, range, range->leader, to), PLAN_REASON_MAX, reason,
              arguments);
    va_end(arguments);
    set_leader(range, to);
}

void draft_merge(struct draft *draft, struct draft_range *left, struct draft_range *right,
                 const char *reason, ...) {
    va_list arguments;
    assert(draft->merges < PLAN_MERGES_MAX && right->open);
    draft->merges++;
    va_start(arguments, reason);
    vsnprintf(add_step(draft, STEP_MERGE, left, NULL, NULL), PLAN_REASON_MAX, reason, arguments);
    va_end(arguments);
    draft->plan->steps[draft->plan->step_count - 1].right = right->given->id;
    right->open = false;
}

void draft_trouble(struct draft *draft, const struct draft_range *range, enum trouble trouble) {
    if (draft->plan->troubles[trouble].ranges++ == 0)
        draft->plan->troubles[trouble].example = range->given->id;
}

const char *trouble_text(enum trouble trouble) {
    static const char *const texts[TROUBLE_COUNT] = {
        [TROUBLE_NO_MAJORITY] = "without a live majority: bring their nodes back",
        [TROUBLE_NO_SUCCESSOR] = "with a dead replica that no node can replace: add a node",
        [TROUBLE_CANNOT_LEAVE] = "with no other place than a node that is leaving: add a node",
        [TROUBLE_TOO_FEW_NODES] =
            "of a table that wants more replicas than there are nodes: add some"};
    return texts[trouble];
}

void allocator_plan(const struct allocator_input *input, struct plan *plan) {
    struct draft draft = {.settling = input->settling,
                          .saturated = input->saturated,
                          .leaders_stay = input->leaders_stay,
                          .split_bytes = input->split_bytes,
                          .split_per_s = input->split_per_s,
                          .plan = plan};
    *plan = (struct plan){0};
    draft.usual_size_bytes = usual_size_bytes(input);
    arena_init(&draft.arena, 0);
    draft.nodes = ARENA_ARRAY(&draft.arena, struct draft_node, input->node_count);
    draft.takers = ARENA_ARRAY(&draft.arena, struct draft_node *, input->node_count);
    draft.ranges = ARENA_ARRAY(&draft.arena, struct draft_range, input->range_count);
    for (size_t i = 0; i < input->node_count; i++)
        add_node(&draft, &input->nodes[i], input->dead_after_ns);
    for (size_t i = 0; i < input->range_count; i++)
        add_range(&draft, &input->ranges[i]);
    allocator_repair(&draft);
    if (draft.taker_count > 0) {
        allocator_resolve_regions(&draft, input->home_region);
        allocator_merge(&draft);
        allocator_move_between_regions(&draft);
        allocator_balance(&draft);
        allocator_place_leaders(&draft);
    }
    arena_deinit(&draft.arena);
}
