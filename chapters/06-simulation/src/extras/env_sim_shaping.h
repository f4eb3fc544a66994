/* env_sim_shaping.h - two faults of real networks that are neither a cut nor a delay: little
 * bandwidth, and the loss of large packets only. A sim that uses neither has the same history as
 * without them. */
#ifndef CAIRN_ENV_SIM_SHAPING_H
#define CAIRN_ENV_SIM_SHAPING_H

#include "env_sim.h"

/* All that the machine sends shares one link of this capacity. 0: no limit. A restart keeps it. */
void sim_set_bandwidth(struct sim *sim, uint64_t machine, uint64_t bytes_per_s);
/* A path MTU black hole in one direction: a write of more than `mtu_bytes` is lost, and blocks its
 * connection, while other connections go on. 0 ends it, and what was blocked arrives. */
void sim_set_mtu(struct sim *sim, uint64_t from, uint64_t to, size_t mtu_bytes);

#endif
