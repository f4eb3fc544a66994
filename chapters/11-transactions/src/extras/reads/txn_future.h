/* txn_future.h - a read that is sent before its answer is needed, so that several travel at once.
 *
 * Only for reads that name their timestamp and take no locks: they give the same answer whenever
 * they are evaluated, and do no harm if nobody uses it. So a future reports no errors. If it has
 * failed, its owner repeats the read with txn_call, which knows what each failure means. */
#ifndef CAIRN_TXN_FUTURE_H
#define CAIRN_TXN_FUTURE_H

#include "rpc.h"
#include "txn.h"

struct txn_future;

/* Sends a command to the range that holds `key`. Copies. Never suspends. */
struct txn_future *txn_future_send(struct txn *txn, uint32_t command, struct slice key,
                                   const ProtobufCMessage *message);
/* Before the transaction is freed. Cancels a read that is still under way. NULL is fine. */
void txn_future_free(struct txn_future *future);

bool txn_future_is_ready(const struct txn_future *future);
/* Suspends until any future of the transaction may have become ready. CANCELLED, DEADLINE. */
enum status txn_futures_wait(struct txn *txn, struct error *error) MUST_CHECK;
/* Suspends until this one is ready. *reply is in the arena; NULL if the read has failed or `future`
 * is NULL. CANCELLED, DEADLINE. */
enum status txn_future_await(struct txn_future *future, const ProtobufCMessageDescriptor *type,
                             struct arena *arena, ProtobufCMessage **reply,
                             struct error *error) MUST_CHECK;

#endif
