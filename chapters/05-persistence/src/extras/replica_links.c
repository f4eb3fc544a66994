/* replica_links.c - see the header. A node's heartbeat is an APPEND, whose unused fields say:
 *
 *   transfer      your frames arrive, but slowly
 *   commit        1: I miss your heartbeats
 *   hint_index    my link to this node is down; is yours?
 *   match_index   the node that you asked about, if my link to it works */
#include "replica_links.h"

#include "compressed_block.h"
#include "raft_liveness.h"
#include "replica_internal.h"

#define SLOW_LIMIT_NS (30 * NS_PER_S)
/* Longer than it takes all nodes to notice a crash, and to reconnect after a restart. */
#define CUT_AFTER_NS (750 * NS_PER_MS)
#define WITNESS_LIFE_NS NS_PER_S
#define BULK_GRACE_NS (750 * NS_PER_MS)
enum { BULK_ENTRY_BYTES = 64 * 1024 };

/* ---- slow ----------------------------------------------------------------------------------- */

void replica_set_hear_partial_frame(struct replica_set *set, uint64_t node_id) {
    struct watched_node *node = replica_watch_find(set, node_id);
    if (node != NULL) node->link.has_partial = true;
}

/* The link counts as slow now, and for `duration_ns` longer. */
static void note_slow(struct replica_set *set, struct watched_node *node, uint64_t duration_ns) {
    uint64_t slow_ns = env_now_ns(set->env) + duration_ns;
    uint64_t until_ns = slow_ns + set->options.election_timeout_ns;
    if (slow_ns > node->link.slow_ns) node->link.slow_ns = slow_ns;
    if (until_ns > set->watch.slow_until_ns) set->watch.slow_until_ns = until_ns;
}

/* During a large commit the leader's loop competes with compactions, and waits in the kernel for
 * memory. One iteration can then outlast the election timeout of every group that it leads. */
void replica_links_hear_entries(struct replica_set *set, struct watched_node *node,
                                const struct slice *payloads, size_t count) {
    for (size_t i = 0; i < count; i++) {
        size_t size_bytes = set->compression.is_enabled
                                ? compressed_block_original_bytes(payloads[i])
                                : payloads[i].len;
        if (size_bytes >= BULK_ENTRY_BYTES) note_slow(set, node, BULK_GRACE_NS);
    }
}

void replica_links_excuse(struct replica *replica) {
    const struct replica_set *set = replica->set;
    uint64_t now_ns = env_now_ns(set->env);
    if (now_ns >= set->watch.slow_until_ns) return;
    for (const struct watched_node *node = set->watch.nodes; node != NULL; node = node->next)
        if (node->link.slow_ns != 0)
            raft_excuse_silence(replica->raft, node->node_id,
                                node->link.slow_ns < now_ns ? node->link.slow_ns : now_ns);
}

bool replica_links_ignores(const struct replica *replica, const struct raft_message *message) {
    const struct replica_set *set = replica->set;
    if (message->type != RAFT_MESSAGE_PRE_VOTE) return false;
    uint64_t leader = raft_status(replica->raft).leader;
    const struct watched_node *node = replica_watch_find(set, leader);
    return node != NULL && leader != message->from && node->link.slow_ns != 0 &&
           env_now_ns(set->env) < node->link.slow_ns + set->options.election_timeout_ns;
}

/* ---- cut ------------------------------------------------------------------------------------ */

/* A node that only echoes is SILENT too. */
static bool is_missed(const struct replica_set *set, const struct watched_node *node) {
    return node->state == WATCH_SILENT &&
           env_now_ns(set->env) - node->link.heard_ns > set->options.election_timeout_ns;
}

static bool is_down(const struct replica_set *set, const struct watched_node *node) {
    return node->link.is_deaf || is_missed(set, node);
}

/* They take turns, so that a dead node does not hide a cut link. */
uint64_t replica_links_choose_question(struct replica_set *set) {
    struct watched_node *chosen = NULL;
    for (struct watched_node *node = set->watch.nodes; node != NULL; node = node->next) {
        if (!is_down(set, node))
            node->link.first_witness_ns = node->link.last_witness_ns = 0;
        else if (chosen == NULL || node->link.asked_ns < chosen->link.asked_ns)
            chosen = node;
    }
    if (chosen == NULL) return 0;
    chosen->link.asked_ns = env_now_ns(set->env);
    return chosen->node_id;
}

static void note_witness(struct link_watch *link, uint64_t now_ns) {
    if (link->last_witness_ns == 0 || now_ns - link->last_witness_ns > WITNESS_LIFE_NS)
        link->first_witness_ns = now_ns;
    link->last_witness_ns = now_ns;
}

static bool is_cut(const struct replica_set *set, const struct watched_node *node) {
    return is_down(set, node) &&
           node->link.last_witness_ns - node->link.first_witness_ns >= CUT_AFTER_NS &&
           env_now_ns(set->env) - node->link.last_witness_ns <= WITNESS_LIFE_NS;
}

bool replica_set_link_is_cut(const struct replica_set *set, uint64_t node_id) {
    const struct watched_node *node = replica_watch_find(set, node_id);
    return node != NULL && is_cut(set, node);
}

size_t replica_set_list_cut_links(const struct replica_set *set, struct arena *arena,
                                  uint64_t **out) {
    size_t count = 0;
    *out = NULL;
    for (const struct watched_node *node = set->watch.nodes; node != NULL; node = node->next) {
        if (!is_cut(set, node)) continue;
        ARENA_GROW(arena, *out, count);
        (*out)[count++] = node->node_id;
    }
    return count;
}

/* ---- heartbeats ----------------------------------------------------------------------------- */

bool replica_links_report(struct replica_set *set, struct watched_node *node, uint64_t question,
                          struct raft_message *heartbeat) {
    struct link_watch *link = &node->link;
    bool is_slow = link->has_partial && node->missed > 0 &&
                   env_now_ns(set->env) - link->heard_ns < SLOW_LIMIT_NS;
    link->has_partial = false;
    if (is_slow) note_slow(set, node, 0);
    heartbeat->transfer = is_slow;
    heartbeat->commit = is_missed(set, node) && !is_slow;
    heartbeat->hint_index = question;
    if (link->asks_about == 0 || is_down(set, node)) return is_slow;
    const struct watched_node *third = replica_watch_find(set, link->asks_about);
    if (third != NULL && !is_down(set, third)) heartbeat->match_index = third->node_id;
    return is_slow;
}

void replica_links_hear(struct replica_set *set, struct watched_node *node,
                        const struct raft_message *heartbeat) {
    node->link.heard_ns = env_now_ns(set->env);
    node->link.is_deaf = heartbeat->commit != 0;
    node->link.asks_about = heartbeat->hint_index;
    if (heartbeat->transfer) note_slow(set, node, 0);
    if (heartbeat->match_index == 0) return;
    struct watched_node *third = replica_watch_find(set, heartbeat->match_index);
    if (third != NULL) note_witness(&third->link, node->link.heard_ns);
}
