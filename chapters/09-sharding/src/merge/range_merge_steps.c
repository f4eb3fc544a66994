/* range_merge_steps.c - RANGE_MERGE_STEP: what each step of a merge (range_merge.h) does to the
 * range that it is sent to. All of them write a descriptor with a higher epoch, and only
 * MERGE_ABSORB writes anything else.
 *
 * CONFLICT: the range is past the epoch or the phase that the step is for. */
#include <inttypes.h>

#include "codec.h"
#include "mem.h"
#include "ranges_internal.h"
#include "rpc.h"
#include "store_quiesce.h"

static const struct transition {
    enum range_phase from, to;
} transitions[] = {
    /* of the left range */
    [MERGE_ANNOUNCE] = {RANGE_SERVING, RANGE_ABSORBING},
    [MERGE_ABSORB] = {RANGE_ABSORBING, RANGE_SERVING},
    [MERGE_RELEASE] = {RANGE_ABSORBING, RANGE_RELEASING},
    [MERGE_FORGET] = {RANGE_RELEASING, RANGE_SERVING},
    /* of the right one */
    [MERGE_FREEZE] = {RANGE_SERVING, RANGE_FROZEN},
    [MERGE_FORESTALL] = {RANGE_SERVING, RANGE_SERVING},
    [MERGE_THAW] = {RANGE_FROZEN, RANGE_SERVING},
};

static const struct held_range *held_of(const struct evaluation *evaluation) {
    return evaluation->command->context;
}

/* May the range take this step now? BUSY: this replica lags; a leader that does has been deposed,
 * and will find out. CONFLICT: never. */
static enum status check_step(const struct range_descriptor *range,
                              const Cairn__RangeMergeStep *step, struct error *error) {
    if (range->epoch < step->epoch)
        return error_set(error, STATUS_BUSY, "range %" PRIu64 " is behind here", range->id);
    if (range->epoch > step->epoch || range->phase != transitions[step->step].from)
        return error_set(error, STATUS_CONFLICT, "range %" PRIu64 " has just changed", range->id);
    return STATUS_OK;
}

/* A key and an epoch name one descriptor. */
static enum status check_turn(const struct range_descriptor *range,
                              const Cairn__RangeMergeStep *step, struct error *error) {
    if (range_holds(range, rpc_slice(step->key))) return check_step(range, step, error);
    return error_set(error, STATUS_WRONG_RANGE, "range %" PRIu64 " does not hold this key",
                     range->id);
}

enum status merge_step_declare(struct evaluation *evaluation, struct error *error) {
    if (!evaluation_is_for_node(evaluation))
        return error_set(error, STATUS_INVALID, "only nodes of the cluster take steps of a merge");
    const Cairn__RangeMergeStep *step = evaluation->decoded =
        rpc_unpack(&cairn__range_merge_step__descriptor, evaluation->payload, evaluation->arena);
    if (!step || step->step >= ARRAY_LEN(transitions))
        return error_set(error, STATUS_INVALID, "malformed step of a merge");
    TRY(check_turn(held_of(evaluation)->seen.descriptor, step, error));
    evaluation->despite_freeze = true;
    evaluation->needs_ticket = step->step == MERGE_ABSORB;
    if (step->step == MERGE_FREEZE || step->step == MERGE_ABSORB)
        return range_latch_everything(evaluation, error);
    range_latch_descriptor(evaluation);
    return STATUS_OK;
}

/* ---- MERGE_ANNOUNCE ------------------------------------------------------------------------- */

static bool share_all_nodes(const struct range_descriptor *a, const struct range_descriptor *b) {
    for (size_t i = 0; i < a->replica_count; i++)
        if (!range_replica_on(b, a->replicas[i].node_id)) return false;
    return a->replica_count == b->replica_count;
}

/* The merged range would have only the good replicas that both have, and perhaps none. */
static enum status check_no_quarantine(const struct range_descriptor *range, struct error *error) {
    for (size_t i = 0; i < range->replica_count; i++)
        if (range->replicas[i].verdict == VERDICT_OUTVOTED)
            return error_set(error, STATUS_INVALID,
                             "the replica of range %" PRIu64 " on node %" PRIu64
                             " differs from the majority: replace that node first",
                             range->id, range->replicas[i].node_id);
    return STATUS_OK;
}

/* This node may have old news of the neighbour. Then the epoch is old, too, and nothing freezes. */
static enum status announce(const struct held_range *left, uint64_t right_id,
                            struct range_descriptor *next, struct error *error) {
    const struct local_range *right = ranges_find(left->ranges, right_id);
    TRY(range_check_not_moving(&left->seen, error));
    if (!right)
        return error_set(error, STATUS_INVALID,
                         "range %" PRIu64 " is not on the nodes of range %" PRIu64
                         ", or does not exist",
                         right_id, next->id);
    if (next->end.len == 0 || !slice_equal(next->end, right->descriptor->start))
        return error_set(error, STATUS_INVALID,
                         "range %" PRIu64 " does not begin where range %" PRIu64 " ends", right_id,
                         next->id);
    TRY(range_check_not_moving(right, error));
    if (!share_all_nodes(next, right->descriptor))
        return error_set(error, STATUS_INVALID,
                         "ranges %" PRIu64 " and %" PRIu64 " must first be moved to the same nodes",
                         next->id, right_id);
    TRY(check_no_quarantine(next, error));
    TRY(check_no_quarantine(right->descriptor, error));
    next->right_id = right_id;
    next->right_epoch = right->descriptor->epoch;
    return STATUS_OK;
}

/* ---- MERGE_FREEZE --------------------------------------------------------------------------- */

/* Row locks would not reach the left range's leader. */
static enum status check_at_rest(const struct evaluation *evaluation, struct error *error) {
    const struct local_range *range = &held_of(evaluation)->seen;
    TRY(range_check_not_moving(range, error));
    TRY(range_check_decided(evaluation, error));
    if (!store_has_lock_holders(range->store)) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "transactions hold row locks in range %" PRIu64,
                     range->id);
}

/* ---- MERGE_ABSORB --------------------------------------------------------------------------- */

/* Both are rows of tickets (store.h); `ours` is empty if we have none. */
static void keep_larger(struct buf *ours, struct slice theirs) {
    for (size_t at = 0; at + sizeof(uint64_t) <= theirs.len; at += sizeof(uint64_t)) {
        uint64_t ticket = load_u64le(theirs.data + at);
        if (at == ours->len)
            put_u64le(ours, ticket);
        else if (at + sizeof(uint64_t) <= ours->len && ticket > load_u64le(ours->data + at))
            store_u64le(ours->data + at, ticket);
    }
}

static enum status inherit(struct evaluation *evaluation, struct slice name, struct slice theirs,
                           struct error *error) {
    const struct store_reader *reader = &evaluation->reader;
    struct buf key = BUF_INIT, ours = BUF_INIT;
    range_local_key(&key, held_of(evaluation)->seen.id, "");
    buf_append_slice(&key, name);
    enum status status = engine_get(reader->engine, reader->snapshot, buf_slice(&key),
                                    reader->no_wait ? ENGINE_NO_WAIT : 0, &ours, error);
    if (status != STATUS_OK) buf_clear(&ours);
    keep_larger(&ours, theirs);
    write_batch_put(evaluation->batch, buf_slice(&key), buf_slice(&ours));
    buf_deinit(&key);
    buf_deinit(&ours);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Two things are left out: the descriptor, and "t", the bound of all tickets (store.h), which this
 * entry's own ticket raises. */
static enum status inherit_own_state(struct evaluation *evaluation, uint64_t right,
                                     struct error *error) {
    const struct store_reader *reader = &evaluation->reader;
    struct engine_iterator_options bounds = {.lower = range_own_key(evaluation, right, ""),
                                             .upper = range_own_key(evaluation, right + 1, ""),
                                             .snapshot = reader->snapshot,
                                             .flags = reader->no_wait ? ENGINE_NO_WAIT : 0};
    struct engine_iterator *it = engine_iterator_new(reader->engine, &bounds);
    enum status status = STATUS_OK;
    for (bool more = engine_iterator_seek_first(it); more && status == STATUS_OK;
         more = engine_iterator_next(it)) {
        struct slice name = slice_from(engine_iterator_key(it), bounds.lower.len);
        if (!slice_equal(name, SLICE_LITERAL(RANGE_DESCRIPTOR_NAME)) &&
            !slice_equal(name, SLICE_LITERAL("t")))
            status = inherit(evaluation, name, engine_iterator_value(it), error);
        if (evaluation->batch->bytes.len > RANGE_OWN_STATE_BYTES_MAX)
            status = error_set(error, STATUS_TOO_LARGE, "range %" PRIu64 " has too much metadata",
                               right);
    }
    if (status == STATUS_OK) status = engine_iterator_status(it, error);
    engine_iterator_free(it);
    return status;
}

/* The ticket was drawn after the freeze, so it is above every version in the right range. */
static enum status absorb(struct evaluation *evaluation, struct range_descriptor *next,
                          struct error *error) {
    const struct held_range *left = held_of(evaluation);
    const struct local_range *right = ranges_find(left->ranges, next->right_id);
    TRY(range_check_decided(evaluation, error));
    if (!right || !range_may_absorb(left->seen.descriptor, right->descriptor))
        return error_set(error, STATUS_BUSY, "range %" PRIu64 " is not frozen", next->right_id);
    range_inherit_verdicts(next, right->descriptor);
    next->end = right->descriptor->end;
    if (next->epoch <= right->descriptor->epoch) next->epoch = right->descriptor->epoch + 1;
    evaluation_stamps(evaluation, evaluation->ticket);
    return inherit_own_state(evaluation, right->id, error);
}

/* ---- all steps ------------------------------------------------------------------------------ */

/* Only MERGE_ABSORB reads the engine, and so may come to a lane. There the ranges must not be
 * looked at: the loop may change them. */
static enum status rehearse(struct evaluation *evaluation, struct error *error) {
    const Cairn__RangeMergeStep *step = evaluation->decoded;
    return inherit_own_state(evaluation, step->right, error);
}

enum status merge_step_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__RangeMergeStep *step = evaluation->decoded;
    const struct held_range *range = held_of(evaluation);
    if (evaluation->rehearsal) return rehearse(evaluation, error);
    struct range_descriptor next = *range->seen.descriptor;
    TRY(check_turn(&next, step, error));
    next.epoch++;
    next.phase = transitions[step->step].to;
    if (step->step == MERGE_ANNOUNCE) TRY(announce(range, step->right, &next, error));
    if (step->step == MERGE_FREEZE) TRY(check_at_rest(evaluation, error));
    if (step->step == MERGE_ABSORB) TRY(absorb(evaluation, &next, error));
    if (next.phase == RANGE_SERVING) next.right_id = next.right_epoch = 0;
    /* A full disk must not keep a range frozen. */
    evaluation->makes_room = step->step != MERGE_ANNOUNCE && step->step != MERGE_FREEZE;
    range_become(evaluation, &next, 1);
    return STATUS_OK;
}
