/* store_evaluation.c - what the functions of a command may ask of the store: latches, a timestamp,
 * row locks. */
#include <assert.h>

#include "lock_span.h"
#include "mem.h"
#include "store_internal.h"
#include "threshold.h"

enum { MAX_REDATINGS = 4 }; /* a stream of writes must not keep a locking read out for good */

void declaration_add(struct evaluation *evaluation, struct span span, enum span_access access) {
    struct operation *operation = evaluation->operation;
    struct latch_guard *guard = &operation->guard;
    MEM_GROW(guard->latches, guard->count, operation->latch_capacity);
    guard->latches[guard->count++] = (struct latch){.span = span, .access = access};
}

bool evaluation_write_under_way(const struct evaluation *evaluation, const struct span *span) {
    assert(!env_is_on_lane());
    return latches_write_under_way(&evaluation->operation->store->latches, span);
}

void evaluation_stamps(struct evaluation *evaluation, hlc_timestamp ticket) {
    if (!evaluation->rehearsal) evaluation->operation->stamp = ticket;
}

hlc_timestamp evaluation_stamp(const struct evaluation *evaluation) {
    return evaluation->operation->stamp;
}

void evaluation_set_rank(struct evaluation *evaluation, uint64_t rank, size_t own) {
    assert(rank != 0);
    evaluation->operation->guard.rank = rank;
    evaluation->operation->own_latches = own;
}

void evaluation_hold(struct evaluation *evaluation, struct txn_id txn, size_t own,
                     const void *memo) {
    if (evaluation->rehearsal) return;
    evaluation->operation->holder = txn;
    evaluation->operation->released = own;
    evaluation->operation->memo = memo;
}

void evaluation_let_go(struct evaluation *evaluation, struct txn_id txn) {
    if (evaluation->rehearsal) return;
    evaluation->operation->decided = txn;
    held_latches_drop_rank(evaluation->operation->store, txn);
}

void evaluation_set_effect(struct evaluation *evaluation, struct slice effect) {
    evaluation->operation->effect = effect;
}

void evaluation_set_members(struct evaluation *evaluation,
                            const struct raft_configuration *members) {
    evaluation->operation->proposal.members = members;
}

struct store *evaluation_store(const struct evaluation *evaluation) {
    return evaluation->operation->store;
}

const struct request *evaluation_request(const struct evaluation *evaluation) {
    return &evaluation->operation->request;
}

bool evaluation_is_for_node(const struct evaluation *evaluation) {
    const char *principal = evaluation->operation->request.principal;
    return principal && strcmp(principal, PRINCIPAL_NODE) == 0;
}

bool evaluation_request_lock(struct evaluation *evaluation, struct lock_request request,
                             struct slice key, bool waits) {
    if (evaluation->rehearsal) return true;
    struct operation *operation = evaluation->operation;
    struct store *store = operation->store;
    assert(evaluation->command->kind == COMMAND_LOCK);
    if (store_delays_lock(store, request)) {
        operation->is_lock_delayed = true;
        return false;
    }
    /* Once one key is to be waited for, the following are taken after it, in their order: requests
     * that name their keys in one order then never wait for each other in a circle. */
    if (operation->wanted == NULL) {
        uint64_t now_ns = env_now_ns(store->env);
        enum status status = lock_table_request(store->locks, request, key, now_ns, NULL);
        if (status == STATUS_BUSY) threshold_note(store->env, THRESHOLD_ROW_LOCKS);
        if (status == STATUS_BUSY && request.number != 0)
            lock_table_overflow(store->locks, request, key, now_ns);
        if (status != STATUS_WOULD_BLOCK) return true;
    }
    if (!waits) return false;
    struct wanted_lock *wanted = ARENA_NEW(evaluation->arena, struct wanted_lock);
    *wanted =
        (struct wanted_lock){.request = request, .key = arena_dup_slice(evaluation->arena, key)};
    *operation->wanted_end = wanted;
    operation->wanted_end = &wanted->next;
    return false;
}

bool evaluation_lock(struct evaluation *evaluation, struct txn_id txn, struct slice key) {
    struct lock_request request = {txn, LOCK_UPDATE, 0};
    return evaluation_request_lock(evaluation, request, key, true);
}

uint64_t evaluation_now_ns(const struct evaluation *evaluation) {
    return env_now_ns(evaluation->operation->store->env);
}

bool evaluation_redate(struct evaluation *evaluation) {
    struct operation *operation = evaluation->operation;
    assert(evaluation->command->kind == COMMAND_LOCK && !evaluation->rehearsal);
    if (operation->redatings == MAX_REDATINGS) return false;
    operation->redatings++;
    operation->wants_later_ticket = true;
    return true;
}

struct lock_table *evaluation_locks(const struct evaluation *evaluation) {
    assert(evaluation->command->kind != COMMAND_READ && !evaluation->rehearsal);
    return evaluation->operation->store->locks;
}

static void add_effect(struct evaluation *evaluation, struct txn_id txn, bool release) {
    if (evaluation->rehearsal) return;
    struct txn_effect *effect = ARENA_NEW(evaluation->arena, struct txn_effect);
    *effect = (struct txn_effect){txn, release, evaluation->operation->effects};
    evaluation->operation->effects = effect;
}

void evaluation_touch(struct evaluation *evaluation, struct txn_id txn) {
    add_effect(evaluation, txn, false);
}

void evaluation_release(struct evaluation *evaluation, struct txn_id txn) {
    add_effect(evaluation, txn, true);
}
