/* test_sql_estimates.c - selectivities from a sample, and the join order that follows from them. */
#include <math.h>

#include "harness.h"
#include "mem.h"
#include "sql_fixture.h"
#include "sql_planner.h"
#include "sql_statistics.h"

enum { NO_VALUE = -1 };

static struct sql_fixture fixture; /* lives as long as the test's process */

static struct arena *arena(void) {
    if (fixture.tables.count == 0)
        sql_fixture_init(&fixture, "create table quarry (id int primary key, size int);"
                                   "create table stone (id int primary key, quarry int);"
                                   "create table sale (id int primary key, stone int)");
    return &fixture.arena;
}

static int unique(int row) { return row; }
static int ten_values(int row) { return row % 10; }
static int pairs(int row) { return row / 2; }
static int half_null(int row) { return row % 2 ? NO_VALUE : row / 2; }
static int all_null(int row) { return row < 0 ? row : NO_VALUE; }
static int mostly_zero(int row) { return row < 900 ? 0 : row; }
static int zero_or_null(int row) { return row % 2 ? NO_VALUE : 0; }

static const struct sql_column_statistics *analyze(int rows, int (*value_of)(int row)) {
    struct sql_sample sample;
    struct sql_batch batch;
    sql_sample_init(&sample, arena(), 1, 1);
    sql_batch_init(&batch, arena(), &(enum sql_type){SQL_INT4}, 1, 1);
    sql_batch_set_rows(&batch, 1);
    for (int row = 0; row < rows; row++) {
        struct sql_datum value = sql_datum_int(SQL_INT4, value_of(row));
        value.is_null = value_of(row) == NO_VALUE;
        sql_column_set(&batch.columns[0], 0, &value);
        sql_sample_add(&sample, &batch);
    }
    return sql_sample_column(&sample, 0);
}

static void expect_about(double expected, double estimate, const char *what) {
    if (!(fabs(estimate - expected) <= 0.15 * expected))
        fail_msg("%s: the estimate is %g, but should be about %g", what, estimate, expected);
}

TEST("statistics.1", 2, a_complete_sample_gives_the_exact_number_of_distinct_values) {
    expect_about(3, analyze(5, pairs)->distinct, "distinct values among 0, 0, 1, 1, 2");
    expect_about(1, analyze(1, unique)->distinct, "distinct values of a single row");
}

TEST("statistics.1", 2, values_seen_once_suggest_more_values_outside_the_sample) {
    expect_about(12000, analyze(12000, unique)->distinct, "distinct values of a unique column");
    expect_about(6000, analyze(12000, pairs)->distinct, "distinct values that each occur twice");
}

TEST("statistics.1", 2, values_seen_often_are_not_scaled_up) {
    expect_about(10, analyze(12000, ten_values)->distinct, "distinct values of ten common ones");
}

static double below(int (*value_of)(int row), int number) {
    struct sql_datum value = sql_datum_int(SQL_INT4, number);
    return sql_statistics_below(analyze(1000, value_of), &value);
}

TEST("statistics.2", 0, the_histogram_gives_the_fraction_below_a_value) {
    expect_about(0.3, below(unique, 300), "x < 300 among 0 to 999");
    expect_about(0, below(unique, -5), "x < -5 among 0 to 999");
    expect_about(1, below(unique, 5000), "x < 5000 among 0 to 999");
    expect_about(0.15, below(ten_values, 1), "below 1 among 0 to 9, counting half of the ties");
}

TEST("statistics.2", 1, nulls_are_below_no_value) {
    expect_about(0.5, below(half_null, 5000), "x < 5000 where half of the rows are NULL");
    expect_about(0, below(all_null, 5), "x < 5 where all rows are NULL");
}

static double equal(int (*value_of)(int row), int number) {
    struct sql_datum value = sql_datum_int(SQL_INT4, number);
    return sql_statistics_equal(analyze(1000, value_of), &value);
}

TEST("statistics.3", 0, a_common_value_has_its_share_of_the_histogram) {
    expect_about(0.9, equal(mostly_zero, 0), "x = 0 where nine rows in ten are 0");
}

TEST("statistics.3", 0, rare_values_share_the_rows_that_common_ones_leave) {
    expect_about(0.001, equal(mostly_zero, 950), "a rare value that the histogram lacks");
    expect_about(0.001, equal(mostly_zero, 955), "a rare value that the histogram has once");
}

TEST("statistics.3", 0, a_parameter_is_taken_to_be_an_average_value) {
    expect_about(0.1, sql_statistics_equal(analyze(1000, ten_values), NULL),
                 "x = $1 among ten values");
}

TEST("statistics.3", 1, nulls_equal_no_value) {
    expect_about(0.5, equal(zero_or_null, 0), "x = 0 where the other half of the rows are NULL");
    expect_about(0.001, equal(half_null, 7), "x = 7 among 500 values and 500 NULLs");
    expect_about(0, equal(all_null, 5), "x = 5 where all rows are NULL");
}

static void analyze_table(size_t number, int rows, int (*second_column)(int row)) {
    struct sql_table *table = ARENA_NEW(arena(), struct sql_table);
    *table = *fixture.tables.tables[number];
    struct sql_table_column *columns = arena_dup(arena(), table->columns, 2 * sizeof(*columns));
    columns[0].statistics = analyze(rows, unique);
    columns[1].statistics = analyze(rows, second_column);
    table->columns = columns;
    table->rows = rows;
    fixture.tables.tables[number] = table;
}

/* Checks which table is joined last, for three orders of FROM. */
static void expect_last(int sales, const char *filter, const char *last, const char *why) {
    const char *orders[] = {"quarry, stone, sale", "sale, quarry, stone", "stone, sale, quarry"};
    analyze_table(0, 10, unique);
    analyze_table(1, 5000, ten_values);
    analyze_table(2, sales, unique);
    for (size_t i = 0; i < ARRAY_LEN(orders); i++) {
        const char *query = arena_printf(
            arena(), "select * from %s where quarry.id = quarry and stone.id = stone%s", orders[i],
            filter);
        struct bound_statement *bound;
        struct sql_plan *top;
        assert_status(STATUS_OK, sql_fixture_bind(&fixture, query, &bound));
        assert_status(STATUS_OK, sql_plan_statement(arena(), bound, &top, &fixture.error));
        while (!top->right)
            top = top->left;
        const struct sql_plan *scan = top->left->kind == SQL_PLAN_SCAN ? top->left : top->right;
        if (top->join.key_count == 0) fail_msg("%s\nhas lost a join condition", query);
        if (strcmp(scan->scan.table->object.name, last) != 0)
            fail_msg("%s\njoins %s last, but %s. Does every trial have its own conditions?", query,
                     scan->scan.table->object.name, why);
    }
}

TEST("statistics.4", 4, the_smallest_table_does_not_start_if_another_order_is_cheaper) {
    expect_last(20, "", "quarry", "starting with the 20 sales avoids reading 5,000 stones");
}

TEST("statistics.4", 4, the_smallest_table_starts_if_that_is_cheapest) {
    expect_last(5000, " and size = 3", "sale",
                "starting with one quarry leaves a tenth of the stones");
}
