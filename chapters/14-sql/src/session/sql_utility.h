/* sql_utility.h - statements that have no plan, as the statement table names them. */
#ifndef CAIRN_SQL_UTILITY_H
#define CAIRN_SQL_UTILITY_H

#include "sql_statement.h"

sql_describe sql_describe_show, sql_describe_feed;

/* Those that return rows give them out themselves, after the columns if request->describe. */
sql_run_command sql_command_set, sql_command_reset, sql_command_show, sql_command_show_tables,
    sql_command_show_jobs, sql_command_show_columns, sql_command_set_constraints,
    sql_command_discard, sql_command_unlisten, sql_command_create_index, sql_command_feed,
    sql_command_cancel_job, sql_command_unsupported;
sql_run_command sql_command_tables, sql_command_lock_table; /* VACUUM, ANALYZE, LOCK TABLE */

#endif
