/* node_pages.c - the pages /health and /metrics (node_pages.h). */
#include "node_pages.h"

#include <inttypes.h>

#include "mem.h"

/* ---- looking -------------------------------------------------------------------------------- */

/* While the members change, those that it is going to have. */
static void look_at_voters(const struct replica *replica, GroupStatus *status,
                           struct arena *arena) {
    const struct raft_configuration *members = raft_configuration(replica_raft(replica));
    status->voters = ARENA_ARRAY(arena, uint64_t, members->count);
    for (size_t i = 0; i < members->count; i++) {
        enum raft_suffrage suffrage = members->members[i].suffrage;
        if (suffrage == RAFT_VOTER || suffrage == RAFT_INCOMING)
            status->voters[status->n_voters++] = members->members[i].node;
    }
}

GroupStatus *group_status_new(const struct replica *replica, uint64_t group, struct arena *arena) {
    struct raft_status raft = replica_raft_status(replica);
    struct raft_progress_view progress[RAFT_MAX_VOTERS];
    GroupStatus *status = ARENA_NEW(arena, GroupStatus);
    group_status__init(status);
    status->group = group;
    status->role = arena_strdup(arena, raft_role_name(raft.role));
    status->term = raft.term;
    status->leader = raft.leader;
    status->commit_index = raft.commit;
    status->applied_index = raft.applied;
    status->last_index = raft.last_index;
    status->first_index = raft.first_index;
    look_at_voters(replica, status, arena);
    status->n_followers = replica_progress(replica, progress, RAFT_MAX_VOTERS);
    status->followers = ARENA_ARRAY(arena, FollowerStatus *, status->n_followers);
    for (size_t i = 0; i < status->n_followers; i++) {
        FollowerStatus *follower = status->followers[i] = ARENA_NEW(arena, FollowerStatus);
        follower_status__init(follower);
        follower->node_id = progress[i].node;
        follower->match_index = progress[i].match;
        follower->active = progress[i].active;
        follower->snapshot = progress[i].snapshot;
    }
    return status;
}

/* ---- /health -------------------------------------------------------------------------------- */

const char *node_trouble(const NodeStatus *status, struct arena *arena) {
    if (status->stopping) return "the node is shutting down";
    if (status->drain != NODE_STATUS__DRAIN__SERVING) return "the node is drained";
    if (status->cluster_id == 0) return "the cluster is not formed: its nodes wait for each other";
    if (status->first_range == NODE_STATUS__REACH__UNREACHED)
        return "the nodes that hold the system range do not answer";
    if (status->clock_is_stuck) return "no timestamp is issued: the timestamp oracle cannot commit";
    if (status->first_range == NODE_STATUS__REACH__REACHED) return NULL;
    if (status->n_groups == 0) return "the node is opening its data";
    for (size_t i = 0; i < status->n_groups; i++)
        if (status->groups[i]->leader == 0)
            return arena_printf(arena, "no leader is known for group %" PRIu64,
                                status->groups[i]->group);
    return NULL;
}

/* STORAGE_LOW is no reason: all nodes get there together, and clients must still come in to
 * delete. */
static const char *storage_trouble(const NodeStatus *status, struct arena *arena) {
    if (status->storage == STORAGE_FULL) return "the disk is full";
    if (status->storage == STORAGE_DAMAGED) return "the storage is damaged";
    if (status->storage == STORAGE_STALLED) return "the disk is stalled";
    if (status->storage == STORAGE_LAGGING) return "the engine lags behind the log";
    if (status->etcd_alarm) return "the etcd alarm NOSPACE is raised";
    return node_trouble(status, arena);
}

/* As etcd says it. */
static unsigned write_verdict(const struct node_pages *pages,
                              const char *(*find_trouble)(const NodeStatus *, struct arena *),
                              struct buf *body) {
    struct arena arena;
    if (pages->prepare != NULL && !pages->prepare(pages->arg, NODE_PAGE_HEALTH)) return HTTP_LATER;
    arena_init(&arena, 0);
    const char *trouble = find_trouble(pages->look(pages->arg, &arena), &arena);
    buf_printf(body, "{\"health\":\"%s\",\"reason\":\"%s\"}\n", trouble ? "false" : "true",
               trouble ? trouble : "");
    arena_deinit(&arena);
    return trouble ? 503 : 200;
}

static unsigned write_health(void *arg, struct buf *body) {
    return write_verdict(arg, node_trouble, body);
}

static unsigned write_storage_health(void *arg, struct buf *body) {
    return write_verdict(arg, storage_trouble, body);
}

/* That it answers at all shows that the event loop runs. */
static unsigned write_liveness(void *arg, struct buf *body) {
    (void)arg;
    buf_append_string(body, "{\"health\":\"true\",\"reason\":\"\"}\n");
    return 200;
}

/* ---- /metrics ------------------------------------------------------------------------------- */

static void put_gauge(struct buf *out, const char *name, const char *help, uint64_t value) {
    metrics_render_gauge(name, help, out);
    buf_printf(out, "%s %" PRIu64 "\n", name, value);
}

static void put_seconds(struct buf *out, const char *name, const char *help, int64_t value_ms) {
    metrics_render_gauge(name, help, out);
    buf_printf(out, "%s %.3f\n", name, (double)value_ms / 1000);
}

/* A node to which this one sends logs: the worst of all groups that this one leads. */
struct follower {
    uint64_t node_id, lag_entries;
    bool silent;
};

struct followers {
    struct follower *list;
    size_t count;
};

static struct follower *follower_of(struct followers *followers, uint64_t node_id,
                                    struct arena *arena) {
    for (size_t i = 0; i < followers->count; i++)
        if (followers->list[i].node_id == node_id) return &followers->list[i];
    ARENA_GROW(arena, followers->list, followers->count);
    struct follower *follower = &followers->list[followers->count++];
    follower->node_id = node_id;
    return follower;
}

static void look_at_followers(const GroupStatus *group, struct followers *out,
                              struct arena *arena) {
    for (size_t i = 0; i < group->n_followers; i++) {
        const FollowerStatus *status = group->followers[i];
        struct follower *follower = follower_of(out, status->node_id, arena);
        uint64_t lag = group->last_index - status->match_index;
        if (lag > follower->lag_entries) follower->lag_entries = lag;
        if (!status->active) follower->silent = true;
    }
}

static void put_followers(const struct followers *followers, struct buf *out) {
    if (followers->count == 0) return;
    metrics_render_gauge("cairn_raft_follower_lag_entries",
                         "Entries of the log that this leader's follower has not confirmed.", out);
    for (size_t i = 0; i < followers->count; i++)
        buf_printf(out, "cairn_raft_follower_lag_entries{node=\"%" PRIu64 "\"} %" PRIu64 "\n",
                   followers->list[i].node_id, followers->list[i].lag_entries);
    metrics_render_gauge("cairn_raft_follower_silent",
                         "Whether this leader has not heard from its follower of late.", out);
    for (size_t i = 0; i < followers->count; i++)
        buf_printf(out, "cairn_raft_follower_silent{node=\"%" PRIu64 "\"} %d\n",
                   followers->list[i].node_id, followers->list[i].silent);
}

static void put_groups(const NodeStatus *status, struct arena *arena, struct buf *out) {
    struct followers followers = {0};
    uint64_t led = 0, leaderless = 0, unapplied = 0;
    for (size_t i = 0; i < status->n_groups; i++) {
        const GroupStatus *group = status->groups[i];
        if (group->leader == status->node_id) led++;
        if (group->leader == 0) leaderless++;
        unapplied += group->commit_index - group->applied_index;
        look_at_followers(group, &followers, arena);
    }
    put_gauge(out, "cairn_raft_groups", "Raft groups with a replica here.", status->n_groups);
    put_gauge(out, "cairn_raft_groups_led", "Raft groups that this node leads.", led);
    put_gauge(out, "cairn_raft_groups_leaderless", "Raft groups whose leader is not known here.",
              leaderless);
    put_gauge(out, "cairn_raft_unapplied_entries", "Entries committed, but not applied here.",
              unapplied);
    put_followers(&followers, out);
}

static void put_sql(const NodeStatus *status, struct buf *out) {
    put_gauge(out, "cairn_sql_memory_bytes", "Held by SQL sessions and what they run.",
              status->sql_memory_bytes);
    put_gauge(out, "cairn_sql_memory_limit_bytes", "As much as SQL sessions may hold together.",
              status->sql_memory_limit_bytes);
    put_gauge(out, "cairn_pg_connections_limit", "Connections at which only superusers get more.",
              status->sql_clients_limit);
}

static void put_storage(const NodeStatus *status, struct buf *out) {
    put_gauge(out, "cairn_disk_free_bytes", "Free space on the disk of the data directory.",
              status->disk_free_bytes);
    put_gauge(out, "cairn_storage_state",
              "0: ok, 1: low on disk, 2: damaged, 3: disk full, 4: disk stalled, 5: lagging.",
              status->storage);
    put_seconds(out, "cairn_wal_sync_age_seconds",
                "Age of the log sync in flight; 0 if there is none.", (int64_t)status->sync_age_ms);
}

static void put_clock(const NodeStatus *status, struct buf *out) {
    put_seconds(out, "cairn_clock_offset_seconds",
                "This node's wall clock minus the cluster's time; 0 while they agree.",
                status->clock_offset_ms);
    put_seconds(out, "cairn_clock_timestamps_ahead_seconds",
                "How far timestamps are ahead of the cluster's time.",
                (int64_t)status->timestamps_ahead_ms);
}

static void put_links(const NodeStatus *status, struct buf *out) {
    if (status->n_peers == 0) return;
    metrics_render_gauge("cairn_link_broken",
                         "Whether this node cannot reach a node that other nodes can reach.", out);
    for (size_t i = 0; i < status->n_peers; i++)
        buf_printf(out, "cairn_link_broken{node=\"%" PRIu64 "\"} %d\n", status->peers[i]->node_id,
                   status->peers[i]->link_broken);
}

static void put_etcd(const NodeStatus *status, struct buf *out) {
    put_gauge(out, "cairn_etcd_size_bytes", "What counts against the etcd quota.",
              status->etcd_size_bytes);
    put_gauge(out, "cairn_etcd_quota_bytes", "This node's --etcd-quota.", status->etcd_quota_bytes);
    put_gauge(out, "cairn_etcd_nospace_alarm", "1 while the NOSPACE alarm refuses all puts.",
              status->etcd_alarm != 0);
}

void node_gauges(const NodeStatus *status, struct arena *arena, struct buf *out) {
    put_gauge(out, "cairn_healthy", "What /health says: 1 while clients can be served here.",
              node_trouble(status, arena) == NULL);
    put_gauge(out, "cairn_uptime_seconds", "Since the node was started.", status->uptime_ms / 1000);
    put_gauge(out, "cairn_wal_size_bytes", "The log's segments on the disk.", status->log_bytes);
    put_gauge(out, "cairn_rpc_connections", "Connections of nodes and tools that are open.",
              status->connections);
    put_gauge(out, "cairn_check_differing_replicas",
              "This node's replicas that differ from the others of their range.",
              status->n_outvoted_ranges + status->n_disputed_ranges);
    put_gauge(out, "cairn_check_skipped_ranges",
              "Ranges that the last two background checks have skipped.",
              status->n_unchecked_ranges);
    if (status->knows_disk_free) put_storage(status, out);
    if (status->sql_memory_limit_bytes > 0) put_sql(status, out);
    if (status->etcd_quota_bytes > 0) put_etcd(status, out);
    put_clock(status, out);
    put_links(status, out);
    put_groups(status, arena, out);
}

static unsigned write_metrics(void *arg, struct buf *body) {
    const struct node_pages *pages = arg;
    struct arena arena;
    if (pages->prepare != NULL && !pages->prepare(pages->arg, NODE_PAGE_METRICS)) return HTTP_LATER;
    arena_init(&arena, 0);
    metrics_render(pages->metrics, body);
    if (pages->more_metrics != NULL) pages->more_metrics(pages->arg, body);
    node_gauges(pages->look(pages->arg, &arena), &arena, body);
    arena_deinit(&arena);
    return 200;
}

void node_pages_add(struct http_pages *http, struct node_pages *pages) {
    http_pages_add(http,
                   &(struct http_page){"/health", "application/json", write_health, .arg = pages});
    http_pages_add(http, &(struct http_page){"/health/storage", "application/json",
                                             write_storage_health, .arg = pages});
    http_pages_add(http, &(struct http_page){"/health/live", "application/json", write_liveness,
                                             .arg = pages});
    http_pages_add(http, &(struct http_page){"/metrics", "text/plain; version=0.0.4", write_metrics,
                                             .arg = pages});
}
