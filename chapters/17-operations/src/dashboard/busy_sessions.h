/* busy_sessions.h - the sessions of all nodes that run a statement, are in a transaction, or block
 * another session.
 *
 * This is the data of pg_stat_activity and pg_blocking_pids, with the statements' constants. Show
 * it only to superusers and pg_monitor. On the loop; nothing suspends. */
#ifndef CAIRN_BUSY_SESSIONS_H
#define CAIRN_BUSY_SESSIONS_H

#include "arena.h"
#include "sql_activity.pb-c.h"
#include "task.h"

enum { BUSY_SESSIONS_MAX = 100, BUSY_BLOCKERS_MAX = 5 };

struct sql_server;

struct busy_session {
    const Cairn__SessionActivity *activity;
    uint64_t elapsed_us; /* of the running statement; if there is none, since the last one ended */
    uint32_t blockers[BUSY_BLOCKERS_MAX]; /* pids */
    size_t blocker_count;
};

/* Zero-filled is empty. */
struct busy_sessions {
    /* At most BUSY_SESSIONS_MAX: running ones first, and the longest first. Then at most as many
     * other sessions that block those. */
    struct busy_session *items;
    size_t count, omitted, missing_nodes;
    /* The rest is private, except to test whether `poll` is set. */
    struct co *poll; /* NULL unless nodes are being asked */
    struct sql_server *sql;
    struct arena arena; /* of the items */
    uint64_t fresh_until_ns;
};

/* The result is empty, and belongs to `tasks`, which must be the SQL server's. */
struct busy_sessions *busy_sessions_new(struct tasks *tasks);
/* Asks all nodes, unless the items are recent. */
void busy_sessions_refresh(struct busy_sessions *busy, struct sql_server *sql);
/* False if there are no items yet, or if they are too old to pass for the present. */
bool busy_sessions_are_current(const struct busy_sessions *busy);

#endif
