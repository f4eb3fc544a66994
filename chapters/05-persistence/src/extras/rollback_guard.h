/* rollback_guard.h - stops a node whose disk has lost what the node had acknowledged.
 *
 * Raft assumes that synced data stays. A directory restored from an old copy, a second process on a
 * clone, or a WAL without its newest segments breaks that assumption: the node may vote twice in a
 * term, or help to elect a leader that lacks committed entries. Such a disk looks consistent, so
 * the evidence has to be kept elsewhere:
 *
 *  - The control file, outside the WAL's directory, records how far the WAL was synced.
 *  - Every Raft message is stamped with a mark of the sender's WAL (log_history.h). The receiver
 *    keeps each peer's latest mark in its control file.
 *  - The handshake carries the sender's history. A peer whose history lacks the remembered mark is
 *    refused before it can send a Raft message, and is shown the mark.
 *
 * Invariants
 *  1. A mark is sent or saved only when its incarnation and its position are durable. No crash can
 *     therefore remove it from the node's history.
 *  2. A node stops only on evidence that it has checked against its own state. Neither a timeout
 *     nor a delayed message is evidence.
 *  3. A node that stops for this reason fences its directory (directory_fence.h).
 *
 * Marks are saved in the background, so a peer that crashes may forget the latest ones. On the
 * loop; nothing suspends. */
#ifndef CAIRN_ROLLBACK_GUARD_H
#define CAIRN_ROLLBACK_GUARD_H

#include "log_store.h"
#include "peers.h"

struct rollback_guard;

/* RPC method numbers; never reused. */
enum {
    METHOD_RAFT_STAMPED = 0x0504, /* one way: a RaftStamp, then as METHOD_RAFT_MESSAGE */
    METHOD_LOG_MARK = 0x0505      /* nothing -> LogMark */
};

/* Begins a new incarnation, waiting for the disk, and screens the handshakes of `rpc` from now on.
 * Call it before anything is appended to `log`. All arguments are borrowed for the guard's life.
 * CORRUPT: the WAL has lost synced records, or the control file is damaged; IO. */
enum status rollback_guard_open(struct rpc_context *rpc, struct log_store *log,
                                const char *data_dir, struct rollback_guard **out,
                                struct error *error) MUST_CHECK;
/* Call it after freeing the peers and the RPC server, and before closing the log. No background
 * work may be in progress. Accepts NULL. */
void rollback_guard_close(struct rollback_guard *guard);

/* Call it once the node is in a cluster. From then on, stamped Raft messages that reach `server`
 * are passed to `peers`. */
void rollback_guard_attach(struct rollback_guard *guard, struct peers *peers,
                           struct rpc_server *server);
/* Wraps peers_transport_ops. Its argument is an attached guard. */
extern const struct raft_transport_ops rollback_guard_transport_ops;
/* Drops the mark of a node that was removed from the cluster. */
void rollback_guard_forget(struct rollback_guard *guard, uint64_t node_id);

/* Offline: whether the control file is damaged, or proves that `log` has lost synced records. */
bool rollback_guard_suspects(struct env *env, struct log_store *log, const char *data_dir);
/* For offline tools, on a directory that has never been started. Records that it replaces cluster
 * `cluster_id`, so that its node stops every member of that cluster that contacts it. IO or
 * NO_SPACE: the control file could not be written. */
enum status rollback_guard_lock_out(struct env *env, const char *data_dir, uint64_t cluster_id,
                                    struct error *error) MUST_CHECK;

#endif
