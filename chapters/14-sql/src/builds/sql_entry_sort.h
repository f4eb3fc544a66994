/* sql_entry_sort.h - makes the entries that rows have in some of a table's indexes, and returns
 * them in key order.
 *
 * It uses the memory and the temporary files of SQL, under their limits. Functions that return a
 * status may suspend; after an error, only sql_entry_sort_deinit may be called. */
#ifndef CAIRN_SQL_ENTRY_SORT_H
#define CAIRN_SQL_ENTRY_SORT_H

#include "sql_pair_sorter.h"
#include "sql_row_entries.h"

/* Embedded in its owner. */
struct sql_entry_sort {
    struct arena arena;
    struct sql_row_entries entries;
    struct sql_pair_sorter *sorter;
    uint64_t count; /* entries added */
    struct buf key;
    struct sql_pair current;
};

void sql_entry_sort_init(struct sql_entry_sort *sort, const struct sql_context *context,
                         const struct sql_table *table, struct budget *memory);
void sql_entry_sort_deinit(struct sql_entry_sort *sort);
/* Adds the entries of a page of rows (sql_walk.h) in table->indexes[index]. */
enum status sql_entry_sort_add(struct sql_entry_sort *sort, uint32_t index,
                               const struct sql_batch *rows, struct sql_error *error) MUST_CHECK;
/* The next entry, with its key in the storage `storage_id`; NULL at the end. It is valid until the
 * next call. The first call ends the adding. */
enum status sql_entry_sort_next(struct sql_entry_sort *sort, uint64_t storage_id,
                                const struct sql_pair **out, struct sql_error *error) MUST_CHECK;
/* Whether a failure is a lack of memory or disk, which sorting less may avoid. */
bool sql_entry_sort_lacks_room(enum status status, const struct sql_error *error);

#endif
