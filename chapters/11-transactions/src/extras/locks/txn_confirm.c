/* txn_confirm.c - makes tentative row locks firm (txn_locks.h). It sends no request: the leader
 * holds them already, and only the gateway's log says that they may be released. */
#include <stdlib.h>

#include "txn_internal.h"

static int locate_in_span(const void *key, const void *span) {
    return span_overlaps(key, span) ? 0 : span_compare_start(key, span);
}

void txn_confirm_tentative(struct txn *txn, struct txn_lock_mark mark, struct read_set *rows) {
    if (rows->count == 0) return;
    read_set_compact(rows);
    for (size_t i = mark.entries; i < txn->lock_log.count; i++) {
        struct txn_log_entry *entry = &txn->lock_log.entries[i];
        /* The entry of a written row stays as it is, because the release reports it to filters. */
        if (!entry->tentative || txn_has_written_since(txn, entry->span.start, 0)) continue;
        if (bsearch(&entry->span, rows->spans, rows->count, sizeof(*rows->spans), locate_in_span))
            entry->tentative = false;
    }
}
