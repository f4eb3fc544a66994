/* moments.c - the trap that waits for a moment, and what a node's sends reveal. */
#include "moments.h"

#include "invariants.h"

static struct trap *armed;
/* By sender and receiver: the time of the last write. */
static uint64_t sent_ns[PROJECT_NODES_MAX + 1][PROJECT_NODES_MAX + 1];
/* By group: who last sent to all its peers in one turn, and how often in a row. */
static struct broadcaster {
    unsigned node, streak;
} broadcasters[GROUPS + 1];

void moment_happens(enum moment moment, unsigned node, unsigned peer) {
    struct trap *trap = armed;
    if (!trap || trap->moment != moment || (trap->node && trap->node != node) ||
        (trap->peer && trap->peer != peer) ||
        (trap->group && trap->group != cluster_group_of(node)) || trap->skips-- > 0)
        return;
    armed = NULL;
    trap->node = node;
    trap->peer = peer;
    if (trap->strike) trap->strike(node);
}

static bool has_sprung(void *arg) {
    (void)arg;
    return !armed;
}

bool moment_await(struct trap *trap, unsigned limit_ms) {
    armed = trap;
    bool sprung = cluster_run_until(has_sprung, NULL, limit_ms * NS_PER_MS);
    armed = NULL;
    return sprung;
}

bool moments_is_sending(unsigned node, unsigned peer) {
    for (unsigned to = 1; to <= cluster_size(); to++)
        if ((peer == node || peer == to) && sent_ns[node][to] == cluster_now_ns()) return true;
    return false;
}

/* A node's first broadcast is likely to ask for votes, and its second to announce that it leads. */
static void note_broadcast(unsigned node) {
    struct broadcaster *last = &broadcasters[cluster_group_of(node)];
    *last = (struct broadcaster){node, last->node == node ? last->streak + 1 : 1};
    if (last->streak <= 2 && invariants_term(cluster_group_of(node)) == 0)
        moment_happens(last->streak == 1 ? MOMENT_VOTES : MOMENT_ELECTED, node, 0);
}

void moments_note_send(struct env *env, unsigned peer) {
    unsigned node = cluster_node_of(env), reached = 0;
    if (disks_has_unsynced(node)) moment_happens(MOMENT_SENDS_UNSYNCED, node, peer);
    sent_ns[node][peer] = cluster_now_ns();
    if (peer == 0 || cluster_group_of(peer) != cluster_group_of(node)) {
        moment_happens(peer == 0 ? MOMENT_REPLIES : MOMENT_FORWARDS, node, peer);
        return;
    }
    moment_happens(MOMENT_SENDS, node, peer);
    for (unsigned to = 1; to <= cluster_size(); to++)
        reached +=
            cluster_group_of(to) == cluster_group_of(node) && sent_ns[node][to] == cluster_now_ns();
    if (reached == GROUP_SIZE - 1) note_broadcast(node);
}

unsigned moments_leader(unsigned group) {
    unsigned leader = invariants_leader(group);
    if (leader == 0) leader = broadcasters[group].node;
    return leader ? leader : group * GROUP_SIZE;
}
