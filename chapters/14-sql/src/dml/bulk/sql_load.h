/* sql_load.h - bulk loads: more rows or index entries than a transaction can buffer.
 *
 * The storage of a table that a transaction has created or truncated is private to it (txn_own).
 * Writes to private storage need not wait in the transaction's buffer: they are committed a portion
 * at a time, and become visible with the table's descriptor, or never. The first portion marks the
 * storage for sweeping and the transaction removes the mark as it commits, so a ROLLBACK or a crash
 * leaves nothing. Storage that is older than a savepoint does not count as private, because
 * ROLLBACK TO could not undo the portions. Neither does that of a table which a cursor or an outer
 * statement is reading, because the portions could not be hidden from it.
 *
 * Any other load is buffered like ordinary writes. If it outgrows the buffer or the session's
 * memory, the table is *relocated* to new, private storage, provided that the load is
 *  - a COPY into a table that was empty, or
 *  - an index build on a table whose rows this transaction wrote.
 * Relocation reads the old storage and raises its fence. So of the load and a concurrent writer,
 * the second to commit fails with 40001, at any isolation level.
 *
 * On the session's coroutine. */
#ifndef CAIRN_SQL_LOAD_H
#define CAIRN_SQL_LOAD_H

#include "sql_async_commit.h"
#include "sql_bulk.h"
#include "sql_row_writer.h"

/* sql_load_begin chooses the state. When the buffer is full, sql_load_step goes from RELOCATABLE to
 * one of the others. */
enum sql_load_state { SQL_LOAD_BUFFERED, SQL_LOAD_RELOCATABLE, SQL_LOAD_IN_PORTIONS };

/* A portion that is committing in the background. */
struct sql_load_commit {
    struct txn *portion; /* NULL: none is under way */
    struct sql_async_commit *commit;
};

struct sql_load {
    struct sql_row_writer *writer; /* the load sets its transaction and its table */
    enum sql_load_kind kind;
    enum sql_load_state state;
    bool oversized;          /* it would not have fitted into the session's transaction */
    uint64_t buffered_bytes; /* charged to the session before the load */

    txn_savepoint_id start;      /* of a relocatable load's writes */
    size_t limit_bytes;          /* of the session's buffer after the load; 0: unchanged */
    struct sql_table *relocated; /* the writer's table with its new storage; or NULL */

    struct txn *portion;
    struct sql_load_commit previous, older; /* the two portions before it */
    hlc_timestamp committed;                /* the latest commit of a portion; 0: none */
    struct sql_write_traffic traffic;
    uint64_t committed_bytes;
    uint64_t refresh_due_ns;
    bool noted; /* an earlier load has marked the storage for sweeping */

    uint64_t rows;
    struct sql_bulk_sample *sample; /* may be NULL */
    bool analyzed;                  /* after the end: the table has statistics on all of its rows */
};

/* Before the first row, or the first entry of a new index. Neither suspends. `interleaved`:
 * functions may use the table between two rows. They cannot see portions, so even an empty private
 * table is buffered for as long as its rows fit, and then relocated. */
void sql_load_begin(struct sql_load *load, struct sql_row_writer *writer, enum sql_load_kind kind,
                    bool interleaved);
void sql_load_begin_index(struct sql_load *load, struct sql_row_writer *writer, uint32_t index_id);
/* 55006 if an outer statement is copying the table to new storage, where a write would be lost.
 * Never suspends. */
enum status sql_load_check_write(const struct sql_context *context, const struct sql_table *table,
                                 struct sql_error *error) MUST_CHECK;
/* The rows of each batch, for the table's statistics. Never suspends. */
void sql_load_sample(struct sql_load *load, const struct sql_batch *rows);
/* The rows will be read again from the first. Never suspends. */
void sql_load_forget_sample(struct sql_load *load);
/* Writes an index entry that the caller has made. 23505, 54000, CANCELLED. */
enum status sql_load_put_entry(struct sql_load *load, struct slice key, struct slice value,
                               bool unique, struct sql_error *error) MUST_CHECK;
/* After each batch, with the writer flushed: commits a portion or relocates the table when that is
 * due. A portion's failure may be reported by a later call. 23505, 40001, 54000. */
enum status sql_load_step(struct sql_load *load, struct sql_error *error) MUST_CHECK;
/* Ends a load that has had `status` so far, and returns that if it is a failure. Otherwise the
 * session's transaction now sees the writes. The writer is of no further use. 23505, 40001. */
enum status sql_load_end(struct sql_load *load, enum status status,
                         struct sql_error *error) MUST_CHECK;

#endif
