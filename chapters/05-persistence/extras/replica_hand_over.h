/* replica_hand_over.h - leadership transfer, on request or because of the node's storage. */
#ifndef CAIRN_REPLICA_HAND_OVER_H
#define CAIRN_REPLICA_HAND_OVER_H

#include <stdbool.h>
#include <stdint.h>

#include "status.h"

struct replica;
struct replica_set;

/* Lets other nodes lead what this one leads, before it stops. `done` comes once, at the end of a
 * later turn: when all heirs stand for election, or have kept us waiting for an election timeout.
 * Called once. */
void replica_set_hand_over(struct replica_set *set, void (*done)(void *arg), void *arg);

/* Lets `heir` lead the group, which this node leads. OK: it is on its way, if nothing comes in
 * between. UNAVAILABLE: the heir is no voter, is silent, or is so far behind that everybody would
 * wait for it. NOT_LEADER; BUSY: the group is being handed over already. */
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

/* End of TURN_RAFT. */
void replica_note_handed_over(struct replica_set *set);
/* The storage is undamaged, responsive, and has room for what a leader takes in. */
bool replica_set_can_lead(const struct replica_set *set);
/* At least every second: a node that cannot lead asks others to lead what it leads. */
void replica_set_give_way(struct replica_set *set);

#endif
