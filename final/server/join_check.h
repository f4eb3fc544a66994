/* join_check.h - warns if --join or --found names a member of another cluster. A node never leaves
 * the cluster that its directory belongs to, so it would otherwise serve a second database in
 * silence. Each address is dialled until it has answered once. Loop only. */
#ifndef CAIRN_JOIN_CHECK_H
#define CAIRN_JOIN_CHECK_H

#include "cairn_node.h"

struct join_check;

/* Starts the check. Free the check before the node stops. */
struct join_check *join_check_new(const struct cairn_node *node);
void join_check_free(struct join_check *check);

#endif
