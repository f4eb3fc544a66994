/* test_wal_lanes.c - the log's next segment does not wait for other work. */
#include <pthread.h>
#include <stdio.h>

#include "env_uv.h"
#include "harness.h"
#include "wal.h"

enum { SEGMENT_BYTES = 8192 };

/* Occupies a lane, as a long compaction would, until the awaited file is there. */
struct long_job {
    struct env *env;
    struct env_work work;
    pthread_mutex_t gate; /* the loop holds it until then */
    struct env_timer look;
    char awaited[600];
};

static void pass_gate(void *arg) {
    struct long_job *job = arg;
    pthread_mutex_lock(&job->gate);
    pthread_mutex_unlock(&job->gate);
}

static void stop_loop(void *arg) { env_stop(((struct long_job *)arg)->env); }

static void look_for_file(void *arg) {
    struct long_job *job = arg;
    if (env_file_exists(job->env, job->awaited))
        pthread_mutex_unlock(&job->gate);
    else
        env_timer_start(job->env, &job->look, env_deadline_ns(job->env, NS_PER_MS));
}

/* Otherwise the loop has to make the segment itself, and misses its heartbeats meanwhile. */
TEST("4", 0, next_segment_is_prepared_while_a_compaction_occupies_the_background_lane) {
    struct log log;
    log_init_null(&log);
    const char *dir = harness_tmpdir();
    struct long_job job = {.env = env_uv_new(&log), .gate = PTHREAD_MUTEX_INITIALIZER};
    snprintf(job.awaited, sizeof(job.awaited), "%s/wal-%016x.seg", dir, SEGMENT_BYTES);
    pthread_mutex_lock(&job.gate);
    job.work = (struct env_work){.run = pass_gate, .done = stop_loop, .arg = &job};
    env_work_submit(job.env, LANE_BACKGROUND, &job.work);

    struct wal *wal;
    struct error error;
    struct wal_options options = {.segment_bytes = SEGMENT_BYTES, .on_loop = true};
    assert_ok(wal_open(job.env, dir, &options, NULL, NULL, &wal, &error), &error);
    env_timer_init(&job.look, look_for_file, &job);
    env_timer_start(job.env, &job.look, 0);
    env_run(job.env);

    assert_true(env_file_exists(job.env, job.awaited));
    wal_close(wal);
    env_uv_free(job.env);
}
