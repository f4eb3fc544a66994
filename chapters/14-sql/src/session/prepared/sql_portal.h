/* sql_portal.h - a prepared statement with its values, run at once or in portions. */
#ifndef CAIRN_SQL_PORTAL_H
#define CAIRN_SQL_PORTAL_H

#include <uthash.h>

#include "sql_session_internal.h"

struct sql_portal {
    struct sql_portal *prev, *next; /* in the session's `portals`, or among the held ones */
    UT_hash_handle hh;
    struct sql_session *session;
    const char *name;
    unsigned savepoints; /* that there were when it was made */
    struct sql_prepared *prepared;
    struct budget memory; /* of name, values and run */
    struct arena arena;
    struct sql_datum *values;
    const struct sql_datum *unresolved; /* the values as bound, if some need the catalog; or NULL */
    struct sql_run *run;                /* under way, suspended; NULL otherwise */
    struct sql_stored_result *stored;   /* instead of `run`, for a utility statement */
    bool done;
    bool declared; /* by SQL, as a cursor */
    bool failed;   /* in a FETCH: its run cannot go on, even after ROLLBACK TO */
    /* Then all rows may be in `run`. */
    bool keeps_all;
    int64_t at;      /* the row that it stands on; 0: before the first */
    bool at_end;     /* without keeps_all: it stands after the last row, which is number `at` */
    bool hold, held; /* it outlives its transaction; it has */
    char tag[SQL_TAG_MAX];
    bool describes; /* sql_portal_defer_description */
};

/* Converts the parameters that were bound as text: enum labels, and names for regclass and its
 * relatives. Called for each attempt, after the statement is bound. May suspend. */
enum status sql_portal_resolve(struct sql_portal *portal, struct sql_error *error) MUST_CHECK;

/* An EXECUTE has stopped at the portal's row limit. The portal resumes as one of `executed`. */
void sql_portal_become(struct sql_portal *portal, struct sql_prepared *executed);

/* Which portals end with something. */
enum sql_portals {
    SQL_PORTALS_ALL,
    SQL_PORTALS_DECLARED,  /* cursors of SQL */
    SQL_PORTALS_SUSPENDED, /* those that still read through the transaction */
    SQL_PORTALS_ROLLBACK,  /* all but those that have outlived their transaction */
    SQL_PORTALS_COMMIT     /* all but those that are to outlive it */
};
void sql_portals_close(struct sql_session *session, enum sql_portals which);
/* 55006 if an open cursor reads the table, which `command` would change under it, or if writes to
 * it wait for a deferred key. */
enum status sql_portals_refuse_use(const struct sql_session *session,
                                   const struct sql_object *object, const char *command,
                                   struct arena *arena, struct sql_error *error) MUST_CHECK;
/* Does an open cursor, or a statement around the running one, read the table? A statement must be
 * running. */
bool sql_portals_read_table(const struct sql_session *session, const struct sql_table *table);
/* A transaction commits: what is to outlive it does. */
void sql_portals_hold(struct sql_session *session);
/* Those that were made behind so many savepoints, or more. */
void sql_portals_close_since(struct sql_session *session, unsigned savepoints);
/* Only so many savepoints are left. */
void sql_portals_adopt(struct sql_session *session, unsigned savepoints);

#endif
