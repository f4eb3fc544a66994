/* lock_internal.h - what the sources of the lock table share. For no one else. */
#ifndef CAIRN_LOCK_INTERNAL_H
#define CAIRN_LOCK_INTERNAL_H

#include "lock_table.h"

struct lock {
    struct lock *hash_next;
    uint64_t hash;
    struct lock_txn *holder;
    enum lock_mode mode;
    uint64_t number;                  /* of the request that took it */
    struct lock *txn_next, *txn_prev; /* locks of the same holder */
    uint64_t number_max;              /* no lock from here on along txn_next has a higher number */
    struct lock_wait *queue_first, *queue_last;
    /* Of the search for deadlocks: in search `visit` everyone in the queue up to `visit_sequence`
     * has been looked at. */
    uint64_t visit, visit_sequence;
    struct lock_span *span; /* NULL: it is on `key` alone */
    size_t key_len;
    uint8_t key[];
};

struct lock_txn {
    struct txn_id id;
    uint64_t since_ns, heard_ns; /* when it came, and its last sign of life */
    struct lock_txn *hash_next;
    struct lock_txn *next, *prev; /* all, in order of arrival */
    struct lock *locks;
    size_t lock_count;
    struct lock *spans; /* those of them that have a span */
    struct lock_wait *waits;
    struct slice waits_at; /* lock_table_note_wait; owned. data NULL: it has never told us */
    uint64_t visit;        /* of the search for deadlocks */
    bool is_retired;       /* its locks no longer count (lock_retire.h) */
};

struct lock_table {
    uint64_t timeout_ns;
    size_t max_locks;
    struct lock **locks;
    size_t lock_buckets, lock_count;
    size_t key_bytes; /* of all locks */
    struct lock *span_locks;
    struct lock_txn **txns;
    size_t txn_buckets, txn_count;
    struct lock_txn *first_txn, *last_txn;
    size_t waiter_count;
    uint64_t sequence, visit;
    struct lock_txn **stack; /* of the search for deadlocks */
    size_t stack_len, stack_capacity;
    struct lock_txn *retired; /* linked by `next` */
    size_t retired_count;     /* their locks, which lock_count and key_bytes include */
};

/* NULL: it neither holds a lock here nor waits for one. */
struct lock_txn *lock_find_txn(const struct lock_table *table, struct txn_id id);
/* Would a cycle close if `txn` waited at the end of the lock's queue? */
bool lock_would_deadlock(struct lock_table *table, struct lock_txn *txn, struct lock *lock);

/* For lock_span.c. */
struct lock_txn *lock_txn_get_or_add(struct lock_table *table, struct txn_id id, uint64_t now_ns);
void lock_hold(struct lock *lock, struct lock_txn *txn);
void lock_add_row(struct lock_table *table, struct slice key, struct lock_txn *txn,
                  struct lock_request request);

/* For lock_retire.c. The second takes the transaction out of the table, without freeing it. */
void lock_release(struct lock_table *table, struct lock *lock, uint64_t now_ns);
void lock_txn_unlink(struct lock_table *table, struct lock_txn *txn);

/* From lock_span.c. The first returns a span lock for which the request must wait, or NULL. */
struct lock *lock_span_find_conflict(const struct lock_table *table, struct lock_request request,
                                     struct slice key);
/* Moves the part from `boundary` on to `right_table`, or drops it if that is NULL. False: nothing
 * is left, so the caller must end the lock. */
bool lock_span_cut(struct lock *lock, struct slice boundary, struct lock_table *right_table);
void lock_span_drop(struct lock_table *table, struct lock_txn *txn, struct lock *lock);

#endif
