/* range_move.h - moves a replica from one node to another, at the group's leader.
 *
 * The new node begins as a learner, so that nobody waits for it while it receives the data. When it
 * has caught up, one change lets it vote and the old one go, by joint consensus (Thesis 4.2.1,
 * 4.3). The group never has fewer complete copies than before.
 *
 * A move keeps no state but the group's members: the next step follows from them. So when a leader
 * dies half way, its successor is simply asked for the same move.
 *
 * Invariants
 *  1. The voters change only if a majority of the new ones is heard from.
 *  2. A leader does not remove itself. It hands over, and its heir is to be asked.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_RANGE_MOVE_H
#define CAIRN_RANGE_MOVE_H

#include "ranges.h"

struct range_move {
    uint64_t group;                 /* a range's id, or that of the clock's group */
    uint64_t add_node, remove_node; /* either may be 0 */
    /* The move is refused if it would leave fewer. The learner that somebody saw may be a voter by
     * the time its removal is asked for. */
    size_t voters_min;
    bool is_optional; /* it must not cost a transaction its row locks */
};

/* `done` comes once, possibly before this returns; request->cancel must live until then.
 *
 *   OK                   add_node votes and remove_node is no member, also if it was so before
 *   NOT_FOUND            this node has no replica of the group
 *   NOT_LEADER           ask the leader; it may be another one than a moment ago
 *   INVALID              the move makes no sense, would leave too few voters, or both nodes vote
 *   NO_SPACE             the leader's disk is full
 *   BUSY                 another move of the group is under way, or too many of others; or the
 *                        move is optional, and a transaction keeps row locks at the leader
 *   UNAVAILABLE          add_node stays silent and is no member any more; or invariant 1
 *   DEADLINE, CANCELLED  add_node may be left as a learner: ask again, or remove it
 *
 * While a range has a learner, it is not split. */
void range_move_start(struct ranges *ranges, struct range_move wish, const struct request *request,
                      void (*done)(void *arg, enum status status, const struct error *error),
                      void *arg);

#endif
