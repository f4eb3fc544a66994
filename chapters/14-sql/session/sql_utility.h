/* sql_utility.h - statements that have no plan: CREATE and DROP TABLE, SET, SHOW, DISCARD. */
#ifndef CAIRN_SQL_UTILITY_H
#define CAIRN_SQL_UTILITY_H

#include "sql_statement.h"

/* At binding: the columns of SHOW; none for the rest. Fills in prepared->columns. */
void sql_utility_describe(struct sql_prepared *prepared);
/* Gives out columns (if request->describe) and rows itself. */
enum status sql_utility_execute(struct sql_session *session,
                                const struct sql_execution_request *request, char *tag,
                                struct sql_error *error) MUST_CHECK;
/* NOTICE: relation "t" already exists, skipping */
void sql_notice_skip(struct sql_session *session, const char *sqlstate, const char *what,
                     const char *name, const char *why);

#endif
