/* txn_late_read.c - see txn_late_read.h. */
#include "txn_late_read.h"

#include "rpc.h"
#include "txn_internal.h"

static bool is_late(const struct txn *txn, unsigned flags, hlc_timestamp timestamp) {
    return txn->isolation == TXN_READ_COMMITTED && (flags & TXN_KEEP) && !(flags & TXN_LOOSE) &&
           timestamp != 0 && timestamp < txn->unchanged_timestamp;
}

/* Validates the probe's read set, and frees the probe. */
static enum status validate(const struct txn *txn, struct txn *probe, hlc_timestamp *timestamp,
                            struct error *error) {
    struct error cause;
    probe->read_timestamp = probe->unchanged_timestamp = *timestamp;
    enum status status = txn_catch_up(probe, txn->unchanged_timestamp, &cause);
    txn_free(probe);
    if (status == STATUS_OK) *timestamp = txn->unchanged_timestamp;
    if (status == STATUS_OK || status == STATUS_CONFLICT) return STATUS_OK;
    if (error != NULL) *error = cause;
    return status;
}

enum status txn_validate_late_keys(struct txn *txn, unsigned flags, const ProtobufCBinaryData *keys,
                                   size_t count, hlc_timestamp *timestamp, struct error *error) {
    if (!is_late(txn, flags, *timestamp)) return STATUS_OK;
    struct txn *probe = txn_begin_beside(txn);
    for (size_t i = 0; i < count; i++)
        read_set_add_key(&probe->reads, rpc_slice(keys[i]));
    return validate(txn, probe, timestamp, error);
}

enum status txn_validate_late_span(struct txn *txn, unsigned flags, struct slice start,
                                   struct slice end, hlc_timestamp *timestamp,
                                   struct error *error) {
    if (!is_late(txn, flags, *timestamp)) return STATUS_OK;
    struct txn *probe = txn_begin_beside(txn);
    read_set_add_range(&probe->reads, start, end);
    return validate(txn, probe, timestamp, error);
}
