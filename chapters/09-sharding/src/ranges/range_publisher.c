/* range_publisher.c - see the header. At most one call is under way in each direction. */
#include "range_publisher.h"

#include "kv_ask.h"
#include "range_commands.h"
#include "ranges_internal.h"
#include "rpc.h"

#define LOOK_INTERVAL_NS NS_PER_S
#define CALL_LIMIT_NS (2 * NS_PER_S)

struct publisher {
    struct env *env;
    struct ranges *ranges;
    struct kv *kv;
    struct buf lookup; /* the payload of the lookup that is under way */
};

/* Frees `payload`. */
static enum status ask_first_range(const struct publisher *publisher, uint32_t command,
                                   struct buf *payload, struct buf *reply) {
    enum status status = kv_ask(publisher->kv, command, SLICE_EMPTY, buf_slice(payload),
                                kv_node_request(publisher->env, CALL_LIMIT_NS), reply, NULL);
    buf_deinit(payload);
    return status;
}

/* ---- publishing ----------------------------------------------------------------------------- */

static void collect_news(struct ranges *ranges, struct range_page *page, struct arena *arena) {
    for (size_t n = ranges->agendas[CHORE_PUBLISH].count; n > 0 && !range_page_is_full(page); n--) {
        struct held_range *range = agenda_take(ranges, CHORE_PUBLISH);
        if (!range || !store_leads(range->seen.store, NULL)) continue;
        if (range->published_epoch >= range->seen.descriptor->epoch) continue;
        if (range->seen.descriptor->phase != RANGE_SERVING) continue;
        range_page_add(page, range->seen.descriptor, arena);
        agenda_add(range, CHORE_PUBLISH); /* the call may fail */
    }
}

/* Returns when the next page is due. */
static uint64_t publish_page(const struct publisher *publisher, struct arena *arena) {
    struct env *env = publisher->env;
    struct range_page page = {0};
    struct buf payload = BUF_INIT;
    collect_news(publisher->ranges, &page, arena);
    if (page.count == 0) return env_next_period_ns(env, LOOK_INTERVAL_NS);
    range_page_pack(&page, &payload);
    if (ask_first_range(publisher, RANGE_PUBLISH, &payload, NULL) != STATUS_OK)
        return env_deadline_ns(env, LOOK_INTERVAL_NS);
    for (size_t i = 0; i < page.count; i++) {
        struct held_range *range = group_map_find(&publisher->ranges->by_id, page.rows[i]->id);
        if (range) range->published_epoch = page.rows[i]->epoch;
    }
    return env_deadline_ns(env, range_page_is_full(&page) ? NS_PER_MS : LOOK_INTERVAL_NS);
}

static void publish_news(void *arg) {
    struct publisher *publisher = arg;
    struct arena arena;
    arena_init(&arena, 0);
    uint64_t due_ns = env_deadline_ns(publisher->env, LOOK_INTERVAL_NS);
    while (task_sleep_until(publisher->env, due_ns)) {
        due_ns = publish_page(publisher, &arena);
        arena_reset(&arena);
    }
    arena_deinit(&arena);
}

/* ---- looking up ----------------------------------------------------------------------------- */

static void on_miss(void *arg, struct slice key);

static void look_up(void *arg) {
    struct publisher *publisher = arg;
    struct range_routes *routes = &publisher->ranges->routes;
    struct buf reply = BUF_INIT;
    if (ask_first_range(publisher, RANGE_LOOKUP, &publisher->lookup, &reply) == STATUS_OK)
        routes->ranges.ops->learn(&routes->ranges, buf_slice(&reply));
    buf_deinit(&reply);
    routes->on_miss = on_miss;
}

/* Inside the router, which must not be called again from here. */
static void on_miss(void *arg, struct slice key) {
    struct publisher *publisher = arg;
    Cairn__RangeLookup lookup = CAIRN__RANGE_LOOKUP__INIT;
    if (!task_start(publisher->ranges->options.tasks, look_up, publisher, NULL)) return;
    publisher->ranges->routes.on_miss = NULL; /* until the answer is in */
    lookup.key = rpc_bytes(key);
    rpc_pack(&publisher->lookup, &lookup.base);
}

void range_publisher_start(struct ranges *ranges, struct kv *kv) {
    struct publisher *publisher = TASKS_NEW(ranges->options.tasks, struct publisher, NULL);
    *publisher = (struct publisher){.env = ranges->options.env, .ranges = ranges, .kv = kv};
    ranges->routes.on_miss = on_miss;
    ranges->routes.on_miss_arg = publisher;
    task_start(ranges->options.tasks, publish_news, publisher, NULL);
}
