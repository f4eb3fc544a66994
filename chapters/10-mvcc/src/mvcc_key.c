/* mvcc_key.c - how a user key and a timestamp become an engine key, and writes of versions.
 *
 * Timestamps are inverted, so that a key's newest version comes first. Reading: mvcc_read.c. */
#include <assert.h>

#include "codec.h"
#include "mvcc_internal.h"

/* What all versions of the key begin with. Prefixes sort as their keys do, and none is the
 * beginning of another. */
void mvcc_encode_prefix(struct buf *out, struct slice key) {
    put_u8(out, STORE_SPACE_DATA);
    put_ordered_bytes(out, key);
}

/* Appends the key's prefix, and eight bytes by which its newer versions sort first. */
void mvcc_encode(struct buf *out, struct slice key, hlc_timestamp timestamp) {
    mvcc_encode_prefix(out, key);
    put_u64be(out, ~timestamp);
}

bool mvcc_decode(struct slice encoded, struct buf *key, hlc_timestamp *timestamp) {
    struct reader reader = reader_of(encoded);
    if (get_u8(&reader) != STORE_SPACE_DATA) return false;
    get_ordered_bytes(&reader, key);
    *timestamp = get_ordered_u64_desc(&reader);
    return reader_done(&reader);
}

bool mvcc_split(struct slice encoded, struct slice *prefix, hlc_timestamp *timestamp) {
    if (encoded.len < 1 + 2 + 8 || encoded.data[0] != STORE_SPACE_DATA) return false;
    prefix->data = encoded.data;
    prefix->len = encoded.len - 8;
    *timestamp = ~load_u64be(encoded.data + prefix->len);
    return true;
}

void mvcc_bound_after(struct buf *out, struct slice prefix) {
    buf_append_slice(out, prefix);
    put_ordered_u64_desc(out, 0); /* no version is that old */
}

void mvcc_encode_end(struct buf *out, struct slice end) {
    if (end.len > 0)
        mvcc_encode_prefix(out, end);
    else
        put_u8(out, STORE_SPACE_DATA + 1);
}

/* All but the timestamp; of keys that are no versions everything. */
static size_t prefix_length(struct slice key) {
    struct slice prefix;
    hlc_timestamp timestamp;
    return mvcc_split(key, &prefix, &timestamp) ? prefix.len : key.len;
}

const struct engine_prefix mvcc_engine_prefix = {.name = "cairn.mvcc", .length = prefix_length};

/* Adds one pair to the batch. Its value is the kind as one byte, followed by `value`. */
static void write_version(struct write_batch *batch, struct slice key, hlc_timestamp timestamp,
                          enum mvcc_kind kind, struct slice value) {
    assert(timestamp > 0);
    struct buf encoded = BUF_INIT;
    uint8_t kind_byte = (uint8_t)kind;
    const struct slice stored[] = {slice_of(&kind_byte, 1), value};
    mvcc_encode(&encoded, key, timestamp);
    write_batch_put_parts(batch, buf_slice(&encoded), stored, 2);
    buf_deinit(&encoded);
}

void mvcc_write_put(struct write_batch *batch, struct slice key, hlc_timestamp timestamp,
                    struct slice value) {
    write_version(batch, key, timestamp, MVCC_VALUE, value);
}

void mvcc_write_delete(struct write_batch *batch, struct slice key, hlc_timestamp timestamp) {
    write_version(batch, key, timestamp, MVCC_TOMBSTONE, SLICE_EMPTY);
}
