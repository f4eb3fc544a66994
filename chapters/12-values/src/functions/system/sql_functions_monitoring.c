/* sql_functions_monitoring.c - what monitoring tools ask about PostgreSQL's WAL and VACUUM.
 *
 * Cairn has neither: every range has a log of its own. Positions are therefore NULL, and lists are
 * empty. */
#include "codec.h"
#include "sql_registry.h"

SCALAR(unknown) {
    out->is_null = true;
    return STATUS_OK;
}

SCALAR(not_in_recovery) {
    (void)out;
    return sql_error_set(error, "55000", "recovery is not in progress");
}

static enum status no_rows(UNUSED struct sql_eval_context *context, UNUSED struct sql_rows *rows,
                           UNUSED struct sql_datum *out, bool *more,
                           UNUSED struct sql_error *error) {
    *more = false;
    return STATUS_OK;
}

static uint64_t position_of(const struct sql_datum *lsn) {
    struct reader reader = reader_of(lsn->text);
    return get_u64be(&reader);
}

/* A numeric, because it may need 65 bits. */
SCALAR(lsn_difference) {
    uint64_t a = position_of(&args[0]), b = position_of(&args[1]);
    const char *digits = arena_printf(context->arena, "%s%llu", a < b ? "-" : "",
                                      (unsigned long long)(a < b ? b - a : a - b));
    return sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_NUMERIC), slice_of_string(digits),
                           out, error);
}

static const struct sql_rows_column file_columns[] = {
    {"name", SQL_TEXT}, {"size", SQL_INT8}, {"modification", SQL_TIMESTAMPTZ}};

#define PARAM(number) {"param" #number, SQL_INT8}
static const struct sql_rows_column progress_columns[] = {
    {"pid", SQL_INT4}, {"datid", SQL_OID}, {"relid", SQL_OID}, PARAM(1),  PARAM(2),  PARAM(3),
    PARAM(4),          PARAM(5),           PARAM(6),           PARAM(7),  PARAM(8),  PARAM(9),
    PARAM(10),         PARAM(11),          PARAM(12),          PARAM(13), PARAM(14), PARAM(15),
    PARAM(16),         PARAM(17),          PARAM(18),          PARAM(19), PARAM(20)};

#define UNKNOWN_ROW(spelled, to)                                                                   \
    {.name = (spelled), .result = (to), .volatility = SQL_VOLATILE, .scalar = unknown}
#define EMPTY(list)                                                                                \
    .volatility = SQL_VOLATILE, .rows = no_rows, .columns = (list), .column_count = ARRAY_LEN(list)

static const struct sql_function functions[] = {
    UNKNOWN_ROW("pg_current_wal_lsn", SQL_LSN),
    UNKNOWN_ROW("pg_last_wal_receive_lsn", SQL_LSN),
    UNKNOWN_ROW("pg_last_wal_replay_lsn", SQL_LSN),
    UNKNOWN_ROW("pg_last_xact_replay_timestamp", SQL_TIMESTAMPTZ),
    TYPED_ROW("-", SQL_NUMERIC, (SQL_LSN, SQL_LSN), .scalar = lsn_difference),
    TYPED_ROW("pg_wal_lsn_diff", SQL_NUMERIC, (SQL_LSN, SQL_LSN), .scalar = lsn_difference),
    TYPED_ROW("pg_stat_get_progress_info", SQL_INT4, (SQL_TEXT), EMPTY(progress_columns)),
    {"pg_is_wal_replay_paused", SQL_BOOL, .volatility = SQL_VOLATILE, .scalar = not_in_recovery},
    TYPED_ROW("pg_stat_get_numscans", SQL_INT8, (SQL_OID), .scalar = unknown,
              .volatility = SQL_STABLE),
    {.name = "pg_ls_waldir", .result = SQL_TEXT, EMPTY(file_columns)},
};

const struct sql_function_table sql_functions_monitoring = {functions, ARRAY_LEN(functions)};
