/* etcd_watch_flow.c - bounds the events that all Watch streams of a node hold in memory.
 *
 * One large event for a thousand streams would overflow the transport's buffers, and the transport
 * would close connections of clients that do read. So large responses wait while too much is
 * unsent. Streams that have stalled do not count, or they would hold up the others for good.
 *
 * Slow readers can keep that budget full. So there is a reserve of half its size, and a connection
 * may use a small fraction of what is left of it. Each slow connection thus leaves room for the
 * next one. */
#include <assert.h>
#include <utlist.h>

#include "etcd_flow_internal.h"
#include "grpc_server.h"
#include "mem.h"
#include "threshold.h"

#define STALLED_AFTER_NS (3 * NS_PER_S)

enum { SMALL_RESPONSE_BYTES = 16 * 1024, CATCH_UPS_MAX = 64, ALLOWANCE_DIVISOR = 32 };

struct etcd_allowance {
    const void *socket;
    size_t used_bytes;
    UT_hash_handle hh;
};

/* ---- counting ------------------------------------------------------------------------------- */

static struct etcd_allowance *find_allowance(const struct etcd_watch_stream *stream) {
    struct etcd_allowance *allowance;
    HASH_FIND_PTR(stream->server->feed->flow.allowances, &stream->call->socket, allowance);
    return allowance;
}

static void set_reserve_bytes(struct etcd_watch_stream *stream, size_t bytes) {
    struct etcd_flow *flow = &stream->server->feed->flow;
    struct etcd_allowance *allowance = find_allowance(stream);
    if (allowance == NULL) {
        assert(stream->flow.reserve_bytes == 0);
        allowance = MEM_NEW(struct etcd_allowance);
        allowance->socket = stream->call->socket;
        HASH_ADD_PTR(flow->allowances, socket, allowance);
    }
    allowance->used_bytes += bytes - stream->flow.reserve_bytes;
    flow->reserve_bytes += bytes - stream->flow.reserve_bytes;
    stream->flow.reserve_bytes = bytes;
    if (allowance->used_bytes > 0) return;
    HASH_DEL(flow->allowances, allowance);
    mem_free(allowance);
}

static void set_counted_bytes(struct etcd_watch_stream *stream, size_t bytes) {
    stream->server->feed->flow.unsent_bytes += bytes - stream->flow.counted_bytes;
    stream->flow.counted_bytes = bytes;
    if (stream->flow.reserve_bytes > bytes) set_reserve_bytes(stream, bytes);
}

void etcd_flow_count(struct etcd_watch_stream *stream) {
    struct etcd_stream_flow *own = &stream->flow;
    uint64_t now_ns = env_now_ns(stream->server->env);
    size_t bytes = grpc_call_unsent_bytes(stream->call);
    if (bytes != own->unsent_bytes) own->changed_ns = now_ns;
    own->unsent_bytes = bytes;
    if (now_ns - own->changed_ns >= STALLED_AFTER_NS) bytes = 0;
    set_counted_bytes(stream, bytes + own->page_bytes);
}

void etcd_flow_leave(struct etcd_watch_stream *stream) {
    assert(stream->flow.slot == ETCD_SLOT_NONE);
    set_counted_bytes(stream, 0);
}

/* ---- room for a response -------------------------------------------------------------------- */

static uint64_t budget_bytes(const struct env *env) {
    return threshold_value(env, THRESHOLD_GRPC_BUFFERED_BYTES, GRPC_BUFFERED_BYTES_DEFAULT) / 4;
}

bool etcd_flow_admits(struct etcd_feed *feed, size_t size_bytes) {
    struct etcd_flow *flow = &feed->flow;
    struct env *env = feed->server->env;
    uint64_t limit_bytes = budget_bytes(env);
    if (size_bytes <= threshold_value(env, THRESHOLD_WATCH_SMALL_BYTES, SMALL_RESPONSE_BYTES))
        return true;
    if (flow->unsent_bytes >= limit_bytes && env_now_ns(env) >= flow->next_count_ns) {
        for (struct etcd_watch_stream *stream = feed->streams; stream != NULL;
             stream = stream->next)
            etcd_flow_count(stream);
        flow->next_count_ns = env_deadline_ns(env, ETCD_FLOW_RETRY_NS);
    }
    return flow->unsent_bytes < limit_bytes;
}

bool etcd_flow_claim(struct etcd_watch_stream *stream, size_t size_bytes) {
    struct etcd_feed *feed = stream->server->feed;
    if (etcd_flow_admits(feed, size_bytes)) return true;
    threshold_note(stream->server->env, THRESHOLD_WATCH_SMALL_BYTES);
    const struct etcd_allowance *allowance = find_allowance(stream);
    size_t used_bytes = allowance != NULL ? allowance->used_bytes : 0;
    uint64_t free_bytes = budget_bytes(stream->server->env) / 2 - feed->flow.reserve_bytes;
    if (used_bytes + size_bytes > free_bytes / ALLOWANCE_DIVISOR) return false;
    set_reserve_bytes(stream, stream->flow.reserve_bytes + size_bytes);
    return true;
}

static void schedule_retry(struct etcd_feed *feed) {
    struct env *env = feed->server->env;
    if (feed->flow.blocked != NULL && !env_timer_started(&feed->flow.retry))
        env_timer_start(env, &feed->flow.retry, env_deadline_ns(env, ETCD_FLOW_RETRY_NS));
}

void etcd_flow_await_room(struct etcd_watch_stream *stream, size_t size_bytes) {
    assert(stream->flow.slot == ETCD_SLOT_NONE);
    stream->flow.slot = ETCD_SLOT_BLOCKED;
    stream->flow.wanted_bytes = size_bytes;
    DL_APPEND(stream->server->feed->flow.blocked, &stream->flow);
    schedule_retry(stream->server->feed);
}

/* The room is set aside, or all blocked streams would read their pages again for the same room. */
void etcd_flow_retry(void *arg) {
    struct etcd_feed *feed = arg;
    for (struct etcd_stream_flow *own = feed->flow.blocked, *next; own != NULL; own = next) {
        struct etcd_watch_stream *stream = CONTAINER_OF(own, struct etcd_watch_stream, flow);
        next = own->next;
        if (!etcd_flow_claim(stream, own->wanted_bytes)) continue;
        DL_DELETE(feed->flow.blocked, own);
        own->slot = ETCD_SLOT_NONE;
        own->page_bytes = own->wanted_bytes;
        etcd_flow_count(stream);
        etcd_watch_wake(stream);
    }
    schedule_retry(feed);
}

/* ---- slots ---------------------------------------------------------------------------------- */

bool etcd_flow_acquire_slot(struct etcd_watch_stream *stream) {
    struct etcd_flow *flow = &stream->server->feed->flow;
    struct etcd_stream_flow *own = &stream->flow;
    uint64_t slots = threshold_value(stream->server->env, THRESHOLD_WATCH_CATCH_UPS, CATCH_UPS_MAX);
    if (own->slot == ETCD_SLOT_NONE && flow->slots_held < slots) {
        flow->slots_held++;
        own->slot = ETCD_SLOT_HELD;
    } else if (own->slot == ETCD_SLOT_NONE) {
        threshold_note(stream->server->env, THRESHOLD_WATCH_CATCH_UPS);
        DL_APPEND(flow->waiting, own);
        own->slot = ETCD_SLOT_AWAITED;
    }
    return own->slot == ETCD_SLOT_HELD;
}

void etcd_flow_release_slot(struct etcd_watch_stream *stream) {
    struct etcd_flow *flow = &stream->server->feed->flow;
    struct etcd_stream_flow *own = &stream->flow, *next = flow->waiting;
    set_counted_bytes(stream, own->counted_bytes - own->page_bytes);
    own->page_bytes = 0;
    if (own->slot == ETCD_SLOT_BLOCKED) {
        DL_DELETE(flow->blocked, own);
    } else if (own->slot == ETCD_SLOT_AWAITED) {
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
