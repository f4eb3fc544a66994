/* txn_filter.c - collects the spans of filtered scans, and adds them to commits and refreshes. */
#include "txn_filter.h"

#include <assert.h>

#include "mvcc_commands.h"
#include "rpc.h"
#include "txn_internal.h"
#include "txn_locks.h"
#include "txn_own.h"

/* The flags of txn.h, txn_locks.h and txn_filter.h share one word. Their sum equals their union
 * only if no two have a bit in common. */
#define ALL_FLAGS(op)                                                                              \
    (TXN_FOR_UPDATE op TXN_IMMEDIATE op TXN_KEEP op TXN_LOOSE op TXN_WAS_MISSING op TXN_MODE_MASK  \
         op TXN_RESERVE op TXN_EXISTENCE op TXN_TENTATIVE op TXN_WHILE_LOCKED op TXN_LOCK_MATCHES)
static_assert(ALL_FLAGS(+) == ALL_FLAGS(|), "two transaction flags overlap");
static_assert(ALL_FLAGS(|) == (1 << TXN_FILTER_SHIFT) - 1,
              "the listed flags must fill the bits below the filter's number");

/* Of one filter. Each span is sent with a copy of the program. */
enum { SPANS_MAX = 256, SENT_BYTES_MAX = 4 * TXN_FILTER_BYTES_MAX };

/* In the transaction's arena. */
struct txn_filter {
    struct slice program;
    struct span *spans;
    size_t span_count;
    /* For txn_queue_rescan: lock_log.requests after the first write and after queueing, or 0. */
    uint64_t written_at, queued_at;
};

static struct txn_filter *filter_of(const struct txn *txn, unsigned flags) {
    size_t number = flags >> TXN_FILTER_SHIFT;
    assert(number >= 1 && number <= txn->lock_log.filter_count);
    return &txn->lock_log.filters[number - 1];
}

bool txn_may_filter(const struct txn *txn) {
    return txn->isolation == TXN_SERIALIZABLE && txn->lock_log.filter_count < TXN_FILTERS_MAX;
}

unsigned txn_add_filter(struct txn *txn, struct slice program) {
    struct txn_lock_log *log = &txn->lock_log;
    assert(txn_may_filter(txn) && program.len <= TXN_FILTER_BYTES_MAX);
    ARENA_GROW(&txn->arena, log->filters, log->filter_count);
    log->filters[log->filter_count++] =
        (struct txn_filter){.program = arena_dup_slice(&txn->arena, program)};
    return (unsigned)log->filter_count << TXN_FILTER_SHIFT;
}

struct slice txn_filter_program(const struct txn *txn, unsigned flags) {
    return flags >> TXN_FILTER_SHIFT ? filter_of(txn, flags)->program : SLICE_EMPTY;
}

void txn_drop_filter(struct txn *txn, unsigned flags) {
    struct txn_filter *filter = filter_of(txn, flags);
    for (size_t i = 0; i < filter->span_count; i++)
        read_set_add_range(&txn->reads, filter->spans[i].start, filter->spans[i].end);
    *filter = (struct txn_filter){0};
}

/* The pages of a table's shards arrive interleaved, so a page may continue any of the spans. */
bool txn_keep_filtered(struct txn *txn, unsigned flags, struct span page) {
    if (txn_filter_program(txn, flags).len == 0) return false;
    struct txn_filter *filter = filter_of(txn, flags);
    for (size_t i = 0; i < filter->span_count; i++) {
        struct slice *end = &filter->spans[i].end;
        if (end->len == 0 || !slice_equal(*end, page.start)) continue;
        *end = arena_dup_slice(&txn->arena, page.end);
        return true;
    }
    size_t count = filter->span_count + 1;
    if (count > SPANS_MAX || count * filter->program.len > SENT_BYTES_MAX) return false;
    ARENA_GROW(&txn->arena, filter->spans, filter->span_count);
    filter->spans[filter->span_count++] = span_range(0, arena_dup_slice(&txn->arena, page.start),
                                                     arena_dup_slice(&txn->arena, page.end));
    return true;
}

bool txn_filters_meet(const struct txn *txn, struct slice prefix) {
    for (size_t f = 0; f < txn->lock_log.filter_count; f++) {
        const struct txn_filter *filter = &txn->lock_log.filters[f];
        for (size_t i = 0; i < filter->span_count; i++)
            if (txn_span_meets(filter->spans[i].start, filter->spans[i].end, false, prefix))
                return true;
    }
    return false;
}

void txn_split_filters(const struct txn *txn, struct txn_parts *parts) {
    for (size_t f = 0; f < txn->lock_log.filter_count; f++) {
        const struct txn_filter *filter = &txn->lock_log.filters[f];
        Cairn__TxnSpan span = CAIRN__TXN_SPAN__INIT;
        Cairn__TxnPredicate predicate = CAIRN__TXN_PREDICATE__INIT;
        predicate.span = &span;
        predicate.filter = rpc_bytes(filter->program);
        for (size_t i = 0; i < filter->span_count; i++) {
            span.start = rpc_bytes(filter->spans[i].start);
            span.end = rpc_bytes(filter->spans[i].end);
            txn_parts_add_predicate(parts, &predicate);
        }
    }
}

/* ---- scanning a filter's span again ---------------------------------------------------------- */

void txn_filter_note_write(struct txn *txn, struct slice key) {
    if (txn->lock_log.filter_count == 0) return;
    struct txn_filter *filter = &txn->lock_log.filters[txn->lock_log.filter_count - 1];
    for (size_t i = 0; i < filter->span_count && filter->written_at == 0; i++)
        if (span_contains(&filter->spans[i], key)) filter->written_at = txn->lock_log.requests;
}

void txn_filter_forget_since(struct txn *txn, uint64_t requests) {
    for (size_t f = 0; f < txn->lock_log.filter_count; f++) {
        struct txn_filter *filter = &txn->lock_log.filters[f];
        if (filter->written_at > requests) filter->written_at = 0;
        if (filter->queued_at > requests) filter->queued_at = 0;
    }
}

/* The lock is on the successor of the span's start, because the start itself may be a row's key. */
static enum status queue_at(struct txn *txn, struct slice start, struct error *error) {
    struct slice key = mvcc_resume_key(&txn->arena, false, start);
    TRY(txn_lock_key(txn, key, TXN_FOR_UPDATE, error));
    struct txn *present = txn_begin_beside(txn);
    struct buf ignored = BUF_INIT;
    enum status status = txn_peek(present, key, &ignored, error);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        status = txn_refresh(txn, present->read_timestamp, error);
    buf_deinit(&ignored);
    txn_free(present);
    return status;
}

enum status txn_queue_rescan(struct txn *txn, unsigned flags, struct span scan,
                             struct error *error) {
    if ((flags & (TXN_LOOSE | TXN_FOR_UPDATE)) || flags >> TXN_FILTER_SHIFT) return STATUS_OK;
    for (size_t f = 0; f < txn->lock_log.filter_count; f++) {
        struct txn_filter *filter = &txn->lock_log.filters[f];
        const struct span *first = filter->spans;
        if (filter->written_at == 0 || filter->queued_at != 0 ||
            span_compare_start(&scan, first) > 0 || span_compare_end(&scan, first) < 0)
            continue;
        TRY(txn_enter(txn, error));
        TRY(txn_leave(txn, queue_at(txn, first->start, error)));
        filter->queued_at = txn->lock_log.requests;
    }
    return STATUS_OK;
}
