/* test_sql_tokens.c - how text is split into tokens. A token is written as kind(content). */
#include <ctype.h>

#include "mem.h"
#include "property.h"
#include "sql_ast.h"
#include "sql_lexer.h"

enum { TOKENS_MAX = 20 };

static void print_token(const struct sql_token *token, struct buf *out) {
    static const char *const kinds[] = {
        [TOKEN_END] = "end",           [TOKEN_IDENTIFIER] = "identifier",
        [TOKEN_KEYWORD] = "keyword",   [TOKEN_INTEGER] = "integer",
        [TOKEN_NUMERIC] = "numeric",   [TOKEN_STRING] = "string",
        [TOKEN_BITS] = "bits",         [TOKEN_PARAM] = "parameter",
        [TOKEN_OPERATOR] = "operator", [TOKEN_SELF] = "punctuation",
        [TOKEN_TYPECAST] = "cast",     [TOKEN_OTHER] = "other"};
    buf_printf(out, "%s(", kinds[token->kind]);
    if (token->kind == TOKEN_IDENTIFIER || token->kind == TOKEN_KEYWORD)
        buf_append_string(out, token->name != NULL ? token->name : "its name is NULL");
    else
        buf_append_slice(out, token->kind == TOKEN_STRING ? token->value : token->source);
    buf_append_string(out, ") ");
}

/* Reads all tokens before printing any, as the parser keeps names until the end. */
static void print_tokens(struct sql_lexer *lexer, struct buf *out) {
    struct sql_token tokens[TOKENS_MAX];
    struct sql_error error = {0};
    enum status status = STATUS_OK;
    size_t count = 0;
    for (; count < TOKENS_MAX; count++) {
        status = sql_lexer_next(lexer, &tokens[count], &error);
        if (status != STATUS_OK || tokens[count].source.len == 0) break;
        assert_holds(1, lexer->at <= lexer->text.len, "lexer->at is past the end of the text");
    }
    for (size_t i = 0; i < count; i++)
        print_token(&tokens[i], out);
    if (status != STATUS_OK) buf_printf(out, "error: %s ", error.message);
    if (out->len > 0) out->len--;
}

/* The text is followed by a digit that is not part of it, instead of a NUL. */
static void expect_tokens(int invariant, const char *text, const char *expected) {
    struct arena arena;
    struct sql_lexer lexer;
    struct buf out = BUF_INIT;
    arena_init(&arena, 0);
    const char *copy = arena_printf(&arena, "%s7", text);
    sql_lexer_init(&lexer, &arena, slice_of(copy, strlen(text)));
    print_tokens(&lexer, &out);
    const char *actual = arena_string(&arena, buf_slice(&out));
    assert_holds(invariant, strcmp(expected, actual) == 0, "%s\ngave     %s\nexpected %s", text,
                 actual, expected);
    assert_holds(0, memcmp(copy, text, strlen(text)) == 0, "the lexer changed the text %s", text);
    buf_deinit(&out);
    arena_deinit(&arena);
}

TEST("parsing.1", 1, the_first_character_decides_the_kind_of_token) {
    expect_tokens(1, "10", "integer(10)");
    expect_tokens(1, ">=", "operator(>=)");
    expect_tokens(1, ", ;", "punctuation(,) punctuation(;)");
    expect_tokens(1, "'New York'", "string(New York)");
    expect_tokens(1, "\"City\"", "identifier(City)");
    expect_tokens(1, "$1 $$it's$$ $", "parameter($1) string(it's) other($)");
    expect_tokens(1, ":: {", "cast(::) other({)");
}

TEST("parsing.1", 1, tokens_need_no_space_between_them) {
    expect_tokens(1, "10>=2", "integer(10) operator(>=) integer(2)");
    expect_tokens(1, "9-0", "integer(9) operator(-) integer(0)");
}

TEST("parsing.1", 1, a_point_starts_a_number_only_before_a_digit) {
    expect_tokens(1, ".5", "numeric(.5)");
    expect_tokens(1, ".*", "punctuation(.) operator(*)");
    note("the text is \".\"; the byte after its end is a digit, which must not be read");
    expect_tokens(1, ".", "punctuation(.)");
}

TEST("parsing.1", 1, a_backslash_is_no_escape_in_a_plain_string) {
    expect_tokens(1, "'a\\x62'", "string(a\\x62)");
}

TEST("parsing.1", 4, the_error_of_a_malformed_token_is_returned) {
    expect_tokens(4, " 'Ada", "error: unterminated quoted string at or near \"'Ada\"");
    expect_tokens(4, "\"id", "error: unterminated quoted identifier at or near \"\"id\"");
    expect_tokens(4, "2x", "error: trailing junk after numeric literal at or near \"2x\"");
    expect_tokens(4, "$1x", "error: trailing junk after parameter at or near \"$1x\"");
}

TEST("parsing.2", 2, a_word_is_a_keyword_or_an_identifier) {
    expect_tokens(2, "from people", "keyword(from) identifier(people)");
    expect_tokens(2, "fromage fro", "identifier(fromage) identifier(fro)");
}

TEST("parsing.2", 1, a_word_ends_at_the_first_character_that_cannot_be_in_a_name) {
    expect_tokens(1, "id>=2", "identifier(id) operator(>=) integer(2)");
    expect_tokens(1, "_line_2$", "identifier(_line_2$)");
    expect_tokens(1, "été", "identifier(été)");
}

TEST("parsing.2", 1, a_prefix_belongs_to_the_string_after_it) {
    expect_tokens(1, "E'a\\x62' e", "string(ab) identifier(e)");
}

TEST("parsing.2", 2, words_are_folded_to_lower_case) {
    expect_tokens(2, "FROM People", "keyword(from) identifier(people)");
    expect_tokens(2, "A_Z", "identifier(a_z)");
}

TEST("parsing.2", 2, every_keyword_gets_its_number_and_keeps_its_position) {
    struct arena arena;
    arena_init(&arena, 0);
    for (enum sql_keyword keyword = KW_NO_KEYWORD + 1; keyword < KW_COUNT; keyword++) {
        const char *word = sql_keyword_spelling(keyword);
        struct sql_lexer lexer;
        struct sql_token token;
        struct sql_error error = {0};
        sql_lexer_init(&lexer, &arena, slice_of_string(word));
        assert_status(STATUS_OK, sql_lexer_next(&lexer, &token, &error));
        assert_holds(2, token.kind == TOKEN_KEYWORD, "%s is not a TOKEN_KEYWORD", word);
        assert_holds(2, token.keyword == keyword, "token->keyword is wrong for %s", word);
        assert_holds(0, token.position == 1, "token->position was overwritten");
    }
    arena_deinit(&arena);
}

TEST("parsing.2", 1, a_long_word_is_consumed_whole_and_its_name_is_truncated) {
    struct arena arena;
    arena_init(&arena, 0);
    const char *expected = arena_printf(&arena, "identifier(a%0*d)", SQL_NAME_MAX - 1, 0);
    for (int zeros = SQL_NAME_MAX - 1; zeros < 300; zeros++)
        expect_tokens(1, arena_printf(&arena, "a%0*d", zeros, 0), expected);
    expect_tokens(1, arena_printf(&arena, "a%0*dé", SQL_NAME_MAX - 2, 0),
                  arena_printf(&arena, "identifier(a%0*d)", SQL_NAME_MAX - 2, 0));
    arena_deinit(&arena);
}

TEST("parsing.2", 0, truncating_a_name_leaves_one_notice_in_lower_case) {
    struct arena arena;
    struct sql_lexer lexer;
    struct sql_token token;
    struct sql_error error = {0};
    arena_init(&arena, 0);
    sql_lexer_init(&lexer, &arena, slice_of_string(arena_printf(&arena, "A%070d", 0)));
    assert_status(STATUS_OK, sql_lexer_next(&lexer, &token, &error));
    assert_model(0, 1, lexer.notice_count);
    assert_holds(2, strchr(lexer.notices[0], 'A') == NULL, "the notice is: %s", lexer.notices[0]);
    arena_deinit(&arena);
}

struct sample {
    const char *text, *token;
};

/* Appends a keyword in any case. A suffix may turn it into an identifier. */
static void draw_word(struct buf *text, struct buf *expected) {
    static const char *const suffixes[] = {"", "_", "0", "9z", "$", "é"};
    const char *word = sql_keyword_spelling((enum sql_keyword)(1 + draw_below(KW_COUNT - 1)));
    const char *suffix = draw_from(suffixes);
    for (const char *c = word; *c != '\0'; c++)
        buf_append_byte(text, (uint8_t)(draw_bool() ? toupper(*c) : *c));
    buf_append_string(text, suffix);
    buf_printf(expected, "%s(%s%s)", *suffix == '\0' ? "keyword" : "identifier", word, suffix);
}

PROPERTY_TEST("parsing.2", 1, any_sequence_of_tokens_is_read_back, 1000) {
    static const struct sample values[] = {
        {"2", "integer(2)"},        {".25", "numeric(.25)"},          {"$3", "parameter($3)"},
        {"'A, b'", "string(A, b)"}, {"\"From\"", "identifier(From)"}, {"_x", "identifier(_x)"}};
    static const struct sample separators[] = {{" ", " "},
                                               {"\t", " "},
                                               {"/* x */", " "},
                                               {",", " punctuation(,) "},
                                               {"[", " punctuation([) "},
                                               {"<=", " operator(<=) "},
                                               {"+", " operator(+) "},
                                               {"||", " operator(||) "}};
    struct buf text = BUF_INIT, expected = BUF_INIT;
    draw_word(&text, &expected);
    for (size_t i = 0; draw_more(i, 8); i++) {
        struct sample separator = draw_from(separators);
        buf_append_string(&text, separator.text);
        buf_append_string(&expected, separator.token);
        if (draw_bool()) {
            draw_word(&text, &expected);
        } else {
            struct sample value = draw_from(values);
            buf_append_string(&text, value.text);
            buf_append_string(&expected, value.token);
        }
    }
    buf_append_byte(&text, '\0');
    buf_append_byte(&expected, '\0');
    note("%s", (const char *)text.data);
    expect_tokens(1, (const char *)text.data, (const char *)expected.data);
    buf_deinit(&text);
    buf_deinit(&expected);
}
