/* replica_lag.c - see the header. replica_hand_over.c acts on the result.
 *
 * Age is measured in checks and not by the clock: a process that was paused has not seen a slow
 * engine. */
#include "replica_internal.h"
#include "threshold.h"

/* An ordinary bulk load stalls the engine for a second or two. */
enum { CHECKS_LAGGING = 5, CHECKS_RECOVERY = 10 };
/* Each entry keeps a few dozen bytes in memory, even without its payload. */
enum { BACKLOG_ENTRIES_MAX = 1000 * 1000, BACKLOG_KEPT_LOGS_MAX = 4 };
enum { CACHED_BYTES_MAX = 64 * 1024 * 1024 };
#define APPLY_SLICE_NS (10 * NS_PER_MS)

/* What waits for the WAL, a snapshot or a comparison of replicas is not the engine's backlog. */
static uint64_t backlog_of(const struct replica *replica) {
    if (replica->installing || replica->apply_limit != 0) return 0;
    uint64_t persisted = raft_status(replica->raft).persisted;
    uint64_t last = replica->commit < persisted ? replica->commit : persisted;
    return last > replica->applied ? last - replica->applied : 0;
}

/* Marks the end of every group's backlog, and counts checks until all marks are applied. */
static uint64_t follow_backlog(struct replica_set *set) {
    uint64_t entries = 0;
    bool is_mark_left = false;
    for (const struct replica *replica = set->replicas; replica != NULL; replica = replica->next) {
        entries += backlog_of(replica);
        is_mark_left |= backlog_of(replica) > 0 && replica->applied < replica->lag_mark;
    }
    set->lag.checks = is_mark_left ? set->lag.checks + 1 : 0;
    for (struct replica *replica = set->replicas; replica && !is_mark_left; replica = replica->next)
        replica->lag_mark = replica->applied + backlog_of(replica);
    return entries;
}

/* A compressed backlog takes as long to apply as it would in its original size. */
static bool is_log_long(const struct replica_set *set) {
    uint64_t size_bytes = log_store_size_bytes(set->options.log);
    for (const struct replica *replica = set->replicas; replica != NULL; replica = replica->next)
        if (backlog_of(replica) > 0) size_bytes += replica->unapplied_saved_bytes;
    return size_bytes / BACKLOG_KEPT_LOGS_MAX > set->options.keep_log_bytes;
}

void replica_lag_check(struct replica_set *set) {
    struct apply_lag *lag = &set->lag;
    bool has_backlog = (set->batch_pending || set->due != NULL) && !set->engine_full;
    uint64_t entries = has_backlog ? follow_backlog(set) : 0;
    if (!has_backlog) lag->checks = 0;
    if (lag->checks >= CHECKS_LAGGING || (lag->checks > 0 && replica_set_lags(set)))
        lag->checks_to_go = CHECKS_RECOVERY;
    else if (lag->checks_to_go > 0)
        lag->checks_to_go--;
    lag->refuses =
        entries > BACKLOG_ENTRIES_MAX || (entries > 0 && replica_set_lags(set) && is_log_long(set));
}

bool replica_set_lags(const struct replica_set *set) { return set->lag.checks_to_go > 0; }

bool replica_set_may_lag(const struct replica_set *set) { return set->lag.checks > 0; }

/* Reads depend on the timestamp oracle's entries, and on those that a new leader has inherited. */
bool replica_lag_refuses(const struct replica *replica, const struct raft_message *message) {
    if (!replica->set->lag.refuses || replica->wakes_first || backlog_of(replica) == 0)
        return false;
    for (size_t i = 0; i < message->entry_count; i++)
        if (message->entries[i].size_bytes > 0 && message->entries[i].term == message->term)
            return true;
    return false;
}

bool replica_lag_may_apply(struct replica_set *set) {
    struct apply_lag *lag = &set->lag;
    if (set->due == NULL) return false;
    uint64_t now_ns = env_now_ns(set->env);
    if (lag->slice_end_ns == 0) lag->slice_end_ns = now_ns + APPLY_SLICE_NS;
    if (now_ns >= lag->slice_end_ns) env_timer_start(set->env, &lag->next_slice, now_ns);
    return now_ns < lag->slice_end_ns;
}

static void begin_slice(void *arg) {
    struct replica_set *set = arg;
    set->lag.slice_end_ns = 0;
}

static void after_apply(void *arg) {
    struct replica_set *set = arg;
    if (set->due == NULL || set->batch_pending) begin_slice(set);
    uint64_t limit_bytes = threshold_value(set->env, THRESHOLD_LOG_CACHE_BYTES, CACHED_BYTES_MAX);
    if (set->cached_bytes <= limit_bytes) return;
    threshold_note(set->env, THRESHOLD_LOG_CACHE_BYTES);
    for (struct replica *replica = set->replicas; replica != NULL; replica = replica->next)
        payload_cache_trim(&replica->cache, raft_status(replica->raft).persisted, limit_bytes / 2);
}

void replica_lag_init(struct replica_set *set) {
    env_timer_init(&set->lag.next_slice, begin_slice, set);
    set->lag.hook =
        (struct env_turn_hook){.callback = after_apply, .arg = set, .order = TURN_APPLY};
    env_turn_hook_add(set->env, &set->lag.hook);
}

void replica_lag_deinit(struct replica_set *set) {
    env_turn_hook_remove(set->env, &set->lag.hook);
    env_timer_stop(&set->lag.next_slice);
}
