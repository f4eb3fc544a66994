/* test_allocator_model.c - where a replica goes in random clusters, against a ranking of all
 * nodes. */
#include <stdio.h>

#include "allocator_internal.h"
#include "mem.h"
#include "placement_model.h"
#include "property.h"

enum { NODES = 7, PLACES = 8 /* two regions of two zones of two hosts */ };

/* One shared host outweighs all zones, and one zone all regions. */
static unsigned penalty(size_t a, size_t b) {
    return a == b ? 100 : a / 2 == b / 2 ? 10 : a / 4 == b / 4 ? 1 : 0;
}

static size_t draw_place(size_t node, char locality[64]) {
    size_t place = draw_below(PLACES);
    snprintf(locality, 64, "region=r%zu,zone=z%zu,host=h%zu", place / 4, place / 2, place);
    note("node %zu has %s", node, locality);
    return place;
}

PROPERTY_TEST("placement.1", 0, closeness_ranks_nodes_by_shared_hosts_then_zones_then_regions,
              500) {
    struct draft_node nodes[NODES + 1], domains[PLACES], *voters[NODES];
    struct draft_range range = {.voters = voters, .voter_count = 1 + draw_below(5)};
    size_t places[NODES + 1], compared[2], without = draw_below(range.voter_count + 1);
    unsigned expected[2] = {0}, actual[2];
    char locality[64];
    for (size_t id = 1; id <= range.voter_count + 2; id++) {
        size_t place = places[id] = draw_place(id, locality);
        nodes[id] = (struct draft_node){.id = id,
                                        .host = &domains[place],
                                        .zone = &domains[place / 2 * 2],
                                        .region = &domains[place / 4 * 4]};
        voters[id - 1] = &nodes[id];
    }
    note("the voters are the nodes 1 to %zu, and `without` is node %zu (0: NULL)",
         range.voter_count, without);
    for (size_t i = 0; i < 2; i++) {
        size_t node = compared[i] = 1 + draw_below(range.voter_count + 2);
        for (size_t voter = 1; voter <= range.voter_count; voter++)
            if (voter != node && voter != without)
                expected[i] += penalty(places[node], places[voter]);
        actual[i] = draft_closeness(&range, &nodes[node], without ? &nodes[without] : NULL);
        note("draft_closeness(node %zu) returns %u; it shares %u hosts, %u zones and %u regions",
             node, actual[i], expected[i] / 100, expected[i] / 10 % 10, expected[i] % 10);
        assert_holds(0, (actual[i] == 0) == (expected[i] == 0), "that should %sbe 0",
                     actual[i] ? "" : "not ");
    }
    assert_holds(0, (actual[0] < actual[1]) == (expected[0] < expected[1]),
                 "node %zu should %sbe less close than node %zu", compared[0],
                 expected[0] < expected[1] ? "" : "not ", compared[1]);
}

/* The criteria, most important first; lower is better. */
enum { LACKS_ROOM, CLOSENESS, LACKS_DATA, WEIGHT, LOAD, CRITERIA };

struct candidate {
    bool can_take;
    unsigned rank[CRITERIA];
};

/* Returns the first criterion in which they differ, or CRITERIA. */
static int difference(const struct candidate *a, const struct candidate *b) {
    int criterion = 0;
    while (criterion < CRITERIA && a->rank[criterion] == b->rank[criterion])
        criterion++;
    return criterion;
}

static struct candidate draw_candidate(struct model *model, size_t id, bool is_learner) {
    struct allocator_node *node = &model->nodes[id - 1];
    struct candidate candidate = {.can_take = true, .rank[LACKS_DATA] = !is_learner};
    size_t disk = draw_below(6), ranges = draw_below(3), busy = draw_below(ranges + 1);
    node->capacity_bytes = 1024 * 1024 * MIB;
    node->used_bytes = disk < 3 ? 0 : node->capacity_bytes - (disk == 3 ? 1024 * MIB : 1);
    candidate.can_take = disk <= 3;
    candidate.rank[LACKS_ROOM] = disk == 3;
    candidate.rank[WEIGHT] = (unsigned)ranges;
    candidate.rank[LOAD] = (unsigned)busy;
    for (size_t i = 0; i < ranges; i++) {
        struct allocator_range *range = model_add_range(model, (char[]){(char)('0' + id), '\0'});
        range->factor = 1;
        range->size_bytes = 4096 * MIB;
        range->commands_per_s = i < busy ? 1000 : 0;
    }
    if (is_learner) model_add_replica(model, &model->ranges[0], id, true);
    note("node %zu%s has %zu other replicas, %zu of them busy, and %s", id,
         is_learner ? ", a learner," : "", ranges, busy,
         disk < 3    ? "room"
         : disk == 3 ? "too little room"
                     : "a disk that cannot take the range");
    return candidate;
}

/* The node that the plan gives a replica of the first range instead of `dead`; 0: none. */
static size_t planned_home(struct model *model, size_t dead) {
    for (size_t i = 0, count = model_plan(model); i < count; i++) {
        const struct plan_step *step = &model->plan.steps[i];
        if (step->kind == STEP_MOVE && step->range == model->ranges[0].id && step->from == dead)
            return (size_t)step->to;
    }
    return 0;
}

PROPERTY_TEST("placement.3", 2,
              a_new_replica_goes_to_the_best_node_unless_that_reduces_availability, 400) {
    static const char *const reasons[] = {"has room", "is less close", "is the learner",
                                          "has less weight", "has less load"};
    struct model *model = model_new(1, 0);
    struct candidate candidates[NODES + 1] = {{0}};
    size_t places[NODES + 1], takers = 0, factor = 2 + draw_below(4);
    size_t dead = factor >= 3 && draw_chance(30) ? factor : 0,
           voters = dead ? factor : 1 + draw_below(factor - 1);
    size_t learner = draw_chance(30) ? voters + 1 + draw_below(NODES - voters) : 0;
    char locality[64], holders[] = "12345";
    for (size_t id = 1; id <= NODES; id++) {
        places[id] = draw_place(id, locality);
        model_add_node(model, locality);
    }
    holders[voters] = '\0';
    model_add_range(model, holders)->factor = (unsigned)factor;
    model->ranges[0].size_bytes = MIB;
    note("a range that wants %zu voters has the nodes 1 to %zu%s", factor, voters,
         dead ? ", the last of them dead" : "");
    if (dead) model_silence(model, dead, MODEL_DEAD_AFTER_NS + NS_PER_S);
    for (size_t id = voters + 1; id <= NODES; id++) {
        candidates[id] = draw_candidate(model, id, id == learner);
        takers += candidates[id].can_take;
        for (size_t voter = 1; voter <= voters; voter++)
            if (voter != dead) candidates[id].rank[CLOSENESS] += penalty(places[id], places[voter]);
    }
    size_t home = planned_home(model, dead);
    bool needs_two = !dead && voters % 2 == 1 && voters + 1 < factor;
    assert_holds(2, (home != 0) == (takers > needs_two),
                 "%zu nodes can take the range, and it should %sget a replica", takers,
                 home ? "not " : "");
    assert_holds(3, home == 0 || candidates[home].can_take, "node %zu cannot take the replica",
                 home);
    for (size_t id = 1; home != 0 && id <= NODES; id++) {
        int criterion = difference(&candidates[id], &candidates[home]);
        assert_holds(0,
                     !candidates[id].can_take || criterion == CRITERIA ||
                         candidates[id].rank[criterion] > candidates[home].rank[criterion],
                     "the replica goes to node %zu, but node %zu %s", home, id, reasons[criterion]);
    }
    mem_free(model);
}
