/* sql_plan_weight.c - see sql_plan_weight.h. */
#include "sql_plan_weight.h"

#include <math.h>

#include "codec.h"
#include "mem.h"
#include "sql_expected_values.h"
#include "sql_selectivity_internal.h"

enum { NODES_MAX = 1000 }; /* a WITH query is visited once for each use */

static const double FILTER_CAUTION = 10; /* the rows that a filter keeps may lie far apart */

struct weighing {
    struct arena *arena;
    const struct sql_datum *values;
    const struct sql_clock *clock;
    struct sql_plan_weight weight;
    int nodes_left;
    /* The cost of a join's inner side depends on its outer side. The largest scan stands for
     * all. */
    double most_rows, most_growth; /* that a scan returns; the same relative to the old estimate */
    double cost_per_row;           /* of scans that are repeated for each outer row */
    double batched_cost;           /* of batched lookups, by the old estimate */
};

/* How a part of a plan is run. */
struct usage {
    bool repeated; /* for each row of another part */
    bool optional; /* only if another part has failed to finish within its budget */
    double pages;  /* a LIMIT above it asks for so many times the rows that were assumed; or 0 */
};

/* ---- a scan with the values ------------------------------------------------------------------ */

static bool is_param(const struct sql_expr *node) { return node->kind == SQL_EXPR_PARAM; }

static bool substitute(void *weighing, struct sql_expr *node) {
    if (is_param(node)) sql_expr_substitute_param(node, ((struct weighing *)weighing)->values);
    return true;
}

static struct sql_expr *with_values(struct weighing *weighing, struct sql_expr *expr) {
    if (!sql_expr_any(expr, is_param)) return expr;
    expr = sql_expr_copy(weighing->arena, expr);
    (void)sql_expr_walk(expr, substitute, weighing);
    expr = sql_expr_fold(weighing->arena, expr);
    sql_predict_values(weighing->arena, weighing->clock, expr);
    return expr;
}

static void give_values_to_bounds(struct weighing *weighing, struct sql_scan_bounds *bounds) {
    struct arena *arena = weighing->arena;
    struct sql_key_values *equal =
        arena_dup(arena, bounds->equal, bounds->equal_count * sizeof(*equal));
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        equal[i].values = ARENA_ARRAY(arena, struct sql_expr *, equal[i].count);
        for (uint32_t v = 0; v < equal[i].count; v++)
            equal[i].values[v] = with_values(weighing, bounds->equal[i].values[v]);
    }
    struct sql_search_condition *search =
        arena_dup(arena, bounds->search, bounds->search_count * sizeof(*search));
    for (uint32_t i = 0; i < bounds->search_count; i++) {
        search[i].operand = with_values(weighing, search[i].operand);
        search[i].test = with_values(weighing, (struct sql_expr *)search[i].test);
    }
    bounds->equal = equal;
    bounds->search = search;
    for (struct sql_scan_bounds *range = bounds, *next; range; range = next) {
        bool is_equality = range->low == range->high;
        range->low = with_values(weighing, range->low);
        range->high = is_equality ? range->low : with_values(weighing, range->high);
        next = range->or_range ? arena_dup(arena, range->or_range, sizeof(*range)) : NULL;
        range->or_range = next;
    }
}

static double rows_wanted(struct weighing *weighing, struct sql_expr *limit,
                          struct sql_expr *offset) {
    const struct sql_datum *count = known(with_values(weighing, limit));
    const struct sql_datum *skipped = known(with_values(weighing, offset));
    if (!count) return INFINITY;
    return larger(0, (double)count->integer + (skipped ? (double)skipped->integer : 0));
}

static bool has_params(const struct sql_expr *limit, const struct sql_expr *offset) {
    return sql_expr_any(limit, is_param) || sql_expr_any(offset, is_param);
}

/* The share of its rows that a scan reads before it has as many as its LIMIT needs. */
static double share_read(struct weighing *weighing, const struct sql_plan *plan, double pages) {
    const struct sql_plan_scan *scan = &plan->scan;
    if (scan->filter && scan->filter->kind == SQL_EXPR_CONST) return 1;
    double wanted = larger(1, rows_wanted(weighing, scan->limit, scan->offset));
    if (!has_params(scan->limit, scan->offset)) wanted *= larger(1, pages); /* it was derived */
    return smaller(1, wanted * (scan->filter ? FILTER_CAUTION : 1) / plan->rows);
}

/* A copy of the scan with new estimates. */
static struct sql_plan estimate_again(struct weighing *weighing, const struct sql_plan *plan,
                                      double pages) {
    struct sql_plan copy = *plan;
    if (plan->scan.points || plan->scan.lookup) return copy; /* the values would change nothing */
    copy.scan.pace = arena_pace(weighing->arena);
    give_values_to_bounds(weighing, &copy.scan.bounds);
    copy.scan.filter = with_values(weighing, copy.scan.filter);
    const struct sql_datum *decided = known(copy.scan.filter);
    if (decided && decided->boolean) copy.scan.filter = NULL;
    planner_estimate(&copy);
    double share = share_read(weighing, &copy, pages);
    copy.rows *= share;
    copy.cost *= share;
    return copy;
}

/* ---- the whole plan -------------------------------------------------------------------------- */

static void add_to_shape(struct weighing *weighing, const uint64_t *words, size_t count) {
    weighing->weight.shape =
        checksum64(slice_of(words, count * sizeof(*words)), weighing->weight.shape);
}

static void add_scan(struct weighing *weighing, const struct sql_plan *plan, struct usage usage) {
    const struct sql_plan_scan *scan = &plan->scan;
    const uint64_t shape[] = {scan->table->object.id,
                              (uint64_t)(scan->index - scan->table->indexes),
                              scan->reverse,
                              scan->bounds.equal_count,
                              scan->bounds.search_count,
                              scan->bounds.low != NULL,
                              scan->bounds.high != NULL,
                              scan->filter != NULL};
    add_to_shape(weighing, shape, ARRAY_LEN(shape));
    weighing->weight.scans++;
    struct sql_plan now = estimate_again(weighing, plan, usage.pages);
    if (usage.repeated) {
        weighing->cost_per_row += now.cost;
    } else if (scan->lookup) {
        weighing->batched_cost += now.cost;
    } else {
        weighing->weight.cost += now.cost;
        weighing->most_rows = larger(weighing->most_rows, now.rows);
        weighing->most_growth = larger(weighing->most_growth, now.rows / larger(1, plan->rows));
        if (!usage.optional && scan->demand != SQL_DEMAND_SOME)
            weighing->weight.least_cost += now.cost;
    }
}

static void add_plan(struct weighing *weighing, const struct sql_plan *plan, struct usage usage) {
    if (!plan || --weighing->nodes_left < 0) return;
    add_to_shape(weighing, &(uint64_t){plan->kind}, 1);
    if (plan->kind == SQL_PLAN_SCAN) add_scan(weighing, plan, usage);
    if (plan->kind == SQL_PLAN_LIMIT && has_params(plan->limit.limit, plan->limit.offset))
        usage.pages = rows_wanted(weighing, plan->limit.limit, plan->limit.offset) / PAGE_ROWS;
    if (plan->kind == SQL_PLAN_SHARED && !plan->shared.last_rows) {
        const struct sql_shared *query = plan->shared.query;
        struct usage shared = usage;
        shared.repeated &= !sql_plan_is_repeatable(query->dependencies);
        add_plan(weighing, query->first, shared);
        add_plan(weighing, query->step, (struct usage){.repeated = true});
    }
    add_plan(weighing, plan->left, usage);
    usage.repeated |= plan->kind == SQL_PLAN_APPLY;
    usage.optional |= plan->kind == SQL_PLAN_FALLBACK || plan->kind == SQL_PLAN_ALTERNATIVE ||
                      plan->kind == SQL_PLAN_CHOICE;
    add_plan(weighing, plan->right, usage);
}

struct sql_plan_weight sql_plan_weigh(struct arena *scratch,
                                      const struct bound_statement *statement,
                                      const struct sql_plan *plan, const struct sql_datum *values) {
    struct weighing weighing = {.arena = scratch,
                                .values = values,
                                .clock = statement->build->clock,
                                .nodes_left = NODES_MAX};
    add_plan(&weighing, plan, (struct usage){0});
    for (uint32_t i = 0; i < statement->write_count; i++)
        add_plan(&weighing, statement->writes[i]->shared.first, (struct usage){0});
    for (uint32_t i = 0; i < statement->subquery_count; i++) {
        const struct sql_subquery *subquery = statement->subqueries[i];
        struct usage usage = {.repeated = subquery->query->outer_count > 0};
        if (!subquery->joined) add_plan(&weighing, subquery->plan, usage);
    }
    struct sql_plan_weight weight = weighing.weight;
    weight.cost += weighing.cost_per_row * larger(1, weighing.most_rows) +
                   weighing.batched_cost * (weighing.most_growth > 0 ? weighing.most_growth : 1);
    if (weighing.nodes_left < 0) weight.cost = INFINITY;
    return weight;
}
