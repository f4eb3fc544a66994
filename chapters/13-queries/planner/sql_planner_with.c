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
    return share_node(planner, shared, NULL);
}

static enum status plan_recursive(const struct planner *reader, struct bound_with *with) {
    struct planner own = {.arena = reader->arena, .select = with->query, .error = reader->error};
    struct planner *planner = &own;
    const struct bound_set *set = with->query->relations[0].set;
    uint32_t last = set->count - 1;
    struct bound_set first = *set;
    struct sql_plan *plan = NULL;
    first.count = last;
    first.all = true; /* doubles are dropped where all rows are kept */
    with->shared.all = set->all;
    TRY(planner_set(planner, &first, &plan));
    with->shared.first = plan;
    TRY(planner_select(planner->arena, set->queries[last], &plan, planner->error));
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

enum status planner_with(struct planner *planner, const struct bound_relation *relation,
                         struct sql_plan **out) {
    struct bound_with *with = relation->with;
    if (is_inline(with)) {
        return planner_select(planner->arena, with->query, out, planner->error);
    }
    if (with->shared.first == NULL && with->recursive) TRY(plan_recursive(planner, with));
    if (with->shared.first == NULL) {
        struct sql_plan *plan = NULL;
        TRY(planner_select(planner->arena, with->query, &plan, planner->error));
        with->shared.all = true;
        with->shared.first = plan;
    }
    with->shared.correlated = with->write == NULL && with->query->correlated;
    *out = share_node(planner, &with->shared, with->name);
    (*out)->shared.last_rows = relation->last_rows;
    return STATUS_OK;
}
