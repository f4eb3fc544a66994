/* range_commands.h - what a range's leader can be asked about the range itself.
 *
 *   RANGE_SPLIT        RangeSplit -> RangeDescription   cut the range in two at a key
 *   RANGE_DESCRIBE     nothing -> RangeDescriptor       its own; BUSY in a move or a merge
 *   RANGE_MERGE_STEP   RangeMergeStep -> nothing        a step of a merge; for range_merge.c alone
 *   RANGE_SET_MEMBERS  nothing -> RangeDescription      a step of a move; for range_move.c alone
 *
 * and, of the first range:
 *
 *   RANGE_NEW_ID   nothing -> RangeNewIdReply        an id that no range has had
 *   RANGE_PUBLISH  RangeDescription -> nothing       bring these rows of the directory up to date
 *   RANGE_LOOKUP   RangeLookup -> RangeDescription   a page of these rows
 *
 * A split is a command like any other: the leader evaluates it, and its entry brings to all
 * replicas the descriptors of both halves and a copy of the range's own state for the new one. The
 * data stays where it is. What it changes beside that is the entry's effect (range_changes.c).
 *
 * It must not run into anything that is between evaluation and apply. So it latches all that the
 * range has. Writes wait for it, which takes one round of Raft; reads do not. It waits itself for
 * transactions that are about to be decided, since there may always be some, but not for one that
 * nobody decides: others would queue up behind it. Then it says BUSY, and the router asks again
 * later.
 *
 * Invariants
 *  1. When a split is evaluated, all that was evaluated before it is applied, and no transaction is
 *     undecided.
 *  2. Repeating it is harmless: where a range begins already, it is told.
 *  3. No range is split in the middle of a move: all members of the new range are voters.
 *  4. Every key of the range is in exactly one half, and both have a higher epoch than the whole
 *     had. */
#ifndef CAIRN_RANGE_COMMANDS_H
#define CAIRN_RANGE_COMMANDS_H

#include "command_ids.h"

enum { RANGE_BORDER_BYTES_MAX = 16 * 1024 };

#endif
