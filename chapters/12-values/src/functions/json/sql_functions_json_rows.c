/* sql_functions_json_rows.c - the elements and members of json and jsonb, and the parts of a text,
 * a row each. */
#include "sql_json.h"
#include "sql_registry.h"

#define ROWS(name)                                                                                 \
    static enum status name(UNUSED struct sql_eval_context *context, struct sql_rows *rows,        \
                            struct sql_datum *out, bool *more, struct sql_error *error)

enum family { ELEMENTS, EACH, KEYS };

/* What PostgreSQL says, of json and of jsonb: to the other container and to a scalar. %s:
 * "_text". */
static const char *const refusals[][2][2] = {
    [ELEMENTS] = {{"cannot call json_array_elements%s on a non-array",
                   "cannot call json_array_elements%s on a scalar"},
                  {"cannot extract elements from an object",
                   "cannot extract elements from a scalar"}},
    [EACH] = {{"cannot deconstruct an array as an object", "cannot deconstruct a scalar"},
              {"cannot call jsonb_each%s on a non-object",
               "cannot call jsonb_each%s on a non-object"}},
    [KEYS] = {{"cannot call json_object_keys on an array",
               "cannot call json_object_keys on a scalar"},
              {"cannot call jsonb_object_keys on an array",
               "cannot call jsonb_object_keys on a scalar"}},
};

/* The part whose turn it is: rows->state is the one before. */
static enum status next_part(struct sql_rows *rows, enum family family, bool as_text,
                             const struct json **out, struct sql_error *error) {
    const struct json *last = rows->state;
    *out = NULL;
    if (last != NULL) {
        *out = last->next;
    } else {
        struct json *top;
        TRY(json_parse(rows->arena, rows->args[0].text, &top, error));
        if (top->kind != (family == ELEMENTS ? JSON_ARRAY : JSON_OBJECT)) {
            bool binary = rows->args[0].type == SQL_JSONB;
            const char *refusal = refusals[family][binary][top->kind < JSON_ARRAY];
            const char *message = arena_printf(rows->arena, refusal, as_text ? "_text" : "");
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", message);
        }
        *out = top->first;
    }
    if (*out != NULL) rows->state = (void *)(uintptr_t)*out;
    return STATUS_OK;
}

static void give(const struct json *part, bool as_text, struct sql_datum *out) {
    out->is_null = as_text && part->kind == JSON_NULL;
    out->text = as_text && part->kind == JSON_STRING ? part->text : part->source;
}

#define PARTS(elements, each, as_text)                                                             \
    ROWS(elements) {                                                                               \
        const struct json *part;                                                                   \
        TRY(next_part(rows, ELEMENTS, as_text, &part, error));                                     \
        *more = part != NULL;                                                                      \
        if (*more) give(part, as_text, out);                                                       \
        return STATUS_OK;                                                                          \
    }                                                                                              \
    ROWS(each) {                                                                                   \
        const struct json *part;                                                                   \
        TRY(next_part(rows, EACH, as_text, &part, error));                                         \
        *more = part != NULL;                                                                      \
        if (!*more) return STATUS_OK;                                                              \
        out[0].text = part->name;                                                                  \
        give(part, as_text, &out[1]);                                                              \
        return STATUS_OK;                                                                          \
    }

PARTS(elements, each, false)
PARTS(elements_text, each_text, true)

ROWS(object_keys) {
    const struct json *part;
    TRY(next_part(rows, KEYS, false, &part, error));
    *more = part != NULL;
    if (*more) out->text = part->name;
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

#define COLUMNS(name, ...) static const struct sql_rows_column name[] = {__VA_ARGS__}
COLUMNS(json_value, {"value", SQL_JSON});
COLUMNS(jsonb_value, {"value", SQL_JSONB});
COLUMNS(text_value, {"value", SQL_TEXT});
COLUMNS(json_member_row, {"key", SQL_TEXT}, {"value", SQL_JSON});
COLUMNS(jsonb_member_row, {"key", SQL_TEXT}, {"value", SQL_JSONB});
COLUMNS(text_member_row, {"key", SQL_TEXT}, {"value", SQL_TEXT});

#define ROW(spelled, from, to, function, its_columns)                                              \
    {                                                                                              \
        .name = (spelled), .result = (to), .arg_count = 1, .args = {from}, .rows = (function),     \
        .columns = (its_columns), .column_count = ARRAY_LEN(its_columns)                           \
    }
#define BOTH(type, prefix, value, member)                                                          \
    ROW(prefix "_array_elements", type, type, elements, value),                                    \
        ROW(prefix "_array_elements_text", type, SQL_TEXT, elements_text, text_value),             \
        ROW(prefix "_each", type, SQL_TEXT, each, member),                                         \
        ROW(prefix "_each_text", type, SQL_TEXT, each_text, text_member_row), {                    \
        .name = prefix "_object_keys", .result = SQL_TEXT, .arg_count = 1, .args = {type},         \
        .rows = object_keys                                                                        \
    }

static const struct sql_function functions[] = {
    BOTH(SQL_JSON, "json", json_value, json_member_row),
    BOTH(SQL_JSONB, "jsonb", jsonb_value, jsonb_member_row),
};

const struct sql_function_table sql_functions_json_rows = {functions, ARRAY_LEN(functions)};
