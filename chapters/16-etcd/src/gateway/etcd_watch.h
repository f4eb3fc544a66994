/* etcd_watch.h - watches at the gateway: streams (etcd_watch.c), their watchers (etcd_watcher.c)
 * and the feed (etcd_feed.c).
 *
 * While a gateway has watchers, its feed keeps one long poll at the leader for the events after its
 * revision, and fans each page out to the *synced* watchers. A watcher that starts in the past, or
 * whose client stops reading, is *lagging*: its stream reads pages from the event index for it
 * until it can follow the feed. The leader keeps no watch state, so a failover only repeats a poll.
 *
 * Invariants (with those of etcd_cursor.h)
 *  1. A synced watcher has all of its events up to the feed's revision, once the feed has fanned
 *     out its page.
 *  2. At most one page is buffered for a lagging watcher, and the feed waits for no client.
 *  3. The events of a revision stay in one response unless the client asked for fragments. */
#ifndef CAIRN_ETCD_WATCH_H
#define CAIRN_ETCD_WATCH_H

#include <uthash.h>

#include "etcd_cursor.h"
#include "etcd_gateway.h"
#include "run_queue.h"

#define ETCD_WATCH_RETRY_NS (100 * NS_PER_MS)
#define ETCD_FLOW_RETRY_NS (10 * NS_PER_MS)

enum { ETCD_NO_WATCH_ID = -1 };

struct etcd_watch_group;

struct etcd_watcher {
    int64_t id;
    struct etcd_watch_stream *stream;
    struct etcd_watch_group *group; /* NULL: lagging */
    struct etcd_cursor cursor;      /* while synced, brought up to the feed only when needed */
    bool prev_kv, fragment, progress_notify;
    bool has_sent;                    /* events since the last periodic notification */
    struct etcd_watcher *prev, *next; /* in its group, or in the stream's `lagging` */
    UT_hash_handle hh;
    uint8_t keys[]; /* the cursor's key and range_end, adjacent */
};

/* The flow control state (etcd_watch_flow.c) of one stream, and below, of all streams. */
struct etcd_stream_flow {
    size_t unsent_bytes;  /* as last seen */
    size_t page_bytes;    /* room that is set aside for its next page */
    size_t counted_bytes; /* the sum of those two; only page_bytes if the stream has stalled */
    size_t reserve_bytes; /* the part of them that is charged to its connection's allowance */
    size_t wanted_bytes;  /* while it is blocked */
    uint64_t changed_ns;
    enum { ETCD_SLOT_NONE, ETCD_SLOT_AWAITED, ETCD_SLOT_HELD, ETCD_SLOT_BLOCKED } slot;
    struct etcd_stream_flow *prev, *next;
};

struct etcd_flow {
    size_t unsent_bytes;               /* the sum of counted_bytes */
    size_t reserve_bytes;              /* likewise */
    struct etcd_allowance *allowances; /* by connection; only those in use */
    uint64_t next_count_ns;
    size_t slots_held;
    struct etcd_stream_flow *waiting; /* for a slot */
    struct etcd_stream_flow *blocked; /* until there is room for a page */
    struct env_timer retry;
};

/* The page that the feed is delivering. */
struct etcd_fan_out {
    struct arena arena;
    const Cairn__EtcdEvents *page;
    int64_t previous_revision;       /* of the feed */
    struct etcd_watch_group *groups; /* that have yet to get it */
    Mvccpb__Event **interval_events; /* of the first group, if it watches an interval */
    struct run_item task;
    struct run_account account;
};

struct etcd_watch_stream {
    struct etcd_server *server;
    struct grpc_call *call;
    struct etcd_watcher *watchers; /* by id */
    struct etcd_watcher *lagging;
    int64_t next_id;

    struct buf requests;                /* length-prefixed; they wait for the current revision */
    struct etcd_forward *revision_read; /* started after the first `covered_bytes` had arrived */
    size_t covered_bytes;
    struct etcd_forward *catch_up; /* for the first lagging watcher */
    struct buf page;               /* its reply, until it is delivered */
    struct etcd_stream_flow flow;
    size_t progress_owed;
    int64_t progress_revision; /* the least that may be reported */

    enum etcd_error failure; /* ends the stream at its next step */
    struct env_timer step, notify;
    struct run_item task; /* posted by `step` */
    struct etcd_watch_stream *prev, *next;
};

struct etcd_feed {
    struct etcd_server *server;
    int64_t revision; /* 0: not running */
    struct etcd_watch_stream *streams;
    struct etcd_watch_group *keys, *intervals;
    size_t watcher_bytes;
    size_t progress_owed; /* by all streams */
    struct env_timer next_poll;
    struct etcd_fan_out fan_out;
    struct etcd_flow flow;
};

/* ---- etcd_feed.c ---------------------------------------------------------------------------- */

/* Starts the feed after `revision`, unless it is running. It stops when no watcher is left. */
void etcd_feed_start(struct etcd_feed *feed, int64_t revision);
/* Adds a watcher that is in no list to the synced or the lagging ones, depending on its cursor. */
void etcd_feed_place(struct etcd_feed *feed, struct etcd_watcher *watcher);
/* Removes the watcher from its group, or from the list of lagging watchers. */
void etcd_feed_remove(struct etcd_feed *feed, struct etcd_watcher *watcher);
/* Whether the watcher is synced, and is not waiting for the page that is being fanned out. */
bool etcd_feed_has_served(const struct etcd_watcher *watcher);
/* NULL if the reply is an error or malformed. */
const Cairn__EtcdEvents *etcd_events_unpack(const struct etcd_reply *reply, struct arena *arena);

/* ---- etcd_watcher.c ------------------------------------------------------------------------- */

/* Each handles one request of the client, and sends the response. */
void etcd_watcher_create(struct etcd_watch_stream *stream,
                         const Etcdserverpb__WatchCreateRequest *request, int64_t current,
                         int64_t compacted);
void etcd_watcher_cancel(struct etcd_watch_stream *stream, int64_t id);
void etcd_watcher_free(struct etcd_watcher *watcher);
/* Sends the watcher its matching events from a page that ends at `revision`. Returns false, and
 * changes nothing, if the client is not reading. */
bool etcd_watcher_deliver(struct etcd_watcher *watcher, Mvccpb__Event *const *events, size_t count,
                          int64_t revision) MUST_CHECK;
/* Takes the next step, if any, to read and deliver a page for the first lagging watcher. */
void etcd_watcher_catch_up(struct etcd_watch_stream *stream);

/* ---- etcd_watch_flow.c ---------------------------------------------------------------------- */

/* Updates the count of the stream's unsent bytes. */
void etcd_flow_count(struct etcd_watch_stream *stream);
/* Whether the node's budget admits a response of this size now. */
bool etcd_flow_admits(struct etcd_feed *feed, size_t size_bytes);
/* Acquires the slot that a stream needs to read and hold a page. If the result is false, the stream
 * is woken when it gets one. */
bool etcd_flow_acquire_slot(struct etcd_watch_stream *stream) MUST_CHECK;
/* Gives up the slot, or the wait for one. No-op if it has neither. */
void etcd_flow_release_slot(struct etcd_watch_stream *stream);

/* ---- etcd_watch.c --------------------------------------------------------------------------- */

/* Schedules the stream's next step. */
void etcd_watch_wake(struct etcd_watch_stream *stream);
/* Answers the stream's progress requests, if all of its watchers have caught up with the feed. */
void etcd_watch_answer_progress(struct etcd_watch_stream *stream);
/* Handles a failed read for the stream: either schedules a retry or ends the stream. */
void etcd_watch_read_failed(struct etcd_watch_stream *stream, enum etcd_error error);
/* Ends the call and frees the stream. */
void etcd_watch_finish(struct etcd_watch_stream *stream, enum etcd_error error);
/* Adds a header with `revision` to the response, and sends it. */
void etcd_watch_send(struct etcd_watch_stream *stream, Etcdserverpb__WatchResponse response,
                     int64_t revision);

#endif
