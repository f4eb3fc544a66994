/* sql_functions_record.c - internal functions that stand in for records.
 *
 * There are no composite types. The binder rewrites json_to_record and its relatives
 * (sql_binder_record.c), rows in count (sql_binder_whole_row.c), and the fields and texts of rows
 * (sql_binder_fields.c) as calls of these. */
#include <ctype.h>

#include "row_codec.h"
#include "sql_array.h"
#include "sql_json.h"
#include "sql_record.h"
#include "sql_registry.h"

static struct slice plain_text(const struct json *value) {
    return value->kind == JSON_STRING ? value->text : value->source;
}

/* Appends a JSON value in the syntax of array literals. Elements keep their JSON syntax if
 * `raw`. */
static void put_array_literal(const struct json *value, bool raw, unsigned depth, struct buf *out) {
    if (value->kind == JSON_NULL) {
        buf_append_string(out, "NULL");
    } else if (value->kind == JSON_ARRAY && depth <= SQL_ARRAY_DIMENSIONS_MAX) {
        buf_append_byte(out, '{');
        for (const struct json *element = value->first; element; element = element->next) {
            put_array_literal(element, raw, depth + 1, out);
            if (element->next) buf_append_byte(out, ',');
        }
        buf_append_byte(out, '}');
    } else {
        struct slice text = raw ? value->source : plain_text(value);
        buf_append_byte(out, '"');
        for (size_t i = 0; i < text.len; i++) {
            if (text.data[i] == '"' || text.data[i] == '\\') buf_append_byte(out, '\\');
            buf_append_byte(out, text.data[i]);
        }
        buf_append_byte(out, '"');
    }
}

/* (object, name, NULL of a type): the member as input text for that type. */
SCALAR(record_field) {
    struct json *object;
    out->is_null = true;
    if (args[0].is_null || args[1].is_null) return STATUS_OK;
    TRY(json_parse(context->arena, args[0].text, &object, error));
    if (object->kind != JSON_OBJECT) {
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "only a JSON object can be converted to a record");
    }
    const struct json *member = json_member(object, args[1].text);
    if (!member || member->kind == JSON_NULL) return STATUS_OK;
    out->is_null = false;
    bool array = sql_type_is_array(args[2].type) && member->kind == JSON_ARRAY;
    enum sql_type type = array ? sql_type_element(args[2].type) : args[2].type;
    bool raw = type == SQL_JSON || type == SQL_JSONB;
    out->text = raw ? member->source : plain_text(member);
    if (!array) return STATUS_OK;
    struct buf literal = BUF_INIT;
    put_array_literal(member, raw, 0, &literal);
    return sql_text_take(context, &literal, STATUS_OK, out, error);
}

/* (present, fields...): bytes that are equal for rows that are not distinct. */
SCALAR(record_key) {
    struct buf key = BUF_INIT;
    enum status status = STATUS_OK;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    for (uint32_t i = 1; i < arg_count && status == STATUS_OK; i++) {
        row_key_put(&key, &args[i]);
        status = sql_text_may_grow(context->arena, &key, error);
    }
    return sql_text_take(context, &key, status, out, error);
}

/* As PostgreSQL prints a field of a row: in quotes if it is empty or has special characters. */
static void put_field(struct buf *out, struct slice text) {
    bool quoted = text.len == 0;
    for (size_t i = 0; i < text.len; i++)
        quoted |= strchr("\"\\(),", text.data[i]) || isspace(text.data[i]);
    if (quoted) buf_append_byte(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '"' || text.data[i] == '\\') buf_append_byte(out, text.data[i]);
        buf_append_byte(out, text.data[i]);
    }
    if (quoted) buf_append_byte(out, '"');
}

enum status sql_record_text(struct sql_eval_context *context, const struct sql_datum *fields,
                            uint32_t count, struct sql_datum *out, struct sql_error *error) {
    struct buf text = BUF_INIT;
    enum status status = STATUS_OK;
    buf_append_byte(&text, '(');
    for (uint32_t i = 0; i < count && status == STATUS_OK; i++) {
        struct sql_datum field = {.type = SQL_TEXT};
        if (i > 0) buf_append_byte(&text, ',');
        if (fields[i].is_null) continue;
        status = sql_print_to_text(context, &fields[i], &field, error);
        if (status == STATUS_OK) put_field(&text, field.text);
        if (status == STATUS_OK) status = sql_text_may_grow(context->arena, &text, error);
    }
    buf_append_byte(&text, ')');
    *out = (struct sql_datum){.type = SQL_TEXT};
    return sql_text_take(context, &text, status, out, error);
}

/* (present, fields...) */
SCALAR(record_text) {
    out->is_null = args[0].is_null;
    return out->is_null ? STATUS_OK : sql_record_text(context, args + 1, arg_count - 1, out, error);
}

static const struct sql_function functions[] = {
    TYPED_ROW("RECORD_FIELD", SQL_TEXT, (SQL_JSON, SQL_TEXT, SQL_ANY), .scalar = record_field,
              .not_strict = true),
    TYPED_ROW("RECORD_FIELD", SQL_TEXT, (SQL_JSONB, SQL_TEXT, SQL_ANY), .scalar = record_field,
              .not_strict = true),
    TYPED_ROW("RECORD_KEY", SQL_BYTEA, (SQL_ANY), .scalar = record_key, .not_strict = true,
              .volatility = SQL_STABLE),
    TYPED_ROW("RECORD_TEXT", SQL_TEXT, (SQL_ANY), .scalar = record_text, .not_strict = true,
              .volatility = SQL_STABLE),
};

const struct sql_function_table sql_functions_record = {functions, ARRAY_LEN(functions)};
