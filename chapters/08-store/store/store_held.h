/* store_held.h - a view of the latches that undecided transactions keep. Loop only. */
#ifndef CAIRN_STORE_HELD_H
#define CAIRN_STORE_HELD_H

#include "latch.h"
#include "store.h"

/* True if the store leads and has nothing in flight, so that these latches match the engine. */
bool store_held_is_settled(const struct store *store);
/* NULL: the transaction keeps no latches here. Valid until the loop's next event. */
const struct latch_guard *store_held_guard(const struct store *store, struct txn_id txn);
/* Records a heartbeat of the transaction, if it keeps latches here. */
void store_held_touch(struct store *store, struct txn_id txn);
/* The time since its last heartbeat, or since it took its latches. 0 if it keeps none, or while its
 * decision is being replicated. */
uint64_t store_held_idle_ns(const struct store *store, struct txn_id txn);
/* After store_hold: the latches keep a memo, as with evaluation_hold, and take over its arena. */
void store_held_set_memo(struct store *store, struct txn_id txn, const void *memo,
                         struct arena arena);

/* What the undecided transactions in all stores of a node use. The stores only count. */
struct store_held_usage {
    uint64_t size_bytes; /* of latches and memos */
    size_t decisions;    /* commands under way that have called evaluation_count_decision */
};
/* Before the store leads. `usage` outlives it. */
void store_held_count_in(struct store *store, struct store_held_usage *usage);
/* declare, in a store that counts: the command is one of `decisions` until it is answered. */
void evaluation_count_decision(struct evaluation *evaluation);

#endif
