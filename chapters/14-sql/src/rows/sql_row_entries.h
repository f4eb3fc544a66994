/* sql_row_entries.h - the entries of a row in an index of any method: zero or more.
 *
 * Index builds and checks use this. Functions that return a status may suspend. */
#ifndef CAIRN_SQL_ROW_ENTRIES_H
#define CAIRN_SQL_ROW_ENTRIES_H

#include "sql_context.h"
#include "sql_entry.h"
#include "sql_inverted.h"

struct sql_row_entries {
    /* The result, until the next call. */
    struct sql_entry_list list;
    bool unique; /* no other row may have these keys */

    const struct sql_server *server;
    struct sql_entry_maker maker;
    struct sql_entry entry;
    struct slice key;
    struct sql_datum *row;
    struct row_decoder decoder;
    struct sql_batch decoded; /* one row */
};

/* `arena` outlives `entries`. */
void sql_row_entries_init(struct sql_row_entries *entries, struct arena *arena,
                          const struct sql_server *server, const struct sql_table *table);
void sql_row_entries_deinit(struct sql_row_entries *entries);
/* Computes entries->list for row `at` of a page (sql_walk.h), in table->indexes[index]. Fails with
 * 54000 if the entries exceed a size limit, with CANCELLED if the statement is cancelled, and as
 * the index's expressions do. */
enum status sql_row_entries_make(struct sql_row_entries *entries, uint32_t index,
                                 const struct sql_batch *rows, uint32_t at,
                                 struct sql_error *error) MUST_CHECK;
/* As sql_row_entries_make, for a stored row, which is decoded into `arena`. Returns CORRUPT if the
 * row is malformed. */
enum status sql_row_entries_decode(struct sql_row_entries *entries, uint32_t index,
                                   struct txn_row row, struct arena *arena,
                                   struct sql_error *error) MUST_CHECK;

/* Puts an entry without any check, or deletes it if `value` is NULL. Charges the session. */
enum status sql_entry_write(struct sql_context *context, struct txn *txn, struct slice key,
                            const struct slice *value, struct sql_error *error) MUST_CHECK;

#endif
