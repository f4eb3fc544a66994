/* client_internal.h - the parts of libcairn. Not installed. */
#ifndef CAIRN_CLIENT_INTERNAL_H
#define CAIRN_CLIENT_INTERNAL_H

#include <sys/types.h>

#include "cairn.h"
#include "etcd_api.h"
#include "grpc_client.h"
#include "rpc.h"
#include "tls.h"

enum { CLIENT_MAX_ENDPOINTS = 64 };

/* How long a node may take to accept a connection or to answer a PING. */
#define CLIENT_PROBE_TIMEOUT_NS (2 * NS_PER_S)
/* A connection that has been silent for this long is probed before it is trusted. */
#define CLIENT_IDLE_NS NS_PER_S

#define CLIENT_OTHER_CLUSTER "another cluster now serves this address, and its revisions differ"

/* Zero-filled: closed. */
struct client_socket {
    struct grpc_client *grpc;
    int fd;
    pid_t owner; /* the process that has connected */
    ino_t inode; /* tells the socket from a file that a forked child has opened as `fd` */
    struct buf unsent;
    uint64_t heard_ns;
    struct tls_session *tls; /* NULL: plaintext */
    struct stream_security security;
};

struct client_credentials {
    struct tls_context *tls;  /* NULL: plaintext */
    struct buf authorization; /* NUL-terminated; no data without a password */
};

struct client_endpoint {
    const struct client_credentials *credentials;
    char address[RPC_ADDRESS_MAX], host[RPC_ADDRESS_MAX];
    uint16_t port;
    /* If set, it is called before each connection. Returns NULL, or a reason not to connect. */
    const char *(*check_port)(void *arg, uint16_t port);
    void *check_arg;
    struct client_socket socket;
    unsigned failures; /* in a row */
    uint64_t avoid_until_ns;
};

struct client_cache {
    struct cache_entry *entries; /* a hash table, in order of expiry */
    uint64_t ttl_ns;             /* 0: disabled */
    size_t size_bytes, max_bytes;
};

struct cairn {
    struct client_endpoint endpoints[CLIENT_MAX_ENDPOINTS];
    size_t endpoint_count, next_endpoint;
    struct client_credentials credentials;
    uint64_t timeout_ns;
    struct prng prng;
    struct client_cache cache;
    struct arena result; /* of cairn_get */
    enum grpc_code last_code;
    char error[2 * ERROR_MESSAGE_MAX];
};

/* ---- client_socket.c ------------------------------------------------------------------------ */

uint64_t client_now_ns(void);
/* Now plus the duration, but no later than limit_ns. */
uint64_t client_deadline_ns(uint64_t duration_ns, uint64_t limit_ns);
void client_sleep_until(uint64_t deadline_ns);
/* Starts a call on a connection that is known to have worked just now, and connects if necessary.
 * NULL: nothing was sent, and `failure` says why. */
struct grpc_client_call *client_socket_start(struct client_socket *link,
                                             const struct client_endpoint *endpoint,
                                             const struct grpc_call_options *options,
                                             uint64_t deadline_ns, struct grpc_result *failure);
/* Sends, waits for the socket and receives once. False if the deadline has passed or the
 * connection has been closed. */
bool client_socket_step(struct client_socket *link, uint64_t deadline_ns);
/* Closes the connection unless the server answers a PING in time. */
void client_socket_probe(struct client_socket *link, uint64_t deadline_ns);
/* Closes the socket and ends its calls with GRPC_UNAVAILABLE. Sends nothing, so that after a fork
 * the other process can keep using the connection. */
void client_socket_close(struct client_socket *link);

/* ---- client_pool.c -------------------------------------------------------------------------- */

struct client_operation {
    bool idempotent;
    struct grpc_result (*attempt)(void *arg, struct client_endpoint *endpoint,
                                  uint64_t deadline_ns);
    void *arg;
};

struct client_method {
    const char *path;
    const ProtobufCMessageDescriptor *response;
    bool idempotent;
};

/* Records the text for cairn_error and returns `status`. */
enum cairn_status client_fail(struct cairn *client, enum cairn_status status, const char *text);
/* Attempts the operation on one node after another, while that is safe and there is time. */
enum cairn_status client_retry(struct cairn *client, const struct client_operation *operation);
/* A unary call. Resets `arena` and returns the response in it, with a header, or NULL. Sets
 * *status. */
const void *client_call(struct cairn *client, const struct client_method *method,
                        const ProtobufCMessage *request, struct arena *arena,
                        enum cairn_status *status);

/* ---- client_kv.c ---------------------------------------------------------------------------- */

/* Both copy into `arena`. */
struct cairn_entry client_entry_of(const Mvccpb__KeyValue *kv, struct arena *arena);
void client_prefix_range(struct cairn_bytes prefix, struct arena *arena, ProtobufCBinaryData *key,
                         ProtobufCBinaryData *range_end);

/* ---- client_cache.c ------------------------------------------------------------------------- */

/* Returns the cached pair, or NULL if it is absent or has expired. Valid until the cache
 * changes. */
const Mvccpb__KeyValue *client_cache_find(struct client_cache *cache, struct slice key,
                                          uint64_t now_ns);
/* Stores a copy. Its age counts from requested_ns, the start of the request that produced it. */
void client_cache_store(struct client_cache *cache, const Mvccpb__KeyValue *kv,
                        uint64_t requested_ns);
void client_cache_remove(struct client_cache *cache, struct slice key);
void client_cache_clear(struct client_cache *cache);

#endif
