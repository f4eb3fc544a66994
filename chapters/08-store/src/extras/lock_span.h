/* lock_span.h - entries of a lock table that cover a span of one index, for numbered requests.
 *
 * A *receipt* blocks nobody. It proves that the table has lost none of the locks that it has
 * granted to the transaction in this span since some request. That holds because a table loses all
 * of a transaction's entries at once, and the receipt with them.
 *
 * A *span lock* replaces the row locks of a large transaction when the table is full. It also
 * covers the rows between them, but blocks neither uniqueness checks nor inserts. When it is
 * released, its waiters get OK without a lock, and must request theirs again.
 *
 * Both keep the number of the request that created them. lock_table_move cuts them in two. */
#ifndef CAIRN_LOCK_SPAN_H
#define CAIRN_LOCK_SPAN_H

#include "lock_table.h"

/* Call it after the request has been granted on the row `key`. `range_end` is the present end of
 * the range; empty means no bound. Returns the number of the newest receipt that covers the key. */
uint64_t lock_table_give_receipt(struct lock_table *table, struct lock_request request,
                                 struct slice key, struct slice range_end, uint64_t now_ns);
/* Whether the transaction has a receipt for [start, end) from request `number` or an earlier
 * one. */
bool lock_table_has_receipt(const struct lock_table *table, struct txn_id txn, uint64_t number,
                            struct slice start, struct slice end);

/* Grants a request for which lock_table_request has just returned BUSY. A transaction that has at
 * most a hundredth of the table's limit still gets a row lock; a larger one gets a span lock. */
void lock_table_overflow(struct lock_table *table, struct lock_request request, struct slice key,
                         uint64_t now_ns);

/* Whether no lock and no receipt is left. */
bool lock_table_is_empty(const struct lock_table *table);
/* Whether some transaction holds an entry from a numbered request. */
bool lock_table_has_numbered_holder(const struct lock_table *table);
/* Whether some holder has reported a wait in another range (lock_table_note_wait). */
bool lock_table_has_blocked_holder(const struct lock_table *table);

#endif
