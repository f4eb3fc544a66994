/* txn_fence_lease.c - see the header. */
#include "txn_fence_lease.h"

#include "txn_internal.h"

void txn_manager_end_leases(struct txn_manager *manager) {
    uint64_t now_ns = env_now_ns(manager->options.env);
    for (struct txn *txn = manager->first; txn; txn = txn->next)
        txn->fence_index.leases_ended_ns = now_ns;
}

bool txn_fence_lease_holds(const struct txn *txn, const struct txn_fence_lease *lease) {
    return lease->began_ns > txn->fence_index.leases_ended_ns &&
           env_now_ns(txn->manager->options.env) - lease->began_ns < TXN_FENCE_LEASE_NS &&
           feature_enabled(txn->manager->features, FEATURE_LEVEL_10);
}
