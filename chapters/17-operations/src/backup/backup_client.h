/* backup_client.h - the calls of a backup or restore, with retries and failover between nodes.
 *
 * All of them are idempotent. On one coroutine; functions that return a status suspend it. */
#ifndef CAIRN_BACKUP_CLIENT_H
#define CAIRN_BACKUP_CLIENT_H

#include "backup.pb-c.h"
#include "backup_service.h"
#include "etcd_request.h"
#include "rpc_client.h"

/* The caller sets the first four fields and zeroes the rest. */
struct backup_client {
    struct rpc_context *rpc; /* with self.cluster_id set, so that no other cluster is reached */
    const char *const *addresses; /* host:port, the preferred node first */
    size_t address_count;
    uint64_t retry_ns; /* how long a call is awaited and retried; an attempt gets at least 5 s */

    struct rpc_client *connection;
    size_t failovers;
};

/* A zero-filled call is idle. A call can be reused, and must not move while it runs. */
struct backup_call {
    struct backup_client *client;
    uint32_t method;
    struct buf payload, reply;
    size_t failovers; /* the client's, when the call was last sent */
    struct rpc_pending *pending;
    struct co *waiter;
    struct error result;
};

/* Call it after backup_call_deinit of all the client's calls. */
void backup_client_deinit(struct backup_client *client);

/* Copies the request, which is sent when the coroutine next suspends. */
void backup_call_start(struct backup_client *client, uint32_t method,
                       const Cairn__BackupRequest *request, struct backup_call *call);
/* Returns the method's status, or the last failure if the retries ran out. OK for an idle call. */
enum status backup_call_await(struct backup_call *call, struct error *error) MUST_CHECK;
/* The same, and unpacks the reply into the arena. */
enum status backup_call_reply(struct backup_call *call, struct arena *arena,
                              Cairn__BackupReply *out, struct error *error) MUST_CHECK;
/* Cancels the call if it is running. */
void backup_call_deinit(struct backup_call *call);

/* Starts and awaits a call whose reply is not needed. */
enum status backup_client_run(struct backup_client *client, uint32_t method,
                              const Cairn__BackupRequest *request, struct error *error) MUST_CHECK;
enum status backup_client_status(struct backup_client *client, struct arena *arena,
                                 Cairn__BackupReply *out, struct error *error) MUST_CHECK;
/* Runs one etcd operation, and returns its response in the arena. OUTDATED: the revision was
 * compacted. EXISTS: the key space is not empty. */
enum status backup_client_etcd(struct backup_client *client, enum etcd_op op,
                               const ProtobufCMessage *request, struct arena *arena,
                               struct slice *response, struct error *error) MUST_CHECK;

#endif
