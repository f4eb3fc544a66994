/* sql_sampler.c - see the header. All numbers are varints.
 *
 *   program   0, which begins no plan; the sample's capacity; a lower bound on the rows before
 *   result    for each row that may be kept, and for the page's last row: the number of rows since
 *             the previous one, itself included; its key; its value
 */
#include "sql_sampler.h"

#include "codec.h"
#include "mem.h"
#include "mvcc_digest.h"
#include "sql_shards.h"

enum { RESULT_BYTES = 1024 * 1024 }; /* then the page ends */
#define SNAPSHOT_NS (10 * NS_PER_S)

/* From 0 to below `rows`. */
static uint64_t place_of(struct slice key, uint64_t rows) {
    return (uint64_t)((double)(checksum64(key, 0) >> 32) / 0x1p32 * (double)rows);
}

/* ---- at the range ---------------------------------------------------------------------------- */

static void put_row(struct buf *result, uint64_t rows, struct slice key, struct slice value) {
    put_varint(result, rows);
    put_bytes(result, key);
    put_bytes(result, value);
}

bool sql_sampler_digest(struct slice program, struct mvcc_feed *feed) {
    struct reader reader = reader_of(program);
    uint64_t tag = get_varint(&reader), capacity = get_varint(&reader), rows = get_varint(&reader);
    if (tag != 0 || !reader_done(&reader)) return false;
    struct buf result = BUF_INIT, last_key = BUF_INIT;
    struct slice key, value;
    uint64_t reported = rows;
    while (result.len < RESULT_BYTES && mvcc_feed_next(feed, &key, &value)) {
        buf_clear(&last_key);
        buf_append_slice(&last_key, key);
        if (place_of(key, ++rows) >= capacity) continue;
        put_row(&result, rows - reported, key, value);
        reported = rows;
    }
    if (rows > reported) put_row(&result, rows - reported, buf_slice(&last_key), SLICE_EMPTY);
    if (result.len > 0) mvcc_feed_give(feed, buf_slice(&result));
    buf_deinit(&result);
    buf_deinit(&last_key);
    return true;
}

/* ---- at the gateway -------------------------------------------------------------------------- */

struct kept_rows {
    struct sql_sample *sample;
    struct txn_row rows[SQL_BATCH_ROWS];
    uint64_t places[SQL_BATCH_ROWS];
    uint32_t count;
};

/* A sample that has seen fewer rows than it has places puts a row into the next one. */
static enum status put_in_places(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    struct kept_rows *kept = arg;
    uint64_t seen = kept->sample->rows;
    for (uint16_t i = 0; i < kept->count; i++) {
        struct sql_batch one = *rows;
        one.selection = (struct sql_selection){.rows = &i, .count = 1};
        kept->sample->rows = kept->places[i];
        sql_sample_add(kept->sample, &one);
    }
    kept->sample->rows = seen;
    return sql_arena_check(kept->sample->arena, error);
}

static enum status take_result(struct sql_walk *walk, struct slice result, struct kept_rows *kept,
                               struct sql_error *error) {
    struct sql_sample *sample = kept->sample;
    struct reader reader = reader_of(result);
    struct txn_row row = {0};
    while (reader.len > 0) {
        for (kept->count = 0; reader.len > 0 && kept->count < SQL_BATCH_ROWS;) {
            sample->rows += get_varint(&reader);
            row.key = get_bytes(&reader);
            row.value = get_bytes(&reader);
            kept->rows[kept->count] = row;
            kept->places[kept->count] = place_of(row.key, sample->rows);
            kept->count += kept->places[kept->count] < sample->capacity;
        }
        if (reader.failed)
            return sql_error_set(error, SQLSTATE_INTERNAL_ERROR, "a range's sample is malformed");
        if (kept->count == 0) break;
        TRY(sql_walk_decode(walk->table, kept->rows, kept->count, sample->arena->budget,
                            put_in_places, kept, error));
    }
    buf_clear(&walk->next);
    buf_append_slice(&walk->next, row.key);
    buf_append_byte(&walk->next, 0);
    return STATUS_OK;
}

static enum status take_page(struct sql_walk *walk, struct txn_cursor *cursor,
                             struct kept_rows *kept, struct sql_error *error) {
    struct buf program = BUF_INIT;
    put_varint(&program, 0);
    put_varint(&program, kept->sample->capacity);
    put_varint(&program, kept->sample->rows);
    txn_scan_set_program(cursor, buf_slice(&program));
    buf_deinit(&program);
    const struct txn_row *results;
    size_t count = 0;
    struct error lower;
    enum status status = txn_scan_next(cursor, &results, &count, &lower);
    if (status == STATUS_TOO_LARGE) return STATUS_UNSUPPORTED;
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    walk->done = count == 0;
    for (size_t i = 0; i < count; i++)
        TRY(take_result(walk, results[i].value, kept, error));
    struct pace *pace = arena_pace(kept->sample->arena);
    return pace_step(pace, PACE_STEPS) ? STATUS_OK : sql_pace_check(pace, error);
}

enum status sql_sampler_read(struct sql_walk *walk, const struct sql_server_options *options,
                             const struct request *request, struct sql_sample *sample,
                             struct sql_error *error) {
    uint64_t end_ns = env_deadline_ns(options->env, SNAPSHOT_NS);
    struct txn *txn = txn_begin(options->txns, request);
    struct buf start = BUF_INIT, end = BUF_INIT;
    sql_index_span(walk->table, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct txn_scan scan = {
        .start = buf_slice(&walk->next), .end = buf_slice(&end), .flags = TXN_LOOSE};
    struct txn_cursor *cursor = txn_scan_open(txn, &scan);
    struct kept_rows *kept = MEM_NEW(struct kept_rows);
    kept->sample = sample;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && !walk->done && env_now_ns(options->env) < end_ns) {
        txn_set_request(txn, request);
        status = take_page(walk, cursor, kept, error);
    }
    txn_scan_close(cursor);
    txn_free(txn);
    buf_clear(&walk->end); /* the walk may have passed it */
    mem_free(kept);
    buf_deinit(&start);
    buf_deinit(&end);
    return status;
}
