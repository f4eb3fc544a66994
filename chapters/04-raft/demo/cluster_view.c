/* cluster_view.c - collects the nodes' reports, and finds leaders and majorities in them. */
#include "cluster_view.h"

#include <inttypes.h>

#include "mem.h"
#include "shell_client.h"

#define PROBE_TIMEOUT_NS (3 * NS_PER_S)

struct cluster_view cluster_view;

/* Adds the group if it is new. */
static struct group_view *group_of(uint64_t id) {
    struct cluster_view *view = &cluster_view;
    size_t i = 0;
    while (i < view->count && view->groups[i].newest.group < id)
        i++;
    if (i == view->count || view->groups[i].newest.group != id) {
        MEM_GROW(view->groups, view->count, view->capacity);
        memmove(&view->groups[i + 1], &view->groups[i], (view->count - i) * sizeof(*view->groups));
        view->groups[i] = (struct group_view){.newest = {.group = id, .voters = launcher_nodes()}};
        view->count++;
    }
    return &view->groups[i];
}

static void refresh(void) {
    struct slice isolation = slice_of(&cluster_view.isolation, sizeof(cluster_view.isolation));
    cluster_view.count = cluster_view.answered = 0;
    for (unsigned node = 1; node <= shell.top.servers; node++) {
        struct request request = request_init(env_deadline_ns(shell.env, PROBE_TIMEOUT_NS));
        struct buf reply = BUF_INIT;
        struct raft_report report;
        if (rpc_call_co(shell_client_of(NULL, node), METHOD_RAFT_PROBE, isolation, &request, &reply,
                        NULL) == STATUS_OK)
            cluster_view.answered |= 1U << node;
        for (size_t at = 0; at + sizeof(report) <= reply.len; at += sizeof(report)) {
            memcpy(&report, reply.data + at, sizeof(report));
            struct group_view *group = group_of(report.group);
            if (report.status.commit > group->newest.status.commit) group->newest = report;
            group->reporters |= 1U << node;
            group->nodes[node] = report.status;
        }
        buf_deinit(&reply);
    }
}

/* The voters that can reach each other, if they are a majority; otherwise the empty set. */
static unsigned majority_of(const struct group_view *group) {
    unsigned voters = group->newest.voters, connected = voters & cluster_view.answered;
    if (nodes_count(voters) > 1) connected &= ~cluster_view.isolation.nodes;
    return nodes_count(connected) > nodes_count(voters) / 2 ? connected : 0;
}

/* The leader with the highest term among the candidates, or 0. */
static unsigned leader_among(const struct group_view *group, unsigned candidates) {
    unsigned leader = 0;
    for (unsigned node = 1; node <= SERVERS_MAX; node++)
        if (nodes_contain(candidates, node) && group->nodes[node].role == RAFT_LEADER &&
            group->nodes[node].term > group->nodes[leader].term)
            leader = node;
    return leader;
}

/* The majority has applied its leader's whole log, and any other leader has stepped down. */
static bool is_settled(const struct group_view *group) {
    unsigned majority = majority_of(group), leader = leader_among(group, majority);
    for (unsigned node = 1; node <= SERVERS_MAX; node++)
        if (nodes_contain(majority, node) &&
            (leader == 0 || group->nodes[node].leader != leader ||
             group->nodes[node].applied != group->nodes[leader].last_index))
            return false;
    return leader_among(group, ~majority) == 0;
}

void cluster_settle(uint64_t timeout_ns) {
    uint64_t deadline_ns = env_deadline_ns(shell.env, timeout_ns);
    bool settled;
    do {
        refresh();
        settled = true;
        for (size_t i = 0; i < cluster_view.count; i++)
            if (!is_settled(&cluster_view.groups[i])) settled = false;
    } while (!settled && launcher_pause(deadline_ns));
}

unsigned cluster_await_leader(uint64_t group) {
    uint64_t deadline_ns = shell_request().deadline_ns;
    unsigned majority, leader;
    do {
        refresh();
        majority = majority_of(group_of(group));
        leader = leader_among(group_of(group), majority);
    } while (majority != 0 && leader == 0 && launcher_pause(deadline_ns));
    return leader;
}

static const char *explain(const struct group_view *group) {
    unsigned voters = group->newest.voters;
    unsigned down = voters & ~cluster_view.answered,
             isolated = voters & cluster_view.isolation.nodes;
    const char *state = "down or isolated", *remedy = "restart and heal", *range = "";
    if (isolated == 0) state = "down", remedy = "restart";
    if (down == 0) state = "isolated", remedy = "heal";
    if (voters != launcher_nodes())
        range = arena_printf(&shell.arena, "range %" PRIu64 ": ", group->newest.group);
    int missing = nodes_count(down | isolated);
    return arena_printf(&shell.arena, "%s%d of %d nodes %s %s, so there is no majority; type %s",
                        range, missing, nodes_count(voters), missing == 1 ? "is" : "are", state,
                        remedy);
}

const char *cluster_missing_majority(void) {
    refresh();
    group_of(FIRST_GROUP); /* it exists even if no node is left to report it */
    for (size_t i = 0; i < cluster_view.count; i++)
        if (majority_of(&cluster_view.groups[i]) == 0) return explain(&cluster_view.groups[i]);
    return NULL;
}
