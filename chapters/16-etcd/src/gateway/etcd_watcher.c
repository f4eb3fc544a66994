/* etcd_watcher.c - one watcher: its creation, its responses and how it catches up. */
#include "etcd_flow_internal.h"
#include "mem.h"
#include "threshold.h"

enum { WATCHERS_MAX_BYTES = 128 * 1024 * 1024 }; /* of a node */

static size_t size_of_watcher(struct etcd_interval keys) {
    return sizeof(struct etcd_watcher) + keys.key.len + keys.range_end.len;
}

static struct etcd_watcher *find_watcher(const struct etcd_watch_stream *stream, int64_t id) {
    struct etcd_watcher *watcher;
    HASH_FIND(hh, stream->watchers, &id, sizeof id, watcher);
    return watcher;
}

/* ---- ending --------------------------------------------------------------------------------- */

static void end_catch_up(struct etcd_watch_stream *stream) {
    etcd_forward_abandon(stream->catch_up);
    stream->catch_up = NULL;
    buf_deinit(&stream->page);
    etcd_flow_release_slot(stream);
}

void etcd_watcher_free(struct etcd_watcher *watcher) {
    struct etcd_watch_stream *stream = watcher->stream;
    if (watcher == stream->lagging) end_catch_up(stream);
    etcd_feed_remove(stream->server->feed, watcher);
    HASH_DEL(stream->watchers, watcher);
    stream->server->feed->watcher_bytes -= size_of_watcher(watcher->cursor.keys);
    stream->server->watchers->value--;
    mem_free(watcher);
}

static void cancel_watcher(struct etcd_watcher *watcher, int64_t compact_revision, char *reason) {
    Etcdserverpb__WatchResponse response = ETCDSERVERPB__WATCH_RESPONSE__INIT;
    response.watch_id = watcher->id;
    response.canceled = true;
    response.compact_revision = compact_revision;
    response.cancel_reason = reason;
    etcd_watch_send(watcher->stream, response, watcher->stream->server->revision);
    etcd_watcher_free(watcher);
}

void etcd_watcher_cancel(struct etcd_watch_stream *stream, int64_t id) {
    struct etcd_watcher *watcher = find_watcher(stream, id);
    if (watcher != NULL) cancel_watcher(watcher, 0, "");
}

/* ---- creating ------------------------------------------------------------------------------- */

/* NULL if it can be created. */
static char *refusal_of(const struct etcd_watch_stream *stream, struct etcd_interval keys,
                        int64_t id) {
    if (!etcd_interval_contains(keys, keys.key)) return "mvcc: watcher range is empty";
    if (id != 0 && find_watcher(stream, id) != NULL)
        return "mvcc: duplicate watch ID provided on the WatchStream";
    if (id == ETCD_NO_WATCH_ID) return "cairn: watch ID -1 is reserved";
    if (keys.key.len > ETCD_MAX_KEY_BYTES + 1 || keys.range_end.len > ETCD_MAX_KEY_BYTES + 1)
        return "cairn: key is longer than 16000 bytes";
    const struct etcd_server *server = stream->server;
    if (server->feed->watcher_bytes <=
        threshold_value(server->env, THRESHOLD_WATCHER_BYTES, WATCHERS_MAX_BYTES))
        return NULL;
    threshold_note(server->env, THRESHOLD_WATCHER_BYTES);
    return "cairn: too many watchers on this node";
}

static int64_t unused_id(struct etcd_watch_stream *stream) {
    while (find_watcher(stream, stream->next_id) != NULL)
        stream->next_id++;
    return stream->next_id++;
}

static struct etcd_watcher *add_watcher(struct etcd_watch_stream *stream, struct etcd_interval keys,
                                        const Etcdserverpb__WatchCreateRequest *request) {
    struct etcd_watcher *watcher = mem_zalloc(size_of_watcher(keys));
    uint8_t *range_end = watcher->keys + keys.key.len;
    memcpy(watcher->keys, keys.key.data, keys.key.len);
    if (keys.range_end.len > 0) memcpy(range_end, keys.range_end.data, keys.range_end.len);
    watcher->cursor.keys.key = slice_of(watcher->keys, keys.key.len);
    watcher->cursor.keys.range_end = slice_of(range_end, keys.range_end.len);
    for (size_t i = 0; i < request->n_filters; i++) {
        watcher->cursor.skips_puts |=
            request->filters[i] == ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT;
        watcher->cursor.skips_deletes |=
            request->filters[i] == ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NODELETE;
    }
    watcher->id = request->watch_id != 0 ? request->watch_id : unused_id(stream);
    watcher->stream = stream;
    watcher->prev_kv = request->prev_kv;
    watcher->fragment = request->fragment;
    watcher->progress_notify = request->progress_notify;
    HASH_ADD(hh, stream->watchers, id, sizeof watcher->id, watcher);
    stream->server->feed->watcher_bytes += size_of_watcher(keys);
    stream->server->watchers->value++;
    return watcher;
}

void etcd_watcher_create(struct etcd_watch_stream *stream,
                         const Etcdserverpb__WatchCreateRequest *request, int64_t current,
                         int64_t compacted) {
    Etcdserverpb__WatchResponse response = ETCDSERVERPB__WATCH_RESPONSE__INIT;
    struct etcd_interval keys = ETCD_INTERVAL_OF(request);
    if (keys.key.len == 0) keys.key = SLICE_LITERAL("\0"); /* the smallest key */
    char *refusal = refusal_of(stream, keys, request->watch_id);
    response.created = true;
    if (refusal != NULL) {
        response.watch_id = ETCD_NO_WATCH_ID;
        response.canceled = true;
        response.cancel_reason = refusal;
        etcd_watch_send(stream, response, current);
        return;
    }
    struct etcd_watcher *watcher = add_watcher(stream, keys, request);
    response.watch_id = watcher->id;
    etcd_watch_send(stream, response, current);
    bool has_history =
        etcd_cursor_start(&watcher->cursor, request->start_revision, current, compacted);
    etcd_feed_start(stream->server->feed, current);
    etcd_feed_place(stream->server->feed, watcher);
    if (!has_history) cancel_watcher(watcher, compacted, "");
}

/* ---- events --------------------------------------------------------------------------------- */

/* How many of the events go into the next fragment: at least one. */
static size_t fragment_length(Mvccpb__Event *const *events, size_t count) {
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        bytes += protobuf_c_message_get_packed_size(&events[i]->base);
        if (i > 0 && bytes > ETCD_MAX_REQUEST_BYTES) return i;
    }
    return count;
}

static void send_events(struct etcd_watcher *watcher, Mvccpb__Event **events, size_t count,
                        int64_t revision) {
    Etcdserverpb__WatchResponse response = ETCDSERVERPB__WATCH_RESPONSE__INIT;
    response.watch_id = watcher->id;
    for (size_t sent = 0; sent < count; sent += response.n_events) {
        response.events = events + sent;
        response.n_events =
            watcher->fragment ? fragment_length(response.events, count - sent) : count - sent;
        response.fragment = sent + response.n_events < count;
        etcd_watch_send(watcher->stream, response, revision);
        watcher->has_sent = true;
    }
}

bool etcd_watcher_deliver(struct etcd_watcher *watcher, Mvccpb__Event *const *events, size_t count,
                          int64_t revision) {
    if (!grpc_call_writable(watcher->stream->call)) return false;
    Mvccpb__Event *copies = mem_alloc(count * sizeof *copies);
    Mvccpb__Event **wanted = mem_alloc(count * sizeof(Mvccpb__Event *));
    size_t wanted_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (!etcd_cursor_wants(&watcher->cursor, events[i])) continue;
        copies[i] = *events[i];
        if (!watcher->prev_kv) copies[i].prev_kv = NULL;
        wanted[wanted_count++] = &copies[i];
    }
    send_events(watcher, wanted, wanted_count, revision);
    etcd_cursor_advance(&watcher->cursor, revision);
    mem_free(wanted);
    mem_free(copies);
    return true;
}

/* ---- catching up ---------------------------------------------------------------------------- */

/* An oversized revision is reported like a compaction, which clients handle by listing again. A
 * watcher that is still behind goes to the end of the stream's list, so all take turns. */
static void take_own_page(struct etcd_watcher *watcher, const Cairn__EtcdEvents *page) {
    struct etcd_feed *feed = watcher->stream->server->feed;
    if (page->resume_revision != 0) {
        cancel_watcher(watcher, page->resume_revision,
                       page->too_large ? "cairn: the events of one revision exceed 48 MiB" : "");
    } else if (etcd_watcher_deliver(watcher, page->events, page->n_events, page->last_revision)) {
        etcd_feed_remove(feed, watcher);
        etcd_feed_place(feed, watcher);
    }
}

static void deliver_own_page(struct etcd_watch_stream *stream) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__EtcdEvents *page =
        etcd_events_unpack(&(struct etcd_reply){.response = buf_slice(&stream->page)}, &arena);
    if (page != NULL)
        take_own_page(stream->lagging, page);
    else
        stream->failure = ETCD_INTERNAL;
    arena_deinit(&arena);
    end_catch_up(stream);
    etcd_watch_wake(stream);
}

static void on_own_page(void *arg, const struct etcd_reply *reply) {
    struct etcd_watch_stream *stream = arg;
    stream->catch_up = NULL;
    if (reply->error == ETCD_OK && reply->response.len > 0) {
        buf_append_slice(&stream->page, reply->response);
        run_queue_post(&stream->task);
    } else {
        end_catch_up(stream);
        etcd_watch_read_failed(stream, reply->error);
    }
}

static void read_own_page(struct etcd_watch_stream *stream) {
    const struct etcd_watcher *watcher = stream->lagging;
    Cairn__EtcdEventsRequest request = CAIRN__ETCD_EVENTS_REQUEST__INIT;
    request.start_revision = watcher->cursor.next_revision;
    request.key = rpc_bytes(watcher->cursor.keys.key);
    request.range_end = rpc_bytes(watcher->cursor.keys.range_end);
    request.prev_kv = watcher->prev_kv;
    stream->catch_up = etcd_forward_of(stream->server, ETCD_OP_EVENTS, &request.base);
    etcd_forward_start(stream->catch_up, REQUEST_NO_DEADLINE, on_own_page, stream);
}

/* A page that has to wait is dropped and read again, so that its slot serves other streams. */
void etcd_watcher_catch_up(struct etcd_watch_stream *stream) {
    size_t size_bytes = stream->page.len, room_bytes = stream->flow.page_bytes;
    if (stream->lagging == NULL || stream->catch_up != NULL) return;
    if (!grpc_call_writable(stream->call)) {
        end_catch_up(stream);
    } else if (size_bytes == 0) {
        if (etcd_flow_acquire_slot(stream)) read_own_page(stream);
    } else if (size_bytes <= room_bytes || etcd_flow_claim(stream, size_bytes - room_bytes)) {
        deliver_own_page(stream);
    } else {
        end_catch_up(stream);
        etcd_flow_await_room(stream, size_bytes);
    }
}
