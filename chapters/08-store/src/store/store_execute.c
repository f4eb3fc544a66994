/* store_execute.c - the two ends of a command's life: how the store takes it in, and the one exit
 * through which it is answered.
 *
 * In between it waits (store_wait.c), is evaluated (store_run.c), and its effect is proposed
 * (store_propose.c). */
#include <assert.h>

#include "lock_retire.h"
#include "store_internal.h"

enum { MAX_REQUEST_BYTES = 256 * 1024 * 1024 /* payloads of all that are under way */ };

/* ---- the exit -------------------------------------------------------------------------------- */

/* Signs of life always count; releases too, whatever the answer. */
void operation_carry_out_effects(struct operation *operation) {
    struct store *store = operation->store;
    for (struct txn_effect *effect = operation->effects; effect != NULL; effect = effect->next) {
        if (effect->release)
            lock_table_retire(store->locks, effect->txn, store->env);
        else
            lock_table_touch(store->locks, effect->txn, env_now_ns(store->env));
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
        error_set(&operation->error, status, "waiting for the lock would cause a deadlock");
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
void operation_answer(struct operation *operation, enum status status) {
    struct store *store = operation->store;
    assert(operation->state != OPERATION_DONE);
    if (operation->state == OPERATION_DEFERRED)
        piggyback_leave(store->options.piggyback, &operation->rider);
    operation->state = OPERATION_DONE;
    operation_disarm(operation);
    operation_stop_each_wait(operation);
    operation_carry_out_effects(operation);
    operation_leave(operation);
    store->request_count--;
    store->request_bytes -= operation->payload_bytes;
    histogram_record(store->command_ns, env_now_ns(store->env) - operation->started_ns);
    if (operation->trace.command != NULL) operation_trace_end(operation, status);

    struct store_result result = {.status = status, .error = &operation->error};
    if (status == STATUS_OK) {
        result.reply = buf_slice(&operation->reply);
        result.reply_memory = &operation->reply;
        operation->error.status = STATUS_OK;
    } else if (status == STATUS_NOT_LEADER) {
        (void)store_leads(store, &result.leader);
    }
    operation->callback(operation->arg, &result);
    operation_recycle(operation);
}

void operation_answer_plain(struct operation *operation, enum status status) {
    describe(operation, status);
    operation_answer(operation, status);
}

void operations_answer_all(struct store *store) {
    lock_table_clear(store->locks);
    while (store->first != NULL) {
        struct operation *operation = store->first;
        bool proposed = operation->state == OPERATION_PROPOSED;
        assert(operation->state != OPERATION_LANE); /* its work would report to freed memory */
        operation_answer_plain(operation, proposed ? STATUS_UNKNOWN_OUTCOME : STATUS_CANCELLED);
        /* Whoever is ready now is answered here as well; the list must not point to it then. */
        store->ready_first = NULL;
        store->ready_end = &store->ready_first;
    }
}

/* ---- who is sent away ------------------------------------------------------------------------ */

bool operation_is_current(const struct operation *operation) {
    const struct store *store = operation->store;
    if (operation->is_closed_read) return !store->closed;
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
bool operation_may_go_on(struct operation *operation) {
    const struct store *store = operation->store;
    if (operation_is_current(operation) && !is_left_to_heir(operation)) return true;
    operation_answer_plain(operation, store->closed ? STATUS_CANCELLED : STATUS_NOT_LEADER);
    return false;
}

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
    operation_answer(operation, error_set(&operation->error, STATUS_WRONG_RANGE,
                                          "%s: range %llu does not hold all of these keys",
                                          operation->evaluation.command->name,
                                          (unsigned long long)store->options.range));
}

/* False: it was answered, because the range was split while it waited, or is being merged. */
bool operation_is_still_here(struct operation *operation) {
    const struct store *store = operation->store;
    if (store->frozen && !operation->evaluation.despite_freeze) {
        operation_answer(operation,
                         error_set(&operation->error, STATUS_BUSY, "range %llu is being merged",
                                   (unsigned long long)store->options.range));
        return false;
    }
    if (operation->spans_seen == store->spans || lies_here(operation)) return true;
    answer_wrong_range(operation);
    return false;
}

void operations_leave(struct store *store) {
    for (struct operation *o = store->first; o != NULL; o = o->next)
        if (!lies_here(o)) operation_stop_waiting(o, STATUS_WRONG_RANGE);
}

/* ---- the entrance ---------------------------------------------------------------------------- */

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

static bool is_for_extension(const struct store *store, uint32_t command_id) {
    return store->extension != NULL && store->extension->command_id == command_id;
}

/* A latch on a whole range, as of a split, may include the reserved span. */
static enum status check_not_reserved(struct operation *operation) {
    const struct store_extension *extension = operation->store->extension;
    if (extension == NULL) return STATUS_OK;
    const struct latch reserved = {.span = extension->reserved};
    for (size_t i = 0; i < operation->guard.count; i++) {
        const struct latch *latch = &operation->guard.latches[i];
        if (latch->access == SPAN_WRITE && (latch->span.point || latch->key_count > 0) &&
            latches_overlap(latch, &reserved))
            return error_set(&operation->error, STATUS_INVALID, "the key is in a reserved span");
    }
    return STATUS_OK;
}

static enum status admit(struct store *store, uint32_t command_id, size_t payload_len,
                         const struct request *request, struct error *error) {
    if (store->closed) return error_set(error, STATUS_CANCELLED, "the node is stopping");
    if (store_command(store, command_id) == NULL && !is_for_extension(store, command_id))
        return error_set(error, STATUS_UNSUPPORTED, "no command %u", command_id);
    if (!store->leads && !store_may_serve_closed(store, command_id))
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
    if (is_for_extension(store, command_id)) {
        store->extension->enqueue(store->extension, payload, request, callback, arg);
        return;
    }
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
    if (request->trace_id != 0) operation_trace_begin(operation);
    enum status status = command->declare(&operation->evaluation, &operation->error);
    if (status == STATUS_OK) status = check_not_reserved(operation);
    operation->evaluation.payload = SLICE_EMPTY; /* the caller's */
    if (operation->evaluation.stamps_nothing) operation->guard.above = HLC_MAX;
    if (store->observe && status == STATUS_OK && lies_here(operation))
        store->observe(store->observe_arg, operation->guard.latches, operation->guard.count);
    if (status == STATUS_OK && operation->evaluation.is_historical && lies_here(operation) &&
        operation_admit_closed(operation)) {
        operation_read_closed(operation);
    } else if (!store->leads) {
        operation_answer_plain(operation, STATUS_NOT_LEADER);
    } else if (status != STATUS_OK) {
        if (status == STATUS_INVALID) complain(store, operation);
        operation_answer(operation, status);
    } else if (!lies_here(operation)) {
        answer_wrong_range(operation);
    } else if (command->kind == COMMAND_WRITE && !take_latches(operation)) {
        counter_add(store->latch_waits_total, 1);
        operation_enter(operation, OPERATION_LATCHING);
        operation_arm_impatient(operation, operation->evaluation.latch_patience_ns);
    } else {
        operation_date(operation);
    }
}
