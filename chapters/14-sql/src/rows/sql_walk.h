/* sql_walk.h - all rows of a table, a slice at a time: for what must be done to each of them when
 * the table changes.
 *
 * Runs on a coroutine and may suspend it. */
#ifndef CAIRN_SQL_WALK_H
#define CAIRN_SQL_WALK_H

#include "buf.h"
#include "sql_batch.h"
#include "sql_catalog.h"
#include "sql_error.h"
#include "txn.h"

struct sql_walk {
    const struct sql_table *table;
    struct buf next; /* the key from which it goes on; empty: from the first */
    struct buf end;  /* the key before which it stops; empty: behind the last */
    bool done;       /* there are no more rows */
    uint64_t rows;   /* that were read */
    /* May replace a page by the rows that are to be visited in its place; NULL: all are. */
    enum status (*select)(void *arg, const struct txn_row **rows, size_t *count,
                          struct sql_error *error);
    void *select_arg;
};

/* A page of rows: a column for each of the table's. Valid during the call. */
typedef enum status (*sql_visit_rows)(void *arg, const struct sql_batch *rows,
                                      struct sql_error *error);

/* The versions (row_codec.h) of the rows of such a page. */
static inline const struct sql_column *sql_walk_versions(const struct sql_batch *rows) {
    return &rows->columns[rows->column_count];
}

/* The next rows, at most max_rows of them (0: all), read through `txn` with these flags (txn.h). A
 * failure leaves the walk where it was. Memory comes from `memory`, and so does the pace. */
enum status sql_walk_rows(struct sql_walk *walk, struct txn *txn, unsigned flags, uint64_t max_rows,
                          struct budget *memory, sql_visit_rows visit, void *arg,
                          struct sql_error *error) MUST_CHECK;
/* Lets the walk end behind the row that is the last one now, unless it has an end: otherwise it
 * might never catch up with clients that append rows. In a table with hash shards the end is that
 * of one shard, so it is called before every slice. */
enum status sql_walk_bound(struct sql_walk *walk, struct txn *txn,
                           struct sql_error *error) MUST_CHECK;
void sql_walk_deinit(struct sql_walk *walk);

/* Visits 1 to SQL_BATCH_ROWS rows that the caller has read in another way. */
enum status sql_walk_decode(const struct sql_table *table, const struct txn_row *rows, size_t count,
                            struct budget *memory, sql_visit_rows visit, void *arg,
                            struct sql_error *error) MUST_CHECK;

/* Lets the commit fail if another transaction writes a row of the table after the read timestamp,
 * which the transaction must have. It reads no row. */
enum status sql_watch_rows(struct txn *txn, const struct sql_table *table,
                           struct sql_error *error) MUST_CHECK;

#endif
