/* store_run.c - evaluating a command, and what has to come first: its ticket, the proof that this
 * node leads, and the writes that it must see.
 *
 * An evaluation may have to be repeated: on a lane when the engine would wait for the disk, or
 * after the command has got the row locks that it asked for. */
#include "loop_monitor.h"
#include "store_internal.h"

enum {
    LANE_REPLY_BYTES_MAX = 32 * 1024 * 1024,
    MAX_REHEARSALS = 2 /* after so many runs on the lane, the loop waits for the disk itself */
};

/* ---- the way to an evaluation ---------------------------------------------------------------- */

/* A snapshot's ticket comes from whoever reads it. One that we have not heard of is compared with a
 * new one: if it is no older, no clock has given it out, and writes would still come below it. */
void operation_date(struct operation *operation) {
    struct ticket_clock *tickets = operation->store->options.tickets;
    const struct evaluation *evaluation = &operation->evaluation;
    if (!evaluation->needs_ticket && evaluation->ticket <= tickets->known) {
        operation_approach(operation);
        return;
    }
    operation->guard.above = tickets->known;
    enum status status = ticket_draw(tickets, &operation->ticket_wait, &operation->drawn);
    if (status == STATUS_OK) {
        operation_take_ticket(operation);
    } else if (status == STATUS_WOULD_BLOCK) {
        operation_enter(operation, OPERATION_DATING);
        operation_arm(operation);
    } else {
        operation_answer_plain(operation, status);
    }
}

void operation_take_ticket(struct operation *operation) {
    struct evaluation *evaluation = &operation->evaluation;
    if (evaluation->needs_ticket) {
        evaluation->ticket = operation->drawn;
        operation->guard.above = operation->drawn - 1;
    } else if (evaluation->ticket >= operation->drawn) {
        operation_answer(operation, error_set(&operation->error, STATUS_INVALID,
                                              "%s: the read timestamp is in the future",
                                              evaluation->command->name));
        return;
    }
    operation_settle(operation);
}

/* Before the evaluation: then whatever is in the log is settled, and neither the next leader nor a
 * gateway has to care. */
void operation_settle(struct operation *operation) {
    struct ticket_clock *tickets = operation->store->options.tickets;
    if (ticket_settle(tickets, &operation->ticket_wait, operation->drawn) == STATUS_OK) {
        operation_approach(operation);
        return;
    }
    operation_enter(operation, OPERATION_SETTLING);
    operation_arm(operation);
}

void operation_approach(struct operation *operation) {
    if (operation->evaluation.command->kind == COMMAND_WRITE)
        operation_evaluate(operation);
    else if (operation->evaluation.needs_barrier)
        operation_prove(operation);
    else
        operation_watch(operation);
}

void operation_prove(struct operation *operation) {
    struct replicator *replicator = operation->store->replicator;
    operation_enter(operation, OPERATION_PROVING);
    if (replicator->ops->is_up_to_date && replicator->ops->is_up_to_date(replicator))
        operation_watch(operation);
    else
        replicator->ops->read_barrier(replicator, &operation->barrier);
}

void operation_watch(struct operation *operation) {
    struct store *store = operation->store;
    hlc_timestamp ticket = operation->evaluation.ticket;
    operation->watch.latches = operation->guard.latches;
    operation->watch.count = operation->guard.count;
    operation->watch.at = ticket != 0 ? ticket : HLC_MAX;
    if (latch_watch_begin(&store->latches, &operation->watch)) {
        operation_evaluate(operation);
        return;
    }
    counter_add(store->read_waits_total, 1);
    operation_enter(operation, OPERATION_WATCHING);
    operation_arm(operation);
}

/* ---- evaluating ------------------------------------------------------------------------------ */

static enum status evaluate(struct operation *operation) {
    struct evaluation *evaluation = &operation->evaluation;
    buf_clear(&operation->reply);
    write_batch_clear(&operation->batch);
    operation->wanted = NULL;
    operation->wanted_end = &operation->wanted;
    operation->effects = NULL;
    operation->holder = operation->decided = (struct txn_id){0};
    operation->effect = SLICE_EMPTY;
    operation->proposal.members = NULL;
    operation->stamp = 0;
    operation->wants_later_ticket = operation->is_lock_delayed = false;
    evaluation->makes_room = evaluation->is_foregone = false;
    evaluation->refused = NULL;
    enum status status = evaluation->command->evaluate(evaluation, &operation->error);
    arena_deinit(&evaluation->scratch);
    return status;
}

void operation_evaluate(struct operation *operation) {
    struct store *store = operation->store;
    struct evaluation *evaluation = &operation->evaluation;
    if (!operation_may_go_on(operation) || !operation_is_still_here(operation)) return;
    operation_enter(operation, OPERATION_EVALUATING);
    bool no_wait = operation->lane_runs < MAX_REHEARSALS;
    evaluation->reader =
        (struct store_reader){store->engine, NULL, no_wait, no_wait ? &store->kept : NULL};
    evaluation->applied_timestamp = store->applied_timestamp;
    struct loop_task outer =
        loop_task_begin(store->env, evaluation->command->name, store->options.range);
    enum status status = evaluate(operation);
    loop_task_end(store->env, outer);
    if (status == STATUS_WOULD_BLOCK)
        operation_go_to_lane(operation);
    else if (operation->is_lock_delayed)
        operation_answer_plain(operation, STATUS_NOT_LEADER);
    else if (status == STATUS_OK && operation->wants_later_ticket)
        operation_date(operation);
    else if (status == STATUS_OK && operation->wanted != NULL)
        operation_take_locks(operation);
    else
        operation_conclude(operation, status);
}

/* ---- again, on a lane ------------------------------------------------------------------------ */

bool evaluation_is_cancelled(const struct evaluation *evaluation) {
    return evaluation->operation->is_cancelled;
}

static enum work_lane lane_of(const struct operation *operation) {
    return operation->evaluation.is_long ? LANE_SCAN : LANE_READ;
}

/* On a thread of a lane: touches this operation, the snapshot and one counter. The lanes can
 * produce large replies faster than the loop passes them on; then the operation has to queue again.
 * A command that submits its own work has its own limit. */
static void run_on_lane(void *arg) {
    struct operation *operation = arg;
    _Atomic size_t *waiting = operation->store->options.lane_reply_bytes;
    operation->is_postponed =
        waiting && *waiting > LANE_REPLY_BYTES_MAX && !operation->evaluation.submit;
    if (operation->is_postponed) return;
    operation->outcome = evaluate(operation);
    if (operation->evaluation.rehearsal) buf_deinit(&operation->reply);
    if (waiting) *waiting += operation->reply.len;
}

static void lane_done(void *arg) {
    struct operation *operation = arg;
    struct evaluation *evaluation = &operation->evaluation;
    _Atomic size_t *waiting = operation->store->options.lane_reply_bytes;
    if (operation->is_postponed) {
        env_work_submit(operation->store->env, lane_of(operation), &operation->work);
        return;
    }
    if (waiting) *waiting -= operation->reply.len;
    operation_disarm(operation);
    engine_snapshot_release(operation->store->engine, operation->snapshot);
    operation->snapshot = NULL;
    evaluation->rehearsal = false;
    if (evaluation->back_from_lane != NULL) evaluation->back_from_lane(evaluation);
    if (evaluation->command->kind != COMMAND_READ)
        operation_evaluate(operation); /* with the blocks in the cache now */
    else if (operation_may_go_on(operation))
        operation_answer(operation, operation->outcome);
}

void operation_go_to_lane(struct operation *operation) {
    struct store *store = operation->store;
    struct evaluation *evaluation = &operation->evaluation;
    operation_enter(operation, OPERATION_LANE);
    operation->lane_runs++;
    operation->is_cancelled = false;
    operation_disarm(operation);
    if (evaluation->is_long) cancel_token_wait(operation->request.cancel, &operation->cancel);
    operation->snapshot = engine_snapshot_new(store->engine);
    evaluation->reader = (struct store_reader){store->engine, operation->snapshot, false, NULL};
    evaluation->rehearsal = evaluation->command->kind != COMMAND_READ;
    operation->work = (struct env_work){.run = run_on_lane, .done = lane_done, .arg = operation};
    counter_add(store->lane_total, 1);
    if (evaluation->submit != NULL)
        evaluation->submit(evaluation, &operation->work);
    else
        env_work_submit(store->env, lane_of(operation), &operation->work);
}

/* ---- again, with row locks ------------------------------------------------------------------- */

void operation_wait_for_lock(struct operation *operation) {
    counter_add(operation->store->lock_waits_total, 1);
    operation_enter(operation, OPERATION_LOCKING);
    operation_arm(operation);
}

/* Takes the locks that the last evaluation lacked, one by one. Whoever held them may have written:
 * so then it begins anew, with a later ticket. */
void operation_take_locks(struct operation *operation) {
    struct store *store = operation->store;
    while (operation->wanted != NULL) {
        struct wanted_lock *wanted = operation->wanted;
        operation->wanted = wanted->next;
        enum status status = lock_table_request(store->locks, wanted->request, wanted->key,
                                                env_now_ns(store->env), &operation->lock_wait);
        if (status == STATUS_WOULD_BLOCK) {
            operation_wait_for_lock(operation);
            return;
        }
        if (status == STATUS_DEADLOCK) {
            counter_add(store->deadlocks_total, 1);
            operation_answer_plain(operation, status);
            return;
        }
    }
    operation_date(operation);
}
