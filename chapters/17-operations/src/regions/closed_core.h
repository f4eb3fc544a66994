/* closed_core.h - the decisions behind follower reads: when a leader closes a timestamp, and which
 * replica a gateway asks.
 *
 * A round of closing has two steps. The leader reads its whole span at a new ticket, which waits
 * for every write that could commit at or below it. Then it publishes the ticket through the log.
 *
 * Invariants
 *  1. A ticket is published only under the leadership and the span in which it was read.
 *  2. A range's closed timestamp never decreases.
 *  3. Rounds begin at least CLOSE_INTERVAL_NS apart, and only while follower reads are in demand.
 *  4. A follower read goes to the nearest live replica in the gateway's region, or to the leader.
 *
 * Pure. */
#ifndef CAIRN_CLOSED_CORE_H
#define CAIRN_CLOSED_CORE_H

#include "hlc.h"
#include "node_directory.h"

#define CLOSE_INTERVAL_NS UINT64_C(1000000000)
#define CLOSE_DEMAND_NS (60 * CLOSE_INTERVAL_NS)

/* The state of this node's replica at one moment. */
struct replica_view {
    bool leads;
    uint64_t term;         /* of its current or last leadership */
    uint64_t span_changes; /* grows with every split and merge */
    hlc_timestamp closed;  /* published so far; 0: none */
};

/* The first step of a round. */
struct closing_read {
    struct replica_view view; /* when the read began */
    hlc_timestamp ticket;     /* 0 until it has finished */
};

/* {0} has no demand. */
struct closing_schedule {
    uint64_t demand_end_ns; /* there is demand before this moment */
    uint64_t next_round_ns; /* no round begins before this moment */
};

enum closing_action {
    CLOSING_STOP, /* this replica does not lead, or there is no demand */
    CLOSING_WAIT, /* ask again at next_round_ns */
    CLOSING_BEGIN /* begin a round now */
};

/* Whether the read's ticket may become the closed timestamp of a replica in the state `now`. */
bool closing_may_publish(const struct closing_read *read, const struct replica_view *now);

/* A gateway has reported follower reads: there is demand for CLOSE_DEMAND_NS from now. */
void closing_note_demand(struct closing_schedule *schedule, uint64_t now_ns);
/* Called while no round is under way. With CLOSING_BEGIN it records that one has begun. */
enum closing_action closing_next_action(struct closing_schedule *schedule, bool leads,
                                        uint64_t now_ns);

/* The ID of the member that `self` should ask: itself if it is one, otherwise any of the nearest
 * that are alive and in its region. 0: there is none. Members that are missing from the directory
 * are ignored. */
uint64_t nearest_replica(const struct node_directory *directory, const struct node_record *self,
                         const uint64_t *members, size_t count);

#endif
