/* sql_functions_array.c - operators and functions on arrays.
 *
 * Most open their arrays, work on the elements, and close a result. Constructs with a syntax of
 * their own have names here that no call can spell without quotes: ARRAY, [] and [:]. */
#include "row_codec.h"
#include "sql_array_internal.h"
#include "sql_registry.h"

/* Of a strict function: never NULL. */
static enum status open(struct sql_eval_context *context, const struct sql_datum *datum,
                        struct sql_array *out, struct sql_error *error) {
    return sql_array_open(context->arena, datum, out, error);
}

static enum status close(struct sql_eval_context *context, const struct sql_array *array,
                         struct sql_datum *out, struct sql_error *error) {
    return sql_array_close(context->arena, array, out, error);
}

/* As IS NOT DISTINCT FROM. */
static bool same(const struct sql_eval_context *context, const struct sql_datum *a,
                 const struct sql_datum *b) {
    pace_give_way(arena_pace(context->arena), 10);
    if (a->is_null || b->is_null) return a->is_null && b->is_null;
    return sql_datum_compare(a, b) == 0;
}

static enum status one_dimension(const struct sql_array *array, const char *what,
                                 struct sql_error *error) {
    if (array->dimensions <= 1) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "%s elements %s multidimensional arrays is not supported", what,
                         what[0] == 'r' ? "from" : "in");
}

/* ---- making arrays --------------------------------------------------------------------------- */

static enum status mismatch(const char *message, const char *detail, struct sql_error *error) {
    enum status status = sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "%s", message);
    if (detail != NULL) sql_error_detail(error, "%s", detail);
    return status;
}

/* ARRAY[...] */
SCALAR(make_array) {
    if (arg_count > 0 && sql_type_is_array(args[0].type))
        return sql_array_nest(
            context->arena, args, arg_count,
            "multidimensional arrays must have array expressions with matching dimensions", out,
            error);
    struct sql_datum *elements = (struct sql_datum *)(uintptr_t)args;
    struct sql_array array = sql_array_of(sql_type_element(out->type), elements, arg_count);
    return close(context, &array, out, error);
}

/* The lengths or the lower bounds for array_fill. */
static enum status open_bounds(struct sql_eval_context *context, const struct sql_datum *datum,
                               struct sql_array *out, struct sql_error *error) {
    if (datum->is_null)
        return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "dimension array or low bound array cannot be null");
    TRY(open(context, datum, out, error));
    if (out->dimensions > 1)
        return mismatch("wrong number of array subscripts",
                        "Dimension array must be one dimensional.", error);
    for (uint32_t d = 0; d < out->count; d++) {
        if (out->elements[d].is_null)
            return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                                 "dimension values cannot be null");
    }
    if (out->count <= SQL_ARRAY_DIMENSIONS_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "number of array dimensions (%u) exceeds the maximum allowed (%d)",
                         out->count, SQL_ARRAY_DIMENSIONS_MAX);
}

/* array_fill(value, lengths [, lower bounds]) */
SCALAR(fill) {
    enum { ELEMENTS_MAX = (1 << 27) - 1 }; /* as in PostgreSQL */
    struct sql_array lengths = {0}, first = {0}, array = {.element = sql_type_element(out->type)};
    TRY(open_bounds(context, &args[1], &lengths, error));
    if (arg_count > 2) TRY(open_bounds(context, &args[2], &first, error));
    if (arg_count > 2 && first.count != lengths.count)
        return mismatch("wrong number of array subscripts",
                        "Low bound array has different size than dimensions array.", error);
    array.count = lengths.count > 0;
    for (uint32_t d = 0; d < lengths.count; d++) {
        int64_t length = lengths.elements[d].integer;
        if (length < 0 || length * array.count > ELEMENTS_MAX)
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "array size exceeds the maximum allowed (%d)", ELEMENTS_MAX);
        array.lengths[d] = (uint32_t)length;
        array.first[d] = d < first.count ? (int32_t)first.elements[d].integer : 1;
        array.count *= array.lengths[d];
    }
    array.dimensions = array.count > 0 ? lengths.count : 0;
    TRY(sql_budget_check(context->arena->budget, array.count * sizeof(struct sql_datum), error));
    array.elements = arena_alloc(context->arena, (array.count + 1) * sizeof(struct sql_datum));
    for (uint32_t i = 0; i < array.count; i++) {
        pace_give_way(arena_pace(context->arena), 10);
        array.elements[i] = args[0];
    }
    return close(context, &array, out, error);
}

/* Not strict: what is NULL adds nothing. */
SCALAR(concatenate) {
    struct sql_array left, right;
    if (args[0].is_null || args[1].is_null) {
        *out = args[args[0].is_null];
        return STATUS_OK;
    }
    (void)sql_array_read(&args[0], &left);
    (void)sql_array_read(&args[1], &right);
    if (left.count == 0 || right.count == 0) {
        *out = args[left.count == 0];
        return STATUS_OK;
    }
    uint32_t dimensions = left.dimensions > right.dimensions ? left.dimensions : right.dimensions;
    uint32_t a = dimensions - left.dimensions, b = dimensions - right.dimensions;
    const char *message = "cannot concatenate incompatible arrays";
    uint32_t inner = (dimensions - 1) * sizeof *left.lengths;
    if (a > 1 || b > 1 || memcmp(left.lengths + 1 - a, right.lengths + 1 - b, inner) != 0)
        return mismatch(message,
                        a == b ? "Arrays with differing element dimensions are not compatible for "
                                 "concatenation."
                               : "Arrays with differing dimensions are not compatible for "
                                 "concatenation.",
                        error);
    struct sql_array whole = b >= a ? left : right; /* the one with more dimensions, or the left */
    whole.lengths[0] = (a > 0 ? 1 : left.lengths[0]) + (b > 0 ? 1 : right.lengths[0]);
    return sql_array_join(context->arena, &whole, &args[0], &args[1], out, error);
}

static enum status add(struct sql_eval_context *context, const struct sql_datum *array,
                       const struct sql_datum *element, bool behind, struct sql_datum *out,
                       struct sql_error *error) {
    struct sql_datum copy = *element;
    struct sql_array old = {0}, one = sql_array_of(sql_type_element(out->type), &copy, 1);
    if (array->is_null) return close(context, &one, out, error);
    (void)sql_array_read(array, &old);
    if (old.dimensions > 1)
        return sql_error_set(error, "22000", "argument must be empty or one-dimensional array");
    struct sql_datum added;
    TRY(close(context, &one, &added, error));
    struct sql_array whole = sql_array_of(one.element, NULL, old.count + 1);
    if (old.count > 0) whole.first[0] = old.first[0];
    return sql_array_join(context->arena, &whole, behind ? array : &added, behind ? &added : array,
                          out, error);
}

SCALAR(append) { return add(context, &args[0], &args[1], true, out, error); }
SCALAR(prepend) { return add(context, &args[1], &args[0], false, out, error); }

/* ---- elements -------------------------------------------------------------------------------- */

SCALAR(remove_element) {
    struct sql_array array;
    uint32_t kept = 0;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    TRY(open(context, &args[0], &array, error));
    TRY(one_dimension(&array, "removing", error));
    for (uint32_t i = 0; i < array.count; i++) {
        if (!same(context, &array.elements[i], &args[1]))
            array.elements[kept++] = array.elements[i];
    }
    array.count = array.lengths[0] = kept;
    array.dimensions = kept > 0;
    return close(context, &array, out, error);
}

SCALAR(replace_element) {
    struct sql_array array;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    TRY(open(context, &args[0], &array, error));
    for (uint32_t i = 0; i < array.count; i++) {
        if (same(context, &array.elements[i], &args[1])) array.elements[i] = args[2];
    }
    return close(context, &array, out, error);
}

/* array_position(array, element [, from]) */
SCALAR(position) {
    struct sql_array array;
    out->is_null = true;
    if (args[0].is_null) return STATUS_OK;
    if (arg_count > 2 && args[2].is_null)
        return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "initial position must not be null");
    TRY(open(context, &args[0], &array, error));
    TRY(one_dimension(&array, "searching for", error));
    for (uint32_t i = 0; i < array.count && out->is_null; i++) {
        int64_t number = (int64_t)array.first[0] + i;
        if (arg_count > 2 && number < args[2].integer) continue;
        out->is_null = !same(context, &array.elements[i], &args[1]);
        out->integer = number;
    }
    return STATUS_OK;
}

SCALAR(positions) {
    struct sql_array array;
    uint32_t count = 0;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    TRY(open(context, &args[0], &array, error));
    TRY(one_dimension(&array, "searching for", error));
    for (uint32_t i = 0; i < array.count; i++) {
        if (same(context, &array.elements[i], &args[1])) /* its place is free by now */
            array.elements[count++] = sql_datum_int(SQL_INT4, (int64_t)array.first[0] + i);
    }
    struct sql_array found = sql_array_of(SQL_INT4, array.elements, count);
    return close(context, &found, out, error);
}

static bool contains(const struct sql_eval_context *context, const struct sql_array *array,
                     const struct sql_datum *element) {
    for (uint32_t i = 0; i < array->count && !element->is_null; i++) {
        if (!array->elements[i].is_null && same(context, &array->elements[i], element)) return true;
    }
    return false;
}

/* Of the elements of `b`: how many are in `a`, how many are not. */
static enum status count_common(struct sql_eval_context *context, const struct sql_datum *a,
                                const struct sql_datum *b, uint32_t *common, uint32_t *others,
                                struct sql_error *error) {
    struct sql_array left, right;
    TRY(open(context, a, &left, error));
    TRY(open(context, b, &right, error));
    *common = *others = 0;
    for (uint32_t i = 0; i < right.count; i++) {
        if (!pace_step(arena_pace(context->arena), left.count)) break;
        ++*(contains(context, &left, &right.elements[i]) ? common : others);
    }
    return STATUS_OK;
}

#define COMMON(name, a, b, test)                                                                   \
    SCALAR(name) {                                                                                 \
        uint32_t common, others;                                                                   \
        TRY(count_common(context, &args[a], &args[b], &common, &others, error));                   \
        out->boolean = test;                                                                       \
        (void)common, (void)others;                                                                \
        return STATUS_OK;                                                                          \
    }

COMMON(contains_all, 0, 1, others == 0)
COMMON(contained_by, 1, 0, others == 0)
COMMON(overlaps, 0, 1, common > 0)

/* ---- shape ----------------------------------------------------------------------------------- */

SCALAR(cardinality) {
    struct sql_array array;
    (void)sql_array_read(&args[0], &array);
    out->integer = array.count;
    return STATUS_OK;
}

SCALAR(dimensions) {
    struct sql_array array;
    (void)sql_array_read(&args[0], &array);
    out->is_null = array.dimensions == 0;
    out->integer = array.dimensions;
    return STATUS_OK;
}

/* Of one dimension: NULL if there is none of that number. */
#define DIMENSION(name, value)                                                                     \
    SCALAR(name) {                                                                                 \
        struct sql_array array;                                                                    \
        (void)sql_array_read(&args[0], &array);                                                    \
        int64_t d = args[1].integer - 1;                                                           \
        out->is_null = d < 0 || d >= array.dimensions;                                             \
        if (!out->is_null) out->integer = value;                                                   \
        return STATUS_OK;                                                                          \
    }

DIMENSION(length, array.lengths[d])
DIMENSION(lower, array.first[d])
DIMENSION(upper, (int64_t)array.first[d] + array.lengths[d] - 1)

SCALAR(show_dimensions) {
    struct sql_array array;
    struct buf text = BUF_INIT;
    (void)sql_array_read(&args[0], &array);
    out->is_null = array.dimensions == 0;
    for (uint32_t d = 0; d < array.dimensions; d++)
        buf_printf(&text, "[%d:%lld]", array.first[d],
                   (long long)array.first[d] + array.lengths[d] - 1);
    return sql_text_take(context, &text, STATUS_OK, out, error);
}

/* ---- subscripts ------------------------------------------------------------------------------ */

/* a[i][j]: NULL outside the array, and with other than all of its dimensions. */
SCALAR(subscript) {
    struct sql_array array;
    struct reader reader = sql_array_read(&args[0], &array);
    uint64_t index = 0;
    out->is_null = arg_count - 1 != array.dimensions;
    for (uint32_t d = 0; d < array.dimensions && !out->is_null; d++) {
        int64_t i = args[d + 1].integer - array.first[d];
        out->is_null = i < 0 || i >= array.lengths[d];
        index = index * array.lengths[d] + (uint64_t)i;
    }
    if (out->is_null) return STATUS_OK;
    pace_give_way(arena_pace(context->arena), index);
    sql_array_skip(&reader, array.element, index);
    *out = row_element_get(&reader, array.element, context->arena);
    return STATUS_OK;
}

/* a[2:3][1:1]: from and to of each dimension; the bounds are cut to the array's. */
SCALAR(slice) {
    struct sql_array array;
    TRY(open(context, &args[0], &array, error));
    struct sql_array part = array;
    uint32_t given = (arg_count - 1) / 2;
    uint64_t skipped[SQL_ARRAY_DIMENSIONS_MAX] = {0};
    part.count = given <= array.dimensions && array.count > 0;
    for (uint32_t d = 0; d < array.dimensions && part.count > 0; d++) {
        int64_t low = d < given ? args[2 * d + 1].integer - array.first[d] : 0;
        int64_t high = d < given ? args[2 * d + 2].integer - array.first[d] : INT32_MAX;
        if (low < 0) low = 0;
        if (high >= array.lengths[d]) high = (int64_t)array.lengths[d] - 1;
        skipped[d] = (uint64_t)low;
        part.first[d] = 1;
        part.lengths[d] = high < low ? 0 : (uint32_t)(high - low + 1);
        part.count *= part.lengths[d];
    }
    if (part.count == 0) part.dimensions = 0;
    for (uint32_t i = 0; i < part.count; i++) { /* moves towards the front only */
        uint64_t from = 0, unit = 1, rest = i;
        for (uint32_t d = part.dimensions; d > 0; d--) {
            from += (rest % part.lengths[d - 1] + skipped[d - 1]) * unit;
            rest /= part.lengths[d - 1];
            unit *= array.lengths[d - 1];
        }
        part.elements[i] = array.elements[from];
    }
    return close(context, &part, out, error);
}

SCALAR(trim_end) {
    struct sql_array array;
    TRY(open(context, &args[0], &array, error));
    int64_t length = array.dimensions > 0 ? array.lengths[0] : 0;
    if (args[1].integer < 0 || args[1].integer > length)
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                             "number of elements to trim must be between 0 and %lld",
                             (long long)length);
    struct sql_datum bounds[3] = {
        args[0], sql_datum_int(SQL_INT4, INT32_MIN),
        sql_datum_int(SQL_INT4, array.first[0] + length - 1 - args[1].integer)};
    return slice(context, bounds, 3, out, error);
}

/* ---- texts ----------------------------------------------------------------------------------- */

/* array_to_string(array, separator [, what NULL is shown as]) */
SCALAR(to_string) {
    struct sql_array array;
    struct buf text = BUF_INIT;
    out->is_null = args[0].is_null || args[1].is_null;
    if (out->is_null) return STATUS_OK;
    struct sql_datum elements = args[0];
    if (sql_type_is_object(sql_type_element(elements.type)))
        TRY(sql_cast_datum(context, &args[0], SQL_TYPED(SQL_ARRAY(SQL_TEXT)), SQL_CAST_EXPLICIT,
                           &elements, error));
    TRY(open(context, &elements, &array, error));
    enum status status = STATUS_OK;
    bool any = false;
    for (uint32_t i = 0; i < array.count && status == STATUS_OK; i++) {
        bool null = array.elements[i].is_null;
        if (null && (arg_count < 3 || args[2].is_null)) continue;
        if (any) buf_append_slice(&text, args[1].text);
        any = true;
        if (null)
            buf_append_slice(&text, args[2].text);
        else
            sql_datum_print(&array.elements[i], context->clock, &text);
        status = sql_text_may_grow(context->arena, &text, error);
    }
    return sql_text_take(context, &text, status, out, error);
}

/* string_to_array(text, separator [, what becomes NULL]); without a separator, by character. */
SCALAR(from_string) {
    struct slice rest = args[0].text;
    struct sql_datum *parts = NULL;
    uint32_t count = 0;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    for (bool more = rest.len > 0; more;) {
        size_t len = args[1].is_null         ? sql_utf8_offset(rest, 1)
                     : args[1].text.len == 0 ? SIZE_MAX
                                             : sql_text_find(context, rest, args[1].text, 0);
        more = args[1].is_null ? len < rest.len : len != SIZE_MAX;
        struct slice part = slice_of(rest.data, len == SIZE_MAX ? rest.len : len);
        ARENA_GROW(context->arena, parts, count);
        parts[count] = sql_datum_text(SQL_TEXT, part);
        if (arg_count > 2 && !args[2].is_null)
            parts[count].is_null = slice_equal(part, args[2].text);
        count++;
        if (more) rest = slice_from(rest, len + (args[1].is_null ? 0 : args[1].text.len));
        TRY(sql_arena_check(context->arena, error));
    }
    struct sql_array array = sql_array_of(SQL_TEXT, parts, count);
    return close(context, &array, out, error);
}

static enum status string_to_table(struct sql_eval_context *context, struct sql_rows *rows,
                                   struct sql_datum *out, bool *more, struct sql_error *error) {
    return sql_rows_of_array(context, rows, from_string, out, more, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define T SQL_TEXT
#define I SQL_INT4
#define ANY SQL_ANYELEMENT
#define ANYS SQL_ANYARRAY
#define SOME SQL_ANYCOMPATIBLE
#define SOMES SQL_ANYCOMPATIBLEARRAY

static const struct sql_function functions[] = {
    LAX_ROW("||", SOMES, concatenate, SOMES, SOMES),
    LAX_ROW("||", SOMES, append, SOMES, SOME),
    LAX_ROW("||", SOMES, prepend, SOME, SOMES),
    LAX_ROW("array_cat", SOMES, concatenate, SOMES, SOMES),
    LAX_ROW("array_append", SOMES, append, SOMES, SOME),
    LAX_ROW("array_prepend", SOMES, prepend, SOME, SOMES),
    LAX_ROW("array_remove", SOMES, remove_element, SOMES, SOME),
    LAX_ROW("array_replace", SOMES, replace_element, SOMES, SOME, SOME),
    LAX_ROW("array_position", I, position, SOMES, SOME),
    LAX_ROW("array_position", I, position, SOMES, SOME, I),
    LAX_ROW("array_positions", SQL_ARRAY(I), positions, SOMES, SOME),
    SCALAR_ROW("@>", SQL_BOOL, contains_all, ANYS, ANYS),
    SCALAR_ROW("<@", SQL_BOOL, contained_by, ANYS, ANYS),
    SCALAR_ROW("&&", SQL_BOOL, overlaps, ANYS, ANYS),
    SCALAR_ROW("cardinality", I, cardinality, ANYS),
    SCALAR_ROW("array_ndims", I, dimensions, ANYS),
    SCALAR_ROW("array_dims", T, show_dimensions, ANYS),
    SCALAR_ROW("array_length", I, length, ANYS, I),
    SCALAR_ROW("array_lower", I, lower, ANYS, I),
    SCALAR_ROW("array_upper", I, upper, ANYS, I),
    SCALAR_ROW("trim_array", ANYS, trim_end, ANYS, I),
    TYPED_ROW("array_fill", ANYS, (ANY, SQL_ARRAY(I)), .scalar = fill, .not_strict = true),
    TYPED_ROW("array_fill", ANYS, (ANY, SQL_ARRAY(I), SQL_ARRAY(I)), .scalar = fill,
              .not_strict = true),
    LAX_ROW("array_to_string", T, to_string, ANYS, T),
    LAX_ROW("array_to_string", T, to_string, ANYS, T, T),
    {.name = "string_to_table",
     .result = T,
     .arg_count = 2,
     .args = {T, T},
     .not_strict = true,
     .rows = string_to_table},
    LAX_ROW("string_to_array", SQL_ARRAY(T), from_string, T, T),
    LAX_ROW("string_to_array", SQL_ARRAY(T), from_string, T, T, T),
    {.name = "ARRAY",
     .result = ANYS,
     .arg_count = 1,
     .args = {ANY},
     .variadic = true,
     .not_strict = true,
     .scalar = make_array},
    {.name = "[]",
     .result = ANY,
     .arg_count = 2,
     .args = {ANYS, I},
     .variadic = true,
     .scalar = subscript},
    {.name = "[:]",
     .result = ANYS,
     .arg_count = 2,
     .args = {ANYS, I},
     .variadic = true,
     .scalar = slice},
};

const struct sql_function_table sql_functions_array = {functions, ARRAY_LEN(functions)};
