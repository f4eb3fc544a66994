/* lock_history.h - what SQL clients have seen of their row locks, and what that must show.
 *
 * All times are those of the clients. A transaction certainly holds a lock from its statement's
 * reply until it sends COMMIT. It may hold one from the sending of the statement until its end is
 * answered. */
#ifndef CAIRN_LOCK_HISTORY_H
#define CAIRN_LOCK_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#include "lock_mode.h"

struct history_txn {
    uint64_t commit_sent_ns, end_answered_ns;
    bool is_committed;
};

/* One statement. Sets of rows have a bit for each ID. */
struct history_lock {
    size_t txn; /* an index into `txns` */
    enum lock_mode mode;
    uint32_t possible, held, skipped;
    uint64_t sent_ns, replied_ns;
};

/* One query with SKIP LOCKED for the batch of a round. If it finds none, it inserts one. */
struct history_search {
    size_t txn;
    uint64_t round;
    bool found_none;
    uint64_t sent_ns, replied_ns;
};

struct lock_history {
    struct history_txn *txns;
    struct history_lock *locks;
    struct history_search *searches;
    size_t txn_count, txn_capacity, lock_count, lock_capacity, search_count, search_capacity;
};

void lock_history_deinit(struct lock_history *history);

/* Each returns the number of violations, and prints the first. */

/* Two committed transactions have held conflicting locks on a row at the same time. */
size_t lock_history_count_overlaps(const struct lock_history *history);
/* Two committed transactions have each missed the batch that the other inserted, and neither can
 * have skipped it. That is a cycle in the serialization graph. */
size_t lock_history_count_cycles(const struct lock_history *history);
/* A row was skipped, although every transaction that may have locked it had ended. */
size_t lock_history_count_false_skips(const struct lock_history *history);

#endif
