/* replica_urgent.c - see the header. */
#include "replica_urgent.h"

#include "raft_hasten.h"
#include "replica_internal.h"

enum {
    /* Groups that become urgent in a heartbeat interval. Without a limit, one statement on
     * thousands of ranges would cause the overload that the queues prevent. */
    URGENT_GROUPS = 32,
    URGENT_TIMEOUTS = 4, /* enough for a second election, and for the winner's first heartbeats */
    STAGGER_DIVISOR = 10 /* members stand this fraction of an election timeout apart */
};

bool replica_is_urgent(const struct replica *replica) {
    return env_now_ns(replica->set->env) < replica->urgent_until_ns;
}

/* Expected requests leave half of the quota to those that wait. */
static bool take_quota(struct replica_set *set, enum urgency urgency) {
    struct urgent_quota *quota = &set->urgent;
    uint64_t now_ns = env_now_ns(set->env);
    if (now_ns >= quota->refill_ns)
        *quota = (struct urgent_quota){.refill_ns = now_ns + set->options.heartbeat_interval_ns};
    if (quota->used >= (urgency == URGENCY_WAITING ? URGENT_GROUPS : URGENT_GROUPS / 2))
        return false;
    quota->used++;
    return true;
}

/* A request may reach all members at the same moment, and they would split the vote. So those that
 * are up stand in the order of their node IDs. */
static uint64_t stagger_ns(const struct replica *replica, uint64_t old_leader) {
    const struct replica_set *set = replica->set;
    const struct raft_configuration *configuration = replica_configuration(replica);
    uint64_t ahead = 0;
    for (size_t i = 0; i < configuration->count; i++) {
        uint64_t node_id = configuration->members[i].node;
        if (node_id < set->options.node_id && node_id != old_leader)
            ahead += replica_set_hears(set, node_id);
    }
    return ahead * set->options.election_timeout_ns / STAGGER_DIVISOR;
}

bool replica_urge(struct replica *replica, enum urgency urgency) {
    struct replica_set *set = replica->set;
    uint64_t timeout_ns = set->options.election_timeout_ns;
    uint64_t leader = raft_status(replica->raft).leader;
    uint64_t silence_ns = replica_set_silence_ns(set, leader);
    bool is_queued = replica_waits_to_wake(replica);
    if (leader != 0 && silence_ns <= timeout_ns && !is_queued) return false;
    if (replica->fate != REPLICA_MEMBER) return false;
    if (!replica_is_urgent(replica) && !take_quota(set, urgency)) return false;
    replica->urgent_until_ns = env_deadline_ns(set->env, URGENT_TIMEOUTS * timeout_ns);
    if (is_queued) replica_wake(replica);
    /* After two timeouts a follower that never slept would have stood, so this deposes no leader
     * that plain Raft would keep. A node that has restarted leads nothing. */
    bool has_restarted = is_queued && silence_ns <= timeout_ns;
    if (silence_ns > 2 * timeout_ns || has_restarted)
        raft_hasten_election(replica->raft, env_deadline_ns(set->env, stagger_ns(replica, leader)));
    replica_touch(replica); /* sets its timer anew, also one that replica_pace.c has put off */
    env_post(set->env, &set->again_task);
    return true;
}
