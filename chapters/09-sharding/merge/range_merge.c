/* range_merge.c - see the header. Every few milliseconds a merge looks at the left range:
 *
 *   SERVING     announce it; or, if that has been done, it is over
 *   ABSORBING   freeze the right range, collect the promises, absorb; or release
 *   RELEASING   forestall a freeze that is still on its way, undo one that has arrived, forget
 *
 * What these steps do to a range is in range_merge_steps.c. */
#include "range_merge.h"

#include <inttypes.h>

#include "mem.h"
#include "range_commands.h"
#include "range_service.h"
#include "ranges_internal.h"
#include "rpc.h"

#define LOOK_INTERVAL_NS (5 * NS_PER_MS)
#define ORPHAN_INTERVAL_NS (100 * NS_PER_MS)
#define CALL_LIMIT_NS (2 * NS_PER_S)
/* The commit waits for transactions in the left range, which may be waiting for the frozen one. */
#define ABSORB_LIMIT_NS (250 * NS_PER_MS)
#define FROZEN_LIMIT_NS (5 * NS_PER_S)
enum { MERGES_MAX = 64, MESSAGE_MEMORY_BYTES = 4096 };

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
    struct error trouble;   /* why it is given up; OK: it goes on */
    struct env_timer timer; /* of the next look; stands while a step is under way */

    enum merge_step step; /* the last one that was sent */
    enum status answer;   /* to it; WOULD_BLOCK: none yet, or none was sent */
    struct kv_call call;
    struct buf key, payload;

    Cairn__RangePromise question;
    struct witness witnesses[RAFT_MAX_VOTERS]; /* as the replicas in the descriptor */
    void (*done)(void *arg, enum status status, const struct error *error); /* NULL: an orphan */
    void *arg;
};

struct range_merger {
    struct env *env;
    struct ranges *ranges;
    struct kv *kv;
    struct peers *peers;
    struct merge *merges;
    struct env_timer orphans; /* runs while a range here is ABSORBING or RELEASING */
};

/* ---- sending a step ------------------------------------------------------------------------- */

static void look_soon(struct merge *merge) {
    struct env *env = merge->merger->env;
    env_timer_start(env, &merge->timer, env_deadline_ns(env, LOOK_INTERVAL_NS));
}

/* CONFLICT: the range is past this step, perhaps by an earlier copy of it. But a freeze counts only
 * if it is surely ours: that of an earlier merge has been undone, whatever nodes that lag may
 * say. */
static bool is_past(const struct merge *merge, enum merge_step step) {
    if (merge->step != step) return false;
    return merge->answer == STATUS_OK || (merge->answer == STATUS_CONFLICT && step != MERGE_FREEZE);
}

static void on_answer(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct merge *merge = call->arg;
    (void)reply;
    merge->answer = status;
    if (is_past(merge, merge->step)) {
        env_timer_start(merge->merger->env, &merge->timer, env_now_ns(merge->merger->env));
        return;
    }
    if (merge->trouble.status == STATUS_OK)
        error_set(&merge->trouble, status == STATUS_INVALID ? status : STATUS_BUSY, "%s",
                  error->message);
    look_soon(merge); /* not at once: a full disk refuses without any delay, again and again */
}

/* This and the steps below return WOULD_BLOCK if the merge goes on, else how it has ended. */
static enum status send_step(struct merge *merge, enum merge_step step, uint64_t epoch,
                             struct slice key) {
    uint64_t limit_ns = step == MERGE_ABSORB ? ABSORB_LIMIT_NS : CALL_LIMIT_NS;
    limit_ns += store_slack_ns(ranges_find(merge->merger->ranges, merge->wish.left)->store);
    Cairn__RangeMergeStep message = CAIRN__RANGE_MERGE_STEP__INIT;
    message.step = merge->step = step;
    message.key = rpc_bytes(key);
    message.epoch = epoch;
    message.right = merge->wish.right;
    buf_clear(&merge->payload);
    rpc_pack(&merge->payload, &message.base);
    buf_clear(&merge->key);
    buf_append_slice(&merge->key, key);
    merge->answer = STATUS_WOULD_BLOCK;
    merge->call =
        (struct kv_call){.command = RANGE_MERGE_STEP,
                         .key = buf_slice(&merge->key),
                         .payload = buf_slice(&merge->payload),
                         .idempotent = true,
                         .request = request_init(env_deadline_ns(merge->merger->env, limit_ns)),
                         .done = on_answer,
                         .arg = merge};
    merge->call.request.principal = PRINCIPAL_NODE;
    merge->call.request.priority = PRIORITY_HIGH;
    kv_start(merge->merger->kv, &merge->call);
    return STATUS_WOULD_BLOCK;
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

static enum status wait_a_little(struct merge *merge) {
    look_soon(merge);
    return STATUS_WOULD_BLOCK;
}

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
    if (right && right->descriptor->epoch == ours->right_epoch) return wait_a_little(merge);
    if (!right || !range_may_absorb(ours, right->descriptor)) {
        error_set(&merge->trouble, STATUS_BUSY, "range %" PRIu64 " has just changed",
                  ours->right_id);
        return tell_left(merge, MERGE_RELEASE, ours);
    }
    if (merge->question.left == 0) set_question(&merge->question, left, right);
    if (!may_commit(merge, ours)) return wait_a_little(merge);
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
    bool is_orphan = !merge->done, has_sent_a_step = merge->answer != STATUS_WOULD_BLOCK;
    if (!is_orphan && !has_sent_a_step) {
        TRY(range_check_not_moving(left, error));
        return announce(merge, left, error);
    }
    if (left->descriptor->phase == RANGE_ABSORBING) return go_on(merge, left);
    if (left->descriptor->phase == RANGE_RELEASING) return give_up(merge, left->descriptor);
    return conclude(merge, error);
}

/* ---- a merge's life ------------------------------------------------------------------------- */

static void end_merge(struct merge *merge, enum status status, const struct error *error) {
    struct merge **at = &merge->merger->merges;
    while (*at != merge)
        at = &(*at)->next;
    *at = merge->next;
    env_timer_stop(&merge->timer);
    for (size_t i = 0; i < ARRAY_LEN(merge->witnesses); i++)
        if (merge->witnesses[i].asked) rpc_cancel(merge->witnesses[i].asked);
    if (status == STATUS_OK)
        log_info(env_log(merge->merger->env), "ranges", "merged range=%" PRIu64 " gone=%" PRIu64,
                 merge->wish.left, merge->wish.right);
    if (merge->done) merge->done(merge->arg, status, error);
    buf_deinit(&merge->key);
    buf_deinit(&merge->payload);
    mem_free(merge);
}

static void look(void *arg) {
    struct merge *merge = arg;
    struct error error = {0};
    enum status status = take_step(merge, &error);
    if (status != STATUS_WOULD_BLOCK) end_merge(merge, status, &error);
}

static struct merge *merge_new(struct range_merger *merger, struct range_merge wish) {
    struct merge *merge = MEM_NEW(struct merge);
    *merge = (struct merge){.merger = merger,
                            .next = merger->merges,
                            .wish = wish,
                            .give_up_ns = env_deadline_ns(merger->env, FROZEN_LIMIT_NS),
                            .answer = STATUS_WOULD_BLOCK,
                            .question = CAIRN__RANGE_PROMISE__INIT};
    env_timer_init(&merge->timer, look, merge);
    return merger->merges = merge;
}

static enum status admit_merge(const struct range_merger *merger, uint64_t left,
                               struct error *error) {
    size_t count = 0;
    for (const struct merge *merge = merger->merges; merge; merge = merge->next, count++)
        if (merge->wish.left == left)
            return error_set(error, STATUS_BUSY, "range %" PRIu64 " is being merged already", left);
    if (count < MERGES_MAX) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "this node merges %d ranges already", MERGES_MAX);
}

void range_merge_start(struct ranges *ranges, struct range_merge wish,
                       const struct request *request,
                       void (*done)(void *arg, enum status status, const struct error *error),
                       void *arg) {
    struct error error;
    if (admit_merge(ranges->merger, wish.left, &error) != STATUS_OK) {
        done(arg, error.status, &error);
        return;
    }
    struct merge *merge = merge_new(ranges->merger, wish);
    merge->request = *request;
    merge->done = done;
    merge->arg = arg;
    look(merge);
}

/* ---- merges that an earlier leader has begun ------------------------------------------------ */

static void adopt(struct range_merger *merger, const struct range_descriptor *left) {
    struct merge *merge = merge_new(merger, (struct range_merge){left->id, left->right_id, false});
    error_set(&merge->trouble, STATUS_NOT_LEADER, "an earlier leader has begun this merge");
    look(merge);
}

static void look_for_orphans(void *arg) {
    struct range_merger *merger = arg;
    for (size_t i = 0; i < ranges_count(merger->ranges); i++) {
        const struct local_range *range = ranges_at(merger->ranges, i);
        enum range_phase phase = range->descriptor->phase;
        if (phase != RANGE_ABSORBING && phase != RANGE_RELEASING) continue;
        range_merger_notice(merger);
        if (store_leads(range->store, NULL) && admit_merge(merger, range->id, NULL) == STATUS_OK)
            adopt(merger, range->descriptor);
    }
}

void range_merger_notice(struct range_merger *merger) {
    if (merger && !env_timer_started(&merger->orphans))
        env_timer_start(merger->env, &merger->orphans,
                        env_deadline_ns(merger->env, ORPHAN_INTERVAL_NS));
}

/* ---- the merger ----------------------------------------------------------------------------- */

static void on_merge_call(void *ranges, struct rpc_call *call, struct slice payload) {
    struct arena arena;
    struct error error;
    arena_init(&arena, MESSAGE_MEMORY_BYTES);
    const Cairn__RangeMerge *message =
        (Cairn__RangeMerge *)rpc_unpack(&cairn__range_merge__descriptor, payload, &arena);
    if (message) {
        struct range_merge wish = {message->range, message->right, message->force};
        range_merge_start(ranges, wish, rpc_call_request(call), range_service_reply, call);
    } else {
        range_service_reply(call, error_set(&error, STATUS_INVALID, "malformed merge"), &error);
    }
    arena_deinit(&arena);
}

static void on_promise_call(void *ranges, struct rpc_call *call, struct slice payload) {
    struct arena arena;
    struct error error;
    arena_init(&arena, MESSAGE_MEMORY_BYTES);
    const Cairn__RangePromise *question =
        (Cairn__RangePromise *)rpc_unpack(&cairn__range_promise__descriptor, payload, &arena);
    enum status status = question ? ranges_promise(ranges, question, &error)
                                  : error_set(&error, STATUS_INVALID, "malformed request");
    range_service_reply(call, status, &error);
    arena_deinit(&arena);
}

struct range_merger *range_merger_new(struct ranges *ranges, struct kv *kv, struct peers *peers,
                                      struct rpc_server *server) {
    const struct rpc_method methods[] = {
        {.id = METHOD_RANGE_MERGE, .name = "range merge", .on_call = on_merge_call, .arg = ranges},
        {.id = METHOD_RANGE_PROMISE,
         .name = "range promise",
         .on_call = on_promise_call,
         .arg = ranges}};
    struct range_merger *merger = ranges->merger = MEM_NEW(struct range_merger);
    *merger = (struct range_merger){
        .env = ranges->options.env, .ranges = ranges, .kv = kv, .peers = peers};
    for (size_t i = 0; i < ARRAY_LEN(methods); i++)
        rpc_server_register(server, &methods[i]);
    env_timer_init(&merger->orphans, look_for_orphans, merger);
    range_merger_notice(merger);
    return merger;
}

void range_merger_free(struct range_merger *merger) {
    struct error error;
    if (!merger) return;
    error_set(&error, STATUS_CANCELLED, "the node is stopping");
    while (merger->merges)
        end_merge(merger->merges, STATUS_CANCELLED, &error);
    env_timer_stop(&merger->orphans);
    merger->ranges->merger = NULL;
    mem_free(merger);
}
