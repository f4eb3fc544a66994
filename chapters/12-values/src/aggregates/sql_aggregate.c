/* sql_aggregate.c - count, sum, avg, min, max, string_agg and their kin.
 *
 * Sums of integers are exact in 128 bits, sums of decimals in numeric_sum; averages divide once at
 * the end, as PostgreSQL's do. */
#include <math.h>

#include "sql_aggregate_internal.h"
#include "sql_collated.h"
#include "sql_datetime.h"

/* ---- count ---------------------------------------------------------------------------------- */

struct count_state {
    int64_t count;
};

static enum status count_rows(void *const *states, UNUSED const struct sql_column *const *args,
                              struct sql_selection rows, UNUSED struct arena *arena,
                              UNUSED struct sql_error *error) {
    for (uint32_t i = 0; i < rows.count; i++)
        ((struct count_state *)states[i])->count++;
    return STATUS_OK;
}

AGGREGATE_UPDATE(count_values, struct count_state, { state->count++; })

AGGREGATE_FINISH(count_finish) {
    const struct count_state *state = opaque;
    out->integer = state->count;
    return STATUS_OK;
}

/* ---- sums of integers ----------------------------------------------------------------------- */

struct integer_state {
    __int128 sum;
    int64_t count;
};

AGGREGATE_UPDATE(integer_add, struct integer_state, {
    state->sum += args[0]->integers[at];
    state->count++;
})

AGGREGATE_FINISH(integer_sum_narrow) {
    const struct integer_state *state = opaque;
    out->is_null = state->count == 0;
    out->integer = (int64_t)state->sum;
    bool inside = state->sum >= INT64_MIN && state->sum <= INT64_MAX;
    return inside ? STATUS_OK : sql_integer_range_error(SQL_INT8, error);
}

/* 2^127 has 39 digits: two halves of 18 digits and a rest. */
static struct numeric numeric_from_wide(struct arena *arena, __int128 value) {
    const int64_t half = INT64_C(1000000000000000000);
    struct numeric factor = numeric_from_int64(arena, half);
    struct numeric result = numeric_from_int64(arena, (int64_t)(value / half / half));
    int64_t parts[2] = {(int64_t)(value / half % half), (int64_t)(value % half)};
    for (int i = 0; i < 2; i++) {
        struct numeric part = numeric_from_int64(arena, parts[i]);
        struct numeric product;
        /* 40 digits do not overflow a numeric. */
        if (numeric_mul(arena, &result, &factor, &product) != STATUS_OK) return numeric_nan;
        if (numeric_add(arena, &product, &part, &result) != STATUS_OK) return numeric_nan;
    }
    return result;
}

AGGREGATE_FINISH(integer_sum_wide) {
    const struct integer_state *state = opaque;
    out->is_null = state->count == 0;
    if (!out->is_null) out->numeric = numeric_from_wide(arena, state->sum);
    return STATUS_OK;
}

static enum status average(struct arena *arena, const struct numeric *sum, int64_t count,
                           struct sql_datum *out, struct sql_error *error) {
    struct numeric divisor = numeric_from_int64(arena, count);
    enum status status = numeric_div(arena, sum, &divisor, &out->numeric);
    return sql_numeric_status(status, SQLSTATE_DIVISION_BY_ZERO, "division by zero", error);
}

AGGREGATE_FINISH(integer_average) {
    const struct integer_state *state = opaque;
    out->is_null = state->count == 0;
    if (out->is_null) return STATUS_OK;
    struct numeric sum = numeric_from_wide(arena, state->sum);
    return average(arena, &sum, state->count, out, error);
}

/* ---- sums of decimals ----------------------------------------------------------------------- */

AGGREGATE_UPDATE(numeric_accumulate, struct numeric_sum, {
    const struct numeric *value = &args[0]->numerics[at];
    if (!pace_step(arena_pace(arena), value->digit_count)) break; /* seen by the next pause */
    numeric_sum_add(state, arena, value);
})

AGGREGATE_FINISH(numeric_total) {
    const struct numeric_sum *state = opaque;
    out->is_null = state->count == 0;
    if (out->is_null) return STATUS_OK;
    enum status status = numeric_sum_result(state, arena, &out->numeric);
    return sql_numeric_status(status, SQLSTATE_INTERNAL_ERROR, "sum failed", error);
}

AGGREGATE_FINISH(numeric_average) {
    const struct numeric_sum *state = opaque;
    out->is_null = state->count == 0;
    if (out->is_null) return STATUS_OK;
    struct numeric sum;
    enum status status = numeric_sum_result(state, arena, &sum);
    TRY(sql_numeric_status(status, SQLSTATE_INTERNAL_ERROR, "sum failed", error));
    return average(arena, &sum, (int64_t)state->count, out, error);
}

/* ---- sums of doubles ------------------------------------------------------------------------ */

struct float_state {
    double sum;
    int64_t count;
    bool infinite_input;
};

/* A sum of reals is a real after every step, and loses what PostgreSQL's loses. */
#define FLOAT_ADD(name, precision)                                                                 \
    AGGREGATE_UPDATE(name, struct float_state, {                                                   \
        double value = args[0]->floats[at];                                                        \
        state->sum = (precision)state->sum + (precision)value;                                     \
        state->count++;                                                                            \
        state->infinite_input |= isinf(value) != 0;                                                \
        if (isinf(state->sum) && !state->infinite_input) {                                         \
            return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,                       \
                                 "value out of range: overflow");                                  \
        }                                                                                          \
    })

FLOAT_ADD(float_add, double)
FLOAT_ADD(real_add, float)

AGGREGATE_FINISH(float_sum) {
    const struct float_state *state = opaque;
    out->is_null = state->count == 0;
    out->float8 = state->sum;
    return STATUS_OK;
}

AGGREGATE_FINISH(float_average) {
    const struct float_state *state = opaque;
    out->is_null = state->count == 0;
    out->float8 = state->count == 0 ? 0 : state->sum / (double)state->count;
    return STATUS_OK;
}

/* ---- least and greatest --------------------------------------------------------------------- */

struct extreme_state {
    bool any;
    struct sql_datum value;
    void *room; /* for the value's text or digits; reused as the value changes */
    size_t room_bytes;
};

static const void *keep_bytes(struct extreme_state *state, struct arena *arena, const void *data,
                              size_t len) {
    if (len == 0) return NULL;
    if (state->room_bytes < len) {
        state->room_bytes = len * 2;
        state->room = arena_alloc(arena, state->room_bytes);
    }
    memcpy(state->room, data, len);
    return state->room;
}

static void keep(struct extreme_state *state, struct arena *arena, const struct sql_datum *value) {
    state->any = true;
    state->value = *value;
    if (sql_type_storage(value->type) == SQL_STORE_BYTES) {
        state->value.text.data = keep_bytes(state, arena, value->text.data, value->text.len);
    }
    if (sql_type_storage(value->type) == SQL_STORE_NUMERIC) {
        const struct numeric *numeric = &value->numeric;
        state->value.numeric.digits =
            keep_bytes(state, arena, numeric->digits, numeric->digit_count * sizeof(uint16_t));
    }
}

#define EXTREME(name, better)                                                                      \
    AGGREGATE_UPDATE(name, struct extreme_state, {                                                 \
        struct sql_datum value = sql_column_get(args[0], row);                                     \
        if (!pace_step(arena_pace(arena), sql_datum_steps(&value))) break;                         \
        if (!state->any || sql_datum_compare_at(arena_pace(arena), &value, &state->value)          \
                               better) {                                                           \
            keep(state, arena, &value);                                                            \
            if (arena->over_budget) TRY(sql_arena_check(arena, error));                            \
        }                                                                                          \
    })

/* Of equal values (1.0 and 1.00) the last one. */
EXTREME(keep_least, <= 0)
EXTREME(keep_greatest, >= 0)

AGGREGATE_FINISH(extreme_finish) {
    const struct extreme_state *state = opaque;
    enum sql_type type = out->type;
    *out = state->any ? sql_datum_dup(arena, &state->value) : sql_datum_null(type);
    out->type = type;
    return STATUS_OK;
}

/* ---- booleans ------------------------------------------------------------------------------- */

struct bool_state {
    bool any, has_true, has_false;
};

AGGREGATE_UPDATE(bool_note, struct bool_state, {
    state->any = true;
    if (args[0]->booleans[at] != 0)
        state->has_true = true;
    else
        state->has_false = true;
})

AGGREGATE_FINISH(bool_all) {
    const struct bool_state *state = opaque;
    out->is_null = !state->any;
    out->boolean = !state->has_false;
    return STATUS_OK;
}

AGGREGATE_FINISH(bool_some) {
    const struct bool_state *state = opaque;
    out->is_null = !state->any;
    out->boolean = state->has_true;
    return STATUS_OK;
}

/* ---- string_agg ----------------------------------------------------------------------------- */

struct string_state {
    bool any;
    uint8_t *text;
    size_t len, capacity;
};

static enum status append(struct string_state *state, struct arena *arena, struct slice text,
                          struct sql_error *error) {
    if (text.len == 0) return STATUS_OK;
    if (!pace_step(arena_pace(arena), text.len)) return sql_pace_check(arena_pace(arena), error);
    if (state->capacity - state->len < text.len) {
        size_t capacity = (state->len + text.len) * 2;
        TRY(sql_budget_check(arena->budget, capacity, error));
        uint8_t *grown = arena_alloc(arena, capacity);
        if (state->len > 0) memcpy(grown, state->text, state->len);
        state->text = grown;
        state->capacity = capacity;
    }
    memcpy(state->text + state->len, text.data, text.len);
    state->len += text.len;
    return STATUS_OK;
}

AGGREGATE_UPDATE(string_append, struct string_state, {
    if (state->any && !sql_column_is_null(args[1], row)) {
        TRY(append(state, arena, args[1]->texts[sql_column_at(args[1], row)], error));
    }
    TRY(append(state, arena, args[0]->texts[at], error));
    state->any = true;
})

AGGREGATE_FINISH(string_finish) {
    const struct string_state *state = opaque;
    out->is_null = !state->any;
    out->text = arena_dup_slice(arena, slice_of(state->text, state->len));
    return STATUS_OK;
}

/* ---- sums of intervals ---------------------------------------------------------------------- */

struct interval_state {
    struct sql_interval sum;
    int64_t count;
};

AGGREGATE_UPDATE(interval_sum, struct interval_state, {
    TRY(sql_interval_add(state->sum, args[0]->intervals[at], &state->sum, error));
    state->count++;
})

AGGREGATE_FINISH(interval_total) {
    const struct interval_state *state = opaque;
    out->is_null = state->count == 0;
    out->interval = state->sum;
    return STATUS_OK;
}

AGGREGATE_FINISH(interval_average) {
    const struct interval_state *state = opaque;
    out->is_null = state->count == 0;
    if (out->is_null) return STATUS_OK;
    return sql_interval_scale(state->sum, (double)state->count, true, &out->interval, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define ROW(spelled, from, to, state_type, update_function, finish_function)                       \
    AGGREGATE_ROW(spelled, to, struct state_type, update_function, finish_function, from)
#define EXTREMES(type)                                                                             \
    ROW("min", type, type, extreme_state, keep_least, extreme_finish),                             \
        ROW("max", type, type, extreme_state, keep_greatest, extreme_finish)

#define OF_TYPE(type, storage, format, comparison, extremes, ...) EXTREMES_##extremes(type)
#define EXTREMES_NONE(type)
#define EXTREMES_MIN_MAX(type) EXTREMES(type),

static const struct sql_aggregate aggregates[] = {
    {.name = "count",
     .result = SQL_INT8,
     .state_size_bytes = sizeof(struct count_state),
     .update = count_rows,
     .finish = count_finish},
    ROW("count", SQL_ANY, SQL_INT8, count_state, count_values, count_finish),
    ROW("sum", SQL_INT4, SQL_INT8, integer_state, integer_add, integer_sum_narrow),
    ROW("sum", SQL_INT8, SQL_NUMERIC, integer_state, integer_add, integer_sum_wide),
    ROW("sum", SQL_INT2, SQL_INT8, integer_state, integer_add, integer_sum_narrow),
    ROW("sum", SQL_FLOAT8, SQL_FLOAT8, float_state, float_add, float_sum),
    ROW("sum", SQL_NUMERIC, SQL_NUMERIC, numeric_sum, numeric_accumulate, numeric_total),
    ROW("avg", SQL_INT4, SQL_NUMERIC, integer_state, integer_add, integer_average),
    ROW("avg", SQL_INT8, SQL_NUMERIC, integer_state, integer_add, integer_average),
    ROW("avg", SQL_INT2, SQL_NUMERIC, integer_state, integer_add, integer_average),
    ROW("avg", SQL_FLOAT8, SQL_FLOAT8, float_state, float_add, float_average),
    ROW("avg", SQL_NUMERIC, SQL_NUMERIC, numeric_sum, numeric_accumulate, numeric_average),
    ROW("sum", SQL_INTERVAL, SQL_INTERVAL, interval_state, interval_sum, interval_total),
    ROW("avg", SQL_INTERVAL, SQL_INTERVAL, interval_state, interval_sum, interval_average),
    SQL_TYPES(OF_TYPE) EXTREMES(SQL_ANYARRAY),
    ROW("sum", SQL_FLOAT4, SQL_FLOAT4, float_state, real_add, float_sum),
    ROW("avg", SQL_FLOAT4, SQL_FLOAT8, float_state, float_add, float_average),
    EXTREMES(SQL_ANYENUM),
    ROW("bool_and", SQL_BOOL, SQL_BOOL, bool_state, bool_note, bool_all),
    ROW("every", SQL_BOOL, SQL_BOOL, bool_state, bool_note, bool_all),
    ROW("bool_or", SQL_BOOL, SQL_BOOL, bool_state, bool_note, bool_some),
    {.name = "string_agg",
     .arg_count = 2,
     .args = {SQL_TEXT, SQL_TEXT},
     .result = SQL_TEXT,
     .state_size_bytes = sizeof(struct string_state),
     .update = string_append,
     .finish = string_finish},
};

const struct sql_aggregate *sql_collated_aggregate(const char *name) {
    static const struct sql_aggregate extremes[] = {EXTREMES(SQL_COLLATED)};
    for (size_t i = 0; i < ARRAY_LEN(extremes); i++)
        if (strcmp(extremes[i].name, name) == 0) return &extremes[i];
    return NULL;
}

/* ---- in parts ------------------------------------------------------------------------------- */

AGGREGATE_UPDATE(count_total, struct count_state, { state->count += args[0]->integers[at]; })

/* Of sums and counts. */
struct average_state {
    struct numeric_sum sum;
    int64_t count;
};

AGGREGATE_UPDATE(average_add, struct average_state, {
    numeric_sum_add(&state->sum, arena, &args[0]->numerics[at]);
    state->count += args[1]->integers[sql_column_at(args[1], row)];
})

AGGREGATE_FINISH(average_total) {
    const struct average_state *state = opaque;
    out->is_null = state->count == 0;
    if (out->is_null) return STATUS_OK;
    struct numeric sum;
    enum status status = numeric_sum_result(&state->sum, arena, &sum);
    TRY(sql_numeric_status(status, SQLSTATE_INTERNAL_ERROR, "sum failed", error));
    return average(arena, &sum, state->count, out, error);
}

static const struct sql_aggregate merged_count =
    ROW("count", SQL_INT8, SQL_INT8, count_state, count_total, count_finish);
static const struct sql_aggregate merged_sum =
    ROW("sum", SQL_INT8, SQL_INT8, integer_state, integer_add, integer_sum_narrow);
static const struct sql_aggregate merged_wide_sum =
    ROW("sum", SQL_NUMERIC, SQL_NUMERIC, numeric_sum, numeric_accumulate, numeric_total);
static const struct sql_aggregate merged_average = AGGREGATE_ROW(
    "avg", SQL_NUMERIC, struct average_state, average_add, average_total, SQL_NUMERIC, SQL_INT8);

/* By how the result is made. */
static const struct {
    enum status (*finish)(const void *state, const struct sql_clock *clock, struct arena *arena,
                          struct sql_datum *out, struct sql_error *error);
    const struct sql_aggregate *merge; /* NULL: itself */
    enum sql_type sum;                 /* an average's parts: this sum, and the count */
} splits[] = {
    {extreme_finish, NULL, SQL_UNKNOWN},
    {bool_all, NULL, SQL_UNKNOWN},
    {bool_some, NULL, SQL_UNKNOWN},
    {numeric_total, NULL, SQL_UNKNOWN},
    {float_sum, NULL, SQL_UNKNOWN},
    {interval_total, NULL, SQL_UNKNOWN},
    {count_finish, &merged_count, SQL_UNKNOWN},
    {integer_sum_narrow, &merged_sum, SQL_UNKNOWN},
    {integer_sum_wide, &merged_wide_sum, SQL_UNKNOWN},
    {integer_average, &merged_average, SQL_INT8},
    {numeric_average, &merged_average, SQL_NUMERIC},
};

static const struct sql_aggregate *find_row(const char *name, enum sql_type type) {
    const struct sql_aggregate *row = aggregates;
    while (strcmp(row->name, name) != 0 || row->arg_count == 0 || row->args[0] != type)
        row++;
    return row;
}

bool sql_aggregate_split(const struct sql_aggregate *aggregate, struct sql_aggregate_split *out) {
    for (size_t i = 0; i < ARRAY_LEN(splits); i++) {
        if (splits[i].finish != aggregate->finish) continue;
        bool average = splits[i].sum != SQL_UNKNOWN;
        out->merge = splits[i].merge != NULL ? splits[i].merge : aggregate;
        out->part_count = average ? 2 : 1;
        out->parts[0] = average ? find_row("sum", splits[i].sum) : aggregate;
        out->parts[1] = average ? find_row("count", SQL_ANY) : NULL;
        return true;
    }
    return false;
}

const struct sql_aggregate_table sql_aggregates_basic = {aggregates, ARRAY_LEN(aggregates)};
