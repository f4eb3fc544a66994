/* meter.c - see the header. */
#include "meter.h"

#include <assert.h>

#include "engine.h"
#include "env_sim_impl.h"
#include "saturation.h"

enum { STREAMS_PER_TURN_MAX = 256 };

static struct {
    struct sim *sim;
    double prices_ns[WORK_KINDS];
    bool saturated;
    struct work event;         /* of the event that is running */
    struct sim_machine *payer; /* for that event; NULL: it is free */
    uint64_t end_ns;           /* of meter_run */
    struct work charged[SIM_MAX_MACHINES + 1];
    uint64_t thread_free_ns[SIM_MAX_MACHINES + 1][METER_SCAN_THREADS];
    const struct stream *received[STREAMS_PER_TURN_MAX]; /* those read in this turn */
    size_t received_count;
} meter;

/* ---- counting ------------------------------------------------------------------------------- */

/* With the linker's --wrap=name, other files call metered_name where they say name. */
#define DIVERT(name)                                                                               \
    typeof(name) metered_##name __asm__("__wrap_" #name), real_##name __asm__("__real_" #name)

DIVERT(stream_sent);
DIVERT(stream_received);
DIVERT(engine_write);
DIVERT(engine_get);
DIVERT(engine_iterator_seek);
DIVERT(env_work_submit);
DIVERT(saturation_update);

void count_block(void) __asm__("__sanitizer_cov_trace_pc");

void count_block(void) { meter.event.counts[WORK_BLOCKS]++; }

void metered_stream_sent(struct stream *stream) {
    meter.event.counts[WORK_CALLS]++;
    real_stream_sent(stream);
}

/* The simulator delivers segments one by one, but a real node reads them all with one call. */
void metered_stream_received(struct stream *stream, size_t len) {
    size_t i = 0;
    while (i < meter.received_count && meter.received[i] != stream)
        i++;
    if (i == meter.received_count) {
        meter.event.counts[WORK_CALLS]++;
        if (i < STREAMS_PER_TURN_MAX) meter.received[meter.received_count++] = stream;
    }
    real_stream_received(stream, len);
}

/* The simulated engine is not RocksDB, so an operation has one price, whatever it did since
 * `before`. */
static void count_engine_work(struct work before, enum work_kind kind, size_t count) {
    meter.event = before;
    meter.event.counts[kind] += count;
}

enum status metered_engine_write(struct engine *engine, const struct write_batch *batch,
                                 struct error *error) {
    struct work before = meter.event;
    enum status status = real_engine_write(engine, batch, error);
    count_engine_work(before, WORK_PUTS, batch->count);
    return status;
}

enum status metered_engine_get(struct engine *engine, const struct engine_snapshot *snapshot,
                               struct slice key, unsigned flags, struct buf *out,
                               struct error *error) {
    struct work before = meter.event;
    enum status status = real_engine_get(engine, snapshot, key, flags, out, error);
    count_engine_work(before, WORK_LOOKUPS, 1);
    return status;
}

bool metered_engine_iterator_seek(struct engine_iterator *it, struct slice key) {
    struct work before = meter.event;
    bool valid = real_engine_iterator_seek(it, key);
    count_engine_work(before, WORK_LOOKUPS, 1);
    return valid;
}

void metered_saturation_update(struct saturation *state, const struct saturation_sample *sample) {
    (void)sample;
    state->saturated = meter.saturated;
}

/* ---- charging ------------------------------------------------------------------------------- */

/* Books the running event's work, and returns its price. */
static uint64_t charge(const struct sim_machine *machine) {
    double price_ns = 0;
    for (size_t kind = 0; kind < WORK_KINDS; kind++) {
        meter.charged[machine->id].counts[kind] += meter.event.counts[kind];
        price_ns += (double)meter.event.counts[kind] * meter.prices_ns[kind];
    }
    return (uint64_t)price_ns;
}

static void occupy_core(struct sim_machine *machine) {
    uint64_t now_ns = meter.sim->now_ns;
    uint64_t queued_ns = machine->busy_until_ns > now_ns ? machine->busy_until_ns - now_ns : 0;
    bool was_sync = meter.event.counts[WORK_SYNCS] > 0;
    /* After a turn, busy_until_ns holds only the simulator's own guess of its length. */
    uint64_t busy_ns = charge(machine) + (was_sync ? queued_ns : 0);
    machine->busy_until_ns = now_ns + busy_ns;
    if (machine->turn_ns < machine->busy_until_ns) sim_pause(meter.sim, machine->id, busy_ns);
}

/* sim_run_until calls it between events. It charges the last one, and finds who pays the next. */
static bool between_events(void *arg) {
    (void)arg;
    if (meter.payer) occupy_core(meter.payer);
    meter.payer = NULL;
    meter.event = (struct work){0};
    meter.received_count = 0;
    const struct sim_event *next = meter.sim->heap;
    if (meter.sim->heap_count == 0 || next->at_ns > meter.end_ns || !next->machine->node)
        return false;
    bool is_turn = next->kind == SIM_TURN && next->at_ns == next->machine->turn_ns;
    bool is_sync = next->kind == SIM_WORK_RUN && next->detail == LANE_SYNC;
    if (is_turn || is_sync) {
        meter.payer = next->machine;
        meter.event.counts[is_turn ? WORK_CALLS : WORK_SYNCS]++;
    }
    return false;
}

/* ---- scan threads --------------------------------------------------------------------------- */

static void schedule_scan(struct env_work *work, enum sim_event_kind kind, uint64_t at_ns,
                          void (*deliver)(void *arg), void *arg) {
    sim_schedule(meter.sim, (struct sim_event){.at_ns = at_ns,
                                               .kind = kind,
                                               .machine = sim_machine_of(work->env),
                                               .detail = LANE_SCAN,
                                               .deliver = deliver,
                                               .arg = arg});
}

/* The simulator draws the duration of a job before it runs. Here it follows from the job's work. */
static void run_scan(void *arg) {
    struct env_work *work = arg;
    struct sim_machine *machine = sim_machine_of(work->env);
    uint64_t *free_ns = meter.thread_free_ns[machine->id], *earliest_ns = free_ns;
    for (size_t i = 1; i < METER_SCAN_THREADS; i++)
        if (free_ns[i] < *earliest_ns) earliest_ns = &free_ns[i];
    if (*earliest_ns > meter.sim->now_ns) {
        schedule_scan(work, SIM_WORK_RUN, *earliest_ns, run_scan, work);
        return;
    }
    meter.event = (struct work){0};
    env_work_run(work);
    *earliest_ns = meter.sim->now_ns + charge(machine);
    schedule_scan(work, SIM_WORK_DONE, *earliest_ns, work->done, work->arg);
}

void metered_env_work_submit(struct env *env, enum work_lane lane, struct env_work *work) {
    if (lane != LANE_SCAN) {
        real_env_work_submit(env, lane, work);
        return;
    }
    uint64_t id = 1;
    while (meter.sim->machines[id]->base.core != env->core)
        id++;
    work->env = &meter.sim->machines[id]->base;
    schedule_scan(work, SIM_WORK_RUN, meter.sim->now_ns, run_scan, work);
}

/* ---- the interface -------------------------------------------------------------------------- */

void meter_init(struct sim *sim, bool saturated) {
    meter.sim = sim;
    meter.saturated = saturated;
}

void meter_set_price(enum work_kind kind, double price_ns) { meter.prices_ns[kind] = price_ns; }

void meter_run(uint64_t duration_ns) {
    meter.end_ns = meter.sim->now_ns + duration_ns;
    bool ended_early = sim_run_until(meter.sim, between_events, NULL, duration_ns);
    assert(!ended_early && !meter.payer);
    (void)ended_early;
}

bool meter_is_busy(uint64_t machine) {
    return meter.sim->machines[machine]->busy_until_ns > meter.sim->now_ns;
}

struct work meter_take(uint64_t machine) {
    struct work work = meter.charged[machine];
    meter.charged[machine] = (struct work){0};
    return work;
}
