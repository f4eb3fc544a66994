/* sql_planner_lookup.c - joins that look rows up by an index instead of reading a whole table.
 *
 * What others call an index nested loop. For one row of the other side, the join's conditions
 * compare the table with constants: the table is planned again with these among its own, and what
 * became a bound is computed from each row that asks (Selinger et al. 1979). The join still tests
 * all of its conditions.
 *
 * If only equalities became bounds, a batch of rows asks at a time, and what is found meets them as
 * in any hash join. Otherwise an APPLY asks for one row after the other.
 *
 * The inner side may itself be a join, as in t LEFT JOIN (u JOIN v ON ...) ON u.x = t.a. It is then
 * planned again as a chain of lookups: t looks up u, and those rows of u look up v. Or it may be a
 * UNION, a GROUP BY or a LATERAL join, whose tables are then looked up by the join's keys. */
#include <math.h>

#include "sql_planner_internal.h"

/* A node among the conditions that stands for a value of the asking rows. */
struct stand_in {
    struct sql_expr *node, *value;
};

struct lookup {
    struct planner *table; /* see planner_reopen */
    const struct planned *outer, *inner;
    struct stand_in *stand_ins;
    uint32_t stand_in_count;
};

/* A condition of the join as one of the table alone. */
static struct sql_expr *for_one_row(struct lookup *lookup, const struct sql_expr *expr) {
    struct planner *planner = lookup->table;
    relation_set relations = planner_relations(expr);
    if ((relations & lookup->outer->relations) == 0)
        return planner_of_table(planner, expr, lookup->inner);
    struct sql_expr *copy = arena_dup(planner->arena, expr, sizeof(*expr));
    if ((relations & lookup->inner->relations) == 0) {
        *copy = (struct sql_expr){.kind = SQL_EXPR_OUTER, .type = expr->type, .typmod = -1};
        copy->outer = UINT32_MAX - lookup->stand_in_count; /* no two must look equal */
        ARENA_GROW(planner->arena, lookup->stand_ins, lookup->stand_in_count);
        lookup->stand_ins[lookup->stand_in_count++] =
            (struct stand_in){copy, planner_remap(planner, expr, lookup->outer)};
        return copy;
    }
    copy->args = ARENA_ARRAY(planner->arena, struct sql_expr *, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++)
        copy->args[i] = for_one_row(lookup, expr->args[i]);
    return copy;
}

static void offer_conditions(const struct planner *planner, struct lookup *lookup) {
    relation_set outer = lookup->outer->relations, inner = lookup->inner->relations;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        relation_set of = conjunct->relations;
        bool joins = (of & outer) != 0 && (of & inner) != 0 && (of & ~(outer | inner)) == 0;
        if (joins && !conjunct->used && planner_may_repeat(conjunct->expr))
            planner_add_conjunct(lookup->table, for_one_row(lookup, conjunct->expr));
    }
}

/* The scan, if `*taken` of the join's conditions became its bounds. `*equal`: equalities alone. */
static struct sql_plan *plan_lookup(struct lookup *lookup, uint32_t *taken, bool *equal) {
    struct planner *table = lookup->table;
    uint32_t offered = table->conjunct_count;
    struct sql_plan *scan =
        offered > 0 ? planner_scan_again(table, lookup->inner, true).plan : NULL;
    for (uint32_t i = 0; scan && i < offered; i++) {
        if (!table->conjuncts[i].used) continue;
        const char *op = sql_expr_operator(table->conjuncts[i].expr);
        *equal &= op && strcmp(op, "=") == 0;
        (*taken)++;
    }
    if (*taken == 0) return NULL;
    for (uint32_t i = 0; i < lookup->stand_in_count; i++)
        *lookup->stand_ins[i].node = *lookup->stand_ins[i].value;
    scan->scan.lookup = lookup->outer->plan;
    unsigned ends = planner_asked_ends(&scan->scan);
    *equal &= ends == 0 && scan->scan.bounds.search_count == 0;
    return ends == 1 && *taken == 1 ? NULL : scan; /* half of the table for each row */
}

/* The inner side of a join, planned to yield only the rows that the outer side asks for. */
struct probe {
    struct planned found; /* without a plan if no index serves */
    uint32_t taken;       /* conditions that became bounds */
    bool batched;
};

enum probe_order {
    PROBE_UNORDERED,
    PROBE_IN_ORDER,  /* a batch can be put in order again if each of its rows meets one at most */
    PROBE_EXISTENCE, /* in order, which a semi-join or anti-join keeps by itself */
    PROBE_ROW_BY_ROW /* in order, and later joins may multiply the rows */
};

static struct probe probe_table(struct planner *planner, const struct planned *outer,
                                struct planned inner, enum probe_order order) {
    enum { FEW_MATCHES = 32 }; /* a batch reads all matches, although the first would do */
    inner = planner_without_arms(planner, inner);
    struct lookup lookup = {planner_reopen(planner, &inner), outer, &inner, NULL, 0};
    struct probe probe = {0};
    if (!lookup.table) return probe;
    offer_conditions(planner, &lookup);
    bool equal = true;
    struct sql_plan *scan = plan_lookup(&lookup, &probe.taken, &equal);
    if (!scan) return probe;
    probe.batched =
        equal && (order == PROBE_UNORDERED || (order == PROBE_IN_ORDER && scan->scan.points) ||
                  (order == PROBE_EXISTENCE && scan->rows <= FEW_MATCHES));
    planner_estimate_lookup(scan, probe.batched);
    probe.found = inner;
    probe.found.plan = planner_replace_scan(planner, inner.plan, scan);
    return probe;
}

/* ---- through a query ------------------------------------------------------------------------- */

/* The join's equalities with a column among the first `count` of `inner`, said of what `outputs`
 * compute for these columns; NULL `outputs`: of the columns themselves. */
static struct planner *keys_below(const struct planner *planner, const struct planned *inner,
                                  struct sql_expr *const *outputs, uint32_t count) {
    struct planner *below = planner_below(planner);
    uint32_t relation = inner->layout[0].relation;
    struct bound_output *values = ARENA_ARRAY(planner->arena, struct bound_output, count + 1);
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct sql_expr *key = planner->conjuncts[i].expr;
        if (planner->conjuncts[i].used || !planner_is_hashable(key)) continue;
        bool first = (planner_relations(key->args[1]) & inner->relations) == 0;
        const struct sql_expr *column = sql_expr_strip_widening(key->args[!first]);
        if ((planner_relations(key->args[first]) & inner->relations) != 0 ||
            column->kind != SQL_EXPR_COLUMN || column->column.relation != relation ||
            column->column.index >= count)
            continue;
        if (outputs) {
            uint32_t index = column->column.index;
            values[index].expr = planner_unmap(below, outputs[index], inner);
            key = planner_substitute(planner->arena, key, relation, values);
        }
        planner_add_conjunct(below, key);
    }
    return below;
}

/* The node's input, with its columns numbered as those of the same relation. */
static struct planned input_of(struct planner *planner, struct planned inner,
                               struct sql_plan *input) {
    uint32_t count = input->column_count + inner.plan->column_count;
    struct planned out = {.plan = input, .relations = inner.relations};
    out.layout = ARENA_ARRAY(planner->arena, struct layout_column, count);
    for (uint32_t i = 0; i < count; i++)
        out.layout[i] = (struct layout_column){inner.layout[0].relation, i};
    return out;
}

static bool has_ordered_scan(const struct sql_plan *plan) {
    if (!plan) return false;
    return plan->kind == SQL_PLAN_SCAN
               ? plan->scan.ordered
               : has_ordered_scan(plan->left) || has_ordered_scan(plan->right);
}

/* Not if it consumes an order that no sort can restore, such as that of a UNION ALL's parts. */
static bool may_replace_input(const struct sql_plan *plan) {
    const struct sql_plan_aggregate *node = &plan->aggregate;
    for (uint32_t i = 0; i < node->aggregate_count && node->order_count == 0; i++)
        if (planner_consumes_order(node->aggregates[i]) && has_ordered_scan(plan)) return false;
    return node->presorted.count == 0;
}

/* `inner` is a query in FROM. These operators yield all rows of a key if their input does. */
static struct probe probe_query(struct planner *planner, const struct planned *outer,
                                struct planned inner, enum probe_order order) {
    struct sql_plan *plan = inner.plan;
    if (planner_scan_below(plan)) return probe_table(planner, outer, inner, order);
    struct sql_expr **outputs = NULL;
    uint32_t count = plan->column_count;
    bool is_lateral = plan->kind == SQL_PLAN_APPLY && plan->join.looked_up == 0;
    bool has_arms = plan->right && !is_lateral;
    if (plan->kind == SQL_PLAN_PROJECT) {
        outputs = plan->project.exprs;
    } else if (plan->kind == SQL_PLAN_AGGREGATE && may_replace_input(plan)) {
        outputs = plan->aggregate.groups;
        count = plan->aggregate.group_count;
    } else if (is_lateral) {
        count = plan->left->column_count;
    } else if (plan->kind != SQL_PLAN_APPEND && plan->kind != SQL_PLAN_FILTER &&
               (plan->kind != SQL_PLAN_DISTINCT || plan->distinct.key_count > 0)) {
        return (struct probe){0};
    }
    struct planned left = input_of(planner, inner, plan->left);
    struct planner *below = keys_below(planner, &left, outputs, count);
    if (below->conjunct_count == 0 || !planner_pass(below)) return (struct probe){0};
    struct probe probe = probe_query(below, outer, left, order), other = probe;
    if (has_arms && probe.found.plan)
        other = probe_query(below, outer, input_of(planner, inner, plan->right), order);
    if (!other.found.plan || other.batched != probe.batched) return (struct probe){0};
    inner.plan = arena_dup(planner->arena, plan, sizeof(*plan));
    inner.plan->left = probe.found.plan;
    if (plan->kind == SQL_PLAN_AGGREGATE && plan->aggregate.order_count > 0)
        inner.plan->left = planner_sort(planner, probe.found.plan, plan->aggregate.order,
                                        plan->aggregate.order_count);
    if (has_arms) inner.plan->right = other.found.plan;
    planner_estimate(inner.plan);
    return (struct probe){inner, probe.taken < other.taken ? probe.taken : other.taken,
                          probe.batched};
}

/* Far more rows may ask than estimated, so the executor can still choose the whole query. */
static struct probe add_choice(struct planner *planner, struct probe probe,
                               const struct sql_plan *outer, const struct sql_plan *whole) {
    struct sql_plan *lookup = probe.found.plan;
    if (!lookup || !probe.batched) return probe;
    struct sql_plan *choice = probe.found.plan = arena_dup(planner->arena, lookup, sizeof(*lookup));
    double key_cost = sql_plan_key_cost(lookup);
    choice->kind = SQL_PLAN_CHOICE;
    choice->left = lookup;
    choice->right = planner_copy_plan(planner, whole);
    choice->keys_max = key_cost > 0 ? fmax(outer->rows, whole->cost / key_cost) : INFINITY;
    return probe;
}

static bool is_query(struct planner *planner, const struct planned *inner) {
    for (uint32_t i = 0; i < inner->plan->column_count; i++)
        if (inner->layout[i].index != i || inner->relations != (relation_set)1
                                                                   << inner->layout[i].relation)
            return false;
    return inner->plan->column_count > 0 && !inner->one_scan && !planner_scan_below(inner->plan) &&
           !sql_plan_dependencies(planner->arena, inner->plan).is_volatile;
}

/* ---- joins ----------------------------------------------------------------------------------- */

void planner_note_join(struct planned *join, struct join_recipe recipe) {
    const struct planner *planner = recipe.planner;
    for (uint32_t i = 0; i < planner->conjunct_count; i++)
        if (!planner_may_repeat(planner->conjuncts[i].expr)) return;
    join->recipe = arena_dup(planner->arena, &recipe, sizeof(recipe));
}

/* `found` takes the place of input number `first`, and looks up all the others. */
static struct planned look_up_others(const struct join_recipe *recipe, uint32_t first,
                                     struct planned found) {
    struct planner *trial = planner_trial(recipe->planner);
    struct planned *others = planner_others(trial, recipe->inputs, recipe->count, first);
    for (uint32_t left = recipe->count - 1; found.plan && left > 0;) {
        struct planned next = planner_take_next(trial, &found, others, &left);
        found = planner_look_up(trial, found, next, recipe->kind, false);
    }
    return found;
}

static struct probe probe_input(struct planner *planner, const struct planned *outer,
                                const struct planned *inner, enum probe_order order) {
    const struct join_recipe *recipe = inner->recipe;
    if (inner->outer_count > 0 || !planner_pass(planner)) return (struct probe){0};
    bool is_join = recipe && recipe->plan == inner->plan;
    if (!is_join && !is_query(planner, inner)) return probe_table(planner, outer, *inner, order);
    if (order != PROBE_UNORDERED) order = PROBE_ROW_BY_ROW;
    if (!is_join)
        return add_choice(planner, probe_query(planner, outer, *inner, order), outer->plan,
                          inner->plan);
    uint32_t candidates = recipe->kind == SQL_JOIN_LEFT ? 1 : recipe->count;
    for (uint32_t first = 0; first < candidates; first++) {
        struct probe probe = probe_input(planner, outer, &recipe->inputs[first], order);
        if (!probe.found.plan) continue;
        probe.found = look_up_others(recipe, first, probe.found);
        return probe;
    }
    return (struct probe){0};
}

struct planned planner_look_up(struct planner *planner, struct planned outer, struct planned inner,
                               enum sql_join_kind kind, bool in_order) {
    if (kind == SQL_JOIN_FULL || planner_asks(&outer, &inner) ||
        !planner_may(planner, SQL_SWITCH_NESTLOOP))
        return (struct planned){0};
    enum probe_order order =
        kind == SQL_JOIN_SEMI || kind == SQL_JOIN_ANTI ? PROBE_EXISTENCE : PROBE_IN_ORDER;
    struct probe probe = probe_input(planner, &outer, &inner, in_order ? order : PROBE_UNORDERED);
    struct sql_plan *found = probe.found.plan;
    if (!found) return (struct planned){0};
    /* The join yields as many rows as it would with the whole inner side. */
    struct sql_plan whole = *found;
    whole.rows = inner.plan->rows;
    inner = probe.found;
    inner.plan = &whole;
    bool batched = probe.batched;
    struct planned out = batched ? planner_pair(planner, inner, outer, planner_mirrored(kind), true)
                                 : planner_pair(planner, outer, inner, kind, false);
    struct sql_plan *join = out.plan;
    join->kind = batched ? SQL_PLAN_HASH_JOIN : SQL_PLAN_APPLY;
    join->join.looked_up = probe.taken;
    join->join.in_order = in_order && batched && order == PROBE_IN_ORDER;
    planner_estimate_lookups(join, found);
    *(batched ? &join->left : &join->right) = found;
    return out;
}
