/* cluster_time_oracle.c - wraps the clock's state machine to add the recorded steps, and gives the
 * oracle its time. */
#include <inttypes.h>

#include "cluster_time.pb-c.h"
#include "cluster_time_internal.h"

/* In the clock group's part of the engine. The value is as in clock_steps_encode. */
#define STEPS_KEY SLICE_LITERAL("\xff-steps")

/* Until a step is committed, timestamps go on as if it had not happened. */
static uint64_t oracle_wall_ns(void *arg) {
    struct cluster_time *time = arg;
    uint64_t now_ns = time_now_ns(time);
    return clock_steps_timestamp_ns(&time->steps, now_ns - (uint64_t)time->oracle.unrecorded_ns);
}

/* ---- recording a step ------------------------------------------------------------------------ */

/* After a failure the next vote tries again. */
static void on_proposed(struct proposal *proposal, enum status status, uint64_t index) {
    struct time_oracle *oracle = proposal->arg;
    (void)status;
    (void)index;
    oracle->proposing = false;
}

static void propose_step(struct cluster_time *time) {
    struct time_oracle *oracle = &time->oracle;
    struct replicator *replicator = replica_replicator(time->group->replica);
    struct clock_steps steps = time->steps;
    struct buf encoded = BUF_INIT, payload = BUF_INIT;
    Cairn__TimeSteps message = CAIRN__TIME_STEPS__INIT;
    uint64_t now_ns = time_now_ns(time);
    clock_steps_add(&steps, now_ns - (uint64_t)oracle->unrecorded_ns, now_ns);
    clock_steps_encode(&steps, &encoded);
    message.steps = rpc_bytes(buf_slice(&encoded));
    rpc_pack(&payload, &message.base);
    oracle->proposing = true;
    oracle->proposal =
        (struct proposal){.payload = buf_slice(&payload), .done = on_proposed, .arg = oracle};
    replicator->ops->propose(replicator, &oracle->proposal);
    buf_deinit(&payload);
    buf_deinit(&encoded);
}

void time_oracle_learn(struct cluster_time *time, const struct clock_steps *steps) {
    struct clock_step step = clock_steps_last(steps);
    if (step.timestamp_ns <= clock_steps_last(&time->steps).timestamp_ns) return;
    int64_t size_ns = (int64_t)(step.after_ns - step.before_ns);
    time->steps = *steps;
    if (time->oracle.role != TIME_LEADS) return;
    time->oracle.unrecorded_ns -= size_ns;
    log_warn(env_log(time->env), "clock",
             "the cluster's time has stepped; AS OF SYSTEM TIME and cairn restore refuse the times "
             "of day that this makes uncertain step_ms=%" PRId64 " timestamps_ahead_ms=%" PRIu64,
             size_ns / (int64_t)NS_PER_MS,
             (clock_steps_timestamp_ns(steps, step.after_ns) - step.after_ns) / NS_PER_MS);
}

/* ---- leading --------------------------------------------------------------------------------- */

/* The step that no earlier leader recorded, judging by the bound; 0: none.
 *
 * A later time normally means that the cluster was idle or off. But if timestamps are ahead after
 * an unexplained backward step, the clocks may have been corrected while nobody was watching, and
 * timestamps must not add that correction to their lead. */
static int64_t missed_step_ns(struct cluster_time *time) {
    const struct clock_steps *steps = &time->steps;
    hlc_timestamp bound = cluster_clock_bound(time->group->clock);
    struct clock_step last = clock_steps_last(steps);
    uint64_t reached_ns = hlc_to_wall_ns(bound) > last.timestamp_ns
                              ? clock_steps_time_ns(steps, bound)
                              : last.after_ns;
    uint64_t now_ns = time_now_ns(time);
    bool went_back = now_ns + CLOCK_LEAD_MAX_NS < reached_ns;
    bool is_suspect = clock_steps_timestamp_ns(steps, reached_ns) > reached_ns &&
                      !clock_steps_cancel_out(steps) &&
                      time->steady_from_ns > reached_ns + CLOCK_LEAD_MAX_NS;
    return went_back || is_suspect ? (int64_t)(now_ns - reached_ns) : 0;
}

void time_oracle_advance(struct cluster_time *time) {
    struct time_oracle *oracle = &time->oracle;
    if (oracle->role == TIME_FOLLOWS || !time->known || time->group->replica == NULL) return;
    if (oracle->role == TIME_ELECTED) oracle->unrecorded_ns = missed_step_ns(time);
    oracle->role = TIME_LEADS;
    if (!oracle->proposing) {
        int64_t min_ns = CLOCK_STEP_MIN_NS;
        if (oracle->unrecorded_ns > -min_ns && oracle->unrecorded_ns < min_ns)
            oracle->unrecorded_ns = 0;
        else
            propose_step(time);
    }
    uint64_t term = oracle->held_term;
    oracle->held_term = 0;
    if (term != 0) cluster_clock_machine.on_leader(time->group->clock, true, term);
}

static void on_leader(void *self, bool leads, uint64_t term) {
    struct cluster_time *time = self;
    struct time_oracle *oracle = &time->oracle;
    oracle->role = leads ? TIME_ELECTED : TIME_FOLLOWS;
    oracle->unrecorded_ns = 0;
    oracle->held_term = leads ? term : 0;
    if (!leads)
        cluster_clock_machine.on_leader(time->group->clock, leads, term);
    else if (time->known)
        time_oracle_advance(time);
    else
        time_start_round_soon(time);
}

/* ---- the state machine ----------------------------------------------------------------------- */

static enum status decode(struct slice bytes, struct clock_steps *out, struct error *error) {
    if (clock_steps_decode(bytes, out)) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "the record of the clock's steps is malformed");
}

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    struct cluster_time *time = self;
    struct arena arena = {0};
    const Cairn__TimeSteps *message = (const Cairn__TimeSteps *)rpc_unpack(
        &cairn__time_steps__descriptor, entry->payload, &arena);
    enum status status;
    if (message != NULL && message->steps.len > 0) {
        status = decode(rpc_slice(message->steps), &time->oracle.applying, error);
        write_batch_put(batch, STEPS_KEY, rpc_slice(message->steps));
    } else {
        status = cluster_clock_machine.apply(time->group->clock, entry, batch, error);
    }
    arena_deinit(&arena);
    return status;
}

static void applied(void *self, uint64_t index) {
    struct cluster_time *time = self;
    time_oracle_learn(time, &time->oracle.applying);
    cluster_clock_machine.applied(time->group->clock, index);
}

static enum status read_steps(struct cluster_time *time, struct error *error) {
    struct buf value = BUF_INIT;
    struct clock_steps steps;
    enum status status = engine_get(time->engine, NULL, STEPS_KEY, 0, &value, error);
    if (status == STATUS_OK) status = decode(buf_slice(&value), &steps, error);
    if (status == STATUS_OK) time_oracle_learn(time, &steps);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void restored(void *self, uint64_t index) {
    struct cluster_time *time = self;
    struct error error;
    if (read_steps(time, &error) != STATUS_OK)
        env_fatal(time->env, "cannot read the clock's steps: %s", error.message);
    else
        cluster_clock_machine.restored(time->group->clock, index);
}

enum status time_oracle_open(struct cluster_time *time, struct error *error) {
    static const struct state_machine_ops machine = {
        .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};
    time->group->machine = &machine;
    time->group->machine_arg = time;
    cluster_clock_set_wall(time->group->clock, oracle_wall_ns, time);
    return read_steps(time, error);
}
