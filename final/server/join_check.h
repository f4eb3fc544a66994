/* join_check.h - warns if --join or --found names a member of another cluster. A node never leaves
 * the cluster that its directory belongs to, so it would otherwise serve a second database in
 * silence. Each address is dialled until it has answered once. Loop only. */
#ifndef CAIRN_JOIN_CHECK_H
#define CAIRN_JOIN_CHECK_H

#include "cairn_node.h"

/* Starts the check, as a task of the node. */
void join_check_start(struct cairn_node *node);

#endif
