/* consistency_check.c - see the header. */
#include "consistency_check.h"

#include <inttypes.h>

#include "codec.h"
#include "hint_file.h"
#include "kv_ask.h"
#include "mem.h"
#include "range_verdict.h"
#include "ranges_internal.h"
#include "replica_comparison.h"
#include "retry.h"
#include "rpc_service.h"

#define HINT_FILE "consistency-check"
#define TICK_NS NS_PER_S
#define WARM_UP_NS (600 * NS_PER_S) /* after a start, unless the interval is shorter */
#define BACKOFF_MIN_NS (10 * NS_PER_MS)
#define BACKOFF_MAX_NS (5 * NS_PER_S)
#define CALL_TIMEOUT_NS (5 * NS_PER_S)
enum { RETRIES_MAX = 10, CENSUSES_PER_PASS = 100, HINT_KEY_BYTES_MAX = 1024 };

struct range_ids {
    uint64_t *items;
    size_t count, capacity;
};

struct consistency_check {
    struct placer_options options;
    struct ranges *ranges;
    const char *hint_dir;
    struct comparison comparison;
    uint64_t started_ns, census_ns;
    uint64_t step_wall_ns; /* when the last range was due */
    /* Ranges that were not compared on all voters: in this pass, in the last one, and in the last
     * two. */
    struct range_ids skipping, skipped, overdue;
    struct counter *compared;
};

/* ---- one range ------------------------------------------------------------------------------ */

static enum status take_census(const struct consistency_check *check,
                               struct comparison *comparison) {
    size_t count;
    const struct node_row *rows = node_roster_rows(check->options.roster, &count);
    uint64_t *nodes = placer_storage_nodes(rows, count, &count);
    enum status status = comparison_take_census(comparison, nodes, count);
    mem_free(nodes);
    return status;
}

/* Without a majority nothing is proved: an earlier verdict stays, unless it was agreement. */
static enum replica_verdict next_verdict(const struct comparison *comparison,
                                         const struct census_replica *member) {
    for (size_t i = 0; i < comparison->count; i++) {
        const struct compared_replica *replica = &comparison->replicas[i];
        if (replica->node_id != member->node_id || !has_checksum(replica)) continue;
        if (replica->verdict != VERDICT_DISPUTED ||
            (comparison->differs && member->verdict == VERDICT_AGREES))
            return replica->verdict;
    }
    return member->verdict;
}

static enum status record_verdicts(const struct consistency_check *check,
                                   const struct comparison *comparison, struct error *error) {
    const struct census_range *range = comparison->range;
    uint32_t verdicts[RAFT_MAX_VOTERS];
    bool has_changed = false;
    for (size_t i = 0; i < range->replica_count; i++) {
        verdicts[i] = next_verdict(comparison, &range->replicas[i]);
        has_changed = has_changed || verdicts[i] != range->replicas[i].verdict;
    }
    if (!has_changed) return STATUS_OK;
    Cairn__RangeVerdicts message = CAIRN__RANGE_VERDICTS__INIT;
    message.key = rpc_bytes(range->start);
    message.epoch = range->epoch;
    message.verdicts = verdicts;
    message.n_verdicts = range->replica_count;
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, &message.base);
    enum status status =
        kv_ask(check->options.local->kv, RANGE_SET_VERDICTS, range->start, buf_slice(&payload),
               kv_node_request(check->options.env, CALL_TIMEOUT_NS), NULL, error);
    buf_deinit(&payload);
    return status;
}

static void log_difference(const struct consistency_check *check,
                           const struct comparison *comparison) {
    for (size_t i = 0; i < comparison->count; i++) {
        const struct compared_replica *replica = &comparison->replicas[i];
        if (!has_checksum(replica) || replica->verdict == VERDICT_AGREES) continue;
        bool has_majority = replica->verdict == VERDICT_OUTVOTED;
        log_error(env_log(check->options.env), "check",
                  "replicas differ%s range=%" PRIu64 " index=%" PRIu64 " %s=%" PRIu64,
                  has_majority ? "" : ", and no majority agrees", comparison->range->id,
                  comparison->request.index, has_majority ? "minority" : "disputed",
                  replica->node_id);
    }
}

static enum status try_range(const struct consistency_check *check, struct comparison *comparison,
                             uint32_t retries, struct error *error) {
    TRY(comparison_try(comparison, retries, error));
    if (comparison->differs) log_difference(check, comparison);
    return record_verdicts(check, comparison, error);
}

/* Compares the voters that answer, and records their verdicts. Needs a census. */
static enum status judge_range(const struct consistency_check *check, struct comparison *comparison,
                               struct error *error) {
    struct env *env = check->options.env;
    enum status status = try_range(check, comparison, 0, error);
    for (uint32_t retries = 1;
         status != STATUS_OK && status != STATUS_UNSUPPORTED && retries <= RETRIES_MAX; retries++) {
        if (!task_sleep(env, backoff_ceiling_ns(BACKOFF_MIN_NS, BACKOFF_MAX_NS, retries)) ||
            take_census(check, comparison) != STATUS_OK)
            return error_set(error, STATUS_CANCELLED, "the node is stopping");
        status = try_range(check, comparison, retries, error);
    }
    return status;
}

/* Returns why a voter has no checksum, if one has none. */
static enum status require_all_voters(const struct comparison *comparison, struct error *error) {
    for (size_t i = 0; i < comparison->count; i++) {
        if (has_checksum(&comparison->replicas[i])) continue;
        *error = comparison->replicas[i].error;
        return error_prefix(error, "node %" PRIu64, comparison->replicas[i].node_id);
    }
    return STATUS_OK;
}

static void add_id(struct range_ids *ids, uint64_t id) {
    MEM_GROW(ids->items, ids->count, ids->capacity);
    ids->items[ids->count++] = id;
}

/* False: the task is cancelled. */
static bool check_range(struct consistency_check *check, uint64_t interval_ns) {
    struct env *env = check->options.env;
    struct comparison *comparison = &check->comparison;
    bool is_stale = env_now_ns(env) - check->census_ns > interval_ns / CENSUSES_PER_PASS;
    if (is_stale || !comparison->census) {
        if (take_census(check, comparison) != STATUS_OK) return false;
        check->census_ns = env_now_ns(env);
    }
    struct error error;
    enum status status = judge_range(check, comparison, &error);
    if (co_cancelled(co_self())) return false;
    if (status == STATUS_OK) status = require_all_voters(comparison, &error);
    counter_add(check->compared, status == STATUS_OK);
    if (status == STATUS_OK || !comparison->range) return true;
    add_id(&check->skipping, comparison->range->id);
    log_info(env_log(env), "check", "skipped range=%" PRIu64 " reason=\"%s\"",
             comparison->range->id, error.message);
    return true;
}

/* ---- passes --------------------------------------------------------------------------------- */

static void end_pass(struct consistency_check *check) {
    struct range_ids before = check->skipped;
    check->overdue.count = 0;
    for (size_t i = 0; i < check->skipping.count; i++)
        for (size_t k = 0; k < before.count; k++)
            if (before.items[k] == check->skipping.items[i])
                add_id(&check->overdue, before.items[k]);
    check->skipped = check->skipping;
    check->skipping = (struct range_ids){.items = before.items, .capacity = before.capacity};
    if (check->overdue.count > 0)
        log_warn(env_log(check->options.env), "check",
                 "ranges were skipped in two passes count=%zu example=%" PRIu64,
                 check->overdue.count, check->overdue.items[0]);
}

static bool is_enabled(const struct consistency_check *check) {
    return node_roster_settings(check->options.roster)->check_interval_ms != INTERVAL_OFF &&
           feature_enabled(log_store_features(check->ranges->options.log), FEATURE_LEVEL_9);
}

/* The duration of a pass; 0: this node is not to compare anything now. */
static uint64_t current_interval_ns(const struct consistency_check *check) {
    const struct local_range *first = ranges_find(check->ranges, RANGE_ID_FIRST);
    uint32_t interval_ms = node_roster_settings(check->options.roster)->check_interval_ms;
    bool is_in_charge =
        first && store_leads(first->store, NULL) && node_roster_is_current(check->options.roster);
    return is_in_charge && is_enabled(check) ? interval_ms * NS_PER_MS : 0;
}

/* If the next range is due, moves the schedule on. Time that was lost is not made up for. */
static bool take_turn(struct consistency_check *check, uint64_t interval_ns) {
    const struct census *census = check->comparison.census;
    size_t count =
        census && census->range_count > 0 ? census->range_count : ranges_count(check->ranges);
    uint64_t uptime_ns = env_now_ns(check->options.env) - check->started_ns;
    uint64_t wall_ns = env_wall_ns(check->options.env);
    uint64_t due_ns = check->step_wall_ns + interval_ns / count;
    if (uptime_ns < WARM_UP_NS && uptime_ns < interval_ns) return false;
    if (wall_ns >= check->step_wall_ns && wall_ns < due_ns) return false;
    bool is_on_time = wall_ns >= due_ns && wall_ns - due_ns < 2 * TICK_NS;
    check->step_wall_ns = is_on_time ? due_ns : wall_ns;
    return true;
}

/* The format: step_wall_ns (u64le), then the key or a prefix of it (put_bytes). */
static void save_position(const struct consistency_check *check) {
    struct slice key = buf_slice(&check->comparison.key);
    struct buf bytes = BUF_INIT;
    if (key.len > HINT_KEY_BYTES_MAX) key.len = HINT_KEY_BYTES_MAX;
    put_u64le(&bytes, check->step_wall_ns);
    put_bytes(&bytes, key);
    hint_file_save(check->options.env, check->hint_dir, HINT_FILE, buf_slice(&bytes));
    buf_deinit(&bytes);
}

static void load_position(struct consistency_check *check) {
    struct buf bytes = BUF_INIT;
    hint_file_load(check->options.env, check->hint_dir, HINT_FILE, &bytes);
    struct reader reader = reader_of(buf_slice(&bytes));
    check->step_wall_ns = get_u64le(&reader);
    buf_append_slice(&check->comparison.key, get_bytes(&reader));
    buf_deinit(&bytes);
}

static void run(void *arg) {
    struct consistency_check *check = arg;
    struct env *env = check->options.env;
    for (bool runs = true; runs;) {
        uint64_t interval_ns = current_interval_ns(check);
        if (interval_ns == 0) check->overdue.count = 0;
        if (interval_ns == 0 || !take_turn(check, interval_ns)) {
            runs = task_sleep_until(env, env_next_period_ns(env, TICK_NS));
        } else if ((runs = check_range(check, interval_ns))) {
            if (!comparison_advance(&check->comparison)) end_pass(check);
            save_position(check);
        }
    }
    comparison_deinit(&check->comparison);
}

/* ---- the node's side ------------------------------------------------------------------------ */

static enum status serve_check_range(void *arg, struct rpc_job *job, struct error *error) {
    const struct consistency_check *check = arg;
    const Cairn__CheckRangeRequest *request = job->message;
    if (!node_roster_is_current(check->options.roster))
        return error_set(error, STATUS_UNAVAILABLE, "the node's cluster settings may be outdated");
    if (!is_enabled(check))
        return error_set(error, STATUS_UNSUPPORTED,
                         "check_interval is off, or the feature level is below 9");
    struct comparison comparison = {.nodes = check->comparison.nodes,
                                    .local = check->comparison.local};
    buf_append_slice(&comparison.key, rpc_slice(request->key));
    enum status status = take_census(check, &comparison) == STATUS_OK
                             ? judge_range(check, &comparison, error)
                             : error_set(error, STATUS_CANCELLED, "the node is stopping");
    comparison_deinit(&comparison);
    return status;
}

static void deinit(void *arg) {
    struct consistency_check *check = arg;
    mem_free(check->skipping.items);
    mem_free(check->skipped.items);
    mem_free(check->overdue.items);
}

struct consistency_check *consistency_check_start(const struct placer_options *options,
                                                  struct checksum_service *checksums,
                                                  struct rpc_server *server, const char *hint_dir) {
    static const struct rpc_procedure table[] = {
        {METHOD_CHECK_RANGE, "check range", serve_check_range,
         .takes = &cairn__check_range_request__descriptor, .suspends = true}};
    struct tasks *tasks = options->local->ranges->options.tasks;
    struct consistency_check *check = TASKS_NEW(tasks, struct consistency_check, deinit);
    *check = (struct consistency_check){
        .options = *options,
        .ranges = options->local->ranges,
        .hint_dir = hint_dir,
        .comparison = {.nodes = placer_census_options(options), .local = checksums},
        .started_ns = env_now_ns(options->env),
        .compared = metrics_counter(options->metrics, "cairn_check_ranges_total",
                                    "Ranges whose voters were all compared in the background.")};
    load_position(check);
    task_start(tasks, run, check, NULL);
    rpc_serve(server, tasks, &(struct rpc_service){table, ARRAY_LEN(table), .arg = check});
    return check;
}

void consistency_check_report(const struct consistency_check *check, NodeStatus *status,
                              struct arena *arena) {
    for (size_t i = 0; i < ranges_count(check->ranges); i++) {
        const struct local_range *range = ranges_at(check->ranges, i);
        enum replica_verdict verdict = range_verdict_on(range->descriptor, check->options.node_id);
        if (verdict == VERDICT_OUTVOTED) {
            ARENA_GROW(arena, status->outvoted_ranges, status->n_outvoted_ranges);
            status->outvoted_ranges[status->n_outvoted_ranges++] = range->id;
        } else if (verdict == VERDICT_DISPUTED) {
            ARENA_GROW(arena, status->disputed_ranges, status->n_disputed_ranges);
            status->disputed_ranges[status->n_disputed_ranges++] = range->id;
        }
    }
    status->n_unchecked_ranges = check->overdue.count;
    if (check->overdue.count > 0)
        status->unchecked_ranges =
            arena_dup(arena, check->overdue.items, check->overdue.count * sizeof(uint64_t));
}
