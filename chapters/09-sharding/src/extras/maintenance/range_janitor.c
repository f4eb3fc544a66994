/* range_janitor.c - see the header. One question is under way at a time. */
#include "range_janitor.h"

#include "kv_ask.h"
#include "range_commands.h"
#include "ranges_internal.h"

/* Raft gets the first chance to tell the replica. */
#define ASK_AFTER_NS (200 * NS_PER_MS)
#define CALL_LIMIT_NS (2 * NS_PER_S)
#define REFRESH_INTERVAL_NS (30 * NS_PER_S)
enum { DESCRIPTOR_MEMORY_BYTES = 64 * 1024 };

struct range_janitor {
    struct env *env;
    struct ranges *ranges;
    struct kv *kv;
    size_t next_asked; /* where the next search begins */
    struct co *asker;
};

/* Whether `news` is not older than what the replica knows, and does not name it. */
static bool disowns(const struct range_descriptor *news, const struct local_range *range) {
    if (news->id != range->id) return range_replaces(news, range->descriptor);
    if (news->epoch < range->descriptor->epoch) return false;
    for (size_t i = 0; i < news->replica_count; i++)
        if (news->replicas[i].replica_id == replica_id(range->replica)) return false;
    return true;
}

static void ask_about_doubts(void *arg);

static void doubt(struct range_janitor *janitor, struct held_range *range) {
    if (range->standing != HELD_MEMBER) return;
    range->standing = HELD_DOUBTED;
    task_start(janitor->ranges->options.tasks, ask_about_doubts, janitor, &janitor->asker);
}

/* Inside the router, which must not be called again from here. */
static void on_news(void *arg, const struct range_descriptor *news) {
    struct range_janitor *janitor = arg;
    const struct ranges *ranges = janitor->ranges;
    for (size_t i = 0; i < ranges->count; i++) {
        const struct local_range *range = &ranges->all[i]->seen;
        bool was_replaced = news->id != range->id && news->epoch > range->descriptor->epoch &&
                            range->descriptor->phase == RANGE_FROZEN &&
                            range_overlaps(news, range->descriptor);
        if (was_replaced || disowns(news, range)) doubt(janitor, ranges->all[i]);
    }
}

/* ---- asking the leader ---------------------------------------------------------------------- */

static void judge(struct held_range *range, struct slice reply) {
    struct range_descriptor truth;
    struct arena arena;
    arena_init(&arena, DESCRIPTOR_MEMORY_BYTES);
    if (range_descriptor_decode(reply, &arena, &truth, NULL) == STATUS_OK) {
        range->standing = HELD_MEMBER;
        if (disowns(&truth, &range->seen)) ranges_remove(range->ranges, range->seen.id);
    }
    arena_deinit(&arena);
}

static void ask_about(struct range_janitor *janitor, const struct local_range *asked) {
    uint64_t id = asked->id, replica = replica_id(asked->replica);
    struct request request = request_init(env_deadline_ns(janitor->env, CALL_LIMIT_NS));
    struct buf reply = BUF_INIT;
    enum status status = kv_ask(janitor->kv, RANGE_DESCRIBE, asked->descriptor->start, SLICE_EMPTY,
                                request, &reply, NULL);
    /* Meanwhile the replica may have gone, and another may have taken its place. */
    struct held_range *range = group_map_find(&janitor->ranges->by_id, id);
    if (status == STATUS_OK && range && range->standing == HELD_DOUBTED &&
        replica_id(range->seen.replica) == replica)
        judge(range, buf_slice(&reply));
    buf_deinit(&reply);
}

static const struct held_range *next_doubted(struct range_janitor *janitor) {
    const struct ranges *ranges = janitor->ranges;
    for (size_t i = 0; i < ranges->count; i++) {
        const struct held_range *range = ranges->all[janitor->next_asked++ % ranges->count];
        if (range->standing == HELD_DOUBTED) return range;
    }
    return NULL;
}

static void ask_about_doubts(void *arg) {
    struct range_janitor *janitor = arg;
    const struct held_range *range;
    while (task_sleep(janitor->env, ASK_AFTER_NS) && (range = next_doubted(janitor)))
        ask_about(janitor, &range->seen);
}

/* ---- reading the directory ------------------------------------------------------------------ */

/* As if the cache had been wrong about the key: range_publisher.c fetches the page. */
static void refresh(void *arg) {
    struct range_janitor *janitor = arg;
    const struct ranges *ranges = janitor->ranges;
    const struct range_routes *routes = &ranges->routes;
    for (size_t next = 0; task_sleep(janitor->env, REFRESH_INTERVAL_NS);) {
        if (ranges->count > 0 && routes->on_miss)
            routes->on_miss(routes->on_miss_arg,
                            ranges->all[next++ % ranges->count]->seen.descriptor->start);
        for (size_t i = 0; i < ranges->count; i++) /* no range stays frozen for long */
            if (ranges->all[i]->seen.descriptor->phase == RANGE_FROZEN)
                doubt(janitor, ranges->all[i]);
    }
}

void range_janitor_start(struct ranges *ranges, struct kv *kv) {
    struct range_janitor *janitor = TASKS_NEW(ranges->options.tasks, struct range_janitor, NULL);
    *janitor = (struct range_janitor){.env = ranges->options.env, .ranges = ranges, .kv = kv};
    ranges->routes.on_news = on_news;
    ranges->routes.on_news_arg = janitor;
    task_start(ranges->options.tasks, refresh, janitor, NULL);
}
