/* closer.c - the rounds of closing, and their commands. Only ranges in demand have any state. */
#include "closer.h"

#include <uthash.h>

#include "closed_core.h"
#include "codec.h"
#include "kv_ranges.h"
#include "mem.h"

#define STEP_TIMEOUT_NS (10 * NS_PER_S)

struct closing_range {
    uint64_t id;
    struct closer *closer;
    struct closing_schedule schedule;
    struct closing_read read;
    uint32_t command;       /* of the current or next step */
    struct env_timer timer; /* runs unless that command is executing */
    UT_hash_handle hh;
};

struct closer {
    struct env *env;
    struct ranges *ranges;
    struct closing_range *by_id;
    struct command commands[3];
    struct counter *published;
};

static struct replica_view view_of(const struct store *store) {
    struct store_status status = store_status(store);
    return (struct replica_view){.leads = status.leads,
                                 .term = status.term,
                                 .span_changes = status.span_changes,
                                 .closed = store_closed_timestamp(store)};
}

/* ---- rounds --------------------------------------------------------------------------------- */

/* A failed round is not retried: the next one closes a later timestamp. */
static void on_step_done(void *arg, const struct store_result *result) {
    struct closing_range *range = arg;
    struct closer *closer = range->closer;
    bool ok = result->status == STATUS_OK;
    counter_add(closer->published, ok && range->command == CLOSE_PUBLISH);
    range->command = ok && range->command == CLOSE_READ ? CLOSE_PUBLISH : CLOSE_READ;
    env_timer_start(closer->env, &range->timer, env_now_ns(closer->env));
}

static void take_step(void *arg) {
    struct closing_range *range = arg;
    struct closer *closer = range->closer;
    const struct local_range *local = ranges_find(closer->ranges, range->id);
    enum closing_action action = local ? CLOSING_BEGIN : CLOSING_STOP;
    if (local && range->command == CLOSE_READ)
        action = closing_next_action(&range->schedule, store_leads(local->store, NULL),
                                     env_now_ns(closer->env));
    if (action == CLOSING_STOP) {
        HASH_DEL(closer->by_id, range);
        mem_free(range);
    } else if (action == CLOSING_WAIT) {
        env_timer_start(closer->env, &range->timer, range->schedule.next_round_ns);
    } else {
        struct request request = request_init(env_deadline_ns(closer->env, STEP_TIMEOUT_NS));
        request.principal = PRINCIPAL_NODE;
        store_execute(local->store, range->command, SLICE_EMPTY, &request, on_step_done, range);
    }
}

/* ---- commands ------------------------------------------------------------------------------- */

/* No command here reads the engine, so all are evaluated on the loop. */
static struct closing_range *find_or_add(const struct evaluation *evaluation) {
    struct closer *closer = evaluation->command->context;
    uint64_t id = store_range(evaluation_store(evaluation));
    struct closing_range *range;
    HASH_FIND(hh, closer->by_id, &id, sizeof(id), range);
    if (range != NULL) return range;
    range = MEM_NEW(struct closing_range);
    *range = (struct closing_range){.id = id, .closer = closer, .command = CLOSE_READ};
    HASH_ADD(hh, closer->by_id, id, sizeof(id), range);
    env_timer_init(&range->timer, take_step, range);
    env_timer_start(closer->env, &range->timer, env_now_ns(closer->env));
    return range;
}

static enum status require_node(struct evaluation *evaluation, struct error *error) {
    if (evaluation_is_for_node(evaluation)) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "only the nodes of the cluster close timestamps");
}

static enum status demand_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct closer *closer = evaluation->command->context;
    struct kv_ranges *routes = ranges_routes(closer->ranges);
    (void)error;
    closing_note_demand(&find_or_add(evaluation)->schedule, env_now_ns(closer->env));
    routes->ops->describe(routes, store_span(evaluation_store(evaluation)).start,
                          evaluation->reply);
    return STATUS_OK;
}

/* The store does the work: it draws a ticket, and waits for the writes that could commit at or
 * below it. No proof of leadership is needed, because a deposed leader cannot publish. */
static enum status read_declare(struct evaluation *evaluation, struct error *error) {
    TRY(require_node(evaluation, error));
    struct replica_view view = view_of(evaluation_store(evaluation));
    struct span span = store_span(evaluation_store(evaluation));
    span.start = arena_dup_slice(evaluation->arena, span.start);
    span.end = arena_dup_slice(evaluation->arena, span.end);
    evaluation->decoded = arena_dup(evaluation->arena, &view, sizeof(view));
    evaluation->needs_ticket = true;
    declaration_add(evaluation, span, SPAN_READ);
    return STATUS_OK;
}

static enum status read_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct replica_view *view = evaluation->decoded;
    (void)error;
    find_or_add(evaluation)->read = (struct closing_read){*view, evaluation->ticket};
    return STATUS_OK;
}

static struct slice closed_key(const struct evaluation *evaluation) {
    return store_local_key(store_range(evaluation_store(evaluation)), 'c',
                           arena_alloc(evaluation->arena, STORE_LOCAL_KEY_BYTES));
}

/* Splits and merges latch this key too, so the span is the same at evaluation and at apply. */
static enum status publish_declare(struct evaluation *evaluation, struct error *error) {
    TRY(require_node(evaluation, error));
    evaluation->stamps_nothing = true;
    declaration_add(evaluation, span_point(STORE_SPACE_LOCAL, closed_key(evaluation)), SPAN_WRITE);
    return STATUS_OK;
}

static enum status publish_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct closing_read *read = &find_or_add(evaluation)->read;
    struct replica_view now = view_of(evaluation_store(evaluation));
    uint8_t value[sizeof(hlc_timestamp)];
    if (!closing_may_publish(read, &now))
        return error_set(error, STATUS_CONFLICT, "the range has changed since it was read");
    store_u64le(value, read->ticket);
    write_batch_put(evaluation->batch, closed_key(evaluation), slice_of(value, sizeof(value)));
    return STATUS_OK;
}

/* ---- life ----------------------------------------------------------------------------------- */

static void deinit(void *arg) {
    struct closer *closer = arg;
    struct closing_range *range = closer->by_id;
    HASH_CLEAR(hh, closer->by_id);
    for (struct closing_range *next; range != NULL; range = next) {
        next = range->hh.next;
        env_timer_stop(&range->timer);
        mem_free(range);
    }
}

struct closer *closer_new(struct env *env, struct tasks *tasks, struct metrics *metrics) {
    struct closer *closer = TASKS_NEW(tasks, struct closer, deinit);
    *closer = (struct closer){
        .env = env,
        .commands = {{CLOSE_DEMAND, COMMAND_READ, "close_demand", closer, require_node,
                      demand_evaluate},
                     {CLOSE_READ, COMMAND_READ, "close_read", closer, read_declare, read_evaluate},
                     {CLOSE_PUBLISH, COMMAND_WRITE, "close_publish", closer, publish_declare,
                      publish_evaluate}},
        .published = metrics_counter(metrics, "cairn_closed_timestamps_total",
                                     "Closed timestamps that this node has published.")};
    return closer;
}

void closer_register(struct closer *closer, struct store *store) {
    for (size_t i = 0; i < ARRAY_LEN(closer->commands); i++)
        store_register(store, &closer->commands[i]);
}

void closer_attach(struct closer *closer, struct ranges *ranges) { closer->ranges = ranges; }
