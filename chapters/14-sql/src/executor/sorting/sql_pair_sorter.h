/* sql_pair_sorter.h - the external sorter (sql_sorter.h) outside a plan: sorts pairs of byte
 * strings by their keys.
 *
 * Running out of memory or temporary space fails the sorter with an error of class 53, but leaves
 * the statement's pace running, so the caller can go on without sorting. After an error the sorter
 * can only be freed. Functions that return a status may suspend. */
#ifndef CAIRN_SQL_PAIR_SORTER_H
#define CAIRN_SQL_PAIR_SORTER_H

#include "sql_spill.h"

struct sql_pair_sorter;

struct sql_pair {
    struct slice key, value;
};

/* The sorter is charged to `memory`, and yields through that budget's pace. `spill` and
 * `work_bytes` are as in sql_exec_options. */
struct sql_pair_sorter *sql_pair_sorter_new(struct budget *memory, struct sql_spill_space *spill,
                                            uint64_t work_bytes);
void sql_pair_sorter_free(struct sql_pair_sorter *sorter);
/* Copies the pair. */
enum status sql_pair_sorter_add(struct sql_pair_sorter *sorter, struct sql_pair pair,
                                struct sql_error *error) MUST_CHECK;
/* The next pair, valid until the next call; NULL at the end. The first call ends the adding. */
enum status sql_pair_sorter_next(struct sql_pair_sorter *sorter, const struct sql_pair **out,
                                 struct sql_error *error) MUST_CHECK;

#endif
