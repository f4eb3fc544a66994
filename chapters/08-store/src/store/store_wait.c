/* store_wait.c - the states of a command, and how it waits in them without holding a thread.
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

static void on_latched(struct latch_guard *guard);
static void on_locked(struct lock_wait *wait, enum status status);
static void on_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket);
static void on_barrier(struct read_barrier *barrier, enum status status);
static void on_watched(struct latch_watch *watch);

/* ---- states ---------------------------------------------------------------------------------- */

/* From, to, and the function that does it. Beside these every state leads to DONE, by
 * operation_answer. */
#define TRANSITION_LIST(X)                                                                         \
    X(NEW, LATCHING, store_execute)                                                                \
    X(LATCHING, LATCHED, on_latched)                                                               \
    X(LATCHING, FAILED, operation_fail_wait)                                                       \
    X(NEW, DATING, operation_date)                                                                 \
    X(LATCHED, DATING, operation_date)                                                             \
    X(LOCKED, DATING, operation_date)                                                              \
    X(EVALUATING, DATING, operation_date)                                                          \
    X(DATING, DATED, on_ticket)                                                                    \
    X(DATING, FAILED, operation_fail_wait)                                                         \
    X(NEW, SETTLING, operation_settle)                                                             \
    X(LATCHED, SETTLING, operation_settle)                                                         \
    X(LOCKED, SETTLING, operation_settle)                                                          \
    X(EVALUATING, SETTLING, operation_settle)                                                      \
    X(DATED, SETTLING, operation_settle)                                                           \
    X(SETTLING, SETTLED, on_ticket)                                                                \
    X(SETTLING, FAILED, operation_fail_wait)                                                       \
    X(SETTLED, PROVING, operation_prove)                                                           \
    X(SETTLED, WATCHING, operation_watch)                                                          \
    X(SETTLED, EVALUATING, operation_evaluate)                                                     \
    X(NEW, PROVING, operation_prove)                                                               \
    X(DATED, PROVING, operation_prove)                                                             \
    X(LOCKED, PROVING, operation_prove)                                                            \
    X(EVALUATING, PROVING, operation_prove)                                                        \
    X(PROVING, PROVEN, on_barrier)                                                                 \
    X(PROVING, FAILED, operation_fail_wait)                                                        \
    X(NEW, WATCHING, operation_watch)                                                              \
    X(DATED, WATCHING, operation_watch)                                                            \
    X(PROVING, WATCHING, operation_watch)                                                          \
    X(PROVEN, WATCHING, operation_watch)                                                           \
    X(WATCHING, WATCHED, on_watched)                                                               \
    X(WATCHING, FAILED, operation_fail_wait)                                                       \
    X(NEW, EVALUATING, operation_evaluate)                                                         \
    X(LATCHED, EVALUATING, operation_evaluate)                                                     \
    X(DATED, EVALUATING, operation_evaluate)                                                       \
    X(PROVING, EVALUATING, operation_evaluate)                                                     \
    X(PROVEN, EVALUATING, operation_evaluate)                                                      \
    X(WATCHED, EVALUATING, operation_evaluate)                                                     \
    X(LOCKED, EVALUATING, operation_evaluate)                                                      \
    X(EVALUATING, LANE, operation_go_to_lane)                                                      \
    X(LANE, EVALUATING, operation_evaluate)                                                        \
    X(EVALUATING, LOCKING, operation_wait_for_lock)                                                \
    X(LOCKED, LOCKING, operation_wait_for_lock)                                                    \
    X(LOCKING, LOCKED, on_locked)                                                                  \
    X(LOCKING, FAILED, operation_fail_wait)                                                        \
    X(EVALUATING, CONFIRMING, operation_confirm)                                                   \
    X(CONFIRMING, CONFIRMED, on_barrier)                                                           \
    X(CONFIRMING, FAILED, operation_fail_wait)                                                     \
    X(EVALUATING, PROPOSED, operation_propose)                                                     \
    X(EVALUATING, DEFERRED, operation_replicate)                                                   \
    X(PROPOSED, DEFERRED, operation_on_proposed)                                                   \
    X(DEFERRED, PROPOSED, operation_propose)                                                       \
    X(DEFERRED, FAILED, operation_fail_wait)                                                       \
    X(PROPOSED, REJECTED, operation_reject)

/* True where there is a way. (A function that does not exist does not compile.) */
static const bool transitions[OPERATION_STATE_COUNT][OPERATION_STATE_COUNT] = {
#define TRANSITION_ENTRY(from, to, by) [OPERATION_##from][OPERATION_##to] = sizeof(&(by)) > 0,
    TRANSITION_LIST(TRANSITION_ENTRY)
#undef TRANSITION_ENTRY
};

void operation_enter(struct operation *operation, enum operation_state state) {
    assert(transitions[operation->state][state]);
    operation->state = state;
    if (operation->trace.command != NULL) operation_trace_state(operation);
}

/* ---- beginning and ending a wait ------------------------------------------------------------- */

/* From now on the deadline and the cancel token can end the wait (latches, writes, locks). */
void operation_arm(struct operation *operation) {
    /* A split waits for what is deferred, and everybody else waits behind the split. */
    if (operation->state == OPERATION_LATCHING)
        piggyback_depart(operation->store->options.piggyback);
    if (operation->request.deadline_ns != REQUEST_NO_DEADLINE)
        env_timer_start(operation->store->env, &operation->deadline,
                        operation->request.deadline_ns);
    cancel_token_wait(operation->request.cancel, &operation->cancel);
}

/* The same, for no longer than `patience_ns`; 0: there is no such limit. */
void operation_arm_impatient(struct operation *operation, uint64_t patience_ns) {
    struct env *env = operation->store->env;
    operation_arm(operation);
    if (patience_ns == 0) return;
    uint64_t until_ns = env_deadline_ns(env, patience_ns + store_slack_ns(operation->store));
    if (until_ns < operation->request.deadline_ns)
        env_timer_start(env, &operation->deadline, until_ns);
}

void operation_disarm(struct operation *operation) {
    env_timer_stop(&operation->deadline);
    cancel_token_unwait(operation->request.cancel, &operation->cancel);
}

/* A waiter of any kind; also gives back the latches that it has. */
void operation_stop_each_wait(struct operation *operation) {
    struct store *store = operation->store;
    latches_release(&store->latches, &operation->guard);
    latch_watch_end(&operation->watch);
    lock_table_cancel(store->locks, &operation->lock_wait);
    ticket_leave(&operation->ticket_wait);
}

/* It goes on later in this turn. */
static void make_ready(struct operation *operation, enum operation_state state) {
    struct store *store = operation->store;
    operation_enter(operation, state);
    operation->ready_next = NULL;
    *store->ready_end = operation;
    store->ready_end = &operation->ready_next;
    env_post(store->env, &store->ready_task);
}

void operation_fail_wait(struct operation *operation, enum status status) {
    operation->outcome = status;
    make_ready(operation, OPERATION_FAILED);
}

void operation_stop_waiting(struct operation *operation, enum status status) {
    switch (operation->state) {
    case OPERATION_LATCHING:
    case OPERATION_DATING:
    case OPERATION_SETTLING:
    case OPERATION_WATCHING:
    case OPERATION_LOCKING:
        operation_stop_each_wait(operation);
        operation_fail_wait(operation, status);
        break;
    default:
        break; /* whom it waits for will tell it */
    }
}

void operations_abandon(struct store *store) {
    for (struct operation *o = store->first; o != NULL; o = o->next) {
        operation_stop_waiting(o, STATUS_NOT_LEADER);
        /* It will be refused, and must not stand in the way of a later leadership. */
        if (o->state == OPERATION_LANE) latches_release(&store->latches, &o->guard);
    }
}

/* ---- what ends a wait ------------------------------------------------------------------------ */

static void on_deadline(void *arg) {
    struct operation *operation = arg;
    bool impatient = env_now_ns(operation->store->env) < operation->request.deadline_ns;
    operation_stop_waiting(operation, impatient ? STATUS_BUSY : STATUS_DEADLINE);
}

static void on_cancel(struct cancel_waiter *waiter) {
    struct operation *operation = CONTAINER_OF(waiter, struct operation, cancel);
    operation->is_cancelled = true;
    operation_stop_waiting(operation, STATUS_CANCELLED);
}

static void on_latched(struct latch_guard *guard) { make_ready(guard->arg, OPERATION_LATCHED); }

static void on_locked(struct lock_wait *wait, enum status status) {
    if (status == STATUS_OK)
        make_ready(wait->arg, OPERATION_LOCKED);
    else
        operation_fail_wait(wait->arg, status);
}

static void on_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket) {
    struct operation *operation = wait->arg;
    operation->drawn = ticket;
    if (status == STATUS_OK)
        make_ready(operation,
                   operation->state == OPERATION_DATING ? OPERATION_DATED : OPERATION_SETTLED);
    else
        operation_fail_wait(operation, status);
}

static void on_watched(struct latch_watch *watch) { make_ready(watch->arg, OPERATION_WATCHED); }

static void on_barrier(struct read_barrier *barrier, enum status status) {
    struct operation *operation = barrier->arg;
    bool proving = operation->state == OPERATION_PROVING;
    if (status == STATUS_OK)
        make_ready(operation, proving ? OPERATION_PROVEN : OPERATION_CONFIRMED);
    else
        operation_fail_wait(operation, status);
}

struct operation *operation_new(struct store *store) {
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
    operation->proposal.done = operation_on_proposed;
    operation->proposal.arg = operation;
    return operation;
}

/* ---- going on -------------------------------------------------------------------------------- */

static void resume(struct operation *operation) {
    enum operation_state state = operation->state;
    if (state == OPERATION_FAILED) {
        operation_answer_plain(operation, operation->outcome);
    } else if (!operation_may_go_on(operation)) {
        return;
    } else if (state == OPERATION_LATCHED) {
        operation_date(operation);
    } else if (state == OPERATION_DATED) {
        operation_take_ticket(operation);
    } else if (state == OPERATION_SETTLED) {
        operation_approach(operation);
    } else if (state == OPERATION_PROVEN) {
        operation_watch(operation);
    } else if (state == OPERATION_LOCKED) {
        operation_take_locks(operation);
    } else if (state == OPERATION_CONFIRMED) {
        operation_answer(operation, operation->outcome);
    } else {
        operation_evaluate(operation);
    }
}

void operations_run_ready(void *arg) {
    struct store *store = arg;
    while (store->ready_first != NULL) {
        struct operation *operation = store->ready_first;
        store->ready_first = operation->ready_next;
        if (store->ready_first == NULL) store->ready_end = &store->ready_first;
        operation_disarm(operation);
        resume(operation);
    }
}
