/* env_sim_shaping.c - see the header. env_sim_net.c applies the limits. */
#include "env_sim_shaping.h"

#include "env_sim_impl.h"

void sim_set_bandwidth(struct sim *sim, uint64_t machine, uint64_t bytes_per_s) {
    sim->machines[machine]->bytes_per_s = bytes_per_s;
}

void sim_set_mtu(struct sim *sim, uint64_t from, uint64_t to, size_t mtu_bytes) {
    sim->mtu_bytes[from][to] = mtu_bytes;
    sim->mtu_changes++;
    sim_net_release_held(sim);
}
