/* plain_sql_txn.h - puts the tables of plain_sql.h on the transaction of plain_txn.h.
 *
 * plain_sql.c and plain_plan.c read and write through the functions below. If the transaction comes
 * from plain_sql_txn_begin, a call goes on to plain_txn.c; otherwise to txn.h. A direct call of
 * txn.h would bypass the plain transaction, so exercises/tool/grading/mine.py refuses it.
 *
 * plain_txn.c cannot scan, and cannot commit in several ranges. A full transaction with the same
 * snapshot, its `helper`, therefore lists the keys of a span and coordinates the commit. */
#ifndef CAIRN_PLAIN_SQL_TXN_H
#define CAIRN_PLAIN_SQL_TXN_H

#include "plain_txn.h"
#include "txn.h"

struct plain_sql_txn {
    struct plain_txn plain;
    struct plain_gateway gateway; /* its helper is what plain_sql.c knows as db->txn */
    struct memtable *written;     /* the pairs that it has put, for scans and the size limit */
    struct memtable *inserted;    /* the keys that the running statement has put */
    struct plain_sql_txn *next;
};

/* Takes over gateway.helper, even if it fails. Suspends, and fails as plain_txn_begin does. */
enum status plain_sql_txn_begin(struct plain_gateway gateway, struct plain_sql_txn **out,
                                struct error *error) MUST_CHECK;
void plain_sql_txn_end(struct plain_sql_txn *txn);

/* Ends the span just after its first key, so that a scan of it is a single get. */
void plain_span_of_key(struct txn_scan *span, struct arena *arena);

/* Each has the contract of its namesake in txn.h, such as txn_get. On a plain transaction, flags
 * and limits are ignored, and commit and rollback are left to the session. */
enum status plain_sql_get(struct txn *txn, struct slice key, unsigned flags, struct buf *value,
                          struct error *error) MUST_CHECK;
enum status plain_sql_put(struct txn *txn, struct slice key, struct slice value,
                          struct error *error) MUST_CHECK;
enum status plain_sql_put_absent(struct txn *txn, struct slice key, struct slice value,
                                 unsigned flags, struct error *error) MUST_CHECK;
enum status plain_sql_delete(struct txn *txn, struct slice key, struct error *error) MUST_CHECK;
enum status plain_sql_commit(struct txn *txn, struct error *error) MUST_CHECK;
void plain_sql_rollback(struct txn *txn);
struct txn_cursor *plain_sql_scan_open(struct txn *txn, const struct txn_scan *scan);
enum status plain_sql_scan_next(struct txn_cursor *cursor, const struct txn_row **rows,
                                size_t *count, struct error *error) MUST_CHECK;
void plain_sql_scan_close(struct txn_cursor *cursor);

#endif
