/* released.h - precedes the answers to part 4 that were begun with release 0.11 or earlier.
 *
 * The candidate's txn_fate.c defines this function, and their txn_prepare.c calls it. */
#include "txn_round.h"

enum txn_fate txn_round_fate(const struct txn_round *round, hlc_timestamp *timestamp,
                             const struct txn_round_part **refusal);
