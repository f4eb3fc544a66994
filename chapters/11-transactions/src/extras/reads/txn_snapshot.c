/* txn_snapshot.c - see txn_snapshot.h. */
#include "txn_snapshot.h"

#include <assert.h>

#include "txn_internal.h"

void txn_snapshot_set_pinned(struct txn *txn, bool pinned) { txn->is_pinned = pinned; }

bool txn_snapshot_is_pinned(const struct txn *txn) { return txn->is_pinned; }

void txn_snapshot_record(struct txn *txn, struct slice start, struct slice end) {
    assert(txn->isolation != TXN_READ_COMMITTED);
    if (txn_owns(txn, start, NULL)) return;
    read_set_add_range(txn->isolation == TXN_SNAPSHOT ? &txn->seen : &txn->reads, start, end);
}

void txn_snapshot_renew(struct txn *txn) {
    if (txn->isolation == TXN_READ_COMMITTED && !txn->is_pinned) txn->read_timestamp = 0;
}

struct txn_snapshot txn_snapshot_push(struct txn *txn) {
    struct txn_snapshot outer = {txn->read_timestamp, txn->is_pinned};
    if (txn->isolation != TXN_READ_COMMITTED) return outer;
    txn_history_leave_snapshot(txn);
    txn->read_timestamp = 0;
    txn->is_pinned = false;
    return outer;
}

void txn_snapshot_pop(struct txn *txn, struct txn_snapshot outer) {
    if (txn->isolation != TXN_READ_COMMITTED) return;
    if (outer.timestamp != 0) txn->read_timestamp = outer.timestamp;
    txn->is_pinned = outer.pinned;
}

enum status txn_snapshot_advance(struct txn *txn, hlc_timestamp to, struct error *error) {
    if (to <= txn->read_timestamp) return STATUS_OK;
    if (txn->is_pinned && txn->read_timestamp != 0)
        return txn_die(txn, error, STATUS_CONFLICT,
                       "the statement needs a change that was committed after it began to read");
    txn->read_timestamp = to;
    return STATUS_OK;
}
