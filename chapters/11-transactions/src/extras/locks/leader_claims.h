/* leader_claims.h - the leader's side of the claims on row locks (txn_claims.h).
 *
 * Where these functions return NOT_LEADER, the gateway repeats its request after a short pause.
 * They do nothing in a rehearsal. */
#ifndef CAIRN_LEADER_CLAIMS_H
#define CAIRN_LEADER_CLAIMS_H

#include "kv.pb-c.h"
#include "lock_table.h"
#include "store.h"
#include "txn.pb-c.h"

#define LEADER_LOCK_LOST_TEXT                                                                      \
    "a row lock was lost, because its range changed its leader or did not hear from this node"

/* Before a locking read is answered, both give receipts for the rows of the reply. If the options
 * ask for it, they set its field `receipt` to the number of the newest of these.
 *
 * A transaction that was prepared here can still commit, although its locks may have been lost
 * since. If it claims one of the rows, they return NOT_LEADER. */
enum status leader_give_key_receipts(struct evaluation *evaluation, const Cairn__TxnId *id,
                                     const Cairn__TxnLockOptions *options, const Cairn__KvGet *get,
                                     Cairn__KvGetReply *reply, struct error *error) MUST_CHECK;
enum status leader_give_page_receipts(struct evaluation *evaluation, const Cairn__TxnId *id,
                                      const Cairn__TxnLockOptions *options,
                                      Cairn__KvScanReply *page, struct error *error) MUST_CHECK;

/* Call it before a locked key is skipped. NOT_LEADER: its holder is prepared. That transaction's
 * client may already have been told of the commit, and then the row must not count as locked. */
enum status leader_check_skip(struct evaluation *evaluation, struct lock_request request,
                              struct slice key, struct error *error) MUST_CHECK;

/* Sets *held unless a claim lacks its receipt. WRONG_RANGE: one reaches beyond the range. */
enum status leader_check_claims(struct evaluation *evaluation, const Cairn__TxnId *id,
                                Cairn__TxnClaim *const *claims, size_t count, bool *held,
                                struct error *error) MUST_CHECK;

#endif
