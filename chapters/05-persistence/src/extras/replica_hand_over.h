/* replica_hand_over.h - leadership transfer, on request or because of the node's storage. */
#ifndef CAIRN_REPLICA_HAND_OVER_H
#define CAIRN_REPLICA_HAND_OVER_H

#include <stdint.h>

#include "status.h"

struct replica;
struct replica_set;

/* Transfers all of this node's leaderships, before a shutdown. `done` is called once, at the end of
 * a later turn, when every transfer's target has started its election or has failed to within an
 * election timeout. Call this at most once. */
void replica_set_hand_over(struct replica_set *set, void (*done)(void *arg), void *arg);
/* Lets a higher layer act first. replica_set_hand_over then only calls `prepare`, which must call
 * replica_set_finish_hand_over, at once or later. */
void replica_set_before_hand_over(struct replica_set *set, void (*prepare)(void *arg), void *arg);
void replica_set_finish_hand_over(struct replica_set *set);

/* Starts to transfer the group's leadership to node `heir`. OK: the transfer has begun, but may
 * still fail. UNAVAILABLE: that node is not a voter, is quarantined, is not responding, or is so
 * far behind that writes would stall while it catches up. NOT_LEADER: this node does not lead the
 * group. BUSY: another transfer is in progress. */
enum status replica_hand_over(struct replica *replica, uint64_t heir) MUST_CHECK;

/* What a node's storage allows. In any state but the first, the node asks others to lead its groups
 * and declines to take any over. The numbers appear in messages and metrics. */
enum storage_state {
    STORAGE_OK,
    STORAGE_LOW,     /* it accepts writes as a follower, but not as a leader */
    STORAGE_DAMAGED, /* a read has failed (engine_damage) */
    STORAGE_FULL,    /* it accepts no writes */
    STORAGE_STALLED, /* a sync of the WAL has taken 500 ms or more within the last 2 s */
    STORAGE_LAGGING  /* the engine does not keep up with the log (replica_lag.h) */
};
/* The first that applies of FULL, DAMAGED, STALLED, LOW, LAGGING and OK. */
enum storage_state replica_set_storage_state(const struct replica_set *set);
/* "ok", "low on disk", "damaged", "disk full", "disk stalled", "lagging"; "unknown" for any other
 * number. */
const char *storage_state_name(enum storage_state state);

/* ---- for the replica set --------------------------------------------------------------------- */

struct shutdown_transfers {
    void (*prepare)(void *arg); /* may be NULL */
    void *prepare_arg;
    void (*done)(void *arg); /* NULL: not requested, or called already */
    void *done_arg;
    bool have_started;
};

/* Call it at the end of TURN_RAFT. Runs the `done` of replica_set_hand_over if no transfer is
 * left. */
void replica_note_handed_over(struct replica_set *set);
/* Whether the storage is undamaged, responsive, and has room for a leader's writes. */
bool replica_set_can_lead(const struct replica_set *set);
/* Whether this follower takes over when that leader asks it to. */
bool replica_accepts_transfer(const struct replica *replica, uint64_t leader);
/* A voter that can take over, and another one for each value of `tries`. 0: there is none. */
uint64_t replica_next_heir(const struct replica *replica, uint64_t tries);
/* Starts to transfer this node's leaderships unless its storage state is STORAGE_OK. Call it at
 * least once a second. */
void replica_set_give_way(struct replica_set *set);
/* Returns NOT_LEADER or UNAVAILABLE if replica_hand_over would, and starts nothing. */
enum status replica_check_heir(const struct replica *replica, uint64_t heir) MUST_CHECK;
/* The responsive voter with the longest log. 0: there is none, or this node does not lead. */
uint64_t replica_choose_heir(const struct replica *replica);

#endif
