/* sql_planner_pace.c - lets others run while a large statement is planned, and stops the planning
 * of one that is no longer wanted.
 *
 * Planning has a budget of work. Beyond it, the rewrites that plan something more than once are
 * switched off. Its memory is the statement's.
 *
 * Most functions of the planner cannot fail. After a stop they take shortcuts to some well-formed
 * plan, which may lack conditions. Both causes of a stop are sticky, so sql_plan_statement sees
 * every stop and never returns such a plan. */
#include "sql_planner_internal.h"

enum { STEPS_A_NODE = 20 };
enum { WORK_MAX = 10000000 }; /* nodes: a few tenths of a second */

bool planner_may(const struct planner *planner, enum sql_switch rewrite) {
    bool replans = rewrite == SQL_SWITCH_JOIN_SEARCH || rewrite == SQL_SWITCH_FIRST_ROWS ||
                   rewrite == SQL_SWITCH_ALTERNATIVES;
    return sql_switch_is_on(planner->planning->switches_off, rewrite) &&
           !(replans && planner->planning->work > WORK_MAX);
}

bool planner_step(const struct planner *planner, size_t nodes) {
    struct pace *pace = arena_pace(planner->arena);
    planner->planning->work += nodes;
    if (pace_step(pace, nodes * STEPS_A_NODE)) return !planner->arena->over_budget;
    pace_give_way(pace, nodes * STEPS_A_NODE); /* the shortcuts take time, too */
    return false;
}

bool planner_pass(const struct planner *planner) {
    size_t nodes = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++)
        nodes += planner->conjuncts[i].size;
    return planner_step(planner, nodes);
}

bool planner_same(const struct planner *planner, const struct sql_expr *a,
                  const struct sql_expr *b) {
    return sql_expr_equal_at(arena_pace(planner->arena), a, b);
}

/* A budget that several statements share may have room again by now. */
enum status planner_check(const struct arena *arena, struct sql_error *error) {
    TRY(sql_arena_check(arena, error));
    return arena->over_budget ? sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "out of memory")
                              : STATUS_OK;
}
