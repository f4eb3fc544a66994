/* txn_late_read.h - validates late reads. For the gateway only.
 *
 * At READ COMMITTED, a statement keeps its snapshot when it locks a newer version of a row. A read
 * with TXN_KEEP that follows is *late*: its timestamp is below `unchanged_timestamp`. The commit
 * validates everything from one timestamp on, so txn_reconcile would lower that one, and the locked
 * version itself would then count as a change. Validating the late read first avoids this. */
#ifndef CAIRN_TXN_LATE_READ_H
#define CAIRN_TXN_LATE_READ_H

#include "kv.pb-c.h"
#include "txn.h"

/* Call these before txn_reconcile, for keys or for [start, end) read as of *timestamp. If the read
 * is late and nothing in it has changed up to `unchanged_timestamp`, they raise *timestamp to that.
 * A change is no error: it is left for the commit to find. May suspend, and fail like a read. */
enum status txn_validate_late_keys(struct txn *txn, unsigned flags, const ProtobufCBinaryData *keys,
                                   size_t count, hlc_timestamp *timestamp,
                                   struct error *error) MUST_CHECK;
enum status txn_validate_late_span(struct txn *txn, unsigned flags, struct slice start,
                                   struct slice end, hlc_timestamp *timestamp,
                                   struct error *error) MUST_CHECK;

#endif
