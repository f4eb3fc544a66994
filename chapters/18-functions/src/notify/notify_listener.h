/* notify_listener.h - one session's subscriptions and its queue of notifications. Pure.
 *
 * Notifications are read in intervals of commit timestamps, (after, upto]. Those of one interval
 * are offered once each, in any order. Then the interval is resolved, or else abandoned and read
 * again. Several listeners share a read, so an interval may begin or even end before `resolved`.
 *
 * Invariants, after that of notify_outbox.h
 *  2. A listener receives each notification that committed on a channel after it subscribed to that
 *     channel, exactly once, and no others.
 *  3. It receives them in commit order, and only when their interval is resolved.
 *  4. A listener that has missed a notification fails, and resolves nothing from then on. */
#ifndef CAIRN_NOTIFY_LISTENER_H
#define CAIRN_NOTIFY_LISTENER_H

#include "hlc.h"
#include "notify_outbox.h"

enum { LISTENER_BYTES_MAX = 2 * OUTBOX_BYTES_MAX };

/* The first three fields, in this order, define the commit order. */
struct notification {
    hlc_timestamp committed;
    uint64_t transaction; /* independent transactions can share a timestamp */
    uint32_t sequence;    /* within the transaction */
    uint32_t sender_pid;
    const char *channel, *payload;
};

/* Does `a` come before `b` in commit order? */
bool notification_precedes(const struct notification *a, const struct notification *b);

struct subscription {
    hlc_timestamp since; /* exclusive */
    bool ending;
    UT_hash_handle hh;
    char channel[];
};

struct queued_notification {
    struct notification notification;
    struct queued_notification *prev, *next;
    char text[];
};

/* Zero-filled has no subscriptions. */
struct listener {
    struct subscription *subscriptions;
    hlc_timestamp resolved;              /* everything up to here is in `ready`, or was received */
    struct queued_notification *pending; /* a list: the current interval, in order of arrival */
    struct queued_notification *ready;   /* a list, in commit order */
    size_t size_bytes;                   /* of both lists, by notify_size_bytes */
    bool failed;
    struct budget *memory; /* may be NULL */
};

void listener_deinit(struct listener *listener);

/* NULL if it does not listen on that channel. */
const struct subscription *listener_find(const struct listener *listener, const char *channel);
/* Applies the net effect of a committed transaction's LISTEN and UNLISTEN commands. New
 * subscriptions begin after `since`, which is not below `resolved`. Notifications that are queued
 * for an ended subscription are dropped. */
void listener_subscribe(struct listener *listener, const struct outbox *outbox,
                        hlc_timestamp since);

/* Copies a notification of the current interval if the listener is to receive it. The listener
 * fails if there is no room for it. */
void listener_offer(struct listener *listener, const struct notification *notification);
/* All of (after, upto] has been offered. The listener fails if that leaves a gap. */
void listener_resolve(struct listener *listener, hlc_timestamp after, hlc_timestamp upto);
/* Call when the read of the current interval has failed. Drops the pending notifications. */
void listener_abandon(struct listener *listener);

/* The next notification for the client, or NULL. Valid until listener_pop removes it. */
const struct notification *listener_peek(const struct listener *listener);
void listener_pop(struct listener *listener);

#endif
