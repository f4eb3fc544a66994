/* range_checksum.c - a node's side of the protocol in the header. */
#include "range_checksum.h"

#include "codec.h"
#include "mem.h"
#include "ranges_internal.h"
#include "rpc_service.h"
#include "store_early.h"

#define PAUSE_LIMIT_NS (2 * NS_PER_S)
#define CATCH_UP_LIMIT_NS (10 * NS_PER_S)
#define CHOICE_LIMIT_NS (1500 * NS_PER_MS) /* within the followers' pause */
#define POLL_INTERVAL_NS NS_PER_MS

/*   DONE, PAUSED, CATCHING_UP   pause_range   PAUSED
 *   PAUSED                      choose_index  CHOOSING      (the leader)
 *   PAUSED                      catch_up      CATCHING_UP   (a follower)
 *   CHOOSING, CATCHING_UP       start_scan    SCANNING
 *   SCANNING                    on_scanned    DONE
 *   any other                   abandon       DONE */
enum checksum_state {
    CHECKSUM_DONE,
    CHECKSUM_PAUSED,
    CHECKSUM_CHOOSING,
    CHECKSUM_CATCHING_UP,
    CHECKSUM_SCANNING
};

/* Belongs to the lane while the state is SCANNING. */
struct checksum_scan {
    struct engine *engine;
    struct engine_snapshot *snapshot;
    struct range_spans spans;
    uint64_t range;
    uint64_t checksum, keys, size_bytes;
    struct error error;
};

struct checksum_service {
    struct ranges *ranges;
    struct env *env;
    enum checksum_state state;
    uint64_t client, range, epoch, index;
    uint64_t deadline_ns; /* of CATCHING_UP */
    struct env_timer timer;
    struct env_work work;
    struct checksum_scan scan;
};

static void resume_applying(struct checksum_service *service) {
    const struct local_range *range = ranges_find(service->ranges, service->range);
    env_timer_stop(&service->timer);
    if (!range) return;
    replica_limit_apply(range->replica, 0);
    store_suspend_early(range->store, false);
}

static void abandon(struct checksum_service *service, enum status status, const char *reason) {
    resume_applying(service);
    error_set(&service->scan.error, status, "%s", reason);
    service->state = CHECKSUM_DONE;
}

/* ---- scanning ------------------------------------------------------------------------------- */

/* The timestamp bound is left out. It is no part of the log: each replica keeps its own, and any
 * value above its data's timestamps is right (store_apply.c). */
static enum status scan_span(struct checksum_scan *scan, struct data_span span) {
    uint8_t bytes[STORE_LOCAL_KEY_BYTES];
    struct slice bound_key = store_local_key(scan->range, 't', bytes);
    struct engine_iterator_options options = {
        .lower = span.start, .upper = span.end, .snapshot = scan->snapshot};
    struct engine_iterator *it = engine_iterator_new(scan->engine, &options);
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
        struct slice key = engine_iterator_key(it), value = engine_iterator_value(it);
        if (slice_equal(key, bound_key)) continue;
        scan->checksum = checksum64(value, checksum64(key, scan->checksum));
        scan->keys++;
        scan->size_bytes += key.len + value.len;
    }
    enum status status = engine_iterator_status(it, &scan->error);
    engine_iterator_free(it);
    return status;
}

static void scan_on_lane(void *arg) {
    struct checksum_scan *scan = &((struct checksum_service *)arg)->scan;
    for (size_t i = 0; i < scan->spans.count && scan->error.status == STATUS_OK; i++)
        scan->error.status = scan_span(scan, scan->spans.spans[i]);
}

static void on_scanned(void *arg) {
    struct checksum_service *service = arg;
    engine_snapshot_release(service->scan.engine, service->scan.snapshot);
    range_spans_deinit(&service->scan.spans);
    service->state = CHECKSUM_DONE;
}

/* The engine holds the range exactly as of service->index. */
static void start_scan(struct checksum_service *service, const struct local_range *range) {
    const struct ranges_options *options = &service->ranges->options;
    service->scan = (struct checksum_scan){.engine = options->engine,
                                           .snapshot = engine_snapshot_new(options->engine),
                                           .range = range->id};
    range_spans_init(&service->scan.spans, range->descriptor, options->layout);
    resume_applying(service);
    service->state = CHECKSUM_SCANNING;
    service->work = (struct env_work){.run = scan_on_lane, .done = on_scanned, .arg = service};
    env_work_submit(service->env, LANE_SCAN, &service->work);
}

/* ---- the leader chooses the index ----------------------------------------------------------- */

/* Returns false to be called again. A frozen range's keys may belong to its neighbour already. */
static bool try_index(struct checksum_service *service) {
    const struct local_range *range = ranges_find(service->ranges, service->range);
    if (!range || range->descriptor->epoch != service->epoch ||
        range->descriptor->phase == RANGE_FROZEN) {
        abandon(service, STATUS_BUSY, "the range is changing");
    } else if (!store_leads(range->store, NULL)) {
        abandon(service, STATUS_BUSY, "this node does not lead the range");
    } else if (replica_apply_is_idle(range->replica) && !store_has_early_writes(range->store)) {
        service->index = replica_raft_status(range->replica).applied; /* invariant 1 */
        start_scan(service, range);
    } else {
        store_suspend_early(range->store, true);
        return false;
    }
    return true;
}

static void choose_index(struct checksum_service *service) {
    uint64_t deadline_ns = env_deadline_ns(service->env, CHOICE_LIMIT_NS);
    resume_applying(service);
    service->state = CHECKSUM_CHOOSING;
    while (!try_index(service)) {
        if (env_now_ns(service->env) < deadline_ns && task_sleep(service->env, POLL_INTERVAL_NS))
            continue;
        abandon(service, STATUS_BUSY, "a transaction in the range is undecided");
        return;
    }
}

/* ---- a follower goes there ------------------------------------------------------------------ */

static void poll_replica(struct checksum_service *service) {
    const struct local_range *range = ranges_find(service->ranges, service->range);
    uint64_t applied = range ? replica_raft_status(range->replica).applied : 0;
    if (!range || applied > service->index)
        abandon(service, STATUS_BUSY, "the replica has passed the log index");
    else if (applied == service->index && replica_apply_is_idle(range->replica))
        start_scan(service, range);
    else if (env_now_ns(service->env) >= service->deadline_ns)
        abandon(service, STATUS_DEADLINE, "the replica does not catch up with its leader");
    else
        env_timer_start(service->env, &service->timer,
                        env_deadline_ns(service->env, POLL_INTERVAL_NS));
}

static void catch_up(struct checksum_service *service, const struct local_range *range,
                     uint64_t index) {
    service->state = CHECKSUM_CATCHING_UP;
    service->index = index;
    service->deadline_ns = env_deadline_ns(service->env, CATCH_UP_LIMIT_NS);
    replica_limit_apply(range->replica, index);
    poll_replica(service);
}

static void on_timer(void *arg) {
    struct checksum_service *service = arg;
    if (service->state == CHECKSUM_CATCHING_UP)
        poll_replica(service);
    else
        abandon(service, STATUS_BUSY, "the pause has expired"); /* invariant 2 */
}

/* ---- requests ------------------------------------------------------------------------------- */

static enum status refuse_busy(struct error *error) {
    return error_set(error, STATUS_BUSY, "the node is computing another checksum");
}

static enum status pause_range(struct checksum_service *service, const struct local_range *range,
                               const Cairn__ChecksumRequest *request, struct error *error) {
    bool waits = service->state == CHECKSUM_PAUSED || service->state == CHECKSUM_CATCHING_UP;
    if (service->state != CHECKSUM_DONE && !(waits && request->client == service->client))
        return refuse_busy(error);
    resume_applying(service);
    service->state = CHECKSUM_PAUSED;
    service->client = request->client;
    service->range = request->range;
    service->epoch = request->epoch;
    service->index = 0;
    /* From what is committed, so that a series of pauses cannot hold the replica back for good. */
    replica_limit_apply(range->replica, replica_raft_status(range->replica).commit);
    env_timer_start(service->env, &service->timer, env_deadline_ns(service->env, PAUSE_LIMIT_NS));
    return STATUS_OK;
}

enum status checksum_execute(struct checksum_service *service, uint32_t method,
                             const Cairn__ChecksumRequest *request, Cairn__ChecksumReply *reply,
                             struct error *error) {
    const struct local_range *range = ranges_find(service->ranges, request->range);
    if (!range) return error_set(error, STATUS_NOT_FOUND, "the node has no replica of the range");
    if (method == METHOD_CHECKSUM_PAUSE)
        TRY(pause_range(service, range, request, error));
    else if (request->client != service->client || request->range != service->range)
        return refuse_busy(error);
    else if (service->state == CHECKSUM_PAUSED && request->index == 0)
        choose_index(service);
    else if (service->state == CHECKSUM_PAUSED)
        catch_up(service, range, request->index);
    cairn__checksum_reply__init(reply);
    reply->index = service->index;
    reply->done = service->state == CHECKSUM_DONE;
    if (!reply->done) return STATUS_OK;
    reply->checksum = service->scan.checksum;
    reply->keys = service->scan.keys;
    reply->size_bytes = service->scan.size_bytes;
    *error = service->scan.error;
    return error->status;
}

static enum status serve(void *service, struct rpc_job *job, struct error *error) {
    Cairn__ChecksumReply reply;
    TRY(checksum_execute(service, job->method, job->message, &reply, error));
    rpc_pack(&job->reply, &reply.base);
    return STATUS_OK;
}

static void deinit(void *service) { env_timer_stop(&((struct checksum_service *)service)->timer); }

struct checksum_service *checksum_serve(struct ranges *ranges, struct rpc_server *server) {
    static const struct rpc_procedure table[] = {{METHOD_CHECKSUM_PAUSE, "checksum pause", serve,
                                                  .takes = &cairn__checksum_request__descriptor},
                                                 {METHOD_CHECKSUM, "checksum", serve,
                                                  .takes = &cairn__checksum_request__descriptor,
                                                  .suspends = true}};
    struct tasks *tasks = ranges->options.tasks;
    struct checksum_service *service = TASKS_NEW(tasks, struct checksum_service, deinit);
    service->ranges = ranges;
    service->env = ranges->options.env;
    env_timer_init(&service->timer, on_timer, service);
    rpc_serve(server, tasks, &(struct rpc_service){table, ARRAY_LEN(table), .arg = service});
    return service;
}
