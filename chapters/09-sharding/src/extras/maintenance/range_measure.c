/* range_measure.c - see the header. */
#include "range_measure.h"

#include <inttypes.h>

#include "ranges_internal.h"
#include "rpc.h"

/* ---- at the leader -------------------------------------------------------------------------- */

static enum status measure_declare(struct evaluation *evaluation, struct error *error) {
    const Cairn__RangeMeasure *keys = evaluation->decoded =
        rpc_unpack(&cairn__range_measure__descriptor, evaluation->payload, evaluation->arena);
    if (keys && slice_compare(rpc_slice(keys->start), rpc_slice(keys->end)) < 0) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "malformed keys to measure");
}

/* Never on a lane, where the range must not be looked at: it does not say WOULD_BLOCK. */
static enum status measure_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct held_range *held = evaluation->command->context;
    const Cairn__RangeMeasure *keys = evaluation->decoded;
    Cairn__RangeMeasured reply = CAIRN__RANGE_MEASURED__INIT;
    struct range_descriptor part = *held->seen.descriptor;
    struct range_spans spans;
    if (!range_holds(&part, rpc_slice(keys->start)))
        return error_set(error, STATUS_WRONG_RANGE, "range %" PRIu64 " does not hold this key",
                         part.id);
    part.start = rpc_slice(keys->start);
    if (range_holds_before(&part, rpc_slice(keys->end))) part.end = rpc_slice(keys->end);
    range_spans_init(&spans, &part, held->ranges->options.layout);
    reply.end = rpc_bytes(part.end);
    reply.size_bytes =
        engine_size_estimate(evaluation->reader.engine, spans.spans[1].start, spans.spans[1].end);
    rpc_pack(evaluation->reply, &reply.base);
    range_spans_deinit(&spans);
    return STATUS_OK;
}

void range_measure_register(struct held_range *range) {
    range->measure = (struct command){RANGE_MEASURE, COMMAND_READ,    "range_measure",
                                      range,         measure_declare, measure_evaluate};
    store_register(range->seen.store, &range->measure);
}

/* ---- at the gateway ------------------------------------------------------------------------- */

/* Moves keys->start behind the part that is measured. */
static enum status measure_next(struct kv *kv, const struct request *request,
                                Cairn__RangeMeasure *keys, struct arena *arena, uint64_t *bytes,
                                struct error *error) {
    struct buf payload = BUF_INIT, reply = BUF_INIT;
    rpc_pack(&payload, &keys->base);
    struct kv_call call = {.command = RANGE_MEASURE,
                           .key = rpc_slice(keys->start),
                           .payload = buf_slice(&payload),
                           .idempotent = true,
                           .request = *request};
    enum status status = kv_await(kv, &call, &reply, error);
    const Cairn__RangeMeasured *part = (Cairn__RangeMeasured *)rpc_unpack(
        &cairn__range_measured__descriptor, buf_slice(&reply), arena);
    if (status == STATUS_OK && (!part || slice_compare(rpc_slice(part->end), call.key) <= 0)) {
        status = error_set(error, STATUS_INVALID, "malformed size of a range");
    } else if (status == STATUS_OK) {
        keys->start = part->end;
        *bytes += part->size_bytes;
    }
    buf_deinit(&payload);
    buf_deinit(&reply);
    return status;
}

enum status range_measure(struct kv *kv, const struct request *request, struct slice start,
                          struct slice end, uint64_t *bytes, struct error *error) {
    Cairn__RangeMeasure keys = CAIRN__RANGE_MEASURE__INIT;
    enum status status = STATUS_OK;
    struct arena arena;
    arena_init(&arena, 0);
    keys.start = rpc_bytes(start);
    keys.end = rpc_bytes(end);
    *bytes = 0;
    while (status == STATUS_OK && slice_compare(rpc_slice(keys.start), end) < 0)
        status = measure_next(kv, request, &keys, &arena, bytes, error);
    arena_deinit(&arena);
    return status;
}
