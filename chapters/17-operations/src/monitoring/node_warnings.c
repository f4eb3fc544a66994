/* node_warnings.c - one function for each kind of warning. */
#include "node_warnings.h"

#include <inttypes.h>
#include <stdlib.h>

#include "node_pages.h"
#include "ranges.h"

/* final/deploy/monitoring/alerts.yml has the same thresholds. */
enum { CLOCK_OFFSET_WARNING_MS = 2000, ETCD_QUOTA_WARNING_PERCENT = 90 };
enum { HANGING_SYNC_MS = 5000 };

struct warnings {
    struct arena *arena;
    char **items;
    size_t count;
};

static void add(struct warnings *warnings, char *sentence) {
    ARENA_GROW(warnings->arena, warnings->items, warnings->count);
    warnings->items[warnings->count++] = sentence;
}

const char *node_state_name(const NodeStatus *status) {
    if (status->stopping) return "stopping";
    if (status->cut_off && status->storage == STORAGE_OK) return "cut off";
    if (status->drain == NODE_STATUS__DRAIN__DRAINING) return "draining";
    if (status->drain == NODE_STATUS__DRAIN__DRAINED) return "drained";
    return status->storage == STORAGE_OK ? "up"
                                         : storage_state_name((enum storage_state)status->storage);
}

bool node_disk_hangs(const NodeStatus *status) { return status->sync_age_ms >= HANGING_SYNC_MS; }

static void check_readiness(const NodeStatus *status, struct warnings *out) {
    if (status->first_range == NODE_STATUS__REACH__UNREACHED || status->clock_is_stuck)
        add(out, arena_printf(out->arena, "node %" PRIu64 " is not ready: %s", status->node_id,
                              node_trouble(status, out->arena)));
}

static void check_disk(const NodeStatus *status, struct warnings *out) {
    if (node_disk_hangs(status))
        add(out,
            arena_printf(out->arena,
                         "the disk of node %" PRIu64 " has not finished a sync for %" PRIu64 " s",
                         status->node_id, status->sync_age_ms / 1000));
    else if (status->storage == STORAGE_STALLED)
        add(out, arena_printf(out->arena, "the disk of node %" PRIu64 " is slow or hangs",
                              status->node_id));
    else if (status->storage == STORAGE_LAGGING)
        add(out,
            arena_printf(out->arena, "node %" PRIu64 " lags: its engine applies writes too slowly",
                         status->node_id));
}

static void check_sessions(const NodeStatus *status, struct warnings *out) {
    if (status->sql_clients_limit == 0 || status->sql_clients < status->sql_clients_limit) return;
    add(out, arena_printf(out->arena,
                          "node %" PRIu64 " is out of SQL sessions: all %" PRIu64
                          " are in use (--max-connections)",
                          status->node_id, status->sql_clients_limit));
}

static void check_clock(const NodeStatus *status, struct warnings *out) {
    long long offset_ms = llabs(status->clock_offset_ms);
    if (status->timestamps_ahead_ms >= CLOCK_OFFSET_WARNING_MS)
        add(out, arena_strdup(out->arena,
                              "timestamps are ahead of the time of day, which was set back"));
    if (offset_ms < CLOCK_OFFSET_WARNING_MS) return;
    add(out, arena_printf(out->arena,
                          "the wall clock of node %" PRIu64 " is %lld s %s the cluster's time",
                          status->node_id, (offset_ms + 500) / 1000,
                          status->clock_offset_ms > 0 ? "ahead of" : "behind"));
}

static void check_links(const NodeStatus *status, struct warnings *out) {
    for (size_t i = 0; i < status->n_peers; i++) {
        if (!status->peers[i]->link_broken) continue;
        add(out,
            arena_printf(out->arena,
                         "node %" PRIu64 " cannot reach node %" PRIu64 ", although other nodes can",
                         status->node_id, status->peers[i]->node_id));
    }
}

static void check_etcd(const NodeStatus *status, struct warnings *out) {
    uint64_t warning_bytes = status->etcd_quota_bytes / 100 * ETCD_QUOTA_WARNING_PERCENT;
    if (status->etcd_alarm)
        add(out, arena_strdup(out->arena, "the etcd alarm NOSPACE is raised, so all puts fail"));
    else if (status->etcd_size_bytes > warning_bytes)
        add(out, arena_printf(out->arena, "the etcd keys take more than %d%% of their quota",
                              ETCD_QUOTA_WARNING_PERCENT));
}

/* "range 16", or "range 1 (system) and 2 more", as the commands and the dashboard name them. */
static const char *name_ranges(const uint64_t *ids, size_t count, struct arena *arena) {
    const char *first = arena_printf(arena, "range %" PRIu64 "%s", ids[0],
                                     ids[0] == RANGE_ID_FIRST ? " (system)" : "");
    return count == 1 ? first : arena_printf(arena, "%s and %zu more", first, count - 1);
}

static void check_replicas(const NodeStatus *status, struct warnings *out) {
    struct arena *arena = out->arena;
    if (status->n_outvoted_ranges > 0)
        add(out,
            arena_printf(
                arena,
                "node %" PRIu64
                " differs from the majority in %s, and serves no reads there: replace the node",
                status->node_id,
                name_ranges(status->outvoted_ranges, status->n_outvoted_ranges, arena)));
    if (status->n_disputed_ranges > 0)
        add(out, arena_printf(
                     arena, "the replicas of %s differ, and there is no majority: run cairn check",
                     name_ranges(status->disputed_ranges, status->n_disputed_ranges, arena)));
    if (status->n_unchecked_ranges > 0)
        add(out,
            arena_printf(arena, "the last two background checks have skipped %s: run cairn check",
                         name_ranges(status->unchecked_ranges, status->n_unchecked_ranges, arena)));
}

size_t node_warnings(const NodeStatus *status, struct arena *arena, char ***out) {
    struct warnings warnings = {.arena = arena};
    check_readiness(status, &warnings);
    check_disk(status, &warnings);
    check_replicas(status, &warnings);
    check_sessions(status, &warnings);
    check_clock(status, &warnings);
    check_links(status, &warnings);
    check_etcd(status, &warnings);
    *out = warnings.items;
    return warnings.count;
}
