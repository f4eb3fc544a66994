/* sql_row_writer.h - rows on their way into a table and its indexes: encoded, put into the
 * transaction.
 *
 * What INSERT, UPDATE and DELETE share. Rows are arrays of values (sql_entry.h), with modifiers
 * applied. */
#ifndef CAIRN_SQL_ROW_WRITER_H
#define CAIRN_SQL_ROW_WRITER_H

#include "sql_context.h"
#include "sql_entry.h"

struct sql_row_writer {
    struct sql_context *context; /* pays for what its transaction buffers */
    struct txn *txn;
    const struct sql_table *table;
    bool alone; /* new keys are checked by the commit */
    struct sql_entry_maker entries;
    struct sql_entry before, after; /* of one row in one index */
    struct buf key;

    /* Put together by the flush, when all keys that the statement frees are free. */
    struct arena pending_arena;
    struct pending_entry {
        struct slice key, value;
        bool unique; /* the key must be free */
    } * pending;
    uint32_t pending_count, pending_capacity;
    struct slice *vacated; /* keys that the flush locks, because a unique value is given up */
    size_t vacated_count;
};

/* arena: outlives the writer. */
void sql_row_writer_init(struct sql_row_writer *writer, struct arena *arena,
                         struct sql_context *context, const struct sql_table *table, bool alone);
void sql_row_writer_deinit(struct sql_row_writer *writer);

/* Under which the row lies; valid until the next call for this writer. */
struct slice sql_row_writer_key(struct sql_row_writer *writer, const struct sql_datum *row);

/* A new row, a changed one, one that goes: its entries in all indexes. What changes no key is in
 * the transaction's buffer at once, as is what the commit will check; the rest waits for the flush.
 * 23505, 53200; may suspend while an index is being built. */
enum status sql_row_writer_insert(struct sql_row_writer *writer, const struct sql_datum *row,
                                  struct sql_error *error) MUST_CHECK;
enum status sql_row_writer_update(struct sql_row_writer *writer, const struct sql_datum *old,
                                  const struct sql_datum *row, struct sql_error *error) MUST_CHECK;
enum status sql_row_writer_delete(struct sql_row_writer *writer, const struct sql_datum *row,
                                  struct sql_error *error) MUST_CHECK;
/* Like sql_row_writer_insert, for table->indexes[index] only. */
enum status sql_row_writer_insert_entry(struct sql_row_writer *writer, uint32_t index,
                                        const struct sql_datum *row,
                                        struct sql_error *error) MUST_CHECK;
/* Writes what waits: 23505. May suspend (one round trip, unless `alone` or all such keys are
 * hidden; one more if unique values are given up). */
enum status sql_row_writer_flush(struct sql_row_writer *writer, struct sql_error *error) MUST_CHECK;

/* The error of a write or a commit that met an existing key: 23505, with the key's values. CONFLICT
 * (40001) if the key is a hidden one, which another attempt chooses anew. `key` and `value`
 * are those of the refused entry. */
enum status sql_duplicate_key_error(const struct sql_clock *clock, const struct sql_table *table,
                                    struct slice key, struct slice value, struct sql_error *error);
/* Appends "key (a, b)=(1, 2)" for the key of a row or of an index entry. Returns false, and appends
 * nothing, if the key is hidden or does not consist of column values. */
bool sql_print_entry_key(const struct sql_clock *clock, const struct sql_table *table,
                         struct slice key, struct buf *out);

#endif
