/* etcd_read_budget.c - the queue of large reads, and what each of them reserves. */
#include "etcd_read_budget.h"

#include <utlist.h>

/* The other reads return pages or small responses. */
static bool may_be_large(const struct etcd_request *request) {
    return request->op == ETCD_OP_RANGE || request->op == ETCD_OP_TXN;
}

void etcd_admission_limit(const struct etcd_request *request, struct etcd_view *view) {
    view->stops_when_large = may_be_large(request) && view->points.reader.no_wait;
}

/* The evaluation may have missed the cache before it came to the scan. */
static bool scans(const struct etcd_request *request, const struct etcd_view *view) {
    if (request->op != ETCD_OP_RANGE) return view->has_scanned;
    return ((const Etcdserverpb__RangeRequest *)request->message)->range_end.len > 0;
}

static uint64_t size_to_reserve(const struct etcd_request *request, const struct etcd_view *view) {
    if (!may_be_large(request)) return 0;
    if (scans(request, view)) return ETCD_MAX_RESPONSE_BYTES;
    /* A lookup that has merely missed the cache does not wait behind scans. */
    if (view->response_bytes <= ETCD_LOOP_RESPONSE_MAX) return 0;
    /* One key is no larger than the request that stored it. */
    return request->op == ETCD_OP_RANGE ? ETCD_MAX_REQUEST_BYTES : ETCD_MAX_RESPONSE_BYTES;
}

void etcd_admission_plan(struct etcd_admission *admission, const struct etcd_request *request,
                         const struct etcd_view *view) {
    admission->size_bytes = size_to_reserve(request, view);
    admission->lane = scans(request, view) ? LANE_SCAN : LANE_READ;
}

enum status etcd_admission_check(const struct etcd_admission *admission, struct error *error) {
    if (admission->refusal == STATUS_OK) return STATUS_OK;
    return error_set(error, admission->refusal, "a large read was not started: %s",
                     status_text(admission->refusal));
}

static enum status find_refusal(const struct request *request, uint64_t now_ns) {
    if (request == NULL) return STATUS_OK;
    return request_is_congested(request) ? STATUS_BUSY : request_check(request, now_ns);
}

static void admit_waiting(struct etcd_read_budget *budget) {
    while (budget->queue != NULL) {
        struct etcd_admission *next = budget->queue;
        next->refusal = find_refusal(next->request, env_now_ns(budget->env));
        if (next->refusal != STATUS_OK) {
            next->size_bytes = 0;
            next->lane = LANE_READ;
        }
        if (budget->reserved_bytes + next->size_bytes > ETCD_READ_BUDGET_BYTES) return;
        budget->reserved_bytes += next->size_bytes;
        DL_DELETE(budget->queue, next);
        env_work_submit(budget->env, next->lane, next->work);
    }
}

void etcd_read_budget_submit(struct etcd_read_budget *budget, struct etcd_admission *admission,
                             const struct request *request, struct env_work *work) {
    if (admission->size_bytes == 0) {
        env_work_submit(budget->env, admission->lane, work);
        return;
    }
    admission->request = request;
    admission->work = work;
    DL_APPEND(budget->queue, admission);
    admit_waiting(budget);
}

void etcd_read_budget_release(struct etcd_read_budget *budget, struct etcd_admission *admission) {
    if (admission->size_bytes == 0) return;
    budget->reserved_bytes -= admission->size_bytes;
    admission->size_bytes = 0;
    admit_waiting(budget);
}
