/* mvcc_clear.c - counts a span's keys on a lane, then raises the threshold and deletes the span. */
#include "mvcc_clear.h"

#include "mvcc_commands.h"
#include "rpc.h"

struct key_count {
    uint64_t all, live;
};

enum status mvcc_clear_declare(struct evaluation *evaluation, struct error *error) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    const Cairn__KvClear *clear = evaluation->decoded =
        rpc_unpack(&cairn__kv_clear__descriptor, evaluation->payload, evaluation->arena);
    if (!evaluation_is_for_node(evaluation))
        return error_set(error, STATUS_INVALID, "only nodes may clear a span");
    if (clear == NULL || slice_compare(rpc_slice(clear->start), rpc_slice(clear->end)) >= 0)
        return error_set(error, STATUS_INVALID, "malformed %s", evaluation->command->name);
    TRY(mvcc_check_key(rpc_slice(clear->start), error));
    TRY(mvcc_check_key(rpc_slice(clear->end), error));
    uint8_t *key = arena_alloc(evaluation->arena, STORE_LOCAL_KEY_BYTES);
    struct slice threshold = store_local_key(mvcc->threshold.range, 'v', key);
    declaration_add(evaluation, span_point(STORE_SPACE_LOCAL, threshold), SPAN_WRITE);
    declaration_add(evaluation,
                    span_range(STORE_SPACE_DATA, rpc_slice(clear->start), rpc_slice(clear->end)),
                    SPAN_WRITE);
    evaluation->needs_ticket = true;
    evaluation->is_long = true;
    return STATUS_OK;
}

static enum status count_keys(struct evaluation *evaluation, const Cairn__KvClear *clear,
                              struct error *error) {
    struct key_count *count = ARENA_NEW(evaluation->arena, struct key_count);
    struct mvcc_scan_options options = {.start = rpc_slice(clear->start),
                                        .end = rpc_slice(clear->end),
                                        .tombstones = true,
                                        .timestamp = HLC_MAX};
    struct mvcc_scan *scan = mvcc_scan_new(&evaluation->reader, &options);
    for (; mvcc_scan_step(scan); count->all++)
        count->live += !mvcc_scan_is_tombstone(scan);
    enum status status = mvcc_scan_status(scan, error);
    mvcc_scan_free(scan);
    if (status == STATUS_OK) evaluation->rehearsed = count;
    return status;
}

static void delete_span(struct write_batch *batch, const Cairn__KvClear *clear) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    mvcc_encode_prefix(&start, rpc_slice(clear->start));
    mvcc_encode_prefix(&end, rpc_slice(clear->end));
    write_batch_delete_range(batch, buf_slice(&start), buf_slice(&end));
    buf_deinit(&start);
    buf_deinit(&end);
}

enum status mvcc_clear_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__KvClear *clear = evaluation->decoded;
    struct mvcc_store *mvcc = evaluation->command->context;
    hlc_timestamp threshold;
    if (clear->unused_since > evaluation->ticket)
        return error_set(error, STATUS_INVALID, "cannot clear a span as of a future timestamp");
    TRY(mvcc_threshold_read(evaluation, &mvcc->threshold, &threshold, error));
    if (evaluation->rehearsed == NULL) {
        if (evaluation->reader.no_wait) return STATUS_WOULD_BLOCK;
        TRY(count_keys(evaluation, clear, error));
    }
    const struct key_count *count = evaluation->rehearsed;
    if (count->all > 0) {
        if (threshold < clear->unused_since) threshold = clear->unused_since;
        mvcc_threshold_raise(evaluation, &mvcc->threshold, threshold);
        delete_span(evaluation->batch, clear);
    }
    evaluation->needs_barrier = count->all == 0;
    evaluation->makes_room = true;
    Cairn__KvClearReply reply = CAIRN__KV_CLEAR_REPLY__INIT;
    reply.keys = count->live;
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}
