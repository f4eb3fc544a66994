/* range_report.c - see the header. */
#include "range_report.h"

#include "cluster_clock.h"
#include "mem.h"
#include "partial_partition.h"
#include "raft_liveness.h"
#include "range_splitter.h"
#include "ranges_internal.h"
#include "replica_links.h"

static void add_followers(Cairn__RangeReport *report, const struct ranges *ranges,
                          const struct replica *replica, uint64_t last_index, struct arena *arena) {
    uint64_t now_ns = env_now_ns(ranges->options.env);
    struct raft_progress_view views[RAFT_MAX_VOTERS];
    report->n_followers = replica_progress(replica, views, ARRAY_LEN(views));
    report->followers = ARENA_ARRAY(arena, Cairn__RangeFollower *, report->n_followers);
    for (size_t i = 0; i < report->n_followers; i++) {
        Cairn__RangeFollower *follower = ARENA_NEW(arena, Cairn__RangeFollower);
        cairn__range_follower__init(follower);
        follower->node_id = views[i].node;
        follower->lag = views[i].match == 0 ? RANGE_LAG_UNKNOWN : last_index - views[i].match;
        follower->stuck = !raft_keeps_up(replica_raft(replica), views[i].node, now_ns);
        follower->active = views[i].active;
        follower->snapshot = views[i].snapshot;
        report->followers[i] = follower;
    }
}

static Cairn__RangeReport *report_group(const struct ranges *ranges,
                                        const struct range_descriptor *descriptor,
                                        const struct replica *replica, struct arena *arena) {
    struct raft_status status = replica_raft_status(replica);
    Cairn__RangeReport *report = ARENA_NEW(arena, Cairn__RangeReport);
    cairn__range_report__init(report);
    report->range = range_descriptor_to_wire(descriptor, arena);
    report->leader = status.leader;
    report->term = status.term;
    report->changing = replica_changes_members(replica) || descriptor->phase != RANGE_SERVING;
    report->leads = status.leader_ready;
    add_followers(report, ranges, replica, status.last_index, arena);
    return report;
}

static Cairn__RangeReport *report_range(const struct ranges *ranges,
                                        const struct local_range *range, struct arena *arena) {
    Cairn__RangeReport *report = report_group(ranges, range->descriptor, range->replica, arena);
    report->size_bytes = range_size_bytes(range);
    report->size_is_guess = range_size_is_guess(range);
    struct store_status status = store_status(range->store);
    report->commands_per_s = status.commands_per_s;
    report->peak_per_s = status.peak_per_s;
    report->leads = store_leads(range->store, NULL);
    return report;
}

/* The clock's group has no descriptor, so one is made up from its members. */
static Cairn__RangeReport *report_clock(const struct ranges *ranges, const struct replica *clock,
                                        struct arena *arena) {
    const struct raft_configuration *members = replica_configuration(clock);
    struct range_descriptor group = {.id = RANGE_ID_CLOCK, .replica_count = members->count};
    for (size_t i = 0; i < members->count; i++)
        group.replicas[i] =
            (struct range_replica){.node_id = members->members[i].node,
                                   .replica_id = members->members[i].replica,
                                   .learner = members->members[i].suffrage == RAFT_LEARNER};
    return members->count > 0 ? report_group(ranges, &group, clock, arena) : NULL;
}

static size_t first_after(const struct ranges *ranges, uint64_t id) {
    size_t low = 0, high = ranges_count(ranges);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (ranges_at(ranges, middle)->id <= id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

Cairn__RangeReports *range_reports_make(const struct range_service *service,
                                        const Cairn__RangeList *wish, struct arena *arena) {
    Cairn__RangeReports *page = ARENA_NEW(arena, Cairn__RangeReports);
    cairn__range_reports__init(page);
    size_t count = ranges_count(service->ranges), key_bytes = 0;
    for (size_t i = first_after(service->ranges, wish->after); i < count; i++) {
        page->more = wish->paged && (page->n_reports == RANGE_REPORTS_PER_PAGE ||
                                     key_bytes >= RANGE_REPORT_KEY_BYTES);
        if (page->more) break;
        const struct local_range *range = ranges_at(service->ranges, i);
        key_bytes += range->descriptor->start.len + range->descriptor->end.len;
        ARENA_GROW(arena, page->reports, page->n_reports);
        page->reports[page->n_reports++] = report_range(service->ranges, range, arena);
    }
    const struct replica *clock = ranges_find_replica(service->ranges, RANGE_ID_CLOCK);
    if (wish->after == 0 && clock) page->clock = report_clock(service->ranges, clock, arena);
    page->storage = replica_set_storage_state(service->ranges->options.replicas);
    if (page->clock && service->clock)
        page->clock->commands_per_s = cluster_clock_requests_per_s(service->clock);
    page->not_ready = service->is_unready != NULL && service->is_unready(service->arg);
    page->n_cut_links =
        replica_set_list_cut_links(service->ranges->options.replicas, arena, &page->cut_links);
    partial_partition_add_links(service->links, arena, &page->cut_links, &page->n_cut_links);
    if (wish->after == 0 && service->describe != NULL) service->describe(service->arg, page, arena);
    return page;
}
