/* worker_threads.c - runs the work of simulated machines on real threads. The linker sends the
 * calls of sim_work_submit here.
 *
 * The simulation waits while a thread runs, so a seed still gives one history. But ThreadSanitizer
 * is told only what a real lane guarantees: submission precedes `run`, and `run` precedes `done`.
 * So it reports whatever the loop or another lane touches between submission and `done`. */
#include <pthread.h>
#include <semaphore.h>

#include "env_sim_impl.h"
#include "harness.h"
#include "mem.h"

#pragma GCC diagnostic ignored "-Wdeprecated-declarations" /* semaphores, on macOS */

/* ThreadSanitizer's annotations, which have no header. */
void happens_before(const char *file, int line, void *tag) __asm__("AnnotateHappensBefore");
void happens_after(const char *file, int line, void *tag) __asm__("AnnotateHappensAfter");
void ignore_sync_begin(const char *file, int line) __asm__("AnnotateIgnoreSyncBegin");
void ignore_sync_end(const char *file, int line) __asm__("AnnotateIgnoreSyncEnd");

void real_submit(struct env *env, enum work_lane lane,
                 struct env_work *work) __asm__("__real_sim_work_submit");
void submit_to_thread(struct env *env, enum work_lane lane,
                      struct env_work *work) __asm__("__wrap_sim_work_submit");

struct worker {
    bool is_started;
    sem_t go, ended;
    struct job *job; /* passed with relaxed atomics, which order nothing */
};

struct job {
    struct env_work proxy, *work;
    struct worker *worker;
};

/* Wakes the other side, if any, and waits for it, unseen by ThreadSanitizer. */
static void take_turns(sem_t *other, sem_t *own) {
    ignore_sync_begin(__FILE__, __LINE__);
    if (other != NULL) sem_post(other);
    while (sem_wait(own) != 0) {
    }
    ignore_sync_end(__FILE__, __LINE__);
}

static void *serve_jobs(void *arg) {
    struct worker *worker = arg;
    take_turns(NULL, &worker->go);
    for (;;) {
        struct job *job = __atomic_load_n(&worker->job, __ATOMIC_RELAXED);
        happens_after(__FILE__, __LINE__, job);
        env_work_run(job->work);
        happens_before(__FILE__, __LINE__, job);
        take_turns(&worker->ended, &worker->go);
    }
    return NULL;
}

/* The jobs of one thread are ordered. So each lane of each machine has its own threads, and a lane
 * with two uses them in turn. */
static struct worker *next_worker(uint64_t machine, enum work_lane lane) {
    static struct {
        struct worker workers[2];
        unsigned jobs;
    } lanes[SIM_MAX_MACHINES + 1][LANE_COUNT];
    unsigned threads = lane == LANE_READ || lane == LANE_SCAN ? 2 : 1;
    struct worker *worker = &lanes[machine][lane].workers[lanes[machine][lane].jobs++ % threads];
    if (worker->is_started) return worker;
    pthread_t thread;
    worker->is_started = true;
    assert_int_equal(0, sem_init(&worker->go, 0, 0));
    assert_int_equal(0, sem_init(&worker->ended, 0, 0));
    assert_int_equal(0, pthread_create(&thread, NULL, serve_jobs, worker));
    pthread_detach(thread);
    return worker;
}

static void run_on_thread(void *arg) {
    struct job *job = arg;
    __atomic_store_n(&job->worker->job, job, __ATOMIC_RELAXED);
    take_turns(&job->worker->go, &job->worker->ended);
}

static void report_job(void *arg) {
    struct job *job = arg;
    struct env_work *work = job->work;
    happens_after(__FILE__, __LINE__, job);
    mem_free(job);
    work->done(work->arg);
}

void submit_to_thread(struct env *env, enum work_lane lane, struct env_work *work) {
    struct job *job = MEM_NEW(struct job);
    *job = (struct job){.proxy = {.run = run_on_thread, .done = report_job, .arg = job},
                        .work = work,
                        .worker = next_worker(sim_machine_of(env)->id, lane)};
    happens_before(__FILE__, __LINE__, job);
    real_submit(env, lane, &job->proxy);
}
