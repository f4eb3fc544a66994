/* lock_table.h - row locks of transactions, held by the leader in memory, with queues.
 *
 * They keep transactions that are about to write the same row from aborting each other. They are
 * not replicated, and are dropped when leadership is lost. A transaction that relies on them asks
 * at its commit whether that has happened (lock_span.h).
 *
 * A lock has one holder, one mode (lock_mode.h) and a queue. A shared key has several locks. A
 * request waits for one conflicting lock at a time, and for none if only waiters conflict with it.
 *
 * Invariants
 *  1. Locks of different transactions on a key do not conflict. Queues are first in, first out.
 *  2. The waits-for graph (a waiter waits for the holder and for all ahead of it in the queue)
 *     has no cycle: the request that would close one is refused. Granting adds no edge, so that
 *     checking at enqueue is enough.
 *  3. A queue exists only where there is a holder.
 *
 * Loop only; waiting is a callback. No I/O; time is passed in. */
#ifndef CAIRN_LOCK_TABLE_H
#define CAIRN_LOCK_TABLE_H

#include <stddef.h>

#include "hlc.h"
#include "lock_mode.h"
#include "slice.h"
#include "status.h"

struct lock_table;

/* A transaction, as locks and records know it: when it began, and random bits. */
struct txn_id {
    hlc_timestamp begin;
    uint64_t random;
};

static inline bool txn_id_is_set(struct txn_id id) { return id.begin != 0 || id.random != 0; }
static inline bool txn_id_equal(struct txn_id a, struct txn_id b) {
    return a.begin == b.begin && a.random == b.random;
}

struct lock_request {
    struct txn_id txn;
    enum lock_mode mode;
    uint64_t number; /* counts the transaction's requests, so that it can undo some of them */
};

/* The requests of a transaction with numbers from `first` to `last`, inclusive. */
struct lock_selection {
    struct txn_id txn;
    uint64_t first, last;
};

/* Embedded in its owner, which must live until `done` or lock_table_cancel. */
struct lock_wait {
    /* OK: the lock is held. CANCELLED: its transaction was released. NOT_LEADER:
     * lock_table_clear. DEADLOCK: waiting for the next holder would close a cycle. Runs inside a
     * call of this table; it may note what happened, and calls nothing of the table. */
    void (*done)(struct lock_wait *wait, enum status status);
    void *arg;
    /* the table's: */
    struct lock *lock; /* NULL when not waiting */
    struct lock_txn *txn;
    struct lock_request request;
    uint64_t sequence;
    struct lock_wait *next, *prev;         /* in the lock's queue */
    struct lock_wait *txn_next, *txn_prev; /* of the same transaction */
};

enum { LOCK_KEY_BYTES_MAX = 16 * 1024 * 1024 };

/* timeout_ns: a holder not heard of for so long loses its locks. */
struct lock_table *lock_table_new(uint64_t timeout_ns, size_t max_locks);
void lock_table_free(struct lock_table *table); /* no one may wait */

/* OK: held now (also when it was before). WOULD_BLOCK: queued, `done` follows. DEADLOCK: not
 * queued. BUSY: max_locks are held, or LOCK_KEY_BYTES_MAX of keys, and this key is not among them.
 * Being granted counts as a sign of life. */
enum status lock_table_acquire(struct lock_table *table, struct txn_id txn, struct slice key,
                               uint64_t now_ns, struct lock_wait *wait) MUST_CHECK;
/* The same without queueing: OK, WOULD_BLOCK, BUSY. */
enum status lock_table_try(struct lock_table *table, struct txn_id txn, struct slice key,
                           uint64_t now_ns) MUST_CHECK;
/* The two above take LOCK_UPDATE; this takes any mode. `wait` NULL: it does not queue. If the
 * transaction holds a lock that is at least as strong, it gets no new one. */
enum status lock_table_request(struct lock_table *table, struct lock_request request,
                               struct slice key, uint64_t now_ns,
                               struct lock_wait *wait) MUST_CHECK;
/* Whether the request would have to wait. */
bool lock_table_conflicts(const struct lock_table *table, struct lock_request request,
                          struct slice key);
/* The holder for which it would wait first; not set if there is none. */
struct txn_id lock_table_conflicting_holder(const struct lock_table *table,
                                            struct lock_request request, struct slice key);
/* Releases the selected locks, and ends the selected waits with CANCELLED. */
void lock_table_unlock(struct lock_table *table, struct lock_selection selection, uint64_t now_ns);
/* Releases the selected locks on one key, except in the mode *keep (NULL: all). */
void lock_table_unlock_key(struct lock_table *table, struct lock_selection selection,
                           struct slice key, const enum lock_mode *keep, uint64_t now_ns);
/* A sign of life. No-op for a transaction without locks. */
void lock_table_touch(struct lock_table *table, struct txn_id txn, uint64_t now_ns);
/* Ends the transaction's waits with CANCELLED and hands its locks to the next in their queues. */
void lock_table_release(struct lock_table *table, struct txn_id txn, uint64_t now_ns);
/* Leaves the queue; no-op if not waiting. */
void lock_table_cancel(struct lock_table *table, struct lock_wait *wait);
/* Takes the locks of transactions not heard of for the timeout; their waits stay. Returns how
 * many transactions. */
size_t lock_table_expire(struct lock_table *table, uint64_t now_ns);
/* Moves the locks on keys from `start` on to `heir`, which must be empty, or drops them if that is
 * NULL. Waits for them end with WRONG_RANGE. */
void lock_table_move(struct lock_table *table, struct slice start, struct lock_table *heir);
/* Drops every lock; all waits end with NOT_LEADER. */
void lock_table_clear(struct lock_table *table);

/* A cycle through several ranges is visible to none of their tables. These two calls let someone
 * follow it from one table to the next. */

/* A holder of locks here now waits in the range of `key`, which is copied. No-op for others. */
void lock_table_note_wait(struct lock_table *table, struct txn_id txn, struct slice key);
/* Follows the holders that `waiter` waits for to the first one that does not wait here, and gives
 * the key of its last note, valid until the table changes. False: `waiter` does not wait here, or
 * that holder has left no note. */
bool lock_table_blocker(const struct lock_table *table, struct txn_id waiter,
                        struct txn_id *blocker, struct slice *key);

/* A lock that is held or awaited. */
struct lock_info {
    struct txn_id txn;
    struct txn_id blocker; /* the holder that it waits for; not set if the lock is held */
    enum lock_mode mode;
    struct slice key; /* valid until the table changes */
};
/* Fills in up to `capacity` entries, all waits first. Returns how many. */
size_t lock_table_list(const struct lock_table *table, struct lock_info *out, size_t capacity);

/* Whether the transaction holds or awaits any lock. */
bool lock_table_knows(const struct lock_table *table, struct txn_id txn);
bool lock_table_holds(const struct lock_table *table, struct txn_id txn, struct slice key);
size_t lock_table_locks(const struct lock_table *table);
/* For how long the earliest of the transactions here has been here; 0: there is none. */
uint64_t lock_table_oldest_ns(const struct lock_table *table, uint64_t now_ns);
size_t lock_table_waiters(const struct lock_table *table);
/* Asserts invariants 1 and 3 and the counts. */
void lock_table_check_invariants(const struct lock_table *table);

#endif
