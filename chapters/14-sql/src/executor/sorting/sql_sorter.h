/* sql_sorter.h - puts any number of rows in order, for an operator. Equal rows keep their order.
 *
 * Whenever memory is full, its rows go to a tape as a sorted run. At the end the runs are merged,
 * eight at a time (external merge sort; Knuth, volume 3, 5.4). Functions that return a status may
 * suspend, and fail as tapes do (sql_spill.h). */
#ifndef CAIRN_SQL_SORTER_H
#define CAIRN_SQL_SORTER_H

#include "sql_exec_internal.h"

struct sql_sorter;

/* In the execution's arena. Borrows types and keys. */
struct sql_sorter *sql_sorter_new(struct sql_node *node, const enum sql_type *types,
                                  uint32_t column_count, const struct sql_sort_key *keys,
                                  uint32_t key_count);
/* Copies the selected rows. Only the first `wanted` of the whole order will be read. */
enum status sql_sorter_add(struct sql_sorter *sorter, const struct sql_batch *input,
                           uint64_t wanted, struct sql_error *error) MUST_CHECK;
/* The next rows in order, valid until the next call; NULL at the end. The first call ends the
 * adding. */
enum status sql_sorter_next(struct sql_sorter *sorter, struct sql_batch **out,
                            struct sql_error *error) MUST_CHECK;
/* Frees rows and tapes: to begin again, and before the execution closes. */
void sql_sorter_reset(struct sql_sorter *sorter);

#endif
