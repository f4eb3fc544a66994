/* sql_check.h - compares a secondary index with its table, a page at a time.
 *
 * There are two passes. One scans the table and looks up the entries that each row must have. The
 * other scans the index and looks up the row of each entry. Rows and entries change in the same
 * transaction, so they agree in every snapshot: each page may use a new one, and none takes locks.
 *
 * For an inverted index, the second pass would compute all terms of a row for each of its entries.
 * So rows are hashed into buckets, and both passes add up the checksums of each bucket's entries.
 * Only buckets whose sums differ, through damage or a concurrent write, need the lookups.
 *
 * The primary index is the rows themselves. Its one pass counts the enum values whose labels their
 * type lacks, and reports the first such label in place of a key.
 *
 * Runs on a coroutine and may suspend it. */
#ifndef CAIRN_SQL_CHECK_H
#define CAIRN_SQL_CHECK_H

#include "sql_catalog.h"
#include "txn.h"

enum { SQL_CHECK_PAGE_MAX = 1024, SQL_CHECK_BUCKETS = 4096 };

struct sql_check_page {
    uint32_t index_id;
    bool scans_index;   /* false: it scans the table */
    struct slice start; /* `next` of the previous page; empty for the first */
    uint32_t limit;     /* of keys: 1 to SQL_CHECK_PAGE_MAX */
    const struct sql_server *server;
    /* Empty, or a byte per bucket. Nonzero: the rows of its entries are not looked up. */
    struct slice skipped;

    /* The result, zero-filled by the caller; the keys lie in the arena. */
    uint64_t scanned;
    /* Rows whose entry is missing or wrong; or entries that no row accounts for. */
    uint64_t mismatches;
    struct slice first_mismatch; /* the key of that row or entry */
    struct slice next;           /* empty: the pass is complete */
    uint64_t *sums;              /* per bucket; NULL unless the index is inverted */
};

/* `table` was read through `txn`. If it has got new storage since the previous page, the pass
 * begins again. NOT_FOUND: it has no such public secondary index. TOO_LARGE: try a lower limit.
 * CORRUPT: a row cannot be decoded. Also fails as reads and the index's expressions do. */
enum status sql_check_page(struct txn *txn, const struct sql_table *table,
                           struct sql_check_page *page, struct arena *arena,
                           struct sql_error *error) MUST_CHECK;

#endif
