/* Which index a query reads, and which stretch of it: the plan as EXPLAIN shows it, on one line. */
#include "harness.h"
#include "plan_model.h"
#include "sql_fixture.h"
#include "sql_planner.h"

#define STONE "create table stone (id int primary key, quarry int, day int, grams int, name text);"
#define BY_PLACE "create index by_place on stone (quarry, day)"
#define BY_NAME "create index by_name on stone (name)"
#define HEAVY "create index heavy on stone (day) where grams > 900"

/* With `unfinished`, the last index is still being built. */
static void check_plan(const char *indexes, bool unfinished, const char *query,
                       const char *expected) {
    struct sql_fixture fixture;
    struct bound_statement *bound = NULL;
    struct sql_plan *plan = NULL;
    struct buf text = BUF_INIT;
    struct slice *lines;
    size_t count;
    buf_printf(&text, STONE "%s%c", indexes, '\0');
    sql_fixture_init(&fixture, (const char *)text.data);
    const struct sql_table *table = fixture.tables.tables[0];
    if (unfinished)
        ((struct sql_index *)table->indexes)[table->index_count - 1].state = SQL_WRITE_ONLY;
    if (sql_fixture_bind(&fixture, query, &bound) != STATUS_OK ||
        model_plan_unchecked(&fixture, bound, &plan) != STATUS_OK)
        fail_msg("%s: %s", query, fixture.error.message);
    sql_explain(&fixture.arena, plan, (struct sql_explain_options){0}, &lines, &count);
    buf_clear(&text);
    for (size_t i = 0; i < count; i++) {
        while (lines[i].len > 0 && strchr(" ->", lines[i].data[0]))
            lines[i] = slice_from(lines[i], 1);
        buf_printf(&text, "%s%.*s", i > 0 ? "; " : "", (int)lines[i].len,
                   (const char *)lines[i].data);
    }
    if (!slice_equal(slice_of_string(expected), buf_slice(&text)))
        fail_msg("%s%s\n%s\nis planned as  %.*s\nand should be  %s",
                 indexes[0] ? indexes : "stone has only its primary key, id",
                 unfinished ? ", which is still being built" : "", query, (int)text.len,
                 (const char *)text.data, expected);
    buf_deinit(&text);
    sql_fixture_deinit(&fixture);
}

static void expect_plan(const char *indexes, const char *query, const char *expected) {
    check_plan(indexes, false, query, expected);
}

/* ---- bounds ---------------------------------------------------------------------------------- */

#define BY_KEY "Index Scan using stone_pkey on stone; Index Cond: "

TEST("indexes.1", 1, comparisons_with_the_key_become_the_ends_of_the_scan) {
    expect_plan("", "select * from stone where id > 5", BY_KEY "(id > 5)");
    expect_plan("", "select * from stone where id < 9 and 5 < id",
                BY_KEY "((id > 5) AND (id < 9))");
}

TEST("indexes.1", 1, each_end_knows_whether_it_belongs_to_the_scan) {
    expect_plan("", "select * from stone where id >= 5 and id < 9",
                BY_KEY "((id >= 5) AND (id < 9))");
    expect_plan("", "select * from stone where id > 5 and id <= 9",
                BY_KEY "((id > 5) AND (id <= 9))");
}

TEST("indexes.1", 1, a_second_comparison_on_the_same_side_stays_a_filter) {
    expect_plan("", "select * from stone where id > $1 and id >= $2",
                BY_KEY "(id > $1); Filter: (id >= $2)");
    expect_plan("", "select * from stone where id < $1 and id <= $2",
                BY_KEY "(id < $1); Filter: (id <= $2)");
}

/* ---- through queries in FROM ----------------------------------------------------------------- */

TEST("indexes.1", 0, a_query_that_only_filters_is_merged_into_its_block) {
    expect_plan("",
                "select n from (select id n, name from stone where id > 5) q order by n limit 3",
                "Limit; " BY_KEY "(id > 5)");
    expect_plan("", "with q as (select * from stone) select * from q where id = 5",
                BY_KEY "(id = 5)");
}

TEST("indexes.1", 0, a_condition_on_what_rows_are_grouped_by_bounds_the_scan) {
    expect_plan("", "select * from (select id, count(*) from stone group by id) q where id > $1",
                "HashAggregate; Group Key: id; " BY_KEY "(id > $1)");
}

/* PostgreSQL 15 lets it sink, and counts 1.0 without 1.00. */
TEST("indexes.1", 0, a_condition_that_tells_equal_values_apart_stays_above_their_group) {
    expect_plan("",
                "select * from (select distinct name::numeric n from stone where id > 5) q "
                "where n::text = '1.0'",
                "Filter; Filter: ((n)::text = '1.0'::text); Unique; " BY_KEY "(id > 5)");
}

TEST("indexes.1", 0, a_condition_on_a_union_bounds_each_of_its_scans) {
    expect_plan("", "select * from (table stone union all table stone) q where id > 5",
                "Append; " BY_KEY "(stone.id > 5); " BY_KEY "(stone.id > 5)");
}

/* ---- the choice ------------------------------------------------------------------------------ */

TEST("indexes.2", 4, an_index_is_read_if_the_conditions_narrow_it) {
    expect_plan(BY_NAME, "delete from stone where name = 'flint'",
                "Delete on stone; Index Scan using by_name on stone; "
                "Index Cond: (name = 'flint'::text)");
}

TEST("indexes.2", 4, an_index_is_of_no_use_without_its_first_column) {
    expect_plan(BY_PLACE, "delete from stone where day = 3",
                "Delete on stone; Seq Scan on stone; Filter: (day = 3)");
}

TEST("indexes.2", 4, the_cheapest_index_wins_whichever_was_made_first) {
    const char *query = "delete from stone where quarry = 7 and name > 'x'";
    const char *plan = "Delete on stone; Index Scan using by_place on stone; "
                       "Index Cond: (quarry = 7); Filter: (name > 'x'::text)";
    expect_plan(BY_PLACE "; " BY_NAME, query, plan);
    expect_plan(BY_NAME "; " BY_PLACE, query, plan);
}

TEST("indexes.2", 2, an_index_that_is_still_being_built_is_not_read) {
    check_plan(BY_NAME, true, "delete from stone where name = 'flint'",
               "Delete on stone; Seq Scan on stone; Filter: (name = 'flint'::text)");
}

/* ---- entries without their rows -------------------------------------------------------------- */

TEST("indexes.3", 3, no_row_is_fetched_if_the_entries_have_all_that_is_needed) {
    expect_plan(BY_PLACE, "select id, day from stone where quarry = 7",
                "Index Only Scan using by_place on stone; Index Cond: (quarry = 7)");
}

TEST("indexes.3", 3, one_column_that_the_entries_lack_makes_the_scan_fetch_rows) {
    expect_plan(BY_PLACE, "select day, name from stone where quarry = 7",
                "Index Scan using by_place on stone; Index Cond: (quarry = 7)");
    expect_plan(BY_PLACE, "select day from stone where quarry = 7 and grams > 5",
                "Index Scan using by_place on stone; Index Cond: (quarry = 7); "
                "Filter: (grams > 5)");
}

TEST("indexes.3", 0, an_output_that_nobody_uses_is_not_read) {
    expect_plan(BY_NAME, "select name from (select * from stone where name = 'a' limit 3) q",
                "Limit; Index Only Scan using by_name on stone; Index Cond: (name = 'a'::text)");
}

TEST("indexes.3", 4, an_index_with_the_right_order_wins_for_the_first_few_rows) {
    expect_plan(BY_NAME, "select * from stone order by name limit 3",
                "Limit; Index Scan using by_name on stone");
}

/* ---- partial indexes ------------------------------------------------------------------------- */

TEST("indexes.4", 2, a_partial_index_is_read_if_the_query_repeats_its_condition) {
    expect_plan(HEAVY, "select * from stone where day = 3 and grams > 900",
                "Index Scan using heavy on stone; Index Cond: (day = 3)");
}

TEST("indexes.4", 2, a_partial_index_is_not_read_for_rows_that_it_may_lack) {
    expect_plan(HEAVY, "select * from stone where day = 3", "Seq Scan on stone; Filter: (day = 3)");
}

TEST("indexes.4", 2, every_part_of_the_condition_of_an_index_must_be_known) {
    const char *index = HEAVY " and quarry = 7";
    expect_plan(index, "select * from stone where day = 3 and grams > 900",
                "Seq Scan on stone; Filter: ((day = 3) AND (grams > 900))");
    expect_plan(index, "select * from stone where quarry = 7 and day = 3 and grams > 900",
                "Index Scan using heavy on stone; Index Cond: (day = 3)");
}

TEST("indexes.4", 1, a_condition_that_says_more_than_that_of_the_index_is_still_tested) {
    expect_plan("create index weighed on stone (day) where grams is not null",
                "select * from stone where day = 3 and grams > 900",
                "Index Scan using weighed on stone; Index Cond: (day = 3); Filter: (grams > 900)");
}
