/* timeout_core.h - changes a node's election timeout without breaking a promise.
 *
 * A leader's lease rests on its followers' promises not to vote, and each reply says how long its
 * promise lasts (raft_extension). So nodes need not agree on the timeout. Each only has to keep its
 * own word. Times in milliseconds count what is added to the base timeout.
 *
 * Invariants, after those of closed_core.h
 *  5. A node promises no more than it would observe after a crash.
 *  6. A node shortens its timeout only when all longer promises have expired.
 *
 * Pure. */
#ifndef CAIRN_TIMEOUT_CORE_H
#define CAIRN_TIMEOUT_CORE_H

#include "raft.h"

struct timeout_change {
    struct raft_extension current;
    uint32_t target_ms;
    uint64_t base_ns;         /* the timeout without any extension */
    uint64_t promises_end_ns; /* promises above current.promised_ms have expired by then */
};

/* Moves both fields of `current` to the target, each as soon as that is safe. `durable_ms` is a
 * timeout that the node would at least restart with. The caller stores current.timeout_ms, and
 * calls again until both have arrived. */
void timeout_change_advance(struct timeout_change *change, uint32_t durable_ms, uint64_t now_ns);

#endif
