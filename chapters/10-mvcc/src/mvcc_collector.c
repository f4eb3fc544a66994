/* mvcc_collector.c - when old versions are collected, and up to where.
 *
 * The threshold may rise to a commit that is older than the retention. The wall clock is not asked
 * which those are: every tick notes the range's last commit (commit_ages.h). Followers take notes,
 * too, because they may lead soon.
 *
 * A walk costs as much as the range is large, however little it finds. So the collector sets a goal
 * only when enough was written since the last one, or when a little has waited for long. It walks
 * once the threshold may reach a goal. A disk that runs short needs no goal. */
#include "commit_ages.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "rpc.h"
#include "threshold.h"

#define SLICE_PAUSE_NS (20 * NS_PER_MS) /* between slices: nine tenths of the loop are for others */
#define SHORT_PAUSE_NS (2 * NS_PER_MS)
#define SLICE_SPACING_NS (10 * NS_PER_MS) /* between any two slices on a node */
#define SLICE_LIMIT_NS (10 * NS_PER_S)
#define TICK_MAX_NS (20 * NS_PER_S) /* how soon a disk that runs short is noticed */
#define PATIENCE_MAX_NS (NS_PER_S * 24 * 3600)

enum { PATIENCE_FACTOR = 30 };    /* times the retention: how long a little garbage waits */
enum { SMALL_RANGE_KEYS = 4096 }; /* a walk takes a slice or two */

/* Commits up to which the range should be collected. */
struct gc_goals {
    hlc_timestamp by_period[COMMIT_AGE_PERIODS + 4]; /* a ring that outlasts the retention */
    hlc_timestamp first, newest;
    uint64_t put_bytes;  /* the store's count at the newest */
    uint64_t covered_ns; /* when the newest last covered all commits */
};

enum collector_state { COLLECTOR_RESTS, COLLECTOR_PAUSES, COLLECTOR_CALLS, COLLECTOR_FREED };

struct mvcc_collector {
    struct mvcc_collector_options options;
    struct env_timer tick, slice;
    struct gc_goals goals;
    enum collector_state state;
    hlc_timestamp collected; /* up to here everything was, by walks of this node */
    uint64_t range_keys;     /* that the last walk left untouched; 0 before the first */
    uint64_t walked_ns;      /* when it ended */
    hlc_timestamp threshold; /* of this walk */
    uint64_t kept_keys;      /* likewise */
    struct buf start;        /* of its next slice */
    struct counter *keys, *walks;
};

/* The ranges of a node take turns. If each only paused by itself, a dozen would fill the event
 * loop, and a hundred would delay heartbeats long enough to cause elections. */
static void schedule_slice(struct mvcc_collector *collector, uint64_t pause_ns) {
    struct env *env = collector->options.env;
    uint64_t due_ns = env_deadline_ns(env, pause_ns);
    uint64_t *next_slice_ns = collector->options.next_slice_ns;
    if (next_slice_ns != NULL) {
        if (due_ns < *next_slice_ns) due_ns = *next_slice_ns;
        *next_slice_ns = due_ns + SLICE_SPACING_NS;
    }
    collector->state = COLLECTOR_PAUSES;
    env_timer_start(env, &collector->slice, due_ns);
}

static bool disk_is_short(const struct mvcc_collector *collector) {
    return engine_writable(collector->options.engine) != STATUS_OK;
}

static void answered(void *arg, const struct store_result *result) {
    struct mvcc_collector *collector = arg;
    struct env *env = collector->options.env;
    if (collector->state == COLLECTOR_FREED) {
        buf_deinit(&collector->start);
        mem_free(collector);
        return;
    }
    collector->state = COLLECTOR_RESTS;
    if (result->status != STATUS_OK) { /* the next tick begins anew */
        log_debug(env_log(env), "mvcc", "old versions were not collected: %s",
                  result->error->message);
        return;
    }
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__KvCollectReply *reply = (const Cairn__KvCollectReply *)rpc_unpack(
        &cairn__kv_collect_reply__descriptor, result->reply, &arena);
    buf_clear(&collector->start);
    if (reply != NULL) counter_add(collector->keys, reply->keys);
    if (reply != NULL && reply->visited > reply->keys)
        collector->kept_keys += reply->visited - reply->keys;
    if (reply != NULL && reply->more) {
        buf_append_slice(&collector->start, rpc_slice(reply->resume_key));
        schedule_slice(collector, disk_is_short(collector) ? SHORT_PAUSE_NS : SLICE_PAUSE_NS);
    } else {
        collector->collected = collector->threshold;
        collector->range_keys = collector->kept_keys;
        collector->walked_ns = env_now_ns(env);
        counter_add(collector->walks, 1);
    }
    arena_deinit(&arena);
}

static void take_slice(void *arg) {
    struct mvcc_collector *collector = arg;
    struct env *env = collector->options.env;
    Cairn__KvCollect message = CAIRN__KV_COLLECT__INIT;
    message.start = rpc_bytes(buf_slice(&collector->start));
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, &message.base);
    struct request request = request_init(env_deadline_ns(env, SLICE_LIMIT_NS));
    request.priority = PRIORITY_LOW;
    collector->state = COLLECTOR_CALLS;
    store_execute(collector->options.mvcc->store, MVCC_COLLECT, buf_slice(&payload), &request,
                  answered, collector);
    buf_deinit(&payload);
}

static uint64_t least(uint64_t a, uint64_t b) { return a < b ? a : b; }

static bool is_small(const struct mvcc_collector *collector) {
    return collector->range_keys <=
           threshold_value(collector->options.env, THRESHOLD_SMALL_RANGE_KEYS, SMALL_RANGE_KEYS);
}

/* A version takes at least some 32 bytes, so this is at most one for every sixteen keys. */
static bool is_worth_a_walk(const struct mvcc_collector *collector, uint64_t written_bytes) {
    return is_small(collector) || written_bytes >= 2 * collector->range_keys;
}

/* The first tick sets one in any case, for what was written before this node had the range. */
static void set_goal(struct mvcc_collector *collector, hlc_timestamp applied) {
    struct gc_goals *goals = &collector->goals;
    uint64_t retention_ns = collector->options.retention_ns;
    uint64_t now_ns = env_now_ns(collector->options.env);
    uint64_t put_bytes = store_churn(collector->options.mvcc->store).put_bytes;
    uint64_t patience_ns = least(retention_ns, PATIENCE_MAX_NS / PATIENCE_FACTOR) * PATIENCE_FACTOR;
    if (applied > goals->newest) {
        if (!is_worth_a_walk(collector, put_bytes - goals->put_bytes) &&
            now_ns - goals->covered_ns < patience_ns)
            return;
        uint64_t period = now_ns / (retention_ns / COMMIT_AGE_PERIODS);
        goals->by_period[period % ARRAY_LEN(goals->by_period)] = goals->newest = applied;
        if (goals->first == 0) goals->first = applied;
        goals->put_bytes = put_bytes;
    }
    goals->covered_ns = now_ns;
}

/* Nothing is known of the garbage before the first goal. Waiting for that goal would not do,
 * because the node may be restarted earlier. So there are a few walks on the way to it. */
static bool is_walk_due(const struct mvcc_collector *collector, hlc_timestamp threshold) {
    if (threshold <= collector->collected) return false;
    if (is_small(collector) || disk_is_short(collector)) return true;
    threshold_note(collector->options.env, THRESHOLD_SMALL_RANGE_KEYS);
    uint64_t rested_ns = env_now_ns(collector->options.env) - collector->walked_ns;
    if (collector->collected < collector->goals.first &&
        rested_ns >= collector->options.retention_ns / 4)
        return true;
    for (size_t i = 0; i < ARRAY_LEN(collector->goals.by_period); i++) {
        hlc_timestamp goal = collector->goals.by_period[i];
        if (goal > collector->collected && goal <= threshold) return true;
    }
    return false;
}

/* A hold that trails by more than the retention reaches no goal before the ring forgets it. So a
 * walk that is due goes as far as the hold allows, once in each retention period. */
static bool is_walk_due_behind_hold(const struct mvcc_collector *collector,
                                    hlc_timestamp threshold) {
    uint64_t rested_ns = env_now_ns(collector->options.env) - collector->walked_ns;
    return is_walk_due(collector, threshold) ||
           (threshold > collector->collected && rested_ns >= collector->options.retention_ns);
}

/* Long intervals end on whole seconds, so that the ticks of thousands of ranges share a few turns
 * of the loop. */
static void start_tick(struct mvcc_collector *collector) {
    struct env *env = collector->options.env;
    uint64_t interval_ns = least(collector->options.retention_ns / COMMIT_AGE_PERIODS, TICK_MAX_NS);
    uint64_t due_ns = env_deadline_ns(env, interval_ns);
    if (interval_ns >= 10 * NS_PER_S) due_ns += NS_PER_S - due_ns % NS_PER_S;
    env_timer_start(env, &collector->tick, due_ns);
}

static void on_tick(void *arg) {
    struct mvcc_collector *collector = arg;
    const struct mvcc_collector_options *options = &collector->options;
    hlc_timestamp applied = store_applied_timestamp(options->mvcc->store);
    commit_ages_note(options->ages, options->env, applied, options->retention_ns);
    set_goal(collector, applied);
    start_tick(collector);
    if (collector->state != COLLECTOR_RESTS || !store_leads(options->mvcc->store, NULL)) return;
    uint64_t age_ns = options->retention_ns;
    if (disk_is_short(collector)) age_ns = least(age_ns, SHORT_RETENTION_NS);
    hlc_timestamp threshold =
        least(applied, commit_ages_older_than(options->ages, options->env, age_ns));
    if (!is_walk_due(collector, threshold)) return;
    if (options->hold_limit && !disk_is_short(collector)) {
        threshold = least(threshold, options->hold_limit(options->hold_limit_arg));
        if (!is_walk_due_behind_hold(collector, threshold)) return;
    }
    collector->threshold = options->mvcc->threshold.allowed = threshold;
    collector->kept_keys = 0;
    buf_clear(&collector->start);
    schedule_slice(collector, 0);
}

struct mvcc_collector *mvcc_collector_new(const struct mvcc_collector_options *options) {
    struct mvcc_collector *collector = MEM_NEW(struct mvcc_collector);
    collector->options = *options;
    if (options->retention_ns == 0) collector->options.retention_ns = DEFAULT_RETENTION_NS;
    collector->keys = metrics_counter(options->metrics, "cairn_mvcc_collected_keys_total",
                                      "Keys of which old versions were deleted.");
    collector->walks = metrics_counter(options->metrics, "cairn_mvcc_collections_total",
                                       "Garbage collection scans of a range.");
    env_timer_init(&collector->tick, on_tick, collector);
    env_timer_init(&collector->slice, take_slice, collector);
    start_tick(collector);
    return collector;
}

void mvcc_collector_free(struct mvcc_collector *collector) {
    if (collector == NULL) return;
    env_timer_stop(&collector->tick);
    env_timer_stop(&collector->slice);
    bool called = collector->state == COLLECTOR_CALLS;
    collector->state = COLLECTOR_FREED; /* the answer frees it */
    if (called) return;
    buf_deinit(&collector->start);
    mem_free(collector);
}
