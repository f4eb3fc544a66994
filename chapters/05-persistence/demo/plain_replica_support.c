/* plain_replica_support.c - the record format of plain_replica.h, and its other provided calls.
 *
 * Integers are little-endian, with their sizes in bytes:
 *   hard state: term (8) | vote (8)
 *   entry:      index (8) | term (8) | entry type (1) | payload */
#include <assert.h>

#include "codec.h"
#include "mem.h"
#include "plain_replica.h"

enum { SEGMENT_BYTES = 64 * 1024 };

const struct wal_options plain_wal_options = {.segment_bytes = SEGMENT_BYTES};

enum status plain_record_append(struct wal *wal, const struct plain_record *record,
                                struct error *error) {
    struct buf bytes = BUF_INIT;
    assert(record->type == RECORD_HARD_STATE || record->type == RECORD_ENTRY);
    if (record->type == RECORD_HARD_STATE) {
        put_u64le(&bytes, record->hard_state.term);
        put_u64le(&bytes, record->hard_state.vote);
    } else {
        put_u64le(&bytes, record->index);
        put_u64le(&bytes, record->entry.term);
        put_u8(&bytes, record->entry.type);
        buf_append_slice(&bytes, record->payload);
    }
    enum status status = wal_append(wal, (uint8_t)record->type, buf_slice(&bytes), NULL, error);
    buf_deinit(&bytes);
    return status;
}

enum status plain_record_decode(uint8_t type, struct slice bytes, struct plain_record *record,
                                struct error *error) {
    struct reader reader = reader_of(bytes);
    *record = (struct plain_record){.type = type};
    if (type == RECORD_HARD_STATE) {
        record->hard_state.term = get_u64le(&reader);
        record->hard_state.vote = get_u64le(&reader);
        if (reader_done(&reader)) return STATUS_OK;
    } else if (type == RECORD_ENTRY) {
        record->index = get_u64le(&reader);
        record->entry.term = get_u64le(&reader);
        record->entry.type = get_u8(&reader);
        record->payload = get_raw(&reader, reader.len);
        record->entry.size_bytes = (uint32_t)record->payload.len;
        if (reader_done(&reader) && record->index > 0) return STATUS_OK;
    }
    return error_set(error, STATUS_CORRUPT, "malformed Raft record of type %d", type);
}

struct raft_entry plain_replica_entry(const struct plain_replica *replica, uint64_t index) {
    struct raft_entry entry = {0};
    bool index_is_in_the_log = raft_entry_at(replica->raft, index, &entry);
    assert(index_is_in_the_log);
    (void)index_is_in_the_log;
    return entry;
}

void plain_replica_close(struct plain_replica *replica) {
    wal_close(replica->wal);
    raft_free(replica->raft);
    mem_free(replica->recovered.entries);
    *replica = (struct plain_replica){.host = replica->host};
}
