/* sql_analyzer.h - ANALYZE in the background, for tables that have changed much.
 *
 * A node counts the rows that its own clients have changed. Once they reach 50 and a
 * tenth of a table (PostgreSQL's rule), it waits for options.analyze_after_ns and then reads the
 * table, resting nine tenths of the time. It then leaves the table alone for ten times as long as
 * that took, which keeps a table that changes all the time from being read all the time. Large
 * tables have a coroutine of their own, so that they delay no small one. Other nodes see their
 * replica of the catalog change and fetch the statistics. While nothing changes nothing is read,
 * so an idle cluster stays asleep.
 *
 * Nothing here suspends. */
#ifndef CAIRN_SQL_ANALYZER_H
#define CAIRN_SQL_ANALYZER_H

#include "sql_server.h"

void sql_analyzer_start(struct sql_server *server);
/* Not on a coroutine. */
void sql_analyzer_stop(struct sql_server *server);

#endif
