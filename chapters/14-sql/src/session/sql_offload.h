/* sql_offload.h - runs a long computation of a statement on a worker thread.
 *
 * A node runs one such computation at a time, in order of arrival, so that the other worker threads
 * stay free for long reads. */
#ifndef CAIRN_SQL_OFFLOAD_H
#define CAIRN_SQL_OFFLOAD_H

#include "sql_context.h"

/* Calls `run` with a copy of the `size_bytes` at `data`, and copies them back. Suspends the
 * coroutine. A cancelled statement leaves the queue at once, but waits for a call that has begun.
 * The only error is 57014: the statement was cancelled. */
enum status sql_offload(struct sql_context *context, void (*run)(void *data), void *data,
                        size_t size_bytes, struct sql_error *error) MUST_CHECK;

#endif
