/* replica_lag.h - detects an engine that does not keep up with the log, and bounds its backlog.
 *
 * A node with a slow engine logs and acknowledges entries in time, so Raft takes it for healthy.
 * But as a leader it could answer nothing that needs those entries applied. It is therefore judged
 * by the age of what it has not applied, however busy its engine is.
 *
 * Invariants
 *  1. Payloads that wait to be applied take no memory beyond the cache: they are read again.
 *  2. Heartbeats and votes are always answered. A group refuses new entries only while committed
 *     ones wait to be applied, so the refusal ends by itself. */
#ifndef CAIRN_REPLICA_LAG_H
#define CAIRN_REPLICA_LAG_H

#include "env.h"
#include "raft.h"

struct replica;
struct replica_set;

struct apply_lag {
    unsigned checks;       /* consecutive checks that found the same entries still unapplied */
    unsigned checks_to_go; /* until the node no longer counts as lagging */
    bool refuses;          /* the backlog is at its limit */
    uint64_t slice_end_ns; /* of this turn's applying; 0: it has not begun */
    struct env_timer next_slice;
    struct env_turn_hook hook;
};

void replica_lag_init(struct replica_set *set);
void replica_lag_deinit(struct replica_set *set);
/* Measures the backlog of unapplied entries. Call it once a second. */
void replica_lag_check(struct replica_set *set);
/* Whether a committed entry has waited five seconds to be applied, now or in the last ten
 * seconds. */
bool replica_set_lags(const struct replica_set *set);
/* Whether a committed entry has waited a second to be applied, which may be the start of a lag. */
bool replica_set_may_lag(const struct replica_set *set);
/* Whether the caller must drop this message, because its entries would add to a full backlog. */
bool replica_lag_refuses(const struct replica *replica, const struct raft_message *message);
/* Whether committed entries wait to be applied and this turn has time left for that. If the time is
 * used up, schedules another turn at once. */
bool replica_lag_may_apply(struct replica_set *set);

#endif
