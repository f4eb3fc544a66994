/* txn_fate.c - how a transaction has ended, by what its participants say.
 *
 * Nobody decides this: it follows from the votes that the ranges have on record. So the gateway,
 * and any range that has waited for too long, work it out with the same function and get the same
 * result. */
#include "txn_internal.h"

/* *timestamp: of the commit if it is COMMITTED, 0 if it is ABORTED. */
enum txn_fate txn_round_fate(const struct txn_round *round, hlc_timestamp *timestamp,
                             const struct txn_round_part **refusal) {
    enum txn_fate fate = TXN_FATE_COMMITTED;
    *timestamp = 0;
    for (size_t i = 0; i < round->count; i++) {
        const struct txn_round_part *part = &round->parts[i];
        if (part->status != STATUS_OK) {
            fate = TXN_FATE_OPEN;
        } else if (part->outcome == CAIRN__TXN_OUTCOME__TXN_FORGOTTEN) {
            if (fate == TXN_FATE_COMMITTED) fate = TXN_FATE_FORGOTTEN;
        } else if (part->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED) {
            *timestamp = part->timestamp;
            return TXN_FATE_COMMITTED;
        } else if (part->outcome != CAIRN__TXN_OUTCOME__TXN_PREPARED) {
            if (refusal != NULL) *refusal = part;
            *timestamp = 0;
            return TXN_FATE_ABORTED;
        } else if (part->timestamp > *timestamp) {
            *timestamp = part->timestamp;
        }
    }
    return fate;
}

/* txn_round_fate for a range that may have probed only its parent and itself. Two that are prepared
 * say nothing about the rest. */
static enum txn_fate fate_of_probes(const struct txn_round *round, bool asked_all,
                                    hlc_timestamp *timestamp) {
    enum txn_fate fate = txn_round_fate(round, timestamp, NULL);
    if (fate != TXN_FATE_COMMITTED || asked_all) return fate;
    return round->parts[0].outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED ? TXN_FATE_OPEN : fate;
}

/* A range has probed, and all have answered or failed to. If that settles it, it tells them.
 * Unless it has `asked_all`, the first part is its parent and the second is itself. */
enum txn_fate txn_round_resolve(const struct txn_round *round, bool asked_all, struct kv *kv,
                                struct env *env, struct txn_id commit_id) {
    hlc_timestamp timestamp;
    enum txn_fate fate = fate_of_probes(round, asked_all, &timestamp);
    if (fate == TXN_FATE_COMMITTED || fate == TXN_FATE_ABORTED)
        txn_round_decide(round, kv, env, commit_id, timestamp);
    return fate;
}

/* A gateway misses an answer. It probes all participants, again and again, until their records
 * settle it. OPEN: its patience has run out, or the node is stopping. */
enum txn_fate txn_keep_asking(struct txn *txn, struct txn_id commit_id,
                              const struct slice *participants, size_t count,
                              struct txn_patience *patience, hlc_timestamp *timestamp) {
    enum txn_fate fate;
    do {
        struct txn_round *round = txn_ask(txn, commit_id, participants, count, patience);
        if (!round) return TXN_FATE_OPEN;
        fate = txn_round_fate(round, timestamp, NULL);
        txn_round_free(round);
    } while (fate == TXN_FATE_OPEN && txn_pause(txn, patience));
    return fate;
}
