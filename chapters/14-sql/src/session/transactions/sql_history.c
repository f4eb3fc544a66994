/* sql_history.c - evaluates AS OF SYSTEM TIME and switches the session's transaction. */
#include "sql_history.h"

#include "cluster_time.h"
#include "mvcc_timestamp.h"
#include "sql_catalog_store.h"
#include "sql_datetime.h"
#include "sql_retention.h"
#include "sql_run.h"
#include "sql_transaction.h"
#include "txn_history.h"

/* A smaller number is a date such as 20261229, or a Unix time in the wrong unit. */
#define DECIMAL_MIN_NS UINT64_C(10000000000000000)
#define START_POLL_NS (10 * NS_PER_MS)

static enum status bind_text(struct sql_build *build, const struct ast_statement *statement,
                             const struct ast_expr *expr, struct sql_expr **out,
                             struct sql_error *error) {
    const char *clause = statement->kind == AST_FEED ? "feed options" : "AS OF SYSTEM TIME clauses";
    return sql_bind_text(build, clause, expr, out, error);
}

enum status sql_history_bind(struct sql_prepared *prepared, struct sql_error *error) {
    const struct ast_statement *statement = prepared->statement;
    struct sql_expr *unused = NULL;
    if (statement->as_of != NULL)
        TRY(bind_text(&prepared->build, statement, statement->as_of, &unused, error));
    for (size_t i = 0; statement->kind == AST_FEED && i < AST_FEED_OPTIONS; i++) {
        const struct ast_expr *value = statement->feed->options[i];
        if (value != NULL) TRY(bind_text(&prepared->build, statement, value, &unused, error));
    }
    return STATUS_OK;
}

/* A statement that began before the node's first vote has read an unverified wall clock. */
static enum status await_cluster_time(struct sql_context *context, struct sql_error *error) {
    const struct sql_server_options *options = &context->server->options;
    while (cluster_time_is_starting(options->tickets)) {
        enum status status = co_sleep(options->env, START_POLL_NS);
        if (status != STATUS_OK) return sql_error_from_status(error, status);
        context->clock.statement_us = context->clock.now_us(context->clock.arg);
        if (context->state == TRANSACTION_IDLE)
            context->clock.transaction_us = context->clock.statement_us;
    }
    return STATUS_OK;
}

enum status sql_history_evaluate(struct sql_context *context,
                                 const struct sql_execution_request *request,
                                 const struct ast_expr *expr, struct arena *arena, const char **out,
                                 struct sql_error *error) {
    TRY(await_cluster_time(context, error));
    struct sql_eval_context eval = sql_run_eval_context(context, request, arena);
    struct sql_build build = {.arena = arena,
                              .clock = &context->clock,
                              .locale = context->catalog.locale,
                              .param_types = request->prepared->build.param_types,
                              .param_count = eval.param_count,
                              .params_fixed = true};
    struct sql_expr *bound = NULL;
    struct sql_datum value;
    (void)sql_transaction(context); /* functions may read the catalog */
    TRY(bind_text(&build, request->prepared->statement, expr, &bound, error));
    TRY(sql_expr_eval_datum(bound, &eval, &value, error));
    *out = value.is_null ? NULL : arena_string(arena, value.text);
    return STATUS_OK;
}

/* The first read of a transaction chooses its timestamp. */
static enum status read_timestamp(struct txn *txn, hlc_timestamp *out, struct sql_error *error) {
    struct buf value = BUF_INIT;
    struct error cause;
    enum status status = STATUS_OK;
    if (txn_read_timestamp(txn) == 0)
        status = txn_peek(txn, SQL_CATALOG_LAST_ID_KEY, &value, &cause);
    buf_deinit(&value);
    *out = txn_read_timestamp(txn);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) return STATUS_OK;
    return sql_error_from(error, &cause);
}

enum status sql_history_now(struct sql_context *context, hlc_timestamp *out,
                            struct sql_error *error) {
    struct txn *txn = txn_begin(context->server->options.txns, &context->request);
    enum status status = read_timestamp(txn, out, error);
    txn_free(txn);
    return status;
}

enum status sql_history_snapshot(struct sql_context *context, struct arena *arena,
                                 struct sql_datum *out, struct sql_error *error) {
    hlc_timestamp timestamp = 0;
    TRY(read_timestamp(sql_transaction(context), &timestamp, error));
    const char *text = arena_strdup(arena, mvcc_timestamp_format(timestamp).text);
    return sql_datum_parse(arena, NULL, SQL_TYPED(SQL_NUMERIC), slice_of_string(text), out, error);
}

static enum status parse_time(const struct sql_clock *clock, const char *text, struct arena *arena,
                              struct sql_datum *out, struct sql_error *error) {
    struct slice input = slice_of_string(text);
    struct sql_datum offset, now = sql_datum_int(SQL_TIMESTAMPTZ, clock->statement_us);
    struct sql_error ignored = {0};
    if (sql_datum_parse(arena, clock, SQL_TYPED(SQL_TIMESTAMPTZ), input, out, &ignored) ==
        STATUS_OK)
        return STATUS_OK;
    *out = now;
    bool is_number = text[strspn(text, "0123456789.")] == '\0';
    if (!is_number && sql_datum_parse(arena, clock, SQL_TYPED(SQL_INTERVAL), input, &offset,
                                      &ignored) == STATUS_OK)
        return sql_add_interval(clock, &now, offset.interval, out, error);
    (void)sql_error_set(error, SQLSTATE_INVALID_DATETIME_FORMAT, "invalid system time: \"%s\"",
                        text);
    sql_error_hint(error, "Use a timestamp, a negative interval such as '-10s', or a value of "
                          "cluster_logical_timestamp(), which counts nanoseconds.");
    return STATUS_INVALID;
}

static uint64_t unix_ns_of(int64_t time_us) {
    int64_t epoch_us = CALENDAR_UNIX_EPOCH * US_PER_DAY;
    if (time_us <= epoch_us) return 0;
    if (time_us > INT64_MAX / (int64_t)NS_PER_US) return UINT64_MAX;
    return (uint64_t)(time_us - epoch_us) * NS_PER_US;
}

enum status sql_history_parse_utc(const char *text, uint64_t wall_ns, struct arena *arena,
                                  uint64_t *out_ns, struct sql_error *error) {
    int64_t now_us = (int64_t)(wall_ns / NS_PER_US) + CALENDAR_UNIX_EPOCH * US_PER_DAY;
    struct sql_clock clock = {.transaction_us = now_us, .statement_us = now_us};
    struct sql_datum time;
    TRY(parse_time(&clock, text, arena, &time, error));
    *out_ns = unix_ns_of(time.integer);
    return STATUS_OK;
}

static enum status convert_time(const struct sql_server_options *options, const char *text,
                                int64_t time_us, hlc_timestamp *out, struct sql_error *error) {
    enum status status = cluster_time_convert(options->tickets, unix_ns_of(time_us), out);
    if (status == STATUS_OK || *out == 0) return STATUS_OK;
    (void)sql_error_set(error, "55000",
                        "system time \"%s\" is uncertain, because the cluster's clock has stepped",
                        text);
    if (status == STATUS_INVALID)
        sql_error_hint(error, "If the clock was right at that time, use the timestamp '%s'.",
                       mvcc_timestamp_format(*out).text);
    else
        sql_error_hint(error, "Try again in a few seconds, or use a value of "
                              "cluster_logical_timestamp().");
    return STATUS_INVALID;
}

enum status sql_history_parse(struct sql_context *context, const char *text, struct arena *arena,
                              hlc_timestamp *out, struct sql_error *error) {
    const struct sql_server_options *options = &context->server->options;
    bool is_past_here = false;
    if (!mvcc_timestamp_parse(slice_of_string(text), out) ||
        hlc_to_wall_ns(*out) < DECIMAL_MIN_NS) {
        struct sql_datum time;
        TRY(parse_time(&context->clock, text, arena, &time, error));
        TRY(convert_time(options, text, time.integer, out, error));
        is_past_here = time.integer <= context->clock.now_us(context->clock.arg);
    }
    /* The clock may be in another region. If the wall clock is wrong, the ranges refuse the
     * read. */
    uint64_t estimate_ns = hlc_to_wall_ns(cluster_time_timestamp(options->tickets, options->env));
    if (*out != 0 && hlc_to_wall_ns(*out) + NS_PER_S <= estimate_ns) return STATUS_OK;
    hlc_timestamp now = options->tickets->known;
    if (*out > now) TRY(sql_history_now(context, &now, error));
    /* This node's wall clock may be ahead of the cluster's. */
    if (*out > now && is_past_here) *out = now;
    if (*out != 0 && *out <= now) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "system time \"%s\" is %s", text,
                         *out == 0 ? "out of range" : "in the future");
}

static enum status evaluate_as_of(struct sql_session *session,
                                  const struct sql_execution_request *request, hlc_timestamp *out,
                                  struct sql_error *error) {
    struct arena arena;
    const char *text = NULL;
    arena_init_from(&arena, request->memory);
    enum status status = sql_history_evaluate(
        &session->context, request, request->prepared->statement->as_of, &arena, &text, error);
    if (status == STATUS_OK)
        status = text != NULL ? sql_history_parse(&session->context, text, &arena, out, error)
                              : sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                                              "AS OF SYSTEM TIME must not be null");
    arena_deinit(&arena);
    return status;
}

bool sql_session_reads_history(const struct sql_session *session) { return session->reads_history; }

enum status sql_history_enter(struct sql_session *session,
                              const struct sql_execution_request *request,
                              struct sql_error *error) {
    struct sql_context *context = &session->context;
    const struct ast_statement *statement = request->prepared->statement;
    bool in_block = context->state != TRANSACTION_IDLE;
    /* Outside a block, the timestamp of the previous statement does not carry over. */
    if (!in_block && txn_is_historical(context->txn)) sql_transaction_replace(session, 0);
    if (statement->as_of != NULL || !sql_statement_is(statement, SQL_CONTROL | SQL_NO_DATABASE))
        session->reads_history = statement->as_of != NULL || txn_is_historical(context->txn);
    if (statement->as_of == NULL || context->state == TRANSACTION_FAILED) return STATUS_OK;
    bool sets_block = sql_statement_is(statement, SQL_CONTROL);
    /* Until the parameters have values, the statement is described by the current schema. */
    if (!sets_block && statement->as_of_has_parameters && request->values == NULL &&
        !request->prepared->simple)
        return STATUS_OK;
    hlc_timestamp timestamp = 0;
    TRY(evaluate_as_of(session, request, &timestamp, error));
    if (txn_is_historical(context->txn) && txn_read_timestamp(context->txn) == timestamp)
        return STATUS_OK;
    if ((in_block && !sets_block) || (session->queried && context->retry.has_statement) ||
        session->savepoints != NULL) {
        (void)sql_error_set(error, SQLSTATE_ACTIVE_TRANSACTION,
                            "AS OF SYSTEM TIME differs from the timestamp of the transaction");
        sql_error_hint(error, "Run the query by itself in autocommit mode, or use SET TRANSACTION "
                              "AS OF SYSTEM TIME before any query.");
        return STATUS_INVALID;
    }
    sql_transaction_replace(session, timestamp);
    sql_retention_keep(context->server, context->txn);
    return STATUS_OK;
}
