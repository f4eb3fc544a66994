/* sql_client.h - compares the results of SQL statements, in which the order of rows is free. */
#ifndef PROJECT_SQL_CLIENT_H
#define PROJECT_SQL_CLIENT_H

#include "transaction.h"

/* Runs a statement on a random node, retries it if that is safe, and checks the reply. */
void sql_expect(struct client *client, const char *statement, const char *expected);
/* Fails unless the replies are equal or have the same rows. Names a row that differs. */
void sql_check(struct client *client, const char *statement, const char *reply,
               const char *expected);
/* The scenario of sql_model.c. */
void scenario_random_queries(void);

#endif
