/* sql_aggregate_internal.h - for those who write or list aggregates. A new family
 * is a new file and a row in sql_aggregate_resolve.c. */
#ifndef CAIRN_SQL_AGGREGATE_INTERNAL_H
#define CAIRN_SQL_AGGREGATE_INTERNAL_H

#include "sql_aggregate.h"
#include "sql_registry.h"

struct sql_aggregate_table {
    const struct sql_aggregate *aggregates;
    size_t count;
};
extern const struct sql_aggregate_table sql_aggregates_basic;
extern const struct sql_aggregate_table sql_aggregates_lists;
extern const struct sql_aggregate_table sql_aggregates_statistics;

/* The rows of all tables, one by one; NULL after the last. */
const struct sql_aggregate *sql_aggregate_at(size_t i);

/* The states' loop: the block behind the type folds the value at `at` of args[0], which is not
 * NULL, into `state`. */
#define AGGREGATE_UPDATE(name, state_type, ...)                                                    \
    static enum status name(void *const *states, const struct sql_column *const *args,             \
                            struct sql_selection rows, UNUSED struct arena *arena,                 \
                            UNUSED struct sql_error *error) {                                      \
        for (uint32_t i = 0; i < rows.count; i++) {                                                \
            uint32_t row = sql_selected(rows, i);                                                  \
            if (sql_column_is_null(args[0], row)) continue;                                        \
            UNUSED uint32_t at = sql_column_at(args[0], row);                                      \
            state_type *state = states[i];                                                         \
            __VA_ARGS__;                                                                           \
        }                                                                                          \
        return STATUS_OK;                                                                          \
    }

#define AGGREGATE_FINISH(name)                                                                     \
    static enum status name(const void *opaque, UNUSED const struct sql_clock *clock,              \
                            UNUSED struct arena *arena, struct sql_datum *out,                     \
                            UNUSED struct sql_error *error)

/* Its row in a table: name, type of the result, the state's type, functions, types of arguments. */
#define AGGREGATE_ROW(spelled, to, state_type, update_function, finish_function, ...)              \
    {                                                                                              \
        .name = (spelled), .result = (to), .args = {__VA_ARGS__},                                  \
        .arg_count = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type),               \
        .state_size_bytes = sizeof(state_type), .update = (update_function),                       \
        .finish = (finish_function)                                                                \
    }

#endif
