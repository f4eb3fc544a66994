/* test_sql_joins.c - what a name means, where a condition is tested, and which tables meet
 * first. */
#include "plan_model.h"
#include "sql_fixture.h"

#include "harness.h"
#include "sql_draw.h"
#include "sql_planner.h"

static struct sql_fixture fixture;
static const char *query;
static struct bound_statement *bound;
static struct sql_plan *plan;

/* The fixture lives as long as the test's process. */
static enum status bind(const char *text) {
    if (!query)
        sql_fixture_init(
            &fixture,
            "create table stone (id int primary key, name text, grams int);"
            "create table quarry (name text primary key, place text);"
            "create table found (stone int, quarry text, day int, primary key (stone, day))");
    query = text;
    return sql_fixture_bind(&fixture, text, &bound);
}

static void must_bind(const char *text) {
    if (bind(text) != STATUS_OK) fail_msg("%s\nis refused: %s", text, fixture.error.message);
}

static const char *keep(struct buf *text) {
    const char *kept = arena_string(&fixture.arena, buf_slice(text));
    buf_deinit(text);
    return kept;
}

/* ---- names ----------------------------------------------------------------------------------- */

static void expect_column(const char *text, const char *column) {
    struct buf drawn = BUF_INIT;
    must_bind(text);
    sql_draw_bound(bound, &drawn);
    const char *tree = keep(&drawn);
    if (!strstr(tree, column)) fail_msg("%s\nmust use %s, but is bound as\n%s", text, column, tree);
}

static void expect_refusal(const char *text, const char *sqlstate, const char *why) {
    if (bind(text) == STATUS_OK) fail_msg("%s\nis accepted, though %s", text, why);
    if (strcmp(fixture.error.sqlstate, sqlstate) != 0 || fixture.error.position != 8)
        fail_msg("%s\nis refused with SQLSTATE '%s' at character %d; since %s, it is %s at 8", text,
                 fixture.error.sqlstate, fixture.error.position, why, sqlstate);
}

TEST("planning.1", 1, a_name_means_the_column_of_the_table_that_has_it) {
    expect_column("select grams from stone, quarry", "stone.grams");
    expect_column("select place from stone, quarry", "quarry.place");
}

TEST("planning.1", 1, a_name_that_two_tables_have_is_refused) {
    expect_refusal("select name from stone, quarry", "42702", "both tables have a column 'name'");
}

TEST("planning.1", 1, a_name_that_no_table_has_is_refused) {
    expect_refusal("select gram from stone", "42703", "no table has a column 'gram'");
}

TEST("planning.1", 1, a_name_that_an_inner_query_lacks_is_sought_in_the_outer_one) {
    expect_column("select (select grams from quarry) from stone", "stone.grams");
}

TEST("planning.1", 0, a_single_table_answers_to_tableoid) {
    must_bind("select tableoid from stone");
}

/* ---- plans ----------------------------------------------------------------------------------- */

static void make_plan(const char *text) {
    must_bind(text);
    assert_status(STATUS_OK, model_plan_unchecked(&fixture, bound, &plan));
}

static const char *explained(void) {
    struct buf text = BUF_INIT;
    struct slice *lines;
    size_t count;
    sql_explain(&fixture.arena, plan, (struct sql_explain_options){.statement = bound}, &lines,
                &count);
    for (size_t i = 0; i < count; i++)
        buf_printf(&text, "\n  %.*s", (int)lines[i].len, (const char *)lines[i].data);
    return keep(&text);
}

/* "(found hash stone?)": the joins, their sides in the order of the alphabet, and a question mark
 * wherever a condition is tested row by row. */
static const char *shape_of(const struct sql_plan *node) {
    struct arena *arena = &fixture.arena;
    if (node->kind == SQL_PLAN_SCAN)
        return arena_printf(arena, "%s%s", node->scan.table->object.name,
                            node->scan.filter ? "?" : "");
    if (!node->left) return "kept";
    const char *left = shape_of(node->left);
    if (!node->right)
        return arena_printf(arena, "%s%s", left, node->kind == SQL_PLAN_FILTER ? "?" : "");
    const char *right = shape_of(node->right);
    bool turn = strcmp(left, right) > 0;
    return arena_printf(arena, "(%s %s %s)%s", turn ? right : left,
                        node->kind == SQL_PLAN_HASH_JOIN ? "hash" : "loop", turn ? left : right,
                        node->join.condition ? "?" : "");
}

static void expect_plan(const char *text, const char *shape, const char *promise) {
    make_plan(text);
    if (strcmp(shape_of(plan), shape) != 0)
        fail_msg("%s\n%s, but the plan is:%s", text, promise, explained());
}

TEST("planning.2", 2, a_condition_is_tested_while_its_table_is_read) {
    expect_plan("select id from stone where grams > 900", "stone?",
                "the scan must test grams > 900");
    expect_plan("select id from stone", "stone", "there is nothing to test");
}

TEST("planning.2", 2, a_filter_finds_its_column_among_those_that_the_scan_yields) {
    make_plan("select grams from stone where grams > 900");
    const struct sql_plan *scan = plan;
    while (scan->left)
        scan = scan->left;
    if (scan->scan.filter && scan->scan.filter->args[0]->column.index != 0)
        fail_msg("%s\nthe scan yields grams alone, as column 0, but the filter looks at column %u: "
                 "that is its place in the table",
                 query, scan->scan.filter->args[0]->column.index);
}

TEST("planning.2", 2, a_condition_that_became_a_place_to_look_is_not_tested_again) {
    expect_plan("select name from stone where id = 7", "stone",
                "id = 7 says where to read and needs no filter");
}

TEST("planning.2", 0, rows_that_are_kept_for_all_outer_rows_are_not_filtered_by_one_of_them) {
    make_plan("select (select count(*) from found where day = grams) from stone");
    const char *kept = strstr(explained(), "Hash");
    if (!kept || strstr(kept, "$outer"))
        fail_msg("%s\nfound is read once for all stones and kept below a Hash, so that scan must "
                 "not be filtered by one stone's grams:%s",
                 query, explained());
}

TEST("planning.3", 3, an_equality_between_two_tables_is_the_key_of_a_hash_join) {
    expect_plan("select 1 from stone left join found on grams = day", "(found hash stone)",
                "grams = day must be the key of a hash join, and not be tested again");
}

TEST("planning.3", 3, an_equality_is_a_key_whichever_way_round_it_is_written) {
    expect_plan("select 1 from stone left join found on day + 1 = grams", "(found hash stone)",
                "the equality is a key although the second table stands on its left");
}

TEST("planning.3", 3, no_other_comparison_is_a_key) {
    expect_plan("select 1 from stone left join found on grams < day", "(found loop stone)?",
                "a hash table finds equal values only, so every pair must be tested once");
}

TEST("planning.3", 3, an_equality_with_a_constant_is_no_key) {
    expect_plan("select 1 from stone left join found on grams = 7", "(found loop stone)?",
                "grams = 7 does not connect the tables, so it is no key");
    expect_plan("select 1 from stone left join found on 7 = grams", "(found loop stone)?",
                "7 = grams does not connect the tables, so it is no key");
}

TEST("planning.3", 3, a_condition_without_an_operator_is_no_key) {
    expect_plan("select 1 from stone left join found on grams = day or id = day",
                "(found loop stone)?", "an OR is no equality, so it is no key");
}

TEST("planning.3", 3, an_equality_with_both_tables_on_one_side_is_no_key) {
    expect_plan("select 1 from stone left join found on grams + day = id", "(found loop stone)?",
                "grams + day cannot be computed from one table, so it is no key");
}

TEST("planning.4", 2, a_condition_on_one_table_is_tested_before_the_join) {
    expect_plan("select 1 from stone, found where grams = day and name > 'm'",
                "(found hash stone?)", "name > 'm' must be tested once, at the scan of stone");
}

TEST("planning.4", 2, a_condition_on_two_tables_waits_for_the_second_and_not_for_a_third) {
    expect_plan(
        "select 1 from stone, found, quarry where grams = day and id <> day and place > quarry",
        "((found hash stone)? loop quarry)?",
        "each condition must be tested at the first join that has its tables");
}

TEST("planning.4", 4, tables_are_joined_along_their_keys_and_not_in_the_order_of_from) {
    expect_plan("select 1 from stone, quarry, found where grams = day and place = quarry",
                "((found hash stone) hash quarry)",
                "nothing connects stone with quarry, so found must come between them");
}

TEST("planning.4", 4, the_worked_trace_of_the_planning_lesson_holds) {
    expect_plan("select place from stone s, quarry q, found f "
                "where id = stone and quarry = q.name and grams > 900",
                "((found hash stone?) hash quarry)",
                "stone is filtered and joined with found, and then quarry is looked up");
}

TEST("planning.4", 4, a_table_with_a_key_goes_before_a_small_one_without) {
    expect_plan(
        "select 1 from stone, quarry, found where id = 7 and quarry.name = 'a' and grams = day",
        "((found hash stone) loop quarry)",
        "found has a key to stone and quarry has none, so found goes first");
}

TEST("planning.4", 0, among_tables_without_a_key_the_smallest_goes_first) {
    expect_plan("select 1 from stone, quarry, found where id = 7 and day > 3",
                "((found? loop stone) loop quarry)",
                "a third of found makes fewer pairs than all of quarry, so it goes first");
}

TEST("planning.4", 0, a_larger_table_later_in_from_does_not_displace_the_smallest) {
    expect_plan("select 1 from stone, found, quarry where id = 7 and day > 3",
                "((found? loop stone) loop quarry)",
                "a third of found makes fewer pairs than all of quarry, so it goes first");
}

TEST("planning.4", 0, a_lateral_query_waits_for_the_table_that_it_speaks_of) {
    expect_plan("select 1 from stone, quarry, lateral (select day from found where quarry = place "
                "limit 1) one where id = 7",
                "((quarry loop stone) loop kept?)",
                "the lateral query needs a row of quarry, so it goes last");
}
