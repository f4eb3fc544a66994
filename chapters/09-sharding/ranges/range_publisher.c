/* range_publisher.c - see the header. At most one call is under way in each direction. */
#include "range_publisher.h"

#include "mem.h"
#include "range_commands.h"
#include "ranges_internal.h"
#include "rpc.h"

#define LOOK_INTERVAL_NS NS_PER_S
#define CALL_LIMIT_NS (2 * NS_PER_S)

/* A call to the first range, started by its timer. */
struct errand {
    struct env_timer timer;
    struct kv_call call;
    struct buf payload;
};

struct range_publisher {
    struct env *env;
    struct ranges *ranges;
    struct kv *kv;
    struct errand publish, lookup;
    struct arena arena;     /* of the page */
    struct range_page page; /* that is being published; only ids and epochs stay valid */
};

static void send_errand(struct range_publisher *publisher, struct errand *errand) {
    errand->call.payload = buf_slice(&errand->payload);
    errand->call.idempotent = true;
    errand->call.request = request_init(env_deadline_ns(publisher->env, CALL_LIMIT_NS));
    errand->call.request.principal = PRINCIPAL_NODE;
    errand->call.arg = publisher;
    kv_start(publisher->kv, &errand->call);
}

static void schedule(struct range_publisher *publisher, struct errand *errand, uint64_t pause_ns) {
    env_timer_start(publisher->env, &errand->timer, env_deadline_ns(publisher->env, pause_ns));
}

/* ---- publishing ----------------------------------------------------------------------------- */

static void on_published(struct kv_call *call, enum status status, struct slice reply,
                         const struct error *error) {
    struct range_publisher *publisher = call->arg;
    const struct range_page *page = &publisher->page;
    (void)reply, (void)error;
    for (size_t i = 0; status == STATUS_OK && i < page->count; i++) {
        struct held_range *range = group_map_find(&publisher->ranges->by_id, page->rows[i]->id);
        if (range) range->published_epoch = page->rows[i]->epoch;
    }
    bool more = status == STATUS_OK && range_page_is_full(page);
    schedule(publisher, &publisher->publish, more ? NS_PER_MS : LOOK_INTERVAL_NS);
}

static void publish_news(void *arg) {
    struct range_publisher *publisher = arg;
    struct ranges *ranges = publisher->ranges;
    struct range_page *page = &publisher->page;
    *page = (struct range_page){0};
    arena_reset(&publisher->arena);
    for (size_t n = ranges->agendas[CHORE_PUBLISH].count; n > 0 && !range_page_is_full(page); n--) {
        struct held_range *range = agenda_take(ranges, CHORE_PUBLISH);
        if (!range || !store_leads(range->seen.store, NULL)) continue;
        if (range->published_epoch >= range->seen.descriptor->epoch) continue;
        if (range->seen.descriptor->phase != RANGE_SERVING) continue;
        range_page_add(page, range->seen.descriptor, &publisher->arena);
        agenda_add(range, CHORE_PUBLISH); /* the call may fail */
    }
    if (page->count == 0) {
        env_timer_start(publisher->env, &publisher->publish.timer,
                        env_next_period_ns(publisher->env, LOOK_INTERVAL_NS));
        return;
    }
    buf_clear(&publisher->publish.payload);
    range_page_pack(page, &publisher->publish.payload);
    send_errand(publisher, &publisher->publish);
}

/* ---- looking up ----------------------------------------------------------------------------- */

/* Inside the router, which must not be called again from here. */
static void on_miss(void *arg, struct slice key) {
    struct range_publisher *publisher = arg;
    Cairn__RangeLookup lookup = CAIRN__RANGE_LOOKUP__INIT;
    publisher->ranges->routes.on_miss = NULL; /* until the answer is in */
    lookup.key = rpc_bytes(key);
    buf_clear(&publisher->lookup.payload);
    rpc_pack(&publisher->lookup.payload, &lookup.base);
    schedule(publisher, &publisher->lookup, 0);
}

static void look_up(void *arg) {
    struct range_publisher *publisher = arg;
    send_errand(publisher, &publisher->lookup);
}

static void on_looked_up(struct kv_call *call, enum status status, struct slice reply,
                         const struct error *error) {
    const struct range_publisher *publisher = call->arg;
    struct range_routes *routes = &publisher->ranges->routes;
    (void)error;
    if (status == STATUS_OK) routes->ranges.ops->learn(&routes->ranges, reply);
    routes->on_miss = on_miss;
}

/* ---- life ----------------------------------------------------------------------------------- */

struct range_publisher *range_publisher_new(struct ranges *ranges, struct kv *kv) {
    struct range_publisher *publisher = MEM_NEW(struct range_publisher);
    *publisher =
        (struct range_publisher){.env = ranges->options.env,
                                 .ranges = ranges,
                                 .kv = kv,
                                 .publish.call = {.command = RANGE_PUBLISH, .done = on_published},
                                 .lookup.call = {.command = RANGE_LOOKUP, .done = on_looked_up}};
    arena_init(&publisher->arena, 0);
    env_timer_init(&publisher->publish.timer, publish_news, publisher);
    env_timer_init(&publisher->lookup.timer, look_up, publisher);
    ranges->routes.on_miss = on_miss;
    ranges->routes.on_miss_arg = publisher;
    schedule(publisher, &publisher->publish, LOOK_INTERVAL_NS);
    return publisher;
}

void range_publisher_free(struct range_publisher *publisher) {
    if (!publisher) return;
    publisher->ranges->routes.on_miss = NULL;
    env_timer_stop(&publisher->publish.timer);
    env_timer_stop(&publisher->lookup.timer);
    buf_deinit(&publisher->publish.payload);
    buf_deinit(&publisher->lookup.payload);
    arena_deinit(&publisher->arena);
    mem_free(publisher);
}
