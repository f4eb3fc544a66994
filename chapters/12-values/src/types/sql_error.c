/* sql_error.c - filling in what a client will read, and the SQLSTATE of what lower layers answer.
 */
#include "sql_error.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "co.h"

void sql_error_clear(struct sql_error *error) {
    error->sqlstate[0] = 0;
    error->position = 0;
    error->message[0] = 0;
    error->detail[0] = 0;
    error->hint[0] = 0;
    error->context[0] = 0;
    error->schema[0] = error->table[0] = error->column[0] = error->constraint[0] = 0;
    error->row = 0;
    error->key_bytes = 0;
    error->routine = NULL;
    sql_error_set_cause(error, CAUSE_NONE, 0);
}

/* A message that was cut must not end within a character: clients expect UTF-8. */
static void end_at_character(char *text, size_t len) {
    if (len < SQL_MESSAGE_MAX) return;
    size_t end = SQL_MESSAGE_MAX - 1;
    size_t start = end;
    while (start > 0 && ((uint8_t)text[start - 1] & 0xC0) == 0x80)
        start--;
    if (start > 0 && ((uint8_t)text[start - 1] & 0x80) != 0) start--;
    uint8_t lead = (uint8_t)text[start];
    size_t need = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC0 ? 2 : 1;
    if (start + need > end) text[start] = 0;
}

static void format_into(char *out, const char *format, va_list args) {
    int len = vsnprintf(out, SQL_MESSAGE_MAX, format, args);
    end_at_character(out, len < 0 ? 0 : (size_t)len);
}

static void set(struct sql_error *error, int position, const char *sqlstate, const char *format,
                va_list args) {
    if (error == NULL) return;
    assert(strlen(sqlstate) == 5);
    sql_error_clear(error);
    memcpy(error->sqlstate, sqlstate, sizeof error->sqlstate);
    error->position = position;
    format_into(error->message, format, args);
}

/* Where the character begins, counted from 1. */
static size_t offset_of(struct slice text, int position) {
    size_t at = 0;
    for (int i = 1; i < position && at < text.len; i++) {
        at++;
        while (at < text.len && (text.data[at] & 0xC0) == 0x80)
            at++;
    }
    return at;
}

static void print_place(struct slice statement, int position, struct buf *out) {
    size_t at = offset_of(statement, position), start = at, end = at;
    while (start > 0 && statement.data[start - 1] != '\n')
        start--;
    while (end < statement.len && statement.data[end] != '\n')
        end++;
    buf_printf(out, "  %.*s\n  ", (int)(end - start), (const char *)statement.data + start);
    for (size_t i = start; i < at; i++) {
        bool continues = (statement.data[i] & 0xC0) == 0x80;
        if (!continues) buf_append_byte(out, statement.data[i] == '\t' ? '\t' : ' ');
    }
    buf_append_string(out, "^\n");
}

void sql_error_print(const struct sql_error *error, struct slice statement, struct buf *out) {
    buf_printf(out, "ERROR %s: %s\n", error->sqlstate, error->message);
    if (error->position > 0) print_place(statement, error->position, out);
    if (error->detail[0] != 0) buf_printf(out, "DETAIL: %s\n", error->detail);
    if (error->hint[0] != 0) buf_printf(out, "HINT: %s\n", error->hint);
}

enum status sql_error_set(struct sql_error *error, const char *sqlstate, const char *format, ...) {
    va_list args;
    va_start(args, format);
    set(error, 0, sqlstate, format, args);
    va_end(args);
    return STATUS_INVALID;
}

enum status sql_error_set_at(struct sql_error *error, int position, const char *sqlstate,
                             const char *format, ...) {
    va_list args;
    va_start(args, format);
    set(error, position, sqlstate, format, args);
    va_end(args);
    return STATUS_INVALID;
}

void sql_error_detail(struct sql_error *error, const char *format, ...) {
    if (error == NULL) return;
    va_list args;
    va_start(args, format);
    format_into(error->detail, format, args);
    va_end(args);
}

void sql_error_hint(struct sql_error *error, const char *format, ...) {
    if (error == NULL) return;
    va_list args;
    va_start(args, format);
    format_into(error->hint, format, args);
    va_end(args);
}

void sql_error_context(struct sql_error *error, const char *format, ...) {
    if (error == NULL) return;
    va_list args;
    va_start(args, format);
    format_into(error->context, format, args);
    va_end(args);
}

void sql_error_set_cause(struct sql_error *error, enum error_cause cause, uint64_t object_id) {
    if (error == NULL) return;
    error->cause = cause;
    error->object_id = object_id;
}

enum status sql_error_routine(struct sql_error *error, const char *routine) {
    if (error) error->routine = routine;
    return STATUS_INVALID;
}

void sql_error_blame_schema(struct sql_error *error, const char *schema) {
    if (error) (void)snprintf(error->schema, sizeof(error->schema), "%s", schema);
}

void sql_error_blame(struct sql_error *error, const char *table, const char *column,
                     const char *constraint) {
    if (!error) return;
    error->cause = CAUSE_CONSTRAINT;
    (void)snprintf(error->table, sizeof(error->table), "%s", table);
    (void)snprintf(error->column, sizeof(error->column), "%s", column);
    (void)snprintf(error->constraint, sizeof(error->constraint), "%s", constraint);
}

void sql_error_locate(struct sql_error *error, int position) {
    if (error != NULL && error->position == 0) error->position = position;
}

/* "40001" for CONFLICT, and so on; "XX000" for a status that should not reach a client. */
static const char *sqlstate_of(enum status status) {
    switch (status) {
    case STATUS_CONFLICT:
    case STATUS_OUTDATED:
        return SQLSTATE_SERIALIZATION_FAILURE;
    case STATUS_DEADLOCK:
        return SQLSTATE_DEADLOCK_DETECTED;
    case STATUS_UNKNOWN_OUTCOME:
        return SQLSTATE_STATEMENT_COMPLETION_UNKNOWN;
    case STATUS_CANCELLED:
    case STATUS_DEADLINE:
        return SQLSTATE_QUERY_CANCELED;
    case STATUS_UNAVAILABLE:
    case STATUS_NOT_LEADER:
    case STATUS_WRONG_RANGE:
    case STATUS_CLOSED:
        return SQLSTATE_CANNOT_CONNECT_NOW;
    case STATUS_BUSY:
        return SQLSTATE_TOO_MANY_CONNECTIONS;
    case STATUS_TOO_LARGE:
        return SQLSTATE_PROGRAM_LIMIT_EXCEEDED;
    case STATUS_NO_SPACE:
        return SQLSTATE_DISK_FULL;
    case STATUS_IO:
        return SQLSTATE_IO_ERROR;
    case STATUS_CORRUPT:
        return SQLSTATE_DATA_CORRUPTED;
    case STATUS_UNSUPPORTED:
        return SQLSTATE_FEATURE_NOT_SUPPORTED;
    case STATUS_OK:
    case STATUS_NOT_FOUND:
    case STATUS_EXISTS:
    case STATUS_INVALID:
    case STATUS_IN_USE:
    case STATUS_WOULD_BLOCK:
    case STATUS_COUNT:
        break;
    }
    return SQLSTATE_INTERNAL_ERROR;
}

/* What to do about it; NULL: the message says it. */
static const char *hint_of(enum status status) {
    switch (status) {
    case STATUS_CONFLICT:
    case STATUS_OUTDATED:
    case STATUS_DEADLOCK:
        return "The transaction might succeed if retried.";
    case STATUS_UNKNOWN_OUTCOME:
        return "The transaction may have been committed. Check whether it was before you retry.";
    case STATUS_DEADLINE:
        return "Another transaction holds a lock, or too many nodes are down: see cairn status.";
    case STATUS_NO_SPACE:
        return "DELETE, TRUNCATE, DROP TABLE, DROP INDEX, DROP DATABASE and CANCEL JOB still work, "
               "and free space within minutes. Or enlarge the disks, or add nodes.";
    default:
        return NULL;
    }
}

enum status sql_error_from(struct sql_error *error, const struct error *lower) {
    const char *text = lower->message[0] != 0 ? lower->message : status_text(lower->status);
    if (lower->cause == CAUSE_REPLY_MEMORY) {
        (void)sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "%s", text);
        return STATUS_TOO_LARGE; /* a caller that can ask for less does so */
    }
    if (lower->status == STATUS_OUTDATED || lower->cause == CAUSE_SCHEMA_CHANGED) {
        (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                            "could not serialize access due to a concurrent schema change");
        sql_error_detail(error, "The definition or the privileges of a table that this "
                                "transaction uses have changed.");
    } else {
        (void)sql_error_set(error, sqlstate_of(lower->status), "%s", text);
    }
    sql_error_set_cause(error, lower->cause, 0);
    const char *hint = hint_of(lower->status);
    if (hint != NULL) sql_error_hint(error, "%s", hint);
    return lower->status;
}

enum status sql_error_from_status(struct sql_error *error, enum status status) {
    (void)sql_error_set(error, sqlstate_of(status), "%s", status_text(status));
    if (status == STATUS_NO_SPACE || status == STATUS_CONFLICT)
        sql_error_hint(error, "%s", hint_of(status));
    return status;
}

enum status sql_pace_check(const struct pace *pace, struct sql_error *error) {
    if (!pace_stopped(pace)) return STATUS_OK;
    if (pace->status != STATUS_TOO_LARGE) return sql_error_from_status(error, pace->status);
    (void)sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "out of memory");
    sql_error_hint(error, "Ask for less at once, or raise statement_memory.");
    return STATUS_INVALID;
}

enum status sql_error_too_deep(struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_STATEMENT_TOO_COMPLEX, "stack depth limit exceeded");
    sql_error_hint(error, "Ask for less at once, or keep what parts of the query find in a table.");
    return STATUS_INVALID;
}

enum status sql_stack_check(struct sql_error *error) {
    return co_stack_low() ? sql_error_too_deep(error) : STATUS_OK;
}

enum status sql_budget_check(const struct budget *budget, uint64_t more_bytes,
                             struct sql_error *error) {
    const struct budget *spent = budget_exceeded(budget, more_bytes);
    if (spent == NULL) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "out of memory");
    sql_error_detail(error, "The %s needs more than its limit of %" PRIu64 " bytes.", spent->name,
                     spent->limit_bytes);
    if (spent->advice != NULL) sql_error_hint(error, "%s", spent->advice);
    sql_error_set_cause(error, spent->cause, 0);
    return STATUS_INVALID;
}

enum status sql_arena_check(const struct arena *arena, struct sql_error *error) {
    TRY(sql_pace_check(arena_pace(arena), error));
    if (!arena->over_budget) return STATUS_OK;
    if (arena->budget != NULL) return sql_budget_check(arena->budget, 0, error);
    struct error lower = {0};
    if (arena_check(arena, &lower) == STATUS_OK) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "%s", lower.message);
    return lower.status;
}
