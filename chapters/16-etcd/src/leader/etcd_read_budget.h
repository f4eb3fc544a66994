/* etcd_read_budget.h - admits a node's large reads against a budget of bytes.
 *
 * A read runs on the event loop until its response passes ETCD_LOOP_RESPONSE_MAX or it has to scan
 * for long. It then starts again on a worker thread. Its final size is still unknown, so it first
 * reserves the most that it could return, and waits if the budget is spent. That bounds how much
 * the loop has to copy in one iteration, and so keeps heartbeats on time.
 *
 * Invariants
 *  1. Reads are admitted in order of arrival, and reserve at most ETCD_READ_BUDGET_BYTES in all.
 *  2. While a read waits, another one is on a lane. So the queue is empty once the lanes settle.
 *  3. A read is not evaluated if, when its turn comes, its caller is congested or no longer waits.
 *
 * Loop only. */
#ifndef CAIRN_ETCD_READ_BUDGET_H
#define CAIRN_ETCD_READ_BUDGET_H

#include "etcd_request.h"
#include "etcd_view.h"
#include "request.h"

/* Two responses of the largest size keep two threads of the scan lane busy. The rest is for reads
 * of single keys. */
enum { ETCD_READ_BUDGET_BYTES = 2 * ETCD_MAX_RESPONSE_BYTES + 32 * 1024 * 1024 };

/* Embedded in a read; zero-filled at first. */
struct etcd_admission {
    uint64_t size_bytes; /* to reserve; 0: the read needs no admission */
    enum work_lane lane;
    enum status refusal; /* if not OK, the work must fail with it at once */
    const struct request *request;
    struct env_work *work;
    struct etcd_admission *prev, *next;
};

/* The owner sets `env` and zeroes the rest. There is nothing to free. */
struct etcd_read_budget {
    struct env *env;
    uint64_t reserved_bytes;
    struct etcd_admission *queue;
};

/* Call it before evaluating the request on the loop. Makes the view return WOULD_BLOCK if the
 * response becomes large. */
void etcd_admission_limit(const struct etcd_request *request, struct etcd_view *view);
/* After that evaluation has returned WOULD_BLOCK: sets the size and the lane. */
void etcd_admission_plan(struct etcd_admission *admission, const struct etcd_request *request,
                         const struct etcd_view *view);
/* Call it first in the work's function, on the worker thread. Returns OK, or the refusal with a
 * message. BUSY: the caller is congested. CANCELLED or DEADLINE: the caller no longer waits. */
enum status etcd_admission_check(const struct etcd_admission *admission,
                                 struct error *error) MUST_CHECK;

/* Submits `work` to its lane, now or when the budget allows. The work and its `done` callback
 * always run, even for a refused read. `request` may be NULL, and is borrowed until then. */
void etcd_read_budget_submit(struct etcd_read_budget *budget, struct etcd_admission *admission,
                             const struct request *request, struct env_work *work);
/* Returns the read's reservation to the budget. Call it from the work's `done` callback. */
void etcd_read_budget_release(struct etcd_read_budget *budget, struct etcd_admission *admission);

#endif
