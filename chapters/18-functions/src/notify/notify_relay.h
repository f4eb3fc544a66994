/* notify_relay.h - reads committed notifications for all listeners of a node.
 *
 * One coroutine polls the stored notifications, and only while the node has listeners. After its
 * commit a sender wakes the relays of all nodes. That message may be lost: it shortens the delay,
 * but the polling is what guarantees delivery. On the loop, unless a comment says otherwise. */
#ifndef CAIRN_NOTIFY_RELAY_H
#define CAIRN_NOTIFY_RELAY_H

#include "notify_listener.h"
#include "sql_context.h"

struct relay;

/* A session as the relay sees it. Its owner sets `context`. The relay interrupts the session's sink
 * when notifications are ready, and disconnects the session if its listener has missed any. */
struct subscriber {
    struct sql_context *context;
    struct listener listener;

    bool paused;       /* it takes part in no new interval */
    bool in_interval;  /* it takes part in the one that is being read */
    struct co *waiter; /* in relay_await; or NULL */
    struct subscriber *prev, *next;
};

struct relay *relay_new(struct sql_server *server);
/* The relay must have no subscribers. */
void relay_free(struct relay *relay);

/* Before a transaction with LISTEN commits: adds the subscriber, and returns the timestamp after
 * which its new subscriptions begin. Until relay_update, its listener does not advance past that
 * timestamp. Suspends. */
enum status relay_prepare(struct relay *relay, struct subscriber *subscriber, hlc_timestamp *since,
                          struct sql_error *error) MUST_CHECK;
/* Call when the subscriber's subscriptions may have changed. Resumes it after relay_prepare, and
 * removes it if it has no subscriptions. */
void relay_update(struct relay *relay, struct subscriber *subscriber);
/* Suspends until the listener has resolved `timestamp`, or for a few seconds. */
void relay_await(struct relay *relay, struct subscriber *subscriber, hlc_timestamp timestamp);

/* Notifications have been committed: wakes the relay of this node, or those of all nodes. */
void relay_wake(struct relay *relay);
void relay_wake_all(struct relay *relay);

#endif
