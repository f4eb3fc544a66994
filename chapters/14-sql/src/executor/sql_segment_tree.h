/* sql_segment_tree.h - an aggregate over any interval of rows, in logarithmic time.
 *
 * The tree holds partial results (sql_aggregate_split) for aligned blocks of 16 rows, 256 rows and
 * so on. A sliding window frame is covered by a few blocks, and a few rows at each end. Unlike
 * subtracting the rows that leave the frame, this also works for min and max. */
#ifndef CAIRN_SQL_SEGMENT_TREE_H
#define CAIRN_SQL_SEGMENT_TREE_H

#include "sql_exec_internal.h"
#include "sql_window.h"

struct sql_segment_source {
    struct sql_node *node;
    const struct sql_expr *call; /* an aggregate with OVER */
    uint32_t row_count;
    /* Folds the call's arguments in rows [first, end) into a state of `function`. */
    enum status (*fold)(struct sql_node *node, const struct sql_expr *call,
                        const struct sql_aggregate *function, void *state, struct arena *memory,
                        uint32_t first, uint32_t end, struct sql_error *error);
    struct arena *scratch; /* reset by both functions below */
};

struct sql_segment_tree;

/* Is the result exactly the same however the rows are divided into blocks? */
bool sql_segment_tree_supports(const struct sql_expr *call);
/* Builds the tree in node->memory. Suspends and fails as `fold` does. */
enum status sql_segment_tree_build(const struct sql_segment_source *source,
                                   struct sql_segment_tree **out,
                                   struct sql_error *error) MUST_CHECK;
/* The aggregate of a frame whose row numbers count from `base`, in node->scratch. */
enum status sql_segment_tree_query(struct sql_segment_tree *tree, uint32_t base,
                                   const struct sql_window_row *at, struct sql_datum *out,
                                   struct sql_error *error) MUST_CHECK;

#endif
