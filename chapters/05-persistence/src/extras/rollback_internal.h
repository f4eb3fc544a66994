/* rollback_internal.h - shared by rollback_guard.c (the state and its file) and rollback_peers.c
 * (handshakes and stamps). Not for other modules. */
#ifndef CAIRN_ROLLBACK_INTERNAL_H
#define CAIRN_ROLLBACK_INTERNAL_H

#include "control_file.h"
#include "log_history.h"
#include "rollback_guard.h"

/* Above the number of nodes in any cluster, and small enough for the control file. */
enum { GUARD_PEERS_MAX = 512 };

struct guarded_peer {
    struct rollback_guard *guard;
    uint64_t node_id, instance_id;
    Cairn__LogMark mark;
    struct rpc_pending *probe; /* asks whether the mark's incarnation still runs; NULL: none */
    uint64_t claimant_nonce;   /* of the later incarnation that caused the probe */
    uint64_t duplicate_nonce;  /* of the last claimant whose probe was answered */
};

struct rollback_guard {
    struct env *env;
    struct rpc_context *rpc;
    struct log_store *log;
    const char *data_dir;
    struct peers *peers; /* NULL until attached */

    struct log_history history; /* empty until there is a control file */
    struct log_history first;   /* the history while the control file is being created */
    struct guarded_peer *known[GUARD_PEERS_MAX];
    size_t known_count;
    uint64_t replaced_cluster_id;

    struct control_file *control; /* NULL until the file is durable */
    uint64_t saved_position;
    struct env_timer save_timer; /* runs while there are unsaved changes */
    uint64_t retry_ns;           /* after a failed write, no other is tried before this time */
    struct env_turn_hook hook;

    struct rpc_extension extension;
    struct buf scratch;
    struct arena arena; /* of the message being received */
};

/* rollback_guard.c */
struct guarded_peer *guard_find_peer(const struct rollback_guard *guard, uint64_t node_id);
/* Stores the mark if it is the peer's latest. Returns false if the mark's incarnation has been
 * superseded. */
bool guard_note_mark(struct rollback_guard *guard, const struct rpc_identity *peer,
                     const Cairn__LogMark *mark);

/* rollback_peers.c */
struct rpc_extension guard_extension(struct rollback_guard *guard);

#endif
