/* replica_stall.h - detects a stalled or slow disk, and keeps Raft stable on one. */
#ifndef CAIRN_REPLICA_STALL_H
#define CAIRN_REPLICA_STALL_H

#include "disk_report.h"
#include "raft.h"

struct replica;
struct replica_set;

/* How long the WAL's sync in flight has been running; 0: there is none. */
uint64_t replica_set_sync_age_ns(const struct replica_set *set);
/* Call it every DISK_REPORT_INTERVAL_NS. Without reports, only the WAL's syncs are watched. */
void replica_set_report_disk(struct replica_set *set, const struct disk_report *report);
/* Why the storage is damaged; NULL: it is not. */
const struct error *replica_set_damage(const struct replica_set *set);

/* ---- for the replica set --------------------------------------------------------------------- */

struct disk_watch {
    uint64_t sync_started_ns; /* of the WAL's sync in flight; 0: there is none */
    uint64_t checks;          /* that have found it still in flight */
    uint64_t stalled_until_ns;
    struct env_timer timer;
    struct env_turn_hook hook;
    /* From reports: */
    const struct error *failure;
    const char *hang; /* what hangs, or did a moment ago; NULL: nothing */
    uint64_t hang_until_ns;
    uint64_t apply_progress; /* changes whenever the engine accepts a write */
    unsigned stuck_reports;  /* in a row, without such a change or any background work */
};

struct election_backoff {
    uint64_t term;             /* the last one seen */
    uint64_t leaderless_terms; /* seen in a row */
};

void replica_stall_init(struct replica_set *set);
void replica_stall_deinit(struct replica_set *set);
/* The sync in flight may turn out to be a stall. */
bool replica_set_sync_is_slow(const struct replica_set *set);
/* The sync in flight is a stall. */
bool replica_set_sync_is_overdue(const struct replica_set *set);
/* That holds now, or did a moment ago. */
bool replica_set_is_stalled(const struct replica_set *set);
/* True: the message is dropped, so that a leader whose disk hangs steps down. */
bool replica_stall_ignores(const struct replica *replica, const struct raft_message *message);
/* For an update that persists nothing: its replies to appends do not wait for a slow disk. */
void replica_stall_reply_early(const struct replica *replica, struct raft_update *update);
/* End of a group's turn: how much later than the core asks its next election begins. */
uint64_t replica_election_backoff_ns(struct replica *replica, const struct raft_status *status);

#endif
