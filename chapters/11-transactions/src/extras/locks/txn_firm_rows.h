/* txn_firm_rows.h - the rows that a transaction has locked without TXN_TENTATIVE.
 *
 * A statement must not release these together with its tentative locks. It asks only about the rows
 * that were locked since it began, so they are kept in the order of their requests, and the answer
 * costs nothing for the earlier statements. A full log is moved to a read set, which joins
 * neighbouring rows. That can keep a lock too long, but never releases one too early.
 *
 * A zero-filled struct is empty. Pure; nothing suspends. */
#ifndef CAIRN_TXN_FIRM_ROWS_H
#define CAIRN_TXN_FIRM_ROWS_H

#include "read_set.h"

enum { TXN_FIRM_LOG_MAX = READ_SET_MAX / 2 };

struct txn_firm_rows {
    struct txn_firm_entry *log;
    size_t count, capacity;
    struct arena keys;      /* of the log */
    struct read_set older;  /* the rows that have left the log */
    uint64_t older_request; /* the number of the last request among those */
    struct read_set answer; /* of txn_firm_rows_since */
};

void txn_firm_rows_deinit(struct txn_firm_rows *rows);
/* Copies the span. The numbers of the requests must not decrease. */
void txn_firm_rows_add(struct txn_firm_rows *rows, uint64_t request, struct span span);
/* Returns a compacted set that covers the rows of all requests after number `request`, and perhaps
 * those of earlier ones. It is valid until the next call. */
const struct read_set *txn_firm_rows_since(struct txn_firm_rows *rows, uint64_t request);

#endif
