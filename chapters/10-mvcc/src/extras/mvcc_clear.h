/* mvcc_clear.h - removes every version of a span with one range deletion, for dropped tables.
 *
 *   MVCC_CLEAR   KvClear -> KvClearReply
 *
 * It leaves no tombstones, so it changes the past and MVCC_CHANGES does not report it. The sender
 * promises that nobody writes the span again, and that no reader at or above `unused_since` needs
 * it. The sender also waits until the retention period and all GC holds have passed that timestamp.
 *
 * Invariants
 *  1. The range's GC threshold reaches `unused_since` before any version goes. An older reader gets
 *     CONFLICT, never an empty table.
 *  2. Repeating the command is harmless.
 *
 * Only nodes may send it. (CockroachDB calls it ClearRange.) */
#ifndef CAIRN_MVCC_CLEAR_H
#define CAIRN_MVCC_CLEAR_H

#include "mvcc.h"
#include "mvcc_clear.pb-c.h"

/* For the table of commands; the context is the mvcc_store. */
enum status mvcc_clear_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status mvcc_clear_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

#endif
