/* store_held.h - a view of the latches that undecided transactions keep. Loop only. */
#ifndef CAIRN_STORE_HELD_H
#define CAIRN_STORE_HELD_H

#include "latch.h"
#include "store.h"

/* True if the store leads and has nothing in flight, so that these latches match the engine. */
bool store_held_is_settled(const struct store *store);
/* Returns the transaction's latches, or NULL if it holds none here. Valid until the loop's next
 * event. */
const struct latch_guard *store_held_guard(const struct store *store, struct txn_id txn);
/* Records a heartbeat of the transaction, if it holds latches here. */
void store_held_touch(struct store *store, struct txn_id txn);
/* The time since the transaction's last heartbeat, or since it took its latches. 0 if it holds no
 * latches, or while its decision is being replicated. */
uint64_t store_held_idle_ns(const struct store *store, struct txn_id txn);
/* Whether `test` accepts the memo of a transaction that is prepared, or whose PREPARE is being
 * replicated. `is_decided`: its decision has arrived, but is not in the log yet. */
typedef bool (*store_held_test)(const void *memo, bool is_decided, const void *arg);
bool store_held_any(const struct store *store, store_held_test test, const void *arg);
/* Call it after store_hold. Attaches `memo` to the transaction's latches, as evaluation_hold does,
 * and takes ownership of `arena`, which holds the memo. */
void store_held_set_memo(struct store *store, struct txn_id txn, const void *memo,
                         struct arena arena);

/* The resources of the undecided transactions in all stores of a node. The stores update these
 * counts, but enforce no limit. */
struct store_held_usage {
    uint64_t size_bytes; /* of latches and memos */
    size_t decisions;    /* commands under way that have called evaluation_count_decision */
};
/* Makes the store keep its counts in `usage`, which must outlive the store. Call it before the
 * store leads. */
void store_held_count_in(struct store *store, struct store_held_usage *usage);
/* Counts the command in usage->decisions until it is answered. Call it from a command's `declare`,
 * and only after store_held_count_in. */
void evaluation_count_decision(struct evaluation *evaluation);

#endif
