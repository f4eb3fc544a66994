/* sql_record.h - prints a list of values as PostgreSQL prints a row: (1,"a b",). */
#ifndef CAIRN_SQL_RECORD_H
#define CAIRN_SQL_RECORD_H

#include "sql_function.h"

/* *out is a text in context->arena. May suspend to look up the name of an object. */
enum status sql_record_text(struct sql_eval_context *context, const struct sql_datum *fields,
                            uint32_t count, struct sql_datum *out,
                            struct sql_error *error) MUST_CHECK;

#endif
