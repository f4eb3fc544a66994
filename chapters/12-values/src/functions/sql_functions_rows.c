/* sql_functions_rows.c - functions that return any number of rows. */
#include "row_codec.h"
#include "sql_array.h"
#include "sql_datetime.h"
#include "sql_registry.h"

#define ROWS(name)                                                                                 \
    static enum status name(struct sql_eval_context *context, struct sql_rows *rows,               \
                            struct sql_datum *out, bool *more, struct sql_error *error)

/* ---- generate_series ------------------------------------------------------------------------- */

static enum status check_step(bool zero, struct sql_error *error) {
    if (!zero) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "step size cannot equal zero");
}

/* start + n * step, in 128 bits: the last one may lie beyond the type. */
ROWS(integer_series) {
    (void)context;
    int64_t stop = rows->args[1].integer;
    int64_t step = rows->arg_count > 2 ? rows->args[2].integer : 1;
    TRY(check_step(step == 0, error));
    __int128 value = rows->args[0].integer + (__int128)step * (__int128)rows->given;
    *more = step > 0 ? value <= stop : value >= stop;
    out->integer = (int64_t)value;
    return STATUS_OK;
}

ROWS(numeric_series) {
    static const char *const names[] = {"start value", "stop value", "step size"};
    for (uint32_t i = 0; i < rows->arg_count; i++) {
        if (numeric_is_special(&rows->args[i].numeric))
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "%s cannot be %s",
                                 names[i],
                                 numeric_is_nan(&rows->args[i].numeric) ? "NaN" : "infinity");
    }
    struct arena *arena = context->arena;
    struct numeric step =
        rows->arg_count > 2 ? rows->args[2].numeric : numeric_from_int64(arena, 1);
    struct numeric zero = numeric_from_int64(arena, 0);
    struct numeric count = numeric_from_int64(arena, (int64_t)rows->given);
    struct numeric way;
    int direction = numeric_compare(&step, &zero);
    TRY(check_step(direction == 0, error));
    enum status status = numeric_mul(arena, &step, &count, &way);
    out->numeric = rows->args[0].numeric; /* the first has its own scale */
    if (status == STATUS_OK && rows->given > 0)
        status = numeric_add(arena, &rows->args[0].numeric, &way, &out->numeric);
    TRY(sql_numeric_status(status, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "value overflows", error));
    int order = numeric_compare(&out->numeric, &rows->args[1].numeric);
    *more = direction > 0 ? order <= 0 : order >= 0;
    return STATUS_OK;
}

/* Step by step: a month after the 31st of January is not two months after it. */
ROWS(moment_series) {
    static const struct sql_interval zero = {0, 0, 0};
    struct sql_datum *last = rows->state;
    int direction = sql_interval_compare(rows->args[2].interval, zero);
    TRY(check_step(direction == 0, error));
    *out = rows->args[0];
    if (last == NULL)
        last = rows->state = ARENA_NEW(rows->arena, struct sql_datum);
    else
        TRY(sql_add_interval(context->clock, last, rows->args[2].interval, out, error));
    *last = *out;
    int order = sql_datum_compare(out, &rows->args[1]);
    *more = direction > 0 ? order <= 0 : order >= 0;
    return STATUS_OK;
}

/* ---- arrays ---------------------------------------------------------------------------------- */

struct unnested {
    struct reader reader;
    struct sql_array array;
};

/* Reads one element at a time. */
ROWS(unnest) {
    struct unnested *state = rows->state;
    if (state == NULL) {
        state = rows->state = ARENA_NEW(rows->arena, struct unnested);
        state->reader = sql_array_read(&rows->args[0], &state->array);
    }
    *more = rows->given < state->array.count;
    if (!*more) return STATUS_OK;
    *out = row_element_get(&state->reader, state->array.element, context->arena);
    return state->reader.failed
               ? sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "an array is malformed")
               : STATUS_OK;
}

enum status sql_rows_of_array(struct sql_eval_context *context, struct sql_rows *rows,
                              sql_scalar_function function, struct sql_datum *out, bool *more,
                              struct sql_error *error) {
    struct unnested *state = rows->state;
    if (state == NULL) {
        struct sql_eval_context lasting = *context;
        struct sql_datum array = {.type = SQL_ARRAY(out->type)};
        lasting.arena = rows->arena;
        lasting.kept = NULL;
        state = rows->state = ARENA_NEW(rows->arena, struct unnested);
        TRY(function(&lasting, rows->args, rows->arg_count, &array, error));
        if (!array.is_null) state->reader = sql_array_read(&array, &state->array);
    }
    *more = rows->given < state->array.count;
    if (*more) *out = row_element_get(&state->reader, state->array.element, context->arena);
    return STATUS_OK;
}

/* The numbers of a dimension's elements. */
ROWS(subscripts) {
    (void)context;
    (void)error;
    struct sql_array array;
    int64_t dimension = rows->args[1].integer;
    (void)sql_array_read(&rows->args[0], &array);
    *more = dimension >= 1 && dimension <= array.dimensions &&
            rows->given < array.lengths[dimension - 1];
    if (!*more) return STATUS_OK;
    bool reverse = rows->arg_count > 2 && rows->args[2].boolean;
    uint64_t at = reverse ? array.lengths[dimension - 1] - 1 - rows->given : rows->given;
    out->integer = array.first[dimension - 1] + (int64_t)at;
    return STATUS_OK;
}

static const struct sql_rows_column expand_columns[] = {{"x", SQL_ANYELEMENT}, {"n", SQL_INT4}};

ROWS(expand_to_columns) {
    out[1].integer = (int64_t)rows->given + 1;
    return unnest(context, rows, out, more, error);
}

/* {x,n}: an element and its number, from 1. */
ROWS(expand) {
    struct sql_datum element = {.type = SQL_INT4};
    TRY(unnest(context, rows, &element, more, error));
    if (!*more) return STATUS_OK;
    struct sql_datum pair[] = {element, sql_datum_int(SQL_INT4, (int64_t)rows->given + 1)};
    pair[0].type = SQL_INT4;
    struct sql_array array = sql_array_of(SQL_INT4, pair, ARRAY_LEN(pair));
    return sql_array_close(context->arena, &array, out, error);
}

/* Asks the catalog for each value of one row. The rows end where it answers NULL. */
static enum status ask_row(struct sql_eval_context *context, enum sql_question question,
                           uint64_t row, uint32_t column_count, struct sql_datum *out, bool *more,
                           struct sql_error *error) {
    for (uint32_t i = 0; i < column_count; i++) {
        struct sql_datum cell[] = {sql_datum_int(SQL_INT8, (int64_t)row),
                                   sql_datum_int(SQL_INT8, i)};
        struct sql_datum value = {.type = SQL_TEXT};
        TRY(sql_object_ask(context->objects, question, cell, 2, context->arena, &value, error));
        *more = !value.is_null;
        if (!*more) break;
        TRY(sql_datum_parse(context->arena, NULL, SQL_TYPED(out[i].type), value.text, &out[i],
                            error));
    }
    return STATUS_OK;
}

static const struct sql_rows_column keyword_columns[] = {{"word", SQL_TEXT},
                                                         {"catcode", SQL_CHAR},
                                                         {"barelabel", SQL_BOOL},
                                                         {"catdesc", SQL_TEXT},
                                                         {"baredesc", SQL_TEXT}};
static const struct sql_rows_column extension_columns[] = {
    {"name", SQL_NAME}, {"default_version", SQL_TEXT}, {"comment", SQL_TEXT}};

ROWS(keywords) {
    return ask_row(context, SQL_ASK_KEYWORD, rows->given, ARRAY_LEN(keyword_columns), out, more,
                   error);
}

ROWS(extensions) {
    return ask_row(context, SQL_ASK_EXTENSION, rows->given, ARRAY_LEN(extension_columns), out, more,
                   error);
}

/* Of partitions and foreign tables, which there are not. */
ROWS(none) {
    (void)context, (void)rows, (void)out, (void)error;
    *more = false;
    return STATUS_OK;
}

static const struct sql_rows_column partition_columns[] = {{"relid", SQL_REGCLASS},
                                                           {"parentrelid", SQL_REGCLASS},
                                                           {"isleaf", SQL_BOOL},
                                                           {"level", SQL_INT4}};
static const struct sql_rows_column option_columns[] = {{"option_name", SQL_TEXT},
                                                        {"option_value", SQL_TEXT}};

/* ---- the table ------------------------------------------------------------------------------- */

#define SERIES(type, function)                                                                     \
    {.name = "generate_series",                                                                    \
     .result = (type),                                                                             \
     .arg_count = 2,                                                                               \
     .args = {(type), (type)},                                                                     \
     .rows = (function)},                                                                          \
    {                                                                                              \
        .name = "generate_series", .result = (type), .arg_count = 3,                               \
        .args = {(type), (type), (type)}, .rows = (function)                                       \
    }

#define MOMENTS(type, when)                                                                        \
    {                                                                                              \
        .name = "generate_series", .result = (type), .arg_count = 3,                               \
        .args = {(type), (type), SQL_INTERVAL}, .volatility = (when), .rows = moment_series        \
    }

static const struct sql_function functions[] = {
    SERIES(SQL_INT4, integer_series),
    SERIES(SQL_INT8, integer_series),
    SERIES(SQL_NUMERIC, numeric_series),
    MOMENTS(SQL_TIMESTAMP, SQL_IMMUTABLE),
    MOMENTS(SQL_TIMESTAMPTZ, SQL_STABLE),
    {.name = "unnest",
     .result = SQL_ANYELEMENT,
     .arg_count = 1,
     .args = {SQL_ANYARRAY},
     .rows = unnest},
    {.name = "pg_options_to_table",
     .result = SQL_TEXT,
     .arg_count = 1,
     .args = {SQL_ARRAY(SQL_TEXT)},
     .rows = none,
     .columns = option_columns,
     .column_count = ARRAY_LEN(option_columns)},
    {.name = "pg_get_keywords",
     .result = SQL_TEXT,
     .rows = keywords,
     .columns = keyword_columns,
     .column_count = ARRAY_LEN(keyword_columns)},
    {.name = "pg_available_extensions",
     .result = SQL_NAME,
     .rows = extensions,
     .columns = extension_columns,
     .column_count = ARRAY_LEN(extension_columns)},
    {.name = "pg_partition_ancestors",
     .result = SQL_REGCLASS,
     .arg_count = 1,
     .args = {SQL_REGCLASS},
     .rows = none},
    {.name = "pg_partition_tree",
     .result = SQL_REGCLASS,
     .arg_count = 1,
     .args = {SQL_REGCLASS},
     .rows = none,
     .columns = partition_columns,
     .column_count = ARRAY_LEN(partition_columns)},
    {.name = "_pg_expandarray",
     .result = SQL_ARRAY(SQL_INT4),
     .arg_count = 1,
     .args = {SQL_ARRAY(SQL_INT4)},
     .rows = expand},
    TYPED_ROW("PG_EXPANDARRAY", SQL_ANYELEMENT, (SQL_ANYARRAY), .rows = expand_to_columns,
              .columns = expand_columns, .column_count = ARRAY_LEN(expand_columns)),
    {.name = "generate_subscripts",
     .result = SQL_INT4,
     .arg_count = 2,
     .args = {SQL_ANYARRAY, SQL_INT4},
     .rows = subscripts},
    {.name = "generate_subscripts",
     .result = SQL_INT4,
     .arg_count = 3,
     .args = {SQL_ANYARRAY, SQL_INT4, SQL_BOOL},
     .rows = subscripts},
};

const struct sql_function_table sql_functions_rows = {functions, ARRAY_LEN(functions)};
