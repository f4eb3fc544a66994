/* etcd_watch_flow.c - bounds the events that all Watch streams of a node hold in memory.
 *
 * One large event for a thousand streams would overflow the transport's buffers, and the transport
 * would close connections of clients that do read. So large responses wait while too much is
 * unsent. Streams that have stalled do not count, or they would hold up the others for good. */
#include <utlist.h>

#include "etcd_watch.h"
#include "grpc_server.h"
#include "mem.h"
#include "threshold.h"

#define STALLED_AFTER_NS (3 * NS_PER_S)

enum { SMALL_RESPONSE_BYTES = 16 * 1024, CATCH_UPS_MAX = 64 };

void etcd_flow_count(struct etcd_watch_stream *stream) {
    struct etcd_stream_flow *own = &stream->flow;
    uint64_t now_ns = env_now_ns(stream->server->env);
    size_t bytes = grpc_call_unsent_bytes(stream->call);
    if (bytes != own->unsent_bytes) own->changed_ns = now_ns;
    own->unsent_bytes = bytes;
    if (now_ns - own->changed_ns >= STALLED_AFTER_NS) bytes = 0;
    stream->server->feed->flow.unsent_bytes += bytes - own->counted_bytes;
    own->counted_bytes = bytes;
}

bool etcd_flow_admits(struct etcd_feed *feed, size_t size_bytes) {
    struct etcd_flow *flow = &feed->flow;
    struct env *env = feed->server->env;
    uint64_t limit_bytes =
        threshold_value(env, THRESHOLD_GRPC_BUFFERED_BYTES, GRPC_BUFFERED_BYTES_DEFAULT) / 4;
    if (size_bytes <= SMALL_RESPONSE_BYTES) return true;
    if (flow->unsent_bytes >= limit_bytes && env_now_ns(env) >= flow->next_count_ns) {
        for (struct etcd_watch_stream *stream = feed->streams; stream != NULL;
             stream = stream->next)
            etcd_flow_count(stream);
        flow->next_count_ns = env_deadline_ns(env, ETCD_FLOW_RETRY_NS);
    }
    return flow->unsent_bytes < limit_bytes;
}

bool etcd_flow_acquire_slot(struct etcd_watch_stream *stream) {
    struct etcd_flow *flow = &stream->server->feed->flow;
    struct etcd_stream_flow *own = &stream->flow;
    if (own->slot == ETCD_SLOT_NONE && flow->slots_held < CATCH_UPS_MAX) {
        flow->slots_held++;
        own->slot = ETCD_SLOT_HELD;
    } else if (own->slot == ETCD_SLOT_NONE) {
        DL_APPEND(flow->waiting, own);
        own->slot = ETCD_SLOT_AWAITED;
    }
    return own->slot == ETCD_SLOT_HELD;
}

void etcd_flow_release_slot(struct etcd_watch_stream *stream) {
    struct etcd_flow *flow = &stream->server->feed->flow;
    struct etcd_stream_flow *own = &stream->flow, *next = flow->waiting;
    if (own->slot == ETCD_SLOT_AWAITED) {
        DL_DELETE(flow->waiting, own);
    } else if (own->slot == ETCD_SLOT_HELD && next != NULL) {
        DL_DELETE(flow->waiting, next);
        next->slot = ETCD_SLOT_HELD;
        etcd_watch_wake(CONTAINER_OF(next, struct etcd_watch_stream, flow));
    } else if (own->slot == ETCD_SLOT_HELD) {
        flow->slots_held--;
    }
    own->slot = ETCD_SLOT_NONE;
}
