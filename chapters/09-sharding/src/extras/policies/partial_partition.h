/* partial_partition.h - moves leaderships away from both ends of a broken link.
 *
 * A leader that cannot reach one node keeps its majority, so Raft has no reason to replace it. But
 * that node's clients cannot use the group, and its replica falls behind. A node with a
 * broken link to a live one therefore transfers its leaderships to members that it does reach.
 *
 * Nodes that share a group tell a broken link from a dead node within two seconds
 * (replica_links.h). The others take about ten: the connection must time out while gossip, which
 * probes through third nodes, finds the node alive.
 *
 * Links to gateway nodes are ignored: a gateway has no replica that could fall behind, and its
 * clients can use another node.
 *
 * The new leader may have a broken link too. So the pause between a node's attempts quadruples
 * until the link has worked for half a minute. The placer hears of all broken links, and keeps
 * leaders away from their ends (allocator_leaders.c).
 *
 * Loop only. */
#ifndef CAIRN_PARTIAL_PARTITION_H
#define CAIRN_PARTIAL_PARTITION_H

#include "node_directory.h"
#include "node_roster.h"
#include "peers.h"
#include "ranges.h"

struct partial_partition;

/* The watch belongs to the ranges' task group, and borrows all arguments until that stops. */
struct partial_partition *partial_partition_start(const struct ranges *ranges, struct peers *peers,
                                                  const struct node_directory *directory,
                                                  const struct node_roster *roster);

/* Whether other nodes reach that node and this one does not. False if `watch` is NULL. */
bool partial_partition_is_broken(const struct partial_partition *watch, uint64_t node_id);
/* Extends the result of replica_set_list_cut_links by the storage nodes with a broken link that it
 * misses, because they share no group with this one. No-op if `watch` is NULL. */
void partial_partition_add_links(const struct partial_partition *watch, struct arena *arena,
                                 uint64_t **nodes, size_t *count);
/* Records that the caller has found the link to that node broken. No-op if `watch` is NULL. */
void partial_partition_report(struct partial_partition *watch, uint64_t node_id);

#endif
