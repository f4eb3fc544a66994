/* leader_draw.h - counts out values that a row has reserved, from the leader's memory.
 *
 *   TXN_DRAW  TxnDraw -> TxnDrawReply   take `count` values of the newest version's window
 *
 * A version of a row may reserve a window of values, as that of a sequence does. Its writer locks
 * the row, and announces the window's size before it commits. The leader then counts the window
 * down without writing to the log. It knows nothing of the values themselves.
 *
 * Invariants
 *  1. A window is counted by at most one leadership: the one that heard its announcement while the
 *     previous version was the newest. To any other leadership it is used up.
 *  2. A draw takes all of its values or none. One that takes none closes the window for good, so
 *     the caller may write a version that continues from what was left.
 *
 * Forgetting a counter is always safe: it skips the rest of the window. Loop only. */
#ifndef CAIRN_LEADER_DRAW_H
#define CAIRN_LEADER_DRAW_H

#include "store.h"

/* The counters of one range. Embedded in its owner, who keeps it as long as the store. */
struct leader_draws {
    struct command command;
    struct draw_counter *counters; /* by key */
    uint64_t term;                 /* of the leadership to which they belong */
};

void leader_draws_register(struct leader_draws *draws, struct store *store);
/* Frees all counters. Call it at the end, and whenever the range gains keys, because another range
 * may have counted for them. */
void leader_draws_forget(struct leader_draws *draws);

#endif
