/* mvcc_gaps.c - a key lies in a gap if an odd number of boundaries are at or below it. */
#include "mvcc_gaps.h"

#include "mvcc.h"
#include "rpc.h"

enum status mvcc_gaps_check(const Cairn__KvScan *scan, struct error *error) {
    if (scan->n_gaps / 2 > MVCC_MAX_GAPS)
        return error_set(error, STATUS_TOO_LARGE, "a scan may have at most %d gaps", MVCC_MAX_GAPS);
    if (scan->n_gaps > 0 && scan->program.len > 0)
        return error_set(error, STATUS_INVALID, "a scan with a program may not have gaps");
    struct slice previous = SLICE_EMPTY;
    for (size_t i = 0; i < scan->n_gaps; i++) {
        struct slice boundary = rpc_slice(scan->gaps[i]);
        if (boundary.len > MVCC_MAX_KEY_BYTES + 1)
            return error_set(error, STATUS_TOO_LARGE, "the bound of a scan is over the limit of %d",
                             MVCC_MAX_KEY_BYTES);
        int order = slice_compare(previous, boundary);
        bool may_be_empty = scan->span_rows > 0 && i % 2 != 0;
        if (scan->n_gaps % 2 != 0 || order > 0 || (order == 0 && !may_be_empty))
            return error_set(error, STATUS_INVALID, "gaps must be pairs of ascending keys");
        previous = boundary;
    }
    return STATUS_OK;
}

static size_t boundaries_below(const Cairn__KvScan *scan, struct slice key, bool or_equal) {
    size_t low = 0, high = scan->n_gaps;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = slice_compare(rpc_slice(scan->gaps[middle]), key);
        if (order < 0 || (or_equal && order == 0))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool mvcc_gaps_contain(const Cairn__KvScan *scan, struct slice key, struct slice *resume) {
    size_t passed = boundaries_below(scan, key, true);
    if (passed % 2 == 0) return false;
    *resume = rpc_slice(scan->gaps[scan->reverse ? passed - 1 : passed]);
    return true;
}

bool mvcc_gaps_count_row(const Cairn__KvScan *scan, struct mvcc_span_counter *counter,
                         struct slice key, struct slice *resume) {
    if (scan->span_rows == 0) return false;
    size_t passed = boundaries_below(scan, key, true);
    if (passed / 2 != counter->span) *counter = (struct mvcc_span_counter){.span = passed / 2};
    if (++counter->rows < scan->span_rows) return false;
    bool is_last = passed == (scan->reverse ? 0 : scan->n_gaps);
    *resume =
        is_last ? SLICE_EMPTY : rpc_slice(scan->gaps[scan->reverse ? passed - 2 : passed + 1]);
    return true;
}

bool mvcc_gaps_trim(Cairn__KvScan *scan) {
    if (scan->n_gaps == 0) return true;
    size_t first = boundaries_below(scan, rpc_slice(scan->start), true);
    size_t end =
        scan->end.len > 0 ? boundaries_below(scan, rpc_slice(scan->end), false) : scan->n_gaps;
    if (first + first % 2 > end - end % 2) return false;
    if (first % 2 != 0) scan->start = scan->gaps[first++];
    if (end % 2 != 0) scan->end = scan->gaps[--end];
    scan->gaps += first;
    scan->n_gaps = end - first;
    return true;
}

struct slice mvcc_gaps_first(const Cairn__KvScan *scan) {
    return rpc_slice(scan->gaps[scan->reverse ? scan->n_gaps - 1 : 0]);
}

struct span mvcc_gaps_span(const Cairn__KvScan *scan, size_t i) {
    return span_range(STORE_SPACE_DATA, rpc_slice(i == 0 ? scan->start : scan->gaps[2 * i - 1]),
                      rpc_slice(2 * i == scan->n_gaps ? scan->end : scan->gaps[2 * i]));
}
