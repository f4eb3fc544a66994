/* test_sql_rewrites_model.c - generated outer joins and subqueries over a (k, x) and b (k, y),
 * against their meaning in three-valued logic. */
#include "mem.h"
#include "plan_model.h"
#include "property.h"

enum { A_K, X, B_K, Y, ROWS_MAX = 6, UNKNOWN = MODEL_NULL };

static const char *const names[MODEL_COLUMNS] = {"a.k", "x", "b.k", "y"};

enum kind {
    POSITIVE,
    IS_ONE,
    IS_MISSING,
    IS_PRESENT,
    BELOW_OTHER,
    DEFAULTED,
    IN_LIST,
    NOT_IN_LIST,
    IN_NO_ARRAY,
    NOT_IN_NO_ARRAY,
    NOT,
    IS_NULL,
    IS_NOT_NULL,
    IS_TRUE,
    IS_NOT_TRUE,
    IS_FALSE,
    IS_NOT_FALSE,
    AND,
    OR
};

static const char *const formats[] = {"%s > 0",
                                      "%s = 1",
                                      "%s is null",
                                      "%s is not null",
                                      "%s < %s",
                                      "coalesce(%s, 1) > 0",
                                      "%s in (0, 2)",
                                      "%s not in (0, 2)",
                                      "%s = any ('{}'::int[])",
                                      "%s <> all ('{}'::int[])",
                                      "not (%s)",
                                      "(%s) is null",
                                      "(%s) is not null",
                                      "(%s) is true",
                                      "(%s) is not true",
                                      "(%s) is false",
                                      "(%s) is not false",
                                      "(%s and %s)",
                                      "(%s or %s)"};

struct condition {
    enum kind kind;
    size_t column; /* BELOW_OTHER compares it with the same column of the other table */
    const struct condition *left, *right;
    const char *sql;
};

/* The columns that a condition may mention. */
enum reach { X_AND_Y, ALL_COLUMNS, ONLY_B };

static struct condition *draw_condition(struct arena *arena, int depth, enum reach reach) {
    struct condition *c = ARENA_NEW(arena, struct condition);
    if (depth == 0 || !draw_chance(depth > 1 ? 85 : 50)) {
        c->kind = (enum kind)draw_below(draw_bool() ? NOT : BELOW_OTHER);
        c->column = reach != X_AND_Y ? draw_below(MODEL_COLUMNS) : draw_chance(35) ? X : Y;
        if (reach == ONLY_B) c->column |= B_K;
        if (reach == ONLY_B && c->kind == BELOW_OTHER) c->kind = POSITIVE;
        c->sql = arena_printf(arena, formats[c->kind], names[c->column], names[c->column ^ 2]);
        return c;
    }
    c->kind = (enum kind)(draw_chance(45) ? AND + draw_below(2) : NOT + draw_below(AND - NOT));
    c->left = draw_condition(arena, depth - 1, reach);
    c->right = c->kind >= AND ? draw_condition(arena, depth - 1, reach) : c->left;
    c->sql = arena_printf(arena, formats[c->kind], c->left->sql, c->right->sql);
    return c;
}

/* 0, 1 or UNKNOWN, for a row of a followed by one of b. */
static int truth_of(const struct condition *c, const int *row) {
    if (c->kind < NOT) {
        int cell = row[c->column], other = row[c->column ^ 2];
        const int of_null[] = {UNKNOWN, UNKNOWN, 1, 0, UNKNOWN, 1, UNKNOWN, UNKNOWN, 0, 1};
        const int of_value[] = {
            (cell > 0), cell == 1, 0,         1, other == MODEL_NULL ? UNKNOWN : (cell < other),
            (cell > 0), cell != 1, cell == 1, 0, 1};
        return cell == MODEL_NULL ? of_null[c->kind] : of_value[c->kind];
    }
    int left = truth_of(c->left, row);
    if (c->kind < AND) {
        const int results[] = {left == UNKNOWN ? UNKNOWN : !left,
                               left == UNKNOWN,
                               left != UNKNOWN,
                               left == 1,
                               left != 1,
                               left == 0,
                               left != 0};
        return results[c->kind - NOT];
    }
    int right = truth_of(c->right, row), deciding = c->kind == OR;
    if (left == deciding || right == deciding) return deciding;
    return left == UNKNOWN || right == UNKNOWN ? UNKNOWN : !deciding;
}

static void create_tables(struct sql_fixture *fixture) {
    sql_fixture_init(fixture, "create table a (k int, x int); create table b (k int, y int)");
}

/* ---- null rejection -------------------------------------------------------------------------- */

/* What is_null_with knows, if b is padded. */
static bool is_known_null(const struct condition *c) {
    if (c->kind == NOT) return is_known_null(c->left);
    bool is_strict = c->kind <= IS_ONE || c->kind == IN_LIST || c->kind == NOT_IN_LIST;
    return c->kind == BELOW_OTHER || (is_strict && c->column >= B_K);
}

/* What the lesson asks `rejects` to recognize. It may recognize more. */
static bool must_reject(const struct condition *c) {
    if (c->kind == AND) return must_reject(c->left) || must_reject(c->right);
    if (c->kind == OR) return must_reject(c->left) && must_reject(c->right);
    if (c->kind == IS_PRESENT || c->kind == IN_NO_ARRAY) return c->column >= B_K;
    bool needs_value = c->kind == IS_NOT_NULL || c->kind == IS_TRUE || c->kind == IS_FALSE;
    return is_known_null(needs_value ? c->left : c);
}

PROPERTY_TEST("outer-joins.2", 2, any_condition_makes_a_join_inner_only_if_no_padded_row_passes_it,
              2500) {
    struct sql_fixture fixture;
    create_tables(&fixture);
    const struct condition *where = draw_condition(&fixture.arena, 3, X_AND_Y);
    const struct sql_plan *join = model_plan(
        &fixture, arena_printf(&fixture.arena, "select 1 from a left join b on a.k = b.k where %s",
                               where->sql));
    while (join->left && !join->right)
        join = join->left;
    bool keeps_padding = join->right && join->join.kind != SQL_JOIN_INNER;
    assert_holds(2, !keeps_padding || !must_reject(where),
                 "no padded row can pass, so the join must become an inner join");
    for (int x = MODEL_NULL; x <= 2 && !keeps_padding; x++)
        assert_holds(2, truth_of(where, (int[]){0, x, MODEL_NULL, MODEL_NULL}) != 1,
                     "the join has become an inner join, but the padded row (x, y) = %s passes",
                     model_row_text(&fixture.arena, (int[]){x, MODEL_NULL}, 2));
    sql_fixture_deinit(&fixture);
}

/* ---- results --------------------------------------------------------------------------------- */

struct conjuncts {
    const struct condition *items[3];
    size_t count;
    const char *sql; /* each after " and " */
};

static struct conjuncts draw_conjuncts(struct arena *arena, enum reach reach) {
    struct conjuncts list = {.sql = ""};
    for (; draw_more(list.count, ARRAY_LEN(list.items)); list.count++) {
        list.items[list.count] = draw_condition(arena, draw_chance(30), reach);
        list.sql = arena_printf(arena, "%s and %s", list.sql, list.items[list.count]->sql);
    }
    return list;
}

static bool all_hold(const struct conjuncts *list, const int *row) {
    for (size_t i = 0; i < list->count; i++)
        if (truth_of(list->items[i], row) != 1) return false;
    return true;
}

static void draw_tables(struct arena *arena, struct model_table tables[2]) {
    for (size_t t = 0; t < 2; t++) {
        struct model_table *table = &tables[t];
        const char *text = "";
        *table = (struct model_table){.name = t == 0 ? "a" : "b"};
        for (; draw_more(table->count, ROWS_MAX); table->count++) {
            int *row = table->rows[table->count];
            for (size_t c = 0; c < 2; c++)
                row[c] = (int)draw_below(4) - 1;
            text = arena_printf(arena, "%s %s", text, model_row_text(arena, row, 2));
        }
        note("%s has%s", t == 0 ? "a (k, x)" : "b (k, y)", table->count > 0 ? text : " no rows");
    }
}

/* Row i of a and row j of b. A row beyond its table is padding. */
static void pair_up(const struct model_table tables[2], size_t i, size_t j, int *row) {
    for (size_t c = 0; c < 2; c++) {
        row[A_K + c] = i < tables[0].count ? tables[0].rows[i][c] : MODEL_NULL;
        row[B_K + c] = j < tables[1].count ? tables[1].rows[j][c] : MODEL_NULL;
    }
}

static bool keys_match(const int *row) { return row[A_K] != MODEL_NULL && row[A_K] == row[B_K]; }

static void check_query(struct sql_fixture *fixture, const char *query,
                        const struct model_table *tables, const struct model_table *expected) {
    const struct sql_plan *plan = model_plan(fixture, query);
    model_note_plan(&fixture->arena, plan);
    model_expect_rows(&fixture->arena, plan, tables, expected);
    sql_fixture_deinit(fixture);
}

PROPERTY_TEST("outer-joins.3", 1, any_outer_join_returns_the_rows_that_it_means, 1200) {
    static const char *const kinds[] = {"left", "right", "full", "full"};
    struct sql_fixture fixture;
    struct model_table tables[2], expected = {0};
    bool a_met[MODEL_ROWS] = {0}, b_met[MODEL_ROWS] = {0};
    create_tables(&fixture);
    const char *kind = draw_from(kinds);
    struct conjuncts on = draw_conjuncts(&fixture.arena, ALL_COLUMNS);
    struct conjuncts where = draw_conjuncts(&fixture.arena, ALL_COLUMNS);
    draw_tables(&fixture.arena, tables);
    for (size_t i = 0; i <= tables[0].count; i++) {
        for (size_t j = 0; j <= tables[1].count; j++) {
            int *row = expected.rows[expected.count];
            bool pads_a = i == tables[0].count, pads_b = j == tables[1].count;
            pair_up(tables, i, j, row);
            bool exists = keys_match(row) && all_hold(&on, row);
            a_met[i] |= exists;
            b_met[j] |= exists;
            if (pads_b && !pads_a) exists = !a_met[i] && kind[0] != 'r';
            if (pads_a && !pads_b) exists = !b_met[j] && kind[0] != 'l';
            expected.count += exists && all_hold(&where, row);
        }
    }
    check_query(&fixture,
                arena_printf(&fixture.arena, "select * from a %s join b on a.k = b.k%s%s%s", kind,
                             on.sql, where.count > 0 ? " where" : "",
                             where.count > 0 ? where.sql + strlen(" and") : ""),
                tables, &expected);
}

PROPERTY_TEST("outer-joins.4", 5, any_unnested_subquery_returns_the_rows_that_it_means, 800) {
    static const char *const forms[] = {"exists (select", "not exists (select", "x in (select y",
                                        "x not in (select y"};
    struct sql_fixture fixture;
    struct model_table tables[2], expected = {0};
    create_tables(&fixture);
    size_t form = draw_below(ARRAY_LEN(forms));
    bool negated = form % 2 == 1, compares = form >= 2;
    /* The planner does not unnest a correlated IN. */
    struct conjuncts where = draw_conjuncts(&fixture.arena, compares ? ONLY_B : ALL_COLUMNS);
    draw_tables(&fixture.arena, tables);
    for (size_t i = 0; i < tables[0].count; i++) {
        bool is_true = false, is_unknown = false;
        int *row = expected.rows[expected.count];
        for (size_t j = 0; j <= tables[1].count; j++) {
            pair_up(tables, i, j, row);
            if (j == tables[1].count || (!compares && !keys_match(row)) || !all_hold(&where, row))
                continue;
            bool has_null = compares && (row[X] == MODEL_NULL || row[Y] == MODEL_NULL);
            is_unknown |= has_null;
            is_true |= !compares || (!has_null && row[X] == row[Y]);
        }
        expected.count += negated ? !is_true && !is_unknown : is_true;
    }
    check_query(&fixture,
                arena_printf(&fixture.arena, "select * from a where %s from b where %s%s)",
                             forms[form], compares ? "true" : "a.k = b.k", where.sql),
                tables, &expected);
}
