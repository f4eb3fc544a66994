/* test_plain_expr.c - lesson 13.2: binding and evaluating an expression. */
#include "plain_expr.h"

#include <string.h>

#include "mem.h"
#include "property.h"
#include "sql_parser.h"

enum { ID, NAME, AGE, RETIRED, NOTE_ID, NOTE_BODY, COLUMNS };

static struct plain_column columns[COLUMNS] = {
    {"people", "id", SQL_INT8},      {"people", "name", SQL_TEXT}, {"people", "age", SQL_INT8},
    {"people", "retired", SQL_BOOL}, {"notes", "id", SQL_INT8},    {"notes", "body", SQL_TEXT}};
static const struct plain_scope scope = {columns, COLUMNS};

static struct arena arena; /* reachable, so it is no leak */
static struct error error;

static const char *type_name(enum sql_type type) { return sql_type_info(type)->format_name; }

static const struct ast_expr *parse(const char *text) {
    struct ast_expr *tree;
    struct sql_error failure = {0};
    enum status status = sql_parse_expression(&arena, slice_of_string(text), &tree, &failure);
    assert_holds(0, status == STATUS_OK, "%s: %s", text, failure.message);
    error = (struct error){0};
    return tree;
}

/* What an output holds before the call. */
static struct plain_expr stale_expr(void) {
    return (struct plain_expr){.op = OP_DIVIDE, .type = SQL_FLOAT8, .position = 9, .arg_count = 9};
}

static void assert_refused(int invariant, enum status status, const char *text, const char *why) {
    assert_holds(invariant, status == STATUS_INVALID, "%s gave %s instead of INVALID", text,
                 status_name(status));
    assert_holds(0, strstr(error.message, why), "for %s, the message is \"%s\" and lacks \"%s\"",
                 text, error.message, why);
}

/* ---- names ---------------------------------------------------------------------------------- */

static void assert_column(size_t position, const char *text) {
    struct plain_expr expr = stale_expr();
    enum status status = plain_bind_column(&scope, parse(text), &expr, &error);
    assert_holds(1, status == STATUS_OK, "%s is column %zu, but you returned %s: %s", text,
                 position, status_name(status), error.message);
    assert_holds(1, expr.op == OP_COLUMN && expr.position == position,
                 "%s must become OP_COLUMN with position %zu", text, position);
    assert_holds(2, expr.type == columns[position].type, "%s must have its column's type", text);
    assert_holds(0, expr.arg_count == 0, "%s has no operands, but arg_count is not 0", text);
}

static void assert_no_column(const char *text, const char *why) {
    struct plain_expr expr;
    assert_refused(1, plain_bind_column(&scope, parse(text), &expr, &error), text, why);
}

TEST("binding.1", 1, a_name_becomes_a_position_and_a_type) {
    assert_column(NAME, "name");
    assert_column(AGE, "age");
    assert_column(NOTE_BODY, "body");
}

TEST("binding.1", 1, an_unknown_name_is_an_error) {
    assert_no_column("city", "does not exist");
    assert_no_column("nam", "does not exist");
    assert_no_column("names", "does not exist");
}

TEST("binding.1", 1, a_name_that_two_tables_have_is_ambiguous) {
    assert_no_column("id", "is ambiguous");
}

TEST("binding.1", 1, a_qualifier_selects_the_table) {
    assert_column(ID, "people.id");
    assert_column(NOTE_ID, "notes.id");
    assert_no_column("notes.age", "does not exist");
    assert_no_column("pets.name", "does not exist");
}

TEST("binding.1", 1, a_qualifier_is_compared_whole_and_not_by_its_prefix) {
    note("the tables are people and notes; a qualifier must equal a table's whole name");
    assert_no_column("note.body", "does not exist");
    assert_no_column("notes2.body", "does not exist");
}

TEST("binding.1", 1, a_qualified_name_can_be_ambiguous_too) {
    struct plain_column twice[] = {columns[ID], columns[ID]};
    struct plain_scope self_join = {twice, 2};
    struct plain_expr expr;
    assert_refused(1, plain_bind_column(&self_join, parse("people.id"), &expr, &error),
                   "people.id in people JOIN people", "is ambiguous");
}

/* ---- types ---------------------------------------------------------------------------------- */

static struct plain_expr bound(const char *text, enum sql_type wanted) {
    struct plain_expr expr = stale_expr();
    enum status status = plain_bind_expr(&arena, &scope, parse(text), wanted, &expr, &error);
    assert_holds(2, status == STATUS_OK, "%s is valid, but binding it gave %s: %s", text,
                 status_name(status), error.message);
    return expr;
}

static void assert_type(enum sql_type expected, const char *text) {
    assert_holds(2, bound(text, SQL_UNKNOWN).type == expected, "the type of %s must be %s", text,
                 type_name(expected));
}

static void assert_unbound(const char *text, enum sql_type wanted, const char *why) {
    struct plain_expr expr;
    assert_refused(2, plain_bind_expr(&arena, &scope, parse(text), wanted, &expr, &error), text,
                   why);
}

TEST("binding.2", 2, a_literal_becomes_a_constant) {
    struct plain_expr expr = bound("-7", SQL_UNKNOWN);
    assert_int_equal(OP_CONSTANT, expr.op);
    assert_int_equal(-7, expr.constant.integer);
    assert_int_equal(0, expr.arg_count);
    assert_type(SQL_INT8, "-7");
    assert_type(SQL_TEXT, "'Ada'");
    assert_type(SQL_BOOL, "false");
    assert_type(SQL_UNKNOWN, "NULL");
}

TEST("binding.2", 2, an_expression_must_have_the_wanted_type) {
    assert_int_equal(AGE, bound("age", SQL_INT8).position);
    assert_unbound("age", SQL_BOOL, "expected boolean, but found bigint");
    assert_unbound("'1'", SQL_INT8, "expected bigint, but found text");
    assert_unbound("city", SQL_UNKNOWN, "does not exist");
}

TEST("binding.2", 2, the_literal_null_fits_every_type) {
    assert_true(bound("NULL", SQL_BOOL).constant.is_null);
    assert_true(bound("NULL", SQL_TEXT).constant.is_null);
}

TEST("binding.3", 2, the_example_of_the_lesson_is_bound) {
    struct plain_expr expr = bound("age > 40 OR name = 'Grace'", SQL_BOOL);
    assert_int_equal(OP_OR, expr.op);
    assert_int_equal(SQL_BOOL, expr.type);
    assert_int_equal(2, expr.arg_count);
    assert_int_equal(OP_GREATER, expr.args[0].op);
    assert_int_equal(AGE, expr.args[0].args[0].position);
    assert_int_equal(40, expr.args[0].args[1].constant.integer);
    assert_int_equal(OP_EQUAL, expr.args[1].op);
    assert_int_equal(NAME, expr.args[1].args[0].position);
}

TEST("binding.3", 2, an_operator_refuses_operands_of_the_wrong_type) {
    assert_unbound("name + 1", SQL_UNKNOWN, "expected bigint, but found text");
    assert_unbound("1 + name", SQL_UNKNOWN, "expected bigint, but found text");
    assert_unbound("name + name", SQL_UNKNOWN, "expected bigint, but found text");
    assert_unbound("NOT age", SQL_UNKNOWN, "expected boolean, but found bigint");
    assert_unbound("true AND true AND 1", SQL_UNKNOWN, "expected boolean, but found bigint");
    assert_unbound("age + 1", SQL_BOOL, "expected boolean, but found bigint");
}

TEST("binding.3", 2, a_comparison_takes_two_operands_of_one_type) {
    assert_type(SQL_BOOL, "name < 'B'");
    assert_type(SQL_BOOL, "retired = (age > 65)");
    assert_type(SQL_BOOL, "NULL = name");
    assert_type(SQL_BOOL, "age = NULL");
    assert_unbound("age = name", SQL_UNKNOWN, "expected");
}

TEST("binding.3", 2, an_operator_has_the_type_of_its_signature_even_beside_null) {
    note("the type of an operator's node is its signature's result, and not an operand's type");
    assert_type(SQL_INT8, "NULL + 1");
    assert_type(SQL_INT8, "1 * NULL");
    assert_type(SQL_BOOL, "NULL AND true");
    assert_unbound("NOT (NULL + 1)", SQL_UNKNOWN, "expected boolean, but found bigint");
}

EXHAUSTIVE_TEST("binding.3", 2, any_operands_are_checked_against_the_signature) {
    static const struct plain_column operands[] = {{.name = "age", .type = SQL_INT8},
                                                   {.name = "name", .type = SQL_TEXT},
                                                   {.name = "retired", .type = SQL_BOOL},
                                                   {.name = "NULL", .type = SQL_UNKNOWN}};
    enum plain_op op = (enum plain_op)draw_u64(OP_AND, OP_GREATER_EQUAL);
    bool is_unary = op == OP_NOT || op == OP_IS_NULL || op == OP_IS_NOT_NULL;
    bool is_arithmetic = op >= OP_ADD && op <= OP_DIVIDE;
    struct plain_column a = draw_from(operands), b = is_unary ? a : draw_from(operands);
    enum sql_type wanted = a.type != SQL_UNKNOWN ? a.type : b.type;
    if (is_arithmetic) wanted = SQL_INT8;
    if (op == OP_AND || op == OP_OR || op == OP_NOT) wanted = SQL_BOOL;
    const char *before = op == OP_NOT ? "" : a.name;
    const char *after = is_unary && op != OP_NOT ? "" : b.name;
    const char *text = arena_printf(&arena, "%s %s %s", before, plain_op_name(op), after);
    if ((a.type == SQL_UNKNOWN || a.type == wanted) && (b.type == SQL_UNKNOWN || b.type == wanted))
        assert_type(is_arithmetic ? SQL_INT8 : SQL_BOOL, text);
    else
        assert_unbound(text, SQL_UNKNOWN, "expected");
    arena_reset(&arena);
}

TEST("binding.3", 2, an_error_is_found_at_any_depth) {
    assert_unbound("false AND (1 + (2 * city) > 0)", SQL_UNKNOWN, "does not exist");
    assert_unbound("1 + length(name)", SQL_UNKNOWN, "plain expressions have only");
    assert_unbound("city IS NULL", SQL_UNKNOWN, "does not exist");
    assert_unbound("NULL = city", SQL_UNKNOWN, "does not exist");
    assert_unbound("age % 2", SQL_UNKNOWN, "plain expressions have only");
}

/* ---- arithmetic and comparisons ------------------------------------------------------------- */

/* The outcome of an expression on a row. A boolean is 0 or 1. */
struct outcome {
    const char *failure; /* a part of the message, or NULL */
    bool is_null;
    int64_t number;
};

static struct outcome model_arithmetic(enum plain_op op, int64_t a, int64_t b) {
    __extension__ __int128 exact = a;
    if (op == OP_DIVIDE && b == 0) return (struct outcome){.failure = "division by zero"};
    if (op == OP_ADD) exact += b;
    if (op == OP_SUBTRACT) exact -= b;
    if (op == OP_MULTIPLY) exact *= b;
    if (op == OP_DIVIDE) exact /= b;
    if (exact < INT64_MIN || exact > INT64_MAX) return (struct outcome){.failure = "out of range"};
    return (struct outcome){.number = (int64_t)exact};
}

static void assert_calculation(int64_t a, enum plain_op op, int64_t b) {
    struct outcome expected = model_arithmetic(op, a, b);
    struct sql_datum value = sql_datum_null(SQL_TEXT);
    const char *text =
        arena_printf(&arena, "%jd %s %jd", (intmax_t)a, plain_op_name(op), (intmax_t)b);
    note("%s", text);
    error = (struct error){0};
    enum status status = plain_calculate(op, a, b, &value, &error);
    if (expected.failure != NULL) {
        assert_refused(5, status, text, expected.failure);
        return;
    }
    assert_holds(5, status == STATUS_OK, "%s fits a bigint, but gave %s", text,
                 status_name(status));
    assert_holds(5, !value.is_null && value.type == SQL_INT8, "%s must yield a bigint", text);
    assert_model(5, expected.number, value.integer);
}

TEST("binding.4", 5, integers_are_added_subtracted_multiplied_and_divided) {
    assert_calculation(7, OP_ADD, 2);
    assert_calculation(7, OP_SUBTRACT, 9);
    assert_calculation(7, OP_MULTIPLY, 0);
    assert_calculation(-7, OP_DIVIDE, 2);
}

TEST("binding.4", 5, division_by_zero_is_an_error) { assert_calculation(0, OP_DIVIDE, 0); }

TEST("binding.4", 5, overflow_is_an_error) {
    assert_calculation(INT64_MAX, OP_ADD, 1);
    assert_calculation(0, OP_SUBTRACT, INT64_MIN);
    assert_calculation(INT64_MAX, OP_MULTIPLY, 2);
}

TEST("binding.4", 5, a_quotient_can_overflow_too) { assert_calculation(INT64_MIN, OP_DIVIDE, -1); }

static const enum plain_op arithmetic[] = {OP_ADD, OP_SUBTRACT, OP_MULTIPLY, OP_DIVIDE};
static const enum plain_op comparisons[] = {OP_EQUAL,      OP_NOT_EQUAL, OP_LESS,
                                            OP_LESS_EQUAL, OP_GREATER,   OP_GREATER_EQUAL};

EXHAUSTIVE_TEST("binding.4", 5, arithmetic_agrees_with_128_bit_integers) {
    static const int64_t values[] = {0,
                                     1,
                                     -1,
                                     2,
                                     -2,
                                     1LL << 32,
                                     INT64_MAX,
                                     INT64_MAX - 1,
                                     INT64_MIN,
                                     INT64_MIN + 1,
                                     INT64_MIN / 2};
    int64_t a = draw_from(values), b = draw_from(values);
    assert_calculation(a, draw_from(arithmetic), b);
    arena_reset(&arena);
}

static bool model_comparison(enum plain_op op, int64_t a, int64_t b) {
    const bool results[] = {a == b, a != b, (a < b), a <= b, (a > b), a >= b};
    return results[op - OP_EQUAL];
}

static struct sql_datum text_datum(const char *text) {
    return sql_datum_text(SQL_TEXT, slice_of_string(text));
}

EXHAUSTIVE_TEST("binding.5", 0, each_comparison_follows_the_order_of_its_type) {
    static const char *const shown[][4] = {{"the smallest bigint", "0", "4294967296"},
                                           {"''", "'Ada'", "'Adam'", "'Grace'"},
                                           {"false", "true"}};
    const struct sql_datum ascending[][4] = {
        {sql_datum_int(SQL_INT8, INT64_MIN), sql_datum_int(SQL_INT8, 0),
         sql_datum_int(SQL_INT8, 1LL << 32)},
        {text_datum(""), text_datum("Ada"), text_datum("Adam"), text_datum("Grace")},
        {sql_datum_bool(false), sql_datum_bool(true)}};
    static const size_t counts[] = {3, 4, 2};
    size_t type = draw_below(3), count = counts[type];
    size_t a = draw_below(count), b = draw_below(count);
    enum plain_op op = draw_from(comparisons);
    note("%s %s %s", shown[type][a], plain_op_name(op), shown[type][b]);
    assert_model(0, model_comparison(op, (int64_t)a, (int64_t)b),
                 plain_compare(op, &ascending[type][a], &ascending[type][b]));
}

/* ---- evaluation ----------------------------------------------------------------------------- */

static const char *shown(const struct sql_datum *value) {
    if (value->is_null) return "NULL";
    if (value->type == SQL_BOOL) return value->boolean ? "true" : "false";
    if (value->type == SQL_INT8) return arena_printf(&arena, "%jd", (intmax_t)value->integer);
    return value->type == SQL_TEXT ? arena_string(&arena, value->text) : "a value without a type";
}

/* Grace's age and `retired` are NULL. What lies in the value of a NULL means nothing. */
static enum status evaluate_for_grace(const char *text, struct sql_datum *value) {
    const struct sql_datum row[COLUMNS] = {sql_datum_int(SQL_INT8, 2),
                                           text_datum("Grace"),
                                           {.type = SQL_INT8, .is_null = true, .integer = 0},
                                           {.type = SQL_BOOL, .is_null = true, .boolean = true},
                                           sql_datum_int(SQL_INT8, 0),
                                           text_datum("moth")};
    struct plain_expr expr = bound(text, SQL_UNKNOWN);
    *value = text_datum("the old contents of *out");
    return plain_evaluate(&expr, row, value, &error);
}

static void assert_value(int invariant, const char *expected, const char *text) {
    struct sql_datum value;
    enum status status = evaluate_for_grace(text, &value);
    const char *found = status == STATUS_OK ? shown(&value) : error.message;
    assert_holds(invariant, strcmp(expected, found) == 0, "%s gave %s instead of %s%s", text, found,
                 expected,
                 strstr(text, "age") || strstr(text, "retired") ? "; the column is NULL" : "");
}

static void assert_division_by_zero(int invariant, const char *text) {
    struct sql_datum value;
    assert_refused(invariant, evaluate_for_grace(text, &value), text, "division by zero");
}

TEST("binding.6", 0, an_expression_is_computed_from_the_row) {
    assert_value(0, "7", "7");
    assert_value(0, "moth", "body");
    assert_value(0, "4", "10 - people.id * 3");
    assert_value(0, "true", "name < body");
    assert_value(0, "false", "NOT people.id = 2");
}

TEST("binding.6", 3, a_null_operand_makes_the_result_null) {
    static const char *const texts[] = {"age + 1",  "0 * age",      "1 / age",     "age / 0",
                                        "age > 40", "name <> NULL", "NOT retired", "NOT NULL"};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        assert_value(3, "NULL", texts[i]);
}

TEST("binding.6", 3, null_is_not_equal_to_null) {
    assert_value(3, "NULL", "NULL = NULL");
    assert_value(3, "NULL", "age = age");
}

TEST("binding.6", 3, is_null_is_always_true_or_false) {
    assert_value(3, "true", "age IS NULL");
    assert_value(3, "false", "name IS NULL");
    assert_value(3, "false", "age + 1 IS NOT NULL");
    assert_value(3, "true", "name IS NOT NULL");
}

TEST("binding.6", 5, an_error_in_an_operand_is_passed_on) {
    assert_division_by_zero(5, "1 / notes.id + 1");
    assert_division_by_zero(5, "NULL + 1 / notes.id");
    assert_division_by_zero(5, "1 / notes.id IS NULL");
}

TEST("binding.7", 4, and_and_or_follow_three_valued_logic) {
    static const char *const truth[] = {"false", "NULL", "true"}; /* AND: minimum; OR: maximum */
    for (size_t a = 0; a < 3; a++) {
        for (size_t b = 0; b < 3; b++) {
            assert_value(4, truth[a < b ? a : b],
                         arena_printf(&arena, "%s AND %s", truth[a], truth[b]));
            assert_value(4, truth[a > b ? a : b],
                         arena_printf(&arena, "%s OR %s", truth[a], truth[b]));
        }
    }
    assert_value(4, "NULL", "retired OR false");
    assert_value(4, "true", "age > 40 OR name = 'Grace'");
}

TEST("binding.7", 4, and_and_or_take_any_number_of_operands) {
    assert_value(4, "false", "true AND NULL AND true AND false");
    assert_value(4, "NULL", "false OR NULL OR false OR false");
}

TEST("binding.7", 4, operands_after_the_deciding_one_are_not_evaluated) {
    assert_value(4, "false", "notes.id <> 0 AND 1 / notes.id > 0");
    assert_value(4, "true", "notes.id = 0 OR 1 / notes.id > 0");
    assert_division_by_zero(4, "NULL AND 1 / notes.id > 0");
    assert_division_by_zero(4, "1 / notes.id > 0 OR true");
}

/* ---- random expressions, each made together with its outcome --------------------------------- */

struct sample {
    const char *text;
    struct outcome outcome;
};

static struct sample draw_leaf(enum sql_type type, const struct sql_datum *row) {
    static const int64_t integers[] = {0, 1, 2, -1, INT64_MAX, INT64_MIN};
    size_t choice = draw_below(6);
    struct sql_datum value = row[type == SQL_BOOL ? RETIRED : AGE];
    const char *text = type == SQL_BOOL ? "retired" : "age";
    if (choice < 4) {
        value = type == SQL_BOOL ? sql_datum_bool(draw_bool())
                                 : sql_datum_int(SQL_INT8, draw_from(integers));
        value.is_null = choice == 3;
        text = shown(&value);
    }
    int64_t number = type == SQL_BOOL ? value.boolean : value.integer;
    return (struct sample){text, {.is_null = value.is_null, .number = number}};
}

static struct sample draw_expr(enum sql_type type, int depth, const struct sql_datum *row);

static struct sample draw_binary(enum sql_type type, int depth, const struct sql_datum *row) {
    enum plain_op op = type == SQL_BOOL ? draw_from(comparisons) : draw_from(arithmetic);
    enum sql_type operand = type == SQL_BOOL && draw_chance(25) ? SQL_BOOL : SQL_INT8;
    struct sample a = draw_expr(operand, depth, row), b = draw_expr(operand, depth, row);
    struct sample out = {.text =
                             arena_printf(&arena, "(%s %s %s)", a.text, plain_op_name(op), b.text)};
    if (a.outcome.failure != NULL || b.outcome.failure != NULL)
        out.outcome.failure = ""; /* either may be reported */
    else if (a.outcome.is_null || b.outcome.is_null)
        out.outcome.is_null = true;
    else if (type == SQL_BOOL)
        out.outcome.number = model_comparison(op, a.outcome.number, b.outcome.number);
    else
        out.outcome = model_arithmetic(op, a.outcome.number, b.outcome.number);
    return out;
}

static struct sample draw_and_or(int depth, const struct sql_datum *row) {
    bool is_or = draw_bool();
    struct sample out = draw_expr(SQL_BOOL, depth, row);
    for (size_t more = 1 + draw_below(3); more > 0; more--) {
        struct sample next = draw_expr(SQL_BOOL, depth, row);
        out.text = arena_printf(&arena, "%s %s %s", out.text, is_or ? "OR" : "AND", next.text);
        if (out.outcome.failure || (!out.outcome.is_null && out.outcome.number == is_or)) continue;
        bool decides = !next.outcome.is_null && next.outcome.number == is_or;
        if (!out.outcome.is_null || next.outcome.failure || decides) out.outcome = next.outcome;
    }
    out.text = arena_printf(&arena, "(%s)", out.text);
    return out;
}

static struct sample draw_expr(enum sql_type type, int depth, const struct sql_datum *row) {
    size_t choice = depth == 0 ? 0 : draw_below(type == SQL_BOOL ? 5 : 2);
    if (choice == 0) return draw_leaf(type, row);
    if (choice == 1) return draw_binary(type, depth - 1, row);
    if (choice == 2) return draw_and_or(depth - 1, row);
    struct sample out = draw_expr(choice == 3 || draw_bool() ? SQL_BOOL : SQL_INT8, depth - 1, row);
    if (choice == 3) {
        out.text = arena_printf(&arena, "(NOT %s)", out.text);
        out.outcome.number = !out.outcome.number;
    } else {
        bool negated = draw_bool();
        out.text = arena_printf(&arena, "(%s IS %sNULL)", out.text, negated ? "NOT " : "");
        out.outcome.number = out.outcome.is_null != negated;
        out.outcome.is_null = false;
    }
    return out;
}

PROPERTY_TEST("binding.7", 0, any_expression_agrees_with_a_model, 2000) {
    struct sql_datum row[COLUMNS] = {0}, value;
    row[AGE] = sql_datum_int(SQL_INT8, draw_i64(-2, 2));
    row[AGE].is_null = draw_chance(30);
    row[RETIRED] = sql_datum_bool(draw_bool());
    row[RETIRED].is_null = draw_chance(30);
    enum sql_type type = draw_chance(75) ? SQL_BOOL : SQL_INT8;
    struct sample sample = draw_expr(type, 3, row);
    note("%s, where age is %s and retired is %s", sample.text, shown(&row[AGE]),
         shown(&row[RETIRED]));
    struct plain_expr expr = bound(sample.text, type);
    enum status status = plain_evaluate(&expr, row, &value, &error);
    if (sample.outcome.failure != NULL) {
        assert_refused(5, status, "it", sample.outcome.failure);
    } else {
        struct sql_datum expected = type == SQL_BOOL ? sql_datum_bool(sample.outcome.number != 0)
                                                     : sql_datum_int(type, sample.outcome.number);
        expected.is_null = sample.outcome.is_null;
        assert_ok(status, &error);
        assert_string_equal(shown(&expected), shown(&value));
    }
    arena_reset(&arena);
}
