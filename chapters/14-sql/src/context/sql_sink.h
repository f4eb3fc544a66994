/* sql_sink.h - where the results of a client's statements go. Clients include sql_session.h. */
#ifndef CAIRN_SQL_SINK_H
#define CAIRN_SQL_SINK_H

#include "sql_batch.h"
#include "sql_collation.h"
#include "sql_error.h"

enum { SQL_TAG_MAX = 64 }; /* bytes of a command tag, with its NUL */

enum sql_notice_severity { SQL_NOTICE, SQL_WARNING, SQL_INFO };

static inline const char *sql_severity_name(enum sql_notice_severity severity) {
    return severity == SQL_WARNING ? "WARNING" : severity == SQL_INFO ? "INFO" : "NOTICE";
}

/* One column of a result, as RowDescription needs it. */
struct sql_result_column {
    const char *name;
    struct sql_typed type;
    uint64_t table_id;            /* 0: an expression */
    uint32_t column_id;           /* 0: an expression */
    enum sql_collation collation; /* for CREATE TABLE AS and CREATE VIEW */
    uint32_t domain;              /* its OID, or 0; clients see only the base type */
    bool is_record;               /* the text of a row; clients see the type record */
};

/* The callbacks through which a session sends results to its client. All run on the session's
 * coroutine. A status other than OK ends the statement with that status; CLOSED means that the
 * client has disconnected. Borrowed arguments are valid during the call. */
struct sql_sink_ops {
    /* The shape of the rows that follow; once for each statement that returns rows, before them.
     * Not called for portals: their client has asked by sql_prepared_columns. Optional. */
    enum status (*columns)(void *arg, const struct sql_result_column *columns, size_t count);
    /* Rows: those selected in the batch. May suspend until the client has taken some. */
    enum status (*rows)(void *arg, const struct sql_batch *batch);
    /* Does the client get this column in the binary format? Optional. */
    bool (*is_binary)(void *arg, size_t column);
    /* Reports the command tag of a statement of sql_session_run that has succeeded: "INSERT 0 1",
     * "SELECT 3", "BEGIN"; "" for an empty statement. */
    enum status (*tag)(void *arg, const char *tag);
    void (*notice)(void *arg, enum sql_notice_severity severity, const struct sql_error *notice);
    /* A setting that clients are told about has changed (application_name, client_encoding, ...).
     * Optional. */
    void (*parameter)(void *arg, const char *name, const char *value);
    /* COPY. Optional: without copy_begin, COPY is refused. If `from` is true, copy_read returns the
     * client's data in chunks of any size, each valid until the next call, and an empty chunk at
     * the end. It returns INVALID, with the reason in `error`, if the client aborts. Otherwise
     * copy_write sends one row per call, and an empty chunk only when all rows have been sent. */
    enum status (*copy_begin)(void *arg, bool from, bool binary, size_t column_count);
    enum status (*copy_read)(void *arg, struct slice *data, struct sql_error *error);
    enum status (*copy_write)(void *arg, struct slice data);
    void (*copy_end)(void *arg); /* called after success and after failure */
    /* Delivers a notification from a session that ran NOTIFY. May suspend as `rows` does.
     * Optional. */
    enum status (*notification)(void *arg, uint32_t pid, const char *channel, const char *payload);
    /* Sends buffered output now, and suspends while the client is behind. Optional. */
    enum status (*flush)(void *arg);
    /* The session is to be disconnected, with this FATAL error. Called from the loop or from any
     * coroutine; must neither suspend nor free the session. Optional. */
    void (*terminate)(void *arg, const struct sql_error *reason);
    /* Tells the sink to stop waiting for the client, because the statement was canceled or timed
     * out, or sql_session_deliver has work. The rules of `terminate` apply. */
    void (*interrupt)(void *arg);
};

#endif
