/* replica_sleep.c - the watch over the other nodes, which lets idle groups sleep (raft_sleep.c).
 *
 * A node sends each other node one heartbeat, however many groups the two share. It vouches for all
 * the groups that the sender leads: their followers here sleep as long as it comes. A heartbeat
 * carries the sender's life, a number drawn at its start, since a node that restarted leads
 * nothing. When a node falls silent or has begun another life, the followers that trusted in it
 * wake. Leaders that sleep without a member wait for the opposite: its node is heard of again.
 *
 *   VOUCHES ---- no heartbeat for an election timeout ----> SILENT
 *   SILENT ----- a heartbeat of the same life ------------> VOUCHES   (the rest sleep on)
 *   any -------- a heartbeat of another life -------------> RESTARTED
 *   RESTARTED -- all its followers are awake -------------> VOUCHES
 *
 * Thousands wake a few at a time, and fewer while many are awake: a machine that is too busy for
 * its heartbeats must not get more to do because of that. The same holds for a start: a group that
 * is opened gets its election timer when it is its turn. A group that a client waits for does not
 * queue (replica_urgent.h).
 *
 * Silence is counted in our own heartbeats: a process that was stopped for a while has missed none.
 *
 * Only nodes that share a group are watched, by the newest configurations. A node may not know that
 * it shares one: its replica is yet to come. It echoes the heartbeats that it has no use for. An
 * echo vouches for nothing, but wakes the leaders that sleep without that node.
 *
 * The heartbeat is a Raft message to group 0, which does not exist. */
#include <assert.h>

#include "mem.h"
#include "raft_liveness.h"
#include "raft_wire.h"
#include "replica_internal.h"

/* So many wake in each pause, or only one, when MANY are awake or the node is behind. */
enum { NODE_GROUP = 0, WAKES_AT_ONCE = 16, MANY = 1024 };
#define WAKE_PAUSE_NS NS_PER_MS
#define WAKE_PAUSE_BEHIND_NS (12 * NS_PER_MS)

/* ---- who waits for what --------------------------------------------------------------------- */

struct watched_node *replica_watch_find(const struct replica_set *set, uint64_t node_id) {
    struct watched_node *node = set->watch.nodes;
    while (node != NULL && node->node_id != node_id)
        node = node->next;
    return node;
}

static struct watched_node *watch_node(struct replica_set *set, uint64_t node_id) {
    struct watched_node *node = replica_watch_find(set, node_id);
    if (node != NULL) return node;
    node = MEM_NEW(struct watched_node);
    node->node_id = node_id;
    node->next = set->watch.nodes;
    set->watch.nodes = node;
    if (!env_timer_started(&set->watch.beat_timer))
        env_timer_start(set->env, &set->watch.beat_timer, env_now_ns(set->env));
    return node;
}

/* The list from which the next one must wake; NULL: everybody may sleep on. */
static struct replica **due_list(struct watched_node *node) {
    if (node->state != WATCH_VOUCHES && node->trusting != NULL) return &node->trusting;
    bool is_there = node->state != WATCH_SILENT || node->echoed;
    if (is_there && node->without != NULL) return &node->without;
    return NULL;
}

static void begin_to_wake(struct replica_set *set) {
    if (!env_timer_started(&set->watch.wake_timer))
        env_timer_start(set->env, &set->watch.wake_timer, env_now_ns(set->env));
}

static void leave_list(struct replica *replica) {
    if (replica->watched == NULL) return;
    *replica->listed_at = replica->next_listed;
    if (replica->next_listed != NULL) replica->next_listed->listed_at = replica->listed_at;
    replica->watched = NULL;
    replica->list = NULL;
}

static void enter_list(struct replica *replica, struct watched_node *node, struct replica **list) {
    replica->watched = node;
    replica->list = list;
    struct replica **at = *list != NULL && (*list)->wakes_first ? &(*list)->next_listed : list;
    replica->next_listed = *at;
    replica->listed_at = at;
    if (*at != NULL) (*at)->listed_at = &replica->next_listed;
    *at = replica;
    if (due_list(node) != NULL) begin_to_wake(replica->set);
}

/* Sleep, or the end of it, as the core has decided. */
static void note_sleep(struct replica *replica, const struct raft_status *status) {
    bool trusts = status->asleep && status->role != RAFT_LEADER;
    uint64_t node_id = trusts ? status->leader : status->sleeps_without;
    struct watched_node *node = node_id != 0 ? watch_node(replica->set, node_id) : NULL;
    struct replica **list = node == NULL ? NULL : trusts ? &node->trusting : &node->without;
    if (replica->list == list) return;
    leave_list(replica);
    if (node == NULL) return;
    if (trusts && node->state == WATCH_SILENT) {
        node->state = WATCH_VOUCHES; /* it has just asked us to sleep */
        node->missed = 0;
    }
    enter_list(replica, node, list);
}

void replica_set_timer(struct replica *replica, uint64_t deadline_ns) {
    struct raft_status status = raft_status(replica->raft);
    if (replica->fate == REPLICA_DOOMED) return;
    raft_note_progress(replica->raft);
    if (replica->postponed_ns != 0 && deadline_ns > env_now_ns(replica->set->env))
        replica->postponed_ns = 0;
    if (replica->held_back && status.role == RAFT_FOLLOWER && status.leader == 0) return;
    bool rested = replica->asleep || replica->held_back;
    replica->held_back = false;
    replica->asleep = status.asleep;
    replica->set->watch.resting += (size_t)replica->asleep - (size_t)rested;
    /* What a sleeper needs again it reads from the log. */
    if (replica->asleep) payload_cache_deinit(&replica->cache);
    uint64_t backoff_ns = replica_election_backoff_ns(replica, &status);
    if (deadline_ns < UINT64_MAX)
        env_timer_start(replica->set->env, &replica->timer, deadline_ns + backoff_ns);
    else
        env_timer_stop(&replica->timer);
    note_sleep(replica, &status);
}

uint64_t replica_vouched_ns(const struct replica *replica) {
    const struct watched_node *node = replica->watched;
    return node != NULL && node->state == WATCH_VOUCHES ? node->heard_ns : 0;
}

/* ---- waking --------------------------------------------------------------------------------- */

bool replica_waits_to_wake(const struct replica *replica) {
    const struct watched_node *node = replica->watched;
    return node != NULL && node->state != WATCH_VOUCHES && replica->list == &node->trusting;
}

void replica_wake(struct replica *replica) {
    struct raft_event event = {.type = RAFT_EVENT_WAKE};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    leave_list(replica);
    if (replica->held_back) replica->set->watch.resting--;
    replica->held_back = false;
}

static void wake_some_of(struct watched_node *node, size_t *count) {
    for (struct replica **list; *count > 0 && (list = due_list(node)) != NULL; --*count)
        replica_wake(*list);
    if (node->state == WATCH_RESTARTED && node->trusting == NULL) node->state = WATCH_VOUCHES;
}

static void wake_some(void *arg) {
    struct replica_set *set = arg;
    size_t awake = set->by_group.by_id.count - set->watch.resting;
    bool behind = replica_pace_is_behind(set);
    size_t count = awake < MANY && !behind ? WAKES_AT_ONCE : 1;
    uint64_t pause_ns = behind ? WAKE_PAUSE_BEHIND_NS : WAKE_PAUSE_NS;
    wake_some_of(&set->watch.nobody, &count);
    for (struct watched_node *node = set->watch.nodes; node != NULL; node = node->next)
        wake_some_of(node, &count);
    if (count == 0)
        env_timer_start(set->env, &set->watch.wake_timer, env_now_ns(set->env) + pause_ns);
}

void replica_set_extend_timeout(struct replica_set *set, struct raft_extension extension) {
    set->options.election_timeout_ns -= set->extension.timeout_ms * NS_PER_MS;
    set->options.election_timeout_ns += extension.timeout_ms * NS_PER_MS;
    set->extension = extension;
    for (struct replica *replica = set->replicas; replica != NULL; replica = replica->next) {
        if (replica->fate == REPLICA_DOOMED) continue;
        if (raft_status(replica->raft).sleeps_without != 0) replica_wake(replica);
        raft_extend_timeout(replica->raft, extension);
    }
}

/* ---- heartbeats ----------------------------------------------------------------------------- */

static struct raft_message heartbeat_to(const struct replica_set *set, uint64_t to, bool is_echo) {
    return (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                 .from = set->options.node_id,
                                 .to = to,
                                 .read_round = set->watch.life,
                                 .reject = is_echo};
}

static void forget_unshared(struct replica_set *set) {
    for (struct watched_node **at = &set->watch.nodes; *at != NULL;) {
        struct watched_node *node = *at;
        if (node->groups > 0 || node->trusting != NULL || node->without != NULL) {
            at = &node->next;
        } else {
            *at = node->next;
            mem_free(node);
        }
    }
}

static void beat(void *arg) {
    struct replica_set *set = arg;
    uint64_t interval_ns = set->options.heartbeat_interval_ns;
    uint64_t patience = (set->options.election_timeout_ns + interval_ns - 1) / interval_ns;
    replica_pace_note_beat(set);
    forget_unshared(set);
    if (set->watch.nodes == NULL) return;
    uint64_t question = replica_links_choose_question(set);
    for (struct watched_node *node = set->watch.nodes; node != NULL; node = node->next) {
        struct raft_message heartbeat = heartbeat_to(set, node->node_id, false);
        if (!replica_links_report(set, node, question, &heartbeat)) node->missed++;
        replica_set_send(set, NODE_GROUP, &heartbeat);
        node->echoed = false;
        if (node->missed > patience && node->state == WATCH_VOUCHES) node->state = WATCH_SILENT;
        if (due_list(node) != NULL) begin_to_wake(set);
    }
    env_timer_start(set->env, &set->watch.beat_timer, env_next_period_ns(set->env, interval_ns));
}

static void note_life(struct replica_set *set, struct watched_node *node, uint64_t life) {
    if (node->life != 0 && node->life != life)
        node->state = node->trusting != NULL ? WATCH_RESTARTED : WATCH_VOUCHES;
    else if (node->state == WATCH_SILENT)
        node->state = WATCH_VOUCHES;
    node->life = life;
    node->heard_ns = env_now_ns(set->env);
    node->missed = 0;
}

bool replica_set_hear_node(struct replica_set *set, const struct raft_wire_message *wire) {
    struct watched_node *node = replica_watch_find(set, wire->message.from);
    if (wire->group != NODE_GROUP) {
        if (node) replica_links_hear_entries(set, node, wire->payloads, wire->message.entry_count);
        return false;
    }
    bool is_echo = wire->message.reject;
    if (node == NULL) {
        struct raft_message echo = heartbeat_to(set, wire->message.from, true);
        if (!is_echo) replica_set_send(set, NODE_GROUP, &echo);
        return true;
    }
    replica_links_hear(set, node, &wire->message);
    node->echoed = is_echo;
    if (!is_echo) note_life(set, node, wire->message.read_round);
    if (due_list(node) != NULL) begin_to_wake(set);
    return true;
}

bool replica_set_hears(const struct replica_set *set, uint64_t node_id) {
    const struct watched_node *node = replica_watch_find(set, node_id);
    return node != NULL && node->state != WATCH_SILENT;
}

uint64_t replica_set_silence_ns(const struct replica_set *set, uint64_t node_id) {
    const struct watched_node *node = replica_watch_find(set, node_id);
    return node != NULL ? node->missed * set->options.heartbeat_interval_ns : 0;
}

/* ---- life ----------------------------------------------------------------------------------- */

void replica_watch_init(struct replica_set *set) {
    env_timer_init(&set->watch.beat_timer, beat, set);
    env_timer_init(&set->watch.wake_timer, wake_some, set);
    if (set->options.sleep_after_ns == 0) return;
    env_random_bytes(set->env, &set->watch.life, sizeof(set->watch.life));
    if (set->watch.life == 0) set->watch.life = 1;
    prng_seed(&set->pace.prng, set->watch.life);
}

void replica_watch_members(struct replica *replica, const struct raft_configuration *members) {
    struct replica_set *set = replica->set;
    struct raft_configuration before = replica->followed;
    replica->followed = *members;
    if (set->options.sleep_after_ns == 0) return;
    for (size_t i = 0; i < members->count; i++)
        if (members->members[i].node != set->options.node_id)
            watch_node(set, members->members[i].node)->groups++;
    for (size_t i = 0; i < before.count; i++)
        if (before.members[i].node != set->options.node_id)
            replica_watch_find(set, before.members[i].node)->groups--;
}

void replica_watch_open(struct replica *replica) {
    struct node_watch *watch = &replica->set->watch;
    if (replica->set->options.sleep_after_ns == 0) return;
    replica->held_back = true;
    watch->resting++;
    watch->nobody.state = WATCH_RESTARTED;
    enter_list(replica, &watch->nobody, &watch->nobody.trusting);
}

void replica_watch_forget(struct replica *replica) {
    if (replica->asleep || replica->held_back) replica->set->watch.resting--;
    replica->asleep = replica->held_back = false;
    leave_list(replica);
    replica_watch_members(replica, &(struct raft_configuration){0});
}

void replica_watch_deinit(struct replica_set *set) {
    env_timer_stop(&set->watch.beat_timer);
    env_timer_stop(&set->watch.wake_timer);
    for (struct watched_node *node = set->watch.nodes, *next; node != NULL; node = next) {
        next = node->next;
        mem_free(node);
    }
}
