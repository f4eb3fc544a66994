/* range_merge.c - see the header. Every few milliseconds a merge looks at the left range:
 *
 *   SERVING     announce it; or, if that has been done, it is over
 *   ABSORBING   freeze the right range, collect the promises, absorb; or release
 *   RELEASING   forestall a freeze that is still on its way, undo one that has arrived, forget
 *
 * What these steps do to a range is in range_merge_steps.c. */
#include "range_merge.h"

#include <inttypes.h>
#include <utlist.h>

#include "kv_ask.h"
#include "mem.h"
#include "range_commands.h"
#include "ranges_internal.h"
#include "rpc_service.h"

#define LOOK_INTERVAL_NS (5 * NS_PER_MS)
#define ORPHAN_INTERVAL_NS (100 * NS_PER_MS)
#define CALL_LIMIT_NS (2 * NS_PER_S)
/* The commit waits for transactions in the left range, which may be waiting for the frozen one. */
#define ABSORB_LIMIT_NS (250 * NS_PER_MS)
#define FROZEN_LIMIT_NS (5 * NS_PER_S)
enum { MERGES_MAX = 64 };

/* A node of the two ranges. */
struct witness {
    struct rpc_pending *asked; /* NULL: no question is under way */
    bool has_promised;
};

struct merge {
    struct range_merger *merger;
    struct merge *next;
    struct range_merge wish;
    struct request request;
    uint64_t epoch; /* of the left range, while it is ABSORBING for this merge */
    uint64_t give_up_ns;
    bool is_orphan;       /* an earlier leader has begun it */
    struct error trouble; /* why it is given up; OK: it goes on */

    enum merge_step step; /* the last one that was sent */
    enum status answer;   /* to it; WOULD_BLOCK: no step was sent */

    Cairn__RangePromise question;
    struct witness witnesses[RAFT_MAX_VOTERS]; /* as the replicas in the descriptor */
    void (*done)(void *arg, enum status status, const struct error *error); /* or NULL */
    void *arg;
};

struct range_merger {
    struct env *env;
    struct ranges *ranges;
    struct kv *kv;
    struct peers *peers;
    struct merge *merges;
    struct co *orphan_seeker; /* runs while a range here is ABSORBING or RELEASING */
};

/* ---- sending a step ------------------------------------------------------------------------- */

/* This and the steps below return WOULD_BLOCK if the merge goes on, else how it has ended. */
static enum status pause_for(const struct merge *merge, uint64_t pause_ns) {
    return task_sleep(merge->merger->env, pause_ns) ? STATUS_WOULD_BLOCK : STATUS_CANCELLED;
}

/* CONFLICT: the range is past this step, perhaps by an earlier copy of it. But a freeze counts only
 * if it is surely ours: that of an earlier merge has been undone, whatever nodes that lag may
 * say. */
static bool is_past(const struct merge *merge, enum merge_step step) {
    if (merge->step != step) return false;
    return merge->answer == STATUS_OK || (merge->answer == STATUS_CONFLICT && step != MERGE_FREEZE);
}

static enum status send_step(struct merge *merge, enum merge_step step, uint64_t epoch,
                             struct slice key) {
    uint64_t limit_ns = step == MERGE_ABSORB ? ABSORB_LIMIT_NS : CALL_LIMIT_NS;
    limit_ns += store_slack_ns(ranges_find(merge->merger->ranges, merge->wish.left)->store);
    Cairn__RangeMergeStep message = CAIRN__RANGE_MERGE_STEP__INIT;
    message.step = merge->step = step;
    message.key = rpc_bytes(key);
    message.epoch = epoch;
    message.right = merge->wish.right;
    struct request request = kv_node_request(merge->merger->env, limit_ns);
    struct buf payload = BUF_INIT;
    struct error error;
    request.priority = PRIORITY_HIGH;
    rpc_pack(&payload, &message.base);
    merge->answer = kv_ask(merge->merger->kv, RANGE_MERGE_STEP, key, buf_slice(&payload), request,
                           NULL, &error);
    buf_deinit(&payload);
    if (is_past(merge, step)) return pause_for(merge, 0);
    if (merge->trouble.status == STATUS_OK)
        error_set(&merge->trouble, merge->answer == STATUS_INVALID ? STATUS_INVALID : STATUS_BUSY,
                  "%s", error.message);
    /* Without a pause this would spin, because a full disk refuses a step at once. */
    return pause_for(merge, LOOK_INTERVAL_NS);
}

static enum status tell_left(struct merge *merge, enum merge_step step,
                             const struct range_descriptor *left) {
    return send_step(merge, step, left->epoch, left->start);
}

static enum status tell_right(struct merge *merge, enum merge_step step,
                              const struct range_descriptor *left) {
    uint64_t epoch = left->right_epoch + (step == MERGE_THAW ? 1 : 0);
    return send_step(merge, step, epoch, left->end);
}

/* ---- promises ------------------------------------------------------------------------------- */

static void on_promise(void *arg, enum status status, struct slice reply,
                       const struct error *error) {
    (void)reply, (void)error;
    *(struct witness *)arg = (struct witness){.has_promised = status == STATUS_OK};
}

/* Has replica `i` of the left range promised? If not, asks it, unless a question is under way. */
static bool has_promised(struct merge *merge, const struct range_descriptor *left, size_t i) {
    struct range_merger *merger = merge->merger;
    struct witness *witness = &merge->witnesses[i];
    if (witness->has_promised || witness->asked) return witness->has_promised;
    uint64_t node = left->replicas[i].node_id;
    struct request request = request_init(merge->give_up_ns);
    struct rpc_client *client = peers_client(merger->peers, node);
    if (node == log_store_node(merger->ranges->options.log)->node_id)
        witness->has_promised = ranges_promise(merger->ranges, &merge->question, NULL) == STATUS_OK;
    else if (client)
        witness->asked = rpc_call_message(client, METHOD_RANGE_PROMISE, &merge->question.base,
                                          &request, on_promise, witness);
    return witness->has_promised;
}

/* The right range is frozen. Have enough replicas promised to commit the merge? */
static bool may_commit(struct merge *merge, const struct range_descriptor *left) {
    size_t promises = 0;
    for (size_t i = 0; i < left->replica_count; i++)
        promises += has_promised(merge, left, i);
    return promises == left->replica_count;
}

/* The announcement and the freeze are applied here: so a node that has flushed as far as this one
 * has applied has flushed both. */
static void set_question(Cairn__RangePromise *question, const struct local_range *left,
                         const struct local_range *right) {
    question->left = left->id;
    question->left_index = replica_raft_status(left->replica).applied;
    question->right = right->id;
    question->right_index = replica_raft_status(right->replica).applied;
}

/* ---- the next step -------------------------------------------------------------------------- */

static enum status announce(struct merge *merge, const struct local_range *left,
                            struct error *error) {
    const struct local_range *right = ranges_find(merge->merger->ranges, merge->wish.right);
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = replica_progress(left->replica, peers, ARRAY_LEN(peers));
    if (right && right->descriptor->pinned && !merge->wish.force)
        return error_set(error, STATUS_INVALID, "the start of range %" PRIu64 " is pinned",
                         right->id);
    for (size_t i = 0; i < count; i++)
        if (!peers[i].active)
            return error_set(error, STATUS_UNAVAILABLE,
                             "a merge needs all replicas, and node %" PRIu64 " does not answer",
                             peers[i].node);
    merge->epoch = left->descriptor->epoch + 1;
    return tell_left(merge, MERGE_ANNOUNCE, left->descriptor);
}

static enum status check_time(const struct merge *merge, struct error *error) {
    uint64_t now_ns = env_now_ns(merge->merger->env);
    enum status status = request_check(&merge->request, now_ns);
    if (status != STATUS_OK) return error_set(error, status, "%s", status_text(status));
    if (now_ns < merge->give_up_ns) return STATUS_OK;
    return error_set(error, STATUS_UNAVAILABLE,
                     "not all nodes of range %" PRIu64 " were ready for the merge in time",
                     merge->wish.right);
}

static enum status go_on(struct merge *merge, const struct local_range *left) {
    const struct range_descriptor *ours = left->descriptor;
    const struct local_range *right = ranges_find(merge->merger->ranges, ours->right_id);
    if (ours->epoch != merge->epoch || merge->trouble.status != STATUS_OK ||
        check_time(merge, &merge->trouble) != STATUS_OK)
        return tell_left(merge, MERGE_RELEASE, ours);
    if (merge->step == MERGE_ANNOUNCE) return tell_right(merge, MERGE_FREEZE, ours);
    if (right && right->descriptor->epoch == ours->right_epoch)
        return pause_for(merge, LOOK_INTERVAL_NS);
    if (!right || !range_may_absorb(ours, right->descriptor)) {
        error_set(&merge->trouble, STATUS_BUSY, "range %" PRIu64 " has just changed",
                  ours->right_id);
        return tell_left(merge, MERGE_RELEASE, ours);
    }
    if (merge->question.left == 0) set_question(&merge->question, left, right);
    if (!may_commit(merge, ours)) return pause_for(merge, LOOK_INTERVAL_NS);
    return tell_left(merge, MERGE_ABSORB, ours);
}

/* Invariant 7. */
static enum status give_up(struct merge *merge, const struct range_descriptor *left) {
    if (is_past(merge, MERGE_THAW)) return tell_left(merge, MERGE_FORGET, left);
    return tell_right(merge, is_past(merge, MERGE_FORESTALL) ? MERGE_THAW : MERGE_FORESTALL, left);
}

/* The left range serves again. The answer to MERGE_ABSORB may have been lost, and MERGE_RELEASE may
 * have come too late: what has become of the right range tells. */
static enum status conclude(const struct merge *merge, struct error *error) {
    const struct held_range *right =
        group_map_find(&merge->merger->ranges->by_id, merge->wish.right);
    bool may_be_absorbed = merge->step == MERGE_ABSORB || merge->step == MERGE_RELEASE;
    if (may_be_absorbed && (!right || right->heir != 0)) return STATUS_OK;
    *error = merge->trouble;
    if (error->status != STATUS_OK) return error->status;
    return error_set(error, STATUS_BUSY, "range %" PRIu64 " has just changed", merge->wish.left);
}

static enum status take_step(struct merge *merge, struct error *error) {
    uint64_t id = merge->wish.left;
    const struct local_range *left = ranges_find(merge->merger->ranges, id);
    if (!left) return error_set(error, STATUS_NOT_FOUND, "there is no range %" PRIu64, id);
    if (!store_leads(left->store, NULL))
        return error_set(error, STATUS_NOT_LEADER, "range %" PRIu64 " is not led by this node", id);
    bool has_sent_a_step = merge->answer != STATUS_WOULD_BLOCK;
    if (!merge->is_orphan && !has_sent_a_step) {
        TRY(range_check_not_moving(left, error));
        return announce(merge, left, error);
    }
    if (left->descriptor->phase == RANGE_ABSORBING) return go_on(merge, left);
    if (left->descriptor->phase == RANGE_RELEASING) return give_up(merge, left->descriptor);
    return conclude(merge, error);
}

/* ---- a merge's life ------------------------------------------------------------------------- */

static enum status admit_merge(const struct range_merger *merger, uint64_t left,
                               struct error *error) {
    size_t count = 0;
    for (const struct merge *merge = merger->merges; merge; merge = merge->next, count++)
        if (merge->wish.left == left)
            return error_set(error, STATUS_BUSY, "range %" PRIu64 " is being merged already", left);
    if (count < MERGES_MAX) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "this node merges %d ranges already", MERGES_MAX);
}

static enum status run_merge(struct merge *merge, struct error *error) {
    struct range_merger *merger = merge->merger;
    TRY(admit_merge(merger, merge->wish.left, error));
    merge->give_up_ns = env_deadline_ns(merger->env, FROZEN_LIMIT_NS);
    merge->question = (Cairn__RangePromise)CAIRN__RANGE_PROMISE__INIT;
    LL_PREPEND(merger->merges, merge);
    merge->answer = STATUS_WOULD_BLOCK;
    enum status status = STATUS_WOULD_BLOCK;
    while (status == STATUS_WOULD_BLOCK && !co_cancelled(co_self()))
        status = take_step(merge, error);
    LL_DELETE(merger->merges, merge);
    for (size_t i = 0; i < ARRAY_LEN(merge->witnesses); i++)
        if (merge->witnesses[i].asked) rpc_cancel(merge->witnesses[i].asked);
    if (co_cancelled(co_self())) return error_set(error, STATUS_CANCELLED, "the node is stopping");
    TRY(status);
    log_info(env_log(merger->env), "ranges", "merged range=%" PRIu64 " gone=%" PRIu64,
             merge->wish.left, merge->wish.right);
    return STATUS_OK;
}

static void merge_task(void *arg) {
    struct merge *merge = arg;
    struct error error = {0};
    enum status status = run_merge(merge, &error);
    if (merge->done) merge->done(merge->arg, status, &error);
    mem_free(merge);
}

static bool start_merge(const struct merge *merge) {
    struct merge *copy = mem_dup(merge, sizeof(*merge));
    if (task_start(merge->merger->ranges->options.tasks, merge_task, copy, NULL)) return true;
    mem_free(copy);
    return false;
}

void range_merge_start(struct ranges *ranges, struct range_merge wish,
                       const struct request *request,
                       void (*done)(void *arg, enum status status, const struct error *error),
                       void *arg) {
    struct merge merge = {
        .merger = ranges->merger, .wish = wish, .request = *request, .done = done, .arg = arg};
    struct error error;
    if (!start_merge(&merge))
        done(arg, error_set(&error, STATUS_CANCELLED, "the node is stopping"), &error);
}

/* ---- merges that an earlier leader has begun ------------------------------------------------ */

static void adopt(struct range_merger *merger, const struct range_descriptor *left) {
    struct merge merge = {
        .merger = merger, .wish = {left->id, left->right_id, false}, .is_orphan = true};
    error_set(&merge.trouble, STATUS_NOT_LEADER, "an earlier leader has begun this merge");
    start_merge(&merge);
}

static void seek_orphans(void *arg) {
    struct range_merger *merger = arg;
    bool any_merging = true;
    while (any_merging && task_sleep(merger->env, ORPHAN_INTERVAL_NS)) {
        any_merging = false;
        for (size_t i = 0; i < ranges_count(merger->ranges); i++) {
            const struct local_range *range = ranges_at(merger->ranges, i);
            enum range_phase phase = range->descriptor->phase;
            if (phase != RANGE_ABSORBING && phase != RANGE_RELEASING) continue;
            any_merging = true;
            if (store_leads(range->store, NULL) &&
                admit_merge(merger, range->id, NULL) == STATUS_OK)
                adopt(merger, range->descriptor);
        }
    }
}

void range_merger_notice(struct range_merger *merger) {
    if (merger)
        task_start(merger->ranges->options.tasks, seek_orphans, merger, &merger->orphan_seeker);
}

/* ---- the merger ----------------------------------------------------------------------------- */

static enum status serve_merge(void *merger, struct rpc_job *job, struct error *error) {
    const Cairn__RangeMerge *wish = job->message;
    struct merge merge = {.merger = merger,
                          .wish = {wish->range, wish->right, wish->force},
                          .request = *job->request};
    return run_merge(&merge, error);
}

static enum status serve_promise(void *merger, struct rpc_job *job, struct error *error) {
    return ranges_promise(((struct range_merger *)merger)->ranges, job->message, error);
}

void range_merger_start(struct ranges *ranges, struct kv *kv, struct peers *peers,
                        struct rpc_server *server) {
    static const struct rpc_procedure table[] = {
        {METHOD_RANGE_MERGE, "range merge", serve_merge, &cairn__range_merge__descriptor,
         .suspends = true},
        {METHOD_RANGE_PROMISE, "range promise", serve_promise,
         .takes = &cairn__range_promise__descriptor}};
    struct tasks *tasks = ranges->options.tasks;
    struct range_merger *merger = ranges->merger = TASKS_NEW(tasks, struct range_merger, NULL);
    *merger = (struct range_merger){
        .env = ranges->options.env, .ranges = ranges, .kv = kv, .peers = peers};
    rpc_serve(server, tasks, &(struct rpc_service){table, ARRAY_LEN(table), .arg = merger});
    range_merger_notice(merger);
}
