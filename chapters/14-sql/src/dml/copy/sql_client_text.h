/* sql_client_text.h - client_encoding and standard_conforming_strings.
 *
 * Statements are normalized before they are parsed, so stored definitions depend on neither
 * setting. The sink converts results, after the session has checked that this will succeed. */
#ifndef CAIRN_SQL_CLIENT_TEXT_H
#define CAIRN_SQL_CLIENT_TEXT_H

#include "sql_context.h"
#include "sql_encoding.h"

struct sql_run;

/* Converts *text to UTF-8 with standard-conforming strings, in `arena` if anything changes. Fails
 * with 22021 if the text is not valid in the client's encoding. */
enum status sql_client_text_normalize(const struct sql_context *context, struct arena *arena,
                                      struct slice *text, struct sql_error *error) MUST_CHECK;
/* Fails with 22P05 if the rows contain a character that the client's encoding lacks. May
 * suspend. */
enum status sql_client_text_check(struct sql_context *context, const struct sql_batch *rows,
                                  struct sql_error *error) MUST_CHECK;
/* The same for the rows of RETURNING (may be NULL), which must fail before the commit if at all. */
enum status sql_client_text_check_returned(struct sql_context *context, struct sql_run *returned,
                                           struct sql_error *error) MUST_CHECK;

#endif
