/* etcd_server.h - the etcd services of one node: KV, Watch, Lease, Cluster and Maintenance.
 *
 * Any node serves any call, whether or not it has a replica of the etcd span.
 *
 * Invariants
 *  1. A write whose outcome is unknown is never sent again; the client is told.
 *  2. A read never sees a lower revision than the node has shown before, even across a restart.
 *
 * Loop only; nothing suspends. */
#ifndef CAIRN_ETCD_SERVER_H
#define CAIRN_ETCD_SERVER_H

#include "grpc_call.h"
#include "node_roster.h"
#include "ranges.h"

struct etcd_server;

struct etcd_server_sources {
    struct kv *kv;
    struct engine *engine;
    uint64_t cluster_id, node_id;
    /* The rest is NULL on a single store, whose data is in `engine`. */
    struct ranges *ranges;
    struct peers *peers;
    struct node_roster *roster;
    const struct node_directory *directory;
    struct rpc_server *rpc_server;
    struct tasks *tasks; /* of the RPC methods */
    bool restarted;      /* the node has run before */
};

/* Until etcd_server_attach, the server's calls fail with "no leader". */
struct etcd_server *etcd_server_new(struct env *env, struct metrics *metrics);
void etcd_server_attach(struct etcd_server *server, const struct etcd_server_sources *sources);
/* Ends the server's background work. Call it before the etcd_server_sources are freed. Accepts
 * NULL. */
void etcd_server_stop(struct etcd_server *server);
/* Call it last: after the transports have cancelled their calls, the lanes are idle, and the kv and
 * the peers have answered all requests. Does not use the etcd_server_sources. Accepts NULL. */
void etcd_server_free(struct etcd_server *server);

struct etcd_usage {
    uint64_t size_bytes; /* counted against the quota */
    bool alarm;          /* NOSPACE */
};

/* Reads the usage from this node's replica of the etcd span. Returns false if the node has none.
 * Never waits for the disk: if the state is not in memory, it starts a read and reports what the
 * previous call found. */
bool etcd_server_usage(struct etcd_server *server, struct etcd_usage *out);

/* For etcd_leader_options. Valid as long as the server. */
struct etcd_read_budget *etcd_server_read_budget(struct etcd_server *server);
/* The method table for transports. Valid as long as the server. */
const struct grpc_service *etcd_server_service(const struct etcd_server *server);

#endif
