/* cluster_time.h - the cluster's time of day: what a majority of its wall clocks show.
 *
 * Every second, and when its own wall clock steps, a node reads the wall clocks of up to four
 * others. It uses its own while that agrees with the majority to within half a second. Otherwise it
 * continues from the majority's last reading by its monotonic clock. A single node is its own
 * majority, so it follows every step. The wall clocks of gateway nodes have no vote.
 *
 * The timestamp oracle reads this time in place of the wall clock. When the majority steps, the
 * oracle's leader records the step in the clock group (clock_steps.h), and other nodes learn of it
 * with their readings.
 *
 *   cluster_time.c          the readings and the vote
 *   cluster_time_oracle.c   recording steps, and the time that the oracle sees
 *
 * Invariants
 *  1. The oracle issues no timestamp before its node knows the cluster's time.
 *  2. Timestamps follow a step only after it is committed.
 *
 * The order of timestamps depends on none of this. On the loop; nothing suspends. */
#ifndef CAIRN_CLUSTER_TIME_H
#define CAIRN_CLUSTER_TIME_H

#include "clock_steps.h"
#include "ticket.h"

enum { METHOD_TIME_READ = 0x0960 };

struct clock_group;
struct cluster_time;
struct engine;
struct node_roster;
struct peers;
struct rpc_server;
struct tasks;

/* Starts the readings, and makes the group's clock use the cluster's time. Call it before
 * clock_group_open. IO or CORRUPT: the stored steps cannot be read. The caller frees *out even
 * after an error. */
enum status cluster_time_open(struct clock_group *group, struct engine *engine, struct peers *peers,
                              struct rpc_server *server, struct tasks *tasks,
                              struct cluster_time **out, struct error *error) MUST_CHECK;
/* Supplies the roster, which tells which nodes are gateways. Only a timer reads it. */
void cluster_time_set_roster(struct cluster_time *time, const struct node_roster *roster);
/* Detaches it from the clock, as cluster_clock_free asserts. Accepts NULL. */
void cluster_time_free(struct cluster_time *time);

/* The functions below accept any ticket clock. If its `time` is NULL they use the wall clock. */

/* The time of day, in nanoseconds since 1970. It goes back if the majority's clocks do. */
uint64_t cluster_time_now_ns(const struct ticket_clock *tickets, struct env *env);
/* Estimates the timestamp that the oracle would issue now, without asking it. For leases and other
 * durations. */
hlc_timestamp cluster_time_timestamp(const struct ticket_clock *tickets, struct env *env);

/* True until the node has first compared its clock with a majority, and for two seconds at most.
 * Meanwhile the node uses its own wall clock. */
bool cluster_time_is_starting(const struct ticket_clock *tickets);
/* Converts a time of day to a timestamp. UNAVAILABLE: the cluster's time has stepped, and this node
 * may lack the record of that step. INVALID: no trusted period contains the time
 * (clock_steps_convert). *out is set in any case. */
enum status cluster_time_convert(const struct ticket_clock *tickets, uint64_t time_ns,
                                 hlc_timestamp *out) MUST_CHECK;
/* The recorded steps; they reach a node within about a second. */
const struct clock_steps *cluster_time_steps(const struct ticket_clock *tickets);

struct cluster_time_status {
    /* This node's wall clock minus the cluster's time; 0 while they agree. */
    int64_t wall_offset_ns;
    /* How far timestamps are ahead of the cluster's time after a backward step; normally 0. */
    uint64_t timestamps_ahead_ns;
};
struct cluster_time_status cluster_time_status(const struct ticket_clock *tickets);

#endif
