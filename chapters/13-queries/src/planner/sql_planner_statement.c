/* sql_planner_statement.c - plans the parts of a statement in turn, and checks each plan. */
#include "mem.h"
#include "sql_expect.h"
#include "sql_planner_internal.h"

struct checked_planning {
    struct planning shared;
    enum status verdict; /* of the first check that has failed */
    struct sql_error fault;
};

static bool mark_subquery(void *arena, struct sql_expr *node) {
    pace_give_way(arena_pace(arena), 1);
    if (node->kind == SQL_EXPR_SUBQUERY) node->subquery->referenced = true;
    return true;
}

static void mark_expr(void *arena, struct sql_expr *expr, const struct sql_plan *input) {
    (void)input;
    (void)sql_expr_walk(expr, mark_subquery, arena);
}

void planner_mark_subqueries(struct arena *arena, const struct sql_plan *plan) {
    if (!plan) return;
    sql_plan_visit_exprs(plan, mark_expr, arena);
    if (plan->kind == SQL_PLAN_SHARED && !plan->shared.name)
        planner_mark_subqueries(arena, plan->shared.query->first);
    planner_mark_subqueries(arena, plan->left);
    planner_mark_subqueries(arena, plan->right);
}

/* `query` is NULL for a statement that writes. A failed check is reported only at the end, so that
 * a test can look at the whole plan. */
static enum status finish(const struct planner *planner, const struct sql_plan *plan,
                          const struct bound_select *query) {
    TRY(planner_check(planner->arena, planner->error));
    planner_mark_subqueries(planner->arena, plan);
    struct checked_planning *all = CONTAINER_OF(planner->planning, struct checked_planning, shared);
    if (all->verdict == STATUS_OK)
        all->verdict = sql_plan_check_query(planner->arena, plan, query, &all->fault);
    if (all->verdict == STATUS_OK && all->shared.checks_collations)
        all->verdict = sql_plan_check_collations(planner->arena, plan, &all->fault);
    return STATUS_OK;
}

static enum status plan_kind(struct planner *planner, const struct bound_statement *statement,
                             struct sql_plan **out) {
    switch (statement->kind) {
    case AST_SELECT:
        TRY(planner_query(planner, statement->select, out));
        return finish(planner, *out, statement->select);
    case AST_INSERT:
        TRY(planner_insert(planner, statement->insert, out));
        break;
    case AST_UPDATE:
        TRY(planner_update(planner, statement->update, out));
        break;
    default:
        SQL_EXPECT(statement->kind == AST_DELETE, planner->error);
        TRY(planner_delete(planner, statement->delete_, out));
    }
    return finish(planner, *out, NULL);
}

/* A subquery may be joined in one plan of its block, and asked by another. */
static enum status plan_subquery(struct planner *planner, struct sql_subquery *subquery) {
    struct sql_plan *plan = NULL;
    subquery->joined &= !subquery->referenced;
    if (subquery->joined) return STATUS_OK;
    const struct bound_select *query = subquery->query;
    if (subquery->kind == SQL_SUBQUERY_EXISTS) query = planner_simplify_exists(planner, query);
    TRY(planner_query(planner, query, &plan));
    TRY(finish(planner, plan, query));
    subquery->plan = plan;
    /* Without arguments it is asked once, as in PostgreSQL, even if it is volatile. */
    subquery->cacheable =
        query->outer_count == 0 || (planner_may(planner, SQL_SWITCH_MEMOIZE) && !subquery->fickle &&
                                    !sql_plan_dependencies(planner->arena, plan).is_volatile);
    return STATUS_OK;
}

enum status sql_plan_statement(struct arena *arena, const struct bound_statement *statement,
                               struct sql_plan **out, struct sql_error *error) {
    struct checked_planning all = {.shared.switches_off = statement->switches_off};
    if (statement->build) all.shared.clock = statement->build->clock;
    all.shared.checks_collations = sql_plan_checks_all_collations ||
                                   (statement->build && sql_build_is_linguistic(statement->build));
    struct planner planner = {.arena = arena, .error = error, .planning = &all.shared};
    for (uint32_t i = 0; i < statement->write_count; i++) {
        struct bound_with *with = statement->writes[i];
        struct sql_plan *plan = NULL;
        TRY(plan_kind(&planner, with->write, &plan));
        with->shared = (struct sql_shared){.first = plan, .all = true};
    }
    TRY(plan_kind(&planner, statement, out));
    /* Outer queries first: only then is it known which of those within them are joined. */
    for (uint32_t i = statement->subquery_count; i-- > 0;)
        TRY(plan_subquery(&planner, statement->subqueries[i]));
    TRY(planner_check(arena, error));
    if (all.verdict != STATUS_OK) *error = all.fault;
    return all.verdict;
}
