/* etcd_solo.h - the etcd services on a single store, without a cluster: for the chapter's node and
 * for tests. Loop only. */
#ifndef CAIRN_ETCD_SOLO_H
#define CAIRN_ETCD_SOLO_H

#include "etcd_server.h"
#include "solo_replicator.h"

struct etcd_solo {
    struct ticket_clock *tickets;
    struct store *store;
    struct solo_replicator *replicator; /* solo_replicator_sync makes writes durable */
    struct kv *kv;
    struct etcd_server *server;
};

/* Opens the store, which leads at once. Borrows the engine and the metrics. IO or CORRUPT: the
 * stored state cannot be read. */
enum status etcd_solo_open(struct env *env, struct engine *engine, struct metrics *metrics,
                           struct etcd_solo **out, struct error *error) MUST_CHECK;
/* The same with a size quota other than the default. */
enum status etcd_solo_open_with_quota(struct env *env, struct engine *engine,
                                      struct metrics *metrics, uint64_t quota_bytes,
                                      struct etcd_solo **out, struct error *error) MUST_CHECK;
const struct grpc_service *etcd_solo_service(const struct etcd_solo *solo);
/* Call it when all calls have ended and no work is left on the lanes. Accepts NULL. */
void etcd_solo_close(struct etcd_solo *solo);

#endif
