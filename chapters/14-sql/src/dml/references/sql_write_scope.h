/* sql_write_scope.h - which foreign keys an INSERT, UPDATE or DELETE may concern.
 *
 * Each descriptor that a statement uses costs a command to verify it, unless the statement reads
 * that table anyway. So these functions decide from the written table's descriptor alone. `plan` is
 * the write; NULL stands for one that may do anything. Pure. */
#ifndef CAIRN_SQL_WRITE_SCOPE_H
#define CAIRN_SQL_WRITE_SCOPE_H

#include "sql_plan.h"

/* Must the write check the parent of `key`, a foreign key of the written table? */
bool sql_write_may_need_parent(const struct sql_plan *plan, const struct sql_foreign_key *key);
bool sql_write_may_affect_children(const struct sql_plan *plan);
/* Whether it deletes rows or assigns to a unique column. Triggers are not considered. */
bool sql_write_removes_keys(const struct sql_plan *plan);

#endif
