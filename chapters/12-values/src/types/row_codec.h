/* row_codec.h - rows as keys and values of the key-value layer.
 *
 * Key:   table id (8 bytes), index id (4 bytes), the key columns. memcmp of two keys of one index
 *        orders as their columns do: ascending and NULLs last, unless a column says otherwise. Each
 *        column is self-delimiting, so that a prefix of the columns is a prefix of the key.
 * Value: a version byte, then the columns that are not NULL and not in the key, or not exactly (-0,
 *        the last zero of 1.50), by ascending column id: a header (id's distance from the one
 *        before, kind of value) and the value. A column that is absent is NULL, or what the key
 *        says: a column that was added later needs no rewriting, one that was dropped is passed
 *        over.
 *
 * A row lies in the index of its table's primary key. If the table has hash shards, shard i of that
 * index has the id ROW_FIRST_SHARD_ID + i. A table that got its shards later keeps the index id,
 * and the key column of a row in shard i, a bigint, begins with ROW_FIRST_SHARD_MARKER + i instead
 * of the usual marker. In the other indexes the row has entries:
 *
 * Entry: key: as above, with the index's columns; then the key columns of the row, unless the index
 *        is unique and none of its columns is NULL: no other row can have the entry then.
 *        Value: how many bytes of the key are the row's; if none, its key columns; then columns as
 *        in a row's value.
 *
 * A row's version is a 64-bit hash of its value, and is read as the bigint column ROW_VERSION_ID. A
 * schema change that rewrites the row stores the old version in that column, which then takes
 * precedence. The next ordinary write leaves it out, like a dropped column.
 *
 * Bytes that break these rules are CORRUPT, with a message, never a crash. Pure. */
#ifndef CAIRN_ROW_CODEC_H
#define CAIRN_ROW_CODEC_H

#include "codec.h"
#include "sql_batch.h"

enum { ROW_KEY_PREFIX_BYTES = 12, ROW_FIRST_SHARD_ID = 1 << 30 };
enum { ROW_FIRST_SHARD_MARKER = 0x10, ROW_SHARD_MARKERS = 64 };

static inline bool row_is_shard_marker(uint8_t byte) {
    return byte >= ROW_FIRST_SHARD_MARKER && byte < ROW_FIRST_SHARD_MARKER + ROW_SHARD_MARKERS;
}

/* ---- keys ----------------------------------------------------------------------------------- */

/* Appends table and index. All rows of the index lie in [prefix, put_prefix_end of it). */
void row_key_prefix(struct buf *out, uint64_t table_id, uint32_t index_id);
/* False if the key is shorter than a prefix. */
bool row_key_read_prefix(struct slice key, uint64_t *table_id, uint32_t *index_id) MUST_CHECK;
/* Appends one key column. -0 becomes 0 and a numeric loses its scale: equal values have one key. */
void row_key_put(struct buf *out, const struct sql_datum *value);
/* Does the key lose nothing of it? Otherwise the row's value has the column too. */
bool row_key_is_exact(const struct sql_datum *value);
/* Are there values of the type of which it does? */
bool row_key_may_lose(enum sql_type type);
/* Reads one key column. Text borrows from the reader's bytes, or lies in the arena. On malformed
 * bytes the reader fails and the result is NULL. */
struct sql_datum row_key_get(struct reader *reader, enum sql_type type, struct arena *arena);

/* How a column lies in the key. */
struct row_order {
    bool descending, nulls_first;
};
void row_key_put_ordered(struct buf *out, const struct sql_datum *value, struct row_order order);
/* What the column begins with in the keys of all rows where it is not NULL. */
void row_key_put_not_null(struct buf *out, struct row_order order);
/* As row_key_get, but text may lie in the arena too. */
struct sql_datum row_key_get_ordered(struct reader *reader, enum sql_type type,
                                     struct row_order order, struct arena *arena);

/* ---- entries -------------------------------------------------------------------------------- */

/* Completes an entry whose key has the columns of its index: appends `row_key` (the row's key
 * without prefix) to the key if `shared`, and to the value where to find it. */
void row_entry_put(struct buf *key, struct buf *value, struct slice row_key, bool shared);
/* Both borrow from key and value; `fields` is the rest of the value. False: malformed. */
bool row_entry_read(struct slice key, struct slice value, struct slice *row_key,
                    struct slice *fields) MUST_CHECK;
/* Do entries of these values, under one key that only one row can have, lead to the same row? */
bool row_entry_same_row(struct slice a, struct slice b);

/* ---- values --------------------------------------------------------------------------------- */

constexpr uint32_t ROW_VERSION_ID = UINT32_MAX;

/* The version of a row with this value, which must not have the column ROW_VERSION_ID. */
static inline int64_t row_version(struct slice value) { return (int64_t)checksum64(value, 0); }

struct row_field {
    uint32_t column_id; /* from 1 */
    bool keep_null;     /* where a value that is not there would mean another one */
    struct sql_datum value;
};

/* Appends the value of a row. Fields by ascending column id; NULLs are left out. */
void row_value_encode(struct buf *out, const struct row_field *fields, uint32_t count);

/* One element of an array, NULL or not. */
void row_element_put(struct buf *out, const struct sql_datum *value);
struct sql_datum row_element_get(struct reader *reader, enum sql_type type, struct arena *arena);

/* ---- decoding into columns ------------------------------------------------------------------- */

/* A column wanted from stored rows: where it is stored, and which output column it fills. */
struct row_column {
    uint32_t column_id;
    enum sql_type type;
    uint32_t output;                 /* index in the batch */
    bool in_key;                     /* filled from the key; the value may say it more exactly */
    const struct sql_datum *missing; /* of rows without the column; NULL: NULL */
};

/* A column as it lies in the key. */
struct row_key_column {
    uint32_t column_id; /* 0: an expression */
    enum sql_type type;
    struct row_order order;
};

/* What a scan decodes. Built once; the arrays live in the arena given. */
struct row_decoder {
    uint64_t table_id;                /* for messages */
    const struct row_key_column *key; /* borrowed */
    int32_t *key_outputs;             /* -1: not wanted */
    uint32_t key_count;               /* columns to read: up to the last wanted one */
    struct row_column *values;        /* wanted ones that the value may have, by column id */
    uint32_t value_count;
};

/* key: all columns of the key, in order. wanted, wanted_types: the output's columns, in the order
 * of the batch; those in the key come from there. */
void row_decoder_init(struct row_decoder *decoder, struct arena *arena, uint64_t table_id,
                      const struct row_key_column *key, uint32_t key_count, const uint32_t *wanted,
                      const enum sql_type *wanted_types, uint32_t wanted_count);

/* Fills row `row` of the batch's columns. Text borrows from key and value, digits are in `arena`.
 * The key includes its prefix; it may be empty if no column comes from it. OK or CORRUPT. */
enum status row_decode(const struct row_decoder *decoder, struct slice key, struct slice value,
                       struct sql_batch *batch, uint32_t row, struct arena *arena,
                       struct error *error) MUST_CHECK;

#endif
