/* sql_backfill.h - entries of a new index for the rows that were there before it. */
#ifndef CAIRN_SQL_BACKFILL_H
#define CAIRN_SQL_BACKFILL_H

#include "sql_context.h"

/* Puts the entries that these rows (sql_walk.h) have in table->indexes[index] into the session's
 * transaction, also those that other writers have put there already. 23505 "could not create unique
 * index" if two rows want the same entry. */
enum status sql_backfill(struct sql_context *context, const struct sql_table *table, uint32_t index,
                         const struct sql_batch *rows, struct sql_error *error) MUST_CHECK;

#endif
