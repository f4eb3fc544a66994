/* replica_pace.c - what a node leaves undone when it falls behind.
 *
 * Thousands of groups that are awake at once can keep a slow machine busy for good. Their
 * heartbeats make every message late; because messages are late, leaders are deposed and elections
 * fail; and a group without a leader never sleeps. The load then feeds itself long after its cause
 * is gone (Bronson et al., "Metastable Failures in Distributed Systems", 2021).
 *
 * So a node that is behind rations the work that its timers start: heartbeats and elections. The
 * groups whose turn it is get their answers in time, fall asleep, and make room for the next. A
 * tick that comes late is never unsafe, but it has a price: a leader that has to wait too long is
 * deposed, and a group without a leader waits for its election, unless a client wants it
 * (replica_urgent.h). So only a node that is far behind, and stays so, does this.
 *
 * A single stall of the loop does other harm. When it ends, Raft's timers have expired, but the
 * silence was this node's own: what the others said meanwhile is unread, and they have had no
 * heartbeat to answer. So ticks wait for a short grace period, in which the node reads its input
 * and its leaders send heartbeats. */
#include <assert.h>

#include "replica_internal.h"
#include "replica_urgent.h"

/* In each heartbeat interval. A node with fewer groups awake hardly notices. */
enum { HEARTBEAT_TICKS = 32, ELECTION_TICKS = 4 };

/* One long turn proves nothing. */
enum { LATE_BEATS = 3 };

static void note_stall(struct replica_set *set, uint64_t now_ns) {
    uint64_t timeout_ns = set->options.election_timeout_ns;
    uint64_t gap_ns = now_ns - set->pace.beat_ns;
    if (gap_ns > timeout_ns / 2 && gap_ns > 2 * set->options.heartbeat_interval_ns)
        set->pace.grace_until_ns = now_ns + timeout_ns / 4;
}

/* The node's own heartbeat (replica_sleep.c) shows how long the turns of the loop have become. It
 * is late two intervals after the one before. Its timer is no measure: after a late one that is due
 * early. */
void replica_pace_note_beat(struct replica_set *set) {
    struct node_pace *pace = &set->pace;
    uint64_t now_ns = env_now_ns(set->env);
    bool is_late = now_ns - pace->beat_ns > 2 * set->options.heartbeat_interval_ns;
    note_stall(set, now_ns);
    pace->beat_ns = now_ns;
    pace->late_beats = is_late ? pace->late_beats + 1 : 0;
    if (pace->late_beats >= LATE_BEATS || (is_late && replica_pace_is_behind(set)))
        pace->behind_until_ns = now_ns + 4 * set->options.election_timeout_ns;
}

bool replica_pace_is_behind(const struct replica_set *set) {
    return env_now_ns(set->env) < set->pace.behind_until_ns;
}

static bool take_ration(struct replica_set *set, bool leads) {
    struct node_pace *pace = &set->pace;
    uint64_t now_ns = env_now_ns(set->env);
    if (now_ns >= pace->refill_ns) {
        pace->refill_ns = now_ns + set->options.heartbeat_interval_ns;
        pace->heartbeats = HEARTBEAT_TICKS;
        pace->elections = ELECTION_TICKS;
    }
    unsigned *left = leads ? &pace->heartbeats : &pace->elections;
    if (*left == 0) return false;
    --*left;
    return true;
}

/* For one election timeout at most, so that a node that stalls again and again still elects. */
static bool postpones_after_stall(struct replica *replica) {
    struct replica_set *set = replica->set;
    uint64_t now_ns = env_now_ns(set->env);
    if (env_timer_started(&set->watch.beat_timer)) note_stall(set, now_ns); /* it may fire later */
    if (now_ns >= set->pace.grace_until_ns) return false;
    bool is_first = replica->postponed_ns == 0;
    if (is_first) replica->postponed_ns = now_ns;
    if (now_ns - replica->postponed_ns >= set->options.election_timeout_ns) return false;
    env_timer_start(set->env, &replica->timer, set->pace.grace_until_ns);
    if (is_first && raft_status(replica->raft).role == RAFT_LEADER) {
        /* Like a tick, this event has heartbeats sent. But it does not check the quorum. */
        struct raft_event event = {.type = RAFT_EVENT_WAKE};
        if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    }
    return true;
}

bool replica_pace_defers_tick(struct replica *replica) {
    struct replica_set *set = replica->set;
    replica_links_excuse(replica);
    if (replica->wakes_first || !replica_pace_is_behind(set) || replica_is_urgent(replica) ||
        take_ration(set, raft_status(replica->raft).role == RAFT_LEADER))
        return postpones_after_stall(replica);
    uint64_t pause_ns = 1 + prng_below(&set->pace.prng, set->options.election_timeout_ns);
    env_timer_start(set->env, &replica->timer, env_deadline_ns(set->env, pause_ns));
    return true;
}
