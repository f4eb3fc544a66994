/* txn_reserve_internal.h - lets a transaction that frees space commit on a full disk.
 *
 * A full disk keeps a reserve for commits that delete keys and write little else. A schema change
 * that frees space may delete no key, and may rewrite a large descriptor. It identifies itself by
 * a deletion or an empty value under TXN_RESERVE_PREFIX, where SQL notes the storage that it has
 * dropped. Its writes under TXN_CATALOG_PREFIX then have a larger allowance; rows never do.
 *
 * Only the range's leader decides this (leader_makes_room). */
#ifndef CAIRN_TXN_RESERVE_INTERNAL_H
#define CAIRN_TXN_RESERVE_INTERNAL_H

#include "txn.h"

#define TXN_CATALOG_PREFIX SLICE_LITERAL("\0\0\0\0\0\0\0\0")
#define TXN_RESERVE_PREFIX SLICE_LITERAL("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\3")

/* For a transaction that writes no such note: deletes a key that never has a value. */
static inline enum status txn_use_reserve(struct txn *txn, struct error *error) {
    return txn_delete(txn, TXN_RESERVE_PREFIX, error);
}

#endif
