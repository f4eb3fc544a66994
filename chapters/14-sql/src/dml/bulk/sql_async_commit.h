/* sql_async_commit.h - commits one batch of a bulk operation while the statement builds the next.
 *
 * A commit waits for the disk and for the followers. It runs on a coroutine of its own, so that the
 * statement can use that time. A caller may have two commits under way, so that the loop sends one
 * batch while a worker ingests the other. They may end in either order, so their keys must not
 * overlap. The caller must finish both before it reports a failure.
 *
 * On the statement's coroutine. */
#ifndef CAIRN_SQL_ASYNC_COMMIT_H
#define CAIRN_SQL_ASYNC_COMMIT_H

#include "sql_context.h"

struct sql_async_commit;

/* What a bulk operation has seen of the node's other writers. Zero it. */
struct sql_write_traffic {
    uint64_t applied;       /* log entries of the node, at the last batch */
    unsigned unapplied;     /* the operation's batches that `applied` does not yet include */
    unsigned quiet_batches; /* batches still to pass before the operation counts as alone */
};

/* Call once for each batch. Returns false if the node has recently applied other clients' writes.
 * Each such write waits for all batches before it in the log, so the caller should then have only
 * one commit under way at a time. */
bool sql_async_commit_is_alone(const struct sql_context *context,
                               struct sql_write_traffic *traffic);
/* Whether the session has enough memory for three batches at a time. */
bool sql_async_commit_has_room(const struct sql_context *context);
/* Whether the next batch may be a large run (txn_send_as_one_run). Each batch becomes a table of
 * the engine, which takes several syncs on every replica, so large ones are cheaper. They need an
 * operation that has been alone so far, and enough memory. */
bool sql_async_commit_may_grow(const struct sql_context *context,
                               const struct sql_write_traffic *traffic);
/* Starts to commit a transaction that holds no locks. The caller still owns the transaction, but
 * must not change it before sql_async_commit_finish; until then it counts against the session's
 * memory. Returns NULL, and does nothing, if memory or coroutines are short. Suspends until the
 * commit sends its first request. */
struct sql_async_commit *sql_async_commit_start(struct sql_context *context, struct txn *txn);
/* Waits for the outcome, even if the statement was cancelled, and frees `commit`. The statuses are
 * those of sql_catalog_commit_beside. */
enum status sql_async_commit_finish(struct sql_async_commit *commit,
                                    struct sql_error *error) MUST_CHECK;

#endif
