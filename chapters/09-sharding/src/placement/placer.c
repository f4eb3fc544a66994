/* placer.c - the rounds: when one begins, what the allocator is told, and what is made of its
 * plan. */
#include "placer.h"

#include <assert.h>
#include <inttypes.h>

#include "codec.h"
#include "mem.h"
#include "placer_rules.h"
#include "placer_steps.h"
#include "range_splitter.h"
#include "ranges_internal.h"
#include "rpc_service.h"

#define LOOK_INTERVAL_NS (250 * NS_PER_MS)
#define PLAN_LIFE_NS (5 * NS_PER_S)
#define CALL_LIMIT_NS (5 * NS_PER_S)
/* Between rounds. A cluster too large for colocation is watched more closely, for there splits,
 * elections and load upset the balance; but the more ranges it has, the more a census costs. */
#define PAUSE_MAX_NS (60 * NS_PER_S)
#define PAUSE_WATCHFUL_NS (4 * NS_PER_S)
#define PAUSE_PER_RANGE_NS (5 * NS_PER_MS)

enum placer_state {
    PLACER_WAITS,  /* for the next round; to COUNTS by begin_round */
    PLACER_COUNTS, /* to PLANS by on_counted */
    PLACER_PLANS,  /* to ACTS or WAITS by on_planned */
    PLACER_ACTS    /* until the steps are done or the plan is too old; to WAITS by look */
};

struct placer {
    struct placer_options options;
    struct placer_steps *steps;
    struct placer_rules *rules;
    struct env_timer look;
    enum placer_state state;
    uint64_t applied;  /* of the first range, at the last look */
    uint64_t digest;   /* of what the last round knew of nodes and rules */
    uint64_t round_ns; /* when it began */
    uint64_t next_round_ns, pause_ns;

    struct rpc_call *asker; /* of METHOD_PLACER_RESTS; NULL: nobody */
    bool round_is_askers;   /* it has begun after the question */

    struct range_census *census; /* while it counts */
    struct arena arena;          /* of the input */
    struct allocator_input input;
    bool saw_all; /* every key and the clock were reported by a leader whose members are settled */
    struct env_work work;
    struct plan plan;
    size_t troubled[TROUBLE_COUNT]; /* as last logged */

    struct kv_call farewell; /* `done` is NULL unless it is under way */
    struct buf farewell_row;
    struct counter *rounds, *troubled_ranges;
};

/* ---- nodes ---------------------------------------------------------------------------------- */

struct allocator_node placer_see_node(const struct placer_options *options,
                                      const struct node_row *row) {
    struct allocator_node node = {.id = row->node_id,
                                  .standing = row->gateway ? NODE_REMOVED : row->standing};
    const struct node_entry *entry = node_directory_find(options->directory, row->node_id);
    if (!entry) return node;
    node.locality = entry->record.locality;
    node.alive = entry->health == NODE_ALIVE;
    node.silent_ns = node_silence_ns(entry, env_now_ns(options->env));
    node.capacity_bytes = entry->record.capacity_bytes;
    node.used_bytes = entry->record.load.used_bytes;
    return node;
}

static size_t count_staying(const struct placer_options *options) {
    size_t count, staying = 0;
    const struct node_row *rows = node_roster_rows(options->roster, &count);
    for (size_t i = 0; i < count; i++) {
        struct allocator_node node = placer_see_node(options, &rows[i]);
        staying += allocator_node_stays(&node, options->dead_after_ns);
    }
    return staying;
}

bool placer_sees_saturation(const struct placer_options *options) {
    size_t count;
    const struct node_row *rows = node_roster_rows(options->roster, &count);
    for (size_t i = 0; i < count; i++) {
        const struct node_entry *entry = node_directory_find(options->directory, rows[i].node_id);
        if (entry && entry->health == NODE_ALIVE && entry->record.load.saturated) return true;
    }
    return false;
}

static bool keeps_leaders_together(const struct placer_options *options) {
    return count_staying(options) <= COLOCATED_NODES_MAX && !placer_sees_saturation(options);
}

static bool is_in_own_region(const struct placer_options *options, uint64_t node_id) {
    const struct node_entry *self = node_directory_find(options->directory, options->node_id);
    const struct node_entry *other = node_directory_find(options->directory, node_id);
    return !self || !other ||
           locality_distance(&self->record.locality, &other->record.locality) !=
               LOCALITY_OTHER_REGION;
}

bool placer_lets_leaders_gather(void *placer, uint64_t node_id) {
    const struct placer_options *options = &((struct placer *)placer)->options;
    const struct node_row *row = node_roster_find(options->roster, node_id);
    if (!row || row->standing != NODE_ACTIVE) return false;
    return is_in_own_region(options, node_id) && keeps_leaders_together(options);
}

/* Changes with the rules, and when something happens to a node that the allocator would want to
 * know of. It is only compared with this placer's previous digest. */
static uint64_t digest_cluster(const struct placer *placer) {
    const struct placer_options *options = &placer->options;
    size_t count;
    const struct node_row *rows = node_roster_rows(options->roster, &count);
    uint64_t digest = 1 + placer_sees_saturation(options);
    for (size_t i = 0; i < count; i++) {
        struct allocator_node node = placer_see_node(options, &rows[i]);
        uint64_t facts[] = {node.id, node.standing, node.alive, allocator_node_is_full(&node),
                            node.silent_ns >= options->dead_after_ns};
        digest = checksum64(slice_of(facts, sizeof(facts)), digest);
    }
    return digest + placer_rules_version(placer->rules) +
           node_roster_settings(options->roster)->version;
}

static struct rpc_client *client_of(void *peers, uint64_t node_id) {
    return peers_client(peers, node_id);
}

struct range_census_options placer_census_options(const struct placer_options *options) {
    return (struct range_census_options){.env = options->env,
                                         .node_id = options->node_id,
                                         .local = options->local,
                                         .client = client_of,
                                         .client_arg = options->peers};
}

uint64_t *placer_storage_nodes(const struct node_row *rows, size_t count, size_t *node_count) {
    uint64_t *nodes = mem_alloc(count * sizeof(*nodes));
    *node_count = 0;
    for (size_t i = 0; i < count; i++)
        if (rows[i].standing != NODE_REMOVED && !rows[i].gateway)
            nodes[(*node_count)++] = rows[i].node_id;
    return nodes;
}

struct range_census *placer_take_census(const struct placer_options *options,
                                        const struct node_row *rows, size_t count,
                                        void (*done)(void *arg, const struct census *census),
                                        void *arg) {
    struct range_census_options asking = placer_census_options(options);
    asking.done = done;
    asking.arg = arg;
    uint64_t *nodes = placer_storage_nodes(rows, count, &count);
    struct range_census *census = range_census_take(&asking, nodes, count);
    mem_free(nodes);
    return census;
}

/* ---- what the allocator is told ------------------------------------------------------------- */

/* One end's report is enough, since the other may be out of this node's reach. */
static bool has_broken_link(const struct census *census, uint64_t node_id) {
    for (size_t i = 0; i < census->node_count; i++)
        for (size_t k = 0; k < census->nodes[i].cut_link_count; k++)
            if (census->nodes[i].id == node_id || census->nodes[i].cut_links[k] == node_id)
                return true;
    return false;
}

static void tell_of_nodes(struct placer *placer, const struct census *census) {
    size_t count;
    const struct node_row *rows = node_roster_rows(placer->options.roster, &count);
    struct allocator_node *nodes = ARENA_ARRAY(&placer->arena, struct allocator_node, count);
    for (size_t i = 0; i < count; i++) {
        nodes[i] = placer_see_node(&placer->options, &rows[i]);
        if (rows[i].gateway) continue;
        nodes[i].has_broken_link = has_broken_link(census, nodes[i].id);
        /* Gossip takes seconds to notice. */
        if (nodes[i].alive && !census_has_answer(census, nodes[i].id))
            nodes[i].alive = placer->saw_all = false;
        const struct census_node *asked = census_find_node(census, nodes[i].id);
        enum storage_state storage = asked ? asked->storage : STORAGE_OK;
        if (nodes[i].standing != NODE_ACTIVE || storage == STORAGE_OK) continue;
        /* It would decline every leadership, and each attempt stalls the range's writes. */
        nodes[i].standing = NODE_DRAINING;
        nodes[i].lacks_space = storage == STORAGE_LOW || storage == STORAGE_FULL;
    }
    placer->input.nodes = nodes;
    placer->input.node_count = count;
}

static struct allocator_range see_range(struct placer *placer, const struct census_range *seen) {
    struct allocator_replica *replicas =
        ARENA_ARRAY(&placer->arena, struct allocator_replica, seen->replica_count);
    for (size_t i = 0; i < seen->replica_count; i++) {
        const struct census_replica *replica = &seen->replicas[i];
        replicas[i] =
            (struct allocator_replica){.node_id = replica->node_id,
                                       .learner = replica->learner,
                                       .ready = replica->active && !replica->snapshot,
                                       .quarantined = replica->verdict == VERDICT_OUTVOTED};
    }
    bool is_system = seen->id == RANGE_ID_FIRST || seen->id == RANGE_ID_CLOCK;
    struct allocator_range range = {.id = seen->id,
                                    .replicas = replicas,
                                    .replica_count = seen->replica_count,
                                    .leader = seen->led ? seen->leader : 0,
                                    .size_bytes = seen->size_bytes,
                                    .size_is_guess = seen->size_is_guess,
                                    .commands_per_s = seen->commands_per_s,
                                    .peak_per_s = seen->peak_per_s,
                                    .pinned = seen->pinned,
                                    .factor =
                                        is_system ? REPLICATION_FACTOR_SYSTEM : REPLICATION_FACTOR,
                                    .leave = seen->changing ? RANGE_IS_BUSY : RANGE_IS_FREE};
    placer_steps_recall(placer->steps, placer->round_ns, &range);
    if (!seen->led || seen->changing) placer->saw_all = false;
    return range;
}

static void tell_of_ranges(struct placer *placer, const struct census *census) {
    struct allocator_range *ranges =
        ARENA_ARRAY(&placer->arena, struct allocator_range, census->range_count + 1);
    size_t count = 0;
    struct slice next_key = SLICE_EMPTY;
    for (; count < census->range_count; count++) {
        ranges[count] = see_range(placer, census->ranges[count]);
        placer_rules_apply(placer->rules, census->ranges[count], &ranges[count]);
        ranges[count].touches_previous = slice_equal(next_key, census->ranges[count]->start);
        if (!ranges[count].touches_previous) placer->saw_all = false;
        next_key = census->ranges[count]->end;
    }
    if (count == 0 || next_key.len > 0 || !census->clock) placer->saw_all = false;
    if (census->clock) ranges[count++] = see_range(placer, census->clock);
    placer->input.ranges = ranges;
    placer->input.range_count = count;
}

/* ---- nodes that have left ------------------------------------------------------------------- */

static bool is_needed(const struct allocator_input *input, uint64_t node_id) {
    for (size_t r = 0; r < input->range_count; r++) {
        const struct allocator_range *range = &input->ranges[r];
        if (range->adding == node_id) return true;
        for (size_t i = 0; i < range->replica_count; i++)
            if (range->replicas[i].node_id == node_id) return true;
    }
    return false;
}

static void on_farewell(struct kv_call *call, enum status status, struct slice reply,
                        const struct error *error) {
    (void)status, (void)reply, (void)error; /* if it has failed, the next round tries again */
    call->done = NULL;
}

/* Invariant 3. */
static void remove_an_empty_node(struct placer *placer) {
    for (size_t i = 0; placer->saw_all && i < placer->input.node_count; i++) {
        const struct allocator_node *node = &placer->input.nodes[i];
        if (node->standing != NODE_LEAVING || is_needed(&placer->input, node->id)) continue;
        if (placer->farewell.done) return;
        log_info(env_log(placer->options.env), "placer",
                 "removes node %" PRIu64 ": it is leaving, and no range needs it", node->id);
        buf_clear(&placer->farewell_row);
        node_row_encode(&(struct node_row){.node_id = node->id, .standing = NODE_REMOVED},
                        &placer->farewell_row);
        placer->farewell = (struct kv_call){
            .command = NODE_SET_STANDING,
            .payload = buf_slice(&placer->farewell_row),
            .idempotent = true,
            .request = request_init(env_deadline_ns(placer->options.env, CALL_LIMIT_NS)),
            .done = on_farewell};
        placer->farewell.request.principal = PRINCIPAL_NODE;
        kv_start(placer->options.local->kv, &placer->farewell);
    }
}

/* ---- a round -------------------------------------------------------------------------------- */

static bool is_in_charge(const struct placer *placer) {
    const struct local_range *first = ranges_find(placer->options.local->ranges, RANGE_ID_FIRST);
    return first && store_leads(first->store, NULL) &&
           node_roster_is_current(placer->options.roster);
}

static bool plan_is_good(const struct placer *placer) {
    return is_in_charge(placer) && digest_cluster(placer) == placer->digest;
}

static void log_troubles(struct placer *placer) {
    placer->troubled_ranges->value = 0;
    for (enum trouble trouble = 0; trouble < TROUBLE_COUNT; trouble++) {
        size_t count = placer->plan.troubles[trouble].ranges;
        if (count > 0 && count != placer->troubled[trouble])
            log_warn(env_log(placer->options.env), "placer", "%zu %s %s example=%" PRIu64, count,
                     count == 1 ? "range" : "ranges", trouble_text(trouble),
                     placer->plan.troubles[trouble].example);
        placer->troubled[trouble] = count;
        placer->troubled_ranges->value += count;
    }
}

static uint64_t longest_pause_ns(const struct placer *placer) {
    bool watchful = !keeps_leaders_together(&placer->options);
    for (size_t i = 0; i < placer->input.node_count; i++) {
        enum node_standing standing = placer->input.nodes[i].standing;
        if (standing == NODE_DRAINING || standing == NODE_LEAVING) watchful = true;
        if (placer->input.nodes[i].has_broken_link) watchful = true;
        if (!is_in_own_region(&placer->options, placer->input.nodes[i].id)) watchful = true;
    }
    uint64_t pause_ns = PAUSE_WATCHFUL_NS + placer->input.range_count * PAUSE_PER_RANGE_NS;
    return watchful && pause_ns < PAUSE_MAX_NS ? pause_ns : PAUSE_MAX_NS;
}

/* Whether the allocator may have had nothing to do only because it came at a bad moment. */
static bool has_loose_ends(const struct placer *placer) {
    for (size_t r = 0; r < placer->input.range_count; r++) {
        const struct allocator_range *range = &placer->input.ranges[r];
        if (range->leave != RANGE_IS_FREE) return true;
        for (size_t i = 0; i < range->replica_count; i++)
            if (!range->replicas[i].ready) return true;
    }
    return !placer->saw_all || !placer_rules_are_settled(placer->rules);
}

/* A node that is neither heard of nor given up may be about to get replicas, or to lose them. */
static bool some_node_is_in_doubt(const struct allocator_input *input) {
    for (size_t i = 0; i < input->node_count; i++) {
        const struct allocator_node *node = &input->nodes[i];
        if (node->standing != NODE_REMOVED && !node->alive &&
            node->silent_ns < input->dead_after_ns)
            return true;
    }
    return false;
}

static void tell_asker(struct placer *placer, bool at_rest) {
    if (!placer->asker || !placer->round_is_askers) return;
    const char *news = placer->plan.step_count > 0
                           ? "ranges are being moved, merged or handed over"
                           : "a node is unreachable, or a range is not yet stable";
    rpc_reply(placer->asker, at_rest ? SLICE_EMPTY : slice_of_string(news));
    placer->asker = NULL;
}

static void dismiss_asker(struct placer *placer) {
    struct error error;
    if (!placer->asker) return;
    error_set(&error, STATUS_NOT_LEADER, "the system range has no leader that places replicas");
    rpc_reply_error(placer->asker, &error);
    placer->asker = NULL;
}

/* Invariant 1: rounds that achieve nothing come at ever longer intervals. */
static void end_round(struct placer *placer, bool has_achieved) {
    uint64_t longest_ns = longest_pause_ns(placer);
    bool at_rest = placer->plan.step_count == 0 && !has_loose_ends(placer);
    tell_asker(placer, at_rest && !some_node_is_in_doubt(&placer->input));
    placer->pause_ns = has_achieved ? 0 : 2 * placer->pause_ns + LOOK_INTERVAL_NS;
    if (at_rest || placer->pause_ns > longest_ns) placer->pause_ns = longest_ns;
    placer->next_round_ns = env_deadline_ns(placer->options.env, placer->pause_ns);
    placer->state = PLACER_WAITS;
}

static void on_planned(void *arg) {
    struct placer *placer = arg;
    if (!plan_is_good(placer)) {
        placer->state = PLACER_WAITS;
        return;
    }
    log_troubles(placer);
    remove_an_empty_node(placer);
    placer->state = PLACER_ACTS;
    placer->round_ns = env_now_ns(placer->options.env);
    placer_steps_follow(placer->steps, &placer->plan, &placer->input);
    if (placer->plan.step_count == 0) end_round(placer, false);
}

static void plan_on_the_lane(void *arg) {
    struct placer *placer = arg;
    allocator_plan(&placer->input, &placer->plan);
}

/* Where no range is split for its load, one that is busy is still not merged. */
static void tell_of_limits(struct placer *placer) {
    uint64_t bytes = placer->options.range_size_bytes, load = placer->options.range_load_per_s;
    placer->input.split_bytes = bytes != 0 ? bytes : RANGE_SIZE_DEFAULT;
    placer->input.split_per_s = load != 0 ? load : RANGE_LOAD_DEFAULT_PER_S;
}

static void on_counted(void *arg, const struct census *census) {
    struct placer *placer = arg;
    arena_reset(&placer->arena);
    placer->input = (struct allocator_input){.dead_after_ns = placer->options.dead_after_ns,
                                             .settling = placer_steps_were_recent(placer->steps),
                                             .saturated = placer_sees_saturation(&placer->options),
                                             .leaders_stay = placer->options.leaders_stay};
    memcpy(placer->input.home_region, node_roster_settings(placer->options.roster)->home_region,
           LOCALITY_NAME_MAX);
    placer->saw_all = true;
    tell_of_limits(placer);
    tell_of_nodes(placer, census);
    tell_of_ranges(placer, census);
    placer_rules_cut(placer->rules, census);
    range_census_free(placer->census);
    placer->census = NULL;
    placer->state = PLACER_PLANS;
    placer->work = (struct env_work){.run = plan_on_the_lane, .done = on_planned, .arg = placer};
    env_work_submit(placer->options.env, LANE_REPAIR, &placer->work);
}

static void begin_round(struct placer *placer) {
    size_t count;
    const struct node_row *rows = node_roster_rows(placer->options.roster, &count);
    placer->state = PLACER_COUNTS;
    placer->round_is_askers = true;
    placer->round_ns = env_now_ns(placer->options.env);
    placer->census = placer_take_census(&placer->options, rows, count, on_counted, placer);
    counter_add(placer->rounds, 1);
}

static void begin_round_if_due(struct placer *placer) {
    if (!is_in_charge(placer)) {
        placer->digest = placer->troubled_ranges->value = 0;
        dismiss_asker(placer);
        return;
    }
    uint64_t digest = digest_cluster(placer);
    if (digest != placer->digest) placer->next_round_ns = placer->pause_ns = 0;
    placer->digest = digest;
    if (env_now_ns(placer->options.env) >= placer->next_round_ns || placer->asker)
        begin_round(placer);
}

/* The registry is part of the first range, so its leader need not wait for the roster's next
 * fetch. */
static void watch_registry(struct placer *placer) {
    const struct local_range *first = ranges_find(placer->options.local->ranges, RANGE_ID_FIRST);
    if (!first || !store_leads(first->store, NULL)) return;
    uint64_t applied = replica_raft_status(first->replica).applied;
    if (applied != placer->applied) node_roster_refresh(placer->options.roster);
    placer->applied = applied;
}

static void look(void *arg) {
    struct placer *placer = arg;
    uint64_t now_ns = env_now_ns(placer->options.env);
    placer_rules_look(placer->rules, is_in_charge(placer));
    /* Invariant 2. Steps that are under way go on, and the next plan allows for them. */
    if (placer->state == PLACER_ACTS &&
        (placer_steps_are_done(placer->steps) || now_ns - placer->round_ns >= PLAN_LIFE_NS ||
         !plan_is_good(placer)))
        end_round(placer, placer_steps_drop_plan(placer->steps));
    if (placer->state == PLACER_WAITS) begin_round_if_due(placer);
    watch_registry(placer);
    env_timer_start(placer->options.env, &placer->look,
                    env_next_period_ns(placer->options.env, LOOK_INTERVAL_NS));
}

/* ---- life ----------------------------------------------------------------------------------- */

static enum status on_asked(void *arg, struct rpc_job *job, struct error *error) {
    struct placer *placer = arg;
    if (placer->asker)
        return error_set(error, STATUS_BUSY, "another cairn cluster wait is running");
    placer->asker = rpc_job_take_call(job);
    placer->round_is_askers = false;
    if (!is_in_charge(placer)) dismiss_asker(placer);
    return STATUS_OK;
}

void placer_register(struct placer *placer, struct rpc_server *server) {
    static const struct rpc_procedure row = {METHOD_PLACER_RESTS, "placer rests", .run = on_asked};
    rpc_serve(server, placer->options.local->ranges->options.tasks,
              &(struct rpc_service){&row, 1, .arg = placer});
}

struct placer *placer_new(const struct placer_options *options) {
    struct placer *placer = MEM_NEW(struct placer);
    placer->options = *options;
    placer->steps = placer_steps_new(&placer->options);
    placer->rules = placer_rules_new(&placer->options);
    placer->rounds = metrics_counter(options->metrics, "cairn_placer_rounds_total",
                                     "Rounds in which the placer collected all range reports.");
    placer->troubled_ranges =
        metrics_gauge(options->metrics, "cairn_placer_troubled_ranges",
                      "Ranges that need an operator; 0 unless this node leads the system range.");
    arena_init(&placer->arena, 0);
    env_timer_init(&placer->look, look, placer);
    env_timer_start(options->env, &placer->look, env_deadline_ns(options->env, LOOK_INTERVAL_NS));
    return placer;
}

void placer_free(struct placer *placer) {
    if (!placer) return;
    assert(!placer->farewell.done);
    env_timer_stop(&placer->look);
    dismiss_asker(placer);
    range_census_free(placer->census);
    placer_steps_free(placer->steps);
    placer_rules_free(placer->rules);
    arena_deinit(&placer->arena);
    buf_deinit(&placer->farewell_row);
    mem_free(placer);
}
