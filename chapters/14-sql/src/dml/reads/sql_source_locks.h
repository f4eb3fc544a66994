/* sql_source_locks.h - how a source locks rows. For sql_source.c; runs on a coroutine. */
#ifndef CAIRN_SQL_SOURCE_LOCKS_H
#define CAIRN_SQL_SOURCE_LOCKS_H

#include "sql_source.h"

/* The flags of a locking read for this clause, or for the target of a write if it is NULL. */
unsigned sql_source_lock_flags(const struct sql_source *source, const struct bound_lock *clause);
/* Call it after rows were locked: the statement is restarted if one may have moved
 * (sql_moves.h). */
enum status sql_source_check_moves(struct sql_source *source, const struct sql_table *table,
                                   struct sql_error *error) MUST_CHECK;

/* The operations `lock`, `restart` and `accept_changed` of struct sql_row_source. */
enum status sql_source_lock_rows(void *context, const struct sql_plan_lock *lock,
                                 const struct slice *keys, uint32_t count, uint64_t wanted,
                                 struct arena *arena, struct sql_locked_row *rows, uint32_t *tried,
                                 struct sql_error *error) MUST_CHECK;
enum status sql_source_restart(void *context, struct sql_error *error) MUST_CHECK;
enum status sql_source_accept_changed(void *context, struct sql_error *error) MUST_CHECK;

#endif
