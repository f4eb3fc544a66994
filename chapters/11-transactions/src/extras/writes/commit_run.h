/* commit_run.h - the writes of a large commit as one block of bytes, called a run.
 *
 * Packing and unpacking a protobuf message for each write costs more than writing its version. So a
 * TxnCommit with many writes carries them in its field `run`, and has no `writes` on the wire or in
 * a prepared record. Unpacking restores `writes`, whose keys and values borrow from the run. A run
 * thus changes the cost of a commit and never its result. It needs feature level 10.
 *
 * Format: the number of writes as a varint, and for each a byte of flags, its key and its value,
 * both as by put_bytes.
 *
 * Pure; any thread. */
#ifndef CAIRN_COMMIT_RUN_H
#define CAIRN_COMMIT_RUN_H

#include "arena.h"
#include "buf.h"
#include "txn.pb-c.h"

/* Starts a run of `count` writes in the empty buffer. Exactly so many must be added. */
void commit_run_begin(struct buf *run, size_t count);
void commit_run_add(struct buf *run, const Cairn__TxnWrite *write);

/* As rpc_unpack, with the writes of a run in `writes`. NULL if the message or its run is malformed
 * or would take more than RPC_UNPACK_MAX_BYTES. */
Cairn__TxnCommit *commit_unpack(struct slice bytes, struct arena *arena);
/* Appends a message from commit_unpack in the form that it came in. Changes to its writes since
 * then are included. */
void commit_repack(struct buf *out, const Cairn__TxnCommit *commit);

#endif
