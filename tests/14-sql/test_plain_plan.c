/* test_plain_plan.c - lesson 14.2: operators, their planner, and UPDATE. */
#include "plain_plan.h"

#include <stdlib.h>

#include "mem.h"
#include "property.h"
#include "session_fixture.h"
#include "sql_parser.h"

#define PEOPLE                                                                                     \
    "CREATE TABLE people (id int PRIMARY KEY, name text, age int); "                               \
    "INSERT INTO people VALUES (1, 'Ada', 36), (2, 'Grace', NULL), (3, 'Edsger', 72);"
#define NOTES                                                                                      \
    "CREATE TABLE notes (n int PRIMARY KEY, author int, topic text); INSERT INTO notes VALUES "    \
    "(1, 3, 'goto'), (2, 1, 'engines'), (3, 3, 'paths'), (4, NULL, 'anonymous');"

enum { ROWS_MAX = 1000, STACK_GROWTH_BYTES_MAX = 64 * 1024 };

static struct error error;

static struct plain_sql *begin(struct client *client) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    error = (struct error){0};
    return plain_sql_new(sql_solo_server(client->fixture->solo), &request);
}

static void set_up(struct client *client, const char *script) {
    const char *reply = run(client, script);
    assert_holds(0, strstr(reply, "ERROR") == NULL, "%s: %s", script, reply);
}

static const struct ast_statement *parse(struct plain_sql *db, const char *text) {
    struct ast_script script;
    struct sql_error failure = {0};
    assert_status(STATUS_OK, sql_parse(db->arena, slice_of_string(text), &script, &failure));
    return script.statements[0];
}

static const struct ast_select *select_of(struct plain_sql *db, const char *start,
                                          const char *rest) {
    return parse(db, arena_printf(db->arena, "%s %s", start, rest))->select;
}

/* ---- results, written as "1|Ada 2|null" ----------------------------------------------------- */

static int compare_strings(const void *a, const void *b) {
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Sorts the words or lines of a text, and joins them with spaces. */
static const char *sorted(struct plain_sql *db, const char *text) {
    char *words[ROWS_MAX], *rest = NULL;
    size_t count = 0;
    for (char *word = strtok_r(arena_strdup(db->arena, text), " \n", &rest);
         word != NULL && count < ROWS_MAX; word = strtok_r(NULL, " \n", &rest))
        words[count++] = word;
    qsort(words, count, sizeof(words[0]), compare_strings);
    const char *joined = "";
    for (size_t i = 0; i < count; i++)
        joined = arena_printf(db->arena, "%s%s%s", joined, i > 0 ? " " : "", words[i]);
    return joined;
}

static const char *row_text(struct plain_sql *db, const struct sql_datum *row, size_t count) {
    struct buf text = BUF_INIT;
    for (size_t i = 0; i < count; i++) {
        if (i > 0) buf_append_byte(&text, '|');
        if (row[i].is_null)
            buf_append_string(&text, "null");
        else
            sql_datum_print(&row[i], NULL, &text);
    }
    const char *copy = arena_string(db->arena, buf_slice(&text));
    buf_deinit(&text);
    return copy;
}

/* Reads an operator that should have `count` rows, and stops soon after that many. */
static const char *read_rows(struct plain_operator *op, size_t count) {
    struct plain_sql *db = op->db;
    const char *rows = "";
    for (size_t i = 0; i <= count + 2; i++) {
        bool found = i >= count; /* wrong, unless the call sets it */
        assert_ok(op->next(op, &found, &error), &error);
        if (!found) break;
        rows = arena_printf(db->arena, "%s %s", rows, row_text(db, op->row, op->scope.count));
    }
    return rows;
}

/* Reads the operator to its end. The rows may come in any order. */
static void assert_rows(int invariant, const char *expected, struct plain_operator *op) {
    struct plain_sql *db = op->db;
    size_t count = *expected != '\0';
    for (const char *at = expected; *at != '\0'; at++)
        count += *at == ' ';
    const char *rows = read_rows(op, count);
    assert_holds(invariant, strcmp(sorted(db, expected), sorted(db, rows)) == 0,
                 "the rows are [%.300s] instead of [%.300s]", rows + (*rows == ' '), expected);
}

static void assert_fails_with(enum status expected, struct plain_operator *op) {
    bool found = true;
    enum status status = STATUS_OK;
    for (size_t i = 0; i < ROWS_MAX && found && status == STATUS_OK; i++)
        status = op->next(op, &found, &error);
    assert_holds(0, status == expected, "the operator must pass on the error %s, but returned %s",
                 status_name(expected), status_name(status));
}

/* ---- an input with the columns k, s and b --------------------------------------------------- */

struct fake_input {
    struct plain_operator op; /* first, for fake_next */
    const char *rest;         /* "1|a null|b"; a row "!" is an error */
    char text[16];            /* reused for each row, as a scan reuses its page */
    struct sql_datum row[3];
    int64_t value_of_null; /* what a NULL in k holds, which means nothing */
    uintptr_t first_frame; /* the stack's position in the first call */
    bool has_ended;
};

/* b is always NULL, and holds true. */
static enum status fake_next(struct plain_operator *op, bool *found, struct error *failure) {
    struct fake_input *fake = (struct fake_input *)op;
    assert_holds(0, !fake->has_ended, "an input's next was called again after its end or an error");
    uintptr_t frame = (uintptr_t)__builtin_frame_address(0);
    if (fake->first_frame == 0) fake->first_frame = frame;
    assert_holds(0, frame + STACK_GROWTH_BYTES_MAX > fake->first_frame,
                 "the stack grows with each skipped row, so a large table would overflow it; "
                 "use a loop instead of recursion");
    fake->has_ended = *fake->rest == '\0' || *fake->rest == '!';
    *found = !fake->has_ended;
    if (*fake->rest == '!') return error_set(failure, STATUS_UNAVAILABLE, "the input has failed");
    const char *row = *found ? fake->rest : "0|after-the-end", *text = strchr(row, '|') + 1;
    size_t len = strcspn(text, " ");
    memset(fake->text, '#', sizeof(fake->text));
    memcpy(fake->text, text, len);
    op->row[0] =
        sql_datum_int(SQL_INT8, *row == 'n' ? fake->value_of_null : strtoll(row, NULL, 10));
    op->row[0].is_null = *row == 'n';
    op->row[1] = sql_datum_text(SQL_TEXT, slice_of(fake->text, len));
    op->row[2] = (struct sql_datum){.type = SQL_BOOL, .is_null = true, .boolean = true};
    if (*found) fake->rest = text + len + (text[len] == ' ');
    return STATUS_OK;
}

static struct plain_operator *input_of(struct plain_sql *db, const char *rows) {
    static struct plain_column columns[] = {
        {"t", "k", SQL_INT8}, {"t", "s", SQL_TEXT}, {"t", "b", SQL_BOOL}};
    struct fake_input *fake = ARENA_NEW(db->arena, struct fake_input);
    fake->op = (struct plain_operator){
        .next = fake_next, .db = db, .scope = {columns, 2}, .row = fake->row};
    fake->rest = rows;
    return &fake->op;
}

/* Puts thousands of copies of a row in front of an input's rows. */
static void prepend_many(struct plain_operator *input, const char *row) {
    enum { COPIES = 5000 };
    struct fake_input *fake = (struct fake_input *)input;
    struct buf rows = BUF_INIT;
    note("%d rows [%s] come first", COPIES, row);
    for (size_t i = 0; i < COPIES; i++) {
        buf_append_string(&rows, row);
        buf_append_byte(&rows, ' ');
    }
    buf_append_string(&rows, fake->rest);
    fake->rest = arena_string(input->db->arena, buf_slice(&rows));
    buf_deinit(&rows);
}

/* ---- scan ----------------------------------------------------------------------------------- */

static struct plain_operator *scan_of(struct plain_sql *db, const char *table) {
    struct plain_operator *scan;
    assert_ok(plain_new_scan(db, table, NULL, &scan, &error), &error);
    return scan;
}

static void assert_table(int invariant, const char *expected, struct client *client,
                         const char *table) {
    struct plain_sql *db = begin(client);
    assert_rows(invariant, expected, scan_of(db, table));
    plain_sql_free(db);
}

SQL_TEST("plans.1", 1, a_scan_decodes_each_row) {
    set_up(client, "CREATE TABLE t (name text PRIMARY KEY, n bigint, city text)");
    assert_table(1, "", client, "t");
    set_up(client, "INSERT INTO t VALUES ('Ada', -5, 'London'), ('Edsger', 0, 'Austin')");
    assert_table(1, "Ada|-5|London Edsger|0|Austin", client, "t");
}

SQL_TEST("plans.1", 1, a_missing_field_is_null) {
    set_up(client, PEOPLE "INSERT INTO people VALUES (4, NULL, 5), (5, NULL, NULL)");
    assert_table(1, "1|Ada|36 2|Grace|null 3|Edsger|72 4|null|5 5|null|null", client, "people");
}

SQL_TEST("plans.1", 1, a_field_is_found_by_its_column_id) {
    set_up(client, "CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int, d int); "
                   "INSERT INTO t VALUES (1, 20, 30, 40, 50), (2, 20, NULL, NULL, 50)");
    set_up(client, "ALTER TABLE t DROP a, DROP d");
    note("the columns with IDs 2 and 5 were dropped; column i holds 10 * i, or NULL");
    assert_table(1, "1|30|40 2|null|null", client, "t");
}

SQL_TEST("plans.1", 0, a_scan_reports_a_malformed_row_and_a_failed_read) {
    set_up(client, PEOPLE);
    struct plain_sql *db = begin(client);
    struct plain_operator *scan = scan_of(db, "people"), *cancelled = scan_of(db, "people");
    struct sql_datum id = sql_datum_int(SQL_INT8, 2);
    assert_ok(txn_put(db->txn, plain_row_key(scan, &id), SLICE_LITERAL("\x01\x14\x05Gr"), &error),
              &error);
    assert_fails_with(STATUS_CORRUPT, scan);
    struct cancel_token token;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    cancel_token_init(&token);
    cancel_token_cancel(&token);
    request.cancel = &token;
    txn_set_request(db->txn, &request);
    assert_fails_with(STATUS_CANCELLED, cancelled);
    plain_sql_free(db);
}

/* ---- filter and projection ------------------------------------------------------------------ */

#define OPERATOR_TEST(step, invariant, name)                                                       \
    static void on_statement_##name(struct plain_sql *db);                                         \
    SQL_TEST(step, invariant, name) {                                                              \
        struct plain_sql *db = begin(client);                                                      \
        on_statement_##name(db);                                                                   \
        plain_sql_free(db);                                                                        \
    }                                                                                              \
    static void on_statement_##name(struct plain_sql *db)

static struct plain_operator *filter_of(struct plain_sql *db, const char *rows,
                                        const char *condition) {
    struct plain_operator *input = input_of(db, rows);
    struct plain_scope with_b = {input->scope.columns, 3};
    struct plain_expr expr;
    note("filter [%s], whose columns are k and s, by %s", rows, condition);
    const struct ast_expr *tree = select_of(db, "SELECT WHERE", condition)->where;
    assert_ok(plain_bind_expr(db->arena, &with_b, tree, SQL_BOOL, &expr, &error), &error);
    return plain_new_filter(input, expr);
}

OPERATOR_TEST("plans.2", 2, a_filter_returns_the_rows_that_meet_its_condition) {
    assert_rows(2, "5|c 7|d", filter_of(db, "1|a 2|b 5|c 7|d 3|e", "k > 4"));
}

OPERATOR_TEST("plans.2", 2, null_does_not_pass_a_filter) {
    assert_rows(2, "5|b", filter_of(db, "null|a 5|b", "k <> 4"));
    note("b is NULL, and its field `boolean` happens to be true");
    assert_rows(2, "", filter_of(db, "1|a", "b"));
}

OPERATOR_TEST("plans.2", 2, a_filter_ends_with_its_input) {
    assert_rows(2, "", filter_of(db, "", "true"));
    assert_rows(2, "", filter_of(db, "1|a", "1 / k > 1"));
}

OPERATOR_TEST("plans.2", 2, a_filter_can_skip_thousands_of_rows) {
    struct plain_operator *filter = filter_of(db, "5|b", "k > 4");
    prepend_many(filter->input, "1|a");
    assert_rows(2, "5|b", filter);
}

OPERATOR_TEST("plans.2", 0, a_filter_passes_on_errors) {
    assert_fails_with(STATUS_UNAVAILABLE, filter_of(db, "1|a !", "k > 1"));
    assert_fails_with(STATUS_INVALID, filter_of(db, "1|a 0|b", "1 / k > 1"));
}

static struct plain_operator *projection_of(struct plain_sql *db, const char *rows,
                                            const char *targets) {
    struct plain_operator *project;
    note("project [%s], whose columns are k and s, to %s", rows, targets);
    const struct ast_select *select = select_of(db, "SELECT", targets);
    assert_ok(plain_project_targets(input_of(db, rows), select, &project, &error), &error);
    return project;
}

OPERATOR_TEST("plans.3", 1, a_projection_computes_its_columns_from_the_input_row) {
    assert_rows(1, "a|2|1 b|null|null", projection_of(db, "1|a null|b", "s, k + 1, k"));
    assert_rows(1, "a b", projection_of(db, "1|a null|b", "s"));
}

OPERATOR_TEST("plans.3", 1, a_projection_computes_nothing_without_a_row) {
    assert_rows(1, "", projection_of(db, "", "1 / 0"));
    assert_rows(1, "6", projection_of(db, "2|a", "12 / k"));
}

OPERATOR_TEST("plans.3", 0, a_projection_passes_on_errors) {
    assert_fails_with(STATUS_UNAVAILABLE, projection_of(db, "1|a !", "k"));
    assert_fails_with(STATUS_INVALID, projection_of(db, "0|a", "1 / k, s"));
}

/* ---- join ----------------------------------------------------------------------------------- */

static struct plain_operator *join_of(struct plain_sql *db, const char *left, const char *right,
                                      size_t key) {
    note("join [%s] with [%s] on column %zu", left, right, key);
    struct plain_operator *join = plain_new_join(input_of(db, left), input_of(db, right));
    join->left_key = join->right_key = key;
    return join;
}

static size_t bucket_of(int64_t key) {
    struct sql_datum value = sql_datum_int(SQL_INT8, key);
    return sql_datum_hash(&value) % PLAIN_BUCKETS;
}

static void assert_built(int invariant, const char *expected, struct plain_sql *db,
                         const char *right) {
    struct plain_operator *join = join_of(db, "", right, 0);
    const char *rows = "";
    join->left_key = 1; /* of no concern to the build */
    assert_ok(plain_join_build(join, &error), &error);
    for (size_t i = 0; i < PLAIN_BUCKETS; i++)
        for (const struct plain_row_list *each = join->buckets[i]; each; each = each->next)
            rows = arena_printf(db->arena, "%s %s", rows, row_text(db, each->row, 2));
    assert_holds(invariant, strcmp(expected, sorted(db, rows)) == 0,
                 "the hash table holds [%s] instead of [%s]", sorted(db, rows), expected);
    for (size_t i = 0; i < PLAIN_BUCKETS; i++)
        for (const struct plain_row_list *each = join->buckets[i]; each; each = each->next)
            assert_holds(3, bucket_of(each->row[0].integer) == i, "%s is in the wrong bucket",
                         row_text(db, each->row, 2));
}

OPERATOR_TEST("plans.4", 4, the_hash_table_holds_a_copy_of_each_right_row) {
    assert_built(4, "1|a 2|b 2|c", db, "1|a 2|b 2|c");
    assert_built(4, "", db, "");
}

OPERATOR_TEST("plans.4", 3, the_hash_table_holds_no_null_key) { assert_built(3, "", db, "null|a"); }

OPERATOR_TEST("plans.4", 0, building_passes_on_errors) {
    assert_status(STATUS_UNAVAILABLE, plain_join_build(join_of(db, "", "1|a !", 0), &error));
    db->arena->over_budget = true;
    assert_status(STATUS_TOO_LARGE, plain_join_build(join_of(db, "", "1|a", 0), &error));
}

OPERATOR_TEST("plans.5", 3, a_join_pairs_the_rows_with_equal_keys) {
    assert_rows(3, "1|a|1|y 3|c|3|x", join_of(db, "1|a 2|b 3|c", "3|x 1|y 4|z", 0));
    assert_rows(3, "2|b|3|b", join_of(db, "1|a 2|b", "3|b 1|c", 1));
}

OPERATOR_TEST("plans.5", 3, a_key_may_occur_many_times_on_both_sides) {
    assert_rows(3, "1|a|1|x 1|a|1|y 1|b|1|x 1|b|1|y", join_of(db, "1|a 1|b", "1|x 1|y", 0));
}

OPERATOR_TEST("plans.5", 3, a_null_key_matches_nothing) {
    assert_rows(3, "0|b|0|y", join_of(db, "null|a 0|b null|c", "null|x 0|y", 0));
    struct sql_datum null = sql_datum_null(SQL_INT8);
    int64_t key = 1;
    while (bucket_of(key) != sql_datum_hash(&null) % PLAIN_BUCKETS)
        key++;
    note("NULL and %jd have the same bucket, and this NULL's field `integer` holds that number",
         (intmax_t)key);
    const char *right = arena_printf(db->arena, "%jd|x", (intmax_t)key);
    struct plain_operator *join = join_of(db, "null|a", right, 0);
    ((struct fake_input *)join->input)->value_of_null = key;
    assert_rows(3, "", join);
}

OPERATOR_TEST("plans.5", 3, keys_that_share_a_bucket_do_not_match) {
    int64_t other = 2;
    while (bucket_of(other) != bucket_of(1))
        other++;
    note("the keys 1 and %jd have the same bucket", (intmax_t)other);
    const char *right = arena_printf(db->arena, "1|x %jd|y 1|z", (intmax_t)other);
    assert_rows(3, "1|a|1|x 1|a|1|z", join_of(db, "1|a", right, 0));
}

OPERATOR_TEST("plans.5", 3, either_input_of_a_join_may_be_empty) {
    assert_rows(3, "", join_of(db, "", "0|x", 0));
    assert_rows(3, "", join_of(db, "0|a 1|b", "", 0));
    assert_rows(3, "", join_of(db, "", "", 0));
}

OPERATOR_TEST("plans.5", 3, a_join_can_skip_thousands_of_rows) {
    struct plain_operator *join = join_of(db, "5|b", "5|x", 0);
    prepend_many(join->input, "1|a");
    assert_rows(3, "5|b|5|x", join);
}

OPERATOR_TEST("plans.5", 0, a_join_passes_on_errors) {
    assert_fails_with(STATUS_UNAVAILABLE, join_of(db, "1|a !", "1|x", 0));
    assert_fails_with(STATUS_UNAVAILABLE, join_of(db, "1|a", "1|x !", 0));
}

/* ---- planner -------------------------------------------------------------------------------- */

static enum status add_where(struct plain_operator **plan, const char *condition) {
    note("WHERE %s", condition);
    return plain_plan_where(select_of((*plan)->db, "SELECT WHERE", condition)->where, plan, &error);
}

static void assert_where(int invariant, const char *expected, struct plain_operator *plan,
                         const char *condition) {
    assert_ok(add_where(&plan, condition), &error);
    assert_rows(invariant, expected, plan);
}

SQL_TEST("plans.6", 2, where_keeps_the_rows_that_meet_it) {
    set_up(client, PEOPLE);
    struct plain_sql *db = begin(client);
    struct plain_operator *plan = scan_of(db, "people");
    assert_ok(plain_plan_where(NULL, &plan, &error), &error);
    assert_rows(2, "1|Ada|36 2|Grace|null 3|Edsger|72", plan);
    assert_where(2, "3|Edsger|72", scan_of(db, "people"), "age > 40");
    assert_where(2, "", scan_of(db, "people"), "NULL");
    plan = scan_of(db, "people");
    assert_status(STATUS_INVALID, add_where(&plan, "age"));
    assert_status(STATUS_INVALID, add_where(&plan, "city = 'Oslo'"));
    plain_sql_free(db);
}

SQL_TEST("plans.6", 5, an_equal_primary_key_narrows_the_scan) {
    set_up(client, PEOPLE);
    struct plain_sql *db = begin(client);
    assert_where(5, "2|Grace|null", scan_of(db, "people"), "id = 2");
    assert_where(5, "", scan_of(db, "people"), "id = NULL");
    struct plain_operator *scan = scan_of(db, "people"), *plan = scan;
    assert_ok(add_where(&plan, "id = 3"), &error);
    note("read the scan below that condition");
    assert_rows(5, "3|Edsger|72", scan);
    plain_sql_free(db);
}

SQL_TEST("plans.6", 5, a_text_primary_key_narrows_the_scan_too) {
    set_up(client, "CREATE TABLE t (s text PRIMARY KEY); INSERT INTO t VALUES ('a'), ('ab')");
    struct plain_sql *db = begin(client);
    struct plain_operator *scan = scan_of(db, "t"), *plan = scan;
    assert_ok(add_where(&plan, "t.s = 'a'"), &error);
    note("read the scan below that condition");
    assert_rows(5, "a", scan);
    plain_sql_free(db);
}

/* Compares the plan for a condition on `people` with a filter on a scan of the whole table. */
static void assert_same_as_a_filter(struct plain_sql *db, const char *condition) {
    struct plain_operator *whole = scan_of(db, "people"), *plan = scan_of(db, "people");
    const struct ast_expr *tree = select_of(db, "SELECT WHERE", condition)->where;
    struct plain_expr expr;
    assert_ok(plain_bind_expr(db->arena, &whole->scope, tree, SQL_BOOL, &expr, &error), &error);
    assert_ok(plain_plan_where(tree, &plan, &error), &error);
    const char *expected = sorted(db, read_rows(plain_new_filter(whole, expr), 3));
    const char *rows = sorted(db, read_rows(plan, 3));
    assert_holds(
        2, strcmp(expected, rows) == 0,
        "WHERE %s gives [%s] instead of [%s]. A scan may be narrowed to one key only if no "
        "other row can meet the condition, and the rest of the condition still applies",
        condition, rows, expected);
}

SQL_TEST("plans.6", 2, a_scan_is_narrowed_only_if_no_other_row_can_match) {
    static const char *const conditions[] = {"id = 1 OR id = 3",    "id = 1 OR age > 40",
                                             "age > 40 OR id = 1",  "NOT id = 2",
                                             "(id = 2) = false",    "(id = 2) IS NOT NULL",
                                             "id = 1 AND age > 40", "age > 40 AND id = 1",
                                             "id = 1 AND id = 3",   "id = id",
                                             "id IS NOT NULL",      "true AND (id = 1 OR id = 3)"};
    set_up(client, PEOPLE);
    struct plain_sql *db = begin(client);
    for (enum plain_op op = OP_EQUAL; op <= OP_GREATER_EQUAL; op++) {
        assert_same_as_a_filter(db, arena_printf(db->arena, "id %s 2", plain_op_name(op)));
        assert_same_as_a_filter(db, arena_printf(db->arena, "2 %s id", plain_op_name(op)));
    }
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++)
        assert_same_as_a_filter(db, conditions[i]);
    plain_sql_free(db);
}

SQL_TEST("plans.6", 2, other_conditions_lose_no_rows) {
    set_up(client, PEOPLE);
    struct plain_sql *db = begin(client);
    assert_where(2, "1|Ada|36", scan_of(db, "people"), "age = 36");
    assert_where(2, "2|Grace|null 3|Edsger|72", scan_of(db, "people"), "id >= 2");
    assert_where(2, "1|Ada|36", scan_of(db, "people"), "id = age - 35");
    assert_where(2, "1|Ada|36", scan_of(db, "people"), "id + 1 = 2");
    assert_where(2, "1|Ada|36", scan_of(db, "people"), "1 = id");
    note("the input is not a scan");
    assert_where(2, "2|b", input_of(db, "1|a 2|b"), "k = 2");
    plain_sql_free(db);
}

static enum status plan_from(struct plain_sql *db, const char *from, struct plain_operator **plan) {
    note("FROM %s", from);
    return plain_plan_from(db, select_of(db, "SELECT FROM", from)->from[0], plan, &error);
}

static void assert_from(const char *expected, struct plain_sql *db, const char *from) {
    struct plain_operator *plan;
    assert_ok(plan_from(db, from, &plan), &error);
    assert_rows(3, expected, plan);
}

SQL_TEST("plans.7", 3, from_becomes_a_scan_or_a_join) {
    set_up(client, PEOPLE NOTES);
    struct plain_sql *db = begin(client);
    assert_from("1|Ada|36 2|Grace|null 3|Edsger|72", db, "people");
    assert_from("1|Ada|36|2|1|engines 3|Edsger|72|1|3|goto 3|Edsger|72|3|3|paths", db,
                "people JOIN notes ON id = author");
    plain_sql_free(db);
}

SQL_TEST("plans.7", 3, on_may_name_the_right_column_first) {
    set_up(client, PEOPLE NOTES);
    struct plain_sql *db = begin(client);
    assert_from("1|3|goto|3|Edsger|72 2|1|engines|1|Ada|36 3|3|paths|3|Edsger|72", db,
                "notes JOIN people p ON p.id = notes.author");
    plain_sql_free(db);
}

SQL_TEST("plans.7", 3, either_input_of_a_join_may_be_a_join) {
    set_up(
        client,
        "CREATE TABLE t (k int PRIMARY KEY, up int); INSERT INTO t VALUES (1, 2), (2, 3), (3, 4)");
    struct plain_sql *db = begin(client);
    assert_from("1|2|2|3|3|4", db, "t a JOIN t b ON a.up = b.k JOIN t c ON b.up = c.k");
    assert_from("1|2|2|3|3|4", db, "t a JOIN (t b JOIN t c ON b.up = c.k) ON a.up = b.k");
    plain_sql_free(db);
}

SQL_TEST("plans.7", 0, on_must_equate_one_column_of_each_input) {
    static const char *const wrong[] = {
        "people JOIN notes ON id < author",     "people JOIN notes ON id = age",
        "people JOIN notes ON n = author",      "people JOIN notes ON 1 = author",
        "people JOIN notes ON author = id + 1", "people JOIN notes ON true",
        "people JOIN notes ON name = author",   "people JOIN pets ON id = owner",
        "pets JOIN people ON id = owner"};
    struct plain_operator *plan;
    set_up(client, PEOPLE NOTES);
    struct plain_sql *db = begin(client);
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_status(STATUS_INVALID, plan_from(db, wrong[i], &plan));
    plain_sql_free(db);
}

/* ---- statements ----------------------------------------------------------------------------- */

/* Compares the reply, in any order of its lines, or else the name of the status. */
static void assert_query(int invariant, const char *expected, struct client *client,
                         const char *text) {
    struct plain_sql *db = begin(client);
    note("%s", text);
    enum status status = plain_run_query(db, slice_of_string(text), &error);
    const char *reply = status == STATUS_OK ? plain_sql_reply(db) : status_name(status);
    assert_holds(invariant, strcmp(sorted(db, expected), sorted(db, reply)) == 0,
                 "it gave\n%.300s %s\ninstead of\n%.300s", reply,
                 status == STATUS_OK ? "" : error.message, expected);
    plain_sql_free(db);
}

SQL_TEST("plans.8", 0, the_example_of_the_lesson_runs) {
    set_up(client, PEOPLE NOTES);
    assert_query(0, "name|topic\nEdsger|goto\nEdsger|paths\nSELECT 2", client,
                 "SELECT name, topic FROM people JOIN notes ON id = author WHERE age > 40");
    assert_query(0, "id|name|age|next\n1|Ada|36|37\nSELECT 1", client,
                 "SELECT *, age + 1 AS next FROM people WHERE id = 1");
}

SQL_TEST("plans.8", 0, a_wrong_query_fails_even_on_an_empty_table) {
    set_up(client, "CREATE TABLE t (k int PRIMARY KEY)");
    assert_query(0, "k\nSELECT 0", client, "SELECT k FROM t");
    assert_query(0, "INVALID", client, "SELECT k FROM pets");
    assert_query(0, "INVALID", client, "SELECT k FROM t WHERE x = 1");
    assert_query(0, "INVALID", client, "SELECT x FROM t");
}

#define PAIRS                                                                                      \
    "CREATE TABLE t (k int PRIMARY KEY, a int, b int NOT NULL); "                                  \
    "INSERT INTO t VALUES (1, 10, 11), (2, 20, 21), (3, NULL, 31)"

SQL_TEST("plans.9", 6, update_changes_and_counts_the_matching_rows) {
    size_t count = 99;
    set_up(client, PAIRS);
    struct plain_sql *db = begin(client);
    const struct ast_update *update = parse(db, "UPDATE t x SET b = 0 WHERE x.a < 99")->update;
    assert_ok(plain_update(db, update, &count, &error), &error);
    assert_model(6, 2, count);
    assert_holds(0, txn_commit_timestamp(db->txn) == 0, "plain_update must not commit");
    assert_ok(txn_commit(db->txn, &error), &error);
    plain_sql_free(db);
    assert_query(6, "UPDATE 0", client, "UPDATE t SET b = 7 WHERE k = 4");
    assert_table(6, "1|10|0 2|20|0 3|null|31", client, "t");
}

SQL_TEST("plans.9", 6, every_assignment_reads_the_old_row) {
    set_up(client, PAIRS);
    assert_query(6, "UPDATE 1", client, "UPDATE t SET a = b, b = a WHERE k = 1");
    assert_table(6, "1|11|10 2|20|21 3|null|31", client, "t");
}

SQL_TEST("plans.9", 6, a_row_leaves_its_old_primary_key) {
    set_up(client, PAIRS);
    assert_query(6, "UPDATE 1", client, "UPDATE t SET k = 9 WHERE k = 1");
    assert_table(6, "2|20|21 3|null|31 9|10|11", client, "t");
}

SQL_TEST("plans.9", 6, a_row_may_take_a_key_that_another_gives_up) {
    set_up(client, PAIRS);
    assert_query(6, "UPDATE 3", client, "UPDATE t SET k = k + 1");
    assert_table(6, "2|10|11 3|20|21 4|null|31", client, "t");
    assert_query(6, "UPDATE 3", client, "UPDATE t SET k = 6 - k");
    assert_table(6, "2|null|31 3|20|21 4|10|11", client, "t");
}

SQL_TEST("plans.9", 6, a_failed_update_reports_its_error_and_changes_nothing) {
    set_up(client, PAIRS);
    assert_query(6, "EXISTS", client, "UPDATE t SET k = 2 WHERE k = 1");
    assert_query(6, "EXISTS", client, "UPDATE t SET k = 9");
    assert_query(0, "INVALID", client, "UPDATE t SET b = a");
    assert_query(0, "INVALID", client, "UPDATE t SET k = a");
    assert_query(0, "INVALID", client, "UPDATE t SET a = 2147483646 + k");
    assert_query(0, "INVALID", client, "UPDATE t SET a = 1 / (k - 2)");
    assert_query(0, "INVALID", client, "UPDATE t SET a = 'ten'");
    assert_query(0, "INVALID", client, "UPDATE t SET a = 1 WHERE x = 1");
    assert_query(0, "INVALID", client, "UPDATE pets SET a = 1");
    assert_table(6, "1|10|11 2|20|21 3|null|31", client, "t");
}

SQL_TEST("plans.9", 4, an_update_keeps_the_text_of_rows_from_earlier_pages) {
    set_up(client, "CREATE TABLE t (k int PRIMARY KEY, s text); "
                   "INSERT INTO t SELECT n, 'row ' || n FROM generate_series(1, 900) n");
    assert_query(6, "UPDATE 900", client, "UPDATE t SET k = k + 500");
    const char *reply = run(client, "SELECT count(*) FROM t WHERE s = 'row ' || k - 500");
    assert_holds(4, strstr(reply, "\n900\n"), "some of the 900 rows have lost their text");
}

/* ---- random statements, beside the full SQL layer ------------------------------------------- */

/* Half of them have the form that invites narrowing. */
static const char *draw_comparison(struct arena *arena) {
    static const char *const constants[] = {"0", "1", "2", "NULL"};
    static const char *const terms[] = {"t.k", "t.a", "t.b",       "0",
                                        "1",   "2",   "t.a + t.b", "NULL + t.k"};
    static const char *const operators[] = {"=", "<>", "<", "<=", ">", ">="};
    const char *op = draw_bool() ? draw_from(operators) : "=";
    if (draw_bool()) return arena_printf(arena, "t.k %s %s", op, draw_from(constants));
    const char *left = draw_from(terms);
    return arena_printf(arena, "%s %s %s", left, op, draw_from(terms));
}

static const char *draw_condition(struct arena *arena, int depth) {
    size_t choice = depth == 0 ? 0 : draw_below(5);
    if (choice < 2) return draw_comparison(arena);
    const char *first = draw_condition(arena, depth - 1);
    if (choice == 2) return arena_printf(arena, "NOT %s", first);
    return arena_printf(arena, "(%s %s %s)", first, choice == 3 ? "AND" : "OR",
                        draw_condition(arena, depth - 1));
}

/* The table `copy` gets each UPDATE from the full SQL layer. */
static void compare_update(struct client *client, struct arena *arena) {
    static const char *const changes[] = {"a = 1", "a = b, b = a", "b = NULL, s = 'z'",
                                          "k = k * 10 + 5, a = k"};
    const char *change = draw_from(changes);
    const char *rest = arena_printf(arena, "t SET %s WHERE %s", change, draw_condition(arena, 2));
    const char *expected = run(client, arena_printf(arena, "UPDATE copy %s", rest));
    assert_query(6, expected, client, arena_printf(arena, "UPDATE t %s", rest));
    assert_query(6, run(client, "SELECT * FROM copy"), client, "SELECT * FROM t");
}

static void compare_random_statements(struct client *client) {
    static const char *const numbers[] = {"0", "1", "2", "NULL"}, *const texts[] = {"'x'", "'y'",
                                                                                    "NULL"};
    static const char *const sources[] = {"t", "t JOIN t u ON t.a = u.k", "t JOIN t u ON u.b = t.a",
                                          "t u JOIN t ON t.s = u.s JOIN t v ON v.k = t.b"};
    struct arena arena;
    arena_init(&arena, 0);
    set_up(client, "CREATE TABLE t (k bigint PRIMARY KEY, a bigint, s text, b bigint)");
    note("CREATE TABLE t (k bigint PRIMARY KEY, a bigint, s text, b bigint)");
    for (size_t k = 0; draw_more(k, 5); k++) {
        const char *a = draw_from(numbers), *s = draw_from(texts), *b = draw_from(numbers);
        const char *insert =
            arena_printf(&arena, "INSERT INTO t VALUES (%zu, %s, %s, %s)", k, a, s, b);
        note("%s", insert);
        set_up(client, insert);
    }
    set_up(client, "CREATE TABLE copy AS SELECT * FROM t");
    for (size_t i = 0; draw_more(i, 12); i++) {
        if (draw_chance(25)) {
            compare_update(client, &arena);
            continue;
        }
        const char *from = draw_from(sources);
        const char *text = arena_printf(&arena, "SELECT t.a - t.b, * FROM %s WHERE %s", from,
                                        draw_condition(&arena, 2));
        assert_query(0, run(client, text), client, text);
    }
    arena_deinit(&arena);
}

PROPERTY_TEST("plans.9", 0, any_statement_does_what_the_full_sql_layer_does, 25) {
    fixture_test(compare_random_statements);
}
