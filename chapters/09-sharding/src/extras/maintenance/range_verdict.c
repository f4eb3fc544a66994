/* range_verdict.c - see the header. */
#include "range_verdict.h"

#include <inttypes.h>

#include "range_checksum.pb-c.h"
#include "ranges_internal.h"
#include "replica_quarantine.h"
#include "rpc.h"

enum replica_verdict range_verdict_on(const struct range_descriptor *range, uint64_t node_id) {
    const struct range_replica *replica = range_replica_on(range, node_id);
    return replica ? replica->verdict : VERDICT_AGREES;
}

void range_inherit_verdicts(struct range_descriptor *range, const struct range_descriptor *source) {
    for (size_t i = 0; i < range->replica_count; i++) {
        enum replica_verdict verdict = range_verdict_on(source, range->replicas[i].node_id);
        if (verdict > range->replicas[i].verdict) range->replicas[i].verdict = verdict;
    }
}

/* After a crash the engine's descriptor may be older than the one in the log store. */
void range_enforce_verdicts(const struct held_range *held) {
    const struct ranges_options *options = &held->ranges->options;
    struct range_descriptor range = *held->seen.descriptor, logged;
    uint64_t self = log_store_node(options->log)->node_id, outvoted[RAFT_MAX_VOTERS];
    size_t count = 0;
    struct arena arena;
    arena_init(&arena, 0);
    struct slice purpose = log_store_group(options->log, range.id)->purpose;
    if (range_descriptor_decode(purpose, &arena, &logged, NULL) == STATUS_OK)
        range_inherit_verdicts(&range, &logged);
    arena_deinit(&arena);
    for (size_t i = 0; i < range.replica_count; i++)
        if (range.replicas[i].verdict == VERDICT_OUTVOTED)
            outvoted[count++] = range.replicas[i].node_id;
    if (range_verdict_on(&range, self) == VERDICT_OUTVOTED &&
        !replica_is_quarantined(held->seen.replica, self))
        log_error(env_log(options->env), "ranges",
                  "this node's replica differs from the majority, and serves no reads: replace the "
                  "node range=%" PRIu64,
                  range.id);
    replica_set_quarantine(held->seen.replica, outvoted, count);
}

static enum status verdicts_declare(struct evaluation *evaluation, struct error *error) {
    evaluation->decoded =
        rpc_unpack(&cairn__range_verdicts__descriptor, evaluation->payload, evaluation->arena);
    if (!evaluation->decoded || !evaluation_is_for_node(evaluation))
        return error_set(error, STATUS_INVALID, "malformed verdicts, or not those of a node");
    range_latch_descriptor(evaluation);
    return STATUS_OK;
}

/* It reads nothing from the engine, so it never runs on a lane. */
static enum status verdicts_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct held_range *held = evaluation->command->context;
    const Cairn__RangeVerdicts *message = evaluation->decoded;
    struct range_descriptor range = *held->seen.descriptor;
    if (!range_holds(&range, rpc_slice(message->key)))
        return error_set(error, STATUS_WRONG_RANGE, "the range does not hold this key");
    if (message->epoch != range.epoch || message->n_verdicts != range.replica_count)
        return error_set(error, STATUS_CONFLICT, "range %" PRIu64 " has just changed", range.id);
    TRY(range_check_settled(&held->seen, error));
    for (size_t i = 0; i < range.replica_count; i++) {
        if (message->verdicts[i] > VERDICT_OUTVOTED)
            return error_set(error, STATUS_INVALID, "unknown verdict");
        range.replicas[i].verdict = (enum replica_verdict)message->verdicts[i];
    }
    range.epoch++;
    range_become(evaluation, &range, 1);
    evaluation->makes_room = true; /* a disk that is nearly full must not keep a replica serving */
    return STATUS_OK;
}

void range_verdicts_register(struct held_range *range) {
    range->set_verdicts =
        (struct command){RANGE_SET_VERDICTS, COMMAND_WRITE,    "range_set_verdicts", range,
                         verdicts_declare,   verdicts_evaluate};
    store_register(range->seen.store, &range->set_verdicts);
}
