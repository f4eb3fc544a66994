/* top_statements.h - the statements that have taken the most time, in total and in one call.
 *
 * These are the entries of pg_stat_statements, summed over nodes, roles and databases. Show them
 * only to superusers and pg_monitor. On the loop; nothing suspends. */
#ifndef CAIRN_TOP_STATEMENTS_H
#define CAIRN_TOP_STATEMENTS_H

#include "arena.h"
#include "sql_activity.pb-c.h"
#include "task.h"

enum { TOP_STATEMENTS_MAX = 10 };

struct sql_server;

/* Zero-filled is empty. */
struct top_statements {
    Cairn__StatementStats by_total[TOP_STATEMENTS_MAX], by_slowest_call[TOP_STATEMENTS_MAX];
    size_t count;    /* of each list */
    struct co *poll; /* NULL unless nodes are being asked */
    struct sql_server *sql;
    uint64_t fresh_until_ns;
};

/* The result is empty, and belongs to `tasks`, which must be the SQL server's. */
struct top_statements *top_statements_new(struct tasks *tasks);
/* Asks all nodes, unless the lists are recent. A node that does not answer in time is left out. */
void top_statements_refresh(struct top_statements *top, struct sql_server *sql);

#endif
