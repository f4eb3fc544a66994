/* node_warnings.h - what is wrong with a node that still answers, in words for an operator.
 *
 * `cairn status` and the dashboard show the same sentences. Pure. */
#ifndef CAIRN_NODE_WARNINGS_H
#define CAIRN_NODE_WARNINGS_H

#include "arena.h"
#include "node_status.pb-c.h"

/* "up", "stopping", "cut off", "draining", "drained", or the name of a storage state. */
const char *node_state_name(const NodeStatus *status);
/* Whether a log sync has taken so long that the node stores nothing, rather than storing slowly. */
bool node_disk_hangs(const NodeStatus *status);
/* Sets `*out` to sentences in `arena`, in lower case and without a full stop, and returns their
 * number. A sentence about the whole cluster is the same from every node, so it can be shown
 * once. */
size_t node_warnings(const NodeStatus *status, struct arena *arena, char ***out);

#endif
