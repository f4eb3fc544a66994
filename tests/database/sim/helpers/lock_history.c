/* lock_history.c - see the header. */
#include "lock_history.h"

#include <inttypes.h>
#include <stdio.h>

#include "mem.h"

void lock_history_deinit(struct lock_history *history) {
    mem_free(history->txns);
    mem_free(history->locks);
    mem_free(history->searches);
}

static bool may_conflict(const struct history_lock *a, const struct history_lock *b) {
    return a->txn != b->txn && lock_modes_conflict(a->mode, b->mode);
}

static bool overlap(const struct lock_history *history, const struct history_lock *a,
                    const struct history_lock *b) {
    if ((a->held & b->held) == 0 || !may_conflict(a, b)) return false;
    const struct history_txn *first = &history->txns[a->txn], *second = &history->txns[b->txn];
    return first->is_committed && second->is_committed && a->replied_ns < second->commit_sent_ns &&
           b->replied_ns < first->commit_sent_ns;
}

size_t lock_history_count_overlaps(const struct lock_history *history) {
    size_t count = 0;
    for (size_t i = 0; i < history->lock_count; i++) {
        for (size_t j = 0; j < i; j++) {
            const struct history_lock *a = &history->locks[j], *b = &history->locks[i];
            if (!overlap(history, a, b) || count++ > 0) continue;
            printf("transactions %zu and %zu both held the rows %#x\n", a->txn, b->txn,
                   a->held & b->held);
        }
    }
    return count;
}

/* Whether the search has inserted a batch, and nobody can have made it skip another. */
static bool relies_on_absence(const struct lock_history *history,
                              const struct history_search *search) {
    if (!search->found_none || !history->txns[search->txn].is_committed) return false;
    for (size_t i = 0; i < history->search_count; i++) {
        const struct history_search *other = &history->searches[i];
        if (other->round == search->round && !other->found_none &&
            other->sent_ns <= search->replied_ns)
            return false;
    }
    return true;
}

size_t lock_history_count_cycles(const struct lock_history *history) {
    size_t count = 0;
    for (size_t i = 0; i < history->search_count; i++) {
        for (size_t j = 0; j < i; j++) {
            const struct history_search *a = &history->searches[j], *b = &history->searches[i];
            if (a->round != b->round || !relies_on_absence(history, a) ||
                !relies_on_absence(history, b) || count++ > 0)
                continue;
            printf("transactions %zu and %zu both inserted the batch of round %" PRIu64 "\n",
                   a->txn, b->txn, a->round);
        }
    }
    return count;
}

size_t lock_history_count_false_skips(const struct lock_history *history) {
    size_t count = 0;
    for (size_t i = 0; i < history->lock_count; i++) {
        const struct history_lock *skip = &history->locks[i];
        uint32_t unexplained = skip->skipped;
        for (size_t j = 0; j < history->lock_count && unexplained != 0; j++) {
            const struct history_lock *other = &history->locks[j];
            if (may_conflict(skip, other) && other->sent_ns <= skip->replied_ns &&
                history->txns[other->txn].end_answered_ns > skip->sent_ns)
                unexplained &= ~other->possible;
        }
        if (unexplained == 0 || count++ > 0) continue;
        printf("transaction %zu skipped the free rows %#x\n", skip->txn, unexplained);
    }
    return count;
}
