/* txn_locks.h - row locks as SQL needs them: with modes, and released before the transaction ends.
 *
 * The commit checks that the locks have been held (txn_claims.h), and validates as well: a
 * serializable transaction validates its reads even after it has released their locks. At the
 * weaker levels a row is validated because it is locked, and releasing the lock ends that.
 *
 * Until txn_enable_lock_modes is called,
 * the flags below are ignored and nothing is released early. Statuses are as in txn.h. */
#ifndef CAIRN_TXN_LOCKS_H
#define CAIRN_TXN_LOCKS_H

#include "lock_table.h"
#include "span.h"
#include "txn.h"
#include "txn_lock_free.h"

/* Call it before the first read. The transaction's commit then also waits for keys that other
 * transactions have locked with TXN_RESERVE. */
void txn_enable_lock_modes(struct txn *txn);
bool txn_has_lock_modes(const struct txn *txn);
enum txn_isolation txn_isolation_level(const struct txn *txn);

/* More txn_flags, for locking reads. TXN_LOOSE takes the lock and validates nothing. */
enum {
    TXN_MODE_SHIFT = 5,
    TXN_MODE_MASK = 7 << TXN_MODE_SHIFT,
    TXN_RESERVE = 1 << 8,      /* missing keys get LOCK_KEY_WRITE: they are about to be inserted */
    TXN_EXISTENCE = 1 << 9,    /* of a key that is found, only its existence is validated */
    TXN_TENTATIVE = 1 << 10,   /* see txn_release_tentative */
    TXN_WHILE_LOCKED = 1 << 11 /* at every level, a found key is validated only while locked */
};

/* The flags of a read that locks the keys that it finds, and no others. */
static inline unsigned txn_lock_flags(enum lock_mode mode) {
    return TXN_FOR_UPDATE | ((unsigned)mode + 1) << TXN_MODE_SHIFT;
}

/* txn_put of a key that is new, or was read with TXN_WHILE_LOCKED. Once the write is undone and the
 * lock released, others may change the key without a conflict. */
enum status txn_put_locked(struct txn *txn, struct slice key, struct slice value,
                           struct error *error) MUST_CHECK;

/* Keeps a bulk insert from filling the lock tables. txn_may_reserve returns whether the transaction
 * may lock `count` more keys to insert or delete them, and if so counts them against this limit.
 * Never suspends. */
enum { TXN_RESERVED_KEYS_MAX = 10000 };
bool txn_may_reserve(struct txn *txn, size_t count);

/* After this call, the commit fails with CONFLICT instead of waiting for a key that another
 * transaction has reserved. txn_contended_key then returns that key, which is valid until txn_free;
 * otherwise it is empty. Neither suspends. */
void txn_decline_commit_wait(struct txn *txn);
struct slice txn_contended_key(const struct txn *txn);

/* Like txn_lock_free, with the flags of a locking read. Once lock modes are enabled, both functions
 * may skip keys that have no row, without counting them towards `wanted`. */
enum status txn_lock_free_as(struct txn *txn, unsigned flags, const struct slice *keys,
                             size_t count, size_t wanted, struct arena *arena,
                             struct txn_free_row *rows, size_t *tried,
                             struct error *error) MUST_CHECK;

/* Declares that the running statement no longer relies on this fence. txn_check_fences skips the
 * fence, but it still guards what was read or written under the prefix. Never suspends. */
void txn_withdraw_fence(struct txn *txn, struct slice prefix);

/* Validates [start, end) from the read timestamp on, as if the span had been read with TXN_KEEP.
 * The transaction must have a read timestamp. txn_release_since ends this validation, at every
 * isolation level. */
enum status txn_watch_span(struct txn *txn, struct slice start, struct slice end,
                           struct error *error) MUST_CHECK;

/* Sets the size of the following pages of a locking scan, which then locks no more rows at a time.
 * Never suspends. */
void txn_scan_lock_at_most(struct txn_cursor *cursor, uint32_t page_rows);

bool txn_has_written_since(const struct txn *txn, struct slice key, txn_savepoint_id savepoint);

/* ---- releasing ------------------------------------------------------------------------------- */

/* A position in the transaction's sequence of locks. All zero: its beginning. */
struct txn_lock_mark {
    uint64_t requests;
    size_t entries;
};
struct txn_lock_mark txn_lock_mark(struct txn *txn);
/* Releases the locks taken since the mark; the caller must undo the writes made under them. Later
 * marks become invalid. Takes one round trip for each range with locks, and none if no lock was
 * requested since the mark. */
enum status txn_release_since(struct txn *txn, struct txn_lock_mark mark,
                              struct error *error) MUST_CHECK;
/* The same for the TXN_TENTATIVE locks on keys that the transaction has not written. */
enum status txn_release_tentative(struct txn *txn, struct txn_lock_mark mark,
                                  struct error *error) MUST_CHECK;
/* Keeps txn_release_tentative from releasing the locks on these rows that were taken since the
 * mark. Sorts `rows`. Never suspends. */
struct read_set;
void txn_confirm_tentative(struct txn *txn, struct txn_lock_mark mark, struct read_set *rows);
/* Like txn_free. On a coroutine it then waits, for at most half a second, until the leaders have
 * released the locks. So a client that is told of the end finds the rows unlocked. */
void txn_free_and_await_release(struct txn *txn);

/* ---- listing --------------------------------------------------------------------------------- */

struct txn_lock_state {
    struct txn_id id;
    struct span *spans; /* in which it may hold locks */
    size_t span_count;
    struct slice wait_key; /* in the range from which it awaits a lock */
    uint64_t wait_number;  /* of that request; 0: it awaits none */
};
/* Whether a locking read of the transaction is waiting for its reply. */
bool txn_awaits_lock(const struct txn *txn);
/* Returns a copy of the transaction's lock state, in the arena. May be called while the
 * transaction's coroutine is suspended. Never suspends. */
struct txn_lock_state txn_lock_state(const struct txn *txn, struct arena *arena);

/* Lists the locks of all transactions in the ranges that hold the spans, at most 10,000 for each
 * range, in the arena. Sorts the spans. `txn` only provides the request. */
enum status txn_list_locks(struct txn *txn, struct span *spans, size_t span_count, bool waits_only,
                           struct arena *arena, struct lock_info **locks, size_t *count,
                           struct error *error) MUST_CHECK;

#endif
