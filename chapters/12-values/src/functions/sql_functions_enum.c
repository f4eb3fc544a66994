/* sql_functions_enum.c - enum_first, enum_last and enum_range.
 *
 * The binder passes all values of the type as an additional first argument (sql_build_enum.c). */
#include "sql_array.h"
#include "sql_registry.h"

static enum status pick_end(struct arena *arena, const struct sql_datum *all, bool last,
                            struct sql_datum *out, struct sql_error *error) {
    struct sql_array array = {0};
    if (!all->is_null) TRY(sql_array_open(arena, all, &array, error));
    if (array.count == 0) return sql_error_set(error, "55000", "enum contains no values");
    *out = array.elements[last ? array.count - 1 : 0];
    return STATUS_OK;
}

SCALAR(enum_first) { return pick_end(context->arena, &args[0], false, out, error); }

SCALAR(enum_last) { return pick_end(context->arena, &args[0], true, out, error); }

/* A NULL bound is no bound. */
SCALAR(enum_range) {
    struct sql_array array;
    uint32_t count = 0;
    *out = args[0];
    if (arg_count == 2 || out->is_null) return STATUS_OK;
    TRY(sql_array_open(context->arena, &args[0], &array, error));
    for (uint32_t i = 0; i < array.count; i++) {
        const struct sql_datum *value = &array.elements[i];
        if (value->is_null) continue;
        if (!args[1].is_null && sql_datum_compare(value, &args[1]) < 0) continue;
        if (!args[2].is_null && sql_datum_compare(value, &args[2]) > 0) continue;
        array.elements[count++] = *value;
    }
    array = sql_array_of(array.element, array.elements, count);
    return sql_array_close(context->arena, &array, out, error);
}

#define ROW(function, to, ...)                                                                     \
    TYPED_ROW(#function, to, (SQL_ANYARRAY, __VA_ARGS__), .scalar = (function),                    \
              .not_strict = true, .volatility = SQL_STABLE)

static const struct sql_function functions[] = {
    ROW(enum_first, SQL_ANYENUM, SQL_ANYENUM),
    ROW(enum_last, SQL_ANYENUM, SQL_ANYENUM),
    ROW(enum_range, SQL_ANYARRAY, SQL_ANYENUM),
    ROW(enum_range, SQL_ANYARRAY, SQL_ANYENUM, SQL_ANYENUM),
};

const struct sql_function_table sql_functions_enum = {functions, ARRAY_LEN(functions)};
