/* cluster_time_internal.h - what the two files of cluster_time.h share. Not for other modules. */
#ifndef CAIRN_CLUSTER_TIME_INTERNAL_H
#define CAIRN_CLUSTER_TIME_INTERNAL_H

#include "clock_group.h"
#include "cluster_time.h"

enum { TIME_PEERS_MAX = 4 };

/* Another node's clocks in the current round, as offsets from our monotonic clock. */
struct time_reading {
    struct cluster_time *time;
    struct rpc_pending *call; /* NULL: none is under way */
    uint64_t sent_ns;
    bool answered;
    int64_t wall_offset_ns;
    int64_t error_ns; /* half of the round trip */
    bool knows_time;
    int64_t cluster_offset_ns;
};

enum time_role {
    TIME_FOLLOWS,
    TIME_ELECTED, /* this node leads the clock group, but does not know the cluster's time yet */
    TIME_LEADS
};

struct time_oracle {
    enum time_role role;
    uint64_t held_term;    /* of an election that the clock has not been told of; 0: none */
    int64_t unrecorded_ns; /* TIME_LEADS: the sum of the steps that are not committed yet */
    bool proposing;
    struct proposal proposal;
    struct clock_steps applying; /* in the turn's batch */
};

struct cluster_time {
    struct env *env;
    struct clock_group *group;
    struct engine *engine;
    struct peers *peers;
    const struct node_roster *roster; /* NULL: no gateways are known */
    struct env_timer timer;           /* starts the next round */
    uint64_t started_ns;

    struct time_reading readings[TIME_PEERS_MAX];
    size_t quorum; /* of the clocks in this round, ours included if it has a vote */
    bool decided;  /* this round has found a majority */

    bool known;              /* the fields below are valid */
    int64_t offset_ns;       /* the cluster's time minus the monotonic clock */
    uint64_t steady_from_ns; /* the cluster's time since which this node has seen no step */
    uint64_t settled_ns;     /* by the monotonic clock, when the last step should be recorded */
    bool deviates;           /* our wall clock was away from the cluster's time when last read */
    bool warned;             /* that deviation has been logged */

    struct clock_steps steps;
    struct time_oracle oracle;
};

/* cluster_time.c */
uint64_t time_now_ns(struct cluster_time *time);
void time_start_round_soon(struct cluster_time *time);

/* cluster_time_oracle.c */
enum status time_oracle_open(struct cluster_time *time, struct error *error) MUST_CHECK;
/* Does what the oracle's leader has to do after a vote: begins to serve, or records a step. */
void time_oracle_advance(struct cluster_time *time);
/* Adopts these committed steps, unless the node's own are at least as recent. */
void time_oracle_learn(struct cluster_time *time, const struct clock_steps *steps);

#endif
