/* sql_session_internal.h - the node's side and a client's, as the sources of this chapter see
 * them. */
#ifndef CAIRN_SQL_SESSION_INTERNAL_H
#define CAIRN_SQL_SESSION_INTERNAL_H

#include "hlc.h"
#include "prng.h"
#include "sql_activity.h"
#include "sql_analyzer.h"
#include "sql_ast.h"
#include "sql_catalog_store.h"
#include "sql_client_text.h"
#include "sql_identity.h"
#include "sql_path.h"
#include "sql_references.h"
#include "sql_sequences.h"
#include "sql_session.h"
#include "sql_spill.h"
#include "sql_system.h"
#include "time_zone.h"

struct sql_server {
    struct sql_server_options options;
    struct budget memory; /* of all sessions */
    struct sql_spill_space spill;
    struct sql_catalog_cache *catalog;
    struct sql_globals_cache globals;
    struct sql_zones *zones;
    struct sql_system_shapes *system;
    struct prng prng;         /* backoff */
    uint64_t last_rowid_time; /* sql_row_writer.c */
    size_t sessions;
    char max_connections[24]; /* as SHOW gives it; empty: no server accepts clients */
    struct sql_activity_registry registry;
    struct sql_converter *converters[SQL_ENCODING_COUNT]; /* opened on first use */
    struct sql_advisory *advisory; /* NULL: this node keeps no advisory locks */
    struct sql_session *temporary; /* sessions with temporary tables */
    bool leftovers;                /* there may be such tables of sessions that have ended */
    struct sql_sweep *sweep;       /* NULL: this node sweeps nothing */
    struct sql_analyzer *analyzer; /* NULL: it analyzes only when told to */
    struct co *rules_reader;       /* sql_placement.c; NULL: none is at work */
    struct span_rules_call *rules_call;
    struct sql_retention *retention;
    struct sql_sequence_waiter *sequence_queue;
    struct counter *statements, *errors, *retries, *descriptors_read;
    struct histogram *latency_ns;
};

enum transaction_state { TRANSACTION_IDLE, TRANSACTION_OPEN, TRANSACTION_FAILED };

/* How a transaction runs (sql_modes.h). */
struct sql_modes {
    enum ast_isolation isolation;
    bool read_only;
};

enum { SQL_SETTINGS_MAX = 72 };

struct sql_session {
    struct sql_server *server;
    const struct sql_sink_ops *sink;
    void *sink_arg;
    uint32_t pid;
    char *user, *database;
    struct sql_identity identity;
    char *settings
        [SQL_SETTINGS_MAX]; /* by index into the table of sql_settings.c; NULL: the default */
    char *first_settings[SQL_SETTINGS_MAX]; /* likewise, for RESET */
    struct sql_setting_value *custom;
    unsigned custom_count;
    struct sql_setting_undo *setting_undo; /* newest first */
    struct sql_savepoint *savepoints;      /* newest first */
    unsigned savepoint_count;
    enum { TIMEOUT_NONE, TIMEOUT_STATEMENT, TIMEOUT_LOCK } timed_out;
    struct env_timer lock_timer;     /* runs while the statement waits for a lock */
    uint64_t lock_timeout_ns;        /* as set; 0: none */
    uint64_t statement_timeout_ns;   /* as set; 0: none */
    uint64_t statement_memory_bytes; /* as set; 0: what the node allows */
    uint64_t work_bytes;             /* work_mem as set; 0: the budget decides */

    enum transaction_state state;
    struct txn *txn; /* open block, or the implicit transaction of a script or pipeline */
    struct sql_catalog_view catalog;
    struct sql_system *system;  /* what the running statement knows of the catalog; or NULL */
    struct sql_objects objects; /* answers from there */
    struct sql_clock clock;
    struct time_zone zone_room;     /* of a zone that only this session has */
    struct sql_modes modes;         /* of the open block */
    struct sql_modes default_modes; /* as set */
    bool queried;                   /* this transaction has run a query, or may have */
    unsigned statements_done;       /* in this transaction */
    bool runs_inner;                /* a statement of sql_inner.h */
    bool keeps_reads;               /* what is read now must be true at the commit (sql_inner.h) */
    bool retried;                   /* the running statement has lost a conflict */
    bool statement_gave_out;        /* the running statement has sent columns or rows */
    bool gave_out;                  /* something of this transaction has reached the sink */
    uint64_t written_bytes;         /* buffered by this transaction, and charged to `memory` */
    struct sql_changes changes;     /* of this transaction */

    uint64_t advisory_owner; /* names the session in its advisory locks; 0: it had none */
    const struct advisory_lock *advisory_wanted; /* that it waits for; or NULL */
    struct sql_copy *copy;                       /* of the running statement, if it is a COPY */

    struct sql_activity activity;
    struct sql_client_text client_text;
    struct sql_path path;
    struct sql_session_sequences sequences;
    struct sql_references *references, *deferred; /* to be settled now, and at the commit */
    struct sql_deferral deferral;                 /* of this transaction */

    struct sql_prepared_entry *prepared; /* an array */
    struct sql_portal *portals;
    unsigned prepared_count, portal_count;

    struct budget memory; /* of statements, running or prepared, and portals */
    struct pace pace;     /* of the running statement */
    struct request request;
    struct cancel_token cancel;
    struct env_timer timeout;
    bool running, user_cancel, disconnected;
};

#endif
