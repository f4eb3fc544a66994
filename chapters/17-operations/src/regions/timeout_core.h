/* timeout_core.h - changes a node's election timeout without invalidating a leader's lease.
 *
 * A lease relies on each follower's promise not to vote for a certain time, which the follower
 * states in its replies (raft_extension). So nodes need not agree on the timeout; each only has to
 * wait as long as it has promised. Fields in milliseconds are extensions of the base timeout.
 *
 * Invariants, after those of closed_core.h
 *  5. A node promises a longer timeout only once that timeout is durable, so that the node keeps
 *     the promise after a crash.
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

/* Moves current.timeout_ms and current.promised_ms to target_ms, each as soon as that is safe.
 * `durable_ms` is the least extension with which the node would restart after a crash. The caller
 * stores current.timeout_ms, and calls again until both fields equal the target. */
void timeout_change_advance(struct timeout_change *change, uint32_t durable_ms, uint64_t now_ns);

#endif
