/* timeout_core.c - the order in which a timeout and its promise change. */
#include "timeout_core.h"

#include "env.h"

/* Invariants 5 and 6. */
void timeout_change_advance(struct timeout_change *change, uint32_t durable_ms, uint64_t now_ns) {
    struct raft_extension *current = &change->current;
    uint32_t target_ms = change->target_ms;
    if (target_ms < current->promised_ms) {
        change->promises_end_ns = now_ns + change->base_ns + current->timeout_ms * NS_PER_MS;
        current->promised_ms = target_ms;
    }
    if (target_ms > current->timeout_ms || now_ns >= change->promises_end_ns)
        current->timeout_ms = target_ms;
    if (durable_ms >= target_ms) current->promised_ms = target_ms;
}
