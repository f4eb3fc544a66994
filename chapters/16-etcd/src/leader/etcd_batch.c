/* etcd_batch.c - group commit: evaluates the head of the queue as one store command. */
#include <utlist.h>

#include "etcd_leader_internal.h"

enum {
    BATCH_MAX_REQUESTS = 512,
    BATCH_MAX_DUE_LEASES = 128,
    BATCH_MAX_BYTES = 2 * 1024 * 1024 /* evaluation stops after the request that passes this */
};

/* ---- the command ---------------------------------------------------------------------------- */

/* What an evaluation yields besides the replies. A lane must not store it in the leader. */
struct batch_result {
    struct etcd_state state;
    struct slice writes; /* only of a rehearsal */
};

/* Readers use the stored revision, so they need not wait for this latch. It keeps splits out. */
static enum status batch_declare(struct evaluation *evaluation, struct error *error) {
    struct etcd_leader *leader = evaluation->command->context;
    if (!leader->starting_batch)
        return error_set(error, STATUS_INVALID, "only the leader starts a batch");
    leader->starting_batch = false;
    evaluation->decoded = leader->batch; /* the requests are the command's until it is done */
    evaluation->stamps_nothing = true;
    declaration_add(evaluation, ETCD_SPAN, SPAN_WRITE);
    return STATUS_OK;
}

static enum status evaluate_requests(const struct evaluation *evaluation, struct etcd_view *view) {
    const struct etcd_leader *leader = evaluation->command->context;
    struct etcd_context context = {evaluation->term, leader->options.node_id,
                                   leader->options.quota_bytes};
    for (struct etcd_pending *pending = evaluation->decoded; pending; pending = pending->next) {
        struct etcd_outcome outcome = {0};
        buf_clear(&pending->reply);
        pending->evaluated = view->arena.used_bytes < BATCH_MAX_BYTES;
        if (pending->evaluated)
            TRY(etcd_evaluate(view, &context, &pending->request, &pending->reply, &outcome));
        pending->succeeded = outcome.response != NULL;
        pending->grows = outcome.grows;
    }
    return STATUS_OK;
}

static enum status build_writes(struct evaluation *evaluation, struct etcd_state *state,
                                struct error *error) {
    struct etcd_view view;
    enum status status = etcd_view_open(&view, &evaluation->reader, error);
    if (status == STATUS_OK) status = evaluate_requests(evaluation, &view);
    *state = view.state;
    if (status == STATUS_OK) etcd_view_flush(&view, evaluation->batch);
    etcd_view_close(&view);
    return status;
}

static bool batch_grows(const struct etcd_leader *leader) {
    for (const struct etcd_pending *pending = leader->batch; pending != NULL;
         pending = pending->next)
        if (pending->grows) return true;
    return false;
}

/* The span is latched, so the result of a run on a lane is still valid back on the loop. */
static enum status batch_evaluate(struct evaluation *evaluation, struct error *error) {
    struct batch_result result = {0};
    if (evaluation->rehearsed != NULL) {
        result = *(const struct batch_result *)evaluation->rehearsed;
        TRY(write_batch_append_encoded(evaluation->batch, result.writes, error));
    } else {
        TRY(build_writes(evaluation, &result.state, error));
    }
    if (evaluation->rehearsal) {
        result.writes = arena_dup_slice(evaluation->arena, write_batch_encoded(evaluation->batch));
        evaluation->rehearsed = arena_dup(evaluation->arena, &result, sizeof result);
        return STATUS_OK;
    }
    struct etcd_leader *leader = evaluation->command->context;
    leader->batch_state = result.state;
    evaluation->needs_barrier = evaluation->batch->count == 0;
    evaluation->makes_room = !batch_grows(leader);
    return STATUS_OK;
}

/* ---- its result ----------------------------------------------------------------------------- */

static bool waits_for_purge(const struct etcd_request *request) {
    if (request->op != ETCD_OP_COMPACT) return request->op == ETCD_OP_AWAIT_PURGE;
    return ((const Etcdserverpb__CompactionRequest *)request->message)->physical;
}

static void finish_applied(struct etcd_leader *leader) {
    while (leader->batch != NULL && leader->batch->evaluated) {
        struct etcd_pending *pending = leader->batch;
        bool tracked = leader->active && pending->succeeded;
        if (tracked) etcd_lessor_applied(&leader->lessor, &pending->request);
        if (tracked && waits_for_purge(&pending->request)) {
            DL_DELETE(leader->batch, pending);
            DL_APPEND(leader->purgers, pending);
        } else {
            etcd_pending_finish(leader, &leader->batch, pending, NULL);
        }
    }
    if (leader->active) etcd_leader_advance(leader, &leader->batch_state);
}

/* On a full disk, deletions and keep-alives are tried again without the puts. */
static void finish_failed(struct etcd_leader *leader, const struct error *error) {
    bool only_growing = error->status == STATUS_NO_SPACE && batch_grows(leader);
    struct etcd_pending *pending, *next;
    if (!only_growing) leader->purge_due = false;
    DL_FOREACH_SAFE(leader->batch, pending, next) {
        if (pending->grows || !only_growing)
            etcd_pending_finish(leader, &leader->batch, pending, error);
    }
}

/* What is left of the batch had no effect, and returns to the head of the queue. */
static void requeue_rest(struct etcd_leader *leader) {
    static const struct error moved = {STATUS_NOT_LEADER, true, "the etcd span has another leader",
                                       CAUSE_NONE};
    struct etcd_pending *pending, *next;
    DL_FOREACH_SAFE(leader->batch, pending, next) {
        if (!leader->active) etcd_pending_finish(leader, &leader->batch, pending, &moved);
    }
    DL_CONCAT(leader->batch, leader->queue);
    leader->queue = leader->batch;
    leader->batch = NULL;
}

static void on_batch_done(void *arg, const struct store_result *result) {
    struct etcd_leader *leader = arg;
    if (result->status == STATUS_OK)
        finish_applied(leader);
    else
        finish_failed(leader, result->error);
    requeue_rest(leader);
    if (!leader->active) return;
    etcd_leader_schedule_purge(leader);
    env_post(leader->options.env, &leader->batch_task);
}

/* ---- its start ------------------------------------------------------------------------------ */

/* The leader's own requests go first. New ones are added only when all earlier ones are done. */
static void add_own_requests(struct etcd_leader *leader) {
    if (leader->queue != NULL && leader->queue->callback == NULL) return;
    for (size_t i = 0; i < BATCH_MAX_DUE_LEASES && leader->lessor.due != NULL; i++) {
        struct etcd_pending *pending = etcd_pending_new();
        pending->request = etcd_lessor_take_due(&leader->lessor, &pending->arena);
        DL_APPEND(leader->batch, pending);
    }
    if (!leader->purge_due) return;
    struct etcd_pending *purge = etcd_pending_new();
    purge->request = etcd_request_new(ETCD_OP_PURGE, &purge->arena);
    DL_APPEND(leader->batch, purge);
}

static bool may_return_values(const struct etcd_request *request) {
    if (request->op == ETCD_OP_PUT)
        return ((const Etcdserverpb__PutRequest *)request->message)->prev_kv;
    return request->op == ETCD_OP_TXN || request->op == ETCD_OP_DELETE_RANGE;
}

/* The reply to a write must not be dropped, so back-pressure has to act before the write does. */
static const struct error *find_refusal(const struct etcd_pending *pending, uint64_t now_ns) {
    static const struct error late = {STATUS_DEADLINE, true, "the request timed out in the queue",
                                      CAUSE_NONE};
    static const struct error busy = {STATUS_BUSY, true, "too many replies are waiting to be sent",
                                      CAUSE_NONE};
    if (pending->caller.deadline_ns <= now_ns) return &late;
    bool must_wait = may_return_values(&pending->request) && request_is_congested(&pending->caller);
    return must_wait ? &busy : NULL;
}

/* If the queue holds more than a batch, renewals overtake the other clients' requests. They stay
 * behind the leader's own, which may revoke or checkpoint the same lease. */
static void add_renewals(struct etcd_leader *leader) {
    if (leader->pending_bytes <= BATCH_MAX_BYTES) return;
    struct etcd_pending *pending, *next;
    size_t count = 0;
    DL_FOREACH_SAFE(leader->queue, pending, next) {
        if (pending->callback != NULL && pending->request.op != ETCD_OP_KEEP_ALIVE) continue;
        DL_DELETE(leader->queue, pending);
        DL_APPEND(leader->batch, pending);
        if (++count == BATCH_MAX_REQUESTS) return;
    }
}

static void add_queued_requests(struct etcd_leader *leader) {
    uint64_t now_ns = env_now_ns(leader->options.env);
    for (size_t count = 0; count < BATCH_MAX_REQUESTS && leader->queue != NULL;) {
        struct etcd_pending *pending = leader->queue;
        const struct error *refusal = find_refusal(pending, now_ns);
        if (refusal != NULL) {
            etcd_pending_finish(leader, &leader->queue, pending, refusal);
            continue;
        }
        DL_DELETE(leader->queue, pending);
        DL_APPEND(leader->batch, pending);
        count++;
    }
}

/* A task, so that it runs after all input of the turn has been queued. */
static void start_batch(void *arg) {
    struct etcd_leader *leader = arg;
    if (leader->batch != NULL || leader->lessor.next_to_load != 0) return;
    add_own_requests(leader);
    add_renewals(leader);
    add_queued_requests(leader);
    if (leader->batch == NULL) return;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    request.priority = PRIORITY_HIGH;
    leader->starting_batch = true;
    store_execute(leader->store, ETCD_COMMAND_BATCH, SLICE_EMPTY, &request, on_batch_done, leader);
    leader->starting_batch = false;
}

void etcd_batch_init(struct etcd_leader *leader) {
    leader->batch_task = (struct env_task){.callback = start_batch, .arg = leader};
    leader->batch_command = (struct command){.id = ETCD_COMMAND_BATCH,
                                             .kind = COMMAND_WRITE,
                                             .name = "etcd_batch",
                                             .context = leader,
                                             .declare = batch_declare,
                                             .evaluate = batch_evaluate};
    store_register(leader->store, &leader->batch_command);
}
