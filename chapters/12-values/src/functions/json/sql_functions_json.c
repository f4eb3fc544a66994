/* sql_functions_json.c - json and jsonb: their parts, and what jsonb contains. Both are texts
 * (sql_json.h), so that one function serves both. */
#include "sql_array.h"
#include "sql_json_internal.h"
#include "sql_registry.h"

/* Is there a \u0000, or an escape that may be half of a surrogate pair? */
static bool may_have_invalid_escape(struct pace *pace, struct slice text) {
    enum { ESCAPE_BYTES = 6 };
    while (text.len >= ESCAPE_BYTES && pace_step(pace, ESCAPE_BYTES)) {
        const uint8_t *at = memchr(text.data, '\\', text.len - ESCAPE_BYTES + 1);
        if (at == NULL) break;
        if (at[1] == 'u' && (at[2] == 'd' || at[2] == 'D' || memcmp(at + 2, "0000", 4) == 0))
            return true;
        text = slice_from(text, (size_t)(at - text.data) + 2);
    }
    return false;
}

/* The text, ready for a scan. Type json admits escapes that stand for no text, such as \u0000.
 * They are an error wherever they are, as in PostgreSQL. */
static enum status text_of(struct arena *arena, const struct sql_datum *value, struct slice *out,
                           struct sql_error *error) {
    struct json *ignored;
    *out = json_trim(value->text);
    if (value->type == SQL_JSONB || !may_have_invalid_escape(arena_pace(arena), *out))
        return STATUS_OK;
    return json_parse(arena, *out, &ignored, error);
}

/* ---- parts ---------------------------------------------------------------------------------- */

/* A part as a value of json, or (`as_text`) as what it stands for: then null is NULL. */
static enum status give(struct arena *arena, struct slice part, bool as_text, struct sql_datum *out,
                        struct sql_error *error) {
    enum json_kind kind = json_kind_of(part);
    out->is_null = part.len == 0 || (as_text && kind == JSON_NULL);
    out->text = part;
    if (as_text && kind == JSON_STRING) TRY(json_scan_string(arena, part, &out->text, error));
    return sql_arena_check(arena, error);
}

/* A step of a path: a member's name, or an element's number as text. */
static enum status step(struct arena *arena, enum sql_type type, struct slice name,
                        struct slice *at, struct sql_error *error) {
    struct sql_datum number;
    struct sql_error ignored;
    if (json_kind_of(*at) != JSON_ARRAY)
        return json_scan_member(arena, *at, name, type == SQL_JSONB, at, error);
    enum status status = sql_datum_parse(NULL, NULL, SQL_TYPED(SQL_INT4), name, &number, &ignored);
    *at = status == STATUS_OK ? json_scan_element(arena_pace(arena), *at, number.integer)
                              : SLICE_EMPTY;
    return STATUS_OK;
}

static enum status follow(struct sql_eval_context *context, const struct sql_datum *value,
                          const struct sql_datum *names, uint32_t count, bool as_text,
                          struct sql_datum *out, struct sql_error *error) {
    struct slice at;
    TRY(text_of(context->arena, value, &at, error));
    for (uint32_t i = 0; i < count && at.len > 0; i++) {
        if (names[i].is_null) return give(context->arena, SLICE_EMPTY, as_text, out, error);
        TRY(step(context->arena, value->type, names[i].text, &at, error));
    }
    return give(context->arena, at, as_text, out, error);
}

static enum status member_of(struct arena *arena, const struct sql_datum *args, bool as_text,
                             struct sql_datum *out, struct sql_error *error) {
    struct slice at;
    TRY(text_of(arena, &args[0], &at, error));
    TRY(json_scan_member(arena, at, args[1].text, args[0].type == SQL_JSONB, &at, error));
    return give(arena, at, as_text, out, error);
}

/* A scalar of jsonb counts as an array of one. */
static enum status element_of(struct arena *arena, const struct sql_datum *args, bool as_text,
                              struct sql_datum *out, struct sql_error *error) {
    struct slice at;
    TRY(text_of(arena, &args[0], &at, error));
    bool scalar = args[0].type == SQL_JSONB && json_kind_of(at) < JSON_ARRAY;
    if (!scalar || (args[1].integer != 0 && args[1].integer != -1))
        at = json_scan_element(arena_pace(arena), at, args[1].integer);
    return give(arena, at, as_text, out, error);
}

/* -> and #> and json_extract_path, and their other halves. */
#define PARTS(member, element, path, extract, as_text)                                             \
    SCALAR(member) { return member_of(context->arena, args, as_text, out, error); }                \
    SCALAR(element) { return element_of(context->arena, args, as_text, out, error); }              \
    SCALAR(path) {                                                                                 \
        struct sql_array names;                                                                    \
        TRY(sql_array_open(context->arena, &args[1], &names, error));                              \
        return follow(context, &args[0], names.elements, names.count, as_text, out, error);        \
    }                                                                                              \
    SCALAR(extract) {                                                                              \
        return follow(context, &args[0], args + 1, arg_count - 1, as_text, out, error);            \
    }

PARTS(member, element, path, extract, false)
PARTS(member_text, element_text, path_text, extract_text, true)

SCALAR(type_of) {
    static const char *const names[] = {"null",    "string", "number", "boolean",
                                        "boolean", "array",  "object"};
    out->text = slice_of_string(names[json_kind_of(json_trim(args[0].text))]);
    return STATUS_OK;
}

SCALAR(array_length) {
    struct slice text = json_trim(args[0].text);
    out->integer = json_scan_count(arena_pace(context->arena), text);
    if (json_kind_of(text) == JSON_ARRAY) return sql_arena_check(context->arena, error);
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "cannot get array length of %s",
                         json_kind_of(text) == JSON_OBJECT ? "a non-array" : "a scalar");
}

/* ---- containment ---------------------------------------------------------------------------- */

static bool same_scalar(struct arena *arena, const struct json *a, const struct json *b) {
    struct numeric x, y;
    if (a->kind != b->kind) return false;
    if (a->kind == JSON_STRING) return slice_equal(a->text, b->text);
    if (a->kind != JSON_NUMBER) return a->kind < JSON_ARRAY;
    return numeric_parse(arena, a->source, &x) == STATUS_OK &&
           numeric_parse(arena, b->source, &y) == STATUS_OK && numeric_compare(&x, &y) == 0;
}

static enum status contains(struct arena *arena, const struct json *a, const struct json *b,
                            uint32_t depth, bool *out, struct sql_error *error);

/* Is `b` an element of `a`, or contained in one? */
static enum status has_element(struct arena *arena, const struct json *a, const struct json *b,
                               uint32_t depth, bool *out, struct sql_error *error) {
    *out = false;
    for (const struct json *at = a->first; at != NULL && !*out; at = at->next) {
        if (!pace_step(arena_pace(arena), 10)) return sql_arena_check(arena, error);
        if (at->kind == b->kind) TRY(contains(arena, at, b, depth, out, error));
    }
    return STATUS_OK;
}

static enum status contains(struct arena *arena, const struct json *a, const struct json *b,
                            uint32_t depth, bool *out, struct sql_error *error) {
    enum { DEPTH_MAX = 500 }; /* what a coroutine's stack holds */
    if (depth == DEPTH_MAX)
        return sql_error_set(error, SQLSTATE_STATEMENT_TOO_COMPLEX, "stack depth limit exceeded");
    *out = a->kind == b->kind;
    if (b->kind < JSON_ARRAY) *out = same_scalar(arena, a, b);
    for (const struct json *at = b->kind < JSON_ARRAY ? NULL : b->first; at != NULL && *out;
         at = at->next) {
        if (b->kind == JSON_ARRAY) {
            TRY(has_element(arena, a, at, depth + 1, out, error));
            continue;
        }
        const struct json *member = json_member(a, at->name);
        *out = member != NULL;
        if (member != NULL) TRY(contains(arena, member, at, depth + 1, out, error));
    }
    return STATUS_OK;
}

/* Parses only the members of `a` that `b` names. Both have their names in canonical order, so each
 * level of nesting costs one scan. An array contains a scalar, too, but only at the top. */
static enum status text_contains(struct arena *arena, struct slice a, const struct json *b,
                                 uint32_t depth, bool *out, struct sql_error *error) {
    enum { SCANS_MAX = 6 };
    if (b->kind != JSON_OBJECT || depth == SCANS_MAX) {
        struct json *whole;
        TRY(json_parse(arena, a, &whole, error));
        if (depth == 0 && whole->kind == JSON_ARRAY && b->kind < JSON_ARRAY)
            return has_element(arena, whole, b, depth, out, error);
        return contains(arena, whole, b, depth, out, error);
    }
    struct json_scan scan = json_scan_of(arena_pace(arena), a);
    const struct json *wanted = b->first;
    *out = scan.is_object;
    while (*out && wanted != NULL && json_scan_next(&scan)) {
        struct slice name;
        TRY(json_scan_string(arena, scan.name, &name, error));
        if (!slice_equal(name, wanted->name)) continue;
        TRY(text_contains(arena, scan.value, wanted, depth + 1, out, error));
        wanted = wanted->next;
    }
    if (wanted != NULL) *out = false;
    return sql_arena_check(arena, error);
}

static enum status test_contains(struct sql_eval_context *context, const struct sql_datum *a,
                                 const struct sql_datum *b, bool *out, struct sql_error *error) {
    struct json *part;
    TRY(json_parse(context->arena, b->text, &part, error));
    return text_contains(context->arena, a->text, part, 0, out, error);
}

SCALAR(contains_value) { return test_contains(context, &args[0], &args[1], &out->boolean, error); }

SCALAR(contained_by) { return test_contains(context, &args[1], &args[0], &out->boolean, error); }

/* Does the text have `wanted` of the names? A key is a member's name, or a string in an array, or
 * the string itself. The names that are found become NULL. */
static enum status has_keys(struct arena *arena, struct slice text, struct sql_array names,
                            uint32_t wanted, bool *out, struct sql_error *error) {
    struct json_scan scan = json_scan_of(arena_pace(arena), text);
    if (json_kind_of(text) == JSON_STRING) scan.rest = text;
    while (wanted > 0 && json_scan_next(&scan) && pace_step(scan.pace, names.count)) {
        struct slice key = scan.is_object ? scan.name : scan.value;
        if (json_kind_of(key) != JSON_STRING) continue;
        TRY(json_scan_string(arena, key, &key, error));
        for (uint32_t i = 0; i < names.count && wanted > 0; i++) {
            if (names.elements[i].is_null || !slice_equal(names.elements[i].text, key)) continue;
            names.elements[i].is_null = true;
            wanted--;
        }
    }
    *out = wanted == 0;
    return sql_arena_check(arena, error);
}

SCALAR(exists) {
    struct sql_datum name = args[1];
    struct sql_array names = sql_array_of(SQL_TEXT, &name, 1);
    return has_keys(context->arena, args[0].text, names, 1, &out->boolean, error);
}

SCALAR(exists_any) {
    struct sql_array names;
    TRY(sql_array_open(context->arena, &args[1], &names, error));
    return has_keys(context->arena, args[0].text, names, 1, &out->boolean, error);
}

SCALAR(exists_all) {
    struct sql_array names;
    uint32_t wanted = 0;
    TRY(sql_array_open(context->arena, &args[1], &names, error));
    for (uint32_t i = 0; i < names.count; i++)
        wanted += !names.elements[i].is_null;
    return has_keys(context->arena, args[0].text, names, wanted, &out->boolean, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define T SQL_TEXT
#define I SQL_INT4
#define TA SQL_ARRAY(SQL_TEXT)
#define VARIADIC_ROW(spelled, to, function, from)                                                  \
    {                                                                                              \
        .name = (spelled), .result = (to), .arg_count = 2, .args = {from, T}, .variadic = true,    \
        .scalar = (function)                                                                       \
    }
#define BOTH(type, prefix)                                                                         \
    SCALAR_ROW("->", type, member, type, T), SCALAR_ROW("->", type, element, type, I),             \
        SCALAR_ROW("->>", T, member_text, type, T), SCALAR_ROW("->>", T, element_text, type, I),   \
        SCALAR_ROW("#>", type, path, type, TA), SCALAR_ROW("#>>", T, path_text, type, TA),         \
        SCALAR_ROW(prefix "_typeof", T, type_of, type),                                            \
        SCALAR_ROW(prefix "_array_length", I, array_length, type),                                 \
        VARIADIC_ROW(prefix "_extract_path", type, extract, type),                                 \
        VARIADIC_ROW(prefix "_extract_path_text", T, extract_text, type)

static const struct sql_function functions[] = {
    BOTH(SQL_JSON, "json"),
    BOTH(SQL_JSONB, "jsonb"),
    SCALAR_ROW("@>", SQL_BOOL, contains_value, SQL_JSONB, SQL_JSONB),
    SCALAR_ROW("<@", SQL_BOOL, contained_by, SQL_JSONB, SQL_JSONB),
    SCALAR_ROW("?", SQL_BOOL, exists, SQL_JSONB, T),
    SCALAR_ROW("?|", SQL_BOOL, exists_any, SQL_JSONB, TA),
    SCALAR_ROW("?&", SQL_BOOL, exists_all, SQL_JSONB, TA),
};

const struct sql_function_table sql_functions_json = {functions, ARRAY_LEN(functions)};
