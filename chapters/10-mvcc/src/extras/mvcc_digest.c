/* mvcc_digest.c - a page of results: as many rows as a moment on the scan lane allows. */
#include "mvcc_digest.h"

#include "codec.h"
#include "rpc.h"
#include "skip_scan.h"

enum { FEED_ROWS_MAX = 32 * 1024, FEED_BYTES_MAX = 8 * 1024 * 1024 };
/* cost about as much as a point read, and count as one in the load */
enum { ROWS_PER_COMMAND = 64 };

/* Where a page stands in its loan: among the cached rows, and among the stale keys. Both are
 * numbered in the direction of the scan. */
struct loan_reader {
    bool reverse;
    size_t next, end; /* the page has the rows [next, end) of the run */
    size_t stale;     /* the next of the stale keys */
    size_t pause;     /* the row before which that key comes; `end` if there is none */
    struct mvcc_points points;
    hlc_timestamp timestamp;
    enum status status; /* of the reads of stale keys; not OK: `error` says why */
    struct error *error;
};

/* What the range's caches lend to a page for its time on the lane. */
struct page_loans {
    struct row_loan rows;
    struct empty_view *empty;
    size_t rows_read;
};

struct mvcc_feed {
    const struct evaluation *evaluation;
    const struct row_loan *loan;
    struct skip_scan skip;
    struct mvcc_scan *scan; /* skip.rows; NULL: the rows are those of the loan */
    struct loan_reader cached;
    struct arena *arena; /* of the reply */
    Cairn__KvScanReply *reply;
    size_t rows, bytes; /* that were read, deleted ones too */
    bool ended;         /* there are no more */
};

/* ---- feeding -------------------------------------------------------------------------------- */

static size_t row_index(const struct mvcc_feed *feed, size_t number) {
    return feed->cached.reverse ? feed->loan->cached->count - 1 - number : number;
}

static struct slice cached_key(const struct mvcc_feed *feed, size_t number) {
    return row_run_key(feed->loan->cached, row_index(feed, number));
}

static struct slice stale_key(const struct mvcc_feed *feed, size_t number) {
    return feed->loan->stale[feed->cached.reverse ? feed->loan->stale_count - 1 - number : number];
}

static void find_pause(struct mvcc_feed *feed) {
    const struct row_run *run = feed->loan->cached;
    struct loan_reader *at = &feed->cached;
    at->pause = at->end;
    if (at->stale == feed->loan->stale_count) return;
    struct slice stale = stale_key(feed, at->stale);
    size_t below = row_run_rank(run, stale);
    bool is_cached = below < run->count && slice_equal(row_run_key(run, below), stale);
    at->pause = at->reverse ? run->count - below - is_cached : below;
}

/* What the engine has under the next stale key takes the place of its cached row, if there is one.
 * False: it has nothing, or has failed. */
static bool next_stale(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    struct loan_reader *at = &feed->cached;
    struct slice stale = stale_key(feed, at->stale++);
    struct mvcc_version version;
    if (at->next < at->end && slice_equal(stale, cached_key(feed, at->next))) at->next++;
    find_pause(feed);
    feed->rows++;
    at->status = mvcc_points_read(&at->points, stale, at->timestamp, &version, at->error);
    if (version.timestamp > feed->reply->newest) feed->reply->newest = version.timestamp;
    if (at->status != STATUS_OK || !version.found) return false;
    if (key != NULL) *key = stale;
    *value = arena_dup_slice(feed->arena, version.value); /* the rows of a loan are stable */
    feed->bytes += value->len;
    return true;
}

static bool next_cached(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    struct loan_reader *at = &feed->cached;
    while (at->next == at->pause) {
        feed->ended = at->stale == feed->loan->stale_count || at->status != STATUS_OK;
        if (feed->ended || feed->bytes >= FEED_BYTES_MAX) return false;
        if (next_stale(feed, key, value)) return true;
    }
    if (key != NULL) *key = cached_key(feed, at->next);
    *value = row_run_value(feed->loan->cached, row_index(feed, at->next++));
    feed->rows++;
    return true;
}

static bool next_stored(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    struct row_run *blank = feed->loan->blank;
    while (!feed->ended && feed->rows < FEED_ROWS_MAX && feed->bytes < FEED_BYTES_MAX) {
        feed->ended = !skip_scan_step(&feed->skip);
        if (feed->ended) return false;
        feed->rows++;
        hlc_timestamp version = mvcc_scan_version(feed->scan);
        if (version > feed->reply->newest) feed->reply->newest = version;
        if (mvcc_scan_is_tombstone(feed->scan)) continue;
        *value = mvcc_scan_value(feed->scan);
        feed->bytes += value->len;
        if (key == NULL && blank == NULL) return true;
        feed->ended = !mvcc_scan_decode_key(feed->scan);
        struct slice decoded = mvcc_scan_key(feed->scan);
        feed->bytes += decoded.len;
        if (key != NULL) *key = decoded;
        if (blank != NULL) row_run_add_version(blank, decoded, *value, version);
        return !feed->ended;
    }
    return false;
}

bool mvcc_feed_next(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    return feed->scan != NULL ? next_stored(feed, key, value) : next_cached(feed, key, value);
}

bool mvcc_feed_rows_are_stable(const struct mvcc_feed *feed) { return feed->scan == NULL; }

bool mvcc_feed_is_cancelled(const struct mvcc_feed *feed) {
    return evaluation_is_cancelled(feed->evaluation);
}

void mvcc_feed_give(struct mvcc_feed *feed, struct slice result) {
    Cairn__KvScanReply *reply = feed->reply;
    ARENA_GROW(feed->arena, reply->rows, reply->n_rows);
    Cairn__KvRow *row = ARENA_NEW(feed->arena, Cairn__KvRow);
    cairn__kv_row__init(row);
    row->value = rpc_bytes(arena_dup_slice(feed->arena, result));
    reply->rows[reply->n_rows++] = row;
}

static void feed_open(struct mvcc_feed *feed, const struct store_reader *reader,
                      const struct mvcc_scan_options *options, struct empty_view *empty,
                      struct error *error) {
    const struct row_run *run = feed->loan->cached;
    if (run == NULL) {
        skip_scan_init(&feed->skip, reader, options, empty);
        feed->scan = feed->skip.rows;
        return;
    }
    size_t low = row_run_rank(run, options->start);
    size_t high = options->end.len > 0 ? row_run_rank(run, options->end) : run->count;
    feed->cached = (struct loan_reader){.reverse = options->reverse,
                                        .next = options->reverse ? run->count - high : low,
                                        .end = options->reverse ? run->count - low : high,
                                        .timestamp = options->timestamp,
                                        .error = error};
    mvcc_points_init(&feed->cached.points, reader);
    find_pause(feed);
    feed->reply->newest = run->newest;
}

static enum status feed_status(const struct mvcc_feed *feed, struct error *error) {
    return feed->scan != NULL ? mvcc_scan_status(feed->scan, error) : feed->cached.status;
}

static void feed_close(struct mvcc_feed *feed) {
    skip_scan_deinit(&feed->skip);
    mvcc_points_deinit(&feed->cached.points);
}

/* The later of the last cached row and the last stale key that were read. */
static struct slice last_key_of_loan(const struct mvcc_feed *feed) {
    const struct loan_reader *at = &feed->cached;
    struct slice row = at->next > 0 ? cached_key(feed, at->next - 1) : SLICE_EMPTY;
    if (at->stale == 0) return row;
    struct slice stale = stale_key(feed, at->stale - 1);
    return at->next > 0 && (slice_compare(row, stale) > 0) != at->reverse ? row : stale;
}

/* Where the next page begins, of a feed that was read but not to its end. */
static struct slice feed_resume_key(struct mvcc_feed *feed, bool reverse) {
    if (feed->scan == NULL) return mvcc_resume_key(feed->arena, reverse, last_key_of_loan(feed));
    if (!mvcc_scan_decode_key(feed->scan)) return SLICE_EMPTY; /* its status tells */
    return mvcc_resume_key(feed->arena, reverse, mvcc_scan_key(feed->scan));
}

/* ---- the middle ----------------------------------------------------------------------------- */

static uint64_t number_at(struct slice key, size_t from) {
    uint64_t number = 0;
    for (size_t i = from; i < from + sizeof(number); i++)
        number = number << 8 | (i < key.len ? key.data[i] : 0);
    return number;
}

/* Their common prefix, and the mean of the eight bytes that follow. Empty if that is too long. */
static struct slice key_between(struct arena *arena, struct slice a, struct slice b) {
    size_t common = 0;
    while (common < a.len && common < b.len && a.data[common] == b.data[common])
        common++;
    size_t len = common + sizeof(uint64_t);
    if (len > MVCC_MAX_KEY_BYTES) return SLICE_EMPTY;
    uint8_t *key = arena_alloc(arena, len);
    memcpy(key, a.data, common);
    store_u64be(key + common, number_at(a, common) / 2 + number_at(b, common) / 2);
    return slice_of(key, len);
}

/* A key half-way from `from` to the last key that the scan will meet; empty: there is none. Where
 * keys lie unevenly one half is larger, and its next page halves it again. */
static struct slice find_middle(struct evaluation *evaluation, struct mvcc_scan_options options,
                                struct slice from) {
    options.reverse = !options.reverse;
    options.timestamp = HLC_MAX; /* any version will do: no key is skipped */
    struct mvcc_scan *scan = mvcc_scan_new(&evaluation->reader, &options);
    bool any = mvcc_scan_next(scan) && !slice_equal(from, mvcc_scan_key(scan));
    struct slice middle =
        any ? key_between(evaluation->arena, from, mvcc_scan_key(scan)) : SLICE_EMPTY;
    mvcc_scan_free(scan);
    return middle;
}

/* ---- the page ------------------------------------------------------------------------------- */

static void give_back_rows(struct evaluation *evaluation) {
    struct mvcc_store *mvcc = evaluation->command->context;
    struct page_loans *loans = evaluation->lent;
    row_shelf_take_back(&mvcc->shelf, &loans->rows);
    empty_view_close(loans->empty);
    store_add_load(mvcc->store, loans->rows_read / ROWS_PER_COMMAND);
}

/* On the loop, in the turn in which the lane's snapshot is taken. In the middle of a large entry
 * that snapshot lacks writes of which the shelf will not hear again. */
static void borrow_rows(struct evaluation *evaluation, const struct mvcc_scan_options *options) {
    struct mvcc_store *mvcc = evaluation->command->context;
    struct page_loans *loans = evaluation->lent = ARENA_NEW(evaluation->arena, struct page_loans);
    *loans = (struct page_loans){.empty = empty_view_copy(mvcc->empty_spans, evaluation, options)};
    evaluation->back_from_lane = give_back_rows;
    if (evaluation->on_follower) return;
    bool is_empty = options->end.len > 0 && slice_compare(options->start, options->end) >= 0;
    if (is_empty || store_is_applying(mvcc->store)) return;
    struct span span = span_range(STORE_SPACE_DATA, options->start, options->end);
    loans->rows = (options->reverse ? row_shelf_lend_backward : row_shelf_lend)(
        &mvcc->shelf, span, options->timestamp, evaluation->arena);
    /* Background work reads a table once. Its rows would keep those of queries out of the cache. */
    if (loans->rows.blank != NULL && evaluation_request(evaluation)->priority == PRIORITY_LOW) {
        row_shelf_take_back(&mvcc->shelf, &loans->rows);
        loans->rows.blank = NULL;
    }
}

/* Makes the page end where the loan says. False: it ends before that anyway. */
static bool stop_at(struct mvcc_scan_options *options, struct slice stop) {
    struct slice *bound = options->reverse ? &options->start : &options->end;
    int order = slice_compare(stop, *bound);
    if (stop.len == 0 || (bound->len > 0 && (options->reverse ? order <= 0 : order >= 0)))
        return false;
    *bound = stop;
    return true;
}

/* Says in the reply whether, and where, the scan goes on. */
static enum status digest_page(struct evaluation *evaluation, struct mvcc_scan_options options,
                               struct slice program, Cairn__KvScanReply *reply,
                               struct error *error) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    struct page_loans nothing = {0};
    struct page_loans *loans = evaluation->lent != NULL ? evaluation->lent : &nothing;
    const struct row_loan *loan = &loans->rows;
    bool stops_early = stop_at(&options, loan->stop);
    struct mvcc_feed feed = {
        .evaluation = evaluation, .loan = loan, .arena = evaluation->arena, .reply = reply};
    feed_open(&feed, &evaluation->reader, &options, loans->empty, error);
    enum status status = mvcc->digester->digest(program, &feed, error);
    if (mvcc_feed_is_cancelled(&feed))
        status = error_set(error, STATUS_CANCELLED, "%s", status_text(STATUS_CANCELLED));
    if (feed.skip.newest_skipped > reply->newest) reply->newest = feed.skip.newest_skipped;
    bool was_read = feed.ended || feed.rows > 0;
    struct slice end = options.reverse ? options.start : options.end;
    if (was_read && !feed.ended) end = feed_resume_key(&feed, options.reverse);
    reply->more = feed.ended ? stops_early : was_read;
    if (reply->more) reply->resume_key = rpc_bytes(end);
    if (status == STATUS_OK) status = feed_status(&feed, error);
    if (status == STATUS_OK && was_read && loan->blank != NULL && !mvcc_scan_met_newer(feed.scan)) {
        if (options.reverse) row_run_reverse(loan->blank, end);
        row_run_end(loan->blank, options.reverse ? options.end : end, reply->newest);
    }
    loans->rows_read = feed.rows;
    feed_close(&feed);
    return status;
}

enum status mvcc_evaluate_digest(struct evaluation *evaluation, hlc_timestamp timestamp,
                                 const Cairn__KvScan *request, Cairn__KvScanReply *reply,
                                 struct error *error) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    if (mvcc->digester == NULL)
        return error_set(error, STATUS_TOO_LARGE, "this range cannot run pushed-down plans");
    struct mvcc_scan_options options = {.start = rpc_slice(request->start),
                                        .end = rpc_slice(request->end),
                                        .reverse = request->reverse,
                                        .tombstones = true,
                                        .timestamp = timestamp};
    if (evaluation->reader.snapshot == NULL) {
        borrow_rows(evaluation, &options);
        return STATUS_WOULD_BLOCK; /* not on the loop */
    }
    cairn__kv_scan_reply__init(reply);
    reply->read_timestamp = timestamp;
    TRY(digest_page(evaluation, options, rpc_slice(request->program), reply, error));
    if (reply->more)
        reply->middle_key =
            rpc_bytes(find_middle(evaluation, options, rpc_slice(reply->resume_key)));
    return STATUS_OK;
}
