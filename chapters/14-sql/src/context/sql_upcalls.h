/* sql_upcalls.h - what the lower folders may ask of the session layer, which they cannot include.
 *
 * session/sql_upcalls.c supplies these functions. Each behaves like the function that its comment
 * names. Add one only if the code that needs it cannot move to another folder. */
#ifndef CAIRN_SQL_UPCALLS_H
#define CAIRN_SQL_UPCALLS_H

#include "sql_activity.pb-c.h"
#include "sql_catalog.h"
#include "sql_error.h"
#include "txn.h"

struct sql_context;
struct sql_job_kind;
struct sql_prepared;
struct sql_server;
struct sql_setting_undo;
struct system_schema;

struct sql_transaction_upcalls {
    struct txn *(*begin)(struct sql_context *context); /* call sql_transaction instead */
    /* sql_transaction_commit, sql_transaction_rollback: for DDL of several transactions. */
    enum status (*commit)(struct sql_context *context, struct sql_error *error);
    void (*rollback)(struct sql_context *context);
    /* sql_savepoint_latest */
    txn_savepoint_id (*latest_savepoint)(const struct sql_context *context);
};

struct sql_settings_upcalls {
    /* sql_session_show, sql_session_set */
    const char *(*show)(const struct sql_context *context, const char *name);
    enum status (*set)(struct sql_context *context, const char *name, const char *value,
                       struct sql_error *error);
    /* sql_settings_title */
    const char *(*title)(const char *name);
    /* sql_settings_export, sql_settings_import */
    void (*export)(const struct sql_context *context, struct buf *out);
    void (*import)(struct sql_context *context, struct slice exported);
    /* sql_settings_go_back, and the mark that it takes */
    const struct sql_setting_undo *(*mark)(const struct sql_context *context);
    void (*go_back)(struct sql_context *context, const struct sql_setting_undo *mark);
    /* sql_settings_leave_function */
    enum status (*leave)(struct sql_context *context, const struct sql_setting_undo *mark,
                         const char *name, const char *outer, struct sql_error *error);
};

struct sql_query_upcalls {
    /* sql_prepared_bind: for the query of CREATE VIEW or CREATE TABLE AS. */
    enum status (*bind)(struct sql_context *context, struct sql_prepared *prepared,
                        struct sql_error *error);
    /* sql_portals_read_table */
    bool (*reads_table)(const struct sql_context *context, const struct sql_table *table);
    /* sql_portals_refuse_use: 55006 if an open cursor or a deferred key needs the table. */
    enum status (*refuse_use)(const struct sql_context *context, const struct sql_object *object,
                              const char *command, struct arena *arena, struct sql_error *error);
};

/* sql_activity_list, sql_activity_signal, sql_activity_sleep, sql_activity_statements */
struct sql_activity_upcalls {
    enum status (*list)(struct sql_context *context, bool locks, bool warns, struct arena *arena,
                        Cairn__SessionList *out, struct sql_error *error);
    enum status (*signal)(struct sql_context *context, uint32_t pid, Cairn__SessionSignal signal,
                          bool *found, struct sql_error *error);
    enum status (*sleep)(struct sql_context *context, double seconds, struct sql_error *error);
    enum status (*statements)(struct sql_context *context, bool clears, struct arena *arena,
                              Cairn__SessionList *out, struct sql_error *error);
};

struct sql_lock_upcalls {
    /* call sql_lock_table or sql_lock_for_change instead */
    enum status (*table)(struct sql_context *context, const struct sql_table *table,
                         enum ast_table_lock mode, struct sql_error *error);
    enum status (*for_change)(struct sql_context *context, const struct sql_table *table,
                              enum ast_table_lock mode, struct sql_error *error);
    /* sql_writer_wait_for_table */
    enum status (*writers)(struct sql_context *context, uint64_t table_id, struct sql_error *error);
    /* sql_writer_wait_for_fenced */
    enum status (*fenced_writers)(struct sql_context *context, struct sql_error *error);
    void (*job)(struct sql_context *context, uint64_t table_id); /* sql_table_locks_enter_job */
    void (*forget_waits)(struct sql_context *context);           /* sql_locks_forget_waits */
    /* The statement is about to update or delete so many more rows. CONFLICT: it will be repeated
     * with a table lock (sql_escalation.h). */
    enum status (*note_rows)(struct sql_context *context, const struct sql_table *table,
                             uint64_t rows, bool removes_keys, struct sql_error *error);
    /* A load is relocating a table (sql_load.h). This selects the hint of a later conflict. */
    void (*note_relocation)(struct sql_context *context);
    /* sql_writer_wait_for_earlier */
    enum status (*earlier_writers)(struct sql_context *context, uint64_t table_id,
                                   struct sql_error *error);
};

struct sql_node_upcalls {
    /* Opens an administrator's context that has no client, and begins a statement in it. */
    struct sql_context *(*open)(struct sql_server *server);
    /* Ends that statement (sql_statement_end), rolls back, and frees the context. */
    enum status (*close)(struct sql_context *context, enum status status, struct sql_error *error);
    void (*wake_sweeper)(struct sql_server *server); /* sql_sweep_wake */
};

/* The kinds of jobs (sql_job.h), which ddl/ defines. */
struct sql_job_kinds {
    const struct sql_job_kind *create_index, *alter_table, *reindex;
};

struct sql_upcalls {
    struct sql_transaction_upcalls transaction;
    struct sql_settings_upcalls settings;
    struct sql_query_upcalls query;
    struct sql_activity_upcalls activity;
    struct sql_node_upcalls node;
    struct sql_lock_upcalls lock;
    struct sql_job_kinds jobs;
    /* The system tables about locks and about the session (sql_system_internal.h). */
    const struct system_schema *locks_tables, *session_tables;
};

#endif
