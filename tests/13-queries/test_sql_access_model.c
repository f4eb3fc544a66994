/* test_sql_access_model.c - generated indexes and conditions, on a table with all combinations of
 * null, 0, 1 and 2. */
#include "mem.h"
#include "plan_model.h"
#include "property.h"

enum { ID = 1, CONDITIONS_MAX = 4, INDEXES_MAX = 3 };

static const char *const names[MODEL_COLUMNS] = {"a", "id", "b", "c"};

enum comparison { EQUAL, GREATER, NOT_NULL, LESS, AT_LEAST, AT_MOST, IS_NULL, COMPARISONS };

struct condition {
    size_t column;
    enum comparison comparison;
    int constant;
};

struct index {
    unsigned columns; /* a bit for each that its entries have */
    size_t first_column, part_count;
    struct condition parts[2]; /* of its predicate */
    bool is_public;
};

struct scene {
    struct sql_fixture fixture;
    struct condition conditions[CONDITIONS_MAX];
    struct index indexes[INDEXES_MAX];
    size_t condition_count, index_count;
    size_t outputs[2];
    const char *query;
};

static const char *sql_of(struct arena *arena, struct condition condition) {
    static const char *const formats[] = {"%s = %d",  "%s > %d",  "%s is not null", "%s < %d",
                                          "%s >= %d", "%s <= %d", "%s is null"};
    return arena_printf(arena, formats[condition.comparison], names[condition.column],
                        condition.constant);
}

static bool holds(struct condition condition, const int *row) {
    int cell = row[condition.column], constant = condition.constant;
    const bool results[] = {cell == constant, (cell > constant), true, (cell < constant),
                            cell >= constant, cell <= constant,  false};
    return cell == MODEL_NULL ? condition.comparison == IS_NULL : results[condition.comparison];
}

static size_t draw_column(void) { return (2 + draw_below(3)) % MODEL_COLUMNS; }

static const char *draw_index(struct arena *arena, struct index *index, size_t number,
                              bool partial) {
    size_t first = draw_column(), second = draw_column();
    *index = (struct index){1u << first | 1u << ID, first, .is_public = !draw_chance(15)};
    const char *sql = arena_printf(arena, "create index i%zu on t (%s", number, names[first]);
    size_t form = second == first ? 0 : draw_below(3);
    if (form > 0) index->columns |= 1u << second;
    sql = arena_printf(arena, "%s%s%s)", sql,
                       form == 0   ? ""
                       : form == 1 ? ", "
                                   : ") include (",
                       form > 0 ? names[second] : "");
    for (size_t i = 0; partial && draw_more(i, 2); i++) {
        size_t column = draw_column();
        index->parts[index->part_count++] =
            (struct condition){column, draw_bool() ? NOT_NULL : GREATER, 1};
        sql = arena_printf(arena, "%s %s %s", sql, i ? "and" : "where",
                           sql_of(arena, index->parts[i]));
    }
    note("%s%s", sql, index->is_public ? "" : " (still being built)");
    return sql;
}

static void draw_scene(struct scene *scene, struct arena *arena, size_t indexes_max, bool partial) {
    const char *ddl = "create table t (a int, id int primary key, b int, c int)";
    *scene = (struct scene){0};
    note("%s", ddl);
    for (size_t i = 0; draw_more(i, indexes_max); i++, scene->index_count++)
        ddl = arena_printf(arena, "%s; %s", ddl, draw_index(arena, &scene->indexes[i], i, partial));
    sql_fixture_init(&scene->fixture, ddl);
    for (size_t i = 0; i < 2; i++)
        scene->outputs[i] = draw_below(MODEL_COLUMNS);
    scene->query = arena_printf(arena, "select %s, %s from t", names[scene->outputs[0]],
                                names[scene->outputs[1]]);
    for (size_t i = 0; draw_more(i, CONDITIONS_MAX); i++, scene->condition_count++) {
        struct condition *condition = &scene->conditions[i];
        condition->column = draw_chance(indexes_max > 0 ? 10 : 80) ? ID : draw_column();
        condition->comparison = (enum comparison)draw_below(draw_bool() ? COMPARISONS : NOT_NULL);
        condition->constant = (1 + (int)draw_below(4)) % 3;
        scene->query = arena_printf(arena, "%s %s %s", scene->query, i ? "and" : "where",
                                    sql_of(arena, *condition));
    }
}

/* Makes only the indexes in the mask public, and of those only the finished ones. */
static void offer_indexes(struct scene *scene, unsigned mask) {
    struct sql_index *indexes = (struct sql_index *)scene->fixture.tables.tables[0]->indexes;
    for (size_t i = 0; i < scene->index_count; i++)
        indexes[i + 1].state =
            scene->indexes[i].is_public && (mask >> i & 1) ? SQL_PUBLIC : SQL_WRITE_ONLY;
}

/* NULL if the planner has seen that no row can pass. */
static const struct sql_plan *scan_of(const struct sql_plan *plan) {
    while (plan && plan->kind != SQL_PLAN_SCAN)
        plan = plan->left;
    return plan;
}

static void check_rows(struct scene *scene, const struct sql_plan *plan) {
    struct model_table table = {.name = "t", .count = MODEL_ROWS}, expected = {0};
    for (int id = 0; id < MODEL_ROWS; id++) {
        int *row = table.rows[id];
        memcpy(row, (int[]){id % 4 - 1, id, id / 4 % 4 - 1, id / 16 - 1}, sizeof(table.rows[id]));
        size_t passed = 0;
        while (passed < scene->condition_count && holds(scene->conditions[passed], row))
            passed++;
        for (size_t i = 0; i < 2 && passed == scene->condition_count; i++)
            expected.rows[expected.count][i] = row[scene->outputs[i]];
        expected.count += passed == scene->condition_count;
    }
    model_expect_rows(&scene->fixture.arena, plan, &table, &expected);
}

static void check_index(const struct scene *scene, const struct sql_plan *scan) {
    size_t number = (size_t)(scan->scan.index - scan->scan.table->indexes);
    if (number == 0) return;
    const struct index *index = &scene->indexes[number - 1];
    bool covers = true;
    for (uint32_t c = 0; c < scan->column_count; c++)
        covers &= (index->columns >> scan->scan.columns[c] & 1) != 0;
    assert_holds(2, index->is_public, "an index is read that is still being built");
    assert_holds(3, scan->scan.index_only == covers, "the entries %s that the query needs",
                 covers ? "have all columns" : "lack a column");
}

/* Whether the conditions repeat or imply each part of its predicate, and fix its first column. */
static bool must_be_useful(const struct scene *scene, const struct index *index) {
    unsigned proved = 0;
    bool narrows = false;
    for (size_t i = 0; i < scene->condition_count; i++) {
        struct condition condition = scene->conditions[i];
        if (condition.column == ID) return false;
        narrows |= condition.column == index->first_column && condition.comparison == EQUAL;
        for (size_t k = 0; k < index->part_count; k++) {
            struct condition part = index->parts[k];
            bool proves = part.comparison == NOT_NULL
                              ? condition.comparison != IS_NULL
                              : condition.comparison == GREATER && condition.constant == 1;
            if (proves && part.column == condition.column) proved |= 1u << k;
        }
    }
    return index->is_public && narrows && proved + 1 == 1u << index->part_count;
}

static void check_choice(struct scene *scene, const struct sql_plan *chosen) {
    for (size_t i = 0; i < scene->index_count; i++) {
        struct sql_fixture *fixture = &scene->fixture;
        struct bound_statement *bound;
        struct sql_plan *plan;
        offer_indexes(scene, 1u << i);
        assert_status(STATUS_OK, sql_fixture_bind(fixture, scene->query, &bound));
        assert_status(STATUS_OK,
                      sql_plan_statement(&fixture->arena, bound, &plan, &fixture->error));
        const struct sql_plan *scan = scan_of(plan);
        assert_holds(4, chosen->cost <= scan->cost, "this costs %g, but with only i%zu it costs %g",
                     chosen->cost, i, scan->cost);
        assert_holds(4,
                     scan->scan.index != scan->scan.table->indexes ||
                         !must_be_useful(scene, &scene->indexes[i]),
                     "i%zu is not read even if it is the only index, although it has all rows that "
                     "the query wants",
                     i);
    }
}

static void check_access(size_t indexes_max, bool partial) {
    struct scene scene;
    struct arena arena;
    arena_init(&arena, 0);
    draw_scene(&scene, &arena, indexes_max, partial);
    offer_indexes(&scene, ~0u);
    const struct sql_plan *plan = model_plan(&scene.fixture, scene.query), *scan = scan_of(plan);
    model_note_plan(&arena, plan);
    check_rows(&scene, plan);
    if (scan) check_index(&scene, scan);
    if (scan) check_choice(&scene, scan);
    sql_fixture_deinit(&scene.fixture);
    arena_deinit(&arena);
}

PROPERTY_TEST("indexes.1", 1, any_bounds_and_filter_together_select_the_right_rows, 150) {
    check_access(0, false);
}

PROPERTY_TEST("indexes.3", 1, any_query_gets_its_rows_through_the_cheapest_index, 300) {
    check_access(INDEXES_MAX, false);
}

PROPERTY_TEST("indexes.4", 2, any_partial_index_is_read_only_if_it_has_all_rows, 700) {
    check_access(INDEXES_MAX, true);
}

static void expect_cost(const char *indexes, const char *name, double cost) {
    struct sql_fixture fixture;
    char *ddl = mem_printf(
        "create table stone (id int primary key, quarry int, day int, grams int, name text); %s",
        indexes);
    note("%s", ddl);
    sql_fixture_init(&fixture, ddl);
    const struct sql_plan *scan =
        scan_of(model_plan(&fixture, "select name from stone where quarry = 7 and day > 90"));
    assert_holds(4,
                 strcmp(scan->scan.index->name, name) == 0 && scan->cost > cost - 0.01 &&
                     scan->cost < cost + 0.01,
                 "it reads %s at a cost of %.2f, instead of %s at %.2f", scan->scan.index->name,
                 scan->cost, name, cost);
    sql_fixture_deinit(&fixture);
    mem_free(ddl);
}

#define BY_DAY "create index by_day on stone (day);"
#define BY_PLACE "create index by_place on stone (quarry, day);"

TEST("indexes.4", 4, the_worked_trace_of_the_indexes_lesson_holds) {
    expect_cost("", "stone_pkey", 11);
    expect_cost(BY_DAY, "by_day", 10.33);
    expect_cost(BY_DAY BY_PLACE, "by_place", 2.04);
    expect_cost(BY_DAY BY_PLACE "create index heavy on stone (quarry) where grams > 900",
                "by_place", 2.04);
}
