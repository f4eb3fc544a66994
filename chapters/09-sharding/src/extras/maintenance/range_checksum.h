/* range_checksum.h - checksums of a range's replicas, all taken at the same log index.
 *
 * A client drives three steps (range_checksum.proto):
 *
 *  1. METHOD_CHECKSUM_PAUSE to every replica. Followers stop applying entries, so that none passes
 *     the index before it is chosen. They still store entries, and commits go on.
 *  2. METHOD_CHECKSUM with index 0 to the leader. It takes a snapshot of the engine and replies
 *     with its applied index.
 *  3. METHOD_CHECKSUM with that index to every replica, until each is `done`. A follower applies up
 *     to the index, takes a snapshot and resumes. The snapshots are read on LANE_SCAN.
 *
 * Nothing is written and no command waits, so this works on a full disk, and wakes no idle range.
 *
 * Invariants
 *  1. At the index, no present or former leader has applied writes ahead of the log
 *     (store_early.h).
 *  2. A pause ends by itself if the client goes away.
 *  3. A node works on one checksum at a time.
 *
 * Errors: CORRUPT or IO, the replica cannot be read; DEADLINE, it did not reach the index; INVALID.
 * After any other, begin again at step 1. */
#ifndef CAIRN_RANGE_CHECKSUM_H
#define CAIRN_RANGE_CHECKSUM_H

#include "range_checksum.pb-c.h"
#include "ranges.h"
#include "rpc_server.h"
#include "task.h"

struct checksum_service;

/* RPC method numbers; never reused. */
enum { METHOD_CHECKSUM_PAUSE = 0x0950, METHOD_CHECKSUM = 0x0951 };

/* The service belongs to ranges_options.tasks. */
struct checksum_service *checksum_serve(struct ranges *ranges, struct rpc_server *server);
/* Either method, for a task on this node. Step 2 may suspend. */
enum status checksum_execute(struct checksum_service *service, uint32_t method,
                             const Cairn__ChecksumRequest *request, Cairn__ChecksumReply *reply,
                             struct error *error) MUST_CHECK;

#endif
