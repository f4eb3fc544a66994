/* etcd_watch.c - a Watch stream: its requests, in order, and its progress notifications.
 *
 * Requests wait for a linearizable read of the revision that starts after they arrived. A watch
 * "from now" thus excludes every write acknowledged before it, and progress includes them all. */
#include "etcd_watch.h"

#include <utlist.h>

#include "etcd_flow_internal.h"
#include "mem.h"

#define NOTIFY_INTERVAL_NS (5 * NS_PER_S)

enum { REQUESTS_MAX_BYTES = 8 * 1024 * 1024, PROGRESS_OWED_MAX = 1024 };

static void start_timer(struct etcd_watch_stream *stream, struct env_timer *timer,
                        uint64_t delay_ns) {
    env_timer_start(stream->server->env, timer, env_deadline_ns(stream->server->env, delay_ns));
}

void etcd_watch_wake(struct etcd_watch_stream *stream) {
    if (!env_timer_started(&stream->step)) start_timer(stream, &stream->step, 0);
}

void etcd_watch_read_failed(struct etcd_watch_stream *stream, enum etcd_error error) {
    if (etcd_error_code(error) == GRPC_UNAVAILABLE) {
        if (etcd_call_requires_leader(stream->call)) stream->failure = ETCD_NO_LEADER;
    } else if (error != ETCD_TOO_MANY_REQUESTS && error != ETCD_RESTORING) {
        stream->failure = error != ETCD_OK ? error : ETCD_INTERNAL;
    }
    if (!env_timer_started(&stream->step)) start_timer(stream, &stream->step, ETCD_WATCH_RETRY_NS);
}

void etcd_watch_send(struct etcd_watch_stream *stream, Etcdserverpb__WatchResponse response,
                     int64_t revision) {
    Etcdserverpb__ResponseHeader header = etcd_header(stream->server, revision);
    response.header = &header;
    grpc_call_send_message(stream->call, &response.base);
    etcd_flow_count(stream);
}

/* ---- progress ------------------------------------------------------------------------------- */

/* The revision up to which the feed has served a synced watcher. */
static int64_t served_revision(const struct etcd_watcher *watcher) {
    const struct etcd_feed *feed = watcher->stream->server->feed;
    bool is_due = watcher->group != NULL && !etcd_feed_has_served(watcher);
    return is_due ? feed->fan_out.previous_revision : feed->revision;
}

static bool is_at(struct etcd_watcher *watcher, int64_t revision) {
    if (watcher->group != NULL) etcd_cursor_advance(&watcher->cursor, served_revision(watcher));
    return etcd_cursor_is_at(&watcher->cursor, revision);
}

static void send_progress(struct etcd_watch_stream *stream, int64_t watch_id, int64_t revision) {
    Etcdserverpb__WatchResponse response = ETCDSERVERPB__WATCH_RESPONSE__INIT;
    response.watch_id = watch_id;
    etcd_watch_send(stream, response, revision);
}

/* The client applies the response to every watcher of the stream, so it waits for all of them. */
void etcd_watch_answer_progress(struct etcd_watch_stream *stream) {
    if (stream->progress_owed == 0 || !grpc_call_writable(stream->call)) return;
    struct etcd_feed *feed = stream->server->feed;
    int64_t revision = stream->watchers != NULL ? feed->revision : stream->progress_revision;
    if (stream->lagging != NULL || revision < stream->progress_revision) return;
    for (struct etcd_watcher *watcher = stream->watchers; watcher != NULL;
         watcher = watcher->hh.next)
        if (!is_at(watcher, revision)) return;
    feed->progress_owed -= stream->progress_owed;
    for (; stream->progress_owed > 0; stream->progress_owed--)
        send_progress(stream, ETCD_NO_WATCH_ID, revision);
}

static void notify_idle_watchers(void *arg) {
    struct etcd_watch_stream *stream = arg;
    bool wanted = false;
    for (struct etcd_watcher *watcher = stream->watchers; watcher != NULL;
         watcher = watcher->hh.next) {
        if (!watcher->progress_notify) continue;
        int64_t revision = served_revision(watcher);
        if (!watcher->has_sent && is_at(watcher, revision) && grpc_call_writable(stream->call))
            send_progress(stream, watcher->id, revision);
        watcher->has_sent = false;
        wanted = true;
    }
    if (wanted) start_timer(stream, &stream->notify, NOTIFY_INTERVAL_NS);
}

/* ---- requests ------------------------------------------------------------------------------- */

static void handle_request(struct etcd_watch_stream *stream,
                           const Etcdserverpb__WatchRequest *request, int64_t current,
                           int64_t compacted) {
    switch (request->request_union_case) {
    case ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST:
        etcd_watcher_create(stream, request->create_request, current, compacted);
        if (request->create_request->progress_notify && !env_timer_started(&stream->notify))
            start_timer(stream, &stream->notify, NOTIFY_INTERVAL_NS);
        break;
    case ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CANCEL_REQUEST:
        etcd_watcher_cancel(stream, request->cancel_request->watch_id);
        break;
    case ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_PROGRESS_REQUEST:
        stream->progress_revision = current;
        if (stream->progress_owed == PROGRESS_OWED_MAX) break;
        stream->progress_owed++;
        stream->server->feed->progress_owed++;
        break;
    default:
        break; /* etcd ignores requests that it does not know */
    }
}

static void handle_covered_requests(struct etcd_watch_stream *stream, int64_t current,
                                    int64_t compacted, struct arena *arena) {
    struct reader requests = reader_of(slice_of(stream->requests.data, stream->covered_bytes));
    while (requests.len > 0 && stream->failure == ETCD_OK) {
        arena_reset(arena);
        const Etcdserverpb__WatchRequest *request = (Etcdserverpb__WatchRequest *)rpc_unpack(
            &etcdserverpb__watch_request__descriptor, get_bytes(&requests), arena);
        if (request != NULL)
            handle_request(stream, request, current, compacted);
        else
            stream->failure = ETCD_MALFORMED;
    }
    buf_consume(&stream->requests, stream->covered_bytes);
    if (stream->requests.len == 0) buf_deinit(&stream->requests);
}

static void on_revision(void *arg, const struct etcd_reply *reply) {
    struct etcd_watch_stream *stream = arg;
    struct arena arena;
    arena_init(&arena, REQUESTS_MAX_BYTES);
    stream->revision_read = NULL;
    const Cairn__EtcdRevision *read = etcd_reply_unpack(reply, ETCD_OP_REVISION, &arena);
    if (read != NULL) {
        handle_covered_requests(stream, reply->revision, read->compact_revision, &arena);
        etcd_watch_wake(stream);
    } else {
        etcd_watch_read_failed(stream, reply->error);
    }
    arena_deinit(&arena);
}

static void read_revision(struct etcd_watch_stream *stream) {
    stream->covered_bytes = stream->requests.len;
    stream->revision_read = etcd_forward_new(stream->server, ETCD_OP_REVISION, SLICE_EMPTY);
    etcd_forward_start(stream->revision_read,
                       env_deadline_ns(stream->server->env, ETCD_STREAM_TIMEOUT_NS), on_revision,
                       stream);
}

/* ---- the stream ----------------------------------------------------------------------------- */

static void free_stream(struct grpc_call *call) {
    struct etcd_watch_stream *stream = call->state;
    struct etcd_feed *feed = stream->server->feed;
    while (stream->watchers != NULL)
        etcd_watcher_free(stream->watchers);
    feed->progress_owed -= stream->progress_owed;
    etcd_flow_leave(stream);
    DL_DELETE(feed->streams, stream);
    etcd_forward_abandon(stream->revision_read);
    env_timer_stop(&stream->step);
    run_queue_unpost(&stream->task);
    env_timer_stop(&stream->notify);
    buf_deinit(&stream->requests);
    mem_free(stream);
}

void etcd_watch_finish(struct etcd_watch_stream *stream, enum etcd_error error) {
    struct grpc_call *call = stream->call;
    free_stream(call);
    etcd_call_finish_with(call, error);
}

static void step_stream(void *arg) {
    struct etcd_watch_stream *stream = arg;
    if (stream->failure != ETCD_OK) {
        etcd_watch_finish(stream, stream->failure);
        return;
    }
    if (stream->requests.len > 0 && stream->revision_read == NULL) read_revision(stream);
    etcd_watcher_catch_up(stream);
    etcd_watch_answer_progress(stream);
}

/* Runs from a timer, so that a long catch-up takes one page per turn of the loop. */
static void post_step(void *task) { run_queue_post(task); }

static void on_open(struct grpc_call *call) {
    if (!etcd_call_admit(call)) return;
    struct etcd_watch_stream *stream = MEM_NEW(struct etcd_watch_stream);
    stream->server = etcd_server_of(call);
    stream->call = call;
    stream->task =
        (struct run_item){.env = stream->server->env, .callback = step_stream, .arg = stream};
    env_timer_init(&stream->step, post_step, &stream->task);
    env_timer_init(&stream->notify, notify_idle_watchers, stream);
    DL_APPEND(stream->server->feed->streams, stream);
    call->state = stream;
}

static void on_message(struct grpc_call *call, struct slice message) {
    struct etcd_watch_stream *stream = call->state;
    if (stream->requests.len + message.len > REQUESTS_MAX_BYTES)
        stream->failure = ETCD_TOO_MANY_REQUESTS;
    else
        put_bytes(&stream->requests, message);
    etcd_watch_wake(stream);
}

static void on_writable(struct grpc_call *call) { etcd_watch_wake(call->state); }

/* Watchers outlive a half-close. */
const struct grpc_handler etcd_watch_handler = {.on_open = on_open,
                                                .on_message = on_message,
                                                .on_writable = on_writable,
                                                .on_cancel = free_stream};
