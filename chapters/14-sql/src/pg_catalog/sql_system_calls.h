/* sql_system_calls.h - prints the calls in a definition so that it can be run again with the same
 * meaning: with casts in place of overload marks (sql_overload.h), and with pg_catalog where a
 * stored function would be chosen instead of the built-in one.
 *
 * system_shown_text and system_qualify_call may suspend. They record a failure in `system`, for
 * system_check_calls. */
#ifndef CAIRN_SQL_SYSTEM_CALLS_H
#define CAIRN_SQL_SYSTEM_CALLS_H

#include "sql_system_rows.h"

/* Returns the printable form of `text`, which is one of the descriptor's sql_object_texts. */
const char *system_shown_text(struct sql_system *system, const struct sql_object *object,
                              const char *text);
/* Decides whether a bound call is printed with its schema. */
void system_qualify_call(struct sql_system *system, struct sql_expr *call);
/* Returns the failure that the two functions above have recorded, if any, and clears it. */
enum status system_check_calls(struct sql_system *system, struct sql_error *error) MUST_CHECK;

/* The OID of the built-in function that "lower(text)" names. */
enum status system_parse_signature(struct arena *arena, struct slice text, uint32_t *out,
                                   struct sql_error *error) MUST_CHECK;

#endif
