/* replica_pace.h - an overloaded node limits the rate of its groups' heartbeats and elections. */
#ifndef CAIRN_REPLICA_PACE_H
#define CAIRN_REPLICA_PACE_H

#include "prng.h"

struct replica;
struct replica_set;

struct node_pace {
    uint64_t beat_ns;    /* when this node last sent its heartbeat */
    uint64_t late_beats; /* consecutive heartbeats that were sent late */
    uint64_t behind_until_ns;
    /* After a stall of the event loop, ticks are postponed until this time. */
    uint64_t grace_until_ns;
    unsigned heartbeats, elections; /* ticks that are left until refill_ns */
    uint64_t refill_ns;
    struct prng prng;
};

/* Records that the node is sending its heartbeat now. Late heartbeats reveal an overload. */
void replica_pace_note_beat(struct replica_set *set);
/* Whether the node counts as overloaded: several of its recent heartbeats were late. */
bool replica_pace_is_behind(const struct replica_set *set);
/* Call it when the replica's timer fires. Returns true if the tick is postponed, because the node
 * is overloaded or has just stalled; the timer has then been restarted. */
bool replica_pace_defers_tick(struct replica *replica);

#endif
