/* sql_functions_compare.c - = <> < <= > >= for every storage class, a column at a time.
 *
 * Integers of all widths share one representation and so one kernel. Text compares by bytes
 * unless it is wrapped (sql_collated.h). NaN equals itself and is greater than all other values. */
#include "sql_aggregate.h"
#include "sql_collated.h"
#include "sql_collator.h"
#include "sql_datetime.h"
#include "sql_registry.h"

static int order_integers(int64_t a, int64_t b) { return (a > b) - (a < b); }

static int order_booleans(uint8_t a, uint8_t b) { return a - b; }

static int order_texts(struct slice a, struct slice b) { return slice_compare(a, b); }

static int order_numerics(struct numeric a, struct numeric b) { return numeric_compare(&a, &b); }

/* Types with an order of their own. */
static int order_typed(struct pace *pace, enum sql_type type, struct slice a, struct slice b) {
    struct sql_datum left = sql_datum_text(type, a);
    struct sql_datum right = sql_datum_text(type, b);
    return sql_datum_compare_at(pace, &left, &right);
}
#define order_own(a, b) order_typed(arena_pace(context->arena), args[0]->type, a, b)

/* What may be long: steps of its comparison (budget.h). */
static uint64_t steps_of_texts(struct slice a, struct slice b) {
    enum { BYTES_A_STEP = 8 };
    return (a.len < b.len ? a.len : b.len) / BYTES_A_STEP;
}
#define NO_STEPS(a, b) 0

/* One kernel: `test` is applied to the order of the two values of each selected row. */
#define KERNEL(name, member, order, steps, test)                                                   \
    static enum status name(struct sql_eval_context *context,                                      \
                            const struct sql_column *const *args, struct sql_selection rows,       \
                            struct sql_column *out, struct sql_error *error) {                     \
        (void)error;                                                                               \
        for (uint32_t i = 0; i < rows.count; i++) {                                                \
            uint32_t row = sql_selected(rows, i);                                                  \
            uint32_t a = sql_column_at(args[0], row);                                              \
            uint32_t b = sql_column_at(args[1], row);                                              \
            uint64_t count = steps(args[0]->member[a], args[1]->member[b]);                        \
            if (count > 0 && !pace_step(arena_pace(context->arena), count)) break;                 \
            int compared = order(args[0]->member[a], args[1]->member[b]);                          \
            out->booleans[row] = (uint8_t)(compared test);                                         \
        }                                                                                          \
        return STATUS_OK;                                                                          \
    }

#define KERNELS(prefix, member, order, steps)                                                      \
    KERNEL(prefix##_eq, member, order, steps, == 0)                                                \
    KERNEL(prefix##_ne, member, order, steps, != 0)                                                \
    KERNEL(prefix##_lt, member, order, steps, < 0)                                                 \
    KERNEL(prefix##_le, member, order, steps, <= 0)                                                \
    KERNEL(prefix##_gt, member, order, steps, > 0)                                                 \
    KERNEL(prefix##_ge, member, order, steps, >= 0)

KERNELS(integers, integers, order_integers, NO_STEPS)
KERNELS(floats, floats, sql_float8_compare, NO_STEPS)
KERNELS(booleans, booleans, order_booleans, NO_STEPS)
KERNELS(texts, texts, order_texts, steps_of_texts)
KERNELS(own, texts, order_own, steps_of_texts)
KERNELS(numerics, numerics, order_numerics, NO_STEPS)
KERNELS(intervals, intervals, sql_interval_compare, NO_STEPS)

#define ROW(spelled, left, right, kernel)                                                          \
    {                                                                                              \
        .name = (spelled), .result = SQL_BOOL, .arg_count = 2, .args = {left, right},              \
        .vector = (kernel)                                                                         \
    }

#define ROWS(left, right, prefix)                                                                  \
    ROW("=", left, right, prefix##_eq), ROW("<>", left, right, prefix##_ne),                       \
        ROW("<", left, right, prefix##_lt), ROW("<=", left, right, prefix##_le),                   \
        ROW(">", left, right, prefix##_gt), ROW(">=", left, right, prefix##_ge)

/* The operators between two values of one type, by the column `comparison` of sql_type_list.h. */
#define OF_TYPE(type, storage, format, comparison, ...) COMPARE_##comparison(type)
#define COMPARE_NONE(type)
#define COMPARE_integers(type) ROWS(type, type, integers),
#define COMPARE_floats(type) ROWS(type, type, floats),
#define COMPARE_booleans(type) ROWS(type, type, booleans),
#define COMPARE_texts(type) ROWS(type, type, texts),
#define COMPARE_own(type) ROWS(type, type, own),
#define COMPARE_numerics(type) ROWS(type, type, numerics),
#define COMPARE_intervals(type) ROWS(type, type, intervals),

static const struct sql_function functions[] = {
    SQL_TYPES(OF_TYPE)
    /* Mixed types, pseudo-types, and xid, which has no order. */
    ROWS(SQL_INT8, SQL_INT4, integers),
    ROWS(SQL_INT4, SQL_INT8, integers),
    ROWS(SQL_INT2, SQL_INT4, integers),
    ROWS(SQL_INT2, SQL_INT8, integers),
    ROWS(SQL_INT4, SQL_INT2, integers),
    ROWS(SQL_INT8, SQL_INT2, integers),
    ROWS(SQL_ANYARRAY, SQL_ANYARRAY, own),
    ROWS(SQL_FLOAT4, SQL_FLOAT8, floats),
    ROWS(SQL_FLOAT8, SQL_FLOAT4, floats),
    ROWS(SQL_ANYENUM, SQL_ANYENUM, texts),
    {"=", SQL_BOOL, 2, {SQL_XID, SQL_XID}, .vector = integers_eq},
    {"<>", SQL_BOOL, 2, {SQL_XID, SQL_XID}, .vector = integers_ne},
    {"=", SQL_BOOL, 2, {SQL_XID, SQL_INT4}, .vector = integers_eq},
    {"<>", SQL_BOOL, 2, {SQL_XID, SQL_INT4}, .vector = integers_ne},
};

const struct sql_function_table sql_functions_compare = {functions, ARRAY_LEN(functions)};

/* ---- collated values ------------------------------------------------------------------------ */

SCALAR(wrap) {
    enum sql_collation collation = (enum sql_collation)args[1].integer;
    TRY(sql_collator_load(collation, error));
    out->text = sql_collated_wrap(context->arena, &args[0], collation);
    return STATUS_OK;
}

SCALAR(unwrap) {
    out->text = sql_collated_unwrap(args[0].text).text;
    return STATUS_OK;
}

static const struct sql_function collated_functions[] = {
    ROWS(SQL_COLLATED, SQL_COLLATED, own),
    SCALAR_ROW("COLLATED", SQL_COLLATED, wrap, SQL_ANY, SQL_INT4),
    SCALAR_ROW("UNCOLLATED", SQL_ANY, unwrap, SQL_COLLATED),
};

const struct sql_function *sql_collated_function(const char *name) {
    for (size_t i = 0; i < ARRAY_LEN(collated_functions); i++)
        if (strcmp(collated_functions[i].name, name) == 0) return &collated_functions[i];
    return strcmp(sql_collated_bucket.name, name) == 0 ? &sql_collated_bucket : NULL;
}

const struct sql_expr *sql_expr_strip_collated(const struct sql_expr *expr) {
    if (expr->kind != SQL_EXPR_CALL) return expr;
    sql_scalar_function function = expr->call.function->scalar;
    return function == wrap || function == unwrap ? expr->args[0] : expr;
}

uint32_t sql_expr_ordered_args(const struct sql_expr *node) {
    if (node->arg_count == 0 || !sql_collation_orders(node->args[0]->type)) return 0;
    if (node->kind == SQL_EXPR_LEAST || node->kind == SQL_EXPR_GREATEST) return node->arg_count;
    const struct sql_aggregate *aggregate = node->kind == SQL_EXPR_WINDOW ? node->window.aggregate
                                            : node->kind == SQL_EXPR_AGGREGATE
                                                ? node->aggregate.aggregate
                                                : NULL;
    if (aggregate) return sql_collated_aggregate(aggregate->name) != NULL;
    if (node->kind != SQL_EXPR_CALL || node->call.function->schema) return 0;
    struct slice name = slice_of_string(node->call.function->name);
    return sql_is_among(name, " < <= > >= width_bucket ") ? 2 : 0;
}
