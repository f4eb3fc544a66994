/* txn_predicate.c - collects a transaction's predicates, and adds them to its commit. */
#include "txn_predicate.h"

#include <utlist.h>

#include "mem.h"
#include "pace_sort.h"
#include "rpc.h"
#include "txn_internal.h"
#include "txn_read_pieces.h"

struct exclusion {
    uint64_t fingerprint;
    hlc_timestamp since;
    uint64_t number; /* in the sequence of locking reads */
};

/* In the transaction's arena. */
struct txn_exclusions {
    struct txn_exclusions *next;
    struct txn_predicate predicate;
    struct exclusion *items; /* owned; oldest first */
    size_t count, capacity;
};

bool txn_may_exclude(const struct txn *txn, size_t count) {
    return txn->lock_log.enabled && txn->isolation == TXN_READ_COMMITTED &&
           txn->lock_log.excluded + count <= TXN_FINGERPRINTS_MAX;
}

static struct txn_exclusions *exclusions_of(struct txn *txn, const struct txn_predicate *wanted) {
    struct txn_exclusions *set;
    LL_FOREACH(txn->lock_log.exclusions, set) {
        if (slice_equal(set->predicate.start, wanted->start) &&
            slice_equal(set->predicate.end, wanted->end) &&
            slice_equal(set->predicate.program, wanted->program))
            return set;
    }
    set = ARENA_NEW(&txn->arena, struct txn_exclusions);
    set->predicate = (struct txn_predicate){arena_dup_slice(&txn->arena, wanted->start),
                                            arena_dup_slice(&txn->arena, wanted->end),
                                            arena_dup_slice(&txn->arena, wanted->program)};
    LL_PREPEND(txn->lock_log.exclusions, set);
    return set;
}

void txn_exclude(struct txn *txn, const struct txn_predicate *predicate, uint64_t fingerprint,
                 hlc_timestamp since) {
    struct txn_exclusions *set = exclusions_of(txn, predicate);
    MEM_GROW(set->items, set->count, set->capacity);
    set->items[set->count++] = (struct exclusion){fingerprint, since, ++txn->lock_log.requests};
    txn->lock_log.excluded++;
}

void txn_withdraw_exclusions(struct txn_lock_log *log, uint64_t after) {
    for (struct txn_exclusions *set = log->exclusions; set; set = set->next) {
        for (; set->count > 0 && set->items[set->count - 1].number > after; set->count--)
            log->excluded--;
        if (set->count > 0) continue;
        mem_free(set->items);
        set->items = NULL;
        set->capacity = 0;
    }
}

static int compare_exclusions(const void *first, const void *second) {
    const struct exclusion *a = first, *b = second;
    if (a->fingerprint != b->fingerprint) return a->fingerprint < b->fingerprint ? -1 : 1;
    return (a->since > b->since) - (a->since < b->since);
}

static void split_exclusions(const struct txn_exclusions *set, struct txn_parts *parts) {
    struct exclusion *sorted = arena_dup(parts->arena, set->items, set->count * sizeof(*sorted));
    Cairn__TxnPredicate message = CAIRN__TXN_PREDICATE__INIT;
    Cairn__TxnSpan span = CAIRN__TXN_SPAN__INIT;
    span.start = rpc_bytes(set->predicate.start);
    span.end = rpc_bytes(set->predicate.end);
    message.span = &span;
    message.program = rpc_bytes(set->predicate.program);
    message.fingerprints = ARENA_ARRAY(parts->arena, uint64_t, set->count);
    message.since = ARENA_ARRAY(parts->arena, uint64_t, set->count);
    struct pace pace = txn_pace();
    pace_sort(&pace, sorted, set->count, sizeof(*sorted), compare_exclusions);
    for (size_t i = 0; i < set->count; i++) {
        if (i > 0 && sorted[i].fingerprint == sorted[i - 1].fingerprint) continue;
        message.fingerprints[message.n_fingerprints++] = sorted[i].fingerprint;
        message.since[message.n_since++] = sorted[i].since;
    }
    txn_parts_add_predicate(parts, &message);
}

void txn_split_predicates(const struct txn_lock_log *log, struct txn_parts *parts) {
    for (const struct txn_exclusions *set = log->exclusions; set; set = set->next)
        if (set->count > 0) split_exclusions(set, parts);
}
