/* row_codec.c - rows to bytes and back. Knows types and ids, not tables or transactions.
 *
 * Invariants of a key column
 *  1. If a value comes before another one, so does its key.
 *  2. Equal values have the same key.
 *  3. No key is the beginning of another one of the same column. */
#include "row_codec.h"

#include <assert.h>
#include <math.h>

#include "calendar.h"

/* ---- keys ----------------------------------------------------------------------------------- */

/* A column that descends has all its bytes inverted: NULLs come first then, unless they are marked
 * to come last. */
enum key_marker { KEY_NULL_FIRST = 0x00, KEY_VALUE = 0x01, KEY_NULL = 0xFE };

void row_key_prefix(struct buf *out, uint64_t table_id, uint32_t index_id) {
    put_ordered_u64(out, table_id);
    put_u32be(out, index_id);
}

bool row_key_read_prefix(struct slice key, uint64_t *table_id, uint32_t *index_id) {
    struct reader reader = reader_of(key);
    *table_id = get_ordered_u64(&reader);
    *index_id = get_u32be(&reader);
    return reader_ok(&reader);
}

/* Writes eight bytes to `key`, which compare with memcmp as the integers do. */
static void encode_integer(uint8_t *key, int64_t value) {
    store_u64be(key, (uint64_t)value ^ (UINT64_C(1) << 63));
}

/* Writes the string to `key`, with each zero byte as 00 FF, and the terminator 00 01 after it.
 * Returns the number of bytes written. `key` has room for 2 * string.len + 2 bytes. */
static size_t encode_string(uint8_t *key, struct slice string) {
    uint8_t *out = key;
    for (size_t i = 0; i < string.len; i++) {
        *out++ = string.data[i];
        if (string.data[i] == 0x00) *out++ = 0xFF;
    }
    *out++ = 0x00;
    *out++ = 0x01;
    return (size_t)(out - key);
}

/* These append the bytes that get_ordered_i64 and get_ordered_bytes (codec.h) read. */
static void append_integer(struct buf *out, int64_t value) {
    encode_integer(buf_extend(out, sizeof(value)), value);
}

static void append_string(struct buf *out, struct slice string) {
    size_t room = 2 * string.len + 2;
    size_t used = encode_string(buf_extend(out, room), string);
    assert(used <= room);
    out->len -= room - used;
}

/* Appends a value whose stored form does not sort, or is not unique: a decimal, an interval, or a
 * type such as char(n). Returns false, and appends nothing, for any other. */
static bool put_normalized(struct buf *out, const struct sql_datum *value) {
    sql_sorted_bytes *sorted = sql_type_sorted_bytes(value->type);
    enum sql_storage storage = sql_type_storage(value->type);
    if (sorted != NULL) {
        struct buf scratch = BUF_INIT;
        append_string(out, sorted(value, &scratch));
        buf_deinit(&scratch);
    } else if (storage == SQL_STORE_NUMERIC) {
        put_ordered_numeric(out, &value->numeric);
    } else if (storage == SQL_STORE_INTERVAL) {
        struct sql_length length = sql_interval_length(value->interval);
        append_integer(out, length.days);
        append_integer(out, length.us);
    } else {
        return false;
    }
    return true;
}

void row_key_put(struct buf *out, const struct sql_datum *value) {
    put_u8(out, value->is_null ? KEY_NULL : KEY_VALUE);
    if (value->is_null || put_normalized(out, value)) return;
    switch (sql_type_storage(value->type)) {
    case SQL_STORE_INT:
        append_integer(out, value->integer);
        break;
    case SQL_STORE_FLOAT:
        put_ordered_f64(out, value->float8);
        break;
    case SQL_STORE_BOOL:
        put_u8(out, value->boolean);
        break;
    case SQL_STORE_BYTES:
        append_string(out, value->text);
        break;
    case SQL_STORE_NUMERIC:
    case SQL_STORE_INTERVAL:
        break; /* always normalized */
    }
}

static void invert(uint8_t *bytes, size_t len) {
    for (size_t i = 0; i < len; i++)
        bytes[i] = (uint8_t)~bytes[i];
}

/* Appends one column in the given order. The bytes that `out` already holds do not change. */
void row_key_put_ordered(struct buf *out, const struct sql_datum *value, struct row_order order) {
    size_t start = out->len;
    row_key_put(out, value);
    bool unusual = order.nulls_first != order.descending;
    if (value->is_null && unusual) out->data[start] = KEY_NULL_FIRST;
    if (order.descending) invert(out->data + start, out->len - start);
}

void row_key_put_not_null(struct buf *out, struct row_order order) {
    put_u8(out, order.descending ? (uint8_t)~KEY_VALUE : KEY_VALUE);
}

bool row_key_may_lose(enum sql_type type) {
    enum sql_storage storage = sql_type_storage(type);
    return storage == SQL_STORE_FLOAT || storage == SQL_STORE_NUMERIC ||
           storage == SQL_STORE_INTERVAL || sql_type_sorted_bytes(type) != NULL;
}

bool row_key_is_exact(const struct sql_datum *value) {
    if (value->is_null) return true;
    if (sql_type_storage(value->type) == SQL_STORE_INTERVAL) {
        struct sql_interval interval = value->interval;
        return interval.months == 0 && interval.us >= 0 && interval.us < US_PER_DAY;
    }
    if (sql_type_sorted_bytes(value->type) != NULL) return false;
    if (sql_type_storage(value->type) == SQL_STORE_FLOAT) {
        return value->float8 != 0 || !signbit(value->float8);
    }
    if (sql_type_storage(value->type) != SQL_STORE_NUMERIC) return true;
    struct buf key = BUF_INIT;
    struct buf exact = BUF_INIT;
    struct buf again = BUF_INIT;
    struct arena arena;
    arena_init(&arena, 0);
    put_ordered_numeric(&key, &value->numeric);
    struct reader reader = reader_of(buf_slice(&key));
    struct numeric read = get_ordered_numeric(&reader, &arena);
    put_numeric(&exact, &value->numeric);
    put_numeric(&again, &read);
    bool same = slice_equal(buf_slice(&exact), buf_slice(&again));
    buf_deinit(&key);
    buf_deinit(&exact);
    buf_deinit(&again);
    arena_deinit(&arena);
    return same;
}

/* get_ordered_bytes without a copy: what holds no zero byte, as text, lies in the key as it is. */
static struct slice get_key_bytes(struct reader *reader, struct arena *arena) {
    const uint8_t *end = reader->len == 0 ? NULL : memchr(reader->data, 0, reader->len);
    size_t len = end == NULL ? 0 : (size_t)(end - reader->data);
    if (end != NULL && reader->len >= len + 2 && end[1] == 0x01) {
        struct slice text = get_raw(reader, len);
        (void)get_raw(reader, 2);
        return text;
    }
    struct buf bytes = BUF_INIT;
    get_ordered_bytes(reader, &bytes);
    struct slice copy = arena_dup_slice(arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return copy;
}

static int32_t clamp_to_int32(int64_t value) {
    return value > INT32_MAX ? INT32_MAX : value < INT32_MIN ? INT32_MIN : (int32_t)value;
}

/* In days. Where these would be too many: in months, then days, then microseconds. */
static struct sql_interval get_key_interval(struct reader *reader) {
    int64_t days = get_ordered_i64(reader);
    int64_t us = get_ordered_i64(reader);
    struct sql_interval interval = {.months =
                                        days == (int32_t)days ? 0 : clamp_to_int32(days / 30)};
    days -= (int64_t)interval.months * 30;
    interval.days = clamp_to_int32(days);
    __int128 rest_us = (__int128)(days - interval.days) * US_PER_DAY + us;
    interval.us = (int64_t)rest_us;
    reader->failed |= us < 0 || us >= US_PER_DAY || rest_us != interval.us;
    return interval;
}

static uint8_t get_bool(struct reader *reader) {
    uint8_t value = get_u8(reader);
    reader->failed |= value > 1;
    return value & 1;
}

struct sql_datum row_key_get(struct reader *reader, enum sql_type type, struct arena *arena) {
    struct sql_datum datum = {.type = type};
    uint8_t marker = get_u8(reader);
    if (marker == KEY_NULL || marker == KEY_NULL_FIRST) return sql_datum_null(type);
    reader->failed |= marker != KEY_VALUE && !(type == SQL_INT8 && row_is_shard_marker(marker));
    if (!reader_ok(reader)) return sql_datum_null(type);
    switch (sql_type_storage(type)) {
    case SQL_STORE_INT:
        datum.integer = get_ordered_i64(reader);
        reader->failed |= !sql_type_holds(type, datum.integer);
        break;
    case SQL_STORE_FLOAT:
        datum.float8 = get_ordered_f64(reader);
        break;
    case SQL_STORE_BOOL:
        datum.boolean = get_bool(reader);
        break;
    case SQL_STORE_NUMERIC:
        datum.numeric = get_ordered_numeric(reader, arena);
        break;
    case SQL_STORE_INTERVAL:
        datum.interval = get_key_interval(reader);
        break;
    case SQL_STORE_BYTES:
        datum.text = get_key_bytes(reader, arena);
        /* What sorts like an array is none: only the row's value has it. */
        datum.is_null = type != SQL_BPCHAR && sql_type_sorted_bytes(type) != NULL;
        break;
    }
    return reader_ok(reader) ? datum : sql_datum_null(type);
}

struct sql_datum row_key_get_ordered(struct reader *reader, enum sql_type type,
                                     struct row_order order, struct arena *arena) {
    if (!order.descending) return row_key_get(reader, type, arena);
    uint8_t *upright = arena_dup(arena, reader->data, reader->len);
    invert(upright, reader->len);
    struct reader inner = reader_of(slice_of(upright, reader->len));
    struct sql_datum datum = row_key_get(&inner, type, arena);
    (void)get_raw(reader, reader->len - inner.len);
    reader->failed |= inner.failed;
    return datum;
}

/* ---- entries -------------------------------------------------------------------------------- */

void row_entry_put(struct buf *key, struct buf *value, struct slice row_key, bool shared) {
    put_varint(value, shared ? row_key.len : 0);
    if (shared) {
        buf_append_slice(key, row_key);
    } else {
        put_bytes(value, row_key);
    }
}

bool row_entry_read(struct slice key, struct slice value, struct slice *row_key,
                    struct slice *fields) {
    struct reader reader = reader_of(value);
    uint64_t shared = get_varint(&reader);
    if (key.len < ROW_KEY_PREFIX_BYTES || shared > key.len - ROW_KEY_PREFIX_BYTES) return false;
    *row_key = shared > 0 ? slice_from(key, key.len - shared) : get_bytes(&reader);
    *fields = slice_of(reader.data, reader.len);
    return reader_ok(&reader);
}

static struct slice unshared_row_key(struct slice value) {
    struct reader reader = reader_of(value);
    (void)get_varint(&reader);
    return get_bytes(&reader);
}

bool row_entry_same_row(struct slice a, struct slice b) {
    return slice_equal(unshared_row_key(a), unshared_row_key(b));
}

/* ---- values --------------------------------------------------------------------------------- */

enum { VALUE_VERSION = 1, KIND_BITS = 3, KIND_MASK = (1 << KIND_BITS) - 1 };

/* How a value is stored; the same for all types of one storage class, so that widening an integer
 * column rewrites nothing. */
enum value_kind {
    KIND_INT,
    KIND_FLOAT,
    KIND_FALSE,
    KIND_TRUE,
    KIND_BYTES,
    KIND_NUMERIC,
    KIND_INTERVAL,
    KIND_NULL
};

static enum value_kind kind_of(const struct sql_datum *value) {
    switch (sql_type_storage(value->type)) {
    case SQL_STORE_INT:
        return KIND_INT;
    case SQL_STORE_FLOAT:
        return KIND_FLOAT;
    case SQL_STORE_BOOL:
        return value->boolean ? KIND_TRUE : KIND_FALSE;
    case SQL_STORE_NUMERIC:
        return KIND_NUMERIC;
    case SQL_STORE_INTERVAL:
        return KIND_INTERVAL;
    case SQL_STORE_BYTES:
        break;
    }
    return KIND_BYTES;
}

/* Small magnitudes of either sign become small varints. */
static uint64_t zigzag(int64_t value) { return (uint64_t)value << 1 ^ (uint64_t)(value >> 63); }
static int64_t unzigzag(uint64_t value) { return (int64_t)(value >> 1 ^ (0 - (value & 1))); }

static void put_value(struct buf *out, enum value_kind kind, const struct sql_datum *value) {
    struct buf digits = BUF_INIT;
    uint64_t bits;
    switch (kind) {
    case KIND_INT:
        put_varint(out, zigzag(value->integer));
        break;
    case KIND_FLOAT:
        memcpy(&bits, &value->float8, sizeof bits);
        put_u64le(out, bits);
        break;
    case KIND_FALSE:
    case KIND_TRUE:
    case KIND_NULL:
        break; /* the kind says it */
    case KIND_BYTES:
        put_bytes(out, value->text);
        break;
    case KIND_NUMERIC: /* with its length, so that it can be passed over */
        put_numeric(&digits, &value->numeric);
        put_bytes(out, buf_slice(&digits));
        buf_deinit(&digits);
        break;
    case KIND_INTERVAL:
        put_varint(out, zigzag(value->interval.us));
        put_varint(out, zigzag(value->interval.days));
        put_varint(out, zigzag(value->interval.months));
        break;
    }
}

void row_value_encode(struct buf *out, const struct row_field *fields, uint32_t count) {
    put_u8(out, VALUE_VERSION);
    uint32_t last_id = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool null = fields[i].value.is_null;
        if (null && !fields[i].keep_null) continue;
        assert(fields[i].column_id > last_id);
        enum value_kind kind = null ? KIND_NULL : kind_of(&fields[i].value);
        uint64_t distance = fields[i].column_id - last_id;
        put_varint(out, distance << KIND_BITS | kind);
        put_value(out, kind, &fields[i].value);
        last_id = fields[i].column_id;
    }
}

static bool kind_fits(enum value_kind kind, enum sql_type type) {
    switch (sql_type_storage(type)) {
    case SQL_STORE_INT:
        return kind == KIND_INT;
    case SQL_STORE_FLOAT:
        return kind == KIND_FLOAT;
    case SQL_STORE_BOOL:
        return kind == KIND_FALSE || kind == KIND_TRUE;
    case SQL_STORE_NUMERIC:
        return kind == KIND_NUMERIC;
    case SQL_STORE_INTERVAL:
        return kind == KIND_INTERVAL;
    case SQL_STORE_BYTES:
        break;
    }
    return kind == KIND_BYTES;
}

static struct sql_interval get_interval(struct reader *reader) {
    int64_t us = unzigzag(get_varint(reader));
    int64_t days = unzigzag(get_varint(reader));
    int64_t months = unzigzag(get_varint(reader));
    reader->failed |= days != (int32_t)days || months != (int32_t)months;
    return (struct sql_interval){us, (int32_t)days, (int32_t)months};
}

static void skip_value(struct reader *reader, enum value_kind kind) {
    switch (kind) {
    case KIND_INT:
        (void)get_varint(reader);
        return;
    case KIND_FLOAT:
        (void)get_u64le(reader);
        return;
    case KIND_FALSE:
    case KIND_TRUE:
    case KIND_NULL:
        return;
    case KIND_BYTES:
    case KIND_NUMERIC:
        (void)get_bytes(reader);
        return;
    case KIND_INTERVAL:
        (void)get_interval(reader);
        return;
    }
    reader->failed = true;
}

static void get_value(struct reader *reader, enum value_kind kind, enum sql_type type,
                      struct arena *arena, struct sql_datum *out) {
    *out = (struct sql_datum){.type = type};
    out->is_null = kind == KIND_NULL;
    if (out->is_null) return;
    if (!kind_fits(kind, type)) {
        reader->failed = true;
        return;
    }
    struct reader digits;
    uint64_t bits;
    switch (kind) {
    case KIND_INT:
        out->integer = unzigzag(get_varint(reader));
        reader->failed |= !sql_type_holds(type, out->integer);
        break;
    case KIND_FLOAT:
        bits = get_u64le(reader);
        memcpy(&out->float8, &bits, sizeof bits);
        break;
    case KIND_FALSE:
    case KIND_TRUE:
        out->boolean = kind == KIND_TRUE;
        break;
    case KIND_NULL:
        break;
    case KIND_BYTES:
        out->text = get_bytes(reader);
        break;
    case KIND_NUMERIC:
        digits = reader_of(get_bytes(reader));
        out->numeric = get_numeric(&digits, arena);
        reader->failed |= !reader_done(&digits);
        break;
    case KIND_INTERVAL:
        out->interval = get_interval(reader);
        break;
    }
}

void row_element_put(struct buf *out, const struct sql_datum *value) {
    put_u8(out, (uint8_t)(value->is_null ? 0 : 1 + kind_of(value)));
    if (!value->is_null) put_value(out, kind_of(value), value);
}

struct sql_datum row_element_get(struct reader *reader, enum sql_type type, struct arena *arena) {
    struct sql_datum value;
    uint8_t marker = get_u8(reader);
    if (marker == 0) return sql_datum_null(type);
    get_value(reader, (enum value_kind)(marker - 1), type, arena, &value);
    return reader_ok(reader) ? value : sql_datum_null(type);
}

/* ---- decoding into columns ------------------------------------------------------------------- */

static void sort_by_id(struct row_column *columns, uint32_t count) {
    for (uint32_t i = 1; i < count; i++) { /* mostly sorted already, and few */
        struct row_column column = columns[i];
        uint32_t at = i;
        for (; at > 0 && columns[at - 1].column_id > column.column_id; at--) {
            columns[at] = columns[at - 1];
        }
        columns[at] = column;
    }
}

void row_decoder_init(struct row_decoder *decoder, struct arena *arena, uint64_t table_id,
                      const struct row_key_column *key, uint32_t key_count, const uint32_t *wanted,
                      const enum sql_type *wanted_types, uint32_t wanted_count) {
    *decoder = (struct row_decoder){.table_id = table_id, .key = key};
    decoder->key_outputs = ARENA_ARRAY(arena, int32_t, key_count + 1);
    decoder->values = ARENA_ARRAY(arena, struct row_column, wanted_count + 1);
    for (uint32_t k = 0; k < key_count; k++)
        decoder->key_outputs[k] = -1;
    for (uint32_t w = 0; w < wanted_count; w++) {
        uint32_t k = 0;
        while (k < key_count && key[k].column_id != wanted[w])
            k++;
        if (k < key_count) {
            decoder->key_outputs[k] = (int32_t)w;
            if (decoder->key_count < k + 1) decoder->key_count = k + 1;
        }
        bool in_key = k < key_count;
        if (in_key && !row_key_may_lose(wanted_types[w])) continue;
        decoder->values[decoder->value_count++] =
            (struct row_column){wanted[w], wanted_types[w], w, in_key, NULL};
    }
    sort_by_id(decoder->values, decoder->value_count);
}

static enum status corrupt(const struct row_decoder *decoder, const char *what, struct slice bytes,
                           struct error *error) {
    char text[100];
    return error_set(error, STATUS_CORRUPT, "malformed %s of a row of table %llu: %s", what,
                     (unsigned long long)decoder->table_id, slice_print(bytes, text, sizeof text));
}

/* Most columns are integers, so these skip the detour through a datum. False: out of range. */
static bool set_integer(struct sql_column *column, uint32_t row, int64_t value) {
    column->nulls[row] = 0;
    column->integers[row] = value;
    return sql_type_holds(column->type, value);
}

static bool decode_key(const struct row_decoder *decoder, struct slice key, struct sql_batch *batch,
                       uint32_t row, struct arena *arena) {
    if (decoder->key_count == 0) return true;
    if (key.len < ROW_KEY_PREFIX_BYTES) return false;
    struct reader reader = reader_of(slice_from(key, ROW_KEY_PREFIX_BYTES));
    for (uint32_t k = 0; k < decoder->key_count; k++) {
        const struct row_key_column *column = &decoder->key[k];
        if (decoder->key_outputs[k] >= 0 && !column->order.descending && reader.len > 0 &&
            reader.data[0] == KEY_VALUE && sql_type_storage(column->type) == SQL_STORE_INT) {
            (void)get_u8(&reader);
            if (!set_integer(&batch->columns[decoder->key_outputs[k]], row,
                             get_ordered_i64(&reader)))
                return false;
            continue;
        }
        struct sql_datum datum = row_key_get_ordered(&reader, column->type, column->order, arena);
        if (decoder->key_outputs[k] < 0) continue;
        sql_column_set(&batch->columns[decoder->key_outputs[k]], row, &datum);
    }
    return reader_ok(&reader);
}

/* The value does not have the column. */
static void set_absent(const struct row_column *column, struct sql_batch *batch, uint32_t row) {
    if (column->missing != NULL)
        sql_column_set(&batch->columns[column->output], row, column->missing);
    else if (!column->in_key)
        sql_column_set_null(&batch->columns[column->output], row);
}

/* Both lists go by column id: one pass. */
static bool decode_value(const struct row_decoder *decoder, struct slice value,
                         struct sql_batch *batch, uint32_t row, struct arena *arena) {
    struct reader reader = reader_of(value);
    if (get_u8(&reader) != VALUE_VERSION) return false;
    uint32_t w = 0;
    uint64_t id = 0;
    while (w < decoder->value_count && !reader.failed && reader.len > 0) {
        uint64_t header = get_varint(&reader);
        enum value_kind kind = (enum value_kind)(header & KIND_MASK);
        if (header >> KIND_BITS == 0 || header >> KIND_BITS > UINT32_MAX - id) return false;
        id += header >> KIND_BITS;
        while (w < decoder->value_count && decoder->values[w].column_id < id) {
            set_absent(&decoder->values[w++], batch, row);
        }
        if (w == decoder->value_count || decoder->values[w].column_id != id) {
            skip_value(&reader, kind);
            continue;
        }
        const struct row_column *wanted = &decoder->values[w++];
        struct sql_column *column = &batch->columns[wanted->output];
        if (kind == KIND_INT && kind_fits(kind, wanted->type)) {
            if (!set_integer(column, row, unzigzag(get_varint(&reader)))) return false;
            continue;
        }
        struct sql_datum datum;
        get_value(&reader, kind, wanted->type, arena, &datum);
        if (!reader_ok(&reader)) return false;
        /* Release 0.3 wrote a NULL for some columns whose value is in the key. */
        if (kind != KIND_NULL || !wanted->in_key) sql_column_set(column, row, &datum);
    }
    for (; w < decoder->value_count; w++) {
        const struct row_column *absent = &decoder->values[w];
        if (absent->column_id != ROW_VERSION_ID)
            set_absent(absent, batch, row);
        else if (absent->type == SQL_INT8)
            (void)set_integer(&batch->columns[absent->output], row, row_version(value));
        else
            return false;
    }
    return reader_ok(&reader);
}

enum status row_decode(const struct row_decoder *decoder, struct slice key, struct slice value,
                       struct sql_batch *batch, uint32_t row, struct arena *arena,
                       struct error *error) {
    if (!decode_key(decoder, key, batch, row, arena)) {
        return corrupt(decoder, "key", key, error);
    }
    if (!decode_value(decoder, value, batch, row, arena)) {
        return corrupt(decoder, "value", value, error);
    }
    return STATUS_OK;
}
