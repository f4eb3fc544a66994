/* mvcc_digest.c - a page of results: as many rows as a moment on the scan lane allows. */
#include "mvcc_digest.h"

#include "codec.h"
#include "rpc.h"

enum { FEED_ROWS_MAX = 32 * 1024, FEED_BYTES_MAX = 8 * 1024 * 1024 };

struct mvcc_feed {
    const struct row_loan *loan;
    struct mvcc_scan *scan; /* NULL: the rows are those of the loan's cached run */
    size_t next, end;       /* the page has the rows [next, end) of that run */
    struct arena *arena;    /* of the reply */
    Cairn__KvScanReply *reply;
    size_t rows, bytes; /* that were read, deleted ones too */
    bool ended;         /* there are no more */
};

/* ---- feeding -------------------------------------------------------------------------------- */

static bool next_cached(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    const struct row_run *run = feed->loan->cached;
    feed->ended = feed->next == feed->end;
    if (feed->ended) return false;
    if (key != NULL) *key = row_run_key(run, feed->next);
    *value = row_run_value(run, feed->next++);
    feed->rows++;
    return true;
}

static bool next_stored(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    struct row_run *blank = feed->loan->blank;
    while (!feed->ended && feed->rows < FEED_ROWS_MAX && feed->bytes < FEED_BYTES_MAX) {
        feed->ended = !mvcc_scan_step(feed->scan);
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
        if (blank != NULL) row_run_add(blank, decoded, *value);
        return !feed->ended;
    }
    return false;
}

bool mvcc_feed_next(struct mvcc_feed *feed, struct slice *key, struct slice *value) {
    return feed->scan != NULL ? next_stored(feed, key, value) : next_cached(feed, key, value);
}

bool mvcc_feed_rows_are_stable(const struct mvcc_feed *feed) { return feed->scan == NULL; }

void mvcc_feed_give(struct mvcc_feed *feed, struct slice result) {
    Cairn__KvScanReply *reply = feed->reply;
    ARENA_GROW(feed->arena, reply->rows, reply->n_rows);
    Cairn__KvRow *row = ARENA_NEW(feed->arena, Cairn__KvRow);
    cairn__kv_row__init(row);
    row->value = rpc_bytes(arena_dup_slice(feed->arena, result));
    reply->rows[reply->n_rows++] = row;
}

static void feed_open(struct mvcc_feed *feed, const struct store_reader *reader,
                      const struct mvcc_scan_options *options) {
    const struct row_run *run = feed->loan->cached;
    if (run == NULL) {
        feed->scan = mvcc_scan_new(reader, options);
        return;
    }
    feed->end = options->end.len > 0 ? row_run_rank(run, options->end) : run->count;
    feed->next = row_run_rank(run, options->start);
    if (feed->next > feed->end) feed->next = feed->end;
    feed->reply->newest = run->newest;
}

/* Where the next page begins, of a feed that was read but not to its end. */
static struct slice feed_resume_key(struct mvcc_feed *feed, bool reverse) {
    if (feed->scan == NULL)
        return mvcc_resume_key(feed->arena, false, row_run_key(feed->loan->cached, feed->next - 1));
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
    row_shelf_take_back(&mvcc->shelf, store_edition(mvcc->store), evaluation->lent);
}

/* On the loop, in the turn in which the lane's snapshot is taken. */
static void borrow_rows(struct evaluation *evaluation, const struct mvcc_scan_options *options) {
    struct mvcc_store *mvcc = evaluation->command->context;
    bool is_empty = options->end.len > 0 && slice_compare(options->start, options->end) >= 0;
    if (options->reverse || is_empty) return;
    struct row_loan *loan = evaluation->lent = ARENA_NEW(evaluation->arena, struct row_loan);
    *loan = row_shelf_lend(&mvcc->shelf, store_edition(mvcc->store), options->start,
                           options->timestamp, evaluation->arena);
    evaluation->back_from_lane = give_back_rows;
}

/* Says in the reply whether, and where, the scan goes on. */
static enum status digest_page(struct evaluation *evaluation, struct mvcc_scan_options options,
                               struct slice program, Cairn__KvScanReply *reply,
                               struct error *error) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    static const struct row_loan nothing;
    const struct row_loan *loan = evaluation->lent != NULL ? evaluation->lent : &nothing;
    bool stops_early =
        loan->stop.len > 0 && (options.end.len == 0 || slice_compare(loan->stop, options.end) < 0);
    if (stops_early) options.end = loan->stop;
    struct mvcc_feed feed = {.loan = loan, .arena = evaluation->arena, .reply = reply};
    feed_open(&feed, &evaluation->reader, &options);
    enum status status = mvcc->digester->digest(program, &feed, error);
    bool was_read = feed.ended || feed.rows > 0;
    struct slice end = options.end;
    if (was_read && !feed.ended) end = feed_resume_key(&feed, options.reverse);
    reply->more = feed.ended ? stops_early : was_read;
    if (reply->more) reply->resume_key = rpc_bytes(end);
    if (status == STATUS_OK && feed.scan != NULL) status = mvcc_scan_status(feed.scan, error);
    if (status == STATUS_OK && was_read && loan->blank != NULL && !mvcc_scan_met_newer(feed.scan))
        row_run_end(loan->blank, end, reply->newest);
    mvcc_scan_free(feed.scan);
    return status;
}

enum status mvcc_evaluate_digest(struct evaluation *evaluation, hlc_timestamp timestamp,
                                 const Cairn__KvScan *request, Cairn__KvScanReply *reply,
                                 struct error *error) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    if (mvcc->digester == NULL)
        return error_set(error, STATUS_TOO_LARGE, "this range only gives out rows");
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
