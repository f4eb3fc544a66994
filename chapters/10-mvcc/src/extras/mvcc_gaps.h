/* mvcc_gaps.h - scans of many spans in one request.
 *
 * Such a request is an ordinary scan from the start of the first span to the end of the last, with
 * a list of the gaps between them. Pages, resume keys and range boundaries work as for one span.
 *
 *   start      gaps[0]    gaps[1]    gaps[2]    gaps[3]    end
 *     |== read ==|-- skip --|== read ==|-- skip --|== read ==|
 *
 * With `span_rows`, the leader may skip the rest of a span once it has returned that many of its
 * rows. Each page counts anew, so the reader can rely only on the first `span_rows` of each span.
 *
 * Invariants
 *  1. The boundaries are not empty, ascend strictly and come in pairs. A gap includes its start.
 *     With `span_rows`, a gap may be empty, to separate two adjacent spans.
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
/* Counts the rows that a page has of its current span. Zero-filled at the start of a page. */
struct mvcc_span_counter {
    size_t span;
    uint32_t rows;
};
/* Counts a returned row. True if it is the last one that `span_rows` asks for in its span. Then
 * *resume is the boundary at which the next span begins, or empty if there is none. */
bool mvcc_gaps_count_row(const Cairn__KvScan *scan, struct mvcc_span_counter *counter,
                         struct slice key, struct slice *resume);
/* Moves start and end out of gaps, and drops the gaps that are not between them. The scan reads the
 * same keys as before. False, with the scan unchanged, if it lies within one gap. */
bool mvcc_gaps_trim(Cairn__KvScan *scan);
/* The boundary at which a trimmed scan with gaps enters the first of them, in its direction. */
struct slice mvcc_gaps_first(const Cairn__KvScan *scan);
/* Span number `i` of a trimmed scan, from 0 to n_gaps / 2. */
struct span mvcc_gaps_span(const Cairn__KvScan *scan, size_t i);

#endif
