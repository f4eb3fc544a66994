/* lock_table.c - two hash tables, of locks by key and of transactions by id, and the lists that
 * link them: a transaction's locks and waits, a lock's queue. Deadlocks: lock_deadlock.c.
 *
 * No order in memory is ever visible: what is walked are the lists. */
#include <assert.h>
#include <stdlib.h>

#include "codec.h"
#include "env.h"
#include "lock_internal.h"
#include "lock_retire.h"
#include "mem.h"

enum { FIRST_BUCKETS = 64 };

/* ---- hashing -------------------------------------------------------------------------------- */

static uint64_t hash_txn(struct txn_id id) {
    return id.random ^ (id.begin * UINT64_C(0x9e3779b97f4a7c15));
}
static uint64_t hash_key(struct slice key) { return checksum64(key, 0); }

static struct slice key_of(const struct lock *lock) { return slice_of(lock->key, lock->key_len); }

static bool is_held_on(const struct lock *lock, struct slice key, uint64_t hash) {
    return lock->hash == hash && slice_equal(key_of(lock), key) && !lock->holder->is_retired;
}

static struct lock *skip_other_keys(struct lock *lock, struct slice key, uint64_t hash) {
    while (lock != NULL && !is_held_on(lock, key, hash))
        lock = lock->hash_next;
    return lock;
}

static struct lock *first_on_key(const struct lock_table *table, struct slice key, uint64_t hash) {
    assert(!env_is_on_lane());
    return skip_other_keys(table->locks[hash & (table->lock_buckets - 1)], key, hash);
}

static struct lock *next_on_key(const struct lock *lock) {
    return skip_other_keys(lock->hash_next, key_of(lock), lock->hash);
}

/* The lock that makes the request unnecessary, or one that it must wait for; there cannot be both
 * (invariant 1). NULL: it can be granted. `leaving` does not count. */
static struct lock *find_deciding(const struct lock_table *table, struct lock_request request,
                                  struct slice key, uint64_t hash, const struct lock *leaving) {
    for (struct lock *lock = first_on_key(table, key, hash); lock; lock = next_on_key(lock)) {
        if (lock == leaving) continue;
        bool own = txn_id_equal(lock->holder->id, request.txn);
        if (own ? lock->mode >= request.mode : lock_modes_conflict(lock->mode, request.mode))
            return lock;
    }
    return table->span_locks != NULL ? lock_span_find_conflict(table, request, key) : NULL;
}

static struct lock_txn **find_txn(const struct lock_table *table, struct txn_id id) {
    assert(!env_is_on_lane());
    struct lock_txn **at = &table->txns[hash_txn(id) & (table->txn_buckets - 1)];
    while (*at != NULL && !txn_id_equal((*at)->id, id))
        at = &(*at)->hash_next;
    return at;
}

struct lock_txn *lock_find_txn(const struct lock_table *table, struct txn_id id) {
    return *find_txn(table, id);
}

static void grow_locks(struct lock_table *table) {
    size_t buckets = table->lock_buckets * 2;
    struct lock **grown = mem_zalloc(buckets * sizeof(*grown));
    for (size_t i = 0; i < table->lock_buckets; i++) {
        for (struct lock *lock = table->locks[i], *next; lock != NULL; lock = next) {
            next = lock->hash_next;
            struct lock **at = &grown[lock->hash & (buckets - 1)];
            lock->hash_next = *at;
            *at = lock;
        }
    }
    mem_free(table->locks);
    table->locks = grown;
    table->lock_buckets = buckets;
}

static void grow_txns(struct lock_table *table) {
    size_t buckets = table->txn_buckets * 2;
    struct lock_txn **grown = mem_zalloc(buckets * sizeof(*grown));
    for (struct lock_txn *txn = table->first_txn; txn != NULL; txn = txn->next) {
        struct lock_txn **at = &grown[hash_txn(txn->id) & (buckets - 1)];
        txn->hash_next = *at;
        *at = txn;
    }
    mem_free(table->txns);
    table->txns = grown;
    table->txn_buckets = buckets;
}

/* ---- making and dropping -------------------------------------------------------------------- */

struct lock_table *lock_table_new(uint64_t timeout_ns, size_t max_locks) {
    struct lock_table *table = MEM_NEW(struct lock_table);
    table->timeout_ns = timeout_ns;
    table->max_locks = max_locks;
    table->lock_buckets = table->txn_buckets = FIRST_BUCKETS;
    table->locks = mem_zalloc(FIRST_BUCKETS * sizeof(*table->locks));
    table->txns = mem_zalloc(FIRST_BUCKETS * sizeof(*table->txns));
    return table;
}

void lock_table_free(struct lock_table *table) {
    if (table == NULL) return;
    assert(table->waiter_count == 0);
    lock_table_clear(table);
    lock_table_sweep(table, SIZE_MAX);
    mem_free(table->locks);
    mem_free(table->txns);
    mem_free(table->stack);
    mem_free(table);
}

struct lock_txn *lock_txn_get_or_add(struct lock_table *table, struct txn_id id, uint64_t now_ns) {
    struct lock_txn **at = find_txn(table, id);
    if (*at != NULL) return *at;
    if (table->txn_count >= table->txn_buckets) {
        grow_txns(table);
        at = find_txn(table, id);
    }
    struct lock_txn *txn = MEM_NEW(struct lock_txn);
    txn->id = id;
    txn->since_ns = txn->heard_ns = now_ns;
    txn->prev = table->last_txn;
    if (table->last_txn != NULL)
        table->last_txn->next = txn;
    else
        table->first_txn = txn;
    table->last_txn = txn;
    *at = txn;
    table->txn_count++;
    return txn;
}

void lock_txn_unlink(struct lock_table *table, struct lock_txn *txn) {
    struct lock_txn **at = find_txn(table, txn->id);
    assert(*at == txn);
    *at = txn->hash_next;
    if (txn->prev != NULL)
        txn->prev->next = txn->next;
    else
        table->first_txn = txn->next;
    if (txn->next != NULL)
        txn->next->prev = txn->prev;
    else
        table->last_txn = txn->prev;
    table->txn_count--;
    mem_free((void *)(uintptr_t)txn->waits_at.data);
}

static void txn_drop_if_idle(struct lock_table *table, struct lock_txn *txn) {
    if (txn->locks != NULL || txn->waits != NULL) return;
    lock_txn_unlink(table, txn);
    mem_free(txn);
}

static void hold(struct lock *lock, struct lock_txn *txn) {
    lock->holder = txn;
    lock->txn_prev = NULL;
    lock->txn_next = txn->locks;
    lock->number_max = lock->number;
    if (txn->locks != NULL && txn->locks->number_max > lock->number)
        lock->number_max = txn->locks->number_max;
    if (txn->locks != NULL) txn->locks->txn_prev = lock;
    txn->locks = lock;
    txn->lock_count++;
}

void lock_hold(struct lock *lock, struct lock_txn *txn) { hold(lock, txn); }

static void unhold(struct lock *lock) {
    if (lock->txn_prev != NULL)
        lock->txn_prev->txn_next = lock->txn_next;
    else
        lock->holder->locks = lock->txn_next;
    if (lock->txn_next != NULL) lock->txn_next->txn_prev = lock->txn_prev;
    lock->holder->lock_count--;
    lock->holder = NULL;
}

static void lock_add(struct lock_table *table, struct slice key, uint64_t hash,
                     struct lock_txn *txn, struct lock_request request) {
    if (table->lock_count >= table->lock_buckets) grow_locks(table);
    struct lock *lock = mem_alloc(sizeof(*lock) + key.len);
    *lock = (struct lock){
        .hash = hash, .mode = request.mode, .number = request.number, .key_len = key.len};
    if (key.len > 0) memcpy(lock->key, key.data, key.len);
    struct lock **at = &table->locks[hash & (table->lock_buckets - 1)];
    lock->hash_next = *at;
    *at = lock;
    table->lock_count++;
    table->key_bytes += key.len;
    hold(lock, txn);
}

void lock_add_row(struct lock_table *table, struct slice key, struct lock_txn *txn,
                  struct lock_request request) {
    lock_add(table, key, hash_key(key), txn, request);
}

static void lock_drop(struct lock_table *table, struct lock *lock) {
    struct lock **at = &table->locks[lock->hash & (table->lock_buckets - 1)];
    while (*at != lock)
        at = &(*at)->hash_next;
    *at = lock->hash_next;
    table->lock_count--;
    table->key_bytes -= lock->key_len;
    mem_free(lock);
}

/* ---- waiting -------------------------------------------------------------------------------- */

static void enqueue(struct lock_table *table, struct lock *lock, struct lock_txn *txn,
                    struct lock_wait *wait) {
    wait->lock = lock;
    wait->txn = txn;
    wait->sequence = table->sequence++;
    wait->next = NULL;
    wait->prev = lock->queue_last;
    if (lock->queue_last != NULL)
        lock->queue_last->next = wait;
    else
        lock->queue_first = wait;
    lock->queue_last = wait;
    wait->txn_prev = NULL;
    wait->txn_next = txn->waits;
    if (txn->waits != NULL) txn->waits->txn_prev = wait;
    txn->waits = wait;
    table->waiter_count++;
}

static void dequeue(struct lock_table *table, struct lock_wait *wait) {
    struct lock *lock = wait->lock;
    if (wait->prev != NULL)
        wait->prev->next = wait->next;
    else
        lock->queue_first = wait->next;
    if (wait->next != NULL)
        wait->next->prev = wait->prev;
    else
        lock->queue_last = wait->prev;
    if (wait->txn_prev != NULL)
        wait->txn_prev->txn_next = wait->txn_next;
    else
        wait->txn->waits = wait->txn_next;
    if (wait->txn_next != NULL) wait->txn_next->txn_prev = wait->txn_prev;
    wait->lock = NULL;
    wait->txn = NULL;
    table->waiter_count--;
}

/* The lock has no holder: the first in the queue gets it, with every other request of the same
 * transaction; without a queue it goes away. */
static void pass_on(struct lock_table *table, struct lock *lock, uint64_t now_ns) {
    struct lock_wait *wait = lock->queue_first;
    if (wait == NULL) {
        lock_drop(table, lock);
        return;
    }
    struct lock_txn *txn = wait->txn;
    hold(lock, txn);
    txn->heard_ns = now_ns;
    for (struct lock_wait *next; wait != NULL; wait = next) {
        next = wait->next;
        if (wait->txn != txn) continue;
        dequeue(table, wait);
        wait->done(wait, STATUS_OK);
    }
}

/* Grants or queues a request. `lock`: from find_deciding. */
static enum status admit(struct lock_table *table, struct lock_request request, struct slice key,
                         uint64_t hash, struct lock *lock, uint64_t now_ns,
                         struct lock_wait *wait) {
    struct lock_txn *txn = lock_txn_get_or_add(table, request.txn, now_ns);
    if (lock == NULL) {
        lock_add(table, key, hash, txn, request);
    } else if (lock->holder != txn) {
        if (wait == NULL || lock_would_deadlock(table, txn, lock)) {
            txn_drop_if_idle(table, txn);
            return wait == NULL ? STATUS_WOULD_BLOCK : STATUS_DEADLOCK;
        }
        wait->request = request;
        enqueue(table, lock, txn, wait);
        return STATUS_WOULD_BLOCK;
    }
    txn->heard_ns = now_ns;
    return STATUS_OK;
}

/* As on a hot row: all waiters want the same exclusive mode, and only this lock is in the way. */
static bool can_pass_on(const struct lock_table *table, const struct lock *lock) {
    struct lock_request first = lock->queue_first->request;
    for (const struct lock_wait *wait = lock->queue_first; wait != NULL; wait = wait->next)
        if (wait->request.mode != first.mode) return false;
    return lock_modes_conflict(first.mode, first.mode) &&
           !find_deciding(table, first, key_of(lock), lock->hash, lock);
}

/* Repeats the waiters' requests in their order, as if the lock were gone. */
static void dissolve_queue(struct lock_table *table, struct lock *lock, uint64_t now_ns) {
    while (lock->queue_first != NULL) {
        struct lock_wait *wait = lock->queue_first;
        dequeue(table, wait);
        struct lock *other = find_deciding(table, wait->request, key_of(lock), lock->hash, lock);
        enum status status =
            admit(table, wait->request, key_of(lock), lock->hash, other, now_ns, wait);
        if (status != STATUS_WOULD_BLOCK) wait->done(wait, status);
    }
}

/* The lock goes, and all who wait for it hear why. `txn` holds it, and stays. */
static void end_lock(struct lock_table *table, struct lock_txn *txn, struct lock *lock,
                     enum status reason) {
    unhold(lock);
    while (lock->queue_first != NULL) {
        struct lock_wait *wait = lock->queue_first;
        struct lock_txn *waiter = wait->txn;
        dequeue(table, wait);
        if (waiter != txn) txn_drop_if_idle(table, waiter);
        wait->done(wait, reason);
    }
    if (lock->span != NULL)
        lock_span_drop(table, txn, lock);
    else
        lock_drop(table, lock);
}

static void release_lock(struct lock_table *table, struct lock *lock, uint64_t now_ns) {
    if (lock->span != NULL) {
        end_lock(table, lock->holder, lock, STATUS_OK);
        return;
    }
    if (lock->queue_first != NULL && can_pass_on(table, lock)) {
        lock->mode = lock->queue_first->request.mode;
        lock->number = lock->queue_first->request.number;
    } else {
        dissolve_queue(table, lock, now_ns);
    }
    unhold(lock);
    pass_on(table, lock, now_ns);
}

void lock_release(struct lock_table *table, struct lock *lock, uint64_t now_ns) {
    release_lock(table, lock, now_ns);
}

static bool is_full(const struct lock_table *table) {
    return table->lock_count >= table->max_locks || table->key_bytes >= LOCK_KEY_BYTES_MAX;
}

/* Retired locks go faster than new ones come, and never keep one out. */
static void make_room(struct lock_table *table) {
    while (lock_table_sweep(table, 2) && is_full(table))
        continue;
}

/* ---- the interface -------------------------------------------------------------------------- */

enum status lock_table_request(struct lock_table *table, struct lock_request request,
                               struct slice key, uint64_t now_ns, struct lock_wait *wait) {
    assert(wait == NULL || wait->lock == NULL);
    if (table->retired != NULL) make_room(table);
    uint64_t hash = hash_key(key);
    struct lock *lock = find_deciding(table, request, key, hash, NULL);
    if (lock == NULL && is_full(table)) return STATUS_BUSY;
    return admit(table, request, key, hash, lock, now_ns, wait);
}

enum status lock_table_acquire(struct lock_table *table, struct txn_id id, struct slice key,
                               uint64_t now_ns, struct lock_wait *wait) {
    return lock_table_request(table, (struct lock_request){id, LOCK_UPDATE, 0}, key, now_ns, wait);
}

enum status lock_table_try(struct lock_table *table, struct txn_id id, struct slice key,
                           uint64_t now_ns) {
    return lock_table_acquire(table, id, key, now_ns, NULL);
}

struct txn_id lock_table_conflicting_holder(const struct lock_table *table,
                                            struct lock_request request, struct slice key) {
    const struct lock *lock = find_deciding(table, request, key, hash_key(key), NULL);
    bool conflicts = lock != NULL && !txn_id_equal(lock->holder->id, request.txn);
    return conflicts ? lock->holder->id : (struct txn_id){0};
}

bool lock_table_conflicts(const struct lock_table *table, struct lock_request request,
                          struct slice key) {
    return table->txn_count > 0 &&
           txn_id_is_set(lock_table_conflicting_holder(table, request, key));
}

void lock_table_touch(struct lock_table *table, struct txn_id id, uint64_t now_ns) {
    struct lock_txn *txn = *find_txn(table, id);
    if (txn != NULL) txn->heard_ns = now_ns;
}

static void give_up_locks(struct lock_table *table, struct lock_txn *txn, uint64_t now_ns) {
    while (txn->locks != NULL)
        release_lock(table, txn->locks, now_ns);
}

static bool is_selected(struct lock_selection selection, uint64_t number) {
    return number >= selection.first && number <= selection.last;
}

void lock_table_unlock(struct lock_table *table, struct lock_selection selection, uint64_t now_ns) {
    struct lock_txn *txn = *find_txn(table, selection.txn);
    if (txn == NULL) return;
    for (struct lock_wait *wait = txn->waits, *next; wait != NULL; wait = next) {
        next = wait->txn_next;
        if (!is_selected(selection, wait->request.number)) continue;
        dequeue(table, wait);
        wait->done(wait, STATUS_CANCELLED);
    }
    for (struct lock *lock = txn->locks, *next; lock != NULL; lock = next) {
        if (lock->number_max < selection.first) break; /* the rest is from before the savepoint */
        next = lock->txn_next;
        if (is_selected(selection, lock->number)) release_lock(table, lock, now_ns);
    }
    txn_drop_if_idle(table, txn);
}

void lock_table_unlock_key(struct lock_table *table, struct lock_selection selection,
                           struct slice key, const enum lock_mode *keep, uint64_t now_ns) {
    struct lock_txn *txn = *find_txn(table, selection.txn);
    if (txn == NULL) return;
    uint64_t hash = hash_key(key);
    for (struct lock *lock = first_on_key(table, key, hash); lock != NULL;) {
        if (lock->holder != txn || !is_selected(selection, lock->number) ||
            (keep && lock->mode == *keep)) {
            lock = next_on_key(lock);
            continue;
        }
        release_lock(table, lock, now_ns);
        lock = first_on_key(table, key, hash); /* granting may have rehashed the table */
    }
    txn_drop_if_idle(table, txn);
}

void lock_table_release(struct lock_table *table, struct txn_id id, uint64_t now_ns) {
    lock_table_unlock(table, (struct lock_selection){id, 0, UINT64_MAX}, now_ns);
}

void lock_table_cancel(struct lock_table *table, struct lock_wait *wait) {
    if (wait->lock == NULL) return;
    struct lock_txn *txn = wait->txn;
    dequeue(table, wait);
    txn_drop_if_idle(table, txn);
}

size_t lock_table_expire(struct lock_table *table, uint64_t now_ns) {
    size_t expired = 0;
    for (struct lock_txn *txn = table->first_txn, *next; txn != NULL; txn = next) {
        next = txn->next;
        if (txn->locks == NULL || now_ns - txn->heard_ns < table->timeout_ns) continue;
        give_up_locks(table, txn, now_ns);
        next = txn->next; /* those who waited for a span lock have gone */
        txn_drop_if_idle(table, txn);
        expired++;
    }
    return expired;
}

/* Not by a request: a weak lock must survive beside a stronger one that may be undone. */
static void inherit(struct lock_table *heir, const struct lock_txn *holder,
                    const struct lock *lock) {
    struct lock_request request = {holder->id, lock->mode, lock->number};
    struct lock_txn *txn = lock_txn_get_or_add(heir, holder->id, holder->heard_ns);
    txn->since_ns = holder->since_ns;
    lock_add(heir, key_of(lock), lock->hash, txn, request);
}

void lock_table_move(struct lock_table *table, struct slice start, struct lock_table *heir) {
    for (struct lock_txn *txn = table->first_txn, *next; txn != NULL; txn = next) {
        for (struct lock *lock = txn->locks, *next_lock; lock != NULL; lock = next_lock) {
            next_lock = lock->txn_next;
            bool stays = lock->span != NULL ? lock_span_cut(lock, start, heir)
                                            : slice_compare(key_of(lock), start) < 0;
            if (stays) continue;
            if (heir != NULL && lock->span == NULL) inherit(heir, txn, lock);
            end_lock(table, txn, lock, STATUS_WRONG_RANGE);
        }
        next = txn->next;
        txn_drop_if_idle(table, txn);
    }
}

void lock_table_clear(struct lock_table *table) {
    while (table->first_txn != NULL) {
        struct lock_txn *txn = table->first_txn;
        while (txn->locks != NULL)
            end_lock(table, txn, txn->locks, STATUS_NOT_LEADER);
        /* What this one waited for is held by others, which are still to come. */
        while (txn->waits != NULL) {
            struct lock_wait *wait = txn->waits;
            dequeue(table, wait);
            wait->done(wait, STATUS_NOT_LEADER);
        }
        txn_drop_if_idle(table, txn);
    }
    assert(lock_table_locks(table) == 0 && table->waiter_count == 0 && table->txn_count == 0);
}

bool lock_table_holds(const struct lock_table *table, struct txn_id id, struct slice key) {
    const struct lock *lock = first_on_key(table, key, hash_key(key));
    while (lock != NULL && !txn_id_equal(lock->holder->id, id))
        lock = next_on_key(lock);
    return lock != NULL;
}

size_t lock_table_list(const struct lock_table *table, struct lock_info *out, size_t capacity) {
    size_t count = 0;
    for (const struct lock_txn *txn = table->first_txn; txn; txn = txn->next)
        for (struct lock_wait *wait = txn->waits; wait && count < capacity; wait = wait->txn_next)
            out[count++] = (struct lock_info){txn->id, wait->lock->holder->id, wait->request.mode,
                                              key_of(wait->lock)};
    for (const struct lock_txn *txn = table->first_txn; txn; txn = txn->next)
        for (const struct lock *lock = txn->locks; lock && count < capacity; lock = lock->txn_next)
            if (lock->span == NULL)
                out[count++] = (struct lock_info){txn->id, {0}, lock->mode, key_of(lock)};
    return count;
}

uint64_t lock_table_oldest_ns(const struct lock_table *table, uint64_t now_ns) {
    return table->first_txn != NULL ? now_ns - table->first_txn->since_ns : 0;
}

bool lock_table_knows(const struct lock_table *table, struct txn_id txn) {
    return *find_txn(table, txn) != NULL;
}

size_t lock_table_locks(const struct lock_table *table) {
    return table->lock_count - table->retired_count;
}

size_t lock_table_waiters(const struct lock_table *table) { return table->waiter_count; }

void lock_table_check_invariants(const struct lock_table *table) {
    size_t locks = 0, waiters = 0, own_waits = 0, held = 0, txns = 0;
    for (size_t i = 0; i < table->lock_buckets; i++) {
        for (const struct lock *lock = table->locks[i]; lock != NULL; lock = lock->hash_next) {
            assert(lock->holder != NULL);
            assert(!lock->holder->is_retired || lock->queue_first == NULL);
            if (lock->holder->is_retired) continue;
            locks++;
            for (const struct lock *other = next_on_key(lock); other; other = next_on_key(other))
                assert(other->holder == lock->holder ||
                       !lock_modes_conflict(other->mode, lock->mode));
            uint64_t previous = 0;
            for (const struct lock_wait *wait = lock->queue_first; wait != NULL;
                 wait = wait->next) {
                assert(wait->lock == lock && wait->txn != lock->holder);
                assert(wait->prev == NULL || wait->sequence > previous);
                previous = wait->sequence;
                waiters++;
            }
        }
    }
    for (const struct lock_txn *txn = table->first_txn; txn != NULL; txn = txn->next) {
        txns++;
        assert(txn->locks != NULL || txn->waits != NULL);
        for (const struct lock *lock = txn->locks; lock != NULL; lock = lock->txn_next) {
            held += lock->span == NULL;
            for (const struct lock_wait *wait = lock->queue_first; wait; wait = wait->next)
                waiters += lock->span != NULL;
        }
        for (const struct lock_wait *wait = txn->waits; wait != NULL; wait = wait->txn_next)
            own_waits++;
    }
    assert(locks == lock_table_locks(table) && held == locks && txns == table->txn_count);
    assert(waiters == table->waiter_count && own_waits == waiters);
    (void)locks, (void)waiters, (void)own_waits, (void)held, (void)txns;
}
