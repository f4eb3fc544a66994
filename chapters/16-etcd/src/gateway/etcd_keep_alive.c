/* etcd_keep_alive.c - the LeaseKeepAlive stream. Its requests travel to the leader concurrently,
 * so that they share batches, and are answered in order. */
#include <utlist.h>

#include "etcd_gateway.h"
#include "mem.h"

enum { MAX_IN_FLIGHT = 512, MAX_QUEUED_BYTES = 8 * 1024 * 1024 };

struct renewal {
    struct keep_alive_stream *stream;
    struct etcd_forward *forward; /* NULL once the reply is here */
    struct etcd_reply reply;
    struct buf response;
    struct renewal *prev, *next;
};

struct keep_alive_stream {
    struct grpc_call *call;
    struct env *env;
    struct buf queued; /* length-prefixed requests */
    struct renewal *renewals;
    size_t renewal_count;
    bool half_closed;
    struct env_task task;
};

static void drop_first_renewal(struct keep_alive_stream *stream) {
    struct renewal *renewal = stream->renewals;
    DL_DELETE(stream->renewals, renewal);
    stream->renewal_count--;
    etcd_forward_abandon(renewal->forward);
    buf_deinit(&renewal->response);
    mem_free(renewal);
}

static void free_stream(struct grpc_call *call) {
    struct keep_alive_stream *stream = call->state;
    while (stream->renewal_count > 0)
        drop_first_renewal(stream);
    env_unpost(stream->env, &stream->task);
    buf_deinit(&stream->queued);
    mem_free(stream);
}

static void finish_stream(struct grpc_call *call, enum etcd_error error) {
    struct etcd_reply reply = etcd_reply_of_error(error);
    free_stream(call);
    etcd_call_finish(call, &reply);
}

static void on_renewed(void *arg, const struct etcd_reply *reply) {
    struct renewal *renewal = arg;
    renewal->forward = NULL;
    buf_append_slice(&renewal->response, reply->response);
    renewal->reply = (struct etcd_reply){.error = reply->error,
                                         .revision = reply->revision,
                                         .response = buf_slice(&renewal->response)};
    env_post(renewal->stream->env, &renewal->stream->task);
}

static void start_renewals(struct keep_alive_stream *stream) {
    struct reader queued = reader_of(buf_slice(&stream->queued));
    uint64_t deadline_ns = etcd_call_requires_leader(stream->call)
                               ? env_deadline_ns(stream->env, ETCD_STREAM_TIMEOUT_NS)
                               : REQUEST_NO_DEADLINE;
    while (queued.len > 0 && stream->renewal_count < MAX_IN_FLIGHT) {
        struct renewal *renewal = MEM_NEW(struct renewal);
        renewal->stream = stream;
        DL_APPEND(stream->renewals, renewal);
        stream->renewal_count++;
        renewal->forward =
            etcd_forward_new(etcd_server_of(stream->call), ETCD_OP_KEEP_ALIVE, get_bytes(&queued));
        etcd_forward_start(renewal->forward, deadline_ns, on_renewed, renewal);
    }
    if (queued.len < stream->queued.len)
        buf_consume(&stream->queued, stream->queued.len - queued.len);
}

static void advance_stream(void *arg) {
    struct keep_alive_stream *stream = arg;
    while (stream->renewals != NULL && stream->renewals->forward == NULL) {
        if (stream->renewals->reply.error != ETCD_OK) {
            finish_stream(stream->call, stream->renewals->reply.error);
            return;
        }
        etcd_call_send(stream->call, &stream->renewals->reply);
        drop_first_renewal(stream);
    }
    start_renewals(stream);
    if (stream->half_closed && stream->renewals == NULL) finish_stream(stream->call, ETCD_OK);
}

static void on_open(struct grpc_call *call) {
    if (!etcd_call_admit(call)) return;
    struct keep_alive_stream *stream = MEM_NEW(struct keep_alive_stream);
    stream->call = call;
    stream->env = etcd_server_of(call)->env;
    stream->task = (struct env_task){.callback = advance_stream, .arg = stream};
    call->state = stream;
}

static void on_message(struct grpc_call *call, struct slice message) {
    struct keep_alive_stream *stream = call->state;
    if (stream->queued.len + message.len > MAX_QUEUED_BYTES) {
        finish_stream(call, ETCD_TOO_MANY_REQUESTS);
        return;
    }
    put_bytes(&stream->queued, message);
    env_post(stream->env, &stream->task);
}

static void on_half_close(struct grpc_call *call) {
    struct keep_alive_stream *stream = call->state;
    stream->half_closed = true;
    env_post(stream->env, &stream->task);
}

const struct grpc_handler etcd_keep_alive_handler = {.on_open = on_open,
                                                     .on_message = on_message,
                                                     .on_half_close = on_half_close,
                                                     .on_cancel = free_stream};
