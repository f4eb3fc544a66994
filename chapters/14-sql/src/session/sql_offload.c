/* sql_offload.c - see sql_offload.h. */
#include "sql_offload.h"

#include <utlist.h>

#include "co.h"
#include "mem.h"
#include "sql_server.h"

struct sql_offload_turn {
    struct cancel_waiter waiter;
    struct co *co;
    struct sql_offload_turn *prev, *next;
};

/* On the heap, because a connection that is closed cannot wait for it. */
struct job {
    struct env_work work;
    void (*run)(void *data);
    struct co *waiter; /* NULL once either side has finished; the other one frees the job */
    max_align_t data[];
};

static void run_job(void *arg) {
    struct job *job = arg;
    job->run(job->data);
}

static void release_job(struct job *job) {
    if (job->waiter)
        job->waiter = NULL;
    else
        mem_free(job);
}

static void on_job_done(void *arg) {
    struct job *job = arg;
    if (job->waiter) co_wake(job->waiter);
    release_job(job);
}

static enum status run_on_lane(struct env *env, void (*run)(void *data), void *data,
                               size_t size_bytes) {
    struct job *job = mem_zalloc(sizeof(*job) + size_bytes);
    enum status status = STATUS_OK;
    job->work = (struct env_work){.run = run_job, .done = on_job_done, .arg = job};
    job->run = run;
    job->waiter = co_self();
    memcpy(job->data, data, size_bytes);
    env_work_submit(env, LANE_SCAN, &job->work);
    while (status == STATUS_OK && job->waiter)
        status = co_await();
    if (status == STATUS_OK) memcpy(data, job->data, size_bytes);
    release_job(job);
    return status;
}

static void on_cancel(struct cancel_waiter *waiter) {
    co_wake(CONTAINER_OF(waiter, struct sql_offload_turn, waiter)->co);
}

enum status sql_offload(struct sql_context *context, void (*run)(void *data), void *data,
                        size_t size_bytes, struct sql_error *error) {
    struct sql_server *server = context->server;
    struct sql_offload_turn turn = {.waiter.on_cancel = on_cancel, .co = co_self()};
    enum status status = STATUS_OK;
    if (context->cancel.cancelled) return sql_error_from_status(error, STATUS_CANCELLED);
    DL_APPEND(server->offload_queue, &turn);
    cancel_token_wait(&context->cancel, &turn.waiter);
    while (status == STATUS_OK && !context->cancel.cancelled && server->offload_queue != &turn)
        status = co_await();
    cancel_token_unwait(&context->cancel, &turn.waiter);
    if (status == STATUS_OK && !context->cancel.cancelled)
        status = run_on_lane(server->options.env, run, data, size_bytes);
    DL_DELETE(server->offload_queue, &turn);
    if (server->offload_queue) co_wake(server->offload_queue->co);
    if (context->cancel.cancelled) status = STATUS_CANCELLED;
    return status == STATUS_OK ? STATUS_OK : sql_error_from_status(error, status);
}
