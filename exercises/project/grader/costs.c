/* costs.c - counts syncs, and makes the simulator charge for those that are otherwise free.
 *
 * On its own, the simulator charges nothing for a directory's sync and little for a sync on a lane,
 * and a sync on the loop delays only the next turn. A challenge must not reward any of that. */
#include "challenge.h"
#include "env_sim_impl.h"

/* Work on a lane, which is reported when its syncs have been paid for. */
struct charged_work {
    struct env_work work, *theirs;
    struct env *env;
    enum work_lane lane;
    unsigned syncs;
    struct env_timer timer;
};

static struct costs prices;
static struct charged_work *running;
/* By node and lane: when the last work will have been reported, and how many wait for that. */
static struct lane {
    uint64_t boot, free_ns;
    unsigned waiting;
} lanes[PROJECT_NODES_MAX + 1][LANE_COUNT];
static struct env_ops inner;
static const struct file_ops *inner_file;

static void delay_messages(uint64_t delay_ns) {
    struct sim_options *options = &cluster_sim()->options;
    options->latency_min_ns = prices.message_min_us * NS_PER_US + delay_ns;
    options->latency_max_ns = prices.message_max_us * NS_PER_US + delay_ns;
}

void costs_charge(struct costs costs) {
    struct sim_options *options = &cluster_sim()->options;
    prices = costs;
    options->sync_min_ns = options->sync_max_ns = costs.sync_us * NS_PER_US;
    delay_messages(0);
}

void costs_after_event(void) {
    if (prices.sync_us > 0) delay_messages(0);
    meter_note_messages();
}

void cluster_slow_disk(unsigned node, unsigned ms) {
    cluster_note_fault("fault", node,
                       ms ? mem_printf("the disk of node %u takes %u ms for a sync", node, ms)
                          : mem_printf("the disk of node %u is fast again", node));
    sim_set_disk_delay(cluster_sim(), node, ms * NS_PER_MS);
}

static void charge_sync(struct env *env, bool is_directory) {
    struct sim_machine *machine = cluster_sim()->machines[cluster_node_of(env)];
    meter_note_sync();
    if (prices.sync_us == 0) return;
    if (running) running->syncs++;
    if (!machine->in_turn) return;
    if (is_directory) machine->busy_until_ns += prices.sync_us * NS_PER_US;
    delay_messages(machine->busy_until_ns - cluster_now_ns());
}

static enum status on_sync(struct file *file, struct error *error) {
    TRY(inner_file->sync(file, error));
    charge_sync(file->env, false);
    return STATUS_OK;
}

static void on_sync_start(struct file *file, struct file_sync_op *op) {
    meter_note_sync();
    inner_file->sync_start(file, op);
}

static enum status on_dir_sync(struct env *env, const char *path, struct error *error) {
    TRY(inner.dir_sync(env, path, error));
    charge_sync(env, true);
    return STATUS_OK;
}

static void run_work(void *arg) {
    running = arg;
    running->theirs->run(running->theirs->arg);
    running = NULL;
}

static struct lane *lane_of(const struct charged_work *work) {
    unsigned node = cluster_node_of(work->env);
    struct lane *lane = &lanes[node][work->lane];
    uint64_t boot = cluster_sim()->machines[node]->boot;
    if (lane->boot != boot) *lane = (struct lane){.boot = boot};
    return lane;
}

static void report_work(void *arg) {
    struct charged_work *work = arg;
    struct env_work *theirs = work->theirs;
    lane_of(work)->waiting--;
    mem_free(work);
    theirs->done(theirs->arg);
}

static void on_work_done(void *arg) {
    struct charged_work *work = arg;
    struct lane *lane = lane_of(work);
    /* The simulator has charged for one sync on the sync lane. */
    unsigned unpaid = work->syncs - (work->syncs > 0 && work->lane == LANE_SYNC);
    if (lane->waiting++ == 0 && unpaid == 0) {
        report_work(work);
        return;
    }
    if (lane->free_ns < env_now_ns(work->env)) lane->free_ns = env_now_ns(work->env);
    lane->free_ns += prices.sync_us * NS_PER_US * unpaid;
    env_timer_init(&work->timer, report_work, work);
    env_timer_start(work->env, &work->timer, lane->free_ns);
}

static void on_work_submit(struct env *env, enum work_lane lane, struct env_work *theirs) {
    struct charged_work *work = MEM_NEW(struct charged_work);
    *work = (struct charged_work){.work = {.run = run_work, .done = on_work_done, .arg = work},
                                  .theirs = theirs,
                                  .env = env,
                                  .lane = lane};
    inner.work_submit(env, lane, &work->work);
}

static enum status on_write(struct file *file, uint64_t offset, struct slice data,
                            struct error *error) {
    meter_note_write(data.len);
    return inner_file->write_at(file, offset, data, error);
}

static enum status on_truncate(struct file *file, uint64_t size, struct error *error) {
    meter_note_disk();
    return inner_file->truncate(file, size, error);
}

static enum status on_open(struct env *env, const char *path, enum file_mode mode,
                           struct file **out, struct error *error) {
    static struct file_ops ops;
    TRY(inner.file_open(env, path, mode, out, error));
    inner_file = (*out)->ops;
    ops = *inner_file;
    ops.sync = on_sync;
    ops.sync_start = on_sync_start;
    ops.write_at = on_write;
    ops.truncate = on_truncate;
    (*out)->ops = &ops;
    return STATUS_OK;
}

static enum status on_rename(struct env *env, const char *from, const char *to,
                             struct error *error) {
    meter_note_disk();
    return inner.file_rename(env, from, to, error);
}

static enum status on_remove(struct env *env, const char *path, struct error *error) {
    meter_note_disk();
    return inner.file_remove(env, path, error);
}

void costs_watch(struct env_ops *ops) {
    inner = *ops;
    ops->work_submit = on_work_submit;
    ops->file_open = on_open;
    ops->file_rename = on_rename;
    ops->file_remove = on_remove;
    ops->dir_sync = on_dir_sync;
}
