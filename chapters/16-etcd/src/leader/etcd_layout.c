/* etcd_layout.c - encodes and decodes the stored rows. */
#include "etcd_layout.h"

enum { ROW_OVERHEAD_BYTES = 32 };

uint64_t etcd_version_bytes(size_t key_len, size_t value_len) {
    return 2 * (key_len + ROW_OVERHEAD_BYTES) + value_len;
}

uint64_t etcd_key_weight(struct slice key) {
    uint64_t weight = key.len + ROW_OVERHEAD_BYTES;
    for (size_t i = 0; i < key.len; i++)
        weight += key.data[i] == 0;
    return weight;
}

bool etcd_span_is_in(const struct store *store) {
    struct span range = store_span(store);
    return slice_compare(range.start, ETCD_SPAN_START) <= 0 &&
           (range.end.len == 0 || slice_compare(range.end, ETCD_SPAN_END) >= 0);
}

struct slice etcd_number_key(int64_t number, uint8_t out[8]) {
    store_u64be(out, (uint64_t)number);
    return slice_of(out, 8);
}

static void put_signed(struct buf *out, int64_t value) { put_varint(out, (uint64_t)value); }

static int64_t get_signed(struct reader *reader) { return (int64_t)get_varint(reader); }

void etcd_state_encode(struct buf *out, const struct etcd_state *state) {
    put_signed(out, state->revision);
    put_signed(out, state->compacted);
    put_signed(out, state->purged);
    put_varint(out, state->size_bytes);
    put_varint(out, state->alarm_member);
    put_varint(out, state->snapshot_id);
    put_varint(out, state->restored_pages);
    put_u8(out, state->alarm);
    put_u8(out, state->restoring);
}

bool etcd_state_decode(struct slice value, struct etcd_state *out) {
    struct reader reader = reader_of(value);
    out->revision = get_signed(&reader);
    out->compacted = get_signed(&reader);
    out->purged = get_signed(&reader);
    out->size_bytes = get_varint(&reader);
    out->alarm_member = get_varint(&reader);
    out->snapshot_id = get_varint(&reader);
    out->restored_pages = get_varint(&reader);
    out->alarm = get_u8(&reader) != 0;
    out->restoring = get_u8(&reader) != 0;
    return reader_done(&reader);
}

void etcd_change_encode(struct buf *out, const struct etcd_change *change) {
    put_bytes(out, change->key);
    put_u8(out, change->deleted);
    put_signed(out, change->previous_revision);
    put_varint(out, change->previous_bytes);
}

bool etcd_change_decode(struct reader *reader, struct etcd_change *out) {
    out->key = get_bytes(reader);
    out->deleted = get_u8(reader) != 0;
    out->previous_revision = get_signed(reader);
    out->previous_bytes = get_varint(reader);
    return reader_ok(reader);
}

void etcd_lease_encode(struct buf *out, const struct etcd_lease_row *lease) {
    put_signed(out, lease->ttl_s);
    put_signed(out, lease->checkpoint_s);
    put_varint(out, lease->key_weight);
}

bool etcd_lease_decode(struct slice value, struct etcd_lease_row *out) {
    struct reader reader = reader_of(value);
    out->ttl_s = get_signed(&reader);
    out->checkpoint_s = get_signed(&reader);
    out->key_weight = get_varint(&reader);
    return reader_done(&reader);
}

void etcd_kv_encode(struct buf *out, const Mvccpb__KeyValue *kv) {
    put_signed(out, kv->create_revision);
    put_signed(out, kv->version);
    put_signed(out, kv->lease);
    buf_append_slice(out, rpc_slice(kv->value));
}

bool etcd_kv_decode(struct slice value, Mvccpb__KeyValue *out) {
    struct reader reader = reader_of(value);
    out->create_revision = get_signed(&reader);
    out->version = get_signed(&reader);
    out->lease = get_signed(&reader);
    out->value = rpc_bytes(get_raw(&reader, reader.len));
    return reader_ok(&reader);
}
