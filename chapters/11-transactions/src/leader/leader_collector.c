/* leader_collector.c - when the records of commits are collected, and up to where.
 *
 * Ids begin with the largest ticket that their node knows. So whatever lies below the one that was
 * known ten minutes ago has been over for long, and is refused from then on. The records may go
 * when no range has to ask for them any more: each says how far it is.
 *
 * Asking wakes groups that sleep. So only a range that has records asks, and only when another
 * drawer of them is old enough (leader_record.c). An idle cluster falls silent. */
#include "leader_internal.h"
#include "mem.h"

#define TICK_NS (20 * NS_PER_S)
#define COLLECT_LIMIT_NS NS_PER_S

enum collector_state { COLLECTOR_RESTS, COLLECTOR_CALLS, COLLECTOR_FREED };

struct leader_collector {
    struct env *env;
    struct leader_commands *commands;
    struct env_timer tick;
    struct leader_horizon *horizon;
    enum collector_state state; /* of the command here */
};

static void collected(void *arg, const struct store_result *result) {
    struct leader_collector *collector = arg;
    if (collector->state == COLLECTOR_FREED) {
        mem_free(collector);
        return;
    }
    collector->state = COLLECTOR_RESTS;
    if (result->status != STATUS_OK)
        log_debug(env_log(collector->env), "txn", "records were not collected: %s",
                  result->error->message);
}

static void collect(struct leader_collector *collector, hlc_timestamp floor) {
    Cairn__TxnCollect message = CAIRN__TXN_COLLECT__INIT;
    message.floor = message.forget = floor;
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, &message.base);
    struct request request = request_init(env_deadline_ns(collector->env, COLLECT_LIMIT_NS));
    collector->state = COLLECTOR_CALLS;
    store_execute(collector->commands->mvcc->store, TXN_COLLECT, buf_slice(&payload), &request,
                  collected, collector);
    buf_deinit(&payload);
}

/* ---- the clock ------------------------------------------------------------------------------ */

/* A collection up to 0 proposes nothing, but reads the floor and draws a ticket. Records age by
 * tickets, so somebody must draw one now and then. */
static void tend(struct leader_collector *collector, const struct store *store) {
    struct leader_commands *commands = collector->commands;
    hlc_timestamp goal = leader_drawer_start(commands->floor_allowed);
    hlc_timestamp agreed = commands->horizon < goal ? commands->horizon : goal;
    hlc_timestamp newest = store_applied_timestamp(store);
    bool knows_floor = commands->floor_term == store_status(store).term;
    bool has_records = knows_floor && newest != 0 && newest >= commands->floor.forgotten;
    bool clock_stands = has_records && ticket_is_overdue(store_tickets(store));
    if (has_records && agreed > commands->floor.forgotten)
        collect(collector, agreed);
    else if (knows_floor ? clock_stands : newest != 0)
        collect(collector, 0);
    if (agreed < goal && (has_records || commands->horizon_wanted))
        leader_horizon_ask(collector->horizon, goal);
    commands->horizon_wanted = false;
}

/* On whole seconds, so that the ticks of thousands of ranges share a few turns of the loop. */
static void start_tick(struct leader_collector *collector) {
    uint64_t now_ns = env_now_ns(collector->env);
    struct ticket_clock *tickets = store_tickets(collector->commands->mvcc->store);
    collector->commands->floor_allowed = ticket_known_long_ago(tickets, now_ns);
    env_timer_start(collector->env, &collector->tick, now_ns - now_ns % NS_PER_S + TICK_NS);
}

static void on_tick(void *arg) {
    struct leader_collector *collector = arg;
    struct store *store = collector->commands->mvcc->store;
    start_tick(collector);
    recent_writes_trim(collector->commands->recent);
    if (store_leads(store, NULL) && collector->state == COLLECTOR_RESTS) tend(collector, store);
}

struct leader_collector *leader_collector_new(struct env *env, struct leader_commands *commands,
                                              struct kv *kv) {
    struct leader_collector *collector = MEM_NEW(struct leader_collector);
    collector->env = env;
    collector->commands = commands;
    collector->horizon = leader_horizon_new(env, commands, kv);
    env_timer_init(&collector->tick, on_tick, collector);
    start_tick(collector);
    return collector;
}

void leader_collector_free(struct leader_collector *collector) {
    if (collector == NULL) return;
    env_timer_stop(&collector->tick);
    leader_horizon_free(collector->horizon);
    bool called = collector->state == COLLECTOR_CALLS;
    collector->state = COLLECTOR_FREED; /* the answer frees it */
    if (!called) mem_free(collector);
}
