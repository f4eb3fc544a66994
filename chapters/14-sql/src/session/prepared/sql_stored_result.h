/* sql_stored_result.h - a portal's row limit, for statements that cannot stop between two rows.
 *
 * A query is suspended at the limit. FETCH, SHOW and the other utility statements run to their end
 * at the portal's first execution, as in PostgreSQL. Their rows are stored, the first megabyte in
 * memory and the rest in a temporary file, and each execution returns the next ones.
 *
 * Functions that return a status run on the session's coroutine and may suspend it. They fail as
 * the statement does, or as tapes do (sql_spill.h). */
#ifndef CAIRN_SQL_STORED_RESULT_H
#define CAIRN_SQL_STORED_RESULT_H

#include "sql_statement_table.h"

struct sql_stored_result;

/* Must the request, which has been bound, run through sql_stored_result_run? */
bool sql_stored_result_is_needed(const struct sql_execution_request *request);
/* Takes the place of sql_statement_dispatch. The portal owns the result while it is suspended. */
enum status sql_stored_result_run(struct sql_session *session,
                                  const struct sql_execution_request *request, bool *suspended,
                                  char *tag, struct sql_error *error) MUST_CHECK;
/* Copies the selected rows. sql_give_rows calls it while session->storing is set. */
enum status sql_stored_result_add(struct sql_stored_result *result, const struct sql_batch *batch,
                                  struct sql_error *error) MUST_CHECK;
/* NULL is fine. */
void sql_stored_result_free(struct sql_stored_result *result);

#endif
