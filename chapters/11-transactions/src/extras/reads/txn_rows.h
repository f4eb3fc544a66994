/* txn_rows.h - a scan, one row at a time. The conventions are those of txn.h.
 *
 *     struct txn_rows rows = txn_rows_open(txn, scan);
 *     while (txn_rows_next(&rows, error))
 *         rows.status = use(rows.row);
 *     return txn_rows_close(&rows);
 */
#ifndef CAIRN_TXN_ROWS_H
#define CAIRN_TXN_ROWS_H

#include "txn.h"

struct txn_rows {
    struct txn_cursor *cursor;
    const struct txn_row *row; /* valid until the next call */
    size_t left;               /* rows of the page, from `row` on */
    enum status status;        /* a failure, also one that the caller stores, ends the scan */
};

static inline struct txn_rows txn_rows_open(struct txn *txn, struct txn_scan scan) {
    return (struct txn_rows){.cursor = txn_scan_open(txn, &scan), .status = STATUS_OK};
}

/* False at the end, and after a failure. May suspend. */
static inline bool txn_rows_next(struct txn_rows *rows, struct error *error) {
    if (rows->status != STATUS_OK) return false;
    if (rows->left > 1) {
        rows->left--;
        rows->row++;
        return true;
    }
    rows->status = txn_scan_next(rows->cursor, &rows->row, &rows->left, error);
    return rows->status == STATUS_OK && rows->left > 0;
}

static inline enum status txn_rows_close(struct txn_rows *rows) {
    txn_scan_close(rows->cursor);
    return rows->status;
}

#endif
