/* sim_overload.h - two faults that the simulator cannot have by itself, because in it computing
 * takes no time and an engine never falls behind. Both end when the node goes off, and do nothing
 * to one that is off. */
#ifndef CAIRN_SIM_OVERLOAD_H
#define CAIRN_SIM_OVERLOAD_H

#include "sim_cluster.h"

/* The engine refuses writes as in a write stall, except for the last 100 ms of every period. */
void overload_slow_engine(struct sim_cluster *cluster, uint64_t node, uint64_t period_ns);
/* Starts so many requests that never end. Each slice keeps the machine busy for a millisecond. */
void overload_saturate_loop(struct sim_cluster *cluster, uint64_t node, size_t requests);
/* How many slices the request with the fewest has had. */
uint64_t overload_least_slices(uint64_t node);
void overload_end(struct sim_cluster *cluster, uint64_t node);

#endif
