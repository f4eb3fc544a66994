/* sql_registry.h - the tables of functions, and small tools for those who write functions.
 *
 * Included by sql_functions_*.c, sql_resolve.c, sql_calculator.c and whoever lists functions. A new
 * family of functions is a new file and a row in sql_registry.c. */
#ifndef CAIRN_SQL_REGISTRY_H
#define CAIRN_SQL_REGISTRY_H

#include "mem.h"
#include "sql_expr.h"
#include "sql_function.h"
#include "sql_text.h"

/* The head of a function that computes one row: it need not use all that it is given. */
#define UNUSED __attribute__((unused))
#define SCALAR(name)                                                                               \
    static enum status name(UNUSED struct sql_eval_context *context,                               \
                            UNUSED const struct sql_datum *args, UNUSED uint32_t arg_count,        \
                            struct sql_datum *out, UNUSED struct sql_error *error)
/* Its row in a table: the name in SQL, the type of the result, the function, types of arguments. */
#define SCALAR_ROW(spelled, to, function, ...)                                                     \
    {                                                                                              \
        .name = (spelled), .result = (to), .args = {__VA_ARGS__},                                  \
        .arg_count = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type),               \
        .scalar = (function)                                                                       \
    }
/* The same of one whose result depends on the session's time zone, or on the time. */
#define STABLE_ROW(spelled, to, function, ...)                                                     \
    {                                                                                              \
        .name = (spelled), .result = (to), .args = {__VA_ARGS__},                                  \
        .arg_count = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type),               \
        .scalar = (function), .volatility = SQL_STABLE                                             \
    }
/* The same of one that computes on NULL arguments too. */
#define LAX_ROW(spelled, to, function, ...)                                                        \
    {                                                                                              \
        .name = (spelled), .result = (to), .args = {__VA_ARGS__},                                  \
        .arg_count = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type),               \
        .scalar = (function), .not_strict = true                                                   \
    }

/* `types`: of the arguments, in parentheses. Designated initializers follow. */
#define TYPED_ROW(spelled, to, types, ...)                                                         \
    { .name = (spelled), .result = (to), ROW_ARGS types, __VA_ARGS__ }
#define TEMPLATE_ROW(spelled, to, function, stability, type)                                       \
    {                                                                                              \
        .name = (spelled), .result = (to), ROW_ARGS(type, SQL_TEXT), .volatility = (stability),    \
        .scalar = (function)                                                                       \
    }
#define ROW_ARGS(...)                                                                              \
    .args = {__VA_ARGS__},                                                                         \
    .arg_count = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type)

struct sql_function_table {
    const struct sql_function *functions;
    size_t count;
};

/* All tables, ended by one without functions. */
extern const struct sql_function_table *const sql_function_tables[];

extern const struct sql_function_table sql_functions_arithmetic;
extern const struct sql_function_table sql_functions_compare;
extern const struct sql_function_table sql_functions_search;
extern const struct sql_function_table sql_functions_float;
extern const struct sql_function_table sql_functions_numeric;
extern const struct sql_function_table sql_functions_rows;
extern const struct sql_function_table sql_functions_date;
extern const struct sql_function_table sql_functions_date_part;
extern const struct sql_function_table sql_functions_date_make;
extern const struct sql_function_table sql_functions_date_format;
extern const struct sql_function_table sql_functions_date_parse;
extern const struct sql_function_table sql_functions_number_format;
extern const struct sql_function_table sql_functions_text;
extern const struct sql_function_table sql_functions_pattern;
extern const struct sql_function_table sql_functions_system;
extern const struct sql_function_table sql_functions_sequence;
extern const struct sql_function_table sql_functions_object;
extern const struct sql_function_table sql_functions_privilege;
extern const struct sql_function_table sql_functions_quote;
extern const struct sql_function_table sql_functions_lock;
extern const struct sql_function_table sql_functions_session;
extern const struct sql_function_table sql_functions_regex;
extern const struct sql_function_table sql_functions_array;
extern const struct sql_function_table sql_functions_window;
extern const struct sql_function_table sql_functions_bytes;
extern const struct sql_function_table sql_functions_digest;
extern const struct sql_function_table sql_functions_json;
extern const struct sql_function_table sql_functions_json_edit;
extern const struct sql_function_table sql_functions_json_make;
extern const struct sql_function_table sql_functions_json_rows;
extern const struct sql_function_table sql_functions_json_path;
extern const struct sql_function_table sql_functions_bit;
extern const struct sql_function_table sql_functions_crypt;
extern const struct sql_function_table sql_functions_record;
extern const struct sql_function_table sql_functions_hash;
extern const struct sql_function_table sql_functions_enum;
extern const struct sql_function_table sql_functions_inet;
extern const struct sql_function_table sql_functions_monitoring;
extern const struct sql_function_table sql_functions_point;
extern const struct sql_function_table sql_functions_acl;
extern const struct sql_function_table sql_functions_typmod;

/* sql_resolve_function over the given tables (ended like sql_function_tables). */
enum status sql_resolve_among(const struct sql_function_table *const *tables, struct slice name,
                              const enum sql_type *args, uint32_t arg_count, int position,
                              struct sql_resolved *out, struct sql_error *error) MUST_CHECK;

/* The elements of the array that `function` returns, a row each. */
enum status sql_rows_of_array(struct sql_eval_context *context, struct sql_rows *rows,
                              sql_scalar_function function, struct sql_datum *out, bool *more,
                              struct sql_error *error) MUST_CHECK;
/* Appends a value as JSON; the same as a member's name. */
enum status sql_put_json(struct arena *arena, const struct sql_clock *clock,
                         const struct sql_datum *value, struct buf *out,
                         struct sql_error *error) MUST_CHECK;
enum status sql_put_json_name(struct arena *arena, const struct sql_clock *clock,
                              const struct sql_datum *name, struct buf *out,
                              struct sql_error *error) MUST_CHECK;
/* A result of out->type, json or jsonb, that was put together in `text`, as sql_text_take. */
enum status sql_take_json(struct arena *arena, struct buf *text, enum status status,
                          struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* Printing cannot fail, so call this first. 53200 if it would take much more memory than the value
 * has, and more than the arena's budget allows. */
enum status sql_check_printable(const struct arena *arena, const struct sql_datum *value,
                                struct sql_error *error) MUST_CHECK;
/* A cast: to the text that a client sees, which of a regclass is a name. */
enum status sql_print_to_text(struct sql_eval_context *context, const struct sql_datum *from,
                              struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* A cast: from jsonb to a boolean or a number. */
enum status sql_json_to_scalar(struct sql_eval_context *context, const struct sql_datum *from,
                               struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* Casts: from inet or cidr to a text that always has the netmask; and from inet to its network. */
enum status sql_inet_to_text(struct sql_eval_context *context, const struct sql_datum *from,
                             struct sql_datum *out, struct sql_error *error) MUST_CHECK;
enum status sql_inet_to_cidr(struct sql_eval_context *context, const struct sql_datum *from,
                             struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* A cast: from bit to integer or bigint, in two's complement. */
enum status sql_bits_to_integer(struct sql_eval_context *context, const struct sql_datum *from,
                                struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* A pattern of SIMILAR TO as a regular expression. `lazy`: for SUBSTRING, whose first part must
 * match as little as it can. */
enum status sql_similar_to_regex(struct sql_eval_context *context, struct slice pattern,
                                 struct slice escape, bool lazy, struct sql_datum *out,
                                 struct sql_error *error) MUST_CHECK;
/* 22003 "integer out of range" for the type. */
enum status sql_integer_range_error(enum sql_type type, struct sql_error *error);
void sql_integer_range(enum sql_type type, int64_t *low, int64_t *high);
/* Translates what numeric.h answers: TOO_LARGE is 22003, INVALID the SQLSTATE and text given. */
enum status sql_numeric_status(enum status status, const char *sqlstate, const char *text,
                               struct sql_error *error) MUST_CHECK;

#endif
