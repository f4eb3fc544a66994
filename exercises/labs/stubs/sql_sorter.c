/* sql_sorter.c - your own design. The contract is in the header and in
 * chapters/14-sql/lessons/lab.md. */
#include "sql_sorter.h"

#include "mem.h"
#include "sql_abbreviation.h"
#include "sql_batch.h"
#include "sql_column.h"
#include "sql_exec_internal.h"
#include "sql_row_store.h"
#include "sql_spill.h"

/* Define struct sql_sorter here. */

struct sql_sorter *sql_sorter_new(struct sql_node *node, const enum sql_type *types,
                                  uint32_t column_count, const struct sql_sort_key *keys,
                                  uint32_t key_count) {
    TODO("1", "create an empty sorter");
}

enum status sql_sorter_add(struct sql_sorter *sorter, const struct sql_batch *input,
                           uint64_t wanted, struct sql_error *error) {
    TODO("1", "copy the selected rows");
}

enum status sql_sorter_next(struct sql_sorter *sorter, struct sql_batch **out,
                            struct sql_error *error) {
    TODO("1", "return the next rows in order");
}

void sql_sorter_reset(struct sql_sorter *sorter) { TODO("1", "free all rows and tapes"); }
