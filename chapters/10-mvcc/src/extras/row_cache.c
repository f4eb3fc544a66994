/* row_cache.c - see the header. What lives here: which runs are kept, and for how long. What must
 * not: the engine, and what a page does with a run (mvcc_digest.c). */
#include "row_cache.h"

#include <assert.h>

#include "env.h"
#include "mem.h"
#include "mvcc.h"

#define UNUSED_NS (60 * NS_PER_S)
enum { DEFAULT_LIMIT_BYTES = 32 * 1024 * 1024 };

/* A page ends where a run does. So a shelf with more than a few takes no short one, or many small
 * scans would cut a later large one into as many pages. */
enum { SHORT_RUN_ROWS = 1024, FEW_RUNS = 16 };

/* To look a stale key up costs as much as to scan twenty rows in the engine. So these keys may be
 * a small share of the runs, by number and by memory, and a few beside. */
enum { STALE_SHARE = 64, STALE_SPARE_KEYS = 64, STALE_SPARE_BYTES = 4096 };
/* Writes between two scans. At that pace runs would be gone before they have paid for their
 * recording. */
enum { MANY_WRITES = 1024 };
/* A write cancels the reads that earn one sample, so a range is sampled only if it has more reads
 * than that for each write. The debt is limited, so that sampling resumes soon after a load. */
enum { READS_PER_SAMPLE = 32, CREDIT_MIN = -1024 };

struct row_cache {
    hlc_timestamp now;
    size_t limit_bytes;
    struct counter *bytes; /* of runs that were kept and are not freed yet */
    struct counter *hits;
    struct row_shelf *oldest, *newest;
};

/* ---- runs ----------------------------------------------------------------------------------- */

void row_run_add(struct row_run *run, struct slice key, struct slice value) {
    row_run_add_version(run, key, value, 0);
}

void row_run_add_version(struct row_run *run, struct slice key, struct slice value,
                         hlc_timestamp version) {
    assert(run->bytes.len + key.len + value.len <= UINT32_MAX);
    MEM_GROW(run->places, run->count, run->capacity);
    uint32_t key_at = (uint32_t)run->bytes.len;
    run->places[run->count++] = (struct row_place){key_at, key_at + (uint32_t)key.len, version};
    buf_append_slice(&run->bytes, key);
    buf_append_slice(&run->bytes, value);
}

void row_run_reverse(struct row_run *run, struct slice start) {
    struct row_run added = *run;
    *run = (struct row_run){.start = added.start};
    buf_clear(&run->start);
    buf_append_slice(&run->start, start);
    MEM_GROW(added.places, added.count, added.capacity);
    added.places[added.count].key_at = (uint32_t)added.bytes.len;
    for (size_t i = added.count; i-- > 0;)
        row_run_add_version(run, row_run_key(&added, i), row_run_value(&added, i),
                            added.places[i].version);
    buf_deinit(&added.bytes);
    mem_free(added.places);
}

/* It grows no more, so its spare capacity is freed. One more place marks the end of the last
 * value. */
void row_run_end(struct row_run *run, struct slice end, hlc_timestamp newest) {
    buf_append_slice(&run->end, end);
    run->newest = newest;
    run->complete = true;
    run->bytes.capacity = run->bytes.len + 1;
    run->bytes.data = mem_realloc(run->bytes.data, run->bytes.capacity);
    run->capacity = run->count + 1;
    run->places = mem_realloc(run->places, run->capacity * sizeof(*run->places));
    run->places[run->count].key_at = (uint32_t)run->bytes.len;
}

struct slice row_run_key(const struct row_run *run, size_t index) {
    const struct row_place *place = &run->places[index];
    return slice_of(run->bytes.data + place->key_at, place->value_at - place->key_at);
}

struct slice row_run_value(const struct row_run *run, size_t index) {
    const struct row_place *place = &run->places[index];
    return slice_of(run->bytes.data + place->value_at, place[1].key_at - place->value_at);
}

size_t row_run_rank(const struct row_run *run, struct slice key) {
    size_t low = 0, high = run->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(row_run_key(run, middle), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool run_ends_after(const struct row_run *run, struct slice key) {
    return run->end.len == 0 || slice_compare(buf_slice(&run->end), key) > 0;
}

static size_t run_size_bytes(const struct row_run *run) {
    return sizeof(*run) + run->start.capacity + run->end.capacity + run->bytes.capacity +
           run->capacity * sizeof(*run->places);
}

static void run_free(struct row_run *run) {
    buf_deinit(&run->start);
    buf_deinit(&run->end);
    buf_deinit(&run->bytes);
    mem_free(run->places);
    mem_free(run);
}

static void run_release(struct row_cache *cache, struct row_run *run) {
    if (--run->holders > 0) return;
    cache->bytes->value -= run_size_bytes(run);
    run_free(run);
}

/* ---- shelves, in the order of their use ----------------------------------------------------- */

static void shelf_unlink(struct row_shelf *shelf) {
    struct row_cache *cache = shelf->cache;
    *(shelf->older != NULL ? &shelf->older->newer : &cache->oldest) = shelf->newer;
    *(shelf->newer != NULL ? &shelf->newer->older : &cache->newest) = shelf->older;
}

static void shelf_note_use(struct row_shelf *shelf) {
    struct row_cache *cache = shelf->cache;
    if (shelf->count > 0) shelf_unlink(shelf);
    shelf->used = cache->now;
    shelf->older = cache->newest;
    shelf->newer = NULL;
    *(cache->newest != NULL ? &cache->newest->newer : &cache->oldest) = shelf;
    cache->newest = shelf;
}

void row_shelf_clear(struct row_shelf *shelf) {
    if (shelf->count > 0) shelf_unlink(shelf);
    for (size_t i = 0; i < shelf->count; i++)
        run_release(shelf->cache, shelf->runs[i]);
    mem_free(shelf->runs);
    memtable_free(shelf->stale);
    *shelf = (struct row_shelf){.cache = shelf->cache,
                                .generation = shelf->generation + 1,
                                .writes = shelf->writes,
                                .credit = shelf->credit,
                                .busy_scan = shelf->busy_scan};
}

/* Invariant 3. The run that fills the cache may reach beyond its limit. */
static bool cache_try_shrink(struct row_cache *cache, size_t limit_bytes) {
    while (cache->bytes->value >= limit_bytes) {
        if (cache->oldest == NULL || hlc_to_wall_ns(cache->now - cache->oldest->used) < UNUSED_NS)
            return false;
        row_shelf_clear(cache->oldest);
    }
    return true;
}

static bool cache_try_make_room(struct row_cache *cache) {
    return cache_try_shrink(cache, cache->limit_bytes);
}

/* ---- stale keys ----------------------------------------------------------------------------- */

static bool has_too_many_stale_keys(const struct row_shelf *shelf) {
    return memtable_count(shelf->stale) > shelf->rows / STALE_SHARE + STALE_SPARE_KEYS ||
           memtable_bytes(shelf->stale) > shelf->bytes / STALE_SHARE + STALE_SPARE_BYTES;
}

void row_shelf_note_write(struct row_shelf *shelf, struct slice engine_key) {
    shelf->writes++;
    if (shelf->credit > CREDIT_MIN) shelf->credit -= READS_PER_SAMPLE;
    if (!shelf->stale) return;
    struct buf key = BUF_INIT;
    hlc_timestamp version;
    bool is_noted = mvcc_decode(engine_key, &key, &version) &&
                    memtable_put(shelf->stale, buf_slice(&key), SLICE_EMPTY) == STATUS_OK;
    buf_deinit(&key);
    if (!is_noted || has_too_many_stale_keys(shelf)) row_shelf_clear(shelf);
}

/* Copies, since the loop goes on noting while the lane reads them. */
static void lend_stale_keys(const struct row_shelf *shelf, struct span span, struct row_loan *loan,
                            struct arena *arena) {
    struct memtable_iterator it = memtable_iterator_of(shelf->stale);
    for (memtable_seek(&it, span.start); memtable_valid(&it); memtable_next(&it)) {
        struct slice key = memtable_key(&it);
        if (!span_contains(&span, key) || !run_ends_after(loan->cached, key)) return;
        ARENA_GROW(arena, loan->stale, loan->stale_count);
        loan->stale[loan->stale_count++] = arena_dup_slice(arena, key);
    }
}

/* ---- loans ---------------------------------------------------------------------------------- */

/* The index of the first run that ends after the key. */
static size_t shelf_find(const struct row_shelf *shelf, struct slice key) {
    size_t low = 0, high = shelf->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (run_ends_after(shelf->runs[middle], key))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

/* The last run that begins below `end`, which is empty for no bound; or NULL. */
static struct row_run *shelf_find_backward(const struct row_shelf *shelf, struct slice end) {
    size_t at = end.len > 0 ? shelf_find(shelf, end) : shelf->count;
    if (at < shelf->count && slice_compare(buf_slice(&shelf->runs[at]->start), end) < 0) at++;
    return at > 0 ? shelf->runs[at - 1] : NULL;
}

static bool run_reaches(const struct row_run *run, struct slice end) {
    return run->end.len == 0 || (end.len > 0 && slice_compare(buf_slice(&run->end), end) >= 0);
}

static struct span span_from_run(struct span span, const struct row_run *run) {
    if (slice_compare(buf_slice(&run->start), span.start) > 0) span.start = buf_slice(&run->start);
    return span;
}

static bool has_stale_key(const struct row_shelf *shelf, struct span span) {
    struct memtable_iterator stale = memtable_iterator_of(shelf->stale);
    memtable_seek(&stale, span.start);
    return memtable_valid(&stale) && span_contains(&span, memtable_key(&stale));
}

const struct row_run *row_shelf_peek(const struct row_shelf *shelf, struct span span,
                                     hlc_timestamp timestamp) {
    size_t at = shelf_find(shelf, span.start);
    if (at == shelf->count) return NULL;
    const struct row_run *run = shelf->runs[at];
    if (run->newest > timestamp || slice_compare(buf_slice(&run->start), span.start) > 0)
        return NULL;
    return has_stale_key(shelf, span) ? NULL : run;
}

const struct row_run *row_shelf_peek_backward(const struct row_shelf *shelf, struct span span,
                                              hlc_timestamp timestamp) {
    const struct row_run *run = shelf_find_backward(shelf, span.end);
    if (!run || run->newest > timestamp || !run_reaches(run, span.end)) return NULL;
    return has_stale_key(shelf, span_from_run(span, run)) ? NULL : run;
}

static void shelf_note_scan(struct row_shelf *shelf, hlc_timestamp timestamp) {
    if (timestamp > shelf->cache->now) shelf->cache->now = timestamp;
    if (shelf->count > 0) shelf_note_use(shelf);
    if (shelf->writes >= MANY_WRITES) shelf->busy_scan = timestamp;
    shelf->writes = 0;
}

/* The page ends at `stop`, where it leaves the run. */
static struct row_loan lend_run(struct row_shelf *shelf, struct row_run *run, struct span span,
                                const struct buf *stop, struct arena *arena) {
    struct row_loan loan = {.cached = run, .stop = arena_dup_slice(arena, buf_slice(stop))};
    run->holders++;
    lend_stale_keys(shelf, span_from_run(span, run), &loan, arena);
    counter_add(shelf->cache->hits, 1);
    return loan;
}

/* The page ends at `stop`, where it meets a run; NULL: it meets none. */
static struct row_loan lend_blank(struct row_shelf *shelf, struct span span,
                                  hlc_timestamp timestamp, const struct buf *stop,
                                  struct arena *arena) {
    struct row_loan loan = {0};
    if (stop != NULL) loan.stop = arena_dup_slice(arena, buf_slice(stop));
    if (timestamp == shelf->busy_scan || !cache_try_make_room(shelf->cache)) return loan;
    if (!shelf->stale) shelf->stale = memtable_new(NULL);
    loan.generation = shelf->generation;
    loan.blank = MEM_NEW(struct row_run);
    buf_append_slice(&loan.blank->start, span.start);
    return loan;
}

struct row_loan row_shelf_lend(struct row_shelf *shelf, struct span span, hlc_timestamp timestamp,
                               struct arena *arena) {
    if (shelf->cache == NULL) return (struct row_loan){0};
    shelf_note_scan(shelf, timestamp);
    size_t at = shelf_find(shelf, span.start);
    struct row_run *run = at < shelf->count ? shelf->runs[at] : NULL;
    if (run == NULL || slice_compare(buf_slice(&run->start), span.start) > 0)
        return lend_blank(shelf, span, timestamp, run ? &run->start : NULL, arena);
    if (run->newest > timestamp) return (struct row_loan){0};
    return lend_run(shelf, run, span, &run->end, arena);
}

struct row_loan row_shelf_lend_backward(struct row_shelf *shelf, struct span span,
                                        hlc_timestamp timestamp, struct arena *arena) {
    if (shelf->cache == NULL) return (struct row_loan){0};
    shelf_note_scan(shelf, timestamp);
    struct row_run *run = shelf_find_backward(shelf, span.end);
    if (run == NULL || !run_reaches(run, span.end))
        return lend_blank(shelf, span, timestamp, run ? &run->end : NULL, arena);
    if (run->newest > timestamp) return (struct row_loan){0};
    return lend_run(shelf, run, span, &run->start, arena);
}

/* Moves the span's start past the runs that cover it. False: they cover the whole span. */
static bool skip_cached(const struct row_shelf *shelf, struct span *span) {
    for (size_t at = shelf_find(shelf, span->start); at < shelf->count; at++) {
        const struct row_run *run = shelf->runs[at];
        if (slice_compare(buf_slice(&run->start), span->start) > 0) break;
        if (run->end.len == 0 || !span_contains(span, buf_slice(&run->end))) return false;
        span->start = buf_slice(&run->end);
    }
    return true;
}

/* Half of the cache is left to digests, which gain more from each byte. */
struct row_loan row_shelf_sample(struct row_shelf *shelf, struct span span, hlc_timestamp timestamp,
                                 struct arena *arena) {
    struct row_cache *cache = shelf->cache;
    if (!cache || ++shelf->credit < READS_PER_SAMPLE) return (struct row_loan){0};
    shelf->credit = 0;
    shelf_note_scan(shelf, timestamp); /* so it is not this shelf that makes room */
    if (!skip_cached(shelf, &span) || !cache_try_shrink(cache, cache->limit_bytes / 2))
        return (struct row_loan){0};
    struct row_loan loan = row_shelf_lend(shelf, span, timestamp, arena);
    if (loan.blank) loan.blank->sampled = true;
    return loan;
}

/* False: the run is not worth its place, or another page has recorded some of it meanwhile, or the
 * shelf has forgotten which of its keys are stale. Making room may be what clears it. */
static bool shelf_try_keep(struct row_shelf *shelf, struct row_run *run, uint64_t generation) {
    if (!run->sampled && run->count < SHORT_RUN_ROWS && shelf->count >= FEW_RUNS) return false;
    if (!cache_try_make_room(shelf->cache)) return false;
    if (generation != shelf->generation) return false;
    size_t at = shelf_find(shelf, buf_slice(&run->start));
    if (at < shelf->count && run_ends_after(run, buf_slice(&shelf->runs[at]->start))) return false;
    shelf_note_use(shelf);
    MEM_GROW(shelf->runs, shelf->count, shelf->capacity);
    memmove(&shelf->runs[at + 1], &shelf->runs[at], (shelf->count++ - at) * sizeof(*shelf->runs));
    shelf->runs[at] = run;
    run->holders = 1;
    shelf->rows += run->count;
    shelf->bytes += run_size_bytes(run);
    shelf->cache->bytes->value += run_size_bytes(run);
    return true;
}

void row_shelf_take_back(struct row_shelf *shelf, struct row_loan *loan) {
    if (loan->cached != NULL) run_release(shelf->cache, loan->cached);
    if (loan->blank == NULL) return;
    if (!loan->blank->complete || !shelf_try_keep(shelf, loan->blank, loan->generation))
        run_free(loan->blank);
}

/* ---- life ----------------------------------------------------------------------------------- */

struct row_cache *row_cache_new(struct metrics *metrics, size_t limit_bytes) {
    struct row_cache *cache = MEM_NEW(struct row_cache);
    cache->limit_bytes = limit_bytes > 0 ? limit_bytes : DEFAULT_LIMIT_BYTES;
    cache->bytes = metrics_gauge(metrics, "cairn_row_cache_bytes", "Memory of the row cache.");
    cache->hits = metrics_counter(metrics, "cairn_row_cache_hits_total",
                                  "Pages of scans that were read from the row cache.");
    return cache;
}

void row_cache_free(struct row_cache *cache) {
    assert(cache == NULL || cache->bytes->value == 0);
    mem_free(cache);
}
