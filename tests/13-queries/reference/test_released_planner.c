/* test_released_planner.c - the entry point that exercise files of earlier releases call. */
#include "harness.h"
#include "sql_fixture.h"
#include "sql_planner_internal.h"

TEST("1", 0, planner_select_plans_a_query) {
    struct sql_fixture fixture;
    struct bound_statement *bound;
    struct sql_plan *plan;
    sql_fixture_init(&fixture, "CREATE TABLE t (id int PRIMARY KEY)");
    assert_status(STATUS_OK, sql_fixture_bind(&fixture, "SELECT id + 1 FROM t", &bound));
    assert_status(STATUS_OK, planner_select(&fixture.arena, bound->select, &plan, &fixture.error));
    assert_int_equal(SQL_PLAN_PROJECT, plan->kind);
    assert_int_equal(SQL_PLAN_SCAN, plan->left->kind);
    sql_fixture_deinit(&fixture);
}
