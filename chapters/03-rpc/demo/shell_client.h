/* shell_client.h - the shell's connections to the servers.
 *
 * The shell runs on a coroutine, so a command can wait for a reply while the event loop goes on. */
#ifndef CAIRN_SHELL_CLIENT_H
#define CAIRN_SHELL_CLIENT_H

#include "co.h"
#include "rpc_caller.h"
#include "shell.h"

struct shell_client {
    struct rpc_context *context;
    struct metrics *metrics;
    struct co_pool *coroutines;
    struct retry_policy policy;
    struct rpc_pool *pool; /* connections to all servers */
    struct rpc_caller *caller;
    unsigned count;
    char addresses[RPC_POOL_ADDRESSES_MAX][RPC_ADDRESS_MAX];
    struct rpc_pool *direct[RPC_POOL_ADDRESSES_MAX]; /* a pool for each single server */
    unsigned only_node; /* if not 0, calls go to this node and to no other */
};

extern struct shell_client shell_client;

/* `addresses` is HOST:PORT,... of nodes 1, 2 and so on. Fails as rpc_pool_add does. */
enum status shell_client_open(struct rpc_context *context, const char *addresses,
                              unsigned max_attempts, struct error *error) MUST_CHECK;
void shell_client_close(void);
/* Replaces the pool's connections, after a server was killed or started. */
void shell_client_reset(void);
/* Runs the event loop until `function` has returned on its coroutine. */
void shell_client_run(void (*function)(void *arg), void *arg);

/* The connection to one node, or NULL if there is no such node. Ignores `arg`. */
struct rpc_client *shell_client_of(void *arg, uint64_t node);
/* A request that expires in SHELL_TIMEOUT_S. */
struct request shell_request(void);
/* Calls whichever server accepts the call, and suspends until it replies. `message` may be NULL.
 * The reply is in shell.arena. Fails as rpc_caller_call does. */
enum status shell_call(uint32_t method, const ProtobufCMessage *message, enum rpc_repeat repeat,
                       struct slice *reply, struct error *error) MUST_CHECK;
/* Both return memory of shell.arena. shell_unpack returns NULL and sets CORRUPT for bad bytes. */
struct slice shell_pack(const ProtobufCMessage *message);
const void *shell_unpack(const ProtobufCMessageDescriptor *type, struct slice bytes,
                         struct error *error);
/* For shell_layer.find_leader: returns the server that answers a get sent with shell_call. */
unsigned shell_client_find_leader(void);

#endif
