/* sql_sequence_store.c - encodes, reads and writes the rows of sequences. */
#include "sql_sequence_store.h"

#include "mem.h"
#include "row_codec.h"
#include "sql_catalog.h"
#include "sql_context.h"
#include "txn_history.h"
#include "txn_locks.h"

/* Columns 1 to 3 are visible, as in PostgreSQL, and log_cnt stores the size of the window. 4 is the
 * hidden key. The options follow; the descriptor does not list them, so scans skip them. */
enum { KEY_COLUMN_ID = 4, FIRST_OPTION_ID = 5, FIELD_COUNT = 10 };

void sql_sequence_describe(struct sql_table *table) {
    static const struct sql_table_column columns[] = {
        {.id = 1, .name = "last_value", .type = {SQL_INT8, -1}, .not_null = true},
        {.id = 2, .name = "log_cnt", .type = {SQL_INT8, -1}, .not_null = true},
        {.id = 3, .name = "is_called", .type = {SQL_BOOL, -1}, .not_null = true},
        {.id = 4, .name = SQL_ROWID_NAME, .type = {SQL_INT8, -1}, .not_null = true, .hidden = true},
    };
    static const uint32_t key[] = {3};
    static const struct sql_index primary[] = {{.id = SQL_PRIMARY_INDEX_ID}};
    table->object.kind = AST_SEQUENCE;
    table->columns = columns;
    table->column_count = ARRAY_LEN(columns);
    table->key = key;
    table->key_count = ARRAY_LEN(key);
    table->indexes = primary;
    table->index_count = ARRAY_LEN(primary);
}

static void encode_key(uint64_t id, struct buf *key) {
    struct sql_datum one = sql_datum_int(SQL_INT8, 1);
    row_key_prefix(key, id, SQL_PRIMARY_INDEX_ID);
    row_key_put(key, &one);
}

void sql_sequence_encode(uint64_t id, const struct sql_sequence *sequence, uint32_t window,
                         struct buf *key, struct buf *value) {
    const int64_t options[] = {sequence->increment, sequence->minimum, sequence->maximum,
                               sequence->start,     sequence->cache,   sequence->cycle,
                               sequence->type};
    struct row_field fields[FIELD_COUNT] = {
        {.column_id = 1, .value = sql_datum_int(SQL_INT8, sequence->last_value)},
        {.column_id = 2, .value = sql_datum_int(SQL_INT8, window)},
        {.column_id = 3, .value = sql_datum_bool(sequence->is_called)},
    };
    for (uint32_t i = 0; i < ARRAY_LEN(options); i++)
        fields[3 + i] = (struct row_field){.column_id = FIRST_OPTION_ID + i,
                                           .value = sql_datum_int(SQL_INT8, options[i])};
    encode_key(id, key);
    row_value_encode(value, fields, FIELD_COUNT);
}

static enum status decode(struct slice key, struct slice value, struct sql_sequence *out,
                          uint32_t *window, struct error *error) {
    static const struct row_key_column row_id = {.column_id = KEY_COLUMN_ID, .type = SQL_INT8};
    uint32_t wanted[FIELD_COUNT] = {1, 2, 3};
    enum sql_type types[FIELD_COUNT] = {SQL_INT8, SQL_INT8, SQL_BOOL};
    int64_t values[FIELD_COUNT];
    struct row_decoder decoder;
    struct sql_batch batch;
    struct arena arena;
    for (uint32_t i = 3; i < FIELD_COUNT; i++) {
        wanted[i] = FIRST_OPTION_ID + i - 3;
        types[i] = SQL_INT8;
    }
    arena_init(&arena, 0);
    sql_batch_init(&batch, &arena, types, FIELD_COUNT, 1);
    row_decoder_init(&decoder, &arena, 0, &row_id, 1, wanted, types, FIELD_COUNT);
    enum status status = row_decode(&decoder, key, value, &batch, 0, &arena, error);
    for (uint32_t i = 0; i < FIELD_COUNT && status == STATUS_OK; i++)
        values[i] =
            types[i] == SQL_BOOL ? batch.columns[i].booleans[0] != 0 : batch.columns[i].integers[0];
    arena_deinit(&arena);
    if (status != STATUS_OK) return status;
    if (window != NULL) *window = (uint32_t)values[1];
    *out = (struct sql_sequence){.last_value = values[0],
                                 .is_called = values[2] != 0,
                                 .increment = values[3],
                                 .minimum = values[4],
                                 .maximum = values[5],
                                 .start = values[6],
                                 .cache = values[7],
                                 .cycle = values[8] != 0,
                                 .type = (enum sql_type)values[9]};
    return STATUS_OK;
}

static enum status refuse_read(uint64_t id, enum status status, const struct error *lower,
                               struct sql_error *error) {
    if (status != STATUS_NOT_FOUND) return sql_error_from(error, lower);
    return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE,
                         "the sequence with OID %u does not exist any more", sql_table_oid(id));
}

/* The product may exceed 64 signed bits, although the result is within the sequence's limits. */
static void move_last_value(struct sql_sequence *sequence, int64_t steps) {
    uint64_t distance = (uint64_t)steps * (uint64_t)sequence->increment;
    sequence->last_value = (int64_t)((uint64_t)sequence->last_value + distance);
}

enum status sql_sequence_read(struct txn *txn, uint64_t id, unsigned flags,
                              struct sql_sequence *out, uint32_t *window, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct buf key = BUF_INIT, value = BUF_INIT;
    encode_key(id, &key);
    enum status status = flags ? txn_get(txn, buf_slice(&key), flags, &value, &lower)
                               : txn_peek(txn, buf_slice(&key), &value, &lower);
    if (status == STATUS_OK)
        status = decode(buf_slice(&key), buf_slice(&value), out, window, &lower);
    buf_deinit(&key);
    buf_deinit(&value);
    return status == STATUS_OK ? STATUS_OK : refuse_read(id, status, &lower, error);
}

enum status sql_sequence_draw(struct txn *txn, uint64_t id, struct txn_draw_request request,
                              struct sql_sequence *out, bool *taken, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct buf key = BUF_INIT;
    struct txn_drawn drawn;
    uint32_t window = 0;
    encode_key(id, &key);
    enum status status = txn_draw(txn, buf_slice(&key), request, &drawn, &lower);
    if (status == STATUS_OK && drawn.value.len == 0) status = STATUS_NOT_FOUND;
    if (status == STATUS_OK) status = decode(buf_slice(&key), drawn.value, out, &window, &lower);
    buf_deinit(&key);
    if (status != STATUS_OK) return refuse_read(id, status, &lower, error);
    /* The leader also counts a window that was announced, but then not written. */
    bool is_reserved = window > 0 && drawn.left <= window;
    *taken = is_reserved && drawn.taken;
    if (is_reserved) move_last_value(out, -(int64_t)drawn.left);
    return STATUS_OK;
}

enum status sql_sequence_read_exact(struct txn *txn, uint64_t id, unsigned flags,
                                    struct sql_sequence *out, struct sql_error *error) {
    uint32_t window = 0;
    bool taken;
    TRY(sql_sequence_read(txn, id, flags, out, &window, error));
    if (window == 0 || txn_is_historical(txn)) return STATUS_OK;
    struct txn_draw_request request = {.count = flags & TXN_FOR_UPDATE ? TXN_DRAW_CLOSE : 0};
    return sql_sequence_draw(txn, id, request, out, &taken, error);
}

enum status sql_sequence_put(struct txn *txn, uint64_t id, const struct sql_sequence *sequence,
                             uint32_t window, struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    struct buf key = BUF_INIT, value = BUF_INIT;
    struct sql_sequence stored = *sequence;
    move_last_value(&stored, window);
    sql_sequence_encode(id, &stored, window, &key, &value);
    enum status status = txn_put_locked(txn, buf_slice(&key), buf_slice(&value), &lower);
    buf_deinit(&key);
    buf_deinit(&value);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}
