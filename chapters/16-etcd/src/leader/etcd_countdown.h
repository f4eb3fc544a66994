/* etcd_countdown.h - when a lease expires, by the leader's monotonic clock. Pure.
 *
 * Renewals are not replicated, and the clocks of two nodes cannot be compared. A new leader
 * therefore restarts every countdown. So that frequent leader changes do not keep a long lease
 * alive forever, the time left is replicated as a checkpoint while nobody renews it.
 *
 * Invariant
 *  1. A lease may expire late, but never earlier than its TTL after the last renewal.
 *
 * (Gray and Cheriton, "Leases", SOSP 1989.) */
#ifndef CAIRN_ETCD_COUNTDOWN_H
#define CAIRN_ETCD_COUNTDOWN_H

#include "env.h"

#define ETCD_CHECKPOINT_INTERVAL_NS (60 * NS_PER_S)

struct etcd_countdown {
    int64_t ttl_s;
    uint64_t deadline_ns;
};

/* For a new lease or a new leader. checkpoint_s: the stored checkpoint, or 0 if there is none. */
struct etcd_countdown etcd_countdown_start(int64_t ttl_s, int64_t checkpoint_s, uint64_t now_ns);
/* The lease has its whole TTL again, counted from now. */
void etcd_countdown_renew(struct etcd_countdown *countdown, uint64_t now_ns);
/* True from the deadline on. */
bool etcd_countdown_expired(const struct etcd_countdown *countdown, uint64_t now_ns);
/* The whole seconds that a client can rely on; 0 once expired. */
int64_t etcd_countdown_remaining_s(const struct etcd_countdown *countdown, uint64_t now_ns);
/* The smallest checkpoint that keeps invariant 1. The lease must not have expired. */
int64_t etcd_countdown_checkpoint_s(const struct etcd_countdown *countdown, uint64_t now_ns);

#endif
