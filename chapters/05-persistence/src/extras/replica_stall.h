/* replica_stall.h - detects a stalled or slow disk, and keeps Raft stable on one. */
#ifndef CAIRN_REPLICA_STALL_H
#define CAIRN_REPLICA_STALL_H

#include "disk_report.h"
#include "raft.h"

struct replica;
struct replica_set;

/* How long the WAL's sync in flight has been running; 0: there is none. */
uint64_t replica_set_sync_age_ns(const struct replica_set *set);
/* Takes the watchdog's report. Call it every DISK_REPORT_INTERVAL_NS. Without reports, only the
 * WAL's syncs are watched. */
void replica_set_report_disk(struct replica_set *set, const struct disk_report *report);
/* Returns the error that shows the storage to be damaged, or NULL if it is undamaged. */
const struct error *replica_set_damage(const struct replica_set *set);

/* ---- for the replica set --------------------------------------------------------------------- */

struct disk_watch {
    uint64_t sync_started_ns; /* of the WAL's sync in flight; 0: there is none */
    uint64_t checks;          /* checks, 100 ms apart, that found that sync still in flight */
    uint64_t stalled_until_ns;
    struct env_timer timer;
    struct env_turn_hook hook;
    /* From reports: */
    const struct error *failure;
    const char *hang; /* what hangs, or did a moment ago; NULL: nothing */
    uint64_t hang_until_ns;
    uint64_t apply_progress; /* changes whenever the engine accepts a write */
    unsigned stuck_reports;  /* consecutive reports without such a write, a flush or a compaction */
};

struct election_backoff {
    uint64_t term;             /* the last term seen */
    uint64_t leaderless_terms; /* consecutive terms without a leader */
};

void replica_stall_init(struct replica_set *set);
void replica_stall_deinit(struct replica_set *set);
/* Whether the WAL's sync in flight has taken about 200 ms or more. */
bool replica_set_sync_is_slow(const struct replica_set *set);
/* Whether the WAL's sync in flight has taken about 500 ms or more, which counts as a stall. */
bool replica_set_sync_is_overdue(const struct replica_set *set);
/* Whether a sync is overdue now, or was within the last two seconds. */
bool replica_set_is_stalled(const struct replica_set *set);
/* Whether the caller must drop this message. A leader whose sync has hung for ten seconds ignores
 * its followers' replies, so that check-quorum makes it step down. */
bool replica_stall_ignores(const struct replica *replica, const struct raft_message *message);
/* For an update that persists nothing. While a sync is slow, changes the update's append replies so
 * that they acknowledge no entry and are sent without waiting for the sync. */
void replica_stall_reply_early(const struct replica *replica, struct raft_update *update);
/* Call it at the end of a group's turn. Returns a delay to add to the core's election deadline. The
 * delay grows exponentially after several terms without a leader. */
uint64_t replica_election_backoff_ns(struct replica *replica, const struct raft_status *status);

#endif
