/* colocation.c - looks now and then where the clock's leader is, and gives our leaderships
 * there. */
#include "colocation.h"

#include <inttypes.h>

#include "mem.h"
#include "range_hand_over.h"
#include "task.h"

#define LOOK_INTERVAL_NS (500 * NS_PER_MS)
/* Elections come in clusters: a leader that has stayed for so long will stay. */
#define SETTLED_NS (5 * NS_PER_S)
#define PAUSE_MIN_NS (10 * NS_PER_S)
#define PAUSE_MAX_NS (600 * NS_PER_S)
/* Invariant 3: how long to wait for a moment without row locks, and how long a short transaction
 * may hold them. */
#define PATIENCE_NS (10 * NS_PER_S)
#define SHORT_NS (200 * NS_PER_MS)
enum {
    MOVES_PER_LOOK = 8,   /* a group takes no writes while it is handed over: not all at once */
    GROUPS_PER_LOOK = 256 /* thousands that sleep must not keep an idle node busy */
};

struct colocated {
    const struct local_range *range;
    uint64_t not_before_ns, pause_ns;      /* after the last time that we gave it away */
    uint64_t spared_since_ns, spared_term; /* every visit since then has found row locks */
};

struct colocation {
    struct env *env;
    const struct ranges *ranges;
    uint64_t node_id;
    uint64_t home, home_since_ns; /* who leads the clock; 0: nobody, as far as we know */
    struct colocated *groups;
    size_t count, capacity;
    size_t next;                                 /* where the next look begins */
    bool (*allows)(void *arg, uint64_t node_id); /* NULL: always */
    void *allows_arg;
};

static void look_for_home(struct colocation *colocation, uint64_t now_ns) {
    const struct replica *clock = ranges_find_replica(colocation->ranges, RANGE_ID_CLOCK);
    uint64_t leader = clock ? replica_raft_status(clock).leader : 0;
    if (leader == colocation->home) return;
    colocation->home = leader;
    colocation->home_since_ns = now_ns;
    for (size_t i = 0; i < colocation->count; i++)
        colocation->groups[i] = (struct colocated){.range = colocation->groups[i].range};
}

static bool spares_locks(struct colocated *group, uint64_t now_ns) {
    struct store_status status = store_status(group->range->store);
    if (status.locks == 0 || group->spared_term != status.term) group->spared_since_ns = now_ns;
    group->spared_term = status.term;
    bool has_waited = now_ns - group->spared_since_ns >= PATIENCE_NS;
    return status.locks > 0 && (!has_waited || status.oldest_lock_ns > SHORT_NS);
}

static bool give_away(struct colocation *colocation, struct colocated *group, uint64_t now_ns) {
    if (now_ns < group->not_before_ns || spares_locks(group, now_ns)) return false;
    if (range_offer(colocation->ranges, group->range->id, colocation->home) != STATUS_OK)
        return false;
    uint64_t pause_ns = group->pause_ns == 0 ? PAUSE_MIN_NS : 2 * group->pause_ns;
    group->pause_ns = pause_ns < PAUSE_MAX_NS ? pause_ns : PAUSE_MAX_NS;
    group->not_before_ns = now_ns + group->pause_ns;
    return true;
}

static size_t give_some_away(struct colocation *colocation, uint64_t now_ns) {
    size_t moves = 0;
    for (size_t i = 0; i < colocation->count && i < GROUPS_PER_LOOK && moves < MOVES_PER_LOOK;
         i++) {
        struct colocated *group = &colocation->groups[colocation->next++ % colocation->count];
        moves += give_away(colocation, group, now_ns);
    }
    return moves;
}

static void look(struct colocation *colocation) {
    uint64_t now_ns = env_now_ns(colocation->env);
    look_for_home(colocation, now_ns);
    bool elsewhere = colocation->home != 0 && colocation->home != colocation->node_id;
    bool settled = now_ns - colocation->home_since_ns >= SETTLED_NS;
    bool allowed =
        !colocation->allows || colocation->allows(colocation->allows_arg, colocation->home);
    size_t moves = elsewhere && settled && allowed ? give_some_away(colocation, now_ns) : 0;
    if (moves > 0)
        log_info(env_log(colocation->env), "colocation",
                 "transferring leaderships to the timestamp oracle's node heir=%" PRIu64
                 " groups=%zu",
                 colocation->home, moves);
}

static void gather_leaders(void *arg) {
    struct colocation *colocation = arg;
    uint64_t due_ns = env_deadline_ns(colocation->env, LOOK_INTERVAL_NS);
    while (task_sleep_until(colocation->env, due_ns)) {
        look(colocation);
        due_ns = env_next_period_ns(colocation->env, LOOK_INTERVAL_NS);
    }
}

void colocation_set_gate(struct colocation *colocation, bool (*allows)(void *arg, uint64_t node_id),
                         void *arg) {
    colocation->allows = allows;
    colocation->allows_arg = arg;
}

void colocation_add(struct colocation *colocation, const struct local_range *range) {
    MEM_GROW(colocation->groups, colocation->count, colocation->capacity);
    colocation->groups[colocation->count++] = (struct colocated){.range = range};
}

void colocation_remove(struct colocation *colocation, const struct local_range *range) {
    for (size_t i = 0; i < colocation->count; i++) {
        if (colocation->groups[i].range != range) continue;
        colocation->groups[i] = colocation->groups[--colocation->count];
        return;
    }
}

static void deinit(void *colocation) { mem_free(((struct colocation *)colocation)->groups); }

struct colocation *colocation_new(struct env *env, struct tasks *tasks, const struct ranges *ranges,
                                  uint64_t node_id) {
    struct colocation *colocation = TASKS_NEW(tasks, struct colocation, deinit);
    colocation->env = env;
    colocation->ranges = ranges;
    colocation->node_id = node_id;
    task_start(tasks, gather_leaders, colocation, NULL);
    return colocation;
}
