/* store_execute.c - the life of one command, from store_execute to its answer.
 *
 *   NEW, LATCHING, DATING, EVALUATING, PROPOSED, DONE      a write
 *   NEW, DATING, PROVING, WATCHING, EVALUATING, DONE       a read
 *   .., EVALUATING, LOCKING, DATING, .., EVALUATING, DONE  a read that locks what it finds
 *   EVALUATING, LANE, EVALUATING                           the engine would have had to wait
 *
 * Most of these states last no time: a ticket is at hand, a lease proves the leadership, nobody
 * writes what is read.
 *
 * Whatever ends a wait only puts the operation on the ready list; it goes on from a task of its
 * own. So no callback of latches, locks or replicator ever calls back into them. */
#include <assert.h>

#include "mem.h"
#include "store_internal.h"

enum {
    MAX_REHEARSALS = 2, /* after so many runs on the lane, the loop waits for the disk itself */
    MAX_REQUEST_BYTES = 256 * 1024 * 1024 /* payloads of all that are under way */
};

static void on_deadline(void *arg);
static void on_cancel(struct cancel_waiter *waiter);
static void on_latched(struct latch_guard *guard);
static void on_locked(struct lock_wait *wait, enum status status);
static void on_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket);
static void on_barrier(struct read_barrier *barrier, enum status status);
static void on_watched(struct latch_watch *watch);
static void on_proposed(struct proposal *proposal, enum status status, uint64_t index);
static void fail_wait(struct operation *operation, enum status status);
static void wait_for_lock(struct operation *operation);
static void date(struct operation *operation);
static void prove(struct operation *operation);
static void watch(struct operation *operation);
static void take_ticket(struct operation *operation);
static void settle(struct operation *operation);
static void approach(struct operation *operation);
static void take_locks(struct operation *operation);
static void confirm(struct operation *operation, enum status status);
static void go_to_lane(struct operation *operation);
static void replicate(struct operation *operation);
static void propose(struct operation *operation);
static void evaluate_on_loop(struct operation *operation);

/* ---- states --------------------------------------------------------------------------------- */

/* From, to, and the function that does it. Beside these every state leads to DONE, by `answer`. */
#define TRANSITION_LIST(X)                                                                         \
    X(NEW, LATCHING, store_execute)                                                                \
    X(LATCHING, LATCHED, on_latched)                                                               \
    X(LATCHING, FAILED, fail_wait)                                                                 \
    X(NEW, DATING, date)                                                                           \
    X(LATCHED, DATING, date)                                                                       \
    X(LOCKED, DATING, date)                                                                        \
    X(EVALUATING, DATING, date)                                                                    \
    X(DATING, DATED, on_ticket)                                                                    \
    X(DATING, FAILED, fail_wait)                                                                   \
    X(NEW, SETTLING, settle)                                                                       \
    X(LATCHED, SETTLING, settle)                                                                   \
    X(LOCKED, SETTLING, settle)                                                                    \
    X(EVALUATING, SETTLING, settle)                                                                \
    X(DATED, SETTLING, settle)                                                                     \
    X(SETTLING, SETTLED, on_ticket)                                                                \
    X(SETTLING, FAILED, fail_wait)                                                                 \
    X(SETTLED, PROVING, prove)                                                                     \
    X(SETTLED, WATCHING, watch)                                                                    \
    X(SETTLED, EVALUATING, evaluate_on_loop)                                                       \
    X(NEW, PROVING, prove)                                                                         \
    X(DATED, PROVING, prove)                                                                       \
    X(LOCKED, PROVING, prove)                                                                      \
    X(EVALUATING, PROVING, prove)                                                                  \
    X(PROVING, PROVEN, on_barrier)                                                                 \
    X(PROVING, FAILED, fail_wait)                                                                  \
    X(NEW, WATCHING, watch)                                                                        \
    X(DATED, WATCHING, watch)                                                                      \
    X(PROVEN, WATCHING, watch)                                                                     \
    X(WATCHING, WATCHED, on_watched)                                                               \
    X(WATCHING, FAILED, fail_wait)                                                                 \
    X(NEW, EVALUATING, evaluate_on_loop)                                                           \
    X(LATCHED, EVALUATING, evaluate_on_loop)                                                       \
    X(DATED, EVALUATING, evaluate_on_loop)                                                         \
    X(PROVEN, EVALUATING, evaluate_on_loop)                                                        \
    X(WATCHED, EVALUATING, evaluate_on_loop)                                                       \
    X(LOCKED, EVALUATING, evaluate_on_loop)                                                        \
    X(EVALUATING, LANE, go_to_lane)                                                                \
    X(LANE, EVALUATING, evaluate_on_loop)                                                          \
    X(EVALUATING, LOCKING, wait_for_lock)                                                          \
    X(LOCKED, LOCKING, wait_for_lock)                                                              \
    X(LOCKING, LOCKED, on_locked)                                                                  \
    X(LOCKING, FAILED, fail_wait)                                                                  \
    X(EVALUATING, CONFIRMING, confirm)                                                             \
    X(CONFIRMING, CONFIRMED, on_barrier)                                                           \
    X(CONFIRMING, FAILED, fail_wait)                                                               \
    X(EVALUATING, PROPOSED, propose)                                                               \
    X(EVALUATING, DEFERRED, replicate)                                                             \
    X(DEFERRED, PROPOSED, propose)                                                                 \
    X(DEFERRED, FAILED, fail_wait)                                                                 \
    X(PROPOSED, REJECTED, operation_reject)

/* True where there is a way. (A function that does not exist does not compile.) */
static const bool transitions[OPERATION_STATE_COUNT][OPERATION_STATE_COUNT] = {
#define TRANSITION_ENTRY(from, to, by) [OPERATION_##from][OPERATION_##to] = sizeof(&(by)) > 0,
    TRANSITION_LIST(TRANSITION_ENTRY)
#undef TRANSITION_ENTRY
};

static void enter(struct operation *operation, enum operation_state state) {
    assert(transitions[operation->state][state]);
    operation->state = state;
}

/* ---- making and answering ------------------------------------------------------------------- */

static struct operation *operation_new(struct store *store) {
    struct operation *operation = operation_take(store);
    env_timer_init(&operation->deadline, on_deadline, operation);
    operation->cancel.on_cancel = on_cancel;
    operation->guard.granted = on_latched;
    operation->guard.arg = operation;
    operation->lock_wait.done = on_locked;
    operation->lock_wait.arg = operation;
    operation->barrier.done = on_barrier;
    operation->barrier.arg = operation;
    operation->ticket_wait.done = on_ticket;
    operation->ticket_wait.arg = operation;
    operation->watch.clear = on_watched;
    operation->watch.arg = operation;
    operation->proposal.done = on_proposed;
    operation->proposal.arg = operation;
    return operation;
}

static void disarm(struct operation *operation) {
    env_timer_stop(&operation->deadline);
    cancel_token_unwait(operation->request.cancel, &operation->cancel);
}

/* A waiter of any kind; also gives back the latches that it has. */
static void stop_each_wait(struct operation *operation) {
    struct store *store = operation->store;
    latches_release(&store->latches, &operation->guard);
    latch_watch_end(&operation->watch);
    lock_table_cancel(store->locks, &operation->lock_wait);
    ticket_leave(&operation->ticket_wait);
}

/* Signs of life always count; releases too, whatever the answer. */
static void carry_out_effects(struct operation *operation) {
    struct store *store = operation->store;
    uint64_t now_ns = env_now_ns(store->env);
    for (struct txn_effect *effect = operation->effects; effect != NULL; effect = effect->next) {
        if (effect->release)
            lock_table_release(store->locks, effect->txn, now_ns);
        else
            lock_table_touch(store->locks, effect->txn, now_ns);
    }
    operation->effects = NULL;
}

static void describe(struct operation *operation, enum status status) {
    const char *name = operation->evaluation.command->name;
    switch (status) {
    case STATUS_OK:
        break;
    case STATUS_NOT_LEADER:
        error_set(&operation->error, status, "%s: this node does not lead the range", name);
        break;
    case STATUS_DEADLOCK:
        error_set(&operation->error, status, "waiting for the lock would close a cycle");
        break;
    case STATUS_UNKNOWN_OUTCOME:
        error_set(&operation->error, status,
                  "%s: leadership was lost before it was known to be committed", name);
        break;
    default:
        error_set(&operation->error, status, "%s: %s", name, status_text(status));
    }
}

/* The one exit. operation->error must be filled in unless it is OK. */
static void answer(struct operation *operation, enum status status) {
    struct store *store = operation->store;
    assert(operation->state != OPERATION_DONE);
    if (operation->state == OPERATION_DEFERRED)
        piggyback_leave(store->options.piggyback, &operation->rider);
    operation->state = OPERATION_DONE;
    disarm(operation);
    stop_each_wait(operation);
    carry_out_effects(operation);
    operation_leave(operation);
    store->request_count--;
    store->request_bytes -= operation->payload_bytes;
    histogram_record(store->command_ns, env_now_ns(store->env) - operation->started_ns);

    struct store_result result = {.status = status, .error = &operation->error};
    if (status == STATUS_OK) {
        result.reply = buf_slice(&operation->reply);
        operation->error.status = STATUS_OK;
    } else if (status == STATUS_NOT_LEADER) {
        (void)store_leads(store, &result.leader);
    }
    operation->callback(operation->arg, &result);
    operation_recycle(operation);
}

static void answer_plain(struct operation *operation, enum status status) {
    describe(operation, status);
    answer(operation, status);
}

/* ---- waiting -------------------------------------------------------------------------------- */

/* From now on the deadline and the cancel token can end the wait (latches, writes, locks). */
static void arm(struct operation *operation) {
    /* What it waits for may be a deferred proposal. */
    if (operation->state != OPERATION_DATING) piggyback_depart(operation->store->options.piggyback);
    if (operation->request.deadline_ns != REQUEST_NO_DEADLINE)
        env_timer_start(operation->store->env, &operation->deadline,
                        operation->request.deadline_ns);
    cancel_token_wait(operation->request.cancel, &operation->cancel);
}

/* The same, for no longer than `patience_ns`; 0: there is no such limit. */
static void arm_impatient(struct operation *operation, uint64_t patience_ns) {
    struct env *env = operation->store->env;
    arm(operation);
    if (patience_ns == 0) return;
    uint64_t until_ns = env_deadline_ns(env, patience_ns);
    if (until_ns < operation->request.deadline_ns)
        env_timer_start(env, &operation->deadline, until_ns);
}

/* It goes on later in this turn. */
static void make_ready(struct operation *operation, enum operation_state state) {
    struct store *store = operation->store;
    enter(operation, state);
    operation->ready_next = NULL;
    *store->ready_end = operation;
    store->ready_end = &operation->ready_next;
    env_post(store->env, &store->ready_task);
}

static void fail_wait(struct operation *operation, enum status status) {
    operation->outcome = status;
    make_ready(operation, OPERATION_FAILED);
}

static void stop_waiting(struct operation *operation, enum status status) {
    switch (operation->state) {
    case OPERATION_LATCHING:
    case OPERATION_DATING:
    case OPERATION_SETTLING:
    case OPERATION_WATCHING:
    case OPERATION_LOCKING:
        stop_each_wait(operation);
        fail_wait(operation, status);
        break;
    default:
        break; /* whom it waits for will tell it */
    }
}

static void on_deadline(void *arg) {
    struct operation *operation = arg;
    bool impatient = env_now_ns(operation->store->env) < operation->request.deadline_ns;
    stop_waiting(operation, impatient ? STATUS_BUSY : STATUS_DEADLINE);
}

static void on_cancel(struct cancel_waiter *waiter) {
    stop_waiting(CONTAINER_OF(waiter, struct operation, cancel), STATUS_CANCELLED);
}

static void on_latched(struct latch_guard *guard) { make_ready(guard->arg, OPERATION_LATCHED); }

static void on_locked(struct lock_wait *wait, enum status status) {
    if (status == STATUS_OK)
        make_ready(wait->arg, OPERATION_LOCKED);
    else
        fail_wait(wait->arg, status);
}

static void on_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket) {
    struct operation *operation = wait->arg;
    operation->drawn = ticket;
    if (status == STATUS_OK)
        make_ready(operation,
                   operation->state == OPERATION_DATING ? OPERATION_DATED : OPERATION_SETTLED);
    else
        fail_wait(operation, status);
}

static void on_watched(struct latch_watch *watch) { make_ready(watch->arg, OPERATION_WATCHED); }

static void on_barrier(struct read_barrier *barrier, enum status status) {
    struct operation *operation = barrier->arg;
    bool proving = operation->state == OPERATION_PROVING;
    if (status == STATUS_OK)
        make_ready(operation, proving ? OPERATION_PROVEN : OPERATION_CONFIRMED);
    else
        fail_wait(operation, status);
}

static bool is_current(const struct operation *operation) {
    const struct store *store = operation->store;
    return !store->closed && store->leads && store->term == operation->term;
}

/* A leader that is handing over leaves everything about row locks to its heir: a lock that it
 * granted would be gone in a moment. */
static bool is_left_to_heir(const struct operation *operation) {
    struct replicator *replicator = operation->store->replicator;
    return operation->evaluation.command->kind == COMMAND_LOCK &&
           replicator->ops->hands_over != NULL && replicator->ops->hands_over(replicator);
}

/* False: it was answered, because this node stops, or does not lead any more. */
static bool may_go_on(struct operation *operation) {
    const struct store *store = operation->store;
    if (is_current(operation) && !is_left_to_heir(operation)) return true;
    answer_plain(operation, store->closed ? STATUS_CANCELLED : STATUS_NOT_LEADER);
    return false;
}

static void resume(struct operation *operation) {
    enum operation_state state = operation->state;
    if (state == OPERATION_FAILED) {
        answer_plain(operation, operation->outcome);
    } else if (!may_go_on(operation)) {
        return;
    } else if (state == OPERATION_LATCHED) {
        date(operation);
    } else if (state == OPERATION_DATED) {
        take_ticket(operation);
    } else if (state == OPERATION_SETTLED) {
        approach(operation);
    } else if (state == OPERATION_PROVEN) {
        watch(operation);
    } else if (state == OPERATION_LOCKED) {
        take_locks(operation);
    } else if (state == OPERATION_CONFIRMED) {
        answer(operation, operation->outcome);
    } else {
        evaluate_on_loop(operation);
    }
}

void operations_run_ready(void *arg) {
    struct store *store = arg;
    while (store->ready_first != NULL) {
        struct operation *operation = store->ready_first;
        store->ready_first = operation->ready_next;
        if (store->ready_first == NULL) store->ready_end = &store->ready_first;
        disarm(operation);
        resume(operation);
    }
}

void operations_abandon(struct store *store) {
    for (struct operation *o = store->first; o != NULL; o = o->next) {
        stop_waiting(o, STATUS_NOT_LEADER);
        /* It will be refused, and must not stand in the way of a later leadership. */
        if (o->state == OPERATION_LANE) latches_release(&store->latches, &o->guard);
    }
}

void operations_answer_all(struct store *store) {
    lock_table_clear(store->locks);
    while (store->first != NULL) {
        struct operation *operation = store->first;
        bool proposed = operation->state == OPERATION_PROPOSED;
        assert(operation->state != OPERATION_LANE); /* its work would report to freed memory */
        answer_plain(operation, proposed ? STATUS_UNKNOWN_OUTCOME : STATUS_CANCELLED);
        /* Whoever is ready now is answered here as well; the list must not point to it then. */
        store->ready_first = NULL;
        store->ready_end = &store->ready_first;
    }
}

/* ---- borders -------------------------------------------------------------------------------- */

/* A range holds what lies between its borders, and answers for nothing else. */
static bool lies_here(const struct operation *operation) {
    const struct store_options *range = &operation->store->options;
    for (size_t i = 0; i < operation->guard.count; i++) {
        const struct span *span = &operation->guard.latches[i].span;
        if (span->space == STORE_SPACE_LOCAL) continue;
        if (slice_compare(span->start, range->start) < 0) return false;
        if (range->end.len == 0) continue;
        bool beyond = span->point ? slice_compare(span->start, range->end) >= 0
                                  : span->end.len == 0 || slice_compare(span->end, range->end) > 0;
        if (beyond) return false;
    }
    return true;
}

static void answer_wrong_range(struct operation *operation) {
    const struct store *store = operation->store;
    answer(operation, error_set(&operation->error, STATUS_WRONG_RANGE,
                                "%s: range %llu does not hold all of these keys",
                                operation->evaluation.command->name,
                                (unsigned long long)store->options.range));
}

/* False: it was answered, because the range was split while it waited, or is being merged. */
static bool is_still_here(struct operation *operation) {
    const struct store *store = operation->store;
    if (store->frozen && !operation->evaluation.despite_freeze) {
        answer(operation, error_set(&operation->error, STATUS_BUSY, "range %llu is being merged",
                                    (unsigned long long)store->options.range));
        return false;
    }
    if (operation->spans_seen == store->spans || lies_here(operation)) return true;
    answer_wrong_range(operation);
    return false;
}

void operations_leave(struct store *store) {
    for (struct operation *o = store->first; o != NULL; o = o->next)
        if (!lies_here(o)) stop_waiting(o, STATUS_WRONG_RANGE);
}

/* ---- evaluating ----------------------------------------------------------------------------- */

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
    evaluation->makes_room = evaluation->can_wait = false;
    evaluation->refused = NULL;
    return evaluation->command->evaluate(evaluation, &operation->error);
}

/* On a thread of the read lane: touches this operation, the snapshot and nothing else. */
static void run_on_lane(void *arg) {
    struct operation *operation = arg;
    operation->outcome = evaluate(operation);
}

static void lane_done(void *arg) {
    struct operation *operation = arg;
    struct evaluation *evaluation = &operation->evaluation;
    engine_snapshot_release(operation->store->engine, operation->snapshot);
    operation->snapshot = NULL;
    evaluation->rehearsal = false;
    if (evaluation->back_from_lane != NULL) evaluation->back_from_lane(evaluation);
    if (evaluation->command->kind != COMMAND_READ)
        evaluate_on_loop(operation); /* with the blocks in the cache now */
    else if (may_go_on(operation))
        answer(operation, operation->outcome);
}

static void go_to_lane(struct operation *operation) {
    struct store *store = operation->store;
    struct evaluation *evaluation = &operation->evaluation;
    enter(operation, OPERATION_LANE);
    operation->lane_runs++;
    operation->snapshot = engine_snapshot_new(store->engine);
    evaluation->reader = (struct store_reader){store->engine, operation->snapshot, false, NULL};
    evaluation->rehearsal = evaluation->command->kind != COMMAND_READ;
    operation->work = (struct env_work){.run = run_on_lane, .done = lane_done, .arg = operation};
    counter_add(store->lane_total, 1);
    env_work_submit(store->env, evaluation->is_long ? LANE_SCAN : LANE_READ, &operation->work);
}

static void wait_for_lock(struct operation *operation) {
    counter_add(operation->store->lock_waits_total, 1);
    enter(operation, OPERATION_LOCKING);
    arm(operation);
}

/* Takes the locks that the last evaluation lacked, one by one. Whoever held them may have written:
 * so then it begins anew, with a later ticket. */
static void take_locks(struct operation *operation) {
    struct store *store = operation->store;
    while (operation->wanted != NULL) {
        struct wanted_lock *wanted = operation->wanted;
        operation->wanted = wanted->next;
        enum status status = lock_table_acquire(store->locks, wanted->txn, wanted->key,
                                                env_now_ns(store->env), &operation->lock_wait);
        if (status == STATUS_WOULD_BLOCK) {
            wait_for_lock(operation);
            return;
        }
        if (status == STATUS_DEADLOCK) {
            counter_add(store->deadlocks_total, 1);
            answer_plain(operation, status);
            return;
        }
    }
    date(operation);
}

static void propose(struct operation *operation) {
    struct store *store = operation->store;
    enter(operation, OPERATION_PROPOSED);
    operation->sequence = ++store->proposal_sequence;
    operation->proposal.payload = store_pack_entry(store, operation);
    operation->proposal.makes_room = operation->evaluation.makes_room;
    counter_add(store->proposals_total, 1);
    store->replicator->ops->propose(store->replicator, &operation->proposal);
}

static void on_departure(struct rider *rider) {
    struct operation *operation = CONTAINER_OF(rider, struct operation, rider);
    if (is_current(operation))
        propose(operation);
    else
        fail_wait(operation, STATUS_NOT_LEADER);
}

/* Only a store's sole command is deferred: any other might be waiting for it already. */
static void replicate(struct operation *operation) {
    struct store *store = operation->store;
    if (operation->evaluation.can_wait && store->request_count == 1 && store->options.piggyback) {
        enter(operation, OPERATION_DEFERRED);
        operation->rider.depart = on_departure;
        piggyback_join(store->options.piggyback, store->env, &operation->rider);
    } else {
        piggyback_depart(store->options.piggyback);
        propose(operation);
    }
}

void operation_reject(struct operation *operation) { enter(operation, OPERATION_REJECTED); }

static void on_proposed(struct proposal *proposal, enum status status, uint64_t index) {
    struct operation *operation = proposal->arg;
    (void)index;
    struct evaluation *evaluation = &operation->evaluation;
    bool refused = status == STATUS_NO_SPACE || status == STATUS_BUSY;
    if (refused && evaluation->refused != NULL) evaluation->refused(evaluation);
    if (status == STATUS_OK && operation->state == OPERATION_REJECTED) status = STATUS_NOT_LEADER;
    if (status == STATUS_OK && txn_id_is_set(operation->holder)) held_latches_keep(operation);
    if (status == STATUS_OK && txn_id_is_set(operation->decided))
        held_latches_release(operation->store, operation->decided);
    answer_plain(operation, status);
}

/* ---- the way to an evaluation --------------------------------------------------------------- */

/* A snapshot's ticket comes from whoever reads it. One that we have not heard of is compared with a
 * new one: if it is no older, no clock has given it out, and writes would still come below it. */
static void date(struct operation *operation) {
    struct ticket_clock *tickets = operation->store->options.tickets;
    const struct evaluation *evaluation = &operation->evaluation;
    if (!evaluation->needs_ticket && evaluation->ticket <= tickets->known) {
        approach(operation);
        return;
    }
    operation->guard.above = tickets->known;
    enum status status = ticket_draw(tickets, &operation->ticket_wait, &operation->drawn);
    if (status == STATUS_OK) {
        take_ticket(operation);
    } else if (status == STATUS_WOULD_BLOCK) {
        enter(operation, OPERATION_DATING);
        arm(operation);
    } else {
        answer_plain(operation, status);
    }
}

static void take_ticket(struct operation *operation) {
    struct evaluation *evaluation = &operation->evaluation;
    if (evaluation->needs_ticket) {
        evaluation->ticket = operation->drawn;
        operation->guard.above = operation->drawn - 1;
    } else if (evaluation->ticket >= operation->drawn) {
        answer(operation,
               error_set(&operation->error, STATUS_INVALID,
                         "%s: the moment to be read has not come yet", evaluation->command->name));
        return;
    }
    settle(operation);
}

/* Before the evaluation: then whatever is in the log is settled, and neither the next leader nor a
 * gateway has to care. */
static void settle(struct operation *operation) {
    struct ticket_clock *tickets = operation->store->options.tickets;
    if (ticket_settle(tickets, &operation->ticket_wait, operation->drawn) == STATUS_OK) {
        approach(operation);
        return;
    }
    enter(operation, OPERATION_SETTLING);
    arm(operation);
}

static void approach(struct operation *operation) {
    if (operation->evaluation.command->kind == COMMAND_WRITE)
        evaluate_on_loop(operation);
    else if (operation->evaluation.needs_barrier)
        prove(operation);
    else
        watch(operation);
}

static void prove(struct operation *operation) {
    struct replicator *replicator = operation->store->replicator;
    enter(operation, OPERATION_PROVING);
    replicator->ops->read_barrier(replicator, &operation->barrier);
}

static void watch(struct operation *operation) {
    struct store *store = operation->store;
    hlc_timestamp ticket = operation->evaluation.ticket;
    operation->watch.latches = operation->guard.latches;
    operation->watch.count = operation->guard.count;
    operation->watch.at = ticket != 0 ? ticket : HLC_MAX;
    if (latch_watch_begin(&store->latches, &operation->watch)) {
        evaluate_on_loop(operation);
        return;
    }
    counter_add(store->read_waits_total, 1);
    enter(operation, OPERATION_WATCHING);
    arm(operation);
}

static void confirm(struct operation *operation, enum status status) {
    struct replicator *replicator = operation->store->replicator;
    enter(operation, OPERATION_CONFIRMING);
    operation->outcome = status;
    replicator->ops->read_barrier(replicator, &operation->barrier);
}

/* Evaluated, with all locks that it wants. */
static void conclude(struct operation *operation, enum status status) {
    bool write = operation->evaluation.command->kind == COMMAND_WRITE;
    if (status == STATUS_OK && write && operation->batch.count > 0)
        replicate(operation);
    else if (write && operation->evaluation.needs_barrier)
        confirm(operation, status);
    else
        answer(operation, status);
}

static void evaluate_on_loop(struct operation *operation) {
    struct store *store = operation->store;
    struct evaluation *evaluation = &operation->evaluation;
    if (!may_go_on(operation) || !is_still_here(operation)) return;
    enter(operation, OPERATION_EVALUATING);
    bool no_wait = operation->lane_runs < MAX_REHEARSALS;
    evaluation->reader =
        (struct store_reader){store->engine, NULL, no_wait, no_wait ? &store->kept : NULL};
    evaluation->applied_timestamp = store->applied_timestamp;
    enum status status = evaluate(operation);
    if (status == STATUS_WOULD_BLOCK)
        go_to_lane(operation);
    else if (status == STATUS_OK && operation->wanted != NULL)
        take_locks(operation);
    else
        conclude(operation, status);
}

/* ---- the entrance --------------------------------------------------------------------------- */

static void refuse(struct store *store, store_callback callback, void *arg, struct error *error) {
    struct store_result result = {.status = error->status, .error = error};
    if (error->status == STATUS_NOT_LEADER) (void)store_leads(store, &result.leader);
    callback(arg, &result);
}

/* Commands of high priority end the waits of others: these must not keep them out. */
static bool is_full(const struct store *store, size_t payload_len, enum request_priority priority) {
    size_t share = priority == PRIORITY_HIGH ? 2 : 1;
    if (store->request_count >= share * store->options.max_requests) return true;
    return store->request_count > 0 &&
           store->request_bytes + payload_len > share * MAX_REQUEST_BYTES;
}

static enum status admit(struct store *store, uint32_t command_id, size_t payload_len,
                         const struct request *request, struct error *error) {
    if (store->closed) return error_set(error, STATUS_CANCELLED, "the node is stopping");
    if (store_command(store, command_id) == NULL)
        return error_set(error, STATUS_UNSUPPORTED, "no command %u", command_id);
    if (!store->leads)
        return error_set(error, STATUS_NOT_LEADER, "this node does not lead the range");
    enum status status = request_check(request, env_now_ns(store->env));
    if (status != STATUS_OK) return error_set(error, status, "%s", status_text(status));
    if (is_full(store, payload_len, request->priority))
        return error_set(error, STATUS_BUSY, "the range works on %zu requests of %zu bytes",
                         store->request_count, store->request_bytes);
    return STATUS_OK;
}

static void complain(struct store *store, const struct operation *operation) {
    uint64_t suppressed;
    if (log_limit_allow(&store->log_limit, env_now_ns(store->env), &suppressed))
        log_warn(env_log(store->env), "store",
                 "refused a command command=%s reason=\"%s\" suppressed=%llu",
                 operation->evaluation.command->name, operation->error.message,
                 (unsigned long long)suppressed);
}

/* False: it waits. */
static bool take_latches(struct operation *operation) {
    struct latches *latches = &operation->store->latches;
    struct latch_guard *guard = &operation->guard;
    if (latches_acquire(latches, guard)) return true;
    if (!latch_waits_for_older(guard)) return false;
    latches_release(latches, guard);
    operation->evaluation.crowded = true;
    guard->count = operation->own_latches;
    guard->rank = 0;
    return latches_acquire(latches, guard);
}

void store_execute(struct store *store, uint32_t command_id, struct slice payload,
                   const struct request *request, store_callback callback, void *arg) {
    struct error error;
    if (admit(store, command_id, payload.len, request, &error) != STATUS_OK) {
        refuse(store, callback, arg, &error);
        return;
    }
    store_note_command(store);
    struct operation *operation = operation_new(store);
    operation->term = store->term;
    operation->spans_seen = store->spans;
    operation->started_ns = env_now_ns(store->env);
    operation->request = *request;
    operation->callback = callback;
    operation->arg = arg;
    operation->payload_bytes = payload.len;
    store->request_count++;
    store->request_bytes += payload.len;
    const struct command *command = store_command(store, command_id);
    operation->evaluation = (struct evaluation){
        .command = command,
        .payload = payload,
        .arena = &operation->arena,
        .term = store->term,
        .reply = &operation->reply,
        .batch = command->kind == COMMAND_WRITE ? &operation->batch : NULL,
        .operation = operation,
    };
    enum status status = command->declare(&operation->evaluation, &operation->error);
    operation->evaluation.payload = SLICE_EMPTY; /* the caller's */
    if (operation->evaluation.stamps_nothing) operation->guard.above = HLC_MAX;
    if (store->observe && status == STATUS_OK && lies_here(operation))
        store->observe(store->observe_arg, operation->guard.latches, operation->guard.count);
    if (status != STATUS_OK) {
        if (status == STATUS_INVALID) complain(store, operation);
        answer(operation, status);
    } else if (!lies_here(operation)) {
        answer_wrong_range(operation);
    } else if (command->kind == COMMAND_WRITE && !take_latches(operation)) {
        counter_add(store->latch_waits_total, 1);
        enter(operation, OPERATION_LATCHING);
        arm_impatient(operation, operation->evaluation.latch_patience_ns);
    } else {
        date(operation);
    }
}
