/* sql_escalation.h - a large write that meets concurrent writers takes a table lock.
 *
 * A transaction may hold only a limited number of row locks, and none covers a row that is yet to
 * be inserted. Unlocked rows are only validated at the commit, so a large write could lose
 * conflicts with small ones for ever. A large write therefore escalates to a table lock
 *
 *  - after it has lost conflicts. It is then repeated without its row locks, for which other
 *    writers may be waiting, and takes a new snapshot once they have finished;
 *  - before it runs out of row locks, if a later statement commits the transaction, since the write
 *    could not be retried at that point. It continues without a restart, because a restart would
 *    double the work and leave gaps in sequences.
 *
 * The lock blocks new writers. Earlier writers get some time to finish, and may continue after that
 * time. SELECT FOR UPDATE waits too, or the UPDATE that follows would wait while it holds a row.
 * The checks of foreign keys wait only if the statement deletes rows or assigns to a key.
 *
 * The lock only decides who waits; the commit validates as always. So in a deadlock the lock is
 * released, and no transaction fails (sql_deadlock.c). */
#ifndef CAIRN_SQL_ESCALATION_H
#define CAIRN_SQL_ESCALATION_H

#include "sql_context.h"

enum { SQL_ESCALATION_TABLES_MAX = 8 };

/* The escalation state of a session. Zero-filled at first. */
struct sql_escalation {
    struct sql_escalation_table {
        uint64_t id;
        uint64_t rows; /* that the statement's current attempt has changed */
        bool removes_keys;
        enum { SQL_LOCKS_ROWS, SQL_WANTS_TABLE, SQL_HAS_ASKED } state;
    } tables[SQL_ESCALATION_TABLES_MAX];
    size_t table_count;
    uint64_t earlier_rows; /* of the transaction's earlier statements */
    bool may_interrupt;
    bool has_relocated; /* the transaction conflicts with every writer of a table (sql_load.h) */
};

/* Before a statement's first attempt. `may_interrupt`: it does not commit its transaction. */
void sql_escalation_begin_statement(struct sql_context *context, bool may_interrupt);
/* Before every other attempt, with the number of conflicts that the statement has lost. True if the
 * attempt will ask for a table lock, and so must begin without row locks. */
bool sql_escalation_begin_attempt(struct sql_context *context, unsigned conflicts);
/* Whether the last transaction has written so many rows that LOCK TABLE is the remedy for 40001. */
bool sql_escalation_is_large(const struct sql_context *context);

/* For struct sql_lock_upcalls. */
enum status sql_escalation_lock_table(struct sql_context *context, const struct sql_table *table,
                                      enum ast_table_lock mode, struct sql_error *error) MUST_CHECK;
enum status sql_escalation_note_rows(struct sql_context *context, const struct sql_table *table,
                                     uint64_t rows, bool removes_keys,
                                     struct sql_error *error) MUST_CHECK;
void sql_escalation_note_relocation(struct sql_context *context);

#endif
