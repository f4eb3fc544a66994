/* load_splitter.c - see the header. */
#include "load_splitter.h"

#include <inttypes.h>

#include "latch.h"
#include "load_finder.h"
#include "range_cut.h"
#include "ranges_internal.h"

#define LOOK_INTERVAL_NS NS_PER_S
#define WATCH_NS (10 * NS_PER_S)
#define SPLIT_LIMIT_NS (2 * NS_PER_S)
#define COMPLAINT_PAUSE_NS (300 * NS_PER_S)
enum { SAMPLES_PER_S = 300 };

enum load_splitter_state {
    LOAD_SPLITTER_WAITS,   /* to WATCHES by begin_watch */
    LOAD_SPLITTER_WATCHES, /* to WAITS by end_watch, or to CUTS by judge */
    LOAD_SPLITTER_CUTS     /* to WAITS by on_cut */
};

struct load_splitter {
    struct placer_options options;
    enum load_splitter_state state;
    struct prng prng;
    size_t next; /* the index at which the next search for a busy range begins */

    uint64_t range, epoch; /* that is watched or cut; it may leave the node meanwhile */
    uint64_t judge_ns;
    uint64_t stride; /* one command in so many is counted */
    struct load_finder finder;
    struct range_cut cut;

    uint64_t next_complaint_ns;
    struct counter *splits;
};

/* ---- whether a cut could help --------------------------------------------------------------- */

/* As gossip has it, some seconds late. */
static uint64_t load_of_node(const struct placer_options *options, uint64_t node_id) {
    const struct node_entry *entry = node_directory_find(options->directory, node_id);
    return entry ? entry->record.load.commands_per_s : 0;
}

/* Of the nodes that are alive and active. */
struct node_loads {
    size_t count;
    uint64_t least, total;
};

static struct node_loads loads_of_nodes(const struct placer_options *options) {
    struct node_loads loads = {.least = UINT64_MAX};
    size_t count;
    const struct node_row *rows = node_roster_rows(options->roster, &count);
    for (size_t i = 0; i < count; i++) {
        struct allocator_node node = placer_see_node(options, &rows[i]);
        if (!node.alive || node.standing != NODE_ACTIVE) continue;
        uint64_t load = load_of_node(options, node.id);
        loads.count++;
        loads.total += load;
        if (load < loads.least) loads.least = load;
    }
    return loads;
}

/* Invariant 1: how much more this node has to do than the idlest that could help; 0: none can, or
 * this node is less than a third above the mean, which the allocator tolerates. */
static uint64_t load_to_share(const struct placer_options *options) {
    uint64_t own = load_of_node(options, options->node_id);
    struct node_loads loads = loads_of_nodes(options);
    bool spread = loads.count > COLOCATED_NODES_MAX || placer_sees_saturation(options);
    return spread && 3 * own * loads.count > 4 * loads.total ? own - loads.least : 0;
}

static bool is_worth_cutting(const struct load_splitter *splitter, const struct local_range *range,
                             uint64_t to_share) {
    if (range->id == RANGE_ID_FIRST || !store_leads(range->store, NULL)) return false;
    uint64_t load = store_status(range->store).commands_per_s;
    return load >= splitter->options.range_load_per_s && load / 2 < to_share;
}

/* ---- watching ------------------------------------------------------------------------------- */

/* Chosen by chance: every n-th command could be the same step of every transaction. */
static void on_command(void *arg, const struct latch *latches, size_t count) {
    struct load_splitter *splitter = arg;
    const struct span *first = NULL, *last = NULL;
    if (prng_below(&splitter->prng, splitter->stride) > 0) return;
    for (size_t i = 0; i < count; i++) {
        const struct span *span = &latches[i].span;
        if (span->space != STORE_SPACE_DATA) continue;
        if (!first || span_compare_start(span, first) < 0) first = span;
        if (!last || span_compare_end(span, last) > 0) last = span;
    }
    if (first) load_finder_count(&splitter->finder, first, last);
}

static void begin_watch(struct load_splitter *splitter, const struct local_range *range) {
    splitter->state = LOAD_SPLITTER_WATCHES;
    splitter->range = range->id;
    splitter->epoch = range->descriptor->epoch;
    splitter->judge_ns = env_deadline_ns(splitter->options.env, WATCH_NS);
    splitter->stride = 1 + store_status(range->store).commands_per_s / SAMPLES_PER_S;
    load_finder_clear(&splitter->finder);
    store_set_observer(range->store, on_command, splitter);
}

/* NULL: it has gone. */
static const struct local_range *watched_range(const struct load_splitter *splitter) {
    return ranges_find(splitter->options.local->ranges, splitter->range);
}

static void end_watch(struct load_splitter *splitter) {
    const struct local_range *range = watched_range(splitter);
    if (range) store_set_observer(range->store, NULL, NULL);
    splitter->state = LOAD_SPLITTER_WAITS;
}

/* In turn, so that a range that cannot be cut does not keep the others waiting. */
static void watch_next_busy_range(struct load_splitter *splitter) {
    const struct ranges *ranges = splitter->options.local->ranges;
    uint64_t to_share = load_to_share(&splitter->options);
    if (to_share <= splitter->options.range_load_per_s / 2) return; /* invariant 3 */
    for (size_t i = 0, count = ranges_count(ranges); i < count; i++) {
        const struct local_range *range = ranges_at(ranges, splitter->next++ % count);
        if (!is_worth_cutting(splitter, range, to_share)) continue;
        begin_watch(splitter, range);
        return;
    }
}

/* ---- cutting -------------------------------------------------------------------------------- */

static void complain(struct load_splitter *splitter, const char *reason) {
    struct env *env = splitter->options.env;
    if (env_now_ns(env) < splitter->next_complaint_ns) return;
    splitter->next_complaint_ns = env_deadline_ns(env, COMPLAINT_PAUSE_NS);
    log_info(env_log(env), "ranges", "a busy range was not split range=%" PRIu64 " reason=\"%s\"",
             splitter->range, reason);
}

static void on_cut(struct range_cut *cut, enum status status, struct slice description,
                   const struct error *error) {
    struct load_splitter *splitter = cut->arg;
    (void)description;
    splitter->state = LOAD_SPLITTER_WAITS;
    if (status == STATUS_OK)
        counter_add(splitter->splits, 1);
    else
        complain(splitter, error->message);
}

/* The candidates are a sample of the commands, so their median lies among the hot keys. */
static void report_hot_key(const struct load_splitter *splitter) {
    const struct placer_options *options = &splitter->options;
    const struct load_finder *finder = &splitter->finder;
    for (size_t i = 0; options->on_hot_key && i < finder->count; i++) {
        struct slice key = buf_slice(&finder->candidates[i].key);
        size_t below = 0;
        for (size_t k = 0; k < finder->count; k++)
            below += slice_compare(buf_slice(&finder->candidates[k].key), key) < 0;
        if (below == finder->count / 2)
            options->on_hot_key(options->on_hot_key_arg, key, loads_of_nodes(options).count);
    }
}

static void judge(struct load_splitter *splitter, const struct local_range *range) {
    struct env *env = splitter->options.env;
    const struct load_candidate *best;
    enum load_verdict verdict = load_finder_judge(&splitter->finder, &best);
    end_watch(splitter);
    if (verdict == LOAD_ONE_SIDED) report_hot_key(splitter);
    if (verdict != LOAD_DIVIDES) {
        complain(splitter, load_verdict_text(verdict));
        return;
    }
    log_info(env_log(env), "ranges",
             "splitting a busy range range=%" PRIu64 " commands_per_s=%" PRIu64
             " left=%u%% right=%u%% across=%u%%",
             range->id, store_status(range->store).commands_per_s, load_percent(best, best->left),
             load_percent(best, best->right), load_percent(best, best->across));
    struct request request = request_init(env_deadline_ns(env, SPLIT_LIMIT_NS));
    splitter->state = LOAD_SPLITTER_CUTS;
    range_cut_start(&splitter->cut, splitter->options.local->kv, buf_slice(&best->key), &request);
}

static void keep_watch(struct load_splitter *splitter) {
    const struct local_range *range = watched_range(splitter);
    if (!range || range->descriptor->epoch != splitter->epoch ||
        !is_worth_cutting(splitter, range, load_to_share(&splitter->options)))
        end_watch(splitter); /* invariant 2 */
    else if (env_now_ns(splitter->options.env) >= splitter->judge_ns)
        judge(splitter, range);
}

static void look(void *arg) {
    struct load_splitter *splitter = arg;
    if (splitter->state == LOAD_SPLITTER_WATCHES) keep_watch(splitter);
    if (splitter->state == LOAD_SPLITTER_WAITS) watch_next_busy_range(splitter);
}

/* ---- life ----------------------------------------------------------------------------------- */

static void deinit(void *splitter) {
    load_finder_clear(&((struct load_splitter *)splitter)->finder);
}

void load_splitter_start(const struct placer_options *options) {
    if (options->range_load_per_s == 0 || options->leaders_stay) return;
    struct tasks *tasks = options->local->ranges->options.tasks;
    struct load_splitter *splitter = TASKS_NEW(tasks, struct load_splitter, deinit);
    splitter->options = *options;
    splitter->cut = (struct range_cut){.done = on_cut, .arg = splitter};
    splitter->splits = metrics_counter(options->metrics, "cairn_range_load_splits_total",
                                       "Ranges split here because of their load.");
    env_random(options->env, "load splitter", &splitter->prng);
    task_every(tasks, LOOK_INTERVAL_NS, look, splitter);
}
