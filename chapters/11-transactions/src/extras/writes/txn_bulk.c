/* txn_bulk.c - the gateway's side of sorted batches and of MVCC_CLEAR. */
#include "txn_bulk.h"

#include <assert.h>

#include "mvcc_clear.h"
#include "rpc.h"
#include "txn_internal.h"

void txn_use_batches(struct txn *txn, uint32_t prefix_bytes) {
    txn->batch_prefix_bytes = prefix_bytes;
}

void txn_send_as_one_run(struct txn *txn) { txn->is_one_run = true; }

size_t txn_run_bytes(const struct txn *txn) {
    size_t saved_bytes = write_set_cost_bytes(0, 0) - TXN_RUN_KEY_OVERHEAD_BYTES;
    return txn->writes.bytes - txn->writes.key_count * saved_bytes;
}

void txn_guard_span(struct txn *txn, struct slice start, struct slice end) {
    assert(txn->unchanged_timestamp != 0);
    read_set_add_range(&txn->reads, start, end);
}

void txn_guard_key(struct txn *txn, struct slice key) {
    assert(txn->unchanged_timestamp != 0);
    read_set_add_key(&txn->reads, key);
}

void txn_keep_newer_versions(struct txn *txn) {
    assert(txn->unchanged_timestamp != 0);
    txn->keeps_newer = true;
}

void txn_write_all_tombstones(struct txn *txn) { txn->writes_all_tombstones = true; }

enum status txn_scan_is_empty(struct txn *txn, struct txn_scan scan, bool *empty,
                              struct error *error) {
    const struct txn_row *rows;
    size_t count = 0;
    scan.limit = 1;
    struct txn_cursor *cursor = txn_scan_open(txn, &scan);
    enum status status = txn_scan_next(cursor, &rows, &count, error);
    txn_scan_close(cursor);
    *empty = count == 0;
    return status;
}

enum status txn_require_empty(struct txn *txn, struct txn_scan scan, bool *empty,
                              struct error *error) {
    scan.flags = TXN_LOOSE;
    TRY(txn_scan_is_empty(txn, scan, empty, error));
    scan.flags = TXN_KEEP;
    return *empty ? txn_scan_is_empty(txn, scan, empty, error) : STATUS_OK;
}

static enum status clear_in_range(struct txn *txn, struct buf *start, struct slice end,
                                  hlc_timestamp unused_since, uint64_t *keys, struct error *error) {
    arena_reset(&txn->call_arena);
    struct slice boundary = kv_locate(txn->manager->options.kv, buf_slice(start), false).end;
    if (boundary.len > 0 && slice_compare(boundary, end) < 0)
        end = arena_dup_slice(&txn->call_arena, boundary);
    Cairn__KvClear request = CAIRN__KV_CLEAR__INIT;
    request.start = rpc_bytes(buf_slice(start));
    request.end = rpc_bytes(end);
    request.unused_since = unused_since;
    ProtobufCMessage *reply = NULL;
    TRY(txn_call(txn, MVCC_CLEAR, buf_slice(start), &request.base,
                 &cairn__kv_clear_reply__descriptor, &txn->call_arena, &reply, error));
    *keys = ((const Cairn__KvClearReply *)reply)->keys;
    buf_clear(start);
    buf_append_slice(start, end);
    return STATUS_OK;
}

enum status txn_clear_next(struct txn *txn, struct buf *start, struct slice end,
                           hlc_timestamp unused_since, uint64_t *keys, struct error *error) {
    TRY(txn_enter(txn, error));
    for (unsigned attempts = 0;;) {
        enum status status = clear_in_range(txn, start, end, unused_since, keys, error);
        if (status != STATUS_WRONG_RANGE) return txn_leave(txn, status);
        status = txn_follow_borders(txn, &attempts, error);
        if (status != STATUS_OK) return txn_leave(txn, status);
    }
}
