/* etcd_feed.c - polls the leader for events and fans them out to the synced watchers.
 *
 * Watchers of the same keys form a group. An event costs one hash lookup for the groups of single
 * keys, and one comparison for each distinct interval. */
#include <utlist.h>

#include "etcd_watch.h"
#include "mem.h"

struct etcd_watch_group {
    struct buf name; /* the key; for an interval, its length-prefixed key and its end */
    struct etcd_watcher *watchers;
    Mvccpb__Event **events; /* of the page that is being fanned out */
    size_t event_count;
    struct etcd_watch_group *next; /* among the groups with events */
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

void etcd_feed_remove(struct etcd_feed *feed, struct etcd_watcher *watcher) {
    struct etcd_watch_group *group = watcher->group;
    struct etcd_watcher **list = group != NULL ? &group->watchers : &watcher->stream->lagging;
    DL_DELETE(*list, watcher);
    watcher->group = NULL;
    if (group == NULL || group->watchers != NULL) return;
    struct etcd_watch_group **table = table_of(feed, watcher->cursor.keys);
    HASH_DEL(*table, group);
    buf_deinit(&group->name);
    mem_free(group);
}

/* The feed is about to pass events that this synced watcher does not get. */
static void leave_behind(struct etcd_feed *feed, struct etcd_watcher *watcher) {
    etcd_cursor_advance(&watcher->cursor, feed->revision);
    etcd_feed_remove(feed, watcher);
    make_lagging(watcher);
}

/* ---- pages ---------------------------------------------------------------------------------- */

static void add_event(struct etcd_watch_group **matched, struct etcd_watch_group *group,
                      Mvccpb__Event *event, struct arena *arena) {
    if (group->event_count == 0) LL_PREPEND(*matched, group);
    ARENA_GROW(arena, group->events, group->event_count);
    group->events[group->event_count++] = event;
}

/* The group is freed if all of its watchers fall behind. */
static void deliver_to_group(struct etcd_feed *feed, struct etcd_watch_group *group,
                             Mvccpb__Event *const *events, size_t count, int64_t revision) {
    struct etcd_watcher *watcher, *next;
    group->events = NULL;
    group->event_count = 0;
    DL_FOREACH_SAFE(group->watchers, watcher, next) {
        if (!etcd_watcher_deliver(watcher, events, count, revision)) leave_behind(feed, watcher);
    }
}

static void fan_out_to_keys(struct etcd_feed *feed, const Cairn__EtcdEvents *page,
                            struct arena *arena) {
    struct etcd_watch_group *matched = NULL, *group, *next;
    for (size_t i = 0; i < page->n_events; i++) {
        group = find_group(feed->keys, rpc_slice(page->events[i]->kv->key));
        if (group != NULL) add_event(&matched, group, page->events[i], arena);
    }
    LL_FOREACH_SAFE(matched, group, next) {
        deliver_to_group(feed, group, group->events, group->event_count, page->last_revision);
    }
}

static void fan_out_to_intervals(struct etcd_feed *feed, const Cairn__EtcdEvents *page,
                                 struct arena *arena) {
    Mvccpb__Event **events = ARENA_ARRAY(arena, Mvccpb__Event *, page->n_events);
    struct etcd_watch_group *group, *next;
    HASH_ITER(hh, feed->intervals, group, next) {
        size_t count = 0;
        for (size_t i = 0; i < page->n_events; i++)
            if (etcd_interval_contains(group->watchers->cursor.keys,
                                       rpc_slice(page->events[i]->kv->key)))
                events[count++] = page->events[i];
        if (count > 0) deliver_to_group(feed, group, events, count, page->last_revision);
    }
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

static void take_page(struct etcd_feed *feed, const Cairn__EtcdEvents *page, struct arena *arena) {
    if (page->resume_revision != 0) {
        skip_to(feed, page->resume_revision - 1);
    } else {
        fan_out_to_keys(feed, page, arena);
        fan_out_to_intervals(feed, page, arena);
        feed->revision = page->last_revision;
    }
    if (feed->progress_owed == 0) return;
    for (struct etcd_watch_stream *stream = feed->streams; stream != NULL; stream = stream->next)
        if (stream->progress_owed > 0) etcd_watch_wake(stream);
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

static void on_poll_reply(void *arg, const struct etcd_reply *reply) {
    struct etcd_feed *feed = arg;
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__EtcdEvents *page = etcd_events_unpack(reply, &arena);
    if (page != NULL) {
        take_page(feed, page, &arena);
    } else {
        for (struct etcd_watch_stream *stream = feed->streams; stream != NULL;
             stream = stream->next)
            etcd_watch_read_failed(stream, reply->error);
    }
    schedule_poll(feed, page != NULL ? 0 : ETCD_WATCH_RETRY_NS);
    arena_deinit(&arena);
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
    return feed;
}

void etcd_feed_free(struct etcd_feed *feed) {
    while (feed->streams != NULL)
        etcd_watch_finish(feed->streams, ETCD_STOPPED);
    env_timer_stop(&feed->next_poll);
    mem_free(feed);
}
