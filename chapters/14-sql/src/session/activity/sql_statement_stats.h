/* sql_statement_stats.h - what each normalized statement has cost, for pg_stat_statements.
 *
 * A node keeps one entry for each database, role and statement (sql_normalize.h), in memory. At
 * SQL_STATEMENT_STATS_MAX entries it drops the half that has taken the least time.
 * sql_activity_statements adds up the entries of all nodes. Nothing here suspends. */
#ifndef CAIRN_SQL_STATEMENT_STATS_H
#define CAIRN_SQL_STATEMENT_STATS_H

#include "arena.h"
#include "slice.h"
#include "sql_activity.pb-c.h"

enum { SQL_STATEMENT_STATS_MAX = 1000 };

/* A table is a pointer to this, and NULL while it is empty. */
struct sql_statement_stats;

/* Adds `sample` to its entry. A new entry gets the normalized `text`, which ends in " ..." if it
 * reaches the limit; sample->query is not used. */
void sql_statement_stats_add(struct sql_statement_stats **table,
                             const Cairn__StatementStats *sample, struct slice text);
/* Appends copies of the entries to list->statements, in `arena`, the most expensive first. The
 * caller decides who may see their texts. */
void sql_statement_stats_list(struct sql_statement_stats **table, struct arena *arena,
                              Cairn__SessionList *list);
/* Adds up those of list->statements that several nodes have listed. Changes their order. */
void sql_statement_stats_merge(Cairn__SessionList *list);
void sql_statement_stats_clear(struct sql_statement_stats **table);

#endif
