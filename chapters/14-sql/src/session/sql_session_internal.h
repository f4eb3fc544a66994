/* sql_session_internal.h - a session, as the sources of this folder see it. */
#ifndef CAIRN_SQL_SESSION_INTERNAL_H
#define CAIRN_SQL_SESSION_INTERNAL_H

#include "expect.h"
#include "mem.h"
#include "prng.h"
#include "sql_activity.h"
#include "sql_context.h"
#include "sql_escalation.h"
#include "sql_outcome_internal.h"
#include "sql_session.h"
#include "time_zone.h"

enum { SQL_SETTINGS_MAX = 144 };

/* Keeps the cost of a statement independent of how many cursors are open (sql_portal.c). */
struct sql_portal_index {
    struct sql_portal *named;   /* a hash table of all portals that have a name */
    struct sql_portal *unnamed; /* or NULL */
    struct sql_portal *held;    /* a list of those that have outlived their transaction */
};

/* The table locks of the session's transaction (sql_table_locks.h). */
struct sql_table_locks {
    struct sql_table_lock *items; /* oldest first; mem_free */
    size_t count, capacity;
    struct sql_table_request *wanted; /* that it waits for; or NULL */
    bool is_job_step;
    /* For a statement that may release its locks and start again, to take them in another order. */
    unsigned reorders_left;
    size_t count_before; /* locks of earlier statements */
    uint64_t first_id;   /* the table to lock first; 0: any */
};

/* What random() draws from after setseed. */
struct sql_seeded_random {
    bool is_seeded;
    struct prng prng;
};

struct sql_session {
    struct sql_context context; /* all that the lower folders see */

    /* By index into the table of sql_settings.c; NULL: the default. */
    char *settings[SQL_SETTINGS_MAX];
    char *first_settings[SQL_SETTINGS_MAX]; /* likewise, for RESET */
    struct sql_setting_value *custom;
    unsigned custom_count, custom_count_before; /* now, and before the running statement */
    struct sql_setting_undo *setting_undo;      /* newest first */
    struct time_zone zone_room;                 /* of a zone that only this session has */

    struct sql_seeded_random random, random_before; /* now, and before the running statement */

    struct sql_savepoint *savepoints; /* newest first */
    bool queried;                     /* this transaction has run a query, or may have */
    struct buf conflict_key;          /* of the running statement (sql_conflict.h) */

    uint64_t advisory_owner; /* names the session in its advisory locks; 0: it had none */
    const struct advisory_lock *advisory_wanted; /* that it waits for; or NULL */
    struct sql_table_locks table_locks;
    struct sql_escalation escalation;
    struct sql_activity activity;

    struct sql_prepared_entry *prepared; /* an array */
    struct sql_plan_cache *plans;        /* NULL until the first simple query */
    struct sql_portal *portals;          /* newest first, without the held ones */
    struct sql_portal_index portal_index;
    struct sql_stored_result *storing; /* gets the running statement's rows; NULL: the sink does */
    unsigned prepared_count, portal_count;

    struct expect_scope expectations; /* of the running statement */
    uint64_t statement_timeout_ns;    /* as set; 0: none */
    struct env_timer timeout;
    enum { TIMEOUT_NONE, TIMEOUT_STATEMENT, TIMEOUT_LOCK } timed_out;
    enum sql_outcome outcome; /* until the client is told, or the next statement begins */
    bool running, user_cancel, disconnected;
    bool reads_history; /* sql_session_reads_history */
};

static_assert(offsetof(struct sql_session, context) == 0, "sql_session_of is a cast");

extern const struct sql_upcalls sql_session_upcalls;
extern const struct system_schema system_session; /* sql_system_session.c */
/* Answers the functions that ask about the session or the catalog (sql_object.h). */
struct sql_objects sql_session_objects(struct sql_session *session);
/* Completes a connection that is SQL_UNRESOLVED, unless the statement needs no database. */
enum status sql_session_resolve(struct sql_session *session, const struct ast_statement *statement,
                                struct sql_error *error) MUST_CHECK;

/* Between statements: sets how much the session may use although the node's memory is full. A
 * failed transaction may keep its writes for a savepoint, and needs room to roll them back. */
void sql_session_update_reserve(struct sql_session *session);

#endif
