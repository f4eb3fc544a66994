/* primary_backup_kv.h - SimpleKv on two nodes: primary_backup.h on connections, timers and an
 * engine.
 *
 * The primary answers, the backup names the primary. The backup is told where the primary is; the
 * primary learns where its backup is from the backup's handshake.
 *
 * Invariants
 *  1. A write is applied to the engine and synced before it is answered, or acknowledged to the
 *     other node. The writes of one turn of the loop share one sync.
 *  2. A copy travels in one frame: a primary whose store does not fit (64 MiB) goes on without a
 *     backup, and the log says so. */
#ifndef CAIRN_PRIMARY_BACKUP_KV_H
#define CAIRN_PRIMARY_BACKUP_KV_H

#include "primary_backup.h"
#include "simple_kv.h"

enum { PRIMARY_BACKUP_KV_SILENCE_MS = 2000, PRIMARY_BACKUP_KV_TICKS_PER_SILENCE = 8 };

struct primary_backup_kv_options {
    struct rpc_context *rpc; /* self.listen_address must be set: the other node dials it */
    struct engine *engine;   /* with a log of its own */
    struct rpc_server *server;
    const char *backup_of; /* HOST:PORT of the primary; NULL: be the primary */
    bool wait_for_backup;
    uint64_t silence_ns; /* 0: PRIMARY_BACKUP_KV_SILENCE_MS */
};

struct primary_backup_kv;

/* Registers the methods with the server; what `options` point to outlives the store. INVALID:
 * backup_of is malformed. */
enum status primary_backup_kv_new(const struct primary_backup_kv_options *options,
                                  struct primary_backup_kv **out, struct error *error) MUST_CHECK;
/* The server must be freed first. NULL is fine. */
void primary_backup_kv_free(struct primary_backup_kv *kv);

enum pb_role primary_backup_kv_role(const struct primary_backup_kv *kv);
/* A primary that no backup follows. */
bool primary_backup_kv_alone(const struct primary_backup_kv *kv);

#endif
