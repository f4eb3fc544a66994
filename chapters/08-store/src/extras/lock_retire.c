/* lock_retire.c - see the header. */
#include "lock_retire.h"

#include <utlist.h>

#include "env.h"
#include "lock_internal.h"
#include "mem.h"
#include "threshold.h"

/* Low, because one turn may release a transaction's locks in hundreds of ranges. */
enum { RETIRED_LOCKS_MIN = 256 };

/* They are listed first, because a release changes the lists of waits. */
static void release_awaited_locks(struct lock_table *table, const struct lock_txn *holder,
                                  uint64_t now_ns) {
    if (table->waiter_count == 0) return;
    struct lock **awaited = mem_alloc(table->waiter_count * sizeof(*awaited));
    size_t count = 0;
    for (const struct lock_txn *txn = table->first_txn; txn; txn = txn->next)
        for (const struct lock_wait *wait = txn->waits; wait; wait = wait->txn_next)
            if (wait->lock->holder == holder && wait == wait->lock->queue_first)
                awaited[count++] = wait->lock;
    for (size_t i = 0; i < count; i++)
        lock_release(table, awaited[i], now_ns);
    mem_free(awaited);
}

void lock_table_retire(struct lock_table *table, struct txn_id id, struct env *env) {
    uint64_t now_ns = env_now_ns(env);
    struct lock_txn *txn = lock_find_txn(table, id);
    if (!txn) return;
    /* A transaction waits in one range at most, so that case can take the time. */
    if (txn->waits ||
        txn->lock_count < threshold_value(env, THRESHOLD_RETIRED_LOCKS, RETIRED_LOCKS_MIN)) {
        lock_table_release(table, id, now_ns);
        return;
    }
    threshold_note(env, THRESHOLD_RETIRED_LOCKS);
    while (txn->spans)
        lock_release(table, txn->spans, now_ns);
    txn->is_retired = true; /* first, so that no waiter moves on to another of its locks */
    release_awaited_locks(table, txn, now_ns);
    lock_txn_unlink(table, txn);
    table->retired_count += txn->lock_count;
    LL_PREPEND(table->retired, txn);
}

bool lock_table_sweep(struct lock_table *table, size_t count) {
    while (table->retired) {
        struct lock_txn *txn = table->retired;
        for (; txn->locks && count > 0; count--, table->retired_count--)
            lock_release(table, txn->locks, 0); /* it has no waiter that could need the time */
        if (txn->locks) return true;
        LL_DELETE(table->retired, txn);
        mem_free(txn);
    }
    return false;
}
