/* sql_plan_cache.h - a session's plans for simple queries that differ only in their literals.
 *
 * Many clients send `UPDATE stock SET quantity = 17 WHERE id = 4711` as text, and parsing, binding
 * and planning it costs more than running it. The cache replaces the literals by parameters, and
 * keeps a prepared statement for a *template* that it has seen before.
 *
 * Invariants
 *  1. A template is used only if its plan cannot depend on the values: it inserts one row into one
 *     table, or finds rows by a whole unique key.
 *  2. The client cannot tell. If the template fails to bind, a literal does not fit its column, or
 *     the table's name has come to mean another table, the statement runs as it was written. */
#ifndef CAIRN_SQL_PLAN_CACHE_H
#define CAIRN_SQL_PLAN_CACHE_H

#include "sql_prepared.h"
#include "sql_session_internal.h"

/* Fills in the request's `prepared` and `values`, with memory from `arena`. False: the text must be
 * parsed. Otherwise run the request, and then call sql_plan_cache_finish. Never suspends. */
bool sql_plan_cache_find(struct sql_session *session, struct slice text, struct arena *arena,
                         struct sql_execution_request *request);
/* As sql_prepared_bind, for any statement. Gives the parameters of a template their values, or
 * turns it into the statement that the client wrote. */
enum status sql_plan_cache_bind(struct sql_session *session, struct sql_prepared *prepared,
                                struct sql_error *error) MUST_CHECK;
void sql_plan_cache_finish(struct sql_session *session);
void sql_plan_cache_free(struct sql_session *session);
/* The node's metric, which the first call registers. */
struct counter *sql_plan_cache_hits(const struct sql_server *server);

#endif
