/* sql_shards.c - keys into their shards, and a cursor for each shard into one. */
#include "sql_shards.h"

#include "hash_ring.h"
#include "mem.h"
#include "sql_server.h"

enum {
    INDEX_ID_AT = sizeof(uint64_t),
    MARKER_AT = ROW_KEY_PREFIX_BYTES,
    MERGED_PAGE_ROWS = 256 /* at most, for every shard holds a page */
};

struct shard_cursor {
    struct txn_cursor *cursor;  /* NULL: not opened yet */
    const struct txn_row *rows; /* what is left of its page */
    size_t count;
    bool done;
};

/* ---- keys ------------------------------------------------------------------------------------ */

/* Also for the key behind all rows, which has the next index id. */
void sql_shard_move(uint8_t *key, unsigned shard) {
    uint32_t beyond = load_u32be(key + INDEX_ID_AT) - SQL_PRIMARY_INDEX_ID;
    store_u32be(key + INDEX_ID_AT, ROW_FIRST_SHARD_ID + shard + beyond);
}

int64_t sql_rowid_of_key(struct slice key) {
    struct reader reader = reader_of(key);
    (void)get_raw(&reader, MARKER_AT + 1);
    return get_ordered_i64(&reader);
}

static void spread_key(const struct sql_table *table, struct buf *key) {
    int64_t rowid = sql_rowid_of_key(buf_slice(key));
    uint8_t run[sizeof(rowid)];
    if (rowid < table->spread_from) return;
    store_u64be(run, sql_rowid_run(rowid));
    unsigned shard = hash_ring_shard(slice_of(run, sizeof(run)), table->spread_shards);
    key->data[MARKER_AT] = (uint8_t)(ROW_FIRST_SHARD_MARKER + shard);
}

void sql_shard_key(const struct sql_table *table, struct buf *key) {
    struct slice columns = slice_from(buf_slice(key), ROW_KEY_PREFIX_BYTES);
    if (table->spread_shards > 0) spread_key(table, key);
    if (table->hash_shards > 0)
        sql_shard_move(key->data, hash_ring_shard(columns, table->hash_shards));
}

void sql_index_span(const struct sql_table *table, uint32_t index_id, struct buf *start,
                    struct buf *end) {
    bool sharded = index_id == SQL_PRIMARY_INDEX_ID && table->hash_shards > 0;
    uint32_t first = sharded ? ROW_FIRST_SHARD_ID : index_id;
    buf_clear(start);
    buf_clear(end);
    row_key_prefix(start, sql_table_storage(table), first);
    row_key_prefix(end, sql_table_storage(table), first + (sharded ? table->hash_shards : 1));
}

/* ---- scans ----------------------------------------------------------------------------------- */

/* The bound of a scan, for the cursor `number` of a spread table. The first cursor's rows have the
 * usual marker, which a bound within the column has too. */
static struct slice bound_in_spread(struct arena *arena, struct slice key, unsigned number) {
    enum { USUAL = 1 };
    size_t len = key.len > MARKER_AT ? key.len : MARKER_AT + 1;
    uint8_t *copy = arena_zalloc(arena, len);
    memcpy(copy, key.data, key.len);
    bool before = load_u32be(copy + INDEX_ID_AT) == SQL_PRIMARY_INDEX_ID && copy[MARKER_AT] < USUAL;
    bool inside =
        load_u32be(copy + INDEX_ID_AT) == SQL_PRIMARY_INDEX_ID && copy[MARKER_AT] == USUAL;
    unsigned marker = number == 0 ? USUAL : ROW_FIRST_SHARD_MARKER + number - 1;
    store_u32be(copy + INDEX_ID_AT, SQL_PRIMARY_INDEX_ID);
    copy[MARKER_AT] = (uint8_t)(before || inside ? marker : marker + 1);
    return slice_of(copy, inside ? len : MARKER_AT + 1);
}

static struct slice key_in_shard(const struct sql_shard_scan *scan, struct arena *arena,
                                 struct slice key, unsigned shard) {
    if (scan->spread) return bound_in_spread(arena, key, shard);
    uint8_t *copy = arena_dup(arena, key.data, key.len);
    sql_shard_move(copy, shard);
    return slice_of(copy, key.len);
}

/* One cursor for the scan's keys in these shards, with gaps from each shard to the next. */
static struct txn_cursor *open_shards(const struct sql_shard_scan *scan, unsigned first,
                                      unsigned last) {
    const struct txn_scan *whole = &scan->scan;
    struct txn_scan piece = *whole;
    struct arena arena;
    arena_init(&arena, 0);
    piece.start = key_in_shard(scan, &arena, whole->start, first);
    struct slice *gap =
        ARENA_ARRAY(&arena, struct slice, 2 * (whole->gap_count + 1) * (last - first + 1));
    piece.gaps = gap;
    for (unsigned shard = first; shard <= last; shard++) {
        struct slice start = key_in_shard(scan, &arena, whole->start, shard);
        if (shard > first && !slice_equal(piece.end, start)) {
            *gap++ = piece.end;
            *gap++ = start;
        }
        for (size_t i = 0; i < 2 * whole->gap_count; i++)
            *gap++ = key_in_shard(scan, &arena, whole->gaps[i], shard);
        piece.end = key_in_shard(scan, &arena, whole->end, shard);
    }
    piece.gap_count = (size_t)(gap - piece.gaps) / 2;
    struct txn_cursor *cursor = txn_scan_open(scan->txn, &piece);
    arena_deinit(&arena);
    return cursor;
}

void sql_shard_scan_open(struct sql_shard_scan *scan, struct txn *txn,
                         const struct sql_table *table, const struct txn_scan *unsharded) {
    bool spread = table->spread_shards > 0;
    unsigned shard_count = sql_table_shards(table) + spread;
    *scan = (struct sql_shard_scan){.txn = txn,
                                    .scan = *unsharded,
                                    .shards = mem_zalloc(shard_count * sizeof(*scan->shards)),
                                    .shard_count = shard_count,
                                    .spread = spread};
    if (unsharded->program.len == 0) {
        scan->merged = mem_alloc(MERGED_PAGE_ROWS * sizeof(*scan->merged));
        if (scan->scan.page_rows > MERGED_PAGE_ROWS) scan->scan.page_rows = MERGED_PAGE_ROWS;
    } else {
        /* The shards follow each other, and one cursor keeps all their ranges at work. */
        scan->shards[0].cursor = open_shards(scan, 0, shard_count - 1);
        scan->shard_count = 1;
    }
}

void sql_shard_scan_set_program(struct sql_shard_scan *scan, struct slice program) {
    txn_scan_set_program(scan->shards[0].cursor, program);
}

/* Afterwards the shard has rows, or it is done. */
static enum status fill_shard(struct sql_shard_scan *scan, unsigned number, struct error *error) {
    struct shard_cursor *shard = &scan->shards[number];
    if (shard->count > 0 || shard->done) return STATUS_OK;
    if (shard->cursor)
        txn_scan_grow(shard->cursor, MERGED_PAGE_ROWS); /* a small first page was not enough */
    else
        shard->cursor = open_shards(scan, number, number);
    enum status status = txn_scan_next(shard->cursor, &shard->rows, &shard->count, error);
    shard->done = status == STATUS_OK && shard->count == 0;
    return status;
}

/* The one whose row is next; NULL: none has any. */
static struct shard_cursor *leading_shard(const struct sql_shard_scan *scan) {
    struct shard_cursor *best = NULL;
    struct slice best_key = SLICE_EMPTY;
    for (unsigned i = 0; i < scan->shard_count; i++) {
        if (scan->shards[i].count == 0) continue;
        struct slice key = slice_from(scan->shards[i].rows->key, MARKER_AT + (size_t)scan->spread);
        if (best && (slice_compare(key, best_key) < 0) == scan->scan.reverse) continue;
        best = &scan->shards[i];
        best_key = key;
    }
    return best;
}

/* The page ends when a shard's does: its next one would take away rows that are borrowed here. */
static size_t merge_pages(struct sql_shard_scan *scan) {
    size_t count = 0;
    struct shard_cursor *shard;
    while (count < MERGED_PAGE_ROWS && (shard = leading_shard(scan))) {
        scan->merged[count++] = *shard->rows++;
        if (--shard->count == 0) break;
    }
    return count;
}

enum status sql_shard_scan_next(struct sql_shard_scan *scan, const struct txn_row **rows,
                                size_t *count, struct error *error) {
    *count = 0;
    if (!scan->merged) return txn_scan_next(scan->shards[0].cursor, rows, count, error);
    for (unsigned i = 0; i < scan->shard_count; i++)
        TRY(fill_shard(scan, i, error));
    *rows = scan->merged;
    *count = merge_pages(scan);
    return STATUS_OK;
}

void sql_shard_scan_close(struct sql_shard_scan *scan) {
    for (unsigned i = 0; i < scan->shard_count; i++)
        txn_scan_close(scan->shards[i].cursor);
    mem_free(scan->shards);
    mem_free(scan->merged);
    *scan = (struct sql_shard_scan){0};
}
