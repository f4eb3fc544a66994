/* sql_json.c - JSON as text: strings, the canonical form, printing, order. */
#include "sql_json.h"

#include <assert.h>

#include "codec.h"
#include "json_string.h"
#include "numeric.h"
#include "sql_json_internal.h"
#include "sql_text.h"

/* ---- strings -------------------------------------------------------------------------------- */

/* What may follow a backslash, and what it stands for. */
static const char escaped[] = "\"\\/bfnrt", meant[] = "\"\\/\b\f\n\r\t";

static uint32_t hex_code(const uint8_t *digits) {
    uint32_t code = 0;
    for (int i = 0; i < 4; i++)
        code = code << 4 | ((digits[i] & 15u) + (digits[i] > '9' ? 9u : 0u));
    return code;
}

static enum status bad_pair(const char *detail, struct sql_error *error) {
    enum status status = sql_error_set(error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                                       "invalid input syntax for type json");
    sql_error_detail(error, "%s", detail);
    return status;
}

/* \uXXXX, or two of them; *at is behind the backslash, and then behind all. */
static enum status unescape_unicode(struct slice text, size_t *at, uint32_t *code,
                                    struct sql_error *error) {
    *code = hex_code(text.data + *at + 1);
    *at += 5;
    if (*code == 0) {
        enum status status = sql_error_set(error, SQLSTATE_UNTRANSLATABLE_CHARACTER,
                                           "unsupported Unicode escape sequence");
        sql_error_detail(error, "\\u0000 cannot be converted to text.");
        return status;
    }
    if (*code < 0xD800 || *code > 0xDFFF) return STATUS_OK;
    bool follows = text.data[*at] == '\\' && text.data[*at + 1] == 'u'; /* a quote ends the text */
    uint32_t low = follows ? hex_code(text.data + *at + 2) : 0;
    if (*code < 0xDC00 && low >= 0xD800 && low < 0xDC00)
        return bad_pair("Unicode high surrogate must not follow a high surrogate.", error);
    if (*code >= 0xDC00 || low < 0xDC00 || low > 0xDFFF)
        return bad_pair("Unicode low surrogate must follow a high surrogate.", error);
    *code = 0x10000 + ((*code & 0x3FF) << 10) + (low & 0x3FF);
    *at += 6;
    return STATUS_OK;
}

enum status json_unescape(struct arena *arena, struct slice source, struct slice *out,
                          struct sql_error *error) {
    *out = slice_of(source.data + 1, source.len - 2);
    if (out->len == 0 || memchr(out->data, '\\', out->len) == NULL) return STATUS_OK;
    TRY(sql_budget_check(arena->budget, source.len, error));
    uint8_t *room = arena_alloc(arena, source.len);
    size_t len = 0;
    for (size_t at = 1; at < source.len - 1;) {
        uint8_t c = source.data[at++];
        if (!pace_step(arena_pace(arena), 1)) break;
        uint32_t code = c;
        if (c == '\\' && source.data[at] == 'u') {
            TRY(unescape_unicode(source, &at, &code, error));
            len += sql_utf8_encode(code, room + len);
            continue;
        }
        if (c == '\\') code = (uint8_t)meant[strchr(escaped, source.data[at++]) - escaped];
        room[len++] = (uint8_t)code;
    }
    *out = slice_of(room, len);
    return STATUS_OK;
}

void json_put_string(struct pace *pace, struct slice text, struct buf *out) {
    enum { PIECE_BYTES = 256 };
    buf_append_byte(out, '"');
    for (size_t at = 0; at < text.len; at += PIECE_BYTES) {
        size_t len = text.len - at < PIECE_BYTES ? text.len - at : PIECE_BYTES;
        if (!pace_step(pace, len)) break;
        json_string_escape(out, slice_of(text.data + at, len));
    }
    buf_append_byte(out, '"');
}

/* ---- parts ---------------------------------------------------------------------------------- */

struct json *json_member(const struct json *node, struct slice name) {
    struct json *found = NULL;
    if (node->kind != JSON_OBJECT) return NULL;
    for (struct json *at = node->first; at != NULL; at = at->next) {
        if (slice_equal(at->name, name)) found = at;
    }
    return found;
}

struct json *json_element(const struct json *node, int64_t number) {
    if (node->kind != JSON_ARRAY) return NULL;
    if (number < 0) number += node->count;
    if (number < 0 || number >= node->count) return NULL;
    struct json *at = node->first;
    for (; number > 0; number--)
        at = at->next;
    return at;
}

/* ---- printing ------------------------------------------------------------------------------- */

struct printer {
    struct arena *arena;
    enum json_style style;
    struct buf *out;
    size_t depth;
};

/* `at` or the first one behind it that is shown. */
static const struct json *shown(const struct printer *printer, const struct json *at) {
    bool skips = printer->style == JSON_WITHOUT_NULLS;
    while (skips && at != NULL && at->is_member && at->kind == JSON_NULL)
        at = at->next;
    return at;
}

static void new_line(const struct printer *printer) {
    if (printer->style != JSON_PRETTY) return;
    buf_append_byte(printer->out, '\n');
    for (size_t i = 0; i < printer->depth; i++)
        buf_append_string(printer->out, "    ");
}

/* All of a scalar; the beginning of an array or object, whose first part is returned. */
static const struct json *begin(struct printer *printer, const struct json *at, bool named) {
    if (named) {
        json_put_string(arena_pace(printer->arena), at->name, printer->out);
        buf_append_string(printer->out, ": ");
    }
    if (at->kind < JSON_ARRAY) {
        if (at->kind == JSON_STRING)
            json_put_string(arena_pace(printer->arena), at->text, printer->out);
        else
            buf_append_slice(printer->out, at->source);
        return NULL;
    }
    buf_append_byte(printer->out, at->kind == JSON_ARRAY ? '[' : '{');
    const struct json *first = shown(printer, at->first);
    printer->depth++;
    return first;
}

static void end(struct printer *printer, const struct json *at) {
    printer->depth--;
    new_line(printer);
    buf_append_byte(printer->out, at->kind == JSON_ARRAY ? ']' : '}');
}

enum status json_print(struct arena *arena, const struct json *top, enum json_style style,
                       struct buf *out, struct sql_error *error) {
    struct printer printer = {arena, style, out, 0};
    const struct json *at = top;
    for (;;) {
        const struct json *next = begin(&printer, at, at->is_member && at != top);
        TRY(sql_text_may_grow(arena, out, error));
        if (next == NULL && at->kind >= JSON_ARRAY) end(&printer, at);
        while (next == NULL && at != top) {
            next = shown(&printer, at->next);
            if (next != NULL) {
                buf_append_string(out, style == JSON_PRETTY ? "," : ", ");
                break;
            }
            at = at->parent;
            end(&printer, at);
        }
        if (next == NULL) return STATUS_OK;
        new_line(&printer);
        at = next;
    }
}

/* ---- the canonical form ---------------------------------------------------------------------- */

/* Members by the length of their names, then by their bytes. */
static int compare_names(const struct json *a, const struct json *b) {
    if (a->name.len != b->name.len) return a->name.len < b->name.len ? -1 : 1;
    return slice_compare(a->name, b->name);
}

/* Of members with one name the last one stays: it is in `b`. */
static struct json *merge(struct json *a, struct json *b) {
    struct json *merged = NULL;
    struct json **end = &merged;
    while (a != NULL && b != NULL) {
        int order = compare_names(a, b);
        struct json **least = order <= 0 ? &a : &b;
        if (order != 0) {
            *end = *least;
            end = &(*end)->next;
        }
        *least = (*least)->next;
    }
    *end = a != NULL ? a : b;
    return merged;
}

/* Takes the first `count` members off *rest. */
static struct json *sort_members(struct pace *pace, struct json **rest, uint32_t count) {
    if (count == 1) {
        struct json *one = *rest;
        *rest = one->next;
        one->next = NULL;
        return one;
    }
    (void)pace_step(pace, 10 * (uint64_t)count); /* stopped: whoever prints it sees it */
    struct json *left = sort_members(pace, rest, count / 2);
    return merge(left, sort_members(pace, rest, count - count / 2));
}

static enum status canonical_number(struct arena *arena, struct json *node,
                                    struct sql_error *error) {
    struct numeric value;
    struct buf digits = BUF_INIT;
    (void)pace_step(arena_pace(arena), 200 + node->source.len);
    if (numeric_parse(arena, node->source, &value) != STATUS_OK)
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "value overflows numeric format");
    numeric_print(&value, &digits);
    if (!slice_equal(buf_slice(&digits), node->source))
        node->source = arena_dup_slice(arena, buf_slice(&digits));
    buf_deinit(&digits);
    return sql_arena_check(arena, error);
}

static struct json *next_node(struct json *at) {
    if (at->kind >= JSON_ARRAY && at->first != NULL) return at->first;
    while (at != NULL && at->next == NULL)
        at = at->parent;
    return at != NULL ? at->next : NULL;
}

enum status json_canonize(struct arena *arena, struct json *top, struct sql_error *error) {
    for (struct json *at = top; at != NULL; at = next_node(at)) {
        if (at->kind == JSON_NUMBER) TRY(canonical_number(arena, at, error));
        if (at->kind != JSON_OBJECT || at->count < 2) continue;
        struct json *members = at->first;
        at->first = sort_members(arena_pace(arena), &members, at->count);
    }
    return STATUS_OK;
}

enum status json_put_canonical(struct arena *arena, struct slice text, struct buf *out,
                               struct sql_error *error) {
    struct json *top;
    TRY(json_parse(arena, text, &top, error));
    TRY(json_canonize(arena, top, error));
    return json_print(arena, top, JSON_PLAIN, out, error);
}

/* ---- order ---------------------------------------------------------------------------------- */

/* The first token of a canonical text, without the blank behind it. */
static struct slice first_token(struct slice text) {
    size_t len = 1;
    if (text.data[0] == '"') {
        for (; len < text.len && text.data[len] != '"'; len++)
            len += text.data[len] == '\\';
        return slice_of(text.data, len < text.len ? len + 1 : text.len);
    }
    if (strchr("{}[]:,", text.data[0]) != NULL) return slice_of(text.data, 1);
    while (len < text.len && strchr(",]}", text.data[len]) == NULL)
        len++;
    return slice_of(text.data, len);
}

static struct slice behind(struct slice text, struct slice token) {
    text = slice_from(text, token.len);
    return text.len > 0 && text.data[0] == ' ' ? slice_from(text, 1) : text;
}

static void put_sorted_string(struct slice source, struct buf *out) {
    struct buf text = BUF_INIT;
    for (size_t i = 1; i < source.len - 1; i++) {
        uint8_t c = source.data[i];
        if (c == '\\' && source.data[++i] == 'u' && i + 4 < source.len) {
            c = (uint8_t)hex_code(source.data + i + 1); /* a control character */
            i += 4;
        } else if (c == '\\' && strchr(escaped, source.data[i]) != NULL) {
            c = (uint8_t)meant[strchr(escaped, source.data[i]) - escaped];
        }
        buf_append_byte(&text, c);
    }
    put_ordered_bytes(out, buf_slice(&text));
    buf_deinit(&text);
}

static void put_sorted_number(struct slice digits, struct buf *out) {
    struct numeric value;
    struct arena arena;
    arena_init(&arena, 0);
    if (numeric_parse(&arena, digits, &value) == STATUS_OK) put_ordered_numeric(out, &value);
    arena_deinit(&arena);
}

/* An array or object begins with the number of its parts: with fewer of them it is less than
 * another, whatever is in it. Until it ends, the place has the offset of the one around it, too. */
void json_put_sorted(struct slice text, struct buf *out) {
    enum { LINK_BYTES = 4 };
    size_t open = 0; /* where its numbers are; 0: nothing is open */
    if (slice_equal(text, SLICE_LITERAL("[]"))) {
        put_u8(out, 0); /* less than a scalar */
        return;
    }
    put_u8(out, 1);
    while (text.len > 0) {
        struct slice token = first_token(text);
        uint8_t c = token.data[0];
        text = behind(text, token);
        if (c == ',' || c == ':') continue;
        if (c == ']' || c == '}') {
            if (open == 0) return; /* malformed */
            size_t outer = load_u32be(out->data + open);
            store_u32be(out->data + open, 0);
            open = outer;
            continue;
        }
        uint8_t *count = open > 0 ? out->data + open + LINK_BYTES : NULL;
        if (count != NULL) store_u32be(count, load_u32be(count) + 1);
        enum json_kind kind = json_kind_of(token);
        put_u8(out, (uint8_t)kind);
        if (kind == JSON_STRING) put_sorted_string(token, out);
        if (kind == JSON_NUMBER) put_sorted_number(token, out);
        if (kind < JSON_ARRAY) continue;
        size_t here = out->len;
        put_u32be(out, (uint32_t)open);
        put_u32be(out, 0);
        open = here;
    }
}
