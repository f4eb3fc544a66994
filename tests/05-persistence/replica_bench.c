/* replica_bench.c - see replica_bench.h. */
#include "replica_bench.h"

#include "env_fault.h"
#include "env_uv.h"
#include "harness.h"
#include "raft_events.h"
#include "replica_check.h"
#include "replica_internal.h"

static void open_parts(struct replica_bench *bench, struct replica_set_options options) {
    struct error error;
    bool faulty = bench->env != bench->machine;
    bench->metrics = metrics_new();
    assert_ok(log_store_open(bench->env, bench->folders.log, faulty ? 1024 * 1024 : 0,
                             bench->metrics, &bench->log, &error),
              &error);
    struct engine_options engine = {.dir = bench->folders.engine};
    assert_ok(engine_open(bench->env, "mem", &engine, &bench->engine, &error), &error);
    options.env = bench->env;
    options.log = bench->log;
    options.engine = bench->engine;
    options.metrics = bench->metrics;
    options.snapshot_dir = bench->folders.snapshots;
    options.node_id = 1;
    options.election_timeout_ns = 20 * NS_PER_MS;
    bench->set = replica_set_new(&options);
}

static void open_machine(struct replica_bench *bench, bool faulty) {
    struct log log;
    struct error error;
    harness_limit(60000); /* a verdict must not depend on how busy the machine is */
    log_init_stderr(&log, LOG_ERROR);
    bench->machine = env_uv_new(&log);
    bench->env = faulty ? env_fault_new(bench->machine, 1) : bench->machine;
    assert_ok(node_folders_name(harness_tmpdir(), &bench->folders, &error), &error);
}

static void close_parts(struct replica_bench *bench) {
    replica_set_free(bench->set);
    engine_close(bench->engine);
    log_store_close(bench->log);
    metrics_free(bench->metrics);
}

void bench_open(struct replica_bench *bench, struct replica_set_options options) {
    open_machine(bench, false);
    open_parts(bench, options);
}

void bench_open_faulty(struct replica_bench *bench, struct replica_set_options options) {
    open_machine(bench, true);
    open_parts(bench, options);
}

void bench_crash(struct replica_bench *bench) {
    struct replica_set_options options = bench->set->options;
    close_parts(bench);
    record_power_loss(1);
    env_fault_power_loss(bench->env, LOSE_ALL_UNSYNCED);
    env_fault_clear(bench->env);
    open_parts(bench, options);
}

void record_replica(const struct replica_set *set) {
    if (event_log_is_on() && set->replicas != NULL && set->replicas->next == NULL)
        record_raft_status(set->options.node_id, replica_raft_status(set->replicas));
}

void expect_invariants(const struct replica_set *set) {
    struct error error;
    record_replica(set);
    for (const struct replica *replica = set->replicas; replica != NULL; replica = replica->next)
        if (replica_check_invariants(replica, &error) != STATUS_OK)
            fail_msg("Node %d, group %d: %s.", (int)set->options.node_id, (int)replica->group,
                     error.message);
}

static void check(const struct replica_bench *bench) {
    bool died = bench->env != bench->machine && env_fault_died(bench->env);
    if (!died && !bench->is_forged) expect_invariants(bench->set);
}

void bench_close(struct replica_bench *bench) {
    check(bench);
    close_parts(bench);
    env_uv_free(bench->machine);
    if (bench->env != bench->machine) env_fault_free(bench->env);
}

struct replica *bench_group(struct replica_bench *bench, uint64_t group, size_t voters,
                            const struct state_machine_ops *machine, void *machine_arg) {
    struct group_state state = group_state_at_birth(group, 1, (uint64_t[]){1, 2, 3, 4, 5}, voters);
    struct replica_options options = {.group = group,
                                      .data_start = REPLICA_LOCAL_KEYS_END,
                                      .data_end = SLICE_LITERAL("\xff"),
                                      .machine = machine,
                                      .machine_arg = machine_arg};
    if (log_store_group(bench->log, group) == NULL) log_store_create_group(bench->log, &state);
    return bench_replica(bench, &options);
}

struct replica *bench_replica(struct replica_bench *bench, const struct replica_options *options) {
    struct replica *replica = NULL;
    struct error error;
    assert_ok(replica_open(bench->set, options, &replica, &error), &error);
    return replica;
}

static void wake(void *arg) { env_stop(arg); }

void bench_await(struct replica_bench *bench, bool (*condition)(void *arg), void *arg,
                 const char *name) {
    uint64_t give_up_ns = env_now_ns(bench->env) + harness_patience_ms() * NS_PER_MS;
    struct env_timer timer = {0};
    env_timer_init(&timer, wake, bench->env);
    while (!condition(arg)) {
        check(bench);
        if (env_now_ns(bench->env) > give_up_ns) fail_msg("timed out waiting for %s", name);
        env_timer_start(bench->env, &timer, env_now_ns(bench->env) + NS_PER_MS);
        env_run(bench->env);
    }
    env_timer_stop(&timer);
}

static bool is_synced(void *log) { return log_store_synced(log) == log_store_end(log); }

void bench_sync(struct replica_bench *bench) {
    env_stop(bench->env);
    env_run(bench->env); /* one turn */
    bench_until(bench, is_synced, bench->log);
}

static void do_nothing(void *arg) { (void)arg; }
static void set_flag(void *flag) { *(bool *)flag = true; }
static bool flag_is_set(void *flag) { return *(bool *)flag; }

/* Each job that prepares a segment touches the disk before it submits the next. So none is left if
 * an empty job passes through their lane while the disk is untouched. */
void bench_settle(struct replica_bench *bench) {
    uint64_t operations;
    do {
        bool passed = false;
        struct env_work work = {.run = do_nothing, .done = set_flag, .arg = &passed};
        bench_sync(bench);
        operations = env_fault_operations(bench->env);
        env_work_submit(bench->env, LANE_SEGMENT, &work);
        bench_until(bench, flag_is_set, &passed);
    } while (env_fault_operations(bench->env) != operations);
}

void bench_turn_apply(struct replica_bench *bench) {
    bench->set->lag.slice_end_ns = UINT64_MAX;
    replica_turn_apply(bench->set);
    bench->set->lag.slice_end_ns = 0;
}
