/* clock_group.h - this node's replica of the clock's Raft group, if it has one.
 *
 * The founders of a cluster have one from the beginning. Later it moves like that of a range
 * (range_move.h): it comes with a snapshot, and goes when it is no member any more. The node's
 * clock (cluster_clock.h) stays, and draws from wherever the leader is.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_CLOCK_GROUP_H
#define CAIRN_CLOCK_GROUP_H

#include "cluster_clock.h"
#include "ranges.h"

/* The engine's key of the clock's bound. It lies behind the data of all ranges. */
#define CLOCK_GROUP_KEY SLICE_LITERAL("\xff-clock")

/* Embedded in its owner, who sets all but the last member. */
struct clock_group {
    struct env *env;
    struct log_store *log;
    struct replica_set *replicas;
    struct cluster_clock *clock;
    /* The group's state machine: cluster_clock_machine, or one that wraps it (cluster_time.h). */
    const struct state_machine_ops *machine;
    void *machine_arg;
    struct replica *replica; /* NULL: none at the moment */
};

/* Opens the replica, if the log store has one. CORRUPT, IO: as replica_open. */
enum status clock_group_open(struct clock_group *group, struct error *error) MUST_CHECK;

/* What ranges.h passes on: a snapshot brings the replica (as replica_stranger), or it is no member
 * any more. */
enum status clock_group_admit(struct clock_group *group, const struct group_state *state,
                              struct error *error) MUST_CHECK;
void clock_group_remove(struct clock_group *group);

#endif
