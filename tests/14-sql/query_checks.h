/* query_checks.h - assertions on SQL results whose messages show the query. */
#ifndef CAIRN_QUERY_CHECKS_H
#define CAIRN_QUERY_CHECKS_H

#include "session_fixture.h"

/* The rows of a query that must succeed, as "1|a 2|b". Valid until the client's next statement. */
const char *query_rows(struct client *client, const char *query);
void query_succeeds(struct client *client, const char *query);
void query_returns(struct client *client, const char *query, const char *expected);
/* The error's SQLSTATE or message must contain `part`. */
void query_fails(struct client *client, const char *query, const char *part);
/* The first "Memory Usage" that EXPLAIN ANALYZE reports; 0 if there is none. */
long query_memory_kb(struct client *client, const char *query);

#endif
