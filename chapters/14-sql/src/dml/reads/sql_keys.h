/* sql_keys.h - finding and locking rows by a unique key, without a plan.
 *
 * A foreign-key check must read exactly the referenced index entry, because only that entry's
 * existence is validated at commit. A query would be free to use another index. */
#ifndef CAIRN_SQL_KEYS_H
#define CAIRN_SQL_KEYS_H

#include "sql_catalog.h"
#include "sql_error.h"
#include "txn.h"

/* The key of the row that a secondary entry leads to, in the arena. */
struct slice sql_keys_row_of(const struct sql_table *table, struct slice entry_key,
                             struct slice entry_value, struct arena *arena);

/* The unique index that the foreign key refers to; NULL if none is public. */
const struct sql_index *sql_keys_referenced_index(const struct sql_table *parent,
                                                  const struct sql_foreign_key *key);
/* Whether equal values of the two types have the same encoding in a key. */
bool sql_keys_encode_alike(enum sql_type a, enum sql_type b);
/* Locks the parent rows FOR KEY SHARE, and sets *found to the number that exist. The commit
 * verifies that they still exist. `values` holds `count` keys, one after the other, without NULLs
 * and encoded like the parent's columns. sql_keys_referenced_index must find an index. Suspends.
 * Fails with 40001 after a conflict, and with 40P01 in a deadlock. */
enum status sql_keys_lock_parents(struct txn *txn, const struct sql_table *parent,
                                  const struct sql_foreign_key *key, const struct sql_datum *values,
                                  uint32_t count, struct arena *arena, uint64_t *found,
                                  struct sql_error *error) MUST_CHECK;
/* Makes the commit fail if a row of `child` that was written after `since` has one of the keys.
 * `values` is as above, but encoded like the child's columns. txn_may_exclude must be true. Never
 * suspends. */
enum status sql_keys_exclude_children(struct txn *txn, const struct sql_table *child,
                                      const struct sql_foreign_key *key,
                                      const struct sql_datum *values, uint32_t count,
                                      hlc_timestamp since, struct arena *arena,
                                      struct sql_error *error) MUST_CHECK;

#endif
