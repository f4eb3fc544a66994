/* sql_json_path.c - the type jsonpath: a recursive descent parser, and the canonical text. */
#include "sql_json_path.h"

#include <strings.h>

#include "mem.h"
#include "scan.h"
#include "sql_format.h"
#include "sql_regex.h"

struct parser {
    struct arena *arena;
    struct slice rest;
    uint32_t node_count, depth, filter_depth;
    struct sql_regex_rules rules;
    struct sql_error *error;
};

/* ---- tokens --------------------------------------------------------------------------------- */

static uint8_t peek(struct parser *parser) {
    parser->rest = scan_blanks(parser->rest);
    return scan_peek(parser->rest);
}

static bool take(struct parser *parser, const char *symbol) {
    if (!peek(parser) || !slice_has_prefix(parser->rest, slice_of_string(symbol))) return false;
    parser->rest = slice_from(parser->rest, strlen(symbol));
    return true;
}

/* The name, keyword or digits that the text begins with; it may be empty. */
static struct slice word_at(struct slice text) {
    size_t len = 0;
    while (len < text.len && !strchr("?%$.[]{}()|&!=<>@#,*:-+/\\\" \t\n\r\f", text.data[len]))
        len++;
    return slice_of(text.data, len);
}

static bool take_keyword(struct parser *parser, const char *keyword) {
    size_t len = strlen(keyword);
    if (!peek(parser) || word_at(parser->rest).len != len ||
        strncasecmp(keyword, (const char *)parser->rest.data, len) != 0)
        return false;
    parser->rest = slice_from(parser->rest, len);
    return true;
}

static enum status refuse(struct parser *parser, const char *what) {
    return sql_error_set(parser->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "%s is not supported in a JSON path", what);
}

/* What stands here is a syntax error, unless it begins a construct that PostgreSQL has. */
static enum status unexpected(struct parser *parser) {
    uint8_t next = peek(parser);
    if (next == 0)
        return sql_error_set(parser->error, SQLSTATE_SYNTAX_ERROR,
                             "syntax error at end of jsonpath input");
    if (take(parser, "/*")) return refuse(parser, "a comment");
    if (strchr("+-*/%", next)) return refuse(parser, "arithmetic");
    if (next == '\\') return refuse(parser, "an escape outside quotes");
    if (take_keyword(parser, "starts")) return refuse(parser, "starts with");
    if (take_keyword(parser, "is")) return refuse(parser, "is unknown");
    struct slice token = word_at(parser->rest);
    if (token.len == 0) token.len = 1;
    return sql_error_set(parser->error, SQLSTATE_SYNTAX_ERROR,
                         "syntax error at or near \"%.*s\" of jsonpath input",
                         sql_shown_bytes(token), (const char *)token.data);
}

static enum status expect(struct parser *parser, const char *symbol) {
    return take(parser, symbol) ? STATUS_OK : unexpected(parser);
}

static enum status too_complex(struct parser *parser) {
    return sql_error_set(parser->error, SQLSTATE_STATEMENT_TOO_COMPLEX,
                         "a JSON path can have at most %d parts", JSON_PATH_NODES_MAX);
}

static enum status new_node(struct parser *parser, enum json_path_kind kind,
                            struct json_path_node **out) {
    *out = ARENA_NEW(parser->arena, struct json_path_node);
    (*out)->kind = kind;
    return ++parser->node_count <= JSON_PATH_NODES_MAX ? STATUS_OK : too_complex(parser);
}

/* ---- literals and names --------------------------------------------------------------------- */

static enum status parse_string(struct parser *parser, struct json **out) {
    struct slice text = parser->rest;
    size_t end = 1;
    for (; end < text.len && text.data[end] != '"'; end++) {
        bool valid = text.data[end] >= ' ';
        if (text.data[end] == '\\' && ++end < text.len) {
            valid = strchr("\"\\/bfnrtu", text.data[end]) &&
                    !slice_has_prefix(slice_from(text, end), SLICE_LITERAL("u{"));
        }
        if (!valid) return refuse(parser, "a string that is not valid in JSON");
    }
    parser->rest = slice_from(text, end < text.len ? end + 1 : text.len);
    if (end >= text.len) return unexpected(parser);
    return json_parse(parser->arena, slice_of(text.data, end + 1), out, parser->error);
}

/* Unlike in JSON, "1." and ".5" are numbers. */
static enum status parse_number(struct parser *parser, bool negative, struct json **out) {
    struct slice text = parser->rest;
    struct numeric value;
    size_t len = word_at(text).len;
    if (scan_peek(slice_from(text, len)) == '.' && !memchr(text.data, 'e', len))
        len += 1 + word_at(slice_from(text, len + 1)).len;
    uint8_t sign = scan_peek(slice_from(text, len));
    if ((text.data[len - 1] | ' ') == 'e' && (sign == '+' || sign == '-'))
        len += 1 + word_at(slice_from(text, len + 1)).len;
    bool leading_zero = len > 1 && text.data[0] == '0' && is_digit(text.data[1]);
    if (leading_zero || numeric_parse(parser->arena, slice_of(text.data, len), &value) != STATUS_OK)
        return unexpected(parser);
    parser->rest = slice_from(text, len);
    if (negative) value = numeric_negate(&value);
    struct buf printed = BUF_INIT;
    numeric_print(&value, &printed);
    *out = ARENA_NEW(parser->arena, struct json);
    (*out)->kind = JSON_NUMBER;
    (*out)->source = arena_dup_slice(parser->arena, buf_slice(&printed));
    buf_deinit(&printed);
    return STATUS_OK;
}

static enum status parse_literal(struct parser *parser, struct json **out) {
    if (peek(parser) == '"') return parse_string(parser, out);
    bool negative = take(parser, "-");
    if (is_digit(peek(parser)) || peek(parser) == '.') return parse_number(parser, negative, out);
    if (negative) return refuse(parser, "arithmetic");
    struct slice word = word_at(parser->rest);
    if (!slice_equal(word, SLICE_LITERAL("true")) && !slice_equal(word, SLICE_LITERAL("false")) &&
        !slice_equal(word, SLICE_LITERAL("null")))
        return unexpected(parser);
    parser->rest = slice_from(parser->rest, word.len);
    return json_parse(parser->arena, word, out, parser->error);
}

static enum status parse_name(struct parser *parser, struct slice *out) {
    if (peek(parser) == '"') {
        struct json *string;
        TRY(parse_string(parser, &string));
        *out = string->text;
        return STATUS_OK;
    }
    *out = word_at(parser->rest);
    parser->rest = slice_from(parser->rest, out->len);
    return out->len > 0 ? STATUS_OK : unexpected(parser);
}

/* ---- values --------------------------------------------------------------------------------- */

static enum status parse_binary(struct parser *parser, enum json_path_kind kind,
                                struct json_path_node **out);

static enum status parse_enclosed(struct parser *parser, struct json_path_node **out) {
    if (++parser->depth > JSON_PATH_NODES_MAX) return too_complex(parser);
    TRY(expect(parser, "("));
    TRY(parse_binary(parser, JSON_PATH_OR, out));
    parser->depth--;
    return expect(parser, ")");
}

static enum status check_operand(struct parser *parser, const struct json_path_node *operand,
                                 bool predicate) {
    if (json_path_is_predicate(operand) == predicate) return STATUS_OK;
    if (peek(parser) && !strchr(")&|=!<>", peek(parser))) return unexpected(parser);
    return sql_error_set(parser->error, SQLSTATE_SYNTAX_ERROR,
                         "syntax error in jsonpath input: expected a %s",
                         predicate ? "predicate" : "value");
}

static enum status parse_member(struct parser *parser, struct json_path_node *node) {
    if (take(parser, "**")) return refuse(parser, "the accessor .**");
    node->kind = take(parser, "*") ? JSON_PATH_ALL_MEMBERS : JSON_PATH_MEMBER;
    if (node->kind == JSON_PATH_ALL_MEMBERS) return STATUS_OK;
    if (is_digit(peek(parser))) return unexpected(parser);
    TRY(parse_name(parser, &node->name));
    if (peek(parser) != '(') return STATUS_OK;
    return refuse(parser, arena_printf(parser->arena, "the method %.*s()",
                                       sql_shown_bytes(node->name), (const char *)node->name.data));
}

static enum status parse_subscript(struct parser *parser, struct json_path_node *node) {
    enum { DIGITS_MAX = 9 };
    node->kind = take(parser, "*")              ? JSON_PATH_ALL_ELEMENTS
                 : take_keyword(parser, "last") ? JSON_PATH_LAST_ELEMENT
                                                : JSON_PATH_ELEMENT;
    if (node->kind == JSON_PATH_ELEMENT) {
        int32_t sign = take(parser, "-") ? -1 : 1;
        if (peek(parser) == 0 || peek(parser) == ']') return unexpected(parser);
        for (int i = 0; i < DIGITS_MAX && is_digit(scan_peek(parser->rest)); i++) {
            node->index = 10 * node->index + sign * (parser->rest.data[0] - '0');
            parser->rest = slice_from(parser->rest, 1);
            if (node->index == 0) break;
        }
    }
    if (peek(parser) == 0 || peek(parser) == ']') return expect(parser, "]");
    return refuse(parser, "a subscript other than one integer, last or *");
}

static enum status parse_accessor(struct parser *parser, struct json_path_node **out) {
    TRY(new_node(parser, JSON_PATH_FILTER, out));
    if (take(parser, ".")) return parse_member(parser, *out);
    if (take(parser, "[")) return parse_subscript(parser, *out);
    TRY(expect(parser, "?"));
    parser->filter_depth++;
    TRY(parse_enclosed(parser, &(*out)->left));
    parser->filter_depth--;
    return check_operand(parser, (*out)->left, true);
}

static enum status parse_primary(struct parser *parser, struct json_path_node **out) {
    if (peek(parser) == '(') return parse_enclosed(parser, out);
    TRY(new_node(parser, JSON_PATH_LITERAL, out));
    struct json_path_node *node = *out;
    if (take(parser, "$")) {
        bool named = scan_peek(parser->rest) == '"' || word_at(parser->rest).len > 0;
        node->kind = named ? JSON_PATH_VARIABLE : JSON_PATH_ROOT;
        return named ? parse_name(parser, &node->name) : STATUS_OK;
    }
    if (take(parser, "@")) {
        node->kind = JSON_PATH_CURRENT;
        if (parser->filter_depth > 0) return STATUS_OK;
        return sql_error_set(parser->error, SQLSTATE_SYNTAX_ERROR,
                             "@ is not allowed in root expressions");
    }
    if (take(parser, "!")) {
        node->kind = JSON_PATH_NOT;
        if (!take_keyword(parser, "exists")) {
            TRY(parse_enclosed(parser, &node->left));
            return check_operand(parser, node->left, true);
        }
        TRY(new_node(parser, JSON_PATH_EXISTS, &node->left));
        node = node->left;
    } else if (!take_keyword(parser, "exists")) {
        return parse_literal(parser, &node->literal);
    }
    node->kind = JSON_PATH_EXISTS;
    TRY(parse_enclosed(parser, &node->left));
    return check_operand(parser, node->left, false);
}

static enum status parse_operand(struct parser *parser, struct json_path_node **out) {
    TRY(parse_primary(parser, out));
    struct json_path_node *last = *out;
    while (last->next)
        last = last->next;
    for (; peek(parser) && strchr(".[?", peek(parser)); last = last->next) {
        if (last->kind == JSON_PATH_LITERAL || json_path_is_predicate(last))
            return refuse(parser, "an accessor after a literal or predicate");
        TRY(parse_accessor(parser, &last->next));
    }
    return STATUS_OK;
}

/* ---- like_regex ----------------------------------------------------------------------------- */

/* Returns them in their canonical order, without repetitions. */
static enum status parse_flags(struct parser *parser, const char **out) {
    static const char known[] = "ismxq";
    struct json *string;
    *out = "";
    if (!take_keyword(parser, "flag")) return STATUS_OK;
    if (peek(parser) != '"') return unexpected(parser);
    TRY(parse_string(parser, &string));
    const char *given = arena_string(parser->arena, string->text);
    if (strspn(given, known) != string->text.len)
        return sql_error_set(parser->error, SQLSTATE_SYNTAX_ERROR,
                             "unrecognized flag of like_regex in jsonpath input");
    for (const char *flag = known; *flag; flag++) {
        if (strchr(given, *flag)) *out = arena_printf(parser->arena, "%s%c", *out, *flag);
    }
    return strchr(given, 'x') && !strchr(given, 'q') ? refuse(parser, "the flag x") : STATUS_OK;
}

/* The flags are XQuery's: with s, a dot matches a newline; with m, ^ and $ match at each line. */
static struct slice regex_options(struct arena *arena, const char *flags) {
    char mode = strchr(flags, 's') ? 's' : 'p';
    if (strchr(flags, 'm')) mode = strchr(flags, 's') ? 'w' : 'n';
    if (strchr(flags, 'q')) mode = 'q';
    return slice_of_string(arena_printf(arena, "%c%c", mode, strchr(flags, 'i') ? 'i' : 'c'));
}

/* An operand, and like_regex if that follows. */
static enum status parse_match(struct parser *parser, struct json_path_node **out) {
    TRY(parse_operand(parser, out));
    if (json_path_is_predicate(*out) || !take_keyword(parser, "like_regex")) return STATUS_OK;
    struct json_path_node *node;
    const char *flags;
    TRY(new_node(parser, JSON_PATH_LIKE_REGEX, &node));
    if (peek(parser) != '"') return unexpected(parser);
    TRY(parse_string(parser, &node->literal));
    TRY(parse_flags(parser, &flags));
    node->name = slice_of_string(flags);
    node->left = *out;
    *out = node;
    return sql_regex_compile_with(parser->arena, node->literal->text,
                                  regex_options(parser->arena, flags), parser->rules, &node->regex,
                                  parser->error);
}

/* ---- binary operators ----------------------------------------------------------------------- */

/* Returns the canonical spelling; NULL if no operator of this kind stands here. */
static const char *take_operator(struct parser *parser, enum json_path_kind kind) {
    static const char *const comparisons[] = {"==", "!=", "<=", ">=", "<", ">"};
    if (kind == JSON_PATH_OR) return take(parser, "||") ? "||" : NULL;
    if (kind == JSON_PATH_AND) return take(parser, "&&") ? "&&" : NULL;
    if (take(parser, "<>")) return "!=";
    for (size_t i = 0; i < ARRAY_LEN(comparisons); i++) {
        if (take(parser, comparisons[i])) return comparisons[i];
    }
    return NULL;
}

static enum status parse_binary(struct parser *parser, enum json_path_kind kind,
                                struct json_path_node **out) {
    if (kind < JSON_PATH_COMPARISON) return parse_match(parser, out);
    TRY(parse_binary(parser, kind - 1, out));
    for (const char *name; (name = take_operator(parser, kind)) != NULL;) {
        struct json_path_node *left = *out;
        TRY(new_node(parser, kind, out));
        (*out)->name = slice_of_string(name);
        (*out)->left = left;
        TRY(parse_binary(parser, kind - 1, &(*out)->right));
        TRY(check_operand(parser, left, kind != JSON_PATH_COMPARISON));
        TRY(check_operand(parser, (*out)->right, kind != JSON_PATH_COMPARISON));
    }
    return STATUS_OK;
}

enum status json_path_parse(struct arena *arena, struct slice text, struct json_path *out,
                            struct sql_error *error) {
    return json_path_parse_in_locale(arena, text, (struct sql_regex_rules){0}, out, error);
}

enum status json_path_parse_in_locale(struct arena *arena, struct slice text,
                                      struct sql_regex_rules rules, struct json_path *out,
                                      struct sql_error *error) {
    struct parser parser = {.arena = arena, .rest = text, .rules = rules, .error = error};
    if (peek(&parser) == 0) return sql_syntax_error(SQL_JSONPATH, text, error);
    out->strict = take_keyword(&parser, "strict");
    if (!out->strict) (void)take_keyword(&parser, "lax");
    TRY(parse_binary(&parser, JSON_PATH_OR, &out->top));
    return peek(&parser) == 0 ? STATUS_OK : unexpected(&parser);
}

/* ---- the canonical text --------------------------------------------------------------------- */

/* A binary operator gets parentheses unless it binds tighter than `around`. */
static void print_nodes(const struct json_path_node *node, enum json_path_kind around,
                        struct buf *out) {
    static const char *const openings[] = {
        [JSON_PATH_ROOT] = "$",           [JSON_PATH_CURRENT] = "@",
        [JSON_PATH_VARIABLE] = "$",       [JSON_PATH_LITERAL] = "",
        [JSON_PATH_MEMBER] = ".",         [JSON_PATH_ALL_MEMBERS] = ".*",
        [JSON_PATH_ELEMENT] = "[",        [JSON_PATH_LAST_ELEMENT] = "[last]",
        [JSON_PATH_ALL_ELEMENTS] = "[*]", [JSON_PATH_FILTER] = "?(",
        [JSON_PATH_EXISTS] = "exists (",  [JSON_PATH_NOT] = "!("};
    if (node->kind == JSON_PATH_LIKE_REGEX) {
        if (node->kind >= around) buf_append_byte(out, '(');
        print_nodes(node->left, node->kind, out);
        buf_append_string(out, " like_regex ");
        json_put_string(NULL, node->literal->text, out);
        if (node->name.len > 0) buf_printf(out, " flag \"%s\"", (const char *)node->name.data);
        if (node->kind >= around) buf_append_byte(out, ')');
        return;
    }
    if (node->right) {
        if (node->kind >= around) buf_append_byte(out, '(');
        print_nodes(node->left, node->kind, out);
        buf_printf(out, " %.*s ", (int)node->name.len, (const char *)node->name.data);
        print_nodes(node->right, node->kind, out);
        if (node->kind >= around) buf_append_byte(out, ')');
        return;
    }
    for (; node; node = node->next) {
        buf_append_string(out, openings[node->kind]);
        if (node->kind == JSON_PATH_VARIABLE || node->kind == JSON_PATH_MEMBER) {
            json_put_string(NULL, node->name, out);
        } else if (node->kind == JSON_PATH_ELEMENT) {
            buf_printf(out, "%d]", node->index);
        } else if (node->literal && node->literal->kind == JSON_STRING) {
            json_put_string(NULL, node->literal->text, out);
        } else if (node->literal) {
            buf_append_slice(out, node->literal->source);
        } else if (node->left) {
            print_nodes(node->left, JSON_PATH_OR + 1, out);
            buf_append_byte(out, ')');
        }
    }
}

static enum status read_path(const struct sql_input *input, struct slice text,
                             struct sql_datum *out, struct sql_error *error) {
    enum { TEXT_MAX_BYTES = 1 << 16 };
    struct json_path path;
    struct buf canonical = BUF_INIT;
    if (text.len <= TEXT_MAX_BYTES) {
        TRY(json_path_parse(input->arena, text, &path, error));
        if (path.strict) buf_append_string(&canonical, "strict ");
        print_nodes(path.top, JSON_PATH_LIKE_REGEX, &canonical);
        out->text = text = arena_dup_slice(input->arena, buf_slice(&canonical));
        buf_deinit(&canonical);
    }
    if (text.len <= TEXT_MAX_BYTES) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "a JSON path can have at most %d bytes", TEXT_MAX_BYTES);
}

static void print_path(const struct sql_datum *value, const struct sql_clock *clock,
                       struct buf *out) {
    (void)clock;
    buf_append_slice(out, value->text);
}

const struct sql_format sql_format_jsonpath = {print_path, read_path, sql_json_send, sql_json_recv,
                                               NULL};
