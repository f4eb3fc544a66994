/* leader_budget.h - limits the memory that large transactions use on the leader of their ranges.
 *
 * A prepared part stays in its leader's memory until it is decided. The
 * gateways limit each transaction, but many gateways can send to one leader. Transactions that are
 * not large count towards the limit, and are never refused. Loop only. */
#ifndef CAIRN_LEADER_BUDGET_H
#define CAIRN_LEADER_BUDGET_H

#include "leader_commands.h"
#include "store_held.h"
#include "txn.pb-c.h"

/* One for all ranges of a node. */
struct leader_budget {
    uint64_t limit_bytes; /* 0: none */
    struct store_held_usage usage;
    /* The rank of the oldest large transaction that is preparing, and until when that is
     * assumed. */
    uint64_t oldest_rank, oldest_until_ns;
    uint64_t restore_after_ns; /* see leader_may_restore */
    uint64_t turn, lookups;    /* see leader_may_look_up */
};

/* Call it from a PREPARE's `evaluate`, before the vote. TOO_LARGE: the transaction is large, and
 * the node's budget is used up. The last eighth is kept for the oldest such transaction, so that it
 * can finish while the others abort. */
enum status leader_admit_prepare(const struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                 struct error *error) MUST_CHECK;
/* On the gateway: whether this error is a refusal by leader_admit_prepare. */
bool leader_budget_refused(const struct error *received);
/* Call it from a DECIDE's `declare`. BUSY: the transaction is large, and the node is already
 * applying several such decisions. A gateway sends only a few at a time, but if it dies, all parts
 * are resolved independently. */
enum status leader_admit_decide(struct evaluation *evaluation, const Cairn__TxnDecide *decide,
                                struct error *error) MUST_CHECK;

/* Paces a new leader's restoring of prepared parts. Each range restores one large part per turn,
 * but a node may take over many ranges at once, so each large part is followed by a pause for all
 * ranges. leader_may_restore returns whether a stored part of `size_bytes` may be restored now.
 * leader_note_restored starts the pause, after a restore that began at `start_ns`. */
bool leader_may_restore(const struct leader_commands *commands, size_t size_bytes);
void leader_note_restored(const struct leader_commands *commands, uint64_t start_ns);

/* Limits the engine lookups that the validations of all ranges make in one turn of the loop. If
 * leader_may_look_up returns false, the command must return WOULD_BLOCK, and is repeated on the
 * scan lane. Otherwise it reports what it has done to leader_note_lookups. A lane may call both,
 * and has no limit. */
bool leader_may_look_up(struct evaluation *evaluation, size_t count);
void leader_note_lookups(const struct evaluation *evaluation, size_t count);

#endif
