/* placer_steps.c - see the header. */
#include "placer_steps.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "id_map.h"
#include "mem.h"
#include "range_merge.h"
#include "range_move.h"
#include "ranges_internal.h"

#define NEXT_TRY_NS (50 * NS_PER_MS)
/* A transfer is answered when it has begun, and may take so long to show. */
#define HAND_OVER_NS (500 * NS_PER_MS)
/* A new leader needs so long to measure its load. */
#define REST_NS (3 * NS_PER_S)
#define BACK_OFF_MIN_NS NS_PER_S
#define BACK_OFF_MAX_NS (64 * NS_PER_S)
enum {
    TRIES_PER_MOVE = 16,     /* to find the leader, which hands over if it is to go */
    FAILURES_UNTIL_FORCE = 3 /* a node that drains does not wait for ever for row locks */
};

static const struct {
    size_t at_once;
    uint64_t limit_ns;
} kinds[STEP_KINDS] = {[STEP_MOVE] = {4, 600 * NS_PER_S},
                       [STEP_TRANSFER] = {4, 2 * NS_PER_S},
                       /* Each waits for a flush of the engines, which they can share. */
                       [STEP_MERGE] = {16, 10 * NS_PER_S}};

/* The last step of a range. */
struct errand {
    struct id_node by_range;
    struct errand *next;
    struct placer_steps *steps;
    struct plan_step step;
    uint64_t commands_per_s; /* of the range, before it */
    unsigned voters_after;   /* of a move, if the range is still as the census saw it */
    unsigned failures;       /* in a row; 0: it has succeeded, or is the first */
    uint64_t ended_ns;       /* UINT64_MAX: it is under way */

    uint64_t nodes[RAFT_MAX_VOTERS + 1]; /* who may lead the range, the likeliest first */
    size_t node_count, tries;
    struct env_timer next_try;
};

struct placer_steps {
    const struct placer_options *options;
    const struct plan *plan; /* NULL: none */
    const struct allocator_input *input;
    size_t next[STEP_KINDS]; /* where to look in the plan */
    size_t under_way[STEP_KINDS];
    bool has_succeeded;
    uint64_t recent_until_ns;
    struct errand *errands;
    struct id_map by_range;
    struct counter *done[STEP_KINDS], *failed;
};

static void begin_more(struct placer_steps *steps);

/* ---- memory --------------------------------------------------------------------------------- */

static struct errand *find_errand(const struct placer_steps *steps, uint64_t range) {
    struct id_node *found = id_map_get(&steps->by_range, range);
    return found ? CONTAINER_OF(found, struct errand, by_range) : NULL;
}

static bool is_under_way(const struct errand *errand) { return errand->ended_ns == UINT64_MAX; }

static uint64_t back_off_ns(unsigned failures) {
    uint64_t pause_ns = BACK_OFF_MIN_NS;
    while (--failures > 0 && pause_ns < BACK_OFF_MAX_NS)
        pause_ns *= 2;
    return pause_ns;
}

void placer_steps_recall(const struct placer_steps *steps, uint64_t counted_ns,
                         struct allocator_range *range) {
    const struct errand *errand = find_errand(steps, range->id);
    if (!errand) return;
    enum step_kind kind = errand->step.kind;
    if (!is_under_way(errand) && errand->failures > 0) {
        if (counted_ns < errand->ended_ns + back_off_ns(errand->failures) &&
            range->leave == RANGE_IS_FREE)
            range->leave = kind == STEP_MERGE ? RANGE_RESTS : RANGE_IS_BUSY;
        return;
    }
    if (!is_under_way(errand) && counted_ns >= errand->ended_ns + REST_NS) return;
    if (range->commands_per_s < errand->commands_per_s)
        range->commands_per_s = errand->commands_per_s;
    uint64_t shows_after_ns = kind == STEP_TRANSFER ? HAND_OVER_NS : 0;
    if (!is_under_way(errand) && counted_ns > errand->ended_ns + shows_after_ns) {
        if (range->leave == RANGE_IS_FREE) range->leave = RANGE_RESTS;
        return;
    }
    range->leave = RANGE_IS_BUSY;
    if (kind == STEP_MOVE) {
        range->adding = errand->step.to;
        range->removing = errand->step.from;
    } else if (kind == STEP_TRANSFER) {
        range->leader = errand->step.to;
    }
}

static void forget_the_old(struct placer_steps *steps) {
    uint64_t now_ns = env_now_ns(steps->options->env);
    for (struct errand **link = &steps->errands; *link;) {
        struct errand *errand = *link;
        if (is_under_way(errand) || now_ns - errand->ended_ns < 4 * BACK_OFF_MAX_NS) {
            link = &errand->next;
            continue;
        }
        *link = errand->next;
        id_map_remove(&steps->by_range, errand->by_range.id);
        mem_free(errand);
    }
}

/* ---- one step ------------------------------------------------------------------------------- */

static void log_step(const struct errand *errand) {
    const struct plan_step *step = &errand->step;
    char what[96];
    if (step->kind == STEP_MERGE)
        snprintf(what, sizeof(what), "absorbs range %" PRIu64, step->right);
    else if (step->from != 0 && step->to != 0)
        snprintf(what, sizeof(what), "moves %s from node %" PRIu64 " to node %" PRIu64,
                 step->kind == STEP_MOVE ? "a replica" : "the leadership", step->from, step->to);
    else if (step->to != 0)
        snprintf(what, sizeof(what), "adds a replica on node %" PRIu64, step->to);
    else
        snprintf(what, sizeof(what), "removes the replica on node %" PRIu64, step->from);
    log_info(env_log(errand->steps->options->env), "placer", "range %" PRIu64 ": %s: %s",
             step->range, what, step->reason);
}

static void end_errand(struct errand *errand, enum status status, const struct error *error) {
    struct placer_steps *steps = errand->steps;
    errand->ended_ns = env_now_ns(steps->options->env);
    steps->under_way[errand->step.kind]--;
    if (status == STATUS_OK) {
        errand->failures = 0;
        steps->has_succeeded = true;
        steps->recent_until_ns = errand->ended_ns + 2 * REST_NS;
        counter_add(steps->done[errand->step.kind], 1);
    } else {
        errand->failures++;
        counter_add(steps->failed, 1);
        log_info(env_log(steps->options->env), "placer", "range %" PRIu64 " stays as it is: %s",
                 errand->step.range, error->message);
    }
    begin_more(steps);
}

static void on_answer(void *arg, enum status status, const struct error *error) {
    struct errand *errand = arg;
    struct env *env = errand->steps->options->env;
    if (status == STATUS_CANCELLED) errand->steps->plan = NULL; /* the node may be stopping */
    bool asked_the_wrong_node = status == STATUS_NOT_LEADER || status == STATUS_NOT_FOUND;
    if (asked_the_wrong_node && errand->step.kind == STEP_MOVE && ++errand->tries < TRIES_PER_MOVE)
        env_timer_start(env, &errand->next_try, env_deadline_ns(env, NEXT_TRY_NS));
    else
        end_errand(errand, status, error);
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    (void)reply;
    on_answer(arg, status, error);
}

static void call(struct errand *errand, uint64_t node, uint32_t method,
                 const ProtobufCMessage *message, const struct request *request) {
    struct rpc_client *client = peers_client(errand->steps->options->peers, node);
    struct error error;
    if (client)
        rpc_call_message(client, method, message, request, on_reply, errand);
    else
        on_answer(errand, error_set(&error, STATUS_NOT_FOUND, "node %" PRIu64 " is gone", node),
                  &error);
}

/* Only a node that is being drained or removed must give up its replicas now. Below feature level
 * 9, a transaction can commit without its locks. */
static bool is_optional_move(const struct placer_options *options, const struct plan_step *step) {
    const struct node_row *from = node_roster_find(options->roster, step->from);
    const struct feature_gate *features = log_store_features(options->local->ranges->options.log);
    return from && from->standing == NODE_ACTIVE && feature_enabled(features, FEATURE_LEVEL_9);
}

static void ask_to_move(struct errand *errand, uint64_t node, const struct request *request) {
    const struct placer_options *options = errand->steps->options;
    const struct plan_step *step = &errand->step;
    if (node == options->node_id) {
        struct range_move wish = {.group = step->range,
                                  .add_node = step->to,
                                  .remove_node = step->from,
                                  .voters_min = errand->voters_after,
                                  .is_optional = is_optional_move(options, step)};
        range_move_start(options->local->ranges, wish, request, on_answer, errand);
        return;
    }
    Cairn__RangeMove message = CAIRN__RANGE_MOVE__INIT;
    message.range = step->range;
    message.add_node = step->to;
    message.remove_node = step->from;
    message.voters_min = errand->voters_after;
    message.is_optional = is_optional_move(options, step);
    call(errand, node, METHOD_RANGE_MOVE, &message.base, request);
}

static void ask_to_transfer(struct errand *errand, uint64_t node, const struct request *request) {
    const struct placer_options *options = errand->steps->options;
    const struct node_row *leader = node_roster_find(options->roster, node);
    Cairn__RangeTransfer message = CAIRN__RANGE_TRANSFER__INIT;
    struct error error;
    message.range = errand->step.range;
    message.node_id = errand->step.to;
    message.force = errand->failures >= FAILURES_UNTIL_FORCE &&
                    (errand->step.is_required || (leader && leader->standing != NODE_ACTIVE));
    if (node == options->node_id)
        on_answer(errand, range_service_transfer(options->local, &message, &error), &error);
    else
        call(errand, node, METHOD_RANGE_TRANSFER, &message.base, request);
}

static void ask_to_merge(struct errand *errand, uint64_t node, const struct request *request) {
    const struct placer_options *options = errand->steps->options;
    const struct plan_step *step = &errand->step;
    if (node == options->node_id) {
        struct range_merge wish = {.left = step->range, .right = step->right};
        range_merge_start(options->local->ranges, wish, request, on_answer, errand);
        return;
    }
    Cairn__RangeMerge message = CAIRN__RANGE_MERGE__INIT;
    message.range = step->range;
    message.right = step->right;
    call(errand, node, METHOD_RANGE_MERGE, &message.base, request);
}

static void try_errand(void *arg) {
    struct errand *errand = arg;
    enum step_kind kind = errand->step.kind;
    uint64_t node = errand->nodes[errand->tries % errand->node_count];
    struct request request =
        request_init(env_deadline_ns(errand->steps->options->env, kinds[kind].limit_ns));
    if (kind == STEP_MOVE)
        ask_to_move(errand, node, &request);
    else if (kind == STEP_TRANSFER)
        ask_to_transfer(errand, node, &request);
    else
        ask_to_merge(errand, node, &request);
}

static void list_who_may_lead(struct errand *errand, const struct allocator_range *range) {
    errand->nodes[0] = range->leader;
    errand->node_count = 1;
    for (size_t i = 0; i < range->replica_count; i++) {
        const struct allocator_replica *replica = &range->replicas[i];
        if (replica->ready && replica->node_id != range->leader &&
            replica->node_id != errand->step.to)
            errand->nodes[errand->node_count++] = replica->node_id;
    }
    if (errand->step.to != 0) errand->nodes[errand->node_count++] = errand->step.to;
}

static unsigned count_voters_after(const struct allocator_range *range,
                                   const struct plan_step *step) {
    unsigned voters = step->to != 0;
    for (size_t i = 0; i < range->replica_count; i++)
        voters += !range->replicas[i].learner && range->replicas[i].node_id != step->from;
    return voters;
}

static void begin_errand(struct placer_steps *steps, const struct plan_step *step) {
    const struct allocator_range *range = steps->input->ranges;
    while (range->id != step->range)
        range++;
    struct errand *errand = find_errand(steps, step->range);
    if (!errand) {
        errand = MEM_NEW(struct errand);
        *errand = (struct errand){.by_range.id = range->id, .next = steps->errands, .steps = steps};
        steps->errands = errand;
        id_map_put(&steps->by_range, &errand->by_range);
        env_timer_init(&errand->next_try, try_errand, errand);
    }
    errand->step = *step;
    errand->commands_per_s = range->commands_per_s;
    errand->ended_ns = UINT64_MAX;
    errand->tries = 0;
    errand->voters_after = count_voters_after(range, step);
    list_who_may_lead(errand, range);
    steps->under_way[step->kind]++;
    log_step(errand);
    /* Not from here: the answer may come at once, and would begin the next step inside this one. */
    env_timer_start(steps->options->env, &errand->next_try, env_now_ns(steps->options->env));
}

/* ---- a plan --------------------------------------------------------------------------------- */

static void begin_more(struct placer_steps *steps) {
    for (enum step_kind kind = STEP_MOVE; steps->plan && kind < STEP_KINDS; kind++) {
        while (steps->under_way[kind] < kinds[kind].at_once &&
               steps->next[kind] < steps->plan->step_count) {
            const struct plan_step *step = &steps->plan->steps[steps->next[kind]++];
            if (step->kind == kind) begin_errand(steps, step);
        }
    }
}

void placer_steps_follow(struct placer_steps *steps, const struct plan *plan,
                         const struct allocator_input *input) {
    forget_the_old(steps);
    steps->plan = plan->step_count > 0 ? plan : NULL;
    steps->input = input;
    memset(steps->next, 0, sizeof(steps->next));
    begin_more(steps);
}

bool placer_steps_drop_plan(struct placer_steps *steps) {
    bool has_succeeded = steps->has_succeeded;
    steps->plan = NULL;
    steps->has_succeeded = false;
    return has_succeeded;
}

bool placer_steps_are_done(const struct placer_steps *steps) {
    for (enum step_kind kind = STEP_MOVE; kind < STEP_KINDS; kind++)
        if (steps->under_way[kind] > 0) return false;
    return true;
}

bool placer_steps_were_recent(const struct placer_steps *steps) {
    return !placer_steps_are_done(steps) ||
           env_now_ns(steps->options->env) < steps->recent_until_ns;
}

/* ---- life ----------------------------------------------------------------------------------- */

struct placer_steps *placer_steps_new(const struct placer_options *options) {
    struct placer_steps *steps = MEM_NEW(struct placer_steps);
    struct metrics *metrics = options->metrics;
    steps->options = options;
    steps->done[STEP_MOVE] =
        metrics_counter(metrics, "cairn_placer_moves_total",
                        "Replicas that the placer has added, removed or moved.");
    steps->done[STEP_TRANSFER] = metrics_counter(metrics, "cairn_placer_transfers_total",
                                                 "Leaderships that the placer has moved.");
    steps->done[STEP_MERGE] = metrics_counter(metrics, "cairn_placer_merges_total",
                                              "Ranges that the placer has merged away.");
    steps->failed = metrics_counter(metrics, "cairn_placer_failures_total",
                                    "Steps of the placer that have failed.");
    return steps;
}

void placer_steps_free(struct placer_steps *steps) {
    while (steps->errands) {
        struct errand *errand = steps->errands;
        steps->errands = errand->next;
        assert(!is_under_way(errand) || env_timer_started(&errand->next_try));
        env_timer_stop(&errand->next_try);
        mem_free(errand);
    }
    id_map_deinit(&steps->by_range);
    mem_free(steps);
}
