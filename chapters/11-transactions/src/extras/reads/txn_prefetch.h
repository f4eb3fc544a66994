/* txn_prefetch.h - reads rows that may never be used, without letting them cause a conflict.
 *
 * The caller reads with TXN_LOOSE, and notes the read timestamp. When it comes to use some of the
 * rows, and the timestamp is still the same, it records their keys. The commit then validates
 * exactly what it would have validated had the rows been read at that point.
 *
 * No function here suspends. */
#ifndef CAIRN_TXN_PREFETCH_H
#define CAIRN_TXN_PREFETCH_H

#include "txn.h"

/* Do the leaders understand txn_scan_limit_spans? That needs feature level 10. */
bool txn_may_limit_spans(const struct txn *txn);
/* Lets the leaders skip what follows the first `rows` rows in each span between the cursor's gaps.
 * Further rows may arrive, but some may be missing among those. A gap may be empty.
 *
 * For a cursor with TXN_LOOSE that has read nothing yet, in whose spans the transaction has not
 * written. */
void txn_scan_limit_spans(struct txn_cursor *cursor, uint32_t rows);

/* As if the span had been scanned, or the key read, just now and without flags. */
void txn_record_span(struct txn *txn, struct slice start, struct slice end);
void txn_record_key(struct txn *txn, struct slice key, bool found);

#endif
