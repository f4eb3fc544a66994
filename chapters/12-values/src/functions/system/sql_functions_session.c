/* sql_functions_session.c - functions that pause, cancel, terminate or notify a session. */
#include "sql_datetime.h"
#include "sql_registry.h"

SCALAR(blocking_pids) {
    return sql_object_ask(context->objects, SQL_ASK_BLOCKERS, args, arg_count, context->arena, out,
                          error);
}

SCALAR(cancel_backend) {
    return sql_object_ask(context->objects, SQL_ASK_TO_CANCEL, args, arg_count, context->arena, out,
                          error);
}

SCALAR(terminate_backend) {
    return sql_object_ask(context->objects, SQL_ASK_TO_TERMINATE, args, arg_count, context->arena,
                          out, error);
}

/* For a number of seconds, for an interval, or until a time. */
SCALAR(sleep_session) {
    const struct sql_clock *clock = context->clock;
    struct sql_datum seconds = args[0];
    if (args[0].type != SQL_FLOAT8) {
        struct sql_datum now =
            sql_datum_int(SQL_TIMESTAMPTZ, clock && clock->now_us ? clock->now_us(clock->arg) : 0);
        struct sql_datum end = args[0].type == SQL_INTERVAL ? now : args[0];
        if (args[0].type == SQL_INTERVAL)
            TRY(sql_add_interval(clock, &now, args[0].interval, &end, error));
        seconds.type = SQL_FLOAT8;
        seconds.float8 = ((double)end.integer - (double)now.integer) / (double)US_PER_SECOND;
    }
    out->text = SLICE_LITERAL(""); /* void */
    return sql_object_ask(context->objects, SQL_ASK_TO_SLEEP, &seconds, 1, context->arena, out,
                          error);
}

SCALAR(client_encoding) {
    struct sql_datum name = sql_datum_text(SQL_TEXT, SLICE_LITERAL("client_encoding"));
    return sql_object_ask(context->objects, SQL_ASK_SETTING, &name, 1, context->arena, out, error);
}

SCALAR(temporary_schema) {
    return sql_object_ask(context->objects, SQL_ASK_TEMP_SCHEMA, NULL, 0, context->arena, out,
                          error);
}

SCALAR(reset_statements) {
    out->text = SLICE_LITERAL(""); /* void */
    return sql_object_ask(context->objects, SQL_ASK_TO_RESET, NULL, 0, context->arena, out, error);
}

SCALAR(notify) {
    out->text = SLICE_LITERAL(""); /* void */
    return sql_object_ask(context->objects, SQL_ASK_TO_NOTIFY, args, arg_count, context->arena, out,
                          error);
}

static enum status listening_channels(struct sql_eval_context *context, struct sql_rows *rows,
                                      struct sql_datum *out, bool *more, struct sql_error *error) {
    struct sql_datum number = sql_datum_int(SQL_INT4, (int64_t)rows->given + 1);
    TRY(sql_object_ask(context->objects, SQL_ASK_CHANNEL, &number, 1, context->arena, out, error));
    *more = !out->is_null;
    return STATUS_OK;
}

#define ROW(spelled, to, function, count, ...)                                                     \
    {.name = (spelled),                                                                            \
     .result = (to),                                                                               \
     .arg_count = (count),                                                                         \
     .args = {__VA_ARGS__},                                                                        \
     .volatility = SQL_VOLATILE,                                                                   \
     .scalar = (function)}

static const struct sql_function functions[] = {
    ROW("pg_blocking_pids", SQL_ARRAY(SQL_INT4), blocking_pids, 1, SQL_INT4),
    ROW("pg_cancel_backend", SQL_BOOL, cancel_backend, 1, SQL_INT4),
    ROW("pg_terminate_backend", SQL_BOOL, terminate_backend, 1, SQL_INT4),
    ROW("pg_terminate_backend", SQL_BOOL, terminate_backend, 2, SQL_INT4, SQL_INT8),
    ROW("pg_sleep", SQL_TEXT, sleep_session, 1, SQL_FLOAT8),
    ROW("pg_sleep_for", SQL_TEXT, sleep_session, 1, SQL_INTERVAL),
    ROW("pg_sleep_until", SQL_TEXT, sleep_session, 1, SQL_TIMESTAMPTZ),
    ROW("pg_client_encoding", SQL_NAME, client_encoding, 0, 0),
    {.name = "pg_my_temp_schema",
     .result = SQL_OID,
     .volatility = SQL_STABLE,
     .scalar = temporary_schema},
    {.name = "pg_notify",
     .result = SQL_TEXT,
     .arg_count = 2,
     .args = {SQL_TEXT, SQL_TEXT},
     .not_strict = true,
     .volatility = SQL_VOLATILE,
     .scalar = notify},
    {.name = "pg_listening_channels",
     .result = SQL_TEXT,
     .volatility = SQL_STABLE,
     .rows = listening_channels},
    {.name = "pg_stat_statements_reset",
     .result = SQL_TEXT,
     .volatility = SQL_VOLATILE,
     .scalar = reset_statements},
};

const struct sql_function_table sql_functions_session = {functions, ARRAY_LEN(functions)};
