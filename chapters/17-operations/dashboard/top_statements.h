/* top_statements.h - the statements that have taken the most time, for the dashboard.
 *
 * These are the entries of pg_stat_statements, summed over nodes, roles and databases. Show them
 * only to superusers and pg_monitor. On the loop; nothing suspends. */
#ifndef CAIRN_TOP_STATEMENTS_H
#define CAIRN_TOP_STATEMENTS_H

#include "arena.h"
#include "sql_activity.pb-c.h"

enum { TOP_STATEMENTS_MAX = 10 };

struct sql_server;

/* Zero-filled is empty. */
struct top_statements {
    Cairn__StatementStats items[TOP_STATEMENTS_MAX]; /* the most expensive first */
    size_t count;
    struct statement_poll *poll; /* NULL unless nodes are being asked */
    uint64_t fresh_until_ns;
};

/* Asks all nodes, unless the items are recent. A node that does not answer in time is left out. */
void top_statements_refresh(struct top_statements *top, struct sql_server *sql);
/* Call it before the SQL server's peers are freed. */
void top_statements_deinit(struct top_statements *top);

#endif
