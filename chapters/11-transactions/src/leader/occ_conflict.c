/* occ_conflict.c - backward validation: compares a transaction's reads with recent writes. */
#include "occ.h"

/* Whether the history has a write that is newer than the snapshot and lies in one of the reads.
 * If so, *key is the key of such a write. The history is not in timestamp order. */
bool occ_find_conflict(struct write_history *history, const struct span *reads, size_t count,
                       hlc_timestamp snapshot, struct slice *key) {
    hlc_timestamp timestamp;
    while (write_history_next(history, key, &timestamp)) {
        if (timestamp <= snapshot) continue;
        for (size_t i = 0; i < count; i++)
            if (span_contains(&reads[i], *key)) return true;
    }
    return false;
}
