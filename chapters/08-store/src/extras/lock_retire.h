/* lock_retire.h - releases all locks of a large transaction without visiting them.
 *
 * A transaction may hold 100,000 locks in each of a node's ranges, and it releases them all at
 * once. Freeing them in one turn could cause an election. So only the locks that have waiters are
 * released one by one. The holder is then *retired*: it leaves the table, and lookups ignore its
 * remaining locks, which are freed a few at a time. No caller of lock_table.h can see them. */
#ifndef CAIRN_LOCK_RETIRE_H
#define CAIRN_LOCK_RETIRE_H

#include "lock_table.h"

struct env;

/* Has the effect of lock_table_release. `env` gives the time and the threshold. */
void lock_table_retire(struct lock_table *table, struct txn_id id, struct env *env);
/* Frees up to `count` locks of retired holders. Returns whether any are left. Requests for locks
 * free some too, but the owner of an idle table has to call this. */
bool lock_table_sweep(struct lock_table *table, size_t count);

#endif
