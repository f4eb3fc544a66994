/* sql_functions_numeric.c - numeric: operators and functions, as calls of numeric.h. */
#include "sql_array.h"
#include "sql_collated.h"
#include "sql_registry.h"

#define DIVISION SQLSTATE_DIVISION_BY_ZERO, "division by zero"
#define LOGARITHM SQLSTATE_INVALID_ARGUMENT_FOR_LOGARITHM
#define POWER SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION

/* ---- two operands --------------------------------------------------------------------------- */

#define BINARY(name, call, ...)                                                                    \
    SCALAR(name) {                                                                                 \
        enum status status =                                                                       \
            call(context->arena, &args[0].numeric, &args[1].numeric, &out->numeric);               \
        return sql_numeric_status(status, __VA_ARGS__, error);                                     \
    }

BINARY(add, numeric_add, DIVISION)
BINARY(subtract, numeric_sub, DIVISION)
BINARY(multiply, numeric_mul, DIVISION)
BINARY(divide, numeric_div, DIVISION)
BINARY(modulo, numeric_mod, DIVISION)

SCALAR(divide_whole) {
    if (numeric_is_special(&args[0].numeric)) return divide(context, args, arg_count, out, error);
    struct sql_datum rest = {.type = SQL_NUMERIC};
    TRY(modulo(context, args, arg_count, &rest, error));
    struct sql_datum whole[2] = {args[0], args[1]};
    enum status status =
        numeric_sub(context->arena, &args[0].numeric, &rest.numeric, &whole[0].numeric);
    TRY(sql_numeric_status(status, DIVISION, error));
    TRY(divide(context, whole, arg_count, out, error));
    out->numeric = numeric_trunc(context->arena, &out->numeric, 0);
    return STATUS_OK;
}

SCALAR(power) {
    const char *text = numeric_is_zero(&args[0].numeric)
                           ? "zero raised to a negative power is undefined"
                           : "a negative number raised to a non-integer power yields a complex "
                             "result";
    enum status status =
        numeric_power(context->arena, &args[0].numeric, &args[1].numeric, &out->numeric);
    return sql_numeric_status(status, POWER, text, error);
}

static const char *logarithm_text(const struct numeric *value) {
    return numeric_is_zero(value) ? "cannot take logarithm of zero"
                                  : "cannot take logarithm of a negative number";
}

SCALAR(logarithm_to_base) {
    const struct numeric *base = &args[0].numeric;
    const struct numeric *value = &args[1].numeric;
    enum status status = numeric_log(context->arena, base, value, &out->numeric);
    if (status == STATUS_INVALID && numeric_sign_of(base) > 0 && numeric_sign_of(value) > 0) {
        return sql_numeric_status(status, DIVISION, error); /* base 1 */
    }
    const struct numeric *bad = numeric_sign_of(base) <= 0 ? base : value;
    return sql_numeric_status(status, LOGARITHM, logarithm_text(bad), error);
}

/* ---- one operand ---------------------------------------------------------------------------- */

#define UNARY(name, call, sqlstate, text)                                                          \
    SCALAR(name) {                                                                                 \
        enum status status = call(context->arena, &args[0].numeric, &out->numeric);                \
        return sql_numeric_status(status, sqlstate, text, error);                                  \
    }

UNARY(ceiling, numeric_ceil, POWER, "")
UNARY(floor_whole, numeric_floor, POWER, "")
UNARY(square_root, numeric_sqrt, POWER, "cannot take square root of a negative number")
UNARY(exponential, numeric_exp, POWER, "")
UNARY(natural_logarithm, numeric_ln, LOGARITHM, logarithm_text(&args[0].numeric))

SCALAR(decimal_logarithm) {
    struct sql_datum both[2] = {sql_datum_numeric(numeric_from_int64(context->arena, 10)), args[0]};
    return logarithm_to_base(context, both, 2, out, error);
}

#define SIMPLE(name, compute)                                                                      \
    SCALAR(name) {                                                                                 \
        const struct numeric *x = &args[0].numeric;                                                \
        compute;                                                                                   \
        return STATUS_OK;                                                                          \
    }

SIMPLE(same, out->numeric = *x)
SIMPLE(negate, out->numeric = numeric_negate(x))
SIMPLE(absolute, out->numeric = numeric_abs(x))
SIMPLE(sign, out->numeric = numeric_is_nan(x)
                                ? *x
                                : numeric_from_int64(context->arena, numeric_sign_of(x)))
SIMPLE(round_whole, out->numeric = numeric_round(context->arena, x, 0))
SIMPLE(truncate_whole, out->numeric = numeric_trunc(context->arena, x, 0))
SIMPLE(truncate_places, out->numeric = numeric_trunc(context->arena, x, (int32_t)args[1].integer))
SIMPLE(scale_of, out->is_null = numeric_is_special(x); out->integer = x->scale)

SCALAR(round_places) {
    out->numeric = numeric_round(context->arena, &args[0].numeric, (int32_t)args[1].integer);
    bool fits = out->numeric.weight < NUMERIC_MAX_WEIGHT_DIGITS / NUMERIC_BASE_DIGITS;
    return sql_numeric_status(fits ? STATUS_OK : STATUS_TOO_LARGE, DIVISION, error);
}

/* ---- whole numbers, more or less ------------------------------------------------------------ */

static int32_t least_scale(const struct numeric *x) {
    if (x->digit_count == 0) return 0;
    int32_t places = NUMERIC_BASE_DIGITS * ((int32_t)x->digit_count - 1 - x->weight);
    for (uint32_t last = x->digits[x->digit_count - 1]; last % 10 == 0; last /= 10)
        places--;
    return places > 0 ? places : 0;
}

SIMPLE(min_scale, out->is_null = numeric_is_special(x); out->integer = least_scale(x))
SIMPLE(trim_scale, out->numeric = numeric_round(context->arena, x, least_scale(x)))

SCALAR(factorial) {
    struct arena *arena = context->arena;
    if (args[0].integer < 0)
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "factorial of a negative number is undefined");
    out->numeric = numeric_from_int64(arena, 1);
    for (int64_t i = 2; i <= args[0].integer; i++) {
        struct numeric factor = numeric_from_int64(arena, i), product;
        TRY(sql_numeric_status(numeric_mul(arena, &out->numeric, &factor, &product), DIVISION,
                               error));
        out->numeric = product;
        TRY(sql_arena_check(arena, error));
    }
    return STATUS_OK;
}

/* Euclid's, of any decimals. */
SCALAR(greatest_common_divisor) {
    struct arena *arena = context->arena;
    struct numeric a = args[0].numeric, b = args[1].numeric, rest;
    int32_t scale = a.scale > b.scale ? a.scale : b.scale;
    while (!numeric_is_zero(&b) && !numeric_is_special(&b)) {
        TRY(sql_numeric_status(numeric_mod(arena, &a, &b, &rest), DIVISION, error));
        a = b;
        b = rest;
        TRY(sql_arena_check(arena, error));
    }
    a = numeric_is_special(&a) || numeric_is_special(&b) ? numeric_nan : numeric_abs(&a);
    out->numeric = numeric_round(arena, &a, scale);
    return STATUS_OK;
}

SCALAR(least_common_multiple) {
    struct sql_datum divisor = {.type = SQL_NUMERIC}, both[2] = {args[0], args[1]};
    TRY(greatest_common_divisor(context, args, arg_count, &divisor, error));
    *out = divisor;
    if (numeric_is_zero(&divisor.numeric) || numeric_is_nan(&divisor.numeric)) return STATUS_OK;
    both[1] = divisor;
    TRY(divide_whole(context, both, 2, &both[0], error));
    both[1] = args[1];
    TRY(multiply(context, both, 2, out, error));
    out->numeric = numeric_abs(&out->numeric);
    out->numeric = numeric_round(context->arena, &out->numeric, divisor.numeric.scale);
    return STATUS_OK;
}

/* ---- buckets -------------------------------------------------------------------------------- */

/* width_bucket(value, low, high, count): 0 and count + 1 are outside. */
SCALAR(width_bucket) {
    struct arena *arena = context->arena;
    const struct numeric *value = &args[0].numeric, *low = &args[1].numeric;
    const struct numeric *high = &args[2].numeric;
    int direction = numeric_compare(high, low);
    bool nan = numeric_is_nan(value) || numeric_is_nan(low) || numeric_is_nan(high);
    bool endless = numeric_is_special(low) || numeric_is_special(high);
    const char *wrong = args[3].integer <= 0 ? "count must be greater than zero"
                        : nan                ? "operand, lower bound, and upper bound cannot be NaN"
                        : endless            ? "lower and upper bounds must be finite"
                        : direction == 0     ? "lower bound cannot equal upper bound"
                                             : NULL;
    if (wrong != NULL) return sql_error_set(error, "2201G", "%s", wrong);
    out->integer = 0;
    if (numeric_compare(value, low) * direction < 0) return STATUS_OK;
    out->integer = args[3].integer + 1;
    if (numeric_compare(value, high) * direction >= 0)
        return out->integer <= INT32_MAX ? STATUS_OK : sql_integer_range_error(SQL_INT4, error);
    struct sql_datum parts[2] = {{.type = SQL_NUMERIC}, {.type = SQL_NUMERIC}};
    struct numeric count = numeric_from_int64(arena, args[3].integer), way;
    TRY(sql_numeric_status(numeric_sub(arena, value, low, &way), DIVISION, error));
    TRY(sql_numeric_status(numeric_mul(arena, &way, &count, &parts[0].numeric), DIVISION, error));
    TRY(sql_numeric_status(numeric_sub(arena, high, low, &parts[1].numeric), DIVISION, error));
    struct sql_datum bucket = {.type = SQL_NUMERIC};
    TRY(divide_whole(context, parts, 2, &bucket, error));
    TRY(sql_numeric_status(numeric_to_int64(&bucket.numeric, &out->integer), DIVISION, error));
    out->integer++;
    return STATUS_OK;
}

SCALAR(width_bucket_of_float) {
    struct sql_datum exact[4] = {args[0], args[1], args[2], args[3]};
    for (int i = 0; i < 3; i++)
        exact[i] = sql_datum_numeric(numeric_from_double(context->arena, args[i].float8));
    return width_bucket(context, exact, 4, out, error);
}

/* Behind how many of the bounds, which ascend, the value lies. */
SCALAR(bucket_of_bounds) {
    struct sql_array bounds;
    struct sql_datum given = args[1];
    if (args[0].type == SQL_COLLATED) given = sql_collated_unwrap(args[1].text);
    TRY(sql_array_open(context->arena, &given, &bounds, error));
    if (bounds.dimensions > 1)
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                             "thresholds must be one-dimensional array");
    for (uint32_t i = 0; i < bounds.count; i++) {
        if (!bounds.elements[i].is_null) continue;
        return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "thresholds array must not contain NULLs");
    }
    uint32_t low = 0, high = bounds.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        struct sql_datum bound = bounds.elements[middle];
        if (args[0].type == SQL_COLLATED)
            bound = sql_datum_text(SQL_COLLATED, sql_collated_wrap(context->arena, &bound,
                                                                   sql_collated_by(args[0].text)));
        if (sql_datum_compare(&args[0], &bound) >= 0)
            low = middle + 1;
        else
            high = middle;
    }
    out->integer = low;
    return STATUS_OK;
}

const struct sql_function sql_collated_bucket =
    SCALAR_ROW("width_bucket", SQL_INT4, bucket_of_bounds, SQL_COLLATED, SQL_COLLATED);

#define ROW1(spelled, function)                                                                    \
    {                                                                                              \
        .name = (spelled), .result = SQL_NUMERIC, .arg_count = 1, .args = {SQL_NUMERIC},           \
        .scalar = (function)                                                                       \
    }
#define ROW2(spelled, function)                                                                    \
    {                                                                                              \
        .name = (spelled), .result = SQL_NUMERIC, .arg_count = 2,                                  \
        .args = {SQL_NUMERIC, SQL_NUMERIC}, .scalar = (function)                                   \
    }
#define ROW_PLACES(spelled, function)                                                              \
    {                                                                                              \
        .name = (spelled), .result = SQL_NUMERIC, .arg_count = 2, .args = {SQL_NUMERIC, SQL_INT4}, \
        .scalar = (function)                                                                       \
    }

static const struct sql_function functions[] = {
    ROW2("+", add),
    ROW2("-", subtract),
    ROW2("*", multiply),
    ROW2("/", divide),
    ROW2("%", modulo),
    ROW2("^", power),
    ROW2("mod", modulo),
    ROW2("div", divide_whole),
    ROW2("power", power),
    ROW2("pow", power),
    ROW2("log", logarithm_to_base),
    ROW1("+", same),
    ROW1("-", negate),
    ROW1("@", absolute),
    ROW1("abs", absolute),
    ROW1("sign", sign),
    ROW1("round", round_whole),
    ROW1("trunc", truncate_whole),
    ROW_PLACES("round", round_places),
    ROW_PLACES("trunc", truncate_places),
    ROW1("ceil", ceiling),
    ROW1("ceiling", ceiling),
    ROW1("floor", floor_whole),
    ROW1("sqrt", square_root),
    ROW1("exp", exponential),
    ROW1("ln", natural_logarithm),
    ROW1("log", decimal_logarithm),
    ROW1("log10", decimal_logarithm),
    ROW1("trim_scale", trim_scale),
    ROW2("gcd", greatest_common_divisor),
    ROW2("lcm", least_common_multiple),
    SCALAR_ROW("min_scale", SQL_INT4, min_scale, SQL_NUMERIC),
    SCALAR_ROW("factorial", SQL_NUMERIC, factorial, SQL_INT8),
    SCALAR_ROW("width_bucket", SQL_INT4, width_bucket, SQL_NUMERIC, SQL_NUMERIC, SQL_NUMERIC,
               SQL_INT4),
    SCALAR_ROW("width_bucket", SQL_INT4, width_bucket_of_float, SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8,
               SQL_INT4),
    SCALAR_ROW("width_bucket", SQL_INT4, bucket_of_bounds, SQL_ANYCOMPATIBLE,
               SQL_ANYCOMPATIBLEARRAY),
    {.name = "scale",
     .result = SQL_INT4,
     .arg_count = 1,
     .args = {SQL_NUMERIC},
     .scalar = scale_of},
};

const struct sql_function_table sql_functions_numeric = {functions, ARRAY_LEN(functions)};
