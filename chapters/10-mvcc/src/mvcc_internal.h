/* mvcc_internal.h - the stored form of versions. For the sources of this chapter only. */
#ifndef CAIRN_MVCC_INTERNAL_H
#define CAIRN_MVCC_INTERNAL_H

#include "mvcc.h"

/* First byte of a stored value. On disk: never renumbered. */
enum mvcc_kind { MVCC_TOMBSTONE = 0, MVCC_VALUE = 1 };

/* Takes an engine key apart without copying; *prefix is what all versions of the key share. */
bool mvcc_split(struct slice encoded, struct slice *prefix, hlc_timestamp *timestamp) MUST_CHECK;

/* A *bound* is an engine key between the versions of two user keys. A key's prefix is the bound
 * before it. These append the bound after a key, and the one for the end of a span (empty:
 * none). */
void mvcc_bound_after(struct buf *out, struct slice prefix);
void mvcc_encode_end(struct buf *out, struct slice end);

/* Of the current row. */
struct slice mvcc_scan_prefix(const struct mvcc_scan *scan);
/* As mvcc_scan_seek. */
void mvcc_scan_seek_bound(struct mvcc_scan *scan, struct slice bound);
/* As mvcc_scan_step. *passed_newer: the new row, or a key between it and the previous one, has a
 * version above the scan's timestamp. */
bool mvcc_scan_step_noting_newer(struct mvcc_scan *scan, bool *passed_newer);

#endif
