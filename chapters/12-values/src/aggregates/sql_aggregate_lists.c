/* sql_aggregate_lists.c - what needs all values of a group at the end: array_agg, json_agg and
 * their kin, which return them in one, and percentiles. */
#include <math.h>

#include "sql_aggregate_internal.h"
#include "sql_array.h"
#include "sql_datetime.h"

/* Each row's arguments, one behind the other. */
struct list_state {
    struct sql_datum *values;
    uint32_t count;
};

static enum status keep(struct list_state *state, const struct sql_column *column, uint32_t row,
                        struct arena *arena, struct sql_error *error) {
    struct sql_datum value = sql_column_get(column, row);
    if (!pace_step(arena_pace(arena), 10 + sql_datum_steps(&value)))
        return sql_pace_check(arena_pace(arena), error);
    ARENA_GROW(arena, state->values, state->count);
    state->values[state->count++] = sql_datum_dup(arena, &value);
    return sql_arena_check(arena, error);
}

static enum status keep_rows(void *const *states, const struct sql_column *const *args,
                             struct sql_selection rows, struct arena *arena,
                             struct sql_error *error) {
    for (uint32_t i = 0; i < rows.count; i++)
        TRY(keep(states[i], args[0], sql_selected(rows, i), arena, error));
    return STATUS_OK;
}

static enum status keep_pairs(void *const *states, const struct sql_column *const *args,
                              struct sql_selection rows, struct arena *arena,
                              struct sql_error *error) {
    for (uint32_t i = 0; i < rows.count; i++) {
        if (sql_column_is_null(args[0], sql_selected(rows, i)))
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "field name must not be null");
        TRY(keep(states[i], args[0], sql_selected(rows, i), arena, error));
        TRY(keep(states[i], args[1], sql_selected(rows, i), arena, error));
    }
    return STATUS_OK;
}

AGGREGATE_FINISH(make_array) {
    const struct list_state *state = opaque;
    out->is_null = state->count == 0;
    if (out->is_null) return STATUS_OK;
    if (sql_type_is_array(state->values[0].type)) {
        struct sql_array first = {0};
        if (state->values[0].is_null)
            return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                                 "cannot accumulate null arrays");
        (void)sql_array_read(&state->values[0], &first);
        if (first.count == 0)
            return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                                 "cannot accumulate empty arrays");
        return sql_array_nest(arena, state->values, state->count,
                              "cannot accumulate arrays of different dimensionality", out, error);
    }
    struct sql_array array = sql_array_of(sql_type_element(out->type), state->values, state->count);
    return sql_array_close(arena, &array, out, error);
}

/* Arrays and rows begin a new line. */
static enum status put_elements(const struct list_state *state, bool rows,
                                const struct sql_clock *clock, struct arena *arena,
                                struct buf *text, struct sql_error *error) {
    for (uint32_t i = 0; i < state->count; i++) {
        if (i > 0) buf_append_string(text, ", ");
        bool nested = rows || sql_type_is_array(state->values[i].type);
        if (i > 0 && nested && !state->values[i].is_null) buf_append_string(text, "\n ");
        TRY(sql_put_json(arena, clock, &state->values[i], text, error));
    }
    return STATUS_OK;
}

static enum status put_members(const struct list_state *state, const struct sql_clock *clock,
                               struct arena *arena, struct buf *text, struct sql_error *error) {
    for (uint32_t i = 0; i < state->count; i += 2) {
        if (i > 0) buf_append_string(text, ", ");
        TRY(sql_put_json_name(arena, clock, &state->values[i], text, error));
        buf_append_string(text, " : ");
        TRY(sql_put_json(arena, clock, &state->values[i + 1], text, error));
    }
    return STATUS_OK;
}

#define JSON(name, put, open, close)                                                               \
    AGGREGATE_FINISH(name) {                                                                       \
        const struct list_state *state = opaque;                                                   \
        struct buf text = BUF_INIT;                                                                \
        out->is_null = state->count == 0;                                                          \
        if (out->is_null) return STATUS_OK;                                                        \
        buf_append_string(&text, open);                                                            \
        enum status status = (put);                                                                \
        buf_append_string(&text, close);                                                           \
        return sql_take_json(arena, &text, status, out, error);                                    \
    }

JSON(make_json_array, put_elements(state, false, clock, arena, &text, error), "[", "]")
JSON(make_json_rows, put_elements(state, true, clock, arena, &text, error), "[", "]")
JSON(make_json_object, put_members(state, clock, arena, &text, error), "{ ", " }")

/* ---- of values in order ---------------------------------------------------------------------- */

/* The last argument, without NULLs; what stands before it is said once. */
static enum status keep_ordered(struct list_state *state, const struct sql_column *const *args,
                                uint32_t direct, uint32_t row, struct arena *arena,
                                struct sql_error *error) {
    if (state->count < direct) TRY(keep(state, args[0], row, arena, error));
    if (sql_column_is_null(args[direct], row)) return STATUS_OK;
    return keep(state, args[direct], row, arena, error);
}

#define ORDERED(name, direct)                                                                      \
    static enum status name(void *const *states, const struct sql_column *const *args,             \
                            struct sql_selection rows, struct arena *arena,                        \
                            struct sql_error *error) {                                             \
        for (uint32_t i = 0; i < rows.count; i++)                                                  \
            TRY(keep_ordered(states[i], args, direct, sql_selected(rows, i), arena, error));       \
        return sql_arena_check(arena, error);                                                      \
    }

ORDERED(keep_values, 0)
ORDERED(keep_fraction_and_values, 1)

/* One percentile of `count` values in order; there is at least one. */
typedef enum status pick_percentile(const struct sql_datum *values, uint32_t count, double fraction,
                                    struct sql_datum *out, struct sql_error *error);

static enum status interpolate(const struct sql_datum *values, uint32_t count, double fraction,
                               struct sql_datum *out, struct sql_error *error) {
    double place = fraction * (count - 1), part = place - floor(place);
    const struct sql_datum *low = &values[(uint32_t)place], *high = low + 1;
    struct sql_interval step;
    *out = *low;
    if (part == 0) return STATUS_OK;
    if (low->type == SQL_FLOAT8) {
        out->float8 = low->float8 + (high->float8 - low->float8) * part;
        return STATUS_OK;
    }
    TRY(sql_interval_subtract(high->interval, low->interval, &step, error));
    TRY(sql_interval_scale(step, part, false, &step, error));
    return sql_interval_add(low->interval, step, &out->interval, error);
}

static enum status choose(const struct sql_datum *values, uint32_t count, double fraction,
                          struct sql_datum *out, UNUSED struct sql_error *error) {
    uint32_t place = (uint32_t)ceil(fraction * count);
    *out = values[place > 0 ? place - 1 : 0];
    return STATUS_OK;
}

/* The state begins with a fraction, or with an array of them, whose shape the result gets. */
static enum status finish_percentiles(const struct list_state *state, pick_percentile *pick,
                                      struct arena *arena, struct sql_datum *out,
                                      struct sql_error *error) {
    out->is_null = state->count < 2 || state->values[0].is_null;
    if (out->is_null) return STATUS_OK;
    struct sql_datum single = state->values[0];
    struct sql_array results = sql_array_of(SQL_FLOAT8, &single, 1);
    bool several = sql_type_is_array(single.type);
    if (several) TRY(sql_array_open(arena, &state->values[0], &results, error));
    results.element = state->values[1].type;
    for (uint32_t i = 0; i < results.count; i++) {
        struct sql_datum *result = &results.elements[i];
        double fraction = result->float8;
        result->type = results.element;
        if (result->is_null) continue;
        if (!(fraction >= 0 && fraction <= 1))
            return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                                 "percentile value %g is not between 0 and 1", fraction);
        TRY(pick(state->values + 1, state->count - 1, fraction, result, error));
    }
    if (several) return sql_array_close(arena, &results, out, error);
    *out = sql_datum_dup(arena, &single);
    return STATUS_OK;
}

AGGREGATE_FINISH(percentile_cont) {
    return finish_percentiles(opaque, interpolate, arena, out, error);
}

AGGREGATE_FINISH(percentile_disc) { return finish_percentiles(opaque, choose, arena, out, error); }

/* The first of the values that occur most often. */
AGGREGATE_FINISH(mode) {
    const struct list_state *state = opaque;
    uint32_t most = 0;
    uint32_t run = 0;
    uint32_t found = 0;
    out->is_null = state->count == 0;
    for (uint32_t i = 0; i < state->count && pace_step(arena_pace(arena), 10); i++) {
        bool again = i > 0 && sql_datum_compare(&state->values[i - 1], &state->values[i]) == 0;
        run = again ? run + 1 : 1;
        if (run <= most) continue;
        most = run;
        found = i;
    }
    if (!out->is_null) *out = sql_datum_dup(arena, &state->values[found]);
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

#define PERCENTILE(function, to, fraction, value, typed)                                           \
    {                                                                                              \
        .name = #function, .result = (to), .arg_count = 2, .args = {(fraction), (value)},          \
        .within_group = true, .state_size_bytes = sizeof(struct list_state),                       \
        .update = keep_fraction_and_values, .finish = (function), .needs_known_types = (typed)     \
    }
#define FRACTIONS SQL_ARRAY(SQL_FLOAT8)
#define LIST(spelled, to, update, finish, ...)                                                     \
    AGGREGATE_ROW(spelled, to, struct list_state, update, finish, __VA_ARGS__)

static const struct sql_aggregate aggregates[] = {
    LIST("array_agg", SQL_ANYARRAY, keep_rows, make_array, SQL_ANYNONARRAY),
    LIST("array_agg", SQL_ANYARRAY, keep_rows, make_array, SQL_ANYARRAY),
    LIST("json_agg", SQL_JSON, keep_rows, make_json_array, SQL_ANYELEMENT),
    LIST("JSON_AGG", SQL_JSON, keep_rows, make_json_rows, SQL_JSON), /* of whole rows */
    LIST("jsonb_agg", SQL_JSONB, keep_rows, make_json_array, SQL_ANYELEMENT),
    LIST("json_object_agg", SQL_JSON, keep_pairs, make_json_object, SQL_ANY, SQL_ANY),
    PERCENTILE(percentile_cont, SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8, false),
    PERCENTILE(percentile_cont, SQL_INTERVAL, SQL_FLOAT8, SQL_INTERVAL, true),
    PERCENTILE(percentile_cont, SQL_ARRAY(SQL_FLOAT8), FRACTIONS, SQL_FLOAT8, true),
    PERCENTILE(percentile_cont, SQL_ARRAY(SQL_INTERVAL), FRACTIONS, SQL_INTERVAL, true),
    PERCENTILE(percentile_disc, SQL_ANYELEMENT, SQL_FLOAT8, SQL_ANYELEMENT, false),
    PERCENTILE(percentile_disc, SQL_ANYARRAY, FRACTIONS, SQL_ANYNONARRAY, true),
    {"mode",
     1,
     {SQL_ANYELEMENT},
     SQL_ANYELEMENT,
     .within_group = true,
     .state_size_bytes = sizeof(struct list_state),
     .update = keep_values,
     .finish = mode},
    LIST("jsonb_object_agg", SQL_JSONB, keep_pairs, make_json_object, SQL_ANY, SQL_ANY),
};

const struct sql_aggregate_table sql_aggregates_lists = {aggregates, ARRAY_LEN(aggregates)};
