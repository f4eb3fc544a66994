/* sim_cluster.h - complete nodes on simulated machines: what the campaigns of tests/database/sim
 * break, and what runs on the page of the course.
 *
 * Machines 1..n run cairnd's node on port 9001 with the in-memory engine, whose files lie on the
 * simulated disks; they found the cluster. One more machine runs the clients, and those that are
 * added later come after it. */
#ifndef CAIRN_SIM_CLUSTER_H
#define CAIRN_SIM_CLUSTER_H

#include "cairn_node.h"
#include "env_sim.h"
#include "raft.h"

enum {
    SIM_CLUSTER_NODES_MAX = 5 /* founders */,
    SIM_CLUSTER_MACHINES_MAX = SIM_MAX_MACHINES,
    SIM_CLUSTER_PORT = 9001
};

struct sim_cluster {
    struct sim *sim;
    uint64_t seed, node_count /* of the founders */, client_machine, last_machine;
    struct cairn_node_options options[SIM_CLUSTER_MACHINES_MAX + 1]; /* by machine */
    char addresses[SIM_CLUSTER_MACHINES_MAX][32];
    char data_dirs[SIM_CLUSTER_MACHINES_MAX][32];
    const char *nodes[SIM_CLUSTER_MACHINES_MAX]; /* their addresses, without the clients' */
};

/* The machines, all of them off: `options` of each node may be changed before sim_start. The struct
 * must not move while the sim lives. Without a log of their own the nodes write to stderr what
 * CAIRN_SIM_LOG=info|debug asks for. The rollback guard runs only with CAIRN_SIM_GUARD=1: its syncs
 * change the history of a seed, and kept seeds would no longer reach the faults they are kept
 * for. */
void sim_cluster_prepare(struct sim_cluster *cluster, const struct sim_options *options,
                         uint64_t nodes);
/* One more machine, at any time; returns its number, which its node wishes for as an id. It is off,
 * and has the options of node 1, but joins through the nodes before it once sim_start is called. */
uint64_t sim_cluster_add(struct sim_cluster *cluster);
/* Of a machine that is off: at its next start it has an empty data directory, and joins. */
void sim_cluster_lose_data(struct sim_cluster *cluster, uint64_t machine);
void sim_cluster_stop(struct sim_cluster *cluster);

/* The node's consensus core; NULL while it is off, or has no replica of the tables' range. */
const struct raft *sim_cluster_raft(const struct sim_cluster *cluster, uint64_t node);
/* The machine that leads, as far as those that are up know; 0: none. */
uint64_t sim_cluster_leader(const struct sim_cluster *cluster);

#endif
