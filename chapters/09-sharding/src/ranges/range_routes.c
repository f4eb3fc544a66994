/* range_routes.c - see the header. */
#include "range_routes.h"

#include <assert.h>

#include "mem.h"
#include "ranges.h"
#include "rpc.h"

enum { DESCRIPTION_MEMORY_BYTES = 256 * 1024 };

static struct range_routes *from_base(struct kv_ranges *ranges) {
    return CONTAINER_OF(ranges, struct range_routes, ranges);
}

/* ---- the router's side ---------------------------------------------------------------------- */

static struct store *local_store(const struct range_routes *routes, uint64_t range) {
    return routes->store_of ? routes->store_of(routes->arg, range) : NULL;
}

/* The news of a merge may outrun its entry. Until that is applied, the store would refuse keys that
 * the directory keeps sending to it. */
static struct store *store_for(const struct range_routes *routes,
                               const struct range_descriptor *range) {
    struct store *store = local_store(routes, range->id);
    if (!store) return NULL;
    struct range_descriptor applied = {.end = store_span(store).end};
    return range_reaches_further(range, &applied) ? NULL : store;
}

static void note_miss(const struct range_routes *routes, struct slice key) {
    if (routes->on_miss) routes->on_miss(routes->on_miss_arg, key);
}

/* In a gap between two entries the nodes of their neighbours know best who is there now. It is
 * none of the neighbours, so that this node's own store cannot help. */
static struct range_entry *ask_neighbour(const struct range_routes *routes, struct slice key,
                                         bool before, struct kv_range *gap) {
    struct range_entry *below = range_directory_below(routes->directory, key, before);
    struct range_entry *above = range_directory_next(routes->directory, below);
    assert(below || above);
    note_miss(routes, key);
    gap->start = below ? below->range->end : SLICE_EMPTY;
    gap->end = above ? above->range->start : SLICE_EMPTY;
    return below ? below : above;
}

static void find(struct kv_ranges *ranges, struct slice key, bool before, struct kv_route *out) {
    const struct range_routes *routes = from_base(ranges);
    struct range_entry *entry = range_directory_find(routes->directory, key, before);
    struct kv_range range = {0};
    bool known = entry != NULL;
    if (known)
        range = (struct kv_range){.start = entry->range->start, .end = entry->range->end};
    else
        entry = ask_neighbour(routes, key, before, &range);
    range.id = entry->range->id;
    *out = (struct kv_route){.range = range,
                             .store = known ? store_for(routes, entry->range) : NULL,
                             .member_count = entry->range->replica_count,
                             .leader = &entry->leader};
    for (size_t i = 0; i < out->member_count; i++)
        out->members[i] = entry->range->replicas[i].node_id;
}

static void learn(struct kv_ranges *ranges, struct slice description) {
    struct range_routes *routes = from_base(ranges);
    struct arena arena;
    arena_init(&arena, DESCRIPTION_MEMORY_BYTES);
    const Cairn__RangeDescription *wire = (Cairn__RangeDescription *)rpc_unpack(
        &cairn__range_description__descriptor, description, &arena);
    for (size_t i = 0; wire && i < wire->n_ranges; i++) {
        struct range_descriptor range;
        if (range_descriptor_from_wire(wire->ranges[i], &range, NULL) != STATUS_OK) continue;
        if (!range_directory_put(routes->directory, &range)) continue;
        note_miss(routes, range.start);
        if (routes->on_news) routes->on_news(routes->on_news_arg, &range);
    }
    arena_deinit(&arena);
}

/* ---- the server's side ---------------------------------------------------------------------- */

/* A leader's own descriptor is the truth. A follower may not have heard of the last split, but its
 * store refuses anyway, and names the leader. If it knows of another range, it tells: that may be
 * old news to whoever asks, and does no harm then. */
static enum status serve(struct kv_ranges *ranges, uint64_t range, struct slice key,
                         struct store **out) {
    const struct range_routes *routes = from_base(ranges);
    const struct range_entry *holder = range_directory_find(routes->directory, key, false);
    *out = local_store(routes, range);
    if (holder && holder->range->id != range) return STATUS_WRONG_RANGE;
    return holder && store_for(routes, holder->range) ? STATUS_OK : STATUS_NOT_LEADER;
}

/* With the next range, because who reads on needs it soon. */
static void describe(struct kv_ranges *ranges, struct slice key, struct buf *out) {
    const struct range_routes *routes = from_base(ranges);
    const struct range_entry *holder = range_directory_find(routes->directory, key, false);
    const struct range_entry *next =
        holder ? range_directory_next(routes->directory, holder) : NULL;
    struct range_page page = {0};
    struct arena arena;
    arena_init(&arena, 0);
    if (holder) range_page_add(&page, holder->range, &arena);
    if (next) range_page_add(&page, next->range, &arena);
    range_page_pack(&page, out);
    arena_deinit(&arena);
}

/* ---- making --------------------------------------------------------------------------------- */

struct range_descriptor range_guess(const uint64_t *nodes, size_t node_count) {
    struct range_descriptor guess = {.id = RANGE_ID_FIRST, .replica_count = node_count};
    assert(node_count > 0 && node_count <= RAFT_MAX_VOTERS);
    for (size_t i = 0; i < node_count; i++)
        guess.replicas[i] = (struct range_replica){.node_id = nodes[i], .replica_id = i + 1};
    return guess;
}

void range_routes_init(struct range_routes *routes,
                       struct store *(*store_of)(void *arg, uint64_t range), void *arg,
                       const struct range_descriptor *guess) {
    static const struct kv_ranges_ops ops = {
        .find = find, .learn = learn, .serve = serve, .describe = describe};
    *routes = (struct range_routes){
        .ranges.ops = &ops, .directory = range_directory_new(), .store_of = store_of, .arg = arg};
    if (guess) range_directory_put(routes->directory, guess);
}

void range_routes_deinit(struct range_routes *routes) {
    range_directory_free(routes->directory);
    routes->directory = NULL;
}
