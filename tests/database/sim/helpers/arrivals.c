/* arrivals.c - see arrivals.h. */
#include "arrivals.h"

#include "harness.h"

uint64_t machine_of_index(const struct sim_cluster *cluster, uint64_t index) {
    uint64_t machine = 1 + index % (cluster->last_machine - 1);
    return machine < cluster->client_machine ? machine : machine + 1;
}

static void arrive(void *arg) {
    struct arrivals *arrivals = arg;
    uint64_t in_turn = machine_of_index(arrivals->cluster, arrivals->started++);
    arrivals->next_ns += arrivals->interval_ns;
    env_timer_start(arrivals->env, &arrivals->timer, arrivals->next_ns);
    arrivals->start(arrivals->arg, arrivals->gateway != 0 ? arrivals->gateway : in_turn);
}

void arrivals_init(struct arrivals *arrivals, struct sim_cluster *cluster,
                   void (*start)(void *arg, uint64_t machine), void *arg) {
    *arrivals = (struct arrivals){.cluster = cluster,
                                  .env = sim_env(cluster->sim, cluster->client_machine),
                                  .start = start,
                                  .arg = arg};
    env_timer_init(&arrivals->timer, arrive, arrivals);
}

void arrivals_set_rate(struct arrivals *arrivals, uint64_t per_s) {
    env_timer_stop(&arrivals->timer);
    if (per_s == 0) return;
    arrivals->interval_ns = NS_PER_S / per_s;
    uint64_t phase_ns = prng_below(sim_prng(arrivals->cluster->sim), arrivals->interval_ns);
    arrivals->next_ns = env_deadline_ns(arrivals->env, phase_ns);
    env_timer_start(arrivals->env, &arrivals->timer, arrivals->next_ns);
}

struct outcome_counts arrivals_measure(struct arrivals *arrivals, uint64_t duration_ns) {
    struct outcome_counts before = arrivals->counts;
    sim_run(arrivals->cluster->sim, duration_ns);
    return (struct outcome_counts){.succeeded = arrivals->counts.succeeded - before.succeeded,
                                   .failed = arrivals->counts.failed - before.failed,
                                   .unknown = arrivals->counts.unknown - before.unknown};
}

static bool have_all_ended(void *arg) {
    const struct arrivals *arrivals = arg;
    const struct outcome_counts *counts = &arrivals->counts;
    return counts->succeeded + counts->failed + counts->unknown == arrivals->started;
}

void arrivals_drain(struct arrivals *arrivals) {
    arrivals_set_rate(arrivals, 0);
    assert_true(sim_run_until(arrivals->cluster->sim, have_all_ended, arrivals, 60 * NS_PER_S));
}
