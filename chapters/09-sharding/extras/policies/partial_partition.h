/* partial_partition.h - moves leaderships away from both ends of a broken link.
 *
 * A leader that cannot reach one node keeps its majority, so Raft has no reason to replace it. But
 * that node's clients cannot use the group, and its replica falls behind. Gossip probes through
 * third nodes, so it tells a broken link from a dead node. A node that stays disconnected from a
 * live one transfers its leaderships to members that it does reach. A gateway node does not count:
 * it has no replica that could fall behind, and its clients can use another node.
 *
 * The new leader may have a broken link too. So the pause between a node's attempts doubles until
 * the link works again.
 *
 * Loop only. */
#ifndef CAIRN_PARTIAL_PARTITION_H
#define CAIRN_PARTIAL_PARTITION_H

#include "node_directory.h"
#include "node_roster.h"
#include "peers.h"
#include "ranges.h"

struct partial_partition;

/* All arguments are borrowed until it is freed. */
struct partial_partition *partial_partition_new(struct env *env, const struct ranges *ranges,
                                                struct peers *peers,
                                                const struct node_directory *directory,
                                                const struct node_roster *roster);
void partial_partition_free(struct partial_partition *watch); /* NULL is fine */

/* Whether gossip has found that node alive for several seconds, while this one had no connection to
 * it. False if `watch` is NULL. */
bool partial_partition_is_broken(const struct partial_partition *watch, uint64_t node_id);

#endif
