/* replica_stall.c - detects a stalled or slow disk, and keeps Raft stable on one.
 *
 * Heartbeats show that a leader's loop and network work, but not that its disk does. A leader
 * applies only what its own log has synced, so one with a stalled disk would keep its followers
 * from electing another and answer no write (Huang et al., "Gray Failure", HotOS 2017). The node
 * therefore watches the WAL's sync in flight, and gets reports on all other disk operations from
 * the watchdog. replica_hand_over.c acts on the result.
 *
 * A sync is measured in checks and not by the clock: a process that was paused, or whose loop was
 * busy, has not seen a slow disk. */
#include "codec.h"
#include "replica_internal.h"

#define CHECK_INTERVAL_NS (100 * NS_PER_MS)
/* A stall ends this long after the last slow sync. An idle node tests its disk meanwhile. */
#define RECOVERY_NS (2 * NS_PER_S)
#define PROBE_INTERVAL_NS (500 * NS_PER_MS)

/* Checks that have found the same sync in flight. */
enum { CHECKS_DECLINE = 2, CHECKS_STALLED = 5, CHECKS_HUNG = 100 };

enum { REPORTS_STUCK = 16 };

/* Leaderless terms before elections back off, and how often the wait is then doubled. */
enum { BACKOFF_AFTER_TERMS = 3, BACKOFF_DOUBLINGS_MAX = 5 };

/* ---- detection ------------------------------------------------------------------------------ */

bool replica_set_is_stalled(const struct replica_set *set) {
    return replica_set_sync_is_overdue(set) || env_now_ns(set->env) < set->disk.stalled_until_ns;
}

bool replica_set_sync_is_overdue(const struct replica_set *set) {
    return set->disk.checks >= CHECKS_STALLED;
}

bool replica_set_sync_is_slow(const struct replica_set *set) {
    return set->disk.checks >= CHECKS_DECLINE;
}

uint64_t replica_set_sync_age_ns(const struct replica_set *set) {
    uint64_t started_ns = log_store_sync_started_ns(set->options.log);
    return started_ns == 0 ? 0 : env_now_ns(set->env) - started_ns;
}

/* Causes a sync by appending a record that changes nothing. */
static void probe_disk(struct replica_set *set) {
    struct log_store *log = set->options.log;
    if (set->replicas == NULL || log_store_writable(log) != STATUS_OK) return;
    const struct group_state *state = log_store_group(log, set->replicas->group);
    if (state->standing == GROUP_LIVE)
        log_store_set_hard_state(log, state->group, state->hard_state);
}

static void check_disk(void *arg) {
    struct replica_set *set = arg;
    struct disk_watch *disk = &set->disk;
    if (log_store_sync_started_ns(set->options.log) != disk->sync_started_ns) return;
    if (disk->sync_started_ns != 0)
        disk->checks++;
    else
        probe_disk(set);
    if (replica_set_sync_is_overdue(set))
        disk->stalled_until_ns = env_deadline_ns(set->env, RECOVERY_NS);
    if (replica_set_is_stalled(set)) replica_set_give_way(set);
    if (disk->sync_started_ns != 0)
        env_timer_start(set->env, &disk->timer, env_deadline_ns(set->env, CHECK_INTERVAL_NS));
}

/* At the end of every turn. On a healthy disk the timer is restarted before it ever fires. */
static void follow_sync(void *arg) {
    struct replica_set *set = arg;
    struct disk_watch *disk = &set->disk;
    uint64_t started_ns = log_store_sync_started_ns(set->options.log);
    if (started_ns == disk->sync_started_ns) return;
    disk->sync_started_ns = started_ns;
    disk->checks = 0;
    if (started_ns != 0)
        env_timer_start(set->env, &disk->timer, started_ns + CHECK_INTERVAL_NS);
    else if (replica_set_is_stalled(set))
        env_timer_start(set->env, &disk->timer, env_deadline_ns(set->env, PROBE_INTERVAL_NS));
    else
        env_timer_stop(&disk->timer);
}

/* During an ordinary write stall the engine refuses writes too, but it flushes or compacts. */
static bool is_engine_stuck(struct replica_set *set, const struct disk_report *report) {
    struct disk_watch *disk = &set->disk;
    uint64_t progress = set->applied_entries->value + set->written_bytes;
    bool is_stuck = set->batch_pending && progress == disk->apply_progress && !report->is_flushing;
    disk->apply_progress = progress;
    disk->stuck_reports = is_stuck ? disk->stuck_reports + 1 : 0;
    return disk->stuck_reports >= REPORTS_STUCK;
}

void replica_set_report_disk(struct replica_set *set, const struct disk_report *report) {
    struct disk_watch *disk = &set->disk;
    disk->failure = report->failure;
    if (is_engine_stuck(set, report) || report->hangs) {
        disk->hang = report->hangs ? "a disk operation hangs" : "the engine accepts no writes";
        disk->hang_until_ns = env_deadline_ns(set->env, RECOVERY_NS);
        replica_set_give_way(set);
    } else if (env_now_ns(set->env) >= disk->hang_until_ns) {
        disk->hang = NULL;
    }
}

const struct error *replica_set_damage(const struct replica_set *set) {
    const struct error *damage = engine_damage(set->options.engine);
    return damage ? damage : set->disk.failure;
}

void replica_stall_init(struct replica_set *set) {
    env_timer_init(&set->disk.timer, check_disk, set);
    set->disk.hook =
        (struct env_turn_hook){.callback = follow_sync, .arg = set, .order = TURN_APPLY};
    env_turn_hook_add(set->env, &set->disk.hook);
}

void replica_stall_deinit(struct replica_set *set) {
    env_turn_hook_remove(set->env, &set->disk.hook);
    env_timer_stop(&set->disk.timer);
}

/* ---- Raft on a slow disk -------------------------------------------------------------------- */

/* Followers whose disks are slow decline a transfer, although a slow disk is better than a hung
 * one. Once they have committed what this leader cannot store, it ignores their replies, and
 * check-quorum makes it step down. */
bool replica_stall_ignores(const struct replica *replica, const struct raft_message *message) {
    const struct replica_set *set = replica->set;
    if (set->disk.checks < CHECKS_HUNG || message->type != RAFT_MESSAGE_APPEND_REPLY) return false;
    struct raft_status status = raft_status(replica->raft);
    return status.commit > status.persisted;
}

/* Until a follower has synced an entry of the current term, even its replies to heartbeats wait for
 * the disk (raft_promise.c). A new leader would fail check-quorum, and on a hung disk the replies
 * would pile up. So they leave at once and claim no entry, like the echo of a read round. */
void replica_stall_reply_early(const struct replica *replica, struct raft_update *update) {
    if (replica->set->disk.checks == 0) return;
    for (size_t i = 0; i < update->message_count; i++) {
        struct raft_outgoing *outgoing = &update->messages[i];
        struct raft_message *reply = &outgoing->message;
        if (!outgoing->after_persist || reply->type != RAFT_MESSAGE_APPEND_REPLY) continue;
        outgoing->after_persist = false;
        reply->match_index = 0;
    }
}

/* An election needs two syncs in a row, the candidate's and a voter's. If they take longer than the
 * election timeout, every election is abandoned for the next. So the timeout grows with each term
 * that ends without a leader. Pre-vote keeps a partition from counting as such terms. */
uint64_t replica_election_backoff_ns(struct replica *replica, const struct raft_status *status) {
    struct election_backoff *backoff = &replica->backoff;
    if (status->leader != 0)
        backoff->leaderless_terms = 0;
    else if (status->term != backoff->term)
        backoff->leaderless_terms++;
    backoff->term = status->term;
    if (backoff->leaderless_terms <= BACKOFF_AFTER_TERMS) return 0;
    uint64_t doublings = backoff->leaderless_terms - BACKOFF_AFTER_TERMS;
    if (doublings > BACKOFF_DOUBLINGS_MAX) doublings = BACKOFF_DOUBLINGS_MAX;
    uint64_t half_ns = replica->set->options.election_timeout_ns << (doublings - 1);
    /* Different for each node and term, but the same whenever the timer is set again. */
    uint64_t seed[] = {replica->set->options.node_id, replica->group, status->term};
    return half_ns + checksum64(slice_of(seed, sizeof(seed)), 0) % half_ns;
}
