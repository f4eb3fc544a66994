/* lock_span.c - see the header. Each entry is a struct lock in its holder's list, so it is released
 * and expires like the others. Its key is the index's prefix, and a receipt's mode is
 * LOCK_CHECK. */
#include "lock_span.h"

#include <utlist.h>

#include "key_hull.h"
#include "lock_internal.h"
#include "mem.h"

struct lock_span {
    struct key_hull keys;
    /* Of a receipt: the lowest end that the range has had since; empty means no bound. Keys beyond
     * it came with a merge, and the table that had them may have lost their locks. */
    struct buf limit;
    struct lock *next_of_txn, *next_span_lock;
};

static struct slice group_of(const struct lock *lock) { return slice_of(lock->key, lock->key_len); }

static bool matches(const struct lock *lock, enum lock_mode mode, struct slice key) {
    return lock->mode == mode && slice_equal(group_of(lock), key_group(key));
}

static bool is_below_limit(const struct lock_span *span, struct slice key) {
    return span->limit.len == 0 || slice_compare(key, buf_slice(&span->limit)) < 0;
}

static struct lock_span *add_span(struct lock_table *table, struct lock_txn *txn,
                                  enum lock_mode mode, uint64_t number, struct slice group) {
    struct lock *lock = mem_alloc(sizeof(*lock) + group.len);
    *lock = (struct lock){
        .mode = mode, .number = number, .span = MEM_NEW(struct lock_span), .key_len = group.len};
    if (group.len > 0) memcpy(lock->key, group.data, group.len);
    lock_hold(lock, txn);
    LL_PREPEND2(txn->spans, lock, span->next_of_txn);
    if (mode != LOCK_CHECK) LL_PREPEND2(table->span_locks, lock, span->next_span_lock);
    return lock->span;
}

void lock_span_drop(struct lock_table *table, struct lock_txn *txn, struct lock *lock) {
    LL_DELETE2(txn->spans, lock, span->next_of_txn);
    if (lock->mode != LOCK_CHECK) LL_DELETE2(table->span_locks, lock, span->next_span_lock);
    key_hull_deinit(&lock->span->keys);
    buf_deinit(&lock->span->limit);
    mem_free(lock->span);
    mem_free(lock);
}

bool lock_span_cut(struct lock *lock, struct slice boundary, struct lock_table *right_table) {
    struct lock_span *left = lock->span;
    struct key_hull *keys = &left->keys;
    bool stays = slice_compare(buf_slice(&keys->start), boundary) < 0;
    bool crosses = slice_compare(buf_slice(&keys->end), boundary) > 0;
    if (crosses && right_table) {
        const struct lock_txn *holder = lock->holder;
        struct lock_txn *txn = lock_txn_get_or_add(right_table, holder->id, holder->heard_ns);
        struct lock_span *right =
            add_span(right_table, txn, lock->mode, lock->number, group_of(lock));
        key_hull_set_bound(&right->keys.start, stays ? boundary : buf_slice(&keys->start));
        key_hull_set_bound(&right->keys.end, buf_slice(&keys->end));
        key_hull_set_bound(&right->limit, buf_slice(&left->limit));
    }
    if (crosses && stays) key_hull_set_bound(&keys->end, boundary);
    if (is_below_limit(left, boundary)) key_hull_set_bound(&left->limit, boundary);
    return stays;
}

/* ---- receipts -------------------------------------------------------------------------------- */

/* After a merge, a gateway below feature level 10 may extend its old claim or begin a new one. So
 * the key goes into the old receipt, if it may, and into a new one. */
uint64_t lock_table_give_receipt(struct lock_table *table, struct lock_request request,
                                 struct slice key, struct slice range_end, uint64_t now_ns) {
    struct lock_txn *txn = lock_txn_get_or_add(table, request.txn, now_ns);
    bool has_current = false;
    uint64_t newest = 0;
    for (struct lock *lock = txn->spans; lock; lock = lock->span->next_of_txn) {
        if (!matches(lock, LOCK_CHECK, key) || !is_below_limit(lock->span, key)) continue;
        key_hull_add(&lock->span->keys, key);
        has_current |= slice_equal(buf_slice(&lock->span->limit), range_end);
        if (lock->number > newest) newest = lock->number;
    }
    if (has_current) return newest;
    struct lock_span *receipt = add_span(table, txn, LOCK_CHECK, request.number, key_group(key));
    key_hull_add(&receipt->keys, key);
    key_hull_set_bound(&receipt->limit, range_end);
    return request.number;
}

bool lock_table_has_receipt(const struct lock_table *table, struct txn_id id, uint64_t number,
                            struct slice start, struct slice end) {
    const struct lock_txn *txn = lock_find_txn(table, id);
    for (const struct lock *lock = txn ? txn->spans : NULL; lock; lock = lock->span->next_of_txn)
        if (lock->mode == LOCK_CHECK && lock->number <= number &&
            slice_compare(buf_slice(&lock->span->keys.start), start) <= 0 &&
            slice_compare(end, buf_slice(&lock->span->keys.end)) <= 0)
            return true;
    return false;
}

/* ---- span locks ------------------------------------------------------------------------------ */

/* The other two modes only avoid a conflict: the commit checks that an inserted key is absent. */
static bool protects_row(enum lock_mode mode) { return mode != LOCK_CHECK && mode != LOCK_RESERVE; }

struct lock *lock_span_find_conflict(const struct lock_table *table, struct lock_request request,
                                     struct slice key) {
    for (struct lock *lock = table->span_locks; lock; lock = lock->span->next_span_lock)
        if (protects_row(request.mode) && lock_modes_conflict(lock->mode, request.mode) &&
            !txn_id_equal(lock->holder->id, request.txn) &&
            key_hull_contains(&lock->span->keys, key))
            return lock;
    return NULL;
}

static void extend_span_lock(struct lock_table *table, struct lock_txn *txn,
                             struct lock_request request, struct slice key) {
    struct lock *lock = txn->spans;
    while (lock && !matches(lock, request.mode, key))
        lock = lock->span->next_of_txn;
    struct lock_span *span =
        lock ? lock->span : add_span(table, txn, request.mode, request.number, key_group(key));
    key_hull_add(&span->keys, key);
}

void lock_table_overflow(struct lock_table *table, struct lock_request request, struct slice key,
                         uint64_t now_ns) {
    struct lock_txn *txn = lock_txn_get_or_add(table, request.txn, now_ns);
    txn->heard_ns = now_ns;
    if (txn->lock_count <= table->max_locks / 100)
        lock_add_row(table, key, txn, request);
    else if (protects_row(request.mode))
        extend_span_lock(table, txn, request, key);
}

/* ---- holders --------------------------------------------------------------------------------- */

bool lock_table_is_empty(const struct lock_table *table) { return table->first_txn == NULL; }

bool lock_table_has_numbered_holder(const struct lock_table *table) {
    for (const struct lock_txn *txn = table->first_txn; txn; txn = txn->next)
        if (txn->locks && txn->locks->number != 0) return true;
    return false;
}

bool lock_table_has_blocked_holder(const struct lock_table *table) {
    for (const struct lock_txn *txn = table->first_txn; txn; txn = txn->next)
        if (txn->locks && txn->waits_at.data != NULL) return true;
    return false;
}
