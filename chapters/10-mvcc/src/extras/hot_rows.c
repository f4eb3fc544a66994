/* hot_rows.c - the newest versions of frequently updated rows, in a memtable by user key. */
#include "hot_rows.h"

#include <assert.h>

#include "codec.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "mvcc_internal.h"
#include "rpc.h"

/* A full cache is emptied after refusing this many pages: the hot spot has moved. */
enum { REFUSALS_MAX = 4096 };

struct hot_rows {
    struct memtable *entries; /* NULL if there are none */
    size_t bytes;             /* its share of node_bytes */
    unsigned refusals;
    struct counter *node_bytes, *hits;
    struct buf key, encoded; /* scratch */
};

/* ---- entries -------------------------------------------------------------------------------- */

enum entry_kind { ENTRY_INVALID, ENTRY_NO_ROW, ENTRY_ROW };

struct entry {
    enum entry_kind kind;
    hlc_timestamp since;
    struct slice key, value;
};

static struct entry entry_at(const struct memtable_iterator *it) {
    if (!memtable_valid(it)) return (struct entry){.kind = ENTRY_INVALID};
    struct slice encoded = memtable_value(it);
    return (struct entry){.kind = (enum entry_kind)encoded.data[0],
                          .since = load_u64le(encoded.data + 1),
                          .key = memtable_key(it),
                          .value = slice_from(encoded, 1 + sizeof(hlc_timestamp))};
}

static struct entry entry_covering(const struct hot_rows *cache, struct slice key) {
    struct memtable_iterator it = memtable_iterator_of(cache->entries);
    memtable_seek_for_prev(&it, key);
    return entry_at(&it);
}

static void update_bytes(struct hot_rows *cache) {
    cache->node_bytes->value -= cache->bytes;
    cache->bytes = cache->entries ? memtable_bytes(cache->entries) : 0;
    cache->node_bytes->value += cache->bytes;
}

static void put_entry(struct hot_rows *cache, struct entry entry) {
    buf_clear(&cache->encoded);
    put_u8(&cache->encoded, (uint8_t)entry.kind);
    put_u64le(&cache->encoded, entry.since);
    buf_append_slice(&cache->encoded, entry.value);
    enum status status = memtable_put(cache->entries, entry.key, buf_slice(&cache->encoded));
    assert(status == STATUS_OK); /* the memtable has no limit of its own */
    update_bytes(cache);
}

/* A key that outlives its entry. */
static struct slice copy_key(struct hot_rows *cache, struct slice key) {
    buf_clear(&cache->key);
    buf_append_slice(&cache->key, key);
    return buf_slice(&cache->key);
}

static bool is_before_end(const struct memtable_iterator *it, struct slice end) {
    return memtable_valid(it) && (end.len == 0 || slice_compare(memtable_key(it), end) < 0);
}

static bool is_full(const struct hot_rows *cache) {
    return cache->bytes >= HOT_ROWS_RANGE_BYTES || cache->node_bytes->value >= HOT_ROWS_NODE_BYTES;
}

static void clear(struct hot_rows *cache) {
    memtable_free(cache->entries);
    cache->entries = NULL;
    cache->refusals = 0;
    buf_deinit(&cache->key);
    buf_deinit(&cache->encoded);
    update_bytes(cache);
}

/* ---- writes --------------------------------------------------------------------------------- */

/* An update replaces its entry. An insert, a delete or a version that arrives out of order
 * invalidates it. */
static void note_version(struct hot_rows *cache, struct slice key, hlc_timestamp version,
                         struct slice stored) {
    struct entry old = entry_covering(cache, key);
    if (old.kind == ENTRY_INVALID) return;
    struct slice value = slice_from(stored, 1);
    if (old.kind == ENTRY_ROW && stored.data[0] == MVCC_VALUE && slice_equal(old.key, key)) {
        /* A version that is applied early is reported twice. */
        if (version <= old.since && slice_equal(value, old.value)) return;
        if (version > old.since && (value.len <= old.value.len || !is_full(cache))) {
            put_entry(cache, (struct entry){ENTRY_ROW, version, key, value});
            return;
        }
    }
    put_entry(cache, (struct entry){.kind = ENTRY_INVALID, .key = copy_key(cache, old.key)});
}

/* Any removal from the engine clears the cache. So garbage collection frees the memory of rows that
 * are no longer updated. */
void hot_rows_note_write(struct hot_rows *cache, const struct write_op *op) {
    if (cache->entries == NULL) return;
    hlc_timestamp version;
    buf_clear(&cache->key);
    if (op->kind == WRITE_PUT && op->value.len > 0 && mvcc_decode(op->key, &cache->key, &version))
        note_version(cache, buf_slice(&cache->key), version, op->value);
    else
        clear(cache);
}

/* ---- pages ---------------------------------------------------------------------------------- */

/* Makes an entry begin at `key`, without changing what the cache says. */
static void split_at(struct hot_rows *cache, struct slice key) {
    struct entry old = entry_covering(cache, key);
    if (slice_equal(old.key, key)) return;
    enum entry_kind kind = old.kind == ENTRY_INVALID ? ENTRY_INVALID : ENTRY_NO_ROW;
    put_entry(cache, (struct entry){kind, old.since, key, SLICE_EMPTY});
}

void hot_rows_add(struct hot_rows *cache, const struct mvcc_scan_options *scan,
                  const Cairn__KvScanReply *page) {
    if (is_full(cache)) {
        if (++cache->refusals == REFUSALS_MAX) clear(cache);
        return;
    }
    if (cache->entries == NULL) cache->entries = memtable_new(NULL);
    struct slice start = scan->start, end = scan->end;
    if (page->more) *(scan->reverse ? &start : &end) = rpc_slice(page->resume_key);
    if (end.len > 0) split_at(cache, end);
    struct memtable_iterator it = memtable_iterator_of(cache->entries);
    for (memtable_seek(&it, start); is_before_end(&it, end);) {
        struct slice key = copy_key(cache, memtable_key(&it));
        memtable_next(&it);
        memtable_remove(cache->entries, key);
    }
    put_entry(cache, (struct entry){ENTRY_NO_ROW, page->newest, start, SLICE_EMPTY});
    for (size_t i = 0; i < page->n_rows; i++)
        put_entry(cache, (struct entry){ENTRY_ROW, page->newest, rpc_slice(page->rows[i]->key),
                                        rpc_slice(page->rows[i]->value)});
}

static struct memtable_iterator first_entry(const struct hot_rows *cache,
                                            const struct mvcc_scan_options *scan) {
    struct memtable_iterator it = memtable_iterator_of(cache->entries);
    if (!scan->reverse)
        memtable_seek_for_prev(&it, scan->start);
    else if (scan->end.len > 0)
        memtable_seek_before(&it, scan->end);
    else
        memtable_seek_last(&it);
    return it;
}

/* False if the entries so far cover the scan. */
static bool next_entry(struct memtable_iterator *it, const struct mvcc_scan_options *scan) {
    if (!scan->reverse) {
        memtable_next(it);
        return is_before_end(it, scan->end);
    }
    if (slice_compare(memtable_key(it), scan->start) <= 0) return false;
    memtable_prev(it);
    return true;
}

bool hot_rows_read(struct hot_rows *cache, const struct mvcc_scan_options *scan, size_t limit_rows,
                   size_t limit_bytes, struct arena *arena, Cairn__KvScanReply *page) {
    if (cache->entries == NULL || (scan->end.len > 0 && slice_compare(scan->start, scan->end) >= 0))
        return false;
    Cairn__KvScanReply read = *page;
    size_t bytes = 0;
    struct memtable_iterator it = first_entry(cache, scan);
    do {
        struct entry entry = entry_at(&it);
        if (entry.kind == ENTRY_INVALID || entry.since > scan->timestamp) return false;
        if (entry.since > read.newest) read.newest = entry.since;
        if (entry.kind == ENTRY_NO_ROW || slice_compare(entry.key, scan->start) < 0) continue;
        Cairn__KvRow *row = read.rows[read.n_rows++] = ARENA_NEW(arena, Cairn__KvRow);
        cairn__kv_row__init(row);
        row->key = rpc_bytes(arena_dup_slice(arena, entry.key));
        row->value = rpc_bytes(arena_dup_slice(arena, entry.value));
        bytes += entry.key.len + entry.value.len;
        read.more = read.n_rows == limit_rows || bytes >= limit_bytes;
        if (read.more)
            read.resume_key = rpc_bytes(mvcc_resume_key(arena, scan->reverse, entry.key));
    } while (!read.more && next_entry(&it, scan));
    *page = read;
    counter_add(cache->hits, 1);
    return true;
}

/* ---- life ----------------------------------------------------------------------------------- */

struct hot_rows *hot_rows_new(struct metrics *metrics) {
    struct hot_rows *cache = MEM_NEW(struct hot_rows);
    cache->node_bytes = metrics_gauge(metrics, "cairn_hot_rows_bytes",
                                      "Memory of cached rows that have many versions.");
    cache->hits = metrics_counter(metrics, "cairn_hot_rows_hits_total",
                                  "Pages of scans that were read from the cache of hot rows.");
    return cache;
}

void hot_rows_free(struct hot_rows *cache) {
    if (cache == NULL) return;
    clear(cache);
    mem_free(cache);
}

void hot_rows_offer(struct hot_rows *cache, const struct evaluation *evaluation,
                    const struct mvcc_scan *scan, size_t keys,
                    const struct mvcc_scan_options *options, const Cairn__KvScanReply *page) {
    enum { ROWS_MIN = 8, MOVES_PER_KEY_MIN = 3 };
    if (cache && page->n_rows >= ROWS_MIN && mvcc_scan_moves(scan) >= MOVES_PER_KEY_MIN * keys &&
        !mvcc_scan_met_newer(scan) && !store_is_applying(evaluation_store(evaluation)))
        hot_rows_add(cache, options, page);
}
