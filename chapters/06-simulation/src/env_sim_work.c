/* env_sim_work.c - work on a machine's other threads: it takes drawn time, and is reported in a
 * turn. Nothing runs beside the loop: the work is done in one piece when its time is over. */
#include <assert.h>

#include "env_sim_impl.h"
#include "mem.h"
#include "probe.h"

enum { SETTLE_ROUNDS_MAX = 100000 };
/* How soon work that waits for a slow disk notices that the disk has recovered. */
#define DISK_POLL_NS (20 * NS_PER_MS)

/*   WORK_WAITING   its lane has room                 start_work       WORK_RUNNING
 *   WORK_RUNNING   the time that it takes is over    on_work_end      WORK_RAN
 *   WORK_RAN       reported in the machine's turn    on_work_done     (freed)
 *   any            the machine goes off              sim_settle_work  WORK_SETTLED */
enum sim_work_state {
    WORK_WAITING,
    WORK_RUNNING,
    WORK_RAN,
    WORK_SETTLED /* reported and out of the list; an event that will be dropped points here */
};

/* Work that was submitted. */
struct sim_work {
    struct sim_machine *machine;
    enum work_lane lane;
    struct env_work *work;
    enum sim_work_state state;
    uint64_t started_ns;
    struct sim_work *next, **at;
};

static void unlink_work(struct sim_work *work) {
    *work->at = work->next;
    if (work->next)
        work->next->at = work->at;
    else
        work->machine->works_tail = work->at;
}

static void drop_work(void *arg) {
    struct sim_work *work = arg;
    if (work->state != WORK_SETTLED) unlink_work(work);
    mem_free(work);
}

static void on_work_done(void *arg) {
    struct sim_work *work = arg;
    struct env_work *ended = work->work;
    assert(work->state == WORK_RAN);
    unlink_work(work);
    PROBE(PROBE_DONE, &work->machine->core, ended);
    mem_free(work);
    ended->done(ended->arg);
}

static void schedule_work(struct sim_work *work, enum sim_event_kind kind, uint64_t after_ns,
                          void (*deliver)(void *arg)) {
    struct sim *sim = work->machine->sim;
    sim_schedule(sim, (struct sim_event){.at_ns = sim->now_ns + after_ns,
                                         .kind = kind,
                                         .machine = work->machine,
                                         .boot = work->machine->boot,
                                         .detail = (uint64_t)work->lane,
                                         .deliver = deliver,
                                         .drop = drop_work,
                                         .arg = work});
}

static void start_work(struct sim_machine *machine, enum work_lane lane);

static bool waits_for_disk(const struct sim_work *work) {
    const struct sim_machine *machine = work->machine;
    bool writes = work->lane != LANE_READ && work->lane != LANE_SCAN && work->lane != LANE_LOGIN;
    return writes && machine->sim->now_ns - work->started_ns < machine->disk_delay_ns;
}

static void on_work_end(void *arg) {
    struct sim_work *work = arg;
    if (waits_for_disk(work)) {
        schedule_work(work, SIM_WORK_RUN, DISK_POLL_NS, on_work_end);
        return;
    }
    PROBE(PROBE_TASK, &work->machine->core, work->work);
    env_work_run(work->work);
    work->state = WORK_RAN;
    work->machine->lanes_busy[work->lane]--;
    schedule_work(work, SIM_WORK_DONE, 0, on_work_done);
    start_work(work->machine, work->lane);
}

static void start_work(struct sim_machine *machine, enum work_lane lane) {
    static const unsigned threads[LANE_COUNT] = {
        [LANE_SYNC] = 1,    [LANE_READ] = 2,   [LANE_BACKGROUND] = 1, [LANE_SCAN] = 2,
        [LANE_SEGMENT] = 1, [LANE_REPAIR] = 1, [LANE_LOGIN] = 1};
    struct sim *sim = machine->sim;
    struct sim_work *work = machine->works;
    while (work && (work->state != WORK_WAITING || work->lane != lane))
        work = work->next;
    if (!work || machine->settling || machine->lanes_busy[lane] == threads[lane]) return;
    work->state = WORK_RUNNING;
    work->started_ns = sim->now_ns;
    machine->lanes_busy[lane]++;
    bool sync = lane == LANE_SYNC;
    uint64_t took_ns =
        prng_between(&sim->prng, sync ? sim->options.sync_min_ns : sim->options.work_min_ns,
                     sync ? sim->options.sync_max_ns : sim->options.work_max_ns);
    schedule_work(work, SIM_WORK_RUN, took_ns, on_work_end);
}

void sim_work_submit(struct env *env, enum work_lane lane, struct env_work *work) {
    struct sim_machine *machine = sim_machine_of(env);
    struct sim_work *waiting = MEM_NEW(struct sim_work);
    PROBE(PROBE_POST, env->core, work);
    waiting->machine = machine;
    waiting->lane = lane;
    waiting->work = work;
    waiting->at = machine->works_tail;
    *machine->works_tail = waiting;
    machine->works_tail = &waiting->next;
    start_work(machine, lane);
}

void sim_settle_work(struct sim_machine *machine) {
    machine->settling = true;
    for (int rounds = 0; machine->works; rounds++) {
        assert(rounds < SETTLE_ROUNDS_MAX);
        struct sim_work *work = machine->works;
        struct env_work *ended = work->work;
        enum sim_work_state state = work->state;
        unlink_work(work);
        work->state = WORK_SETTLED;
        if (state == WORK_WAITING) mem_free(work); /* no event has it */
        if (state != WORK_RAN) env_work_run(ended);
        ended->done(ended->arg);
    }
    machine->settling = false;
}
