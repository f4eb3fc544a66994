/* A table of twelve stones on three ranges, in memory. Each query is run as the planner made it,
 * with all rows at the gateway, and then as sql_gather makes it, with the borders in many places.
 * The ranges get their part of the plan as bytes, as real ones do. */
#include "exec_fixture.h"
#include "property.h"
#include "row_codec.h"
#include "sql_gather.h"
#include "sql_memory_catalog.h"
#include "sql_parser.h"
#include "sql_planner.h"
#include "sql_program.h"

enum { STONES = 12, RANGES = 3, NOT_WEIGHED = -1 };

static const struct {
    const char *kind;
    int grams;
} stones[STONES] = {{"slate", 900}, {"chalk", 10},  {"slate", 800},         {"flint", 700},
                    {"chalk", 10},  {"flint", 40},  {"slate", NOT_WEIGHED}, {"chalk", 60},
                    {"flint", 10},  {"slate", 850}, {"chalk", 30},          {"slate", 20}};

struct cluster {
    struct exec_fixture f;
    struct sql_memory_catalog tables;
    const char *query;
    const struct bound_statement *statement;
    struct slice keys[STONES], values[STONES];
    uint32_t borders[RANGES + 1]; /* range i has the stones from borders[i] to borders[i + 1] */
    uint32_t travelled;           /* rows that have reached the gateway */
};

/* What a scan reads: the stones from `first` to `end`. */
struct reach {
    struct cluster *cluster;
    uint32_t first, end;
    bool at_gateway;
};

/* Rows or results that are still to be given out. */
struct cursor {
    const struct slice *keys, *values;
    uint32_t count;
};

/* ---- the ranges ------------------------------------------------------------------------------ */

static enum status cursor_next(void *arg, uint32_t max_rows, struct sql_row_page *page,
                               struct sql_error *error) {
    struct cursor *cursor = arg;
    uint32_t count = cursor->count < max_rows ? cursor->count : max_rows;
    (void)error;
    *page = (struct sql_row_page){cursor->keys, cursor->values, count};
    *cursor = (struct cursor){cursor->keys + count, cursor->values + count, cursor->count - count};
    return STATUS_OK;
}

static void cursor_close(void *cursor) { (void)cursor; }

static enum status open_rows(void *context, const struct sql_plan_scan *scan,
                             const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                             void **out, struct sql_error *error) {
    const struct reach *reach = context;
    struct cluster *c = reach->cluster;
    struct cursor rows = {c->keys + reach->first, c->values + reach->first,
                          reach->end - reach->first};
    (void)scan, (void)spans, (void)span_count, (void)rows_wanted, (void)error;
    if (reach->at_gateway) c->travelled += rows.count;
    *out = arena_dup(&c->f.arena, &rows, sizeof(rows));
    return STATUS_OK;
}

/* What one range answers; empty if it has nothing to say. */
static struct slice run_at_range(struct cluster *c, uint32_t range, struct slice program) {
    struct reach reach = {c, c->borders[range], c->borders[range + 1], false};
    const struct sql_row_source source = {.context = &reach,
                                          .scan_open = open_rows,
                                          .scan_next = cursor_next,
                                          .scan_close = cursor_close};
    const struct sql_exec_options options = {.plan = sql_program_unpack(program, &c->f.arena),
                                             .source = &source};
    if (!options.plan) fail_msg("%s\nsends the ranges a plan that they cannot run", c->query);
    struct sql_exec *exec;
    struct sql_batch *batch;
    struct buf packed = BUF_INIT;
    assert_ok(sql_exec_open(&options, &exec, &c->f.error), NULL);
    assert_ok(sql_exec_next(exec, &batch, &c->f.error), NULL);
    if (batch) {
        assert_true(sql_result_pack(batch, SIZE_MAX, &packed));
        c->travelled += sql_batch_rows(batch);
    }
    struct slice answer = arena_dup_slice(&c->f.arena, buf_slice(&packed));
    buf_deinit(&packed);
    sql_exec_close(exec);
    return answer;
}

static enum status open_results(void *context, const struct sql_plan_scan *scan,
                                const struct sql_span *spans, size_t span_count,
                                struct slice program, void **out, struct sql_error *error) {
    struct cluster *c = ((struct reach *)context)->cluster;
    struct slice *answers = ARENA_ARRAY(&c->f.arena, struct slice, RANGES);
    struct cursor results = {answers, answers, 0};
    (void)scan, (void)spans, (void)span_count, (void)error;
    for (uint32_t range = 0; range < RANGES; range++) {
        answers[results.count] = run_at_range(c, range, program);
        results.count += answers[results.count].len > 0;
    }
    *out = arena_dup(&c->f.arena, &results, sizeof(results));
    return STATUS_OK;
}

static void store_stone(struct cluster *c, uint32_t i) {
    const struct sql_table *table = c->tables.tables[0];
    struct sql_datum id = sql_datum_int(SQL_INT4, i + 1);
    struct row_field fields[] = {
        {.column_id = table->columns[1].id,
         .value = sql_datum_text(SQL_TEXT, slice_of_string(stones[i].kind))},
        {.column_id = table->columns[2].id, .value = sql_datum_int(SQL_INT4, stones[i].grams)}};
    struct buf bytes = BUF_INIT;
    fields[1].value.is_null = stones[i].grams == NOT_WEIGHED;
    row_key_prefix(&bytes, table->object.id, SQL_PRIMARY_INDEX_ID);
    row_key_put(&bytes, &id);
    c->keys[i] = arena_dup_slice(&c->f.arena, buf_slice(&bytes));
    buf_clear(&bytes);
    row_value_encode(&bytes, fields, ARRAY_LEN(fields));
    c->values[i] = arena_dup_slice(&c->f.arena, buf_slice(&bytes));
    buf_deinit(&bytes);
}

/* ---- the gateway ----------------------------------------------------------------------------- */

static void begin(struct cluster *c, const char *query) {
    struct slice ddl = SLICE_LITERAL("CREATE TABLE stones (id int PRIMARY KEY, kind text, "
                                     "grams int)");
    *c = (struct cluster){.query = query, .borders = {0, 4, 8, STONES}};
    exec_fixture_init(&c->f, 1, 0);
    sql_memory_catalog_init(&c->tables);
    assert_ok(sql_memory_catalog_create(&c->tables, ddl, &c->f.error), NULL);
    for (uint32_t i = 0; i < STONES; i++)
        store_stone(c, i);
}

static void end(struct cluster *c) {
    sql_memory_catalog_deinit(&c->tables);
    exec_fixture_deinit(&c->f);
}

static struct sql_plan *plan_query(struct cluster *c) {
    struct exec_fixture *f = &c->f;
    struct ast_script script;
    struct bound_statement *bound = NULL;
    struct sql_plan *plan = NULL;
    if (sql_parse(&f->arena, slice_of_string(c->query), &script, &f->error) != STATUS_OK ||
        sql_bind(&f->build, &c->tables.catalog, script.statements[0], &bound, &f->error) !=
            STATUS_OK ||
        sql_plan_statement(&f->arena, bound, &plan, &f->error) != STATUS_OK)
        fail_msg("%s: %s", c->query, f->error.message);
    c->statement = bound;
    return plan;
}

static bool has_gather(const struct sql_plan *plan, uint32_t depth) {
    if (depth > SQL_PLAN_DEPTH_MAX) fail_msg("the plan is a circle: a node stands below itself");
    return plan && (has_gather(plan->left, depth + 1) || plan->kind == SQL_PLAN_GATHER);
}

/* The executor trusts its plan, and would crash far from the mistake. */
static void check_merges(const struct cluster *c, const struct sql_plan *plan) {
    for (; plan->left; plan = plan->left) {
        if (plan->kind != SQL_PLAN_AGGREGATE || plan->left->kind != SQL_PLAN_GATHER) continue;
        for (uint32_t i = 0; i < plan->aggregate.aggregate_count; i++) {
            const struct sql_expr *merge = plan->aggregate.aggregates[i];
            if (merge->arg_count < merge->aggregate.aggregate->arg_count)
                fail_msg("%s\nhas a merge whose arg_count is %u, but whose function takes %d",
                         c->query, merge->arg_count, merge->aggregate.aggregate->arg_count);
        }
    }
}

static struct sql_plan *gather_query(struct cluster *c) {
    struct sql_plan *plan = plan_query(c);
    plan = sql_gather(&c->f.arena, c->statement, plan);
    if (has_gather(plan, 0)) check_merges(c, plan);
    return plan;
}

/* The rows on one line, or the error. */
static const char *answer_of(struct cluster *c, const struct sql_plan *plan) {
    struct reach all = {c, 0, STONES, true};
    const struct sql_row_source source = {.context = &all,
                                          .scan_open = open_rows,
                                          .scan_next = cursor_next,
                                          .scan_close = cursor_close,
                                          .results_open = open_results};
    const struct sql_eval_context eval = {.user = "slate"};
    const struct sql_exec_options options = {.plan = plan, .source = &source, .eval = &eval};
    struct buf rows = BUF_INIT;
    c->travelled = 0;
    if (hand_run_with(&c->f, &options, &rows) != STATUS_OK)
        buf_printf(&rows, "%s\n", c->f.error.message);
    if (rows.len == 0) buf_append_string(&rows, "no rows\n");
    for (size_t i = 0; i < rows.len; i++)
        if (rows.data[i] == '\n') rows.data[i] = i + 1 < rows.len ? ' ' : '\0';
    const char *answer = arena_strdup(&c->f.arena, (const char *)rows.data);
    buf_deinit(&rows);
    return answer;
}

/* The answer is right wherever the borders lie, and at most so many rows travel for it. */
static void expect_travel(const char *query, uint32_t rows_max) {
    struct cluster c;
    begin(&c, query);
    const char *expected = answer_of(&c, plan_query(&c));
    const struct sql_plan *plan = gather_query(&c);
    for (uint32_t i = 0; i < (STONES + 1) * (STONES + 1); i++) {
        uint32_t first = c.borders[1] = (4 + i / (STONES + 1)) % (STONES + 1);
        uint32_t second = c.borders[2] = (8 + i) % (STONES + 1);
        if (first > second) continue;
        const char *answer = answer_of(&c, plan);
        if (strcmp(expected, answer) != 0)
            fail_msg("%s\non three ranges of %u, %u and %u stones answers  %s\n"
                     "but with all stones in one place it answers    %s",
                     query, first, second - first, STONES - second, answer, expected);
        if (c.travelled > rows_max)
            fail_msg("%s\nmakes %u rows travel to the gateway, where %u are enough", query,
                     c.travelled, rows_max);
    }
    end(&c);
}

static void expect_no_gather(const char *query, const char *why) {
    struct cluster c;
    begin(&c, query);
    if (has_gather(gather_query(&c), 0))
        fail_msg("%s\nsends work to the ranges, although %s", query, why);
    end(&c);
}

/* ---- the first rows of an order -------------------------------------------------------------- */

TEST("pushdown.1", 1, the_best_of_all_are_chosen_from_the_best_of_each_range) {
    expect_travel("SELECT grams FROM stones ORDER BY grams LIMIT 2", 2 * RANGES);
    expect_travel("SELECT id, grams FROM stones ORDER BY grams DESC, id LIMIT 3", 3 * RANGES);
}

TEST("pushdown.1", 1, rows_that_an_offset_passes_over_travel_too) {
    expect_travel("SELECT grams FROM stones ORDER BY grams DESC LIMIT 1 OFFSET 2", 3 * RANGES);
}

/* ---- expressions ----------------------------------------------------------------------------- */

#define FIRST_WHERE(condition) "SELECT id FROM stones WHERE " condition " ORDER BY id + 0 LIMIT 1"

TEST("pushdown.2", 2, a_condition_on_the_row_alone_travels) {
    expect_travel(FIRST_WHERE("grams * 2 < 100 AND upper(kind) <> 'CHALK'"), RANGES);
}

TEST("pushdown.2", 2, what_is_known_at_the_start_travels_as_a_value) {
    expect_travel(FIRST_WHERE("kind = current_user::text"), RANGES);
}

TEST("pushdown.2", 2, what_needs_the_session_stays_however_deep_it_lies) {
    expect_no_gather(FIRST_WHERE("grams > 1000 * random()"),
                     "random() needs the session, which a range does not have");
    expect_no_gather(FIRST_WHERE("to_timestamp(grams)::date = '1970-01-01'"),
                     "the date of a moment depends on the session's time zone");
}

/* ---- filters --------------------------------------------------------------------------------- */

TEST("pushdown.3", 3, a_filter_over_the_whole_table_runs_at_the_ranges) {
    expect_travel("SELECT id FROM stones WHERE grams > 750", 3);
    expect_travel("SELECT id FROM (SELECT id, grams * 2 AS g FROM stones) s WHERE g > 1500", 3);
}

TEST("pushdown.3", 3, a_filter_node_above_a_scan_counts_like_the_filter_of_the_scan) {
    struct cluster c;
    begin(&c, "SELECT id FROM stones WHERE grams > 750");
    struct sql_plan *plan = plan_query(&c), *node = plan;
    while (node->kind != SQL_PLAN_SCAN)
        node = node->left;
    struct sql_plan scan = *node;
    node->kind = SQL_PLAN_FILTER;
    node->left = &scan;
    node->filter = scan.scan.filter;
    scan.scan.filter = NULL;
    if (!has_gather(sql_gather(&c.f.arena, c.statement, plan), 0))
        fail_msg("%s\nwith its condition in a SQL_PLAN_FILTER node sends no work to the ranges",
                 c.query);
    end(&c);
}

TEST("pushdown.3", 3, a_scan_without_a_filter_sends_no_program) {
    expect_no_gather("SELECT * FROM stones", "every row has to travel anyway");
}

TEST("pushdown.3", 3, a_scan_with_bounds_sends_no_program) {
    expect_no_gather("SELECT id FROM stones WHERE id > 9 AND grams > 750",
                     "the bounds of the key leave few rows to read");
    expect_no_gather("SELECT id FROM stones WHERE id < 3 AND grams > 750",
                     "the bounds of the key leave few rows to read");
}

TEST("pushdown.3", 3, an_equality_on_a_part_of_the_key_is_a_bound_too) {
    struct cluster c;
    begin(&c, "SELECT id FROM stones WHERE id = 3 AND grams > 750");
    struct sql_plan *plan = plan_query(&c), *scan = plan;
    while (scan->kind != SQL_PLAN_SCAN)
        scan = scan->left;
    scan->scan.points = false; /* as if the key had a second column */
    if (has_gather(sql_gather(&c.f.arena, c.statement, plan), 0))
        fail_msg("%s\nsends work to the ranges, although equal_count bounds its scan", c.query);
    end(&c);
}

TEST("pushdown.3", 2, a_query_that_is_asked_for_each_row_stays) {
    expect_no_gather("SELECT id FROM stones a WHERE grams > (SELECT grams FROM stones b "
                     "WHERE b.id = a.id + 1)",
                     "the subquery reads rows that may lie on another range");
}

/* ---- aggregates ------------------------------------------------------------------------------ */

TEST("pushdown.4", 1, distinct_values_are_counted_in_one_place) {
    expect_travel("SELECT count(DISTINCT kind) FROM stones", STONES);
}

TEST("pushdown.4", 1, one_aggregate_that_needs_all_rows_keeps_the_others_with_it) {
    expect_travel("SELECT count(*), string_agg(kind, '') FROM stones", STONES);
    expect_no_gather("SELECT sum(grams::float8 ORDER BY grams) FROM stones",
                     "the values are to be added in one order");
}

TEST("pushdown.4", 2, groups_and_aggregates_that_need_the_session_stay) {
    const char *why = "random() needs the session, which a range does not have";
    expect_no_gather("SELECT count(*) FROM stones GROUP BY grams > random()", why);
    expect_no_gather("SELECT sum(grams * random()) FROM stones", why);
    expect_no_gather("SELECT count(*) FILTER (WHERE grams > random()) FROM stones", why);
}

TEST("pushdown.5", 1, a_count_is_the_sum_of_the_counts) {
    expect_travel("SELECT count(*) FROM stones", RANGES);
    expect_travel("SELECT count(grams), sum(grams), min(grams), max(kind) FROM stones", RANGES);
}

TEST("pushdown.5", 1, an_average_is_made_of_sums_and_counts) {
    expect_travel("SELECT avg(grams) FROM stones", RANGES);
}

TEST("pushdown.5", 0, grouped_aggregates_are_merged_from_the_columns_after_the_keys) {
    struct cluster c;
    begin(&c, "SELECT kind, count(*), avg(grams) FROM stones GROUP BY kind");
    const struct sql_plan *plan = gather_query(&c);
    if (!has_gather(plan, 0)) fail_msg("%s\nsends no work to the ranges", c.query);
    while (plan->left->kind != SQL_PLAN_GATHER)
        plan = plan->left;
    assert_int_equal(SQL_PLAN_AGGREGATE, plan->kind);
    for (uint32_t i = 0; i < plan->aggregate.aggregate_count; i++)
        if (plan->aggregate.aggregates[i]->args[0]->column.index < plan->aggregate.group_count)
            fail_msg("%s\nmerges the grouping key instead of a partial result", c.query);
    end(&c);
}

/* Running that plan needs hash aggregation. */
TEST("hash-join.3", 0, groups_that_lie_on_several_ranges_come_out_once) {
    expect_travel("SELECT kind, count(*), avg(grams) FROM stones GROUP BY kind ORDER BY kind",
                  3 * RANGES);
}

TEST("pushdown.5", 1, the_filter_of_an_aggregate_is_applied_to_rows_and_not_to_results) {
    expect_travel("SELECT sum(grams) FILTER (WHERE grams < 50) FROM stones", RANGES);
}

TEST("pushdown.5", 1, ranges_without_a_matching_row_do_not_change_the_answer) {
    expect_travel("SELECT count(*), avg(grams), min(grams) FROM stones WHERE grams > 880", RANGES);
    expect_travel("SELECT count(*), avg(grams), min(grams) FROM stones WHERE grams < 0", RANGES);
}

/* ---- generated queries ----------------------------------------------------------------------- */

/* An integer. Clears *travels if a range cannot compute it. */
static const char *draw_number(struct arena *arena, int depth, bool *travels) {
    static const char *const leaves[] = {"grams",
                                         "id",
                                         "length(current_user || kind)",
                                         "(10 * random())::int",
                                         "(grams = ANY (ARRAY[id, 10]))::int",
                                         "length(to_timestamp(grams)::date::text)"};
    static const char *const forms[] = {"(%s + %s)", "greatest(id, %s, %s)", "coalesce(%s, %s)",
                                        "CASE WHEN id > 3 THEN %s ELSE %s END"};
    if (depth == 0 || !draw_chance(40)) {
        size_t leaf = draw_below(draw_chance(30) ? ARRAY_LEN(leaves) : 3);
        *travels &= leaf < 3;
        return leaves[leaf];
    }
    const char *first = draw_number(arena, depth - 1, travels);
    const char *second = draw_number(arena, depth - 1, travels);
    return arena_printf(arena, draw_from(forms), first, second);
}

/* It depends on the row, and never bounds the scan. */
static const char *draw_condition(struct arena *arena, bool *travels) {
    const char *number = draw_number(arena, 2, travels);
    return arena_printf(arena, "grams + %s > %d", number, 25 << draw_below(8));
}

/* Runs the query at any boundaries, and returns its plan. */
static const struct sql_plan *check_answer(struct cluster *c) {
    c->borders[1] = (uint32_t)draw_below(STONES + 1);
    c->borders[2] = c->borders[1] + (uint32_t)draw_below(STONES + 1 - c->borders[1]);
    note("%s", c->query);
    note("on ranges of %u, %u and %u stones", c->borders[1], c->borders[2] - c->borders[1],
         STONES - c->borders[2]);
    const char *expected = answer_of(c, plan_query(c));
    const struct sql_plan *plan = gather_query(c);
    const char *answer = answer_of(c, plan);
    assert_holds(1, strcmp(expected, answer) == 0,
                 "it answers %s\nbut with all stones in one place it answers %s", answer, expected);
    return plan;
}

static void expect_pushdown(const struct sql_plan *plan, enum sql_plan_kind kind, bool expected,
                            const char *what) {
    while (plan && plan->kind != SQL_PLAN_GATHER)
        plan = plan->left;
    while (plan && plan->kind != kind)
        plan = plan->left;
    assert_holds(expected ? 3 : 2, (plan != NULL) == expected, "%s must %srun at the ranges", what,
                 expected ? "" : "not ");
}

PROPERTY_TEST("pushdown.3", 1, any_top_n_sort_that_can_run_at_the_ranges_does_so, 150) {
    struct cluster c;
    bool travels = true;
    begin(&c, "");
    const char *key = draw_number(&c.f.arena, 2, &travels), *order = draw_bool() ? " DESC" : "";
    size_t limit = 1 + draw_below(3), offset = draw_below(3);
    c.query = arena_printf(&c.f.arena,
                           "SELECT id FROM stones ORDER BY grams + %s%s, id LIMIT %zu OFFSET %zu",
                           key, order, limit, offset);
    expect_pushdown(check_answer(&c), SQL_PLAN_SORT, travels, "the sort");
    assert_holds(3, !travels || c.travelled <= RANGES * (limit + offset),
                 "%u rows reach the gateway", c.travelled);
    end(&c);
}

PROPERTY_TEST("pushdown.3", 3, any_filter_runs_at_the_ranges_exactly_if_it_can_and_has_no_bounds,
              250) {
    static const char *const bounds[] = {" AND id > 3", " AND id <= 9", " AND id = 3",
                                         " AND id IN (3, 9)", " AND id BETWEEN 3 AND 9"};
    struct cluster c;
    bool travels = true, bounded = draw_chance(40);
    begin(&c, "");
    const char *condition = draw_condition(&c.f.arena, &travels);
    c.query = arena_printf(&c.f.arena, "SELECT id + 1 FROM stones WHERE %s%s", condition,
                           bounded ? draw_from(bounds) : "");
    const struct sql_plan *plan = check_answer(&c);
    assert_holds(3, !bounded || !has_gather(plan, 0), "a scan with bounds must not be sent");
    if (!bounded) expect_pushdown(plan, SQL_PLAN_SCAN, travels, "the filter");
    end(&c);
}

static const char *draw_aggregate(struct arena *arena, bool *splits) {
    static const char *const forms[] = {
        "count(*)",           "count(%s)",     "sum(%s)",
        "min(1 + %s)",        "max(1 + %s)",   "avg(%s)",
        "count(DISTINCT %s)", "array_agg(%s)", "sum((%s)::float8 ORDER BY id)"};
    size_t form = draw_below(draw_chance(25) ? ARRAY_LEN(forms) : 6);
    const char *sql =
        form == 0 ? forms[0] : arena_printf(arena, forms[form], draw_number(arena, 1, splits));
    *splits &= form < 6;
    if (!draw_chance(30)) return sql;
    return arena_printf(arena, "%s FILTER (WHERE %s)", sql, draw_condition(arena, splits));
}

PROPERTY_TEST("pushdown.5", 1, any_aggregates_are_split_exactly_if_all_of_them_can_be, 400) {
    struct cluster c;
    bool splits = true;
    begin(&c, "");
    struct arena *arena = &c.f.arena;
    const char *list = draw_aggregate(arena, &splits);
    for (size_t i = 0; draw_more(i, 2); i++)
        list = arena_printf(arena, "%s, %s", list, draw_aggregate(arena, &splits));
    c.query = arena_printf(arena, "SELECT %s FROM stones", list);
    if (draw_chance(30))
        c.query = arena_printf(arena, "%s WHERE grams > %d", c.query, 25 << draw_below(8));
    bool groups = draw_chance(25); /* running that plan needs hash aggregation */
    if (groups) {
        c.query = arena_printf(arena, "%s GROUP BY kind, grams + %s", c.query,
                               draw_number(arena, 1, &splits));
        note("%s", c.query);
    }
    expect_pushdown(groups ? gather_query(&c) : check_answer(&c), SQL_PLAN_AGGREGATE, splits,
                    "a part of the aggregation");
    end(&c);
}
