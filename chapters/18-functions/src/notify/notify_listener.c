/* notify_listener.c - filters notifications, and holds them back until their order is known. */
#include "notify_listener.h"

#include <utlist.h>

#include "mem.h"

/* A queue up to this size may exceed its memory budget, so that another session's large query does
 * not disconnect a listener that keeps up. */
enum { GUARANTEED_BYTES = 64 * 1024 };

/* ---- the queue ------------------------------------------------------------------------------- */

static size_t size_of(const struct notification *notification) {
    return notify_size_bytes(notification->channel, notification->payload);
}

static bool has_room(const struct listener *listener, const struct notification *notification) {
    size_t total_bytes = listener->size_bytes + size_of(notification);
    if (total_bytes <= GUARANTEED_BYTES) return true;
    return total_bytes <= LISTENER_BYTES_MAX &&
           budget_exceeded(listener->memory, size_of(notification)) == NULL;
}

static void add_pending(struct listener *listener, const struct notification *notification) {
    static_assert(sizeof(struct queued_notification) + 2 <= NOTIFY_OVERHEAD_BYTES, "with NULs");
    struct queued_notification *queued = budget_take(listener->memory, size_of(notification));
    *queued = (struct queued_notification){.notification = *notification};
    char *rest = stpcpy(queued->text, notification->channel) + 1;
    queued->notification.channel = queued->text;
    queued->notification.payload =
        memcpy(rest, notification->payload, strlen(notification->payload) + 1);
    DL_APPEND(listener->pending, queued);
    listener->size_bytes += size_of(notification);
}

static void remove_queued(struct listener *listener, struct queued_notification **list,
                          struct queued_notification *queued) {
    size_t size_bytes = size_of(&queued->notification);
    DL_DELETE(*list, queued);
    listener->size_bytes -= size_bytes;
    budget_give(listener->memory, queued, size_bytes);
}

const struct notification *listener_peek(const struct listener *listener) {
    return listener->ready != NULL ? &listener->ready->notification : NULL;
}

void listener_pop(struct listener *listener) {
    remove_queued(listener, &listener->ready, listener->ready);
}

/* ---- intervals ------------------------------------------------------------------------------- */

bool notification_precedes(const struct notification *a, const struct notification *b) {
    if (a->committed != b->committed) return a->committed < b->committed;
    if (a->transaction != b->transaction) return a->transaction < b->transaction;
    return a->sequence < b->sequence;
}

static int compare_queued(const struct queued_notification *a,
                          const struct queued_notification *b) {
    return notification_precedes(&b->notification, &a->notification) ? 1 : -1;
}

static void sort_pending(struct listener *listener) { DL_SORT(listener->pending, compare_queued); }

static void release_pending(struct listener *listener) {
    DL_CONCAT(listener->ready, listener->pending);
    listener->pending = NULL;
}

static void drop_pending(struct listener *listener) {
    while (listener->pending != NULL)
        remove_queued(listener, &listener->pending, listener->pending);
}

void listener_offer(struct listener *listener, const struct notification *notification) {
    const struct subscription *subscription = listener_find(listener, notification->channel);
    if (subscription == NULL || notification->committed <= subscription->since) return;
    if (notification->committed <= listener->resolved) return;
    if (has_room(listener, notification))
        add_pending(listener, notification);
    else
        listener->failed = true;
}

void listener_resolve(struct listener *listener, hlc_timestamp after, hlc_timestamp upto) {
    if (after > listener->resolved) listener->failed = true;
    if (listener->failed) return;
    sort_pending(listener);
    release_pending(listener);
    if (upto > listener->resolved) listener->resolved = upto;
}

void listener_abandon(struct listener *listener) { drop_pending(listener); }

/* ---- subscriptions --------------------------------------------------------------------------- */

static struct subscription *find_subscription(const struct listener *listener,
                                              const char *channel) {
    struct subscription *found = NULL;
    HASH_FIND_STR(listener->subscriptions, channel, found);
    return found;
}

const struct subscription *listener_find(const struct listener *listener, const char *channel) {
    return find_subscription(listener, channel);
}

static void begin_subscription(struct listener *listener, const char *channel,
                               hlc_timestamp since) {
    struct subscription *subscription = find_subscription(listener, channel);
    if (subscription == NULL) {
        subscription = mem_zalloc(sizeof *subscription + strlen(channel) + 1);
        subscription->since = since;
        memcpy(subscription->channel, channel, strlen(channel) + 1);
        HASH_ADD_STR(listener->subscriptions, channel, subscription);
    }
    subscription->ending = false;
}

/* "" stands for all channels. */
static void mark_ending(struct listener *listener, const char *channel) {
    struct subscription *subscription = find_subscription(listener, channel);
    if (subscription != NULL) subscription->ending = true;
    if (channel[0] != '\0') return;
    for (subscription = listener->subscriptions; subscription; subscription = subscription->hh.next)
        subscription->ending = true;
}

static void drop_unwanted(struct listener *listener, struct queued_notification **list) {
    for (struct queued_notification *queued = *list, *next = NULL; queued; queued = next) {
        next = queued->next;
        if (listener_find(listener, queued->notification.channel) == NULL)
            remove_queued(listener, list, queued);
    }
}

static void remove_ending(struct listener *listener) {
    for (struct subscription *at = listener->subscriptions, *next = NULL; at; at = next) {
        next = at->hh.next;
        if (!at->ending) continue;
        HASH_DEL(listener->subscriptions, at);
        mem_free(at);
    }
    drop_unwanted(listener, &listener->pending);
    drop_unwanted(listener, &listener->ready);
}

void listener_subscribe(struct listener *listener, const struct outbox *outbox,
                        hlc_timestamp since) {
    bool ends_any = false;
    if (listener->subscriptions == NULL) listener->resolved = since;
    for (const struct outbox_entry *entry = outbox->entries; entry; entry = entry->next) {
        if (entry->action == OUTBOX_LISTEN) begin_subscription(listener, entry->channel, since);
        if (entry->action == OUTBOX_UNLISTEN) mark_ending(listener, entry->channel);
        ends_any = ends_any || entry->action == OUTBOX_UNLISTEN;
    }
    if (ends_any) remove_ending(listener);
}

void listener_deinit(struct listener *listener) {
    mark_ending(listener, "");
    remove_ending(listener);
}
