/* sql_cast.c - conversions between types: PostgreSQL 15's pg_cast, and conversion through text.
 *
 * Rows without a function change the type only: integers share one representation, so widening
 * costs nothing. */
#include <math.h>

#include "sql_array.h"
#include "sql_array_internal.h"
#include "sql_datetime.h"
#include "sql_registry.h"

/* ---- numbers -------------------------------------------------------------------------------- */

static enum status narrow_integer(struct sql_eval_context *context, const struct sql_datum *from,
                                  struct sql_datum *out, struct sql_error *error) {
    (void)context;
    out->integer = from->integer;
    return sql_type_holds(out->type, from->integer) ? STATUS_OK
                                                    : sql_integer_range_error(out->type, error);
}

/* OIDs above 2^31 are negative as integers, and come back from there. */
static enum status wrap_integer(struct sql_eval_context *context, const struct sql_datum *from,
                                struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    uint32_t bits = (uint32_t)from->integer;
    out->integer = out->type == SQL_INT4 ? (int64_t)(int32_t)bits : (int64_t)bits;
    return STATUS_OK;
}

static enum status integer_to_float(struct sql_eval_context *context, const struct sql_datum *from,
                                    struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    out->float8 = out->type == SQL_FLOAT4 ? (double)(float)from->integer : (double)from->integer;
    return STATUS_OK;
}

static enum status integer_to_numeric(struct sql_eval_context *context,
                                      const struct sql_datum *from, struct sql_datum *out,
                                      struct sql_error *error) {
    (void)error;
    out->numeric = numeric_from_int64(context->arena, from->integer);
    return STATUS_OK;
}

static enum status float_to_integer(struct sql_eval_context *context, const struct sql_datum *from,
                                    struct sql_datum *out, struct sql_error *error) {
    (void)context;
    int64_t low, high;
    sql_integer_range(out->type, &low, &high);
    double rounded = rint(from->float8); /* halves to even */
    /* (double)high + 1 is exact for all three widths; (double)INT64_MAX is that already. */
    bool inside =
        rounded >= (double)low && (high == INT64_MAX ? rounded < 0x1p63 : rounded <= (double)high);
    if (!inside) return sql_integer_range_error(out->type, error);
    out->integer = (int64_t)rounded;
    return STATUS_OK;
}

static enum status float_to_single(struct sql_eval_context *context, const struct sql_datum *from,
                                   struct sql_datum *out, struct sql_error *error) {
    (void)context;
    out->float8 = (double)(float)from->float8;
    bool overflow = isinf(out->float8) && !isinf(from->float8);
    if (!overflow && (out->float8 != 0 || from->float8 == 0)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "value out of range: %s",
                         overflow ? "overflow" : "underflow");
}

static enum status float_to_numeric(struct sql_eval_context *context, const struct sql_datum *from,
                                    struct sql_datum *out, struct sql_error *error) {
    if (from->type == SQL_FLOAT4 && isfinite(from->float8)) { /* it has six digits */
        const char *digits = arena_printf(context->arena, "%.6g", from->float8);
        return sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_NUMERIC),
                               slice_of_string(digits), out, error);
    }
    out->numeric = numeric_from_double(context->arena, from->float8);
    return STATUS_OK;
}

static enum status numeric_to_integer(struct sql_eval_context *context,
                                      const struct sql_datum *from, struct sql_datum *out,
                                      struct sql_error *error) {
    if (numeric_is_special(&from->numeric)) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "cannot convert %s to %s",
                             numeric_is_nan(&from->numeric) ? "NaN" : "infinity",
                             sql_type_info(out->type)->format_name);
    }
    struct sql_datum wide = {.type = SQL_INT8};
    if (numeric_to_int64(&from->numeric, &wide.integer) != STATUS_OK) {
        return sql_integer_range_error(out->type, error);
    }
    return narrow_integer(context, &wide, out, error);
}

static enum status numeric_to_float(struct sql_eval_context *context, const struct sql_datum *from,
                                    struct sql_datum *out, struct sql_error *error) {
    (void)context;
    bool inside = numeric_to_double(&from->numeric, &out->float8) == STATUS_OK;
    if (inside && out->type == SQL_FLOAT4) {
        double wide = out->float8;
        out->float8 = (double)(float)wide;
        inside = (!isinf(out->float8) || isinf(wide)) && (out->float8 != 0 || wide == 0);
    }
    if (inside) return STATUS_OK;
    struct buf text = BUF_INIT;
    sql_datum_print(from, NULL, &text);
    enum status status = sql_error_set(
        error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "\"%.*s\" is out of range for type %s",
        (int)text.len, (const char *)text.data, sql_type_info(out->type)->format_name);
    buf_deinit(&text);
    return status;
}

static enum status integer_to_bool(struct sql_eval_context *context, const struct sql_datum *from,
                                   struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    out->boolean = from->integer != 0;
    return STATUS_OK;
}

static enum status bool_to_integer(struct sql_eval_context *context, const struct sql_datum *from,
                                   struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    out->integer = from->boolean;
    return STATUS_OK;
}

/* ---- through text --------------------------------------------------------------------------- */

static enum status bool_to_text(struct sql_eval_context *context, const struct sql_datum *from,
                                struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    out->text = from->boolean ? SLICE_LITERAL("true") : SLICE_LITERAL("false");
    return STATUS_OK;
}

/* What an OID stands for; the number itself where there is no such object. */
static enum status name_object(struct sql_eval_context *context, const struct sql_datum *from,
                               struct sql_datum *out, struct sql_error *error) {
    out->text = SLICE_LITERAL("-");
    if (from->integer == 0) return STATUS_OK;
    return sql_object_ask(context->objects, SQL_ASK_NAME, from, 1, context->arena, out, error);
}

enum status sql_check_printable(const struct arena *arena, const struct sql_datum *value,
                                struct sql_error *error) {
    enum { TSQUERY_GROWTH = 8 }; /* its nodes are decoded */
    if (value->type == SQL_ARRAY(SQL_NUMERIC))
        return sql_budget_check(arena->budget, sql_array_digits(value), error);
    if (value->type == SQL_TSQUERY)
        return sql_budget_check(arena->budget, TSQUERY_GROWTH * (uint64_t)value->text.len, error);
    return STATUS_OK;
}

/* An array of OIDs keeps its numbers. A new expression casts it to text[] first. */
static enum status print_value(struct sql_eval_context *context, const struct sql_datum *from,
                               struct sql_datum *out, struct sql_error *error) {
    if (sql_type_is_object(from->type)) {
        TRY(name_object(context, from, out, error));
        if (!out->is_null) return STATUS_OK;
        out->is_null = false;
    }
    TRY(sql_check_printable(context->arena, from, error));
    struct buf text = BUF_INIT;
    sql_datum_print(from, context->clock, &text);
    enum status status = sql_text_result(context, buf_slice(&text), out, error);
    buf_deinit(&text);
    return status;
}

/* Replaces an array of regclass, or of its kin, by that of the names. */
static enum status name_elements(struct sql_eval_context *context, struct sql_datum *value,
                                 struct sql_error *error) {
    if (!sql_type_is_array(value->type) || !sql_type_has_names(value->type) || !context->objects)
        return STATUS_OK;
    return sql_cast_datum(context, value, SQL_TYPED(SQL_ARRAY(SQL_TEXT)), SQL_CAST_EXPLICIT, value,
                          error);
}

enum status sql_print_to_text(struct sql_eval_context *context, const struct sql_datum *from,
                              struct sql_datum *out, struct sql_error *error) {
    struct sql_datum value = *from;
    TRY(name_elements(context, &value, error));
    return print_value(context, &value, out, error);
}

/* 'stone', or '16384' as it is shown where there is no such table. */
static enum status find_object(struct sql_eval_context *context, const struct sql_datum *from,
                               struct sql_datum *out, struct sql_error *error) {
    out->integer = 0;
    if (slice_equal(from->text, SLICE_LITERAL("-"))) return STATUS_OK;
    if (from->text.len > 0 && from->text.data[0] >= '0' && from->text.data[0] <= '9') {
        struct sql_datum number;
        TRY(sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_OID), from->text, &number, error));
        out->integer = number.integer;
        return STATUS_OK;
    }
    struct sql_datum args[] = {
        *from, sql_datum_bool(context->clock && context->clock->reads_stored_literal)};
    return sql_object_ask(context->objects, SQL_ASK_OID, args, ARRAY_LEN(args), context->arena, out,
                          error);
}

/* More than any number needs, and little enough to be read at one go. */
enum { PARSED_MAX_BYTES = 1 << 20 };

static enum status parse_from_text(struct sql_eval_context *context, const struct sql_datum *from,
                                   struct sql_datum *out, struct sql_error *error) {
    if (sql_type_is_object(out->type)) return find_object(context, from, out, error);
    if (sql_type_has_names(out->type)) {
        struct sql_datum names;
        TRY(sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_ARRAY(SQL_TEXT)), from->text,
                            &names, error));
        return sql_cast_datum(context, &names, SQL_TYPED(out->type), SQL_CAST_EXPLICIT, out, error);
    }
    if (from->text.len > PARSED_MAX_BYTES && sql_type_storage(out->type) != SQL_STORE_BYTES)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a text of %zu bytes is too long for type %s", from->text.len,
                             sql_type_info(out->type)->format_name);
    return sql_datum_parse(context->arena, context->clock, SQL_TYPED(out->type), from->text, out,
                           error);
}

static const struct sql_cast *find_any(enum sql_type from, enum sql_type to);

static enum status cast_elements(struct sql_eval_context *context, const struct sql_datum *from,
                                 struct sql_datum *out, struct sql_error *error) {
    struct sql_array array;
    TRY(sql_array_open(context->arena, from, &array, error));
    enum sql_type to = sql_type_element(out->type);
    const struct sql_cast *cast = find_any(array.element, to);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element = array.elements[i];
        array.elements[i].type = to;
        if (element.is_null) continue;
        TRY(cast->function(context, &element, &array.elements[i], error));
    }
    array.element = to;
    return sql_array_close(context->arena, &array, out, error);
}

/* Those of char(n) end with the type. */
static enum status without_blanks(struct sql_eval_context *context, const struct sql_datum *from,
                                  struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    out->text = sql_text_fit(out->type, sql_text_without_blanks(from->text));
    return STATUS_OK;
}

static enum status fit_text(struct sql_eval_context *context, const struct sql_datum *from,
                            struct sql_datum *out, struct sql_error *error) {
    (void)context;
    (void)error;
    out->text = sql_text_fit(out->type, from->text);
    return STATUS_OK;
}

static enum status print_to_fit(struct sql_eval_context *context, const struct sql_datum *from,
                                struct sql_datum *out, struct sql_error *error) {
    TRY(print_value(context, from, out, error));
    return fit_text(context, out, out, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define IMPLICIT SQL_CAST_IMPLICIT
#define ASSIGNMENT SQL_CAST_ASSIGNMENT
#define EXPLICIT SQL_CAST_EXPLICIT

#define OID_CASTS(oid)                                                                             \
    {SQL_INT2, oid, IMPLICIT, wrap_integer}, {SQL_INT4, oid, IMPLICIT, wrap_integer},              \
        {SQL_INT8, oid, IMPLICIT, narrow_integer}, {oid, SQL_INT4, ASSIGNMENT, wrap_integer}, {    \
        oid, SQL_INT8, ASSIGNMENT, NULL                                                            \
    }
#define OBJECT_CASTS(type)                                                                         \
    OID_CASTS(type), {type, SQL_OID, IMPLICIT, NULL}, { SQL_OID, type, IMPLICIT, NULL }

static const struct sql_cast casts[] = {
    {SQL_INT2, SQL_INT4, IMPLICIT, NULL},
    {SQL_INT2, SQL_INT8, IMPLICIT, NULL},
    {SQL_INT2, SQL_FLOAT8, IMPLICIT, integer_to_float},
    {SQL_INT2, SQL_NUMERIC, IMPLICIT, integer_to_numeric},
    {SQL_INT4, SQL_INT2, ASSIGNMENT, narrow_integer},
    {SQL_INT4, SQL_INT8, IMPLICIT, NULL},
    {SQL_INT4, SQL_FLOAT8, IMPLICIT, integer_to_float},
    {SQL_INT4, SQL_NUMERIC, IMPLICIT, integer_to_numeric},
    {SQL_INT4, SQL_BOOL, EXPLICIT, integer_to_bool},
    {SQL_INT8, SQL_INT2, ASSIGNMENT, narrow_integer},
    {SQL_INT8, SQL_INT4, ASSIGNMENT, narrow_integer},
    {SQL_INT8, SQL_FLOAT8, IMPLICIT, integer_to_float},
    {SQL_INT8, SQL_NUMERIC, IMPLICIT, integer_to_numeric},
    {SQL_FLOAT8, SQL_INT2, ASSIGNMENT, float_to_integer},
    {SQL_FLOAT8, SQL_INT4, ASSIGNMENT, float_to_integer},
    {SQL_FLOAT8, SQL_INT8, ASSIGNMENT, float_to_integer},
    {SQL_FLOAT8, SQL_NUMERIC, ASSIGNMENT, float_to_numeric},
    {SQL_NUMERIC, SQL_INT2, ASSIGNMENT, numeric_to_integer},
    {SQL_NUMERIC, SQL_INT4, ASSIGNMENT, numeric_to_integer},
    {SQL_NUMERIC, SQL_INT8, ASSIGNMENT, numeric_to_integer},
    {SQL_NUMERIC, SQL_FLOAT8, IMPLICIT, numeric_to_float},
    {SQL_INT2, SQL_FLOAT4, IMPLICIT, integer_to_float},
    {SQL_INT4, SQL_FLOAT4, IMPLICIT, integer_to_float},
    {SQL_INT8, SQL_FLOAT4, IMPLICIT, integer_to_float},
    {SQL_NUMERIC, SQL_FLOAT4, IMPLICIT, numeric_to_float},
    {SQL_FLOAT4, SQL_FLOAT8, IMPLICIT, NULL},
    {SQL_FLOAT8, SQL_FLOAT4, ASSIGNMENT, float_to_single},
    {SQL_FLOAT4, SQL_INT2, ASSIGNMENT, float_to_integer},
    {SQL_FLOAT4, SQL_INT4, ASSIGNMENT, float_to_integer},
    {SQL_FLOAT4, SQL_INT8, ASSIGNMENT, float_to_integer},
    {SQL_FLOAT4, SQL_NUMERIC, ASSIGNMENT, float_to_numeric},
    {SQL_BOOL, SQL_INT4, EXPLICIT, bool_to_integer},
    {SQL_BOOL, SQL_TEXT, ASSIGNMENT, bool_to_text},
    {SQL_BOOL, SQL_VARCHAR, ASSIGNMENT, bool_to_text},
    {SQL_BOOL, SQL_BPCHAR, ASSIGNMENT, bool_to_text},
    {SQL_BPCHAR, SQL_TEXT, IMPLICIT, without_blanks},
    {SQL_BPCHAR, SQL_VARCHAR, IMPLICIT, without_blanks},
    {SQL_BPCHAR, SQL_NAME, IMPLICIT, without_blanks},
    /* Not without a function: the text stays, but its order and its key are others. */
    {SQL_TEXT, SQL_BPCHAR, IMPLICIT, fit_text},
    {SQL_VARCHAR, SQL_BPCHAR, IMPLICIT, fit_text},
    {SQL_JSON, SQL_JSONB, ASSIGNMENT, parse_from_text},
    {SQL_JSONB, SQL_BOOL, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_INT2, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_INT4, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_INT8, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_FLOAT4, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_FLOAT8, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_NUMERIC, EXPLICIT, sql_json_to_scalar},
    {SQL_JSONB, SQL_JSON, ASSIGNMENT, NULL},
    {SQL_DATE, SQL_TIMESTAMP, IMPLICIT, sql_date_convert},
    {SQL_DATE, SQL_TIMESTAMPTZ, IMPLICIT, sql_date_convert},
    {SQL_TIMESTAMP, SQL_TIMESTAMPTZ, IMPLICIT, sql_date_convert},
    {SQL_TIMESTAMP, SQL_DATE, ASSIGNMENT, sql_date_convert},
    {SQL_TIMESTAMP, SQL_TIME, ASSIGNMENT, sql_date_convert},
    {SQL_TIMESTAMPTZ, SQL_TIMESTAMP, ASSIGNMENT, sql_date_convert},
    {SQL_TIMESTAMPTZ, SQL_DATE, ASSIGNMENT, sql_date_convert},
    {SQL_TIMESTAMPTZ, SQL_TIME, ASSIGNMENT, sql_date_convert},
    {SQL_TIME, SQL_INTERVAL, IMPLICIT, sql_time_to_interval},
    {SQL_INTERVAL, SQL_TIME, ASSIGNMENT, sql_interval_to_time},
    {SQL_TEXT, SQL_VARCHAR, IMPLICIT, NULL},
    {SQL_VARCHAR, SQL_TEXT, IMPLICIT, NULL},
    {SQL_NAME, SQL_TEXT, IMPLICIT, NULL},
    {SQL_NAME, SQL_VARCHAR, ASSIGNMENT, NULL},
    {SQL_TEXT, SQL_NAME, IMPLICIT, fit_text},
    {SQL_VARCHAR, SQL_NAME, IMPLICIT, fit_text},
    {SQL_CHAR, SQL_TEXT, IMPLICIT, NULL},
    {SQL_CHAR, SQL_VARCHAR, ASSIGNMENT, NULL},
    {SQL_TEXT, SQL_CHAR, ASSIGNMENT, fit_text},
    {SQL_VARCHAR, SQL_CHAR, ASSIGNMENT, fit_text},
    {SQL_BPCHAR, SQL_CHAR, ASSIGNMENT, fit_text},
    {SQL_NODE_TREE, SQL_TEXT, IMPLICIT, NULL},
    {SQL_TEXT, SQL_REGCLASS, IMPLICIT, find_object},
    {SQL_VARCHAR, SQL_REGCLASS, IMPLICIT, find_object},
    OID_CASTS(SQL_OID),
    OBJECT_CASTS(SQL_REGCLASS),
    OBJECT_CASTS(SQL_REGTYPE),
    OBJECT_CASTS(SQL_REGPROC),
    OBJECT_CASTS(SQL_REGNAMESPACE),
    OBJECT_CASTS(SQL_REGROLE),
    {SQL_BIT, SQL_VARBIT, IMPLICIT, NULL},
    {SQL_VARBIT, SQL_BIT, IMPLICIT, NULL},
    {SQL_BIT, SQL_INT4, EXPLICIT, sql_bits_to_integer},
    {SQL_BIT, SQL_INT8, EXPLICIT, sql_bits_to_integer},
    {SQL_CIDR, SQL_INET, IMPLICIT, NULL},
    {SQL_INET, SQL_CIDR, ASSIGNMENT, sql_inet_to_cidr},
    {SQL_INET, SQL_TEXT, ASSIGNMENT, sql_inet_to_text},
    {SQL_INET, SQL_VARCHAR, ASSIGNMENT, sql_inet_to_text},
    {SQL_INET, SQL_BPCHAR, ASSIGNMENT, sql_inet_to_text},
};

/* Every other type prints into a string type by assignment, and is parsed from one explicitly. */
static const struct sql_cast to_text = {SQL_ANY, SQL_TEXT, ASSIGNMENT, print_to_fit};
static const struct sql_cast from_text = {SQL_TEXT, SQL_ANY, EXPLICIT, parse_from_text};

#undef IMPLICIT
#undef ASSIGNMENT
#undef EXPLICIT

/* Arrays are cast where their elements are. */
static const struct sql_cast *find_array_cast(enum sql_type from, enum sql_type to) {
    static const struct sql_cast relabelled[] = {
        {SQL_ANYARRAY, SQL_ANYARRAY, SQL_CAST_IMPLICIT, NULL},
        {SQL_ANYARRAY, SQL_ANYARRAY, SQL_CAST_ASSIGNMENT, NULL},
        {SQL_ANYARRAY, SQL_ANYARRAY, SQL_CAST_EXPLICIT, NULL}};
    static const struct sql_cast converted[] = {
        {SQL_ANYARRAY, SQL_ANYARRAY, SQL_CAST_IMPLICIT, cast_elements},
        {SQL_ANYARRAY, SQL_ANYARRAY, SQL_CAST_ASSIGNMENT, cast_elements},
        {SQL_ANYARRAY, SQL_ANYARRAY, SQL_CAST_EXPLICIT, cast_elements}};
    bool same = from != to && sql_type_element(from) == sql_type_element(to);
    if (same) return &relabelled[SQL_CAST_IMPLICIT]; /* int2vector to int2[] */
    const struct sql_cast *element = find_any(sql_type_element(from), sql_type_element(to));
    if (element == NULL) return NULL;
    return element->function == NULL ? &relabelled[element->context] : &converted[element->context];
}

static const struct sql_cast *find_any(enum sql_type from, enum sql_type to) {
    if (sql_type_is_array(from) && sql_type_is_array(to)) return find_array_cast(from, to);
    for (size_t i = 0; i < ARRAY_LEN(casts); i++) {
        if (casts[i].from == from && casts[i].to == to) return &casts[i];
    }
    return from == to || from == SQL_UNKNOWN || to == SQL_UNKNOWN ? NULL
           : sql_type_is_string(to)                               ? &to_text
           : sql_type_is_string(from)                             ? &from_text
                                                                  : NULL;
}

const struct sql_cast *sql_find_cast(enum sql_type from, enum sql_type to,
                                     enum sql_cast_context context) {
    const struct sql_cast *cast = find_any(from, to);
    return cast != NULL && cast->context <= context ? cast : NULL;
}

bool sql_cast_needs_clock(enum sql_type from, enum sql_type to) {
    if (sql_type_is_array(from) && sql_type_is_array(to))
        return sql_cast_needs_clock(sql_type_element(from), sql_type_element(to));
    if (sql_type_is_array(to)) to = sql_type_element(to);
    if (sql_type_is_array(from)) from = sql_type_element(from);
    bool reads_date = sql_type_is_string(from) && sql_type_info(to)->category == 'D';
    return from != to && (reads_date || from == SQL_TIMESTAMPTZ || to == SQL_TIMESTAMPTZ);
}
const struct sql_cast *sql_cast_at(size_t i) { return i < ARRAY_LEN(casts) ? &casts[i] : NULL; }

bool sql_can_cast(enum sql_type from, enum sql_type to, enum sql_cast_context context) {
    if (from == to || from == SQL_UNKNOWN || sql_type_is_pseudo(to)) return true;
    return sql_find_cast(from, to, context) != NULL;
}

enum status sql_cast_to_enum(struct sql_eval_context *context, const struct sql_enum *enumeration,
                             enum sql_type to, struct sql_datum *value, struct sql_error *error) {
    TRY(sql_cast_datum(context, value, sql_enum_input_type(SQL_TYPED(to)), SQL_CAST_EXPLICIT, value,
                       error));
    return sql_enum_convert(context->arena, enumeration, value, error);
}

enum status sql_cast_datum(struct sql_eval_context *context, const struct sql_datum *from,
                           struct sql_typed to, enum sql_cast_context cast_context,
                           struct sql_datum *out, struct sql_error *error) {
    const struct sql_cast *cast = NULL;
    if (from->type != to.type && from->type != SQL_UNKNOWN) {
        cast = sql_find_cast(from->type, to.type, cast_context);
        if (cast == NULL) {
            return sql_error_set(error, SQLSTATE_CANNOT_COERCE, "cannot cast type %s to %s",
                                 sql_type_info(from->type)->format_name,
                                 sql_type_info(to.type)->format_name);
        }
    }
    struct sql_datum source = *from;
    *out = source;
    out->type = to.type;
    if (source.is_null) return STATUS_OK;
    if (source.type == SQL_UNKNOWN && sql_type_has_names(to.type)) {
        TRY(parse_from_text(context, &source, out, error));
    } else if (source.type == SQL_UNKNOWN && to.type != SQL_UNKNOWN) {
        struct sql_typed type = {to.type, to.type == SQL_INTERVAL ? to.typmod : -1};
        TRY(sql_datum_parse(context->arena, context->clock, type, source.text, out, error));
    } else if (cast != NULL && cast->function != NULL) {
        if (cast == &to_text) TRY(name_elements(context, &source, error));
        TRY(cast->function(context, &source, out, error));
    }
    bool explicit_cast = cast_context == SQL_CAST_EXPLICIT;
    return sql_datum_apply_typmod(context->arena, to.typmod, explicit_cast, out, error);
}
