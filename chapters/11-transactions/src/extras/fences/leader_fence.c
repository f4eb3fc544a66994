/* leader_fence.c - a commit's part in fences (mvcc_fence.h): those that it relies on, and those
 * that it raises because it changes a description.
 *
 * Both are latched like reads and writes, and stay so while the transaction is prepared. So a
 * commit that relies on a description comes wholly before its change, or is refused. */
#include <stdlib.h>

#include "leader_internal.h"

static int by_bytes(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

/* Each copy of a fence's latch would conflict with each copy in the next commit. */
static enum status check_raised_once(const Cairn__TxnCommit *part, struct arena *arena,
                                     struct error *error) {
    if (part->n_raised < 2) return STATUS_OK;
    struct slice *prefixes = ARENA_ARRAY(arena, struct slice, part->n_raised);
    for (size_t i = 0; i < part->n_raised; i++)
        prefixes[i] = rpc_slice(part->raised[i]->prefix);
    qsort(prefixes, part->n_raised, sizeof(*prefixes), by_bytes);
    for (size_t i = 1; i < part->n_raised; i++)
        if (slice_equal(prefixes[i - 1], prefixes[i]))
            return error_set(error, STATUS_INVALID, "a fence that is raised twice");
    return STATUS_OK;
}

static enum status check(const Cairn__TxnCommit *part, struct error *error) {
    TRY(mvcc_check_fence_count(part->n_fences, error));
    TRY(mvcc_check_fence_count(part->n_raised, error));
    for (size_t i = 0; i < part->n_fences; i++)
        TRY(mvcc_check_key(rpc_slice(part->fences[i]->prefix), error));
    for (size_t i = 0; i < part->n_raised; i++) {
        if (part->raised[i]->keys == NULL)
            return error_set(error, STATUS_INVALID, "a fence without its keys");
        TRY(mvcc_check_key(rpc_slice(part->raised[i]->prefix), error));
        TRY(leader_check_span(part->raised[i]->keys, error));
    }
    return STATUS_OK;
}

size_t leader_fence_latch_count(const Cairn__TxnCommit *part) {
    return part->n_fences + 2 * part->n_raised;
}

void leader_fence_latches(const struct leader_commands *commands, const Cairn__TxnCommit *part,
                          struct arena *arena, struct latch *latches) {
    const struct mvcc_store *mvcc = commands->mvcc;
    size_t count = 0;
    for (size_t i = 0; i < part->n_fences; i++)
        latches[count++] =
            (struct latch){.span = mvcc_fence_span(mvcc, rpc_slice(part->fences[i]->prefix), arena),
                           .access = SPAN_READ};
    for (size_t i = 0; i < part->n_raised; i++) {
        const Cairn__TxnFence *raised = part->raised[i];
        latches[count++] = (struct latch){
            .span = mvcc_fence_span(mvcc, rpc_slice(raised->prefix), arena), .access = SPAN_WRITE};
        /* So the store answers WRONG_RANGE if the keys do not all lie here. The rows themselves are
         * not latched: other pieces of this commit may write them. */
        struct span keys = leader_span_of(raised->keys);
        keys.space = STORE_SPACE_RECORDS;
        latches[count++] = (struct latch){.span = keys, .access = SPAN_READ};
    }
}

enum status leader_fences_declare(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  struct error *error) {
    TRY(check(part, error));
    TRY(check_raised_once(part, evaluation->arena, error));
    size_t count = leader_fence_latch_count(part);
    struct latch *latches = ARENA_ARRAY(evaluation->arena, struct latch, count);
    leader_fence_latches(evaluation->command->context, part, evaluation->arena, latches);
    for (size_t i = 0; i < count; i++)
        declaration_add(evaluation, latches[i].span, latches[i].access);
    return STATUS_OK;
}

bool leader_fences_hold(const struct evaluation *evaluation, const Cairn__TxnCommit *part) {
    const struct leader_commands *commands = evaluation->command->context;
    return mvcc_fences_check(evaluation, commands->mvcc, part->fences, part->n_fences, HLC_MAX,
                             NULL) == STATUS_OK;
}

void leader_fences_raise(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                         hlc_timestamp timestamp) {
    const struct leader_commands *commands = evaluation->command->context;
    for (size_t i = 0; i < part->n_raised; i++)
        mvcc_fence_raise(evaluation, commands->mvcc, rpc_slice(part->raised[i]->prefix), timestamp,
                         part->raised[i]->spares_since);
    mvcc_fences_sweep(evaluation, commands->mvcc, part->n_raised);
}
