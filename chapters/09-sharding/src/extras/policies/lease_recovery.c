/* lease_recovery.c - see the header. */
#include "lease_recovery.h"

#include <inttypes.h>
#include <uthash.h>

#include "mem.h"
#include "raft_liveness.h"
#include "range_hand_over.h"
#include "ranges_internal.h"
#include "retry.h"

#define LOCK_WAIT_NS (10 * NS_PER_S)
#define SHORT_LOCK_NS (200 * NS_PER_MS)

enum { PAUSE_MIN_TIMEOUTS = 4, PAUSE_MAX_TIMEOUTS = 256 };
enum { RANGES_CHECKED_PER_S = 512, TRANSFERS_PER_S = 64 };

struct lost_lease {
    uint64_t group, term;
    unsigned attempts;
    uint64_t due_ns; /* of the next attempt */
    UT_hash_handle hh;
};

struct lease_recovery {
    struct env *env;
    const struct ranges *ranges;
    const struct node_roster *roster;
    struct lost_lease *lost; /* by group */
    size_t next_range;
};

static void schedule_attempt(struct env *env, struct lost_lease *lost,
                             const struct replica *replica) {
    uint64_t timeouts = backoff_ceiling_ns(PAUSE_MIN_TIMEOUTS, PAUSE_MAX_TIMEOUTS, lost->attempts);
    lost->due_ns = env_deadline_ns(env, timeouts * raft_election_timeout_ns(replica_raft(replica)));
}

static void check_group(struct lease_recovery *recovery, uint64_t group) {
    const struct replica *replica = ranges_find_replica(recovery->ranges, group);
    if (replica == NULL || !raft_has_forfeited_lease(replica_raft(replica))) return;
    struct lost_lease *lost;
    HASH_FIND(hh, recovery->lost, &group, sizeof group, lost);
    if (lost != NULL) return;
    lost = MEM_NEW(struct lost_lease);
    *lost = (struct lost_lease){.group = group, .term = replica_raft_status(replica).term};
    schedule_attempt(recovery->env, lost, replica);
    HASH_ADD(hh, recovery->lost, group, sizeof lost->group, lost);
}

static void forget(struct lease_recovery *recovery, struct lost_lease *lost) {
    HASH_DEL(recovery->lost, lost);
    mem_free(lost);
}

static bool is_due(const struct lease_recovery *recovery, const struct lost_lease *lost) {
    uint64_t now_ns = env_now_ns(recovery->env);
    const struct local_range *range = ranges_find(recovery->ranges, lost->group); /* NULL: clock */
    if (range == NULL || store_status(range->store).locks == 0) return now_ns >= lost->due_ns;
    return now_ns >= lost->due_ns + LOCK_WAIT_NS &&
           store_status(range->store).oldest_lock_ns <= SHORT_LOCK_NS;
}

static bool start_transfer(const struct lease_recovery *recovery, struct lost_lease *lost,
                           struct replica *replica) {
    struct raft_progress_view followers[RAFT_MAX_VOTERS];
    size_t count = replica_progress(replica, followers, RAFT_MAX_VOTERS);
    for (size_t i = 0; i < count; i++) {
        uint64_t target = followers[(i + lost->attempts) % count].node;
        const struct node_row *row = node_roster_find(recovery->roster, target);
        if (row != NULL && row->standing != NODE_ACTIVE) continue;
        if (range_offer(recovery->ranges, lost->group, target) != STATUS_OK) continue;
        lost->attempts++;
        schedule_attempt(recovery->env, lost, replica);
        return true;
    }
    return false;
}

static void transfer_due_groups(struct lease_recovery *recovery) {
    size_t transfers = 0;
    for (struct lost_lease *lost = recovery->lost, *next; lost != NULL; lost = next) {
        struct replica *replica = ranges_find_replica(recovery->ranges, lost->group);
        next = lost->hh.next;
        if (replica == NULL || replica_raft_status(replica).term != lost->term)
            forget(recovery, lost);
        else if (transfers < TRANSFERS_PER_S && is_due(recovery, lost))
            transfers += start_transfer(recovery, lost, replica);
    }
    if (transfers > 0)
        log_info(env_log(recovery->env), "lease",
                 "transferring leaderships to restore lease reads groups=%zu", transfers);
}

static void check_groups(void *arg) {
    struct lease_recovery *recovery = arg;
    const struct ranges *ranges = recovery->ranges;
    size_t count = ranges_count(ranges);
    if (!replica_set_can_lead(ranges->options.replicas)) return; /* see replica_set_give_way */
    check_group(recovery, RANGE_ID_CLOCK);
    for (size_t i = 0; i < count && i < RANGES_CHECKED_PER_S; i++)
        check_group(recovery, ranges_at(ranges, recovery->next_range++ % count)->id);
    transfer_due_groups(recovery);
}

static void deinit(void *arg) {
    struct lease_recovery *recovery = arg;
    while (recovery->lost != NULL)
        forget(recovery, recovery->lost);
}

void lease_recovery_start(const struct ranges *ranges, const struct node_roster *roster) {
    const struct ranges_options *options = &ranges->options;
    struct lease_recovery *recovery = TASKS_NEW(options->tasks, struct lease_recovery, deinit);
    *recovery = (struct lease_recovery){.env = options->env, .ranges = ranges, .roster = roster};
    task_every(options->tasks, NS_PER_S, check_groups, recovery);
}
