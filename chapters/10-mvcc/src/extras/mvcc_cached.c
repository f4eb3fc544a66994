/* mvcc_cached.c - gets and scans over cached runs. A page comes wholly from the cache or not at
 * all. */
#include "mvcc_cached.h"

#include "mvcc_commands.h"
#include "mvcc_gaps.h"
#include "rpc.h"

/* Of a sampled run, which is recorded on the loop. Deleted rows count. */
enum { SAMPLE_ROWS_MAX = 512, SAMPLE_BYTES_MAX = 128 * 1024 };

/* Copies the newest versions, whatever the timestamp of the read that was sampled. The run ends at
 * `end`, or at its limits, or where the engine would have to wait for the disk. */
static void record_run(const struct evaluation *evaluation, struct row_run *run, struct slice end) {
    struct mvcc_scan_options options = {
        .start = buf_slice(&run->start), .end = end, .tombstones = true, .timestamp = HLC_MAX};
    struct mvcc_scan *scan = mvcc_scan_new(&evaluation->reader, &options);
    hlc_timestamp newest = 0;
    size_t rows = 0;
    bool has_room = true;
    while (has_room && mvcc_scan_next(scan)) {
        hlc_timestamp version = mvcc_scan_version(scan);
        if (version > newest) newest = version;
        if (!mvcc_scan_is_tombstone(scan))
            row_run_add_version(run, mvcc_scan_key(scan), mvcc_scan_value(scan), version);
        has_room = ++rows < SAMPLE_ROWS_MAX && run->bytes.len < SAMPLE_BYTES_MAX;
    }
    enum status status = mvcc_scan_status(scan, NULL);
    if (status == STATUS_OK && has_room)
        row_run_end(run, end, newest);
    else if (rows > 0 && (status == STATUS_OK || status == STATUS_WOULD_BLOCK))
        row_run_end(run, mvcc_resume_key(evaluation->arena, false, mvcc_scan_key(scan)), newest);
    mvcc_scan_free(scan);
}

/* While the store is applying, the engine lacks writes that the shelf will not hear of again. */
const struct row_shelf *mvcc_cached_prepare(const struct evaluation *evaluation,
                                            struct mvcc_store *mvcc, struct span span) {
    struct row_shelf *shelf = &mvcc->sampled;
    struct span first = span_point(STORE_SPACE_DATA, span.start);
    if (!shelf->cache || row_shelf_peek(&mvcc->shelf, first, evaluation->ticket))
        return &mvcc->shelf;
    if (store_is_applying(mvcc->store)) return shelf;
    struct row_loan loan = row_shelf_sample(shelf, span, evaluation->ticket, evaluation->arena);
    if (!loan.blank) return shelf;
    struct span rest = store_span(mvcc->store);
    if (loan.stop.len > 0 && span_contains(&rest, loan.stop)) rest.end = loan.stop;
    if (span_contains(&rest, buf_slice(&loan.blank->start)))
        record_run(evaluation, loan.blank, rest.end);
    row_shelf_take_back(shelf, &loan);
    return shelf;
}

bool mvcc_cached_get(const struct row_shelf *shelf, struct slice key, hlc_timestamp timestamp,
                     struct mvcc_version *out) {
    const struct row_run *run = row_shelf_peek(shelf, span_point(STORE_SPACE_DATA, key), timestamp);
    if (!run) return false;
    size_t at = row_run_rank(run, key);
    if (at == run->count || !slice_equal(row_run_key(run, at), key)) return false;
    *out = (struct mvcc_version){run->places[at].version, true, row_run_value(run, at)};
    return out->timestamp != 0;
}

struct cached_page {
    const Cairn__KvScan *request;
    Cairn__KvScanReply *reply;
    struct arena *arena;
    size_t size_bytes;
    uint32_t span_rows; /* of the current span */
};

static bool wants_more_of_span(const struct cached_page *page) {
    uint32_t most = page->request->span_rows;
    return !page->reply->more && (most == 0 || page->span_rows < most);
}

static void append_row(struct cached_page *page, struct slice key, struct slice value) {
    Cairn__KvScanReply *reply = page->reply;
    Cairn__KvRow *row = ARENA_NEW(page->arena, Cairn__KvRow);
    cairn__kv_row__init(row);
    row->key = rpc_bytes(key);
    row->value = rpc_bytes(value);
    ARENA_GROW(page->arena, reply->rows, reply->n_rows);
    reply->rows[reply->n_rows++] = row;
    page->span_rows++;
    page->size_bytes += key.len + value.len;
    reply->more = reply->n_rows == page->request->limit_rows ||
                  page->size_bytes >= page->request->limit_bytes;
    if (reply->more)
        reply->resume_key = rpc_bytes(mvcc_resume_key(page->arena, page->request->reverse, key));
}

/* Appends rows until the span ends or the page is full. False: they are not all cached. */
static bool append_span(struct cached_page *page, const struct row_shelf *shelf, struct span span) {
    Cairn__KvScanReply *reply = page->reply;
    do {
        const struct row_run *run = row_shelf_peek(shelf, span, reply->read_timestamp);
        if (!run) return false;
        if (run->newest > reply->newest) reply->newest = run->newest;
        for (size_t at = row_run_rank(run, span.start); at < run->count; at++) {
            struct slice key = row_run_key(run, at);
            if (!wants_more_of_span(page) || !span_contains(&span, key)) return true;
            append_row(page, key, row_run_value(run, at));
        }
        span.start = buf_slice(&run->end);
    } while (wants_more_of_span(page) && span.start.len > 0 && span_contains(&span, span.start));
    return true;
}

static bool append_span_backward(struct cached_page *page, const struct row_shelf *shelf,
                                 struct span span) {
    Cairn__KvScanReply *reply = page->reply;
    do {
        const struct row_run *run = row_shelf_peek_backward(shelf, span, reply->read_timestamp);
        if (!run) return false;
        if (run->newest > reply->newest) reply->newest = run->newest;
        for (size_t at = span.end.len > 0 ? row_run_rank(run, span.end) : run->count; at-- > 0;) {
            struct slice key = row_run_key(run, at);
            if (!wants_more_of_span(page) || !span_contains(&span, key)) return true;
            append_row(page, key, row_run_value(run, at));
        }
        span.end = buf_slice(&run->start);
    } while (wants_more_of_span(page) && slice_compare(span.end, span.start) > 0);
    return true;
}

/* Samples begin at a span's first key, which a backward scan may never reach. So it takes none. */
static const struct row_shelf *shelf_for(const struct evaluation *evaluation,
                                         struct mvcc_store *mvcc, const Cairn__KvScan *scan) {
    struct span span = span_range(STORE_SPACE_DATA, rpc_slice(scan->start), rpc_slice(scan->end));
    if (!scan->reverse) return mvcc_cached_prepare(evaluation, mvcc, span);
    bool is_digested = row_shelf_peek_backward(&mvcc->shelf, span, evaluation->ticket);
    return is_digested ? &mvcc->shelf : &mvcc->sampled;
}

static bool has_usable_limits(const Cairn__KvScan *scan) {
    return scan->limit_rows > 0 && scan->limit_rows <= MVCC_MAX_PAGE_ROWS &&
           scan->limit_bytes > 0 && scan->limit_bytes <= MVCC_MAX_PAGE_BYTES;
}

bool mvcc_cached_scan(const struct evaluation *evaluation, struct mvcc_store *mvcc,
                      const Cairn__KvScan *request, Cairn__KvScanReply *reply) {
    Cairn__KvScan scan = *request;
    if (scan.program.len > 0 || !has_usable_limits(&scan)) return false;
    if (!mvcc_gaps_trim(&scan)) return false;
    const struct row_shelf *shelf = shelf_for(evaluation, mvcc, &scan);
    struct cached_page page = {.request = request, .reply = reply, .arena = evaluation->arena};
    cairn__kv_scan_reply__init(reply);
    reply->read_timestamp = evaluation->ticket;
    for (size_t i = 0, last = scan.n_gaps / 2; i <= last && !reply->more; i++) {
        struct span span = mvcc_gaps_span(&scan, scan.reverse ? last - i : i);
        page.span_rows = 0;
        if (!(scan.reverse ? append_span_backward : append_span)(&page, shelf, span)) return false;
    }
    return true;
}

enum status mvcc_cached_read(struct mvcc_points *points, struct mvcc_walk *walk,
                             const struct row_shelf *shelf, const struct recent_writes *recent,
                             struct slice key, hlc_timestamp timestamp, struct mvcc_version *out,
                             struct error *error) {
    if (shelf && mvcc_cached_get(shelf, key, timestamp, out)) return STATUS_OK;
    if (mvcc_walk_read(walk, key, timestamp, out)) return STATUS_OK;
    hlc_timestamp newest = recent ? recent_writes_newest(recent, key) : 0;
    if (newest != 0 && newest <= timestamp) {
        enum status status = mvcc_points_get(points, key, newest, out, error);
        if (status != STATUS_NOT_FOUND) return status;
    }
    return mvcc_points_read(points, key, timestamp, out, error);
}
