/* txn_fate.c - how a transaction has ended, by what its participants say.
 *
 * Nobody decides this: it follows from the votes that the ranges have on record. So the gateway,
 * and any range that has waited for too long, work it out by the same rules (two_phase.c) and get
 * the same result. */
#include "txn_coordinator.h"

/* A range has probed, and all have answered or failed to. If that settles it, it tells them.
 * Unless it has `asked_all`, the first part is its parent and the second is itself. */
enum txn_fate txn_round_resolve(const struct txn_round *round, bool asked_all, struct kv *kv,
                                struct env *env, struct txn_id commit_id) {
    struct coordinator range = {.commit_id = commit_id, .kv = kv, .env = env, .round = round};
    two_phase_take_over(&range, coordinator_read_votes(&range, round, asked_all));
    hlc_timestamp timestamp;
    enum txn_fate fate = coordinator_fate(&range, range.decided, &timestamp);
    coordinator_deinit(&range);
    return fate;
}

/* A gateway misses an answer. It probes all participants, again and again, until their records
 * settle it. OPEN: its patience has run out, or the node is stopping. */
enum txn_fate txn_keep_asking(struct txn *txn, struct txn_id commit_id,
                              const struct slice *participants, size_t count,
                              struct txn_patience *patience, hlc_timestamp *timestamp) {
    struct coordinator gateway = coordinator_of_gateway(txn, commit_id, patience);
    gateway.participants = participants;
    gateway.participant_count = count;
    enum txn_fate fate = coordinator_fate(&gateway, two_phase_keep_asking(&gateway), timestamp);
    coordinator_deinit(&gateway);
    return fate;
}
