/* etcd_lessor.h - the leader's timers for all leases.
 *
 * A keep-alive renews the countdown when it is queued, and is answered from the stored lease when
 * its batch commits. Expirations enter at the head of the queue, between batches. So a keep-alive
 * either prevents the revocation or is evaluated after it and reports that the lease is gone.
 *
 * Loop only. */
#ifndef CAIRN_ETCD_LESSOR_H
#define CAIRN_ETCD_LESSOR_H

#include "etcd_model.h"

struct etcd_timed_lease;

/* The owner sets the first two fields and zeroes the rest. */
struct etcd_lessor {
    struct env *env;
    struct env_task *on_due;         /* posted when `due` gains a lease */
    struct etcd_timed_lease *leases; /* by id */
    struct etcd_timed_lease *due;    /* those that need a revocation or a checkpoint */
    int64_t next_to_load;            /* a lease's id; 0: no load is under way */
};

/* Loading all at once could hold the loop for long enough to cause another election. */
enum { ETCD_LEASES_PER_LOAD = 4096 };

/* Starts the countdowns of the next ETCD_LEASES_PER_LOAD stored leases. Call it after
 * etcd_lessor_clear, and again until next_to_load is 0; no request may be admitted or applied
 * meanwhile. Fails as the reads of etcd_view.h do. */
enum status etcd_lessor_load(struct etcd_lessor *lessor, struct etcd_view *view) MUST_CHECK;
void etcd_lessor_clear(struct etcd_lessor *lessor);

/* Call it for every request that is queued. Does the part of the request that needs a clock or
 * randomness. Returns ETCD_OK or ETCD_TOO_MANY_LEASES. */
enum etcd_error etcd_lessor_admit(struct etcd_lessor *lessor,
                                  struct etcd_request *request) MUST_CHECK;
/* Updates the leases' timers. Call it for every request that succeeded and was applied. */
void etcd_lessor_applied(struct etcd_lessor *lessor, const struct etcd_request *request);
/* The request for the first lease in `due`, which must not be empty. If the request is not applied,
 * the lease becomes due again. */
struct etcd_request etcd_lessor_take_due(struct etcd_lessor *lessor, struct arena *arena);

#endif
