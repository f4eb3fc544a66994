/* sql_functions_json.c - json and jsonb: their parts, and what jsonb contains. Both are texts
 * (sql_json.h), so that one function serves both. */
#include "sql_array.h"
#include "sql_json.h"
#include "sql_registry.h"

static enum status parse(struct sql_eval_context *context, const struct sql_datum *value,
                         struct json **out, struct sql_error *error) {
    return json_parse(context->arena, value->text, out, error);
}

/* ---- parts ---------------------------------------------------------------------------------- */

/* A part as a value of json, or (`as_text`) as what it stands for: then null is NULL. */
static enum status give(const struct json *part, bool as_text, struct sql_datum *out) {
    out->is_null = part == NULL || (as_text && part->kind == JSON_NULL);
    if (out->is_null) return STATUS_OK;
    out->text = as_text && part->kind == JSON_STRING ? part->text : part->source;
    return STATUS_OK;
}

/* A step of a path: a member's name, or an element's number as text. */
static const struct json *step(const struct json *node, struct slice name) {
    struct sql_datum number;
    struct sql_error ignored;
    if (node->kind != JSON_ARRAY) return json_member(node, name);
    if (sql_datum_parse(NULL, NULL, SQL_TYPED(SQL_INT4), name, &number, &ignored) != STATUS_OK)
        return NULL;
    return json_element(node, number.integer);
}

static enum status follow(struct sql_eval_context *context, const struct sql_datum *value,
                          const struct sql_datum *names, uint32_t count, bool as_text,
                          struct sql_datum *out, struct sql_error *error) {
    struct json *top;
    TRY(parse(context, value, &top, error));
    const struct json *at = top;
    for (uint32_t i = 0; i < count && at != NULL; i++)
        at = names[i].is_null ? NULL : step(at, names[i].text);
    return give(at, as_text, out);
}

/* A scalar of jsonb counts as an array of one. */
static const struct json *element_of(const struct json *top, const struct sql_datum *args) {
    bool scalar = args[0].type == SQL_JSONB && top->kind < JSON_ARRAY;
    if (scalar && (args[1].integer == 0 || args[1].integer == -1)) return top;
    return json_element(top, args[1].integer);
}

/* -> and #> and json_extract_path, and their other halves. */
#define PARTS(member, element, path, extract, as_text)                                             \
    SCALAR(member) {                                                                               \
        struct json *top;                                                                          \
        TRY(parse(context, &args[0], &top, error));                                                \
        return give(json_member(top, args[1].text), as_text, out);                                 \
    }                                                                                              \
    SCALAR(element) {                                                                              \
        struct json *top;                                                                          \
        TRY(parse(context, &args[0], &top, error));                                                \
        return give(element_of(top, args), as_text, out);                                          \
    }                                                                                              \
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
    struct json *top;
    TRY(parse(context, &args[0], &top, error));
    out->text = slice_of_string(names[top->kind]);
    return STATUS_OK;
}

SCALAR(array_length) {
    struct json *top;
    TRY(parse(context, &args[0], &top, error));
    out->integer = top->count;
    if (top->kind == JSON_ARRAY) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "cannot get array length of %s",
                         top->kind == JSON_OBJECT ? "a non-array" : "a scalar");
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

/* An array contains a scalar, too, but only at the top. */
static enum status test_contains(struct sql_eval_context *context, const struct sql_datum *a,
                                 const struct sql_datum *b, bool *out, struct sql_error *error) {
    struct json *whole, *part;
    TRY(parse(context, a, &whole, error));
    TRY(parse(context, b, &part, error));
    if (whole->kind == JSON_ARRAY && part->kind < JSON_ARRAY)
        return has_element(context->arena, whole, part, 0, out, error);
    return contains(context->arena, whole, part, 0, out, error);
}

SCALAR(contains_value) { return test_contains(context, &args[0], &args[1], &out->boolean, error); }

SCALAR(contained_by) { return test_contains(context, &args[1], &args[0], &out->boolean, error); }

/* A member's name, or a string in an array, or the string itself. */
static bool has_key(const struct json *top, struct slice name) {
    if (top->kind == JSON_STRING) return slice_equal(top->text, name);
    if (top->kind != JSON_ARRAY) return json_member(top, name) != NULL;
    for (const struct json *at = top->first; at != NULL; at = at->next) {
        if (at->kind == JSON_STRING && slice_equal(at->text, name)) return true;
    }
    return false;
}

SCALAR(exists) {
    struct json *top;
    TRY(parse(context, &args[0], &top, error));
    out->boolean = has_key(top, args[1].text);
    return STATUS_OK;
}

static enum status count_keys(struct sql_eval_context *context, const struct sql_datum *args,
                              uint32_t *there, uint32_t *missing, struct sql_error *error) {
    struct json *top;
    struct sql_array names;
    *there = *missing = 0;
    TRY(parse(context, &args[0], &top, error));
    TRY(sql_array_open(context->arena, &args[1], &names, error));
    for (uint32_t i = 0; i < names.count; i++) {
        if (!pace_step(arena_pace(context->arena), top->count + 1)) break;
        if (!names.elements[i].is_null) ++*(has_key(top, names.elements[i].text) ? there : missing);
    }
    return STATUS_OK;
}

SCALAR(exists_any) {
    uint32_t there, missing;
    TRY(count_keys(context, args, &there, &missing, error));
    out->boolean = there > 0;
    return STATUS_OK;
}

SCALAR(exists_all) {
    uint32_t there, missing;
    TRY(count_keys(context, args, &there, &missing, error));
    out->boolean = missing == 0;
    return STATUS_OK;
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
