/* txn_lock_free.h - locks the rows that nobody else has locked (SKIP LOCKED). */
#ifndef CAIRN_TXN_LOCK_FREE_H
#define CAIRN_TXN_LOCK_FREE_H

#include "txn.h"

/* The result of txn_lock_free for one key. `row` is valid if `locked` is set. */
struct txn_free_row {
    bool locked;
    struct txn_value row;
};
/* Locks keys in the given order, as TXN_FOR_UPDATE does, but skips those that another transaction
 * has locked. Stops when `wanted` keys are locked; a key without a row counts too. Fills in `rows`,
 * which has `count` entries, and sets *tried to the number of keys examined. Values are allocated
 * in the arena. Takes one round trip for each range. */
enum status txn_lock_free(struct txn *txn, const struct slice *keys, size_t count, size_t wanted,
                          struct arena *arena, struct txn_free_row *rows, size_t *tried,
                          struct error *error) MUST_CHECK;

#endif
