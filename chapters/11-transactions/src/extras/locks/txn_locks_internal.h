/* txn_locks_internal.h - the parts of txn_locks.c that only the gateway's sources use. */
#ifndef CAIRN_TXN_LOCKS_INTERNAL_H
#define CAIRN_TXN_LOCKS_INTERNAL_H

#include "txn.pb-c.h"
#include "txn_locks.h"

enum lock_mode txn_mode_of(unsigned flags);
/* Numbers the next locking read and returns its options, in the call's arena. NULL if lock modes
 * are not enabled. */
Cairn__TxnLockOptions *txn_lock_options(struct txn *txn, unsigned flags);
/* For txn_commit: waits for the lock on the key lock_log.contended, and reserves the key if it
 * still does not exist. */
enum status txn_await_contended(struct txn *txn, struct error *error) MUST_CHECK;

#endif
