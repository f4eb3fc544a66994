/* lock_deadlock.c - is there a path from those a transaction is about to wait for back to itself?
 *
 * A depth-first search at enqueue finds every deadlock within this range
 * at the moment it would arise, and the one who closes the cycle is the victim (Gray and
 * Reuter, "Transaction Processing", 7.11.3). The queue of a lock is walked once per search,
 * however many of its waiters are reached. */
#include "lock_internal.h"
#include "mem.h"

/* Each transaction once in a search. */
static void push(struct lock_table *table, struct lock_txn *txn) {
    if (txn->visit == table->visit) return;
    txn->visit = table->visit;
    MEM_GROW(table->stack, table->stack_len, table->stack_capacity);
    table->stack[table->stack_len++] = txn;
}

/* Whoever waits in this queue at `sequence` waits for the holder and for all who came before. They
 * are pushed; the requester only if it is the holder, since it may queue behind itself. */
static void push_ahead(struct lock_table *table, struct lock *lock, uint64_t sequence,
                       const struct lock_txn *requester) {
    push(table, lock->holder);
    bool seen = lock->visit == table->visit;
    if (seen && lock->visit_sequence >= sequence) return;
    uint64_t from = seen ? lock->visit_sequence : 0;
    lock->visit = table->visit;
    lock->visit_sequence = sequence;
    for (struct lock_wait *wait = lock->queue_first; wait != NULL; wait = wait->next) {
        if (wait->sequence >= sequence) break;
        if (wait->sequence >= from && wait->txn != requester) push(table, wait->txn);
    }
}

static void begin_search(struct lock_table *table) {
    table->visit++;
    table->stack_len = 0;
}

/* NULL: all that were pushed have been looked at. */
static struct lock_txn *pop(struct lock_table *table) {
    return table->stack_len > 0 ? table->stack[--table->stack_len] : NULL;
}

/* Whether `txn` has a request in the same queue as `wait`, ahead of it. */
static bool stands_ahead(const struct lock_txn *txn, const struct lock_wait *wait) {
    for (const struct lock_wait *own = txn->waits; own != NULL; own = own->txn_next)
        if (own->lock == wait->lock && own->sequence < wait->sequence) return true;
    return false;
}

/* Would a cycle close if `txn` waited at the end of the lock's queue? Changes no queue. */
bool lock_would_deadlock(struct lock_table *table, struct lock_txn *txn, struct lock *lock) {
    if (txn->locks == NULL && txn->waits == NULL) return false; /* no one waits for it */
    begin_search(table);
    push_ahead(table, lock, table->sequence, txn);
    for (struct lock_txn *other = pop(table); other != NULL; other = pop(table)) {
        if (other == txn) return true;
        for (struct lock_wait *wait = other->waits; wait != NULL; wait = wait->txn_next) {
            if (stands_ahead(txn, wait)) return true;
            push_ahead(table, wait->lock, wait->sequence, txn);
        }
    }
    return false;
}

/* ---- cycles that leave the range ------------------------------------------------------------- */

void lock_table_note_wait(struct lock_table *table, struct txn_id id, struct slice key) {
    struct lock_txn *txn = lock_find_txn(table, id);
    if (!txn) return;
    uint8_t *copy = mem_realloc((void *)(uintptr_t)txn->waits_at.data, key.len + 1);
    if (key.len > 0) memcpy(copy, key.data, key.len);
    txn->waits_at = slice_of(copy, key.len);
}

/* Those ahead in a queue wait for the same holder, so holders are all there is to follow. The walk
 * ends because the table has no cycle (invariant 2). */
bool lock_table_blocker(const struct lock_table *table, struct txn_id waiter,
                        struct txn_id *blocker, struct slice *key) {
    const struct lock_txn *txn = lock_find_txn(table, waiter);
    if (!txn || !txn->waits) return false;
    while (txn->waits)
        txn = txn->waits->lock->holder;
    *blocker = txn->id;
    *key = txn->waits_at;
    return key->data != NULL;
}
