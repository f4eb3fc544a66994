/* range_checksum.c - a node's side of the protocol in the header. */
#include "range_checksum.h"

#include "codec.h"
#include "mem.h"
#include "ranges_internal.h"
#include "rpc_service.h"

#define PAUSE_LIMIT_NS (2 * NS_PER_S)
#define CATCH_UP_LIMIT_NS (10 * NS_PER_S)
#define QUIESCE_WAIT_MIN_NS (50 * NS_PER_MS)
#define QUIESCE_WAIT_MAX_NS (500 * NS_PER_MS)
#define POLL_INTERVAL_NS NS_PER_MS

/*   DONE, PAUSED, CATCHING_UP   pause_range   PAUSED
 *   PAUSED                      quiesce       QUIESCING     (the leader)
 *   PAUSED                      catch_up      CATCHING_UP   (a follower)
 *   QUIESCING, CATCHING_UP      start_scan    SCANNING
 *   SCANNING                    on_scanned    DONE
 *   any other                   abandon       DONE */
enum checksum_state {
    CHECKSUM_DONE,
    CHECKSUM_PAUSED,
    CHECKSUM_QUIESCING,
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
    struct rpc_call *call; /* of QUIESCING */
    struct env_work work;
    struct checksum_scan scan;
};

static void resume_applying(struct checksum_service *service) {
    const struct local_range *range = ranges_find(service->ranges, service->range);
    env_timer_stop(&service->timer);
    if (range) replica_limit_apply(range->replica, 0);
}

static void abandon(struct checksum_service *service, enum status status, const char *reason) {
    resume_applying(service);
    error_set(&service->scan.error, status, "%s", reason);
    service->state = CHECKSUM_DONE;
}

static void reply(const struct checksum_service *service, struct rpc_call *call) {
    Cairn__ChecksumReply message = CAIRN__CHECKSUM_REPLY__INIT;
    message.index = service->index;
    message.done = service->state == CHECKSUM_DONE;
    if (message.done) {
        message.checksum = service->scan.checksum;
        message.keys = service->scan.keys;
        message.size_bytes = service->scan.size_bytes;
    }
    if (message.done && service->scan.error.status != STATUS_OK)
        rpc_reply_error(call, &service->scan.error);
    else
        rpc_reply_message(call, &message.base);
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

/* Like a split, the command waits for the writes under way, and new ones wait behind it. It
 * writes nothing. The payload is the longest wait in nanoseconds. */
static enum status quiesce_declare(struct evaluation *evaluation, struct error *error) {
    const struct held_range *range = evaluation->command->context;
    if (!evaluation_is_for_node(evaluation) || evaluation->payload.len != sizeof(uint64_t))
        return error_set(error, STATUS_INVALID, "only a node may quiesce a range");
    evaluation->stamps_nothing = true;
    evaluation->latch_patience_ns = load_u64le(evaluation->payload.data);
    struct slice start = arena_dup_slice(evaluation->arena, range->seen.descriptor->start);
    struct slice end = arena_dup_slice(evaluation->arena, range->seen.descriptor->end);
    declaration_add(evaluation, span_range(STORE_SPACE_DATA, start, end), SPAN_WRITE);
    start = range_own_key(evaluation, range->seen.id, "");
    end = range_own_key(evaluation, range->seen.id + 1, "");
    declaration_add(evaluation, span_range(STORE_SPACE_LOCAL, start, end), SPAN_WRITE);
    bool is_stuck = store_undecided_ns(range->seen.store) >
                    evaluation->latch_patience_ns + store_slack_ns(range->seen.store);
    return is_stuck ? range_check_decided(evaluation, error) : STATUS_OK;
}

static enum status quiesce_evaluate(struct evaluation *evaluation, struct error *error) {
    return range_check_decided(evaluation, error); /* invariant 1 */
}

void range_checksum_register(struct held_range *range) {
    range->quiesce = (struct command){RANGE_QUIESCE, COMMAND_WRITE,   "range_quiesce",
                                      range,         quiesce_declare, quiesce_evaluate};
    store_register(range->seen.store, &range->quiesce);
}

/* A success comes in the same step as the evaluation: nothing has been applied since. A failure may
 * come while the ranges are being freed, and must not touch them. */
static void on_quiesced(void *arg, const struct store_result *result) {
    struct checksum_service *service = arg;
    if (result->status != STATUS_OK) {
        error_set(&service->scan.error, STATUS_BUSY, "%s", result->error->message);
        service->state = CHECKSUM_DONE;
        reply(service, service->call);
        return;
    }
    const struct local_range *range = ranges_find(service->ranges, service->range);
    if (range && range->descriptor->epoch == service->epoch &&
        replica_apply_is_idle(range->replica)) {
        service->index = replica_raft_status(range->replica).applied;
        start_scan(service, range);
    } else {
        abandon(service, STATUS_BUSY, "the range is changing");
    }
    reply(service, service->call);
}

static void quiesce(struct checksum_service *service, const struct local_range *range,
                    uint32_t retries, struct rpc_call *call) {
    struct request request = request_init(env_deadline_ns(service->env, PAUSE_LIMIT_NS));
    request.principal = PRINCIPAL_NODE;
    uint64_t wait_ns = QUIESCE_WAIT_MIN_NS + retries * QUIESCE_WAIT_MIN_NS;
    uint8_t payload[sizeof(uint64_t)];
    store_u64le(payload, wait_ns < QUIESCE_WAIT_MAX_NS ? wait_ns : QUIESCE_WAIT_MAX_NS);
    resume_applying(service);
    service->state = CHECKSUM_QUIESCING;
    service->call = call;
    store_execute(range->store, RANGE_QUIESCE, slice_of(payload, sizeof(payload)), &request,
                  on_quiesced, service);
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

static enum status refuse_missing(struct error *error) {
    return error_set(error, STATUS_NOT_FOUND, "the node has no replica of the range");
}

static enum status refuse_busy(struct error *error) {
    return error_set(error, STATUS_BUSY, "the node is computing another checksum");
}

static enum status pause_range(void *arg, struct rpc_job *job, struct error *error) {
    struct checksum_service *service = arg;
    const Cairn__ChecksumRequest *request = job->message;
    const struct local_range *range = ranges_find(service->ranges, request->range);
    if (!range) return refuse_missing(error);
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
    reply(service, rpc_job_take_call(job));
    return STATUS_OK;
}

static enum status compute_checksum(void *arg, struct rpc_job *job, struct error *error) {
    struct checksum_service *service = arg;
    const Cairn__ChecksumRequest *request = job->message;
    const struct local_range *range = ranges_find(service->ranges, request->range);
    if (!range) return refuse_missing(error);
    if (request->client != service->client || request->range != service->range)
        return refuse_busy(error);
    if (service->state == CHECKSUM_PAUSED && request->index == 0) {
        quiesce(service, range, request->retries, rpc_job_take_call(job));
    } else {
        if (service->state == CHECKSUM_PAUSED) catch_up(service, range, request->index);
        reply(service, rpc_job_take_call(job));
    }
    return STATUS_OK;
}

static void deinit(void *service) { env_timer_stop(&((struct checksum_service *)service)->timer); }

void checksum_serve(struct ranges *ranges, struct rpc_server *server) {
    static const struct rpc_procedure table[] = {{METHOD_CHECKSUM_PAUSE, "checksum pause",
                                                  pause_range,
                                                  .takes = &cairn__checksum_request__descriptor},
                                                 {METHOD_CHECKSUM, "checksum", compute_checksum,
                                                  .takes = &cairn__checksum_request__descriptor}};
    struct tasks *tasks = ranges->options.tasks;
    struct checksum_service *service = TASKS_NEW(tasks, struct checksum_service, deinit);
    service->ranges = ranges;
    service->env = ranges->options.env;
    env_timer_init(&service->timer, on_timer, service);
    rpc_serve(server, tasks, &(struct rpc_service){table, ARRAY_LEN(table), .arg = service});
}
