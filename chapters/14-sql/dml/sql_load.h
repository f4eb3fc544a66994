/* sql_load.h - many new rows for a table that its transaction has made or emptied.
 *
 * Such a table's storage is known to nobody else yet (txn_own). So the rows need not wait in the
 * transaction's buffer, which is limited: they are committed there a portion at a time, and appear
 * with the table's description, or never. The first portion notes that the storage is to be swept,
 * and the transaction takes the note back as it commits: a ROLLBACK or a crash leaves nothing.
 *
 * A load that is smaller than a portion is written as all else is. So is one after which the client
 * could go back to a savepoint that is younger than the storage. */
#ifndef CAIRN_SQL_LOAD_H
#define CAIRN_SQL_LOAD_H

#include "sql_row_writer.h"

struct sql_load {
    struct sql_row_writer *writer;
    struct txn *portion;     /* NULL: the writer writes to the session's transaction */
    uint64_t buffered_bytes; /* by the session before */
    hlc_timestamp committed; /* the last portion; 0: none */
    bool noted;
};

/* Before the first row. Never suspends. */
void sql_load_begin(struct sql_load *load, struct sql_row_writer *writer);
/* After some rows: commits a portion if there is one. 23505. */
enum status sql_load_step(struct sql_load *load, struct sql_error *error) MUST_CHECK;
/* The statement, which has come so far with `status`, has written all: from now on its transaction
 * sees the rows. Returns `status` if that is a failure. 23505, 40001. */
enum status sql_load_end(struct sql_load *load, enum status status,
                         struct sql_error *error) MUST_CHECK;

#endif
