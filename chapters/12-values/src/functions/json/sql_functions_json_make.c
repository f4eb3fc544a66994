/* sql_functions_json_make.c - from SQL's values to JSON and back.
 *
 * json is put together as text; jsonb is the canonical form of that. */
#include "json_string.h"
#include "sql_array.h"
#include "sql_json.h"
#include "sql_registry.h"

/* ---- values --------------------------------------------------------------------------------- */

static bool is_number(enum sql_type type) {
    return type == SQL_INT2 || type == SQL_INT4 || type == SQL_INT8 || type == SQL_FLOAT4 ||
           type == SQL_FLOAT8 || type == SQL_NUMERIC;
}

/* In pieces, because an escape makes six bytes of one. */
static enum status put_string(struct arena *arena, struct slice text, struct buf *out,
                              struct sql_error *error) {
    enum { PIECE_BYTES = 4096 };
    buf_append_byte(out, '"');
    for (size_t at = 0; at < text.len; at += PIECE_BYTES) {
        size_t len = text.len - at < PIECE_BYTES ? text.len - at : PIECE_BYTES;
        (void)pace_step(arena_pace(arena), len);
        TRY(sql_text_may_grow(arena, out, error));
        json_string_escape(out, slice_of(text.data + at, len));
    }
    buf_append_byte(out, '"');
    return STATUS_OK;
}

static enum status put_array(struct arena *arena, const struct sql_clock *clock,
                             const struct sql_datum *value, struct buf *out,
                             struct sql_error *error) {
    struct sql_array array;
    TRY(sql_array_open(arena, value, &array, error));
    for (uint32_t i = 0; i < array.count; i++) {
        if (i > 0) buf_append_byte(out, ',');
        sql_array_put_edges(&array, i, '[', out);
        TRY(sql_put_json(arena, clock, &array.elements[i], out, error));
        sql_array_put_edges(&array, i + 1, ']', out);
    }
    if (array.count == 0) buf_append_string(out, "[]");
    return STATUS_OK;
}

/* A timestamp as ISO 8601 has it: "2020-01-02T03:04:05+00:00". */
static void put_moment(const struct sql_datum *value, struct slice text, struct buf *out) {
    const char *era = text.len > 3 && memcmp(text.data + text.len - 3, " BC", 3) == 0 ? " BC" : "";
    text.len -= strlen(era);
    bool hours = value->type == SQL_TIMESTAMPTZ && text.len > 3 &&
                 strchr("+-", text.data[text.len - 3]) != NULL;
    const uint8_t *blank = memchr(text.data, ' ', text.len);
    size_t date = blank != NULL ? (size_t)(blank - text.data) : text.len;
    buf_printf(out, "\"%.*s", (int)date, (const char *)text.data);
    if (blank != NULL)
        buf_printf(out, "T%.*s%s", (int)(text.len - date - 1), (const char *)blank + 1,
                   hours ? ":00" : "");
    buf_printf(out, "%s\"", era);
}

enum status sql_put_json(struct arena *arena, const struct sql_clock *clock,
                         const struct sql_datum *value, struct buf *out, struct sql_error *error) {
    if (value->is_null) {
        buf_append_string(out, "null");
    } else if (value->type == SQL_BOOL) {
        buf_append_string(out, value->boolean ? "true" : "false");
    } else if (value->type == SQL_JSON || value->type == SQL_JSONB) {
        buf_append_slice(out, value->text);
    } else if (sql_type_is_array(value->type)) {
        TRY(put_array(arena, clock, value, out, error));
    } else {
        TRY(sql_check_printable(arena, value, error));
        enum status status = STATUS_OK;
        struct buf scratch = BUF_INIT;
        struct sql_clock iso = clock ? *clock : (struct sql_clock){0};
        iso.date_style = SQL_DATE_ISO;
        sql_datum_print(value, &iso, &scratch);
        struct slice text = buf_slice(&scratch);
        bool finite = text.len > 0 && text.data[text.len - 1] <= '9'; /* not NaN, not Infinity */
        if (is_number(value->type) && finite)
            buf_append_slice(out, text);
        else if (value->type == SQL_TIMESTAMP || value->type == SQL_TIMESTAMPTZ)
            put_moment(value, text, out);
        else
            status = put_string(arena, text, out, error);
        buf_deinit(&scratch);
        TRY(status);
    }
    return sql_text_may_grow(arena, out, error);
}

enum status sql_put_json_name(struct arena *arena, const struct sql_clock *clock,
                              const struct sql_datum *name, struct buf *out,
                              struct sql_error *error) {
    struct buf text = BUF_INIT;
    bool scalar =
        !sql_type_is_array(name->type) && name->type != SQL_JSON && name->type != SQL_JSONB;
    if (!scalar)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "key value must be scalar, not array, composite, or json");
    if (name->type == SQL_DATE || name->type == SQL_TIMESTAMP || name->type == SQL_TIMESTAMPTZ)
        return sql_put_json(arena, clock, name, out, error);
    if (name->type == SQL_BOOL)
        buf_append_string(&text, name->boolean ? "true" : "false");
    else
        sql_datum_print(name, clock, &text);
    enum status status = put_string(arena, buf_slice(&text), out, error);
    buf_deinit(&text);
    return status;
}

enum status sql_take_json(struct arena *arena, struct buf *text, enum status status,
                          struct sql_datum *out, struct sql_error *error) {
    struct buf canonical = BUF_INIT;
    if (status == STATUS_OK && out->type == SQL_JSONB) {
        status = json_put_canonical(arena, buf_slice(text), &canonical, error);
        buf_swap(text, &canonical);
    }
    if (status == STATUS_OK) out->text = arena_dup_slice(arena, buf_slice(text));
    buf_deinit(&canonical);
    buf_deinit(text);
    return status;
}

/* ---- functions ------------------------------------------------------------------------------ */

SCALAR(to_json) {
    struct buf text = BUF_INIT;
    enum status status = sql_put_json(context->arena, context->clock, &args[0], &text, error);
    return sql_take_json(context->arena, &text, status, out, error);
}

SCALAR(build_array) {
    struct buf text = BUF_INIT;
    enum status status = STATUS_OK;
    buf_append_byte(&text, '[');
    for (uint32_t i = 0; i < arg_count && status == STATUS_OK; i++) {
        if (i > 0) buf_append_string(&text, ", ");
        status = sql_put_json(context->arena, context->clock, &args[i], &text, error);
    }
    buf_append_byte(&text, ']');
    return sql_take_json(context->arena, &text, status, out, error);
}

/* A whole row: a value that is NULL if there is no row, then names and values by turns. */
SCALAR(row_object) {
    struct buf text = BUF_INIT;
    enum status status = STATUS_OK;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    buf_append_byte(&text, '{');
    for (uint32_t i = 1; i < arg_count && status == STATUS_OK; i++) {
        if (i > 1) buf_append_byte(&text, i % 2 == 0 ? ':' : ',');
        status = sql_put_json(context->arena, context->clock, &args[i], &text, error);
    }
    buf_append_byte(&text, '}');
    return sql_take_json(context->arena, &text, status, out, error);
}

/* names[i] : values[i], which lie `stride` apart */
static enum status put_members(struct sql_eval_context *context, const struct sql_datum *names,
                               const struct sql_datum *values, uint32_t stride, uint32_t count,
                               struct buf *out, struct sql_error *error) {
    for (uint32_t i = 0; i < count; i++) {
        const struct sql_datum *name = &names[(size_t)i * stride];
        if (name->is_null)
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "argument %u cannot be null", i * stride + 1);
        if (i > 0) buf_append_string(out, ", ");
        TRY(sql_put_json_name(context->arena, context->clock, name, out, error));
        buf_append_string(out, " : ");
        TRY(sql_put_json(context->arena, context->clock, &values[(size_t)i * stride], out, error));
    }
    return STATUS_OK;
}

static enum status make_object(struct sql_eval_context *context, const struct sql_datum *names,
                               const struct sql_datum *values, uint32_t stride, uint32_t count,
                               struct sql_datum *out, struct sql_error *error) {
    struct buf text = BUF_INIT;
    buf_append_byte(&text, '{');
    enum status status = put_members(context, names, values, stride, count, &text, error);
    buf_append_byte(&text, '}');
    return sql_take_json(context->arena, &text, status, out, error);
}

SCALAR(build_object) {
    if (arg_count % 2 == 0)
        return make_object(context, args, args + 1, 2, arg_count / 2, out, error);
    enum status status = sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                       "argument list must have even number of elements");
    sql_error_hint(error, "The arguments of %s() must consist of alternating keys and values.",
                   out->type == SQL_JSON ? "json_build_object" : "jsonb_build_object");
    return status;
}

/* Of an array with names and values by turns, or of two arrays. */
SCALAR(object_of_texts) {
    struct sql_array names, values;
    TRY(sql_array_open(context->arena, &args[0], &names, error));
    if (names.dimensions > (arg_count == 1 ? 2 : 1))
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                             "wrong number of array subscripts");
    if (names.dimensions == 2 && names.lengths[1] != 2)
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "array must have two columns");
    if (arg_count == 1) {
        if (names.count % 2 == 0)
            return make_object(context, names.elements, names.elements + 1, 2, names.count / 2, out,
                               error);
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                             "array must have even number of elements");
    }
    TRY(sql_array_open(context->arena, &args[1], &values, error));
    if (names.count != values.count || values.dimensions > 1)
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "mismatched array dimensions");
    return make_object(context, names.elements, values.elements, 1, names.count, out, error);
}

/* ---- back to SQL ---------------------------------------------------------------------------- */

enum status sql_json_to_scalar(struct sql_eval_context *context, const struct sql_datum *from,
                               struct sql_datum *out, struct sql_error *error) {
    static const char *const names[] = {"null",    "string", "numeric", "boolean",
                                        "boolean", "array",  "object"};
    struct json *top;
    TRY(json_parse(context->arena, from->text, &top, error));
    bool boolean = top->kind == JSON_TRUE || top->kind == JSON_FALSE;
    if (out->type == SQL_BOOL ? !boolean : top->kind != JSON_NUMBER)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "cannot cast jsonb %s to type %s", names[top->kind],
                             sql_type_info(out->type)->format_name);
    out->boolean = top->kind == JSON_TRUE;
    if (boolean) return STATUS_OK;
    struct sql_datum number;
    struct sql_typed type = SQL_TYPED(out->type);
    TRY(sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_NUMERIC), top->source, &number, error));
    return sql_cast_datum(context, &number, type, SQL_CAST_EXPLICIT, out, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define TA SQL_ARRAY(SQL_TEXT)
#define ANY_ROWS(spelled, type, function)                                                          \
    {.name = (spelled), .result = (type), .scalar = (function)}, {                                 \
        .name = (spelled), .result = (type), .arg_count = 1, .args = {SQL_ANY}, .variadic = true,  \
        .not_strict = true, .volatility = SQL_STABLE, .scalar = (function)                         \
    }

static const struct sql_function functions[] = {
    STABLE_ROW("to_json", SQL_JSON, to_json, SQL_ANYELEMENT),
    STABLE_ROW("to_jsonb", SQL_JSONB, to_json, SQL_ANYELEMENT),
    STABLE_ROW("array_to_json", SQL_JSON, to_json, SQL_ANYARRAY),
    {.name = "ROW",
     .result = SQL_JSON,
     .arg_count = 1,
     .args = {SQL_ANY},
     .not_strict = true,
     .volatility = SQL_STABLE,
     .scalar = row_object},
    ANY_ROWS("json_build_array", SQL_JSON, build_array),
    ANY_ROWS("jsonb_build_array", SQL_JSONB, build_array),
    ANY_ROWS("json_build_object", SQL_JSON, build_object),
    ANY_ROWS("jsonb_build_object", SQL_JSONB, build_object),
    SCALAR_ROW("json_object", SQL_JSON, object_of_texts, TA),
    SCALAR_ROW("json_object", SQL_JSON, object_of_texts, TA, TA),
    SCALAR_ROW("jsonb_object", SQL_JSONB, object_of_texts, TA),
    SCALAR_ROW("jsonb_object", SQL_JSONB, object_of_texts, TA, TA),
};

const struct sql_function_table sql_functions_json_make = {functions, ARRAY_LEN(functions)};
