/* sql_functions_window.c - row_number, rank, lag and all others that need OVER (...). */
#include "sql_registry.h"

#define WINDOW(name)                                                                               \
    static enum status name(UNUSED const struct sql_window_row *at,                                \
                            UNUSED const struct sql_datum *args, UNUSED uint32_t arg_count,        \
                            UNUSED struct sql_datum *out, UNUSED int64_t *fetch,                   \
                            UNUSED struct sql_error *error)
/* Those that only count. */
#define COUNTED(name, member, value)                                                               \
    WINDOW(name) {                                                                                 \
        out->member = value;                                                                       \
        return STATUS_OK;                                                                          \
    }

COUNTED(row_number, integer, at->row + 1)
COUNTED(rank, integer, at->peers + 1)
COUNTED(dense_rank, integer, at->group + 1)
COUNTED(percent_rank, float8,
        at->row_count > 1 ? (double)at->peers / (double)(at->row_count - 1) : 0)
COUNTED(cume_dist, float8, (double)at->peers_end / (double)at->row_count)

static enum status at_least_one(const struct sql_datum *arg, const char *sqlstate, const char *name,
                                struct sql_error *error) {
    if (arg->is_null || arg->integer > 0) return STATUS_OK;
    return sql_error_set(error, sqlstate, "argument of %s must be greater than zero", name);
}

/* Of n parts as equal as can be, the first ones have one row more. */
WINDOW(ntile) {
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    TRY(at_least_one(&args[0], "22014", "ntile", error));
    int64_t size = at->row_count / args[0].integer, larger = at->row_count % args[0].integer;
    int64_t in_larger = larger * (size + 1);
    out->integer =
        at->row < in_larger ? at->row / (size + 1) + 1 : larger + (at->row - in_larger) / size + 1;
    return STATUS_OK;
}

/* (value, distance, default) */
static enum status neighbour(const struct sql_window_row *at, const struct sql_datum *args,
                             uint32_t arg_count, int sign, struct sql_datum *out, int64_t *fetch) {
    out->is_null = arg_count > 1 && args[1].is_null;
    if (out->is_null) return STATUS_OK;
    int64_t row = at->row + sign * (arg_count > 1 ? args[1].integer : 1);
    bool inside = row >= 0 && row < at->row_count;
    if (!inside && arg_count > 2)
        *out = args[2];
    else
        *fetch = row;
    return STATUS_OK;
}

WINDOW(lag) { return neighbour(at, args, arg_count, -1, out, fetch); }
WINDOW(lead) { return neighbour(at, args, arg_count, 1, out, fetch); }

/* The n-th row of the frame, from 0; -1 if it has fewer. */
static int64_t nth_row(const struct sql_window_row *at, int64_t n) {
    for (uint32_t i = 0; i < at->piece_count; i++) {
        int64_t count = at->frame[i].end - at->frame[i].first;
        if (n < count) return at->frame[i].first + n;
        n -= count;
    }
    return -1;
}

WINDOW(first_value) {
    *fetch = nth_row(at, 0);
    out->is_null = *fetch < 0;
    return STATUS_OK;
}

WINDOW(last_value) {
    out->is_null = at->piece_count == 0;
    if (!out->is_null) *fetch = at->frame[at->piece_count - 1].end - 1;
    return STATUS_OK;
}

WINDOW(nth_value) {
    TRY(at_least_one(&args[1], "22016", "nth_value", error));
    *fetch = args[1].is_null ? -1 : nth_row(at, args[1].integer - 1);
    out->is_null = *fetch < 0;
    return STATUS_OK;
}

#define NUMBERED(spelled, to, function)                                                            \
    { .name = (spelled), .result = (to), .not_strict = true, .window = (function) }
#define ROW(spelled, to, function, ...)                                                            \
    {                                                                                              \
        .name = (spelled), .result = (to), .args = {__VA_ARGS__},                                  \
        .arg_count = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type),               \
        .window = (function), .not_strict = true                                                   \
    }
#define NEIGHBOUR(name, function)                                                                  \
    ROW(name, SQL_ANYELEMENT, function, SQL_ANYELEMENT),                                           \
        ROW(name, SQL_ANYELEMENT, function, SQL_ANYELEMENT, SQL_INT4),                             \
        ROW(name, SQL_ANYCOMPATIBLE, function, SQL_ANYCOMPATIBLE, SQL_INT4, SQL_ANYCOMPATIBLE)

static const struct sql_function functions[] = {
    NUMBERED("row_number", SQL_INT8, row_number),
    NUMBERED("rank", SQL_INT8, rank),
    NUMBERED("dense_rank", SQL_INT8, dense_rank),
    NUMBERED("percent_rank", SQL_FLOAT8, percent_rank),
    NUMBERED("cume_dist", SQL_FLOAT8, cume_dist),
    ROW("ntile", SQL_INT4, ntile, SQL_INT4),
    NEIGHBOUR("lag", lag),
    NEIGHBOUR("lead", lead),
    ROW("first_value", SQL_ANYELEMENT, first_value, SQL_ANYELEMENT),
    ROW("last_value", SQL_ANYELEMENT, last_value, SQL_ANYELEMENT),
    ROW("nth_value", SQL_ANYELEMENT, nth_value, SQL_ANYELEMENT, SQL_INT4),
};

const struct sql_function_table sql_functions_window = {functions, ARRAY_LEN(functions)};
