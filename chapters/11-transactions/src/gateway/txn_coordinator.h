/* txn_coordinator.h - the coordinator of two_phase.h, and the translation of a round into votes. It
 * lives on the stack, for one call of a rule. */
#ifndef CAIRN_TXN_COORDINATOR_H
#define CAIRN_TXN_COORDINATOR_H

#include "two_phase.h"
#include "txn_internal.h"

struct coordinator {
    struct txn_id commit_id;
    struct kv *kv;
    struct env *env;
    const struct txn_round *round; /* its parts get DECIDE; NULL if it may send none */

    /* Only at a gateway: */
    struct txn *txn;
    struct txn_patience *patience;
    struct txn_round *prepares; /* owned; NULL once the node has stopped waiting for it */
    const struct slice *participants;
    size_t participant_count;

    /* What the actions leave for the caller of the rule: */
    struct vote *votes;     /* owned */
    struct outcome decided; /* what DECIDE has carried */
    bool is_stopping;
    bool is_forgotten; /* all have replied to the last round, but a record is gone */
};

struct coordinator coordinator_of_gateway(struct txn *txn, struct txn_id commit_id,
                                          struct txn_patience *patience);
/* Takes over a round of PREPAREs that has not started. Its parts are the participants. */
void coordinator_set_prepares(struct coordinator *gateway, struct txn_round *prepares);
void coordinator_deinit(struct coordinator *coordinator);

/* The votes are valid until the next call. Unless it has `asked_all`, the round's first part is the
 * asker's parent (txn_prepare.c). */
struct votes coordinator_read_votes(struct coordinator *coordinator, const struct txn_round *round,
                                    bool asked_all);
/* For the outcome of the votes that it has read last. *timestamp: of a commit, else 0. */
enum txn_fate coordinator_fate(const struct coordinator *coordinator, struct outcome outcome,
                               hlc_timestamp *timestamp);
/* The first part that has voted no, or NULL. */
const struct txn_round_part *txn_round_refusal(const struct txn_round *round);

#endif
