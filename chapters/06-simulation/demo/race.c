/* race.c - one program, a hundred runs, on either kind of machine. */
#include "race.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "codec.h"
#include "env_sim.h"
#include "env_uv.h"

enum { RUNS = 100, ROUNDS_MAX = 400 };

static void run_job(void *arg) {
    const struct race_job *job = arg;
    uint8_t page[4096] = {0};
    for (uint64_t i = 0; i < job->rounds; i++)
        store_u64le(page, checksum64(slice_of(page, sizeof(page)), i));
}

static void job_ended(void *arg) {
    struct race_job *job = arg;
    struct race *race = job->race;
    race->order[race->ended++] = job->name;
    if (race->ended == RACE_JOBS) env_stop(race->env);
}

void race_start(struct race *race, struct env *env, uint64_t seed) {
    struct prng prng;
    prng_seed(&prng, seed);
    *race = (struct race){.env = env};
    for (int i = 0; i < RACE_JOBS; i++) {
        struct race_job *job = &race->jobs[i];
        *job = (struct race_job){race, {run_job, job_ended, job, NULL, NULL}, (char)('a' + i), 0};
        job->rounds = prng_between(&prng, 1, ROUNDS_MAX);
        env_work_submit(env, LANE_READ, &job->work);
    }
}

static bool has_ended(void *arg) { return ((const struct race *)arg)->ended == RACE_JOBS; }

static void run_simulated(struct race *race, uint64_t seed) {
    struct sim_options options = {.seed = seed};
    struct sim *sim = sim_new(&options);
    race_start(race, sim_env(sim, sim_add(sim, NULL, NULL)), seed);
    if (!sim_run_until(sim, has_ended, race, NS_PER_S)) puts("the race did not end within 1 s");
    sim_free(sim);
}

static void run_really(struct race *race, uint64_t seed) {
    struct log log;
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    race_start(race, env, seed);
    env_run(env);
    env_uv_free(env);
}

/* An order of the jobs, and in how many runs it was seen. */
struct race_history {
    char order[RACE_JOBS + 1];
    int times;
};

static void count_history(struct race_history *histories, size_t *count, const char *order) {
    size_t i = 0;
    while (i < *count && strcmp(histories[i].order, order) != 0)
        i++;
    if (i == *count) memcpy(histories[(*count)++].order, order, RACE_JOBS + 1);
    histories[i].times++;
}

static void print_history(const char *title, const struct race_history *history) {
    printf("  %s %s, %d of %d\n", title, history->order, history->times, RUNS);
}

void race_repeat(uint64_t seed, bool simulated) {
    struct race_history histories[RUNS] = {0}, *most = histories, *least = histories;
    size_t count = 0;
    for (int run = 0; run < RUNS; run++) {
        struct race race;
        (simulated ? run_simulated : run_really)(&race, seed);
        count_history(histories, &count, race.order);
    }
    for (size_t i = 0; i < count; i++) {
        if (histories[i].times > most->times) most = &histories[i];
        if (histories[i].times <= least->times) least = &histories[i];
    }
    printf("seed %" PRIu64 ", %d runs: %zu different histor%s\n", seed, RUNS, count,
           count == 1 ? "y" : "ies");
    print_history("most often ", most);
    print_history("least often", least);
}
