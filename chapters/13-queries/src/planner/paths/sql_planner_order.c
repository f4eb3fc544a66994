/* sql_planner_order.c - searches for a cheap join order.
 *
 * A greedy order is determined by its first input, so each input is tried as the first. Each
 * semi-join is tried in two places: on the input that it filters, and after all joins. Without
 * statistics the costs are guesses; the smallest input then starts, and semi-joins come early.
 *
 * Invariants (1 and 2 are in sql_statistics.h)
 *  3. A trial leaves no trace: every candidate plan tests every condition.
 *  4. Of the plans that are tried, the one with the lowest estimated cost is chosen. */
#include "sql_planner_internal.h"

enum {
    SEARCH_JOINS_MAX = 400, /* that a search may plan; each takes time and a few kB */
    PAGE_TRIES_MAX = 8      /* each takes as long as planning the whole join */
};

typedef uint64_t semi_join_set; /* bit i stands for semi_joins[i] */

/* The greedy order that starts with inputs[first]. Uses up the conditions of `planner`. */
static struct planned join_from(struct planner *planner, const struct planned *inputs,
                                uint32_t count, uint32_t first) {
    struct planned joined = inputs[first];
    struct planned *others = planner_others(planner, inputs, count, first);
    for (uint32_t left = count - 1; left > 0;) {
        struct planned next = planner_take_next(planner, &joined, others, &left);
        joined = planner_join_cheapest(planner, joined, next, SQL_JOIN_INNER);
    }
    return joined;
}

/* The input with the fewest rows, among those that need no values of another. */
static uint32_t smallest_input(const struct planned *inputs, uint32_t count) {
    relation_set all = 0;
    for (uint32_t i = 0; i < count; i++)
        all |= inputs[i].relations;
    uint32_t best = UINT32_MAX;
    for (uint32_t i = 0; i < count; i++) {
        if (planner_waits(&inputs[i], all, 0)) continue;
        if (best == UINT32_MAX || inputs[i].plan->rows < inputs[best].plan->rows) best = i;
    }
    return best;
}

/* The cheapest of the greedy orders. An input that costs more by itself than a whole plan need not
 * be tried as the first. */
static struct planned cheapest_order(const struct planner *planner, const struct planned *inputs,
                                     uint32_t count) {
    uint32_t smallest = smallest_input(inputs, count);
    struct planned best = join_from(planner_trial(planner), inputs, count, smallest);
    for (uint32_t first = 0; first < count; first++) {
        if (first == smallest || inputs[first].plan->cost >= best.plan->cost) continue;
        struct planned other = join_from(planner_trial(planner), inputs, count, first);
        if (other.plan->cost < best.plan->cost) best = other;
    }
    return best;
}

/* A copy of the inputs, filtered by the semi-joins that are not `late`. */
static struct planned *filter_early(const struct planner *planner, const struct join_inputs *inputs,
                                    semi_join_set late) {
    struct planned *items =
        arena_dup(planner->arena, inputs->items, inputs->count * sizeof(*items));
    for (uint32_t i = 0; i < inputs->semi_join_count; i++) {
        const struct semi_join *semi = &inputs->semi_joins[i];
        if ((late >> i & 1) == 0)
            items[semi->input] =
                planner_semi_join(semi, planner_unordered(planner, items[semi->input]));
    }
    return items;
}

/* The cheapest plan in which the semi-joins of `late` come after all joins. */
static struct planned plan_placement(const struct planner *planner,
                                     const struct join_inputs *inputs, semi_join_set late) {
    struct planned out =
        cheapest_order(planner, filter_early(planner, inputs, late), inputs->count);
    for (uint32_t i = 0; i < inputs->semi_join_count; i++)
        if (late >> i & 1) out = planner_semi_join(&inputs->semi_joins[i], out);
    return out;
}

/* Starts with the semi-joins late, because a single early one keeps its table from being looked up
 * by an index. Moves each to its input if that is no more expensive. */
static struct planned cheapest_placement(const struct planner *planner,
                                         const struct join_inputs *inputs) {
    semi_join_set late = 0;
    for (uint32_t i = 0; i < inputs->semi_join_count; i++)
        late |= (semi_join_set)inputs->semi_joins[i].movable << i;
    struct planned best = plan_placement(planner, inputs, late);
    for (uint32_t i = 0; i < inputs->semi_join_count; i++) {
        semi_join_set fewer = late & ~((semi_join_set)1 << i);
        struct planned other = plan_placement(planner, inputs, fewer);
        if (other.plan->cost > best.plan->cost) continue;
        best = other;
        late = fewer;
    }
    return best;
}

static bool may_search(const struct planner *planner, const struct join_inputs *inputs) {
    uint32_t count = inputs->count, semi_joins = inputs->semi_join_count;
    uint32_t joins = (semi_joins + 1) * (count * (count - 1) + semi_joins);
    return count + semi_joins >= 3 && joins <= SEARCH_JOINS_MAX &&
           planner_may(planner, SQL_SWITCH_JOIN_SEARCH);
}

static bool has_lateral(const struct join_inputs *inputs) {
    for (uint32_t i = 0; i < inputs->count; i++)
        if (inputs->items[i].outer_count > 0) return true;
    return false;
}

static bool has_statistics(const struct planner *planner) {
    for (uint32_t i = 0; i < planner->select->relation_count; i++) {
        const struct bound_relation *relation = &planner->select->relations[i];
        if (relation->kind == BOUND_TABLE && relation->table->rows > 0) return true;
    }
    return false;
}

/* Starts with the smallest input. That may have no key until a LATERAL input is joined, so with
 * `searches` every input that can start is tried. */
static struct planned plain_order(const struct planner *planner, const struct planned *inputs,
                                  uint32_t count, bool searches) {
    uint32_t smallest = smallest_input(inputs, count);
    struct planned best = join_from(planner_trial(planner), inputs, count, smallest);
    for (uint32_t first = 0; searches && first < count; first++) {
        if (first == smallest || planner_waits(&inputs[first], best.relations, 0)) continue;
        struct planned other = join_from(planner_trial(planner), inputs, count, first);
        if (other.plan->cost < best.plan->cost) best = other;
    }
    return best;
}

/* A semi-join on a LATERAL input comes after the joins, or it would run for each outer row. */
static semi_join_set lateral_semi_joins(const struct join_inputs *inputs) {
    semi_join_set set = 0;
    for (uint32_t i = 0; i < inputs->semi_join_count; i++)
        set |= (semi_join_set)(inputs->items[inputs->semi_joins[i].input].outer_count > 0) << i;
    return set;
}

/* All inputs joined for their first rows, beginning with the first one that can drive the others;
 * or NULL. */
static struct page *join_for_page(struct planner *planner, const struct planned *inputs,
                                  uint32_t count) {
    for (uint32_t driver = 0, tries = 0; driver < count && tries < PAGE_TRIES_MAX; driver++) {
        struct page *page = planner_page_of(planner, &inputs[driver]);
        if (!page) continue;
        tries++;
        struct planner *trial = planner_trial(planner);
        struct planned *others = planner_others(planner, inputs, count, driver);
        for (uint32_t left = count - 1; page && left > 0;) {
            struct planned next = planner_take_next(trial, &page->joined, others, &left);
            page = planner_page_join(trial, page, next, SQL_JOIN_INNER);
        }
        if (page) return page;
    }
    return NULL;
}

struct planned planner_order_joins(struct planner *planner, const struct join_inputs *inputs) {
    uint32_t count = inputs->count;
    semi_join_set late = count > 1 ? lateral_semi_joins(inputs) : 0;
    const struct planned *items = filter_early(planner, inputs, late);
    if (count == 1) return items[0];
    bool lateral = has_lateral(inputs), may = may_search(planner, inputs);
    bool searches = may && !lateral && has_statistics(planner);
    if (searches) planner_close_equalities(planner, inputs);
    struct planned out = searches ? cheapest_placement(planner, inputs)
                                  : plain_order(planner, items, count, may && lateral);
    out.page = join_for_page(planner, items, count);
    if (out.page) out.page->instead_of = out.plan;
    planner_note_join(&out, (struct join_recipe){out.plan, planner, items, count, SQL_JOIN_INNER});
    for (uint32_t i = 0; i < inputs->semi_join_count; i++)
        if (late >> i & 1) out = planner_semi_join(&inputs->semi_joins[i], out);
    return out;
}
