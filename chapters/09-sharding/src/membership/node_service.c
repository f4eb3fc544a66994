/* node_service.c - each call reads the registry, takes a census, and then answers or acts. */
#include "node_service.h"

#include <inttypes.h>

#include "fault_tolerance.h"
#include "kv_ask.h"
#include "mem.h"
#include "ranges_internal.h"
#include "rpc_service.h"

#define READ_LIMIT_NS (2 * NS_PER_S)
#define WRITE_LIMIT_NS (5 * NS_PER_S)
enum { INQUIRIES_MAX = 8 };

/* What one call has found out about the cluster. */
struct inquiry {
    const struct placer_options *options;
    struct arena *arena;
    struct node_row wish; /* the requested standing; unused by list_nodes */
    struct node_row *rows;
    size_t row_count;
    bool may_be_old;
    struct cluster_settings settings;
    struct range_census *counting; /* owns `census` */
    const struct census *census;
    struct task_event counted;
};

/* ---- the summary ---------------------------------------------------------------------------- */

static Cairn__NodeSummary *summarize_node(struct inquiry *inquiry, const struct node_row *row) {
    const struct placer_options *options = inquiry->options;
    const struct node_entry *entry = node_directory_find(options->directory, row->node_id);
    struct allocator_node node = placer_see_node(options, row);
    char locality[LOCALITY_TEXT_MAX];
    Cairn__NodeSummary *summary = ARENA_NEW(inquiry->arena, Cairn__NodeSummary);
    cairn__node_summary__init(summary);
    summary->node_id = node.id;
    summary->standing = row->standing;
    summary->gateway = row->gateway;
    summary->address = arena_strdup(inquiry->arena, entry ? entry->record.address : row->address);
    summary->locality = arena_strdup(inquiry->arena, locality_format(&node.locality, locality));
    summary->version = arena_strdup(inquiry->arena, entry ? entry->record.version : "");
    summary->alive = node.alive;
    summary->spare_without = RAFT_MAX_VOTERS;
    summary->silent_s = node.silent_ns / NS_PER_S;
    return summary;
}

static Cairn__NodeSummary *find_summary(const Cairn__NodeSummaries *all, uint64_t node_id) {
    for (size_t i = 0; i < all->n_nodes; i++)
        if (all->nodes[i]->node_id == node_id) return all->nodes[i];
    return NULL;
}

static void count_range(Cairn__NodeSummaries *all, const struct census_range *range) {
    bool has_silent_replica = false;
    for (size_t i = 0; i < range->replica_count; i++) {
        Cairn__NodeSummary *node = find_summary(all, range->replicas[i].node_id);
        if (!node) continue;
        node->replicas++;
        node->leaders += range->led && range->leader == node->node_id;
        node->size_bytes += range->size_bytes;
        if (!node->alive) has_silent_replica = true;
    }
    all->ranges++;
    all->ranges_without_leader += !range->led;
    all->ranges_with_silent_replica += has_silent_replica;
}

static const char *region_of(const struct inquiry *inquiry, uint64_t node_id) {
    const struct node_entry *entry = node_directory_find(inquiry->options->directory, node_id);
    return entry ? entry->record.locality.region : "";
}

static bool needs_region(const struct inquiry *inquiry, const struct census_range *range,
                         const char *region) {
    size_t voters = 0, inside = 0;
    for (size_t i = 0; i < range->replica_count; i++) {
        if (range->replicas[i].learner) continue;
        voters++;
        inside += strcmp(region_of(inquiry, range->replicas[i].node_id), region) == 0;
    }
    return 2 * inside >= voters;
}

static void count_region_needs(const struct inquiry *inquiry, const struct census *census,
                               Cairn__NodeSummaries *all) {
    for (size_t i = 0; i < all->n_nodes; i++) {
        Cairn__NodeSummary *node = all->nodes[i];
        const char *region = region_of(inquiry, node->node_id);
        size_t first = 0;
        while (strcmp(region_of(inquiry, all->nodes[first]->node_id), region) != 0)
            first++;
        node->needing_region = all->nodes[first]->needing_region;
        if (first < i) continue;
        node->needing_region = census->clock && needs_region(inquiry, census->clock, region);
        for (size_t r = 0; r < census->range_count; r++)
            node->needing_region += needs_region(inquiry, census->ranges[r], region);
    }
}

/* Nothing is lost with a node that is down already. */
static void count_margins(const struct census *census, Cairn__NodeSummaries *all) {
    const struct census_range *group;
    all->has_margins = true;
    for (size_t g = 0; (group = census_group_at(census, g)) != NULL; g++) {
        for (size_t i = 0; i < group->replica_count; i++) {
            Cairn__NodeSummary *node = find_summary(all, group->replicas[i].node_id);
            if (!node || group->replicas[i].learner || !census_has_answer(census, node->node_id))
                continue;
            struct group_margin margin = census_group_margin(census, group, node->node_id);
            if (margin.spare < node->spare_without) node->spare_without = margin.spare;
            if (margin.spare < 0 && margin.weak_voter != 0) node->weak_node = margin.weak_voter;
        }
    }
}

static void summarize(struct inquiry *inquiry, const struct census *census,
                      Cairn__NodeSummaries *all) {
    all->may_be_old = inquiry->may_be_old;
    all->nodes = ARENA_ARRAY(inquiry->arena, Cairn__NodeSummary *, inquiry->row_count);
    for (; all->n_nodes < inquiry->row_count; all->n_nodes++)
        all->nodes[all->n_nodes] = summarize_node(inquiry, &inquiry->rows[all->n_nodes]);
    for (size_t i = 0; i < census->node_count; i++) {
        Cairn__NodeSummary *node = find_summary(all, census->nodes[i].id);
        if (node) node->storage = census->nodes[i].storage;
    }
    for (size_t i = 0; i < census->range_count; i++)
        count_range(all, census->ranges[i]);
    for (size_t i = 0; census->clock && i < census->clock->replica_count; i++) {
        Cairn__NodeSummary *node = find_summary(all, census->clock->replicas[i].node_id);
        if (!node) continue;
        node->holds_clock = true;
        node->leads_clock = census->clock->led && census->clock->leader == node->node_id;
    }
}

/* ---- a new standing ------------------------------------------------------------------------- */

/* The allocator gives up no voter to get below three. */
static size_t nodes_needed(const struct census *census, uint64_t node_id) {
    size_t needed = 1;
    for (size_t r = 0; r < census->range_count; r++) {
        const struct census_range *range = census->ranges[r];
        size_t voters = 0;
        bool is_there = false;
        for (size_t i = 0; i < range->replica_count; i++) {
            voters += !range->replicas[i].learner;
            if (range->replicas[i].node_id == node_id) is_there = true;
        }
        if (is_there && voters > needed) needed = voters;
    }
    return needed < REPLICATION_FACTOR ? needed : REPLICATION_FACTOR;
}

/* The registry repeats the count when it records the change (its invariant 7). It does not know
 * which nodes are down, so those are added to what it must find. */
static enum status check_wish(struct inquiry *inquiry, const struct census *census,
                              struct error *error) {
    const struct placer_options *options = inquiry->options;
    uint64_t id = inquiry->wish.node_id;
    size_t listed = 0, staying = 0, active = 0, needed = nodes_needed(census, id);
    for (size_t i = 0; i < inquiry->row_count; i++) {
        struct allocator_node other = placer_see_node(options, &inquiry->rows[i]);
        if (other.id == id && inquiry->rows[i].gateway) return STATUS_OK;
        if (other.id == id) continue;
        listed += other.standing < inquiry->wish.standing;
        staying += allocator_node_stays(&other, options->dead_after_ns);
        active += other.alive && other.standing == NODE_ACTIVE;
    }
    if (inquiry->wish.standing != NODE_ACTIVE && active == 0)
        return error_set(error, STATUS_INVALID,
                         "no other node is up and active to take over from node %" PRIu64, id);
    if (inquiry->wish.standing == NODE_LEAVING && staying < needed)
        return error_set(error, STATUS_INVALID,
                         "node %" PRIu64 " cannot leave: its ranges need %zu nodes, and only %zu "
                         "would remain; add a node first",
                         id, needed, staying);
    size_t surplus = inquiry->wish.standing == NODE_LEAVING ? staying - needed : active - 1;
    if (listed > surplus) inquiry->wish.others_needed = (uint32_t)(listed - surplus);
    return STATUS_OK;
}

/* ---- the methods ---------------------------------------------------------------------------- */

static enum status read_registry(struct inquiry *inquiry) {
    const struct placer_options *options = inquiry->options;
    struct buf reply = BUF_INIT;
    enum status status = kv_ask(options->local->kv, NODE_LIST, SLICE_EMPTY, SLICE_EMPTY,
                                kv_node_request(options->env, READ_LIMIT_NS), &reply, NULL);
    if (status == STATUS_OK)
        status = node_rows_decode(buf_slice(&reply), inquiry->arena, &inquiry->rows,
                                  &inquiry->row_count, NULL);
    if (status == STATUS_OK)
        inquiry->settings = node_rows_settings(buf_slice(&reply), inquiry->arena);
    buf_deinit(&reply);
    return status;
}

/* Who looks at a cluster without a majority needs the list most of all. */
static void make_do_with_the_copy(struct inquiry *inquiry) {
    const struct node_row *rows = node_roster_rows(inquiry->options->roster, &inquiry->row_count);
    inquiry->rows = arena_dup(inquiry->arena, rows, inquiry->row_count * sizeof(*rows));
    inquiry->may_be_old = true;
    inquiry->settings = *node_roster_settings(inquiry->options->roster);
}

static void on_counted(void *arg, const struct census *census) {
    struct inquiry *inquiry = arg;
    inquiry->census = census;
    task_event_set(&inquiry->counted);
}

/* After OK, the caller frees inquiry->counting. */
static enum status take_census(struct inquiry *inquiry, struct error *error) {
    inquiry->counting = placer_take_census(inquiry->options, inquiry->rows, inquiry->row_count,
                                           on_counted, inquiry);
    if (task_event_wait(&inquiry->counted, inquiry->options->env, UINT64_MAX) == STATUS_OK)
        return STATUS_OK;
    range_census_free(inquiry->counting);
    return error_set(error, STATUS_UNAVAILABLE, "the node is stopping");
}

static enum status list_nodes(void *options, struct rpc_job *job, struct error *error) {
    struct inquiry inquiry = {.options = options, .arena = &job->arena};
    Cairn__NodeSummaries all = CAIRN__NODE_SUMMARIES__INIT;
    struct buf settings = BUF_INIT;
    if (read_registry(&inquiry) != STATUS_OK) make_do_with_the_copy(&inquiry);
    TRY(take_census(&inquiry, error));
    summarize(&inquiry, inquiry.census, &all);
    count_region_needs(&inquiry, inquiry.census, &all);
    count_margins(inquiry.census, &all);
    cluster_settings_encode(&inquiry.settings, &settings);
    all.settings = rpc_bytes(buf_slice(&settings));
    rpc_pack(&job->reply, &all.base);
    buf_deinit(&settings);
    range_census_free(inquiry.counting);
    return STATUS_OK;
}

static enum status record_wish(const struct inquiry *inquiry, struct error *error) {
    const struct placer_options *options = inquiry->options;
    struct buf payload = BUF_INIT;
    node_row_encode(&inquiry->wish, &payload);
    enum status status =
        kv_ask(options->local->kv, NODE_SET_STANDING, SLICE_EMPTY, buf_slice(&payload),
               kv_node_request(options->env, WRITE_LIMIT_NS), NULL, error);
    buf_deinit(&payload);
    return status;
}

static enum status request_standing(void *options, struct rpc_job *job, struct error *error) {
    const Cairn__NodeWish *wish = job->message;
    struct inquiry inquiry = {.options = options, .arena = &job->arena};
    if (wish->node_id == 0 || wish->standing >= NODE_REMOVED)
        return error_set(error, STATUS_INVALID, "malformed membership state");
    inquiry.wish =
        (struct node_row){.node_id = wish->node_id, .standing = (enum node_standing)wish->standing};
    if (read_registry(&inquiry) != STATUS_OK)
        return error_set(error, STATUS_NOT_LEADER,
                         "the system range does not answer; is a majority of its nodes up?");
    TRY(take_census(&inquiry, error));
    enum status status = check_wish(&inquiry, inquiry.census, error);
    range_census_free(inquiry.counting);
    if (status != STATUS_OK || job->method == METHOD_NODE_CHECK_STANDING) return status;
    return record_wish(&inquiry, error);
}

void node_service_register(const struct placer_options *options, struct rpc_server *server) {
    static const struct rpc_procedure table[] = {
        {METHOD_NODE_LIST, "node list", list_nodes, .suspends = true},
        {METHOD_NODE_SET_STANDING, "node set standing", request_standing,
         &cairn__node_wish__descriptor, .suspends = true},
        {METHOD_NODE_CHECK_STANDING, "node check standing", request_standing,
         &cairn__node_wish__descriptor, .suspends = true}};
    struct tasks *tasks = options->local->ranges->options.tasks;
    struct placer_options *copy = TASKS_NEW(tasks, struct placer_options, NULL);
    *copy = *options;
    struct rpc_service service = {table, ARRAY_LEN(table), copy, .suspended_max = INQUIRIES_MAX,
                                  .busy = "too many concurrent node requests: try again"};
    rpc_serve(server, tasks, &service);
}
