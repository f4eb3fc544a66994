/* message_cost.h - after its faults have ended, a cluster must be as fast as one that had none.
 *
 * The measure is the number of messages between nodes that a read and a write need. It shows a lost
 * lease, a stale route or a misplaced leader, none of which makes a statement fail. */
#ifndef CAIRN_MESSAGE_COST_H
#define CAIRN_MESSAGE_COST_H

#include "sim_cluster.h"

/* For three idle nodes with the tables of campaign.h. Fails the test unless their costs fall to a
 * healthy cluster's within two minutes. The network and the disks are fast from then on. */
void message_cost_expect_healthy(struct sim_cluster *cluster);

#endif
