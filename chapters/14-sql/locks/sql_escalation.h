/* sql_escalation.h - a large write that meets concurrent writers takes a table lock.
 *
 * Row locks are limited, and none covers a row that is yet to be inserted. Beyond them a write is
 * only validated, so a large one could lose against small ones for ever. Such a statement is
 * repeated: it releases its row locks, for which other writers may be waiting, takes the table's
 * EXCLUSIVE lock, and only then takes a new snapshot. That happens
 *
 *  - after it has lost conflicts, and
 *  - before it runs out of row locks, if the commit comes later: it could not be repeated then.
 *    If no other writer is in its way, it takes the lock and goes on instead. A repetition would
 *    double the work, and leave a gap in every sequence that the statement has used.
 *
 * The lock only decides who waits. If it cannot be had soon, the statement goes on without it. */
#ifndef CAIRN_SQL_ESCALATION_H
#define CAIRN_SQL_ESCALATION_H

#include "sql_context.h"

enum { SQL_ESCALATION_TABLES_MAX = 8 };

/* Of a session. Zero-filled at first. */
struct sql_escalation {
    struct sql_escalation_table {
        uint64_t id;
        uint64_t rows; /* that the statement's current attempt has changed */
        enum { SQL_LOCKS_ROWS, SQL_WANTS_TABLE, SQL_HAS_ASKED } state;
    } tables[SQL_ESCALATION_TABLES_MAX];
    size_t table_count;
    uint64_t earlier_rows; /* of the transaction's earlier statements */
    bool may_interrupt;
};

/* Before a statement's first attempt. `may_interrupt`: it will be repeated after CAUSE_LOCK_QUEUE,
 * and does not commit its transaction. */
void sql_escalation_begin_statement(struct sql_context *context, bool may_interrupt);
/* Before every other attempt, with the number of conflicts that the statement has lost. True if the
 * attempt will ask for a table lock, and so must begin without row locks. */
bool sql_escalation_begin_attempt(struct sql_context *context, unsigned conflicts);
/* Whether the last transaction has changed so many rows that LOCK TABLE is the remedy for 40001. */
bool sql_escalation_is_large(const struct sql_context *context);

/* For struct sql_lock_upcalls. */
enum status sql_escalation_lock_table(struct sql_context *context, const struct sql_table *table,
                                      enum ast_table_lock mode, struct sql_error *error) MUST_CHECK;
enum status sql_escalation_note_rows(struct sql_context *context, const struct sql_table *table,
                                     uint64_t rows, struct sql_error *error) MUST_CHECK;

#endif
