/* The simulated machines: clocks, turns, lanes, and that a seed is one history. */
#include <string.h>

#include "buf.h"
#include "env_sim_impl.h"
#include "harness.h"
#include "mem.h"
#include "sim_fixture.h"

/* ---- one event at a time, as in the lesson's example ---------------------------------------- */

struct note {
    const struct sim *sim;
    uint64_t start_ns, after_us;
    bool happened, dropped;
};

static void happen(void *arg) {
    struct note *note = arg;
    note->happened = true;
    note->after_us = (sim_now_ns(note->sim) - note->start_ns) / NS_PER_US;
}

static void be_dropped(void *arg) { ((struct note *)arg)->dropped = true; }

static struct sim_machine *new_machine(void) {
    struct sim *sim = new_sim(1);
    return sim->machines[sim_add(sim, NULL, NULL)];
}

/* `boot` 0: a message from elsewhere. */
static void schedule(struct note *note, struct sim_machine *machine, enum sim_event_kind kind,
                     uint64_t boot, uint64_t after_us) {
    uint64_t now_ns = sim_now_ns(machine->sim);
    *note = (struct note){.sim = machine->sim, .start_ns = now_ns};
    sim_schedule(machine->sim, (struct sim_event){.at_ns = now_ns + after_us * NS_PER_US,
                                                  .kind = kind,
                                                  .machine = machine,
                                                  .boot = boot,
                                                  .deliver = happen,
                                                  .drop = be_dropped,
                                                  .arg = note});
}

static bool never(void *arg) {
    (void)arg;
    return false;
}

/* Lets time pass through run_next, without sim_run. */
static void pass_us(const struct sim_machine *machine, uint64_t us) {
    expect(!sim_run_until(machine->sim, never, NULL, us * NS_PER_US), "it stopped without reason");
}

static void expect_after(const struct note *note, uint64_t us, const char *what) {
    if (note->dropped) fail_msg("%s was dropped", what);
    if (!note->happened) fail_msg("%s did not happen", what);
    if (note->after_us != us)
        fail_msg("%s happened after %llu us", what, (unsigned long long)note->after_us);
}

TEST("seeds", 2, events_happen_in_the_order_of_their_times) {
    struct sim_machine *machine = new_machine();
    struct note late, early;
    schedule(&late, machine, SIM_WORK_RUN, machine->boot, 20);
    schedule(&early, machine, SIM_WORK_RUN, machine->boot, 10);
    pass_us(machine, 100);
    expect_after(&early, 10, "work that finishes after 10 us");
    expect_after(&late, 20, "work that finishes after 20 us");
    sim_free(machine->sim);
}

TEST("seeds", 0, a_message_waits_for_the_next_turn_and_work_on_other_threads_does_not) {
    struct sim_machine *machine = new_machine();
    struct note message, work, report;
    machine->busy_until_ns = sim_now_ns(machine->sim) + 50 * NS_PER_US;
    schedule(&message, machine, SIM_SEGMENT, 0, 10);
    schedule(&work, machine, SIM_WORK_RUN, machine->boot, 20);
    schedule(&report, machine, SIM_WORK_DONE, machine->boot, 30);
    pass_us(machine, 100);
    expect_after(&message, 50, "a message to a machine that is busy for 50 us");
    expect_after(&work, 20, "work on another thread that finishes after 20 us");
    expect_after(&report, 50, "a work completion for a machine that is busy for 50 us");
    sim_free(machine->sim);
}

TEST("seeds", 3, work_of_an_earlier_start_is_dropped) {
    struct sim_machine *machine = new_machine();
    struct note work;
    schedule(&work, machine, SIM_WORK_RUN, machine->boot, 10);
    machine->boot++;
    pass_us(machine, 100);
    expect(!work.happened, "work from before a crash was reported to the node that started "
                           "after it");
    expect(work.dropped, "work from before a crash was not dropped, and its memory leaks");
    sim_free(machine->sim);
}

TEST("seeds", 0, a_turn_that_is_out_of_date_does_not_run) {
    struct sim_machine *machine = new_machine();
    struct note turn;
    schedule(&turn, machine, SIM_TURN, machine->boot, 10);
    pass_us(machine, 100);
    expect(machine->busy_until_ns == 0, "a machine ran an iteration after 10 us, although "
                                        "`turn_ns` says that none is scheduled then");
    sim_free(machine->sim);
}

static uint64_t hash_of_two_events(uint64_t first_us, uint64_t second_us) {
    struct sim_machine *machine = new_machine();
    struct note first, second;
    schedule(&first, machine, SIM_WORK_RUN, machine->boot, first_us);
    schedule(&second, machine, SIM_WORK_RUN, machine->boot, second_us);
    pass_us(machine, 100);
    uint64_t hash = sim_trace_hash(machine->sim);
    sim_free(machine->sim);
    return hash;
}

TEST("seeds", 1, the_hash_covers_every_event_and_not_only_the_last) {
    expect(hash_of_two_events(10, 30) != hash_of_two_events(20, 30),
           "two histories that differ only in their first event end with the same hash");
}

TEST("seeds", 1, a_turn_is_traced_like_any_other_event) {
    struct sim_machine *machine = new_machine();
    struct note report;
    pass_us(machine, 1000);
    uint64_t before = sim_event_count(machine->sim);
    schedule(&report, machine, SIM_WORK_DONE, machine->boot, 10);
    pass_us(machine, 1000);
    uint64_t traced = sim_event_count(machine->sim) - before;
    if (traced != 2)
        fail_msg("a completion arrived and an iteration handled it: these are 2 events, but the "
                 "trace counts %d",
                 (int)traced);
    sim_free(machine->sim);
}

TEST("seeds", 0, a_run_ends_at_its_end_and_not_at_the_last_event) {
    struct sim_machine *machine = new_machine();
    struct note work, late;
    uint64_t start_ns = sim_now_ns(machine->sim);
    schedule(&work, machine, SIM_WORK_RUN, machine->boot, 10);
    schedule(&late, machine, SIM_WORK_RUN, machine->boot, 15);
    sim_run(machine->sim, 10 * NS_PER_US);
    expect_after(&work, 10, "work that finishes after 10 us, in a run of 10 us,");
    expect(!late.happened, "work that finishes after 15 us happened in a run of 10 us: the end "
                           "must not move with the clock");
    sim_run(machine->sim, 30 * NS_PER_US);
    uint64_t us = (sim_now_ns(machine->sim) - start_ns) / NS_PER_US;
    if (us != 40)
        fail_msg("runs of 10 us and 30 us have moved the clock by %llu us", (unsigned long long)us);
    sim_free(machine->sim);
}

/* ---- time ----------------------------------------------------------------------------------- */

struct ticks {
    struct env *env;
    struct env_timer timer;
    uint64_t asked_ns, fired_ns;
    int count;
};

static void on_tick(void *arg) {
    struct ticks *ticks = arg;
    ticks->fired_ns = env_now_ns(ticks->env);
    ticks->count++;
}

static void start_tick(struct ticks *ticks, struct env *env, uint64_t after_ns) {
    ticks->env = env;
    ticks->asked_ns = env_now_ns(env) + after_ns;
    env_timer_init(&ticks->timer, on_tick, ticks);
    env_timer_start(env, &ticks->timer, ticks->asked_ns);
}

TEST("seeds", 0, a_timer_fires_at_its_virtual_time) {
    struct sim *sim = new_sim(1);
    struct ticks ticks = {0};
    start_tick(&ticks, sim_env(sim, sim_add(sim, NULL, NULL)), 3600 * NS_PER_S);
    sim_run(sim, 3599 * NS_PER_S);
    expect(ticks.count == 0, "a timer of an hour has fired after 3599 seconds");
    sim_run(sim, 2 * NS_PER_S);
    expect(ticks.count == 1, "a timer of an hour has not fired after 3601 seconds");
    expect(ticks.fired_ns >= ticks.asked_ns && ticks.fired_ns < ticks.asked_ns + NS_PER_MS,
           "a timer has fired more than a millisecond away from its time");
    sim_free(sim);
}

static void on_restart(void *arg) {
    struct ticks *ticks = arg;
    ticks->count++;
    env_timer_start(ticks->env, &ticks->timer, env_now_ns(ticks->env));
}

TEST("seeds", 4, a_timer_that_restarts_at_once_does_not_stop_time) {
    struct sim *sim = new_sim(1);
    struct ticks ticks = {.env = sim_env(sim, sim_add(sim, NULL, NULL))};
    env_timer_init(&ticks.timer, on_restart, &ticks);
    env_timer_start(ticks.env, &ticks.timer, 0);
    sim_run(sim, 10 * NS_PER_MS);
    expect(ticks.count > 100, "a timer that restarts at once hardly ever fires");
    expect(ticks.count < 20000, "a timer that restarts at once fires without time passing");
    sim_free(sim);
}

TEST("seeds", 0, clocks_of_machines_differ_and_a_wall_clock_can_be_moved) {
    struct sim *sim = new_sim(1);
    uint64_t a = sim_add(sim, NULL, NULL), b = sim_add(sim, NULL, NULL);
    assert_true(env_now_ns(sim_env(sim, a)) != env_now_ns(sim_env(sim, b)));
    assert_true(env_wall_ns(sim_env(sim, a)) == env_wall_ns(sim_env(sim, b)));
    sim_set_wall_offset(sim, b, -(int64_t)NS_PER_S);
    assert_true(env_wall_ns(sim_env(sim, a)) == env_wall_ns(sim_env(sim, b)) + NS_PER_S);
    sim_free(sim);
}

/* For each pair of machines the clocks go apart by what both may be wrong, and no more. */
TEST("seeds", 0, monotonic_clocks_drift_apart_within_bounds) {
    enum { MACHINES = 8, SECONDS = 1000 };
    struct sim *sim = new_sim(1);
    uint64_t start_ns[MACHINES], least = UINT64_MAX, most = 0;
    for (int i = 0; i < MACHINES; i++)
        start_ns[i] = env_now_ns(sim_env(sim, sim_add(sim, NULL, NULL)));
    sim_run(sim, SECONDS * NS_PER_S);
    for (uint64_t i = 0; i < MACHINES; i++) {
        uint64_t passed_ns = env_now_ns(sim_env(sim, i + 1)) - start_ns[i];
        if (passed_ns < least) least = passed_ns;
        if (passed_ns > most) most = passed_ns;
    }
    uint64_t error_ns = (uint64_t)SIM_MAX_DRIFT_PPM * SECONDS * 1000;
    assert_true(least >= SECONDS * NS_PER_S - error_ns && most <= SECONDS * NS_PER_S + error_ns);
    expect(most - least > error_ns / 2, "the clocks of eight machines run equally fast");
    sim_free(sim);
}

TEST("seeds", 1, randomness_is_a_function_of_seed_machine_and_component) {
    struct sim *sim = new_sim(1), *same = new_sim(1), *other = new_sim(2);
    struct prng a, b, c, d, e;
    uint64_t id = sim_add(sim, NULL, NULL), neighbour = sim_add(sim, NULL, NULL);
    sim_add(same, NULL, NULL);
    sim_add(other, NULL, NULL);
    env_random(sim_env(sim, id), "raft", &a);
    char name[] = "raft"; /* the same letters at another address */
    env_random(sim_env(same, id), name, &b);
    env_random(sim_env(sim, id), "gossip", &c);
    env_random(sim_env(other, id), "raft", &d);
    env_random(sim_env(sim, neighbour), "raft", &e);
    uint64_t value = prng_u64(&a);
    expect(value == prng_u64(&b), "two runs of seed 1 draw different numbers for Raft");
    expect(value != prng_u64(&c), "Raft and gossip draw the same numbers on a machine");
    expect(value != prng_u64(&d), "Raft draws the same numbers under seed 1 and seed 2");
    expect(value != prng_u64(&e), "Raft draws the same numbers on machine 1 and machine 2");
    sim_free(sim);
    sim_free(same);
    sim_free(other);
}

/* ---- lanes ---------------------------------------------------------------------------------- */

struct job {
    struct env_work work;
    struct buf *order;
    char name;
};

static void run_job(void *arg) {
    struct job *job = arg;
    assert_true(env_is_on_lane());
    buf_append_byte(job->order, (uint8_t)job->name);
}

static void job_done(void *arg) {
    struct job *job = arg;
    assert_false(env_is_on_lane());
    buf_append_byte(job->order, (uint8_t)(job->name - 'a' + 'A'));
}

static void submit(struct job *job, struct env *env, enum work_lane lane, struct buf *order,
                   char name) {
    *job = (struct job){.order = order, .name = name};
    job->work = (struct env_work){.run = run_job, .done = job_done, .arg = job};
    env_work_submit(env, lane, &job->work);
}

TEST("seeds", 0, work_on_a_lane_runs_in_order_and_is_reported_later) {
    struct sim *sim = new_sim(1);
    struct env *env = sim_env(sim, sim_add(sim, NULL, NULL));
    struct buf order = BUF_INIT;
    struct job jobs[3];
    for (int i = 0; i < 3; i++)
        submit(&jobs[i], env, LANE_BACKGROUND, &order, (char)('a' + i));
    assert_int_equal(0, order.len);
    sim_run(sim, 100 * NS_PER_MS);
    assert_int_equal(6, order.len);
    char runs[4] = "", reports[4] = "";
    for (size_t i = 0; i < order.len; i++)
        strncat(order.data[i] >= 'a' ? runs : reports, (char *)&order.data[i], 1);
    assert_string_equal("abc", runs);
    assert_string_equal("ABC", reports);
    buf_deinit(&order);
    sim_free(sim);
}

/* With jobs of equal length on a lane with two threads, two events fall on one instant. */
TEST("seeds", 2, events_of_one_instant_keep_the_order_in_which_they_were_scheduled) {
    struct sim_options options = {.seed = 1, .work_min_ns = NS_PER_MS, .work_max_ns = NS_PER_MS};
    struct sim *sim = sim_new(&options);
    struct env *env = sim_env(sim, sim_add(sim, NULL, NULL));
    struct buf order = BUF_INIT;
    struct job jobs[8];
    for (int i = 0; i < 8; i++)
        submit(&jobs[i], env, LANE_READ, &order, (char)('a' + i));
    sim_run(sim, 100 * NS_PER_MS);
    char runs[9] = "";
    for (size_t i = 0; i < order.len; i++)
        if (order.data[i] >= 'a') strncat(runs, (char *)&order.data[i], 1);
    if (strcmp(runs, "abcdefgh") != 0)
        fail_msg("eight jobs end at one instant. They were scheduled in the order abcdefgh, and "
                 "happen in the order %s",
                 runs);
    buf_deinit(&order);
    sim_free(sim);
}

/* ---- starting again ------------------------------------------------------------------------- */

/* A node that does one job after each start. */
struct worker {
    struct job job;
    struct buf *order;
};

static void *worker_start(struct env *env, const void *options, struct error *error) {
    struct worker *worker = MEM_NEW(struct worker);
    (void)error;
    memcpy(&worker->order, options, sizeof(worker->order));
    submit(&worker->job, env, LANE_SYNC, worker->order, 'a');
    return worker;
}

static void worker_end(void *node) { mem_free(node); }

static const struct node_ops worker_ops = {worker_start, worker_end, worker_end};

static void start(struct sim *sim, uint64_t machine) {
    struct error error;
    assert_ok(sim_start(sim, machine, &error), &error);
}

TEST("seeds", 1, a_machine_that_starts_again_draws_other_numbers) {
    struct sim *sim = new_sim(7);
    struct buf order = BUF_INIT, *out = &order;
    struct prng before, after, neighbour;
    uint64_t machine = sim_add(sim, &worker_ops, &out);
    env_random(sim_env(sim, sim_add(sim, NULL, NULL)), "raft", &neighbour);
    start(sim, machine);
    env_random(sim_env(sim, machine), "raft", &before);
    sim_crash(sim, machine, LOSE_NONE);
    start(sim, machine);
    env_random(sim_env(sim, machine), "raft", &after);
    uint64_t value = prng_u64(&after);
    expect(value != prng_u64(&before),
           "a machine draws the same numbers before a crash and after it");
    expect(value != prng_u64(&neighbour),
           "machine 1 draws in its second boot what machine 2 drew in its first: the sum of `id` "
           "and `boot` is the same for both");
    sim_free(sim);
    buf_deinit(&order);
}

/* The first job is reported at the crash. What was scheduled for it comes due in the second
 * life. */
TEST("seeds", 3, what_was_scheduled_before_a_crash_does_not_happen_after_it) {
    struct sim *sim = new_sim(7);
    struct buf order = BUF_INIT, *out = &order;
    uint64_t machine = sim_add(sim, &worker_ops, &out);
    start(sim, machine);
    sim_run(sim, 50 * NS_PER_US);
    sim_crash(sim, machine, LOSE_NONE);
    assert_slice_equal(SLICE_LITERAL("aA"), buf_slice(&order));
    start(sim, machine);
    sim_run(sim, NS_PER_S);
    assert_slice_equal(SLICE_LITERAL("aAaA"), buf_slice(&order));
    sim_free(sim);
    buf_deinit(&order);
}

/* ---- a seed is one history ------------------------------------------------------------------ */

static uint64_t history(uint64_t seed, enum work_lane lane, uint64_t *events) {
    struct sim *sim = new_sim(seed);
    struct buf order = BUF_INIT;
    struct ticks ticks[3] = {0};
    struct job jobs[20];
    struct env *envs[3];
    for (int i = 0; i < 3; i++) {
        envs[i] = sim_env(sim, sim_add(sim, NULL, NULL));
        start_tick(&ticks[i], envs[i], NS_PER_MS);
    }
    for (int i = 0; i < 20; i++)
        submit(&jobs[i], envs[i % 3], lane, &order, (char)('a' + i));
    sim_run(sim, NS_PER_S);
    uint64_t hash = sim_trace_hash(sim);
    *events = sim_event_count(sim);
    buf_deinit(&order);
    sim_free(sim);
    return hash;
}

TEST("seeds", 1, the_same_seed_gives_the_same_trace_and_another_seed_another) {
    uint64_t events[3];
    uint64_t first = history(7, LANE_READ, &events[0]), second = history(7, LANE_READ, &events[1]);
    uint64_t other = history(8, LANE_READ, &events[2]);
    if (events[0] < 40)
        fail_msg("20 jobs end and are reported, but the history counts %llu events",
                 (unsigned long long)events[0]);
    assert_int_equal(events[0], events[1]);
    expect(first == second, "two runs of seed 7 end with different hashes");
    expect(first != other, "seed 7 and seed 8 end with the same hash");
}

TEST("seeds", 1, the_trace_tells_apart_on_which_lane_work_ran) {
    uint64_t events;
    expect(history(7, LANE_READ, &events) != history(7, LANE_BACKGROUND, &events),
           "the hash is the same whether work ran on one worker queue or on another");
}
