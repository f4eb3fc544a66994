/* chaos.h - a simulated cluster of three or more, and the random faults that campaigns inflict on
 * it. */
#ifndef CAIRN_CHAOS_H
#define CAIRN_CHAOS_H

#include "sim_client.h"

enum { NODES = 3, JOINERS_MAX = 3 }; /* that found it; that may come later */

struct chaos {
    struct sim_cluster cluster;
    bool born_cut;                      /* the seed wants borders from the beginning */
    bool down[NODES + JOINERS_MAX + 2]; /* by us; by machine, and one is the clients' */
    uint64_t joiners;
    int crashes, cuts, jumps, transfers, moves, merges, lost_disks;
};

/* Machines and options that differ from seed to seed; sim_cluster_form comes next. With
 * CAIRN_SMALL_THRESHOLDS=1 the seed also lowers limits (small_thresholds.h). */
void chaos_prepare(struct chaos *chaos, uint64_t seed);
/* The same for a seed and a log. */
void chaos_prepare_with(struct chaos *chaos, struct sim_options options);
/* One that has a node, whether that is up or not. */
uint64_t chaos_machine(struct chaos *chaos);
/* A crash, a cut, a jump of a clock, or the end of some of them. */
void chaos_fault(struct chaos *chaos);
/* Asks some node to give away some group, which may be the clock's. */
void chaos_transfer(struct chaos *chaos);
/* One more machine joins, unless there are enough. */
void chaos_join(struct chaos *chaos);
/* Asks some leader to move a replica of its group, which may be the clock's, to some other node. */
void chaos_move(struct chaos *chaos);
/* Asks some leader to merge its range with the next one. */
void chaos_merge(struct chaos *chaos);
/* A machine crashes, and has an empty disk from then on. Once only: no more can a range bear. */
void chaos_lose_disk(struct chaos *chaos);
/* Before the cluster is formed: nodes keep their data in SSTables, with next to no cache. */
void chaos_use_sstables(struct chaos *chaos);
/* The fault "damaged block": flips a bit in the largest SSTable of a machine that is up. It needs
 * chaos_use_sstables. Afterwards the node may stop by itself. */
void chaos_damage_block(struct chaos *chaos, uint64_t machine);
/* Before the cluster is formed: its nodes run the rollback guard. */
void chaos_enable_guard(struct chaos *chaos);
/* Takes a snapshot of a machine's data directory, whether its node runs or not. */
void chaos_save_disk(struct chaos *chaos, uint64_t machine);
/* The fault "old disk": the machine crashes, and its directory is replaced with that snapshot. */
void chaos_old_disk(struct chaos *chaos, uint64_t machine);
void chaos_restart_all(struct chaos *chaos);
/* No node has ended by itself, and the invariants hold. */
void chaos_check_alive(struct chaos *chaos);

/* Seeds 1 to `usual`. CAIRN_SEED=n: that one; CAIRN_SEEDS=n: that many. */
void for_each_seed(uint64_t usual, void (*history)(uint64_t seed));

#endif
