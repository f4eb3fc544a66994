/* sql_holds.c - reads and writes the rows of GC holds. */
#include "sql_holds.h"

#include "codec.h"
#include "txn_rows.h"

static void put_key(struct buf *key, const char *name) {
    buf_append_slice(key, SQL_CATALOG_PREFIX(KEY_HOLD));
    buf_append_string(key, name);
}

void sql_hold_encode(const struct sql_hold *hold, struct buf *key, struct buf *value) {
    put_key(key, hold->name);
    put_u64le(value, hold->timestamp);
    put_u64le(value, hold->expiry);
    buf_append_slice(value, hold->details);
}

static enum status decode(struct slice key, struct slice value, struct arena *arena,
                          struct sql_hold *out, struct error *error) {
    struct reader reader = reader_of(value);
    out->name = arena_string(arena, slice_from(key, SQL_CATALOG_PREFIX_BYTES));
    out->timestamp = get_u64le(&reader);
    out->expiry = get_u64le(&reader);
    out->details = arena_dup_slice(arena, get_raw(&reader, reader.len));
    if (reader_ok(&reader)) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "a GC hold is malformed");
}

enum status sql_hold_put(struct txn *txn, const struct sql_hold *hold, struct error *error) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    sql_hold_encode(hold, &key, &value);
    enum status status = txn_put(txn, buf_slice(&key), buf_slice(&value), error);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

enum status sql_hold_delete(struct txn *txn, const char *name, struct error *error) {
    struct buf key = BUF_INIT;
    put_key(&key, name);
    enum status status = txn_delete(txn, buf_slice(&key), error);
    buf_deinit(&key);
    return status;
}

enum status sql_hold_get(struct txn *txn, const char *name, struct arena *arena,
                         struct sql_hold *out, struct error *error) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    put_key(&key, name);
    enum status status = txn_get(txn, buf_slice(&key), TXN_KEEP, &value, error);
    if (status == STATUS_OK) status = decode(buf_slice(&key), buf_slice(&value), arena, out, error);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

enum status sql_holds_list(struct txn *txn, struct arena *arena, struct sql_hold **holds,
                           size_t *count, struct error *error) {
    struct txn_rows rows =
        txn_rows_open(txn, (struct txn_scan){SQL_CATALOG_SPAN(KEY_HOLD), .flags = TXN_LOOSE});
    for (*holds = NULL, *count = 0; txn_rows_next(&rows, error);) {
        ARENA_GROW(arena, *holds, *count);
        rows.status = decode(rows.row->key, rows.row->value, arena, &(*holds)[(*count)++], error);
    }
    return txn_rows_close(&rows);
}

enum status sql_holds_oldest(struct txn *txn, hlc_timestamp *out, struct error *error) {
    struct arena arena;
    struct sql_hold *holds = NULL;
    size_t count = 0;
    arena_init(&arena, 0);
    enum status status = sql_holds_list(txn, &arena, &holds, &count, error);
    *out = HLC_MAX;
    for (size_t i = 0; i < count; i++) {
        if (holds[i].expiry > txn_read_timestamp(txn) && holds[i].timestamp < *out)
            *out = holds[i].timestamp;
    }
    arena_deinit(&arena);
    return status;
}
