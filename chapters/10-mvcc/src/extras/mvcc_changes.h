/* mvcc_changes.h - the versions of a span between two timestamps, for backups and change feeds.
 *
 *   MVCC_CHANGES   KvChanges -> KvChangesReply
 *
 * The command is a snapshot read at `upto`. So it waits for every write that may still commit at or
 * below `upto`, prepared transactions included, and all later writes draw larger tickets.
 *
 * Invariants
 *  1. The snapshot at `after` plus the changes in (after, upto] is the snapshot at `upto`.
 *  2. A page fails with CONFLICT if `after` is below the range's GC threshold. It never has a gap.
 *  3. Every page makes progress, and its size and work are bounded. It may end inside a key.
 *
 * Invariant 1 does not cover spans that MVCC_CLEAR has removed, which nobody reads any more.
 * The etcd span never appears, because its versions lie above all tickets. */
#ifndef CAIRN_MVCC_CHANGES_H
#define CAIRN_MVCC_CHANGES_H

#include "mvcc.h"
#include "mvcc_changes.pb-c.h"

enum { MVCC_MAX_PAGE_CHANGES = 4096 };

/* For the table of commands; the context is the mvcc_store. */
enum status mvcc_changes_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status mvcc_changes_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

#endif
