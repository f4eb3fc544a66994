/* store_propose.c - what becomes of an evaluation: its batch goes through the replicator, or its
 * answer waits for the proof that this node leads, or it is answered at once.
 *
 * The other end of the way is store_apply.c. */
#include "mem.h"
#include "store_internal.h"

void operation_propose(struct operation *operation) {
    struct store *store = operation->store;
    operation_enter(operation, OPERATION_PROPOSED);
    operation->sequence = ++store->proposal_sequence;
    operation->proposal.payload = store_pack_entry(store, operation);
    operation->proposal.makes_room = operation->evaluation.makes_room;
    operation->proposal.refusal = STATUS_OK;
    counter_add(store->proposals_total, 1);
    store->replicator->ops->propose(store->replicator, &operation->proposal);
    if (operation->trace.command != NULL) operation_trace_proposal(operation);
}

/* What the store owes to the log goes first, and if that is refused, so is this (invariant 5). */
void operation_replicate(struct operation *operation) {
    struct store *store = operation->store;
    if (operation_defer_if_foregone(operation)) return;
    if (store->owed_count == 0)
        operation_propose(operation);
    else
        operation_on_proposed(&operation->proposal, store->owed_refusal, 0);
}

void operation_confirm(struct operation *operation, enum status status) {
    struct replicator *replicator = operation->store->replicator;
    operation_enter(operation, OPERATION_CONFIRMING);
    operation->outcome = status;
    replicator->ops->read_barrier(replicator, &operation->barrier);
}

/* The command was evaluated, and `status` is what it returned. Exactly one of three things follows:
 * operation_replicate, operation_confirm or operation_answer. */
void operation_conclude(struct operation *operation, enum status status) {
    bool write = operation->evaluation.command->kind == COMMAND_WRITE;
    if (status == STATUS_OK && write && operation->batch.count > 0)
        operation_replicate(operation);
    else if (write && operation->evaluation.needs_barrier)
        operation_confirm(operation, status);
    else
        operation_answer(operation, status);
}

void operation_reject(struct operation *operation) {
    operation_enter(operation, OPERATION_REJECTED);
}

void operation_on_proposed(struct proposal *proposal, enum status status, uint64_t index) {
    struct operation *operation = proposal->arg;
    (void)index;
    struct evaluation *evaluation = &operation->evaluation;
    if (operation_defer_if_owed(operation)) return;
    bool refused = status == STATUS_NO_SPACE || status == STATUS_BUSY;
    if (refused && evaluation->refused != NULL) evaluation->refused(evaluation);
    if (refused) operation->effects = NULL; /* it may come again, and then needs its locks */
    if (status == STATUS_OK && operation->state == OPERATION_REJECTED) status = STATUS_NOT_LEADER;
    if (status == STATUS_OK && txn_id_is_set(operation->holder)) held_latches_keep(operation);
    if (status == STATUS_OK && txn_id_is_set(operation->decided))
        held_latches_release(operation->store, operation->decided);
    operation_answer_plain(operation, status);
}
