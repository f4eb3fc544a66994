/* sql_aggregate_statistics.c - variance, correlation and regression; and bits.
 *
 * Of exact numbers the sums are exact, of doubles they are updated as Youngs and Cramer (1971) do,
 * who lose no digits to large averages. So does PostgreSQL, whence the same last digits. */
#include <math.h>

#include "sql_aggregate_internal.h"

/* ---- exact ---------------------------------------------------------------------------------- */

struct exact_state {
    struct numeric_sum sum, squares;
};

AGGREGATE_UPDATE(add_exact, struct exact_state, {
    struct numeric value, square;
    if (args[0]->type == SQL_NUMERIC)
        value = args[0]->numerics[at];
    else
        value = numeric_from_int64(arena, args[0]->integers[at]);
    enum status status = numeric_mul(arena, &value, &value, &square);
    TRY(sql_numeric_status(status, SQLSTATE_INTERNAL_ERROR, "", error));
    numeric_sum_add(&state->sum, arena, &value);
    numeric_sum_add(&state->squares, arena, &square);
})

/* (n * sum(x^2) - sum(x)^2) / (n * (n - sample)) */
static enum status exact_variance(const struct exact_state *state, struct arena *arena,
                                  uint32_t sample, struct numeric *out) {
    struct numeric n = numeric_from_int64(arena, (int64_t)state->sum.count);
    struct numeric others = numeric_from_int64(arena, (int64_t)state->sum.count - sample);
    struct numeric sum, squares, square_of_sum, product, spread, divisor;
    TRY(numeric_sum_result(&state->sum, arena, &sum));
    TRY(numeric_sum_result(&state->squares, arena, &squares));
    TRY(numeric_mul(arena, &sum, &sum, &square_of_sum));
    TRY(numeric_mul(arena, &squares, &n, &product));
    TRY(numeric_sub(arena, &product, &square_of_sum, &spread));
    TRY(numeric_mul(arena, &n, &others, &divisor));
    if (numeric_sign_of(&spread) <= 0 && !numeric_is_nan(&spread)) {
        *out = numeric_zero;
        return STATUS_OK;
    }
    return numeric_div(arena, &spread, &divisor, out);
}

#define EXACT(name, sample, root)                                                                  \
    AGGREGATE_FINISH(name) {                                                                       \
        const struct exact_state *state = opaque;                                                  \
        out->is_null = state->sum.count <= (sample);                                               \
        if (out->is_null) return STATUS_OK;                                                        \
        struct numeric variance = numeric_zero;                                                    \
        enum status status = exact_variance(state, arena, sample, &variance);                      \
        out->numeric = variance;                                                                   \
        if ((root) && status == STATUS_OK)                                                         \
            status = numeric_sqrt_scale(arena, &variance, variance.scale, &out->numeric);          \
        return sql_numeric_status(status, SQLSTATE_INTERNAL_ERROR, "no variance", error);          \
    }

EXACT(exact_var_pop, 0, false)
EXACT(exact_var_samp, 1, false)
EXACT(exact_stddev_pop, 0, true)
EXACT(exact_stddev_samp, 1, true)

/* ---- doubles -------------------------------------------------------------------------------- */

/* Of pairs (y, x); of single values x alone. */
struct pair_state {
    double n, x, y;    /* sums */
    double xx, yy, xy; /* sums of products of the distances from the averages */
};

AGGREGATE_UPDATE(add_pairs, struct pair_state, {
    if (sql_column_is_null(args[1], row)) continue;
    double y = args[0]->floats[at];
    double x = args[1]->floats[sql_column_at(args[1], row)];
    state->n++;
    state->x += x;
    state->y += y;
    if (state->n == 1) {
        if (!isfinite(x)) state->xx = state->xy = NAN;
        if (!isfinite(y)) state->yy = state->xy = NAN;
        continue;
    }
    double from_x = x * state->n - state->x;
    double from_y = y * state->n - state->y;
    double scale = 1 / (state->n * (state->n - 1));
    state->xx += from_x * from_x * scale;
    state->yy += from_y * from_y * scale;
    state->xy += from_x * from_y * scale;
})

AGGREGATE_UPDATE(add_single, struct pair_state, {
    double x = args[0]->floats[at];
    double before = state->n++;
    state->x += x;
    if (before == 0 && !isfinite(x)) state->xx = NAN;
    double from_x = x * state->n - state->x;
    if (before > 0) state->xx += from_x * from_x / (state->n * before);
})

/* Of `s`; NULL where `unknown` holds. */
#define PAIRS(name, unknown, value)                                                                \
    AGGREGATE_FINISH(name) {                                                                       \
        const struct pair_state *s = opaque;                                                       \
        (void)arena;                                                                               \
        (void)error;                                                                               \
        out->is_null = unknown;                                                                    \
        if (!out->is_null) out->float8 = value;                                                    \
        return STATUS_OK;                                                                          \
    }

PAIRS(var_pop, s->n < 1, s->xx / s->n)
PAIRS(var_samp, s->n < 2, s->xx / (s->n - 1))
PAIRS(stddev_pop, s->n < 1, sqrt(s->xx / s->n))
PAIRS(stddev_samp, s->n < 2, sqrt(s->xx / (s->n - 1)))
PAIRS(covar_pop, s->n < 1, s->xy / s->n)
PAIRS(covar_samp, s->n < 2, s->xy / (s->n - 1))
PAIRS(corr, s->n < 1 || s->xx == 0 || s->yy == 0, s->xy / sqrt(s->xx * s->yy))
PAIRS(regr_slope, s->n < 1 || s->xx == 0, s->xy / s->xx)
PAIRS(regr_intercept, s->n < 1 || s->xx == 0, (s->y - s->x * s->xy / s->xx) / s->n)
PAIRS(regr_r2, s->n < 1 || s->xx == 0, s->yy == 0 ? 1 : s->xy * s->xy / (s->xx * s->yy))
PAIRS(regr_avgx, s->n < 1, s->x / s->n)
PAIRS(regr_avgy, s->n < 1, s->y / s->n)
PAIRS(regr_sxx, s->n < 1, s->xx)
PAIRS(regr_syy, s->n < 1, s->yy)
PAIRS(regr_sxy, s->n < 1, s->xy)

AGGREGATE_FINISH(regr_count) {
    const struct pair_state *state = opaque;
    (void)arena;
    (void)error;
    out->integer = (int64_t)state->n;
    return STATUS_OK;
}

/* ---- bits ----------------------------------------------------------------------------------- */

struct bits_state {
    bool any;
    int64_t bits;
};

#define BITS(name, operator)                                                                       \
    AGGREGATE_UPDATE(name, struct bits_state, {                                                    \
        int64_t bits = args[0]->integers[at];                                                      \
        state->bits = state->any ? (state->bits operator bits) : bits;                             \
        state->any = true;                                                                         \
    })

BITS(bits_and, &)
BITS(bits_or, |)
BITS(bits_xor, ^)

AGGREGATE_FINISH(bits_finish) {
    const struct bits_state *state = opaque;
    (void)arena;
    (void)error;
    out->is_null = !state->any;
    out->integer = state->bits;
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

#define ROW(spelled, from, to, state, add, end)                                                    \
    AGGREGATE_ROW(spelled, to, struct state, add, end, from)
#define SPREAD(spelled, exact, inexact)                                                            \
    ROW(spelled, SQL_INT4, SQL_NUMERIC, exact_state, add_exact, exact),                            \
        ROW(spelled, SQL_INT8, SQL_NUMERIC, exact_state, add_exact, exact),                        \
        ROW(spelled, SQL_INT2, SQL_NUMERIC, exact_state, add_exact, exact),                        \
        ROW(spelled, SQL_NUMERIC, SQL_NUMERIC, exact_state, add_exact, exact),                     \
        ROW(spelled, SQL_FLOAT4, SQL_FLOAT8, pair_state, add_single, inexact),                     \
        ROW(spelled, SQL_FLOAT8, SQL_FLOAT8, pair_state, add_single, inexact)
#define PAIR(spelled, to, end)                                                                     \
    AGGREGATE_ROW(spelled, to, struct pair_state, add_pairs, end, SQL_FLOAT8, SQL_FLOAT8)
#define BIT(spelled, add)                                                                          \
    ROW(spelled, SQL_INT4, SQL_INT4, bits_state, add, bits_finish),                                \
        ROW(spelled, SQL_INT8, SQL_INT8, bits_state, add, bits_finish),                            \
        ROW(spelled, SQL_INT2, SQL_INT2, bits_state, add, bits_finish)

static const struct sql_aggregate aggregates[] = {
    SPREAD("variance", exact_var_samp, var_samp),
    SPREAD("var_samp", exact_var_samp, var_samp),
    SPREAD("var_pop", exact_var_pop, var_pop),
    SPREAD("stddev", exact_stddev_samp, stddev_samp),
    SPREAD("stddev_samp", exact_stddev_samp, stddev_samp),
    SPREAD("stddev_pop", exact_stddev_pop, stddev_pop),
    PAIR("covar_pop", SQL_FLOAT8, covar_pop),
    PAIR("covar_samp", SQL_FLOAT8, covar_samp),
    PAIR("corr", SQL_FLOAT8, corr),
    PAIR("regr_slope", SQL_FLOAT8, regr_slope),
    PAIR("regr_intercept", SQL_FLOAT8, regr_intercept),
    PAIR("regr_r2", SQL_FLOAT8, regr_r2),
    PAIR("regr_avgx", SQL_FLOAT8, regr_avgx),
    PAIR("regr_avgy", SQL_FLOAT8, regr_avgy),
    PAIR("regr_sxx", SQL_FLOAT8, regr_sxx),
    PAIR("regr_syy", SQL_FLOAT8, regr_syy),
    PAIR("regr_sxy", SQL_FLOAT8, regr_sxy),
    PAIR("regr_count", SQL_INT8, regr_count),
    BIT("bit_and", bits_and),
    BIT("bit_or", bits_or),
    BIT("bit_xor", bits_xor),
};

const struct sql_aggregate_table sql_aggregates_statistics = {aggregates, ARRAY_LEN(aggregates)};
