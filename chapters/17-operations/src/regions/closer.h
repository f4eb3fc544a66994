/* closer.h - closes timestamps in the ranges that this node leads (closed_core.h).
 *
 * Commands of every range; none has a payload:
 *
 *   CLOSE_DEMAND    from a gateway: keep closing. The reply describes the range (kv_ranges.h)
 *   CLOSE_READ      the first step of a round: a read of the whole span that fetches nothing
 *   CLOSE_PUBLISH   the second: replicates that read's ticket. CONFLICT: it may not be published
 *
 * The ticket stays in the leader's memory between the steps, so no caller can choose it. On the
 * loop; nothing suspends. */
#ifndef CAIRN_CLOSER_H
#define CAIRN_CLOSER_H

#include "command_ids.h"
#include "ranges.h"
#include "task.h"

struct closer;

/* The result belongs to `tasks`. */
struct closer *closer_new(struct env *env, struct tasks *tasks, struct metrics *metrics);
/* Registers the three commands. Call it for each new store. */
void closer_register(struct closer *closer, struct store *store);
/* Gives the closer the node's ranges. Call it once, before any command is executed. */
void closer_attach(struct closer *closer, struct ranges *ranges);

#endif
