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
 * planned again as a chain of lookups: t looks up u, and those rows of u look up v. */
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
        const char *op = planner_operator(table->conjuncts[i].expr);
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
    if (!recipe || recipe->plan != inner->plan) return probe_table(planner, outer, *inner, order);
    if (order != PROBE_UNORDERED) order = PROBE_ROW_BY_ROW;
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
    if (kind == SQL_JOIN_FULL || outer.outer_count > 0) return (struct planned){0};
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
