/* sql_planner_union.c - the first rows of a join with a UNION ALL.
 *
 *   SELECT ... FROM (a UNION ALL b) s JOIN p ON ... ORDER BY s.id LIMIT 10
 *
 * No index has the order of the whole union, but each of its arms may have one. So each arm is
 * joined by itself, with the block's ORDER BY and LIMIT, and can stop early (sql_planner_page.c).
 * The block then sorts and limits those few rows. */
#include "sql_planner_internal.h"

enum { UNION_ARMS_MAX = 16 }; /* the join is planned once for each */

/* The UNION ALL that the relation consists of; or NULL. */
static const struct bound_set *union_of(const struct bound_relation *relation) {
    const struct bound_select *query = planner_own_query(relation);
    if (!query || relation->marked || query->relation_count != 1 ||
        query->relations[0].kind != BOUND_SET || query->order_count > 0 || query->limit ||
        query->offset || query->fickle || query->correlated || query->from.conjunct_count > 0)
        return NULL;
    const struct bound_set *set = query->relations[0].set;
    return set->kind == AST_UNION && set->all && set->count <= UNION_ARMS_MAX ? set : NULL;
}

/* Is the relation never padded with NULLs? Otherwise each arm would add such rows. */
static bool is_preserved(const struct bound_from *from, uint32_t relation) {
    for (uint32_t i = 0; i < from->relation_count; i++)
        if (from->relations[i] == relation) return true;
    for (uint32_t i = 0; i < from->join_count; i++)
        if (!from->joins[i]->full && is_preserved(&from->joins[i]->left, relation)) return true;
    return false;
}

/* The union that can drive the block's join; or -1. The other relations are read for each arm, so
 * they must be tables. */
static int find_union(const struct bound_select *select) {
    int found = -1;
    for (uint32_t i = 0; i < select->relation_count; i++) {
        if (select->relations[i].kind == BOUND_TABLE) continue;
        if (found >= 0 || !union_of(&select->relations[i]) || !is_preserved(&select->from, i))
            return -1;
        found = (int)i;
    }
    return found;
}

/* A copy of `query` in which one arm stands for the union. */
static struct bound_select *with_arm(struct arena *arena, const struct bound_select *query,
                                     uint32_t relation, uint32_t arm) {
    const struct bound_select *whole = planner_own_query(&query->relations[relation]);
    const struct bound_set *set = whole->relations[0].set;
    uint32_t width = whole->visible_count;
    struct bound_select *part = arena_dup(arena, whole, sizeof(*whole));
    struct bound_column *columns = ARENA_ARRAY(arena, struct bound_column, width + 1);
    part->outputs = ARENA_ARRAY(arena, struct bound_output, width + 1);
    for (uint32_t c = 0; c < width; c++) {
        columns[c] = set->queries[arm]->outputs[c].column;
        part->outputs[c] = (struct bound_output){set->values[arm][c], whole->outputs[c].column};
    }
    part->relations = ARENA_NEW(arena, struct bound_relation);
    *part->relations = (struct bound_relation){.kind = BOUND_SUBQUERY,
                                               .name = query->relations[relation].name,
                                               .subquery = set->queries[arm],
                                               .columns = columns,
                                               .column_count = width};
    struct bound_select *copy = arena_dup(arena, query, sizeof(*query));
    copy->relations =
        arena_dup(arena, query->relations, query->relation_count * sizeof(*query->relations));
    copy->relations[relation].kind = BOUND_SUBQUERY;
    copy->relations[relation].subquery = part;
    return copy;
}

/* Does the plan of an arm yield its first rows without sorting or hashing a whole input? */
static bool stops_early(const struct sql_plan *plan) {
    while (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_LIMIT ||
           plan->kind == SQL_PLAN_FILTER)
        plan = plan->left;
    if (plan->kind == SQL_PLAN_SORT) return plan->sort.presorted.count > 0;
    return plan->kind == SQL_PLAN_SCAN || plan->kind == SQL_PLAN_FALLBACK ||
           plan->kind == SQL_PLAN_APPLY || sql_plan_is_batched_lookup(plan);
}

enum status planner_join_each_arm(struct planner *planner, struct planned *out) {
    const struct bound_select *select = planner->select;
    if (!planner_limits_its_input(select) || select->windowed || select->correlated ||
        !planner_may(planner, SQL_SWITCH_FIRST_ROWS))
        return STATUS_OK;
    int relation = find_union(select);
    if (relation < 0 || !planner_may_have_join(select)) return STATUS_OK;
    struct planned all = {0};
    const struct bound_select *query = planner_input_query(planner, &all);
    double cost = 0;
    bool gains = false;
    for (uint32_t arm = 0; query && arm < union_of(&select->relations[relation])->count; arm++) {
        struct sql_plan *plan = NULL;
        TRY(planner_query(planner, with_arm(planner->arena, query, (uint32_t)relation, arm),
                          &plan));
        gains |= stops_early(plan);
        if (!stops_early(plan) || plan->kind == SQL_PLAN_FALLBACK) cost += plan->cost;
        all.plan = planner_append(planner, all.plan, plan);
    }
    /* A volatile WITH query of an enclosing block would run once for each arm. */
    if (!gains || sql_plan_dependencies(planner->arena, all.plan).is_volatile) return STATUS_OK;
    all.plan->cost = cost;
    *out = all;
    return STATUS_OK;
}
