/* txn_scan.c - cursors: pages from the leader, merged with this transaction's own writes.
 *
 * A page from the leader covers a piece of the range: up to the resume key, or to the end. Own
 * writes are merged within that piece only, so that order is kept page by page. The cursor reads
 * a page itself unless read-ahead (txn_ahead.h) provides it.
 *
 * A reader that wants few rows has small pages. If own deletions hide them, the cursor asks for
 * larger ones, and cuts the piece after the first visible row: the rest must cause no conflict. */
#include <assert.h>

#include "leader_commands.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "mvcc_gaps.h"
#include "rpc.h"
#include "txn_ahead.h"
#include "txn_internal.h"
#include "txn_lease_reads.h"
#include "txn_prefetch.h"

enum { DEFAULT_PAGE_ROWS = 256, PAGE_BYTES = 1024 * 1024, SMALL_PAGE_BYTES = 32 * 1024 };

struct txn_cursor {
    struct txn *txn;
    bool reverse;
    unsigned flags;
    uint64_t remaining; /* rows that may still be returned; UINT64_MAX: no limit */
    uint32_t page_rows;
    uint32_t hidden_rows; /* by own deletions since the last row returned, at most a full page */
    struct buf program;
    uint64_t upto; /* own writes numbered above are not seen */
    void (*on_progress)(void *arg);
    void *progress_arg;

    Cairn__KvScan base; /* what all requests share: the direction and the gaps */
    struct arena gap_arena;

    /* What is not yet asked of the leader. */
    struct buf start, end; /* end empty: no bound */
    bool exhausted;        /* nothing is left to ask */

    /* The range to ask next: a key in it, and where it ends before the scan does. */
    struct buf range_key, border;
    bool has_border;
    struct txn_ahead ahead;
    struct txn_lease_reads *lease_reads; /* or NULL */

    /* The current piece of the range: the leader's rows in it, and where it ends. */
    struct budget memory; /* of the arena */
    struct arena arena;
    Cairn__KvScanReply *page; /* in the arena, or held by `ahead`; NULL: none */
    size_t page_next;
    struct buf piece_start, piece_end;
    struct write_iterator own;
    bool own_is_positioned;

    struct txn_row *rows; /* what was returned last */
    size_t row_capacity;
};

bool txn_has_written(const struct txn *txn, struct slice start, struct slice end) {
    struct write_iterator own = write_set_seek(&txn->writes, start, false, UINT64_MAX);
    return write_iterator_valid(&own) &&
           (end.len == 0 || slice_compare(write_iterator_key(&own), end) < 0);
}

static void init_base(struct txn_cursor *cursor, const struct txn_scan *scan) {
    Cairn__KvScan *base = &cursor->base;
    cairn__kv_scan__init(base);
    base->reverse = scan->reverse;
    arena_init(&cursor->gap_arena, 0);
    if (scan->gap_count == 0) return;
    base->n_gaps = 2 * scan->gap_count;
    base->gaps = ARENA_ARRAY(&cursor->gap_arena, ProtobufCBinaryData, base->n_gaps);
    for (size_t i = 0; i < base->n_gaps; i++)
        base->gaps[i] = rpc_bytes(arena_dup_slice(&cursor->gap_arena, scan->gaps[i]));
}

struct txn_cursor *txn_scan_open(struct txn *txn, const struct txn_scan *scan) {
    struct txn_cursor *cursor = MEM_NEW(struct txn_cursor);
    cursor->txn = txn;
    cursor->ahead = (struct txn_ahead){
        .txn = txn, .to_end = scan->to_end, .span_by_span = scan->program.len > 0};
    cursor->reverse = scan->reverse;
    cursor->flags = scan->flags;
    cursor->remaining = scan->limit != 0 ? scan->limit : UINT64_MAX;
    cursor->page_rows = scan->page_rows != 0 ? scan->page_rows : DEFAULT_PAGE_ROWS;
    if (cursor->page_rows > MVCC_MAX_PAGE_ROWS) cursor->page_rows = MVCC_MAX_PAGE_ROWS;
    cursor->upto = scan->savepoint != NULL ? *scan->savepoint : write_set_mark(&txn->writes);
    buf_append_slice(&cursor->start, scan->start);
    buf_append_slice(&cursor->end, scan->end);
    buf_append_slice(&cursor->program, scan->program);
    cursor->exhausted = scan->end.len > 0 && slice_compare(scan->start, scan->end) >= 0;
    budget_init(&cursor->memory, "page", 0, &txn->manager->replies);
    cursor->memory.reserved_bytes = UINT64_MAX; /* a reply that was admitted must be unpacked */
    arena_init_from(&cursor->arena, &cursor->memory);
    init_base(cursor, scan);
    cursor->on_progress = scan->on_progress;
    cursor->progress_arg = scan->progress_arg;
    cursor->lease_reads = txn_lease_reads_start(txn, scan);
    txn->cursors++;
    return cursor;
}

void txn_scan_grow(struct txn_cursor *cursor, uint32_t page_rows) {
    assert(page_rows <= MVCC_MAX_PAGE_ROWS);
    if (page_rows <= cursor->page_rows) return;
    cursor->page_rows = page_rows;
    /* The reader still expects to stop soon, so do not begin to read ahead. */
    if (cursor->ahead.first || cursor->ahead.taken) return;
    cursor->ahead.window = 0;
    buf_clear(&cursor->ahead.middle);
}

void txn_scan_lock_at_most(struct txn_cursor *cursor, uint32_t page_rows) {
    assert(page_rows > 0 && page_rows <= MVCC_MAX_PAGE_ROWS);
    cursor->page_rows = page_rows;
}

void txn_scan_limit_spans(struct txn_cursor *cursor, uint32_t rows) {
    assert(cursor->flags == TXN_LOOSE && !cursor->page);
    cursor->base.span_rows = rows;
}

void txn_scan_set_program(struct txn_cursor *cursor, struct slice program) {
    buf_clear(&cursor->program);
    buf_append_slice(&cursor->program, program);
}

bool txn_scan_push_down(struct txn_cursor *cursor, struct slice program) {
    if (cursor->exhausted) return false;
    assert(!cursor->page || cursor->page_next == cursor->page->n_rows);
    cursor->page = NULL;
    txn_ahead_drop(&cursor->ahead);
    cursor->ahead.span_by_span = true;
    txn_scan_set_program(cursor, program);
    return true;
}

void txn_scan_close(struct txn_cursor *cursor) {
    if (cursor == NULL) return;
    assert(cursor->txn->cursors > 0);
    cursor->txn->cursors--;
    txn_ahead_drop(&cursor->ahead);
    txn_lease_reads_free(cursor->lease_reads);
    buf_deinit(&cursor->start);
    buf_deinit(&cursor->end);
    buf_deinit(&cursor->program);
    buf_deinit(&cursor->range_key);
    buf_deinit(&cursor->border);
    buf_deinit(&cursor->piece_start);
    buf_deinit(&cursor->piece_end);
    arena_deinit(&cursor->arena);
    budget_deinit(&cursor->memory);
    arena_deinit(&cursor->gap_arena);
    mem_free(cursor->rows);
    mem_free(cursor);
}

/* ---- the next piece ------------------------------------------------------------------------- */

static void set(struct buf *buf, struct slice slice) {
    buf_clear(buf);
    buf_append_slice(buf, slice);
}

/* Idle cursors may hold the memory for replies for long. Scans then go on without read-ahead, and
 * with pages that are too small to be refused. */
static bool is_memory_short(const struct txn_cursor *cursor) {
    const struct budget *replies = &cursor->txn->manager->replies;
    return budget_exceeded(replies, replies->limit_bytes / 2) != NULL;
}

static uint32_t rows_wanted(const struct txn_cursor *cursor) {
    return cursor->remaining < cursor->page_rows ? (uint32_t)cursor->remaining : cursor->page_rows;
}

/* Never for a locking scan, which would lock rows that nobody wants. */
static bool enlarges_page(const struct txn_cursor *cursor) {
    return cursor->hidden_rows > rows_wanted(cursor) && !(cursor->flags & TXN_FOR_UPDATE);
}

/* The request for all that is left, regardless of borders and fences. */
static Cairn__KvScan rest_of(const struct txn_cursor *cursor) {
    Cairn__KvScan scan = cursor->base;
    scan.read_timestamp = txn_moment_of(cursor->txn, buf_slice(&cursor->start));
    scan.start = rpc_bytes(buf_slice(&cursor->start));
    scan.end = rpc_bytes(buf_slice(&cursor->end));
    scan.limit_rows = enlarges_page(cursor) ? cursor->hidden_rows : rows_wanted(cursor);
    scan.limit_bytes = PAGE_BYTES;
    scan.program = rpc_bytes(buf_slice(&cursor->program));
    mvcc_gaps_trim(&scan);
    return scan;
}

static void find_range(struct txn_cursor *cursor) {
    struct kv *kv = cursor->txn->manager->options.kv;
    Cairn__KvScan rest = rest_of(cursor);
    struct slice start = rpc_slice(rest.start), end = rpc_slice(rest.end);
    if (cursor->reverse) {
        struct kv_range range = kv_locate(kv, end, true);
        cursor->has_border = slice_compare(range.start, start) > 0;
        set(&cursor->border, range.start);
        set(&cursor->range_key, range.start);
    } else {
        struct kv_range range = kv_locate(kv, start, false);
        cursor->has_border =
            range.end.len > 0 && (end.len == 0 || slice_compare(range.end, end) < 0);
        set(&cursor->border, range.end);
        set(&cursor->range_key, start);
    }
    if (!cursor->ahead.span_by_span || rest.n_gaps == 0) return;
    struct slice gap = mvcc_gaps_first(&rest);
    if (cursor->has_border && (slice_compare(gap, buf_slice(&cursor->border)) < 0) == rest.reverse)
        return;
    cursor->has_border = true;
    set(&cursor->border, gap);
}

static enum status call_scan(struct txn_cursor *cursor, bool is_small, Cairn__KvScanReply **reply,
                             struct error *error) {
    struct txn *txn = cursor->txn;
    const ProtobufCMessageDescriptor *type = &cairn__kv_scan_reply__descriptor;
    Cairn__KvScan scan = rest_of(cursor);
    if (is_small) scan.limit_bytes = SMALL_PAGE_BYTES;
    struct slice key = buf_slice(&cursor->range_key), border = buf_slice(&cursor->border);
    if (cursor->has_border) *(cursor->reverse ? &scan.start : &scan.end) = rpc_bytes(border);
    mvcc_gaps_trim(&scan);
    scan.fences =
        txn_fences_of_span(txn, rpc_slice(scan.start), rpc_slice(scan.end), &scan.n_fences);
    ProtobufCMessage *message = NULL;
    if ((cursor->flags & TXN_FOR_UPDATE) == 0) {
        TRY(txn_call(txn, MVCC_SCAN, key, &scan.base, type, &cursor->arena, &message, error));
    } else {
        Cairn__TxnId id;
        txn_fill_id(&id, txn->id);
        Cairn__TxnLockScan request = CAIRN__TXN_LOCK_SCAN__INIT;
        request.options = txn_lock_options(txn, cursor->flags);
        request.id = &id;
        request.scan = &scan;
        txn_note_locked(txn, key);
        enum status status =
            txn_call(txn, TXN_LOCK_SCAN, key, &request.base, type, &cursor->arena, &message, error);
        if (status == STATUS_DEADLOCK) return txn_die(txn, error, status, "deadlock detected");
        if (status != STATUS_OK) return status;
        txn_claim_page(txn, cursor->flags, (Cairn__KvScanReply *)message);
    }
    *reply = (Cairn__KvScanReply *)message;
    return STATUS_OK;
}

static void end_piece_at(struct txn_cursor *cursor, struct slice resume) {
    set(cursor->reverse ? &cursor->piece_start : &cursor->piece_end, resume);
    set(cursor->reverse ? &cursor->end : &cursor->start, resume);
    cursor->exhausted = false;
}

static struct slice resume_key_of(const struct txn_cursor *cursor,
                                  const Cairn__KvScanReply *reply) {
    return reply->more ? rpc_slice(reply->resume_key) : buf_slice(&cursor->border);
}

/* The piece that the reply covers becomes the current one, the rest is what remains to be asked. */
static void divide(struct txn_cursor *cursor, const Cairn__KvScanReply *reply) {
    set(&cursor->piece_start, buf_slice(&cursor->start));
    set(&cursor->piece_end, buf_slice(&cursor->end));
    cursor->exhausted = !reply->more && !cursor->has_border;
    if (!cursor->exhausted) end_piece_at(cursor, resume_key_of(cursor, reply));
}

static enum status ask_range(struct txn_cursor *cursor, Cairn__KvScanReply **reply,
                             struct error *error) {
    txn_ahead_drop(&cursor->ahead);
    for (unsigned times = 0;;) {
        find_range(cursor);
        bool is_small = is_memory_short(cursor);
        enum status status = call_scan(cursor, is_small, reply, error);
        if (status == STATUS_TOO_LARGE && !is_small && cursor->program.len == 0)
            status = call_scan(cursor, true, reply, error);
        if (status == STATUS_OK) txn_ahead_open(&cursor->ahead, *reply);
        if (status != STATUS_WRONG_RANGE) return status;
        TRY(txn_follow_borders(cursor->txn, &times, error));
    }
}

/* Locks must not be taken on a guess, and fences must be known to hold. */
static enum status take_ahead(struct txn_cursor *cursor, Cairn__KvScanReply **reply,
                              struct error *error) {
    if (cursor->ahead.window == 0 || (cursor->flags & TXN_FOR_UPDATE) || is_memory_short(cursor))
        return STATUS_OK;
    Cairn__KvScan rest = rest_of(cursor);
    txn_fences_of_span(cursor->txn, rpc_slice(rest.start), rpc_slice(rest.end), &rest.n_fences);
    if (rest.n_fences > 0 || cursor->remaining < cursor->page_rows) return STATUS_OK;
    cursor->has_border = false;
    /* The next piece may begin in a gap that was trimmed off the rest. */
    rest.gaps = cursor->base.gaps;
    rest.n_gaps = cursor->base.n_gaps;
    return txn_ahead_take(&cursor->ahead, &rest, reply, error);
}

/* A write into a gap is no conflict. Locked rows are recorded once, with the first span. */
static void keep_spans(struct txn_cursor *cursor, const Cairn__KvScanReply *reply) {
    static const Cairn__KvScanReply no_rows = CAIRN__KV_SCAN_REPLY__INIT;
    Cairn__KvScan piece = cursor->base;
    piece.start = rpc_bytes(buf_slice(&cursor->piece_start));
    piece.end = rpc_bytes(buf_slice(&cursor->piece_end));
    if (!mvcc_gaps_trim(&piece)) return;
    for (size_t i = 0; i <= piece.n_gaps / 2; i++) {
        struct span span = mvcc_gaps_span(&piece, i);
        txn_keep_piece(cursor->txn, cursor->flags, span.start, span.end, i == 0 ? reply : &no_rows);
        txn_candidates_note_read(cursor->txn, cursor->flags, span_range(0, span.start, span.end));
    }
}

/* Runs before divide, so that a failure leaves the cursor where it was. */
static enum status reconcile_page(struct txn_cursor *cursor, const Cairn__KvScanReply *reply,
                                  struct error *error) {
    struct slice start = buf_slice(&cursor->start), end = buf_slice(&cursor->end);
    if (reply->more || cursor->has_border)
        *(cursor->reverse ? &start : &end) = resume_key_of(cursor, reply);
    hlc_timestamp valid_at = reply->read_timestamp;
    TRY(txn_validate_late_span(cursor->txn, cursor->flags, start, end, &valid_at, error));
    if (reply->n_rows > 0)
        TRY(txn_fences_cover(cursor->txn, cursor->flags, rpc_slice(reply->rows[0]->key),
                             reply->newest, error));
    return txn_reconcile(cursor->txn, cursor->flags, reply->newest, valid_at, error);
}

static enum status fetch(struct txn_cursor *cursor, struct error *error) {
    struct txn *txn = cursor->txn;
    arena_reset(&txn->call_arena);
    arena_reset(&cursor->arena);
    cursor->page = NULL;
    Cairn__KvScanReply *reply = NULL;
    if (!enlarges_page(cursor)) TRY(take_ahead(cursor, &reply, error));
    if (reply == NULL) TRY(ask_range(cursor, &reply, error));
    if (reply->more && reply->resume_key.len == 0)
        return error_set(error, STATUS_INVALID, "the leader's page does not say where it ends");
    if (cursor->program.len > 0 && cursor->on_progress) cursor->on_progress(cursor->progress_arg);
    txn_adopt_timestamp(txn, reply->read_timestamp);
    if (txn_moment_of(txn, buf_slice(&cursor->start)) <= txn->read_timestamp)
        TRY(reconcile_page(cursor, reply, error));
    divide(cursor, reply);
    cursor->page = reply;
    cursor->page_next = 0;
    /* Pieces are adjacent. Seeking again would step over all later writes once for every page. */
    if (cursor->own_is_positioned) return STATUS_OK;
    cursor->own_is_positioned = true;
    struct slice from = buf_slice(cursor->reverse ? &cursor->piece_end : &cursor->piece_start);
    cursor->own = write_set_seek(&txn->writes, from, cursor->reverse, cursor->upto);
    return STATUS_OK;
}

/* ---- merging -------------------------------------------------------------------------------- */

/* The next own write in the piece, or none. */
static bool peek_own(struct txn_cursor *cursor, struct slice *key) {
    struct slice resume;
    while (write_iterator_valid(&cursor->own) &&
           mvcc_gaps_contain(&cursor->base, write_iterator_key(&cursor->own), &resume))
        cursor->own = write_set_seek(&cursor->txn->writes, resume, cursor->reverse, cursor->upto);
    if (!write_iterator_valid(&cursor->own)) return false;
    *key = write_iterator_key(&cursor->own);
    if (cursor->reverse) return slice_compare(*key, buf_slice(&cursor->piece_start)) >= 0;
    return cursor->piece_end.len == 0 || slice_compare(*key, buf_slice(&cursor->piece_end)) < 0;
}

static void emit(struct txn_cursor *cursor, size_t *count, struct slice key, struct slice value) {
    MEM_GROW(cursor->rows, *count, cursor->row_capacity);
    cursor->rows[(*count)++] = (struct txn_row){key, value};
    if (cursor->remaining != UINT64_MAX) cursor->remaining--;
    cursor->hidden_rows = 0;
}

/* Takes the smaller (reverse: larger) of both heads; where they are equal, the own write counts.
 * False: the piece is used up. */
static bool merge_one(struct txn_cursor *cursor, size_t *count) {
    struct slice own_key;
    bool own = peek_own(cursor, &own_key);
    bool remote = cursor->page_next < cursor->page->n_rows;
    if (!own && !remote) return false;
    int order = own ? -1 : 1;
    const Cairn__KvRow *row = remote ? cursor->page->rows[cursor->page_next] : NULL;
    if (own && remote) {
        order = slice_compare(own_key, rpc_slice(row->key));
        if (cursor->reverse) order = -order;
    }
    if (order >= 0) cursor->page_next++;
    if (order > 0) {
        emit(cursor, count, rpc_slice(row->key), rpc_slice(row->value));
        return true;
    }
    const struct write_version *version = write_iterator_version(&cursor->own);
    if (order == 0 && cursor->hidden_rows < MVCC_MAX_PAGE_ROWS) cursor->hidden_rows++;
    if (!version->deleted) emit(cursor, count, own_key, write_version_value(version));
    write_iterator_next(&cursor->own, cursor->reverse);
    return true;
}

/* Fetches a piece, and adds it to the read set. The rest of an enlarged page is dropped, because
 * nothing would validate its rows if the snapshot moved. */
static enum status next_piece(struct txn_cursor *cursor, size_t *count, struct error *error) {
    TRY(fetch(cursor, error));
    const Cairn__KvScanReply *page = cursor->page;
    if (enlarges_page(cursor)) {
        while (*count == 0 && merge_one(cursor, count))
            continue;
        if (*count > 0)
            end_piece_at(cursor,
                         mvcc_resume_key(&cursor->arena, cursor->reverse, cursor->rows[0].key));
        cursor->page = NULL;
        txn_ahead_drop(&cursor->ahead);
    }
    keep_spans(cursor, page);
    return STATUS_OK;
}

static enum status next_page(struct txn_cursor *cursor, size_t *count, struct error *error) {
    *count = 0;
    while (cursor->remaining > 0) {
        while (cursor->page != NULL && *count < cursor->page_rows && cursor->remaining > 0) {
            if (!merge_one(cursor, count)) cursor->page = NULL;
        }
        if (*count > 0 || cursor->remaining == 0) return STATUS_OK;
        if (cursor->exhausted) return STATUS_OK;
        enum status status = next_piece(cursor, count, error);
        if (status == STATUS_OK) continue;
        txn_ahead_drop(&cursor->ahead); /* it may be a page further than the cursor */
        if (status == STATUS_TOO_LARGE) buf_clear(&cursor->program);
        return status;
    }
    return STATUS_OK;
}

enum status txn_scan_next(struct txn_cursor *cursor, const struct txn_row **rows, size_t *count,
                          struct error *error) {
    *count = 0;
    TRY(txn_enter(cursor->txn, error));
    enum status status = next_page(cursor, count, error);
    *rows = cursor->rows;
    if (status != STATUS_OK) *count = 0;
    return txn_leave(cursor->txn, status);
}
