/* test_sql_precedence.c - which operands belong to which operator. A tree is written with every
 * operator in parentheses. */
#include "ast_print.h"

#include "harness.h"
#include "sql_parser.h"

/* The tree without the quotes around its names, or the error. Valid until the next call. */
static const char *reading_of(struct slice text) {
    static char out[400];
    struct arena arena;
    struct buf tree = BUF_INIT;
    struct ast_expr *expr = NULL;
    struct sql_error error = {0};
    arena_init(&arena, 0);
    if (sql_parse_expression(&arena, text, &expr, &error) != STATUS_OK)
        buf_printf(&tree, "error %s, %s", error.sqlstate, error.message);
    else if (!expr)
        buf_append_string(&tree, "no tree and no error");
    else
        ast_print_expr(expr, &tree);
    size_t len = 0;
    for (size_t i = 0; i < tree.len && len + 1 < sizeof(out); i++)
        if (tree.data[i] != '"') out[len++] = (char)tree.data[i];
    out[len] = '\0';
    buf_deinit(&tree);
    arena_deinit(&arena);
    return out;
}

static void expect(const char *text, const char *meaning) {
    const char *read = reading_of(slice_of_string(text));
    if (strcmp(read, meaning) != 0)
        fail_msg("%s\nwas read as %s\nand means   %s", text, read, meaning);
}

/* `before` so many times, an operand, `after` so many times. */
static const char *reading_of_many(const char *before, const char *after, int times) {
    struct buf text = BUF_INIT;
    for (int i = 0; i < times; i++)
        buf_append_string(&text, before);
    buf_append_string(&text, "a");
    for (int i = 0; i < times; i++)
        buf_append_string(&text, after);
    const char *read = reading_of(buf_slice(&text));
    buf_deinit(&text);
    return read;
}

static bool is_too_deep(const char *read) { return strncmp(read, "error 54001", 11) == 0; }

/* ---- climb ----------------------------------------------------------------------------------- */

TEST("precedence.1", 1, an_operand_without_an_operator_is_an_expression) {
    expect("7", "7");
    expect("((a))", "a");
}

TEST("precedence.1", 1, operators_are_taken_as_long_as_one_follows) {
    expect("a is true is false", "((a IS TRUE) IS FALSE)");
}

TEST("precedence.1", 1, an_operator_looser_than_the_minimum_is_left_to_the_caller) {
    expect("a like b is null", "((a LIKE b) IS NULL)");
    expect("not a is null", "(NOT (a IS NULL))");
}

TEST("precedence.1", 3, parentheses_without_end_are_an_error_and_no_crash) {
    const char *read = reading_of_many("(", ")", 1000);
    if (!is_too_deep(read))
        fail_msg("an operand in 1,000 parentheses was read as \"%s\": the parser's depth is not "
                 "limited, so a million would overflow the stack",
                 read);
}

TEST("precedence.1", 3, each_call_counts_as_one_level_of_depth) {
    if (is_too_deep(reading_of_many("(", ")", 100)))
        fail_msg("an operand in 100 parentheses is refused, although 128 levels are allowed");
}

TEST("precedence.1", 3, expressions_side_by_side_cost_no_depth) {
    struct buf text = BUF_INIT;
    buf_append_string(&text, "a in (0");
    for (int i = 0; i < 1000; i++)
        buf_append_string(&text, ", 1");
    buf_append_string(&text, ")");
    const char *read = reading_of(buf_slice(&text));
    buf_deinit(&text);
    if (is_too_deep(read))
        fail_msg("a list of 1,000 numbers is refused as too deep: the depth that an expression "
                 "takes is not given back at its end");
}

/* ---- precedence_of_operator ------------------------------------------------------------------ */

TEST("precedence.2", 0, a_sign_may_stand_before_an_operand_and_a_star_or_a_comparison_may_not) {
    expect("- a", "(- a)");
    expect("@ a", "(@ a)");
    expect("* a", "error 42601, syntax error at or near *");
    expect("<= a", "error 42601, syntax error at or near <=");
}

/* ---- climb_operator -------------------------------------------------------------------------- */

TEST("precedence.3", 1, a_tighter_operator_takes_its_operands_first) {
    expect("1 + 2 * 3", "(1 + (2 * 3))");
    expect("1 * 2 + 3", "((1 * 2) + 3)");
    expect("1 - 2 / 3 ^ 4 < 5 % 6", "((1 - (2 / (3 ^ 4))) < (5 % 6))");
    expect("(1 + 2) * 3", "((1 + 2) * 3)");
}

TEST("precedence.3", 2, operators_of_one_level_group_to_the_left) {
    expect("10 - 4 - 3", "((10 - 4) - 3)");
    expect("8 / 4 * 2", "((8 / 4) * 2)");
    expect("2 ^ 3 ^ 2", "((2 ^ 3) ^ 2)");
}

TEST("precedence.3", 2, the_worked_trace_of_the_precedence_lesson_holds) {
    expect("10 - 4 * 2 - 1", "((10 - (4 * 2)) - 1)");
}

TEST("precedence.3", 1, a_sign_is_tighter_than_a_power_and_looser_than_a_cast) {
    expect("-a ^ 2", "((- a) ^ 2)");
    expect("2 ^ -a", "(2 ^ (- a))");
    expect("-a::int2", "(- CAST(a AS int2))");
    expect("2 ^ a at time zone b", "(2 ^ timezone(b, a))");
}

TEST("precedence.3", 1, an_operator_is_known_by_its_whole_name) {
    expect("a -> 1 + 2", "(a -> (1 + 2))");
    expect("a << 1 < b || c", "((a << 1) < (b || c))");
    expect("a || b <> c || d", "((a || b) <> (c || d))");
    expect("a like b >= c", "((a LIKE b) >= c)");
    expect("a operator(pg_catalog.*) b + c", "(a * (b + c))");
}

TEST("precedence.3", 2, two_comparisons_in_a_row_are_an_error) {
    expect("1 < a < 3", "error 42601, syntax error at or near <");
    expect("a = b + 1 > c", "error 42601, syntax error at or near >");
    expect("(1 < a) = b", "((1 < a) = b)");
}

TEST("precedence.3", 0, a_comparison_may_be_with_any_element_of_an_array) {
    const char *read = reading_of(SLICE_LITERAL("a = any (b)"));
    if (strncmp(read, "error", 5) == 0)
        fail_msg("a = any (b) is refused (%s): ANY is no operand, climb_any reads it", read);
}

TEST("precedence.3", 0, the_lower_bound_of_between_is_restricted_behind_an_operator_too) {
    expect("a between b = c in (1) and d", "error 42601, syntax error at or near in");
    expect("a between b = any (c) and d", "error 42601, syntax error at or near any");
}

/* ---- climb_chain ----------------------------------------------------------------------------- */

TEST("precedence.4", 1, not_is_tighter_than_and_and_and_is_tighter_than_or) {
    expect("a or b and c", "(a OR (b AND c))");
    expect("a and b or c", "((a AND b) OR c)");
    expect("not a = b and c or d", "(((NOT (a = b)) AND c) OR d)");
    expect("a between 1 and 2 and b", "((a BETWEEN 1 AND 2) AND b)");
}

TEST("precedence.4", 3, a_list_of_or_is_one_node_however_long) {
    expect("a or b or c or d", "(a OR b OR c OR d)");
    if (is_too_deep(reading_of_many("a and ", "", 5000)))
        fail_msg("5,000 conditions joined by AND are refused as too deep: they are one list");
}
