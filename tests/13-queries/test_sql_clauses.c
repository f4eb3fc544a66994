/* test_sql_clauses.c - the grammar of a SELECT, one rule at a time. A result is written as SQL
 * again, followed by the text that the rule left unread. */
#include "ast_print.h"
#include "mem.h"
#include "property.h"
#include "sql_parser_internal.h"

/* Calls one function of the parser, and stores its result in `select`. */
typedef void rule(struct parser *parser, struct ast_select *select);

static void target_rule(struct parser *parser, struct ast_select *select) {
    struct ast_target target = parser_target(parser);
    select->targets = arena_dup(parser->arena, &target, sizeof(target));
    select->target_count = 1;
}

static void targets_rule(struct parser *parser, struct ast_select *select) {
    parser_targets(parser, &select->targets, &select->target_count);
}

static void from_rule(struct parser *parser, struct ast_select *select) {
    parser_from(parser, &select->from, &select->from_count);
}

static void select_rule(struct parser *parser, struct ast_select *select) {
    *select = *parser_select(parser);
}

struct fixture {
    struct arena arena;
    struct sql_error error;
    struct parser parser;
};

static struct parser *start(struct fixture *f, const char *text) {
    *f = (struct fixture){.parser = {.arena = &f->arena, .error = &f->error}};
    arena_init(&f->arena, 0);
    sql_lexer_init(&f->parser.lexer, &f->arena, slice_of_string(text));
    return &f->parser;
}

/* Without the quotes that ast_print.h puts around names. */
static const char *print_select(struct arena *arena, struct ast_select *select) {
    for (size_t i = 0; i < select->target_count; i++)
        if (select->targets == NULL || select->targets[i].value == NULL)
            return arena_printf(arena, "a list in which target %zu has no value", i);
    for (size_t i = 0; i < select->from_count; i++)
        if (select->from == NULL || select->from[i] == NULL)
            return arena_printf(arena, "a list in which table %zu is NULL", i);
    struct buf sql = BUF_INIT;
    ast_print_statement(&(struct ast_statement){.kind = AST_SELECT, .select = select}, &sql);
    char *out = arena_zalloc(arena, sql.len + 1), *end = out;
    for (size_t i = 0; i < sql.len; i++)
        if (sql.data[i] != '"') *end++ = (char)sql.data[i];
    buf_deinit(&sql);
    return out;
}

static void expect(rule *parse, const char *text, const char *expected) {
    struct fixture f;
    struct ast_select select = {0};
    parse(start(&f, text), &select);
    const char *unread = text + parser_begin(&f.parser);
    const char *actual = f.error.message;
    if (!parser_failed(&f.parser)) {
        actual = print_select(&f.arena, &select);
        if (*unread != '\0') actual = arena_printf(&f.arena, "%s [unread: %s]", actual, unread);
    }
    int invariant = strstr(expected, "SELECT") == expected ? 3 : 4;
    assert_holds(invariant, strcmp(expected, actual) == 0, "%s\ngave     %s\nexpected %s", text,
                 actual, expected);
    arena_deinit(&f.arena);
}

TEST("parsing.3", 3, a_target_is_a_star_or_an_expression) {
    expect(target_rule, "*", "SELECT *");
    expect(target_rule, "id * 2", "SELECT (id * 2)");
    expect(target_rule, "-id", "SELECT (- id)");
    expect(target_rule, "id, city", "SELECT id [unread: , city]");
}

TEST("parsing.3", 3, an_expression_may_have_an_alias) {
    expect(target_rule, "city AS home", "SELECT city AS home");
    expect(target_rule, "id + 1 successor", "SELECT (id + 1) AS successor");
    expect(target_rule, "city name", "SELECT city AS name");
    expect(target_rule, "city FROM people", "SELECT city [unread: FROM people]");
}

TEST("parsing.3", 3, a_star_takes_no_alias) {
    expect(target_rule, "* AS x", "SELECT * [unread: AS x]");
    expect(target_rule, "people.* AS x", "SELECT people.* [unread: AS x]");
}

TEST("parsing.3", 0, a_target_has_the_position_of_its_first_token) {
    struct fixture f;
    struct ast_target sum = parser_target(start(&f, "  id + 1 AS x"));
    assert_holds(0, sum.position == 3, "a target at character 3 has position %d", sum.position);
    assert_model(0, 10, sum.alias_position);
    arena_deinit(&f.arena);
    struct ast_target star = parser_target(start(&f, "  * FROM people"));
    assert_model(0, 3, star.position);
    assert_non_null(star.value);
    assert_model(0, 3, star.value->position);
    arena_deinit(&f.arena);
}

TEST("parsing.3", 4, a_malformed_target_is_an_error_and_not_a_crash) {
    expect(target_rule, "id +", "syntax error at end of input");
    expect(target_rule, "id AS 2", "syntax error at or near \"2\"");
}

TEST("parsing.4", 3, commas_separate_the_targets) {
    expect(targets_rule, "id", "SELECT id");
    expect(targets_rule, "id, *, city AS home", "SELECT id, *, city AS home");
    expect(targets_rule, "id, city FROM people", "SELECT id, city [unread: FROM people]");
    expect(targets_rule, "1 2", "SELECT 1 [unread: 2]");
}

TEST("parsing.4", 4, a_target_must_come_first_and_after_every_comma) {
    expect(targets_rule, "id, FROM people", "syntax error at or near \"FROM\"");
    expect(targets_rule, "id,, city", "syntax error at or near \",\"");
    expect(targets_rule, "id,", "syntax error at end of input");
    expect(targets_rule, "", "syntax error at end of input");
}

static void expect_lists_of_any_length(rule *parse, const char *prefix) {
    struct arena arena;
    arena_init(&arena, 0);
    const char *list = "a0";
    for (int i = 1; i < 300; i++) {
        list = arena_printf(&arena, "%s, a%d", list, i);
        expect(parse, list, arena_printf(&arena, "%s %s", prefix, list));
    }
    arena_deinit(&arena);
}

TEST("parsing.4", 3, the_array_of_targets_grows) {
    expect_lists_of_any_length(targets_rule, "SELECT");
}

TEST("parsing.5", 3, commas_separate_the_tables) {
    expect(from_rule, "people", "SELECT FROM people");
    expect(from_rule, "people p, a JOIN b ON x", "SELECT FROM people AS p, (a JOIN b ON x)");
    expect(from_rule, "a, b WHERE x", "SELECT FROM a, b [unread: WHERE x]");
    expect(from_rule, "a b c", "SELECT FROM a AS b [unread: c]");
}

TEST("parsing.5", 4, a_table_must_come_first_and_after_every_comma) {
    expect(from_rule, "people, WHERE x", "syntax error at or near \"WHERE\"");
    expect(from_rule, "people,", "syntax error at end of input");
    expect(from_rule, "", "syntax error at end of input");
}

TEST("parsing.5", 3, the_array_of_tables_grows) {
    expect_lists_of_any_length(from_rule, "SELECT FROM");
}

TEST("parsing.6", 3, the_worked_trace_of_the_parsing_lesson_holds) {
    expect(select_rule, "SELECT name FROM people WHERE id >= 2",
           "SELECT name FROM people WHERE (id >= 2)");
}

TEST("parsing.6", 4, a_clause_that_has_begun_must_be_complete) {
    expect(select_rule, "SELECT id FROM", "syntax error at end of input");
    expect(select_rule, "SELECT id FROM people WHERE", "syntax error at end of input");
    expect(select_rule, "SELECT id FROM people GROUP id", "syntax error at or near \"id\"");
    expect(select_rule, "SELECT id FROM people GROUP BY", "syntax error at end of input");
    expect(select_rule, "SELECT id FROM people HAVING", "syntax error at end of input");
}

TEST("parsing.6", 3, the_caller_parses_what_surrounds_the_clauses) {
    expect(select_rule, "SELECT DISTINCT a FROM t LIMIT 1", "SELECT DISTINCT a FROM t LIMIT 1");
    expect(select_rule, "SELECT (SELECT a FROM t), b", "SELECT (SELECT a FROM t), b");
    expect(select_rule, "SELECT a;", "SELECT a [unread: ;]");
}

static const struct ast_statement *parse_statement(struct arena *arena, const char *text) {
    struct ast_script script;
    struct sql_error error = {0};
    enum status status = sql_parse(arena, slice_of_string(text), &script, &error);
    assert_holds(3, status == STATUS_OK,
                 "%s\nis valid, but gave %s\nDo FROM and WHERE each go through accept_clause?",
                 text, error.message);
    return script.statements[0];
}

TEST("parsing.6", 3, into_may_follow_the_targets) {
    struct arena arena;
    arena_init(&arena, 0);
    assert_model(3, AST_CREATE_AS, parse_statement(&arena, "SELECT a INTO u FROM t")->kind);
    assert_model(3, AST_CREATE_AS, parse_statement(&arena, "SELECT INTO u FROM t")->kind);
    arena_deinit(&arena);
}

TEST("parsing.6", 3, as_of_may_precede_where_and_is_recorded) {
    static const char *const texts[] = {"SELECT a FROM t AS OF SYSTEM TIME '-1s' WHERE b",
                                        "SELECT * AS OF SYSTEM TIME '-1s'", "SELECT a FROM t"};
    struct arena arena;
    arena_init(&arena, 0);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        bool has_as_of = parse_statement(&arena, texts[i])->select->has_as_of;
        assert_holds(3, has_as_of == (strstr(texts[i], "AS OF") != NULL),
                     "select->has_as_of is wrong for %s", texts[i]);
    }
    arena_deinit(&arena);
}

/* The first clause that is repeated or out of order stays unread, with all that follows it. */
EXHAUSTIVE_TEST("parsing.6", 3, every_clause_is_optional_and_their_order_is_fixed) {
    static const char *const beginnings[] = {"SELECT a", "SELECT a, b", "SELECT"};
    static const char *const clauses[] = {"FROM t, u", "WHERE c OR d", "GROUP BY e, f",
                                          "HAVING g OR h"};
    static const char *const trees[] = {"FROM t, u", "WHERE (c OR d)", "GROUP BY e, f",
                                        "HAVING (g OR h)"};
    struct arena arena;
    arena_init(&arena, 0);
    const char *text = draw_from(beginnings), *expected = text, *unread = "";
    size_t first_allowed = 0;
    for (size_t i = 0; draw_more(i, ARRAY_LEN(clauses)); i++) {
        size_t clause = draw_below(ARRAY_LEN(clauses));
        text = arena_printf(&arena, "%s %s", text, clauses[clause]);
        if (clause < first_allowed || *unread != '\0')
            unread = arena_printf(&arena, "%s %s", unread, clauses[clause]);
        else
            expected = arena_printf(&arena, "%s %s", expected, trees[clause]);
        first_allowed = clause + 1;
    }
    if (*unread != '\0') expected = arena_printf(&arena, "%s [unread:%s]", expected, unread);
    note("%s", text);
    expect(select_rule, text, expected);
    arena_deinit(&arena);
}
