/* cluster_clock.c - the shell around clock_core.h: the group's entries, proofs, the nodes that ask.
 * How this node asks others is in cluster_clock_draw.c. */
#include "cluster_clock.h"

#include <assert.h>

#include "clock.pb-c.h"
#include "cluster_clock_internal.h"
#include "mem.h"
#include "rpc_service.h"

enum { UNPACK_MEMORY_BYTES = 1024 };
#define SLOW_MARGIN_MAX_NS (10 * NS_PER_S)

/* ---- the bound as bytes --------------------------------------------------------------------- */

static void pack_bound(struct buf *out, hlc_timestamp bound) {
    Cairn__ClockBound message = CAIRN__CLOCK_BOUND__INIT;
    message.bound = bound;
    rpc_pack(out, &message.base);
}

static enum status unpack_bound(struct slice bytes, hlc_timestamp *out, struct error *error) {
    struct arena arena;
    arena_init(&arena, UNPACK_MEMORY_BYTES);
    const Cairn__ClockBound *message =
        (const Cairn__ClockBound *)rpc_unpack(&cairn__clock_bound__descriptor, bytes, &arena);
    if (message != NULL) *out = message->bound;
    arena_deinit(&arena);
    return message != NULL
               ? STATUS_OK
               : error_set(error, STATUS_CORRUPT, "the timestamp oracle's bound is malformed");
}

/* A new clock has none, and begins at 0. */
static enum status read_bound(struct cluster_clock *clock, struct error *error) {
    const struct cluster_clock_options *options = &clock->options;
    struct buf value = BUF_INIT;
    enum status status = engine_get(options->engine, NULL, options->key, 0, &value, error);
    if (status == STATUS_OK) status = unpack_bound(buf_slice(&value), &clock->applying, error);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* ---- what the core wants -------------------------------------------------------------------- */

struct clock_event clock_event_now(const struct cluster_clock *clock, enum clock_event_type type) {
    struct replicator *replicator = clock->replicator;
    bool leased = replicator != NULL && replicator->ops->lease_end != NULL;
    return (struct clock_event){.type = type,
                                .now_ns = env_now_ns(clock->options.env),
                                .wall_ns = clock->wall_ns(clock->wall_arg),
                                .lease_end_ns =
                                    leased ? replicator->ops->lease_end(replicator) : 0};
}

/* On slow disks the wall clock would pass every bound before it is committed, and no ticket would
 * ever be given out. A bound must outlast its own raise and the next. One slow raise alone does not
 * count: after a failover, tickets are ahead of the wall clock by the margin. */
static void adapt_margin(struct cluster_clock *clock, uint64_t now_ns) {
    struct clock_margin *margin = &clock->margin;
    uint64_t took_ns = now_ns - margin->proposed_ns;
    uint64_t usual_ns = took_ns < margin->took_ns ? took_ns : margin->took_ns;
    uint64_t slow_ns = 3 * usual_ns < SLOW_MARGIN_MAX_NS ? 3 * usual_ns : SLOW_MARGIN_MAX_NS;
    bool is_slow = usual_ns > (CLOCK_AHEAD_NS + margin->configured_ns) / 4 * 3;
    margin->took_ns = took_ns;
    clock->core.extra_ahead_ns = margin->configured_ns + (is_slow ? slow_ns : 0);
}

static void on_raised(struct proposal *proposal, enum status status, uint64_t index) {
    struct cluster_clock *clock = proposal->arg;
    struct clock_event event = clock_event_now(clock, CLOCK_EVENT_RAISED);
    (void)index;
    event.ok = status == STATUS_OK;
    if (event.ok) adapt_margin(clock, event.now_ns);
    clock_handle(clock, &event);
}

/* So few bytes that a full disk takes them, too (replica.c). */
static void raise_bound(struct cluster_clock *clock, hlc_timestamp bound) {
    struct buf payload = BUF_INIT;
    pack_bound(&payload, bound);
    clock->margin.proposed_ns = env_now_ns(clock->options.env);
    clock->proposal =
        (struct proposal){.payload = buf_slice(&payload), .done = on_raised, .arg = clock};
    clock->replicator->ops->propose(clock->replicator, &clock->proposal);
    buf_deinit(&payload);
    counter_add(clock->bounds, 1);
}

static void on_proved(struct read_barrier *barrier, enum status status) {
    struct cluster_clock *clock = barrier->arg;
    struct clock_event event = clock_event_now(clock, CLOCK_EVENT_PROVED);
    event.ok = status == STATUS_OK;
    clock_handle(clock, &event);
}

static void prove(struct cluster_clock *clock) {
    clock->barrier = (struct read_barrier){.done = on_proved, .arg = clock};
    clock->replicator->ops->read_barrier(clock->replicator, &clock->barrier);
}

/* The call that a node waits with; NULL: none. It is forgotten here. */
static struct rpc_call *take_call(struct cluster_clock *clock, uint64_t node_id) {
    for (size_t i = 0; i < clock->caller_count; i++) {
        if (clock->callers[i].node_id != node_id) continue;
        struct rpc_call *call = clock->callers[i].call;
        clock->callers[i] = clock->callers[--clock->caller_count];
        return call;
    }
    return NULL;
}

static void refuse_call(struct rpc_call *call, enum status status, const char *why) {
    struct error error;
    (void)error_set(&error, status, "%s", why);
    rpc_reply_error(call, &error);
}

static void answer_node(struct cluster_clock *clock, const struct clock_answer *answer) {
    Cairn__ClockTickets message = CAIRN__CLOCK_TICKETS__INIT;
    struct rpc_call *call = take_call(clock, answer->node);
    if (call == NULL) return;
    message.first = answer->first;
    if (answer->first != 0)
        rpc_reply_message(call, &message.base);
    else
        refuse_call(call, STATUS_NOT_LEADER, "this node does not lead the clock");
}

/* Our own draws come last: their owners may draw again. */
static void give_answers(struct cluster_clock *clock, const struct clock_update *update) {
    const struct clock_answer *own = NULL;
    for (size_t i = 0; i < update->answer_count; i++) {
        const struct clock_answer *answer = &update->answers[i];
        if (answer->first != 0) ticket_heard(&clock->tickets, answer->first + answer->count - 1);
        if (answer->node == clock->options.node_id)
            own = answer;
        else
            answer_node(clock, answer);
    }
    if (own != NULL) draws_answered(clock, own->first);
}

void clock_handle(struct cluster_clock *clock, const struct clock_event *event) {
    struct clock_update update;
    clock_step(&clock->core, event, &update);
    if (update.bound != 0) raise_bound(clock, update.bound);
    if (update.prove) prove(clock);
    if (update.deadline_ns != UINT64_MAX)
        env_timer_start(clock->options.env, &clock->tick, update.deadline_ns);
    give_answers(clock, &update);
}

static void on_tick(void *arg) {
    struct clock_event event = clock_event_now(arg, CLOCK_EVENT_TICK);
    clock_handle(arg, &event);
}

/* ---- the state machine ---------------------------------------------------------------------- */

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    struct cluster_clock *clock = self;
    hlc_timestamp bound = 0;
    TRY(unpack_bound(entry->payload, &bound, error));
    if (bound <= clock->applying) return STATUS_OK;
    clock->applying = bound;
    write_batch_put(batch, clock->options.key, entry->payload);
    return STATUS_OK;
}

static void applied(void *self, uint64_t index) {
    struct cluster_clock *clock = self;
    struct clock_event event = clock_event_now(clock, CLOCK_EVENT_BOUND);
    (void)index;
    event.bound = clock->applying;
    clock_handle(clock, &event);
}

static void on_leader(void *self, bool leads, uint64_t term) {
    struct cluster_clock *clock = self;
    struct clock_event event =
        clock_event_now(clock, leads ? CLOCK_EVENT_LEADS : CLOCK_EVENT_FOLLOWS);
    clock->term = term;
    clock_handle(clock, &event);
}

static void restored(void *self, uint64_t index) {
    struct cluster_clock *clock = self;
    struct error error;
    if (read_bound(clock, &error) != STATUS_OK)
        env_fatal(clock->options.env, "cannot read the clock's bound: %s", error.message);
    else
        applied(clock, index);
}

const struct state_machine_ops cluster_clock_machine = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};

/* ---- nodes that ask ------------------------------------------------------------------------- */

static void count_request(struct cluster_clock *clock, uint64_t now_ns) {
    uint64_t elapsed_ns = now_ns - clock->requests.since_ns;
    clock->requests.count++;
    if (elapsed_ns < NS_PER_S) return;
    clock->requests.per_s = clock->requests.count * NS_PER_S / elapsed_ns;
    clock->requests.since_ns = now_ns;
    clock->requests.count = 0;
}

uint64_t cluster_clock_requests_per_s(const struct cluster_clock *clock) {
    bool is_recent = env_now_ns(clock->options.env) - clock->requests.since_ns < 2 * NS_PER_S;
    return is_recent ? clock->requests.per_s : 0;
}

static enum status on_asked(void *arg, struct rpc_job *job, struct error *error) {
    struct cluster_clock *clock = arg;
    const struct cluster_clock_options *options = &clock->options;
    const Cairn__ClockDraw *draw = job->message;
    uint64_t node_id = rpc_call_peer(job->call)->node_id;
    struct clock_event event = clock_event_now(clock, CLOCK_EVENT_ASKED);
    event.node = node_id;
    event.count = draw->count;
    if (node_id == 0 || options->client(options->client_arg, node_id) == NULL)
        return error_set(error, STATUS_INVALID,
                         "only members of the cluster may request timestamps");
    if (event.count == 0 || event.count > CLOCK_TICKETS_MAX)
        return error_set(error, STATUS_INVALID, "malformed timestamp request");
    count_request(clock, event.now_ns);
    struct rpc_call *older = take_call(clock, node_id);
    if (older != NULL) refuse_call(older, STATUS_CANCELLED, "the node has asked again");
    if (clock->caller_count == CLOCK_ASKERS_MAX)
        return error_set(error, STATUS_BUSY, "too many nodes are waiting for timestamps");
    clock->callers[clock->caller_count++] =
        (struct clock_caller){.node_id = node_id, .call = rpc_job_take_call(job)};
    clock_handle(clock, &event);
    return STATUS_OK;
}

static enum status on_who_leads(void *arg, struct rpc_job *job, struct error *error) {
    const struct cluster_clock *clock = arg;
    (void)error;
    leader_poll_reply(rpc_job_take_call(job), clock->core.leads ? clock->term : 0, SLICE_EMPTY);
    return STATUS_OK;
}

/* ---- its life ------------------------------------------------------------------------------- */

static uint64_t own_wall_ns(void *env) { return env_wall_ns(env); }

struct cluster_clock *cluster_clock_new(const struct cluster_clock_options *options) {
    static const struct ticket_clock_ops ops = {.draw = draws_add};
    struct cluster_clock *clock = MEM_NEW(struct cluster_clock);
    clock->tickets.ops = &ops;
    clock->options = *options;
    cluster_clock_set_wall(clock, own_wall_ns, options->env);
    clock->bounds = metrics_counter(options->metrics, "cairn_clock_bounds_total",
                                    "Timestamp bounds proposed as the oracle's leader.");
    env_timer_init(&clock->tick, on_tick, clock);
    draws_init(clock);
    return clock;
}

static void limit_frames(struct cluster_clock *clock) {
    if (clock->rpc != NULL)
        clock->rpc->clock_limit = clock->replicator != NULL ? &clock->core.bound : NULL;
}

enum status cluster_clock_attach(struct cluster_clock *clock, struct replicator *replicator,
                                 struct error *error) {
    TRY(read_bound(clock, error));
    clock->replicator = replicator;
    clock->core.raising = clock->core.proving = false; /* an earlier replica answers no more */
    limit_frames(clock);
    applied(clock, 0);
    return STATUS_OK;
}

void cluster_clock_detach(struct cluster_clock *clock) {
    clock->replicator = NULL;
    clock->applying = 0; /* the engine loses the bound: the next replica must write its own */
    limit_frames(clock);
    on_leader(clock, false, 0);
}

void cluster_clock_serve(struct cluster_clock *clock, struct rpc_server *server,
                         struct tasks *tasks) {
    static const struct rpc_procedure table[] = {
        {METHOD_CLOCK_DRAW, "clock draw", on_asked, .takes = &cairn__clock_draw__descriptor},
        {METHOD_CLOCK_WHO_LEADS, "clock who leads", .run = on_who_leads}};
    rpc_serve(server, tasks, &(struct rpc_service){table, ARRAY_LEN(table), .arg = clock});
}

void cluster_clock_free(struct cluster_clock *clock) {
    if (clock == NULL) return;
    assert(cluster_clock_tickets(clock)->time == NULL); /* cluster_time_free clears it */
    env_timer_stop(&clock->tick);
    draws_deinit(clock);
    for (size_t i = 0; i < clock->caller_count; i++)
        refuse_call(clock->callers[i].call, STATUS_CANCELLED, "the node is stopping");
    mem_free(clock);
}

struct ticket_clock *cluster_clock_tickets(struct cluster_clock *clock) {
    return &clock->tickets;
}

void cluster_clock_set_ahead(struct cluster_clock *clock, uint64_t ahead_ns) {
    clock->core.extra_ahead_ns -= clock->margin.configured_ns;
    clock->margin.configured_ns = ahead_ns - CLOCK_AHEAD_NS;
    clock->core.extra_ahead_ns += clock->margin.configured_ns;
}

void cluster_clock_set_wall(struct cluster_clock *clock, uint64_t (*wall_ns)(void *arg),
                            void *arg) {
    clock->wall_ns = wall_ns;
    clock->wall_arg = arg;
}

hlc_timestamp cluster_clock_bound(const struct cluster_clock *clock) { return clock->core.bound; }

uint64_t cluster_clock_messages(const struct cluster_clock *clock) {
    return clock->draws.messages->value;
}

void cluster_clock_tell_frames(struct cluster_clock *clock, struct rpc_context *rpc) {
    rpc->clock = &clock->tickets.known;
    clock->rpc = rpc;
    limit_frames(clock);
}
