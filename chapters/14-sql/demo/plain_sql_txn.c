/* plain_sql_txn.c - the reads and writes of plain SQL, as calls of plain_txn.h or txn.h. */
#include "plain_sql_txn.h"

#include <utlist.h>

#include "mem.h"

/* A scan lists the keys that may exist, and then gets each one. */
struct plain_cursor {
    struct plain_sql_txn *txn;
    struct txn_cursor *stored; /* NULL once its keys are listed, or if the span is one key */
    struct memtable *keys;     /* that remain to be read */
    bool reverse;
    bool skips_inserted; /* INSERT ... SELECT must not meet its own rows */
    struct buf key, value;
    struct txn_row row;
    struct plain_cursor *next;
};

static struct plain_sql_txn *open_txns;
static struct plain_cursor *open_cursors;

/* NULL: it is a full transaction. */
static struct plain_sql_txn *plain_of(const struct txn *helper) {
    struct plain_sql_txn *txn;
    LL_SEARCH_SCALAR(open_txns, txn, gateway.helper, helper);
    return txn;
}

enum status plain_sql_txn_begin(struct plain_gateway gateway, struct plain_sql_txn **out,
                                struct error *error) {
    struct plain_sql_txn *txn = MEM_NEW(struct plain_sql_txn);
    txn->gateway = gateway;
    enum status status = plain_txn_begin(&txn->plain, &txn->gateway, error);
    if (status != STATUS_OK) {
        txn_free(gateway.helper);
        mem_free(txn);
        return status;
    }
    txn->written = memtable_new(NULL);
    txn->inserted = memtable_new(NULL);
    LL_PREPEND(open_txns, txn);
    *out = txn;
    return STATUS_OK;
}

void plain_sql_txn_end(struct plain_sql_txn *txn) {
    LL_DELETE(open_txns, txn);
    plain_txn_end(&txn->plain);
    txn_free(txn->gateway.helper);
    memtable_free(txn->written);
    memtable_free(txn->inserted);
    mem_free(txn);
}

enum status plain_sql_get(struct txn *txn, struct slice key, unsigned flags, struct buf *value,
                          struct error *error) {
    struct plain_sql_txn *own = plain_of(txn);
    if (own == NULL) return txn_get(txn, key, flags, value, error);
    buf_clear(value);
    return plain_txn_get(&own->plain, key, value, error);
}

enum status plain_sql_put(struct txn *txn, struct slice key, struct slice value,
                          struct error *error) {
    struct plain_sql_txn *own = plain_of(txn);
    if (own == NULL) return txn_put(txn, key, value, error);
    TRY(memtable_put(own->written, key, value));
    TRY(gateway_check_size(memtable_bytes(own->written), error));
    TRY(memtable_put(own->inserted, key, SLICE_EMPTY));
    return plain_txn_put(&own->plain, key, value);
}

/* The get puts the key into the read set, so of two concurrent inserts only one commits. */
enum status plain_sql_put_absent(struct txn *txn, struct slice key, struct slice value,
                                 unsigned flags, struct error *error) {
    if (plain_of(txn) == NULL) return txn_put_absent(txn, key, value, flags, error);
    struct buf old = BUF_INIT;
    enum status status = plain_sql_get(txn, key, 0, &old, error);
    buf_deinit(&old);
    if (status == STATUS_OK) return error_set(error, STATUS_EXISTS, "the key exists already");
    return status == STATUS_NOT_FOUND ? plain_sql_put(txn, key, value, error) : status;
}

enum status plain_sql_delete(struct txn *txn, struct slice key, struct error *error) {
    struct plain_sql_txn *own = plain_of(txn);
    return own ? plain_txn_delete(&own->plain, key) : txn_delete(txn, key, error);
}

enum status plain_sql_commit(struct txn *txn, struct error *error) {
    return plain_of(txn) ? STATUS_OK : txn_commit(txn, error);
}

void plain_sql_rollback(struct txn *txn) {
    if (plain_of(txn) == NULL) txn_rollback(txn);
}

/* ---- scans ---------------------------------------------------------------------------------- */

/* NULL: it is the cursor of a full transaction. */
static struct plain_cursor *plain_cursor_of(const struct txn_cursor *opaque) {
    struct plain_cursor *cursor;
    LL_FOREACH(open_cursors, cursor) {
        if ((const void *)cursor == opaque) break;
    }
    return cursor;
}

void plain_span_of_key(struct txn_scan *span, struct arena *arena) {
    span->end = slice_of(arena_string(arena, span->start), span->start.len + 1);
}

static bool is_one_key(const struct txn_scan *span) {
    size_t len = span->start.len;
    return span->end.len == len + 1 && span->end.data[len] == 0 &&
           slice_equal(span->start, slice_of(span->end.data, len));
}

static bool add_key(void *cursor, struct slice key, struct slice value) {
    (void)value;
    return memtable_put(((struct plain_cursor *)cursor)->keys, key, SLICE_EMPTY) == STATUS_OK;
}

/* The helper keeps a span that it lists in its own read set, so a row that appears there fails the
 * commit. A single key bypasses it, and is protected by the read set of plain_txn.c alone. */
struct txn_cursor *plain_sql_scan_open(struct txn *txn, const struct txn_scan *scan) {
    struct plain_sql_txn *own = plain_of(txn);
    if (own == NULL) return txn_scan_open(txn, scan);
    struct plain_cursor *cursor = MEM_NEW(struct plain_cursor);
    *cursor = (struct plain_cursor){.txn = own,
                                    .keys = memtable_new(NULL),
                                    .reverse = scan->reverse,
                                    .skips_inserted = scan->savepoint != NULL};
    if (is_one_key(scan))
        add_key(cursor, scan->start, SLICE_EMPTY);
    else
        cursor->stored =
            txn_scan_open(txn, &(struct txn_scan){.start = scan->start, .end = scan->end});
    memtable_scan(own->written, scan->start, scan->end, add_key, cursor);
    LL_PREPEND(open_cursors, cursor);
    return (struct txn_cursor *)cursor;
}

static enum status list_stored_keys(struct plain_cursor *cursor, struct error *error) {
    const struct txn_row *rows;
    for (size_t count = 1; count > 0;) {
        TRY(txn_scan_next(cursor->stored, &rows, &count, error));
        for (size_t i = 0; i < count; i++)
            TRY(memtable_put(cursor->keys, rows[i].key, SLICE_EMPTY));
    }
    txn_scan_close(cursor->stored);
    cursor->stored = NULL;
    return STATUS_OK;
}

/* Takes the next key off the list, and reads its row. NOT_FOUND: the scan does not see one. */
static enum status read_next_key(struct plain_cursor *cursor, struct error *error) {
    struct memtable_iterator it = memtable_iterator_of(cursor->keys);
    struct slice ignored;
    (cursor->reverse ? memtable_seek_last : memtable_seek_first)(&it);
    buf_clear(&cursor->key);
    buf_append_slice(&cursor->key, memtable_key(&it));
    struct slice key = buf_slice(&cursor->key);
    memtable_remove(cursor->keys, key);
    if (cursor->skips_inserted && memtable_get(cursor->txn->inserted, key, &ignored))
        return STATUS_NOT_FOUND;
    buf_clear(&cursor->value);
    TRY(plain_txn_get(&cursor->txn->plain, key, &cursor->value, error));
    cursor->row = (struct txn_row){key, buf_slice(&cursor->value)};
    return STATUS_OK;
}

enum status plain_sql_scan_next(struct txn_cursor *opaque, const struct txn_row **rows,
                                size_t *count, struct error *error) {
    struct plain_cursor *cursor = plain_cursor_of(opaque);
    if (cursor == NULL) return txn_scan_next(opaque, rows, count, error);
    if (cursor->stored != NULL) TRY(list_stored_keys(cursor, error));
    enum status status = STATUS_NOT_FOUND;
    while (status == STATUS_NOT_FOUND && memtable_count(cursor->keys) > 0)
        status = read_next_key(cursor, error);
    *rows = &cursor->row;
    *count = status == STATUS_OK ? 1 : 0;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void plain_sql_scan_close(struct txn_cursor *opaque) {
    struct plain_cursor *cursor = plain_cursor_of(opaque);
    txn_scan_close(cursor ? cursor->stored : opaque);
    if (cursor == NULL) return;
    LL_DELETE(open_cursors, cursor);
    memtable_free(cursor->keys);
    buf_deinit(&cursor->key);
    buf_deinit(&cursor->value);
    mem_free(cursor);
}
