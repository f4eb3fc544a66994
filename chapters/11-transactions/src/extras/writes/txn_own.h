/* txn_own.h - key prefixes that are private to one transaction until it commits, such as that of a
 * table that it creates. The conventions are those of txn.h. */
#ifndef CAIRN_TXN_OWN_H
#define CAIRN_TXN_OWN_H

#include "hlc.h"
#include "slice.h"
#include "status.h"

struct txn;
struct txn_manager;

typedef uint64_t txn_savepoint_id; /* as in txn.h */

/* Declares that no other client reads or writes keys with this prefix before the transaction
 * commits, so reads there are not validated. Copies the prefix. Never suspends. */
void txn_own(struct txn *txn, struct slice prefix);
/* Whether the transaction owns the key. If so, sets *since (which may be NULL) to the savepoint at
 * which it began to own the prefix. Never suspends. */
bool txn_owns(const struct txn *txn, struct slice key, txn_savepoint_id *since);
/* Whether any transaction that has not been freed owns the key. Never suspends. */
bool txn_manager_owns(const struct txn_manager *manager, struct slice key);
/* Begins an independent transaction with the same manager and request as `txn`. The commit of
 * `txn` does not validate what this one reads, so its correctness must not depend on that. Never
 * suspends. */
struct txn *txn_begin_beside(const struct txn *txn);
/* Copies the buffered writes of `from` into `txn`, which must not have written the same keys. Never
 * suspends. TOO_LARGE: they do not fit in the write buffer. */
enum status txn_take_writes(struct txn *txn, const struct txn *from,
                            struct error *error) MUST_CHECK;
/* Advances the read timestamp to `moment`, a timestamp from the oracle. CONFLICT: something that
 * the transaction has read has changed by then, or its snapshot is pinned (txn_snapshot.h). */
enum status txn_catch_up(struct txn *txn, hlc_timestamp moment, struct error *error) MUST_CHECK;

/* An alternative to txn_catch_up that keeps the snapshot: only the keys with this prefix are read
 * at `moment`, and the transaction owns them. One txn_get_many must not mix them with other keys.
 * Set `watched` if other transactions may still write there; txn_confirm_adopted detects such
 * writes. Never suspends. */
void txn_adopt(struct txn *txn, struct slice prefix, hlc_timestamp moment, bool watched);
/* Call it after the last read. If a watched prefix has been written since it was adopted, either
 * this call or the commit fails with CONFLICT. */
enum status txn_confirm_adopted(struct txn *txn, struct error *error) MUST_CHECK;

/* ---- for the gateway ------------------------------------------------------------------------- */

struct txn_owned {
    struct slice prefix;    /* in the transaction's arena */
    txn_savepoint_id since; /* the savepoint at which the ownership began */
    hlc_timestamp adopted;  /* 0: never */
    bool watched;
    struct txn_owned *next;
};

/* When the key's prefix was last adopted; 0: never. */
hlc_timestamp txn_adopted_at(const struct txn *txn, struct slice key);

#endif
