/* txn_claims.h - a commit proves that the transaction's row locks have been held without a break.
 *
 * A leader can lose locks: with its leadership, or when it has not heard from their holder. That
 * the row is unchanged does not make up for that, because the next holder need not change it. So
 * for each index and range the gateway keeps a *claim*: the span of the rows that it has locked,
 * and the number of the first request. The leader keeps the same as a receipt (lock_span.h), and
 * refuses a commit with a claim for which it has none (leader_claims.h).
 *
 * Claims are kept at every feature level, and sent from level 9 on. From level 10 on, the reply to
 * a locking read names its receipt, and a claim grows only by the rows of one receipt. */
#ifndef CAIRN_TXN_CLAIMS_H
#define CAIRN_TXN_CLAIMS_H

#include "feature_level.h"
#include "kv.pb-c.h"
#include "txn.h"
#include "txn_split.h"

/* The gate must outlive the manager. Without one, claims are always sent. */
void txn_manager_set_features(struct txn_manager *manager, const struct feature_gate *features);

/* ---- for the gateway's sources --------------------------------------------------------------- */

/* Both follow the reply to the transaction's latest locking read, which had these flags. */
void txn_claim_keys(struct txn *txn, unsigned flags, const ProtobufCBinaryData *keys,
                    const Cairn__KvGetReply *reply);
void txn_claim_page(struct txn *txn, unsigned flags, const Cairn__KvScanReply *page);
/* Drops the claims that began after request number `requests`. */
void txn_withdraw_claims(struct txn *txn, uint64_t requests);

/* Adds the claims on keys from `from` on to the parts. */
void txn_split_claims(const struct txn *txn, struct slice from, struct txn_parts *parts);
/* The commit of a transaction without writes: each leader checks its claims and releases its
 * locks. CONFLICT if one was lost, or if its table has been redefined. Suspends. */
enum status txn_commit_claims(struct txn *txn, struct error *error) MUST_CHECK;

#endif
