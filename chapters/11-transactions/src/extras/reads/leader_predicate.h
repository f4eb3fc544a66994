/* leader_predicate.h - validates predicates (txn_predicate.h) at the leader. */
#ifndef CAIRN_LEADER_PREDICATE_H
#define CAIRN_LEADER_PREDICATE_H

#include "store.h"
#include "txn.pb-c.h"

/* Declares one read latch for each predicate; INVALID if one is malformed. */
enum status leader_declare_predicates(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                      struct error *error) MUST_CHECK;
/* Call it after validating the reads. If a changed row matches a predicate, sets the outcome
 * CONFLICT and the row's key in the reply; otherwise leaves the reply unchanged. Predicates with
 * filters are checked by leader_filter.h, which reports no key. */
enum status leader_check_predicates(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                    Cairn__TxnCommitReply *reply, struct error *error) MUST_CHECK;

#endif
