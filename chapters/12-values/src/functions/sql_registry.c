/* sql_registry.c - which tables of functions there are, and what their writers share. */
#include "sql_registry.h"

static const struct sql_function_table the_end = {NULL, 0};

/* A program that links 19-search has its table instead. Descriptors and pushed-down programs are
 * decoded without a server at hand, so these functions cannot come from a plug-in. */
__attribute__((weak)) const struct sql_function_table sql_functions_search = {NULL, 0};

/* clang-format off */
const struct sql_function_table *const sql_function_tables[] = {
    &sql_functions_compare,
    &sql_functions_arithmetic,
    &sql_functions_float,
    &sql_functions_numeric,
    &sql_functions_date,
    &sql_functions_date_part,
    &sql_functions_date_make,
    &sql_functions_date_format,
    &sql_functions_date_parse,
    &sql_functions_number_format,
    &sql_functions_text,
    &sql_functions_pattern,
    &sql_functions_system,
    &sql_functions_object,
    &sql_functions_privilege,
    &sql_functions_quote,
    &sql_functions_lock,
    &sql_functions_session,
    &sql_functions_regex,
    &sql_functions_array,
    &sql_functions_rows,
    &sql_functions_bytes,
    &sql_functions_digest,
    &sql_functions_window,
    &sql_functions_json,
    &sql_functions_json_edit,
    &sql_functions_json_make,
    &sql_functions_json_rows,
    &sql_functions_json_path,
    &sql_functions_bit,
    &sql_functions_crypt,
    &sql_functions_record,
    &sql_functions_hash,
    &sql_functions_enum,
    &sql_functions_sequence,
    &sql_functions_inet,
    &sql_functions_monitoring,
    &sql_functions_point,
    &sql_functions_acl,
    &sql_functions_typmod,
    &sql_functions_search, /* last, because it may end the list */
    &the_end,
};
/* clang-format on */

void sql_integer_range(enum sql_type type, int64_t *low, int64_t *high) {
    *low = type == SQL_INT2 ? INT16_MIN : type == SQL_INT4 ? INT32_MIN : INT64_MIN;
    *high = type == SQL_INT2 ? INT16_MAX : type == SQL_INT4 ? INT32_MAX : INT64_MAX;
}

enum status sql_integer_range_error(enum sql_type type, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range",
                         type == SQL_OID ? "OID" : sql_type_info(type)->format_name);
}

enum status sql_numeric_status(enum status status, const char *sqlstate, const char *text,
                               struct sql_error *error) {
    if (status == STATUS_OK) return STATUS_OK;
    if (status == STATUS_INVALID) return sql_error_set(error, sqlstate, "%s", text);
    return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                         "value overflows numeric format");
}

const struct sql_function *sql_find_function(struct slice name, const uint32_t *oids,
                                             uint32_t count) {
    for (size_t t = 0; sql_function_tables[t]->functions != NULL; t++) {
        for (size_t i = 0; i < sql_function_tables[t]->count; i++) {
            const struct sql_function *function = &sql_function_tables[t]->functions[i];
            if (slice_equal(name, slice_of_string(function->name)) &&
                sql_types_have_oids(function->args, function->arg_count, function->result, oids,
                                    count))
                return function;
        }
    }
    return NULL;
}
