/* leader_budget.h - limits what large transactions take of a node that leads their ranges.
 *
 * A prepared part stays in its leader's memory until it is decided, with a latch for each key. The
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
    uint64_t restore_after_ns; /* see leader_may_restore */
};

/* evaluate, before a vote. TOO_LARGE. */
enum status leader_admit_prepare(const struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                 struct error *error) MUST_CHECK;
/* On the gateway: is this such a refusal? */
bool leader_budget_refused(const struct error *received);
/* declare. BUSY while the node is carrying out several decisions of large transactions. A gateway
 * sends only a few at a time, but once it is dead every part is resolved on its own. */
enum status leader_admit_decide(struct evaluation *evaluation, const Cairn__TxnDecide *decide,
                                struct error *error) MUST_CHECK;

/* A new leader restores one large part per turn, but a node may take over many ranges at once. So
 * each such part is followed by a pause for all of them, in which the turn ends. `size_bytes` is
 * that of the stored part. */
bool leader_may_restore(const struct leader_commands *commands, size_t size_bytes);
void leader_note_restored(const struct leader_commands *commands, uint64_t start_ns);

#endif
