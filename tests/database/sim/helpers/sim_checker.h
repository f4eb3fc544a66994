/* sim_checker.h - `cairn check` on a simulated cluster. */
#ifndef CAIRN_SIM_CHECKER_H
#define CAIRN_SIM_CHECKER_H

#include "cluster_check.h"
#include "co.h"
#include "sim_cluster.h"

/* A check that runs on the clients' machine. */
struct checker {
    struct sim *sim;
    struct metrics *metrics;
    struct rpc_context rpc;
    struct co_pool *pool;
    struct cli_node items[SIM_CLUSTER_MACHINES_MAX];
    struct cli_nodes nodes;
    bool done;
    struct check_totals totals;
    size_t announced_indexes; /* the highest total that the progress has shown */
    char findings[4096];
};

void start_check(struct checker *checker, const struct sim_cluster *cluster);
/* Runs the simulation until the check is done. The totals and findings stay valid. */
void finish_check(struct checker *checker);
/* Both. */
void check_now(struct checker *checker, const struct sim_cluster *cluster);

enum tampering { REMOVE_VERSION, ALTER_VERSION };
/* Changes the newest version of a key behind Raft's back. A second ALTER_VERSION restores it. */
void tamper(struct sim_cluster *cluster, uint64_t node, const char *key_text, enum tampering how);

#endif
