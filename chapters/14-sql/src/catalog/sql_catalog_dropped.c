/* sql_catalog_dropped.c - notes of what nobody needs any more, and of what nobody may need. */
#include "codec.h"
#include "sql_catalog_store.h"
#include "txn_rows.h"

static void put_key(struct buf *out, struct sql_catalog_name what) {
    buf_append_slice(out, SQL_CATALOG_KEY(KEY_DROPPED, what.table_id));
    put_u32be(out, what.index_id);
}

enum status sql_catalog_put_dropped(struct txn *txn, const struct sql_catalog_dropped *dropped,
                                    struct error *error) {
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    put_key(&key, dropped->what);
    if (dropped->unused_since != 0) {
        put_u64le(&value, dropped->unused_since);
    } else if (dropped->since_ms != 0 || dropped->last_swept.len > 0) {
        put_u64le(&value, dropped->node_id);
        put_u64le(&value, dropped->since_ms);
        buf_append_slice(&value, dropped->last_swept);
    }
    enum status status = txn_put(txn, buf_slice(&key), buf_slice(&value), error);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

/* The note's empty value lets the transaction commit on a full disk (txn_reserve_internal.h). */
enum status sql_catalog_note_dropped(struct sql_catalog_view *view, struct sql_catalog_name what,
                                     struct sql_error *error) {
    struct error lower;
    struct sql_catalog_dropped dropped = {.what = what};
    view->changed = true;
    enum status status = sql_catalog_put_dropped(view->txn, &dropped, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

bool sql_catalog_was_noted(struct txn *txn, struct sql_catalog_name what) {
    struct buf start = BUF_INIT;
    struct buf end = BUF_INIT;
    put_key(&start, what);
    put_key(&end, (struct sql_catalog_name){what.table_id, what.index_id + 1});
    bool written = txn_has_written(txn, buf_slice(&start), buf_slice(&end));
    buf_deinit(&start);
    buf_deinit(&end);
    return written;
}

void sql_catalog_adopt_dropped(struct txn *txn, struct sql_catalog_name what,
                               hlc_timestamp moment) {
    struct buf key = BUF_INIT;
    put_key(&key, what);
    txn_adopt(txn, buf_slice(&key), moment, true);
    buf_deinit(&key);
}

static enum status decode(const struct txn_row *row, struct sql_catalog_dropped *out,
                          struct error *error) {
    struct reader key = reader_of(slice_from(row->key, 2 * sizeof(uint64_t)));
    struct reader value = reader_of(row->value);
    *out = (struct sql_catalog_dropped){.what.table_id = get_ordered_u64(&key)};
    out->what.index_id = get_u32be(&key);
    if (row->value.len == sizeof(uint64_t)) {
        out->unused_since = get_u64le(&value);
    } else if (row->value.len > 0) {
        out->node_id = get_u64le(&value);
        out->since_ms = get_u64le(&value);
        out->last_swept = get_raw(&value, value.len);
    }
    if (reader_done(&key) && reader_done(&value)) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "the list of dropped tables is damaged");
}

enum status sql_catalog_get_dropped(struct txn *txn, struct sql_catalog_name what,
                                    struct arena *arena, struct sql_catalog_dropped *out,
                                    struct error *error) {
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    put_key(&key, what);
    enum status status = txn_get(txn, buf_slice(&key), TXN_KEEP, &value, error);
    struct txn_row row = {buf_slice(&key), arena_dup_slice(arena, buf_slice(&value))};
    if (status == STATUS_OK) status = decode(&row, out, error);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

/* Only the chosen note is validated: others may come and go meanwhile. */
enum status sql_catalog_first_dropped(struct txn *txn, sql_catalog_is_free *is_free, void *arg,
                                      struct arena *arena, struct sql_catalog_dropped *out,
                                      struct error *error) {
    struct txn_rows rows =
        txn_rows_open(txn, (struct txn_scan){SQL_CATALOG_SPAN(KEY_DROPPED), .flags = TXN_LOOSE});
    enum status found = STATUS_NOT_FOUND;
    while (found != STATUS_OK && txn_rows_next(&rows, error)) {
        rows.status = decode(rows.row, out, error);
        found = rows.status == STATUS_OK && is_free(arg, out) ? STATUS_OK : STATUS_BUSY;
    }
    TRY(txn_rows_close(&rows));
    TRY(found);
    return sql_catalog_get_dropped(txn, out->what, arena, out, error);
}

enum status sql_catalog_forget_dropped(struct txn *txn, struct sql_catalog_name what,
                                       struct error *error) {
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    put_key(&key, what);
    enum status status = txn_get(txn, buf_slice(&key), TXN_KEEP, &value, error);
    if (status == STATUS_OK) status = txn_delete(txn, buf_slice(&key), error);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}
