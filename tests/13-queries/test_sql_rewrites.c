/* test_sql_rewrites.c - which conditions pass an outer join, which outer joins become inner ones,
 * and what a subquery becomes as a join. */
#include "plan_model.h"
#include "sql_fixture.h"

#include <stdio.h>

#include "harness.h"
#include "sql_planner.h"

static struct sql_fixture fixture;
static struct bound_statement *bound;

/* The fixture lives as long as the test's process. No column has an index, so every condition is a
 * filter or a join key. */
static struct sql_plan *plan_of(const char *query) {
    struct sql_plan *plan = NULL;
    if (!bound)
        sql_fixture_init(&fixture, "create table a (k int, x int); create table b (k int, y int)");
    if (sql_fixture_bind(&fixture, query, &bound) != STATUS_OK ||
        model_plan_unchecked(&fixture, bound, &plan) != STATUS_OK)
        fail_msg("%s\nis refused: %s", query, fixture.error.message);
    return plan;
}

static const char *explained(struct sql_plan *plan) {
    const char *text = "";
    struct slice *lines;
    size_t count;
    sql_explain(&fixture.arena, plan, (struct sql_explain_options){.statement = bound}, &lines,
                &count);
    for (size_t i = 0; i < count; i++)
        text = arena_printf(&fixture.arena, "%s\n  %.*s", text, (int)lines[i].len,
                            (const char *)lines[i].data);
    return text;
}

static const char *join_name(const struct sql_plan *node) {
    static const char *const names[] = {
        [SQL_JOIN_INNER] = "inner",     [SQL_JOIN_LEFT] = "left",      [SQL_JOIN_RIGHT] = "left",
        [SQL_JOIN_FULL] = "full",       [SQL_JOIN_SEMI] = "semi",      [SQL_JOIN_ANTI] = "anti",
        [SQL_JOIN_RIGHT_SEMI] = "semi", [SQL_JOIN_RIGHT_ANTI] = "anti"};
    const struct sql_expr *condition = node->join.condition;
    bool nulls_match =
        node->join.nulls_meet_all || (condition && condition->kind == SQL_EXPR_IS_FALSE);
    return arena_printf(&fixture.arena, "%s%s%s", nulls_match ? "null-aware " : "",
                        names[node->join.kind], condition ? "?" : "");
}

/* "(a? left b)?": a question mark follows each scan, join or result that is filtered. The side that
 * is kept in memory makes no difference. */
static const char *shape_of(const struct sql_plan *node) {
    struct arena *arena = &fixture.arena;
    if (node->kind == SQL_PLAN_SCAN)
        return arena_printf(arena, "%s%s", node->scan.table->object.name,
                            node->scan.filter ? "?" : "");
    if (!node->left) return "nothing";
    const char *left = shape_of(node->left);
    if (!node->right)
        return arena_printf(arena, "%s%s", left, node->kind == SQL_PLAN_FILTER ? "?" : "");
    const char *right = shape_of(node->right);
    enum sql_join_kind kind = node->join.kind;
    bool swap = kind == SQL_JOIN_INNER || kind == SQL_JOIN_FULL
                    ? strcmp(left, right) > 0
                    : kind == SQL_JOIN_RIGHT || kind >= SQL_JOIN_RIGHT_SEMI;
    return arena_printf(arena, "(%s %s %s)", swap ? right : left, join_name(node),
                        swap ? left : right);
}

static void expect_plan(const char *query, const char *shape, const char *rule) {
    struct sql_plan *plan = plan_of(query);
    if (strcmp(shape_of(plan), shape) != 0)
        fail_msg("%s\n%s.\nExpected %s, got %s, where ? marks a filter:%s", query, rule, shape,
                 shape_of(plan), explained(plan));
}

/* ---- pushdown -------------------------------------------------------------------------------- */

TEST("outer-joins.1", 1, an_on_condition_filters_the_nullable_side_before_the_join) {
    expect_plan("select 1 from a left join b on a.k = b.k and y > 5", "(a left b?)",
                "A row of b that fails ON matches nothing, so the scan of b must drop it");
}

TEST("outer-joins.1", 1, an_on_condition_does_not_filter_the_preserved_side) {
    expect_plan("select 1 from a left join b on a.k = b.k and x > 5", "(a left? b)",
                "A row of a that fails ON is still returned, so only the join may test x > 5");
}

TEST("outer-joins.2", 1, a_where_condition_filters_the_preserved_side_before_the_join) {
    expect_plan("select 1 from a left join b on a.k = b.k where x > 5", "(a? left b)",
                "A row of a that fails WHERE is never returned, so the scan of a must drop it");
}

TEST("outer-joins.2", 1, a_where_condition_does_not_filter_the_nullable_side) {
    expect_plan("select 1 from a left join b on a.k = b.k where y is null", "(a left b)?",
                "WHERE must see the NULLs that the join adds, so it is tested above the join");
}

TEST("outer-joins.2", 0, a_filter_on_the_join_key_reaches_both_sides) {
    expect_plan("select 1 from a left join b on a.k = b.k where a.k = 5", "(a? left b?)",
                "a.k = 5 and a.k = b.k imply b.k = 5, which must filter the scan of b");
}

TEST("outer-joins.3", 1, no_condition_passes_a_full_join) {
    const char *rule = "A full join preserves both sides, so neither may be filtered below it";
    expect_plan("select 1 from a full join b on a.k = b.k and y > 5", "(a full? b)", rule);
    expect_plan("select 1 from a full join b on a.k = b.k and x > 5", "(a full? b)", rule);
    expect_plan("select 1 from a full join b on a.k = b.k where x is null", "(a full b)?", rule);
}

/* ---- null rejection -------------------------------------------------------------------------- */

static void expect_rejects(const char *condition, bool rejects) {
    char query[128];
    snprintf(query, sizeof query, "select 1 from a left join b on a.k = b.k where %s", condition);
    struct sql_plan *plan = plan_of(query);
    if ((strstr(shape_of(plan), "inner") != NULL) == rejects) return;
    fail_msg("%s\n%s %s:%s", query, condition,
             rejects ? "is never true if y is NULL, so the join must become an inner join"
                     : "can be true if y is NULL, so the join must remain a left join",
             explained(plan));
}

TEST("outer-joins.2", 2, a_condition_that_is_null_for_a_padded_row_makes_the_join_inner) {
    expect_rejects("y > 5", true);
    expect_rejects("y + 1 < x", true);
    expect_rejects("y not in (1, 2)", true);
    expect_rejects("coalesce(y, 9) > 5", false);
}

TEST("outer-joins.2", 2, is_not_null_rejects_a_padded_row_and_is_null_does_not) {
    expect_rejects("y is not null", true);
    expect_rejects("y is null", false);
    expect_rejects("x is not null", false);
    expect_rejects("coalesce(y, x) is not null", false);
}

TEST("outer-joins.2", 2, a_truth_test_rejects_a_padded_row_unless_it_is_negated) {
    expect_rejects("(y > 5) is true", true);
    expect_rejects("(y > 5) is false", true);
    expect_rejects("(y is not null) is false", false);
    expect_rejects("(y > 5) is not true", false);
    expect_rejects("(y > 5) is not false", false);
    expect_rejects("(x > 5) is true", false);
}

TEST("outer-joins.2", 2, a_search_in_an_array_rejects_a_padded_row_unless_it_is_negated) {
    expect_rejects("y = any ($1)", true);
    expect_rejects("y <> all ($1)", false);
}

TEST("outer-joins.2", 2, an_or_rejects_a_padded_row_only_if_every_branch_does) {
    expect_rejects("y > 5 or y is not null", true);
    expect_rejects("y > 5 or x > 5", false);
    expect_rejects("y is null or y > 5", false);
}

TEST("outer-joins.2", 2, an_and_rejects_a_padded_row_if_one_part_does) {
    expect_rejects("(x > 5 and y > 5) or y < 0", true);
    expect_rejects("(x > 5 and y is null) or y < 0", false);
}

TEST("outer-joins.2", 2, the_negation_of_a_false_condition_accepts_a_padded_row) {
    expect_rejects("not (y > 5)", true);
    expect_rejects("not (y is not null and x > 5)", false);
}

TEST("outer-joins.3", 3, a_full_join_keeps_the_side_whose_values_where_requires) {
    expect_plan("select 1 from a full join b on a.k = b.k where x > 5", "(a? left b)",
                "x > 5 drops the unmatched rows of b, so only a is still preserved");
    expect_plan("select 1 from a full join b on a.k = b.k where y > 5", "(b? left a)",
                "y > 5 drops the unmatched rows of a, so only b is still preserved");
}

TEST("outer-joins.3", 3, a_full_join_is_inner_if_where_requires_both_sides) {
    expect_plan("select 1 from a full join b on a.k = b.k where x < y", "(a inner? b)",
                "x < y drops the unmatched rows of both sides, so the join is an inner join");
}

/* ---- subqueries ------------------------------------------------------------------------------ */

TEST("outer-joins.4", 4, a_correlated_condition_becomes_the_condition_of_the_join) {
    const char *rule = "b.k = a.k refers to the outer query, so it must be the key of the join";
    expect_plan("select 1 from a where exists (select from b where b.k = a.k)", "(a semi b)", rule);
    expect_plan("select 1 from a where not exists (select from b where b.k = a.k)", "(a anti b)",
                rule);
    expect_plan("select 1 from a where exists (select from b where b.k = a.k and y < x)",
                "(a semi? b)", "Every condition that refers to the outer query moves to the join");
}

TEST("outer-joins.4", 4, an_uncorrelated_condition_stays_in_the_subquery) {
    expect_plan("select 1 from a where not exists (select from b where y > 5 and b.k = a.k)",
                "(a anti b?)", "y > 5 does not refer to the outer query, so it filters the scan");
}

TEST("outer-joins.4", 5, in_matches_only_if_its_comparison_is_true) {
    expect_plan("select 1 from a where x in (select y from b)", "(a semi b)",
                "x = y must be the key of the join, and a NULL must match nothing");
}

TEST("outer-joins.4", 5, not_in_drops_a_row_if_a_comparison_is_null) {
    expect_plan("select 1 from a where x not in (select y from b)", "(a null-aware anti b)",
                "If x = y is NULL, NOT IN is not true, so the anti-join must count it as a match");
}
