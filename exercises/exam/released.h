/* released.h - precedes the answers to part 4 that were begun with release 0.11 or earlier. */
#include "leader_batch.h"
#include "txn_round.h"

/* The candidate's txn_fate.c defines this function, and their txn_prepare.c calls it. */
enum txn_fate txn_round_fate(const struct txn_round *round, hlc_timestamp *timestamp,
                             const struct txn_round_part **refusal);

/* Their leader_commit.c may call this shortcut for batches. Latching every key is always right. */
static inline void
leader_latch_by_batch(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                      void (*latch_keys)(struct evaluation *, const Cairn__TxnCommit *)) {
    latch_keys(evaluation, part);
}
