/* sql_window.h - windows: the rows that a function OVER (...) looks at, and what it may ask.
 *
 * A window cuts the rows of a query into partitions and orders these; rows that the order does not
 * tell apart are peers. Within its partition each row has a frame. Plain data; pure. */
#ifndef CAIRN_SQL_WINDOW_H
#define CAIRN_SQL_WINDOW_H

#include "sql_datum.h"

enum sql_frame_mode { SQL_FRAME_RANGE, SQL_FRAME_ROWS, SQL_FRAME_GROUPS };
/* In the order in which they lie in a partition. */
enum sql_frame_bound {
    SQL_BOUND_FIRST,  /* UNBOUNDED PRECEDING */
    SQL_BOUND_BEFORE, /* x PRECEDING */
    SQL_BOUND_CURRENT,
    SQL_BOUND_AFTER, /* x FOLLOWING */
    SQL_BOUND_LAST   /* UNBOUNDED FOLLOWING */
};
enum sql_frame_exclusion {
    SQL_EXCLUDE_NOTHING,
    SQL_EXCLUDE_CURRENT,
    SQL_EXCLUDE_GROUP, /* the row and its peers */
    SQL_EXCLUDE_TIES   /* its peers alone */
};

struct sql_frame {
    enum sql_frame_mode mode;
    enum sql_frame_bound start, end;
    enum sql_frame_exclusion exclusion;
};

struct sql_window_order {
    bool descending, nulls_first;
    bool bytewise; /* the binder chose byte order for the key (sql_collated.h) */
};

struct sql_window {
    uint32_t partition_count, order_count;
    const struct sql_window_order *order;
    struct sql_frame frame;
};

/* ---- functions ------------------------------------------------------------------------------ */

enum { SQL_FRAME_PIECES = 3 }; /* what is excluded may lie in the middle, around the row */

/* A row in its partition, whose rows count from 0. */
struct sql_window_row {
    int64_t row, row_count;
    int64_t peers, peers_end; /* the first of them, and the first row behind them */
    int64_t group;            /* groups of peers before this one */
    struct {
        int64_t first, end;
    } frame[SQL_FRAME_PIECES];
    uint32_t piece_count;
};

/* Sets *out, or *fetch: the row of the partition whose first argument is the result; outside of it:
 * NULL. args are those of the current row. */
typedef enum status (*sql_window_function)(const struct sql_window_row *at,
                                           const struct sql_datum *args, uint32_t arg_count,
                                           struct sql_datum *out, int64_t *fetch,
                                           struct sql_error *error);

#endif
