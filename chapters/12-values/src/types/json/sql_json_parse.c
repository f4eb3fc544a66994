/* sql_json_parse.c - JSON (RFC 8259) from text to a tree.
 *
 * The lexer names a token by its first character; the parser is a loop that knows which array or
 * object is open. */
#include <stdio.h>

#include "scan.h"
#include "sql_json.h"
#include "sql_text.h"

struct parser {
    struct arena *arena;
    bool only_check;   /* no text is unescaped, so that halves of surrogate pairs are fine */
    struct slice rest; /* behind the token */
    struct slice token;
    uint8_t what; /* { } [ ] : , or " 0 n t f for a value; 0: the end */
    struct sql_error *error;
};

/* The detail of the error is `before`, the token, `after`. */
static enum status wrong(struct parser *parser, const char *before, struct slice token,
                         const char *after) {
    int shown = token.len < SQL_MESSAGE_MAX ? (int)token.len : SQL_MESSAGE_MAX;
    enum status status = sql_error_set(parser->error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                                       "invalid input syntax for type json");
    sql_error_detail(parser->error, "%s%.*s%s", before, shown, (const char *)token.data, after);
    return status;
}

/* ---- tokens --------------------------------------------------------------------------------- */

static bool is_word(int c) {
    return is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || c >= 0x80;
}

/* Bytes from `at` on for which `test` holds. */
static size_t span(struct slice text, size_t at, bool (*test)(int c)) {
    size_t end = at;
    while (end < text.len && test(text.data[end]))
        end++;
    return end - at;
}

/* The token is the first `len` bytes of what is left. */
static void take(struct parser *parser, size_t len) {
    parser->token = slice_of(parser->rest.data, len);
    parser->rest = slice_from(parser->rest, len);
}

static enum status invalid(struct parser *parser, size_t len) {
    return wrong(parser, "Token \"", slice_of(parser->rest.data, len), "\" is invalid.");
}

static enum status escape(struct parser *parser, size_t *at) {
    struct slice text = parser->rest;
    uint8_t c = text.data[*at];
    if (c == 'u') {
        if (span(text, *at + 1, is_hex) < 4)
            return wrong(parser, "\"\\u\" must be followed by four hexadecimal digits.",
                         SLICE_LITERAL(""), "");
        *at += 4;
        return STATUS_OK;
    }
    if (c != 0 && strchr("\"\\/bfnrt", c) != NULL) return STATUS_OK;
    size_t len = sql_utf8_offset(slice_from(text, *at), 1);
    return wrong(parser, "Escape sequence \"\\", slice_of(text.data + *at, len), "\" is invalid.");
}

static enum status string(struct parser *parser) {
    struct pace *pace = arena_pace(parser->arena);
    struct slice text = parser->rest;
    size_t at = 1;
    for (; at < text.len && text.data[at] != '"'; at++) {
        if (!pace_step(pace, 1)) return sql_pace_check(pace, parser->error);
        if (text.data[at] < ' ') {
            char code[8];
            (void)snprintf(code, sizeof code, "0x%02x", text.data[at]);
            return wrong(parser, "Character with value ", slice_of_string(code),
                         " must be escaped.");
        }
        if (text.data[at] != '\\') continue;
        if (++at == text.len) break;
        TRY(escape(parser, &at));
    }
    if (at >= text.len) return invalid(parser, text.len);
    take(parser, at + 1);
    return STATUS_OK;
}

/* -? (0 | [1-9][0-9]*) (. [0-9]+)? ([eE] [+-]? [0-9]+)?, and then nothing of a word. */
static enum status number(struct parser *parser) {
    struct slice text = parser->rest;
    size_t at = text.data[0] == '-';
    size_t digits = span(text, at, is_digit);
    bool good = digits > 0;
    at += digits > 0 && text.data[at] == '0' ? 1 : digits;
    if (good && at < text.len && text.data[at] == '.') {
        digits = span(text, ++at, is_digit);
        good = digits > 0;
        at += digits;
    }
    if (good && at < text.len && (text.data[at] | 0x20) == 'e') {
        at++;
        at += at < text.len && (text.data[at] == '+' || text.data[at] == '-');
        digits = span(text, at, is_digit);
        good = digits > 0;
        at += digits;
    }
    size_t more = span(text, at, is_word);
    if (!good || more > 0) return invalid(parser, at + more);
    take(parser, at);
    return STATUS_OK;
}

static enum status word(struct parser *parser) {
    static const char *const words[] = {"null", "true", "false"};
    size_t len = span(parser->rest, 0, is_word);
    for (size_t i = 0; i < 3; i++) {
        if (!slice_equal(slice_of(parser->rest.data, len), slice_of_string(words[i]))) continue;
        take(parser, len);
        return STATUS_OK;
    }
    return invalid(parser, len > 0 ? len : 1);
}

static enum status advance(struct parser *parser) {
    struct pace *pace = arena_pace(parser->arena);
    while (parser->rest.len > 0 && strchr(" \t\r\n", parser->rest.data[0]) != NULL)
        parser->rest = slice_from(parser->rest, 1);
    parser->what = parser->rest.len > 0 ? parser->rest.data[0] : 0;
    if (!pace_step(pace, 10)) return sql_pace_check(pace, parser->error);
    if (parser->what == '"') return string(parser);
    if (is_digit(parser->what) || parser->what == '-') {
        TRY(number(parser));
        parser->what = '0';
        return STATUS_OK;
    }
    if (parser->what != 0 && strchr("{}[]:,", parser->what) == NULL) return word(parser);
    take(parser, parser->what != 0);
    return STATUS_OK;
}

static enum status expect(struct parser *parser, const char *chars, const char *expected) {
    if (parser->what != 0 && strchr(chars, parser->what) != NULL) return STATUS_OK;
    if (parser->what == 0)
        return wrong(parser, "The input string ended unexpectedly.", SLICE_LITERAL(""), "");
    return wrong(parser, expected, parser->token, "\".");
}

/* ---- the tree ------------------------------------------------------------------------------- */

static enum json_kind kind_of(uint8_t what) {
    static const char chars[] = "n\"0ft[{"; /* as enum json_kind */
    return (enum json_kind)(strchr(chars, what) - chars);
}

static struct json *add(struct parser *parser, struct json *parent) {
    struct json *node = ARENA_NEW(parser->arena, struct json);
    node->parent = parent;
    if (parent == NULL) return node;
    *(parent->count++ == 0 ? &parent->first : &parent->last->next) = node;
    parent->last = node;
    return node;
}

/* What the string that is the token stands for. */
static enum status plain_text(struct parser *parser, struct slice *out) {
    if (parser->only_check) return STATUS_OK;
    return json_unescape(parser->arena, parser->token, out, parser->error);
}

/* A value, with its name in an object; of an array or object only the beginning. */
static enum status begin_value(struct parser *parser, struct json *parent, struct json **out) {
    struct json *node = add(parser, parent);
    *out = node;
    if (parent != NULL && parent->kind == JSON_OBJECT) {
        TRY(expect(parser, "\"",
                   parent->count == 1 ? "Expected string or \"}\", but found \""
                                      : "Expected string, but found \""));
        node->is_member = true;
        TRY(plain_text(parser, &node->name));
        TRY(advance(parser));
        TRY(expect(parser, ":", "Expected \":\", but found \""));
        TRY(advance(parser));
    }
    TRY(expect(parser, "n\"0ft[{", "Expected JSON value, but found \""));
    node->kind = kind_of(parser->what);
    node->source = parser->token;
    if (node->kind == JSON_STRING) TRY(plain_text(parser, &node->text));
    if (parser->arena->over_budget) return sql_arena_check(parser->arena, parser->error);
    return advance(parser);
}

static uint8_t closing(const struct json *node) {
    return node->kind == JSON_OBJECT ? '}' : node->kind == JSON_ARRAY ? ']' : 0;
}

/* Behind a value: closes what ends here. *open is what is still open then, and goes on. */
static enum status end_values(struct parser *parser, struct json **open) {
    while (*open != NULL && parser->what == closing(*open)) {
        (*open)->source.len = (size_t)(parser->token.data + 1 - (*open)->source.data);
        TRY(advance(parser));
        *open = (*open)->parent;
    }
    if (*open == NULL) return STATUS_OK;
    TRY(expect(parser, ",",
               (*open)->kind == JSON_OBJECT ? "Expected \",\" or \"}\", but found \""
                                            : "Expected \",\" or \"]\", but found \""));
    return advance(parser);
}

static enum status parse(struct parser *parser, struct json **out) {
    struct json *open = NULL;
    TRY(advance(parser));
    TRY(begin_value(parser, NULL, out));
    struct json *value = *out;
    for (;;) {
        uint8_t end = closing(value);
        if (end != 0) open = value; /* and perhaps ends at once */
        if (end == 0 || parser->what == end) TRY(end_values(parser, &open));
        if (open == NULL) break;
        TRY(begin_value(parser, open, &value));
    }
    if (parser->what == 0) return STATUS_OK;
    return wrong(parser, "Expected end of input, but found \"", parser->token, "\".");
}

enum status json_parse(struct arena *arena, struct slice text, struct json **out,
                       struct sql_error *error) {
    struct parser parser = {.arena = arena, .rest = text, .error = error};
    return parse(&parser, out);
}

enum status json_check(struct arena *arena, struct slice text, struct sql_error *error) {
    struct json *ignored;
    struct parser parser = {.arena = arena, .only_check = true, .rest = text, .error = error};
    return parse(&parser, &ignored);
}
