/* consistency_check.h - compares the replicas of every range in the background.
 *
 * The leader of the first range walks over the ranges (replica_comparison.h), one at a time and
 * evenly paced, so that a pass takes the setting check_interval. It logs each difference and
 * records the verdicts (range_verdict.h). It writes to a range only when a verdict changes, and so
 * wakes no idle range. Each node keeps its position in a hint file: restarts starve no range.
 *
 * `cairn check` does not leave a difference until the next pass. It asks any storage node for
 *
 *   METHOD_CHECK_RANGE   CheckRangeRequest -> nothing, once the verdicts are recorded
 *
 * UNSUPPORTED: the background check is off, or the range has no quorum.
 *
 * It runs from feature level 9, on ranges_options.tasks. */
#ifndef CAIRN_CONSISTENCY_CHECK_H
#define CAIRN_CONSISTENCY_CHECK_H

#include "node_status.pb-c.h"
#include "placer.h"
#include "range_checksum.h"

struct consistency_check;

enum { METHOD_CHECK_RANGE = 0x0952 }; /* never reused */

/* `options` is copied; the rest is borrowed. The result lives as long as the tasks. */
struct consistency_check *consistency_check_start(const struct placer_options *options,
                                                  struct checksum_service *checksums,
                                                  struct rpc_server *server, const char *hint_dir);
/* Adds this node's replicas that differ, and the ranges that it has failed to compare. */
void consistency_check_report(const struct consistency_check *check, NodeStatus *status,
                              struct arena *arena);

#endif
