/* election_timeout.h - applies the cluster's election timeout to this node (timeout_core.h), and
 * keeps it in the log for the next start. On the loop; nothing suspends. */
#ifndef CAIRN_ELECTION_TIMEOUT_H
#define CAIRN_ELECTION_TIMEOUT_H

#include "replica.h"
#include "timeout_core.h"

/* Embedded in its owner, which sets the first four fields and zeroes the rest. */
struct election_timeout {
    struct env *env;
    struct log_store *log;
    struct replica_set *replicas;
    uint32_t min_ms; /* overrides a lower setting; 0: no such limit */

    struct timeout_change change;
    uint64_t durable_from; /* the stored timeout is durable when the log is synced this far */
    struct env_timer timer;
    struct counter *gauge;
};

/* Applies the timeout stored in the log. Call it before any group receives a message. `base_ns` is
 * the replica set's timeout without any extension; 0 means Raft's default. */
void election_timeout_start(struct election_timeout *timeout, uint64_t base_ns,
                            struct metrics *metrics);
/* Begins to change the timeout to `setting_ms`. */
void election_timeout_set(struct election_timeout *timeout, uint32_t setting_ms);
/* Stops the timer of a change in progress. Accepts a zero-filled struct. */
void election_timeout_stop(struct election_timeout *timeout);

#endif
