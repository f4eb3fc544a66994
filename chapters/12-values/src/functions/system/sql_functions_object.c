/* sql_functions_object.c - functions about tables and all else that has an OID.
 *
 * What they ask is answered by whoever keeps the catalog (sql_object.h). Many have one answer only,
 * as long as there are no rules. */
#include "sql_array.h"
#include "sql_encoding.h"
#include "sql_registry.h"
#include "sql_text.h"

enum status sql_object_ask(const struct sql_objects *objects, enum sql_question question,
                           const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                           struct sql_datum *out, struct sql_error *error) {
    if (objects != NULL)
        return objects->answer(objects->context, question, args, arg_count, arena, out, error);
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "there is no catalog to look for names in");
}

#define ASK(name, question)                                                                        \
    SCALAR(name) {                                                                                 \
        return sql_object_ask(context->objects, question, args, arg_count, context->arena, out,    \
                              error);                                                              \
    }

ASK(get_index, SQL_ASK_INDEX)
ASK(get_constraint, SQL_ASK_CONSTRAINT)
ASK(get_view, SQL_ASK_VIEW)
ASK(has_property, SQL_ASK_PROPERTY)
ASK(is_visible, SQL_ASK_VISIBLE)
ASK(is_type_visible, SQL_ASK_TYPE_VISIBLE)
ASK(get_arguments, SQL_ASK_ARGUMENTS)
ASK(get_result, SQL_ASK_RESULT)
ASK(get_signature, SQL_ASK_SIGNATURE)
ASK(get_function, SQL_ASK_FUNCTION)
ASK(get_body, SQL_ASK_BODY)
ASK(trigger_depth, SQL_ASK_DEPTH)
ASK(get_sequence, SQL_ASK_SEQUENCE)
ASK(last_value, SQL_ASK_LAST_VALUE)
ASK(get_path, SQL_ASK_PATH)
ASK(get_comment, SQL_ASK_COMMENT)
ASK(get_pid, SQL_ASK_PID)
ASK(start_time, SQL_ASK_START_TIME)
ASK(default_acl, SQL_ASK_DEFAULT_ACL)
ASK(row_count, SQL_ASK_ROW_COUNT)
ASK(own_size, SQL_ASK_OWN_SIZE)
ASK(indexes_size, SQL_ASK_INDEXES_SIZE)
ASK(total_size, SQL_ASK_TOTAL_SIZE)
ASK(database_size, SQL_ASK_DATABASE_SIZE)
ASK(get_setting, SQL_ASK_SETTING)
ASK(change_setting, SQL_ASK_TO_SET)

/* The same for all: `out` says what is assigned. */
#define ANSWER(name, out_is)                                                                       \
    SCALAR(name) {                                                                                 \
        out_is;                                                                                    \
        return STATUS_OK;                                                                          \
    }

ANSWER(always_null, out->is_null = true)
ANSWER(always_true, out->boolean = true)
ANSWER(always_false, out->boolean = false)
ANSWER(always_zero, out->integer = 0)
ANSWER(always_utf8, out->text = SLICE_LITERAL("UTF8"))
ANSWER(encoding_number, out->integer = sql_encoding_find(args[0].text))
ANSWER(encoding_name, out->text = slice_of_string(sql_encoding_name(args[0].integer)))

/* What is stored is the text already. Its outer parentheses are left out where that is asked
 * for. */
SCALAR(get_expr) {
    bool pretty = arg_count > 2 && args[2].boolean;
    out->text = pretty ? sql_text_unwrap(args[0].text) : args[0].text;
    return STATUS_OK;
}

/* relname[0]: PostgreSQL takes a name for an array of characters. */
SCALAR(name_character) {
    size_t place = sql_utf8_offset(args[0].text, (size_t)args[1].integer);
    out->is_null = place >= args[0].text.len;
    if (!out->is_null) out->text = sql_text_fit(SQL_CHAR, slice_from(args[0].text, place));
    return STATUS_OK;
}

SCALAR(get_user) {
    struct sql_datum role = sql_datum_int(SQL_REGROLE, args[0].integer);
    TRY(sql_object_ask(context->objects, SQL_ASK_USER, &role, 1, context->arena, out, error));
    if (!out->is_null) return STATUS_OK;
    const char *text = arena_printf(context->arena, "unknown (OID=%u)", (uint32_t)role.integer);
    *out = sql_datum_text(SQL_NAME, slice_of_string(text));
    return STATUS_OK;
}

/* NULL instead of an error where there is none. */
SCALAR(to_object) {
    struct sql_error ignored;
    enum status status = sql_object_ask(context->objects, SQL_ASK_OID, args, arg_count,
                                        context->arena, out, &ignored);
    out->is_null =
        status == STATUS_INVALID && strcmp(ignored.sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0;
    if (status != STATUS_OK && !out->is_null) *error = ignored;
    return out->is_null ? STATUS_OK : status;
}

/* These take any type, on which stored views and functions may rely. */
#define ASK_ABOUT_ANY(name, question)                                                              \
    SCALAR(name) {                                                                                 \
        out->is_null = args[0].is_null || !sql_type_is_integer(args[0].type);                      \
        if (out->is_null) return STATUS_OK;                                                        \
        return sql_object_ask(context->objects, question, args, arg_count, context->arena, out,    \
                              error);                                                              \
    }

ASK_ABOUT_ANY(get_trigger, SQL_ASK_TRIGGER)
ASK_ABOUT_ANY(get_rule, SQL_ASK_RULE)

SCALAR(get_named_view) {
    struct sql_datum view = {.type = SQL_REGCLASS};
    TRY(sql_object_ask(context->objects, SQL_ASK_OID, args, 1, context->arena, &view, error));
    return sql_object_ask(context->objects, SQL_ASK_VIEW, &view, 1, context->arena, out, error);
}

/* A function is named with its schema if it is not visible. */
SCALAR(is_function_visible) {
    struct sql_datum function = sql_datum_int(SQL_REGPROC, args[0].integer);
    struct sql_datum name = {.type = SQL_TEXT};
    TRY(sql_object_ask(context->objects, SQL_ASK_NAME, &function, 1, context->arena, &name, error));
    out->is_null = name.is_null;
    out->boolean = name.is_null || !memchr(name.text.data, '.', name.text.len);
    return STATUS_OK;
}

/* The text of a regprocedure. The second argument of the question asks for the argument types. */
SCALAR(show_signature) {
    struct sql_datum question[] = {args[0], sql_datum_bool(true)};
    TRY(sql_object_ask(context->objects, SQL_ASK_NAME, question, 2, context->arena, out, error));
    if (!out->is_null) return STATUS_OK;
    return sql_cast_datum(context, args, SQL_TYPED(SQL_TEXT), SQL_CAST_EXPLICIT, out, error);
}

/* Only tables are updatable. As in PostgreSQL, any positive column number will do. */
SCALAR(is_column_updatable) {
    TRY(sql_object_ask(context->objects, SQL_ASK_IS_TABLE, args, 1, context->arena, out, error));
    out->boolean = out->boolean && args[1].integer > 0;
    return STATUS_OK;
}

SCALAR(updatable_events) {
    enum { ON_UPDATE = 4, ON_INSERT = 8, ON_DELETE = 16 };
    struct sql_datum is_table = {.type = SQL_BOOL};
    TRY(sql_object_ask(context->objects, SQL_ASK_IS_TABLE, args, 1, context->arena, &is_table,
                       error));
    out->integer = is_table.boolean ? ON_UPDATE | ON_INSERT | ON_DELETE : 0;
    return STATUS_OK;
}

SCALAR(is_other_temp_schema) {
    struct sql_datum schema = sql_datum_int(SQL_REGNAMESPACE, args[0].integer);
    struct sql_datum name = {.type = SQL_TEXT}, own = {.type = SQL_OID};
    TRY(sql_object_ask(context->objects, SQL_ASK_TEMP_SCHEMA, NULL, 0, context->arena, &own,
                       error));
    TRY(sql_object_ask(context->objects, SQL_ASK_NAME, &schema, 1, context->arena, &name, error));
    out->boolean = schema.integer != own.integer && !name.is_null &&
                   slice_has_prefix(name.text, SLICE_LITERAL("pg_temp_"));
    return STATUS_OK;
}

/* psql's \dx+ applies it to the members of an extension, and pg_depend lists none. */
SCALAR(describe_object) {
    (void)out;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "function pg_describe_object is not supported");
}

SCALAR(format_type) {
    enum sql_type type;
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    int32_t typmod = args[1].is_null ? -1 : (int32_t)args[1].integer;
    bool found = sql_type_by_oid((uint32_t)args[0].integer, &type);
    if (found ? sql_type_enum(type) != 0 : context->objects != NULL && args[0].integer != 0) {
        struct sql_datum oid = sql_datum_int(SQL_REGTYPE, args[0].integer);
        TRY(sql_object_ask(context->objects, SQL_ASK_NAME, &oid, 1, context->arena, out, error));
        if (!out->is_null) return STATUS_OK;
        out->is_null = found = false;
    }
    const char *text = args[0].integer == 0 ? "-" : "???";
    if (found && args[1].is_null) text = sql_type_info(type)->format_name;
    if (found && !args[1].is_null) text = sql_type_format(context->arena, type, typmod);
    out->text = slice_of_string(text);
    return STATUS_OK;
}

/* "integer, text" */
SCALAR(format_types) {
    struct sql_array types;
    struct buf list = BUF_INIT;
    enum status status = sql_array_open(context->arena, &args[0], &types, error);
    for (uint32_t i = 0; status == STATUS_OK && i < types.count; i++) {
        struct sql_datum type[] = {types.elements[i], sql_datum_null(SQL_INT4)};
        struct sql_datum name = {.type = SQL_TEXT};
        status = format_type(context, type, ARRAY_LEN(type), &name, error);
        if (i > 0) buf_append_string(&list, ", ");
        if (status == STATUS_OK && !name.is_null) buf_append_slice(&list, name.text);
    }
    return sql_text_take(context, &list, status, out, error);
}

/* "8192 bytes", "13 MB": the largest unit that leaves less than 10240. */
/* A unit is used up to 10,239 of it, after rounding. */
SCALAR(size_pretty) {
    static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB", "PB"};
    struct arena *arena = context->arena;
    struct numeric size =
        args[0].type == SQL_INT8 ? numeric_from_int64(arena, args[0].integer) : args[0].numeric;
    const struct numeric bytes = numeric_round(arena, &size, 20); /* for exact quotients */
    const struct numeric limit = numeric_from_int64(arena, 10240);
    size_t unit = 0;
    for (struct numeric magnitude = numeric_abs(&size);
         unit + 1 < ARRAY_LEN(units) && numeric_compare(&magnitude, &limit) >= 0;
         magnitude = numeric_abs(&size)) {
        const struct numeric divisor = numeric_from_int64(arena, INT64_C(1) << (10 * ++unit));
        TRY(sql_numeric_status(numeric_div(arena, &bytes, &divisor, &size),
                               SQLSTATE_DIVISION_BY_ZERO, "division by zero", error));
        size = numeric_round(arena, &size, 0);
    }
    struct buf text = BUF_INIT;
    numeric_print(&size, &text);
    buf_printf(&text, " %s", units[unit]);
    return sql_text_take(context, &text, STATUS_OK, out, error);
}

#define ARGS(...)                                                                                  \
    sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), { __VA_ARGS__ }
#define ROW(spelled, returns, function, ...)                                                       \
    { (spelled), (returns), ARGS(__VA_ARGS__), false, false, SQL_STABLE, .scalar = (function) }
/* Takes any arguments: of a family whose members differ only in how they name their object. */
#define ANY_ROW(spelled, returns, function)                                                        \
    { (spelled), (returns), 1, {SQL_ANY}, true, true, SQL_STABLE, .scalar = (function) }

static const struct sql_function functions[] = {
    ROW("pg_get_indexdef", SQL_TEXT, get_index, SQL_OID),
    ROW("pg_get_indexdef", SQL_TEXT, get_index, SQL_OID, SQL_INT4, SQL_BOOL),
    ROW("pg_get_constraintdef", SQL_TEXT, get_constraint, SQL_OID),
    ROW("pg_get_constraintdef", SQL_TEXT, get_constraint, SQL_OID, SQL_BOOL),
    ROW("pg_get_viewdef", SQL_TEXT, get_view, SQL_OID),
    ROW("pg_get_viewdef", SQL_TEXT, get_view, SQL_OID, SQL_BOOL),
    ROW("pg_get_viewdef", SQL_TEXT, get_named_view, SQL_TEXT),
    ROW("pg_get_viewdef", SQL_TEXT, get_named_view, SQL_TEXT, SQL_BOOL),
    ROW("pg_get_expr", SQL_TEXT, get_expr, SQL_NODE_TREE, SQL_OID),
    ROW("pg_get_expr", SQL_TEXT, get_expr, SQL_NODE_TREE, SQL_OID, SQL_BOOL),
    ROW("[]", SQL_CHAR, name_character, SQL_NAME, SQL_INT4),
    ROW("pg_get_serial_sequence", SQL_TEXT, get_sequence, SQL_TEXT, SQL_TEXT),
    ROW("pg_get_function_arguments", SQL_TEXT, get_arguments, SQL_OID),
    ROW("pg_get_function_identity_arguments", SQL_TEXT, get_signature, SQL_OID),
    {.name = "pg_get_functiondef",
     .result = SQL_TEXT,
     .arg_count = 1,
     .args = {SQL_OID},
     .volatility = SQL_STABLE,
     .scalar = get_function},
    {.name = "pg_trigger_depth",
     .result = SQL_INT4,
     .volatility = SQL_STABLE,
     .scalar = trigger_depth},
    ROW("pg_get_function_result", SQL_TEXT, get_result, SQL_OID),
    ROW("current_schemas", SQL_ARRAY(SQL_NAME), get_path, SQL_BOOL),
    ROW("current_setting", SQL_TEXT, get_setting, SQL_TEXT),
    ROW("current_setting", SQL_TEXT, get_setting, SQL_TEXT, SQL_BOOL),
    {"set_config",
     SQL_TEXT,
     3,
     {SQL_TEXT, SQL_TEXT, SQL_BOOL},
     false,
     true,
     SQL_VOLATILE,
     .scalar = change_setting},
    ROW("pg_get_userbyid", SQL_NAME, get_user, SQL_OID),
    ROW("to_regclass", SQL_REGCLASS, to_object, SQL_TEXT),
    ROW("to_regtype", SQL_REGTYPE, to_object, SQL_TEXT),
    ROW("to_regnamespace", SQL_REGNAMESPACE, to_object, SQL_TEXT),
    ROW("to_regrole", SQL_REGROLE, to_object, SQL_TEXT),
    {"to_regproc", SQL_REGPROC, ARGS(SQL_TEXT), .volatility = SQL_STABLE, .scalar = to_object},
    {"to_regprocedure", SQL_REGPROC, ARGS(SQL_TEXT), .volatility = SQL_STABLE, .scalar = to_object},
    TYPED_ROW("SIGNATURE", SQL_TEXT, (SQL_REGPROC), .scalar = show_signature,
              .volatility = SQL_STABLE),
    {"format_type",
     SQL_TEXT,
     2,
     {SQL_OID, SQL_INT4},
     false,
     true,
     SQL_STABLE,
     .scalar = format_type},
    TYPED_ROW("oidvectortypes", SQL_TEXT, (SQL_OIDVECTOR), .scalar = format_types,
              .volatility = SQL_STABLE),
    TYPED_ROW("pg_index_column_has_property", SQL_BOOL, (SQL_REGCLASS, SQL_INT4, SQL_TEXT),
              .scalar = has_property, .volatility = SQL_STABLE),
    ROW("pg_size_pretty", SQL_TEXT, size_pretty, SQL_INT8),
    ROW("pg_size_pretty", SQL_TEXT, size_pretty, SQL_NUMERIC),

    ROW("pg_table_is_visible", SQL_BOOL, is_visible, SQL_OID),
    ROW("pg_type_is_visible", SQL_BOOL, is_type_visible, SQL_OID),
    ROW("pg_function_is_visible", SQL_BOOL, is_function_visible, SQL_OID),
    ROW("pg_operator_is_visible", SQL_BOOL, is_function_visible, SQL_OID),
    ROW("pg_opclass_is_visible", SQL_BOOL, always_true, SQL_OID),
    ROW("pg_opfamily_is_visible", SQL_BOOL, always_true, SQL_OID),
    ROW("pg_collation_is_visible", SQL_BOOL, always_true, SQL_OID),
    ROW("pg_conversion_is_visible", SQL_BOOL, always_null, SQL_OID),
    ROW("pg_ts_parser_is_visible", SQL_BOOL, always_null, SQL_OID),
    ROW("pg_ts_dict_is_visible", SQL_BOOL, always_null, SQL_OID),
    ROW("pg_ts_template_is_visible", SQL_BOOL, always_null, SQL_OID),
    ROW("pg_ts_config_is_visible", SQL_BOOL, always_true, SQL_OID),
    ROW("pg_statistics_obj_is_visible", SQL_BOOL, always_null, SQL_OID),
    ROW("pg_relation_is_publishable", SQL_BOOL, always_false, SQL_REGCLASS),
    TYPED_ROW("pg_relation_is_updatable", SQL_INT4, (SQL_REGCLASS, SQL_BOOL),
              .scalar = updatable_events, .volatility = SQL_STABLE),
    TYPED_ROW("pg_column_is_updatable", SQL_BOOL, (SQL_REGCLASS, SQL_INT2, SQL_BOOL),
              .scalar = is_column_updatable, .volatility = SQL_STABLE),
    TYPED_ROW("pg_is_other_temp_schema", SQL_BOOL, (SQL_OID), .scalar = is_other_temp_schema,
              .volatility = SQL_STABLE),
    TYPED_ROW("pg_stat_get_live_tuples", SQL_INT8, (SQL_OID), .scalar = row_count,
              .volatility = SQL_STABLE),
    TYPED_ROW("pg_stat_get_dead_tuples", SQL_INT8, (SQL_OID), .scalar = always_zero,
              .volatility = SQL_STABLE),

    TYPED_ROW("pg_describe_object", SQL_TEXT, (SQL_OID, SQL_OID, SQL_INT4),
              .scalar = describe_object, .volatility = SQL_STABLE),
    TYPED_ROW("pg_sequence_last_value", SQL_INT8, (SQL_REGCLASS), .scalar = last_value,
              .volatility = SQL_VOLATILE),
    ROW("acldefault", SQL_ARRAY(SQL_TEXT), default_acl, SQL_TEXT, SQL_OID),
    ANY_ROW("shobj_description", SQL_TEXT, always_null),
    ROW("pg_get_function_sqlbody", SQL_TEXT, get_body, SQL_OID),
    ANY_ROW("pg_get_triggerdef", SQL_TEXT, get_trigger),
    ANY_ROW("pg_get_ruledef", SQL_TEXT, get_rule),
    ANY_ROW("pg_get_partkeydef", SQL_TEXT, always_null),
    ANY_ROW("pg_get_statisticsobjdef_columns", SQL_TEXT, always_null),
    ANY_ROW("pg_tablespace_location", SQL_TEXT, always_null),
    ANY_ROW("pg_tablespace_size", SQL_INT8, always_null),

    ROW("obj_description", SQL_TEXT, get_comment, SQL_OID),
    ROW("obj_description", SQL_TEXT, get_comment, SQL_OID, SQL_NAME),
    ROW("col_description", SQL_TEXT, get_comment, SQL_OID, SQL_INT4),
    ROW("pg_relation_size", SQL_INT8, own_size, SQL_REGCLASS),
    ROW("pg_table_size", SQL_INT8, own_size, SQL_REGCLASS),
    ROW("pg_indexes_size", SQL_INT8, indexes_size, SQL_REGCLASS),
    ROW("pg_total_relation_size", SQL_INT8, total_size, SQL_REGCLASS),
    ROW("pg_database_size", SQL_INT8, database_size, SQL_TEXT),
    ROW("pg_database_size", SQL_INT8, database_size, SQL_OID),
    {"pg_backend_pid", SQL_INT4, 0, {0}, false, false, SQL_STABLE, .scalar = get_pid},
    {"pg_postmaster_start_time",
     SQL_TIMESTAMPTZ,
     0,
     {0},
     false,
     false,
     SQL_STABLE,
     .scalar = start_time},

    ROW("pg_encoding_to_char", SQL_NAME, encoding_name, SQL_INT4),
    ROW("pg_char_to_encoding", SQL_INT4, encoding_number, SQL_NAME),
    {"getdatabaseencoding", SQL_NAME, 0, {0}, false, false, SQL_STABLE, .scalar = always_utf8},
    {"pg_is_in_recovery", SQL_BOOL, 0, {0}, false, false, SQL_STABLE, .scalar = always_false},
};

const struct sql_function_table sql_functions_object = {functions, ARRAY_LEN(functions)};
