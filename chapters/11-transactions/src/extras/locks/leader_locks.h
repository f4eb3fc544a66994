/* leader_locks.h - lock modes, partial release and the list of a range's locks. */
#ifndef CAIRN_LEADER_LOCKS_H
#define CAIRN_LEADER_LOCKS_H

#include "kv.pb-c.h"
#include "lock_table.h"
#include "store.h"
#include "txn.pb-c.h"

/* Validates a request's options, which may be NULL. INVALID: a lock mode is unknown. */
enum status leader_check_lock_options(const Cairn__TxnLockOptions *options,
                                      struct error *error) MUST_CHECK;
struct lock_request leader_lock_request(const Cairn__TxnId *id,
                                        const Cairn__TxnLockOptions *options);
/* Locks each key of the request, in a mode that depends on whether `found` has a row for it.
 * Returns false if the request must wait for a lock. */
bool leader_lock_keys(struct evaluation *evaluation, const Cairn__TxnLockGet *request,
                      const Cairn__KvGetReply *found);
/* Releases the locks that this request holds on the key, except the one in mode *keep. If `keep` is
 * NULL, releases all of them. */
void leader_unlock_key(struct evaluation *evaluation, struct lock_request request, struct slice key,
                       const enum lock_mode *keep);
/* Whether the commit must wait, because another transaction has locked one of its must_be_absent
 * keys to insert or delete it. If so, sets the outcome CROWDED and that key in the reply. */
bool leader_must_yield(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                       Cairn__TxnCommitReply *reply);

enum status leader_unlock_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_unlock_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_locks_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_locks_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

#endif
