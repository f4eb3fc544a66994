/* notify_store.h - notifications in the key space of transactions.
 *
 *   table 2 | 1 | transaction | sequence | database | sender's pid | channel | payload
 *
 * A notification is the tombstone of a key that never has a value, and the key holds the message.
 * MVCC_CHANGES returns it, and garbage collection removes it after the retention period. So nobody
 * has to delete notifications, and a restore brings none back. Keys are unique, so senders do not
 * conflict with each other.
 *
 * On a coroutine. The statuses are those of txn.h. */
#ifndef CAIRN_NOTIFY_STORE_H
#define CAIRN_NOTIFY_STORE_H

#include "notify_listener.h"
#include "sql_server_options.h"

/* Buffers the write. The commit decides notification->committed. Never suspends. */
enum status notify_store_put(struct txn *txn, uint64_t database_id,
                             const struct notification *notification,
                             struct error *error) MUST_CHECK;

/* A timestamp that is not below any acknowledged commit, and below all commits that begin later. */
enum status notify_store_now(struct txn_manager *txns, const struct request *request,
                             hlc_timestamp *out, struct error *error) MUST_CHECK;

/* The notification is valid during the call. May yield. */
typedef void notify_visitor(void *arg, uint64_t database_id,
                            const struct notification *notification);
/* Visits the notifications of (after, upto] in key order. Waits for commits that may still fall
 * into the interval. CONFLICT: some may have been garbage collected. */
enum status notify_store_read(const struct sql_server_options *options, hlc_timestamp after,
                              hlc_timestamp upto, notify_visitor *visit, void *arg,
                              struct error *error) MUST_CHECK;

/* Returns a request for a background call, which no statement waits for. */
struct request notify_background_request(struct env *env);

#endif
