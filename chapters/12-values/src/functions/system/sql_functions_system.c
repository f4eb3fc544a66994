/* sql_functions_system.c - functions that ask about the session. */
#include "row_codec.h"
#include "sql_array.h"
#include "sql_enum.h"
#include "sql_registry.h"

static enum status context_text(const char *text, struct sql_datum *out) {
    out->text = slice_of_string(text != NULL ? text : "");
    return STATUS_OK;
}

#define FUNCTION(name, member)                                                                     \
    SCALAR(name) { return context_text(context->member, out); }

FUNCTION(version, version)
FUNCTION(current_database, database)
FUNCTION(current_user, user)

SCALAR(session_user) {
    struct sql_datum name = sql_datum_text(SQL_TEXT, SLICE_LITERAL("session_authorization"));
    if (context->objects == NULL) return context_text(context->user, out);
    return sql_object_ask(context->objects, SQL_ASK_SETTING, &name, 1, context->arena, out, error);
}

/* The first of the search path that exists. */
SCALAR(current_schema) {
    if (context->objects == NULL) return context_text(context->schema, out);
    struct sql_datum implicit = sql_datum_bool(false), path = {.type = SQL_ARRAY(SQL_NAME)};
    TRY(sql_object_ask(context->objects, SQL_ASK_PATH, &implicit, 1, context->arena, &path, error));
    struct sql_array schemas;
    TRY(sql_array_open(context->arena, &path, &schemas, error));
    out->is_null = schemas.count == 0;
    if (!out->is_null) out->text = schemas.elements[0].text;
    return STATUS_OK;
}

SCALAR(snapshot_timestamp) {
    return sql_object_ask(context->objects, SQL_ASK_SNAPSHOT, NULL, 0, context->arena, out, error);
}

/* The timestamp identifies the snapshot on every node. */
SCALAR(export_snapshot) {
    struct buf text = BUF_INIT;
    TRY(sql_object_ask(context->objects, SQL_ASK_SNAPSHOT, NULL, 0, context->arena, out, error));
    sql_datum_print(out, NULL, &text);
    *out = sql_datum_text(SQL_TEXT, arena_dup_slice(context->arena, buf_slice(&text)));
    buf_deinit(&text);
    return STATUS_OK;
}

SCALAR(type_of) {
    out->text = slice_of_string(sql_type_info(args[0].type)->format_name);
    return STATUS_OK;
}

static void draw(struct sql_eval_context *context, void *out, size_t len) {
    memset(out, 0, len);
    if (context->random != NULL) context->random(context->random_arg, out, len);
}

/* 53 random bits, as many as a double holds. */
SCALAR(random_fraction) {
    uint64_t bits;
    if (context->objects) {
        TRY(sql_object_ask(context->objects, SQL_ASK_RANDOM, NULL, 0, context->arena, out, error));
        if (!out->is_null) return STATUS_OK;
    }
    draw(context, &bits, sizeof bits);
    *out = sql_datum_float((double)(bits >> 11) * 0x1p-53);
    return STATUS_OK;
}

SCALAR(set_seed) {
    if (!(args[0].float8 >= -1 && args[0].float8 <= 1))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "setseed parameter %g is out of allowed range [-1,1]", args[0].float8);
    out->text = SLICE_LITERAL(""); /* void */
    return sql_object_ask(context->objects, SQL_ASK_TO_SEED, args, 1, context->arena, out, error);
}

/* RFC 4122, version 4. */
SCALAR(random_uuid) {
    uint8_t bytes[16];
    draw(context, bytes, sizeof bytes);
    bytes[6] = (uint8_t)((bytes[6] & 0x0F) | 0x40);
    bytes[8] = (uint8_t)((bytes[8] & 0x3F) | 0x80);
    return sql_text_result(context, slice_of(bytes, sizeof bytes), out, error);
}

/* RFC 4122, version 1: the time in steps of 100 ns since 1582-10-15, lowest bits first. The clock
 * sequence is random, and so is the node, which the multicast bit marks as such (section 4.5). */
SCALAR(time_uuid) {
    const uint64_t steps_until_2000 = UINT64_C(131659776000000000);
    const struct sql_clock *clock = context->clock;
    int64_t now_us = clock && clock->now_us ? clock->now_us(clock->arg) : 0;
    uint64_t steps = steps_until_2000 + (uint64_t)now_us * 10;
    uint64_t time = steps << 32 | (steps >> 32 & 0xFFFF) << 16 | 0x1000 | steps >> 48;
    uint8_t bytes[16];
    draw(context, bytes, sizeof bytes);
    for (size_t i = 0; i < sizeof time; i++)
        bytes[i] = (uint8_t)(time >> (56 - 8 * i));
    bytes[8] = (uint8_t)((bytes[8] & 0x3F) | 0x80);
    bytes[10] |= 1;
    return sql_text_result(context, slice_of(bytes, sizeof bytes), out, error);
}

/* What xmin stands for in a catalog: a number that changes when the row does. The first argument is
 * the row's key, which is NULL where an outer join has met no row. */
SCALAR(row_xmin) {
    uint64_t hash = 0;
    for (uint32_t i = 1; i < arg_count; i++)
        hash = hash * 31 + (args[i].is_null ? 0 : sql_datum_hash(&args[i]));
    out->is_null = args[0].is_null;
    out->integer = (int64_t)(hash % INT32_MAX);
    return STATUS_OK;
}

/* The sort key of an enum value, which renaming its label does not change. */
SCALAR(enum_sort_key) {
    out->text = slice_of(args[0].text.data, args[0].text.len - sql_enum_label(args[0].text).len);
    return STATUS_OK;
}

/* What ctid stands for: a table's ID, the key of a row, and from feature level 10 the row's
 * version. The results sort as the keys do. */
SCALAR(row_ctid) {
    struct buf bytes = BUF_INIT;
    put_u64le(&bytes, (uint64_t)args[0].integer);
    enum status status = STATUS_OK;
    for (uint32_t i = 1; i < arg_count && status == STATUS_OK; i++) {
        row_key_put(&bytes, &args[i]);
        status = sql_text_may_grow(context->arena, &bytes, error);
    }
    return sql_text_take(context, &bytes, status, out, error);
}

#define ROW(spelled, function)                                                                     \
    { .name = (spelled), .result = SQL_TEXT, .volatility = SQL_STABLE, .scalar = (function) }
#define VOLATILE_ROW(spelled, to, function)                                                        \
    { .name = (spelled), .result = (to), .volatility = SQL_VOLATILE, .scalar = (function) }

static const struct sql_function functions[] = {
    ROW("version", version),
    ROW("current_database", current_database),
    ROW("current_catalog", current_database),
    ROW("current_schema", current_schema),
    ROW("current_user", current_user),
    ROW("session_user", session_user),
    ROW("user", current_user),
    {.name = "random", .result = SQL_FLOAT8, .volatility = SQL_VOLATILE, .scalar = random_fraction},
    {.name = "cluster_logical_timestamp",
     .result = SQL_NUMERIC,
     .volatility = SQL_VOLATILE,
     .scalar = snapshot_timestamp},
    {.name = "pg_export_snapshot",
     .result = SQL_TEXT,
     .volatility = SQL_VOLATILE,
     .scalar = export_snapshot},
    {.name = "gen_random_uuid",
     .result = SQL_UUID,
     .volatility = SQL_VOLATILE,
     .scalar = random_uuid},
    {.name = "uuid_generate_v4",
     .result = SQL_UUID,
     .volatility = SQL_VOLATILE,
     .scalar = random_uuid},
    VOLATILE_ROW("uuid_generate_v1", SQL_UUID, time_uuid),
    VOLATILE_ROW("uuid_generate_v1mc", SQL_UUID, time_uuid),
    TYPED_ROW("setseed", SQL_TEXT, (SQL_FLOAT8), .volatility = SQL_VOLATILE, .scalar = set_seed),
    TYPED_ROW("ROW_XMIN", SQL_XID, (SQL_ANY), .variadic = true, .not_strict = true,
              .scalar = row_xmin),
    TYPED_ROW("ENUM_SORT_KEY", SQL_BYTEA, (SQL_ANY), .scalar = enum_sort_key),
    {.name = "pg_row_ctid",
     .result = SQL_TID,
     ROW_ARGS(SQL_INT8, SQL_ANY),
     .variadic = true,
     .scalar = row_ctid},
    {.name = "pg_typeof",
     .result = SQL_TEXT,
     .arg_count = 1,
     .args = {SQL_ANY},
     .not_strict = true,
     .scalar = type_of},
};

const struct sql_function_table sql_functions_system = {functions, ARRAY_LEN(functions)};
