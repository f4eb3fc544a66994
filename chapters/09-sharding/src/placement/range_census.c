/* range_census.c - asks each node page by page, and keeps the best report on every range. */
#include "range_census.h"

#include <stdlib.h>

#include "id_map.h"
#include "mem.h"
#include "range_report.h"

#define TIMEOUT_NS NS_PER_S
enum {
    PAGE_MEMORY_BYTES = 4 * 1024 * 1024,
    CENSUS_MEMORY_BYTES = 64 * 1024 * 1024,
    PAGES_PER_NODE = 1024 /* a node that never comes to an end is not listened to for ever */
};

struct counted_range {
    struct census_range range;
    struct id_node by_id;
};

/* The questions to one node. */
struct interview {
    struct range_census *census;
    struct census_node *node;
    uint64_t after; /* the last range that it has told of */
    size_t pages;
    struct env_timer next_page;
    struct rpc_pending *pending;
};

struct range_census {
    struct range_census_options options;
    struct census picture;
    struct arena arena; /* of the picture and the interviews */
    struct id_map by_id;
    struct interview *interviews;
    size_t waiting;
    struct env_timer end;
};

const struct census_node *census_find_node(const struct census *census, uint64_t node_id) {
    for (size_t i = 0; i < census->node_count; i++)
        if (census->nodes[i].id == node_id) return &census->nodes[i];
    return NULL;
}

bool census_has_answer(const struct census *census, uint64_t node_id) {
    const struct census_node *node = census_find_node(census, node_id);
    return node != NULL && node->status == STATUS_OK;
}

/* ---- merging -------------------------------------------------------------------------------- */

/* Invariant 1. */
static bool knows_better(const Cairn__RangeReport *report, const struct census_range *known) {
    if (known->replica_count == 0) return true;
    if (report->range->epoch != known->epoch) return report->range->epoch > known->epoch;
    if (report->term != known->term) return report->term > known->term;
    return !known->led && (report->leads || (report->leader != 0 && known->leader == 0));
}

static struct census_replica read_replica(const Cairn__RangeReport *report,
                                          const struct range_replica *member) {
    struct census_replica replica = {.node_id = member->node_id,
                                     .replica_id = member->replica_id,
                                     .learner = member->learner,
                                     .verdict = member->verdict};
    if (!report->leads) return replica;
    replica.active = member->node_id == report->leader;
    for (size_t i = 0; i < report->n_followers; i++) {
        const Cairn__RangeFollower *follower = report->followers[i];
        if (follower->node_id != member->node_id) continue;
        replica.active = follower->active;
        replica.snapshot = follower->snapshot;
        replica.stuck = follower->stuck;
        replica.lag = follower->lag;
    }
    return replica;
}

static struct slice keep_key(struct arena *arena, struct slice known, struct slice key) {
    return slice_equal(known, key) ? known : arena_dup_slice(arena, key);
}

static void believe(struct arena *arena, struct census_range *range,
                    const Cairn__RangeReport *report, const struct range_descriptor *descriptor) {
    range->id = descriptor->id;
    range->start = keep_key(arena, range->start, descriptor->start);
    range->end = keep_key(arena, range->end, descriptor->end);
    range->epoch = descriptor->epoch;
    range->pinned = descriptor->pinned;
    range->term = report->term;
    range->leader = report->leader;
    range->led = report->leads;
    range->changing = report->changing;
    range->size_bytes = report->size_bytes;
    range->size_is_guess = report->size_is_guess;
    range->commands_per_s = report->leads ? report->commands_per_s : 0;
    if (descriptor->replica_count > range->replica_count)
        range->replicas = ARENA_ARRAY(arena, struct census_replica, descriptor->replica_count);
    range->replica_count = descriptor->replica_count;
    for (size_t i = 0; i < range->replica_count; i++)
        range->replicas[i] = read_replica(report, &descriptor->replicas[i]);
}

static struct census_range *find_or_add(struct range_census *census, uint64_t id) {
    struct id_node *found = id_map_get(&census->by_id, id);
    if (found) return &CONTAINER_OF(found, struct counted_range, by_id)->range;
    struct counted_range *counted = ARENA_NEW(&census->arena, struct counted_range);
    counted->by_id.id = id;
    id_map_put(&census->by_id, &counted->by_id);
    ARENA_GROW(&census->arena, census->picture.ranges, census->picture.range_count);
    return census->picture.ranges[census->picture.range_count++] = &counted->range;
}

static struct census_range *find_or_add_clock(struct range_census *census) {
    if (!census->picture.clock)
        census->picture.clock = ARENA_NEW(&census->arena, struct census_range);
    return census->picture.clock;
}

static enum status merge_report(struct range_census *census, const Cairn__RangeReport *report) {
    struct range_descriptor descriptor;
    struct error error;
    if (!report->range) return STATUS_INVALID;
    TRY(range_descriptor_from_wire(report->range, &descriptor, &error));
    TRY(arena_check(&census->arena, &error));
    struct census_range *range = descriptor.id == RANGE_ID_CLOCK
                                     ? find_or_add_clock(census)
                                     : find_or_add(census, descriptor.id);
    if (knows_better(report, range)) believe(&census->arena, range, report, &descriptor);
    if (report->peak_per_s > range->peak_per_s) range->peak_per_s = report->peak_per_s;
    return STATUS_OK;
}

static enum status merge_page(struct interview *interview, const Cairn__RangeReports *page) {
    if (!page || page->n_reports > RANGE_REPORTS_PER_PAGE) return STATUS_INVALID;
    if (++interview->pages > PAGES_PER_NODE) return STATUS_TOO_LARGE;
    interview->node->storage = (enum storage_state)page->storage;
    interview->node->not_ready = page->not_ready;
    interview->node->cut_link_count = page->n_cut_links;
    if (page->n_cut_links > 0)
        interview->node->cut_links = arena_dup(&interview->census->arena, page->cut_links,
                                               page->n_cut_links * sizeof(*page->cut_links));
    for (size_t i = 0; i < page->n_warnings; i++) {
        struct arena *arena = &interview->census->arena;
        struct census_node *node = interview->node;
        ARENA_GROW(arena, node->warnings, node->warning_count);
        node->warnings[node->warning_count++] = arena_strdup(arena, page->warnings[i]);
    }
    if (page->state[0] != '\0') {
        interview->node->state = arena_strdup(&interview->census->arena, page->state);
        interview->node->sql_clients = page->sql_clients;
    }
    if (page->clock) TRY(merge_report(interview->census, page->clock));
    for (size_t i = 0; i < page->n_reports; i++) {
        TRY(merge_report(interview->census, page->reports[i]));
        interview->after = page->reports[i]->range->id;
        interview->node->held++;
    }
    return STATUS_OK;
}

static int by_start(const void *a, const void *b) {
    const struct census_range *first = *(struct census_range *const *)a;
    const struct census_range *second = *(struct census_range *const *)b;
    int order = slice_compare(first->start, second->start);
    return order != 0 ? order : (first->id > second->id) - (first->id < second->id);
}

/* Invariant 1, for a range that has been merged while a node still has it. */
static void drop_absorbed(struct census *picture) {
    size_t kept = 0;
    for (size_t i = 0; i < picture->range_count; i++) {
        struct census_range *range = picture->ranges[i];
        const struct census_range *left = kept > 0 ? picture->ranges[kept - 1] : NULL;
        bool covered = left && (left->end.len == 0 || slice_compare(range->start, left->end) < 0);
        if (covered && range->epoch < left->epoch) continue;
        if (left && slice_equal(left->start, range->start) && left->epoch < range->epoch) kept--;
        picture->ranges[kept++] = range;
    }
    picture->range_count = kept;
}

static void end_census(void *arg) {
    struct range_census *census = arg;
    struct census *picture = &census->picture;
    if (picture->range_count > 0)
        qsort(picture->ranges, picture->range_count, sizeof(picture->ranges[0]), by_start);
    drop_absorbed(picture);
    census->options.done(census->options.arg, picture);
}

/* ---- asking --------------------------------------------------------------------------------- */

/* A timer and not a task, which would run in the same turn (invariant 3). */
static void in_the_next_turn(const struct range_census *census, struct env_timer *timer) {
    env_timer_start(census->options.env, timer, env_deadline_ns(census->options.env, 1));
}

static void end_interview(struct interview *interview, enum status status) {
    struct range_census *census = interview->census;
    interview->node->status = status;
    if (--census->waiting == 0) in_the_next_turn(census, &census->end);
}

static void take_page(struct interview *interview, const Cairn__RangeReports *page) {
    enum status status = merge_page(interview, page);
    if (status == STATUS_OK && page->more)
        in_the_next_turn(interview->census, &interview->next_page);
    else
        end_interview(interview, status);
}

static void on_page(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct interview *interview = arg;
    (void)error;
    interview->pending = NULL;
    if (status != STATUS_OK) {
        end_interview(interview, status);
        return;
    }
    struct arena arena;
    arena_init(&arena, PAGE_MEMORY_BYTES);
    take_page(interview,
              (Cairn__RangeReports *)rpc_unpack(&cairn__range_reports__descriptor, reply, &arena));
    arena_deinit(&arena);
}

static void ask_ourselves(struct interview *interview, const Cairn__RangeList *wish) {
    struct arena arena;
    arena_init(&arena, 0);
    take_page(interview, range_reports_make(interview->census->options.local, wish, &arena));
    arena_deinit(&arena);
}

static void ask_for_page(void *arg) {
    struct interview *interview = arg;
    const struct range_census_options *options = &interview->census->options;
    Cairn__RangeList wish = CAIRN__RANGE_LIST__INIT;
    wish.paged = true;
    wish.after = interview->after;
    if (options->local && interview->node->id == options->node_id) {
        ask_ourselves(interview, &wish);
        return;
    }
    struct rpc_client *client = options->client(options->client_arg, interview->node->id);
    if (!client) {
        end_interview(interview, STATUS_UNAVAILABLE);
        return;
    }
    struct request request = request_init(env_deadline_ns(options->env, options->timeout_ns));
    interview->pending =
        rpc_call_message(client, METHOD_RANGE_LIST, &wish.base, &request, on_page, interview);
}

struct range_census *range_census_take(const struct range_census_options *options,
                                       const uint64_t *nodes, size_t node_count) {
    struct range_census *census = MEM_NEW(struct range_census);
    census->options = *options;
    if (options->timeout_ns == 0) census->options.timeout_ns = TIMEOUT_NS;
    arena_init(&census->arena, CENSUS_MEMORY_BYTES);
    census->picture.nodes = ARENA_ARRAY(&census->arena, struct census_node, node_count);
    census->picture.node_count = census->waiting = node_count;
    census->interviews = ARENA_ARRAY(&census->arena, struct interview, node_count);
    env_timer_init(&census->end, end_census, census);
    for (size_t i = 0; i < node_count; i++) {
        struct interview *interview = &census->interviews[i];
        *interview = (struct interview){.census = census, .node = &census->picture.nodes[i]};
        interview->node->id = nodes[i];
        env_timer_init(&interview->next_page, ask_for_page, interview);
        in_the_next_turn(census, &interview->next_page);
    }
    if (node_count == 0) in_the_next_turn(census, &census->end);
    return census;
}

void range_census_free(struct range_census *census) {
    if (!census) return;
    for (size_t i = 0; i < census->picture.node_count; i++) {
        env_timer_stop(&census->interviews[i].next_page);
        if (census->interviews[i].pending) rpc_cancel(census->interviews[i].pending);
    }
    env_timer_stop(&census->end);
    id_map_deinit(&census->by_id);
    arena_deinit(&census->arena);
    mem_free(census);
}
