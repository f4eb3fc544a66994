/* mvcc_collector.c - when old versions are collected, and up to where.
 *
 * A snapshot is taken at the last commit, which on a quiet night may be hours old. So how far the
 * threshold may rise is not asked of the clock: every tick notes the last commit, and what was the
 * last one thirty ticks ago is older than any snapshot of the retention. Followers take notes, too,
 * because they may lead soon. */
#include "mem.h"
#include "mvcc_commands.h"
#include "rpc.h"

#define SLICE_PAUSE_NS (20 * NS_PER_MS) /* between slices: nine tenths of the loop are for others */
#define SHORT_PAUSE_NS (2 * NS_PER_MS)
#define SLICE_SPACING_NS (10 * NS_PER_MS) /* between any two slices on a node */
#define SLICE_LIMIT_NS (10 * NS_PER_S)

enum { RETENTION_TICKS = 30 };

enum collector_state { COLLECTOR_RESTS, COLLECTOR_PAUSES, COLLECTOR_CALLS, COLLECTOR_FREED };

struct mvcc_collector {
    struct mvcc_collector_options options;
    struct env_timer tick, slice;
    /* The last commit applied here at the last ticks, newest first; 0: before the start. */
    hlc_timestamp last_commits[RETENTION_TICKS + 1];
    enum collector_state state;
    hlc_timestamp collected; /* up to here everything was, by walks of this node */
    hlc_timestamp goal;      /* of this walk */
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
    if (reply != NULL && reply->more) {
        buf_append_slice(&collector->start, rpc_slice(reply->resume_key));
        schedule_slice(collector, disk_is_short(collector) ? SHORT_PAUSE_NS : SLICE_PAUSE_NS);
    } else {
        collector->collected = collector->goal;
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

/* How many ticks ago the last commit must have been that the threshold may reach. */
static uint64_t ticks_to_keep(const struct mvcc_collector *collector) {
    uint64_t retention_ns = collector->options.retention_ns;
    if (retention_ns <= SHORT_RETENTION_NS || !disk_is_short(collector)) return RETENTION_TICKS;
    return SHORT_RETENTION_NS * RETENTION_TICKS / retention_ns + 1;
}

/* Long intervals end on whole seconds, so that the ticks of thousands of ranges share a few turns
 * of the loop. */
static void start_tick(struct mvcc_collector *collector) {
    struct env *env = collector->options.env;
    uint64_t interval_ns = collector->options.retention_ns / RETENTION_TICKS;
    uint64_t due_ns = env_deadline_ns(env, interval_ns);
    if (interval_ns >= 10 * NS_PER_S) due_ns += NS_PER_S - due_ns % NS_PER_S;
    env_timer_start(env, &collector->tick, due_ns);
}

static void on_tick(void *arg) {
    struct mvcc_collector *collector = arg;
    const struct mvcc_collector_options *options = &collector->options;
    hlc_timestamp *commits = collector->last_commits;
    memmove(commits + 1, commits, sizeof collector->last_commits - sizeof commits[0]);
    commits[0] = store_applied_timestamp(options->mvcc->store);
    start_tick(collector);
    if (collector->state != COLLECTOR_RESTS || !store_leads(options->mvcc->store, NULL)) return;
    hlc_timestamp goal = commits[ticks_to_keep(collector)];
    if (goal <= collector->collected) return; /* nothing was written since the last walk */
    if (options->hold_limit != NULL && !disk_is_short(collector)) {
        hlc_timestamp limit = options->hold_limit(options->hold_limit_arg);
        if (limit <= collector->collected) return;
        if (limit < goal) goal = limit;
    }
    collector->goal = options->mvcc->threshold.allowed = goal;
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
