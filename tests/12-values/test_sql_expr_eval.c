/* test_sql_expr_eval.c - selections, NULL and three-valued logic. Expressions are written in
 * postfix. A column is written as its values, "1 null 3", and "-" is a row that is not selected. */
#include "sql_expr.h"

#include <stdlib.h>

#include "graded_seed.h"
#include "harness.h"
#include "prng.h"
#include "sql_batch_demo.h"

enum { COLUMNS = 3 };

static const char *const names[COLUMNS] = {"a", "b", "c"};

/* Each test runs in a process of its own. */
static struct arena arena;
static struct sql_eval_context context = {.arena = &arena};
static struct sql_batch batch;
static struct sql_expr_state *state;
static const char *expression, *inputs;
static uint16_t selected[SQL_BATCH_ROWS];

static void prepare(enum sql_type type, const char *postfix) {
    const enum sql_type types[COLUMNS] = {type, type, type};
    struct sql_expr *expr;
    struct sql_error error;
    if (!expression) arena_init(&arena, 0);
    expression = postfix;
    sql_batch_init(&batch, &arena, types, COLUMNS, SQL_BATCH_ROWS);
    assert_status(STATUS_OK, sql_batch_demo_parse(&arena, slice_of_string(postfix), names, &batch,
                                                  &expr, &error));
    state = sql_expr_state_new(&arena, expr);
}

/* The value under a NULL is unspecified. It is true or 0 here, which misleads code that reads
 * it. */
static void set_cell(struct sql_column *column, uint32_t row, const char *word) {
    struct sql_datum value = column->type == SQL_BOOL
                                 ? sql_datum_bool(word[0] != 'f')
                                 : sql_datum_int(SQL_INT4, strtol(word, NULL, 10));
    sql_column_set(column, row, &value);
    if (word[0] == 'n') sql_column_set_null(column, row);
}

/* Replaces the batch's rows, and keeps the expression's state. `b` and `c` may be NULL. */
static void load(const char *a, const char *b, const char *c) {
    const char *texts[COLUMNS] = {a, b, c};
    inputs = "";
    for (uint32_t i = 0; i < COLUMNS && texts[i]; i++) {
        uint32_t row = 0;
        batch.columns[i].may_be_null = false;
        for (const char *word = texts[i]; *word; word += strspn(word, " ")) {
            set_cell(&batch.columns[i], row++, word);
            word += strcspn(word, " ");
        }
        sql_batch_set_rows(&batch, row);
        inputs = arena_printf(&arena, "%s\n  %s:        %s", inputs, names[i], texts[i]);
    }
}

static void select_odd_rows(void) {
    uint32_t count = 0;
    for (uint32_t row = 1; row < batch.row_count; row += 2)
        selected[count++] = (uint16_t)row;
    batch.selection = (struct sql_selection){selected, count};
    inputs = arena_printf(&arena, "%s\n  (only rows 1, 3, ... are selected)", inputs);
}

static const char *cell_text(const struct sql_column *column, uint32_t row) {
    struct sql_datum value = sql_column_get(column, row);
    if (value.is_null) return "null";
    if (column->type == SQL_BOOL) return value.boolean ? "true" : "false";
    return arena_printf(&arena, "%lld", (long long)value.integer);
}

static void expect_text(const char *what, const char *expected, const char *actual) {
    if (strcmp(expected, actual) != 0)
        fail_msg("%s `%s`, with%s\n  expected: %s\n  got:      %s", what, expression, inputs,
                 expected, actual);
}

static const struct sql_column *evaluate(void) {
    const struct sql_column *result = NULL;
    struct sql_error error = {.sqlstate = ""};
    if (sql_expr_eval(state, &context, &batch, &result, &error) != STATUS_OK)
        fail_msg("`%s` failed with \"%s\", on a row that should have been skipped:%s", expression,
                 error.message, inputs);
    return result;
}

static void expect_values(const char *expected) {
    const struct sql_column *result = evaluate();
    const char *actual = "";
    for (uint32_t row = 0, i = 0; row < batch.row_count; row++) {
        bool counts = i < batch.selection.count && sql_selected(batch.selection, i) == row;
        i += counts;
        actual = arena_printf(&arena, "%s%s%s", actual, row > 0 ? " " : "",
                              counts ? cell_text(result, row) : "-");
    }
    expect_text("the values of", expected, actual);
}

/* Filters into the array that may hold the present selection, as consecutive filters do. */
static void expect_kept(const char *expected) {
    struct sql_error error;
    const char *actual = "";
    assert_status(STATUS_OK, sql_expr_filter(state, &context, &batch, selected, &error));
    for (uint32_t i = 0; i < batch.selection.count; i++)
        actual = arena_printf(&arena, "%s%s%u", actual, i > 0 ? " " : "",
                              sql_selected(batch.selection, i));
    expect_text("the rows kept by", expected, actual);
}

static void expect_division_by_zero(void) {
    struct sql_error error = {.sqlstate = ""};
    if (sql_expr_filter(state, &context, &batch, selected, &error) == STATUS_OK)
        fail_msg("`%s` divides by zero, but the filter succeeded, with%s", expression, inputs);
    assert_string_equal(SQLSTATE_DIVISION_BY_ZERO, error.sqlstate);
}

/* ---- filters -------------------------------------------------------------------------------- */

TEST("expressions.1", 4, a_filter_keeps_true_and_drops_false_and_null) {
    prepare(SQL_BOOL, "a");
    load("true false null true", NULL, NULL);
    expect_kept("0 3");
    assert_int_equal(4, batch.row_count);
}

TEST("expressions.1", 1, a_filter_narrows_the_selection_that_it_is_given) {
    prepare(SQL_BOOL, "a");
    load("true false true true true true", NULL, NULL);
    select_odd_rows();
    expect_kept("3 5");
}

TEST("expressions.1", 4, a_constant_condition_keeps_all_rows_or_none) {
    prepare(SQL_BOOL, "true");
    load("false false false", NULL, NULL);
    expect_kept("0 1 2");
    prepare(SQL_BOOL, "null");
    load("true true true", NULL, NULL);
    expect_kept("");
}

/* ---- strict functions ----------------------------------------------------------------------- */

TEST("expressions.2", 2, a_null_in_any_argument_makes_the_result_null) {
    prepare(SQL_INT4, "a b +");
    load("1 null 3 null", "10 20 null null", NULL);
    expect_values("11 null null null");
    load("1 2", "null 20", NULL);
    expect_values("null 22");
    load("1 null", "10 20", NULL);
    expect_values("11 null");
    load("1 2", "10 20", NULL);
    expect_values("11 22");
}

TEST("expressions.2", 2, a_strict_function_is_not_called_for_a_null) {
    prepare(SQL_INT4, "a b /");
    load("6 6 6", "2 null 3", NULL);
    expect_values("3 null 2");
}

TEST("expressions.2", 2, nothing_equals_a_constant_null) {
    prepare(SQL_INT4, "a null =");
    load("0 1 null", NULL, NULL);
    expect_values("null null null");
}

TEST("expressions.2", 1, a_function_is_not_called_for_a_row_outside_the_selection) {
    prepare(SQL_INT4, "a b /");
    load("6 6 6 6 6 6", "0 2 0 null 0 3", NULL);
    select_odd_rows();
    expect_values("- 3 - null - 2");
}

TEST("expressions.2", 5, a_function_forgets_the_nulls_of_the_previous_batch) {
    prepare(SQL_INT4, "a 1 +");
    load("null 1 null", NULL, NULL);
    expect_values("null 2 null");
    load("1 null 2", NULL, NULL);
    expect_values("2 null 3");
}

TEST("expressions.2", 0, a_filter_reports_the_error_of_its_condition) {
    prepare(SQL_INT4, "6 a / 1 >");
    load("2 0", NULL, NULL);
    expect_division_by_zero();
}

/* ---- AND and OR ----------------------------------------------------------------------------- */

static void load_all_pairs(void) {
    load("true true true false false false null null null",
         "true false null true false null true false null", NULL);
}

TEST("expressions.3", 3, and_is_false_if_any_argument_is_false_and_else_null_if_any_is_null) {
    prepare(SQL_BOOL, "a b and");
    load_all_pairs();
    expect_values("true false null false false false null false null");
}

TEST("expressions.3", 3, or_is_true_if_any_argument_is_true_and_else_null_if_any_is_null) {
    prepare(SQL_BOOL, "a b or");
    load_all_pairs();
    expect_values("true true true true false null true null null");
}

TEST("expressions.3", 3, a_null_is_remembered_across_three_arguments) {
    prepare(SQL_BOOL, "a b and c and");
    load("null null true true", "true true null true", "true false true true");
    expect_values("null false null true");
}

TEST("expressions.3", 3, an_argument_may_be_a_constant) {
    prepare(SQL_BOOL, "true a and");
    load("false true null true", NULL, NULL);
    expect_values("false true null true");
    prepare(SQL_BOOL, "null a or");
    load("false true null false", NULL, NULL);
    expect_values("null true null null");
}

TEST("expressions.3", 1, a_decided_row_does_not_reach_the_next_argument) {
    prepare(SQL_INT4, "b 0 <> a b / 2 > and");
    load("12 8 5", "3 0 5", NULL);
    expect_values("true false false");
    prepare(SQL_INT4, "b 0 = a b / 2 > or");
    load("12 8 5", "3 0 5", NULL);
    expect_values("true true false");
}

TEST("expressions.3", 1, and_evaluates_only_the_selected_rows) {
    prepare(SQL_INT4, "a b / 2 > a 10 > and");
    load("1 12 1 9 1 null", "0 3 0 3 0 3", NULL);
    select_odd_rows();
    expect_values("- true - false - null");
}

TEST("expressions.3", 0, and_reports_the_error_of_an_undecided_row) {
    prepare(SQL_INT4, "a 0 > 6 b / 1 > and");
    load("1 1", "2 0", NULL);
    expect_division_by_zero();
}

TEST("expressions.3", 5, and_forgets_the_results_of_the_previous_batch) {
    prepare(SQL_BOOL, "a b and");
    load("null false true", "true true true", NULL);
    expect_values("null false true");
    load("true true null", "true true true", NULL);
    expect_values("true true null");
}

/* With false < null < true, AND is the minimum, OR is the maximum, and NOT reverses the order. */
static const char *const truths[] = {"false", "null", "true"};

static unsigned lesser(unsigned a, unsigned b) { return a < b ? a : b; }
static unsigned greater(unsigned a, unsigned b) { return a > b ? a : b; }

RANDOM_TEST("expressions.3", 3, full_random_batches_agree_with_evaluation_row_by_row) {
    static unsigned cells[SQL_BATCH_ROWS][COLUMNS];
    struct prng prng;
    prng_seed(&prng, graded_seed(1));
    prepare(SQL_BOOL, "a b or c and not b a not and or");
    for (int round = 0; round < 5; round++) {
        for (uint32_t row = 0; row < SQL_BATCH_ROWS; row++) {
            for (uint32_t i = 0; i < COLUMNS; i++) {
                cells[row][i] = (unsigned)prng_below(&prng, 3);
                set_cell(&batch.columns[i], row, truths[cells[row][i]]);
            }
        }
        sql_batch_set_rows(&batch, SQL_BATCH_ROWS);
        inputs = "";
        const struct sql_column *result = evaluate();
        for (uint32_t row = 0; row < SQL_BATCH_ROWS; row++) {
            unsigned a = cells[row][0], b = cells[row][1], c = cells[row][2];
            unsigned expected = greater(2 - lesser(greater(a, b), c), lesser(b, 2 - a));
            inputs = arena_printf(&arena, " a = %s, b = %s and c = %s in row %u", truths[a],
                                  truths[b], truths[c], row);
            expect_text("the value of", truths[expected], cell_text(result, row));
        }
    }
}
