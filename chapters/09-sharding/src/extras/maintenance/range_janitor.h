/* range_janitor.h - finds replicas on this node that have been removed without hearing of it.
 *
 * Usually Raft tells them: one that misses its leader asks the members that it knows. But it may
 * sleep and miss nobody, or all whom it knows may have left the cluster. Then it would keep its
 * data for ever, and keep other ranges from its keys.
 *
 * So when news says that a range has no replica here, or was merged, the replica is *doubted*:
 * commands go past it, and the range's leader is asked. And so that such news arrives, a page of
 * the directory is read now and then. (CockroachDB's replica GC queue.)
 *
 * Invariant: the janitor removes a replica only on a leader's word. The directory may be wrong.
 *
 * Two tasks; no function here suspends. */
#ifndef CAIRN_RANGE_JANITOR_H
#define CAIRN_RANGE_JANITOR_H

#include "kv.h"
#include "ranges.h"

/* Runs on ranges_options.tasks. */
void range_janitor_start(struct ranges *ranges, struct kv *kv);

#endif
