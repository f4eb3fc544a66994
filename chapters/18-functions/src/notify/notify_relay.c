/* notify_relay.c - reads one interval at a time, from the slowest listener's position to now. */
#include "notify_relay.h"

#include <utlist.h>

#include "mem.h"
#include "notify.h"
#include "notify_store.h"
#include "peers.h"
#include "rpc_client.h"
#include "sql_plugin_api.h"

#define POLL_NS NS_PER_S           /* without a wake-up */
#define PAUSE_NS (2 * NS_PER_MS)   /* at least, so that a burst of commits shares a read */
#define RETRY_NS (100 * NS_PER_MS) /* after a failed read */
#define AWAIT_NS (3 * NS_PER_S)

struct relay {
    struct sql_server *server;
    struct subscriber *subscribers;
    struct co *reader; /* NULL: not running */
    struct task_event woken;
    struct env_task broadcast;
};

static void wake_coroutine(void *co) { co_wake(co); }

/* Suspends until a wake or the deadline. False: there is no point in waiting again. */
static bool await_until(struct env *env, uint64_t deadline_ns) {
    struct env_timer timer;
    env_timer_init(&timer, wake_coroutine, co_self());
    env_timer_start(env, &timer, deadline_ns);
    enum status status = co_await();
    env_timer_stop(&timer);
    return status == STATUS_OK && env_now_ns(env) < deadline_ns;
}

/* Sessions may come and go meanwhile. Cancellation is noticed by the reader's loop. */
static bool yield_if_due(void) {
    if (!co_should_yield()) return false;
    (void)!co_yield();
    return true;
}

/* ---- one interval ---------------------------------------------------------------------------- */

/* Returns the interval's lower bound, which is `upto` if nobody takes part. */
static hlc_timestamp begin_interval(struct relay *relay, hlc_timestamp upto) {
    hlc_timestamp after = upto;
    for (struct subscriber *at = relay->subscribers; at != NULL; at = at->next) {
        at->in_interval = !at->paused && !at->listener.failed && at->listener.resolved < upto;
        if (at->in_interval && at->listener.resolved < after) after = at->listener.resolved;
    }
    return after;
}

static void offer(void *arg, uint64_t database_id, const struct notification *notification) {
    struct relay *relay = arg;
    for (struct subscriber *at = relay->subscribers; at != NULL; at = at->next)
        if (at->in_interval && at->context->catalog.database_id == database_id)
            listener_offer(&at->listener, notification);
    (void)yield_if_due();
}

static void disconnect(struct subscriber *subscriber, const char *sqlstate, const char *cause) {
    struct sql_context *context = subscriber->context;
    struct sql_error reason;
    subscriber->listener.failed = true;
    listener_abandon(&subscriber->listener);
    (void)sql_error_set(&reason, sqlstate, "terminating connection because %s", cause);
    sql_error_hint(&reason, "Notifications were lost. Reconnect, run LISTEN, and read the current "
                            "state from the tables.");
    log_warn(env_log(context->server->options.env), "sql", "%s pid=%u", reason.message,
             context->pid);
    sql_session_disconnect(sql_session_of(context));
    if (context->sink->terminate) context->sink->terminate(context->sink_arg, &reason);
}

/* `status` is that of the read. If it cannot be repeated, the slowest listeners have lost. */
static void end_interval(struct subscriber *subscriber, enum status status, hlc_timestamp after,
                         hlc_timestamp upto) {
    struct listener *listener = &subscriber->listener;
    const struct sql_context *context = subscriber->context;
    subscriber->in_interval = false;
    if (status == STATUS_OK)
        listener_resolve(listener, after, upto);
    else
        listener_abandon(listener);
    if (listener->failed)
        disconnect(subscriber, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "its notification queue is full");
    else if (status == STATUS_CONFLICT && listener->resolved == after)
        disconnect(subscriber, SQLSTATE_SNAPSHOT_TOO_OLD, "unread notifications have expired");
    else if (status == STATUS_CORRUPT && listener->resolved == after)
        disconnect(subscriber, SQLSTATE_DATA_CORRUPTED, "stored notifications are corrupt");
    if (subscriber->waiter != NULL) co_wake(subscriber->waiter);
    if (listener_peek(listener) != NULL && context->sink->interrupt)
        context->sink->interrupt(context->sink_arg);
}

static enum status read_interval(struct relay *relay, struct error *error) {
    const struct sql_server_options *options = &relay->server->options;
    struct request request = notify_background_request(options->env);
    hlc_timestamp upto = 0;
    TRY(notify_store_now(options->txns, &request, &upto, error));
    hlc_timestamp after = begin_interval(relay, upto);
    if (after == upto) return STATUS_OK;
    enum status status = notify_store_read(options, after, upto, offer, relay, error);
    for (struct subscriber *at = relay->subscribers; at != NULL;) {
        bool takes_part = at->in_interval;
        if (takes_part) end_interval(at, status, after, upto);
        at = takes_part && yield_if_due() ? relay->subscribers : at->next;
    }
    return status;
}

static void run_reader(void *arg) {
    struct relay *relay = arg;
    struct env *env = relay->server->options.env;
    uint64_t poll_ns = relay->server->options.retention_ns / 4; /* ahead of garbage collection */
    if (poll_ns > POLL_NS) poll_ns = POLL_NS;
    while (relay->subscribers != NULL && !co_cancelled(relay->reader)) {
        struct error error;
        relay->woken.is_set = false;
        enum status status = read_interval(relay, &error);
        if (status != STATUS_OK)
            log_debug(env_log(env), "sql", "cannot read notifications: %s", error.message);
        if (!task_sleep(env, status == STATUS_OK ? PAUSE_NS : RETRY_NS)) return;
        if (status == STATUS_OK)
            (void)!task_event_wait(&relay->woken, env, env_deadline_ns(env, poll_ns));
    }
}

/* ---- wake-ups -------------------------------------------------------------------------------- */

void relay_wake(struct relay *relay) { task_event_set(&relay->woken); }

static void broadcast(void *arg) {
    const struct relay *relay = arg;
    struct peers *peers = relay->server->registry.peers;
    for (size_t i = 0; peers != NULL && i < peers_count(peers); i++) {
        struct rpc_client *client = peers_client(peers, peers_at(peers, i));
        if (client != NULL) (void)rpc_send(client, METHOD_NOTIFY_WAKE, SLICE_EMPTY);
    }
}

/* The commits of one turn of the loop share a message. */
void relay_wake_all(struct relay *relay) {
    relay_wake(relay);
    env_post(relay->server->options.env, &relay->broadcast);
}

/* ---- subscribers ----------------------------------------------------------------------------- */

enum status relay_prepare(struct relay *relay, struct subscriber *subscriber, hlc_timestamp *since,
                          struct sql_error *error) {
    const struct sql_server_options *options = &relay->server->options;
    if (!task_start(options->tasks, run_reader, relay, &relay->reader))
        return sql_error_from_status(error, STATUS_BUSY);
    if (subscriber->prev == NULL) DL_APPEND(relay->subscribers, subscriber);
    subscriber->paused = true;
    struct error cause;
    enum status status =
        notify_store_now(options->txns, &subscriber->context->request, since, &cause);
    return status == STATUS_OK ? status : sql_error_from(error, &cause);
}

void relay_update(struct relay *relay, struct subscriber *subscriber) {
    if (subscriber->paused) relay_wake(relay); /* it may have missed a wake-up */
    subscriber->paused = false;
    if (subscriber->prev == NULL || subscriber->listener.subscriptions != NULL) return;
    DL_DELETE(relay->subscribers, subscriber);
    subscriber->prev = subscriber->next = NULL;
    subscriber->in_interval = false;
}

void relay_await(struct relay *relay, struct subscriber *subscriber, hlc_timestamp timestamp) {
    const struct listener *listener = &subscriber->listener;
    struct env *env = relay->server->options.env;
    uint64_t deadline_ns = env_deadline_ns(env, AWAIT_NS);
    subscriber->waiter = co_self();
    while (listener->subscriptions != NULL && !listener->failed && listener->resolved < timestamp &&
           await_until(env, deadline_ns)) {
    }
    subscriber->waiter = NULL;
}

struct relay *relay_new(struct sql_server *server) {
    struct relay *relay = MEM_NEW(struct relay);
    relay->server = server;
    relay->broadcast = (struct env_task){.callback = broadcast, .arg = relay};
    return relay;
}

void relay_free(struct relay *relay) {
    env_unpost(relay->server->options.env, &relay->broadcast);
    mem_free(relay);
}
