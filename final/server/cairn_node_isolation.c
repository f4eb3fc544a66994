/* cairn_node_isolation.c - detects that this node is cut off, and sends its SQL clients away.
 *
 * A node is cut off if it has heard no majority of the storage nodes for three seconds, and its
 * readiness probe fails. The probe also fails during an election and on slow disks, but then the
 * other nodes are heard. The probe is needed too, because the nodes that are left may be a minority
 * and still hold all replicas.
 *
 * Correctness does not depend on this: a wrong verdict only costs clients their connections. */
#include <assert.h>
#include <stdlib.h>

#include "cairn_node_internal.h"
#include "mem.h"
#include "replica_sleep.h"

#define POLL_NS (250 * NS_PER_MS)
#define CUT_OFF_POLL_NS (50 * NS_PER_MS)
/* An idle connection is pinged every other second, so a healthy cluster sends no probes. */
#define PROBE_AFTER_NS (2100 * NS_PER_MS)
#define CUT_OFF_AFTER_NS (3 * NS_PER_S)

/* When the peer last gave a sign of life; 0 if it is not connected. */
static uint64_t heard_ns(const struct cairn_node *node, uint64_t peer) {
    uint64_t reply_ns = rpc_client_heard_ns(peers_client(node->peers, peer));
    if (reply_ns == 0 || !replica_set_hears(node->replicas, peer)) return reply_ns;
    uint64_t heartbeat_ns = env_now_ns(node->env) - replica_set_silence_ns(node->replicas, peer);
    return heartbeat_ns > reply_ns ? heartbeat_ns : reply_ns;
}

static int latest_first(const void *a, const void *b) {
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first < second) - (first > second);
}

/* The latest time since which a majority of the storage nodes has been heard; or 0. */
static uint64_t majority_heard_ns(const struct cairn_node *node) {
    uint64_t *times_ns = mem_zalloc((peers_count(node->peers) + 1) * sizeof(*times_ns));
    size_t count = 0;
    if (!node->options.gateway) times_ns[count++] = env_now_ns(node->env);
    for (size_t i = 0; i < peers_count(node->peers); i++) {
        uint64_t peer = peers_at(node->peers, i);
        if (!node_roster_is_gateway(node->roster, peer)) times_ns[count++] = heard_ns(node, peer);
    }
    qsort(times_ns, count, sizeof(*times_ns), latest_first);
    uint64_t median_ns = times_ns[count / 2];
    mem_free(times_ns);
    return median_ns;
}

static void judge(struct cairn_node *node, uint64_t silence_ns) {
    if (silence_ns >= PROBE_AFTER_NS) (void)cairn_node_check_readiness(node);
    bool is_cut_off = silence_ns >= CUT_OFF_AFTER_NS && cairn_node_probe_fails(node);
    if (is_cut_off && !node->is_cut_off)
        log_warn(env_log(node->env), "node", "cut off from the majority: sending SQL clients away");
    else if (!is_cut_off && node->is_cut_off)
        log_info(env_log(node->env), "node", "no longer cut off");
    node->is_cut_off = is_cut_off;
    pg_server_set_cut_off(node->pg, is_cut_off);
}

void cairn_node_watch_isolation(void *arg) {
    struct cairn_node *node = arg;
    uint64_t silent_since_ns = env_now_ns(node->env);
    uint64_t due_ns = env_next_period_ns(node->env, POLL_NS);
    while (task_sleep_until(node->env, due_ns)) {
        uint64_t latest_ns = majority_heard_ns(node);
        uint64_t now_ns = env_now_ns(node->env); /* second, because the clock goes on */
        /* If this poll is late, the loop was stalled and could not hear anybody meanwhile. */
        silent_since_ns += now_ns - due_ns;
        if (latest_ns > silent_since_ns) silent_since_ns = latest_ns;
        assert(silent_since_ns <= now_ns);
        judge(node, now_ns - silent_since_ns);
        due_ns = env_next_period_ns(node->env, node->is_cut_off ? CUT_OFF_POLL_NS : POLL_NS);
    }
}
