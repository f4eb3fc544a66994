/* routine_catalog.h - functions and triggers in the system tables, and their definitions as pg_dump
 * and psql ask for them. These are the plug-in's `list_rows` and `answer` (sql_plugin.h). */
#ifndef CAIRN_ROUTINE_CATALOG_H
#define CAIRN_ROUTINE_CATALOG_H

#include "sql_plugin.h"

void routine_list_rows(struct system_rows *rows);
enum status routine_answer(struct sql_context *context, enum sql_question question,
                           const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;

#endif
