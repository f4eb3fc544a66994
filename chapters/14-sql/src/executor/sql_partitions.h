/* sql_partitions.h - the input of an operator with a hash table, in parts that fit in memory.
 *
 * The operator works in passes. The first reads the operator's inputs. When its table is full, the
 * pass splits: the operator defers rows, which go to one of eight partitions by the hash of their
 * keys. Equal keys meet in one partition, so each is a smaller problem of the same kind. A later
 * pass reads it in place of the inputs, and may split again (Kitsuregawa et al., GRACE, 1983).
 *
 * Invariants
 *  1. Rows with equal keys stay in the order in which they were deferred.
 *  2. Keys are computed once and travel with their rows: they may be volatile.
 *  3. A side that has deferred rows is pulled to its end before the next pass.
 *
 * Functions that return a status may suspend, and fail as tapes do (sql_spill.h). */
#ifndef CAIRN_SQL_PARTITIONS_H
#define CAIRN_SQL_PARTITIONS_H

#include "sql_runs.h"

enum sql_side { SQL_LEFT, SQL_RIGHT, SQL_SIDES };

/* The rows of one side: the input's columns, followed by the computed keys. */
struct sql_keyed_rows {
    struct sql_node *input;
    struct sql_expr_state **exprs;
    uint32_t column_count, key_count;
    enum sql_type *types, *key_types;
    struct sql_batch batch;                    /* that was pulled last */
    const struct sql_column **columns, **keys; /* point into it */
};

struct sql_partition {
    struct sql_tape *tapes[SQL_SIDES]; /* NULL: no rows */
    uint32_t level;                    /* how many splits made it; 0: the inputs themselves */
};

/* Embedded in the operator's state, zero-filled. */
struct sql_partitions {
    struct sql_node *node;
    struct sql_keyed_rows sides[SQL_SIDES];
    struct sql_partition current;
    struct sql_partition *waiting; /* a stack */
    uint32_t waiting_count;
    struct sql_partition *split; /* those that this pass fills; NULL: it has not split */
    struct sql_runs *runs; /* or NULL. Each run is a first pass, followed by its own partitions */
};

/* Once for each input of the node. The keys are `exprs`; if `whole`, all columns are. */
void sql_partitions_init(struct sql_partitions *parts, struct sql_node *node, enum sql_side side,
                         struct sql_expr *const *exprs, uint32_t expr_count, bool whole);
/* As sql_exec_pull, within this pass. */
enum status sql_partitions_pull(struct sql_partitions *parts, enum sql_side side,
                                struct sql_batch **out, struct sql_error *error) MUST_CHECK;
/* After a batch went into the table, which is in node->memory: splits if it is full. 53200. */
enum status sql_partitions_check(struct sql_partitions *parts, struct sql_error *error) MUST_CHECK;
/* After a split: leaves a row of the batch at hand to a later pass. */
enum status sql_partitions_defer(struct sql_partitions *parts, enum sql_side side, uint32_t row,
                                 struct sql_error *error) MUST_CHECK;
/* The same for a row of any columns of that shape, under a hash of the caller's. */
enum status sql_partitions_put(struct sql_partitions *parts, enum sql_side side,
                               const struct sql_column *columns, uint32_t row, uint64_t hash,
                               struct sql_error *error) MUST_CHECK;
/* Finds the keys of a row in a set, and adds them unless the pass has split. Then a row with new
 * keys is deferred, and *number is SQL_ROW_NONE. */
enum status sql_partitions_place(struct sql_partitions *parts, enum sql_side side,
                                 struct sql_row_store *store, struct sql_row_index *index,
                                 uint32_t row, uint32_t *number,
                                 struct sql_error *error) MUST_CHECK;
/* Begins the next pass, for which the operator empties its table. False: none is left. */
bool sql_partitions_next(struct sql_partitions *parts);
/* Frees all tapes; the first pass may begin again. */
void sql_partitions_reset(struct sql_partitions *parts);

#endif
