/* test_sql_joins_model.c - generated names and joins, against the invariants of lesson 13.b. */
#include "mem.h"
#include "plan_model.h"
#include "property.h"
#include "sql_planner_internal.h"

enum { TABLES = 4, CONDITIONS_MAX = 6, FIRST_TAG = 100 };

/* ---- names ----------------------------------------------------------------------------------- */

/* All columns of an item have its type, which thus shows where a name was found. */
static const struct item {
    const char *sql, *columns;
    enum sql_type type;
} items[] = {{"p", " a ab ", SQL_INT2},
             {"q", " ab b ", SQL_INT4},
             {"r", " c ", SQL_INT8},
             {"(select true as b, true as d, true as b)", " b d b ", SQL_BOOL}};

PROPERTY_TEST("planning.1", 1, any_name_means_its_only_column_in_the_innermost_query_that_has_one,
              600) {
    static const char *const names[] = {"a", "ab", "b", "c", "d", "tableoid"};
    struct sql_fixture fixture;
    struct arena *arena = &fixture.arena;
    sql_fixture_init(&fixture, "create table p (a int2, ab int2); create table q (ab int, b int);"
                               "create table r (c int8)");
    note("the tables are p (a int2, ab int2), q (ab int4, b int4) and r (c int8)");
    const char *name = draw_from(names), *word = arena_printf(arena, " %s ", name), *query = name;
    size_t depth = 1 + draw_below(3), matches = 0;
    enum sql_type type = SQL_UNKNOWN;
    for (size_t level = 0; level < depth; level++) {
        size_t count = 1 + draw_below(3);
        bool is_open = matches == 0;
        query = arena_printf(arena, level == 0 ? "select %s from" : "select (%s) from", query);
        for (size_t i = 0; i < count; i++) {
            struct item item = items[draw_below(ARRAY_LEN(items) - (name[0] == 't'))];
            query = arena_printf(arena, "%s%s %s t%zu", query, i > 0 ? "," : "", item.sql, i);
            for (const char *at = item.columns; is_open && (at = strstr(at, word)); at++, matches++)
                type = item.type;
        }
        if (is_open && count == 1 && name[0] == 't') matches = 1, type = SQL_OID;
    }
    struct bound_statement *bound = NULL;
    note("%s", query);
    enum status status = sql_fixture_bind(&fixture, query, &bound);
    if (matches == 1) {
        assert_holds(1, status == STATUS_OK, "it is refused: %s", fixture.error.message);
        const struct sql_expr *column = bound->select->outputs[0].expr;
        assert_holds(1, column->type == type, "%s means a column of type %s instead of %s", name,
                     sql_type_info(column->type)->name, sql_type_info(type)->name);
        if (depth == 1) assert_model(0, 8, column->position);
    } else {
        const char *format =
            matches > 1 ? "column reference \"%s\" is ambiguous" : "column \"%s\" does not exist";
        assert_holds(1, status != STATUS_OK, "it is accepted, with %zu such columns", matches);
        assert_string_equal(arena_printf(arena, format, name), fixture.error.message);
        assert_string_equal(matches > 1 ? "42702" : "42703", fixture.error.sqlstate);
        assert_model(0, 8 * depth, fixture.error.position);
    }
    sql_fixture_deinit(&fixture);
}

/* ---- conditions ------------------------------------------------------------------------------ */

static void create_tables(struct sql_fixture *fixture) {
    sql_fixture_init(fixture, "create table t0 (a int, b int); create table t1 (a int, b int);"
                              "create table t2 (a int, b int); create table t3 (a int, b int)");
}

/* A set of tables is a bit mask. A condition is known in the plan by its constant FIRST_TAG + i. */
struct condition {
    unsigned sides[2];
    bool is_equality;
    const char *sql;
    unsigned tests;
};

struct query {
    struct condition conditions[CONDITIONS_MAX];
    size_t count;
};

static const char *draw_side(struct arena *arena, unsigned tables, unsigned *side,
                             size_t constant) {
    const char *sql = arena_printf(arena, "%zu", constant);
    for (size_t left = draw_chance(20) ? 2 : 1; left > 0; left--) {
        size_t table = draw_below(tables);
        *side |= 1u << table;
        sql = arena_printf(arena, "t%zu.%s + %s", table, draw_bool() ? "b" : "a", sql);
    }
    return sql;
}

static struct condition draw_condition(struct arena *arena, unsigned tables, size_t number) {
    static const char *const operators[] = {"=", "=", "=", "=", "<", "<=", ">=", "<>"};
    struct condition condition = {0};
    const char *op = draw_from(operators);
    const char *left = draw_side(arena, tables, &condition.sides[0], FIRST_TAG + number);
    const char *right = draw_chance(25) ? "7" : draw_side(arena, tables, &condition.sides[1], 1);
    bool turned = draw_bool();
    condition.is_equality = strcmp(op, "=") == 0;
    condition.sql =
        arena_printf(arena, "%s %s %s", turned ? right : left, op, turned ? left : right);
    return condition;
}

static bool is_subset(unsigned part, unsigned whole) { return (part & ~whole) == 0; }

static bool is_key(const struct condition *condition, unsigned left, unsigned right) {
    const unsigned *sides = condition->sides;
    return condition->is_equality && sides[1] != 0 &&
           ((is_subset(sides[0], left) && is_subset(sides[1], right)) ||
            (is_subset(sides[0], right) && is_subset(sides[1], left)));
}

static unsigned tables_of(const struct sql_plan *plan) {
    if (!plan) return 0;
    if (plan->kind == SQL_PLAN_SCAN) return 1u << (plan->scan.table->object.name[1] - '0');
    return tables_of(plan->left) | tables_of(plan->right);
}

/* The conditions in an expression of `node`, whose input is `input`. */
static void check_tests(struct query *query, const struct sql_expr *expr,
                        const struct sql_plan *node, const struct sql_plan *input) {
    if (!expr) return;
    for (uint32_t i = 0; i < expr->arg_count; i++)
        check_tests(query, expr->args[i], node, input);
    if (expr->kind == SQL_EXPR_COLUMN)
        assert_holds(2,
                     expr->column.index < input->column_count &&
                         strcmp(input->columns[expr->column.index].name, expr->column.name) == 0,
                     "%s is not column %u of the input", expr->column.name, expr->column.index);
    if (expr->kind != SQL_EXPR_CONST || expr->constant.integer < FIRST_TAG) return;
    struct condition *condition = &query->conditions[expr->constant.integer - FIRST_TAG];
    unsigned tables = condition->sides[0] | condition->sides[1];
    unsigned left = tables_of(node->left), right = tables_of(node->right);
    condition->tests++;
    assert_holds(2, !is_subset(tables, left) && !is_subset(tables, right),
                 "%s could be tested further down", condition->sql);
    assert_holds(3, is_key(condition, left, right) == (input != node), "%s must %sbe a join key",
                 condition->sql, input != node ? "not " : "");
}

static void check_node(struct query *query, const struct sql_plan *node) {
    if (!node) return;
    check_node(query, node->left);
    check_node(query, node->right);
    if (node->kind == SQL_PLAN_SCAN) check_tests(query, node->scan.filter, node, node);
    if (node->kind == SQL_PLAN_FILTER) check_tests(query, node->filter, node, node);
    if (!node->right) return;
    check_tests(query, node->join.condition, node, node);
    for (uint32_t k = 0; k < node->join.key_count; k++) {
        check_tests(query, node->join.left_keys[k], node, node->left);
        check_tests(query, node->join.right_keys[k], node, node->right);
    }
}

static const char *select_from(struct arena *arena, unsigned tables) {
    return arena_printf(arena, "select 1 from %.*s", (int)(4 * tables - 2), "t0, t1, t2, t3");
}

PROPERTY_TEST("planning.4", 2, any_condition_is_tested_once_as_early_as_possible_or_is_a_key, 500) {
    struct sql_fixture fixture;
    struct query query = {0};
    create_tables(&fixture);
    unsigned tables = 1 + (unsigned)draw_below(TABLES);
    const char *sql = select_from(&fixture.arena, tables);
    for (; draw_more(query.count, CONDITIONS_MAX); query.count++) {
        query.conditions[query.count] = draw_condition(&fixture.arena, tables, query.count);
        sql = arena_printf(&fixture.arena, "%s %s %s", sql, query.count ? "and" : "where",
                           query.conditions[query.count].sql);
    }
    const struct sql_plan *plan = model_plan(&fixture, sql);
    model_note_plan(&fixture.arena, plan);
    check_node(&query, plan);
    for (size_t i = 0; i < query.count; i++)
        assert_holds(2, query.conditions[i].tests == 1, "%s is tested %u times",
                     query.conditions[i].sql, query.conditions[i].tests);
    sql_fixture_deinit(&fixture);
}

/* ---- the order ------------------------------------------------------------------------------- */

/* Four scans of any sizes, and equalities between them that are still unused. */
struct join_problem {
    struct sql_fixture fixture;
    struct planner planner;
    struct planned inputs[TABLES];
};

static void draw_problem(struct join_problem *problem, bool analyzed) {
    static const double sizes[] = {10, 1, 20, 300, 5000, 1e6, 1e10};
    struct sql_fixture *fixture = &problem->fixture;
    struct bound_statement *bound;
    sql_fixture_init(fixture, "create table t0 (a int primary key, b int, c int);"
                              "create table t1 (a int primary key, b int, c int);"
                              "create table t2 (a int primary key, b int, c int);"
                              "create table t3 (a int primary key, b int, c int)");
    double rows[TABLES];
    for (size_t i = 0; i < TABLES; i++) {
        note("t%zu has the primary key a, and %g rows", i, rows[i] = draw_from(sizes));
        if (analyzed) ((struct sql_table *)fixture->tables.tables[i])->rows = rows[i];
    }
    const char *sql = select_from(&fixture->arena, TABLES);
    for (size_t i = 0; draw_more(i, 5); i++) {
        size_t left = draw_below(TABLES), right = (left + 1 + draw_below(TABLES - 1)) % TABLES;
        size_t columns = draw_below(9);
        sql = arena_printf(&fixture->arena, "%s %s t%zu.%c = t%zu.%c", sql, i ? "and" : "where",
                           left, "abc"[columns / 3], right, "abc"[columns % 3]);
    }
    note("%s", sql);
    assert_status(STATUS_OK, sql_fixture_bind(fixture, sql, &bound));
    struct planner around = {.arena = &fixture->arena, .error = &fixture->error}, *planner;
    around.planning = ARENA_NEW(&fixture->arena, struct planning);
    assert_status(STATUS_OK, planner_init(&around, bound->select, &planner));
    problem->planner = *planner;
    for (uint32_t i = 0; i < bound->select->from.conjunct_count; i++)
        planner_add_conjunct(&problem->planner, bound->select->from.conjuncts[i]);
    for (uint32_t i = 0; i < TABLES; i++) {
        problem->inputs[i] = planner_scan(&problem->planner, i, false);
        problem->inputs[i].plan->rows = rows[i];
    }
}

PROPERTY_TEST("planning.4", 4, of_any_inputs_one_with_a_key_and_the_fewest_rows_is_joined_next,
              400) {
    struct join_problem problem;
    draw_problem(&problem, false);
    const struct sql_plan *joins[TABLES];
    uint32_t count = TABLES - 1;
    note("t0 is joined already");
    for (size_t i = 1; i < TABLES; i++) {
        joins[i] = planner_pair(planner_trial(&problem.planner), problem.inputs[0],
                                problem.inputs[i], SQL_JOIN_INNER, true)
                       .plan;
        note("  with t%zu it has %u keys and %g rows", i, joins[i]->join.key_count, joins[i]->rows);
    }
    struct planned next =
        planner_take_next(&problem.planner, &problem.inputs[0], problem.inputs + 1, &count);
    int chosen = __builtin_ctzll(next.relations);
    for (size_t i = 1; i < TABLES; i++) {
        bool has_key = joins[i]->join.key_count > 0;
        bool alike = has_key == (joins[chosen]->join.key_count > 0);
        assert_holds(4, alike ? joins[chosen]->rows <= joins[i]->rows : !has_key,
                     "t%d is chosen, but t%zu is better", chosen, i);
    }
    sql_fixture_deinit(&problem.fixture);
}

static double cost_from(struct join_problem *problem, uint32_t first) {
    struct planner *planner = planner_trial(&problem->planner);
    struct planned joined = problem->inputs[first];
    struct planned *others = planner_others(planner, problem->inputs, TABLES, first);
    for (uint32_t left = TABLES - 1; left > 0;) {
        struct planned next = planner_take_next(planner, &joined, others, &left);
        joined = planner_join_cheapest(planner, joined, next, SQL_JOIN_INNER);
    }
    return joined.plan->cost;
}

/* Lesson 13.d searches among the greedy orders. */
PROPERTY_TEST("statistics.4", 4, for_any_tables_the_cheapest_greedy_order_is_chosen, 200) {
    struct join_problem problem;
    draw_problem(&problem, true);
    struct join_inputs inputs = {.items = problem.inputs, .count = TABLES};
    double cost = planner_order_joins(&problem.planner, &inputs).plan->cost, least = 0;
    for (uint32_t i = 0; i < problem.planner.conjunct_count; i++)
        assert_holds(3, !problem.planner.conjuncts[i].used,
                     "the search has used up a condition of the planner that it was given");
    for (uint32_t first = 0; first < TABLES; first++) {
        double other = cost_from(&problem, first), scan = problem.inputs[first].plan->cost;
        note("  starting with t%u, whose scan costs %g, the plan costs %.12g", first, scan, other);
        if (other < scan && cost <= scan) other = cost; /* such a start may be skipped */
        if (first == 0 || other < least) least = other;
    }
    assert_holds(cost < least ? 3 : 4, cost == least,
                 "the chosen plan costs %.12g instead of %.12g", cost, least);
    sql_fixture_deinit(&problem.fixture);
}
