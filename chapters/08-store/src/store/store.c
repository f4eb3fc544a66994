/* store.c - a store's making, its registry of commands, and what one may ask about it.
 *
 * A command's life begins in store_execute.c; what Raft delivers is in store_apply.c. */
#include "store.h"

#include <assert.h>

#include "codec.h"
#include "lock_retire.h"
#include "lock_span.h"
#include "mem.h"
#include "store_internal.h"
#include "store_traffic.h"
#include "threshold.h"

enum { DEFAULT_MAX_REQUESTS = 16 * 1024, DEFAULT_MAX_LOCKS = 100 * 1000 };
enum { SWEPT_LOCKS_PER_UPKEEP = 8192 };
#define DEFAULT_LOCK_TIMEOUT_NS (5 * NS_PER_S)
#define PEAK_HALF_LIFE_NS (120 * NS_PER_S)

static void start_upkeep(struct store *store) {
    store->commands_taken = 0;
    store->upkeep_ns = env_now_ns(store->env);
    env_timer_start(store->env, &store->upkeep,
                    store->upkeep_ns + store->options.lock_timeout_ns / 5 + 1);
}

void store_note_command(struct store *store) {
    if (!env_timer_started(&store->upkeep)) start_upkeep(store);
    store->commands_taken++;
    counter_add(store->commands_total, 1);
}

void store_add_load(struct store *store, uint64_t commands) { store->commands_taken += commands; }

/* Worked out when it is asked for, because an idle store has no timer. */
static uint64_t faded_peak(const struct store *store) {
    uint64_t halvings = (env_now_ns(store->env) - store->peak_ns) / PEAK_HALF_LIFE_NS;
    return halvings < 64 ? store->peak_per_s >> halvings : 0;
}

static void measure_load(struct store *store, uint64_t now_ns) {
    uint64_t elapsed_ns = now_ns - store->upkeep_ns;
    store->commands_per_s = (store->commands_taken * NS_PER_S + elapsed_ns - 1) / elapsed_ns;
    if (store->commands_per_s < faded_peak(store)) return;
    store->peak_per_s = store->commands_per_s;
    store->peak_ns = now_ns;
}

/* Drops what nobody asks for any more. An idle store keeps neither a timer nor spare memory: a node
 * has thousands of them. */
static void keep_up(void *arg) {
    struct store *store = arg;
    store_drop_iterator(store);
    uint64_t now_ns = env_now_ns(store->env);
    /* After a stall of this node, the holders' heartbeats have not been read yet. */
    bool has_stalled = now_ns - store->upkeep_ns > store->options.lock_timeout_ns / 2;
    size_t expired = has_stalled ? 0 : lock_table_expire(store->locks, now_ns);
    if (expired > 0) {
        log_warn(env_log(store->env), "store",
                 "released the locks of unresponsive transactions count=%zu", expired);
    }
    bool has_retired_locks = lock_table_sweep(store->locks, SWEPT_LOCKS_PER_UPKEEP);
    measure_load(store, now_ns);
    if (store->owner) store->owner->on_load(store->owner_arg, store->leads, store->commands_per_s);
    if (store->commands_taken > 0 || store->request_count > 0 || store_has_lock_holders(store) ||
        has_retired_locks) {
        start_upkeep(store);
    } else {
        operations_free_pool(store);
        buf_deinit(&store->entry);
    }
}

struct counter *store_applied_entries(struct metrics *metrics) {
    return metrics_counter(metrics, "cairn_store_entries_applied_total",
                           "Entries applied by ranges.");
}

static void register_metrics(struct store *store, struct metrics *metrics) {
    store->commands_total =
        metrics_counter(metrics, "cairn_store_commands_total", "Commands received by ranges.");
    store->proposals_total =
        metrics_counter(metrics, "cairn_store_proposals_total", "Commands that were proposed.");
    store->applied_total = store_applied_entries(metrics);
    store->rejected_total = metrics_counter(metrics, "cairn_store_entries_rejected_total",
                                            "Entries skipped because of a stale term.");
    store->latch_waits_total = metrics_counter(metrics, "cairn_store_latch_waits_total",
                                               "Commands that had to wait for latches.");
    store->read_waits_total = metrics_counter(metrics, "cairn_store_read_waits_total",
                                              "Reads that had to wait for a write.");
    store->lock_waits_total = metrics_counter(metrics, "cairn_store_lock_waits_total",
                                              "Waits in the queue of a row lock.");
    store->deadlocks_total = metrics_counter(metrics, "cairn_store_deadlocks_total",
                                             "Lock requests refused as deadlocks.");
    store->lane_total = metrics_counter(metrics, "cairn_store_lane_evaluations_total",
                                        "Commands evaluated on a worker thread.");
    store->early_total = metrics_counter(metrics, "cairn_store_early_applies_total",
                                         "Decisions that took effect before they were in the log.");
    store->closed_timestamp.follower_reads = metrics_counter(
        metrics, "cairn_store_follower_reads_total", "Reads that this node served as a follower.");
    store->command_ns = metrics_duration(metrics, "cairn_store_command_seconds",
                                         "Duration of a command on a range.");
}

struct store *store_new(const struct store_options *options) {
    struct store *store = MEM_NEW(struct store);
    store->options = *options;
    struct store_options *o = &store->options;
    if (o->lock_timeout_ns == 0) o->lock_timeout_ns = DEFAULT_LOCK_TIMEOUT_NS;
    if (o->max_requests == 0) o->max_requests = DEFAULT_MAX_REQUESTS;
    if (o->max_locks == 0)
        o->max_locks = threshold_value(o->env, THRESHOLD_ROW_LOCKS, DEFAULT_MAX_LOCKS);
    if (o->range == 0) o->range = 1;
    store->env = o->env;
    store->engine = o->engine;
    latches_init(&store->latches);
    store->locks = lock_table_new(o->lock_timeout_ns, o->max_locks);
    env_timer_init(&store->upkeep, keep_up, store);
    store->ready_end = &store->ready_first;
    store->effects_end = &store->effects;
    store->ready_task = (struct env_task){.callback = operations_run_ready, .arg = store};
    arena_init(&store->apply_arena, 0);
    register_metrics(store, o->metrics);
    return store;
}

void store_close(struct store *store) {
    if (store == NULL) return;
    store->closed = true;
    store_notify_extension(store);
}

void store_free(struct store *store) {
    if (store == NULL) return;
    store->closed = true;
    store->leads = false;
    store_notify_extension(store);
    operations_answer_all(store);
    if (store->extension != NULL) store->extension->free(store->extension);
    held_latches_release_all(store);
    operations_free_pool(store);
    store_drop_effects(store);
    env_timer_stop(&store->upkeep);
    env_timer_stop(&store->takeover);
    env_timer_stop(&store->quiescence.poll);
    env_unpost(store->env, &store->ready_task);
    store_drop_iterator(store);
    lock_table_free(store->locks);
    arena_deinit(&store->apply_arena);
    store_marks_discard(&store->marks);
    buf_deinit(&store->entry);
    mem_free(store);
}

enum status store_attach(struct store *store, struct replicator *replicator, struct error *error) {
    store->replicator = replicator;
    TRY(store_load_closed(store, error));
    return store_load_bound(store, error);
}

/* ---- the owner ------------------------------------------------------------------------------ */

void store_set_owner(struct store *store, const struct store_owner *owner, void *arg) {
    store->owner = owner;
    store->owner_arg = arg;
}

void store_set_span(struct store *store, struct slice start, struct slice end) {
    store->options.start = start;
    store->options.end = end;
    store->spans++;
    store_note_upheaval(store);
    operations_leave(store);
    store_notify_extension(store);
}

void store_set_frozen(struct store *store, bool frozen) { store->frozen = frozen; }

void store_pass_locks(struct store *store, struct store *heir) {
    bool inherits = heir != NULL && heir->leads && lock_table_is_empty(heir->locks);
    lock_table_move(store->locks, store->options.end, inherits ? heir->locks : NULL);
    if (inherits && !env_timer_started(&heir->upkeep)) start_upkeep(heir);
}

void store_set_observer(struct store *store, store_observer observe, void *arg) {
    store->observe = observe;
    store->observe_arg = arg;
}

void store_set_watcher(struct store *store, store_watcher watch, void *arg) {
    store->watch = watch;
    store->watch_arg = arg;
}

void store_extend(struct store *store, struct store_extension *extension) {
    assert(store->extension == NULL);
    store->extension = extension;
}

void store_notify_extension(struct store *store) {
    if (store->extension != NULL)
        store->extension->on_change(store->extension, store->leads && !store->closed);
}

const struct span *store_reserved_span(const struct store *store, struct slice key) {
    if (store->extension == NULL || !span_contains(&store->extension->reserved, key)) return NULL;
    return &store->extension->reserved;
}

/* ---- the registry --------------------------------------------------------------------------- */

static const struct command **find_command(struct store *store, uint32_t id) {
    size_t at = id % COMMAND_BUCKETS;
    while (store->commands[at] != NULL && store->commands[at]->id != id)
        at = (at + 1) % COMMAND_BUCKETS;
    return &store->commands[at];
}

void store_register(struct store *store, const struct command *command) {
    assert(store->command_count < COMMAND_BUCKETS - 1);
    const struct command **at = find_command(store, command->id);
    assert(*at == NULL);
    *at = command;
    store->command_count++;
}

void store_on_lead(struct store *store, enum status (*restore)(void *arg, struct error *error),
                   void *arg) {
    store->restore = restore;
    store->restore_arg = arg;
}

const struct command *store_command(struct store *store, uint32_t id) {
    return *find_command(store, id);
}

/* ---- looking -------------------------------------------------------------------------------- */

bool store_leads(struct store *store, uint64_t *leader) {
    if (leader != NULL) {
        *leader = 0;
        if (store->replicator != NULL)
            (void)store->replicator->ops->leads(store->replicator, leader);
    }
    return store->leads;
}

uint64_t store_range(const struct store *store) { return store->options.range; }
struct span store_span(const struct store *store) {
    return span_range(STORE_SPACE_DATA, store->options.start, store->options.end);
}
struct engine *store_engine(const struct store *store) {
    return store->engine;
}
struct ticket_clock *store_tickets(const struct store *store) {
    return store->options.tickets;
}

struct slice store_local_key(uint64_t range, char kind, uint8_t out[STORE_LOCAL_KEY_BYTES]) {
    out[0] = STORE_SPACE_LOCAL;
    store_u64be(out + 1, range);
    out[9] = (uint8_t)kind;
    return slice_of(out, STORE_LOCAL_KEY_BYTES);
}

hlc_timestamp store_applied_timestamp(const struct store *store) {
    return store->applied_timestamp;
}

uint64_t store_slack_ns(const struct store *store) {
    struct replicator *replicator = store->replicator;
    return replicator->ops->slack_ns ? replicator->ops->slack_ns(replicator) : 0;
}

bool store_is_applying(const struct store *store) { return store->applying; }

struct store_churn store_churn(const struct store *store) {
    return store->churn;
}

struct store_status store_status(const struct store *store) {
    return (struct store_status){
        .leads = store->leads,
        .term = store->term,
        .span_changes = store->spans,
        .applied_timestamp = store->applied_timestamp,
        .requests = store->request_count,
        .request_bytes = store->request_bytes,
        .commands_per_s = store->commands_per_s,
        .peak_per_s = faded_peak(store),
        .latches = store->latches.count,
        .locks = lock_table_locks(store->locks),
        .oldest_lock_ns = lock_table_oldest_ns(store->locks, env_now_ns(store->env)),
        .undecided = store->held_count,
        .lock_waiters = lock_table_waiters(store->locks),
        .keeps_iterator = store->kept.it != NULL,
    };
}

void store_check_invariants(const struct store *store) {
    latches_check_invariants(&store->latches);
    lock_table_check_invariants(store->locks);
    operations_check_invariants(store);
}
