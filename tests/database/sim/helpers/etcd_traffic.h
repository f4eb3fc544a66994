/* etcd_traffic.h - puts that arrive at a fixed rate, and watchers that follow them, over gRPC.
 *
 * All puts go to one key, and each value begins with the number of its put. Nobody else may write.
 * What is checked:
 *  1. Each watcher gets every revision once and in order, also after it has reconnected.
 *  2. No put is applied twice. An acknowledged one is applied, and a refused one is not. */
#ifndef CAIRN_ETCD_TRAFFIC_H
#define CAIRN_ETCD_TRAFFIC_H

#include "arrivals.h"
#include "grpc_channel.h"

enum { ETCD_TRAFFIC_WATCHERS_MAX = 32 };

/* Has a connection of its own. If that ends, or the watch is refused, it tries the next node. */
struct traffic_watcher {
    struct etcd_traffic *traffic;
    uint64_t node_index;
    int64_t revision; /* of its last event */
    uint64_t disconnections;
    bool is_stalled;
    struct grpc_channel *channel;
    struct grpc_client_call *call; /* NULL between two connections */
    struct env_timer reconnect;
};

struct etcd_traffic {
    struct arrivals arrivals;
    size_t value_bytes;  /* at least 8; a test may change it at any time */
    uint64_t timeout_ns; /* likewise */
    int64_t revision;    /* the highest that was acknowledged */
    struct traffic_watcher watchers[ETCD_TRAFFIC_WATCHERS_MAX];
    size_t watcher_count;
    struct traffic_put **puts; /* by number */
    size_t put_count, put_capacity;
    struct grpc_channel *channels[SIM_CLUSTER_MACHINES_MAX + 1]; /* of the puts, by machine */
};

/* Continue with arrivals_set_rate. */
struct etcd_traffic *etcd_traffic_new(struct sim_cluster *cluster);
/* Before the cluster is stopped. */
void etcd_traffic_free(struct etcd_traffic *traffic);

/* Adds a watcher that starts at the first revision. `node_index` is as in machine_of_index. */
struct traffic_watcher *etcd_traffic_watch(struct etcd_traffic *traffic, uint64_t node_index);
/* A stalled watcher stops reading once its flow-control window of 1 MiB is used up. */
void traffic_watcher_stall(struct traffic_watcher *watcher, bool is_stalled);
/* As a client does that has found its server silent. */
void traffic_watcher_reconnect(struct traffic_watcher *watcher);

/* Drains the puts, waits for the watchers that are not stalled, and makes the checks above. It
 * needs at least one such watcher. */
void etcd_traffic_check(struct etcd_traffic *traffic);

#endif
