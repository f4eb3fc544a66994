/* sql_planner_with.c - references to queries that WITH names.
 *
 * One that is referred to once is planned where that is, as a subquery would be; one that several
 * share, or that refers to itself, has a plan of its own. So has one that writes, before any other
 * is planned. */
#include "sql_planner_internal.h"

static struct sql_plan *share_node(struct planner *planner, struct sql_shared *shared,
                                   const char *name) {
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_SHARED, NULL, NULL);
    plan->columns = shared->first->columns;
    plan->column_count = shared->first->column_count;
    plan->shared = (struct sql_plan_shared){.query = shared, .name = name};
    planner_estimate(plan);
    return plan;
}

struct sql_plan *planner_share(struct planner *planner, struct sql_plan *plan) {
    struct sql_shared *shared = ARENA_NEW(planner->arena, struct sql_shared);
    *shared = (struct sql_shared){.first = plan, .all = true};
    shared->dependencies = sql_shared_dependencies(planner->arena, shared);
    return share_node(planner, shared, NULL);
}

static enum status plan_recursive(const struct planner *reader, struct bound_with *with) {
    struct planner *planner = planner_below(reader);
    planner->select = with->query;
    const struct bound_set *set = with->query->relations[0].set;
    uint32_t last = set->count - 1;
    struct bound_set first = *set;
    struct sql_plan *plan = NULL;
    first.count = last;
    first.all = true; /* doubles are dropped where all rows are kept */
    with->shared.all = set->all;
    TRY(planner_set(planner, &first, &plan));
    with->shared.first = plan;
    TRY(planner_query(planner, set->queries[last], &plan));
    with->shared.step =
        planner_project(planner, plan, set->values[last], set->queries[last]->visible_count);
    return STATUS_OK;
}

static bool is_inline(const struct bound_with *with) {
    return !with->write && with->references == 1 && !with->materialized && !with->recursive;
}

/* A WITH query with volatile calls makes them for all of its rows, as in PostgreSQL. */
const struct bound_select *planner_own_query(const struct bound_relation *relation) {
    if (relation->kind == BOUND_SUBQUERY) return relation->subquery;
    if (relation->kind != BOUND_WITH || !is_inline(relation->with)) return NULL;
    return relation->with->query->fickle ? NULL : relation->with->query;
}

static enum status plan_shared(struct planner *planner, struct bound_with *with) {
    struct sql_shared *shared = &with->shared;
    shared->all = true;
    TRY(with->recursive ? plan_recursive(planner, with)
                        : planner_query(planner, with->query, &shared->first));
    TRY(planner_check(planner->arena, planner->error));
    shared->dependencies = sql_shared_dependencies(planner->arena, shared);
    planner_mark_subqueries(planner->arena, shared->first);
    planner_mark_subqueries(planner->arena, shared->step);
    if (planner->planning->checks_collations) {
        TRY(sql_plan_check_collations(planner->arena, shared->first, planner->error));
        TRY(sql_plan_check_collations(planner->arena, shared->step, planner->error));
    }
    TRY(sql_plan_check(planner->arena, shared->first, planner->error));
    return sql_plan_check(planner->arena, shared->step, planner->error);
}

enum status planner_with(struct planner *planner, const struct bound_relation *relation,
                         struct sql_plan **out) {
    struct bound_with *with = relation->with;
    if (is_inline(with)) return planner_query(planner, with->query, out);
    if (with->shared.first == NULL) TRY(plan_shared(planner, with));
    *out = share_node(planner, &with->shared, with->name);
    (*out)->shared.last_rows = relation->last_rows;
    return STATUS_OK;
}
