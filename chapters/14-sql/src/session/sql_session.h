/* sql_session.h - one client's conversation in SQL: statements in, rows and tags out.
 *
 * What a wire protocol (15-postgres), a prompt (this chapter's node) and tests speak to. A session
 * runs on a coroutine; it owns the client's transaction, its settings, prepared statements and
 * portals. It knows nothing of bytes on the wire.
 *
 * Invariants
 *  1. Transaction states as PostgreSQL has them: IDLE (each statement commits by itself), OPEN
 *     (after BEGIN), FAILED (a statement of an open transaction failed: until ROLLBACK or COMMIT
 *     all else is refused, 25P02).
 *  2. A row or a tag that reports a write is given out only when the write is committed (or, in an
 *     open transaction, buffered). What was given out is never taken back: a statement is repeated
 *     after a conflict (40001) only while nothing of it, nor of its transaction, was given out.
 *  3. Every statement ends by its tag or by one error.
 *  4. A failure is reported only if it is certain. Once a statement has sent its commit, it ends
 *     with that commit's outcome or with 40003, whatever interrupts it.
 *
 * Functions that run statements suspend the coroutine. A session is used by one coroutine at a
 * time, except sql_session_cancel, which the loop may call. */
#ifndef CAIRN_SQL_SESSION_H
#define CAIRN_SQL_SESSION_H

#include "sql_server_options.h"
#include "sql_sink.h"

/* ---- the node's side ------------------------------------------------------------------------- */

struct sql_server *sql_server_new(const struct sql_server_options *options);
/* All sessions must be freed, and options.tasks stopped. Not on a coroutine. */
void sql_server_free(struct sql_server *server);
/* For SHOW max_connections and superuser_reserved_connections. The caller enforces them. */
void sql_server_report_max_connections(struct sql_server *server, size_t limit);
void sql_server_report_reserved_connections(struct sql_server *server, size_t count);
/* What statements, prepared or running, portals and results hold, and how much they may. */
struct budget *sql_server_memory(struct sql_server *server);
/* The same for temporary files (sql_spill.h). */
struct sql_spill_space *sql_server_spill(struct sql_server *server);

/* ---- sessions -------------------------------------------------------------------------------- */

/* A session begins with its context (sql_context.h). */
struct sql_context;
static inline struct sql_session *sql_session_of(struct sql_context *context) {
    return (struct sql_session *)context;
}
static inline struct sql_context *sql_session_context(struct sql_session *session) {
    return (struct sql_context *)session;
}

/* user, database: shown by current_user and current_database(); copied. */
struct sql_session *sql_session_new(struct sql_server *server, const char *user,
                                    const char *database, const struct sql_sink_ops *sink,
                                    void *sink_arg);
/* Looks up the user and the database, and applies their default settings: 28000, 3D000, 42501. Call
 * it once, after authentication. Without it the session is the administrator's, in the default
 * database. May suspend. */
enum status sql_session_connect(struct sql_session *session, struct sql_error *error) MUST_CHECK;
/* Rolls back. On the session's coroutine or on the loop when none runs; never suspends. */
void sql_session_free(struct sql_session *session);

/* pg_backend_pid(): tells it from the other sessions of the cluster. Positive. */
uint32_t sql_session_pid(const struct sql_session *session);
/* Lets whoever knows `key` cancel the session's statements with sql_server_cancel. */
void sql_session_set_cancel_key(struct sql_session *session, uint32_t key);
/* The session may be on any node. Suspends until that node has answered, or for two seconds. The
 * outcome is not reported, because the client of a cancel request is not authenticated. */
void sql_server_cancel(struct sql_server *server, uint32_t pid, uint32_t key);
/* 'I' idle, 'T' in a transaction, 'E' in a failed one. */
char sql_session_transaction_status(const struct sql_session *session);
/* SET and the startup packet: INVALID 22023 or 42704 with the error. Unknown names with a dot are
 * custom settings and accepted. Never suspends. */
enum status sql_session_set(struct sql_session *session, const char *name, const char *value,
                            struct sql_error *error) MUST_CHECK;
/* Once, after the startup packet: the settings as they are now are what RESET goes back to. */
void sql_session_keep_settings(struct sql_session *session);
/* For what the connection holds on the session's behalf: messages, results on their way. */
struct budget *sql_session_memory(struct sql_session *session);
/* For a superuser's session, between statements: lets it run small statements even when other
 * sessions have used up the node's memory. */
void sql_session_reserve_memory(struct sql_session *session);
/* By which values are read and shown. */
const struct sql_clock *sql_session_clock(const struct sql_session *session);
/* For client_encoding (sql_encoding.h); NULL: none is needed. The session converts statements and
 * COPY data. The caller converts parameters, rows and messages. */
struct sql_converter *sql_session_converter(const struct sql_session *session);
/* The client's "host:port", for pg_stat_activity; copied. */
void sql_session_set_peer(struct sql_session *session, const char *address);
/* The client uses TLS, for pg_stat_ssl. The common name is copied; "": it has no certificate. */
void sql_session_set_tls(struct sql_session *session, const char *certificate_name);
/* The client has been told that the session is ready (true), or has sent a message (false). The
 * idle timeouts run in between. */
void sql_session_set_idle(struct sql_session *session, bool idle);
/* NULL: no such setting. Valid until it changes. */
const char *sql_session_show(const struct sql_session *session, const char *name);
/* From the loop: the running statement ends with 57014. False: there is none that could be
 * ended. */
bool sql_session_cancel(struct sql_session *session);
/* The running statement was canceled or timed out, so the sink must not wait for the client. */
bool sql_session_cancel_pending(const struct sql_session *session);
/* From the loop, when the connection is lost: the running statement ends, later ones are
 * refused. */
void sql_session_disconnect(struct sql_session *session);
/* True from the end of a commit that wrote, or may have, until the session is idle or begins
 * another statement. The client must get that statement's answer before any FATAL error. */
bool sql_session_owes_outcome(const struct sql_session *session);
/* A Boolean setting: the client wants this very node, even if it is drained or cut off. */
#define SQL_SETTING_DIRECT "cairn.direct"
bool sql_session_is_direct(const struct sql_session *session);
/* Whether its latest query was AS OF SYSTEM TIME, which a replica may answer without a quorum. */
bool sql_session_reads_history(const struct sql_session *session);

/* Gives the sink the notifications that are due, unless a transaction is open. The end of a script
 * and sql_session_sync do that too. False: there was nothing to do, and it has not suspended. */
bool sql_session_deliver(struct sql_session *session);

/* ---- simple queries -------------------------------------------------------------------------- */

/* Runs the statements of a script in order: each result goes to the sink and ends with its tag.
 * Outside BEGIN the statements of one script are one transaction (PostgreSQL 55.2.2.1). At the
 * first error the rest is dropped. A script without a statement gives one empty tag. */
enum status sql_session_run(struct sql_session *session, struct slice script,
                            struct sql_error *error) MUST_CHECK;

/* ---- prepared statements and portals (the extended protocol) --------------------------------- */

struct sql_prepared;
struct sql_portal;

/* A session has so many of either at most (then 54000): they are looked up one by one. */
enum { SQL_PREPARED_MAX = 4000 };

/* Prepares one statement (42601 if there are several; none is allowed: it does nothing). name "":
 * the unnamed one, replaced silently; others 42P05 if they exist. type_oids: of $1..; 0 or missing:
 * inferred (42P18 if that fails). */
enum status sql_session_prepare(struct sql_session *session, const char *name, struct slice text,
                                const uint32_t *type_oids, size_t type_count,
                                struct sql_prepared **out, struct sql_error *error) MUST_CHECK;
/* NULL: no such statement. Never suspends. Valid until it is closed or replaced. */
struct sql_prepared *sql_session_prepared(struct sql_session *session, const char *name);
size_t sql_prepared_parameter_count(const struct sql_prepared *prepared);
struct sql_typed sql_prepared_parameter(const struct sql_prepared *prepared, size_t i); /* from 0 */
/* A SELECT returns rows even if it has no columns. */
bool sql_prepared_returns_rows(const struct sql_prepared *prepared);
const struct sql_result_column *sql_prepared_columns(const struct sql_prepared *prepared,
                                                     size_t *count);

/* Binds values (count as the statement has; typed as its parameters; copied: 53200). name as above,
 * 42P03 if it exists. Portals end with their transaction. */
enum status sql_session_bind(struct sql_session *session, const char *name,
                             struct sql_prepared *prepared, const struct sql_datum *values,
                             struct sql_portal **out, struct sql_error *error) MUST_CHECK;
struct sql_portal *sql_session_portal(struct sql_session *session, const char *name);
const struct sql_prepared *sql_portal_prepared(const struct sql_portal *portal);
/* Before the first execution. True: that execution will give the columns to the sink, when it knows
 * that the cached descriptors are current. Only for queries of the unnamed statement. */
bool sql_portal_defer_description(struct sql_portal *portal);

/* Fixes what a query will see, and gives no rows. For a portal whose Execute does not follow its
 * Bind at once. Other statements see what there is when they run. */
enum status sql_portal_start(struct sql_portal *portal, struct sql_error *error) MUST_CHECK;

/* Runs a portal or goes on with it: at most max_rows rows (0: all) to the sink. *suspended: more
 * may follow; otherwise tag (at least SQL_TAG_MAX bytes) is set. last: Sync comes next; then,
 * outside a transaction block, what the pipeline did is committed before the tag is given out. */
enum status sql_portal_execute(struct sql_portal *portal, uint64_t max_rows, bool last,
                               bool *suspended, char *tag, struct sql_error *error) MUST_CHECK;
/* Sync: ends the implicit transaction of a pipeline (commits; its error is a statement's error),
 * frees portals unless a transaction block is open. */
enum status sql_session_sync(struct sql_session *session, struct sql_error *error) MUST_CHECK;
/* An error that the protocol found (a malformed Bind, say) inside a transaction: the transaction
 * fails. */
void sql_session_fail(struct sql_session *session);

/* No-ops if there is none of that name. */
void sql_session_close_prepared(struct sql_session *session, const char *name);
void sql_session_close_portal(struct sql_session *session, const char *name);

#endif
