/* etcd_backlog.h - refuses the writes that a gateway could not finish before their deadlines.
 *
 * Under overload a queue grows until every write leaves it just before it expires. The leader then
 * applies them all, and no client sees a success. The queue may form at the gateway, on the link or
 * at the leader, so the gateway measures the whole path. The bytes that were finished while one
 * write was under way give the throughput, and the backlog divided by that is the next write's
 * latency (Little's law).
 *
 * Invariants
 *  1. Refusals begin only after a write has taken over a third of the new one's timeout. Until then
 *     the throughput may only reflect how little was asked for.
 *  2. A write is admitted while the backlog is below min_bytes, so the measurements never stop.
 *  3. A delay counts only if it repeats: each time is the shorter of the write's own and that of
 *     one that had ended before it was sent. A pause delays all writes in flight, but no later one.
 *
 * Pure. */
#ifndef CAIRN_ETCD_BACKLOG_H
#define CAIRN_ETCD_BACKLOG_H

#include <stdint.h>

/* The owner sets min_bytes and zeroes the rest. */
struct etcd_backlog {
    uint64_t min_bytes;
    uint64_t bytes;               /* of the admitted writes that have not ended */
    uint64_t finished_bytes;      /* of all that the leader has answered */
    uint64_t overloaded_until_ns; /* extended by each refusal */
    struct etcd_write_sample {
        uint64_t latency_ns;    /* since it was admitted */
        uint64_t round_trip_ns; /* since it was sent */
        double bytes_per_ns;
        uint64_t expires_ns;
    } last;                                           /* with the times of invariant 3 */
    uint64_t last_latency_ns;                         /* as measured, of an answer or a failure */
    uint64_t answer_latency_ns, answer_round_trip_ns; /* as measured, of the last answer */
};

struct etcd_backlog_entry {
    uint64_t size_bytes;
    uint64_t admitted_ns, sent_ns;
    uint64_t finished_bytes, finished_when_sent_bytes;  /* the backlog's, at those two times */
    uint64_t earlier_latency_ns, earlier_round_trip_ns; /* for invariant 3 */
};

/* Returns false if the write must be refused. An admitted write counts towards the backlog until
 * etcd_backlog_remove. */
bool etcd_backlog_admit(struct etcd_backlog *backlog, struct etcd_backlog_entry *write,
                        uint64_t size_bytes, uint64_t now_ns, uint64_t deadline_ns);
/* For a write that has had to wait: whether its reply would still come in time. */
bool etcd_backlog_has_time(const struct etcd_backlog *backlog, uint64_t now_ns,
                           uint64_t deadline_ns);
/* Updates the measurements when a write that was sent has been answered or has failed. */
void etcd_backlog_measure(struct etcd_backlog *backlog, const struct etcd_backlog_entry *write,
                          bool answered, uint64_t now_ns);
/* Removes the write from the backlog. Accepts a zero-filled entry. */
void etcd_backlog_remove(struct etcd_backlog *backlog, const struct etcd_backlog_entry *write);

#endif
