/* txn_retain.c - which history the open transactions still need. See txn_history.h. */
#include "txn_history.h"

#include "txn_internal.h"

/* Well below the size at which the lock log is full, and locked rows are joined into spans. */
enum { MANY_LOCKED_ROWS = 1000 };
/* A transaction that is younger than this can rely on the retention period. */
#define YOUNG_NS (250 * NS_PER_MS)

/* 0 stands for no timestamp. */
static hlc_timestamp older(hlc_timestamp oldest, hlc_timestamp other) {
    return other != 0 && (oldest == 0 || other < oldest) ? other : oldest;
}

void txn_retain(struct txn *txn) {
    if (txn->history.retained) return;
    txn->history.retained = true;
    txn->history.retained_since_ns = env_now_ns(txn->manager->options.env);
}

static bool is_retained(const struct txn *txn) {
    return txn->history.retained && txn_state(txn) == STATUS_OK;
}

/* ---- snapshots and validated reads ----------------------------------------------------------- */

void txn_history_leave_snapshot(struct txn *txn) {
    struct txn_history *history = &txn->history;
    if (history->first_snapshot == 0) history->first_snapshot = txn->read_timestamp;
    history->oldest_snapshot = older(history->oldest_snapshot, txn->read_timestamp);
}

/* Nothing has kept the history since `unchanged_timestamp` so far, so the first read that needs it
 * moves that timestamp forward. */
enum status txn_history_note_read(struct txn *txn, unsigned flags, hlc_timestamp timestamp,
                                  struct error *error) {
    if (txn->isolation != TXN_READ_COMMITTED || txn->history.validates_gaps) return STATUS_OK;
    if (!(flags & TXN_KEEP) && txn->lock_log.count < MANY_LOCKED_ROWS) return STATUS_OK;
    txn->history.validates_gaps = true;
    if (timestamp < txn->unchanged_timestamp + hlc_from_wall(YOUNG_NS)) return STATUS_OK;
    return txn_refresh(txn, timestamp, error);
}

static bool validates_gaps(const struct txn *txn) {
    return txn->history.validates_gaps || txn->reads.count > 0;
}

/* Predicates and adopted keys are validated from the time of the statement that added them. */
void txn_release_snapshots(struct txn *txn) {
    if (txn->isolation != TXN_READ_COMMITTED) return;
    txn_read_at(txn, 0);
    if (txn->lock_log.excluded == 0 && txn->owned == NULL) txn->history.oldest_snapshot = 0;
}

static hlc_timestamp needed_for_reads(const struct txn *txn) {
    hlc_timestamp oldest = older(txn->history.oldest_snapshot, txn->read_timestamp);
    bool is_validated = txn->isolation != TXN_READ_COMMITTED || validates_gaps(txn);
    return is_validated ? older(oldest, txn->unchanged_timestamp) : oldest;
}

/* ---- fences ---------------------------------------------------------------------------------- */

/* The first of the fences that its commit may check, or NULL. */
static const struct txn_fence *fences_of_commit(const struct txn *txn) {
    return txn_has_writes(txn) || txn->claims != NULL ? txn->fences : NULL;
}

static hlc_timestamp needed_for_fences(const struct txn *txn) {
    hlc_timestamp oldest = 0;
    for (const struct txn_fence *fence = fences_of_commit(txn); fence; fence = fence->next)
        oldest = older(older(oldest, fence->since), fence->kept_since);
    return oldest;
}

/* A copy of a transaction's fence, which stays valid while the check suspends. */
struct renewal {
    struct txn_id txn;
    struct slice prefix;
    uint64_t version;
    hlc_timestamp since;
};

static size_t list_renewals(const struct txn_manager *manager, hlc_timestamp before,
                            struct arena *arena, struct renewal **out) {
    size_t count = 0;
    for (const struct txn *txn = manager->first; txn; txn = txn->next) {
        if (!is_retained(txn)) continue;
        hlc_timestamp limit = older(before, needed_for_reads(txn));
        for (const struct txn_fence *fence = fences_of_commit(txn); fence; fence = fence->next) {
            if (fence->since == 0 || fence->since >= limit || fence->kept_since != 0) continue;
            ARENA_GROW(arena, *out, count);
            (*out)[count++] = (struct renewal){txn->id, arena_dup_slice(arena, fence->prefix),
                                               fence->version, fence->since};
        }
    }
    return count;
}

static void apply_renewal(struct txn_manager *manager, const struct renewal *renewal,
                          hlc_timestamp until) {
    struct txn *txn = manager->first;
    while (txn && !txn_id_equal(txn->id, renewal->txn))
        txn = txn->next;
    for (struct txn_fence *fence = txn ? txn->fences : NULL; fence; fence = fence->next) {
        if (slice_equal(fence->prefix, renewal->prefix) && fence->version == renewal->version &&
            fence->since == renewal->since)
            fence->since = until;
    }
}

void txn_manager_renew_fences(struct txn_manager *manager, hlc_timestamp before,
                              const struct request *request) {
    struct arena arena = {0};
    struct renewal *renewals = NULL;
    size_t count = list_renewals(manager, before, &arena, &renewals);
    for (size_t i = 0; i < count; i++) {
        struct txn *probe = txn_begin(manager, request);
        struct error ignored;
        txn_expect_fence(probe, renewals[i].prefix, renewals[i].since);
        if (txn_check_fences(probe, true, &ignored) == STATUS_OK)
            apply_renewal(manager, &renewals[i], txn_fence_since(probe, renewals[i].prefix));
        txn_free(probe);
    }
    arena_deinit(&arena);
}

/* ---- all transactions ------------------------------------------------------------------------ */

hlc_timestamp txn_manager_oldest_retained(const struct txn_manager *manager, uint64_t max_ns,
                                          bool *any) {
    uint64_t now_ns = env_now_ns(manager->options.env);
    hlc_timestamp oldest = HLC_MAX;
    *any = false;
    for (const struct txn *txn = manager->first; txn; txn = txn->next) {
        if (!is_retained(txn)) continue;
        *any = true;
        if (now_ns - txn->history.retained_since_ns > max_ns) continue;
        oldest = older(older(oldest, needed_for_reads(txn)), needed_for_fences(txn));
    }
    return oldest;
}
