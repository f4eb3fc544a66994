/* small_thresholds.h - a seed lowers some of the limits of threshold.h, so that a small workload
 * reaches the code behind them.
 *
 * The values come from a random stream of their own, so picking them changes no other choice. */
#ifndef CAIRN_SMALL_THRESHOLDS_H
#define CAIRN_SMALL_THRESHOLDS_H

#include "sim_cluster.h"
#include "threshold.h"

/* Before the cluster is formed. Replaces the values, and keeps the counts of earlier seeds.
 * `thresholds` must outlive the cluster. */
void small_thresholds_pick(struct thresholds *thresholds, struct sim_cluster *cluster);
/* Afterwards, for a campaign that needs this one to be small in every seed. */
void small_thresholds_force(struct thresholds *thresholds, uint64_t seed, enum threshold which);
/* Prints the values that are not the defaults. */
void small_thresholds_print(const struct thresholds *thresholds);
/* Fails the test if the code behind any threshold has never run. */
void small_thresholds_expect_reached(const struct thresholds *thresholds);

#endif
