/* sql_context.h - what a running statement needs of its session: the transaction, the identity, the
 * settings in effect, the memory budget, cancellation, and the sink for results.
 *
 * Every session embeds one context. Code below session/ receives the context and never the session;
 * it calls the session layer through sql_upcalls.h. A context is used on its session's
 * coroutine. */
#ifndef CAIRN_SQL_CONTEXT_H
#define CAIRN_SQL_CONTEXT_H

#include "sql_retry.h"
#include "sql_server.h"
#include "sql_sink.h"
#include "sql_state.h"
#include "sql_upcalls.h"

#define SQLSTATE_SNAPSHOT_TOO_OLD "72000"

/* Whether a statement with parameters is planned with their values (sql_custom_plan.h). */
enum sql_plan_cache_mode { SQL_PLANS_AUTO, SQL_PLANS_GENERIC, SQL_PLANS_CUSTOM };

/* A statement that may run functions or triggers, on its caller's stack. */
struct sql_running {
    const struct sql_running *outer;
    const struct bound_statement *bound;
    txn_savepoint_id since; /* it sees the transaction's writes up to here */
};

/* A materialized view whose query is running, on the stack of the statement that fills it. */
struct sql_refreshing {
    const struct sql_refreshing *outer;
    uint64_t emptied_id; /* the view, if it has new storage and so lacks its old rows; else 0 */
};

/* What a bulk load (sql_load.h) is for. */
enum sql_load_kind {
    SQL_LOAD_INSERT,
    SQL_LOAD_CREATE_AS,
    SQL_LOAD_REWRITE,
    SQL_LOAD_COPY,
    SQL_LOAD_INDEX
};

/* The state of one statement. A statement that runs within another has its own frame. */
struct sql_statement_frame {
    struct sql_statement_frame *outer;   /* NULL: it is the client's statement */
    struct sql_system *system;           /* its snapshot for pg_catalog; or NULL */
    struct sql_lock_waits *lock_waits;   /* what pg_blocking_pids has collected; or NULL */
    struct sql_copy *copy;               /* NULL unless it is a COPY */
    struct sql_references *references;   /* foreign-key work due when it ends */
    const struct sql_load *load;         /* of the rows that it is inserting; or NULL */
    enum sql_load_kind load_kind;        /* set by whoever runs an INSERT for another purpose */
    struct sql_trigger_log *trigger_log; /* sql_triggers.h; NULL unless it writes rows */
    uint64_t tag_rows;                   /* the number in its command tag; 0 if that has none */
    bool runs_inner;                     /* a statement of sql_inner.h */
    bool keeps_reads;                    /* its reads are validated at the commit */
    bool loose_reads;                    /* its reads are not validated; overrides keeps_reads */
    const struct bound_statement *inner_query; /* what runs_inner runs, once it is bound */
    /* Saved while another frame is on top of this one: */
    struct sql_catalog_pins *pins;
    bool loose_catalog, snapshot_was_pinned;
};

struct sql_context {
    struct sql_server *server;
    const struct sql_upcalls *upcalls; /* the server's */

    /* The client. */
    const struct sql_sink_ops *sink;
    void *sink_arg;
    uint32_t pid;
    char *user, *database;
    struct sql_identity identity;
    void *plugin_states[SQL_PLUGINS_MAX];

    /* Settings that statements read often, in parsed form. sql_setting gives the others. */
    uint64_t lock_timeout_ns;        /* 0: none */
    uint64_t statement_memory_bytes; /* 0: what the node allows */
    uint64_t work_bytes;             /* work_mem; 0: the budget decides */
    uint32_t switches_off;           /* the planner's: sql_switches.h */
    enum sql_plan_cache_mode plan_cache_mode;
    bool is_replica; /* session_replication_role */
    struct sql_clock clock;
    struct sql_client_text client_text;
    struct sql_path path;
    struct sql_modes default_modes;

    /* The transaction. */
    enum transaction_state state;
    struct txn *txn;        /* open block, or the implicit transaction of a script or pipeline */
    struct sql_modes modes; /* of the open block */
    struct sql_catalog_view catalog;
    unsigned savepoint_count;
    struct sql_retry retry; /* also of the running statement */
    uint64_t written_bytes; /* buffered, and charged to `memory` */
    struct sql_changes changes;
    struct sql_session_sequences sequences;
    struct sql_references *deferred; /* foreign-key work due at the commit */
    struct sql_deferral deferral;
    struct sql_on_commit on_commit;

    /* The running statement. */
    struct sql_statement_frame frame; /* of the innermost one */
    struct sql_objects objects;       /* answers from frame.system */

    /* The functions and triggers that it runs. */
    const struct sql_running *running; /* the innermost; may be NULL */
    unsigned locking_queries;          /* open queries that lock rows and also run statements */
    unsigned borrowed_roles;           /* calls of sql_inner_become under way */
    unsigned restrictions;             /* those of them that are restricted (sql_inner.h) */
    uint64_t writes_begun; /* counts the session's INSERTs, UPDATEs and DELETEs, nested or not */
    uint64_t epoch;        /* rises with each statement but a nested query, and with each setting */
    /* The innermost REFRESH MATERIALIZED VIEW that has called those functions; may be NULL. */
    const struct sql_refreshing *refreshing;
    /* Takes notices in place of the sink; may be NULL. */
    void (*hold_notice)(struct sql_context *context, enum sql_notice_severity severity,
                        const struct sql_error *notice);

    /* Limits. */
    struct budget memory; /* of statements, running or prepared, and portals */
    struct pace pace;
    struct request request;
    struct cancel_token cancel;
    struct env_timer lock_timer; /* runs while the statement waits for a lock */
};

/* ---- the transaction ------------------------------------------------------------------------- */

/* The context's transaction; begins one if there is none. */
static inline struct txn *sql_transaction(struct sql_context *context) {
    return context->txn ? context->txn : context->upcalls->transaction.begin(context);
}

/* Takes the lock that a statement needs on a table or view, until the transaction ends. Waits only
 * for a replicated lock (sql_table_locks.h). Fails with 40001 if the table has changed during the
 * wait, 40P01 in a deadlock, 55P03 after lock_timeout, and CANCELLED if the statement is
 * cancelled. */
static inline enum status sql_lock_table(struct sql_context *context, const struct sql_table *table,
                                         enum ast_table_lock mode, struct sql_error *error) {
    return context->upcalls->lock.table(context, table, mode, error);
}

/* Locks a table for a schema change, with the mode that PostgreSQL takes. Unless the statement is
 * `alone` in its transaction, the lock excludes other schema changes. SHARE and stronger modes then
 * also exclude writers, and move the snapshot past their commits. Fails as sql_lock_table does. */
static inline enum status sql_lock_for_change(struct sql_context *context,
                                              const struct sql_table *table,
                                              enum ast_table_lock mode, bool alone,
                                              struct sql_error *error) {
    if (alone) return sql_lock_table(context, table, mode, error);
    return context->upcalls->lock.for_change(context, table, mode, error);
}

/* Is the statement a transaction by itself? `last`: no other follows before the commit. */
static inline bool sql_is_alone(const struct sql_context *context, bool last) {
    return context->state == TRANSACTION_IDLE && last && !context->retry.has_statement;
}

/* Returns the transaction modes of the open block, or else the session's defaults. */
const struct sql_modes *sql_modes_current(const struct sql_context *context);
/* Is the transaction READ ONLY or historical? */
bool sql_modes_forbid_writes(const struct sql_context *context);
/* Fails with 25006 if sql_modes_forbid_writes, and with 0A000 in a template database. `command`
 * names the write for the message, such as "INSERT" or "nextval()". */
enum status sql_modes_check_write(struct sql_context *context, const char *command,
                                  struct sql_error *error) MUST_CHECK;

/* ---- the statement --------------------------------------------------------------------------- */

/* The value of sql_build.answers for a statement on this node (sql_corrections.h). */
enum sql_answers sql_server_answers(const struct sql_server *server);
/* Restarts the deadline of the statement's requests, such as the time to find a leader. Call it
 * after a wait for the client or for a lock, and between the batches of long work, so that these do
 * not use up that time. */
void sql_statement_go_on(struct sql_context *context);
/* Initializes *out as a statement's memory budget, with the limit of statement_memory. `parent` is
 * the budget of the session, or of another of its statements. */
void sql_statement_budget(const struct sql_context *context, struct budget *parent,
                          struct budget *out);
/* Verifies the descriptors of the tables that the statement was planned with but has not read; a
 * read verifies its table's descriptor itself. Returns CONFLICT if one is out of date. */
enum status sql_statement_check(struct sql_context *context, struct sql_error *error) MUST_CHECK;
/* Returns the status with which a failed statement should end. That is `status`, unless the error
 * may stem from an outdated descriptor: then it is CONFLICT, so that the statement is retried. A
 * CONFLICT in a historical transaction becomes error 72000. */
enum status sql_statement_confirm(struct sql_context *context, enum status status,
                                  struct sql_error *error) MUST_CHECK;
/* Sets error 72000 (snapshot too old) and returns INVALID, so that the statement is not retried. */
enum status sql_history_too_old(hlc_timestamp timestamp, struct sql_error *error);

/* ---- the client ------------------------------------------------------------------------------ */

/* The value of a setting, as SHOW gives it; NULL if there is no such setting. */
static inline const char *sql_setting(const struct sql_context *context, const char *name) {
    return context->upcalls->settings.show(context, name);
}

/* Copies `text` to the command tag `tag`, a buffer of SQL_TAG_MAX bytes. */
void sql_set_tag(char *tag, const char *text);
/* Sets a tag such as "SELECT 12", and keeps the number in frame.tag_rows. */
void sql_set_counted_tag(struct sql_context *context, char *tag, const char *verb, uint64_t rows);
/* These send a notice unless client_min_messages suppresses it. */
void sql_notice_send(struct sql_context *context, enum sql_notice_severity severity,
                     const struct sql_error *notice);
void sql_notice(struct sql_context *context, enum sql_notice_severity severity,
                const char *sqlstate, const char *message);
/* Sends a notice of the form: relation "t" already exists, skipping */
void sql_notice_skip(struct sql_context *context, const char *sqlstate, const char *what,
                     const char *name, const char *why);

#endif
