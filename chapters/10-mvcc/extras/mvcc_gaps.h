/* mvcc_gaps.h - scans of many spans in one request.
 *
 * Such a request is an ordinary scan from the start of the first span to the end of the last, with
 * a list of the gaps between them. Pages, resume keys and range boundaries work as for one span.
 *
 *   start      gaps[0]    gaps[1]    gaps[2]    gaps[3]    end
 *     |== read ==|-- skip --|== read ==|-- skip --|== read ==|
 *
 * Invariants
 *  1. The boundaries are not empty, ascend strictly and come in pairs. A gap includes its start.
 *  2. A key in a gap is not returned, and does not enter a read set.
 *
 * Pure. */
#ifndef CAIRN_MVCC_GAPS_H
#define CAIRN_MVCC_GAPS_H

#include "kv.pb-c.h"
#include "span.h"
#include "status.h"

enum { MVCC_MAX_GAPS = 1024 };

/* Validates a request's gaps. INVALID: invariant 1 does not hold, or the scan also has a program.
 * TOO_LARGE: there are more than MVCC_MAX_GAPS gaps, or a boundary is too long for a key. */
enum status mvcc_gaps_check(const Cairn__KvScan *scan, struct error *error) MUST_CHECK;
/* Is the key in a gap? Then *resume is the boundary at which the scan leaves that gap. */
bool mvcc_gaps_contain(const Cairn__KvScan *scan, struct slice key, struct slice *resume);
/* Moves start and end out of gaps, and drops the gaps that are not between them. The scan reads the
 * same keys as before. False, with the scan unchanged, if it lies within one gap. */
bool mvcc_gaps_trim(Cairn__KvScan *scan);
/* The boundary at which a trimmed scan with gaps enters the first of them, in its direction. */
struct slice mvcc_gaps_first(const Cairn__KvScan *scan);
/* Span number `i` of a trimmed scan, from 0 to n_gaps / 2. */
struct span mvcc_gaps_span(const Cairn__KvScan *scan, size_t i);

#endif
