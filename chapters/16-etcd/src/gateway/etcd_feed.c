/* etcd_feed.c - polls the leader for events and fans them out to the synced watchers.
 *
 * Watchers of the same keys form a group. An event costs one hash lookup for the groups of single
 * keys, and one comparison for each distinct interval. A page is delivered in slices, through the
 * run queue, and the next poll waits for the last of them. */
#include <utlist.h>

#include "etcd_flow_internal.h"
#include "mem.h"

#define SLICE_NS NS_PER_MS

enum { SLICE_WATCHERS = 256 };

struct etcd_watch_group {
    struct buf name; /* the key; for an interval, its length-prefixed key and its end */
    struct etcd_watcher *watchers;
    Mvccpb__Event **events; /* of the page that is being fanned out */
    size_t event_count, event_bytes;
    struct etcd_watcher *due;             /* the first that has yet to get the page; NULL: none */
    struct etcd_watch_group *prev, *next; /* in the fan-out, while a watcher is due */
    UT_hash_handle hh;
};

/* ---- groups --------------------------------------------------------------------------------- */

static struct etcd_watch_group **table_of(struct etcd_feed *feed, struct etcd_interval keys) {
    return keys.range_end.len == 0 ? &feed->keys : &feed->intervals;
}

static struct etcd_watch_group *find_group(struct etcd_watch_group *table, struct slice name) {
    struct etcd_watch_group *group;
    HASH_FIND(hh, table, name.data, (unsigned)name.len, group);
    return group;
}

static struct etcd_watch_group *group_for(struct etcd_feed *feed, struct etcd_interval keys) {
    struct etcd_watch_group **table = table_of(feed, keys);
    struct buf name = BUF_INIT;
    if (keys.range_end.len > 0) put_varint(&name, keys.key.len);
    buf_append_slice(&name, keys.key);
    buf_append_slice(&name, keys.range_end);
    struct etcd_watch_group *group = find_group(*table, buf_slice(&name));
    if (group != NULL) {
        buf_deinit(&name);
        return group;
    }
    group = MEM_NEW(struct etcd_watch_group);
    group->name = name;
    HASH_ADD_KEYPTR(hh, *table, name.data, (unsigned)name.len, group);
    return group;
}

static void make_lagging(struct etcd_watcher *watcher) {
    DL_APPEND(watcher->stream->lagging, watcher);
    etcd_watch_wake(watcher->stream);
}

void etcd_feed_place(struct etcd_feed *feed, struct etcd_watcher *watcher) {
    if (!etcd_cursor_can_follow(&watcher->cursor, feed->revision)) {
        make_lagging(watcher);
        return;
    }
    watcher->group = group_for(feed, watcher->cursor.keys);
    DL_APPEND(watcher->group->watchers, watcher);
}

bool etcd_feed_has_served(const struct etcd_watcher *watcher) {
    return watcher->group != NULL && watcher->group->due == NULL;
}

/* With NULL, the group leaves the fan-out. */
static void set_due(struct etcd_feed *feed, struct etcd_watch_group *group,
                    struct etcd_watcher *watcher) {
    group->due = watcher;
    if (watcher == NULL) DL_DELETE(feed->fan_out.groups, group);
}

void etcd_feed_remove(struct etcd_feed *feed, struct etcd_watcher *watcher) {
    struct etcd_watch_group *group = watcher->group;
    struct etcd_watcher **list = group != NULL ? &group->watchers : &watcher->stream->lagging;
    if (group != NULL && group->due == watcher) set_due(feed, group, watcher->next);
    DL_DELETE(*list, watcher);
    watcher->group = NULL;
    if (group == NULL || group->watchers != NULL) return;
    struct etcd_watch_group **table = table_of(feed, watcher->cursor.keys);
    HASH_DEL(*table, group);
    buf_deinit(&group->name);
    mem_free(group);
}

/* This synced watcher does not get the feed's current page. */
static void leave_behind(struct etcd_feed *feed, struct etcd_watcher *watcher) {
    etcd_cursor_advance(&watcher->cursor, feed->fan_out.previous_revision);
    etcd_feed_remove(feed, watcher);
    make_lagging(watcher);
}

/* ---- pages ---------------------------------------------------------------------------------- */

static void add_group(struct etcd_fan_out *fan_out, struct etcd_watch_group *group) {
    group->events = NULL;
    group->event_count = group->event_bytes = 0;
    group->due = group->watchers;
    DL_APPEND(fan_out->groups, group);
}

static void add_event(struct etcd_watch_group *group, Mvccpb__Event *event) {
    group->events[group->event_count++] = event;
    group->event_bytes += event->kv->key.len + event->kv->value.len;
    if (event->prev_kv != NULL) group->event_bytes += event->prev_kv->value.len;
}

/* An interval is matched only when its turn comes. */
static void begin_fan_out(struct etcd_feed *feed, const Cairn__EtcdEvents *page) {
    struct etcd_fan_out *fan_out = &feed->fan_out;
    for (size_t i = 0; i < page->n_events; i++) {
        struct etcd_watch_group *group =
            find_group(feed->keys, rpc_slice(page->events[i]->kv->key));
        if (group == NULL) continue;
        if (group->due == NULL) add_group(fan_out, group);
        ARENA_GROW(&fan_out->arena, group->events, group->event_count);
        add_event(group, page->events[i]);
    }
    for (struct etcd_watch_group *group = feed->intervals; group != NULL; group = group->hh.next)
        add_group(fan_out, group);
    fan_out->page = page;
    fan_out->interval_events = ARENA_ARRAY(&fan_out->arena, Mvccpb__Event *, page->n_events);
    feed->revision = page->last_revision;
}

static void match_interval(const struct etcd_fan_out *fan_out, struct etcd_watch_group *group) {
    group->events = fan_out->interval_events;
    for (size_t i = 0; i < fan_out->page->n_events; i++) {
        Mvccpb__Event *event = fan_out->page->events[i];
        if (etcd_interval_contains(group->watchers->cursor.keys, rpc_slice(event->kv->key)))
            add_event(group, event);
    }
}

/* A watcher that has joined since the page arrived is already past it. */
static void serve_next_watcher(struct etcd_feed *feed) {
    struct etcd_watch_group *group = feed->fan_out.groups;
    struct etcd_watcher *watcher = group->due;
    if (group->event_count == 0) match_interval(&feed->fan_out, group);
    set_due(feed, group, group->event_count > 0 ? watcher->next : NULL);
    if (group->event_count == 0 || etcd_cursor_can_follow(&watcher->cursor, feed->revision)) return;
    if (!etcd_flow_claim(watcher->stream, group->event_bytes) ||
        !etcd_watcher_deliver(watcher, group->events, group->event_count, feed->revision))
        leave_behind(feed, watcher);
}

/* The feed skips large and purged revisions. Each watcher reads them with its own filter, or learns
 * that it cannot. */
static void skip_to(struct etcd_feed *feed, int64_t revision) {
    for (struct etcd_watch_stream *stream = feed->streams; stream != NULL; stream = stream->next)
        for (struct etcd_watcher *watcher = stream->watchers; watcher != NULL;
             watcher = watcher->hh.next)
            if (watcher->group != NULL && !etcd_cursor_can_follow(&watcher->cursor, revision))
                leave_behind(feed, watcher);
    feed->revision = revision;
}

const Cairn__EtcdEvents *etcd_events_unpack(const struct etcd_reply *reply, struct arena *arena) {
    const Cairn__EtcdEvents *page = etcd_reply_unpack(reply, ETCD_OP_EVENTS, arena);
    for (size_t i = 0; page != NULL && i < page->n_events; i++)
        if (page->events[i]->kv == NULL) return NULL;
    return page;
}

/* ---- polling -------------------------------------------------------------------------------- */

static void schedule_poll(struct etcd_feed *feed, uint64_t delay_ns) {
    struct env *env = feed->server->env;
    env_timer_start(env, &feed->next_poll, env_deadline_ns(env, delay_ns));
}

static void continue_fan_out(void *arg) {
    struct etcd_feed *feed = arg;
    struct env *env = feed->server->env;
    uint64_t end_ns = env_deadline_ns(env, SLICE_NS);
    for (size_t count = 0; feed->fan_out.groups != NULL; count++) {
        if (count == SLICE_WATCHERS || env_now_ns(env) >= end_ns) {
            run_queue_post(&feed->fan_out.task);
            return;
        }
        serve_next_watcher(feed);
    }
    arena_reset(&feed->fan_out.arena);
    schedule_poll(feed, 0);
    if (feed->progress_owed == 0) return;
    /* At once: under steady writes, the next fan-out begins before a stream's next step. */
    for (struct etcd_watch_stream *stream = feed->streams; stream != NULL; stream = stream->next)
        etcd_watch_answer_progress(stream);
}

static void on_poll_reply(void *arg, const struct etcd_reply *reply) {
    struct etcd_feed *feed = arg;
    const Cairn__EtcdEvents *page = etcd_events_unpack(reply, &feed->fan_out.arena);
    if (page == NULL) {
        for (struct etcd_watch_stream *stream = feed->streams; stream != NULL;
             stream = stream->next)
            etcd_watch_read_failed(stream, reply->error);
        arena_reset(&feed->fan_out.arena);
        schedule_poll(feed, ETCD_WATCH_RETRY_NS);
        return;
    }
    feed->fan_out.previous_revision = feed->revision;
    if (page->resume_revision != 0)
        skip_to(feed, page->resume_revision - 1);
    else
        begin_fan_out(feed, page);
    continue_fan_out(feed);
}

static void poll_leader(void *arg) {
    struct etcd_feed *feed = arg;
    if (feed->watcher_bytes == 0) {
        feed->revision = 0;
        return;
    }
    Cairn__EtcdEventsRequest request = CAIRN__ETCD_EVENTS_REQUEST__INIT;
    request.start_revision = feed->revision + 1;
    request.range_end = rpc_bytes(ETCD_UNBOUNDED);
    request.prev_kv = true;
    request.small_only = true;
    etcd_forward_start(etcd_forward_of(feed->server, ETCD_OP_EVENTS, &request.base),
                       env_deadline_ns(feed->server->env, ETCD_STREAM_TIMEOUT_NS), on_poll_reply,
                       feed);
}

void etcd_feed_start(struct etcd_feed *feed, int64_t revision) {
    if (feed->revision != 0) return;
    feed->revision = revision;
    schedule_poll(feed, 0);
}

struct etcd_feed *etcd_feed_new(struct etcd_server *server) {
    struct etcd_feed *feed = MEM_NEW(struct etcd_feed);
    feed->server = server;
    env_timer_init(&feed->next_poll, poll_leader, feed);
    env_timer_init(&feed->flow.retry, etcd_flow_retry, feed);
    arena_init(&feed->fan_out.arena, 0);
    feed->fan_out.task = (struct run_item){.env = server->env,
                                           .callback = continue_fan_out,
                                           .arg = feed,
                                           .account = &feed->fan_out.account};
    return feed;
}

void etcd_feed_free(struct etcd_feed *feed) {
    while (feed->streams != NULL)
        etcd_watch_finish(feed->streams, ETCD_STOPPED);
    env_timer_stop(&feed->next_poll);
    env_timer_stop(&feed->flow.retry);
    run_queue_unpost(&feed->fan_out.task);
    arena_deinit(&feed->fan_out.arena);
    mem_free(feed);
}
