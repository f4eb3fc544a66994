/* follower_routing.c - chooses replicas, and reports demand to their leaders. */
#include "follower_routing.h"

#include <uthash.h>

#include "closed_core.h"
#include "closer.h"
#include "mem.h"

#define DEMAND_PAUSE_NS (2 * NS_PER_S)
#define DEMAND_TIMEOUT_NS (5 * NS_PER_S)

/* Exists from a follower read until DEMAND_PAUSE_NS after the leader's answer. It is not a task,
 * because a scan would then hold a stack for each of its ranges. */
struct range_demand {
    uint64_t range;
    struct follower_routing *routing;
    struct buf key;
    struct kv_call call;
    struct env_timer timer;
    UT_hash_handle hh;
};

static void free_demand(struct range_demand *demand) {
    env_timer_stop(&demand->timer);
    buf_deinit(&demand->key);
    mem_free(demand);
}

static void expire_demand(void *arg) {
    struct range_demand *demand = arg;
    HASH_DEL(demand->routing->demands, demand);
    free_demand(demand);
}

/* The reply names the current members, one of which may be nearer than those we knew. */
static void on_demand_answered(struct kv_call *call, enum status status, struct slice reply,
                               const struct error *error) {
    struct range_demand *demand = call->arg;
    struct follower_routing *routing = demand->routing;
    (void)error;
    if (status == STATUS_OK) routing->ranges->ops->learn(routing->ranges, reply);
    env_timer_init(&demand->timer, expire_demand, demand);
    env_timer_start(routing->env, &demand->timer, env_deadline_ns(routing->env, DEMAND_PAUSE_NS));
}

static void send_demand(void *arg) {
    struct range_demand *demand = arg;
    struct follower_routing *routing = demand->routing;
    demand->call =
        (struct kv_call){.command = CLOSE_DEMAND,
                         .key = buf_slice(&demand->key),
                         .idempotent = true,
                         .request = request_init(env_deadline_ns(routing->env, DEMAND_TIMEOUT_NS)),
                         .done = on_demand_answered,
                         .arg = demand};
    demand->call.request.principal = PRINCIPAL_NODE;
    kv_start(routing->kv, &demand->call);
}

static void note_demand(struct follower_routing *routing, uint64_t range, struct slice key) {
    struct range_demand *demand;
    HASH_FIND(hh, routing->demands, &range, sizeof(range), demand);
    if (demand != NULL) return;
    demand = MEM_NEW(struct range_demand);
    demand->range = range;
    demand->routing = routing;
    buf_append_slice(&demand->key, key);
    HASH_ADD(hh, routing->demands, range, sizeof(range), demand);
    env_timer_init(&demand->timer, send_demand, demand);
    env_timer_start(routing->env, &demand->timer, env_now_ns(routing->env));
}

uint64_t follower_routing_choose(void *arg, const struct kv_route *route, struct slice key) {
    struct follower_routing *routing = arg;
    note_demand(routing, route->range.id, key);
    const struct node_entry *self = node_directory_find(routing->directory, routing->node_id);
    return nearest_replica(routing->directory, &self->record, route->members, route->member_count);
}

static void deinit(void *arg) {
    struct follower_routing *routing = arg;
    struct range_demand *demand = routing->demands;
    HASH_CLEAR(hh, routing->demands);
    for (struct range_demand *next; demand != NULL; demand = next) {
        next = demand->hh.next;
        free_demand(demand);
    }
}

struct follower_routing *follower_routing_new(struct tasks *tasks) {
    return TASKS_NEW(tasks, struct follower_routing, deinit);
}
