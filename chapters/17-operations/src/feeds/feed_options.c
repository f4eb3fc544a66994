/* feed_options.c - defaults, types and limits of the options. */
#include "feed_options.h"

#include "calendar.h"
#include "sql_history.h"

enum { DURATION_DAYS_MAX = 366 };

static enum status parse(struct arena *arena, enum sql_type type, const char *text,
                         struct sql_datum *out, struct sql_error *error) {
    return sql_datum_parse(arena, NULL, SQL_TYPED(type), slice_of_string(text), out, error);
}

static enum status parse_duration(struct arena *arena, const char *name, const char *text,
                                  uint64_t *out_ns, struct sql_error *error) {
    struct sql_datum value;
    TRY(parse(arena, SQL_INTERVAL, text, &value, error));
    if (sql_interval_compare(value.interval, (struct sql_interval){0}) < 0 ||
        sql_interval_compare(value.interval, (struct sql_interval){.days = DURATION_DAYS_MAX}) > 0)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "%s must be between 0 and %d days", name, DURATION_DAYS_MAX);
    struct sql_length length = sql_interval_length(value.interval);
    *out_ns = (uint64_t)(length.days * US_PER_DAY + length.us) * NS_PER_US;
    return STATUS_OK;
}

enum status feed_options_evaluate(struct sql_context *context,
                                  const struct sql_execution_request *request, struct arena *arena,
                                  struct feed_options *out, struct sql_error *error) {
    const char *texts[AST_FEED_OPTIONS] = {[AST_FEED_INITIAL_SCAN] = "false",
                                           [AST_FEED_MAX_ROWS] = "10000",
                                           [AST_FEED_WAIT] = "1s",
                                           [AST_FEED_TTL] = FEED_DEFAULT_TTL};
    for (size_t i = 0; i < AST_FEED_OPTIONS; i++) {
        const struct ast_expr *expr = request->prepared->statement->feed->options[i];
        const char *text = NULL;
        if (expr != NULL) TRY(sql_history_evaluate(context, request, expr, arena, &text, error));
        if (text != NULL) texts[i] = text;
    }
    struct sql_datum initial_scan, max_rows;
    TRY(parse(arena, SQL_BOOL, texts[AST_FEED_INITIAL_SCAN], &initial_scan, error));
    TRY(parse(arena, SQL_INT8, texts[AST_FEED_MAX_ROWS], &max_rows, error));
    if (max_rows.integer < 1)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "max_rows must be positive");
    *out = (struct feed_options){.cursor = texts[AST_FEED_CURSOR],
                                 .initial_scan = initial_scan.boolean,
                                 .until = HLC_MAX,
                                 .max_rows = (uint64_t)max_rows.integer};
    if (texts[AST_FEED_UNTIL] != NULL)
        TRY(sql_history_parse(context, texts[AST_FEED_UNTIL], arena, &out->until, error));
    TRY(parse_duration(arena, "wait", texts[AST_FEED_WAIT], &out->wait_ns, error));
    return parse_duration(arena, "ttl", texts[AST_FEED_TTL], &out->ttl_ns, error);
}
