/* feed_statements.c - one function for each statement. Those that write are transactional. */
#include "feed_statements.h"

#include "calendar.h"
#include "cluster_time.h"
#include "feed_delivery.h"
#include "mem.h"
#include "mvcc_timestamp.h"
#include "sql_history.h"
#include "sql_holds.h"
#include "txn_history.h"

enum { HOLDS_MAX = 1000 }; /* every node reads all of them before it collects garbage */

struct feed_call {
    struct sql_context *context;
    const struct sql_execution_request *request;
    const struct ast_feed *statement;
    struct feed_options options;
    struct arena *arena;
    char *tag;
};

static enum status read_feed(const struct feed_call *call, struct sql_error *error) {
    struct feed_definition feed;
    if (call->statement->name != NULL) {
        TRY(feed_load(call->context, call->statement->name, call->arena, &feed, error));
    } else {
        TRY(feed_resolve_tables(call->context, call->statement, call->arena, &feed, error));
        feed.progress.scan_pending = call->options.initial_scan;
        if (call->options.until < feed.progress.held) feed.progress.held = call->options.until;
    }
    return feed_deliver(call->context, call->request, &feed, &call->options, call->arena, call->tag,
                        error);
}

static enum status list_holds(const struct feed_call *call, struct sql_hold **holds, size_t *count,
                              struct sql_error *error) {
    struct error cause;
    enum status status =
        sql_holds_list(sql_transaction(call->context), call->arena, holds, count, &cause);
    return status == STATUS_OK ? status : sql_error_from(error, &cause);
}

/* A consumer that expects other tables must not silently attach to this feed. */
static enum status keep_existing(const struct feed_call *call,
                                 const struct feed_definition *existing,
                                 const struct feed_definition *wanted, struct sql_error *error) {
    bool same = existing->table_count == wanted->table_count;
    for (size_t i = 0; same && i < wanted->table_count; i++)
        same = existing->tables[i].id == wanted->tables[i].id;
    if (!same || !call->statement->if_exists)
        return sql_error_set(error, "42710", "feed \"%s\" already exists%s", call->statement->name,
                             same ? "" : " for other tables");
    sql_notice_skip(call->context, "42710", "feed", call->statement->name, "already exists");
    return STATUS_OK;
}

/* A feed that can never be read would still hold back garbage collection. */
static enum status start_at_cursor(const struct feed_call *call, struct feed_definition *feed,
                                   struct sql_error *error) {
    struct sql_context *context = call->context;
    struct sql_table *tables = NULL;
    TRY(sql_history_parse(context, call->options.cursor, call->arena, &feed->progress.held, error));
    struct txn *txn =
        txn_begin_at(context->server->options.txns, &context->request, feed->progress.held);
    enum status status = feed_read_descriptors(feed, txn, call->arena, &tables, error);
    txn_free(txn);
    return status == STATUS_CONFLICT ? sql_history_too_old(feed->progress.held, error) : status;
}

static enum status create_feed(const struct feed_call *call, struct sql_error *error) {
    struct sql_context *context = call->context;
    struct feed_definition feed, existing;
    TRY(feed_resolve_tables(context, call->statement, call->arena, &feed, error));
    enum status status = feed_load(context, call->statement->name, call->arena, &existing, error);
    if (status == STATUS_OK) return keep_existing(call, &existing, &feed, error);
    if (status != STATUS_NOT_FOUND) return status;
    sql_error_clear(error);
    if (call->options.initial_scan && call->options.cursor != NULL)
        return sql_error_set(
            error, SQLSTATE_INVALID_PARAMETER_VALUE,
            "a new feed starts with an initial scan or at a cursor; omit one of them");
    struct sql_hold *holds = NULL;
    size_t count = 0;
    TRY(list_holds(call, &holds, &count, error));
    if (count >= HOLDS_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a cluster can have at most %d feeds and other holds", HOLDS_MAX);
    feed.progress.ttl = hlc_from_wall(call->options.ttl_ns);
    feed.progress.expiry = feed.progress.held + feed.progress.ttl;
    feed.progress.scan_pending = call->options.initial_scan;
    if (call->options.cursor != NULL) TRY(start_at_cursor(call, &feed, error));
    return feed_store(context, call->statement->name, &feed, call->arena, error);
}

static enum status acknowledge_feed(const struct feed_call *call, struct sql_error *error) {
    const char *name = call->statement->name, *text = call->options.cursor;
    struct feed_definition feed;
    hlc_timestamp resolved = 0, now = 0;
    TRY(feed_load(call->context, name, call->arena, &feed, error));
    TRY(sql_history_now(call->context, &now, error));
    if (text == NULL || !mvcc_timestamp_parse(slice_of_string(text), &resolved) ||
        !feed_acknowledge(&feed.progress, resolved, now))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "only a resolved timestamp can be acknowledged");
    return feed_store(call->context, name, &feed, call->arena, error);
}

static enum status drop_hold(const struct feed_call *call, struct sql_error *error) {
    bool is_feed = call->statement->action == AST_FEED_DROP;
    const char *kind = is_feed ? "feed" : "hold", *name = call->statement->name;
    const char *hold_name = is_feed ? feed_hold_name(call->context, name, call->arena) : name;
    struct txn *txn = sql_transaction(call->context);
    struct sql_hold hold;
    struct error cause;
    enum status status = sql_hold_get(txn, hold_name, call->arena, &hold, &cause);
    if (status == STATUS_OK) status = sql_hold_delete(txn, hold_name, &cause);
    if (status != STATUS_NOT_FOUND)
        return status == STATUS_OK ? status : sql_error_from(error, &cause);
    if (!call->statement->if_exists)
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "%s \"%s\" does not exist", kind,
                             name);
    sql_notice_skip(call->context, "00000", kind, name, "does not exist");
    return STATUS_OK;
}

static struct sql_datum text_of(const struct feed_call *call, const char *text) {
    return sql_datum_text(SQL_TEXT, arena_dup_slice(call->arena, slice_of_string(text)));
}

static struct sql_datum time_of(const struct feed_call *call, hlc_timestamp timestamp) {
    const struct clock_steps *steps = cluster_time_steps(call->context->server->options.tickets);
    int64_t unix_us = (int64_t)(clock_steps_time_ns(steps, timestamp) / NS_PER_US);
    struct sql_datum time =
        sql_datum_int(SQL_TIMESTAMPTZ, unix_us + CALENDAR_UNIX_EPOCH * US_PER_DAY);
    struct buf text = BUF_INIT;
    sql_datum_print(&time, &call->context->clock, &text);
    time = sql_datum_text(SQL_TEXT, arena_dup_slice(call->arena, buf_slice(&text)));
    buf_deinit(&text);
    return time;
}

static enum status show_holds(const struct feed_call *call, struct sql_error *error) {
    struct sql_hold *holds = NULL;
    size_t count = 0;
    TRY(list_holds(call, &holds, &count, error));
    if (call->request->describe)
        TRY(sql_give_columns(call->context, call->request->prepared, error));
    for (size_t i = 0; i < count; i++) {
        bool active = holds[i].expiry > txn_read_timestamp(call->context->txn);
        struct sql_datum row[] = {text_of(call, holds[i].name),
                                  text_of(call, mvcc_timestamp_format(holds[i].timestamp).text),
                                  time_of(call, holds[i].timestamp), time_of(call, holds[i].expiry),
                                  text_of(call, active ? "active" : "expired")};
        TRY(feed_give_row(call->context, row, ARRAY_LEN(row), error));
    }
    return STATUS_OK;
}

static const struct feed_command {
    const char *name;
    enum status (*run)(const struct feed_call *call, struct sql_error *error);
    bool writes;
} commands[] = {
    [AST_FEED_READ] = {"READ FEED", read_feed, false},
    [AST_FEED_COPY] = {"READ FEED", read_feed, false},
    [AST_FEED_CREATE] = {"CREATE FEED", create_feed, true},
    [AST_FEED_ACKNOWLEDGE] = {"ACKNOWLEDGE FEED", acknowledge_feed, true},
    [AST_FEED_DROP] = {"DROP FEED", drop_hold, true},
    [AST_HOLD_DROP] = {"DROP HOLD", drop_hold, true},
    [AST_HOLD_SHOW] = {"SHOW HOLDS", show_holds, false},
};

enum status feed_execute(struct sql_session *session, const struct sql_execution_request *request,
                         struct arena *arena, char *tag, struct sql_error *error) {
    struct sql_context *context = &session->context;
    struct feed_call call = {.context = context,
                             .request = request,
                             .statement = request->prepared->statement->feed,
                             .arena = arena,
                             .tag = tag};
    const struct feed_command *command = &commands[call.statement->action];
    if (command->writes) TRY(sql_modes_check_write(context, command->name, error));
    TRY(feed_options_evaluate(context, request, arena, &call.options, error));
    sql_set_tag(tag, command->name);
    return command->run(&call, error);
}
